/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_path.h - the checks of a path that no policy can override. They end every loop, of functions and of service records.
 *
 * A path lists federations, the origin first. It ends with the federation that sends it.
 */
#ifndef BRIDGE_RIB_RIB_PATH_H
#define BRIDGE_RIB_RIB_PATH_H

#include "core/wire/function.h"

/* Whether what has arrived has been here before, or has crossed more borders than it may. */
static inline bool
rib_path_loops(const struct text_list *path, uint32_t hops_left, struct span own_federation)
{
    return hops_left == 0 || text_list_has(path, own_federation);
}

/* Whether the path ends with the partner that has sent it, as each path does that a bridge has made. */
static inline bool
rib_path_ends_with(const struct text_list *path, struct span partner)
{
    return path->count > 0 && span_equal(path->items[path->count - 1], partner);
}

/* Whether the partner could take it. `path` and `hops_left` are those that would be sent. */
static inline bool
rib_path_may_enter(const struct text_list *path, uint32_t hops_left, struct span partner)
{
    return !rib_path_loops(path, hops_left, partner);
}

#endif
