/* SPDX-License-Identifier: Apache-2.0 */
/*
 * table_sender.h - what a session announces of the link's exports.
 *
 *     IDLE --HELLO--> SETTLING --our cluster is known--> SYNCING --END_OF_SYNC is sent--> CURRENT
 *                  \_______________________________________^  ^_________REFRESH____________/
 *                    the remote bridge has no stale routes
 *
 * The remote bridge causes HELLO and REFRESH, and a flush the other transitions. The end of the session leads to IDLE from any state.
 *
 * Changes wait in the RIB until a flush sends them in batches, withdrawals first. Batches are composed only as fast as the
 * connection sends them.
 */
#ifndef BRIDGE_CONTROL_SESSION_TABLE_SENDER_H
#define BRIDGE_CONTROL_SESSION_TABLE_SENDER_H

#include "bridge/protocol/link_session.h"

struct bridge;
struct session;

enum table_sender_state {
    TABLE_SENDER_IDLE = 0,
    TABLE_SENDER_SETTLING, /* the whole table is sent, and END_OF_SYNC waits until our cluster is known */
    TABLE_SENDER_SYNCING, /* the whole table is sent, and then END_OF_SYNC */
    TABLE_SENDER_CURRENT, /* only changes are sent */
};

struct table_sender {
    enum table_sender_state state;
    uint64_t answered_refresh; /* the REFRESH that the next END_OF_SYNC answers; 0: none */
    uint64_t pending_refresh;  /* a REFRESH that waits until `refresh_at`; 0: none */
    struct instant refresh_at;
};

void table_sender_begin(
    struct bridge *bridge, struct session *session, const struct link_hello *hello);
/* A REFRESH has arrived. */
void table_sender_refresh(struct bridge *bridge, struct session *session, uint64_t refresh);
void table_sender_end(struct bridge *bridge, struct session *session);

/* Announce and withdraw what has changed. false: no memory, and the session must end. */
MUST_CHECK bool table_sender_flush(struct bridge *bridge, struct session *session);

void table_sender_tick(struct bridge *bridge, struct session *session);
/* The present, if a flush has work. */
struct instant table_sender_deadline(const struct bridge *bridge, const struct session *session);

/* Flush within a step, ahead of a reply. After an error, the next flush fails. */
void table_sender_flush_early(struct bridge *bridge, struct session *session);

#endif
