/* SPDX-License-Identifier: Apache-2.0 */
/* test_yaml_edit.c - values are compared and replaced in any style, and scalars read back. */
#include "config/yaml/yaml_edit.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct yaml_doc *
load(struct span text, const struct yaml_environment *environment)
{
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_text("t", text, environment, &errors);
    ck_assert_msg(errors.error_count == 0, "%.*s", SPAN_ARGS(text));
    yaml_errors_destroy(&errors);
    return doc;
}

TEST(values_are_compared_without_their_style)
{
    static const struct {
        const char *text;
        bool is_equal;
    } rows[] = {
        { "a: ['x:1', y]\nb:\n- \"x:1\" # first\n- y", true },
        { "a: [x]\nb: x", true },
        { "a: {k: 1, l: 2}\nb: {l: 2, k: 1}", true },
        { "a:", true },
        { "a: x", false },
        { "a: [x, y]\nb: [y, x]", false },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct yaml_doc *doc = load(span_from_text(rows[i].text), NULL);
        const struct yaml_node *root = yaml_doc_root(doc);
        ck_assert_msg(
            yaml_values_equal(yaml_find(root, "a"), yaml_find(root, "b")) == rows[i].is_equal, "%s",
            rows[i].text);
        yaml_doc_free(doc);
    }
}

TEST(a_value_is_replaced_in_the_style_of_its_file)
{
    static const struct {
        const char *name, *before, *path, *value, *after;
    } rows[] = {
        { "block", "a:\r\n- x\r\n- y\r\nb: 1\r\n", "a", "\n  - z\n", "a:\r\n- z\r\nb: 1\r\n" },
        { "scalar for a block", "a:\n- x\nb: 1\n", "a", "z", "a: z\nb: 1\n" },
        { "JSON", "{\"a\": [\"x\"]}", "a", "\n  - 'z:1'\n", "{\"a\": [\"z:1\"]}" },
        { "item", "a: ['x', y]", "a.0.", "z", "a: ['z', y]" },
        { "byte order mark", "\xef\xbb\xbfk: x", "k", "z", "\xef\xbb\xbfk: z" },
    };
    struct mem mem;
    mem_init(&mem, YAML_MEMORY_MAX);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct buf file;
        buf_init(&file, &mem, YAML_FILE_SIZE_MAX);
        buf_add_text(&file, rows[i].before);
        ck_assert(yaml_edit_file(&file, rows[i].path, rows[i].value));
        ck_assert_msg(span_is(buf_span(&file), rows[i].after), "%s: %.*s", rows[i].name,
            SPAN_ARGS(buf_span(&file)));
        buf_destroy(&file);
    }
}

static void
expect_round_trip(const char *text, enum yaml_style style)
{
    struct mem mem;
    mem_init(&mem, YAML_MEMORY_MAX);
    struct buf file;
    buf_init(&file, &mem, YAML_FILE_SIZE_MAX);
    buf_add_text(&file, "{a: ");
    yaml_write_styled(text, style, &file);
    buf_add_text(&file, "}");
    struct yaml_doc *doc =
        load(buf_span(&file), style == YAML_STYLE_CANONICAL ? NULL : &yaml_process_environment);
    ck_assert_str_eq(yaml_doc_root(doc)->first->text, text);
    ck_assert(!yaml_doc_root(doc)->first->no_value);
    yaml_doc_free(doc);
    buf_destroy(&file);
}

TEST(each_style_writes_a_text_that_reads_back)
{
    static const char *const texts[] = { "", "-", "null", "a: b", "a:", "it's \"${X}\" \\",
        "[::1]:1", "ws://h:1/", "a\nb", "a\xe2\x80\xa8 b", "a #b" };
    for (enum yaml_style style = 0; style <= YAML_STYLE_RULE; style++) {
        for (size_t i = 0; i < COUNT_OF(texts); i++) {
            expect_round_trip(texts[i], style);
        }
    }
}
