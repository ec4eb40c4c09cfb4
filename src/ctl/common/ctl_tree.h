/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_tree.h - parse an answer into jansson's values. The project's scanner reads a large answer much faster than jansson's. */
#ifndef CTL_COMMON_CTL_TREE_H
#define CTL_COMMON_CTL_TREE_H

#include <jansson.h>

#include "base/span.h"

/* The same result as admin_parse(), for json_decref(). NULL: the text is no JSON object or array. */
MUST_CHECK json_t *ctl_tree_parse(struct span text);

#endif
