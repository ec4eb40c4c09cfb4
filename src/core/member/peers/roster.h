/* SPDX-License-Identifier: Apache-2.0 */
/*
 * roster.h - the members of the cluster, by their ids: what we know of each, and which connections we have to it.
 *
 * A member comes from a descriptor, a STATUS, or our previous process. It is forgotten when nothing speaks of it any more.
 * Its id is only a name. Where it is dialed is in addresses.h, when in dialer.h, and why in presence.h. Seeds are no members (seeds.h).
 */
#ifndef CORE_MEMBER_ROSTER_H
#define CORE_MEMBER_ROSTER_H

#include <stdint.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "core/member/peers/addresses.h"
#include "core/member/peers/dialer.h"
#include "core/member/peers/member_check.h"
#include "core/member/peers/presence.h"
#include "core/member/peers/stop_notice.h"
#include "core/member/server/echo.h"
#include "core/member/topics/sending.h"
#include "core/wire/gossip_signature.h"
#include "core/wire/status.h"

/*
 * A node's wall clock, by its newest STATUS and the one before: how far each was ahead of our monotonic clock. So a
 * step of our own wall clock says nothing about the node's. What was long on its way shows too little, and the greater
 * counts.
 */
struct roster_clock {
    uint64_t count;
    int64_t ahead_ns[2];
    int64_t warned_ns; /* the offset that was told last; 0: none */
    struct instant noted_at;
    struct instant backlog_until; /* messages of a silence arrive until then */
};

/* The numbers of a node's newest STATUS (cluster-protocol.md 2). */
struct roster_status {
    bool known;
    struct instant received_at;
    struct wall timestamp;
    bool ok;
    int64_t active_clients;
    int64_t peer_count;
    int64_t messages_processed;
    int64_t rpc_responses_skipped;
    int64_t server_messages;
    int64_t other_messages;
    bool is_server;
    bool extended;
    enum dialect dialect;
    bool is_dialect_unknown;
    bool has_coverage;
    int64_t coverage;
    int64_t answering_members;
    int64_t slow_members;
    uint32_t unavailable_count;
    uint32_t unavailable[STATUS_UNAVAILABLE_MAX]; /* hashes of the names */
};

/* Whether the catalog has the member's descriptor. */
enum roster_listing {
    ROSTER_UNLISTED = 0,
    ROSTER_LISTED,
    ROSTER_DISTANT, /* it has, but isolation allows no connection: it is called by way of others */
};

struct roster_node {
    struct list link;
    struct peer_text url;        /* the member's id */
    struct peer_text cluster_id; /* empty until known */
    enum roster_listing listing;
    struct conn_id told_by; /* who told of it last: a way to it */
    struct conn_id dialed;  /* our connection to it, UP; or CONN_NONE */
    struct conn_id inbound; /* its newest connection to us, UP; or CONN_NONE */
    bool has_message;       /* false outside of member_pass_on() */
    struct roster_status status;
    struct stop_notice stop;
    struct presence presence;
    struct instant alive_at; /* its last sign of life before its last connection ended */
    struct roster_clock clock;
    struct member_check check;
    struct sending sending;
    struct echo_track echoes[ECHO_PURPOSE_COUNT];
    uint64_t barrier;                   /* the newest that it was connected for (barrier.h) */
    uint64_t instance_digest;           /* of the process that we met last; 0: none */
    struct peer_text replaced_instance; /* the last one that lost the URL to another */
    struct instant repair_after;        /* the earliest next repair of a stale dial of it */
    uint32_t closings; /* short-lived connections of ours that this process has closed, in a row */
    struct instant closed_at;        /* the last of them */
    struct instant drained_at;       /* drain.h; .ns 0: it is not drained */
    enum gossip_signature signature; /* of its last gossip */
    struct dialer dialer;
    struct addresses addresses;
};

/* Whether the member has left a bridge's check unanswered for a whole round. */
static inline bool
roster_fails_check(const struct roster_node *node)
{
    return node->check.unanswered_rounds > 1 || node->check.was_silent;
}

static inline bool
roster_is_drained(const struct roster_node *node)
{
    return node->drained_at.ns != 0;
}

#define ROSTER_HINT_BITS 9u

struct roster {
    struct mem *mem;
    struct hash_key hash_key;
    struct map by_url;
    struct list nodes;
    uint32_t count;
    /* By a cheap hash of their URL, since each call looks nodes up. Those that find no place are only in `by_url`. */
    struct roster_node *hints[1u << ROSTER_HINT_BITS];
};

void roster_init(struct roster *roster, struct mem *mem, struct hash_key hash_key);
void roster_destroy(struct roster *roster);

struct roster_node *roster_find(const struct roster *roster, struct span url);

/* Find or add. NULL: MEMBER_NODES_MAX, a URL above PEER_TEXT_MAX, or no memory. */
MUST_CHECK struct roster_node *roster_ensure(struct roster *roster, struct span url);

/* Remove it unless it is listed, present, departed, connected or being dialed. */
void roster_forget_if_idle(struct roster *roster, struct roster_node *node, struct instant now);

/* The address of its next dial; NULL: there is no reason to dial it, or no address. */
const struct address *roster_next_address(const struct roster_node *node);

/* Whether shared addresses are worth a dial. Without a sign that the member runs, they lead to others. */
bool roster_allows_shared(const struct roster_node *node);

/* Whether a connection of ours to it may come up soon: it is dialed or will be, and no round of dials has failed since it was up or became known. */
bool roster_expects(const struct roster_node *node, struct instant now);

/* The connection to send by: our own if it is up, else theirs, else CONN_NONE. */
struct conn_id roster_connection(const struct roster_node *node);

/* cluster-protocol.md 6.2: active_clients, +1000 not ok, +500 older than 15 s; 1000 when never seen. */
uint64_t roster_load(const struct roster_node *node, struct instant now);
bool roster_status_is_old(const struct roster_node *node, struct instant now);

/* From 20 members on, a server is content with the connections of others. The invitations of four bridges count too. */
static inline bool
roster_dials_all_members(const struct roster_node *node)
{
    return node->status.is_server && node->status.peer_count <= 16;
}

/* Clocks that differ by more than this are worth a warning. */
#define ROSTER_CLOCK_OFFSET_MAX_NS (5 * SEC_NS)

/* A STATUS of it showed this time. */
void roster_note_clock(struct roster_node *node, struct wall shown, struct instant now);

/* What its clock shows now; what ours does while nothing is known of it. */
struct wall roster_clock(const struct roster_node *node, struct now now);

/* How far its clock is ahead of ours; 0 while nothing is known of it. */
int64_t roster_clock_offset(const struct roster_node *node, struct now now);

/* By more than ROSTER_CLOCK_OFFSET_MAX_NS. One STATUS alone does not tell: it may have been long on its way. */
bool roster_clock_differs(const struct roster_node *node, struct now now);

#endif
