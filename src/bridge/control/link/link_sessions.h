/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_sessions.h - the life of a link's sessions, and which of them gets a new connection.
 *
 * A link begins with one session. It makes another one, up to max_bridges, when a further bridge dials in. A link that dials also
 * makes one to search for a further bridge, once all others have theirs. A session whose bridge has left serves the next new bridge,
 * which does not inherit its penalties (session/penalties.h).
 */
#ifndef BRIDGE_CONTROL_LINK_LINK_SESSIONS_H
#define BRIDGE_CONTROL_LINK_LINK_SESSIONS_H

#include "bridge/state/bridge_state.h"

/* Set up the link at this index, with one session. It keeps the memory of an earlier link's sessions. false: no memory. */
MUST_CHECK bool link_sessions_init(
    struct bridge *bridge, uint32_t index, const struct bridge_link_config *config);
/* Free the link and its sessions. */
void link_sessions_destroy(struct bridge *bridge, struct link *link);

/* The session with this number, which is below max_bridges. It is made if necessary, and so are those before it. NULL: no memory. */
struct session *link_sessions_ensure(struct bridge *bridge, struct link *link, uint32_t number);

/* The session for a bridge that has dialed in. NULL: the link is full, or there is no memory. */
struct session *link_sessions_accept(struct bridge *bridge, struct link *link, struct span remote);

/*
 * Whether the session may keep a dial that has reached this bridge: no other session of the link has it, waits for it, or is closed
 * to it. A suspended session also leaves a bridge to the session that had it last, or to an idle one.
 */
bool link_sessions_may_keep_dial(
    const struct bridge *bridge, const struct session *session, struct span remote);

/* The session could not keep its dial. If it is suspended, sessions without a bridge dial at once. */
void link_sessions_note_unneeded_dial(struct bridge *bridge, struct session *session);

/*
 * Each session dials all addresses of its link. If the failed dial has reached the bridge that another session had last, that session
 * shows the reason. true: this session has another bridge, so the reason does not concern it.
 */
bool link_sessions_pass_refusal(const struct session *session, const struct event *refused);

/* A front end has asked the session for a pause. It means this host, so the link's other idle sessions wait too. */
void link_sessions_share_pause(struct bridge *bridge, const struct session *session);

/* Before a tick: an earlier idle session takes over a dial that is due, so a partner's only bridge is "eu" and not "eu~3". */
void link_sessions_pass_dial(struct bridge *bridge, struct session *session);

/* Once a step: make a session to dial with, if the link needs one. */
void link_sessions_poll(struct bridge *bridge, struct link *link);
struct instant link_sessions_deadline(const struct link *link);

#endif
