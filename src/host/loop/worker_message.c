/* SPDX-License-Identifier: Apache-2.0 */
/* worker_message.c - see worker_message.h. */
#include "host/loop/worker_message.h"

#include "base/printable.h"
#include "base/reason.h"
#include "core/json/json_put.h"

/* Escaped, an error must fit the smallest message that a member takes, 1 MiB. */
constexpr size_t ERROR_TEXT_MAX = (size_t)64 * 1024;

static struct span
cut_text(struct worker_reader *reader, struct span text)
{
    const struct span head = printable_cut(text, ERROR_TEXT_MAX);
    const struct span marked =
        head.size == text.size ? text : ARENA_JOIN(&reader->arena, head, SPAN(" [cut]"));
    return marked.data == NULL ? head : marked;
}

static struct span
text_member(
    struct worker_reader *reader, const struct json_doc *doc, uint32_t index, const char *absent)
{
    bool text = index != 0 && json_kind_of(doc, index) == JSON_KIND_STRING;
    struct span value = text ? json_read_text(doc, index, &reader->arena) : SPAN_NONE;
    return value.data == NULL ? span_from_text(absent) : cut_text(reader, value);
}

static bool
read_error(struct worker_reader *reader, const struct json_doc *doc, uint32_t error,
    struct worker_result *result)
{
    uint32_t type = 0;
    uint32_t message = 0;
    const struct json_want wants[] = {
        { SPAN("type"), &type },
        { SPAN("message"), &message },
    };
    if (json_kind_of(doc, error) != JSON_KIND_OBJECT) {
        result->error_type = SPAN("Error");
        result->message = json_kind_of(doc, error) == JSON_KIND_STRING
                              ? text_member(reader, doc, error, "the worker gave no message")
                              : cut_text(reader, json_raw(doc, error));
        return true;
    }
    if (json_pick(doc, error, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK) {
        return false;
    }
    result->error_type = text_member(reader, doc, type, "Error");
    result->message = text_member(reader, doc, message, "the worker gave no message");
    return true;
}

/*
 * false: not even whose answer it is can be read. Python writes NaN and halves of characters into its JSON: the call has
 * to end at once all the same.
 */
static bool
scan_answer(
    struct worker_reader *reader, struct span line, struct json_doc *doc, enum json_result *fault)
{
    static const struct span opaque[] = { { (const uint8_t *)"result", 6 } };
    static const struct span unread[] = {
        { (const uint8_t *)"result", 6 },
        { (const uint8_t *)"error", 5 },
    };
    *fault = json_scan(line, opaque, COUNT_OF(opaque), &reader->tape, doc, NULL);
    return *fault == JSON_OK ||
           json_salvage(line, unread, COUNT_OF(unread), &reader->tape, doc) == JSON_OK;
}

/* What it answered cannot be sent to anybody. */
static void
spoil_answer(struct worker_reader *reader, enum json_result fault, struct worker_result *result)
{
    struct reason reason;
    reason_set(&reason, "the worker's answer is not JSON: %s", json_result_name(fault));
    result->success = false;
    result->error_type = SPAN("ValueError");
    result->message = arena_copy(&reader->arena, span_from_text(reason.text));
}

/* Whether a line without result and error repeats a request, as a debug print does. */
static bool
is_echo(const struct json_doc *doc)
{
    uint32_t function = 0;
    uint32_t args = 0;
    const struct json_want wants[] = {
        { SPAN("function"), &function },
        { SPAN("args"), &args },
    };
    return json_pick(doc, 0, wants, COUNT_OF(wants), NULL) == JSON_PICK_OK && function != 0 &&
           args != 0;
}

enum worker_message_kind
worker_message_read_answer(
    struct worker_reader *reader, struct span line, struct worker_result *result)
{
    struct json_doc doc;
    enum json_result fault;
    uint32_t id = 0;
    uint32_t value = 0;
    uint32_t error = 0;
    const struct json_want wants[] = {
        { SPAN("id"), &id },
        { SPAN("result"), &value },
        { SPAN("error"), &error },
    };
    int64_t number;
    if (!scan_answer(reader, line, &doc, &fault) ||
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK || id == 0 ||
        !json_read_integer(&doc, id, &number) || number < 0) {
        return WORKER_MESSAGE_OTHER;
    }
    if (value == 0 && error == 0 && is_echo(&doc)) {
        return WORKER_MESSAGE_ECHO;
    }
    if (error != 0 &&
        (json_kind_of(&doc, error) == JSON_KIND_NULL || span_is(json_raw(&doc, error), "false"))) {
        error = 0; /* both say that there is none, null as in JSON-RPC 1.0 */
    }
    result->ticket = (uint64_t)number;
    if (fault != JSON_OK) {
        spoil_answer(reader, fault, result);
        return WORKER_MESSAGE_ANSWER;
    }
    result->success = error == 0;
    result->result = value == 0 ? SPAN("null") : json_raw(&doc, value);
    if (error != 0) {
        return read_error(reader, &doc, error, result) ? WORKER_MESSAGE_ANSWER
                                                       : WORKER_MESSAGE_OTHER;
    }
    return value == 0 ? WORKER_MESSAGE_EMPTY_ANSWER : WORKER_MESSAGE_ANSWER;
}

bool
worker_message_read_said(struct worker_reader *reader, struct span line, struct worker_told *told)
{
    struct json_doc doc;
    uint32_t id = 0;
    uint32_t described = 0;
    uint32_t registered = 0;
    uint32_t withdrawn = 0;
    uint32_t cancellations = 0;
    const struct json_want wants[] = {
        { SPAN("id"), &id },
        { SPAN("describe"), &described },
        { SPAN("register"), &registered },
        { SPAN("withdraw"), &withdrawn },
        { SPAN("cancellations"), &cancellations },
    };
    if (json_scan(line, NULL, 0, &reader->tape, &doc, NULL) != JSON_OK ||
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK || id != 0) {
        return false;
    }
    if (cancellations != 0) {
        told->wants_cancellations = span_is(json_raw(&doc, cancellations), "true");
    }
    told->has_registered |= registered != 0;
    return described + registered + withdrawn + cancellations > 0;
}

/* White space may be a line's end in JSON; between us it ends a call. */
static void
add_on_one_line(struct buf *buf, struct span json)
{
    size_t from = buf->size + span_find(span_part(json, 0, span_find(json, '\n')), '\r');
    buf_add(buf, json);
    for (size_t at = from; at < buf->size; at++) {
        if (buf->data[at] == '\n' || buf->data[at] == '\r') {
            buf->data[at] = ' ';
        }
    }
}

static void
write_execution(struct json_writer *writer, const struct execution *execution)
{
    json_put_nonempty(writer, "tracestate", execution->tracestate);
    json_put_nonempty(writer, "version", execution->version);
    json_put_array(writer, "resources");
    for (uint32_t i = 0; i < execution->resource_count; i++) {
        json_write_string(writer, execution->resources[i]);
    }
    json_end_array(writer);
    json_put_nonempty(writer, "federation", execution->federation);
    json_put_seconds(writer, "deadline", execution->deadline.ns);
}

void
worker_message_write_call(struct buf *bytes, const struct worker_question *question)
{
    struct json_writer writer = json_write_into(bytes);
    json_begin_object(&writer);
    json_put_u64(&writer, "id", question->ticket);
    json_put_string(&writer, "function", question->function);
    buf_add_text(bytes, ",\"args\":");
    add_on_one_line(bytes, question->args);
    buf_add_text(bytes, ",\"kwargs\":");
    add_on_one_line(bytes, question->kwargs);
    json_put_nonempty(&writer, "traceparent", question->traceparent);
    if (question->execution != NULL) {
        write_execution(&writer, question->execution);
    }
    buf_add_text(bytes, "}\n");
}
