/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member.h - being a member of a cluster: whom to dial, what to say, whom to believe.
 *
 * Node and bridge are both ordinary members (cluster-protocol.md 10). The member keeps all connections of
 * the cluster port, shakes hands, closes the loopholes (core/peer), keeps the catalog, gossips what
 * this process offers and passes on what others do, and carries calls between nodes. What clients
 * ask, and who answers a call for a function offered here, is the engine's business: it hears of it
 * through struct member_events, always from inside member_step().
 *
 * Timers: STATUS every MEMBER_STATUS_NS on each connection we dialed; the node's own descriptor
 * every MEMBER_DESCRIBE_NS; own functions every MEMBER_REFRESH_NS with a strictly newer
 * advertised_at; dials with back-off and jitter, for ever.
 *
 * A node whose last connection breaks is dialed at once; if nobody answers there its entries go with
 * PRUNE_NODE_DEAD instead of living on until their TTL (cluster-protocol.md 4.5: two minutes of calls into
 * the void).
 */
#ifndef CORE_MEMBER_MEMBER_H
#define CORE_MEMBER_MEMBER_H

#include "base/log.h"
#include "base/prng.h"
#include "core/io.h"
#include "core/member/calls/admission.h"
#include "core/member/calls/breakers.h"
#include "core/member/catalog/catalog.h"
#include "core/member/catalog/items.h"
#include "core/member/gossip/foreign_clusters.h"
#include "core/member/gossip/skipped.h"
#include "core/member/peers/addresses.h"
#include "core/member/peers/cluster_verdict.h"
#include "core/member/peers/isolation.h"
#include "core/member/peers/member_check.h"
#include "core/member/peers/peer.h"
#include "core/member/topics/sending.h"
#include "core/wire/delta.h"
#include "core/wire/fabric.h"
#include "core/wire/gossip_signature.h"
#include "core/wire/rpc.h"
#include "core/wire/spelling.h"

#define MEMBER_STATUS_NS   (UINT64_C(5) * SEC_NS)
#define MEMBER_DESCRIBE_NS (UINT64_C(10) * SEC_NS)
#define MEMBER_REFRESH_NS  (UINT64_C(40) * SEC_NS)
#define MEMBER_TTL_NS      (UINT64_C(120) * SEC_NS)

/*
 * The lifetime of a bridge's subscription at MPREG servers. They cache routes by their catalog and their clock, and skip a target
 * without a connection. So a bridge that returns gets publications at once, and a server's wrong clock does not hide it.
 */
#define MEMBER_EXPORTS_TTL_NS (UINT64_C(24) * 3600 * SEC_NS)

/* What a peer that says nothing is worth: the reference closes after the same (cluster-protocol.md 1). */
#define MEMBER_SILENCE_NS (UINT64_C(60) * SEC_NS)

/* Dials: decorrelated jitter between these; the first after a loss comes within the base. */
#define MEMBER_DIAL_BASE_NS (UINT64_C(100) * MS_NS)
#define MEMBER_DIAL_CAP_NS  (UINT64_C(15) * SEC_NS)
/* For a seed where nobody answers: a server caches "no route" for 30 s if its clients are back before we are. */
#define MEMBER_DIAL_SEED_CAP_NS (UINT64_C(400) * MS_NS)
/* A connection that ends sooner was short-lived. After several in a row, the pause before a dial grows up to this. */
#define MEMBER_DIAL_SHORT_NS   (UINT64_C(2) * SEC_NS)
#define MEMBER_DIAL_TIMEOUT_NS (UINT64_C(5) * SEC_NS)

/*
 * For this long after its start a node hears what became of its former life, removed by its GOODBYE
 * (cluster-protocol.md 3): that its entries are gone. By then whatever others knew of it has run out.
 */
#define MEMBER_FORMER_LIFE_NS MEMBER_TTL_NS

/* A bridge dials a server that has stopped or died for this long, which covers a reboot. */
#define MEMBER_SERVER_AWAITED_NS (UINT64_C(600) * SEC_NS)

/* After GOODBYE the same instance stays out this long (cluster-protocol.md 3). */
#define MEMBER_DEPARTED_NS (UINT64_C(5) * SEC_NS)

/* How often a call or a publication may be forwarded unless the configuration says otherwise, as in the reference. */
#define MEMBER_HOPS_DEFAULT 5

/* The capability in the descriptor of a bridge. A bridge forwards nothing within its cluster. */
#define MEMBER_CAPABILITY_BRIDGE NODE_CAPABILITY_BRIDGE

/* The body of MEMBER_FAILED for a call that was never sent, because no connection to a reference server became free. */
#define MEMBER_ERROR_POOL_FULL                                                                     \
    "{\"error\":\"all connections to the server are busy; the call did not run\","                 \
    "\"error_type\":\"OverloadedError\"}"

/* The body of MEMBER_FAILED for a call whose connection a running server has closed (dialect_habits.closes_on_exception). */
#define MEMBER_ERROR_UNREPORTED                                                                    \
    "{\"error\":\"the function has probably raised an exception: its server ended the call "       \
    "without an answer; see that server's log\",\"error_type\":\"UnreportedException\"}"

/* The body of MEMBER_FAILED for a call that a drained server has refused. */
#define MEMBER_ERROR_DRAINED                                                                       \
    "{\"error\":\"the server is drained; the call did not run\","                                  \
    "\"error_type\":\"ServerDrained\",\"details\":{\"executed\":false}}"

/* The error of a dial that has opened, and that the far side has closed in order before any answer. */
#define MEMBER_DIAL_TURNED_AWAY                                                                    \
    "the server closed the connection without an answer, as it does for a missing or wrong token"

constexpr size_t MEMBER_SECRET_SIZE_MAX = 512;

/* The body of the answer to a call that admission.h refuses. */
#define MEMBER_TEXT_OVERLOADED                                                                     \
    "the function has more calls than it can answer in time; the call did not run"
#define MEMBER_ERROR_OVERLOADED                                                                    \
    "{\"error\":\"" MEMBER_TEXT_OVERLOADED "\",\"error_type\":\"" FABRIC_TYPE_OVERLOADED "\","     \
    "\"details\":{\"executed\":false}}"

/* The start of the request ids with which a bridge checks its members. */
#define MEMBER_CHECK_ID_PREFIX "bridge-check-"

/* The calling federation of a call from a bridge that has not named it. */
#define MEMBER_FEDERATION_UNKNOWN "?"

struct member;

/* Its texts live as long as the member. */
struct member_config {
    struct span cluster_id;
    struct span url;         /* our node id: ws://host:port, where we listen */
    struct span instance_id; /* drawn anew for each start */
    struct span region;      /* or empty */
    struct span namespace;   /* that MPREG 0.3 gives bare names; empty: its default */
    struct text_list seeds;
    struct text_list resources;
    struct text_list tags;         /* of our node descriptor */
    struct text_list capabilities; /* "rpc" and what else we are */
    struct isolation_rules isolation;
    uint32_t function_count_max;
    uint32_t hops_max;        /* below PATH_COUNT_MAX; 0: MEMBER_HOPS_DEFAULT */
    uint64_t call_timeout_ns; /* for calls whose caller names none: the reference's 30 s */
    bool dials_tls;           /* it can dial wss:// */
    bool admits_all_calls;    /* no admission control; the simulator compares it with having none */
};

/* How a call that we sent ended. */
enum member_outcome {
    MEMBER_ANSWERED = 0, /* body: the result, JSON */
    MEMBER_FAILED,       /* body: the far node's error object, JSON */
    MEMBER_TIMED_OUT,    /* nothing came by the deadline */
    MEMBER_LOST,         /* the connection broke, or its node died */
};

/* A call from another node for a function of ours. Everything borrows and dies with the step. */
struct member_incoming {
    struct fabric_request request;
    struct span from_url;   /* the peer it came from */
    struct span federation; /* for which a bridge of our cluster calls; else empty */
    void *
        context; /* of the offer that it asks for; NULL: we do not offer it, or it is for another node */
    const struct catalog_query *query; /* what it asks of us; NULL: it is for another node */
    struct instant deadline;
};

/* How to answer one call. The engine keeps it until it answers or drops it. */
struct member_back;

struct member_events {
    void *owner;
    /* The engine's step, for each call of the member: its time, and where the member adds its actions. */
    const struct now *now;
    struct actions *actions;
    /* A client, or a peer as a client, sent role rpc. `conn` may be answered with actions_send. */
    void (*asked)(void *owner, struct conn_id conn, const struct rpc_request *request);
    /* A client sent another role than rpc: pubsub, or nonsense; answered by the engine. */
    void (*asked_other)(void *owner, struct conn_id conn, const struct envelope *envelope);
    /* A node calls. The engine answers exactly once with member_answer, now or later. */
    void (*called)(void *owner, const struct member_incoming *incoming, struct member_back *back);
    /* The end of a member_call, exactly once each. `body` dies with the step. */
    void (*answered)(void *owner, uint64_t ticket, enum member_outcome outcome, struct span body);
    /* The caller of a tracked call (member_track) gave up. The engine still owns its `back`. May be left empty. */
    void (*cancelled)(void *owner, uint64_t ticket);
    /* The called node has moved the deadline of a member_call. If left empty, deadlines never move. */
    void (*extended)(void *owner, uint64_t ticket, struct instant deadline);
    /*
     * A sent member_call times out or is abandoned. Unless the result is NULL, it is passed
     * to `overrun_ends` once: at the late answer, at the loss of the connection, after 5 minutes,
     * or in member_free(). Neither may call the member. Both may be left empty.
     */
    void *(*overrun_begins)(void *owner, uint64_t ticket);
    void (*overrun_ends)(void *context);
    /* A connection that had asked is gone. */
    void (*client_gone)(void *owner, struct conn_id conn);
    /* A node can be called since now, or since now it cannot: member_connected(). May be left empty. */
    void (*reached)(void *owner, struct span node_id);
    /* A node's list of functions whose worker is down has changed: member_has_worker(). May be left empty. */
    void (*workers_changed)(void *owner, struct span node_id);
    /* The catalog has taken a descriptor of another bridge of our cluster. May be left empty. */
    void (*bridge_described)(void *owner, struct span node_id);
    /*
     * member_dialect() has changed. First each offer with a bare name is withdrawn and passed to `respelled`,
     * which offers it again, now or later. Then `dialect_changed` follows. Both may be left empty.
     */
    void (*respelled)(void *owner, void *context);
    void (*dialect_changed)(void *owner);
    /* A dial was in vain: member_connecting() may say less now. May be left empty. */
    void (*dial_failed)(void *owner);
    /* Hears of changes of the catalog, own offers included; may be left empty. */
    struct catalog_listener catalog;
    struct items_listener items;
    /* Whether an advertisement that isolation allows may enter the catalog. May be left empty. */
    bool (*admits_function)(void *owner, const struct function_key *key);
    bool (*admits_item)(void *owner, const struct catalog_item *item);
    /* A peer sent a publication; it dies with the step. May be left empty. */
    void (*published)(
        void *owner, const struct fabric_publication *publication, struct span from_url);
    /* Likewise, but it cannot be read, and has only what fabric_salvage() finds. May be left empty. */
    void (*published_unreadable)(
        void *owner, const struct fabric_publication *publication, struct span from_url);
    /* A server or node begins or ceases to send its publications. It must not call the member. May be left empty. */
    void (*sending_changed)(void *owner, const struct sending_event *event);
    /* A peer lists a subscription that our previous process has advertised. May be left empty. */
    void (*former_subscription)(void *owner, const struct catalog_item *item);
};

/* What this process offers. Texts are copied. `context` comes back with each call for it. */
struct member_offer {
    struct function_identity identity;
    struct text_list resources;
    struct text_list tags;
    struct span scope;       /* empty: zone */
    struct span rpc_summary; /* raw JSON, or empty */
    struct span rpc_spec;    /* likewise */
    struct span spec_digest; /* or empty */
    void *context;
};

/* `prng` seeds the member's own generators, and is not kept. NULL: no memory. */
MUST_CHECK struct member *member_create(const struct member_config *config, struct mem *mem,
    struct hash_key hash_key, const struct member_events *events, struct log *log,
    struct prng *prng);
void member_free(struct member *member);

/* Other nodes to dial; connections that are up stay. The texts live as long as the member, or until the next call. */
void member_change_seeds(struct member *member, const struct text_list *seeds);

/* Sign gossip with this secret, and refuse any other gossip; empty: do neither. Call it between steps. The text is copied. */
void member_set_gossip_secret(struct member *member, struct span secret);

/* Events of PORT_CLUSTER, TICK, START. */
void member_step(struct member *member, const struct event *event);
struct instant member_deadline(const struct member *member, struct now now);

/* Take back everything that is offered; calls under way are still answered. */
void member_retire(struct member *member);

/*
 * Tell peers that we stop, after all withdrawals have been sent. With grace_ns > 0 it is a restart: our own members keep our
 * offers, send us no new call, and wait that long after the close for the next process.
 */
void member_announce_stop(struct member *member, uint64_t grace_ns);

/* Before that, on an EVENT_STOP with `can_hand_over`: in a restart, servers' connections and new calls go to the next process. */
void member_allow_handover(struct member *member);

/* After the announcement: no call is on its way to us, as far as can be known. member_deadline() covers the change. */
bool member_peers_stopped(const struct member *member);
/* The same, but only of the nodes that confirm a stop. */
bool member_stop_is_confirmed(const struct member *member);

/* A reference server is connected; it may use a cached route for 30 s after a withdrawal. */
bool member_has_servers(const struct member *member);

/* A bridge has made its offers: withdraw the functions of its previous process that peers still have, now or later. */
void member_withdraw_former(struct member *member);

/* Retire and say goodbye unless a restart was announced; close all connections, dial no more. */
void member_leave(struct member *member);

/* The dialect in which we advertise: 0.3 once the cluster has such a server (gossip/member_dialect.h). */
enum dialect member_dialect(const struct member *member);

/* Whether a server of this dialect is connected. */
bool member_has_dialect(const struct member *member, enum dialect dialect);

/* The bare names of up to `count_max` offers that member_spell() has qualified, each once. Returns their number. */
uint32_t member_list_qualified(const struct member *member, struct span *names, uint32_t count_max);

/* The dialect in which to ask this node for a built-in command. Of a node that we have not met, it is member_dialect(). */
enum dialect member_dialect_of(const struct member *member, struct span node_id);

/* The identity under which member_offer() advertises a function. Its name may be in `room`. */
struct function_identity member_spell(const struct member *member,
    const struct function_identity *identity, struct spelling_room *room);

/*
 * Offer a function, or change the tags, scope or context of one already offered. Here and in the withdrawals, the name is the
 * engine's, before member_spell(). Of two offers that differ only in their spelling, the second gets CATALOG_ID_CONFLICT.
 */
MUST_CHECK enum catalog_result member_offer(
    struct member *member, const struct member_offer *offer);
/* CATALOG_OK or CATALOG_UNKNOWN. */
enum catalog_result member_withdraw(struct member *member, const struct function_identity *identity,
    const struct text_list *resources, enum prune_reason reason);
/* Withdraw it by then, unless it is offered again. Its calls have no context meanwhile. */
void member_withdraw_later(struct member *member, const struct function_identity *identity,
    const struct text_list *resources, struct instant at);

/*
 * Topics, queues, services and caches. Ours are refreshed, told to whoever comes, and withdrawn when we leave.
 *
 * `members` is a JSON object with what the kind has in particular, in the words of cluster-protocol.md 7.1; node_id, cluster_id,
 * advertised_at and ttl_seconds are added. An item of the same key is replaced. ttl_ns 0: MEMBER_TTL_NS.
 * ITEMS_OK, _FULL, _INVALID or _TOO_LARGE; only _OK changes anything.
 */
MUST_CHECK enum items_result member_advertise(
    struct member *member, enum item_kind kind, struct span members, uint64_t ttl_ns);
/* The ttl_ns with which member_advertise() made this item of ours. */
uint64_t member_item_ttl_ns(const struct item *item);
/* ITEMS_OK or ITEMS_UNKNOWN. key->node_id is not looked at. */
enum items_result member_unadvertise(struct member *member, const struct item_key *key);
/* The connected node `source` has listed an item in an answer. One of its own or of ours counts as if it had come by gossip. */
void member_learn_item(struct member *member, struct span source, const struct catalog_item *item);
/*
 * Leftovers are service records that peers list in a bridge's name although it does not offer them: those of its previous
 * process, or those whose removal a peer has missed. A sweep withdraws each whose JSON object `keeps` rejects.
 */
uint32_t member_leftover_service_count(const struct member *member);
void member_sweep_services(
    struct member *member, bool (*keeps)(void *owner, struct span json), void *owner);
/* A peer has sent us the descriptor of this process. */
bool member_is_listed(const struct member *member);
/* All that is known in the cluster, ours too. Only to be read. */
struct items *member_items(struct member *member);

/* Send what offers and withdrawals changed; member_step does so too, at its end. */
void member_flush(struct member *member);

/* A call to send. Empty texts and lists are absent. args and kwargs borrow until the next step. */
struct member_call {
    uint64_t ticket; /* the engine's, not 0 */
    struct span function;
    struct span function_id;
    struct span version_constraint; /* text, sent along */
    struct text_list resources;
    struct span target_node;                /* who is called: a node of the catalog */
    struct span target_cluster;             /* its cluster; empty: ours */
    const struct fabric_headers *passed_on; /* of a call that is not our own, or NULL */
    struct span request_id;                 /* of such a call */
    struct span reply_to;
    struct span args;
    struct span kwargs;
    struct instant deadline;
    struct span traceparent; /* or empty */
    struct span tracestate;
    struct span federation;        /* of a bridge's caller; see member_runs_exactly() */
    struct span target_federation; /* in a call to a bridge: where it must run */
    uint32_t share; /* who competes for the node: 1 to RIB_LINKS_MAX for links, else 0 */
    bool again; /* sent before under this ticket, to another node, which may still answer in vain */
};

enum member_call_result {
    MEMBER_CALL_OK = 0,
    MEMBER_CALL_NOT_CONNECTED, /* no connection to the node right now */
    MEMBER_CALL_CONGESTED,     /* too much is queued on it */
    MEMBER_CALL_TOO_LARGE,     /* would cost us the connection (cluster-protocol.md 1) */
    MEMBER_CALL_TOO_MANY,      /* CALLS_IN_FLIGHT_MAX, or no memory */
    MEMBER_CALL_OVERLOADED,    /* a server's queue for the function is too long (admission.h) */
};

MUST_CHECK enum member_call_result member_call(
    struct member *member, const struct member_call *call);

/* The connection by which a message gets to `to`: the node's own, else a neighbour's. CONN_NONE: there is none. */
struct conn_id member_next_hop(
    const struct member *member, const struct node_key *to, const struct fabric_headers *passed_on);

/* Send a whole message that has no answer to a peer. `message` is borrowed until the next step. */
MUST_CHECK enum member_call_result member_post(
    struct member *member, struct conn_id conn, struct span message);

/* The budget with which a message leaves: ours, or less if it came with less. `passed_on` may be NULL. */
int64_t member_hop_budget(const struct member *member, const struct fabric_headers *passed_on);

/* A text that nobody has used before: 32 hex digits. */
struct span member_unique(struct member *member, struct arena *arena);

/* Whether a call to this node could be sent now. A drained server takes none. */
bool member_connected(const struct member *member, struct span node_id);

/* How a call gets to a node (cluster-protocol.md 6.1). */
enum member_way {
    MEMBER_WAY_OPEN = 0,
    MEMBER_WAY_NONE,         /* nobody who is connected leads to its cluster */
    MEMBER_WAY_CLUSTER_LOOP, /* it has been in our cluster, or in that of the node */
    MEMBER_WAY_CLUSTER_END,  /* its budget is 0, and it would have to leave the cluster */
    MEMBER_WAY_LOOP,         /* who would be next has had it */
    MEMBER_WAY_EXHAUSTED,    /* no hop is left, or we have had it */
};

/*
 * A node of our own cluster is called directly; one of another cluster also by way of a neighbour, who passes the call on.
 * `passed_on`: the headers of a call that is not our own, which may go by way of others in our cluster too; or NULL.
 */
enum member_way member_way_to(
    const struct member *member, const struct node_key *to, const struct fabric_headers *passed_on);

/*
 * The cluster in which a message from the peer `from_url` began. This is `claimed`, but a peer of another cluster cannot
 * claim ours, or none. Borrowed until the next step.
 */
struct span member_source_cluster(
    const struct member *member, struct span from_url, struct span claimed);

/*
 * Whether a call that cannot be sent to this node now may be sent soon: it is dialed, or will be at once, and no dial
 * was in vain since it was up or became known; or it is drained. Look again upon `reached` and `dial_failed`.
 */
bool member_connecting(const struct member *member, struct span node_id);

/* For how long nothing was heard of this node; UINT64_MAX: no connection to it is up. */
uint64_t member_silence_ns(const struct member *member, struct span node_id);

/* Whether a sibling is connected, and has sent something within three of its STATUS intervals. */
bool member_is_present(const struct member *member, struct span node_id);

/* Whether this process was paused, as in a frozen VM, for most of the time between two instants. */
bool member_was_paused(const struct member *member, struct instant from, struct instant until);

/* Whether a forwarded call has kept its id, so that its answer can reach the caller without us. */
bool member_can_be_bypassed(const struct member *member, uint64_t ticket);

/* Forget a call: no `answered` follows, a late answer is dropped. Unknown tickets are ignored. */
void member_cancel(struct member *member, uint64_t ticket);

/* member_cancel(), and tell the node if it supports cancellation. */
void member_abandon(struct member *member, uint64_t ticket);

/* Report the cancellation of this call to `cancelled`, with `ticket`; 0: do not. */
void member_track(struct member_back *back, uint64_t ticket);

/* Ask the caller to wait until `deadline`. false: it does not support that. */
bool member_extend(struct member *member, const struct member_back *back, struct instant deadline);

/* Answer BUILT_IN_RPC_DESCRIBE_LOCAL with our offers, filtered by names, ids and digests. Uses up `back`. */
void member_describe_offers(
    struct member *member, const struct member_incoming *incoming, struct member_back *back);

/* Answer a call. `result` (JSON) when success, else `error` (a JSON object). Uses up `back`. Returns whether it was sent. */
enum member_call_result member_answer(
    struct member *member, struct member_back *back, bool success, struct span body);

/* The dialect of the error codes that this caller expects. */
enum dialect member_caller_dialect(const struct member *member, const struct member_back *back);

/* Whether much is queued on the connection that the answer would take. */
bool member_is_caller_congested(const struct member *member, const struct member_back *back);

/* Answer with {"error":error,"command":function,"error_type":error_type}. Uses up `back`. */
void member_answer_error(
    struct member *member, struct member_back *back, struct span error, struct span error_type);

/* The engine gives up on answering, as when it is freed. Uses up `back`. */
void member_drop(struct member *member, struct member_back *back);

struct catalog *member_catalog(struct member *member);
const struct mem *member_mem(const struct member *member);
struct log *member_log(const struct member *member);
const struct member_config *member_config_of(const struct member *member);

/* The offer that a query means, or NULL: the engine's own context. */
void *member_find_offer(const struct member *member, const struct catalog_query *query);

/*
 * Whether the node answers a call that has a `federation` with exactly the version and resources named, or refuses it.
 * Known once the node has been met; look again upon `reached`.
 */
bool member_runs_exactly(const struct member *member, struct span node_id);

/* The instance_id of a connected node; else empty. Borrowed until the next step. */
struct span member_instance_of(const struct member *member, struct span node_id);

/* Whether the node has announced a restart, and is still awaited. It is then member_connecting(). */
bool member_is_restarting(const struct member *member, struct span node_id);

/* The end of the last stop that another bridge has announced; .ns 0: there was none. */
struct instant member_bridge_stops_until(const struct member *member);

/* Whether a call could reach the entry's node now, and its worker is not known to be down. */
bool member_is_usable(const struct member *member, const struct catalog_entry *entry);

/* false: that other node has reported that the worker of this function is down. */
bool member_has_worker(const struct member *member, struct span node_id, struct span function);
/*
 * Whether this process has been connected to the node of the entry. Others list a dead node for
 * minutes. One of another cluster is called by way of others, and counts as met.
 */
bool member_has_met(const struct member *member, const struct function_key *key);
/* Whether the first round of dials to a server or node that it has not met is still going on. */
bool member_expects_provider(const struct member *member);

/* MEMBER_ERROR_UNREPORTED with the key `command`, which callers look for. Any other body is returned as it is. */
struct span member_complete_error(struct member *member, struct span error, struct span command);

/* Whether the body of MEMBER_FAILED says that the call did not run. */
bool member_error_did_not_run(struct member *member, struct span error);

/* By its descriptor. */
bool member_is_bridge(const struct member *member, struct span node_id);

/* false: a node of ours leaves its calls unanswered and sends nothing else, or its STATUS is old. */
bool member_is_answering(const struct member *member, struct span node_id);

enum member_bridges {
    MEMBER_BRIDGES_ANSWERING = 0,
    MEMBER_BRIDGES_CONNECTED, /* also silent ones */
    MEMBER_BRIDGES_EXPECTED,  /* see member_connecting() */
};

/* The bridges of our cluster that support target_federation, in the order of their ids. Empty: none is left. */
struct span member_next_bridge(
    const struct member *member, struct span after, enum member_bridges which);

/* Added to the load in our STATUS, by which reference servers and older nodes choose. */
void member_set_load_penalty(struct member *member, uint32_t penalty);

/* The status in our STATUS. Servers and nodes prefer any other provider to a degraded one. */
void member_set_degraded(struct member *member, bool is_degraded);

/* Our functions that should be called elsewhere for now; at most STATUS_UNAVAILABLE_MAX. The names are copied. */
void member_set_unavailable(struct member *member, const struct text_list *names);

/* A call to a worker of this process begins or ends: our own load in member_select(). */
void member_count_local_call(struct member *member, bool begins);

/* The engine notes the outcomes of its calls in the breakers, and its workers' calls in the admission. */
struct breakers *member_breakers(struct member *member);
struct admission *member_admission(struct member *member);
/* The key that member_select() uses for a query without a route_id. */
struct breaker_key member_breaker_key(
    const struct member *member, struct span function, struct span node_id);

/* catalog_select: of the healthy nodes, the one with the fewest open calls and recent failures; equals take turns. */
const struct catalog_entry *member_select(
    const struct member *member, const struct catalog_query *query);

/* One node as list_peers and the metrics show it. Borrowed until the next step. */
struct member_node {
    struct span url;
    struct span cluster_id;
    bool dialed_up;
    bool inbound_up;
    uint64_t connected_ns; /* the age of the older of these connections; 0: it has none */
    bool is_server;
    enum dialect dialect;
    bool is_dialect_unknown;
    /* A server whose process stays, while our connections to it end again and again. */
    bool keeps_closing;
    bool is_drained;
    enum gossip_signature signature; /* of its last gossip */
    enum member_check_result check;  /* on a bridge */
    const struct addresses *addresses;
    struct span dial_error; /* of our last dial, if that has failed */
    struct span feed_error; /* feeds_dial_error() */
    bool known_status;      /* a STATUS was seen */
    struct wall status_at;
    bool status_ok;
    int64_t active_clients;
    int64_t peer_count;
    int64_t messages_processed;
    int64_t rpc_responses_skipped;
    int64_t server_messages;
    int64_t other_messages;
    uint64_t load_score;
    struct wall lost_at; /* when the last connection broke; .ns 0: never */
    uint64_t lost_ns;    /* how long ago that was */
    bool known_clock;
    bool clock_differs;      /* by more than ROSTER_CLOCK_OFFSET_MAX_NS */
    int64_t clock_offset_ns; /* how far it is ahead of ours */
};

/* Iterate over nodes that we met or learnt of, self excluded: *cursor starts as 0; false at the end. */
bool member_next_node(
    const struct member *member, size_t *cursor, struct now now, struct member_node *shown);

/* How a dial has failed. */
enum dial_end {
    DIAL_END_UNANSWERED = 0, /* no connection came up */
    DIAL_END_CLOSED,         /* the connection closed before the handshake had ended */
    DIAL_END_TURNED_AWAY,    /* likewise, as for a wrong token: MEMBER_DIAL_TURNED_AWAY */
    DIAL_END_OTHER,          /* another member has answered */
    DIAL_END_STRANGER,       /* another cluster has answered, and we have refused it */
    DIAL_END_REFUSED_ID,     /* another cluster has refused our cluster_id */
    DIAL_END_SELF,           /* the address is our own */
};

/* A seed where nobody has answered since the start. Borrowed until the next step. */
struct member_seed {
    struct span url;
    struct span reason; /* why the last dial failed */
    enum dial_end end;
    uint32_t failures;
};

/* As member_next_node(), which does not have them. */
bool member_next_missing_seed(
    const struct member *member, size_t *cursor, struct member_seed *missing);

/* A server or node, and an address where it answers. */
struct member_known {
    struct span node_id;
    struct span address;
};

/* The servers and nodes that a later process should dial if no seed answers. Iterate as with member_next_node(). */
bool member_next_known(const struct member *member, size_t *cursor, struct member_known *known);

/* Before EVENT_START. Dial this member of our previous process, until a server or node has been met. */
void member_remember(struct member *member, const struct member_known *known);

/* Whether a remembered member has not been dialed in vain yet. */
bool member_expects_remembered(const struct member *member);

/* The other clusters whose entries our members have sent, and that isolation has kept out. */
const struct foreign_clusters *member_foreign_clusters(const struct member *member);

/* The advertisements of others that cannot be read. Borrowed until the next step. */
const struct skipped *member_skipped(const struct member *member);

struct member_stats {
    uint64_t connections_by_state[PEER_STATE_COUNT]; /* now */
    uint64_t isolation[ISOLATION_REASON_COUNT];      /* breaches only: isolation_is_breach */
    uint64_t outdated_statuses;    /* of instances that had said goodbye; refused */
    uint64_t outdated_own_entries; /* what became of a former life of ours; told anew */
    uint64_t malformed;            /* messages that could not be read */
    uint64_t messages_received;
    uint64_t server_messages;
    uint64_t other_messages;
    uint64_t gossip_passed_on;
    uint64_t answers_rerouted; /* sent or relayed off the path of their call */
    uint64_t actions_lost;
    uint64_t connections_without_memory; /* of members and clients; closed at once */
    uint64_t clock_steps;                /* of our own wall clock */
    uint64_t calls_in_flight;
    uint64_t calls_cancelled;             /* by the node that called us */
    uint64_t pool_connections;            /* now: for calls to reference servers */
    uint64_t pool_waiting;                /* now: calls that wait for one */
    uint64_t pool_refused;                /* calls that got none in time */
    uint64_t rejects[PRUNE_REASON_COUNT]; /* advertisements not let in */
    uint64_t too_large; /* those of PRUNE_LIMIT_EXCEEDED that more memory would not admit */
};
struct member_stats member_stats(const struct member *member);

/* At least one peer is up, or there is no seed to wait for. */
bool member_ready(const struct member *member);

/* Whether a peer is up that is not known to be a bridge. */
bool member_has_provider(const struct member *member);

/*
 * Whether each bridge that joined before us is connected, or a dial to it has failed. A server relays descriptors in order,
 * also to their sender, so those bridges are known once ours has come back.
 */
bool member_has_met_bridges(const struct member *member);

/* Whether a member has refused us because it is connected to another process with our URL, and we have met none since. */
bool member_is_url_contested(const struct member *member);

/* Whether a server has answered our query for the cluster's bridges (member_stale_dial.c). */
bool member_has_bridge_list(const struct member *member);

/* Until then a server that is up may not have told its functions yet. */
struct instant member_catalog_pending_until(const struct member *member);

/* We left (member_leave) and no peer connection is left open. */
bool member_gone(const struct member *member);

#endif
