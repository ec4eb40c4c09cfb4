/* SPDX-License-Identifier: Apache-2.0 */
/*
 * roster.h - the nodes of the cluster as places to dial: what we know of each, which connections we
 * have to it, and when to try again.
 *
 * A seed is a URL from the configuration that is dialed for ever. A learnt node comes from a
 * NodeDescriptor or from a STATUS and is forgotten when its descriptor is gone and nothing is
 * connected. A node may answer at another URL than its own name (a seed by host name): the address
 * then points to the node by `alias`, and is not dialed while that node is up.
 */
#ifndef CORE_MEMBER_ROSTER_H
#define CORE_MEMBER_ROSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "base/prng.h"
#include "core/member/peers/member_check.h"
#include "core/member/peers/peer.h"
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
    bool reads_long_versions;
    bool has_coverage;
    int64_t coverage;
    int64_t answering_members;
    uint32_t unavailable_count;
    uint32_t unavailable[STATUS_UNAVAILABLE_MAX]; /* hashes of the names */
};

/* The newest barrier in each state (barrier.h). */
struct roster_barrier {
    uint64_t wanted;
    uint64_t asked;
    uint64_t answered;
    struct instant asked_at;
};

struct roster_node {
    struct list link;
    struct peer_text url;        /* the node's id; for a seed the URL that was configured */
    struct peer_text dial_url;   /* where to dial */
    bool dials_id;               /* the next dial goes to `url` instead */
    struct peer_text cluster_id; /* empty until known */
    struct peer_text alias;      /* of a seed: the id of the node that answers there */
    bool may_dial_id;            /* `url` and `dial_url` are tried in turn */
    bool seed;
    bool has_dialed_in; /* a server has connected to us since our last dial began */
    bool is_awaited;    /* it has gone, and is dialed like a seed because it may return */
    struct instant
        awaited_until;        /* a server longer, while the bridge has no other server or node */
    bool described;           /* the catalog has its descriptor */
    bool distant;             /* it may be no peer, and is called by way of others */
    bool has_message;         /* false outside of member_pass_on() */
    struct conn_id told_by;   /* who told of it last: a way to it */
    struct conn_id dialed;    /* our connection to it, UP; or CONN_NONE */
    struct conn_id inbound;   /* its newest connection to us, UP; or CONN_NONE */
    uint64_t dial_ticket;     /* a dial or greeting under way; 0: none */
    uint32_t failures;        /* dials since the last success */
    struct peer_text failure; /* why the last of them failed */
    bool was_refused;         /* `failure` is the answer to the dial that is about to close */
    struct instant failing_since;
    bool told_missing; /* a seed: there was a warning */
    uint64_t pause_ns;
    struct instant dial_at;
    bool lost;           /* was up, and no connection is left: nobody answering makes it dead */
    struct wall lost_at; /* for people */
    struct instant lost_since;
    struct instant departed_until; /* GOODBYE; .ns 0: none */
    struct peer_text departed_instance;
    struct instant dialed_since; /* of `dialed` */
    uint32_t short_connections;  /* of ours in a row: see MEMBER_DIAL_SHORT_NS */
    struct instant redial_after; /* the pause after the last of them */
    bool names_us;               /* a seed: one of its addresses is our own */
    bool surveying;              /* and not all others have been dialed yet */
    bool surveyed;               /* they have been, at least once */
    struct peer_text reached;    /* a seed: the address that its last dial reached */
    bool doubted; /* another instance may have its URL: dial although `dialed` is up */
    struct instant doubt_after;         /* not more often */
    struct peer_text replaced_instance; /* the last one that lost the URL to another */
    struct instant repair_after;        /* the earliest next repair of a stale dial of it */
    uint64_t restart_grace_ns;          /* it has announced a restart; 0: no */
    struct instant restart_until;
    struct peer_text restart_instance; /* that announced it */
    bool stops;     /* that process has announced its stop, with or without a restart */
    bool told_stop; /* of our own stop */
    bool confirmed_stop;
    struct roster_barrier barrier;
    struct roster_status status;
    struct roster_clock clock;
    struct member_check check;
};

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

/* Remove it unless it is a seed, awaited, described, connected, being dialed, lost or kept as departed. */
void roster_forget_if_idle(struct roster *roster, struct roster_node *node, struct instant now);

/* Whether to dial it now: no connection or dial of ours, not departed unless a seed or awaited, its time has come. */
bool roster_wants_dial(
    const struct roster *roster, const struct roster_node *node, struct instant now);

/* When roster_wants_dial may change by time alone; INSTANT_NEVER: not. */
struct instant roster_dial_deadline(const struct roster *roster, const struct roster_node *node);

/*
 * Whether a connection of ours to it may come up soon: it is dialed, or will be within MEMBER_DIAL_BASE_NS, and no
 * dial failed since it was up or became known.
 */
bool roster_expects(
    const struct roster *roster, const struct roster_node *node, struct instant now);

/* The URL of the next dial. */
struct span roster_dial_url(const struct roster_node *node);

/* Its descriptor names this endpoint. false: it is too long. */
MUST_CHECK bool roster_set_endpoint(struct roster_node *node, struct span endpoint, bool dials_tls);

/* A dial failed, or what it reached (`was_answered`) was refused: pause with decorrelated jitter. */
void roster_back_off(
    struct roster_node *node, bool was_answered, struct prng *prng, struct instant now);

/* It answered: pauses start at the base again. */
void roster_dial_succeeded(struct roster_node *node);

/* Our connection to it has closed. Each new one costs a server a snapshot, so short-lived ones delay the next dial. */
void roster_dialed_closed(struct roster_node *node, struct instant now);

/* Somebody has just met it: that earlier dials failed says nothing any more, and it is dialed at once. */
void roster_became_known(struct roster_node *node, struct instant now);

/* When our pending dial is given up for a new one, because the server has shown that it is reachable. Or INSTANT_NEVER. */
struct instant roster_dial_stalls_at(const struct roster_node *node);

/* Whether `instance_id` of this node said goodbye and is still within the grace period. */
bool roster_departed(const struct roster_node *node, struct span instance_id, struct instant now);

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
