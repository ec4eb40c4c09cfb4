/* SPDX-License-Identifier: Apache-2.0 */
/* call_error.c - codes, names and the error object. */
#include "bridge/calls/call_error.h"

#include "core/json/json_put.h"

static const struct {
    enum call_code code;
    const char *name;
} codes[] = {
    { CALL_NOT_FOUND, "not_found" },
    { CALL_INVALID, "invalid" },
    { CALL_TIMED_OUT, "timed_out" },
    { CALL_POLICY_REJECTED, "policy_rejected" },
    { CALL_LINK_DOWN, "link_down" },
    { CALL_DEADLINE_EXCEEDED, "deadline_exceeded" },
    { CALL_RATE_LIMITED, "rate_limited" },
    { CALL_OVERLOADED, "overloaded" },
    { CALL_PAYLOAD_TOO_LARGE, "payload_too_large" },
    { CALL_LOOP, "loop" },
    { CALL_BREAKER_OPEN, "breaker_open" },
    { CALL_REMOTE_FAILED, "remote_failed" },
    { CALL_DRAINING, "draining" },
};

_Static_assert(
    COUNT_OF(codes) + CALL_RESULT_FAILED + 1 == CALL_RESULT_COUNT, "every code has a counter");

enum call_code
call_code_from_wire(uint16_t code)
{
    for (size_t i = 0; i < COUNT_OF(codes); i++) {
        if ((uint16_t)codes[i].code == code) {
            return codes[i].code;
        }
    }
    return CALL_REMOTE_FAILED;
}

void
call_error_encode(struct buf *out, const struct call_error *error, struct span command)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_string(&writer, "error", error->text);
    json_put_string(&writer, "command", command);
    json_put_text(&writer, "error_type", call_code_name(error->code));
    json_put_u64(&writer, "code", (uint64_t)error->code);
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
    bool scanned = json_scan(object, NULL, 0, tape, &doc, NULL) == JSON_OK;
    uint32_t details = scanned ? json_member(&doc, 0, SPAN("details")) : 0;
    return details != 0 && json_member(&doc, details, SPAN("expected")) != 0;
}

const char *
call_code_name(enum call_code code)
{
    uint32_t index = call_result_index(code);
    return index == CALL_RESULT_FAILED ? "unknown" : call_result_name(index);
}

uint32_t
call_result_index(enum call_code code)
{
    for (uint32_t i = 0; i < COUNT_OF(codes); i++) {
        if (codes[i].code == code) {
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
    return index == CALL_RESULT_FAILED ? "failed" : codes[index - CALL_RESULT_FAILED - 1].name;
}
