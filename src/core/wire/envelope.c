/* SPDX-License-Identifier: Apache-2.0 */
/*
 * envelope.c - the outermost object: what a message is, and the plain answers.
 */
#include "core/wire/envelope.h"

#include "core/json/json_write.h"
#include "core/wire/message_fields.h"

static const struct {
    const char *role;
    enum envelope_kind kind;
} roles[] = {
    { "server", ENVELOPE_STATUS }, /* or a GOODBYE: `what` tells */
    { "rpc", ENVELOPE_RPC },
    { "fabric-gossip", ENVELOPE_GOSSIP },
    { "fabric-message", ENVELOPE_FABRIC },
    { "pubsub-publish", ENVELOPE_PUBLISH },
    { "pubsub-subscribe", ENVELOPE_SUBSCRIBE },
    { "pubsub-unsubscribe", ENVELOPE_UNSUBSCRIBE },
    { "consensus-proposal", ENVELOPE_CONSENSUS },
    { "consensus-vote", ENVELOPE_CONSENSUS },
    { "pubsub-ack", ENVELOPE_NOTICE },
    { "pubsub-notification", ENVELOPE_NOTICE },
};

/* Tokens of the members that tell what a message is; 0 when absent. */
struct head {
    uint32_t role;
    uint32_t r;
    uint32_t error;
    uint32_t u;
    uint32_t server;
    uint32_t payload;
};

/* Keys of values that are passed on as they came. */
static const struct span opaque[] = {
    { (const uint8_t *)"args", 4 },
    { (const uint8_t *)"kwargs", 6 },
    { (const uint8_t *)"result", 6 },
    { (const uint8_t *)"r", 1 },
    { (const uint8_t *)"rpc_summary", 11 },
    { (const uint8_t *)"rpc_spec", 8 },
};

/* The content of a publication between members. The two objects around it have the same key. */
static const struct json_nested_key publication_payload = { { (const uint8_t *)"payload", 7 }, 3 };

/* Index the document. */
static enum message_result
scan(struct span message, struct message_scratch *scratch, struct json_doc *doc,
    struct message_fault *fault)
{
    enum message_result result = MESSAGE_OK;
    enum json_result json = json_scan_nested(
        message, opaque, COUNT_OF(opaque), &publication_payload, scratch->tape, doc);
    switch (json) {
    case JSON_OK:
        return MESSAGE_OK;
    case JSON_SYNTAX:
    case JSON_BAD_UTF8:
    case JSON_BAD_ESCAPE:
    case JSON_TOO_DEEP:
    case JSON_BIG_NUMBER:
        result = MESSAGE_NOT_JSON;
        break;
    case JSON_TOO_MANY:
        result = MESSAGE_TOO_LARGE;
        break;
    case JSON_NO_MEMORY:
        result = MESSAGE_NO_MEMORY;
        break;
    }
    *fault = (struct message_fault){ .result = result, .key = "", .json = json };
    return result;
}

static bool
has_value(const struct json_doc *doc, uint32_t value)
{
    return value != 0 && json_kind_of(doc, value) != JSON_KIND_NULL;
}

/*
 * What cannot be a request and looks like an answer is one: an error that was answered with an error would go back and
 * forth for ever.
 */
static bool
is_answer(const struct json_doc *doc, const struct head *head)
{
    return head->r != 0 || (!has_value(doc, head->role) && has_value(doc, head->error));
}

/* The role that the reference would name in its complaint; it prints None for none. */
static enum message_result
read_other_role(const struct message_reader *reader, uint32_t value, struct span *role)
{
    if (!has_value(reader->doc, value)) {
        *role = SPAN("None");
        return MESSAGE_OK;
    }
    if (json_kind_of(reader->doc, value) == JSON_KIND_STRING) {
        return message_read_text(reader, value, "role", role);
    }
    struct span raw = json_raw(reader->doc, value);
    if (raw.size > NAME_SIZE_MAX) {
        return message_refuse(reader, MESSAGE_TOO_LARGE, "role");
    }
    *role = raw;
    return MESSAGE_OK;
}

/* Kind and role. GOODBYE is still called STATUS. */
static enum message_result
classify(const struct message_reader *reader, const struct head *head, struct envelope *envelope)
{
    for (size_t i = 0; i < COUNT_OF(roles) && head->role != 0; i++) {
        struct span role = span_from_text(roles[i].role);
        if (json_text_is(reader->doc, head->role, role)) {
            envelope->kind = roles[i].kind;
            envelope->role = role;
            return MESSAGE_OK;
        }
    }
    if (is_answer(reader->doc, head)) {
        envelope->kind = ENVELOPE_RESPONSE;
        return MESSAGE_OK;
    }
    envelope->kind = ENVELOPE_OTHER_ROLE;
    return read_other_role(reader, head->role, &envelope->role);
}

/* Whether the reference reads `u` of this kind, so that it must be a string if it is there. */
static bool
uses_u(enum envelope_kind kind)
{
    switch (kind) {
    case ENVELOPE_STATUS:
    case ENVELOPE_GOODBYE:
    case ENVELOPE_RPC:
    case ENVELOPE_PUBLISH:
    case ENVELOPE_SUBSCRIBE:
    case ENVELOPE_UNSUBSCRIBE:
    case ENVELOPE_OTHER_ROLE:
        return true;
    case ENVELOPE_GOSSIP:
    case ENVELOPE_FABRIC:
    case ENVELOPE_CONSENSUS:
    case ENVELOPE_NOTICE:
    case ENVELOPE_RESPONSE:
        return false;
    }
    return false;
}

static enum message_result
read_u(const struct message_reader *reader, uint32_t value, struct envelope *envelope)
{
    const struct field used = { FIELD_TEXT("u", &envelope->u),
        .required = envelope->kind == ENVELOPE_STATUS };
    const struct field unused = { FIELD_PROSE("u", &envelope->u) };
    if (uses_u(envelope->kind)) {
        return message_read_field(reader, value, &used);
    }
    bool is_text = value != 0 && json_kind_of(reader->doc, value) == JSON_KIND_STRING;
    return is_text ? message_read_field(reader, value, &unused) : MESSAGE_OK;
}

static enum message_result
read_what(const struct message_reader *reader, struct envelope *envelope)
{
    struct span what = SPAN("STATUS");
    const struct field fields[] = { { FIELD_TEXT("what", &what) } };
    enum message_result result =
        message_read(reader, envelope->body, "server", fields, COUNT_OF(fields));
    if (result != MESSAGE_OK) {
        return result;
    }
    bool goodbye = span_is(what, "GOODBYE");
    if (!goodbye && !span_is(what, "STATUS")) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "what");
    }
    envelope->kind = goodbye ? ENVELOPE_GOODBYE : ENVELOPE_STATUS;
    return MESSAGE_OK;
}

/* What found->doc is. */
static enum message_result
read_envelope(struct message_scratch *scratch, struct envelope *found, struct message_fault *fault)
{
    struct head head = { .role = 0 };
    struct message_reader reader = { &found->doc, scratch->arena, fault };
    /* The object that the decoder of the kind works on. */
    const struct field server = { FIELD_OBJECT("server", &found->body), FIELD_REQUIRED };
    const struct field payload = { FIELD_OBJECT("payload", &found->body), FIELD_REQUIRED };
    const struct field fields[] = {
        { FIELD_TOKEN("role", &head.role) },
        { FIELD_TOKEN("r", &head.r) },
        { FIELD_TOKEN("error", &head.error) },
        { FIELD_TOKEN("u", &head.u) },
        { FIELD_TOKEN("server", &head.server) },
        { FIELD_TOKEN("payload", &head.payload) },
    };
    enum message_result result = message_read(&reader, 0, "", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK) {
        result = classify(&reader, &head, found);
    }
    if (result == MESSAGE_OK && found->kind == ENVELOPE_STATUS) {
        result = message_read_field(&reader, head.server, &server);
    } else if (result == MESSAGE_OK &&
               (found->kind == ENVELOPE_GOSSIP || found->kind == ENVELOPE_FABRIC)) {
        result = message_read_field(&reader, head.payload, &payload);
    }
    if (result == MESSAGE_OK) {
        result = read_u(&reader, head.u, found);
    }
    if (result == MESSAGE_OK && found->kind == ENVELOPE_STATUS) {
        result = read_what(&reader, found);
    }
    return result;
}

enum message_result
envelope_scan(struct span message, struct message_scratch *scratch, struct envelope *envelope,
    struct message_fault *fault)
{
    struct envelope found = { .body = 0 };
    enum message_result result = scan(message, scratch, &found.doc, fault);
    if (result == MESSAGE_OK) {
        result = read_envelope(scratch, &found, fault);
    }
    if (result == MESSAGE_OK) {
        *envelope = found;
    }
    return result;
}

bool
envelope_salvage(struct span message, struct message_scratch *scratch, struct envelope *envelope)
{
    struct envelope found = { .body = 0 };
    struct message_fault ignored;
    bool salvaged =
        json_salvage(message, opaque, COUNT_OF(opaque), scratch->tape, &found.doc) == JSON_OK &&
        read_envelope(scratch, &found, &ignored) == MESSAGE_OK;
    if (salvaged) {
        *envelope = found;
    }
    return salvaged;
}

enum message_result
answer_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct answer *answer, struct message_fault *fault)
{
    struct span details = SPAN_NONE;
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field error_fields[] = {
        { FIELD_INTEGER("code", &answer->error_code) },
        { FIELD_PROSE("message", &answer->error_message) },
        { FIELD_RAW("details", &details) },
    };
    const struct field fields[] = {
        { FIELD_RAW("r", &answer->r) },
        { FIELD_GROUP("error", error_fields), FIELD_SEEN(&answer->failed) },
    };
    CHECK(envelope->kind == ENVELOPE_RESPONSE);
    *answer = (struct answer){ .u = envelope->u };
    enum message_result result = message_read(&reader, 0, "", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && !span_is(details, "null")) {
        answer->error_details = details;
    }
    const struct json_doc *doc = &envelope->doc;
    answer->dialect = dialect_of_message(json_member(doc, 0, SPAN("headers")) != 0);
    answer->error_reason = answer->error_message;
    if (result == MESSAGE_OK && answer->failed &&
        dialect_habits(answer->dialect)->extends_responses) {
        const struct span text =
            message_find_text(&reader, json_member(doc, 0, SPAN("error")), "details");
        answer->error_reason = text.size > 0 ? text : answer->error_message;
    }
    return result;
}

void
answer_write_request(struct json_writer *writer, const struct answer_to *to)
{
    json_put_string(writer, "u", to->u);
    if (dialect_habits(to->dialect)->extends_responses) {
        json_put_object(writer, "headers");
        json_put_nonempty(writer, "traceparent", to->traceparent);
        json_put_nonempty(writer, "tracestate", to->tracestate);
        json_end_object(writer);
        json_put_optional(writer, "traceparent", to->traceparent);
        json_put_optional(writer, "tracestate", to->tracestate);
    }
}

/* What stands behind `error` in every answer. */
static void
encode_answer_end(struct json_writer *writer, const struct answer_to *to)
{
    answer_write_request(writer, to);
    json_put_raw(writer, "intermediate_results", SPAN("[]"));
    json_put_raw(writer, "execution_summary", SPAN("null"));
    json_end_object(writer);
}

void
answer_encode(struct buf *out, struct span r, struct span u)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_raw(&writer, "r", r);
    json_put_raw(&writer, "error", SPAN("null"));
    encode_answer_end(&writer, &(struct answer_to){ .u = u });
}

void
answer_encode_error(struct buf *out, int64_t code, struct span message, struct span details,
    const struct answer_to *to)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_raw(&writer, "r", SPAN("null"));
    json_put_object(&writer, "error");
    json_put_i64(&writer, "code", code);
    json_put_string(&writer, "message", message);
    json_put_raw(&writer, "details", details.size == 0 ? SPAN("null") : details);
    if (dialect_habits(to->dialect)->extends_responses) {
        json_put_bool(&writer, "retryable", dialect_is_retryable(to->dialect, code));
    }
    json_end_object(&writer);
    encode_answer_end(&writer, to);
}
