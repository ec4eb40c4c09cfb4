/* SPDX-License-Identifier: Apache-2.0 */
/*
 * peer.h - one cluster connection's life: what its next message may do.
 *
 *     FRESH ----- STATUS of an admitted node ----> UP      (they dialed)
 *       |  \----- rpc, pubsub -------------------> CLIENT
 *       |   \---- call of a live peer -----------> BORROWED
 *     GREETING -- STATUS of an admitted node ----> UP      (we dialed, our STATUS is out)
 *     any ------- a refusal ---------------------> CLOSING
 *
 * The first message decides and nothing slips past it (docs/concepts/security.md, "Isolation of a cluster"; the reference's
 * loopholes are in cluster-protocol.md 2). BORROWED is the one exception that real servers need: a server that has no
 * connection of its own yet opens one it never reads, calls on it, and from then on says everything
 * there (cluster-protocol.md 6.3, docs/internals/membership.md#borrowed-connections). It is heard in the name of one
 * node, and while that node is up on another connection; nothing is ever sent on it, so it never
 * becomes UP itself. It belongs to the instance that was up when it began, or that its STATUS has named
 * since. Its removals count while that instance is up, and a GOODBYE must name the instance.
 *
 * peer_judge() is a decision, not an actor: it looks at a claim and the circumstances, moves the
 * state and says what the message is. core/member does it.
 */
#ifndef CORE_MEMBER_PEER_H
#define CORE_MEMBER_PEER_H

#include "core/io.h"
#include "core/member/catalog/catalog.h"
#include "core/member/catalog/items.h"
#include "core/member/peers/isolation.h"
#include "core/wire/envelope.h"
#include "core/wire/fabric.h"
#include "core/wire/status.h"

/* URLs, cluster and instance ids longer than this are refused with the message that has them. */
#define PEER_TEXT_MAX 256u

enum peer_state {
    PEER_FRESH = 0,
    PEER_GREETING,
    PEER_CLIENT,
    PEER_UP,
    PEER_BORROWED,
    PEER_CLOSING,
};

#define PEER_STATE_COUNT (PEER_CLOSING + 1)

struct peer_text {
    uint8_t bytes[PEER_TEXT_MAX];
    size_t size;
};

/* What we have sent to a node. */
struct peer_load {
    uint32_t open_calls;
    uint64_t turn; /* member->turn at its last call */
};

/* The check whether a dialed server still sends to an earlier process with our URL. Only member_stale_dial.c writes it. */
enum stale_dial_state {
    STALE_DIAL_NONE = 0,
    STALE_DIAL_WATCHED, /* our connection has just come up */
    STALE_DIAL_PROBED,
    STALE_DIAL_ANSWERED, /* the server has answered the probe, on some connection */
    STALE_DIAL_REPLACING, /* our next connection takes the place of this one, and brings a snapshot */
};

struct stale_dial {
    enum stale_dial_state state;
    struct instant at; /* of its next check */
    bool is_asked_for_bridges;
};

/* Whether a server has read the advertisements on the connection that it dialed. Only member_ordering.c writes it. */
enum ordering_state {
    ORDERING_CONFIRMED = 0,
    ORDERING_UNCONFIRMED,
    ORDERING_WANTED, /* a removal waits; the echo is requested when the snapshot has ended */
    ORDERING_ASKED,
};

struct ordering {
    enum ordering_state state;
    struct instant until; /* WANTED, ASKED: the end of the wait for the echo */
};

/* A server's connection across our restart. Only member_handover.c writes it. */
enum handover_state {
    HANDOVER_NONE = 0,
    HANDOVER_HOLDS_CALLS, /* calls of it wait for our next process */
    HANDOVER_INHERITED, /* FRESH, from our previous process; not read until we have dialed `url` */
    HANDOVER_INHERITED_BORROWED, /* likewise, and it was BORROWED there */
};

struct server_pool;
struct congestion;
struct namespace_policy;

/* Each group of fields has one file that writes it. */
struct peer {
    /* peer.c */
    struct conn_id conn;
    enum peer_state state;
    bool dialed;
    uint64_t dial_ticket;         /* of the dial it came from; 0: accepted */
    struct peer_text address;     /* the network address, or the URL that was dialed */
    struct peer_text url;         /* UP, BORROWED: the node's id */
    struct peer_text cluster_id;  /* UP, BORROWED */
    struct peer_text instance_id; /* UP, BORROWED; may be empty */
    struct instant up_at;         /* of the handshake */
    struct instant heard_at;      /* last message received */
    bool serial;                  /* as in its STATUS */
    bool extended;                /* likewise */
    enum dialect dialect;         /* likewise */
    /* member_receive.c */
    bool has_sent; /* gossip, a call or an answer has come on it */
    /* sending.c */
    bool is_sender_noted;
    /* member_calls.c */
    struct peer_load load;
    struct congestion *congestion; /* calls sent while `congested`; or NULL */
    /* member_peers.c */
    uint32_t silent_checks; /* in a row, while it had open calls */
    bool lacks_token;       /* as in its EVENT_ACCEPTED */
    /* namespace_policy.c */
    struct namespace_policy *namespace_policy; /* of a dialed server; NULL: it denies nothing */
    bool awaits_namespace_policy;
    /* server_pool.c */
    struct server_pool *pool; /* of a dialed, serial peer that has been called; or NULL */
    /* member_stop.c */
    bool hung_up;        /* we have sent a close, but serve the calls that crossed it */
    bool close_deferred; /* CLOSING, but open until our own connection to its node has closed */
    /* member_invitation.c: the end of a dialed server's invitation; .ns 0: it has dialed us, or is not invited yet */
    struct instant invited_until;
    /* The files that their types name */
    enum handover_state handover;
    struct stale_dial stale_dial;
    struct ordering ordering;
    /* member_snapshot.c, and member_owe_snapshot() */
    bool congested;
    bool behind;                  /* it was not told of some functions: another snapshot is due */
    struct catalog_walk snapshot; /* of what it is told of the catalog; until it is over, it is */
    struct items_walk item_snapshot;
    struct list in_snapshots; /* in member->snapshots */
};

/* What a message says about its sender. Absent texts are empty. */
struct peer_claim {
    enum envelope_kind kind;
    struct span
        url; /* STATUS server_url, GOODBYE departing_node_url, gossip sender_id, fabric: last hop */
    struct span cluster_id;  /* STATUS, GOODBYE; FABRIC_REQUEST: source_cluster */
    struct span instance_id; /* STATUS, GOODBYE */
    enum fabric_kind fabric; /* ENVELOPE_FABRIC */
};

/* The member's knowledge of the node at claim.url. A peer that is UP is judged by its own handshake and `rules` alone. */
struct peer_circumstances {
    const struct isolation_rules *rules;
    struct span own_url;
    bool url_is_up;          /* some other connection of this node is UP now */
    struct span up_instance; /* the instance that shook hands there; may be empty */
    bool url_departed;       /* this instance said goodbye within the grace period */
    bool url_taken;          /* not this instance answers on a connection that we dialed to it */
};

enum peer_verdict {
    PEER_WELCOME =
        0,          /* STATUS: now UP. Answer with our STATUS, the acknowledgement and a snapshot */
    PEER_MET,       /* STATUS on a connection we dialed: now UP. Send a snapshot */
    PEER_HEARTBEAT, /* a further STATUS */
    PEER_FAREWELL,  /* GOODBYE of the node itself */
    PEER_GOSSIPS,
    PEER_CALLS,   /* a fabric message of a peer, or of a live one on a borrowed connection */
    PEER_ASKS,    /* a client's request: rpc or pubsub, or a role that nobody knows */
    PEER_ANSWERS, /* an answer to what we sent */
    PEER_NOTHING, /* well formed, and not for us */
    PEER_REFUSED_MESSAGE, /* only this message: *reason; the connection stays */
    PEER_REFUSED,         /* *reason; now CLOSING: answer and close */
};

void peer_init_accepted(struct peer *peer, struct conn_id conn, struct span address);
void peer_init_dialed(struct peer *peer, struct conn_id conn, uint64_t ticket, struct span address);

/* Not for CLOSING: what still comes then is thrown away by the caller. */
MUST_CHECK enum peer_verdict peer_judge(struct peer *peer, const struct peer_claim *claim,
    const struct peer_circumstances *circumstances, enum isolation_reason *reason);

/* Take back the change of state that peer_judge() has made, for a message that is judged again or not at all. */
void peer_undo_verdict(struct peer *peer, enum peer_state before);

void peer_close(struct peer *peer);

/* The STATUS that has made it UP says what kind of member it is. */
void peer_note_handshake(struct peer *peer, const struct status *status, struct instant now);

/* A later STATUS may fill in an empty instance_id. false: it is too long. */
MUST_CHECK bool peer_note_instance(struct peer *peer, struct span instance_id);

/* A FRESH connection from our previous process belongs to this server. false: a text is too long. */
MUST_CHECK bool peer_inherit(struct peer *peer, struct span url, struct span instance_id);

/* The inherited connection becomes UP or BORROWED, on the strength of the handshake on `dialed`. */
void peer_resume(struct peer *peer, const struct peer *dialed, enum peer_state state);

static inline void
peer_note_activity(struct peer *peer, struct instant now)
{
    peer->heard_at = now;
}

static inline struct span
peer_text_span(const struct peer_text *text)
{
    return span_from(text->bytes, text->size);
}

static inline bool
peer_is_up(const struct peer *peer)
{
    return peer != NULL && peer->state == PEER_UP;
}

/* Whether the connection is this node's own voice, for what nobody else may say of the node. */
static inline bool
peer_is_itself(const struct peer *peer, struct span node_id)
{
    bool proven = peer->state != PEER_BORROWED || peer->instance_id.size > 0;
    return proven && span_equal(node_id, peer_text_span(&peer->url));
}

/* false: longer than PEER_TEXT_MAX; *text is untouched. */
MUST_CHECK bool peer_text_set(struct peer_text *text, struct span value);

/* Keeps the first PEER_TEXT_MAX bytes. */
void peer_text_set_cut(struct peer_text *text, struct span value);

const char *peer_state_name(enum peer_state state);

#endif
