/* SPDX-License-Identifier: Apache-2.0 */
/*
 * server_pool.h - connections for calls to one reference server (docs/internals/membership.md). Private to the member.
 *
 * A server reads nothing more from a connection while it runs a call that came on it. So each open call has a connection
 * of its own, and the peer connection stays free for answers and gossip. Pooled calls have an empty routing path: the server
 * then does not take their connection for a peer's, sends it no snapshot, and answers on the peer connection.
 *
 * The pool grows on demand. A share (a link) may hold POOL_SHARE_FACTOR times what remains free. Further calls wait for
 * up to half their time, so that calls which wait for each other fail with a reason before their callers time out.
 */
#ifndef CORE_MEMBER_SERVER_POOL_H
#define CORE_MEMBER_SERVER_POOL_H

#include "core/member/calls/calls.h"
#include "core/member/member.h"

/* Several members must fit into a server's usual limit of 1,024 open files. */
#define POOL_CONNECTIONS_MAX 128u
#define POOL_SHARE_FACTOR    3u

/* At the same time; a server's listen backlog is 100. */
#define POOL_DIALS_MAX 32u

/* Bytes of waiting calls. A share may hold as much as remains free. */
#define POOL_QUEUE_MAX ((size_t)64 * 1024 * 1024)

/* A server closes after 60 s without a message, which could cross a call. */
#define POOL_IDLE_NS (45 * SEC_NS)

struct pool_message {
    const struct span *parts;
    uint32_t part_count;
    uint32_t share;
};

/* Send the call to the peer on call->conn, or queue a copy. */
MUST_CHECK enum member_call_result server_pool_send(
    struct member *member, struct waiting_call *call, const struct pool_message *message);

void server_pool_unqueue(struct member *member, struct pool_call *queued);

/* Count and log that this call has waited in vain. */
void server_pool_report_full(struct member *member, const struct pool_call *queued);

/* An answer frees its call's connection, also if nobody waits for it any more. */
void server_pool_answered(struct member *member, const struct peer *from, struct span request_id);

/* EVENT_OPENED or EVENT_REFUSED. false: the dial is not a pool's. */
bool server_pool_dialed(struct member *member, const struct event *event);

/* A connection that is no peer's has closed. Returns the call that is lost with it, or NULL. */
struct waiting_call *server_pool_closed(struct member *member, struct conn_id conn);

/* A drained server has sent a refusal on a connection that is no peer's. Returns the call that did not run, or NULL. */
struct waiting_call *server_pool_refused(struct member *member, struct conn_id conn);

/* Every few seconds: close unused connections, and dial again after a failure. */
void server_pool_sweep(struct member *member);

/* Free the peer's pool, if it has one. With `actions`, its connections are closed. */
void server_pool_free(struct member *member, struct peer *peer, struct actions *actions);

#endif
