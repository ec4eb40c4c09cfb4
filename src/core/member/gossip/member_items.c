/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_items.c - topics, queues, services and caches: what this process advertises of them, and what others do.
 *
 * Ours are told as functions are (member_offers.c). In our own table they do not run out of time.
 */
#include "core/member/member_state.h"

/* One item that this process advertises; the table has what is told of it. */
struct own_item {
    struct item_key key; /* its texts stand behind the struct, like `members` */
    struct span members;
    uint64_t ttl_ns;
    struct heap_node refresh; /* monotonic */
    struct list untold;       /* in member->untold_items, or in ->taken_back_items once withdrawn */
    size_t size;
};

static struct own_item *
own_create(struct member *member, const struct item_key *key, struct span members, uint64_t ttl_ns)
{
    size_t text_size = key->name.size + key->namespace.size + key->protocol.size + members.size;
    struct own_item *own = mem_take(member->mem, sizeof(*own) + text_size);
    if (own == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(own + 1, text_size);
    own->key = *key;
    own->key.node_id = member->config.url;
    own->key.name = pack_text(&packer, key->name);
    own->key.namespace = pack_text(&packer, key->namespace);
    own->key.protocol = pack_text(&packer, key->protocol);
    own->members = pack_text(&packer, members);
    own->ttl_ns = ttl_ns;
    own->size = sizeof(*own) + text_size;
    list_init(&own->untold);
    return own;
}

static void
own_free(struct member *member, struct own_item *own)
{
    heap_remove(&member->item_refreshes, &own->refresh);
    list_remove(&own->untold);
    mem_give(member->mem, own, own->size);
}

void
member_free_items(struct member *member)
{
    const struct item *item = NULL;
    while ((item = items_next_of_node(member->items, member->config.url, item)) != NULL) {
        own_free(member, item->context);
    }
    LIST_EACH (struct own_item, own, &member->taken_back_items, untold) {
        own_free(member, own);
    }
}

/* At least three times in its life, and spread, so that many made at once do not come back at once. */
static bool
schedule_refresh(struct member *member, struct own_item *own, struct instant now)
{
    uint64_t period = own->ttl_ns / 3 < MEMBER_REFRESH_NS ? own->ttl_ns / 3 : MEMBER_REFRESH_NS;
    period = period < MEMBER_ITEM_REFRESH_MIN_NS ? MEMBER_ITEM_REFRESH_MIN_NS : period;
    uint64_t delay = period - period / 4 + prng_below(member->prng, period / 4);
    return heap_set(&member->item_refreshes, &own->refresh, (int64_t)instant_after(now, delay).ns);
}

static void
mark_untold(struct member *member, struct own_item *own)
{
    list_move(&member->untold_items, &own->untold);
}

/* What is told of it from now on, in member->out. */
static struct catalog_item
compose_item(struct member *member, struct span members, uint64_t ttl_ns)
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

static enum items_result
put_own(struct member *member, struct catalog_item *item)
{
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    item->ttl_ns = UINT64_MAX;
    return items_put(member->items, item, &hearing);
}

static enum items_result
advertise(struct member *member, struct catalog_item *item, struct span members, uint64_t ttl_ns)
{
    struct own_item *own = own_create(member, &item->key, members, ttl_ns);
    if (own == NULL) {
        return ITEMS_FULL;
    }
    struct item *known = items_find(member->items, &item->key);
    struct own_item *before = known == NULL ? NULL : known->context;
    bool scheduled = schedule_refresh(member, own, member->now->mono);
    enum items_result result = scheduled ? put_own(member, item) : ITEMS_FULL;
    if (result != ITEMS_OK) {
        own_free(member, own);
        return result;
    }
    if (before != NULL) {
        own_free(member, before);
    }
    known = items_find(member->items, &own->key);
    known->context = own;
    mark_untold(member, own);
    return ITEMS_OK;
}

enum items_result
member_advertise(struct member *member, enum item_kind kind, struct span members, uint64_t ttl_ns)
{
    uint64_t ttl = ttl_ns == 0 ? MEMBER_TTL_NS : ttl_ns;
    struct catalog_item item = compose_item(member, members, ttl);
    if (member->out.overflowed) {
        return ITEMS_TOO_LARGE;
    }
    struct json_tape tape;
    struct arena arena;
    struct json_doc doc;
    struct message_fault fault;
    json_tape_init(&tape, member->mem);
    arena_init(&arena, member->mem);
    enum json_result scanned = json_scan(item.json, NULL, 0, &tape, &doc, NULL);
    enum message_result read =
        scanned == JSON_OK ? item_decode(&doc, kind, &arena, &item, &fault) : MESSAGE_NOT_JSON;
    enum items_result result = ITEMS_INVALID;
    if (read == MESSAGE_OK) {
        result = advertise(member, &item, members, ttl);
    } else if (read == MESSAGE_TOO_LARGE) {
        result = ITEMS_TOO_LARGE;
    } else if (read == MESSAGE_NO_MEMORY || scanned == JSON_NO_MEMORY) {
        result = ITEMS_FULL;
    }
    arena_destroy(&arena);
    json_tape_destroy(&tape);
    return result;
}

enum items_result
member_unadvertise(struct member *member, const struct item_key *key)
{
    struct item_key own_key = *key;
    own_key.node_id = member->config.url;
    const struct item *item = items_find(member->items, &own_key);
    if (item == NULL) {
        return ITEMS_UNKNOWN;
    }
    struct own_item *own = item->context;
    heap_remove(&member->item_refreshes, &own->refresh);
    list_move(&member->taken_back_items, &own->untold);
    return items_remove(member->items, &own->key);
}

void
member_unadvertise_all(struct member *member)
{
    const struct item *item;
    while ((item = items_next_of_node(member->items, member->config.url, NULL)) != NULL) {
        const struct item_key key = item->is.key;
        enum items_result result = member_unadvertise(member, &key);
        CHECK(result == ITEMS_OK);
    }
}

struct items *
member_items(struct member *member)
{
    return member->items;
}

/* Somebody told the cluster that it is gone, or otherwise than it is. */
static void
tell_again(struct member *member, const struct item *item)
{
    struct own_item *own = item->context;
    heap_move(&member->item_refreshes, &own->refresh, 0);
}

void
member_tell_items_again(struct member *member)
{
    const struct item *item = NULL;
    while ((item = items_next_of_node(member->items, member->config.url, item)) != NULL) {
        tell_again(member, item);
    }
}

void
member_refresh_items(struct member *member)
{
    struct heap_node *due;
    while ((due = heap_due(&member->item_refreshes, member->now->mono)) != NULL) {
        struct own_item *own = CONTAINER_OF(due, struct own_item, refresh);
        struct catalog_item item = compose_item(member, own->members, own->ttl_ns);
        item.key = own->key;
        /* Without memory the old one stays, and is told once more. */
        enum items_result result = put_own(member, &item);
        CHECK(result == ITEMS_OK || result == ITEMS_FULL);
        bool scheduled = schedule_refresh(member, own, member->now->mono);
        CHECK(scheduled);
        mark_untold(member, own);
    }
}

/* Telling. */

static void
flush_taken_back(struct member *member, bool heard)
{
    struct item_key keys[GOSSIP_BATCH_COUNT];
    uint32_t count = 0;
    LIST_EACH (const struct own_item, item, &member->taken_back_items, untold) {
        if (count == GOSSIP_BATCH_COUNT) {
            break;
        }
        keys[count++] = item->key;
    }
    if (heard) {
        const struct delta delta = { .item_removals = keys, .item_removal_count = count };
        member_tell(member, CONN_NONE, &delta);
    }
    for (uint32_t i = 0; i < count; i++) {
        own_free(member, CONTAINER_OF(member->taken_back_items.next, struct own_item, untold));
    }
}

static void
flush_untold(struct member *member)
{
    struct catalog_item told[GOSSIP_BATCH_COUNT];
    uint32_t count = 0;
    LIST_EACH (struct own_item, own, &member->untold_items, untold) {
        if (count == GOSSIP_BATCH_COUNT) {
            break;
        }
        told[count++] = items_find(member->items, &own->key)->is;
        list_remove(&own->untold);
    }
    const struct delta delta = { .items = told, .item_count = count };
    member_tell(member, CONN_NONE, &delta);
}

bool
member_items_untold(const struct member *member)
{
    return !list_empty(&member->untold_items) || !list_empty(&member->taken_back_items);
}

void
member_flush_items(struct member *member, bool heard)
{
    uint32_t batches = 0;
    while (!list_empty(&member->taken_back_items) && batches++ < MEMBER_FLUSH_BATCHES_MAX) {
        flush_taken_back(member, heard);
    }
    if (!heard) {
        list_clear(&member->untold_items);
    }
    while (!list_empty(&member->untold_items) && batches++ < MEMBER_FLUSH_BATCHES_MAX) {
        flush_untold(member);
    }
}

/* What others tell. */

static void
reject(struct member *member, enum prune_reason reason, const struct peer *peer,
    const struct catalog_item *item)
{
    member->stats.rejects[reason]++;
    LOG_DEBUG(member->log, "advertisement.rejected", LOG_SPAN("item", item->key.name),
        LOG_TEXT("kind", item_kind_key(item->key.kind)),
        LOG_TEXT("reason", prune_reason_name(reason)), LOG_SPAN("node", item->key.node_id),
        LOG_SPAN("cluster", item->cluster_id), LOG_SPAN("peer", peer_text_span(&peer->url)));
}

/*
 * That an item of ours is gone may be the echo of what we said before we advertised it again, or a word about another
 * node's subscription of the same id. Whoever believed it has to hear that it is there.
 */
static void
hear_own_removal(struct member *member, const struct item_key *key)
{
    struct item_key own = *key;
    own.node_id = member->config.url;
    const struct item *item = items_find(member->items, &own);
    if (item != NULL) {
        tell_again(member, item);
    }
}

bool
member_apply_item_removals(
    struct member *member, const struct peer *peer, const struct delta *delta)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->item_removal_count; i++) {
        const struct item_key *key = &delta->item_removals[i];
        if (key->kind == ITEM_TOPIC || span_equal(key->node_id, member->config.url)) {
            hear_own_removal(member, key);
        }
        const struct item *item = items_find(member->items, key);
        bool itself = peer_is_itself(peer, key->node_id);
        if (item == NULL || span_equal(key->node_id, member->config.url) ||
            (!itself && member_peer_of(member, key->node_id) != NULL)) {
            /* A connected node says so itself. */
            continue;
        }
        if (!itself && !member_speaks_for(member, peer, item->is.cluster_id)) {
            reject(member, PRUNE_ISOLATION, peer, &item->is);
            continue;
        }
        catalog_note_withdrawn(member->catalog, key->node_id, item->is.advertised_at);
        changed |= items_remove(member->items, key) == ITEMS_OK;
    }
    return changed;
}

/* One of ours that comes from outside: an echo, or a lie to be mended. */
static void
hear_own_item(struct member *member, const struct catalog_item *item)
{
    const struct item *own = items_find(member->items, &item->key);
    struct wall told = own == NULL ? member->advertised_last : own->is.advertised_at;
    if (item->advertised_at.ns <= told.ns + MEMBER_ECHO_ROUNDING_NS) {
        return;
    }
    member_count_contradiction(member);
    if (own != NULL) {
        member_outbid(member, item->advertised_at);
        tell_again(member, own);
    }
}

/* What its node said before it died, or has taken back since, comes late by way of others. */
static bool
is_outlived(const struct member *member, const struct peer *peer, const struct catalog_item *item,
    const struct catalog_hearing *hearing)
{
    struct span node_id = item->key.node_id;
    return catalog_is_dead(member->catalog, node_id, item->advertised_at, hearing) ||
           (!peer_is_itself(peer, node_id) && member_peer_of(member, node_id) != NULL &&
               catalog_has_withdrawn(member->catalog, node_id, item->advertised_at) &&
               items_find(member->items, &item->key) == NULL);
}

static bool
apply_item(struct member *member, const struct peer *peer, const struct catalog_item *item)
{
    const struct node_key node = { .cluster_id = item->cluster_id, .node_id = item->key.node_id };
    if (!member_belongs_here(member, peer, &node)) {
        reject(member, PRUNE_ISOLATION, peer, item);
        return false;
    }
    if (node.node_id.size == 0) {
        reject(member, PRUNE_INVALID, peer, item);
        return false;
    }
    if (member->events.admits_item != NULL &&
        !member->events.admits_item(member->events.owner, item)) {
        reject(member, PRUNE_POLICY_REJECTED, peer, item);
        return false;
    }
    const struct catalog_hearing hearing = member_hearing(member, peer, node.node_id);
    if (member_said_goodbye(member, node.node_id) || is_outlived(member, peer, item, &hearing)) {
        return false;
    }
    switch (items_put(member->items, item, &hearing)) {
    case ITEMS_OK:
        return true;
    case ITEMS_EXPIRED:
        reject(member, PRUNE_TTL_EXPIRED, peer, item);
        break;
    case ITEMS_FULL:
        reject(member, PRUNE_LIMIT_EXCEEDED, peer, item);
        break;
    case ITEMS_STALE:
    case ITEMS_UNKNOWN:
    case ITEMS_INVALID:
    case ITEMS_TOO_LARGE:
        break;
    }
    return false;
}

void
member_learn_item(struct member *member, const struct catalog_item *item)
{
    const struct peer *peer = member_peer_of(member, item->key.node_id);
    if (peer != NULL) {
        (void)apply_item(member, peer, item);
    }
}

bool
member_apply_items(struct member *member, const struct peer *peer, const struct delta *delta,
    struct member_news *news)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->item_count; i++) {
        const struct catalog_item *item = &delta->items[i];
        if (span_equal(item->key.node_id, member->config.url)) {
            hear_own_item(member, item);
        } else if (apply_item(member, peer, item)) {
            changed = true;
            if (news != NULL) {
                news->items[news->item_count++] = *item;
            }
        }
    }
    return changed;
}
