/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_admin.h - the administrative state of links and sessions: what the operator wants of them.
 *
 *     ENABLED --drain--> DRAINING --its calls have ended--> DRAINED
 *     any but REMOVED --disable--> DISABLED        any but REMOVED --enable--> ENABLED
 *     any --a reload without the link, or with a lower max_bridges--> REMOVED
 *
 * A command for a link applies to all its sessions, and to those that it makes later. A command for one session leaves the link's
 * state alone. A link is never DRAINING, since a session that it makes later has no calls to wait for.
 *
 * A block (enum link_block) lies above these states. While it lasts, each session is DISABLED in effect, and commands change only
 * the state that the session returns to. So the end of a block does not undo a `disable` for maintenance.
 */
#ifndef BRIDGE_CONTROL_LINK_LINK_ADMIN_H
#define BRIDGE_CONTROL_LINK_LINK_ADMIN_H

#include "bridge/bridge.h"

struct bridge;
struct session;
struct link;

enum link_admin_state {
    LINK_ADMIN_ENABLED = 0,
    LINK_ADMIN_DRAINING,
    LINK_ADMIN_DRAINED,
    LINK_ADMIN_DISABLED,
    LINK_ADMIN_REMOVED,
};

struct link_admin {
    enum link_admin_state state;
    enum link_block block;
    struct instant
        drain_until; /* of DRAINING sessions: calls that are still open then are given up */
};

/* A session that the link makes now may have a connection. */
static inline bool
link_admin_is_enabled(const struct link_admin *admin)
{
    return admin->state == LINK_ADMIN_ENABLED && admin->block == LINK_BLOCK_NONE;
}

/* A session in this state may have a connection. */
static inline bool
link_admin_is_open(enum link_admin_state state)
{
    return state == LINK_ADMIN_ENABLED || state == LINK_ADMIN_DRAINING;
}

/* At the bridge's start, or when a reload adds the link: look up its block, and start its first session, unless the bridge is stopping. */
void link_admin_start(struct bridge *bridge, struct link *link);
/* After a reload or a change of the block list. A bridge that is stopping only closes links. */
void link_admin_follow_block(struct bridge *bridge, struct link *link);

/* A new session gets the state of its link, and dials if that is ENABLED. */
void link_admin_apply(struct bridge *bridge, struct session *session);
/* The same without a dial, for a new session of an enabled link that has a connection already. */
void link_admin_inherit(struct session *session);
/* The session belongs to no link at present. It has not started. */
void link_admin_remove_unused(struct session *session);

/* After a reload: remove the sessions beyond max_bridges, and bring back those within it. */
void link_admin_follow_capacity(struct bridge *bridge, struct link *link);
/* A link that replaces `from` stays disabled or drained. Before it starts. */
void link_admin_copy(struct link *link, const struct link *from);
/* End the link's sessions, as after a reload without it. */
void link_admin_remove(struct bridge *bridge, struct link *link);
/* The same for a link that has not started. */
void link_admin_remove_unstarted(struct link *link);

/* Do a command for all sessions of the link, or for one. */
void link_admin_command_link(struct bridge *bridge, struct link *link, enum link_verb verb);
void link_admin_command_session(
    struct bridge *bridge, struct session *session, enum link_verb verb);

/* Once a step: end a session that has drained. */
void link_admin_poll(struct bridge *bridge, struct session *session);
struct instant link_admin_deadline(const struct bridge *bridge, const struct session *session);

#endif
