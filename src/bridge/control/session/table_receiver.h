/* SPDX-License-Identifier: Apache-2.0 */
/*
 * table_receiver.h - the remote bridge's table: how fresh our copy is, and whether it is correct.
 *
 *     EMPTY --HELLO--> SYNCING --END_OF_SYNC--> CURRENT <--END_OF_SYNC-- REFRESHING
 *       ^                ^  |                    |   |                      ^
 *       |          HELLO |  | connection lost    |   +--digest differs, ----+
 *       |                |  v                    |      or `link refresh`
 *       +--stale_time--- STALE <-----------------+
 *
 * The remote bridge causes the transitions with its frames; timers and the operator cause the others. The protocol and the RIB
 * already hold SYNCING (link_session.far_synced) and STALE (rib_is_down()), so this file stores only the refresh and the timers.
 *
 * Stale imports stay for stale_time or their ttl, and at least while the session may resume. So a restart of the remote bridge
 * withdraws nothing, and its next END_OF_SYNC removes what did not return. A deliberate end removes them at once.
 * An import with cache.stale stays for that time, if it is longer.
 *
 * Each PING has a digest of what the remote bridge has announced. If ours differs, we send REFRESH, with a growing pause.
 */
#ifndef BRIDGE_CONTROL_SESSION_TABLE_RECEIVER_H
#define BRIDGE_CONTROL_SESSION_TABLE_RECEIVER_H

#include "bridge/protocol/link_session.h"
#include "core/member/prune.h"

struct bridge;
struct session;

struct table_receiver {
    struct instant stale_until; /* stale imports are removed then; INSTANT_NEVER: there are none */
    struct instant diverged_since; /* INSTANT_NEVER: the digests agree */
    bool is_refreshing;            /* REFRESH was sent, and its END_OF_SYNC has not arrived */
    bool needs_refresh;            /* as soon as the session allows it */
    uint64_t refresh_number;
    uint64_t refresh_pause_ns; /* between automatic refreshes; 0: the next one may be at once */
    struct instant refresh_at;
};

void table_receiver_init(struct table_receiver *receiver);

/* A new session has begun. */
void table_receiver_begin(struct bridge *bridge, struct session *session);
void table_receiver_announce(
    struct bridge *bridge, struct session *session, const struct link_announce *announce);
void table_receiver_withdraw(
    struct bridge *bridge, struct session *session, const struct link_withdraw *withdraw);
void table_receiver_end_of_sync(
    struct bridge *bridge, struct session *session, const struct link_end_of_sync *end);
/* The digest of a PING. */
void table_receiver_verify(
    struct bridge *bridge, struct session *session, const struct link_table *announced);
/* The session is suspended, or has ended because of `error`. */
void table_receiver_down(
    struct bridge *bridge, struct session *session, enum link_error_code error);
void table_receiver_resume(struct bridge *bridge, struct session *session);

/* Send REFRESH. false: the first sync has not ended, or the session is not enabled. */
bool table_receiver_refresh(struct bridge *bridge, struct session *session);
/* Remove all imports, in any state. */
void table_receiver_clear(struct bridge *bridge, struct session *session, enum prune_reason reason);
/* The same, and send REFRESH as soon as possible. */
void table_receiver_reset(struct bridge *bridge, struct session *session, enum prune_reason reason);

void table_receiver_tick(struct bridge *bridge, struct session *session);
struct instant table_receiver_deadline(const struct bridge *bridge, const struct session *session);

#endif
