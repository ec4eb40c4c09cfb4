/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quick.c - see quick.h. Members are listed in the order in which the reference writes them. A read_ function returns the
 * position behind its value, or NULL.
 */
#include "core/wire/quick.h"

#include <assert.h>

#include "core/json/json_plain.h"
#include "core/json/json_skip.h"
#include "core/wire/version.h"

/* Longer lists are rare, and below every cap. */
#define QUICK_LIST_MAX 6u

/*
 * Reading the members of one compact JSON object:
 *
 *     while (quick_pass(&object)) {
 *         quick_text(&object, QUICK_KEY("name"), &name);
 *         quick_flag(&object, QUICK_KEY("done"), &done);
 *     }
 *
 * Each line takes its member if that is the next one. So members in the expected order take one pass, and others some more.
 * An unknown key, a repeated key or an unusual value stops the reading, and quick_close() returns NULL. As with
 * message_fields.h, a place keeps its default when the member is absent or null.
 *
 * All is inlined, so that keys are compared as constants and the object lives in registers.
 */

#define QUICK_KEY(name_) SPAN("\"" name_ "\":")

struct quick_object {
    const uint8_t *at; /* the brace or comma before the next member; `end` after a failure */
    const uint8_t *end;
    const uint8_t *pass_at; /* where this pass began */
    uint8_t separator;      /* that is due at `at` */
    uint32_t line;          /* one bit, of the line that comes next */
    uint32_t taken;         /* lines that have had their member */
};

/* `separator` is '{' at the beginning of an object, and ',' behind a member that the caller has read. */
static ALWAYS_INLINE struct quick_object
quick_open(const uint8_t *at, const uint8_t *end, uint8_t separator)
{
    return (struct quick_object){ .at = at, .end = end, .separator = separator };
}

static ALWAYS_INLINE bool
quick_pass(struct quick_object *object)
{
    bool has_moved = object->at != object->pass_at;
    object->pass_at = object->at;
    object->line = 1;
    return has_moved && object->at < object->end && *object->at == object->separator;
}

/* Step over `text` if it comes next. */
static ALWAYS_INLINE bool
quick_take(struct quick_object *object, struct span text)
{
    if ((size_t)(object->end - object->at) < text.size ||
        memcmp(object->at, text.data, text.size) != 0) {
        return false;
    }
    object->at += text.size;
    return true;
}

/* The position behind an object with at least one member, or NULL. */
static ALWAYS_INLINE const uint8_t *
quick_close(struct quick_object *object)
{
    return object->separator == ',' && quick_take(object, SPAN("}")) ? object->at : NULL;
}

/* Go on at `at`; NULL is a failure. */
static ALWAYS_INLINE void
quick_move(struct quick_object *object, const uint8_t *at)
{
    object->at = at == NULL ? object->end : at;
}

/* true: the next member begins with `key`, and at least one byte follows at object->at. */
static ALWAYS_INLINE bool
quick_member(struct quick_object *object, struct span key)
{
    uint32_t line = object->line;
    object->line <<= 1;
    if (__builtin_expect((size_t)(object->end - object->at) <= key.size + 1 ||
                             memcmp(object->at + 1, key.data, key.size) != 0 ||
                             *object->at != object->separator || (object->taken & line) != 0,
            0)) {
        return false;
    }
    object->taken |= line;
    object->separator = ',';
    object->at += key.size + 1;
    return true;
}

/* Likewise, and its value is not null. */
static ALWAYS_INLINE bool
quick_value(struct quick_object *object, struct span key)
{
    return quick_member(object, key) && (*object->at != 'n' || !quick_take(object, SPAN("null")));
}

/* From behind its opening quote. */
static const uint8_t *
read_long_string(const uint8_t *start, const uint8_t *end)
{
    const uint8_t *at = json_plain_long_end(start, end);
    return at < end && *at == '"' && (size_t)(at - start) <= NAME_SIZE_MAX ? at + 1 : NULL;
}

/* object->at is at the opening quote. Names and ids have at most three blocks, and need no further check of their size. */
static ALWAYS_INLINE struct span
quick_string(struct quick_object *object)
{
    static_assert(3 * JSON_BLOCK_SIZE <= NAME_SIZE_MAX, "a short string is a valid name");
    const uint8_t *start = object->at + 1;
    if (__builtin_expect((size_t)(object->end - start) > 3 * JSON_BLOCK_SIZE, 1)) {
        size_t size = 0;
#pragma GCC unroll 3
        for (size_t i = 0; i < 3; i++) {
            size += json_block_run(json_block_plain(start + size));
            if (start[size] == '"') {
                object->at = start + size + 1;
                return (struct span){ start, size };
            }
        }
    }
    const uint8_t *behind = read_long_string(start, object->end);
    quick_move(object, behind);
    return (struct span){ start, behind == NULL ? 0 : (size_t)(behind - 1 - start) };
}

static ALWAYS_INLINE void
quick_text(struct quick_object *object, struct span key, struct span *text)
{
    if (!quick_member(object, key)) {
        return;
    }
    if (*object->at == '"') {
        *text = quick_string(object);
    } else if (!quick_take(object, SPAN("null"))) {
        quick_move(object, NULL);
    }
}

static ALWAYS_INLINE void
quick_flag(struct quick_object *object, struct span key, bool *flag)
{
    if (quick_value(object, key)) {
        *flag = quick_take(object, SPAN("true"));
        quick_move(object, *flag || quick_take(object, SPAN("false")) ? object->at : NULL);
    }
}

/* A number of one digit; a second one fails as what comes next. */
static ALWAYS_INLINE bool
quick_digit(struct quick_object *object, struct span key, int64_t *value)
{
    if (!quick_value(object, key)) {
        return false;
    }
    *value = *object->at - '0';
    quick_move(object, *value >= 0 && *value <= 9 ? object->at + 1 : NULL);
    return true;
}

/* A positive number of at most seven digits; anything more fails as what comes next. */
static ALWAYS_INLINE void
quick_number(struct quick_object *object, struct span key, uint32_t *value)
{
    if (!quick_value(object, key)) {
        return;
    }
    quick_move(object, *object->at >= '1' && *object->at <= '9' ? object->at : NULL);
    *value = 0;
    while (
        *value < 1000000 && object->at < object->end && *object->at >= '0' && *object->at <= '9') {
        *value = *value * 10 + (uint32_t)(*object->at++ - '0');
    }
}

/* A value as it was written. `opener` is its first byte, or 0 for any value. */
static ALWAYS_INLINE void
quick_raw(struct quick_object *object, struct span key, uint8_t opener, struct span *raw)
{
    if (quick_value(object, key)) {
        const uint8_t *start = object->at;
        if (opener != '{' || !quick_take(object, SPAN("{}"))) {
            quick_move(
                object, opener == 0 || *start == opener ? json_skip(start, object->end) : NULL);
        }
        *raw = (struct span){ start, (size_t)(object->at - start) };
    }
}

/* A member that nobody reads. */
static ALWAYS_INLINE void
quick_ignore(struct quick_object *object, struct span key)
{
    if (quick_value(object, key) && !quick_take(object, SPAN("[]"))) {
        quick_move(object, json_skip(object->at, object->end));
    }
}

static const uint8_t *
read_list(const uint8_t *at, const uint8_t *end, struct arena *arena, struct text_list *list)
{
    struct quick_object array = quick_open(at, end, '[');
    struct span *items = arena_take_raw(arena, QUICK_LIST_MAX * sizeof(*items));
    if (items == NULL || !quick_take(&array, SPAN("["))) {
        return NULL;
    }
    uint32_t count = 0;
    do {
        if (array.at == end || *array.at != '"') {
            return NULL;
        }
        items[count++] = quick_string(&array);
    } while (count < QUICK_LIST_MAX && quick_take(&array, SPAN(",")));
    *list = (struct text_list){ .items = items, .count = count };
    return quick_take(&array, SPAN("]")) ? array.at : NULL;
}

static ALWAYS_INLINE void
quick_list(
    struct quick_object *object, struct span key, struct arena *arena, struct text_list *list)
{
    if (quick_value(object, key) && !quick_take(object, SPAN("[]"))) {
        quick_move(object, read_list(object->at, object->end, arena, list));
    }
}

/* Between servers. */

static const uint8_t *
read_metadata(const uint8_t *at, const uint8_t *end, struct fabric_headers *headers)
{
    struct quick_object object = quick_open(at, end, '{');
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("traceparent"), &headers->traceparent);
        quick_text(&object, QUICK_KEY("tracestate"), &headers->tracestate);
        quick_text(&object, QUICK_KEY("federation"), &headers->federation);
        quick_text(&object, QUICK_KEY("target_federation"), &headers->target_federation);
        quick_number(&object, QUICK_KEY("timeout_ms"), &headers->timeout_ms);
    }
    headers->traceparent = traceparent_read(headers->traceparent).text;
    headers->tracestate =
        headers->traceparent.size > 0 ? tracestate_read(headers->tracestate) : SPAN_NONE;
    return quick_close(&object);
}

static const uint8_t *
read_headers(
    const uint8_t *at, const uint8_t *end, struct arena *arena, struct fabric_headers *headers)
{
    struct quick_object object = quick_open(at, end, '{');
    struct span priority;
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("correlation_id"), &headers->correlation_id);
        quick_text(&object, QUICK_KEY("source_cluster"), &headers->source_cluster);
        quick_text(&object, QUICK_KEY("target_cluster"), &headers->target_cluster);
        quick_list(&object, QUICK_KEY("routing_path"), arena, &headers->routing_path);
        quick_list(&object, QUICK_KEY("federation_path"), arena, &headers->federation_path);
        headers->has_hop_budget |=
            quick_digit(&object, QUICK_KEY("hop_budget"), &headers->hop_budget);
        quick_text(&object, QUICK_KEY("priority"), &priority);
        if (quick_value(&object, QUICK_KEY("metadata")) && !quick_take(&object, SPAN("{}"))) {
            quick_move(&object, read_metadata(object.at, end, headers));
        }
    }
    return headers->correlation_id.size > 0 ? quick_close(&object) : NULL;
}

static const uint8_t *
read_request(
    const uint8_t *at, const uint8_t *end, struct arena *arena, struct fabric_request *request)
{
    struct quick_object object = quick_open(at, end, ',');
    struct version_constraint constraint;
    *request = (struct fabric_request){ .args = SPAN("[]"), .kwargs = SPAN("{}") };
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("request_id"), &request->request_id);
        quick_text(&object, QUICK_KEY("command"), &request->command);
        quick_raw(&object, QUICK_KEY("args"), '[', &request->args);
        quick_raw(&object, QUICK_KEY("kwargs"), '{', &request->kwargs);
        quick_list(&object, QUICK_KEY("resources"), arena, &request->resources);
        quick_text(&object, QUICK_KEY("function_id"), &request->function_id);
        quick_text(&object, QUICK_KEY("version_constraint"), &request->version_constraint);
        quick_text(&object, QUICK_KEY("target_cluster"), &request->target_cluster);
        quick_text(&object, QUICK_KEY("target_node"), &request->target_node);
        quick_text(&object, QUICK_KEY("reply_to"), &request->reply_to);
        quick_ignore(&object, QUICK_KEY("federation_path"));
        quick_ignore(&object, QUICK_KEY("federation_remaining_hops"));
    }
    bool valid = request->request_id.size > 0 && request->command.size > 0 &&
                 (request->version_constraint.size == 0 ||
                     version_constraint_parse(request->version_constraint, &constraint));
    return valid ? quick_close(&object) : NULL;
}

static const uint8_t *
read_response(
    const uint8_t *at, const uint8_t *end, struct arena *arena, struct fabric_response *response)
{
    struct quick_object object = quick_open(at, end, ',');
    *response = (struct fabric_response){ .result = SPAN("null") };
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("request_id"), &response->request_id);
        quick_flag(&object, QUICK_KEY("success"), &response->success);
        quick_raw(&object, QUICK_KEY("result"), 0, &response->result);
        quick_raw(&object, QUICK_KEY("error"), '{', &response->error);
        quick_text(&object, QUICK_KEY("responder"), &response->responder);
        quick_text(&object, QUICK_KEY("reply_to"), &response->reply_to);
        quick_text(&object, QUICK_KEY("reply_cluster"), &response->reply_cluster);
        quick_list(&object, QUICK_KEY("routing_path"), arena, &response->routing_path);
    }
    return response->request_id.size > 0 ? quick_close(&object) : NULL;
}

/* A published message. */
static const uint8_t *
read_message(const uint8_t *at, const uint8_t *end, struct pubsub_publish *message)
{
    struct quick_object object = quick_open(at, end, '{');
    struct span seconds = SPAN_NONE;
    *message = (struct pubsub_publish){ .headers = SPAN("{}"), .portable = true };
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("topic"), &message->topic);
        quick_raw(&object, QUICK_KEY("payload"), 0, &message->payload);
        quick_raw(&object, QUICK_KEY("timestamp"), 0, &seconds);
        quick_text(&object, QUICK_KEY("message_id"), &message->message_id);
        quick_text(&object, QUICK_KEY("publisher"), &message->publisher);
        if (quick_member(&object, QUICK_KEY("headers"))) {
            const uint8_t *start = object.at;
            quick_move(&object, *start == '{' ? json_skip(start, end) : NULL);
            message->headers = (struct span){ start, (size_t)(object.at - start) };
        }
        (void)quick_member(&object, SPAN("\"routing_path\":null"));
        (void)quick_member(&object, SPAN("\"current_hop\":null"));
    }
    const struct json_token token = { .size = (uint32_t)seconds.size, .kind = JSON_KIND_NUMBER };
    /* A larger message may have more values than json_scan() takes. */
    bool valid =
        quick_close(&object) != NULL && (size_t)(end - at) < JSON_TOKENS_MAX &&
        message->topic.size > 0 && message->payload.size > 0 && message->message_id.size > 0 &&
        message->publisher.size > 0 && seconds.size > 0 && seconds.data[0] >= '0' &&
        seconds.data[0] <= '9' &&
        json_read_nanoseconds(&(struct json_doc){ seconds, &token, 1 }, 0, &message->timestamp.ns);
    message->message = (struct span){ at, (size_t)(object.at - at) };
    return valid ? object.at : NULL;
}

/* The payload, a publication or a call that names its kind first, and the headers directly behind it. */
static const uint8_t *
read_payload(const uint8_t *at, const uint8_t *end, bool is_pubsub, struct arena *arena,
    struct fabric *fabric)
{
    struct quick_object object = quick_open(at, end, ',');
    struct fabric_headers *headers;
    if (is_pubsub) {
        fabric->kind = FABRIC_PUBLICATION;
        headers = &fabric->publication.headers;
        *headers = (struct fabric_headers){ .has_hop_budget = false };
        quick_move(&object, read_message(at, end, &fabric->publication.published));
    } else if (quick_take(&object, SPAN("{\"kind\":\"rpc-request\""))) {
        fabric->kind = FABRIC_REQUEST;
        headers = &fabric->request.headers;
        quick_move(&object, read_request(object.at, end, arena, &fabric->request));
    } else if (quick_take(&object, SPAN("{\"kind\":\"rpc-response\""))) {
        fabric->kind = FABRIC_RESPONSE;
        headers = &fabric->response.headers;
        quick_move(&object, read_response(object.at, end, arena, &fabric->response));
    } else {
        return NULL;
    }
    return quick_take(&object, SPAN(",\"headers\":")) ? read_headers(object.at, end, arena, headers)
                                                      : NULL;
}

/* Inlined into its large caller, its keys would count as unlikely there, and gcc would compare them by calls of memcmp(). */
__attribute__((noinline)) bool
quick_fabric(struct span message, struct arena *arena, struct fabric *fabric)
{
    const struct span head = SPAN("{\"role\":\"fabric-message\",\"payload\":");
    if (!span_starts_with(message, head)) {
        return false;
    }
    const uint8_t *end = message.data + message.size;
    struct quick_object object = quick_open(message.data + head.size, end, '{');
    struct span delivery;
    bool is_rpc = false;
    bool is_pubsub = false;
    fabric->kind = FABRIC_OTHER;
    fabric->message_id = fabric->topic = SPAN_NONE;
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("message_id"), &fabric->message_id);
        quick_text(&object, QUICK_KEY("topic"), &fabric->topic);
        is_rpc |= quick_member(&object, SPAN("\"message_type\":\"rpc\""));
        is_pubsub |= quick_member(&object, SPAN("\"message_type\":\"pubsub\""));
        quick_text(&object, QUICK_KEY("delivery"), &delivery);
        if (quick_member(&object, QUICK_KEY("payload"))) {
            quick_move(&object, read_payload(object.at, end, is_pubsub, arena, fabric));
        }
        quick_ignore(&object, QUICK_KEY("timestamp"));
    }
    return is_rpc != is_pubsub && is_pubsub == (fabric->kind == FABRIC_PUBLICATION) &&
           fabric->kind != FABRIC_OTHER && fabric->message_id.size > 0 && fabric->topic.size > 0 &&
           quick_take(&object, SPAN("}}")) && object.at == end;
}

/* Of clients. */

/* An array of one command. */
static const uint8_t *
read_commands(
    const uint8_t *at, const uint8_t *end, struct arena *arena, struct rpc_request *request)
{
    struct quick_object object = quick_open(at, end, '{');
    struct rpc_command *command = arena_take_raw(arena, sizeof(*command));
    if (command == NULL || !quick_take(&object, SPAN("["))) {
        return NULL;
    }
    *command = (struct rpc_command){ .args = SPAN("[]"), .kwargs = SPAN("{}") };
    while (quick_pass(&object)) {
        quick_text(&object, QUICK_KEY("name"), &command->name);
        quick_text(&object, QUICK_KEY("fun"), &command->function);
        quick_raw(&object, QUICK_KEY("args"), '[', &command->args);
        quick_raw(&object, QUICK_KEY("kwargs"), '{', &command->kwargs);
        quick_list(&object, QUICK_KEY("locs"), arena, &command->resources);
        quick_text(&object, QUICK_KEY("function_id"), &command->function_id);
        quick_text(&object, QUICK_KEY("version_constraint"), &command->version_constraint);
        quick_text(&object, QUICK_KEY("target_cluster"), &command->target_cluster);
        (void)quick_member(&object, SPAN("\"routing_topic\":null"));
    }
    request->commands = command;
    request->command_count = 1;
    bool valid = command->name.size > 0 && command->function.size > 0;
    return valid && quick_take(&object, SPAN("}]")) ? object.at : NULL;
}

bool
quick_rpc(struct span message, struct arena *arena, struct rpc_request *request)
{
    const struct span head = SPAN("{\"role\":\"rpc\"");
    if (!span_starts_with(message, head)) {
        return false;
    }
    const uint8_t *end = message.data + message.size;
    struct quick_object object = quick_open(message.data + head.size, end, ',');
    *request = (struct rpc_request){ .command_count = 0 };
    while (quick_pass(&object)) {
        if (quick_member(&object, QUICK_KEY("cmds"))) {
            quick_move(&object, read_commands(object.at, end, arena, request));
        }
        quick_text(&object, QUICK_KEY("u"), &request->u);
        if (quick_member(&object, QUICK_KEY("headers"))) {
            request->dialect = dialect_of_message(true);
            quick_move(&object, json_skip(object.at, end));
        }
        quick_text(&object, QUICK_KEY("traceparent"), &request->traceparent);
        quick_text(&object, QUICK_KEY("tracestate"), &request->tracestate);
        quick_flag(&object, QUICK_KEY("return_intermediate_results"),
            &request->return_intermediate_results);
        (void)quick_member(&object, SPAN("\"intermediate_result_callback_topic\":null"));
        quick_flag(
            &object, QUICK_KEY("include_execution_summary"), &request->include_execution_summary);
        (void)quick_member(&object, SPAN("\"debug_mode\":false"));
    }
    request->traceparent = traceparent_read(request->traceparent).text;
    request->tracestate =
        request->traceparent.size > 0 ? tracestate_read(request->tracestate) : SPAN_NONE;
    return request->command_count > 0 && request->u.size > 0 && quick_close(&object) == end;
}
