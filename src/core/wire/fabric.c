/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fabric.c - calls and publications between servers (cluster-protocol.md 6, 7).
 */
#include "core/wire/fabric.h"

#include "base/printable.h"
#include "core/wire/message_fields.h"

#define EXECUTE_TOPIC "mpreg.rpc.execute."

/* The topic of a call has the function's name in it, which may be as long as any other. */
#define TOPIC_SIZE_MAX (sizeof(EXECUTE_TOPIC) - 1 + NAME_SIZE_MAX)

/* 0: there is no such object. */
static struct span
find_text(const struct message_reader *reader, uint32_t object, const char *key)
{
    return object == 0 ? SPAN_NONE : message_find_text(reader, object, key);
}

/* Metadata is free-form in the reference, so a bad value is ignored. */
static void
read_metadata(
    const struct message_reader *reader, uint32_t metadata, struct fabric_headers *headers)
{
    uint32_t timeout = json_member(reader->doc, metadata, SPAN("timeout_ms"));
    int64_t ms = 0;
    headers->traceparent = traceparent_read(find_text(reader, metadata, "traceparent")).text;
    if (headers->traceparent.size > 0) {
        headers->tracestate = tracestate_read(find_text(reader, metadata, "tracestate"));
    }
    headers->federation = find_text(reader, metadata, "federation");
    headers->target_federation = find_text(reader, metadata, "target_federation");
    if (timeout != 0 && json_read_integer(reader->doc, timeout, &ms) && ms > 0) {
        headers->timeout_ms = ms < FABRIC_TIMEOUT_MAX_MS ? (uint32_t)ms : FABRIC_TIMEOUT_MAX_MS;
    }
}

static enum message_result
read_headers(const struct message_reader *reader, uint32_t object, struct fabric_headers *headers)
{
    uint32_t metadata = 0;
    const struct field fields[] = {
        { FIELD_NAME("correlation_id", &headers->correlation_id), FIELD_REQUIRED },
        { FIELD_TEXT("source_cluster", &headers->source_cluster) },
        { FIELD_TEXT("target_cluster", &headers->target_cluster) },
        { FIELD_TEXTS("routing_path", &headers->routing_path, PATH_COUNT_MAX) },
        { FIELD_TEXTS("federation_path", &headers->federation_path, PATH_COUNT_MAX) },
        { FIELD_INTEGER("hop_budget", &headers->hop_budget), FIELD_SEEN(&headers->has_hop_budget) },
        { FIELD_TOKEN("metadata", &metadata) },
    };
    enum message_result result = message_read(reader, object, "headers", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && metadata != 0) {
        read_metadata(reader, metadata, headers);
    }
    return result;
}

static enum message_result
read_request(const struct message_reader *reader, uint32_t object, struct fabric_request *request)
{
    const struct field fields[] = {
        { FIELD_NAME("request_id", &request->request_id), FIELD_REQUIRED },
        { FIELD_NAME("command", &request->command), FIELD_REQUIRED },
        { FIELD_RAW_ARRAY("args", &request->args) },
        { FIELD_RAW_OBJECT("kwargs", &request->kwargs) },
        { FIELD_TEXTS("resources", &request->resources, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXT("function_id", &request->function_id) },
        { FIELD_TEXT("version_constraint", &request->version_constraint) },
        { FIELD_TEXT("target_cluster", &request->target_cluster) },
        { FIELD_TEXT("target_node", &request->target_node) },
        { FIELD_TEXT("reply_to", &request->reply_to) },
    };
    struct version_constraint constraint;
    request->args = SPAN("[]");
    request->kwargs = SPAN("{}");
    enum message_result result = message_read(reader, object, "payload", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK &&
        !version_constraint_parse(request->version_constraint, &constraint)) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "version_constraint");
    }
    return result;
}

static enum message_result
read_response(
    const struct message_reader *reader, uint32_t object, struct fabric_response *response)
{
    const struct field fields[] = {
        { FIELD_NAME("request_id", &response->request_id), FIELD_REQUIRED },
        { FIELD_FLAG("success", &response->success) },
        { FIELD_RAW("result", &response->result) },
        { FIELD_RAW_OBJECT("error", &response->error) },
        { FIELD_TEXT("responder", &response->responder) },
        { FIELD_TEXT("reply_to", &response->reply_to) },
        { FIELD_TEXT("reply_cluster", &response->reply_cluster) },
        { FIELD_TEXTS("routing_path", &response->routing_path, PATH_COUNT_MAX) },
    };
    response->result = SPAN("null");
    return message_read(reader, object, "payload", fields, COUNT_OF(fields));
}

/* What the payload of a message of type rpc is. Queues and caches have payloads with kinds of their own. */
static enum message_result
read_kind(const struct message_reader *reader, uint32_t payload, enum fabric_kind *kind)
{
    struct span text = SPAN_NONE;
    const struct field fields[] = { { FIELD_TEXT("kind", &text) } };
    *kind = FABRIC_OTHER;
    if (payload == 0 || json_kind_of(reader->doc, payload) != JSON_KIND_OBJECT) {
        return MESSAGE_OK;
    }
    enum message_result result = message_read(reader, payload, "payload", fields, COUNT_OF(fields));
    if (span_is(text, "rpc-request")) {
        *kind = FABRIC_REQUEST;
    } else if (span_is(text, "rpc-response")) {
        *kind = FABRIC_RESPONSE;
    }
    return result;
}

/* MESSAGE_OK also when there was none to read. */
static enum message_result
judge_topic(struct span topic)
{
    if (topic.data == NULL) {
        return MESSAGE_OK;
    }
    return topic.size == 0               ? MESSAGE_BAD_VALUE
           : topic.size > TOPIC_SIZE_MAX ? MESSAGE_TOO_LARGE
                                         : MESSAGE_OK;
}

enum message_result
fabric_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct fabric *fabric, struct message_fault *fault)
{
    uint32_t payload = 0;
    uint32_t headers_object = 0;
    struct span message_type = SPAN("data");
    struct fabric_headers headers = { .has_hop_budget = false };
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_NAME("message_id", &fabric->message_id), FIELD_REQUIRED },
        { FIELD_PROSE("topic", &fabric->topic), FIELD_REQUIRED },
        { FIELD_TEXT("message_type", &message_type) },
        { FIELD_TOKEN("payload", &payload) },
        { FIELD_OBJECT("headers", &headers_object), FIELD_REQUIRED },
    };
    CHECK(envelope->kind == ENVELOPE_FABRIC);
    *fabric = (struct fabric){ .kind = FABRIC_OTHER };
    enum message_result result =
        message_read(&reader, envelope->body, "payload", fields, COUNT_OF(fields));
    enum message_result topic_result = judge_topic(fabric->topic);
    if (topic_result != MESSAGE_OK) {
        return message_refuse(&reader, topic_result, "topic");
    }
    if (result == MESSAGE_OK) {
        result = read_headers(&reader, headers_object, &headers);
    }
    if (result == MESSAGE_OK && span_is(message_type, "rpc")) {
        result = read_kind(&reader, payload, &fabric->kind);
    } else if (span_is(message_type, "pubsub") && payload != 0) {
        fabric->kind = FABRIC_PUBLICATION;
    }
    if (result != MESSAGE_OK) {
        return result;
    }
    switch (fabric->kind) {
    case FABRIC_REQUEST:
        fabric->request.headers = headers;
        return read_request(&reader, payload, &fabric->request);
    case FABRIC_RESPONSE:
        fabric->response.headers = headers;
        return read_response(&reader, payload, &fabric->response);
    case FABRIC_PUBLICATION:
        fabric->publication = (struct fabric_publication){ .headers = headers };
        return pubsub_message_read(&reader, payload, &fabric->publication.published);
    case FABRIC_OTHER:
        fabric->other = headers;
        return MESSAGE_OK;
    }
    return result;
}

static struct text_list
salvage_path(const struct message_reader *reader, uint32_t headers)
{
    struct text_list path = { .count = 0 };
    const struct field field = { FIELD_TEXTS("routing_path", &path, PATH_COUNT_MAX) };
    bool is_read = headers != 0 && message_read(reader, headers, "", &field, 1) == MESSAGE_OK;
    return is_read ? path : (struct text_list){ .count = 0 };
}

static void
salvage_publication(
    const struct message_reader *reader, uint32_t body, uint32_t headers, struct fabric *fabric)
{
    struct span topic = SPAN_NONE;
    const struct field field = { FIELD_PROSE("topic", &topic) };
    if (message_read(reader, body, "", &field, 1) != MESSAGE_OK || topic.size == 0) {
        return;
    }
    fabric->kind = FABRIC_PUBLICATION;
    fabric->publication = (struct fabric_publication){
        .headers.correlation_id = find_text(reader, headers, "correlation_id"),
        .headers.source_cluster = find_text(reader, headers, "source_cluster"),
        .headers.routing_path = salvage_path(reader, headers),
        .published.topic = printable_cut(topic, NAME_SIZE_MAX),
    };
}

void
fabric_salvage(
    const struct envelope *envelope, struct message_scratch *scratch, struct fabric *fabric)
{
    struct message_fault ignored;
    const struct message_reader reader = { &envelope->doc, scratch->arena, &ignored };
    CHECK(envelope->kind == ENVELOPE_FABRIC);
    *fabric = (struct fabric){ .kind = FABRIC_OTHER };
    uint32_t payload = json_member(reader.doc, envelope->body, SPAN("payload"));
    uint32_t headers = json_member(reader.doc, envelope->body, SPAN("headers"));
    struct span kind = find_text(&reader, payload, "kind");
    struct span request_id = find_text(&reader, payload, "request_id");
    struct span type = find_text(&reader, envelope->body, "message_type");
    if (span_is(type, "pubsub")) {
        salvage_publication(&reader, envelope->body, headers, fabric);
        return;
    }
    if (request_id.size == 0 || !span_is(type, "rpc")) {
        return;
    }
    if (span_is(kind, "rpc-request")) {
        fabric->kind = FABRIC_REQUEST;
        fabric->request = (struct fabric_request){
            .request_id = request_id,
            .command = find_text(&reader, payload, "command"),
            .reply_to = find_text(&reader, payload, "reply_to"),
            .headers.source_cluster = find_text(&reader, headers, "source_cluster"),
            .headers.routing_path = salvage_path(&reader, headers),
        };
    } else if (span_is(kind, "rpc-response")) {
        fabric->kind = FABRIC_RESPONSE;
        fabric->response = (struct fabric_response){ .request_id = request_id };
    }
}

COLD static void
add_any_text(struct buf *buf, struct span key, struct span text)
{
    buf_add(buf, key);
    json_add_string(buf, text);
}

/* Append a JSON member, with one check of the free space for key and text. `key` is the literal `,"name":`. */
static ALWAYS_INLINE void
add_text(struct json_writer *writer, struct span key, struct span text)
{
    struct buf *buf = writer->buf;
    size_t start = buf->size;
    size_t size = key.size + text.size + 2;
    if (!buf_has_room(buf, size) || !json_copy_string(&buf->data[start + key.size], text)) {
        add_any_text(buf, key, text);
        return;
    }
    memcpy(&buf->data[start], key.data, key.size);
    buf->size = start + size;
}

static ALWAYS_INLINE void
add_optional(struct json_writer *writer, struct span key, struct span text)
{
    if (text.size == 0) {
        buf_add_inline(writer->buf, key);
        buf_add_inline(writer->buf, SPAN("null"));
    } else {
        add_text(writer, key, text);
    }
}

static ALWAYS_INLINE void
add_list(struct json_writer *writer, struct span key, const struct text_list *list)
{
    buf_add_inline(writer->buf, key);
    if (list->count == 0) {
        buf_add_inline(writer->buf, SPAN("[]"));
        return;
    }
    add_text(writer, SPAN("["), list->items[0]);
    for (uint32_t i = 1; i < list->count; i++) {
        add_text(writer, SPAN(","), list->items[i]);
    }
    buf_add_inline(writer->buf, SPAN("]"));
}

/* What is before the payload's own members, and its opening brace. */
static ALWAYS_INLINE struct json_writer
begin_message(struct buf *out, struct span message_id, const struct span topic[2])
{
    struct json_writer writer = json_write_into(out);
    add_text(
        &writer, SPAN("{\"role\":\"fabric-message\",\"payload\":{\"message_id\":"), message_id);
    buf_add_inline(out, SPAN(",\"topic\":\""));
    buf_add_inline(out, topic[0]);
    json_add_escaped(out, topic[1]);
    json_write_part(&writer,
        SPAN("\",\"message_type\":\"rpc\",\"delivery\":\"at_least_once\",\"payload\":{"), false);
    return writer;
}

static ALWAYS_INLINE void
add_metadata(struct json_writer *writer, struct span key, struct span text)
{
    if (text.size > 0) {
        add_text(writer, span_after(key, writer->comma ? 0 : 1), text);
        writer->comma = true;
    }
}

/* From hop_budget to the key of the timestamp. */
static void
add_last_headers(struct json_writer *writer, const struct fabric_headers *headers)
{
    json_write_part(writer, SPAN(",\"hop_budget\":"), false);
    if (headers->has_hop_budget) {
        json_write_i64(writer, headers->hop_budget);
    } else {
        json_write_null(writer);
    }
    json_write_part(writer, SPAN(",\"priority\":\"normal\",\"metadata\":{"), false);
    add_metadata(writer, SPAN(",\"traceparent\":"), headers->traceparent);
    add_metadata(writer, SPAN(",\"tracestate\":"), headers->tracestate);
    add_metadata(writer, SPAN(",\"federation\":"), headers->federation);
    add_metadata(writer, SPAN(",\"target_federation\":"), headers->target_federation);
    if (headers->timeout_ms > 0) {
        json_put_u64(writer, "timeout_ms", headers->timeout_ms);
    }
    json_write_part(writer, SPAN("}},\"timestamp\":"), false);
}

/* From behind the correlation_id to the end of the message. */
static void
end_headers(struct json_writer *writer, const struct fabric_headers *headers, struct wall now)
{
    add_optional(writer, SPAN(",\"source_cluster\":"), headers->source_cluster);
    add_optional(writer, SPAN(",\"target_cluster\":"), headers->target_cluster);
    add_list(writer, SPAN(",\"routing_path\":"), &headers->routing_path);
    add_list(writer, SPAN(",\"federation_path\":"), &headers->federation_path);
    size_t metadata = headers->traceparent.size | headers->tracestate.size |
                      headers->federation.size | headers->target_federation.size |
                      headers->timeout_ms;
    if (metadata == 0 && headers->has_hop_budget && headers->hop_budget == 5) {
        json_write_part(writer,
            SPAN(",\"hop_budget\":5,\"priority\":\"normal\",\"metadata\":{}},\"timestamp\":"),
            false);
    } else {
        add_last_headers(writer, headers);
    }
    json_write_seconds(writer, now.ns);
    json_write_part(writer, SPAN("}}"), true);
}

/* From the end of the payload on. */
static ALWAYS_INLINE void
end_message(struct json_writer *writer, const struct fabric_headers *headers, struct wall now)
{
    add_text(writer, SPAN("},\"headers\":{\"correlation_id\":"), headers->correlation_id);
    end_headers(writer, headers, now);
}

void
fabric_request_encode(struct buf *out, const struct fabric_request *request, struct wall now,
    struct fabric_request_split *split)
{
    const struct span topic[] = { SPAN(EXECUTE_TOPIC), request->command };
    size_t start = out->size;
    struct json_writer writer = begin_message(out, request->request_id, topic);
    add_text(&writer, SPAN("\"kind\":\"rpc-request\",\"request_id\":"), request->request_id);
    add_text(&writer, SPAN(",\"command\":"), request->command);
    json_write_part(&writer, SPAN(",\"args\":"), false);
    split->head_size = out->size - start;

    start = out->size;
    json_write_part(
        &writer, SPAN(",\"kwargs\":"), false); /* behind the args, which somebody else puts there */
    split->middle_size = out->size - start;

    start = out->size;
    add_list(&writer, SPAN(",\"resources\":"), &request->resources);
    add_optional(&writer, SPAN(",\"function_id\":"), request->function_id);
    add_optional(&writer, SPAN(",\"version_constraint\":"), request->version_constraint);
    add_optional(&writer, SPAN(",\"target_cluster\":"), request->target_cluster);
    add_optional(&writer, SPAN(",\"target_node\":"), request->target_node);
    add_text(&writer, SPAN(",\"reply_to\":"), request->reply_to);
    if (request->headers.federation_path.count == 0) {
        buf_add_inline(out, SPAN(",\"federation_path\":[],\"federation_remaining_hops\":null"));
    } else {
        add_list(&writer, SPAN(",\"federation_path\":"), &request->headers.federation_path);
        json_write_part(&writer, SPAN(",\"federation_remaining_hops\":null"), true);
    }
    end_message(&writer, &request->headers, now);
    split->tail_size = out->size - start;
}

void
fabric_response_encode(struct buf *out, const struct fabric_response *response, struct wall now,
    struct fabric_response_split *split)
{
    const struct span topic[] = { SPAN("mpreg.rpc.response"), SPAN("") };
    size_t start = out->size;
    struct json_writer writer = begin_message(out, response->request_id, topic);
    add_text(&writer, SPAN("\"kind\":\"rpc-response\",\"request_id\":"), response->request_id);
    json_write_part(&writer,
        response->success ? SPAN(",\"success\":true,\"result\":")
                          : SPAN(",\"success\":false,\"result\":"),
        false);
    if (!response->success) {
        json_write_null(&writer);
        json_put_raw(&writer, "error", response->error.size == 0 ? SPAN("null") : response->error);
    }
    split->head_size = out->size - start;

    start = out->size;
    /* Behind the result. */
    if (response->success) {
        add_text(&writer, SPAN(",\"error\":null,\"responder\":"), response->responder);
    } else {
        add_text(&writer, SPAN(",\"responder\":"), response->responder);
    }
    add_text(&writer, SPAN(",\"reply_to\":"), response->reply_to);
    add_optional(&writer, SPAN(",\"reply_cluster\":"), response->reply_cluster);
    add_list(&writer, SPAN(",\"routing_path\":"), &response->routing_path);
    end_message(&writer, &response->headers, now);
    split->tail_size = out->size - start;
}

void
fabric_notice_encode(
    struct buf *out, struct span topic, const struct fabric_headers *headers, struct wall now)
{
    const struct span parts[] = { topic, SPAN("") };
    struct json_writer writer = begin_message(out, headers->correlation_id, parts);
    end_message(&writer, headers, now);
}

void
fabric_publication_encode_head(struct buf *out, const struct fabric_publication *publication)
{
    buf_add_inline(out, SPAN("{\"role\":\"fabric-message\",\"payload\":{\"message_id\":"));
    json_add_string(out, publication->headers.correlation_id);
    buf_add_inline(out, SPAN(",\"topic\":"));
    json_add_string(out, publication->published.topic);
    buf_add_inline(
        out, SPAN(",\"message_type\":\"pubsub\",\"delivery\":\"broadcast\",\"payload\":"));
}

void
fabric_publication_encode_tail(struct buf *out, const struct fabric_publication *publication)
{
    struct json_writer writer = json_write_into(out);
    const struct fabric_headers *from = &publication->headers;
    /* A publication has no metadata. */
    const struct fabric_headers headers = {
        .source_cluster = from->source_cluster,
        .target_cluster = from->target_cluster,
        .routing_path = from->routing_path,
        .federation_path = from->federation_path,
        .has_hop_budget = from->has_hop_budget,
        .hop_budget = from->hop_budget,
    };
    add_text(&writer, SPAN(",\"headers\":{\"correlation_id\":"), from->correlation_id);
    end_headers(&writer, &headers, publication->published.timestamp);
}

void
fabric_publication_encode(struct buf *out, const struct fabric_publication *publication)
{
    fabric_publication_encode_head(out, publication);
    buf_add(out, publication->published.message);
    fabric_publication_encode_tail(out, publication);
}

void
fabric_error_encode(struct buf *out, struct span error, struct span command, struct span error_type)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_string(&writer, "error", error);
    json_put_string(&writer, "command", command);
    json_put_string(&writer, "error_type", error_type);
    json_end_object(&writer);
}

/* The token of a member of an error object; 0: there is none. */
static uint32_t
error_member(struct span error, struct span key, struct json_tape *tape, struct json_doc *doc)
{
    return json_scan(error, NULL, 0, tape, doc, NULL) == JSON_OK ? json_member(doc, 0, key) : 0;
}

int64_t
fabric_error_code(struct span error, struct json_tape *tape)
{
    struct json_doc doc;
    int64_t code = 0;
    uint32_t index = error_member(error, SPAN("code"), tape, &doc);
    return index != 0 && json_read_integer(&doc, index, &code) ? code : 0;
}

struct span
fabric_error_type(struct span error, struct json_tape *tape)
{
    struct json_doc doc;
    uint32_t index = error_member(error, SPAN("error_type"), tape, &doc);
    bool found = index != 0 && json_kind_of(&doc, index) == JSON_KIND_STRING;
    return found ? span_part(json_raw(&doc, index), 1, json_raw(&doc, index).size - 2) : SPAN_NONE;
}

bool
fabric_error_is_overload(struct span error, struct json_tape *tape)
{
    return span_is(fabric_error_type(error, tape), FABRIC_TYPE_OVERLOADED) ||
           fabric_error_code(error, tape) == FABRIC_CODE_OVERLOADED;
}

bool
fabric_error_did_not_run(struct span error, struct json_tape *tape)
{
    struct json_doc doc;
    uint32_t text = 0;
    uint32_t type = 0;
    uint32_t details = 0;
    const struct json_want wants[] = {
        { SPAN("error"), &text },
        { SPAN("error_type"), &type },
        { SPAN("details"), &details },
    };
    if (json_scan(error, NULL, 0, tape, &doc, NULL) != JSON_OK ||
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK) {
        return false;
    }
    if (details != 0) {
        uint32_t executed = json_member(&doc, details, SPAN("executed"));
        return executed != 0 && span_is(json_raw(&doc, executed), "false");
    }
    /* An error that a function raised always has a type, and may have any text. */
    return type == 0 && text != 0 && span_is(json_raw(&doc, text), "\"fabric_route_not_found\"");
}
