/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_limits.h - the federations that a call may pass, by the blocks and policies of the federations on its path.
 *
 * A hub may use another route than the one that its caller has accepted: it has several, or it has changed its announcement since.
 * So each CALL carries the limits (`freedom`, `via` and `avoid`). Each hub obeys them, adds its own, and passes them on.
 */
#ifndef BRIDGE_CALLS_PATH_LIMITS_H
#define BRIDGE_CALLS_PATH_LIMITS_H

#include "bridge/state/bridge_state.h"

#define PATH_LIMITS_TEXT_BLOCKED "the call comes from or through a blocked partner"

/* `message` is a copy of the call as it arrived. Replace its limits by those for sending it over `import`. */
void path_limits_write(struct bridge *bridge, const struct call *call,
    const struct rib_import *import, const struct rib_wish *wish, struct link_call *message);

/* Whether this bridge's blocks and the limits of `message` allow a route with this path. */
bool path_limits_allow_path(
    const struct bridge *bridge, const struct link_call *message, const struct text_list *path);

/* Whether the limits exclude each way that this bridge announces for the export now. */
bool path_limits_exclude_export(const struct bridge *bridge, const struct link_call *message,
    const struct rib_export *exported);

/*
 * If the call demands a route that the export no longer has, announce the new route to the caller without the delay of
 * advertisement_interval. The caller's calls fail or wait until it has accepted that route.
 */
void path_limits_update_caller(
    struct bridge *bridge, const struct call *call, const struct rib_export *exported);

static inline bool
path_limits_allow_import(
    const struct bridge *bridge, const struct link_call *message, const struct rib_import *import)
{
    return (bridge->blocked.count | message->via.count | message->avoid.count) == 0 ||
           path_limits_allow_path(bridge, message, &kept_attributes(&import->in)->path);
}

/* Whether a call from a link may run in this bridge's cluster. */
static inline bool
path_limits_allow_nodes(const struct bridge *bridge, const struct link_call *message)
{
    return message->via.count == 0 ||
           path_limits_allow_path(bridge, message, &(struct text_list){ .count = 0 });
}

/* Whether the call has come through a hub from or through a blocked federation. */
static inline bool
path_limits_block_caller(const struct bridge *bridge, const struct link_call *message)
{
    return message->path.count > 1 && link_block_covers_path(bridge, &message->path);
}

#endif
