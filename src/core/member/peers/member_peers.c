/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_peers.c - connections of the cluster port: accepted, dialed, met, refused, lost.
 *
 * What we dialed is authoritative for a URL: whoever else claims it under another instance_id goes.
 */
#include "core/json/json_write.h"
#include "core/member/member_state.h"
#include "core/member/topics/feeds.h"

/* An error text: two cluster ids and the words around them. */
#define REFUSAL_TEXT_MAX ((size_t)4 * NAME_SIZE_MAX)

#define STATUS_FUNCTIONS_MAX                                                                       \
    256u /* nobody routes by STATUS.funs (cluster-protocol.md 2); it is shown only */

/* Nodes of a cluster start one after the other: a seed may be silent for so long. */
#define SEED_SILENT_NS (5 * SEC_NS)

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
    if (member->peer_count >= MEMBER_CONNECTIONS_MAX || !make_room(member, slot)) {
        return NULL;
    }
    CHECK(member->peers[slot] == NULL);
    struct peer *peer = mem_take(member->mem, sizeof(*peer));
    if (peer != NULL) {
        member->peers[slot] = peer;
        member->peer_count++;
    }
    return peer;
}

void
member_accept(struct member *member, const struct event *event)
{
    struct peer *peer = member->leaving ? NULL : add_peer(member, event->conn);
    if (peer == NULL) {
        LOG_WARN(member->log, "peer.turned_away", LOG_SPAN("peer", event->address),
            LOG_TEXT("reason", member->leaving ? "shutting down" : "too many connections"));
        actions_close(member->actions, event->conn, CLOSE_AGAIN,
            member->leaving ? SPAN("shutting down; try another node")
                            : SPAN("too many connections; try another node"));
        return;
    }
    peer_init_accepted(peer, event->conn, event->address);
    member->inbound_count++;
    peer->heard_at = member->now->mono;
    if (event->bytes.size > 0) {
        member_inherit(member, peer, event->bytes);
    }
}

static struct roster_node *
node_dialing(struct member *member, uint64_t ticket)
{
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (ticket != 0 && node->dial_ticket == ticket) {
            return node;
        }
    }
    return NULL;
}

static void
tell_dial_failed(struct member *member)
{
    if (member->events.dial_failed != NULL) {
        member->events.dial_failed(member->events.owner);
    }
}

/* Seeds are dialed address by address, in order. false: a survey has come round to an address that it has seen. */
static bool
note_address(struct roster_node *node, struct span address)
{
    bool ends = node->surveying && span_compare(address, peer_text_span(&node->reached)) <= 0;
    node->surveying = node->surveying && !ends;
    node->surveyed = node->surveyed || ends;
    return peer_text_set(&node->reached, address) && !ends;
}

void
member_dial_opened(struct member *member, const struct event *event)
{
    struct roster_node *node = node_dialing(member, event->ticket);
    struct peer *peer = node == NULL || member->leaving || !note_address(node, event->address)
                            ? NULL
                            : add_peer(member, event->conn);
    if (peer == NULL) {
        if (node != NULL) {
            node->dial_ticket = 0;
            roster_back_off(node, true, member->prng, member->now->mono);
            tell_dial_failed(member);
        }
        actions_close(member->actions, event->conn, CLOSE_NORMAL, SPAN("not needed any more"));
        return;
    }
    peer_init_dialed(peer, event->conn, event->ticket, roster_dial_url(node));
    peer->heard_at = member->now->mono;
    member_send_status(member, event->conn);
}

static void
await_return(const struct member *member, struct roster_node *node)
{
    node->is_awaited = member_must_redial(member, node);
    node->awaited_until = instant_after(member->now->mono, MEMBER_SERVER_AWAITED_NS);
}

/* Nobody answers at a node that was up: it is dead, and its functions with it. */
static void
member_node_dead(struct member *member, struct roster_node *node)
{
    struct span url = peer_text_span(&node->url);
    node->lost = false;
    node->described = false;
    await_return(member, node);
    if (member_drop_node(member, url, PRUNE_NODE_DEAD)) {
        LOG_WARN(member->log, "node.dead", LOG_SPAN("node", url));
    }
}

/* One warning for a seed where nobody has answered for a while; after that, it is shown only. */
static void
note_failure(struct member *member, struct roster_node *node, struct span reason)
{
    size_t size = reason.size < PEER_TEXT_MAX ? reason.size : PEER_TEXT_MAX;
    CHECK(node->was_refused || peer_text_set(&node->failure, span_part(reason, 0, size)));
    node->was_refused = false;
    if (node->failures == 1) {
        node->failing_since = member->now->mono;
    }
    if (!node->told_missing && member_is_missing(node) &&
        instant_between(node->failing_since, member->now->mono) >= SEED_SILENT_NS) {
        node->told_missing = true;
        LOG_WARN(member->log, "seed.unreachable", LOG_SPAN("seed", peer_text_span(&node->url)),
            LOG_SPAN("reason", peer_text_span(&node->failure)),
            LOG_TEXT("advice", "check the URL in seeds; it is dialed again until it answers"));
    }
}

/* Refused, or opened and ended before the far side said who it is. */
static void
dial_failed(struct member *member, struct roster_node *node, const struct event *event)
{
    node->dial_ticket = 0;
    roster_back_off(node, event->kind != EVENT_REFUSED, member->prng, member->now->mono);
    note_failure(member, node, event->reason);
    LOG_DEBUG(member->log, "peer.dial_failed", LOG_SPAN("node", peer_text_span(&node->url)),
        LOG_SPAN("reason", event->reason), LOG_U64("failures", node->failures),
        LOG_MS("again_in_ms", node->pause_ns));
    bool tried_all = node->failures > (node->may_dial_id ? 1 : 0);
    if (node->lost && tried_all && node->restart_grace_ns == 0 && roster_connection(node).v == 0) {
        member_node_dead(member, node);
    }
    roster_forget_if_idle(&member->roster, node, member->now->mono);
    tell_dial_failed(member);
}

void
member_dial_refused(struct member *member, const struct event *event)
{
    struct roster_node *node = node_dialing(member, event->ticket);
    if (node != NULL) {
        dial_failed(member, node, event);
    }
}

/* Handshakes. */

static uint32_t
own_functions(struct member *member, struct conn_id conn, struct span **names,
    struct function_identity **identities)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    struct arena *arena = member->actions->arena;
    bool reads_long_versions = member_reads_long_versions(member, conn);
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
        count += reads_long_versions || !version_is_long((*identities)[count].version);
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
    uint32_t count = peer_is_up(member_peer(member, conn))
                         ? own_functions(member, conn, &names, &identities)
                         : 0;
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
        .reads_long_versions = true,
        .has_coverage = member_runs_bridge(member),
        .coverage = member->rounds.coverage,
        .answering_members = member->rounds.answering_count,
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
    struct roster_node *node = node_dialing(member, peer->dial_ticket);
    if (node != NULL) {
        node->was_refused = peer_text_set(&node->failure, text);
        member->is_url_contested |= isolation_is_url_taken_message(text);
        /* Another cluster has the address now, and would count each further dial as a breach. */
        node->is_awaited &=
            !span_starts_with(text, SPAN("Connection rejected: cluster_id mismatch"));
    }
}

void
member_refuse(struct member *member, struct peer *peer, enum isolation_reason reason,
    const struct peer_claim *claim, struct span u)
{
    struct roster_node *dialed = node_dialing(member, peer->dial_ticket);
    if (dialed != NULL && reason == ISOLATION_DIALED_FOREIGN) {
        dialed->is_awaited = false;
    }
    if (isolation_is_breach(reason)) {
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
    answer_encode_error(
        &member->out, 1003, buf_span(&text), SPAN_NONE, u.size == 0 ? SPAN("unknown") : u);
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
        .reads_long_versions = status->serial || status->reads_long_versions,
        .has_coverage = status->has_coverage,
        .coverage = status->coverage,
        .answering_members = status->answering_members,
        .unavailable_count = status->unavailable.count,
    };
    for (uint32_t i = 0; i < status->unavailable.count; i++) {
        node->status.unavailable[i] =
            (uint32_t)hash_bytes(&member->roster.hash_key, status->unavailable.items[i]);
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
        peer->state = PEER_CLOSING;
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

static void
met_dialed(struct member *member, struct roster_node *node, struct peer *peer)
{
    struct roster_node *target = node_dialing(member, peer->dial_ticket);
    CHECK(target != NULL);
    target->dial_ticket = 0;
    roster_dial_succeeded(node);
    if (target != node && target->may_dial_id) {
        /* An id that is local to its host, or a front end of several servers: try its other URL. */
        roster_back_off(target, true, member->prng, member->now->mono);
    } else if (target != node) {
        roster_dial_succeeded(target);
        /* A seed by another name: remember who answers there. */
        target->alias = node->url;
        target->dial_at = instant_after(member->now->mono, MEMBER_DIAL_BASE_NS);
    }
    struct peer *before = member_peer(member, node->dialed);
    if (before != NULL && target == node &&
        !span_equal(peer_text_span(&before->instance_id), peer_text_span(&peer->instance_id))) {
        /* The next claim is checked at once, unless two live processes take the URL from each other. */
        if (!span_equal(
                peer_text_span(&node->replaced_instance), peer_text_span(&peer->instance_id))) {
            node->doubt_after = member->now->mono;
        }
        node->replaced_instance = before->instance_id;
        close_replaced(member, before);
        member_check_reset(member, node);
    } else if (peer_is_up(before) && before->to_be_replaced) {
        member_close(member, before, CLOSE_NORMAL, SPAN("connected again"));
    } else if (node->dialed.v != 0 && !conn_equal(node->dialed, peer->conn)) {
        /* One dialed connection a node (cluster-protocol.md 4.5): the older one stays. */
        member_close(member, peer, CLOSE_NORMAL, SPAN("already connected"));
        return;
    }
    node->dialed = peer->conn;
    node->dialed_since = member->now->mono;
    expel_impostors(member, node, peer);
    member_resume_inherited(member, node);
}

/*
 * A server has dialed in, so it is reachable again. Our dial from before that may hang until its timeout, and meanwhile the server
 * would run our calls one at a time, on its own connection.
 */
static void
restart_stalled_dial(struct member *member, struct roster_node *node)
{
    bool is_stalled = node->dialed.v == 0;
    node->has_dialed_in = false;
    for (uint32_t slot = 0; slot < member->peer_room && is_stalled; slot++) {
        is_stalled =
            member->peers[slot] == NULL || member->peers[slot]->dial_ticket != node->dial_ticket;
    }
    if (is_stalled) {
        node->dial_ticket = 0;
    }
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

void
member_met(struct member *member, struct peer *peer, const struct status *status)
{
    struct roster_node *node = roster_ensure(&member->roster, peer_text_span(&peer->url));
    if (node == NULL) {
        member_close(member, peer, CLOSE_AGAIN, SPAN("too many nodes in this cluster"));
        return;
    }
    peer->serial = status->serial;
    peer->extended = status->extended;
    node->is_awaited = false;
    member->is_url_contested = false;
    if (roster_connection(node).v == 0) {
        member_check_reset(member, node);
    }
    if (!span_equal(peer_text_span(&node->restart_instance), status->instance_id)) {
        node->restart_grace_ns = 0;
        node->stops = false;
    }
    node->cluster_id = peer->cluster_id;
    node->departed_until = (struct instant){ 0 };
    node->lost = false;
    node->clock.count = 0; /* it may be another machine by now */
    note_status(member, node, status);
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
        node->has_dialed_in = peer->serial;
    }
    member_tell_reached(member, node);
    /* Snapshots are not relayed. Members that join at the same moment find each other by this update, which is. */
    member->describe |= is_only_peer(member, peer);
    uint32_t first = member->actions->count;
    member_begin_snapshot(member, peer);
    if (peer->serial && member->actions->count > first) {
        member->actions->list[first].receive_max = MEMBER_SNAPSHOT_SIZE_MAX;
    }
    member_update_invitation(member, node);
}

/*
 * The name lists the nodes of the cluster. Each node dials the lowest address first, so the node that finds itself there
 * dials all others: they may have formed groups before it came.
 */
void
member_met_self(struct member *member, struct peer *peer)
{
    struct roster_node *seed = node_dialing(member, peer->dial_ticket);
    if (seed != NULL) {
        seed->names_us = true;
        seed->surveying = true;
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
member_doubt(struct member *member, struct span url, uint64_t pause_ns)
{
    struct roster_node *node = roster_find(&member->roster, url);
    if (node != NULL && instant_reached(node->doubt_after, member->now->mono)) {
        node->doubted = true;
        node->doubt_after = instant_after(member->now->mono, pause_ns);
        node->dial_at = member->now->mono;
    }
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
    if (peer->instance_id.size == 0 && !peer_text_set(&peer->instance_id, status->instance_id)) {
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
        node->described = false;
        node->departed_until = instant_after(member->now->mono, MEMBER_DEPARTED_NS);
        node->departed_instance = peer->instance_id;
        await_return(member, node);
        /* A GOODBYE that has waited during our pause may be old, and its sender back. */
        if (!node->is_awaited && member_reads_backlog(member)) {
            node->is_awaited = true;
            node->awaited_until = node->departed_until;
        }
        node->restart_grace_ns = 0;
    }
}

/* Losing. */

static void
lose_node(struct member *member, struct roster_node *node, const struct peer *peer,
    const struct event *event)
{
    if (conn_equal(node->dialed, peer->conn)) {
        roster_dialed_closed(node, member->now->mono);
    } else if (conn_equal(node->inbound, peer->conn)) {
        node->inbound = other_inbound(member, peer);
    } else {
        return;
    }
    if (roster_connection(node).v != 0) {
        return;
    }
    LOG_INFO(member->log, "peer.down", LOG_SPAN("peer", peer_text_span(&node->url)),
        LOG_SPAN("reason", event->reason));
    member_tell_reached(member, node);
    bool departed = node->departed_until.ns != 0;
    node->lost = !departed;
    node->lost_at = member->now->wall;
    node->lost_since = member->now->mono;
    node->restart_until = instant_after(member->now->mono, node->restart_grace_ns);
    uint64_t pause_ns = instant_between(member->now->mono, node->redial_after);
    node->dial_at =
        instant_after(member->now->mono, pause_ns + prng_below(member->prng, MEMBER_DIAL_BASE_NS));
    roster_forget_if_idle(&member->roster, node, member->now->mono);
}

void
member_free_peer(struct member *member, struct peer *peer, struct actions *actions)
{
    server_pool_free(member, peer, actions);
    feeds_free(member, peer, actions);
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
            member_call_lost(member, lost);
        }
        return;
    }
    member->events.client_gone(member->events.owner, event->conn);
    struct roster_node *dialing = node_dialing(member, peer->dial_ticket);
    if (dialing != NULL) {
        dial_failed(member, dialing, event);
    }
    struct roster_node *node =
        peer->url.size == 0 ? NULL : roster_find(&member->roster, peer_text_span(&peer->url));
    bool node_stays = node != NULL && !peer->dialed && node->dialed.v != 0;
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

/* Dialing. */

void
member_dial_due(struct member *member)
{
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (instant_reached(roster_dial_stalls_at(node), member->now->mono)) {
            restart_stalled_dial(member, node);
        }
        if (!roster_wants_dial(&member->roster, node, member->now->mono)) {
            continue;
        }
        struct action *dial = member_dial(member, roster_dial_url(node));
        if (dial == NULL) {
            return;
        }
        node->dial_ticket = dial->ticket;
        node->dial_at = member->now->mono;
        node->doubted = false;
        node->has_dialed_in = false;
        if (node->seed) {
            dial->after = node->reached.size == 0
                              ? SPAN("")
                              : arena_copy(member->actions->arena, peer_text_span(&node->reached));
        }
    }
}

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
