/* SPDX-License-Identifier: Apache-2.0 */
/*
 * catalog.c - the cluster's advertisements: four indexes over entries.
 *
 * by_key finds an entry for an update or a removal, by_name the candidates of a call, by_id keeps
 * names and ids 1:1, nodes collects what one node advertises. One heap of deadlines
 * serves entries, another serves nodes.
 *
 * An entry holds an identity and facts, which others may hold as well. It never changes but for its times; an update
 * with other contents replaces it.
 */
#include "core/member/catalog/catalog.h"

#include "core/member/catalog/catalog_descriptor.h"

struct catalog_name {
    struct identity *identity; /* of one of them: all have this name and id */
    struct list entries;
};

struct catalog {
    struct catalog_config config;
    struct span namespace;
    struct map by_key;
    struct map by_name; /* struct catalog_name by name */
    struct map by_id;   /* the same things by function_id */
    struct map nodes;
    struct list entries; /* all, the newest first: no walk comes to what came after it began */
    struct list walks;
    struct facts_table facts;
    struct heap expiries;
    struct heap node_expiries;
    uint32_t described_count;
    uint64_t prunes[PRUNE_REASON_COUNT];
    uint32_t last_node_number;
};

static uint64_t
hash_key_of(const struct catalog *catalog, const struct function_key *key)
{
    /* Resources are a set in any order: their hashes are added, which does not depend on it, each once. */
    uint64_t resources = 0;
    for (uint32_t i = 0; i < key->resources.count; i++) {
        struct span resource = key->resources.items[i];
        const struct text_list before = { .items = key->resources.items, .count = i };
        bool again = text_list_has(&before, resource);
        resources += again ? 0 : hash_bytes(&catalog->config.hash_key, resource);
    }
    const struct hash_key *secret = &catalog->config.hash_key;
    /* Not the cluster, which is the same one for nearly all. */
    uint64_t hash = hash_fold(secret, resources, key->node_id);
    hash = hash_fold(secret, hash, key->identity.name);
    return hash_fold(
        secret, hash, span_from(&key->identity.version, sizeof(key->identity.version)));
}

static bool
entry_same(const void *item, const void *key)
{
    const struct function_endpoint endpoint = catalog_endpoint(item);
    return function_key_equal(&endpoint.key, key);
}

static bool
name_same(const void *item, const void *key)
{
    const struct catalog_name *name = item;
    return span_equal(identity_name(name->identity), *(const struct span *)key);
}

static bool
id_same(const void *item, const void *key)
{
    const struct catalog_name *name = item;
    return span_equal(identity_view(name->identity).function_id, *(const struct span *)key);
}

static uint64_t
hash_text(const struct catalog *catalog, struct span text)
{
    return hash_bytes(&catalog->config.hash_key, text);
}

static void
entry_free(struct catalog *catalog, struct catalog_entry *entry)
{
    identity_release(entry->identity);
    if (entry->facts != NULL) {
        facts_release(&catalog->facts, entry->facts);
    }
    mem_give(catalog->config.mem, entry, sizeof(*entry));
}

static struct catalog_entry *
entry_create(struct catalog *catalog, const struct function_endpoint *from,
    struct catalog_node *node, struct instant now)
{
    struct catalog_entry *entry = mem_take(catalog->config.mem, sizeof(*entry));
    if (entry == NULL) {
        return NULL;
    }
    entry->identity = identity_hold(catalog->config.mem, &from->key.identity);
    entry->facts = facts_hold(&catalog->facts, from);
    if (entry->identity == NULL || entry->facts == NULL) {
        entry_free(catalog, entry);
        return NULL;
    }
    entry->node = node;
    entry->advertised_at = from->advertised_at;
    entry->ttl_ns = from->ttl_ns;
    entry->learnt_at = now;
    list_init(&entry->in_name);
    list_init(&entry->in_node);
    list_init(&entry->in_catalog);
    return entry;
}

struct catalog *
catalog_create(const struct catalog_config *config)
{
    CHECK(config->function_count_max > 0);
    struct catalog *catalog = mem_take(config->mem, sizeof(*catalog));
    if (catalog == NULL) {
        return NULL;
    }
    catalog->config = *config;
    map_init(&catalog->by_key, config->mem, entry_same);
    map_init(&catalog->by_name, config->mem, name_same);
    map_init(&catalog->by_id, config->mem, id_same);
    map_init_by_text(
        &catalog->nodes, config->mem, offsetof(struct catalog_node, descriptor.key.node_id));
    list_init(&catalog->entries);
    list_init(&catalog->walks);
    facts_table_init(&catalog->facts, config->mem, config->hash_key);
    heap_init(&catalog->expiries, config->mem);
    heap_init(&catalog->node_expiries, config->mem);
    return catalog;
}

void
catalog_set_namespace(struct catalog *catalog, struct span namespace)
{
    catalog->namespace = namespace;
}

struct span
catalog_namespace(const struct catalog *catalog)
{
    return catalog->namespace;
}

static void
node_free(struct catalog *catalog, struct catalog_node *node)
{
    mem_give(catalog->config.mem, node->text, node->text_size);
    mem_give(catalog->config.mem, node, sizeof(*node) + node->descriptor.key.node_id.size);
}

static void
name_free(struct catalog *catalog, struct catalog_name *name)
{
    identity_release(name->identity);
    mem_give(catalog->config.mem, name, sizeof(*name));
}

void
catalog_free(struct catalog *catalog)
{
    if (catalog == NULL) {
        return;
    }
    CHECK(list_empty(&catalog->walks));
    struct mem *mem = catalog->config.mem;
    size_t cursor = 0;
    for (struct catalog_entry *entry; (entry = map_next(&catalog->by_key, &cursor)) != NULL;) {
        entry_free(catalog, entry);
    }
    cursor = 0;
    for (struct catalog_name *name; (name = map_next(&catalog->by_name, &cursor)) != NULL;) {
        name_free(catalog, name);
    }
    cursor = 0;
    for (struct catalog_node *node; (node = map_next(&catalog->nodes, &cursor)) != NULL;) {
        node_free(catalog, node);
    }
    heap_destroy(&catalog->expiries);
    heap_destroy(&catalog->node_expiries);
    map_destroy(&catalog->by_key);
    map_destroy(&catalog->by_name);
    map_destroy(&catalog->by_id);
    map_destroy(&catalog->nodes);
    facts_table_destroy(&catalog->facts);
    mem_give(mem, catalog, sizeof(*catalog));
}

/* Names: one per function name, alive while it has entries. */

static struct catalog_name *
find_name(const struct catalog *catalog, struct span name)
{
    return map_find(&catalog->by_name, hash_text(catalog, name), &name);
}

/* `by_name` is who has the name, or NULL. */
static bool
binding_conflicts(const struct catalog *catalog, const struct catalog_name *by_name,
    const struct function_identity *identity)
{
    if (by_name != NULL) {
        return !span_equal(identity_view(by_name->identity).function_id, identity->function_id);
    }
    return map_find(&catalog->by_id, hash_text(catalog, identity->function_id),
               &identity->function_id) != NULL;
}

static struct catalog_name *
name_create(struct catalog *catalog, struct identity *of)
{
    struct mem *mem = catalog->config.mem;
    struct catalog_name *name = mem_take(mem, sizeof(*name));
    if (name == NULL) {
        return NULL;
    }
    const struct function_identity identity = identity_view(of);
    list_init(&name->entries);
    name->identity = identity_hold(mem, &identity);
    CHECK(name->identity == of); /* it is in this account */
    uint64_t name_hash = hash_text(catalog, identity.name);
    if (!map_insert(&catalog->by_name, name_hash, name)) {
        name_free(catalog, name);
        return NULL;
    }
    if (!map_insert(&catalog->by_id, hash_text(catalog, identity.function_id), name)) {
        map_remove(&catalog->by_name, name_hash, &identity.name);
        name_free(catalog, name);
        return NULL;
    }
    return name;
}

static void
name_drop_if_empty(struct catalog *catalog, struct catalog_name *name)
{
    if (!list_empty(&name->entries)) {
        return;
    }
    const struct function_identity identity = identity_view(name->identity);
    map_remove(&catalog->by_name, hash_text(catalog, identity.name), &identity.name);
    map_remove(&catalog->by_id, hash_text(catalog, identity.function_id), &identity.function_id);
    name_free(catalog, name);
}

/* Nodes: alive while they have a descriptor, functions or a tombstone. */

static struct catalog_node *
find_node(const struct catalog *catalog, struct span node_id)
{
    return map_find(&catalog->nodes, hash_text(catalog, node_id), &node_id);
}

/* It is not known. */
static struct catalog_node *
node_create(struct catalog *catalog, struct span node_id)
{
    if (catalog->nodes.count >= catalog->config.node_count_max) {
        return NULL;
    }
    struct catalog_node *node =
        map_insert_new(&catalog->nodes, hash_text(catalog, node_id), sizeof(*node), node_id);
    if (node != NULL) {
        node->number = catalog->last_node_number = catalog->last_node_number % UINT32_MAX + 1;
        list_init(&node->functions);
    }
    return node;
}

static void
node_drop_if_unused(struct catalog *catalog, struct catalog_node *node)
{
    if (node->described || node->dead || !list_empty(&node->functions)) {
        return;
    }
    struct span node_id = node->descriptor.key.node_id;
    heap_remove(&catalog->node_expiries, &node->expiry);
    map_remove(&catalog->nodes, hash_text(catalog, node_id), &node_id);
    node_free(catalog, node);
}

/* Whether an entry is from a process that has ended. The process that has its URL now may be the one that repeats it. */
static bool
is_from_ended_instance(const struct catalog *catalog, const struct catalog_node *node,
    struct wall advertised_at, const struct catalog_hearing *hearing)
{
    return node->ended_instance != 0 && advertised_at.ns <= node->ended_newest.ns &&
           !hearing_voids(hearing, node->ended_newest, advertised_at) &&
           !(hearing->first_hand &&
               hash_text(catalog, hearing->instance_id) == node->ended_instance);
}

/* Both descriptor and function entries count as signs of life of a node. */
static bool
raises_the_dead(const struct catalog *catalog, const struct catalog_node *node,
    struct wall advertised_at, const struct catalog_hearing *hearing)
{
    return node != NULL && ((node->dead && advertised_at.ns <= node->newest.ns &&
                                !hearing_voids(hearing, node->newest, advertised_at)) ||
                               is_from_ended_instance(catalog, node, advertised_at, hearing));
}

static void
note_instance(
    const struct catalog *catalog, struct catalog_node *node, const struct catalog_hearing *hearing)
{
    if (node == NULL || !hearing->first_hand || hearing->instance_id.size == 0) {
        return;
    }
    node->instance = hash_text(catalog, hearing->instance_id);
    if (node->instance == node->ended_instance) {
        /* It was only out of reach. */
        node->ended_instance = 0;
    }
}

static void
node_seen(
    struct catalog_node *node, struct wall advertised_at, const struct catalog_hearing *hearing)
{
    if (advertised_at.ns > node->newest.ns || hearing_voids(hearing, node->newest, advertised_at)) {
        node->newest = advertised_at;
        node->dead = false;
    }
    if (hearing_voids(hearing, node->ended_newest, advertised_at)) {
        node->ended_instance = 0;
    }
}

/* Nobody who repeats what it had said brings it back. */
static void
node_bury(struct catalog *catalog, struct catalog_node *node, struct instant now)
{
    if (node->instance != 0) {
        node->ended_instance = node->instance;
        node->ended_newest = node->newest;
        node->instance = 0;
    }
    /* Without memory for the tombstone's timer there is no tombstone: an entry may come back once. */
    node->dead = heap_set(&catalog->node_expiries, &node->expiry,
        heap_time(instant_after(now, CATALOG_TOMBSTONE_NS)));
    node_drop_if_unused(catalog, node);
}

/* Entries. */

/* What is put, and what is known of it. */
struct putting {
    const struct function_endpoint *endpoint;
    uint64_t hash;             /* of its key */
    struct catalog_node *node; /* NULL: not known, like its name */
    struct catalog_name *name;
    const struct catalog_hearing *hearing;
    int64_t end; /* of its life */
};

static void
tell(struct catalog *catalog, struct catalog_change change)
{
    if (catalog->config.listener.changed != NULL) {
        catalog->config.listener.changed(catalog->config.listener.owner, &change);
    }
}

/* Who would come to the entry next comes to `next`. */
static void
turn_walks(struct catalog *catalog, const struct catalog_entry *entry, struct list *next)
{
    LIST_EACH (struct catalog_walk, walk, &catalog->walks, in_catalog) {
        walk->at = walk->at == &entry->in_catalog ? next : walk->at;
    }
}

/* Its name and node stay, even if they are empty now. */
static void
unlink_lists(struct catalog *catalog, struct catalog_entry *entry)
{
    list_remove(&entry->in_name);
    list_remove(&entry->in_node);
    turn_walks(catalog, entry, entry->in_catalog.next);
    list_remove(&entry->in_catalog);
}

/* `next`: before which one it comes in the catalog's list. */
static void
link_lists(struct catalog_entry *entry, struct catalog_name *name, struct list *next)
{
    list_push(&name->entries, &entry->in_name);
    list_push(&entry->node->functions, &entry->in_node);
    list_push(next, &entry->in_catalog);
}

static void
drop_entry(struct catalog *catalog, struct catalog_entry *entry, enum prune_reason reason)
{
    struct catalog_name *name = find_name(catalog, identity_name(entry->identity));
    CHECK(name != NULL);
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    void *removed =
        map_remove(&catalog->by_key, hash_key_of(catalog, &endpoint.key), &endpoint.key);
    CHECK(removed == entry);
    heap_remove(&catalog->expiries, &entry->expiry);
    unlink_lists(catalog, entry);
    catalog->prunes[reason]++;
    tell(catalog,
        (struct catalog_change){ .kind = CATALOG_REMOVED, .entry = entry, .reason = reason });
    name_drop_if_empty(catalog, name);
    entry_free(catalog, entry);
}

static bool
link_entry(struct catalog *catalog, struct catalog_entry *entry, struct catalog_name *name,
    const struct putting *putting)
{
    if (!heap_set(&catalog->expiries, &entry->expiry, putting->end)) {
        return false;
    }
    if (!map_insert(&catalog->by_key, putting->hash, entry)) {
        heap_remove(&catalog->expiries, &entry->expiry);
        return false;
    }
    link_lists(entry, name, catalog->entries.next);
    return true;
}

static bool
same_contents(const struct function_endpoint *a, const struct function_endpoint *b)
{
    return text_list_same(&a->tags, &b->tags) && span_equal(a->scope, b->scope) &&
           span_equal(a->rpc_summary, b->rpc_summary) && span_equal(a->rpc_spec, b->rpc_spec) &&
           span_equal(a->spec_digest, b->spec_digest);
}

/* By one of the same key, in its place, so that no walk misses it: only the entry itself takes memory. */
static enum catalog_result
replace_entry(struct catalog *catalog, struct catalog_entry *old, const struct putting *putting)
{
    const struct function_endpoint *endpoint = putting->endpoint;
    struct catalog_entry *entry = entry_create(catalog, endpoint, old->node, putting->hearing->at);
    if (entry == NULL) {
        return CATALOG_FULL;
    }
    entry->learnt_at = old->learnt_at;
    entry->context = old->context;
    void *replaced = map_replace(&catalog->by_key, putting->hash, &endpoint->key, entry);
    CHECK(replaced == old);
    heap_remove(&catalog->expiries, &old->expiry);
    heap_move(&catalog->expiries, &entry->expiry, putting->end);
    struct list *next = old->in_catalog.next;
    turn_walks(catalog, old, &entry->in_catalog);
    unlink_lists(catalog, old);
    link_lists(entry, putting->name, next);
    node_seen(entry->node, endpoint->advertised_at, putting->hearing);
    tell(catalog, (struct catalog_change){ .kind = CATALOG_CHANGED, .entry = entry, .old = old });
    entry_free(catalog, old);
    return CATALOG_OK;
}

static enum catalog_result
update_entry(struct catalog *catalog, struct catalog_entry *entry, const struct putting *putting)
{
    const struct function_endpoint *endpoint = putting->endpoint;
    if (!hearing_replaces(putting->hearing, endpoint->advertised_at, endpoint->ttl_ns,
            entry->advertised_at, entry->ttl_ns)) {
        return CATALOG_STALE;
    }
    const struct function_endpoint known = catalog_endpoint(entry);
    struct function_endpoint next = *endpoint;
    if (next.rpc_spec.size == 0 && next.spec_digest.size > 0 &&
        span_equal(next.spec_digest, known.spec_digest)) {
        next.rpc_spec = known.rpc_spec; /* learnt from it otherwise, and still right */
    }
    if (!same_contents(&known, &next)) {
        struct putting replacing = *putting;
        replacing.endpoint = &next;
        return replace_entry(catalog, entry, &replacing);
    }
    entry->advertised_at = endpoint->advertised_at;
    entry->ttl_ns = endpoint->ttl_ns;
    heap_move(&catalog->expiries, &entry->expiry, putting->end);
    node_seen(entry->node, endpoint->advertised_at, putting->hearing);
    return CATALOG_REFRESHED;
}

static enum catalog_result
add_entry(struct catalog *catalog, const struct putting *putting)
{
    if (catalog->by_key.count >= catalog->config.function_count_max) {
        return CATALOG_FULL;
    }
    const struct function_endpoint *endpoint = putting->endpoint;
    struct catalog_node *node =
        putting->node != NULL ? putting->node : node_create(catalog, endpoint->key.node_id);
    struct catalog_entry *entry =
        node == NULL ? NULL : entry_create(catalog, endpoint, node, putting->hearing->at);
    struct catalog_name *name = putting->name;
    if (name == NULL && entry != NULL) {
        name = name_create(catalog, entry->identity);
    }
    bool linked = entry != NULL && name != NULL && link_entry(catalog, entry, name, putting);
    if (linked) {
        node_seen(node, endpoint->advertised_at, putting->hearing);
        tell(catalog, (struct catalog_change){ .kind = CATALOG_ADDED, .entry = entry });
        return CATALOG_OK;
    }
    if (name != NULL) {
        name_drop_if_empty(catalog, name);
    }
    if (node != NULL) {
        node_drop_if_unused(catalog, node);
    }
    if (entry != NULL) {
        entry_free(catalog, entry);
    }
    return CATALOG_FULL;
}

void
catalog_prefetch(const struct catalog *catalog, const struct function_key *key)
{
    map_prefetch(&catalog->by_key, hash_key_of(catalog, key));
    map_prefetch(&catalog->by_name, hash_text(catalog, key->identity.name));
    map_prefetch(&catalog->by_id, hash_text(catalog, key->identity.function_id));
}

enum catalog_result
catalog_put(struct catalog *catalog, const struct function_endpoint *endpoint,
    const struct catalog_hearing *hearing)
{
    const struct function_key *key = &endpoint->key;
    int64_t end;
    if (!hearing_find_end(hearing, endpoint->advertised_at, endpoint->ttl_ns, &end)) {
        return CATALOG_EXPIRED;
    }
    const struct putting putting = {
        .endpoint = endpoint,
        .hash = hash_key_of(catalog, key),
        .node = find_node(catalog, key->node_id),
        .name = find_name(catalog, key->identity.name),
        .hearing = hearing,
        .end = end,
    };
    if (raises_the_dead(catalog, putting.node, endpoint->advertised_at, hearing)) {
        return CATALOG_STALE;
    }
    if (binding_conflicts(catalog, putting.name, &key->identity)) {
        return CATALOG_ID_CONFLICT;
    }
    struct catalog_entry *known = map_find(&catalog->by_key, putting.hash, key);
    return known != NULL ? update_entry(catalog, known, &putting) : add_entry(catalog, &putting);
}

enum catalog_result
catalog_learn_spec(struct catalog *catalog, const struct function_key *key, struct span rpc_spec)
{
    uint64_t hash = hash_key_of(catalog, key);
    struct catalog_entry *entry = map_find(&catalog->by_key, hash, key);
    if (entry == NULL) {
        return CATALOG_UNKNOWN;
    }
    struct function_endpoint endpoint = catalog_endpoint(entry);
    endpoint.rpc_spec = rpc_spec;
    const struct catalog_hearing hearing = { .at = entry->learnt_at,
        .clock = entry->advertised_at };
    const struct putting putting = {
        .endpoint = &endpoint,
        .hash = hash,
        .node = entry->node,
        .name = find_name(catalog, endpoint.key.identity.name),
        .hearing = &hearing,
        .end = entry->expiry.at,
    };
    return replace_entry(catalog, entry, &putting);
}

enum catalog_result
catalog_remove(struct catalog *catalog, const struct function_key *key, enum prune_reason reason)
{
    struct catalog_entry *entry = map_find(&catalog->by_key, hash_key_of(catalog, key), key);
    if (entry == NULL) {
        return CATALOG_UNKNOWN;
    }
    struct catalog_node *node = entry->node;
    if (entry->advertised_at.ns > node->withdrawn.ns) {
        node->withdrawn = entry->advertised_at;
    }
    drop_entry(catalog, entry, reason);
    node_drop_if_unused(catalog, node);
    return CATALOG_OK;
}

/* What else a node advertises. */

void
catalog_prolong(struct catalog *catalog, struct span node_id, const struct catalog_hearing *hearing)
{
    struct catalog_node *node = find_node(catalog, node_id);
    if (node == NULL) {
        return;
    }
    if (node->described) {
        hearing_prolong(hearing,
            wall_after(node->descriptor.advertised_at, node->descriptor.ttl_ns),
            &catalog->node_expiries, &node->expiry);
    }
    LIST_EACH (struct catalog_entry, entry, &node->functions, in_node) {
        hearing_prolong(hearing, wall_after(entry->advertised_at, entry->ttl_ns),
            &catalog->expiries, &entry->expiry);
    }
}

bool
catalog_is_dead(const struct catalog *catalog, struct span node_id, struct wall advertised_at,
    const struct catalog_hearing *hearing)
{
    return raises_the_dead(catalog, find_node(catalog, node_id), advertised_at, hearing);
}

/* Node descriptors. */

static void
tell_node(const struct catalog *catalog, const struct catalog_node *node, bool goes)
{
    const struct catalog_listener *listener = &catalog->config.listener;
    if (listener->node_changed != NULL && node->described) {
        listener->node_changed(listener->owner, &node->descriptor, goes);
    }
}

static bool
describe(struct catalog *catalog, struct catalog_node *node, const struct node_descriptor *from)
{
    /* One more byte: a descriptor may be empty, a block may not. */
    size_t size = catalog_descriptor_size(from) + 1;
    uint8_t *text = mem_take(catalog->config.mem, size);
    if (text == NULL) {
        return false;
    }
    mem_give(catalog->config.mem, node->text, node->text_size);
    node->text = text;
    node->text_size = size;
    catalog_descriptor_pack(node, from);
    catalog->described_count += !node->described;
    node->described = true;
    tell_node(catalog, node, false);
    return true;
}

static void
undescribe(struct catalog *catalog, struct catalog_node *node)
{
    struct span node_id = node->descriptor.key.node_id;
    tell_node(catalog, node, true);
    mem_give(catalog->config.mem, node->text, node->text_size);
    node->text = NULL;
    node->text_size = 0;
    node->descriptor = (struct node_descriptor){ .key.node_id = node_id };
    catalog->described_count -= node->described;
    node->described = false;
}

static enum catalog_result
add_node(struct catalog *catalog, struct catalog_node *node, const struct node_descriptor *from,
    int64_t end)
{
    bool was_described = node->described;
    bool same = was_described && catalog_descriptor_same(&node->descriptor, from);
    if (!same && !describe(catalog, node, from)) {
        return CATALOG_FULL;
    }
    if (!heap_set(&catalog->node_expiries, &node->expiry, end)) {
        /* In no heap was only a node without a descriptor, and so it is again. */
        undescribe(catalog, node);
        return CATALOG_FULL;
    }
    node->descriptor.advertised_at = from->advertised_at;
    node->descriptor.ttl_ns = from->ttl_ns;
    return same ? CATALOG_REFRESHED : CATALOG_OK;
}

enum catalog_result
catalog_put_node(struct catalog *catalog, const struct node_descriptor *descriptor,
    const struct catalog_hearing *hearing)
{
    struct catalog_node *node = find_node(catalog, descriptor->key.node_id);
    int64_t end;
    if (!hearing_find_end(hearing, descriptor->advertised_at, descriptor->ttl_ns, &end)) {
        return CATALOG_EXPIRED;
    }
    note_instance(catalog, node, hearing);
    if (raises_the_dead(catalog, node, descriptor->advertised_at, hearing)) {
        return CATALOG_STALE;
    }
    if (node != NULL && node->described &&
        !hearing_replaces(hearing, descriptor->advertised_at, descriptor->ttl_ns,
            node->descriptor.advertised_at, node->descriptor.ttl_ns)) {
        return CATALOG_STALE;
    }
    node = node != NULL ? node : node_create(catalog, descriptor->key.node_id);
    if (node == NULL) {
        return CATALOG_FULL;
    }
    enum catalog_result result = add_node(catalog, node, descriptor, end);
    if (result != CATALOG_FULL) {
        note_instance(catalog, node, hearing);
        node_seen(node, descriptor->advertised_at, hearing);
    }
    node_drop_if_unused(catalog, node);
    return result;
}

enum catalog_result
catalog_remove_node(
    struct catalog *catalog, struct span node_id, enum prune_reason reason, struct instant now)
{
    struct catalog_node *node = find_node(catalog, node_id);
    if (node == NULL || (!node->described && list_empty(&node->functions))) {
        return CATALOG_UNKNOWN;
    }
    LIST_EACH (struct catalog_entry, entry, &node->functions, in_node) {
        drop_entry(catalog, entry, reason);
    }
    undescribe(catalog, node);
    node_bury(catalog, node, now);
    return CATALOG_OK;
}

/* Time. */

void
catalog_expire(struct catalog *catalog, struct instant now)
{
    struct heap_node *due;
    while (hearing_is_over(due = heap_first(&catalog->expiries), now)) {
        struct catalog_entry *entry = CONTAINER_OF(due, struct catalog_entry, expiry);
        struct catalog_node *node = entry->node;
        drop_entry(catalog, entry, PRUNE_TTL_EXPIRED);
        if (!node->described && list_empty(&node->functions)) {
            node_bury(catalog, node, now);
        }
    }
    while (hearing_is_over(due = heap_first(&catalog->node_expiries), now)) {
        struct catalog_node *node = CONTAINER_OF(due, struct catalog_node, expiry);
        bool was_described = node->described;
        heap_remove(&catalog->node_expiries, due);
        undescribe(catalog, node);
        node->dead = false;
        if (was_described && list_empty(&node->functions)) {
            node_bury(catalog, node, now);
        } else {
            node_drop_if_unused(catalog, node);
        }
    }
}

struct instant
catalog_deadline(const struct catalog *catalog)
{
    return instant_earlier(
        hearing_deadline(&catalog->expiries), hearing_deadline(&catalog->node_expiries));
}

/* Reading. */

const struct catalog_entry *
catalog_find(const struct catalog *catalog, const struct function_key *key)
{
    return map_find(&catalog->by_key, hash_key_of(catalog, key), key);
}

enum catalog_result
catalog_set_context(struct catalog *catalog, const struct function_key *key, void *context)
{
    struct catalog_entry *entry = map_find(&catalog->by_key, hash_key_of(catalog, key), key);
    if (entry == NULL) {
        return CATALOG_UNKNOWN;
    }
    entry->context = context;
    return CATALOG_OK;
}

const struct catalog_node *
catalog_find_node(const struct catalog *catalog, struct span node_id)
{
    return find_node(catalog, node_id);
}

const struct catalog_entry *
catalog_next(const struct catalog *catalog, size_t *cursor)
{
    return map_next(&catalog->by_key, cursor);
}

const struct catalog_entry *
catalog_scan(const struct catalog *catalog, uint64_t *cursor)
{
    return map_scan(&catalog->by_key, cursor);
}

void
catalog_walk_begin(struct catalog *catalog, struct catalog_walk *walk)
{
    CHECK(walk->at == NULL);
    walk->at = catalog->entries.next;
    list_push(&catalog->walks, &walk->in_catalog);
}

const struct catalog_entry *
catalog_walk_next(struct catalog *catalog, struct catalog_walk *walk)
{
    struct list *at = walk->at;
    if (at == NULL || at == &catalog->entries) {
        catalog_walk_end(walk);
        return NULL;
    }
    walk->at = at->next;
    return CONTAINER_OF(at, const struct catalog_entry, in_catalog);
}

void
catalog_walk_end(struct catalog_walk *walk)
{
    if (walk->at != NULL) {
        walk->at = NULL;
        list_remove(&walk->in_catalog);
    }
}

const struct catalog_node *
catalog_next_node(const struct catalog *catalog, size_t *cursor)
{
    const struct catalog_node *node;
    do {
        node = map_next(&catalog->nodes, cursor);
    } while (node != NULL && !node->described);
    return node;
}

const struct list *
catalog_named(const struct catalog *catalog, struct span name)
{
    const struct catalog_name *known = find_name(catalog, name);
    return known == NULL ? NULL : &known->entries;
}

uint32_t
catalog_count(const struct catalog *catalog)
{
    return (uint32_t)catalog->by_key.count;
}

uint32_t
catalog_node_count(const struct catalog *catalog)
{
    return catalog->described_count;
}

const uint64_t *
catalog_prunes(const struct catalog *catalog)
{
    return catalog->prunes;
}
