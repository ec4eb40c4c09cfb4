/* SPDX-License-Identifier: Apache-2.0 */
/* test_function_rename.c - the old name of a function leaves errors and specs, and nothing else changes. */
#include "core/wire/function_rename.h"

#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *name;
    const char *to;
    const char *key;
    const char *json;
    const char *want;
} rows[] = {
    { "command", "pay", "", "{\"command\": \"hr.pay_out\"}", "{\"command\": \"pay\"}" },
    { "in a text", "pay", "", "[\"hr.pay_out() failed\\n\",1]", "[\"pay() failed\\n\",1]" },
    { "escaped", "pay", "", "[\"hr\\u002epay_out\"]", "[\"pay\"]" },
    { "id", "pay", "", "[\"no id-7\"]", "[\"no pay\"]" },
    { "part of a word", "pay", "", "[\"hr.pay_outer\",\"\"]", "[\"hr.pay_outer\",\"\"]" },
    { "key", "pay", "", "{\"hr.pay_out\" :1}", "{\"hr.pay_out\" :1}" },
    { "default summary", "a_b", "doc", "{\"doc\":\"hr.pay out\",\"name\":\"id-7\"}",
        "{\"doc\":\"a b\",\"name\":\"id-7\"}" },
    { "prefix", "us.hr.pay_out", "", "[\"hr.pay_out\",\"a hr.pay_out\"]",
        "[\"us.hr.pay_out\",\"a hr.pay_out\"]" },
    { "quote", "a\"b", "", "[\"hr.pay_out\"]", "[\"a\\\"b\"]" },
    { "invalid", "pay", "", "[\"hr.pay_out\"", "" },
};

TEST_LOOP(old_name_is_replaced, 0, COUNT_OF(rows))
{
    struct mem mem;
    struct arena arena;
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    const struct function_identity from = { .name = SPAN("hr.pay_out"),
        .function_id = SPAN("id-7") };
    const struct function_identity to = { .name = span_from_text(rows[_i].to),
        .function_id = span_from_text(rows[_i].to) };
    struct span got = function_rename_json(
        span_from_text(rows[_i].json), span_from_text(rows[_i].key), &from, &to, &arena);
    ck_assert_msg(span_is(got, rows[_i].want), "%s: got %.*s", rows[_i].name, SPAN_ARGS(got));
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}
