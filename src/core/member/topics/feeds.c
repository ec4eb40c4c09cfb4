/* SPDX-License-Identifier: Apache-2.0 */
/* feeds.c - see feeds.h. */
#include "core/member/topics/feeds.h"

#include "core/member/member_state.h"
#include "core/member/server/identified_dial.h"
#include "core/wire/rpc.h"

/* A queue is handed to the host in pieces, so that the host can report congestion in between. */
#define FLUSH_SIZE_MAX ((size_t)1024 * 1024)

/*
 * A server that is blocked by a subscriber misses its pings, and the connection closes after 20 to 40 s. The server gives the
 * subscriber up after 60 s, and then delivers what it had read. A new connection must not overtake that.
 */
#define BLOCKED_PAUSE_NS (45 * SEC_NS)
#define PONG_WAIT_NS     (20 * SEC_NS)

/*
 * The fence of a server. It runs this command itself, without a rate limit, and changes nothing. `echos` may run on another member,
 * and an unknown `pubsub-unsubscribe` would raise the error rate by which the server judges its health.
 */
#define FENCE_COMMAND BUILT_IN_RESOLVER_STATS
#define FENCE_ID      MEMBER_CHECK_ID_PREFIX "fence"

/* The echo of a node can be lost with one of its two connections, so it is asked for again. */
#define ECHO_AGAIN_NS (2 * SEC_NS)

/* Unconfirmed publications with further labels are counted without one. */
#define LABELS_MAX 32u

struct feed_message {
    struct list in_queue;
    struct instant expires_at;
    uint64_t serial;
    enum feed_patience patience;
    size_t size;       /* of the message, which follows */
    struct span label; /* follows the message */
};

/* The unconfirmed publications with one label. */
struct label_count {
    struct list in_feed;
    uint64_t count;
    uint64_t fenced;   /* of those, before the open fence */
    struct span label; /* follows the struct */
};

/* So many refused dials in a row are no restart of the server. */
#define REFUSALS_MAX 3u

struct feed {
    struct list in_member;
    const struct peer *peer; /* NULL: the feed is parked */
    struct peer_text url;
    struct peer_text instance_id; /* of the process for which it is parked */
    size_t size_limit;            /* of its last peer */
    bool is_to_server;
    bool
        is_stalled; /* the member is silent, and what is sent now would be lost with the connection */
    struct feed_account *account;
    struct list queue;
    size_t queued_size;
    /* The connection of its own, to a server: */
    struct conn_id conn;
    uint64_t dial_ticket;     /* 0: no dial is under way */
    struct instant dial_at;   /* no dial begins sooner */
    uint32_t refusal_count;   /* of dials, in a row */
    struct peer_text refusal; /* of the last one */
    bool congested;
    struct instant
        silence_counts_until; /* until then, a silence of the whole server explains a missed ping */
    struct instant used_at;
    /* Publications are numbered from 1. These are the numbers of the last one that: */
    uint64_t accepted;  /* feeds_send() has taken */
    uint64_t sent;      /* has left the queue for the connection */
    uint64_t confirmed; /* is confirmed, or reported as lost */
    uint64_t fenced;    /* is before the open fence; 0: none is open */
    uint64_t wanted;    /* is before the last feeds_fence(); 0: the feed has passed that */
    uint64_t echo;      /* the number of the open fence of a node */
    struct instant fenced_at;
    struct list unconfirmed; /* of struct label_count */
    struct label_count unlabelled;
};

/* CONN_NONE: the feed has to wait. */
static struct conn_id
open_connection(const struct feed *feed)
{
    if (feed->peer == NULL || feed->is_stalled) {
        return CONN_NONE;
    }
    if (!feed->is_to_server) {
        return feed->peer->congested ? CONN_NONE : feed->peer->conn;
    }
    return feed->congested ? CONN_NONE : feed->conn;
}

static bool
was_silent(const struct member *member, const struct feed *feed)
{
    return feed->peer == NULL || !instant_reached(feed->silence_counts_until, member->now->mono);
}

static struct feed_message *
oldest(const struct feed *feed)
{
    return LIST_FIRST(struct feed_message, &feed->queue, in_queue);
}

static void
unqueue(struct member *member, struct feed *feed, struct feed_message *message)
{
    feed->account->queued_size -= message->size;
    feed->queued_size -= message->size;
    list_remove(&message->in_queue);
    mem_give(member->mem, message, sizeof(*message) + message->size + message->label.size);
}

static void
drop(struct member *member, struct feed *feed, struct feed_message *message,
    enum feed_drop_reason reason)
{
    if (message->patience != FEED_PRESUMED) {
        feed->account->dropped(feed->account, message->label, reason, 1);
    }
    unqueue(member, feed, message);
}

static void
note_sent(struct member *member, struct feed *feed, struct span label, uint64_t serial)
{
    uint32_t labels = 0;
    feed->used_at = member->now->mono;
    feed->sent = serial;
    LIST_EACH (struct label_count, known, &feed->unconfirmed, in_feed) {
        if (span_equal(known->label, label)) {
            known->count++;
            return;
        }
        labels++;
    }
    struct label_count *added =
        labels < LABELS_MAX ? mem_take(member->mem, sizeof(*added) + label.size) : NULL;
    if (added == NULL) {
        feed->unlabelled.count++;
        return;
    }
    struct packer packer = pack_into(added + 1, label.size);
    added->label = pack_text(&packer, label);
    added->count = 1;
    list_push(&feed->unconfirmed, &added->in_feed);
}

static void
free_label(struct member *member, struct label_count *known)
{
    list_remove(&known->in_feed);
    mem_give(member->mem, known, sizeof(*known) + known->label.size);
}

static void
report_unconfirmed(const struct feed *feed, enum feed_drop_reason reason)
{
    const struct feed_account *account = feed->account;
    LIST_EACH (const struct label_count, known, &feed->unconfirmed, in_feed) {
        account->dropped(account, known->label, reason, known->count);
    }
    if (feed->unlabelled.count > 0) {
        account->dropped(account, SPAN_NONE, reason, feed->unlabelled.count);
    }
}

/* An open fence stays open, since its answer may still come. */
static void
forget_unconfirmed(struct member *member, struct feed *feed)
{
    LIST_EACH (struct label_count, known, &feed->unconfirmed, in_feed) {
        free_label(member, known);
    }
    feed->unlabelled = (struct label_count){ .count = 0 };
    feed->confirmed = feed->sent;
}

/* ---- Fences ---- */

static void
send_fence(struct member *member, struct feed *feed, struct conn_id conn)
{
    LIST_EACH (struct label_count, known, &feed->unconfirmed, in_feed) {
        known->fenced = known->count;
    }
    feed->unlabelled.fenced = feed->unlabelled.count;
    feed->fenced = feed->sent;
    feed->fenced_at = member->now->mono;
    if (!feed->is_to_server) {
        feed->echo = echo_ask(member, conn, ECHO_FENCE);
        return;
    }
    const struct rpc_command command = { .function =
                                             dialect_command(feed->peer->dialect, FENCE_COMMAND) };
    buf_reset(&member->out);
    rpc_encode(&member->out, &command, SPAN(FENCE_ID), SPAN_NONE);
    member_send(member, conn);
}

/* Congestion does not hold a fence back, since it is small and must follow what was sent. CONN_NONE: it has to wait. */
static struct conn_id
fence_connection(const struct member *member, const struct feed *feed)
{
    if (member->leaving || feed->peer == NULL || !peer_is_up(feed->peer)) {
        return CONN_NONE;
    }
    return feed->is_to_server ? feed->conn : feed->peer->conn;
}

/* Do what the account's fence needs of this feed. */
static void
follow_fence(struct member *member, struct feed *feed)
{
    const struct feed_message *next = oldest(feed);
    if (feed->wanted == 0 || (next != NULL && next->serial <= feed->wanted)) {
        return;
    }
    if (feed->confirmed >= feed->wanted || feed->confirmed == feed->sent) {
        feed->wanted = 0;
        feed->account->open_fences--;
    } else if (feed->fenced == 0 && fence_connection(member, feed).v != 0) {
        send_fence(member, feed, fence_connection(member, feed));
    }
}

static void
note_answer(struct member *member, struct feed *feed)
{
    LIST_EACH (struct label_count, known, &feed->unconfirmed, in_feed) {
        known->count -= known->fenced;
        known->fenced = 0;
        if (known->count == 0) {
            free_label(member, known);
        }
    }
    feed->unlabelled.count -= feed->unlabelled.fenced;
    feed->unlabelled.fenced = 0;
    feed->confirmed = feed->fenced > feed->confirmed ? feed->fenced : feed->confirmed;
    feed->fenced = 0;
    member->feeds_due |= feed->is_stalled;
    feed->is_stalled = false;
    follow_fence(member, feed);
}

void
feeds_fence(struct member *member, struct feed_account *account)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->account == account && feed->accepted > 0 && feed->peer != NULL) {
            account->open_fences += feed->wanted == 0;
            feed->wanted = feed->accepted;
            follow_fence(member, feed);
        }
    }
}

static struct feed *
find_by_connection(const struct member *member, struct conn_id conn)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->conn.v != 0 && conn_equal(feed->conn, conn)) {
            return feed;
        }
    }
    return NULL;
}

const struct peer *
feeds_find_peer(const struct member *member, struct conn_id conn)
{
    const struct feed *feed = find_by_connection(member, conn);
    return feed == NULL ? NULL : feed->peer;
}

/* An error answers a fence as well as a result does. */
void
feeds_receive(struct member *member, struct conn_id conn, struct span u)
{
    struct feed *feed = find_by_connection(member, conn);
    if (feed != NULL && feed->fenced != 0 && span_is(u, FENCE_ID)) {
        note_answer(member, feed);
    }
}

void
feeds_note_echo(struct member *member, struct span node_id)
{
    uint64_t answered = roster_find(&member->roster, node_id)->echoes[ECHO_FENCE].answered;
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->fenced != 0 && !feed->is_to_server && feed->echo <= answered &&
            span_equal(peer_text_span(&feed->url), node_id)) {
            note_answer(member, feed);
        }
    }
}

/* ---- Sending ---- */

static void
lose_queue(struct member *member, struct feed *feed, bool spares_patient)
{
    LIST_EACH (struct feed_message, message, &feed->queue, in_queue) {
        if (!spares_patient || message->patience == FEED_IMPATIENT) {
            drop(member, feed, message, FEED_DROP_DISCARDED);
        }
    }
}

static void
flush(struct member *member, struct feed *feed)
{
    struct conn_id conn = open_connection(feed);
    struct feed_message *message;
    size_t flushed = 0;
    while ((message = oldest(feed)) != NULL) {
        if (instant_reached(message->expires_at, member->now->mono)) {
            drop(member, feed, message,
                was_silent(member, feed) ? FEED_DROP_DISCARDED : FEED_DROP_EXPIRED);
            continue;
        }
        member->feeds_due = member->feeds_due || flushed >= FLUSH_SIZE_MAX;
        struct span copy =
            conn.v == 0 || flushed >= FLUSH_SIZE_MAX
                ? SPAN_NONE
                : arena_copy(member->actions->arena, span_from(message + 1, message->size));
        if (copy.data == NULL) {
            break;
        }
        actions_send(member->actions, conn, copy);
        flushed += copy.size;
        note_sent(member, feed, message->label, message->serial);
        unqueue(member, feed, message);
    }
    if (message != NULL && feed->peer != NULL && feed->is_to_server && feed->conn.v == 0 &&
        feed->dial_ticket == 0 && instant_reached(feed->dial_at, member->now->mono)) {
        feed->dial_ticket = identified_dial_server(member, feed->peer, DIAL_FOR_PUBLICATIONS);
    }
    follow_fence(member, feed);
}

/* Since when a connected server has been given nothing: it is drained, or its namespace policy is on its way. .ns 0: it takes publications. */
static struct instant
paused_at(const struct member *member, const struct peer *peer)
{
    if (peer == NULL || !peer->serial) {
        return (struct instant){ 0 };
    }
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    return node != NULL && roster_is_drained(node) ? node->drained_at
           : peer->awaits_namespace_policy         ? peer->up_at
                                                   : (struct instant){ 0 };
}

static bool
is_connected(const struct member *member, const struct peer *peer)
{
    return peer != NULL && (!peer->serial || (peer->dialed && paused_at(member, peer).ns == 0));
}

/* A server that is blocked by a subscriber still sends its STATUS. One that is cut off or frozen does not. */
static void
note_silence(const struct member *member, struct feed *feed)
{
    const struct span url = peer_text_span(&feed->url);
    const struct roster_node *node = roster_find(&member->roster, url);
    bool is_silent = node != NULL &&
                     instant_between(node->status.received_at, member->now->mono) >
                         MEMBER_STATUS_NS + ECHO_AGAIN_NS &&
                     !member_is_bridge(member, url);
    if (is_silent) {
        feed->silence_counts_until = instant_after(member->now->mono, PONG_WAIT_NS);
    }
    /* The member's other connections may recover while this one is about to close, so only the answer ends the stall of a fence. */
    feed->is_stalled =
        feed->fenced != 0 ? feed->is_stalled || is_silent : feed->is_stalled && is_silent;
}

/* End all that ties the feed to its peer. Its queue stays, and so does the account's fence. */
static void
disconnect(struct member *member, struct feed *feed, struct actions *actions)
{
    if (actions != NULL && feed->conn.v != 0) {
        actions_close(actions, feed->conn, CLOSE_NORMAL, SPAN("not needed any more"));
    }
    /* A node that stops reads our confirmation of its notice, and so all that was before. A sibling gets relays after that. */
    const struct roster_node *node =
        actions == NULL ? NULL : roster_find(&member->roster, peer_text_span(&feed->url));
    if (actions != NULL && (node == NULL || node->stop.state == STOP_RUNNING ||
                               member_is_bridge(member, peer_text_span(&feed->url)))) {
        report_unconfirmed(feed, FEED_DROP_UNCONFIRMED);
    }
    forget_unconfirmed(member, feed);
    feed->fenced = feed->dial_ticket = 0;
    feed->instance_id = feed->peer == NULL ? feed->instance_id : feed->peer->instance_id;
    feed->peer = NULL;
    feed->conn = CONN_NONE;
    feed->congested = false;
}

/* The member of a parked feed is connected again. A new process has none of the subscribers for which the queue has waited. */
static void
resume(struct member *member, struct feed *feed, const struct peer *peer)
{
    if (peer->serial != feed->is_to_server ||
        !span_equal(peer_text_span(&peer->instance_id), peer_text_span(&feed->instance_id))) {
        lose_queue(member, feed, false);
    }
    feed->peer = peer;
    feed->is_to_server = peer->serial;
    note_silence(member, feed);
}

/* The account's feed that waits for this node: a parked one, or a queue on a connection that was silent. NULL: there is none. */
static struct feed *
find_waiting(struct member *member, struct span node_id, const struct feed_account *account)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->account == account &&
            (feed->peer == NULL || (was_silent(member, feed) && !list_empty(&feed->queue))) &&
            span_equal(peer_text_span(&feed->url), node_id)) {
            return feed;
        }
    }
    return NULL;
}

/* NULL: no memory. */
static struct feed *
ensure_feed(struct member *member, const struct peer *peer, struct feed_account *account)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->peer == peer && feed->account == account) {
            return feed;
        }
    }
    /* A node has two connections. The queue moves to the new one, so that nothing overtakes it. */
    struct feed *feed = find_waiting(member, peer_text_span(&peer->url), account);
    if (feed != NULL) {
        lose_queue(member, feed, true);
        disconnect(member, feed, member->actions);
        resume(member, feed, peer);
        return feed;
    }
    feed = mem_take(member->mem, sizeof(*feed));
    if (feed != NULL) {
        feed->peer = peer;
        feed->url = peer->url;
        feed->is_to_server = peer->serial;
        feed->size_limit = member_size_limit(member, peer->conn);
        feed->account = account;
        list_init(&feed->queue);
        list_init(&feed->unconfirmed);
        list_push(&member->feeds, &feed->in_member);
    }
    return feed;
}

/* parts[0] and parts[2] become the text before and after the payload. false: no memory. */
static bool
compose(struct member *member, const struct feed *feed, const struct pubsub_publish *message,
    struct span *parts)
{
    uint8_t id[sizeof(FEED_ID_PREFIX) + 32];
    struct packer packer = pack_into(id, sizeof(id));
    size_t id_size = pack_text(&packer, SPAN(FEED_ID_PREFIX)).size;
    id_size += pack_text(&packer, member_unique(member, member->actions->arena)).size;
    /* With a path, a server would take the connection for a peer's. Without one, it relays a budget of 0. */
    const struct fabric_publication publication = {
        .headers = {
            .correlation_id = span_from(id, id_size),
            .source_cluster = member->config.cluster_id,
            .routing_path = { &member->config.url, feed->is_to_server ? 0 : 1 },
            .federation_path = { &member->config.cluster_id, 1 },
            .has_hop_budget = true,
            .hop_budget = feed->is_to_server ? -1 : 0,
        },
        .published = *message,
    };
    buf_reset(&member->out);
    fabric_publication_encode_head(&member->out, &publication);
    pubsub_message_encode_head(&member->out, message);
    size_t head_size = member->out.size;
    pubsub_message_encode_tail(&member->out, message);
    fabric_publication_encode_tail(&member->out, &publication);
    struct span text = member_composed(member);
    if (text.size > 0) {
        parts[0] = span_part(text, 0, head_size);
        parts[2] = span_after(text, head_size);
    }
    return text.size > 0;
}

bool
feeds_can_reach(struct member *member, struct span node_id)
{
    return is_connected(member, member_peer_of(member, node_id));
}

struct instant
feeds_paused_at(const struct member *member, struct span node_id)
{
    return paused_at(member, member_peer_of(member, node_id));
}

/* The feed in which a publication can be sent, or wait. NULL: there is none, or no memory. */
static struct feed *
choose_feed(struct member *member, struct span node_id, struct feed_account *account)
{
    const struct peer *peer = member_peer_of(member, node_id);
    if (is_connected(member, peer)) {
        return ensure_feed(member, peer, account);
    }
    struct feed *feed = find_waiting(member, node_id, account);
    if (feed == NULL && paused_at(member, peer).ns != 0 && peer->dialed) {
        feed = ensure_feed(member, peer, account);
        feeds_free(member, peer, member->actions);
    }
    return feed;
}

enum member_call_result
feeds_send(struct member *member, struct span node_id, const struct feed_publication *publication)
{
    const struct peer *peer = member_peer_of(member, node_id);
    struct feed *feed = choose_feed(member, node_id, publication->account);
    if (!is_connected(member, peer) && (feed == NULL || publication->patience == FEED_IMPATIENT)) {
        return MEMBER_CALL_NOT_CONNECTED;
    }
    struct span parts[3] = { [1] = publication->message.payload };
    if (feed == NULL || !compose(member, feed, &publication->message, parts)) {
        return MEMBER_CALL_TOO_MANY;
    }
    size_t size = parts[0].size + parts[1].size + parts[2].size;
    feed->size_limit =
        feed->peer == NULL ? feed->size_limit : member_size_limit(member, feed->peer->conn);
    if (size > feed->size_limit) {
        return MEMBER_CALL_TOO_LARGE;
    }
    /* The sweep comes only every few seconds. */
    if (feed->fenced != 0 && instant_between(feed->fenced_at, member->now->mono) > SEC_NS) {
        note_silence(member, feed);
    }
    if (list_empty(&feed->queue) && open_connection(feed).v != 0) {
        uint64_t lost = member->actions->lost;
        note_sent(member, feed, publication->label, ++feed->accepted);
        actions_send_parts(member->actions, open_connection(feed), parts, COUNT_OF(parts));
        return member->actions->lost == lost ? MEMBER_CALL_OK : MEMBER_CALL_TOO_MANY;
    }
    size_t texts_size = size + publication->label.size;
    struct feed_message *message =
        publication->may_queue ? mem_resize(member->mem, NULL, 0, sizeof(*message) + texts_size)
                               : NULL;
    if (message == NULL) {
        return publication->may_queue ? MEMBER_CALL_TOO_MANY : MEMBER_CALL_CONGESTED;
    }
    message->expires_at = instant_after(member->now->mono, PUBLICATION_WAIT_MAX_NS);
    message->serial = ++feed->accepted;
    message->patience = publication->patience;
    message->size = size;
    struct packer packer = pack_into(message + 1, texts_size);
    (void)pack_parts(&packer, parts, COUNT_OF(parts));
    message->label = pack_text(&packer, publication->label);
    list_push(&feed->queue, &message->in_queue);
    feed->queued_size += size;
    feed->account->queued_size += size;
    feed->used_at = feed->peer == NULL ? member->now->mono : feed->used_at;
    flush(member, feed);
    return MEMBER_CALL_OK;
}

size_t
feeds_parked_size(const struct member *member, const struct feed_account *account)
{
    size_t size = 0;
    LIST_EACH (const struct feed, feed, &member->feeds, in_member) {
        size += feed->account == account && feed->peer == NULL ? feed->queued_size : 0;
    }
    return size;
}

bool
feeds_displace(
    struct member *member, const struct feed_account *account, struct span node_id, size_t size)
{
    struct feed *longest = NULL;
    size_t own_size = size;
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->account == account) {
            own_size += span_equal(peer_text_span(&feed->url), node_id) ? feed->queued_size : 0;
            longest = longest == NULL || feed->queued_size > longest->queued_size ? feed : longest;
        }
    }
    if (longest == NULL || longest->queued_size <= own_size) {
        return false;
    }
    drop(member, longest, CONTAINER_OF(longest->queue.prev, struct feed_message, in_queue),
        FEED_DROP_DISPLACED);
    return true;
}

static void
leave_fence(struct feed *feed)
{
    feed->account->open_fences -= feed->wanted != 0;
    feed->wanted = 0;
}

/* The feed has no peer. */
static void
free_feed(struct member *member, struct feed *feed)
{
    lose_queue(member, feed, false);
    leave_fence(feed);
    list_remove(&feed->in_member);
    mem_give(member->mem, feed, sizeof(*feed));
}

void
feeds_end_waiting(struct member *member, const struct feed_account *account)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if ((account != NULL && feed->account != account) || !was_silent(member, feed)) {
            continue;
        }
        LIST_EACH (struct feed_message, message, &feed->queue, in_queue) {
            if (message->patience != FEED_IMPATIENT) {
                drop(member, feed, message, FEED_DROP_DISCARDED);
            }
        }
        if (feed->peer == NULL) {
            free_feed(member, feed);
        }
    }
}

static void
clear(struct member *member, struct feed *feed, bool reports_unconfirmed, bool spares_patient)
{
    lose_queue(member, feed, spares_patient);
    if (reports_unconfirmed) {
        report_unconfirmed(feed, FEED_DROP_UNCONFIRMED);
    }
    forget_unconfirmed(member, feed);
    follow_fence(member, feed);
}

void
feeds_drop(struct member *member, struct feed_account *account, bool reports_unconfirmed)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->account == account) {
            clear(member, feed, reports_unconfirmed, false);
        }
    }
    feeds_end_waiting(member, account);
}

void
feeds_restart(struct member *member, struct feed_account *account)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->account == account) {
            clear(member, feed, true, was_silent(member, feed));
        }
    }
}

void
feeds_abandon(struct member *member, struct span node_id)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (span_equal(peer_text_span(&feed->url), node_id)) {
            clear(member, feed, true, false);
        }
    }
}

struct span
feeds_dial_error(const struct member *member, struct span node_id)
{
    LIST_EACH (const struct feed, feed, &member->feeds, in_member) {
        if (feed->refusal_count >= REFUSALS_MAX &&
            span_equal(peer_text_span(&feed->url), node_id)) {
            return peer_text_span(&feed->refusal);
        }
    }
    return SPAN_NONE;
}

static void
take_event(struct member *member, struct feed *feed, const struct event *event)
{
    feed->dial_ticket = 0;
    feed->congested = event->kind == EVENT_CONGESTED;
    if (event->kind == EVENT_OPENED) {
        feed->refusal_count = 0;
        feed->conn = event->conn;
        feed->is_stalled = false;
        feed->used_at = member->now->mono;
    } else if (event->kind == EVENT_REFUSED || event->kind == EVENT_CLOSED) {
        bool was_blocked = !was_silent(member, feed) &&
                           (span_starts_with(event->reason, SPAN("keepalive ping timeout")) ||
                               span_starts_with(event->reason, SPAN("nothing heard")));
        bool refused = event->kind == EVENT_REFUSED;
        if (refused) {
            feed->refusal_count++;
            peer_text_set_cut(&feed->refusal, event->reason);
        }
        /* Drop the queued kept publications. The exporter sends them again, in order with those that the connection has lost. */
        if (feed->confirmed < feed->sent) {
            lose_queue(member, feed, true);
        }
        report_unconfirmed(feed, was_blocked ? FEED_DROP_EXPIRED : FEED_DROP_UNCONFIRMED);
        forget_unconfirmed(member, feed);
        feed->fenced = 0;
        feed->conn = CONN_NONE;
        feed->dial_at = instant_after(member->now->mono, refused       ? SEC_NS
                                                         : was_blocked ? BLOCKED_PAUSE_NS
                                                                       : 0);
        LOG_WARN(member->log, "feed.interrupted", LOG_SPAN("node", peer_text_span(&feed->url)),
            LOG_SPAN("reason", event->reason),
            LOG_TEXT("advice", was_blocked
                                   ? "look for a subscriber of this server that does not read"
                                   : "check that the server runs"));
    }
}

bool
feeds_step(struct member *member, const struct event *event)
{
    bool is_dial = event->kind == EVENT_OPENED || event->kind == EVENT_REFUSED;
    bool is_own = false;
    member->feeds_due = member->feeds_due && event->kind != EVENT_TICK;
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (is_dial ? event->ticket == feed->dial_ticket
                    : feed->conn.v != 0 && conn_equal(event->conn, feed->conn)) {
            take_event(member, feed, event);
            is_own = true;
        }
        /* The member notes the congestion of a peer connection after this, and a tick follows. */
        if (feed->peer != NULL && !conn_equal(event->conn, feed->peer->conn)) {
            flush(member, feed);
        }
    }
    return is_own;
}

void
feeds_sweep(struct member *member)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        const struct peer *peer = member_peer_of(member, peer_text_span(&feed->url));
        if (feed->peer == NULL && is_connected(member, peer) &&
            ensure_feed(member, peer, feed->account) != feed) {
            free_feed(member, feed);
            continue;
        }
        note_silence(member, feed);
        flush(member, feed);
        bool may_ask = feed->fenced == 0 ||
                       (!feed->is_to_server &&
                           instant_between(feed->fenced_at, member->now->mono) > ECHO_AGAIN_NS);
        bool needs_answer = feed->confirmed < feed->sent || (feed->is_stalled && feed->fenced != 0);
        if (needs_answer && may_ask && fence_connection(member, feed).v != 0) {
            send_fence(member, feed, fence_connection(member, feed));
        }
        if (list_empty(&feed->queue) && !feed->congested && feed->dial_ticket == 0 &&
            instant_reached(feed->dial_at, member->now->mono) &&
            instant_between(feed->used_at, member->now->mono) > POOL_IDLE_NS) {
            disconnect(member, feed, member->actions);
            free_feed(member, feed);
        }
    }
}

void
feeds_free(struct member *member, const struct peer *peer, struct actions *actions)
{
    LIST_EACH (struct feed, feed, &member->feeds, in_member) {
        if (feed->peer != peer) {
            continue;
        }
        bool parks =
            actions != NULL && (was_silent(member, feed) || paused_at(member, peer).ns != 0);
        lose_queue(member, feed, parks);
        disconnect(member, feed, actions);
        if (parks) {
            leave_fence(feed);
            feed->used_at = member->now->mono;
        } else {
            free_feed(member, feed);
        }
    }
}
