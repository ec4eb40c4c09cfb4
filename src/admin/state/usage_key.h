/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_key.h - describes the function of a call as a JSON object. Its names are for people; its "facts" are the
 * advertisements that policy judged, so that another policy can be tried on them after the function is gone.
 */
#ifndef ADMIN_STATE_USAGE_KEY_H
#define ADMIN_STATE_USAGE_KEY_H

#include "admin/bridge/admin_bridge.h"

/* Longer facts are left out. */
#define USAGE_KEY_SIZE_MAX ((size_t)4096)

struct usage_key {
    struct span text;
    size_t
        names_size; /* of the start of `text`: the opening brace and the members before "facts" */
    size_t function_size; /* likewise, up to and with "function" */
    size_t link_size;     /* likewise, before "function" */
    struct span link;     /* in a group, the name of the member */
    struct span function;
    struct span link_function;
    bool is_routed; /* false: the route is gone, and only the call's own name is known */
};

/* The text is in `out`; the names live until the next step. `is_named` false: the key that the link's calls share when there is no room for more. */
struct usage_key usage_key_write(struct buf *out, const struct admin_bridge *admin,
    const struct call_record *call, bool is_named);

#endif
