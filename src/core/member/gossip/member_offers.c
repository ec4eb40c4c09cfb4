/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_offers.c - the functions and items that this process offers: put into the catalog like everybody's, kept fresh, and
 * sent to the cluster in small batches (a large one freezes a real server, cluster-protocol.md 4.3).
 *
 * A change queues its offer; the flush at the end of the step sends the queue to one connection of each node that is up.
 * With nobody up there is nothing to send: whoever comes gets a snapshot.
 */
#include "core/member/gossip/member_offers.h"

#include <string.h>

#include "base/minmax.h"
#include "core/member/member_state.h"

/*
 * A reference server keeps each refresh in memory. Beside servers, a large table therefore lives longer and is refreshed
 * later by this much. A small one keeps the short life, after which servers forget a member that has crashed.
 */
#define LARGE_TABLE_COUNT    200u
#define LARGE_TABLE_EXTRA_NS (120 * SEC_NS)

/* Of each kind. More would block a server for longer than the restart takes; they keep their lifetime. */
#define SHORTENED_MAX 2000u

/* A server relays a removal to one peer after the other. Our correction can reach a peer first, so it is repeated after this time. */
#define CORRECTION_REPEAT_NS SEC_NS

/* All kinds. */

static struct function_offer *
as_function(struct offer *offer)
{
    CHECK(offer->kind == OFFER_FUNCTION);
    return CONTAINER_OF(offer, struct function_offer, offer);
}

static struct item_offer *
as_item(struct offer *offer)
{
    CHECK(offer->kind == OFFER_ITEM);
    return CONTAINER_OF(offer, struct item_offer, offer);
}

/* NULL: no memory. */
static struct offer *
offer_alloc(struct member *member, enum offer_kind kind, size_t size)
{
    struct offer *offer = mem_take(member->mem, size);
    if (offer != NULL) {
        offer->kind = (uint8_t)kind;
        offer->size = (uint32_t)size;
        list_init(&offer->queued);
    }
    return offer;
}

static void
offer_free(struct member *member, struct offer *offer)
{
    heap_remove(&member->offers[offer->kind].refreshes, &offer->refresh);
    list_remove(&offer->queued);
    if (offer->kind == OFFER_FUNCTION) {
        identity_release(as_function(offer)->identity);
    }
    mem_give(member->mem, offer, offer->size);
}

void
member_init_offers(struct member *member)
{
    for (size_t kind = 0; kind < OFFER_KIND_COUNT; kind++) {
        struct offer_queue *queue = &member->offers[kind];
        heap_init(&queue->refreshes, member->mem);
        list_init(&queue->unsent);
        list_init(&queue->withdrawn);
        list_init(&queue->repeats);
        list_init(&queue->leftovers);
    }
}

void
member_free_offers(struct member *member)
{
    for (size_t kind = 0; kind < OFFER_KIND_COUNT; kind++) {
        struct offer_queue *queue = &member->offers[kind];
        for (struct heap_node *node; (node = heap_first(&queue->refreshes)) != NULL;) {
            offer_free(member, CONTAINER_OF(node, struct offer, refresh));
        }
        list_move_all(&queue->withdrawn, &queue->leftovers);
        list_move_all(&queue->withdrawn, &queue->repeats);
        LIST_EACH (struct offer, offer, &queue->withdrawn, queued) {
            offer_free(member, offer);
        }
        heap_destroy(&queue->refreshes);
    }
}

static void
queue_advertisement(struct member *member, struct offer *offer)
{
    list_move(&member->offers[offer->kind].unsent, &offer->queued);
}

static void
queue_removal(struct member *member, struct offer *offer)
{
    struct offer_queue *queue = &member->offers[offer->kind];
    heap_remove(&queue->refreshes, &offer->refresh);
    list_move(&queue->withdrawn, &offer->queued);
}

/* The lifetime that an item's owner has chosen, or 0. */
static uint64_t
chosen_ttl_ns(struct offer *offer)
{
    return offer->kind == OFFER_ITEM ? as_item(offer)->ttl_ns : 0;
}

uint64_t
member_item_ttl_ns(const struct item *item)
{
    return chosen_ttl_ns(item->context);
}

/* Spread, so that many offers made at once do not come back at once. false: no memory. */
static bool
schedule_refresh(struct member *member, struct offer *offer, struct instant now)
{
    uint64_t ttl_ns = chosen_ttl_ns(offer) == 0 ? MEMBER_TTL_NS : chosen_ttl_ns(offer);
    uint64_t period = max_u64(min_u64(ttl_ns / 3, MEMBER_REFRESH_NS), MEMBER_ITEM_REFRESH_MIN_NS);
    /* An item's life may be as short as its period. */
    uint64_t spread = offer->kind == OFFER_ITEM ? period / 4 : period / 2;
    uint64_t wait_ns = period - period / 4 + prng_below(&member->jitter, spread);
    struct instant at = offer->is_disputed ? instant_after(member->now->mono,
                                                 min_u64(wait_ns, CORRECTION_REPEAT_NS))
                                           : instant_after(now, wait_ns);
    offer->awaits_repeat = offer->is_disputed;
    offer->is_disputed = false;
    return heap_set(&member->offers[offer->kind].refreshes, &offer->refresh, (int64_t)at.ns);
}

void
member_refresh_now(struct member *member, struct offer *offer)
{
    heap_move(&member->offers[offer->kind].refreshes, &offer->refresh, 0);
}

void
member_correct_removal(struct member *member, struct offer *offer)
{
    offer->is_disputed = true;
    member_refresh_now(member, offer);
}

/* Functions. */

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
key_of(const struct member *member, const struct function_offer *function)
{
    const struct function_identity identity = identity_view(function->identity);
    return offer_key(member, &identity, &function->resources);
}

static struct function_endpoint
endpoint_of(const struct member *member, const struct function_offer *function)
{
    const struct function_key key = key_of(member, function);
    const struct catalog_entry *entry = catalog_find(member->catalog, &key);
    CHECK(entry != NULL);
    return catalog_endpoint(entry);
}

static struct offer *
create_function(struct member *member, const struct member_offer *from)
{
    struct identity *identity = identity_hold(member->mem, &from->identity);
    size_t text_size = text_list_size(&from->resources);
    struct offer *offer = identity == NULL ? NULL
                                           : offer_alloc(member, OFFER_FUNCTION,
                                                 sizeof(struct function_offer) + text_size);
    if (offer == NULL) {
        identity_release(identity);
        return NULL;
    }
    struct function_offer *function = as_function(offer);
    struct packer packer = pack_into(function + 1, text_size);
    struct span *resources = pack_spans(&packer, from->resources.count);
    function->context = from->context;
    function->identity = identity;
    function->resources = text_list_pack(&packer, resources, &from->resources);
    pack_done(&packer);
    return offer;
}

static enum catalog_result
add_function(struct member *member, const struct member_offer *from,
    const struct function_endpoint *endpoint, bool is_qualified)
{
    struct offer *offer = create_function(member, from);
    if (offer == NULL) {
        return CATALOG_FULL;
    }
    as_function(offer)->is_qualified = is_qualified;
    struct function_endpoint sharing = *endpoint;
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    sharing.key.identity = identity_view(as_function(offer)->identity);
    enum catalog_result result = schedule_refresh(member, offer, member->now->mono)
                                     ? catalog_put(member->catalog, &sharing, &hearing)
                                     : CATALOG_FULL;
    if (result != CATALOG_OK) {
        offer_free(member, offer);
        return result;
    }
    catalog_set_context(member->catalog, &endpoint->key, offer);
    queue_advertisement(member, offer);
    return CATALOG_OK;
}

/* `from` is as the cluster sees it. */
static enum catalog_result
put_function(struct member *member, const struct member_offer *from, bool is_qualified)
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
        return add_function(member, from, &endpoint, is_qualified);
    }
    struct offer *offer = known->context;
    if (as_function(offer)->is_qualified != is_qualified && !offer->is_ending) {
        return CATALOG_ID_CONFLICT;
    }
    endpoint.ttl_ns = known->ttl_ns; /* its next refresh was scheduled for this */
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    enum catalog_result result = catalog_put(member->catalog, &endpoint, &hearing);
    if (result == CATALOG_OK || result == CATALOG_REFRESHED) {
        as_function(offer)->context = from->context;
        as_function(offer)->is_qualified = is_qualified;
        offer->is_ending = false;
        queue_advertisement(member, offer);
    }
    return result;
}

struct function_identity
member_spell(const struct member *member, const struct function_identity *identity,
    struct spelling_room *room)
{
    return spelling_rename(
        identity, spelling_qualified(catalog_namespace(member->catalog), identity->name, room));
}

enum catalog_result
member_offer(struct member *member, const struct member_offer *from)
{
    struct spelling_room room;
    struct member_offer spelled = *from;
    spelled.identity = member_spell(member, &from->identity, &room);
    if (spelled.identity.name.size == from->identity.name.size) {
        return put_function(member, from, false);
    }
    struct arena scratch;
    arena_init(&scratch, member->mem);
    const bool is_tagged = !member_runs_bridge(member) && from->tags.count < CLUSTER_LIST_COUNT_MAX;
    if (is_tagged) {
        spelled.tags = text_list_append(&scratch, &from->tags, SPAN(FUNCTION_TAG_BARE));
    }
    bool fits =
        spelled.identity.name.size <= NAME_SIZE_MAX && (spelled.tags.items != NULL || !is_tagged);
    enum catalog_result result = fits ? put_function(member, &spelled, true) : CATALOG_FULL;
    arena_destroy(&scratch);
    return result;
}

/* The offer that the engine has made under this name, or NULL. */
static struct function_offer *
find_function(const struct member *member, const struct function_identity *identity,
    const struct text_list *resources)
{
    struct spelling_room room;
    const struct function_identity spelled = member_spell(member, identity, &room);
    const struct function_key key = offer_key(member, &spelled, resources);
    const struct catalog_entry *entry = catalog_find(member->catalog, &key);
    struct function_offer *function = entry == NULL ? NULL : as_function(entry->context);
    bool is_qualified = spelled.name.size != identity->name.size;
    return function != NULL && function->is_qualified == is_qualified ? function : NULL;
}

static enum catalog_result
withdraw_function(struct member *member, struct function_offer *function, enum prune_reason reason)
{
    const struct function_key key = key_of(member, function);
    function->context = NULL;
    member->echoes_until = instant_after(member->now->mono, MEMBER_FORMER_LIFE_NS);
    queue_removal(member, &function->offer);
    return catalog_remove(member->catalog, &key, reason);
}

enum catalog_result
member_withdraw(struct member *member, const struct function_identity *identity,
    const struct text_list *resources, enum prune_reason reason)
{
    struct function_offer *function = find_function(member, identity, resources);
    return function == NULL ? CATALOG_UNKNOWN : withdraw_function(member, function, reason);
}

void
member_withdraw_later(struct member *member, const struct function_identity *identity,
    const struct text_list *resources, struct instant at)
{
    struct function_offer *function = find_function(member, identity, resources);
    if (function != NULL) {
        function->context = NULL;
        function->offer.is_ending = true;
        heap_move(
            &member->offers[OFFER_FUNCTION].refreshes, &function->offer.refresh, heap_time(at));
    }
}

uint32_t
member_list_qualified(const struct member *member, struct span *names, uint32_t count_max)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    const struct span namespace = catalog_namespace(member->catalog);
    const struct catalog_entry *entry = NULL;
    struct text_list found = { .items = names };
    while (self != NULL && namespace.size > 0 && found.count < count_max &&
           (entry = catalog_next_of_node(self, entry)) != NULL) {
        const struct span name = spelling_bare(namespace, identity_name(entry->identity));
        if (as_function(entry->context)->is_qualified && !text_list_has(&found, name)) {
            names[found.count++] = name;
        }
    }
    return found.count;
}

void
member_respell_offers(struct member *member)
{
    struct catalog_walk walk = {};
    const struct catalog_entry *entry;
    /* The walk meets no entry that `respelled` adds. */
    catalog_walk_begin(member->catalog, &walk);
    while ((entry = catalog_walk_next(member->catalog, &walk)) != NULL) {
        struct function_offer *function =
            entry->context == NULL ? NULL : as_function(entry->context);
        if (function == NULL ||
            !(function->is_qualified || spelling_is_bare(identity_name(entry->identity)))) {
            continue;
        }
        void *context = function->context;
        withdraw_function(member, function, PRUNE_SUPERSEDED);
        if (context != NULL && member->events.respelled != NULL) {
            member->events.respelled(member->events.owner, context);
        }
    }
}

static void
renew_function(struct member *member, const struct function_offer *function, uint64_t ttl_ns)
{
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    struct function_endpoint endpoint = endpoint_of(member, function);
    endpoint.advertised_at = member_advertising_time(member);
    endpoint.ttl_ns = ttl_ns;
    enum catalog_result result = catalog_put(member->catalog, &endpoint, &hearing);
    CHECK(result == CATALOG_REFRESHED);
}

/* Items. */

static struct offer *
create_item(struct member *member, const struct item_key *key, struct span members, uint64_t ttl_ns)
{
    size_t text_size = key->name.size + key->namespace.size + key->protocol.size + members.size;
    struct offer *offer = offer_alloc(member, OFFER_ITEM, sizeof(struct item_offer) + text_size);
    if (offer == NULL) {
        return NULL;
    }
    struct item_offer *item = as_item(offer);
    struct packer packer = pack_into(item + 1, text_size);
    item->key = *key;
    item->key.node_id = member->config.url;
    item->key.name = pack_text(&packer, key->name);
    item->key.namespace = pack_text(&packer, key->namespace);
    item->key.protocol = pack_text(&packer, key->protocol);
    item->members = pack_text(&packer, members);
    item->ttl_ns = ttl_ns;
    return offer;
}

/* In our own table it does not expire. */
static enum items_result
put_item(struct member *member, struct catalog_item item)
{
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    item.ttl_ns = UINT64_MAX;
    return items_put(member->items, &item, &hearing);
}

struct catalog_item
member_compose_item(struct member *member, struct span members, uint64_t ttl_ns)
{
    struct catalog_item item = {
        .key.node_id = member->config.url,
        .cluster_id = member->config.cluster_id,
        .advertised_at = member_advertising_time(member),
        .ttl_ns = ttl_ns,
    };
    buf_reset(&member->out);
    item_encode(&member->out, members, &item);
    item.json = buf_span(&member->out);
    return item;
}

enum items_result
member_offer_item(
    struct member *member, const struct catalog_item *item, struct span members, uint64_t ttl_ns)
{
    struct offer *offer = create_item(member, &item->key, members, ttl_ns);
    if (offer == NULL) {
        return ITEMS_FULL;
    }
    enum items_result result =
        schedule_refresh(member, offer, member->now->mono) ? put_item(member, *item) : ITEMS_FULL;
    if (result != ITEMS_OK) {
        offer_free(member, offer);
        return result;
    }
    struct item *entry = items_find(member->items, &as_item(offer)->key);
    if (entry->context != NULL) {
        offer_free(member, entry->context);
    }
    entry->context = offer;
    queue_advertisement(member, offer);
    return ITEMS_OK;
}

enum items_result
member_unadvertise(struct member *member, const struct item_key *key)
{
    struct item_key own_key = *key;
    own_key.node_id = member->config.url;
    const struct item *entry = items_find(member->items, &own_key);
    if (entry == NULL) {
        return ITEMS_UNKNOWN;
    }
    queue_removal(member, entry->context);
    return items_remove(member->items, &as_item(entry->context)->key);
}

/* Without memory the old advertisement stays. */
static void
renew_item(struct member *member, const struct item_offer *offer, uint64_t ttl_ns)
{
    struct catalog_item item = member_compose_item(member, offer->members, ttl_ns);
    item.key = offer->key;
    enum items_result result = member->out.overflowed ? ITEMS_FULL : put_item(member, item);
    CHECK(result == ITEMS_OK || result == ITEMS_FULL);
}

/* Leftovers. */

/* Only a bridge makes the same offers again after a restart. The list of one peer has them all. */
static bool
accepts_leftover(const struct member *member, enum offer_kind kind, const struct peer *peer)
{
    const struct offer_queue *queue = &member->offers[kind];
    uint32_t count_max = kind == OFFER_ITEM ? NODE_ITEMS_MAX : member->config.function_count_max;
    return member_runs_bridge(member) && queue->leftover_count < count_max &&
           (queue->leftover_count == 0 || conn_equal(queue->leftover_source, peer->conn));
}

/* `offer` may be NULL. */
static void
add_leftover(struct member *member, const struct peer *peer, struct offer *offer)
{
    if (offer != NULL) {
        struct offer_queue *queue = &member->offers[offer->kind];
        queue->leftover_source = peer->conn;
        queue->leftover_count++;
        list_push(&queue->leftovers, &offer->queued);
    }
}

static bool
is_offered(const struct member *member, struct offer *offer)
{
    if (offer->kind == OFFER_ITEM) {
        return items_find(member->items, &as_item(offer)->key) != NULL;
    }
    const struct function_key key = key_of(member, as_function(offer));
    return catalog_find(member->catalog, &key) != NULL;
}

static void
withdraw_unless_offered(struct member *member, struct offer *offer)
{
    if (is_offered(member, offer)) {
        offer_free(member, offer);
    } else {
        queue_removal(member, offer);
    }
}

static void
withdraw_leftover(struct member *member, struct offer *offer)
{
    member->offers[offer->kind].leftover_count--;
    withdraw_unless_offered(member, offer);
}

void
member_note_former(
    struct member *member, const struct peer *peer, const struct function_endpoint *endpoint)
{
    const struct member_offer former = { .identity = endpoint->key.identity,
        .resources = endpoint->key.resources };
    if (endpoint->advertised_at.ns < member->started_wall.ns &&
        accepts_leftover(member, OFFER_FUNCTION, peer)) {
        add_leftover(member, peer, create_function(member, &former));
    }
    if (member->former_withdrawn) {
        member_withdraw_former(member);
    }
}

void
member_withdraw_former(struct member *member)
{
    member->former_withdrawn = true;
    LIST_EACH (struct offer, offer, &member->offers[OFFER_FUNCTION].leftovers, queued) {
        withdraw_leftover(member, offer);
    }
}

void
member_note_leftover_item(
    struct member *member, const struct peer *peer, const struct catalog_item *item)
{
    if (accepts_leftover(member, OFFER_ITEM, peer)) {
        add_leftover(member, peer, create_item(member, &item->key, item->json, 0));
    }
}

/* A bridge has one such item. Further ones are ignored, so a faulty peer cannot fill the queue. */
void
member_remove_leftover_item(struct member *member, const struct item_key *key)
{
    struct offer *offer = list_empty(&member->offers[OFFER_ITEM].withdrawn)
                              ? create_item(member, key, SPAN(""), 0)
                              : NULL;
    if (offer != NULL) {
        queue_removal(member, offer);
    }
}

uint32_t
member_leftover_service_count(const struct member *member)
{
    return member->offers[OFFER_ITEM].leftover_count;
}

void
member_sweep_services(
    struct member *member, bool (*keeps)(void *owner, struct span json), void *owner)
{
    LIST_EACH (struct offer, offer, &member->offers[OFFER_ITEM].leftovers, queued) {
        if (is_offered(member, offer) || !keeps(owner, as_item(offer)->members)) {
            withdraw_leftover(member, offer);
        }
    }
}

/* Refreshing. */

void
member_tell_all_again(struct member *member)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    const struct catalog_entry *entry = NULL;
    while (self != NULL && (entry = catalog_next_of_node(self, entry)) != NULL) {
        member_refresh_now(member, entry->context);
    }
    const struct item *item = NULL;
    while ((item = items_next_of_node(member->items, member->config.url, item)) != NULL) {
        member_refresh_now(member, item->context);
    }
    member->describe = true;
}

/*
 * NULL: none. Offers that are due soon fill the batch that `count` others have begun: a real server stores each message, however
 * small. An item with a short life is due soon even when it is in that batch already.
 */
static struct offer *
next_to_refresh(const struct offer_queue *queue, uint32_t count, struct instant now)
{
    struct instant until =
        instant_after(now, count % GOSSIP_BATCH_COUNT == 0 ? 0 : MEMBER_REFRESH_NS / 2);
    struct heap_node *due = heap_due(&queue->refreshes, until);
    struct offer *offer = due != NULL ? CONTAINER_OF(due, struct offer, refresh) : NULL;
    bool is_early = due != NULL && due->at > heap_time(now);
    return is_early && (offer->awaits_repeat || offer->is_ending || !list_empty(&offer->queued))
               ? NULL
               : offer;
}

static void
refresh_queue(struct member *member, struct offer_queue *queue)
{
    struct instant now = member->now->mono;
    struct offer *offer;
    bool large = heap_count(&queue->refreshes) >= LARGE_TABLE_COUNT &&
                 next_to_refresh(queue, 0, now) != NULL && member_has_servers(member);
    for (uint32_t count = 0; (offer = next_to_refresh(queue, count, now)) != NULL; count++) {
        if (offer->is_ending) {
            withdraw_function(member, as_function(offer), PRUNE_WITHDRAWN);
            continue;
        }
        uint64_t chosen_ns = chosen_ttl_ns(offer);
        uint64_t extra_ns = large && chosen_ns == 0 ? LARGE_TABLE_EXTRA_NS : 0;
        uint64_t ttl_ns = chosen_ns == 0 ? MEMBER_TTL_NS + extra_ns : chosen_ns;
        if (offer->kind == OFFER_FUNCTION) {
            renew_function(member, as_function(offer), ttl_ns);
        } else {
            renew_item(member, as_item(offer), ttl_ns);
        }
        bool scheduled = schedule_refresh(member, offer, instant_after(now, extra_ns));
        CHECK(scheduled);
        queue_advertisement(member, offer);
    }
}

void
member_refresh_due(struct member *member)
{
    for (size_t kind = 0; kind < OFFER_KIND_COUNT; kind++) {
        refresh_queue(member, &member->offers[kind]);
    }
}

/* Sending. */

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

/* The offers of one message. Items in it are of one kind, since that decides whether it is relayed. */
struct batch {
    struct offer *offers[GOSSIP_BATCH_COUNT];
    uint32_t count;
};

/* Remove the next batch from a list that is not empty. */
static struct batch
pop_batch(struct list *list)
{
    struct batch batch = { .count = 0 };
    struct offer *first = LIST_FIRST(struct offer, list, queued);
    LIST_EACH (struct offer, offer, list, queued) {
        if (batch.count == GOSSIP_BATCH_COUNT ||
            (offer->kind == OFFER_ITEM && as_item(offer)->key.kind != as_item(first)->key.kind)) {
            break;
        }
        batch.offers[batch.count++] = offer;
        list_remove(&offer->queued);
    }
    return batch;
}

static void
send_removals(struct member *member, const struct batch *batch)
{
    struct function_key functions[GOSSIP_BATCH_COUNT];
    struct item_key items[GOSSIP_BATCH_COUNT];
    struct delta delta = { .function_removals = functions, .item_removals = items };
    for (uint32_t i = 0; i < batch->count; i++) {
        struct offer *offer = batch->offers[i];
        if (offer->kind == OFFER_FUNCTION) {
            functions[delta.function_removal_count++] = key_of(member, as_function(offer));
        } else {
            items[delta.item_removal_count++] = as_item(offer)->key;
        }
    }
    member_tell(member, CONN_NONE, &delta);
}

/* To all peers; with `short_ttl_ns` > 0 only to servers, and with that lifetime. */
static void
send_advertisements(struct member *member, const struct batch *batch, uint64_t short_ttl_ns)
{
    struct function_endpoint functions[GOSSIP_BATCH_COUNT];
    struct catalog_item items[GOSSIP_BATCH_COUNT];
    struct delta delta = { .functions = functions, .items = items };
    for (uint32_t i = 0; i < batch->count; i++) {
        struct offer *offer = batch->offers[i];
        if (offer->kind == OFFER_ITEM) {
            if (short_ttl_ns > 0) {
                renew_item(member, as_item(offer), short_ttl_ns);
            }
            items[delta.item_count++] = items_find(member->items, &as_item(offer)->key)->is;
            continue;
        }
        struct function_endpoint *endpoint = &functions[delta.function_count++];
        *endpoint = endpoint_of(member, as_function(offer));
        if (short_ttl_ns > 0) {
            endpoint->advertised_at = member_advertising_time(member);
            endpoint->ttl_ns = short_ttl_ns;
        }
    }
    if (short_ttl_ns == 0) {
        member_tell(member, CONN_NONE, &delta);
        return;
    }
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        const struct peer *peer = member_peer(member, member_connection(member, node));
        if (peer != NULL && peer->serial) {
            member_tell(member, peer->conn, &delta);
        }
    }
}

/* The offers of a batch whose removals have been sent. */
static void
release_removed(struct member *member, struct offer_queue *queue, const struct batch *batch)
{
    bool is_final = member_confirm_ordering(member);
    for (uint32_t i = 0; i < batch->count; i++) {
        if (is_final || queue->repeat_count >= member->config.function_count_max) {
            offer_free(member, batch->offers[i]);
        } else {
            list_push(&queue->repeats, &batch->offers[i]->queued);
            queue->repeat_count++;
        }
    }
}

static void
repeat_removals(struct member *member, struct offer_queue *queue)
{
    if (queue->repeat_count > 0 && member_confirm_ordering(member)) {
        queue->repeat_count = 0;
        LIST_EACH (struct offer, offer, &queue->repeats, queued) {
            withdraw_unless_offered(member, offer);
        }
    }
}

/* Removals go first: a later offer may have the same key. */
static void
flush_queue(struct member *member, struct offer_queue *queue, uint32_t batches_max)
{
    bool has_peers = anybody_up(member);
    uint32_t batches = 0;
    while (!list_empty(&queue->withdrawn) && batches++ < batches_max) {
        const struct batch batch = pop_batch(&queue->withdrawn);
        if (has_peers) {
            send_removals(member, &batch);
        }
        release_removed(member, queue, &batch);
    }
    if (!has_peers) {
        list_clear(&queue->unsent);
    }
    while (!list_empty(&queue->unsent) && batches++ < batches_max) {
        const struct batch batch = pop_batch(&queue->unsent);
        send_advertisements(member, &batch, 0);
    }
}

void
member_flush(struct member *member)
{
    if (member->leaving) {
        return;
    }
    repeat_removals(member, &member->offers[OFFER_ITEM]);
    repeat_removals(member, &member->offers[OFFER_FUNCTION]);
    if (!member->describe && !member_has_unsent_offers(member)) {
        return;
    }
    if (member->describe) {
        member_flush_descriptor(member);
    }
    flush_queue(member, &member->offers[OFFER_ITEM], MEMBER_FLUSH_BATCHES_MAX);
    flush_queue(member, &member->offers[OFFER_FUNCTION], MEMBER_FLUSH_BATCHES_MAX);
}

/* Leaving. */

void
member_retire(struct member *member)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    while (self != NULL && !list_empty(&self->functions)) {
        const struct catalog_entry *entry = catalog_next_of_node(self, NULL);
        withdraw_function(member, as_function(entry->context), PRUNE_OPERATOR);
        self = catalog_find_node(member->catalog, member->config.url);
    }
    member_flush(member);
}

void
member_withdraw_items(struct member *member)
{
    struct offer_queue *queue = &member->offers[OFFER_ITEM];
    const struct item *item;
    LIST_EACH (struct offer, offer, &queue->leftovers, queued) {
        withdraw_leftover(member, offer);
    }
    while ((item = items_next_of_node(member->items, member->config.url, NULL)) != NULL) {
        enum items_result result = member_unadvertise(member, &as_item(item->context)->key);
        CHECK(result == ITEMS_OK);
    }
    flush_queue(member, queue, UINT32_MAX);
}

static void
send_shortened(struct member *member, struct list *offers, uint64_t ttl_ns)
{
    for (uint32_t sent = 0; !list_empty(offers) && sent < SHORTENED_MAX;) {
        const struct batch batch = pop_batch(offers);
        send_advertisements(member, &batch, ttl_ns);
        sent += batch.count;
    }
    list_clear(offers);
}

void
member_shorten_offers(struct member *member, uint64_t ttl_ns)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    const struct catalog_entry *entry = NULL;
    const struct item *item = NULL;
    struct list offers;
    list_init(&offers);
    while (self != NULL && (entry = catalog_next_of_node(self, entry)) != NULL) {
        list_move(&offers, &as_function(entry->context)->offer.queued);
    }
    send_shortened(member, &offers, ttl_ns);
    while ((item = items_next_of_node(member->items, member->config.url, item)) != NULL) {
        struct offer *offer = item->context;
        if (item->is.key.kind == ITEM_SERVICE && chosen_ttl_ns(offer) == 0) {
            list_move(&offers, &offer->queued);
        }
    }
    send_shortened(member, &offers, ttl_ns);
}
