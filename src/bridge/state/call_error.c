/* SPDX-License-Identifier: Apache-2.0 */
/* call_error.c - codes, names and the error object. */
#include "bridge/state/call_error.h"

#include "core/json/json_put.h"

static const enum call_code codes[] = {
    CALL_NOT_FOUND,
    CALL_INVALID,
    CALL_TIMED_OUT,
    CALL_POLICY_REJECTED,
    CALL_LINK_DOWN,
    CALL_DEADLINE_EXCEEDED,
    CALL_RATE_LIMITED,
    CALL_OVERLOADED,
    CALL_PAYLOAD_TOO_LARGE,
    CALL_LOOP,
    CALL_BREAKER_OPEN,
    CALL_REMOTE_FAILED,
    CALL_DRAINING,
};

static_assert(
    COUNT_OF(codes) + CALL_RESULT_FAILED + 1 == CALL_RESULT_COUNT, "every code has a counter");

enum call_code
call_code_from_wire(uint16_t code)
{
    bool is_known = call_result_index((enum call_code)code) != CALL_RESULT_FAILED;
    return is_known ? (enum call_code)code : CALL_REMOTE_FAILED;
}

/* Links have the codes of MPREG 0.1, two of which mean something else in 0.3. */
static uint16_t
code_in_dialect(enum call_code code, enum dialect dialect)
{
    if (code == CALL_TIMED_OUT) {
        return dialect_code(dialect, DIALECT_ERROR_TIMED_OUT);
    }
    return code == CALL_INVALID ? dialect_code(dialect, DIALECT_ERROR_INVALID) : (uint16_t)code;
}

void
call_error_encode(
    struct buf *out, const struct call_error *error, struct span command, enum dialect dialect)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_string(&writer, "error", error->text);
    json_put_string(&writer, "command", command);
    json_put_text(&writer, "error_type", call_code_name(error->code));
    json_put_u64(&writer, "code", code_in_dialect(error->code, dialect));
    json_put_object(&writer, "details");
    json_put_string(&writer, "hop", error->hop);
    json_put_text(&writer, "side", error->side == CALL_NEAR ? "near" : "far");
    json_put_text(&writer, "reason", call_code_name(error->code));
    json_put_string(&writer, "rule", error->rule);
    if (error->not_run) {
        json_put_bool(&writer, "executed", false);
    }
    if (error->expects_way) {
        json_put_bool(&writer, "expected", true);
    }
    json_end_object(&writer);
    json_end_object(&writer);
}

bool
call_error_expects_way(struct span object, struct json_tape *tape)
{
    struct json_doc doc;
    uint32_t details = 0;
    uint32_t expected = 0;
    const struct json_want wants[] = { { SPAN("details"), &details },
        { SPAN("expected"), &expected } };
    return json_scan(object, NULL, 0, tape, &doc, NULL) == JSON_OK &&
           json_pick(&doc, 0, &wants[0], 1, NULL) == JSON_PICK_OK && details != 0 &&
           json_pick(&doc, details, &wants[1], 1, NULL) == JSON_PICK_OK && expected != 0;
}

struct span
call_error_text(struct span object, struct json_tape *tape, struct span otherwise)
{
    struct json_doc doc;
    if (json_scan(object, NULL, 0, tape, &doc, NULL) != JSON_OK) {
        return otherwise;
    }
    uint32_t text = json_member(&doc, 0, SPAN("error"));
    if (text == 0 || json_kind_of(&doc, text) != JSON_KIND_STRING || doc.tokens[text].escaped) {
        return otherwise;
    }
    struct span quoted = json_raw(&doc, text);
    return span_part(quoted, 1, quoted.size - 2);
}

const char *
call_code_name(enum call_code code)
{
    switch (code) {
    case CALL_NOT_FOUND:
        return "not_found";
    case CALL_INVALID:
        return "invalid";
    case CALL_TIMED_OUT:
        return "timed_out";
    case CALL_POLICY_REJECTED:
        return "policy_rejected";
    case CALL_LINK_DOWN:
        return "link_down";
    case CALL_DEADLINE_EXCEEDED:
        return "deadline_exceeded";
    case CALL_RATE_LIMITED:
        return "rate_limited";
    case CALL_OVERLOADED:
        return "overloaded";
    case CALL_PAYLOAD_TOO_LARGE:
        return "payload_too_large";
    case CALL_LOOP:
        return "loop";
    case CALL_BREAKER_OPEN:
        return "breaker_open";
    case CALL_REMOTE_FAILED:
        return "remote_failed";
    case CALL_DRAINING:
        return "draining";
    }
    return "unknown";
}

uint32_t
call_result_index(enum call_code code)
{
    for (uint32_t i = 0; i < COUNT_OF(codes); i++) {
        if (codes[i] == code) {
            return i + CALL_RESULT_FAILED + 1;
        }
    }
    return CALL_RESULT_FAILED;
}

const char *
call_result_name(uint32_t index)
{
    CHECK(index < CALL_RESULT_COUNT);
    if (index == CALL_RESULT_OK) {
        return "ok";
    }
    return index == CALL_RESULT_FAILED ? "failed"
                                       : call_code_name(codes[index - CALL_RESULT_FAILED - 1]);
}
