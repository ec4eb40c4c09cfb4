/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_state.h - what the parts of the member share. Private to member*.c.
 */
#ifndef CORE_MEMBER_MEMBER_STATE_H
#define CORE_MEMBER_MEMBER_STATE_H

#include "core/limits.h"
#include "core/member/calls/calls.h"
#include "core/member/calls/overruns.h"
#include "core/member/calls/server_pool.h"
#include "core/member/gossip/foreign_clusters.h"
#include "core/member/gossip/member_dialect.h"
#include "core/member/gossip/member_offers.h"
#include "core/member/gossip/seen.h"
#include "core/member/gossip/skipped.h"
#include "core/member/member.h"
#include "core/member/peers/member_dial.h"
#include "core/member/peers/roster.h"
#include "core/member/peers/seeds.h"
#include "core/wire/delta.h"

/* A node that owes answers is checked this often. After so many silent checks it is sent a STATUS, and then dialed. */
#define CALL_WATCH_NS       (250 * MS_NS)
#define SILENT_CHECKS_ASK   3u
#define SILENT_CHECKS_DOUBT 5u

/* How many batches of each kind one step may send; the rest follows with the next tick, at once. */
#define MEMBER_FLUSH_BATCHES_MAX 2u

/* However short the life of an item, it is not told more often. */
#define MEMBER_ITEM_REFRESH_MIN_NS SEC_NS

/* An echo of what we said may come back with its time rounded; it is no lie for that. */
#define MEMBER_ECHO_ROUNDING_NS ((int64_t)MS_NS)

/* Between two warnings about a lasting condition. */
#define MEMBER_WARN_NS (60 * SEC_NS)

/* A reference server sends its whole catalog in one message. */
#define MEMBER_SNAPSHOT_SIZE_MAX (128u * 1024 * 1024)

struct member_back {
    struct list link; /* in member->owed */
    struct conn_id conn;
    bool borrowed;
    bool scanned;           /* it has been considered for member->owed_by_id */
    bool indexed;           /* and is in it */
    uint64_t ticket;        /* member_track() */
    struct span request_id; /* these point behind the struct */
    struct span command;
    struct span reply_to;
    struct span reply_cluster;
    struct span from_url;
    struct text_list routing_path;
    size_t size;
};

struct member {
    struct member_config config;
    struct mem *mem;
    struct log *log;
    struct prng ids;    /* for the ids of messages and calls */
    struct prng jitter; /* for the pauses between dials and between announcements */
    struct member_events events;
    const struct now *now; /* these two: of `events` */
    struct actions *actions;
    struct catalog *catalog;
    struct items *items;
    struct roster roster;
    struct list seeds;            /* of struct seed */
    struct list identified_dials; /* of identified_dial.c */
    struct foreign_clusters foreign_clusters;
    struct cluster_dialect cluster_dialect;
    struct pool backs; /* of struct member_back */
    struct calls calls;
    struct overruns overruns;
    struct seen *seen;
    struct skipped skipped;
    struct json_tape tape;
    struct buf out; /* composing; what is sent is copied to the step's arena */

    struct peer **peers; /* by connection slot; NULL where there is none */
    uint32_t peer_room;
    uint32_t peer_count;
    uint32_t inbound_count; /* of them, accepted: our load score (cluster-protocol.md 6.2) */

    struct offer_queue offers[OFFER_KIND_COUNT];
    struct list
        snapshots;    /* peers that have not got all of the catalog yet; whose turn it is first */
    struct list owed; /* calls that the engine has not answered yet */
    uint32_t owed_count;
    struct map owed_by_id; /* filled only when a cancellation comes */
    struct list pools;     /* of struct server_pool */
    struct list feeds;     /* of feeds.c */
    bool feeds_due;        /* one of them can send more at once */
    uint64_t turn;         /* counts calls, so that equal nodes take turns */
    struct peer_load own_load;
    struct breakers breakers;
    struct admission admission;
    uint32_t load_penalty;
    bool is_degraded;
    struct cluster_rounds rounds;
    struct text_list unavailable; /* in `unavailable_memory` */
    struct arena unavailable_memory;
    bool status_changed;       /* the next STATUS also goes to peers that dialed us */
    bool describe;             /* our descriptor is due */
    bool refreshes_descriptor; /* it is due only because of its age */

    struct instant started_at;
    struct instant echoes_until;  /* servers may relay our last withdrawal of a function back */
    struct now before;            /* of the last step */
    struct instant paused_at;     /* the start of this process's last pause, such as a VM freeze */
    struct instant backlog_until; /* messages read before this may have arrived during that pause */
    struct instant dial_at;       /* of the node that is dialed next, if `dial_at_known` */
    bool dial_at_known;
    struct instant warn_full_at;
    bool warned_large;
    struct instant status_at;
    struct instant describe_at;
    struct instant calls_watched_at;
    int64_t sequence_number;
    uint64_t next_ticket;
    struct wall advertised_last; /* so that each refresh is strictly newer */
    bool started;
    bool leaving;
    bool stopping; /* member_announce_stop() */
    uint64_t restart_grace_ns;
    struct instant
        bridge_stops_until;       /* the end of the last stop that another bridge has announced */
    struct instant confirm_until; /* of the stop; .ns 0: withdrawals are still being sent */
    struct instant plain_call_at; /* the last call of a peer without our extensions */
    uint32_t hung_up_count;       /* of peers */
    bool may_hand_over;
    bool defers_publications; /* publication_hold_begin() */
    struct list deferred;     /* calls for our next process (member_handover.c) */
    uint32_t deferred_count;
    size_t deferred_size;
    struct instant stale_dial_at; /* the earliest of the peers' */
    uint64_t echo_count;          /* echo.h */
    struct instant catalog_pending_until;
    struct wall started_wall;
    bool former_withdrawn;
    bool is_listed;
    bool has_bridge_list;
    bool is_url_contested;
    struct instant drains_due; /* drain.h; .ns 0: no server is drained */
    uint8_t gossip_secret[MEMBER_SECRET_SIZE_MAX];
    size_t gossip_secret_size;
    struct member_stats stats;
};

/* Sharing a composed message: the content of member->out, copied. Empty when memory ran out. */
struct span member_composed(struct member *member);

/* Send the content of member->out, unless it or a copy of it did not fit into memory. */
void member_send(struct member *member, struct conn_id conn);

void member_send_notice(struct member *member, struct conn_id conn, struct span topic,
    const struct fabric_headers *notice);
/* Dial a URL under a new ticket. NULL: no memory. */
struct action *member_dial(struct member *member, struct span url, uint64_t timeout_ns);
void member_close(struct member *member, struct peer *peer, uint16_t code, struct span reason);

/* Call a built-in command, without a ticket or deadline. `args` is a JSON array, borrowed until the next step. */
void member_send_request(struct member *member, struct conn_id conn, enum built_in command,
    struct span args, struct span request_id);

/* roster_forget_if_idle(). `node` may be freed. */
void member_forget_if_idle(struct member *member, struct roster_node *node);

/* Whether we are a bridge. A bridge relays node descriptors, so that it can be a seed, and no other entry of others. */
static inline bool
member_runs_bridge(const struct member *member)
{
    return text_list_has(&member->config.capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE));
}

/* Empty: there is none. */
static inline struct span
member_gossip_secret(const struct member *member)
{
    return span_from(member->gossip_secret, member->gossip_secret_size);
}

/* For roster_status.unavailable. Both spellings of a name have one hash. */
static inline uint32_t
member_hash_function(const struct member *member, struct span name)
{
    return (uint32_t)hash_bytes(
        &member->roster.hash_key, spelling_bare(member->config.namespace, name));
}

/* Whether our snapshots have the functions and items of this node. */
static inline bool
member_may_relay(const struct member *member, struct span node_id)
{
    return span_equal(node_id, member->config.url) || !member_runs_bridge(member);
}

/* Calls events.reached. */
void member_tell_reached(struct member *member, const struct roster_node *node);

/* Strictly later than what it gave before. */
struct wall member_advertising_time(struct member *member);

/*
 * Somebody advertised in our name: what we say next is newer. Not when that would carry our own
 * times further than a TTL ahead of the clock.
 */
void member_outbid(struct member *member, struct wall forged_at);

static inline struct peer *
member_peer(const struct member *member, struct conn_id conn)
{
    uint32_t slot = conn_slot(conn);
    if (conn.v == 0 || slot >= member->peer_room || member->peers[slot] == NULL) {
        return NULL;
    }
    struct peer *peer = member->peers[slot];
    return conn_equal(peer->conn, conn) ? peer : NULL;
}

/* The connection to send by: our own if it is up, else theirs. One that is being closed is none. */
struct conn_id member_connection(const struct member *member, const struct roster_node *node);

/* The peer of the connection to the node with this id; or NULL. */
const struct peer *member_peer_of(const struct member *member, struct span node_id);

/* For an accepted connection of a node whose answers leave on our own connection: that one. Else NULL. */
const struct peer *member_answer_connection(const struct member *member, const struct peer *peer);

/* A reference server has opened it for its calls, and gets the answers on our own connection. */
bool member_is_server_connection(const struct member *member, const struct peer *peer);

/* The largest message that the far side takes on this connection. */
size_t member_size_limit(const struct member *member, struct conn_id conn);

/* What a node's clock shows now, as far as it is known. */
struct wall member_clock_of(const struct member *member, struct span node_id);
/* `peer` tells of `node_id`. */
struct catalog_hearing member_hearing(
    const struct member *member, const struct peer *peer, struct span node_id);
/* What we say ourselves. */
struct catalog_hearing member_own_hearing(struct now now);

/* member_receive.c. true: it was an ordinary call or answer. */
bool member_receive(struct member *member, const struct event *event);

/* member_peers.c */
/* `actions` is NULL when the member is freed. */
void member_free_peer(struct member *member, struct peer *peer, struct actions *actions);
void member_accept(struct member *member, const struct event *event);
void member_dial_opened(struct member *member, const struct event *event);
void member_closed(struct member *member, const struct event *event);
/* Whether the node of this connection has sent anything since then, also on its own connection. */
bool member_was_heard_since(
    const struct member *member, const struct peer *dialed, struct instant since);
void member_send_status(struct member *member, struct conn_id conn);
/* The same with a chosen `u`, which the acknowledgement repeats. */
void member_send_status_as(struct member *member, struct conn_id conn, struct span u);
/* The peer has answered our greeting with an error. A reference server then closes without a reason. */
void member_note_refusal(struct member *member, const struct peer *peer, struct span text);
void member_refuse(struct member *member, struct peer *peer, enum isolation_reason reason,
    const struct peer_claim *claim, struct span u);
void member_met(struct member *member, struct peer *peer, const struct status *status);
/* A STATUS with our own URL and instance: a seed's name has led us to ourselves. */
void member_met_self(struct member *member, struct peer *peer);
void member_watch_calls(struct member *member);
struct instant member_call_watch_deadline(const struct member *member);
void member_heartbeat(struct member *member, struct peer *peer, const struct status *status);
void member_farewell(
    struct member *member, struct peer *peer, const struct goodbye *goodbye, struct span u);
/* The node leaves our calls unanswered, and sends nothing else. */
bool member_ignores_calls(const struct member *member, const struct roster_node *node);
/* The opposite of member_is_answering(). */
bool member_is_silent(
    const struct member *member, const struct roster_node *node, struct instant now);
void member_watch_silence(struct member *member);

static inline bool
member_has_unsent_offers(const struct member *member)
{
    const struct offer_queue *functions = &member->offers[OFFER_FUNCTION];
    const struct offer_queue *items = &member->offers[OFFER_ITEM];
    return !list_empty(&functions->unsent) || !list_empty(&functions->withdrawn) ||
           !list_empty(&items->unsent) || !list_empty(&items->withdrawn);
}

/* member_offers.c */
void member_init_offers(struct member *member);
/* `item` is `members` as member_compose_item() writes it, decoded. */
MUST_CHECK enum items_result member_offer_item(
    struct member *member, const struct catalog_item *item, struct span members, uint64_t ttl_ns);
/* A peer lists an item in our name that we do not offer. */
void member_note_leftover_item(
    struct member *member, const struct peer *peer, const struct catalog_item *item);
/* Likewise, and it will not be offered again: send its removal. */
void member_remove_leftover_item(struct member *member, const struct item_key *key);
/* The catalog's namespace has changed: see member_events.respelled. */
void member_respell_offers(struct member *member);
void member_refresh_now(struct member *member, struct offer *offer);

/* A peer has relayed a removal of an offer that exists: advertise it now, and once more soon. */
void member_correct_removal(struct member *member, struct offer *offer);
/* Send the removals of all our items at once: servers keep service records after a GOODBYE. */
void member_withdraw_items(struct member *member);
/* Servers know nothing of restarts. If we do not return, they lose our functions and service records after `ttl_ns`. */
void member_shorten_offers(struct member *member, uint64_t ttl_ns);
void member_refresh_due(struct member *member);
/* Our descriptor, our functions and our items. */
void member_tell_all_again(struct member *member);
/* A peer tells an entry of ours, which our previous process may have advertised. */
void member_note_former(
    struct member *member, const struct peer *peer, const struct function_endpoint *endpoint);
void member_free_offers(struct member *member);

/* member_ordering.c */
/* Functions or items have been sent on this connection. */
void member_note_advertised(struct peer *peer);
/* false: a removal sent now could overtake an advertisement. The servers in question have been asked for an echo. */
MUST_CHECK bool member_confirm_ordering(struct member *member);

/* member_snapshot.c */
void member_begin_snapshot(struct member *member, struct peer *peer);
/* A piece to one of those who can take it. */
void member_snapshot_due(struct member *member);
bool member_owes_snapshot(const struct member *member);
void member_end_snapshot(struct peer *peer);
/* A congested peer has missed an update, and gets another snapshot later. */
static inline void
member_owe_snapshot(struct peer *peer)
{
    peer->behind = true;
}
/* It reads no more, or again. */
void member_note_congestion(struct member *member, struct peer *peer, bool congested);

/* For member_gossip.c and member_items.c: the entries of one delta that were accepted and new. Their texts borrow from it. */
struct member_news {
    struct node_descriptor *nodes;
    struct function_endpoint *functions;
    struct catalog_item *items;
    uint32_t node_count;
    uint32_t function_count;
    uint32_t item_count;
};

/* member_items.c */
/* Our advertisement of an item, in member->out. Of its key only node_id is set. */
struct catalog_item member_compose_item(
    struct member *member, struct span members, uint64_t ttl_ns);
/* true: something changed. */
bool member_apply_item_removals(
    struct member *member, const struct peer *peer, const struct delta *delta);
/* `news` may be NULL. */
bool member_apply_items(struct member *member, const struct peer *peer, const struct delta *delta,
    struct member_news *news);

/* member_gossip.c */
void member_gossip(struct member *member, struct peer *peer, const struct envelope *envelope,
    const struct gossip *gossip);
/* Count and log a gossip message that cannot be read as a whole. */
void member_drop_gossip(
    struct member *member, const struct peer *peer, const struct message_fault *fault);
/* The descriptor of another node, as `peer` reports it. false: it was not accepted. */
bool member_apply_node(
    struct member *member, const struct peer *peer, const struct node_descriptor *descriptor);
/* All that a node advertised. false: nothing. */
bool member_drop_node(struct member *member, struct span node_id, enum prune_reason reason);

/* member_trust.c */
/* Whether this peer may speak of entries of this cluster at all. */
bool member_speaks_for(
    const struct member *member, const struct peer *peer, struct span cluster_id);
/* Whether an entry with this key may be here, told by this peer; counts what may not. */
bool member_belongs_here(
    struct member *member, const struct peer *peer, const struct node_key *key);
bool member_said_goodbye(const struct member *member, struct span node_id);
void member_count_contradiction(struct member *member);
/* Advertisements that break a cap of limits.h. */
void member_count_too_large(struct member *member, uint32_t count);

/* member_clock.c */

/* At each step. true: time has passed in which we did nothing, as in a suspension. */
bool member_watch_clock(struct member *member);
/* Whether a message that is read now may have arrived during a pause of this process. */
bool member_reads_backlog(const struct member *member);
/* A node has stalled if its last message was read before this instant. */
struct instant member_stall_threshold(const struct member *member, struct instant now);
void member_note_clock(
    struct member *member, struct roster_node *node, const struct status *status);

/* member_calls.c */
void member_take_response(
    struct member *member, const struct peer *peer, const struct fabric_response *response);
void member_take_extension(
    struct member *member, const struct peer *peer, const struct fabric_headers *notice);
enum member_call_result member_transmit_response(
    struct member *member, struct conn_id conn, struct fabric_response *response);
void member_calls_due(struct member *member);
void member_calls_lost(struct member *member, struct conn_id conn);
void member_call_lost(struct member *member, struct waiting_call *call);
/* A drained server has refused the call. */
void member_call_refused(struct member *member, struct waiting_call *call);
/* The pooled connection of a call has closed, and that of its peer has not. */
void member_pooled_call_lost(struct member *member, struct waiting_call *call);
void member_end_congestion(struct member *member, struct peer *peer);
/* The time left until `deadline`, as fabric_headers.timeout_ms. */
uint32_t member_timeout_ms(struct instant deadline, struct now now);

/* member_serve.c */
void member_init_owed(struct member *member);
void member_fabric(struct member *member, struct peer *peer, const struct fabric *fabric);
void member_refuse_call(struct member *member, struct peer *peer, const struct fabric *fabric);
/* A message of which only this much can be read: tell who waits for an answer what is wrong with it. */
void member_refuse_fabric(struct member *member, const struct peer *peer,
    const struct fabric *fabric, const struct message_fault *fault);
/* Cancel the calls that came on `conn`, whose caller has given them up with the connection. */
void member_caller_lost(struct member *member, struct conn_id conn);
void member_free_owed(struct member *member);

/* member_stop.c */
void member_close_deferred(struct member *member);
/* The connection of a peer with `hung_up` has closed. */
void member_hung_up(struct member *member, const struct peer *peer);
void member_stop_due(struct member *member);
struct instant member_stop_deadline(const struct member *member, struct now now);
void member_take_stop_notice(
    struct member *member, const struct peer *peer, const struct fabric *notice);

/* member_handover.c */
/* Whether this connection goes to our next process instead of being closed. */
bool member_hands_over(const struct member *member, const struct peer *peer);
/* `message` is a call or a publication. true: it is kept for our next process. */
MUST_CHECK bool member_defer_call(
    struct member *member, struct peer *peer, struct span message, enum fabric_kind kind);
void member_hand_over(struct member *member, const struct peer *peer);
void member_free_deferred(struct member *member);
/* `peer` comes from our previous process, with a note in `bytes`. */
void member_inherit(struct member *member, struct peer *peer, struct span bytes);
/* Read the inherited connections of `node`, if our own connection to it is up. */
void member_resume_inherited(struct member *member, struct roster_node *node);

/* member_stale_dial.c */
/* Our connection `peer` has come up. */
void member_watch_stale_dial(struct member *member, struct peer *peer);
/* An acknowledgement with this `u` has come. */
void member_take_probe_answer(struct member *member, struct peer *peer, struct span u);
/* false: the response is not the answer to our query for bridges. */
bool member_take_bridge_list(
    struct member *member, const struct peer *peer, const struct envelope *envelope);
void member_stale_dial_due(struct member *member);

/* member_check.c */
enum member_check_result member_check_result(
    const struct member *member, const struct roster_node *node);
/*
 * Whether the word of others on a member's functions does not count, since it has died or its descriptor is overdue, and it has shown no
 * life since. Servers list a crashed one for 120 s, and may have a newer advertisement of it than the last one that reached this bridge.
 */
bool member_check_doubts_functions(const struct member *member, struct span node_id);
/*
 * Whether the word of others on a member's items does not count, since its descriptor is overdue and our last dial has failed at once.
 * The subscribers of a silent member may still be there, and what they miss must count as lost.
 */
bool member_check_doubts_items(const struct member *member, struct span node_id);
/* A round of dials has failed. Call this before dialer_fail(). */
void member_check_note_failed_dial(const struct member *member, struct roster_node *node);
void member_check_reset(struct member *member, struct roster_node *node);
/* A new descriptor of the node has arrived. */
void member_check_note_descriptor(
    struct member *member, struct roster_node *node, struct wall advertised_at);
void member_check_round(struct member *member, struct roster_node *node, bool sends);
/* The member has answered a check's echo, on the connection `peer`. */
void member_check_note_echo(struct member *member, const struct peer *peer);
/* The member is drained. Its refusal shows that it runs, as an answer would. */
void member_check_note_refusal(struct roster_node *node);
/* true: the response answers another request of a check. */
bool member_check_receive(
    struct member *member, const struct peer *peer, const struct fabric_response *response);

/* member_invitation.c */
/* Send our descriptor to all members. */
void member_send_descriptor(struct member *member, const struct node_descriptor *self);
/* Put our node descriptor into the catalog, and send it (member_descriptor.c). */
void member_flush_descriptor(struct member *member);
/* A connection of `node` has come up or closed, or our descriptor is due. Does nothing unless we are a bridge and it is a server. */
void member_update_invitation(struct member *member, const struct roster_node *node);
/* The server has lost its connection to us, and is invited with our next descriptor. */
void member_reset_invitation(struct peer *server);
/* Make a server forget our descriptor. Does nothing unless we are a bridge. */
void member_withdraw_invitation(struct member *member, struct conn_id conn);
bool member_is_invitation(const struct node_descriptor *descriptor);

/* member_nodes.c */
/* Whether nobody has answered at the seed so far, and the cluster lists no member with its URL. */
bool member_seed_is_missing(const struct member *member, const struct seed *seed);

/* member_presence.c */
/* A round of dials to a lost member has failed: it is dead, and its functions with it. */
void member_note_death(struct member *member, struct roster_node *node);
/* Drop the doubted functions and items of a member that may have died before this bridge met it. */
void member_catch_up_on_death(struct member *member, const struct roster_node *node);
void member_note_goodbye(struct member *member, struct roster_node *node, const struct peer *peer);
/* `met` has connected. If it is a server or node, the cluster names its members from now on. */
void member_end_remembering(struct member *member, const struct roster_node *met);
/* Every few seconds: forget members whose descriptors have expired, or that are awaited no more. */
void member_sync_roster(struct member *member);

/* member_addresses.c */
/* A member has dialed in. Its descriptor can come many seconds later, so the URLs of its STATUS stand in for the endpoints. */
void member_note_advertised_urls(
    struct member *member, struct roster_node *node, const struct text_list *urls);
/* Derive the member's addresses anew. `reached_at` is one where it has just answered, or empty. */
void member_update_addresses(
    struct member *member, struct roster_node *node, struct span reached_at);

/* member_spread.c */

/* Tell a delta with one list to one connection, or with CONN_NONE to everybody. */
void member_tell(struct member *member, struct conn_id conn, const struct delta *whole);
/* Send a small delta as it is to one connection. It keeps a `sent_at` that it has. */
void member_send_verbatim(struct member *member, struct conn_id conn, struct delta delta);
void member_broadcast(struct member *member, struct span message, bool can_wait);
/* Send a copy to each peer that is not known to have the message. */
void member_pass_on(struct member *member, const struct peer *from, const struct envelope *envelope,
    const struct gossip *gossip);

/* member_way.c */

/* A neighbour in another cluster besides `next` and the nodes that the call has passed: an answer could come from there. */
bool member_has_other_way(
    const struct member *member, const struct peer *next, const struct fabric_headers *passed_on);

/* The next hop of an answer that has left the path of its call, or CONN_NONE. `passed_on` is NULL for one of our own. */
struct conn_id member_detour(const struct member *member, const struct fabric_response *response,
    const struct fabric_headers *passed_on);

#endif
