/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_offers.c - what this process offers: put into the catalog like everybody's, kept fresh, and told
 * to the cluster in small batches (a large one freezes a real server, cluster-protocol.md 4.3).
 *
 * A change marks its offer as untold; the flush at the end of the step sends what is untold to one
 * connection of each node that is up. With nobody up there is nothing to send: whoever comes gets a
 * snapshot.
 */
#include <string.h>

#include "core/json/json_put.h"
#include "core/member/member_state.h"

/*
 * A reference server keeps each refresh in memory. Beside servers, a large table therefore lives longer and is refreshed
 * later by this much. A small one keeps the short life, after which servers forget a member that has crashed.
 */
#define LARGE_TABLE_COUNT    200u
#define LARGE_TABLE_EXTRA_NS (120 * SEC_NS)

static struct function_key
offer_key(const struct member *member, const struct function_identity *identity,
    const struct text_list *resources)
{
    return (struct function_key){
        .cluster_id = member->config.cluster_id,
        .node_id = member->config.url,
        .identity = *identity,
        .resources = *resources,
    };
}

static struct function_key
key_of(const struct member *member, const struct offer *offer)
{
    const struct function_identity identity = identity_view(offer->identity);
    return offer_key(member, &identity, &offer->resources);
}

static struct offer *
offer_create(struct member *member, const struct member_offer *from)
{
    struct identity *identity = identity_hold(member->mem, &from->identity);
    size_t size = sizeof(struct offer) + text_list_size(&from->resources);
    struct offer *offer = identity == NULL ? NULL : mem_take(member->mem, size);
    if (offer == NULL) {
        identity_release(identity);
        return NULL;
    }
    struct packer packer = pack_into(offer + 1, size - sizeof(*offer));
    struct span *resources = pack_spans(&packer, from->resources.count);
    offer->size = size;
    offer->context = from->context;
    offer->identity = identity;
    offer->resources = text_list_pack(&packer, resources, &from->resources);
    pack_done(&packer);
    list_init(&offer->untold);
    return offer;
}

static void
offer_free(struct member *member, struct offer *offer)
{
    heap_remove(&member->refreshes, &offer->refresh);
    list_remove(&offer->untold);
    identity_release(offer->identity);
    mem_give(member->mem, offer, offer->size);
}

void
member_free_offers(struct member *member)
{
    member_withdraw_former(member);
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    const struct catalog_entry *entry = NULL;
    while (self != NULL && (entry = catalog_next_of_node(self, entry)) != NULL) {
        offer_free(member, entry->context);
    }
    LIST_EACH (struct offer, offer, &member->taken_back, untold) {
        offer_free(member, offer);
    }
}

static void
mark_untold(struct member *member, struct offer *offer)
{
    list_move(&member->untold, &offer->untold);
}

/* Spread over the period, so that many offers made at once do not come back at once. */
static bool
schedule_refresh(struct member *member, struct offer *offer, struct instant now)
{
    uint64_t quarter = MEMBER_REFRESH_NS / 4;
    uint64_t delay = MEMBER_REFRESH_NS - quarter + prng_below(member->prng, 2 * quarter);
    struct instant at = instant_after(now, delay);
    return heap_set(&member->refreshes, &offer->refresh, (int64_t)at.ns);
}

static enum catalog_result
add_offer(struct member *member, const struct member_offer *from,
    const struct function_endpoint *endpoint)
{
    struct offer *offer = offer_create(member, from);
    if (offer == NULL) {
        return CATALOG_FULL;
    }
    struct function_endpoint sharing = *endpoint;
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    sharing.key.identity = identity_view(offer->identity);
    enum catalog_result result = schedule_refresh(member, offer, member->now->mono)
                                     ? catalog_put(member->catalog, &sharing, &hearing)
                                     : CATALOG_FULL;
    if (result != CATALOG_OK) {
        offer_free(member, offer);
        return result;
    }
    catalog_set_context(member->catalog, &endpoint->key, offer);
    mark_untold(member, offer);
    return CATALOG_OK;
}

enum catalog_result
member_offer(struct member *member, const struct member_offer *from)
{
    struct function_endpoint endpoint = {
        .key = offer_key(member, &from->identity, &from->resources),
        .scope = from->scope.size == 0 ? SPAN("zone") : from->scope,
        .tags = from->tags,
        .advertised_at = member_advertising_time(member),
        .ttl_ns = MEMBER_TTL_NS,
        .rpc_summary = from->rpc_summary,
        .rpc_spec = from->rpc_spec,
        .spec_digest = from->spec_digest,
    };
    catalog_prefetch(member->catalog, &endpoint.key); /* from three places at once */
    const struct catalog_entry *known = catalog_find(member->catalog, &endpoint.key);
    if (known == NULL) {
        return add_offer(member, from, &endpoint);
    }
    struct offer *offer = known->context;
    endpoint.ttl_ns = known->ttl_ns; /* its next refresh was scheduled for this */
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    enum catalog_result result = catalog_put(member->catalog, &endpoint, &hearing);
    if (result == CATALOG_OK || result == CATALOG_REFRESHED) {
        offer->context = from->context;
        mark_untold(member, offer);
    }
    return result;
}

enum catalog_result
member_withdraw(struct member *member, const struct function_identity *identity,
    const struct text_list *resources, enum prune_reason reason)
{
    struct function_key key = offer_key(member, identity, resources);
    const struct catalog_entry *entry = catalog_find(member->catalog, &key);
    if (entry == NULL) {
        return CATALOG_UNKNOWN;
    }
    struct offer *offer = entry->context;
    heap_remove(&member->refreshes, &offer->refresh);
    list_move(&member->taken_back, &offer->untold);
    offer->context = NULL;
    return catalog_remove(member->catalog, &key, reason);
}

/* One peer's snapshot has them all. */
void
member_note_former(
    struct member *member, const struct peer *peer, const struct function_endpoint *endpoint)
{
    if (member->former_withdrawn || endpoint->advertised_at.ns >= member->started_wall.ns ||
        member->former_count >= member->config.function_count_max ||
        (member->former_count > 0 && !conn_equal(member->former_teller, peer->conn))) {
        return;
    }
    const struct member_offer former = { .identity = endpoint->key.identity,
        .resources = endpoint->key.resources };
    struct offer *offer = offer_create(member, &former);
    if (offer != NULL) {
        member->former_teller = peer->conn;
        member->former_count++;
        list_push(&member->former, &offer->untold);
    }
}

void
member_withdraw_former(struct member *member)
{
    member->former_withdrawn = true;
    LIST_EACH (struct offer, offer, &member->former, untold) {
        const struct function_key key = key_of(member, offer);
        if (catalog_find(member->catalog, &key) != NULL) {
            offer_free(member, offer);
        } else {
            list_move(&member->taken_back, &offer->untold);
        }
    }
}

/* Somebody told the cluster that one of our functions is gone: say that it is not. */
void
member_tell_again(struct member *member, const struct function_key *key)
{
    const struct catalog_entry *entry = catalog_find(member->catalog, key);
    if (entry != NULL) {
        struct offer *offer = entry->context;
        heap_move(&member->refreshes, &offer->refresh, 0);
    }
}

void
member_tell_all_again(struct member *member)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    const struct catalog_entry *entry = NULL;
    while (self != NULL && (entry = catalog_next_of_node(self, entry)) != NULL) {
        struct offer *offer = entry->context;
        heap_move(&member->refreshes, &offer->refresh, 0);
    }
    member_tell_items_again(member);
    member->describe = true;
}

/*
 * NULL: none. Offers that are due soon fill the batch that `count` others have begun: a real server floods each message, however
 * small. One that was just refreshed is not due soon.
 */
static struct offer *
next_to_refresh(const struct member *member, uint32_t count, struct instant now)
{
    struct instant until =
        instant_after(now, count % GOSSIP_BATCH_COUNT == 0 ? 0 : MEMBER_REFRESH_NS / 2);
    struct heap_node *due = heap_due(&member->refreshes, until);
    return due != NULL ? CONTAINER_OF(due, struct offer, refresh) : NULL;
}

void
member_refresh_due(struct member *member)
{
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    struct offer *offer;
    bool large = heap_count(&member->refreshes) >= LARGE_TABLE_COUNT &&
                 next_to_refresh(member, 0, member->now->mono) != NULL &&
                 member_has_servers(member);
    uint64_t extra_ns = large ? LARGE_TABLE_EXTRA_NS : 0;
    for (uint32_t count = 0; (offer = next_to_refresh(member, count, member->now->mono)) != NULL;
         count++) {
        struct function_key key = key_of(member, offer);
        const struct catalog_entry *entry = catalog_find(member->catalog, &key);
        CHECK(entry != NULL);
        struct function_endpoint endpoint = catalog_endpoint(entry);
        endpoint.advertised_at = member_advertising_time(member);
        endpoint.ttl_ns = MEMBER_TTL_NS + extra_ns;
        enum catalog_result result = catalog_put(member->catalog, &endpoint, &hearing);
        CHECK(result == CATALOG_REFRESHED);
        bool scheduled =
            schedule_refresh(member, offer, instant_after(member->now->mono, extra_ns));
        CHECK(scheduled);
        mark_untold(member, offer);
    }
}

/* Telling. */

static bool
anybody_up(const struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (member_connection(member, node).v != 0) {
            return true;
        }
    }
    return false;
}

static struct node_descriptor
own_descriptor(struct member *member, struct arena *arena)
{
    struct span url = member->config.url;
    bool secure = span_starts_with(url, SPAN("wss://"));
    struct span place = span_after(url, secure ? 6 : 5);
    size_t colon = place.size;
    while (colon > 0 && place.data[colon - 1] != ':') {
        colon--;
    }
    struct buf text;
    buf_init(&text, member->mem, 4 * NAME_SIZE_MAX);
    struct json_writer writer = json_write_into(&text);
    json_begin_array(&writer);
    json_begin_object(&writer);
    json_put_text(&writer, "connection_type", "internal");
    json_put_text(&writer, "protocol", secure ? "wss" : "ws");
    json_put_string(&writer, "host", span_part(place, 0, colon == 0 ? place.size : colon - 1));
    json_put_raw(&writer, "port", colon == 0 ? SPAN("0") : span_after(place, colon));
    json_put_string(&writer, "endpoint", url);
    json_end_object(&writer);
    json_end_array(&writer);
    struct span endpoints = text.overflowed ? SPAN("[]") : arena_copy(arena, buf_span(&text));
    buf_destroy(&text);
    return (struct node_descriptor){
        .key = { .cluster_id = member->config.cluster_id, .node_id = url },
        .region = member->config.region,
        .scope = SPAN("zone"),
        .tags = member->config.tags,
        .resources = member->config.resources,
        .capabilities = member->config.capabilities,
        .transport_endpoints = endpoints,
        .dial_url = url,
        .advertised_at = member_advertising_time(member),
        .ttl_ns = MEMBER_TTL_NS,
    };
}

static void
flush_descriptor(struct member *member)
{
    struct node_descriptor self = own_descriptor(member, member->actions->arena);
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    enum catalog_result result = catalog_put_node(member->catalog, &self, &hearing);
    if (result != CATALOG_OK && result != CATALOG_REFRESHED) {
        LOG_WARN(member->log, "member.not_described", LOG_SPAN("node", member->config.url),
            LOG_TEXT("reason", catalog_result_name(result)));
    }
    const struct delta delta = { .nodes = &self, .node_count = 1 };
    member_tell(member, CONN_NONE, &delta);
    member->describe = false;
}

static void
flush_taken_back(struct member *member, bool heard)
{
    struct function_key keys[GOSSIP_BATCH_COUNT];
    uint32_t count = 0;
    LIST_EACH (const struct offer, offer, &member->taken_back, untold) {
        if (count == GOSSIP_BATCH_COUNT) {
            break;
        }
        keys[count++] = key_of(member, offer);
    }
    if (heard) {
        const struct delta delta = { .function_removals = keys, .function_removal_count = count };
        member_tell(member, CONN_NONE, &delta);
    }
    for (uint32_t i = 0; i < count; i++) {
        offer_free(member, CONTAINER_OF(member->taken_back.next, struct offer, untold));
    }
}

static void
flush_untold(struct member *member)
{
    struct function_endpoint endpoints[GOSSIP_BATCH_COUNT];
    uint32_t count = 0;
    LIST_EACH (struct offer, offer, &member->untold, untold) {
        if (count == GOSSIP_BATCH_COUNT) {
            break;
        }
        struct function_key key = key_of(member, offer);
        const struct catalog_entry *entry = catalog_find(member->catalog, &key);
        CHECK(entry != NULL);
        endpoints[count++] = catalog_endpoint(entry);
        list_remove(&offer->untold);
    }
    const struct delta delta = { .functions = endpoints, .function_count = count };
    member_tell(member, CONN_NONE, &delta);
}

void
member_flush(struct member *member)
{
    if (member->leaving) {
        return;
    }
    bool quiet = !member->describe && list_empty(&member->untold) &&
                 list_empty(&member->taken_back) && !member_items_untold(member);
    if (quiet) {
        return;
    }
    bool heard = anybody_up(member);
    if (member->describe) {
        flush_descriptor(member);
    }
    member_flush_items(member, heard);
    uint32_t batches = 0;
    while (!list_empty(&member->taken_back) && batches++ < MEMBER_FLUSH_BATCHES_MAX) {
        flush_taken_back(member, heard);
    }
    if (!heard) {
        list_clear(&member->untold);
    }
    while (!list_empty(&member->untold) && batches++ < MEMBER_FLUSH_BATCHES_MAX) {
        flush_untold(member);
    }
}

/*
 * The whole catalog for one who has just come: nodes, functions, then items, not to be passed on. In pieces, since calls wait
 * while we compose; what changes meanwhile is told as it changes.
 */

static void
snapshot_nodes(struct member *member, struct conn_id conn)
{
    struct node_descriptor nodes[GOSSIP_BATCH_COUNT];
    size_t cursor = 0;
    const struct catalog_node *node = catalog_next_node(member->catalog, &cursor);
    while (node != NULL) {
        uint32_t count = 0;
        for (; node != NULL && count < GOSSIP_BATCH_COUNT;
             node = catalog_next_node(member->catalog, &cursor)) {
            nodes[count++] = node->descriptor;
        }
        const struct delta delta = { .nodes = nodes, .node_count = count };
        member_tell(member, conn, &delta);
    }
}

/* The next batch of what else there is. */
static void
snapshot_items(struct member *member, struct peer *peer)
{
    struct catalog_item told[GOSSIP_BATCH_COUNT];
    const struct item *item;
    uint32_t count = 0;
    while (count < GOSSIP_BATCH_COUNT &&
           (item = items_walk_next(member->items, &peer->item_snapshot)) != NULL) {
        told[count] = item->is;
        count += member_may_relay(member, item->is.key.node_id);
    }
    const struct delta delta = { .items = told, .item_count = count };
    member_tell(member, peer->conn, &delta);
}

static bool
in_snapshot(const struct peer *peer)
{
    return peer->snapshot.at != NULL || peer->item_snapshot.at != NULL;
}

/* Of functions, then items, as many as one step may send. */
static void
snapshot_piece(struct member *member, struct peer *peer)
{
    struct function_endpoint endpoints[GOSSIP_BATCH_COUNT];
    const struct catalog_entry *entry = NULL;
    for (uint32_t batch = 0; batch < MEMBER_FLUSH_BATCHES_MAX && in_snapshot(peer); batch++) {
        uint32_t count = 0;
        if (peer->snapshot.at == NULL) {
            snapshot_items(member, peer);
            continue;
        }
        while (count < GOSSIP_BATCH_COUNT &&
               (entry = catalog_walk_next(member->catalog, &peer->snapshot)) != NULL) {
            endpoints[count] = catalog_endpoint(entry);
            count += member_may_relay(member, endpoints[count].key.node_id);
        }
        const struct delta delta = { .functions = endpoints, .function_count = count };
        member_tell(member, peer->conn, &delta);
    }
    /* Behind the others. */
    list_remove(&peer->in_snapshots);
    if (in_snapshot(peer) || peer->behind) {
        list_push(&member->snapshots, &peer->in_snapshots);
    }
}

/* Not before the one that is under way is over: one that began anew each time might never come to what is oldest. */
static void
begin_pieces(struct member *member, struct peer *peer)
{
    if (!in_snapshot(peer)) {
        catalog_walk_begin(member->catalog, &peer->snapshot);
        items_walk_begin(member->items, &peer->item_snapshot);
        peer->behind = false;
    }
}

/* Real servers tell no news. On meeting another cluster we advertise everything again, as gossip that they pass on. */
static void
member_news_introduce(struct member *member, const struct peer *met)
{
    if (span_equal(peer_text_span(&met->cluster_id), member->config.cluster_id)) {
        return;
    }
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        if (peer_is_up(peer) && peer != met &&
            span_equal(peer_text_span(&peer->cluster_id), peer_text_span(&met->cluster_id))) {
            return;
        }
    }
    member_tell_all_again(member);
}

void
member_begin_snapshot(struct member *member, struct peer *peer)
{
    member_news_introduce(member, peer);
    snapshot_nodes(member, peer->conn);
    begin_pieces(member, peer);
    snapshot_piece(member, peer);
}

/* NULL: nobody can take more now. */
static struct peer *
next_snapshot(const struct member *member)
{
    LIST_EACH (struct peer, peer, &member->snapshots, in_snapshots) {
        if (!peer->congested) {
            return peer;
        }
    }
    return NULL;
}

void
member_snapshot_due(struct member *member)
{
    struct peer *peer = next_snapshot(member);
    if (peer_is_up(peer)) {
        begin_pieces(member, peer);
        snapshot_piece(member, peer);
    } else if (peer != NULL) {
        member_end_snapshot(peer);
    }
}

bool
member_owes_snapshot(const struct member *member)
{
    return next_snapshot(member) != NULL;
}

void
member_note_congestion(struct member *member, struct peer *peer, bool congested)
{
    peer->congested = congested;
    if (peer->behind && !in_snapshot(peer)) {
        list_move(&member->snapshots, &peer->in_snapshots);
    }
}

void
member_end_snapshot(struct peer *peer)
{
    catalog_walk_end(&peer->snapshot);
    items_walk_end(&peer->item_snapshot);
    list_remove(&peer->in_snapshots);
}

/* Leaving. */

void
member_retire(struct member *member)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    while (self != NULL && !list_empty(&self->functions)) {
        const struct catalog_entry *entry = catalog_next_of_node(self, NULL);
        const struct offer *offer = entry->context;
        const struct function_identity identity = identity_view(offer->identity);
        member_withdraw(member, &identity, &offer->resources, PRUNE_OPERATOR);
        self = catalog_find_node(member->catalog, member->config.url);
    }
    member_flush(member);
}
