/* SPDX-License-Identifier: Apache-2.0 */
/* item.c - reading and writing the catalog's topics, queues, services and caches. */
#include "core/wire/item.h"

#include "base/ascii.h"
#include "base/reason.h"
#include "core/wire/message_fields.h"

static const struct {
    const char *key;
    const char *removal_key;
} lists[ITEM_KIND_COUNT] = {
    [ITEM_TOPIC] = { "topics", "topic_removals" },
    [ITEM_QUEUE] = { "queues", "queue_removals" },
    [ITEM_SERVICE] = { "services", "service_removals" },
    [ITEM_CACHE] = { "caches", "cache_removals" },
    [ITEM_CACHE_PROFILE] = { "cache_profiles", "cache_profile_removals" },
};

const char *
item_kind_key(enum item_kind kind)
{
    return lists[kind].key;
}

const char *
item_kind_removal_key(enum item_kind kind)
{
    return lists[kind].removal_key;
}

bool
item_key_equal(const struct item_key *a, const struct item_key *b)
{
    return a->kind == b->kind && a->port == b->port && a->variant == b->variant &&
           span_equal(a->name, b->name) && span_equal(a->node_id, b->node_id) &&
           span_equal(a->namespace, b->namespace) && span_equal(a->protocol, b->protocol);
}

uint64_t
item_key_hash(const struct hash_key *secret, const struct item_key *key)
{
    uint64_t hash = hash_fold(secret, (uint64_t)key->kind, key->node_id);
    hash = hash_fold(secret, hash, key->name);
    if (key->kind != ITEM_SERVICE) {
        return hash;
    }
    hash = hash_fold(secret, hash, key->namespace);
    hash = hash_fold(secret, hash, key->protocol);
    return hash_fold(secret, hash + key->variant, span_from(&key->port, sizeof(key->port)));
}

static bool
is_of_number(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || byte == '.' || byte == ' ';
}

static struct span
after_number(struct span text, size_t at)
{
    while (at < text.size && is_of_number(text.data[at])) {
        at++;
    }
    return span_after(text, at);
}

/* An advertiser writes an item the same way each time, so the texts can be compared without parsing them. */
bool
item_is_refresh(const struct catalog_item *before, const struct catalog_item *after)
{
    const struct span key = SPAN("\"advertised_at\":");
    struct span a = before->json;
    struct span b = after->json;
    size_t at = 0;
    while (at < a.size && at < b.size && a.data[at] == b.data[at]) {
        at++;
    }
    if (at == a.size) {
        return at == b.size;
    }
    while (at > 0 && is_of_number(a.data[at - 1])) {
        at--;
    }
    return at >= key.size && span_equal(span_part(a, at - key.size, key.size), key) &&
           span_equal(after_number(a, at), after_number(b, at));
}

bool
item_read_list(const struct catalog_item *item, const char *key, struct message_scratch *scratch,
    struct text_list *list)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, scratch->arena, &fault };
    const struct field fields[] = { { FIELD_TEXTS(key, list, UINT32_MAX), FIELD_AS_FITS } };
    *list = (struct text_list){ .count = 0 };
    return json_scan(item->json, NULL, 0, scratch->tape, &doc, NULL) == JSON_OK &&
           message_read(&reader, 0, "topics", fields, COUNT_OF(fields)) == MESSAGE_OK;
}

static enum message_result
read_queue(const struct message_reader *reader, uint32_t object, struct item_key *key)
{
    static const char *const guarantees[] = { "fire_and_forget", "at_least_once", "exactly_once",
        "broadcast", "quorum" };
    static const char *const healths[] = { "healthy", "degraded", "unavailable" };
    struct text_list wanted = { .count = 0 };
    struct span health = SPAN("healthy");
    int64_t subscribers = 0;
    struct span metadata = SPAN_NONE;
    const struct field fields[] = {
        { FIELD_TEXT("queue_name", &key->name) },
        { FIELD_TEXTS("delivery_guarantees", &wanted, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXT("health", &health) },
        { FIELD_INTEGER("current_subscribers", &subscribers) },
        { FIELD_RAW_OBJECT("metadata", &metadata) },
    };
    enum message_result result = message_read(reader, object, "queues", fields, COUNT_OF(fields));
    for (uint32_t i = 0; i < wanted.count && result == MESSAGE_OK; i++) {
        if (!span_is_one_of(wanted.items[i], guarantees, COUNT_OF(guarantees))) {
            return message_refuse(reader, MESSAGE_BAD_VALUE, "delivery_guarantees");
        }
    }
    if (result == MESSAGE_OK && !span_is_one_of(health, healths, COUNT_OF(healths))) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "health");
    }
    return result;
}

static enum message_result
read_role(const struct message_reader *reader, uint32_t object, struct item_key *key)
{
    static const char *const roles[] = { "coordinator", "invalidator", "replica", "sync",
        "monitor" };
    const struct field fields[] = { { FIELD_TEXT("role", &key->name) } };
    key->name = SPAN("coordinator");
    enum message_result result = message_read(reader, object, "caches", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && !span_is_one_of(key->name, roles, COUNT_OF(roles))) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "role");
    }
    return result;
}

static enum message_result
read_profile(const struct message_reader *reader, uint32_t object)
{
    static const char *const numbers[] = { "capacity_mb", "utilization_percent", "avg_latency_ms",
        "reliability_score" };
    uint32_t values[COUNT_OF(numbers)] = { 0 };
    struct field fields[COUNT_OF(numbers)];
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        fields[i] = (struct field){ FIELD_TOKEN(numbers[i], &values[i]) };
    }
    enum message_result result =
        message_read(reader, object, "cache_profiles", fields, COUNT_OF(fields));
    for (size_t i = 0; i < COUNT_OF(numbers) && result == MESSAGE_OK; i++) {
        if (values[i] != 0 && json_kind_of(reader->doc, values[i]) != JSON_KIND_NUMBER) {
            return message_refuse(reader, MESSAGE_BAD_TYPE, numbers[i]);
        }
    }
    return result;
}

/* The number from 1 to ITEM_VARIANT_MAX that `text` is; else 0. */
static uint32_t
parse_variant(struct span text)
{
    uint32_t variant = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (!ascii_is_digit(text.data[i]) || text.data[0] == '0' ||
            variant > ITEM_VARIANT_MAX / 10) {
            return 0;
        }
        variant = variant * 10 + (uint32_t)(text.data[i] - '0');
    }
    return variant;
}

static void
write_node_id(struct json_writer *writer, struct span node_id, uint32_t variant)
{
    struct reason suffix;
    if (variant == 0) {
        json_put_string(writer, "node_id", node_id);
        return;
    }
    reason_set(&suffix, "#%u", (unsigned)variant);
    json_write_key(writer, "node_id");
    message_write_joined(writer, (struct span[]){ node_id, span_from_text(suffix.text) }, 2);
}

/* Read the fields that identify a service record. The caller has read its node_id. */
static enum message_result
read_service(const struct message_reader *reader, uint32_t object, struct item_key *key)
{
    const struct field fields[] = {
        { FIELD_TEXT("name", &key->name) },
        { FIELD_TEXT("namespace", &key->namespace) },
        { FIELD_TEXT("protocol", &key->protocol) },
        { FIELD_INTEGER("port", &key->port) },
    };
    size_t mark = span_find(key->node_id, '#');
    key->variant = mark < key->node_id.size ? parse_variant(span_after(key->node_id, mark + 1)) : 0;
    key->node_id.size = key->variant > 0 ? mark : key->node_id.size;
    return message_read(reader, object, "services", fields, COUNT_OF(fields));
}

static enum message_result
read_topic(const struct message_reader *reader, uint32_t object, struct item_key *key)
{
    struct text_list patterns = { .count = 0 };
    const struct field fields[] = {
        { FIELD_PROSE("subscription_id", &key->name) },
        { FIELD_TEXTS("patterns", &patterns, UINT32_MAX), FIELD_AS_FITS },
    };
    return message_read(reader, object, "topics", fields, COUNT_OF(fields));
}

static enum message_result
read_kind(const struct message_reader *reader, uint32_t object, struct item_key *key)
{
    switch (key->kind) {
    case ITEM_TOPIC:
        return read_topic(reader, object, key);
    case ITEM_QUEUE:
        return read_queue(reader, object, key);
    case ITEM_SERVICE:
        return read_service(reader, object, key);
    case ITEM_CACHE:
        return read_role(reader, object, key);
    case ITEM_CACHE_PROFILE:
        return read_profile(reader, object);
    }
    CHECK(key->kind <= ITEM_CACHE_PROFILE);
    return MESSAGE_OK;
}

enum message_result
item_read(const struct message_reader *reader, enum item_kind kind, uint32_t object,
    struct wall received_at, struct catalog_item *item)
{
    const struct field fields[] = {
        { FIELD_TEXT("node_id", &item->key.node_id) },
        { FIELD_TEXT("cluster_id", &item->cluster_id) },
        { FIELD_TIME("advertised_at", &item->advertised_at) },
        { FIELD_TTL("ttl_seconds", &item->ttl_ns) },
    };
    *item = (struct catalog_item){
        .key.kind = kind, .advertised_at = received_at, .ttl_ns = CATALOG_TTL_DEFAULT_NS
    };
    enum message_result result =
        message_read(reader, object, item_kind_key(kind), fields, COUNT_OF(fields));
    if (result != MESSAGE_OK) {
        return result;
    }
    item->json = json_raw(reader->doc, object);
    if (item->json.size > (kind == ITEM_TOPIC ? SUBSCRIPTION_SIZE_MAX : ITEM_SIZE_MAX)) {
        return message_refuse(reader, MESSAGE_TOO_LARGE, item_kind_key(kind));
    }
    return read_kind(reader, object, &item->key);
}

enum message_result
item_decode(const struct json_doc *doc, enum item_kind kind, struct arena *arena,
    struct catalog_item *item, struct message_fault *fault)
{
    const struct message_reader reader = { doc, arena, fault };
    return item_read(&reader, kind, 0, (struct wall){ .ns = 0 }, item);
}

enum message_result
item_read_key(const struct message_reader *reader, enum item_kind kind, uint32_t value,
    struct span origin, struct item_key *key)
{
    const struct field fields[] = { { FIELD_TEXT("node_id", &key->node_id) } };
    *key = (struct item_key){ .kind = kind };
    if (kind == ITEM_TOPIC) {
        key->node_id = origin;
        const struct field id = { FIELD_PROSE(item_kind_removal_key(kind), &key->name),
            FIELD_REQUIRED };
        return message_read_field(reader, value, &id);
    }
    enum message_result result =
        message_read(reader, value, item_kind_removal_key(kind), fields, COUNT_OF(fields));
    return result == MESSAGE_OK ? read_kind(reader, value, key) : result;
}

void
item_key_encode(struct json_writer *writer, const struct item_key *key, struct span cluster_id)
{
    if (key->kind == ITEM_TOPIC) {
        json_write_string(writer, key->name);
        return;
    }
    json_begin_object(writer);
    json_put_string(writer, "cluster_id", cluster_id);
    write_node_id(writer, key->node_id, key->variant);
    if (key->kind == ITEM_QUEUE) {
        json_put_string(writer, "queue_name", key->name);
    } else if (key->kind == ITEM_CACHE) {
        json_put_string(writer, "role", key->name);
    } else if (key->kind == ITEM_SERVICE) {
        json_put_string(writer, "namespace", key->namespace);
        json_put_string(writer, "name", key->name);
        json_put_string(writer, "protocol", key->protocol);
        json_put_i64(writer, "port", key->port);
    }
    json_end_object(writer);
}

void
item_encode(struct buf *out, struct span members, const struct catalog_item *item)
{
    CHECK(members.size >= 2 && members.data[members.size - 1] == '}');
    struct json_writer writer = json_write_into(out);
    json_write_raw(&writer, span_part(members, 0, members.size - 1));
    writer.comma = members.size > 2;
    const struct span start = SPAN("{\"" ITEM_VARIANT_KEY "\":");
    struct span rest =
        span_starts_with(members, start) ? span_after(members, start.size) : SPAN("");
    write_node_id(&writer, item->key.node_id, parse_variant(span_take_until(&rest, ',')));
    json_put_string(&writer, "cluster_id", item->cluster_id);
    json_put_seconds(&writer, "advertised_at", item->advertised_at.ns);
    json_put_seconds(
        &writer, "ttl_seconds", item->ttl_ns > INT64_MAX ? INT64_MAX : (int64_t)item->ttl_ns);
    json_end_object(&writer);
}
