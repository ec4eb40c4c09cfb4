/* SPDX-License-Identifier: Apache-2.0 */
/*
 * inbox_json.h - decisions that mpregctl leaves in state_dir for a bridge that is stopped or frozen.
 *
 * Each is a file of its own, so that no lock is needed. It holds an object with some of the stored settings "unshares",
 * "partner_blocks" and "disabled_links". The bridge merges it into its state, and deletes it once that is stored.
 */
#ifndef ADMIN_COMMON_INBOX_JSON_H
#define ADMIN_COMMON_INBOX_JSON_H

#include "admin/common/admin_json.h"

/* false: errno says why. */
MUST_CHECK bool inbox_write(const char *state_dir, const json_t *settings);

/* {PATH: settings} of the files that can be read, as a new object. NULL: there are none. */
MUST_CHECK json_t *inbox_read(const char *state_dir);

#endif
