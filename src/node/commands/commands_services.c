/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands_services.c - dns_register, dns_unregister: services that clients tell the cluster of. The node does not look
 * whether they are there; it repeats what it was told until it is told otherwise, or ends.
 */
#include "core/json/json_write.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

struct dns_service {
    struct item_key key;
    struct span scope;
    struct text_list targets;
    struct text_list tags;
    struct text_list capabilities;
    struct span metadata; /* a JSON object, or empty */
    int64_t priority;
    int64_t weight;
    uint64_t ttl_ns; /* 0: not said */
};

/* A list, or one text alone. */
static enum message_result
read_list(
    const struct message_reader *reader, uint32_t value, const char *key, struct text_list *list)
{
    const struct field field = { FIELD_TEXTS(key, list, CLUSTER_LIST_COUNT_MAX), FIELD_OR_ONE };
    return message_read_field(reader, value, &field);
}

/* A number, or one written as text. */
static enum message_result
read_port(const struct message_reader *reader, uint32_t value, int64_t *port)
{
    struct span text = value == 0 ? SPAN_NONE : json_raw(reader->doc, value);
    if (value == 0 || json_kind_of(reader->doc, value) == JSON_KIND_NULL) {
        return MESSAGE_OK;
    }
    if (json_kind_of(reader->doc, value) == JSON_KIND_NUMBER) {
        return json_read_integer(reader->doc, value, port)
                   ? MESSAGE_OK
                   : message_refuse(reader, MESSAGE_BAD_VALUE, "port");
    }
    /* Between its quotation marks. */
    int64_t number = 0;
    for (size_t i = 1; i + 1 < text.size; i++) {
        if (text.data[i] < '0' || text.data[i] > '9' || number > UINT16_MAX) {
            return message_refuse(reader, MESSAGE_BAD_VALUE, "port");
        }
        number = number * 10 + (text.data[i] - '0');
    }
    if (json_kind_of(reader->doc, value) != JSON_KIND_STRING) {
        return message_refuse(reader, MESSAGE_BAD_TYPE, "port");
    }
    *port = number;
    return MESSAGE_OK;
}

static enum message_result
read_service(const struct message_reader *reader, uint32_t object, void *into)
{
    struct dns_service *service = into;
    uint32_t port = 0;
    uint32_t targets = 0;
    uint32_t tags = 0;
    uint32_t capabilities = 0;
    const struct field fields[] = {
        { FIELD_TEXT("name", &service->key.name) },
        { FIELD_TEXT("namespace", &service->key.namespace) },
        { FIELD_TEXT("protocol", &service->key.protocol) },
        { FIELD_TOKEN("port", &port) },
        { FIELD_TEXT("scope", &service->scope) },
        { FIELD_TOKEN("targets", &targets) },
        { FIELD_TOKEN("tags", &tags) },
        { FIELD_TOKEN("capabilities", &capabilities) },
        { FIELD_RAW_OBJECT("metadata", &service->metadata) },
        { FIELD_INTEGER("priority", &service->priority) },
        { FIELD_INTEGER("weight", &service->weight) },
        { FIELD_TTL("ttl_seconds", &service->ttl_ns) },
    };
    enum message_result result = message_read(reader, object, "request", fields, COUNT_OF(fields));
    result = result != MESSAGE_OK ? result : read_port(reader, port, &service->key.port);
    result =
        result != MESSAGE_OK ? result : read_list(reader, targets, "targets", &service->targets);
    result = result != MESSAGE_OK ? result : read_list(reader, tags, "tags", &service->tags);
    return result != MESSAGE_OK
               ? result
               : read_list(reader, capabilities, "capabilities", &service->capabilities);
}

/* Sorted and each once, without empty ones. false: no memory. */
static bool
write_set(
    struct json_writer *writer, struct arena *arena, const char *key, const struct text_list *list)
{
    const void **texts = arena_take(arena, list->count * sizeof(*texts));
    size_t count = 0;
    if (texts == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->items[i].size > 0) {
            texts[count++] = &list->items[i];
        }
    }
    message_write_sorted(writer, key, texts, count);
    return true;
}

/* Texts, numbers and truth values as they are; whatever else there is as its text. */
static bool
write_metadata(struct json_writer *writer, const struct command_call *call, struct span metadata)
{
    struct json_doc doc;
    struct span json = metadata.size == 0 ? SPAN("{}") : metadata;
    if (json_scan(json, NULL, 0, call->tape, &doc, NULL) != JSON_OK) {
        return false;
    }
    json_put_object(writer, "metadata");
    JSON_EACH_MEMBER (&doc, 0, key, value) {
        enum json_kind kind = json_kind_of(&doc, value);
        struct span name = json_read_text(&doc, key, call->arena);
        if (name.data == NULL) {
            return false;
        }
        if (kind == JSON_KIND_NULL) {
            continue;
        }
        json_write_key_span(writer, name);
        if (kind == JSON_KIND_ARRAY || kind == JSON_KIND_OBJECT) {
            json_write_string(writer, json_raw(&doc, value));
        } else {
            json_write_raw(writer, json_raw(&doc, value));
        }
    }
    json_end_object(writer);
    return true;
}

static bool
write_members(
    struct json_writer *writer, const struct command_call *call, const struct dns_service *service)
{
    json_begin_object(writer);
    json_put_string(writer, "name", service->key.name);
    json_put_string(writer, "namespace", service->key.namespace);
    json_put_string(writer, "protocol", service->key.protocol);
    json_put_i64(writer, "port", service->key.port);
    if (!write_set(writer, call->arena, "targets", &service->targets)) {
        return false;
    }
    json_put_string(writer, "scope", service->scope);
    if (!write_set(writer, call->arena, "tags", &service->tags) ||
        !write_set(writer, call->arena, "capabilities", &service->capabilities) ||
        !write_metadata(writer, call, service->metadata)) {
        return false;
    }
    json_put_i64(writer, "priority", service->priority);
    json_put_i64(writer, "weight", service->weight);
    json_end_object(writer);
    return true;
}

/* An id of this registration, in the form of a random UUID: nobody can know the key of the hash. */
static void
write_id(struct json_writer *writer, const struct command_call *call, struct span members)
{
    static const char digits[] = "0123456789abcdef";
    uint64_t halves[2];
    halves[0] = hash_fold(&call->hash_key, call->now.mono.ns, members);
    halves[1] = hash_fold(&call->hash_key, halves[0], members);
    char id[36];
    for (size_t at = 0, digit = 0; at < sizeof(id); at++) {
        if (at == 8 || at == 13 || at == 18 || at == 23) {
            id[at] = '-';
            continue;
        }
        id[at] = digits[halves[digit / 16] >> (digit % 16 * 4) & 15];
        digit++;
    }
    id[14] = '4';
    id[19] = digits[8 | (halves[1] & 3)];
    json_put_string(writer, "registration_id", span_from(id, sizeof(id)));
}

static struct command_result
why_not(enum items_result result)
{
    return result == ITEMS_FULL
               ? commands_failed("MemoryError", "the node has no room for another service")
               : commands_failed(
                     "ValueError", "the service is larger than an entry of the catalog may be");
}

struct command_result
commands_dns_register(const struct command_call *call)
{
    struct dns_service service = { .scope = SPAN("zone") };
    struct command_result failure;
    if (!commands_read(call, read_service, &service, &failure)) {
        return failure;
    }
    struct json_writer writer = json_write_anew(call->out);
    if (!write_members(&writer, call, &service)) {
        return commands_no_memory();
    }
    struct command_result members = commands_written(call);
    if (!members.success) {
        return members;
    }
    enum items_result result =
        member_advertise(call->member, ITEM_SERVICE, members.value, service.ttl_ns);
    if (result != ITEMS_OK) {
        return why_not(result);
    }
    writer = commands_begin_answer(call);
    write_id(&writer, call, members.value);
    json_write_key(&writer, "service");
    if (service.ttl_ns == 0) {
        json_write_raw(&writer, members.value);
    } else {
        json_write_part(&writer, span_part(members.value, 0, members.value.size - 1), true);
        json_put_seconds(&writer, "ttl_seconds", (int64_t)service.ttl_ns);
        json_end_object(&writer);
    }
    json_put_seconds(&writer, "registered_at", call->now.wall.ns);
    return commands_end_answer(&writer, call);
}

struct command_result
commands_dns_unregister(const struct command_call *call)
{
    struct dns_service service = { .key.kind = ITEM_SERVICE };
    struct command_result failure;
    if (!commands_read(call, read_service, &service, &failure)) {
        return failure;
    }
    bool removed = member_unadvertise(call->member, &service.key) == ITEMS_OK;
    struct json_writer writer = commands_begin_answer(call);
    json_put_bool(&writer, "removed", removed);
    commands_write_generated_at(&writer, call);
    return commands_end_answer(&writer, call);
}
