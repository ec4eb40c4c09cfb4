/* SPDX-License-Identifier: Apache-2.0 */
/* watch.c - each change is kept as its JSON, and a run of changes becomes one delta. */
#include "core/json/json_put.h"
#include "core/wire/delta.h"
#include "core/wire/message_fields.h"
#include "node/node_state.h"

/* Changes in one message. */
#define BATCH_COUNT_MAX 100u

/* The lists of a delta: those of enum item_kind, and these. */
enum {
    LIST_FUNCTIONS = ITEM_KIND_COUNT,
    LIST_NODES,
    LIST_COUNT,
};

static const struct {
    const char *key;
    const char *count_key;
} lists[LIST_COUNT][2] = {
    [ITEM_TOPIC] = { { "topics", "topics_added" }, { "topic_removals", "topics_removed" } },
    [ITEM_QUEUE] = { { "queues", "queues_added" }, { "queue_removals", "queues_removed" } },
    [ITEM_SERVICE] = { { "services", "services_added" },
        { "service_removals", "services_removed" } },
    [ITEM_CACHE] = { { "caches", "caches_added" }, { "cache_removals", "caches_removed" } },
    [ITEM_CACHE_PROFILE] = { { "cache_profiles", "cache_profiles_added" },
        { "cache_profile_removals", "cache_profiles_removed" } },
    [LIST_FUNCTIONS] = { { "functions", "functions_added" },
        { "function_removals", "functions_removed" } },
    [LIST_NODES] = { { "nodes", "nodes_added" }, { "node_removals", "nodes_removed" } },
};

struct change {
    struct list link;
    uint32_t list;
    bool removes;
    bool hidden;           /* by policy: it is not published on WATCH_TOPIC itself */
    struct span namespace; /* the texts stand behind the struct */
    struct span node_id;   /* of a node, a function or a service; else empty */
    struct span json;
    size_t size;
};

/* Recording. */

static struct span
topic_of(struct node *node, struct span namespace)
{
    return ARENA_JOIN(&node->arena, SPAN(WATCH_TOPIC "."), namespace);
}

static bool
is_watched(struct node *node, struct span topic)
{
    return subscriptions_match(&node->topics.local, topic) != NULL;
}

/* A subscriber has no identity, so it sees what a client without a tenant of its own sees. */
static bool
is_hidden(const struct node *node, struct span name)
{
    const struct namespace_viewer viewer =
        namespaces_viewer(&node->namespaces, node->config.member.cluster_id, SPAN_NONE);
    return !namespaces_decide(&node->namespaces, name, &viewer).allowed;
}

/* Where clients name their own tenant, catalog_watch gives them the topic of a namespace that others do not see. */
static bool
is_wanted(struct node *node, const struct change *change)
{
    const struct namespace_tenants *tenants = &node->namespaces.tenants;
    if (change->hidden && !(tenants->enabled && tenants->by_request)) {
        return false;
    }
    return is_watched(node, SPAN(WATCH_TOPIC)) ||
           is_watched(node, topic_of(node, change->namespace));
}

/* Not node->out: a command may change the catalog while it composes. */
static struct json_writer
begin_record(struct node *node, struct buf *json)
{
    buf_init(json, &node->mem, MESSAGE_SIZE_MAX / BATCH_COUNT_MAX);
    return json_write_into(json);
}

static void
end_record(struct node *node, const struct change *change, struct buf *json)
{
    struct watch *watch = &node->discovery.watch;
    size_t size = sizeof(*change) + change->namespace.size + change->node_id.size + json->size;
    bool fits = !json->overflowed && watch->size + size <= WATCH_SIZE_MAX;
    struct change *kept = fits ? mem_take(&node->mem, size) : NULL;
    if (kept == NULL) {
        node->stats.discovery.changes_dropped++;
    } else {
        struct packer packer = pack_into(kept + 1, size - sizeof(*kept));
        *kept = *change;
        kept->namespace = pack_text(&packer, change->namespace);
        kept->node_id = pack_text(&packer, change->node_id);
        kept->json = pack_text(&packer, buf_span(json));
        kept->size = size;
        list_push(&watch->changes, &kept->link);
        watch->size += size;
        node->discovery.due = node->now.mono;
    }
    buf_destroy(json);
}

void
watch_note_function(void *owner, const struct catalog_change *change)
{
    struct node *node = owner;
    if (node->topics.local.count == 0) {
        return;
    }
    const struct function_endpoint endpoint = catalog_endpoint(change->entry);
    const struct change noted = {
        .list = LIST_FUNCTIONS,
        .removes = change->kind == CATALOG_REMOVED,
        .hidden = is_hidden(node, endpoint.key.identity.name),
        .namespace = summary_namespace(endpoint.key.identity.name),
        .node_id = endpoint.key.node_id,
    };
    if (!is_wanted(node, &noted)) {
        return;
    }
    struct buf json;
    struct json_writer writer = begin_record(node, &json);
    if (noted.removes) {
        function_key_encode(&writer, &endpoint.key);
    } else {
        function_endpoint_encode(&writer, &endpoint);
    }
    end_record(node, &noted, &json);
}

/* What has no namespace is filed under its cluster, as in the reference. */
void
watch_note_node(void *owner, const struct node_descriptor *descriptor, bool goes)
{
    struct node *node = owner;
    const struct change noted = {
        .list = LIST_NODES,
        .removes = goes,
        .namespace = descriptor->key.cluster_id,
        .node_id = descriptor->key.node_id,
    };
    if (node->topics.local.count == 0 || !is_wanted(node, &noted)) {
        return;
    }
    struct buf json;
    struct json_writer writer = begin_record(node, &json);
    if (goes) {
        node_key_encode(&writer, &descriptor->key);
    } else {
        node_descriptor_encode(&writer, descriptor);
    }
    end_record(node, &noted, &json);
}

void
watch_note_item(struct node *node, enum item_change change, const struct item *item)
{
    const struct item_key *key = &item->is.key;
    struct change noted = {
        .list = key->kind,
        .removes = change == ITEM_GOES,
        .namespace = item->is.cluster_id,
        .node_id = key->kind == ITEM_SERVICE ? key->node_id : SPAN_NONE,
    };
    struct text_list names;
    if (node->topics.local.count == 0 || change == ITEM_REFRESHED) {
        return;
    }
    if (!discovery_names_of(node, &item->is, &names)) {
        node->stats.discovery.changes_dropped++;
        return;
    }
    if (names.count > 0) {
        noted.namespace = key->kind == ITEM_QUEUE ? summary_namespace(key->name) : names.items[0];
    }
    for (uint32_t i = 0; i < names.count; i++) {
        noted.hidden |= is_hidden(node, names.items[i]);
    }
    if (!is_wanted(node, &noted)) {
        return;
    }
    struct buf json;
    struct json_writer writer = begin_record(node, &json);
    if (noted.removes) {
        item_key_encode(&writer, key, item->is.cluster_id);
    } else {
        json_write_raw(&writer, item->is.json);
    }
    end_record(node, &noted, &json);
}

/* Publishing. */

struct batch {
    struct change *changes[BATCH_COUNT_MAX];
    uint32_t count;
};

/* Whether this is the first addition of a node that the batch does not describe. */
static bool
needs_node(const struct batch *batch, uint32_t index)
{
    const struct change *change = batch->changes[index];
    bool needs = !change->removes && change->node_id.size > 0;
    for (uint32_t i = 0; needs && i < batch->count; i++) {
        const struct change *other = batch->changes[i];
        bool covers = !other->removes && (i < index || other->list == LIST_NODES);
        needs = !covers || !span_equal(other->node_id, change->node_id);
    }
    return needs;
}

/* A new function or service comes with its node, as in the reference: the watcher of a namespace sees nodes no other way. */
static uint32_t
write_providers(const struct node *node, struct json_writer *writer, const struct batch *batch)
{
    const struct catalog *catalog = member_catalog(node->member);
    uint32_t count = 0;
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct catalog_node *provider =
            needs_node(batch, i) ? catalog_find_node(catalog, batch->changes[i]->node_id) : NULL;
        if (provider != NULL && provider->described) {
            node_descriptor_encode(writer, &provider->descriptor);
            count++;
        }
    }
    return count;
}

/* How many it has written. */
static uint32_t
write_list(const struct node *node, struct json_writer *writer, const struct batch *batch,
    uint32_t list, bool removes)
{
    uint32_t count = 0;
    json_put_array(writer, lists[list][removes].key);
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct change *change = batch->changes[i];
        if (change->list == list && change->removes == removes) {
            json_write_raw(writer, change->json);
            count++;
        }
    }
    if (list == LIST_NODES && !removes) {
        count += write_providers(node, writer, batch);
    }
    json_end_array(writer);
    return count;
}

static void
publish(struct node *node, struct span topic, const struct batch *batch)
{
    struct pubsub_publish published;
    uint32_t counts[LIST_COUNT][2];
    const void *namespaces[BATCH_COUNT_MAX];
    if (batch->count == 0 || !is_watched(node, topic)) {
        return;
    }
    struct json_writer writer =
        discovery_begin_message(node, topic, SPAN("discovery.catalog_delta"), &published);
    json_put_object(&writer, "delta");
    json_put_string(&writer, "update_id", published.message_id);
    json_put_string(&writer, "cluster_id", node->config.member.cluster_id);
    json_put_seconds(&writer, "sent_at", node->now.wall.ns);
    for (uint32_t list = 0; list < LIST_COUNT; list++) {
        counts[list][0] = write_list(node, &writer, batch, list, false);
        counts[list][1] = write_list(node, &writer, batch, list, true);
    }
    json_end_object(&writer);
    json_put_object(&writer, "counts");
    for (uint32_t list = 0; list < LIST_COUNT; list++) {
        for (uint32_t removes = 0; removes < 2; removes++) {
            json_put_u64(&writer, lists[list][removes].count_key, counts[list][removes]);
        }
    }
    json_end_object(&writer);
    for (uint32_t i = 0; i < batch->count; i++) {
        namespaces[i] = &batch->changes[i]->namespace;
    }
    message_write_sorted(&writer, "namespaces", namespaces, batch->count);
    if (discovery_end_message(node, &writer, &published)) {
        topics_deliver(node, &published);
    } else {
        node->stats.discovery.changes_dropped += batch->count;
    }
}

static void
publish_batch(struct node *node, const struct batch *batch)
{
    struct batch part = { .count = 0 };
    for (uint32_t i = 0; i < batch->count; i++) {
        if (!batch->changes[i]->hidden) {
            part.changes[part.count++] = batch->changes[i];
        }
    }
    publish(node, SPAN(WATCH_TOPIC), &part);
    struct batch rest = *batch;
    while (rest.count > 0) {
        struct span namespace = rest.changes[0]->namespace;
        uint32_t count = rest.count;
        part.count = 0;
        rest.count = 0;
        for (uint32_t i = 0; i < count; i++) {
            struct change *change = rest.changes[i];
            struct batch *into = span_equal(change->namespace, namespace) ? &part : &rest;
            into->changes[into->count++] = change;
        }
        publish(node, topic_of(node, namespace), &part);
    }
}

static void
forget(struct node *node, struct change *change)
{
    list_remove(&change->link);
    node->discovery.watch.size -= change->size;
    mem_give(&node->mem, change, change->size);
}

void
watch_publish(struct node *node)
{
    struct watch *watch = &node->discovery.watch;
    while (!list_empty(&watch->changes)) {
        struct batch batch = { .count = 0 };
        bool adds = false;
        LIST_EACH (struct change, change, &watch->changes, link) {
            /* A reader applies removals first, so one that follows an addition begins the next delta. */
            if (batch.count == BATCH_COUNT_MAX || (adds && change->removes)) {
                break;
            }
            adds = !change->removes;
            batch.changes[batch.count++] = change;
        }
        publish_batch(node, &batch);
        for (uint32_t i = 0; i < batch.count; i++) {
            forget(node, batch.changes[i]);
        }
    }
}

void
watch_destroy(struct node *node)
{
    LIST_EACH (struct change, change, &node->discovery.watch.changes, link) {
        forget(node, change);
    }
}
