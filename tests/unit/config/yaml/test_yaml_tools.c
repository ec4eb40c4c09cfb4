/* SPDX-License-Identifier: Apache-2.0 */
/* test_yaml_tools.c - YAML and JSON as tools write them: aliases, merge keys, surrogate pairs, empty keys. */
#include "config/yaml/yaml_format.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/yaml_support.h"

#define TEN(x_)  "[" x_ "," x_ "," x_ "," x_ "," x_ "," x_ "," x_ "," x_ "," x_ "," x_ "]\n"
#define DEEP(x_) "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[" x_ "]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]\n"

static const struct {
    const char *name;
    const char *text;
    const char *tree; /* NULL: refused with */
    const char *error;
} cases[] = {
    { "anchor and aliases", "a: &x v\nb: *x\nc: *x\n", "{a: v, b: v, c: v}", NULL },
    { "anchored containers", "a: &x [v]\nb: &z {c: *x}\nd: *z",
        "{a: [v], b: {c: [v]}, d: {c: [v]}}", NULL },
    { "the newest anchor counts", "a: &x v\nb: &x w\n*x : *x", "{a: v, b: w, w: w}", NULL },
    { "own keys win, then earlier ones",
        "x-1: &p {a: p, b: p}\nx-2: &q {b: q, c: q}\nm: {<<: [*p, *q], a: own}",
        "{m: {a: own, b: p, c: q}}", NULL },
    { "merged twice", "x-1: &p {a: v}\nx-2: &q {<<: *p}\n<<: *q", "{a: v}", NULL },
    { "variables are replaced once", "x-1: &p ${DOLLAR}\na: *p", "{a: \"${HOST}\"}", NULL },
    { "only listed keys may be empty", "list: [{empty: , b: v}, {empty: v}]\nempty: ~",
        "{list: [{b: v}, {empty: v}], empty: \"~\"}", NULL },
    { "a pair", "{\"\u00e4\":\r\n \"\\ud83d\\udd12!\",\"\\uD83D\\uDD12\":\"v\"}",
        "{\"\u00e4\": \"\U0001F512!\", \"\U0001F512\": v}", NULL },
    { "a pair in single quotes is text", "a: '\\ud83d\\udd12'", "{a: \"\\\\ud83d\\\\udd12\"}",
        NULL },
    { "half a pair", "a: \"\\\\ud83d\\udd12\"", NULL, "invalid Unicode" },
    { "columns stay", "[\"\\ud83d\\udd12\", *x]", NULL, "t.yaml:1:18: an alias" },
    { "a circle", "a: &x [*x]", NULL, "inside the value that it names" },
    { "a list as a key", "a: &x [v]\n*x : v", NULL, "a key must be a text" },
    { "a merged text", "<<: v", NULL, "takes a mapping" },
    { "two merge keys", "<<: {a: v}\n<<: {b: v}", NULL, "given twice" },
    { "laughs",
        "a: &a " TEN("x") "b: &b " TEN("*a") "c: &c " TEN("*b") "d: &d " TEN("*c") "e: &e " TEN(
            "*d") "f: " TEN("*e"),
        NULL, "expand to too much" },
    { "depth", "a: &a " DEEP("x") "b: " DEEP("*a"), NULL, "expand to too much" },
};

TEST_LOOP(generated_files_are_read_or_refused, 0, COUNT_OF(cases))
{
    static struct yaml_errors errors;
    static const char *const may_be_empty[] = { "list.empty", NULL };
    struct mem mem;
    struct buf line;
    mem_init(&mem, 1 << 20);
    buf_init(&line, &mem, 1024);
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_support_load(cases[_i].text, &errors);
    char *printed = yaml_support_printed(&errors);
    if (cases[_i].tree == NULL) {
        ck_assert_msg(strstr(printed, cases[_i].error) != NULL, "%s: %s", cases[_i].name, printed);
    } else {
        ck_assert_str_eq(printed, "");
        yaml_prune(doc, may_be_empty);
        yaml_format_line(yaml_doc_root(doc), NULL, &line);
        ck_assert_msg(span_is(buf_span(&line), cases[_i].tree), "%s: %.*s", cases[_i].name,
            SPAN_ARGS(buf_span(&line)));
    }
    free(printed);
    buf_destroy(&line);
    yaml_doc_free(doc);
    yaml_errors_destroy(&errors);
}
