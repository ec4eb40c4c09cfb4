/* SPDX-License-Identifier: Apache-2.0 */
/*
 * delta.c - reading RoutingCatalogDelta: endpoints, descriptors and keys (cluster-protocol.md 4.2).
 */
#include "core/wire/delta.h"

#include <string.h>

#include "base/ascii.h"
#include "base/reason.h"
#include "base/utf8.h"
#include "core/wire/message_fields.h"

/* One of local, zone, region, global: whatever else a peer writes counts as zone. */
static struct span
normal_scope(struct span text)
{
    const struct span scopes[] = { SPAN("local"), SPAN("region"), SPAN("global") };
    text = ascii_trim(text, ascii_is_space);
    for (size_t i = 0; i < COUNT_OF(scopes); i++) {
        if (ascii_equal_any_case(text, scopes[i])) {
            return scopes[i];
        }
    }
    return SPAN("zone");
}

static enum message_result
read_identity(
    const struct message_reader *reader, uint32_t object, struct function_identity *identity)
{
    const struct field fields[] = {
        { FIELD_TEXT("name", &identity->name), FIELD_REQUIRED },
        { FIELD_TEXT("function_id", &identity->function_id), FIELD_REQUIRED },
        { FIELD_TEXT("version", &identity->version_text), FIELD_REQUIRED },
    };
    enum message_result result = message_read(reader, object, "identity", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && !version_parse(identity->version_text, &identity->version)) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "version");
    }
    return result;
}

/* What a message says of all its entries. */
struct source {
    struct wall received_at;
    struct span origin;  /* the node that sent it first */
    enum item_kind kind; /* of the array, if that has items */
};

static enum message_result
read_function(
    const struct message_reader *reader, uint32_t object, const struct source *source, void *item)
{
    struct function_endpoint *endpoint = item;
    uint32_t identity = 0;
    const struct field fields[] = {
        { FIELD_OBJECT("identity", &identity), FIELD_REQUIRED },
        { FIELD_TEXT("node_id", &endpoint->key.node_id) },
        { FIELD_TEXT("cluster_id", &endpoint->key.cluster_id) },
        { FIELD_TEXTS("resources", &endpoint->key.resources, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXT("scope", &endpoint->scope) },
        { FIELD_TEXTS("tags", &endpoint->tags, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TIME("advertised_at", &endpoint->advertised_at) },
        { FIELD_TTL("ttl_seconds", &endpoint->ttl_ns) },
        { FIELD_RAW_OBJECT("rpc_summary", &endpoint->rpc_summary) },
        { FIELD_RAW_OBJECT("rpc_spec", &endpoint->rpc_spec) },
        { FIELD_TEXT("spec_digest", &endpoint->spec_digest) },
    };
    endpoint->advertised_at = source->received_at;
    endpoint->ttl_ns = CATALOG_TTL_DEFAULT_NS;
    enum message_result result =
        message_read(reader, object, "functions", fields, COUNT_OF(fields));
    endpoint->scope = normal_scope(endpoint->scope);
    return result != MESSAGE_OK ? result : read_identity(reader, identity, &endpoint->key.identity);
}

static enum message_result
read_function_key(
    const struct message_reader *reader, uint32_t object, const struct source *source, void *item)
{
    struct function_key *key = item;
    uint32_t identity = 0;
    const struct field fields[] = {
        { FIELD_TEXT("cluster_id", &key->cluster_id) },
        { FIELD_TEXT("node_id", &key->node_id) },
        { FIELD_OBJECT("identity", &identity), FIELD_REQUIRED },
        { FIELD_TEXTS("resources", &key->resources, CLUSTER_LIST_COUNT_MAX) },
    };
    enum message_result result =
        message_read(reader, object, "function_removals", fields, COUNT_OF(fields));
    (void)source;
    return result != MESSAGE_OK ? result : read_identity(reader, identity, &key->identity);
}

/* One of transport_endpoints. */
struct transport {
    struct span connection_type;
    struct span protocol;
    struct span host;
    int64_t port;
    struct span endpoint;
};

static bool
has_parts(const struct transport *transport)
{
    return transport->protocol.size > 0 && transport->host.size > 0 && transport->port != 0;
}

/* Its parts count; only when one is missing the endpoint's own URL does, as in the reference. */
static bool
speaks(const struct transport *transport, struct span protocol, struct span scheme)
{
    return has_parts(transport) ? span_equal(transport->protocol, protocol)
                                : span_starts_with(transport->endpoint, scheme);
}

/* How good it is to dial: higher is better, 0 is not at all. Only WebSocket is spoken here. */
static uint32_t
transport_rank(const struct transport *transport)
{
    uint32_t internal = span_is(transport->connection_type, "internal") ? 2 : 0;
    if (has_parts(transport) && (transport->port < 0 || transport->port > 65535)) {
        return 0;
    }
    if (speaks(transport, SPAN("wss"), SPAN("wss://"))) {
        return internal + 2;
    }
    return speaks(transport, SPAN("ws"), SPAN("ws://")) ? internal + 1 : 0;
}

/* protocol://host:port, or the endpoint's own URL. .data NULL: no memory. */
static struct span
transport_url(const struct transport *transport, struct arena *arena)
{
    struct reason port;
    if (!has_parts(transport)) {
        return transport->endpoint;
    }
    /* A server sends an IPv6 address without its brackets. */
    bool is_bare = span_find(transport->host, ':') < transport->host.size &&
                   !span_starts_with(transport->host, SPAN("["));
    reason_set(&port, "%s:%u", is_bare ? "]" : "", (unsigned)transport->port);
    return ARENA_JOIN(arena, transport->protocol, is_bare ? SPAN("://[") : SPAN("://"),
        transport->host, span_from_text(port.text));
}

static enum message_result
read_transport(const struct message_reader *reader, uint32_t object, struct transport *transport)
{
    const struct field fields[] = {
        { FIELD_TEXT("connection_type", &transport->connection_type) },
        { FIELD_TEXT("protocol", &transport->protocol) },
        { FIELD_TEXT("host", &transport->host) },
        { FIELD_INTEGER("port", &transport->port) },
        { FIELD_TEXT("endpoint", &transport->endpoint) },
    };
    *transport = (struct transport){ .port = 0 };
    return message_read(reader, object, "transport_endpoints", fields, COUNT_OF(fields));
}

/* Insert it behind those of at least its rank. The worst one drops out of a full list. */
static void
insert_transport(struct transport *best, uint32_t *count, const struct transport *transport)
{
    uint32_t at = *count;
    while (at > 0 && transport_rank(&best[at - 1]) < transport_rank(transport)) {
        at--;
    }
    if (at < NODE_ENDPOINT_URLS_MAX) {
        *count += *count < NODE_ENDPOINT_URLS_MAX;
        memmove(&best[at + 1], &best[at], (*count - 1 - at) * sizeof(*best));
        best[at] = *transport;
    }
}

static enum message_result
read_endpoint_urls(const struct message_reader *reader, uint32_t array, struct text_list *list)
{
    struct transport best[NODE_ENDPOINT_URLS_MAX];
    uint32_t count = 0;
    JSON_EACH_ITEM (reader->doc, array, item) {
        struct transport transport;
        enum message_result result = read_transport(reader, item, &transport);
        if (result != MESSAGE_OK && result != MESSAGE_TOO_LARGE) {
            return result;
        }
        if (result == MESSAGE_OK && transport_rank(&transport) > 0) {
            insert_transport(best, &count, &transport);
        }
    }
    struct span *urls = count == 0 ? NULL : arena_take(reader->arena, count * sizeof(*urls));
    for (uint32_t i = 0; i < count; i++) {
        const struct span url = transport_url(&best[i], reader->arena);
        if (urls == NULL || url.data == NULL) {
            return message_refuse(reader, MESSAGE_NO_MEMORY, "transport_endpoints");
        }
        urls[i] = url;
    }
    if (count > 0 && urls[0].size > NAME_SIZE_MAX) {
        return message_refuse(reader, MESSAGE_TOO_LARGE, "transport_endpoints");
    }
    *list = (struct text_list){ .items = urls, .count = count };
    return MESSAGE_OK;
}

static enum message_result
read_node(
    const struct message_reader *reader, uint32_t object, const struct source *source, void *item)
{
    struct node_descriptor *node = item;
    uint32_t endpoints = 0;
    /* A node without a descriptor is not dialed, so lists that are only shown are cut to fit. */
    const struct field fields[] = {
        { FIELD_TEXT("node_id", &node->key.node_id) },
        { FIELD_TEXT("cluster_id", &node->key.cluster_id) },
        { FIELD_TEXT("region", &node->region) },
        { FIELD_TEXT("scope", &node->scope) },
        { FIELD_TEXTS("tags", &node->tags, CLUSTER_LIST_COUNT_MAX), FIELD_AS_FITS },
        { FIELD_TEXTS("resources", &node->resources, CLUSTER_LIST_COUNT_MAX), FIELD_AS_FITS },
        { FIELD_TEXTS("capabilities", &node->capabilities, CLUSTER_LIST_COUNT_MAX), FIELD_AS_FITS },
        { FIELD_ARRAY("transport_endpoints", &endpoints, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TIME("advertised_at", &node->advertised_at) },
        { FIELD_TTL("ttl_seconds", &node->ttl_ns) },
    };
    node->advertised_at = source->received_at;
    node->ttl_ns = CATALOG_TTL_DEFAULT_NS;
    enum message_result result = message_read(reader, object, "nodes", fields, COUNT_OF(fields));
    node->scope = normal_scope(node->scope);
    if (result != MESSAGE_OK || endpoints == 0) {
        return result;
    }
    node->transport_endpoints = json_raw(reader->doc, endpoints);
    return read_endpoint_urls(reader, endpoints, &node->endpoint_urls);
}

static enum message_result
read_node_key(
    const struct message_reader *reader, uint32_t object, const struct source *source, void *item)
{
    struct node_key *key = item;
    const struct field fields[] = {
        { FIELD_TEXT("cluster_id", &key->cluster_id) },
        { FIELD_TEXT("node_id", &key->node_id) },
    };
    (void)source;
    return message_read(reader, object, "node_removals", fields, COUNT_OF(fields));
}

static enum message_result
read_item(
    const struct message_reader *reader, uint32_t object, const struct source *source, void *item)
{
    return item_read(reader, source->kind, object, source->received_at, item);
}

static enum message_result
read_item_key(
    const struct message_reader *reader, uint32_t value, const struct source *source, void *item)
{
    return item_read_key(reader, source->kind, value, source->origin, item);
}

static bool
is_bridge_entry(const struct message_reader *reader, enum item_kind kind, uint32_t value)
{
    uint32_t id = kind == ITEM_TOPIC ? json_member(reader->doc, value, SPAN("subscription_id")) : 0;
    uint32_t patterns = id == 0 ? 0 : json_member(reader->doc, value, SPAN("patterns"));
    uint32_t node = patterns == 0 ? 0 : json_member(reader->doc, value, SPAN("node_id"));
    const struct span prefix = SPAN("\"" BRIDGE_ENTRY_PREFIX);
    /* A server's client may choose such an id too, so it must name the entry's own node. */
    return node != 0 && json_kind_of(reader->doc, patterns) == JSON_KIND_ARRAY &&
           message_count_items(reader->doc, patterns) == 0 &&
           span_starts_with(json_raw(reader->doc, id), prefix) &&
           span_equal(span_after(json_raw(reader->doc, id), prefix.size),
               span_after(json_raw(reader->doc, node), 1));
}

/* One list of the delta. Items of all kinds share a list, which thus comes from several arrays. */
struct section {
    const char *key;
    size_t item_size;
    enum message_result (*read)(const struct message_reader *reader, uint32_t value,
        const struct source *source, void *item);
    uint32_t *count;
    const char *list; /* for delta_skipped; NULL: that of the item's kind */
    bool is_removal;
    uint32_t arrays[ITEM_KIND_COUNT]; /* by kind, or only the first; 0: absent */
    void *items;
};

/* The start of a string, in whole characters; empty for the token 0 or another kind of value. */
static struct span
read_label(const struct message_reader *reader, uint32_t value)
{
    if (value == 0 || json_kind_of(reader->doc, value) != JSON_KIND_STRING) {
        return SPAN_NONE;
    }
    struct span text = json_read_text(reader->doc, value, reader->arena);
    if (text.size > NAME_SIZE_MAX) {
        text.size = NAME_SIZE_MAX;
        while (!utf8_valid(text)) {
            text.size--;
        }
    }
    return text;
}

/* Read what identifies an unreadable entry. `object` may be any token. */
static void
identify(const struct message_reader *reader, uint32_t object, struct delta_skipped *skipped)
{
    static const char *const name_keys[] = { "name", "subscription_id", "queue_name", "role" };
    const struct json_doc *doc = reader->doc;
    uint32_t identity = json_member(doc, object, SPAN("identity"));
    uint32_t named = identity != 0 ? identity : object;
    skipped->node.node_id = read_label(reader, json_member(doc, object, SPAN("node_id")));
    skipped->node.cluster_id = read_label(reader, json_member(doc, object, SPAN("cluster_id")));
    skipped->version = read_label(reader, json_member(doc, named, SPAN("version")));
    for (size_t i = 0; i < COUNT_OF(name_keys) && skipped->name.size == 0; i++) {
        skipped->name = read_label(reader, json_member(doc, named, span_from_text(name_keys[i])));
    }
}

/* Count the entry that has just failed, and list it if there is space. */
static void
skip_entry(const struct message_reader *reader, const struct section *section, uint32_t value,
    enum item_kind kind, struct delta *delta)
{
    bool too_large = reader->fault->result == MESSAGE_TOO_LARGE;
    delta->too_large_count += too_large && !section->is_removal;
    delta->invalid_count += !too_large;
    struct delta_skipped *all = delta->skipped != NULL
                                    ? (struct delta_skipped *)(uintptr_t)delta->skipped
                                    : arena_take(reader->arena, SKIPPED_MAX * sizeof(*all));
    delta->skipped = all;
    if (all == NULL || delta->skipped_count == SKIPPED_MAX) {
        return;
    }
    struct delta_skipped *skipped = &all[delta->skipped_count++];
    skipped->list = section->list != NULL ? section->list : item_kind_key(kind);
    skipped->is_removal = section->is_removal;
    skipped->fault = *reader->fault;
    identify(reader, value, skipped);
}

static enum message_result
read_section(const struct message_reader *reader, struct section *section, struct source source,
    struct delta *delta)
{
    size_t most = 0;
    for (size_t i = 0; i < COUNT_OF(section->arrays); i++) {
        most += message_count_items(reader->doc, section->arrays[i]);
    }
    uint8_t *items = section->items = arena_take(reader->arena, most * section->item_size);
    if (items == NULL) {
        return message_refuse(reader, MESSAGE_NO_MEMORY, section->key);
    }
    for (source.kind = ITEM_TOPIC; source.kind < ITEM_KIND_COUNT; source.kind++) {
        if (section->arrays[source.kind] == 0) {
            continue;
        }
        JSON_EACH_ITEM (reader->doc, section->arrays[source.kind], value) {
            if (section->read == read_item && is_bridge_entry(reader, source.kind, value)) {
                continue;
            }
            void *item = &items[*section->count * section->item_size];
            enum message_result result = section->read(reader, value, &source, item);
            if (result == MESSAGE_OK) {
                ++*section->count;
                continue;
            }
            if (result == MESSAGE_NO_MEMORY) {
                return result;
            }
            memset(item, 0, section->item_size);
            skip_entry(reader, section, value, source.kind, delta);
        }
    }
    return MESSAGE_OK;
}

/* Append the bridge entries of the array `topics` to the delta's nodes. */
static enum message_result
read_bridge_entries(
    const struct message_reader *reader, uint32_t topics, struct source source, struct delta *delta)
{
    static const struct section section = { .key = "topics", .list = "nodes" };
    uint32_t count = delta->node_count;
    JSON_EACH_ITEM (reader->doc, topics, value) {
        count += is_bridge_entry(reader, ITEM_TOPIC, value);
    }
    if (count == delta->node_count) {
        return MESSAGE_OK;
    }
    struct node_descriptor *nodes = arena_take(reader->arena, count * sizeof(*nodes));
    if (nodes == NULL) {
        return message_refuse(reader, MESSAGE_NO_MEMORY, section.key);
    }
    if (delta->node_count > 0) {
        memcpy(nodes, delta->nodes, delta->node_count * sizeof(*nodes));
    }
    delta->nodes = nodes;
    JSON_EACH_ITEM (reader->doc, topics, value) {
        struct node_descriptor node = { .ttl_ns = 0 };
        if (!is_bridge_entry(reader, ITEM_TOPIC, value)) {
            continue;
        }
        enum message_result result = read_node(reader, value, &source, &node);
        if (result == MESSAGE_NO_MEMORY) {
            return result;
        }
        if (result != MESSAGE_OK) {
            skip_entry(reader, &section, value, ITEM_TOPIC, delta);
            continue;
        }
        node.capabilities = node.tags;
        node.tags.count = 0;
        nodes[delta->node_count++] = node;
    }
    return MESSAGE_OK;
}

static enum message_result
read_item_sections(const struct message_reader *reader, uint32_t payload, struct source source,
    struct delta *delta)
{
    struct section items = { "topics", sizeof(struct catalog_item), read_item,
        .count = &delta->item_count };
    struct section removals = { "topic_removals", sizeof(struct item_key), read_item_key,
        &delta->item_removal_count, .is_removal = true };
    struct field fields[2 * ITEM_KIND_COUNT];
    for (enum item_kind kind = ITEM_TOPIC; kind < ITEM_KIND_COUNT; kind++) {
        fields[2 * kind] = (struct field){ FIELD_ARRAY(
            item_kind_key(kind), &items.arrays[kind], DELTA_COUNT_MAX) };
        fields[2 * kind + 1] = (struct field){ FIELD_ARRAY(
            item_kind_removal_key(kind), &removals.arrays[kind], DELTA_COUNT_MAX) };
    }
    enum message_result result = message_read(reader, payload, "payload", fields, COUNT_OF(fields));
    result = result == MESSAGE_OK ? read_section(reader, &items, source, delta) : result;
    result = result == MESSAGE_OK ? read_section(reader, &removals, source, delta) : result;
    if (result == MESSAGE_OK && items.arrays[ITEM_TOPIC] != 0) {
        result = read_bridge_entries(reader, items.arrays[ITEM_TOPIC], source, delta);
    }
    delta->items = items.items;
    delta->item_removals = removals.items;
    return result;
}

enum message_result
delta_decode(const struct envelope *envelope, const struct gossip *gossip, struct wall received_at,
    struct message_scratch *scratch, struct delta *delta, struct message_fault *fault)
{
    struct section functions = { "functions", sizeof(struct function_endpoint), read_function,
        .count = &delta->function_count, .list = DELTA_FUNCTIONS };
    struct section removals = { "function_removals", sizeof(struct function_key), read_function_key,
        .count = &delta->function_removal_count, .list = DELTA_FUNCTIONS, .is_removal = true };
    struct section nodes = { "nodes", sizeof(struct node_descriptor), read_node,
        .count = &delta->node_count, .list = "nodes" };
    struct section node_removals = { "node_removals", sizeof(struct node_key), read_node_key,
        .count = &delta->node_removal_count, .list = "nodes", .is_removal = true };
    struct section *sections[] = { &functions, &removals, &nodes, &node_removals };
    const struct text_list *path = &gossip->propagation_path;
    const struct source source = { .received_at = received_at,
        .origin = path->count > 0 ? path->items[0] : gossip->sender_id };
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_TEXT("update_id", &delta->update_id) },
        { FIELD_TEXT("cluster_id", &delta->cluster_id) },
        { FIELD_TIME("sent_at", &delta->sent_at), FIELD_SEEN(&delta->has_sent_at) },
        { FIELD_ARRAY(functions.key, functions.arrays, DELTA_COUNT_MAX) },
        { FIELD_ARRAY(removals.key, removals.arrays, DELTA_COUNT_MAX) },
        { FIELD_ARRAY(nodes.key, nodes.arrays, DELTA_COUNT_MAX) },
        { FIELD_ARRAY(node_removals.key, node_removals.arrays, DELTA_COUNT_MAX) },
    };
    CHECK(gossip->type == GOSSIP_CATALOG_UPDATE);
    *delta = (struct delta){ .sent_at = received_at };
    if (gossip->payload == 0) {
        /* The reference logs this and goes on: nothing came, nothing went. */
        return MESSAGE_OK;
    }
    enum message_result result =
        message_read(&reader, gossip->payload, "payload", fields, COUNT_OF(fields));
    for (size_t i = 0; i < COUNT_OF(sections) && result == MESSAGE_OK; i++) {
        result = read_section(&reader, sections[i], source, delta);
    }
    delta->nodes = nodes.items;
    if (result == MESSAGE_OK) {
        result = read_item_sections(&reader, gossip->payload, source, delta);
    }
    delta->functions = functions.items;
    delta->function_removals = removals.items;
    delta->node_removals = node_removals.items;
    return result;
}

bool
bridge_query_decode_result(struct span result, struct wall received_at,
    struct message_scratch *scratch, struct delta *delta)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, scratch->arena, &fault };
    const struct source source = { .received_at = received_at };
    uint32_t items = 0;
    const struct field listing[] = {
        { FIELD_ARRAY("items", &items, DELTA_COUNT_MAX), FIELD_REQUIRED },
    };
    const struct field fields[] = {
        { FIELD_GROUP(dialect_label_text(BUILT_IN_CATALOG_QUERY), listing), FIELD_REQUIRED },
    };
    *delta = (struct delta){ .sent_at = received_at };
    return json_scan(result, NULL, 0, scratch->tape, &doc, NULL) == JSON_OK &&
           message_read(&reader, 0, "r", fields, COUNT_OF(fields)) == MESSAGE_OK &&
           read_bridge_entries(&reader, items, source, delta) == MESSAGE_OK;
}
