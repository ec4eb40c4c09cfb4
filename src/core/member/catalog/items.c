/* SPDX-License-Identifier: Apache-2.0 */
/*
 * items.c - one index over all items, a list for each kind and for each node, and a heap of deadlines. An item stays where
 * it is when it changes: only its text is replaced.
 */
#include "core/member/catalog/items.h"

#include "base/pack.h"
#include "core/member/catalog/tombstones.h"

struct items_node {
    struct list items;
    uint32_t count;
    struct span node_id; /* behind the struct */
};

struct items {
    struct items_config config;
    struct map by_key;
    struct map nodes;
    struct list kinds[ITEM_KIND_COUNT];
    uint32_t counts[ITEM_KIND_COUNT];
    struct list walks;
    struct heap expiries;
    struct tombstones *tombstones; /* NULL until the first removal */
};

const char *
items_result_name(enum items_result result)
{
    switch (result) {
    case ITEMS_OK:
        return "ok";
    case ITEMS_STALE:
        return "stale";
    case ITEMS_EXPIRED:
        return "expired";
    case ITEMS_FULL:
        return "full";
    case ITEMS_UNKNOWN:
        return "unknown";
    case ITEMS_INVALID:
        return "invalid";
    case ITEMS_TOO_LARGE:
        return "too_large";
    }
    return "unknown";
}

static bool
item_same(const void *item, const void *key)
{
    return item_key_equal(&((const struct item *)item)->is.key, key);
}

static uint64_t
hash_item(const struct items *items, const struct item_key *key)
{
    return item_key_hash(&items->config.hash_key, key);
}

static struct items_node *
find_node(const struct items *items, struct span node_id)
{
    return map_find(&items->nodes, hash_bytes(&items->config.hash_key, node_id), &node_id);
}

struct items *
items_create(const struct items_config *config)
{
    struct items *items = mem_take(config->mem, sizeof(*items));
    if (items == NULL) {
        return NULL;
    }
    items->config = *config;
    map_init(&items->by_key, config->mem, item_same);
    map_init_by_text(&items->nodes, config->mem, offsetof(struct items_node, node_id));
    for (size_t kind = 0; kind < ITEM_KIND_COUNT; kind++) {
        list_init(&items->kinds[kind]);
    }
    list_init(&items->walks);
    heap_init(&items->expiries, config->mem);
    return items;
}

static void
item_free(struct items *items, struct item *item)
{
    mem_give(items->config.mem, item->text, item->text_size);
    mem_give(items->config.mem, item, sizeof(*item));
}

static void
node_free(struct items *items, struct items_node *node)
{
    mem_give(items->config.mem, node, sizeof(*node) + node->node_id.size);
}

void
items_free(struct items *items)
{
    if (items == NULL) {
        return;
    }
    CHECK(list_empty(&items->walks));
    size_t cursor = 0;
    for (struct item *item; (item = map_next(&items->by_key, &cursor)) != NULL;) {
        item_free(items, item);
    }
    cursor = 0;
    for (struct items_node *node; (node = map_next(&items->nodes, &cursor)) != NULL;) {
        node_free(items, node);
    }
    mem_give(items->config.mem, items->tombstones,
        items->tombstones == NULL ? 0 : sizeof(*items->tombstones));
    heap_destroy(&items->expiries);
    map_destroy(&items->by_key);
    map_destroy(&items->nodes);
    mem_give(items->config.mem, items, sizeof(*items));
}

static struct items_node *
node_create(struct items *items, struct span node_id)
{
    uint64_t hash = hash_bytes(&items->config.hash_key, node_id);
    struct items_node *node = map_insert_new(&items->nodes, hash, sizeof(*node), node_id);
    if (node != NULL) {
        list_init(&node->items);
    }
    return node;
}

static void
node_drop_if_empty(struct items *items, struct items_node *node)
{
    if (list_empty(&node->items)) {
        map_remove(
            &items->nodes, hash_bytes(&items->config.hash_key, node->node_id), &node->node_id);
        node_free(items, node);
    }
}

static void
tell(const struct items *items, enum item_change change, const struct item *item)
{
    if (items->config.listener.changed != NULL) {
        items->config.listener.changed(items->config.listener.owner, change, item);
    }
}

/* A copy of all texts in one block, which becomes the item's. false: no memory, it is as it was. */
static bool
write_text(struct items *items, struct item *item, const struct catalog_item *from)
{
    const struct item_key *key = &from->key;
    /* One more byte: all may be empty, a block may not. */
    size_t size = 1 + key->name.size + key->namespace.size + key->protocol.size +
                  from->cluster_id.size + from->json.size;
    uint8_t *text = mem_take(items->config.mem, size);
    if (text == NULL) {
        return false;
    }
    struct packer packer = pack_into(text, size - 1);
    item->is = *from;
    item->is.key.node_id = item->node->node_id;
    item->is.key.name = pack_text(&packer, key->name);
    item->is.key.namespace = pack_text(&packer, key->namespace);
    item->is.key.protocol = pack_text(&packer, key->protocol);
    item->is.cluster_id = pack_text(&packer, from->cluster_id);
    item->is.json = pack_text(&packer, from->json);
    pack_done(&packer);
    mem_give(items->config.mem, item->text, item->text_size);
    item->text = text;
    item->text_size = size;
    return true;
}

/* false: no memory, nothing changed. */
static bool
link_item(struct items *items, struct item *item, int64_t end)
{
    if (!heap_set(&items->expiries, &item->expiry, end)) {
        return false;
    }
    if (!map_insert(&items->by_key, hash_item(items, &item->is.key), item)) {
        heap_remove(&items->expiries, &item->expiry);
        return false;
    }
    list_push(&items->kinds[item->is.key.kind], &item->in_kind);
    list_push(&item->node->items, &item->in_node);
    item->node->count++;
    items->counts[item->is.key.kind]++;
    return true;
}

static enum items_result
add_item(struct items *items, const struct catalog_item *from, int64_t end)
{
    struct items_node *node = find_node(items, from->key.node_id);
    if (items->by_key.count >= items->config.count_max ||
        (node != NULL && node->count >= items->config.node_count_max)) {
        return ITEMS_FULL;
    }
    node = node != NULL ? node : node_create(items, from->key.node_id);
    if (node == NULL) {
        return ITEMS_FULL;
    }
    struct item *item = mem_take(items->config.mem, sizeof(*item));
    if (item != NULL) {
        item->node = node;
        if (write_text(items, item, from) && link_item(items, item, end)) {
            tell(items, ITEM_COMES, item);
            return ITEMS_OK;
        }
        item_free(items, item);
    }
    node_drop_if_empty(items, node);
    return ITEMS_FULL;
}

static enum items_result
change_item(struct items *items, struct item *item, const struct catalog_item *from, int64_t end)
{
    enum item_change change = item_is_refresh(&item->is, from) ? ITEM_REFRESHED : ITEM_CHANGES;
    if (!write_text(items, item, from)) {
        return ITEMS_FULL;
    }
    heap_move(&items->expiries, &item->expiry, end);
    tell(items, change, item);
    return ITEMS_OK;
}

static bool
was_removed(const struct items *items, const struct catalog_item *item,
    const struct catalog_hearing *hearing)
{
    const struct tombstone *tombstone =
        items->tombstones == NULL
            ? NULL
            : tombstones_find(items->tombstones, hash_item(items, &item->key));
    return tombstone != NULL && item->advertised_at.ns <= tombstone->until.ns &&
           !hearing_voids(hearing, tombstone->until, item->advertised_at);
}

void
items_add_tombstone(struct items *items, const struct item_key *key, struct wall until)
{
    if (items->tombstones == NULL) {
        items->tombstones = mem_take(items->config.mem, sizeof(*items->tombstones));
    }
    if (items->tombstones != NULL) {
        tombstones_add(items->tombstones, hash_item(items, key), until);
    }
}

enum items_result
items_put(
    struct items *items, const struct catalog_item *from, const struct catalog_hearing *hearing)
{
    int64_t end;
    if (!hearing_find_end(hearing, from->advertised_at, from->ttl_ns, &end)) {
        return ITEMS_EXPIRED;
    }
    struct item *known = items_find(items, &from->key);
    if (known == NULL) {
        return was_removed(items, from, hearing) ? ITEMS_STALE : add_item(items, from, end);
    }
    if (!hearing_replaces(hearing, from->advertised_at, from->ttl_ns, known->is.advertised_at,
            known->is.ttl_ns)) {
        return ITEMS_STALE;
    }
    return change_item(items, known, from, end);
}

/* Its node goes with its last item. */
static void
drop_item(struct items *items, struct item *item)
{
    tell(items, ITEM_GOES, item);
    LIST_EACH (struct items_walk, walk, &items->walks, in_items) {
        walk->at = walk->at == &item->in_kind ? item->in_kind.next : walk->at;
    }
    const struct item_key *key = &item->is.key;
    void *removed = map_remove(&items->by_key, hash_item(items, key), key);
    CHECK(removed == item);
    heap_remove(&items->expiries, &item->expiry);
    list_remove(&item->in_kind);
    list_remove(&item->in_node);
    item->node->count--;
    items->counts[key->kind]--;
    node_drop_if_empty(items, item->node);
    item_free(items, item);
}

enum items_result
items_remove(struct items *items, const struct item_key *key)
{
    struct item *item = items_find(items, key);
    if (item == NULL) {
        return ITEMS_UNKNOWN;
    }
    drop_item(items, item);
    return ITEMS_OK;
}

bool
items_remove_node(struct items *items, struct span node_id)
{
    struct items_node *node = find_node(items, node_id);
    uint32_t count = node == NULL ? 0 : node->count;
    for (uint32_t i = 0; i < count; i++) {
        drop_item(items, LIST_FIRST(struct item, &node->items, in_node));
    }
    return count > 0;
}

void
items_prolong_services(
    struct items *items, struct span node_id, const struct catalog_hearing *hearing)
{
    struct items_node *node = find_node(items, node_id);
    if (node == NULL) {
        return;
    }
    LIST_EACH (struct item, item, &node->items, in_node) {
        if (item->is.key.kind == ITEM_SERVICE) {
            hearing_prolong(hearing, wall_after(item->is.advertised_at, item->is.ttl_ns),
                &items->expiries, &item->expiry);
        }
    }
}

void
items_expire(struct items *items, struct instant now)
{
    struct heap_node *due;
    while (hearing_is_over(due = heap_first(&items->expiries), now)) {
        drop_item(items, CONTAINER_OF(due, struct item, expiry));
    }
}

struct instant
items_deadline(const struct items *items)
{
    return hearing_deadline(&items->expiries);
}

struct item *
items_find(const struct items *items, const struct item_key *key)
{
    return map_find(&items->by_key, hash_item(items, key), key);
}

const struct item *
items_next(const struct items *items, enum item_kind kind, const struct item *item)
{
    return LIST_NEXT(const struct item, item, &items->kinds[kind], in_kind);
}

const struct item *
items_next_of_node(const struct items *items, struct span node_id, const struct item *item)
{
    const struct items_node *node = item != NULL ? item->node : find_node(items, node_id);
    return node == NULL ? NULL : LIST_NEXT(const struct item, item, &node->items, in_node);
}

uint32_t
items_count(const struct items *items, enum item_kind kind)
{
    return items->counts[kind];
}

void
items_walk_begin(struct items *items, struct items_walk *walk)
{
    CHECK(walk->at == NULL);
    walk->kind = ITEM_TOPIC;
    walk->at = items->kinds[ITEM_TOPIC].next;
    list_push(&items->walks, &walk->in_items);
}

const struct item *
items_walk_next(struct items *items, struct items_walk *walk)
{
    while (walk->at != NULL && walk->at == &items->kinds[walk->kind]) {
        if (walk->kind + 1 == ITEM_KIND_COUNT) {
            items_walk_end(walk);
        } else {
            walk->kind++;
            walk->at = items->kinds[walk->kind].next;
        }
    }
    if (walk->at == NULL) {
        return NULL;
    }
    const struct item *item = CONTAINER_OF(walk->at, const struct item, in_kind);
    walk->at = walk->at->next;
    return item;
}

void
items_walk_end(struct items_walk *walk)
{
    if (walk->at != NULL) {
        walk->at = NULL;
        list_remove(&walk->in_items);
    }
}
