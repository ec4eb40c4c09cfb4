/* SPDX-License-Identifier: Apache-2.0 */
/* test_function_caller.c - the keyword is added once and last, and signatures are classified. */
#include "core/wire/function_caller.h"

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *name;
    const char *kwargs;
    const char *site; /* behind the partner "hub" */
    enum caller_result result;
    const char *want;
} calls[] = {
    { "empty", "{}", "cog", CALLER_OK, "{\"mpreg_caller\":\"hub/cog\"}" },
    { "white space", " {\n} ", "cog", CALLER_OK, "{\"mpreg_caller\":\"hub/cog\"}" },
    { "last", " {\"a\": 1.0 }\n", "cog", CALLER_OK, " {\"a\": 1.0,\"mpreg_caller\":\"hub/cog\"}" },
    { "nested key", "{\"a\":{\"mpreg_caller\":1}}", "c", CALLER_OK,
        "{\"a\":{\"mpreg_caller\":1},\"mpreg_caller\":\"hub/c\"}" },
    { "quote in a name", "{}", "\",\"a", CALLER_OK, "{\"mpreg_caller\":\"hub/\\\",\\\"a\"}" },
    { "given", "{\"mpreg_caller\":null,\"a\":1}", "cog", CALLER_GIVEN, NULL },
    { "given twice", "{\"mpreg_caller\":1,\"mpreg_caller\":2}", "cog", CALLER_GIVEN, NULL },
    { "escaped", "{\"a\":1,\"mpreg_c\\u0061ller\":\"acme\"}", "cog", CALLER_GIVEN, NULL },
    { "slash in a name", "{}", "cog/acme", CALLER_BAD_PATH, NULL },
    { "empty name", "{}", "", CALLER_BAD_PATH, NULL },
    { "name that is no UTF-8", "{}", "\xff", CALLER_BAD_PATH, NULL },
};

static enum caller_result
append(size_t row, size_t memory)
{
    struct mem mem;
    struct arena arena;
    mem_init(&mem, memory);
    arena_init(&arena, &mem);
    const struct span names[] = { span_from_text(calls[row].site), SPAN("hub") };
    const struct text_list path = { .items = names, .count = COUNT_OF(names) };
    struct span kwargs = span_from_text(calls[row].kwargs);
    enum caller_result result = caller_append(&kwargs, &path, &arena);
    ck_assert_msg(result != CALLER_OK || (calls[row].want != NULL &&
                                             span_equal(kwargs, span_from_text(calls[row].want))),
        "%s: %.*s", calls[row].name, SPAN_ARGS(kwargs));
    arena_destroy(&arena);
    return result;
}

TEST(only_the_bridge_names_the_caller)
{
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        ck_assert_msg(append(i, SIZE_MAX) == calls[i].result, "%s", calls[i].name);
        ck_assert_msg(append(i, 1) == CALLER_NO_MEMORY, "%s", calls[i].name);
    }
}

#define SPEC(name_, kind_, default_)                                                               \
    "{\"parameters\":[{\"name\":\"" name_ "\",\"kind\":\"" kind_                                   \
    "\",\"default\":{\"has_default\":" #default_ "}}]}"

static const struct {
    const char *spec;
    enum caller_parameter tagged;
    enum caller_parameter untagged;
} specs[] = {
    { "", CALLER_PARAMETER_PROVEN, CALLER_PARAMETER_UNKNOWN },
    { "{\"parameters\":\"mpreg_caller\"}", CALLER_PARAMETER_PROVEN, CALLER_PARAMETER_UNKNOWN },
    { "{\"parameters\":[\"mpreg_caller\"]}", CALLER_PARAMETER_MISSING, CALLER_PARAMETER_NONE },
    { SPEC("rest", "var_keyword", false), CALLER_PARAMETER_PROVEN, CALLER_PARAMETER_NONE },
    { SPEC("mpreg_callers", "keyword_only", false), CALLER_PARAMETER_MISSING,
        CALLER_PARAMETER_NONE },
    { SPEC("mpreg_caller", "keyword_only", false), CALLER_PARAMETER_PROVEN,
        CALLER_PARAMETER_UNTAGGED },
    { SPEC("mpreg_caller", "keyword_only", true), CALLER_PARAMETER_UNSAFE,
        CALLER_PARAMETER_UNTAGGED },
    { SPEC("mpreg_caller", "positional_or_keyword", false), CALLER_PARAMETER_UNSAFE,
        CALLER_PARAMETER_UNTAGGED },
    { SPEC("mpreg_caller", "positional_only", false), CALLER_PARAMETER_POSITIONAL,
        CALLER_PARAMETER_UNTAGGED },
};

TEST(tag_and_signature_are_evaluated_together)
{
    struct mem mem;
    mem_init(&mem, SIZE_MAX);
    uint32_t position;
    const struct span tag = SPAN(FUNCTION_TAG_CALLER);
    for (size_t i = 0; i < COUNT_OF(specs); i++) {
        struct function_endpoint provider = { .rpc_spec = span_from_text(specs[i].spec) };
        ck_assert_msg(caller_parameter_of(&provider, &mem, &position) == specs[i].untagged, "%s",
            specs[i].spec);
        provider.tags = (struct text_list){ .items = &tag, .count = 1 };
        ck_assert_msg(caller_parameter_of(&provider, &mem, &position) == specs[i].tagged, "%s",
            specs[i].spec);
    }
}

#define SECOND(kind)                                                                               \
    "{\"parameters\":[{\"name\":\"a\"},{\"name\":\"mpreg_caller\",\"kind\":\"" kind "\"}]}"

static const struct {
    const char *name;
    const char *spec;
    const char *args;
    const char *kwargs;
    enum caller_result result;
} untagged_calls[] = {
    { "keyword", SECOND("keyword_only"), "[]", "{\"mpreg_caller\":1}", CALLER_GIVEN },
    { "escaped, without a spec", "", "[]", "{\"mpreg_c\\u0061ller\":1}", CALLER_GIVEN },
    { "nested", SECOND("keyword_only"), "[1,2]", "{\"a\":{\"mpreg_caller\":1}}", CALLER_OK },
    { "before its position", SECOND("positional_or_keyword"), "[[1,2]]", "{}", CALLER_OK },
    { "at its position", SECOND("positional_or_keyword"), "[1,2]", "{}", CALLER_GIVEN },
    { "only by position", SECOND("positional_only"), "[1,2,3]", "{}", CALLER_GIVEN },
};

TEST_LOOP(a_partners_value_is_found_without_the_tag, 0, COUNT_OF(untagged_calls))
{
    struct mem mem;
    uint32_t position;
    mem_init(&mem, SIZE_MAX);
    const struct function_endpoint provider = { .rpc_spec =
                                                    span_from_text(untagged_calls[_i].spec) };
    ck_assert_int_ne(caller_parameter_of(&provider, &mem, &position), CALLER_PARAMETER_NONE);
    enum caller_result result = caller_check_absent(span_from_text(untagged_calls[_i].args),
        span_from_text(untagged_calls[_i].kwargs), position, &mem);
    ck_assert_msg(result == untagged_calls[_i].result, "%s", untagged_calls[_i].name);
}
