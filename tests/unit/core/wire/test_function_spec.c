/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_function_spec.c - what a function takes: told, shown as the reference shows it, and held against its callers. The
 * texts add_… and kinds_… are what the reference makes of
 *
 *     def add(a: int, b: int = 0) -> int
 *     def kinds_of_it(x, /, y: str = "ü\n", *rest: float, flag: bool = False, opt: int | None = None, **more: Any)
 *         -> dict[str, list[int]]
 */
#include <stdlib.h>

#include "core/wire/function_spec.h"
#include "core/wire/function_type.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const char add_spec[] =
    "{\"identity\":{\"name\":\"math.add\",\"function_id\":\"math.add\",\"version\":\"1.0.0\"}"
    ",\"namespace\":\"math\",\"doc\":{\"summary\":\"Add two numbers.\",\"description\":\"The "
    "numbers may be large.\",\"param_docs\":[{\"name\":\"a\",\"description\":\"The first.\"},"
    "{\"name\":\"b\",\"description\":\"The second.\"}],\"return_doc\":\"Their sum.\"},\"param"
    "eters\":[{\"name\":\"a\",\"kind\":\"positional_or_keyword\",\"type_spec\":{\"display\":\""
    "int\",\"args\":[],\"is_optional\":false,\"module\":\"builtins\",\"qualname\":\"int\"},\""
    "required\":true,\"default\":{\"has_default\":false,\"encoding\":\"none\"},\"doc\":\"The "
    "first.\"},{\"name\":\"b\",\"kind\":\"positional_or_keyword\",\"type_spec\":{\"display\":"
    "\"int\",\"args\":[],\"is_optional\":false,\"module\":\"builtins\",\"qualname\":\"int\"},"
    "\"required\":false,\"default\":{\"has_default\":true,\"encoding\":\"json\",\"json_value\""
    ":0},\"doc\":\"The second.\"}],\"return_spec\":{\"type_spec\":{\"display\":\"int\",\"args"
    "\":[],\"is_optional\":false,\"module\":\"builtins\",\"qualname\":\"int\"},\"doc\":\"Thei"
    "r sum.\"},\"resources\":[\"gpu\"],\"tags\":[\"a\",\"b\",\"public\"],\"scope\":\"zone\",\""
    "capabilities\":[],\"examples\":[],\"spec_version\":\"1\",\"spec_digest\":\"e013e06f71244"
    "6f093329da4624fa272be4831f0bbbc224b387bdfa087bea81c\"}";
static const char add_summary[] =
    "{\"identity\":{\"name\":\"math.add\",\"function_id\":\"math.add\",\"version\":\"1.0.0\"}"
    ",\"namespace\":\"math\",\"summary\":\"Add two numbers.\",\"parameter_count\":2,\"require"
    "d_parameter_count\":1,\"return_type\":{\"display\":\"int\",\"args\":[],\"is_optional\":f"
    "alse,\"module\":\"builtins\",\"qualname\":\"int\"},\"spec_version\":\"1\",\"spec_digest\""
    ":\"e013e06f712446f093329da4624fa272be4831f0bbbc224b387bdfa087bea81c\"}";
static const char kinds_spec[] =
    "{\"identity\":{\"name\":\"text.kinds_of_it\",\"function_id\":\"text.kinds_of_it\",\"vers"
    "ion\":\"1.0.0\"},\"namespace\":\"text\",\"doc\":{\"summary\":\"text.kinds of it\",\"desc"
    "ription\":\"\",\"param_docs\":[],\"return_doc\":\"\"},\"parameters\":[{\"name\":\"x\",\""
    "kind\":\"positional_only\",\"type_spec\":{\"display\":\"Any\",\"args\":[],\"is_optional\""
    ":false,\"module\":\"typing\",\"qualname\":\"Any\"},\"required\":true,\"default\":{\"has_"
    "default\":false,\"encoding\":\"none\"},\"doc\":\"\"},{\"name\":\"y\",\"kind\":\"position"
    "al_or_keyword\",\"type_spec\":{\"display\":\"str\",\"args\":[],\"is_optional\":false,\"m"
    "odule\":\"builtins\",\"qualname\":\"str\"},\"required\":false,\"default\":{\"has_default"
    "\":true,\"encoding\":\"json\",\"json_value\":\"ü\\n\"},\"doc\":\"\"},{\"name\":\"rest\","
    "\"kind\":\"var_positional\",\"type_spec\":{\"display\":\"float\",\"args\":[],\"is_option"
    "al\":false,\"module\":\"builtins\",\"qualname\":\"float\"},\"required\":false,\"default\""
    ":{\"has_default\":false,\"encoding\":\"none\"},\"doc\":\"\"},{\"name\":\"flag\",\"kind\""
    ":\"keyword_only\",\"type_spec\":{\"display\":\"bool\",\"args\":[],\"is_optional\":false,"
    "\"module\":\"builtins\",\"qualname\":\"bool\"},\"required\":false,\"default\":{\"has_def"
    "ault\":true,\"encoding\":\"json\",\"json_value\":false},\"doc\":\"\"},{\"name\":\"opt\","
    "\"kind\":\"keyword_only\",\"type_spec\":{\"display\":\"int | None\",\"args\":[\"int\",\""
    "None\"],\"is_optional\":true,\"module\":\"typing\",\"qualname\":\"Union\",\"origin\":\"U"
    "nion\"},\"required\":false,\"default\":{\"has_default\":true,\"encoding\":\"json\",\"jso"
    "n_value\":null},\"doc\":\"\"},{\"name\":\"more\",\"kind\":\"var_keyword\",\"type_spec\":"
    "{\"display\":\"Any\",\"args\":[],\"is_optional\":false,\"module\":\"typing\",\"qualname\""
    ":\"Any\"},\"required\":false,\"default\":{\"has_default\":false,\"encoding\":\"none\"},\""
    "doc\":\"\"}],\"return_spec\":{\"type_spec\":{\"display\":\"dict[str, list[int]]\",\"args"
    "\":[\"str\",\"list[int]\"],\"is_optional\":false,\"module\":\"builtins\",\"qualname\":\""
    "dict\",\"origin\":\"dict\"},\"doc\":\"\"},\"resources\":[],\"tags\":[],\"scope\":\"regio"
    "n\",\"capabilities\":[],\"examples\":[],\"spec_version\":\"1\",\"spec_digest\":\"c05e1f7"
    "83a439f76d557e251f511fb4ede522875a617ded849954d6e0c2c2061\"}";
static const char kinds_summary[] =
    "{\"identity\":{\"name\":\"text.kinds_of_it\",\"function_id\":\"text.kinds_of_it\",\"vers"
    "ion\":\"1.0.0\"},\"namespace\":\"text\",\"summary\":\"text.kinds of it\",\"parameter_cou"
    "nt\":6,\"required_parameter_count\":1,\"return_type\":{\"display\":\"dict[str, list[int]"
    "]\",\"args\":[\"str\",\"list[int]\"],\"is_optional\":false,\"module\":\"builtins\",\"qua"
    "lname\":\"dict\",\"origin\":\"dict\"},\"spec_version\":\"1\",\"spec_digest\":\"c05e1f783"
    "a439f76d557e251f511fb4ede522875a617ded849954d6e0c2c2061\"}";

#define ADD                                                                                        \
    "{\"doc\":\"Add two numbers.\\n\\nThe numbers may\\n  be large.\\n\",\"parameters\":["         \
    "{\"name\":\"a\",\"type\":\"int\",\"doc\":\"The first.\"},"                                    \
    "{\"name\":\"b\",\"type\":\"int\",\"default\":0,\"doc\":\"The second.\"}],"                    \
    "\"returns\":{\"type\":\"int\",\"doc\":\"Their sum.\"}}"

#define KINDS                                                                                      \
    "{\"parameters\":[{\"name\":\"x\",\"kind\":\"positional_only\"},"                              \
    "{\"name\":\"y\",\"type\":\"str\",\"default\":\"ü\\n\"},"                                     \
    "{\"name\":\"rest\",\"kind\":\"var_positional\",\"type\":\"float\"},"                          \
    "{\"name\":\"flag\",\"kind\":\"keyword_only\",\"type\":\"bool\",\"default\":false},"           \
    "{\"name\":\"opt\",\"kind\":\"keyword_only\",\"type\":\"int|None\",\"default\":null},"         \
    "{\"name\":\"more\",\"kind\":\"var_keyword\",\"type\":\"Any\"}],"                              \
    "\"returns\":\"dict[str,list[int]]\"}"

static struct mem mem;
static struct arena arena;
static struct json_tape tape;
static struct json_doc doc;
static struct function_spec spec;
static struct message_fault fault;

static void
set_up(void)
{
    mem_init(&mem, (size_t)64 * 1024 * 1024);
    arena_init(&arena, &mem);
    json_tape_init(&tape, &mem);
}

static void
tear_down(void)
{
    json_tape_destroy(&tape);
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

static enum message_result
read_spec(const char *text)
{
    ck_assert_int_eq(json_scan(span_from_text(text), NULL, 0, &tape, &doc, NULL), JSON_OK);
    return function_spec_read(&doc, 0, &arena, &spec, &fault);
}

static const char *
text_of(struct span span)
{
    char *text = arena_take(&arena, span.size + 1);
    ck_assert_ptr_nonnull(text);
    memcpy(text, span.data, span.size);
    return text;
}

static const char *
fault_of(const char *text)
{
    const struct function_parameter *parameter;
    ck_assert_int_eq(read_spec(text), MESSAGE_OK);
    const char *found = function_spec_fault(&spec, &parameter);
    return found == NULL ? "" : found;
}

static struct function_texts
encode(const char *text, const char *name, const struct text_list *tags, const char *scope)
{
    static const struct span gpu = { (const uint8_t *)"gpu", 3 };
    const struct text_list resources = { &gpu, tags->count > 0 };
    const struct function_identity identity = { .name = span_from_text(name),
        .function_id = span_from_text(name),
        .version_text = SPAN("1.0.0") };
    const struct function_subject subject = {
        .identity = &identity, .resources = &resources, .tags = tags, .scope = span_from_text(scope)
    };
    struct function_texts texts;
    ck_assert_str_eq(fault_of(text), "");
    ck_assert(function_spec_encode(&spec, &subject, &mem, &arena, &texts));
    return texts;
}

TEST(a_spec_is_what_the_reference_makes_of_the_function)
{
    const struct span tags[] = { SPAN("public"), SPAN("b"), SPAN("a"), SPAN("b") };
    const struct text_list list = { tags, COUNT_OF(tags) };
    struct function_texts texts = encode(ADD, "math.add", &list, "zone");
    ck_assert_str_eq(text_of(texts.spec), add_spec);
    ck_assert_str_eq(text_of(texts.summary), add_summary);
    const struct text_list none = { NULL, 0 };
    texts = encode(KINDS, "text.kinds_of_it", &none, "region");
    ck_assert_str_eq(text_of(texts.spec), kinds_spec);
    ck_assert_str_eq(text_of(texts.summary), kinds_summary);
}

TEST(a_type_is_not_dropped_for_lack_of_memory)
{
    ck_assert_int_eq(read_spec("{\"returns\":\"\"}"), MESSAGE_OK);
    arena_destroy(&arena);
    arena_init(&arena, &mem);
    mem.cap = mem.used;
    ck_assert_int_eq(read_spec("{\"returns\":\"int\"}"), MESSAGE_NO_MEMORY);
}

TEST(a_copy_borrows_nothing)
{
    char text[] = ADD;
    size_t size;
    ck_assert_int_eq(read_spec(text), MESSAGE_OK);
    struct function_spec *copy = function_spec_copy(&mem, &spec, &size);
    ck_assert_ptr_nonnull(copy);
    memset(text, 'x', sizeof(text) - 1);
    arena_reset(&arena);
    ck_assert_uint_eq(copy->parameter_count, 2);
    ck_assert(span_is(copy->parameters[1].name, "b"));
    ck_assert(span_is(copy->parameters[1].default_value, "0"));
    ck_assert(span_is(copy->returns_doc, "Their sum."));
    mem_give(&mem, copy, size);
}

TEST(what_is_no_signature_has_a_fault)
{
    static const struct {
        const char *text;
        const char *fault;
    } cases[] = {
        { "{\"parameters\":[{\"name\":\"a\"},{\"name\":\"a\"}]}", "is there twice" },
        { "{\"parameters\":[{\"name\":\"a\",\"default\":1},{\"name\":\"b\"}]}",
            "has no default, but one before it has" },
        { "{\"parameters\":[{\"name\":\"a\",\"kind\":\"keyword_only\"},{\"name\":\"b\"}]}",
            "stands behind a parameter of a later kind; the order is positional_only, "
            "positional_or_keyword, var_positional, keyword_only, var_keyword" },
        { "{\"parameters\":[{\"name\":\"a\",\"kind\":\"var_keyword\",\"default\":1}]}",
            "takes what is left, and has no default" },
        { "{\"parameters\":[{\"name\":\"a\",\"kind\":\"var_positional\"},"
          "{\"name\":\"b\",\"kind\":\"var_positional\"}]}",
            "takes what is left, which another one takes already" },
        { "{\"parameters\":[{\"name\":\"a\",\"type\":\"string\"}]}", "is no type; write str" },
        { "{\"parameters\":[{\"name\":\"a\",\"type\":\"list[int\"}]}",
            "has a bracket or a quote without its other half" },
        { "{\"returns\":\"int | | str\"}",
            "lacks a type between its separators; write int | None, or dict[str, int]" },
        { "{\"parameters\":[{\"name\":\"a\",\"default\":1},{\"name\":\"b\","
          "\"kind\":\"keyword_only\"}]}",
            "" },
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        ck_assert_str_eq(fault_of(cases[i].text), cases[i].fault);
    }
}

TEST(what_is_no_spec_is_refused)
{
    ck_assert_int_eq(read_spec("{\"parameters\":[{}]}"), MESSAGE_MISSING);
    ck_assert_int_eq(
        read_spec("{\"parameters\":[{\"name\":\"a\",\"kind\":\"any\"}]}"), MESSAGE_BAD_VALUE);
    ck_assert_str_eq(fault.key, "kind");
    ck_assert_int_eq(read_spec("{\"returns\":5}"), MESSAGE_NOT_OBJECT);
    ck_assert_int_eq(read_spec("{\"parameters\":5}"), MESSAGE_BAD_TYPE);
}

TEST(a_type_says_which_values_fit)
{
    static const struct {
        const char *type;
        const char *value;
        bool fits;
    } cases[] = {
        { "", "5", true },
        { "Any", "[5]", true },
        { "Invoice", "{}", true },
        { "int", "5", true },
        { "int", "5.0", true },
        { "int", "5.5", false },
        { "int", "123456789012345678901234567890", true },
        { "int", "true", false },
        { "int", "\"5\"", false },
        { "float", "5", true },
        { "str", "null", false },
        { "str | None", "null", true },
        { "None", "0", false },
        { "bool", "false", true },
        { "list", "[1,\"a\"]", true },
        { "list[int]", "[1,\"a\"]", false },
        { "list[int | str]", "[1,\"a\"]", true },
        { "set[int]", "{}", false },
        { "tuple[int, str]", "[1,\"a\"]", true },
        { "tuple[int, str]", "[1]", false },
        { "tuple[int, str]", "[1,\"a\",2]", false },
        { "tuple[int, ...]", "[1,2,3]", true },
        { "tuple[int, ...]", "[1,\"a\"]", false },
        { "dict[str, list[int]]", "{\"a\":[1]}", true },
        { "dict[str, list[int]]", "{\"a\":[1.5]}", false },
        { "dict", "[]", false },
        { "Literal['a | b', 'c']", "5", true },
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct span type = span_from_text(cases[i].type);
        ck_assert_ptr_null(function_type_fault(type));
        ck_assert_int_eq(
            json_scan(span_from_text(cases[i].value), NULL, 0, &tape, &doc, NULL), JSON_OK);
        ck_assert_msg(function_type_fits(type, &doc, 0) == cases[i].fits, "%s: %s", cases[i].type,
            cases[i].value);
    }
}

static const char *
refusal(const char *args, const char *kwargs)
{
    static struct reason why;
    struct message_scratch scratch = { &tape, &arena };
    const struct function_arguments arguments = { span_from_text(args), span_from_text(kwargs) };
    return function_spec_accepts(&spec, SPAN("f"), &arguments, &scratch, &why) ? "" : why.text;
}

TEST(arguments_that_do_not_fit_are_named)
{
    static const struct {
        const char *args;
        const char *kwargs;
        const char *why;
    } cases[] = {
        { "[1]", "{}", "" },
        { "[1,2]", "{}", "" },
        { "[]", "{\"a\":1,\"b\":2}", "" },
        { "[]", "{}", "f() missing 1 required positional argument: 'a'" },
        { "[1,2,3]", "{}",
            "f() takes from 1 to 2 positional arguments but 3 were given: it has 'a', 'b'" },
        { "[1,\"2\"]", "{}", "f() argument 'b' must be int, not str" },
        { "[1]", "{\"a\":2}", "f() got multiple values for argument 'a'" },
        { "[1]", "{\"c\":2}", "f() got an unexpected keyword argument 'c'" },
        { "[]", "{\"a\":null}", "f() argument 'a' must be int, not None" },
    };
    char text[] = ADD;
    ck_assert_int_eq(read_spec(text), MESSAGE_OK);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        ck_assert_str_eq(refusal(cases[i].args, cases[i].kwargs), cases[i].why);
    }
}

TEST(parameters_of_all_kinds_get_their_arguments)
{
    char text[] = KINDS;
    ck_assert_int_eq(read_spec(text), MESSAGE_OK);
    ck_assert_str_eq(refusal("[0,\"y\",1.5,2]", "{\"flag\":true,\"z\":0}"), "");
    ck_assert_str_eq(
        refusal("[0,\"y\",1.5,\"2\"]", "{}"), "f() argument 'rest' must be float, not str");
    ck_assert_str_eq(refusal("[]", "{\"x\":1}"), "f() missing 1 required positional argument: 'x'");
    char named[] = "{\"parameters\":[{\"name\":\"a\",\"kind\":\"positional_only\"},{\"name\":\"b\","
                   "\"kind\":\"keyword_only\"},{\"name\":\"c\",\"kind\":\"keyword_only\"},"
                   "{\"name\":\"d\",\"kind\":\"keyword_only\"}]}";
    ck_assert_int_eq(read_spec(named), MESSAGE_OK);
    ck_assert_str_eq(
        refusal("[1]", "{\"b\":1}"), "f() missing 2 required keyword-only arguments: 'c' and 'd'");
    ck_assert_str_eq(
        refusal("[1]", "{}"), "f() missing 3 required keyword-only arguments: 'b', 'c', and 'd'");
    ck_assert_str_eq(refusal("[1]", "{\"a\":1}"),
        "f() got a positional-only argument passed as keyword argument 'a'");
    ck_assert_str_eq(
        refusal("[1,2]", "{}"), "f() takes 1 positional argument but 2 were given: it has 'a'");
}
