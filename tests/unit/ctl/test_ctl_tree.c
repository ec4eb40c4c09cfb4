/* SPDX-License-Identifier: Apache-2.0 */
/* test_ctl_tree.c - an answer becomes the same values as with jansson's parser. */
#include "ctl/common/ctl_tree.h"
#include "tests/support/test.h"

#include <stdlib.h>
#include <string.h>

#include "core/json/json_scan.h"

static const struct item {
    const char *name;
    const char *text;
    bool is_valid;
} items[] = {
    { "empty containers and texts", " {\"\": \"\", \"a\": [], \"b\": {}} ", true },
    { "literals", "[null, true, false]", true },
    { "integers", "[0, -0, 7, -9223372036854775808, 9223372036854775807]", true },
    { "reals", "[1.0, -0.0, 1e3, 2E-2, 0.999999, 1e-999, 99999999999999999999.5]", true },
    { "escapes", "{\"a\\n\": \"\\u00e9\\ud83d\\ude00\\\"\\\\\", \"\xc3\xa9\": 1}", true },
    { "the order of keys, and a repeated key", "{\"b\": 1, \"a\": 2, \"b\": [3]}", true },
    { "an integer beyond 64 bits", "{\"a\": [9223372036854775808]}", false },
    { "a real beyond a double", "[1e999]", false },
    { "a NUL in a value", "[\"a\\u0000b\"]", false },
    { "a NUL in a key", "{\"a\\u0000\": 1}", false },
    { "a number alone", "12", false },
    { "a text alone", "\"a\"", false },
    { "a cut answer", "{\"a\": [1, 2", false },
    { "no answer", "", false },
};

TEST_LOOP(an_answer_is_read_as_jansson_reads_it, 0, COUNT_OF(items))
{
    const struct item *row = &items[_i];
    json_t *tree = ctl_tree_parse(span_from_text(row->text));
    json_t *expected = json_loads(row->text, 0, NULL);
    ck_assert_msg(
        (tree != NULL) == row->is_valid && (expected != NULL) == row->is_valid, "%s", row->name);
    if (row->is_valid) {
        char *texts[] = { json_dumps(tree, 0), json_dumps(expected, 0) };
        ck_assert_str_eq(texts[0], texts[1]);
        free(texts[0]);
        free(texts[1]);
    }
    json_decref(tree);
    json_decref(expected);
}

TEST(an_answer_beyond_the_scanners_limits_is_read)
{
    char text[2 * (JSON_DEPTH_MAX + 1)];
    memset(text, '[', sizeof(text) / 2);
    memset(text + sizeof(text) / 2, ']', sizeof(text) / 2);
    json_t *tree = ctl_tree_parse(span_from(text, sizeof(text)));
    ck_assert_uint_eq(json_array_size(tree), 1);
    json_decref(tree);
}
