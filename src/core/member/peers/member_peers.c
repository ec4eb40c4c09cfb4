/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_peers.c - connections of the cluster port: accepted, opened, met, refused, lost.
 *
 * What we dialed is authoritative for a URL: whoever else claims it under another instance_id goes.
 */
#include "core/json/json_write.h"
#include "core/member/member_state.h"
#include "core/member/peers/dead_subscriptions.h"
#include "core/member/topics/feeds.h"
#include "core/member/topics/namespace_policy.h"
#include "core/member/topics/publication_hold.h"

/* An error text: two cluster ids and the words around them. */
#define REFUSAL_TEXT_MAX ((size_t)4 * NAME_SIZE_MAX)

#define STATUS_FUNCTIONS_MAX                                                                       \
    256u /* nobody routes by STATUS.funs (cluster-protocol.md 2); it is shown only */

static bool
make_room(struct member *member, uint32_t slot)
{
    if (slot < member->peer_room) {
        return true;
    }
    uint32_t room = member->peer_room < 16 ? 16 : member->peer_room;
    while (room <= slot) {
        room *= 2;
    }
    size_t old_size = member->peer_room * sizeof(*member->peers);
    struct peer **peers =
        mem_resize(member->mem, member->peers, old_size, room * sizeof(*member->peers));
    if (peers == NULL) {
        return false;
    }
    for (uint32_t i = member->peer_room; i < room; i++) {
        peers[i] = NULL;
    }
    member->peers = peers;
    member->peer_room = room;
    return true;
}

static struct peer *
add_peer(struct member *member, struct conn_id conn)
{
    uint32_t slot = conn_slot(conn);
    if (member->peer_count >= MEMBER_CONNECTIONS_MAX) {
        return NULL;
    }
    struct peer *peer = make_room(member, slot) ? mem_take(member->mem, sizeof(*peer)) : NULL;
    if (peer == NULL) {
        member->stats.connections_without_memory++;
        return NULL;
    }
    CHECK(member->peers[slot] == NULL);
    member->peers[slot] = peer;
    member->peer_count++;
    return peer;
}

void
member_accept(struct member *member, const struct event *event)
{
    struct peer *peer = member->leaving ? NULL : add_peer(member, event->conn);
    if (peer == NULL) {
        LOG_WARN(member->log, "peer.turned_away", LOG_SPAN("peer", event->address),
            LOG_TEXT("reason", member->leaving ? "shutting down"
                               : member->peer_count < MEMBER_CONNECTIONS_MAX
                                   ? "no memory; raise memory_max"
                                   : "too many connections"));
        actions_close(member->actions, event->conn, CLOSE_AGAIN,
            member->leaving ? SPAN("shutting down; try another node")
                            : SPAN("too many connections; try another node"));
        return;
    }
    peer_init_accepted(peer, event->conn, event->address);
    peer->lacks_token = event->lacks_token;
    member->inbound_count++;
    peer_note_activity(peer, member->now->mono);
    if (event->bytes.size > 0) {
        member_inherit(member, peer, event->bytes);
    }
}

void
member_dial_opened(struct member *member, const struct event *event)
{
    const struct dialer *dialer = member->leaving ? NULL : member_dial_open(member, event);
    struct peer *peer = dialer == NULL ? NULL : add_peer(member, event->conn);
    if (peer == NULL) {
        member_dial_fail(member, event->ticket, DIAL_END_CLOSED,
            dialer == NULL ? SPAN("not needed any more")
                           : SPAN("no memory or room here for another connection"));
        actions_close(member->actions, event->conn, CLOSE_NORMAL, SPAN("not needed any more"));
        return;
    }
    peer_init_dialed(peer, event->conn, event->ticket, peer_text_span(&dialer->address));
    peer_note_activity(peer, member->now->mono);
    member_send_status(member, event->conn);
}

/* Handshakes. */

static uint32_t
own_functions(struct member *member, struct span **names, struct function_identity **identities)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    struct arena *arena = member->actions->arena;
    *names = arena_take(arena, STATUS_FUNCTIONS_MAX * sizeof(**names));
    *identities = arena_take(arena, STATUS_FUNCTIONS_MAX * sizeof(**identities));
    if (self == NULL || *names == NULL || *identities == NULL) {
        return 0;
    }
    uint32_t count = 0;
    const struct catalog_entry *entry = NULL;
    while (count < STATUS_FUNCTIONS_MAX && (entry = catalog_next_of_node(self, entry)) != NULL) {
        (*identities)[count] = catalog_endpoint(entry).key.identity;
        (*names)[count] = identity_name(entry->identity);
        count++;
    }
    return count;
}

void
member_send_status(struct member *member, struct conn_id conn)
{
    member_send_status_as(member, conn, member_unique(member, member->actions->arena));
}

void
member_send_status_as(struct member *member, struct conn_id conn, struct span u)
{
    struct span *names = NULL;
    struct function_identity *identities = NULL;
    /* What we offer is nothing for whom we dialed and who has not said yet who it is. */
    uint32_t count =
        peer_is_up(member_peer(member, conn)) ? own_functions(member, &names, &identities) : 0;
    struct status status = {
        .server_url = member->config.url,
        .cluster_id = member->config.cluster_id,
        .instance_id = member->config.instance_id,
        .timestamp = member->now->wall,
        .status = member->is_degraded ? SPAN("degraded") : SPAN("ok"),
        /* Honest load: who reports 0 attracts every call (cluster-protocol.md 10). */
        .active_clients = (int64_t)member->inbound_count + member->load_penalty,
        .peer_count = (int64_t)catalog_node_count(member->catalog),
        .functions = { .items = names, .count = count },
        .resources = member->config.resources,
        .advertised_urls = { .items = &member->config.url, .count = 1 },
        .extended = true,
        .has_coverage = member_runs_bridge(member),
        .coverage = member->rounds.coverage,
        .answering_members = member->rounds.answering_count,
        .slow_members = member->rounds.slow_count,
        .unavailable = { member->unavailable.items, count > 0 ? member->unavailable.count : 0 },
        .messages_processed = (int64_t)member->stats.messages_received,
        .server_messages = (int64_t)member->stats.server_messages,
        .other_messages = (int64_t)member->stats.other_messages,
    };
    buf_reset(&member->out);
    status_encode(&member->out, &status, identities, count, u);
    member_send(member, conn);
}

void
member_note_refusal(struct member *member, const struct peer *peer, struct span text)
{
    if (peer->state != PEER_GREETING) {
        return;
    }
    member->is_url_contested |= isolation_is_url_taken_message(text);
    if (span_starts_with(text, SPAN("Connection rejected: cluster_id mismatch"))) {
        member_dial_fail(member, peer->dial_ticket, DIAL_END_REFUSED_ID, text);
    } else {
        member_dial_reject(member, peer->dial_ticket, text);
    }
}

/* A server that has lost its connections with us, as in our pause, opens one for its next call or publication, and sends no STATUS there. */
static bool
is_early_call(const struct member *member, const struct peer *peer, enum isolation_reason reason,
    const struct peer_claim *claim)
{
    const struct roster_node *node = roster_find(&member->roster, claim->url);
    return reason == ISOLATION_FIRST_FABRIC && peer->url.size == 0 && node != NULL &&
           node->status.is_server && span_equal(claim->cluster_id, member->config.cluster_id);
}

void
member_refuse(struct member *member, struct peer *peer, enum isolation_reason reason,
    const struct peer_claim *claim, struct span u)
{
    if (reason == ISOLATION_DIALED_FOREIGN) {
        member_dial_fail(
            member, peer->dial_ticket, DIAL_END_STRANGER, span_from_text(isolation_hint(reason)));
    }
    if (isolation_is_breach(reason) && !is_early_call(member, peer, reason, claim)) {
        member->stats.isolation[reason]++;
    } else {
        member->stats.outdated_statuses++;
    }
    LOG_WARN(member->log, "peer.refused", LOG_SPAN("peer", peer_text_span(&peer->address)),
        LOG_TEXT("reason", isolation_reason_name(reason)), LOG_SPAN("claims_url", claim->url),
        LOG_SPAN("claims_cluster", claim->cluster_id), LOG_TEXT("advice", isolation_hint(reason)));

    struct buf text;
    buf_init(&text, member->mem, REFUSAL_TEXT_MAX);
    isolation_message(&text, reason, member->config.cluster_id, claim->cluster_id);
    buf_reset(&member->out);
    answer_encode_error(&member->out, dialect_code(DIALECT_0_1, DIALECT_ERROR_REFUSED),
        buf_span(&text), SPAN_NONE, &(struct answer_to){ .u = u.size == 0 ? SPAN("unknown") : u });
    buf_destroy(&text);
    member_send(member, peer->conn);

    /* The reference ends a refused handshake with 1000; the rest has no model there. */
    bool handshake = reason == ISOLATION_FOREIGN_CLUSTER || reason == ISOLATION_NOT_ALLOWED ||
                     reason == ISOLATION_DEPARTED;
    actions_close(member->actions, peer->conn, handshake ? CLOSE_NORMAL : CLOSE_POLICY,
        span_from_text(isolation_hint(reason)));
}

static void
note_status(struct member *member, struct roster_node *node, const struct status *status)
{
    node->status = (struct roster_status){
        .known = true,
        .received_at = member->now->mono,
        .timestamp = status->timestamp.ns == 0 ? member->now->wall : status->timestamp,
        .ok = span_is(status->status, "ok"),
        .active_clients = status->active_clients,
        .peer_count = status->peer_count,
        .messages_processed = status->messages_processed,
        .rpc_responses_skipped = status->rpc_responses_skipped,
        .server_messages = status->server_messages,
        .other_messages = status->other_messages,
        .is_server = status->serial,
        .extended = status->extended,
        .dialect = status->dialect,
        .is_dialect_unknown = status->is_dialect_unknown,
        .has_coverage = status->has_coverage,
        .coverage = status->coverage,
        .answering_members = status->answering_members,
        .slow_members = status->slow_members,
        .unavailable_count = status->unavailable.count,
    };
    for (uint32_t i = 0; i < status->unavailable.count; i++) {
        node->status.unavailable[i] = member_hash_function(member, status->unavailable.items[i]);
    }
    member_note_clock(member, node, status);
}

/* The newest of the node's connections to us is gone; an older one may still be there. */
static struct conn_id
other_inbound(const struct member *member, const struct peer *gone)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        if (peer_is_up(peer) && peer != gone && !peer->dialed &&
            span_equal(peer_text_span(&peer->url), peer_text_span(&gone->url))) {
            return peer->conn;
        }
    }
    return CONN_NONE;
}

/* Other instances claimed this URL before we dialed it ourselves: they go. */
static void
expel_impostors(struct member *member, struct roster_node *node, const struct peer *dialed)
{
    struct span url = peer_text_span(&dialed->url);
    struct span instance_id = peer_text_span(&dialed->instance_id);
    for (uint32_t slot = 0; slot < member->peer_room && instance_id.size > 0; slot++) {
        struct peer *peer = member->peers[slot];
        if (!peer_is_up(peer) || peer->dialed || !span_equal(peer_text_span(&peer->url), url) ||
            span_equal(peer_text_span(&peer->instance_id), instance_id)) {
            continue;
        }
        struct peer_claim claim = {
            .url = url,
            .cluster_id = peer_text_span(&peer->cluster_id),
        };
        peer_close(peer);
        member_refuse(member, peer, ISOLATION_URL_TAKEN, &claim, SPAN_NONE);
    }
    if (!peer_is_up(member_peer(member, node->inbound))) {
        node->inbound = other_inbound(member, dialed);
    }
}

/* Another process answers at the URL of `old`, whose host has gone silent. */
static void
close_replaced(struct member *member, const struct peer *old)
{
    LOG_WARN(member->log, "peer.replaced", LOG_SPAN("peer", peer_text_span(&old->url)),
        LOG_SPAN("instance", peer_text_span(&old->instance_id)));
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer_is_up(peer) && span_equal(peer_text_span(&peer->url), peer_text_span(&old->url)) &&
            span_equal(peer_text_span(&peer->instance_id), peer_text_span(&old->instance_id))) {
            member_close(member, peer, CLOSE_NORMAL, SPAN("replaced by another process"));
        }
    }
}

/*
 * Of two connections, a server uses the newer, and forgets us when that closes (cluster-protocol.md 4.5). So the older one goes,
 * unless it is in use.
 */
static bool
gives_way(const struct member *member, const struct peer *older)
{
    return older->stale_dial.state == STALE_DIAL_REPLACING ||
           (older->serial && older->load.open_calls == 0 &&
               instant_between(older->up_at, member->now->mono) < MEMBER_DIAL_SHORT_NS);
}

static void
met_dialed(struct member *member, struct roster_node *node, struct peer *peer)
{
    bool was_dialed_for_it = node->dialer.ticket == peer->dial_ticket;
    struct peer *before = member_peer(member, node->dialed);
    member_dial_succeed(member, node, peer);
    if (before != NULL && was_dialed_for_it &&
        !span_equal(peer_text_span(&before->instance_id), peer_text_span(&peer->instance_id))) {
        /* The next claim is checked at once, unless two live processes take the URL from each other. */
        if (!span_equal(
                peer_text_span(&node->replaced_instance), peer_text_span(&peer->instance_id))) {
            dialer_allow_recheck(&node->dialer);
        }
        node->replaced_instance = before->instance_id;
        close_replaced(member, before);
        member_check_reset(member, node);
    } else if (peer_is_up(before) && gives_way(member, before)) {
        member_close(member, before, CLOSE_NORMAL, SPAN("connected again"));
    } else if (before != NULL) {
        member_close(member, peer, CLOSE_NORMAL, SPAN("already connected"));
        return;
    }
    node->dialed = peer->conn;
    expel_impostors(member, node, peer);
    member_resume_inherited(member, node);
}

static bool
is_only_peer(const struct member *member, const struct peer *peer)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        if (member->peers[slot] != peer && peer_is_up(member->peers[slot])) {
            return false;
        }
    }
    return true;
}

/* The snapshot of a new process brings the subscriptions that it has. The node's clock must be known. */
static void
note_instance(struct member *member, struct roster_node *node, const struct peer *peer)
{
    const struct span instance_id = peer_text_span(&peer->instance_id);
    if (instance_id.size == 0 || (!peer->dialed && roster_connection(node).v != 0)) {
        return;
    }
    uint64_t former = node->instance_digest;
    node->instance_digest = hash_bytes(&member->roster.hash_key, instance_id) | 1;
    node->closings = former == node->instance_digest ? node->closings : 0;
    dead_subscriptions_remove(member, peer, former != 0 && former != node->instance_digest);
}

void
member_met(struct member *member, struct peer *peer, const struct status *status)
{
    struct roster_node *node = roster_ensure(&member->roster, peer_text_span(&peer->url));
    if (node == NULL) {
        member_close(member, peer, CLOSE_AGAIN, SPAN("too many nodes in this cluster"));
        return;
    }
    peer_note_handshake(peer, status, member->now->mono);
    member->is_url_contested = false;
    if (roster_connection(node).v == 0) {
        member_check_reset(member, node);
    }
    publication_hold_note_meeting(member, node, peer);
    stop_notice_meet(&node->stop, status->instance_id, member->now->mono);
    presence_connect(&node->presence);
    node->cluster_id = peer->cluster_id;
    node->clock.count = 0; /* it may be another machine by now */
    note_status(member, node, status);
    note_instance(member, node, peer);
    LOG_INFO(member->log, "peer.up", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_TEXT("direction", peer->dialed ? "dialed" : "accepted"),
        LOG_SPAN("cluster", peer_text_span(&peer->cluster_id)),
        LOG_SPAN("instance", peer_text_span(&peer->instance_id)));
    if (peer->dialed) {
        met_dialed(member, node, peer);
        if (peer->state != PEER_UP) {
            return;
        }
    } else {
        node->inbound = peer->conn;
        member_note_advertised_urls(member, node, &status->advertised_urls);
        member_dial_note_inbound(member, node);
    }
    member_drop_misspelled(member, peer_text_span(&node->url));
    member_review_dialect(member);
    member_end_remembering(member, node);
    member_tell_reached(member, node);
    /* Snapshots are not relayed. Members that join at the same moment find each other by this update, which is. */
    member->describe |= is_only_peer(member, peer);
    uint32_t first = member->actions->count;
    member_begin_snapshot(member, peer);
    if (peer->serial && member->actions->count > first) {
        member->actions->list[first].receive_max = MEMBER_SNAPSHOT_SIZE_MAX;
    }
    member_update_invitation(member, node);
    namespace_policy_ask_first(member, peer);
}

/*
 * The name lists the nodes of the cluster. Each node dials the lowest address first, so the node that finds itself there
 * dials all others: they may have formed groups before it came.
 */
void
member_met_self(struct member *member, struct peer *peer)
{
    if (peer->dialed) {
        member_dial_fail(
            member, peer->dial_ticket, DIAL_END_SELF, SPAN("this is the node's own address"));
    } else {
        member_send_status(member, peer->conn);
    }
    member_close(member, peer, CLOSE_NORMAL, SPAN("this is the node's own address"));
}

bool
member_is_url_contested(const struct member *member)
{
    return member->is_url_contested;
}

void
member_heartbeat(struct member *member, struct peer *peer, const struct status *status)
{
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    if (node != NULL) {
        const struct roster_status before = node->status;
        note_status(member, node, status);
        if (member->events.workers_changed != NULL &&
            (before.unavailable_count != node->status.unavailable_count ||
                memcmp(before.unavailable, node->status.unavailable, sizeof(before.unavailable)) !=
                    0)) {
            member->events.workers_changed(member->events.owner, peer_text_span(&node->url));
        }
    }
    /* An empty instance_id may be filled in later; another one on the same connection is nonsense. */
    if (!peer_note_instance(peer, status->instance_id)) {
        LOG_DEBUG(
            member->log, "peer.instance_too_long", LOG_SPAN("peer", peer_text_span(&peer->url)));
    }
}

void
member_farewell(
    struct member *member, struct peer *peer, const struct goodbye *goodbye, struct span u)
{
    struct span url = peer_text_span(&peer->url);
    struct roster_node *node = roster_find(&member->roster, url);
    LOG_INFO(member->log, "node.goodbye", LOG_SPAN("node", url),
        LOG_TEXT("reason", goodbye_reason_name(goodbye->reason)));
    member_drop_node(member, url, PRUNE_NODE_GOODBYE);
    if (!peer->dialed && peer->state == PEER_UP) {
        buf_reset(&member->out);
        answer_encode(&member->out, SPAN("\"GOODBYE_PROCESSED\""), u);
        member_send(member, peer->conn);
    }
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *its = member->peers[slot];
        if (peer_is_up(its) && span_equal(peer_text_span(&its->url), url)) {
            member_close(member, its, CLOSE_NORMAL, SPAN("goodbye"));
        }
    }
    if (node != NULL) {
        member_note_goodbye(member, node, peer);
    }
}

/* Losing. */

static void
lose_node(struct member *member, struct roster_node *node, const struct peer *peer,
    const struct event *event)
{
    const struct instant alive_at = roster_fails_check(node) ? peer->heard_at : member->now->mono;
    node->alive_at = alive_at.ns > node->alive_at.ns ? alive_at : node->alive_at;
    if (conn_equal(node->dialed, peer->conn)) {
        const uint64_t lived_ns = instant_between(peer->up_at, member->now->mono);
        node->dialed = CONN_NONE;
        node->closings = lived_ns >= MEMBER_SILENCE_NS ? 0 : node->closings + peer_is_up(peer);
        node->closed_at = member->now->mono;
        member_dial_note_closed(member, node, lived_ns);
    } else if (conn_equal(node->inbound, peer->conn)) {
        node->inbound = other_inbound(member, peer);
    } else {
        return;
    }
    if (roster_connection(node).v != 0) {
        return;
    }
    node->drained_at.ns = 0;
    LOG_INFO(member->log, "peer.down", LOG_SPAN("peer", peer_text_span(&node->url)),
        LOG_SPAN("reason", event->reason));
    member_tell_reached(member, node);
    presence_disconnect(&node->presence, *member->now);
    stop_notice_disconnect(&node->stop, member->now->mono);
    member_dial_note_lost(member, node);
    member_forget_if_idle(member, node);
}

void
member_free_peer(struct member *member, struct peer *peer, struct actions *actions)
{
    server_pool_free(member, peer, actions);
    feeds_free(member, peer, actions);
    namespace_policy_free(member, peer);
    member_end_congestion(member, peer);
    member_end_snapshot(peer);
    mem_give(member->mem, peer, sizeof(*peer));
}

void
member_closed(struct member *member, const struct event *event)
{
    struct peer *peer = member_peer(member, event->conn);
    if (peer == NULL) {
        struct waiting_call *lost = server_pool_closed(member, event->conn);
        if (lost != NULL) {
            member_pooled_call_lost(member, lost);
        }
        return;
    }
    sending_note_closed(member, peer);
    member->events.client_gone(member->events.owner, event->conn);
    if (span_is(event->reason, CLOSE_WITHOUT_REASON)) {
        member_dial_fail(
            member, peer->dial_ticket, DIAL_END_TURNED_AWAY, SPAN(MEMBER_DIAL_TURNED_AWAY));
    } else {
        member_dial_fail(member, peer->dial_ticket, DIAL_END_CLOSED, event->reason);
    }
    struct roster_node *node =
        peer->url.size == 0 ? NULL : roster_find(&member->roster, peer_text_span(&peer->url));
    bool node_stays = node != NULL && !peer->dialed && node->dialed.v != 0;
    if (node != NULL && peer->dialed && peer->serial && !conn_equal(node->dialed, peer->conn) &&
        peer_is_up(member_peer(member, node->dialed))) {
        /* A server lists us as disconnected when our second connection closes, until our next STATUS. */
        member_send_status(member, node->dialed);
    }
    if (node != NULL) {
        lose_node(member, node, peer, event);
    }
    member->peers[conn_slot(event->conn)] = NULL;
    if (node_stays) {
        member_update_invitation(member, node);
    }
    member->peer_count--;
    member->inbound_count -= !peer->dialed;
    if (peer->hung_up) {
        member_hung_up(member, peer);
    }

    if (member->leaving && peer->dialed) {
        member_close_deferred(member);
    }
    bool extended = peer->extended;
    member_free_peer(member, peer, member->actions);
    member_calls_lost(member, event->conn);
    if (extended) {
        member_caller_lost(member, event->conn);
    }
}

/* Silence. */

/* How long it may say nothing; UINT64_MAX: as long as it likes. */
static uint64_t
silence_allowed(const struct peer *peer)
{
    switch (peer->state) {
    case PEER_GREETING:
        return MEMBER_DIAL_TIMEOUT_NS;
    case PEER_FRESH:
    case PEER_UP:
    case PEER_BORROWED:
        return MEMBER_SILENCE_NS;
    case PEER_CLIENT:
    case PEER_CLOSING:
        return UINT64_MAX;
    }
    return UINT64_MAX;
}

static void
close_silent(struct member *member, struct peer *peer)
{
    /* A server that had several calls at once opened one for each, and uses the last (cluster-protocol.md 6.3). */
    enum log_level level = peer->state == PEER_BORROWED ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN;
    LOG_AT(member->log, level, "peer.silent", LOG_SPAN("peer", peer_text_span(&peer->address)),
        LOG_TEXT("state", peer_state_name(peer->state)));
    member_close(member, peer, CLOSE_NORMAL, SPAN("silent"));
}

void
member_watch_silence(struct member *member)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer != NULL &&
            instant_between(peer->heard_at, member->now->mono) >= silence_allowed(peer)) {
            close_silent(member, peer);
        }
    }
}

/* A node that has replaced a silent one may have no seed that leads to us. A server is silent while a function blocks it. */
void
member_watch_calls(struct member *member)
{
    struct instant before = member->calls_watched_at;
    if (!instant_reached(member_call_watch_deadline(member), member->now->mono)) {
        return;
    }
    member->calls_watched_at = member->now->mono;
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (!peer_is_up(peer) || !peer->dialed || peer->serial) {
            continue;
        }
        bool silent = peer->load.open_calls > 0 && !peer->congested &&
                      !member_was_heard_since(member, peer, before);
        peer->silent_checks = silent ? peer->silent_checks + 1 : 0;
        if (peer->silent_checks == SILENT_CHECKS_ASK) {
            member_send_status(member, peer->conn);
        } else if (peer->silent_checks >= SILENT_CHECKS_DOUBT) {
            member_doubt(member, peer_text_span(&peer->url), SEC_NS);
        }
    }
}

struct instant
member_call_watch_deadline(const struct member *member)
{
    return calls_count(&member->calls) == 0
               ? INSTANT_NEVER
               : instant_after(member->calls_watched_at, CALL_WATCH_NS);
}
