/* SPDX-License-Identifier: Apache-2.0 */
/* expected_siblings.h - the siblings that the files of a bridge name, whether it has met them or not. */
#ifndef ADMIN_COMMON_EXPECTED_SIBLINGS_H
#define ADMIN_COMMON_EXPECTED_SIBLINGS_H

#include <jansson.h>

#include "base/span.h"

/*
 * A folder beside the configuration, with a file for each bridge that `backup --sibling` has made or was run on. At the source
 * a file lists the times of the last bundles for that bridge.
 */
#define SIBLINGS_FOLDER "siblings"

/* The names in that folder, as the keys of an object; for json_decref(). They include the bridge's own name. */
MUST_CHECK json_t *expected_siblings_read(const char *config_file);

#endif
