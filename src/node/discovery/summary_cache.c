/* SPDX-License-Identifier: Apache-2.0 */
/* summary_cache.c - a summary is kept as it came, for its ttl from its arrival. */
#include "core/json/json_put.h"
#include "core/wire/message_fields.h"
#include "node/node_state.h"

/* The topic of a scope has the summaries of all namespaces. */
static const struct scope {
    const char *name;
    const char *topic;
} scopes[] = {
    { "region", SUMMARY_TOPIC ".region" },
    { "global", SUMMARY_TOPIC ".global" },
};

struct cached {
    struct summary summary; /* its texts stand behind the struct */
    const struct scope *scope;
    struct heap_node expiry;
    size_t size;
};

static bool
has_key(const void *item, const void *key)
{
    const struct cached *a = item;
    const struct cached *b = key;
    return a->scope == b->scope && summary_compare(&a->summary, &b->summary) == 0;
}

static uint64_t
hash_of(const struct node *node, const struct cached *cached)
{
    uint64_t hash = hash_bytes(&node->hash_key, cached->summary.service_id);
    return hash_fold(&node->hash_key, hash, cached->summary.cluster_id);
}

void
summary_cache_init(struct node *node)
{
    struct summary_cache *cache = &node->discovery.summary_cache;
    cache->config = &node->config.discovery.summary_cache;
    map_init(&cache->by_key, &node->mem, has_key);
    heap_init(&cache->expiries, &node->mem);
}

static void
forget(struct node *node, struct cached *cached)
{
    struct summary_cache *cache = &node->discovery.summary_cache;
    map_remove(&cache->by_key, hash_of(node, cached), cached);
    heap_remove(&cache->expiries, &cached->expiry);
    mem_give(&node->mem, cached, cached->size);
}

void
summary_cache_destroy(struct node *node)
{
    struct summary_cache *cache = &node->discovery.summary_cache;
    struct heap_node *first;
    while ((first = heap_first(&cache->expiries)) != NULL) {
        forget(node, CONTAINER_OF(first, struct cached, expiry));
    }
    map_destroy(&cache->by_key);
    heap_destroy(&cache->expiries);
}

static bool
follows(const struct node *node, const struct scope *scope)
{
    const struct summary_cache_config *config = node->discovery.summary_cache.config;
    return config->enabled && (config->scopes.count == 0 ||
                                  text_list_has(&config->scopes, span_from_text(scope->name)));
}

void
summary_cache_start(struct node *node)
{
    struct span topics[COUNT_OF(scopes)];
    struct text_list patterns = { .items = topics };
    for (size_t i = 0; i < COUNT_OF(scopes); i++) {
        if (follows(node, &scopes[i])) {
            topics[patterns.count++] = span_from_text(scopes[i].topic);
        }
    }
    if (patterns.count > 0 &&
        topics_advertise(node, member_unique(node->member, &node->arena), &patterns) != ITEMS_OK) {
        node->actions.lost++;
    }
}

/* false: the cache is full, or there is no memory. */
static bool
put(struct node *node, const struct cached *from, uint64_t ttl_ns)
{
    struct summary_cache *cache = &node->discovery.summary_cache;
    const struct summary *summary = &from->summary;
    uint64_t hash = hash_of(node, from);
    struct cached *known = map_find(&cache->by_key, hash, from);
    if (known != NULL) {
        forget(node, known);
    }
    size_t rest = summary->service_id.size + summary->cluster_id.size + summary->json.size;
    struct cached *cached =
        cache->by_key.count < SUMMARIES_MAX ? mem_take(&node->mem, sizeof(*cached) + rest) : NULL;
    if (cached == NULL) {
        return false;
    }
    struct packer packer = pack_into(cached + 1, rest);
    cached->summary.service_id = pack_text(&packer, summary->service_id);
    cached->summary.cluster_id = pack_text(&packer, summary->cluster_id);
    cached->summary.json = pack_text(&packer, summary->json);
    cached->scope = from->scope;
    cached->size = sizeof(*cached) + rest;
    struct instant end = instant_after(node->now.mono, ttl_ns);
    if (!heap_set(&cache->expiries, &cached->expiry, heap_time(end)) ||
        !map_insert(&cache->by_key, hash, cached)) {
        forget(node, cached);
        return false;
    }
    node->discovery.due = instant_earlier(node->discovery.due, end);
    return true;
}

/* false: refused. */
static bool
take_summary(struct node *node, const struct message_reader *reader, uint32_t object,
    const struct scope *scope, struct span cluster_id)
{
    struct cached cached = { .summary.json = json_raw(reader->doc, object), .scope = scope };
    struct summary *summary = &cached.summary;
    uint64_t ttl_ns = 0;
    const struct field fields[] = {
        { FIELD_NAME("service_id", &summary->service_id), FIELD_REQUIRED },
        { FIELD_NAME("source_cluster", &summary->cluster_id), FIELD_REQUIRED },
        { FIELD_TTL("ttl_seconds", &ttl_ns), FIELD_REQUIRED },
    };
    if (message_read(reader, object, "summaries", fields, COUNT_OF(fields)) != MESSAGE_OK ||
        summary->json.size > SUMMARY_SIZE_MAX || !span_equal(summary->cluster_id, cluster_id)) {
        return false;
    }
    return !summary_is_selected(
               &node->discovery.summary_cache.config->namespaces, summary->service_id) ||
           put(node, &cached, ttl_ns);
}

static void
take_message(
    struct node *node, struct span message, const struct scope *scope, struct span cluster_id)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, &node->arena, &fault };
    uint32_t summaries = 0;
    const struct field inner[] = {
        { FIELD_ARRAY("summaries", &summaries, SUMMARIES_MAX), FIELD_REQUIRED },
    };
    const struct field outer = { FIELD_GROUP("payload", inner), FIELD_REQUIRED };
    if (json_scan(message, NULL, 0, &node->tape, &doc, NULL) != JSON_OK ||
        message_read(&reader, 0, "message", &outer, 1) != MESSAGE_OK) {
        node->stats.discovery.summaries_refused++;
        return;
    }
    JSON_EACH_ITEM (&doc, summaries, item) {
        node->stats.discovery.summaries_refused +=
            !take_summary(node, &reader, item, scope, cluster_id);
    }
}

void
summary_cache_take(
    struct node *node, const struct pubsub_publish *published, struct span cluster_id)
{
    for (size_t i = 0; i < COUNT_OF(scopes); i++) {
        if (follows(node, &scopes[i]) && span_is(published->topic, scopes[i].topic)) {
            take_message(node, published->message, &scopes[i], cluster_id);
        }
    }
}

struct instant
summary_cache_expire(struct node *node)
{
    const struct heap *expiries = &node->discovery.summary_cache.expiries;
    struct heap_node *due;
    while ((due = heap_due(expiries, node->now.mono)) != NULL) {
        forget(node, CONTAINER_OF(due, struct cached, expiry));
    }
    return heap_deadline(expiries);
}

const struct summary *
summary_cache_next(const struct summary_cache *cache, struct span scope, size_t *cursor)
{
    const struct cached *cached;
    while ((cached = map_next(&cache->by_key, cursor)) != NULL) {
        if (span_is(scope, cached->scope->name)) {
            return &cached->summary;
        }
    }
    return NULL;
}

void
summary_cache_write_status(const struct node *node, struct json_writer *writer)
{
    const struct summary_cache *cache = &node->discovery.summary_cache;
    json_put_bool(writer, "enabled", cache->config->enabled);
    message_write_list(writer, "namespaces", &cache->config->namespaces);
    json_put_object(writer, "entry_counts");
    json_put_u64(writer, "summaries", cache->by_key.count);
    json_end_object(writer);
}
