/* SPDX-License-Identifier: Apache-2.0 */
/* test_ctl_table.c - columns are as wide as their widest text, counted in characters. */
#include "ctl/common/ctl_table.h"

#include <stdlib.h>
#include <string.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST(columns_are_aligned)
{
    static const char *const heads[] = { "A", "LONG HEAD", "END" };
    static const char *const rows[][3] = {
        { "caf\xc3\xa9", "", "x" },
        { "a\nb", "1", "longer than its head" },
    };
    char *text = NULL;
    size_t size = 0;
    struct ctl_table table;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    ctl_table_init(&table, heads, 3);
    ck_assert_uint_eq(table.row_count, 0);
    ctl_table_add(&table, rows[0]);
    ctl_table_add(&table, rows[1]);
    ck_assert_uint_eq(table.row_count, 2);
    ctl_table_print(&table, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(text, "A     LONG HEAD  END\n"
                           "caf\xc3\xa9  -          x\n"
                           "a\\nb  1          longer than its head\n");
    ctl_table_destroy(&table);
    ck_assert_uint_eq(table.mem.used, 0);
    free(text);
}

/* ---- Terminals ---- */

static const struct picture {
    size_t width;
    bool has_colours;
    const char *text;
} pictures[] = {
    { 40, false,
        "NAME  STATE     EMPTY  RANK  WHY\n"
        "eu    up        0      1     it is well\n"
        "us    down, 2s  -      -     gone\n" },
    /* What says nothing goes first, then by rank. */
    { 34, false,
        "NAME  STATE     RANK  WHY\n"
        "eu    up        1     it is well\n"
        "us    down, 2s  -     gone\n"
        "not shown (--wide): EMPTY\n" },
    { 27, true,
        "NAME  STATE     WHY\n"
        "eu    \x1b[32mup\x1b[0m        it is well\n"
        "us    \x1b[31mdown, 2s\x1b[0m  gone\n"
        "\x1b[2mnot shown (--wide): EMPTY,\n  RANK\n\x1b[0m" },
    /* No text is cut, however narrow it is. */
    { 5, false,
        "NAME  STATE     WHY\n"
        "eu    up        it is well\n"
        "us    down, 2s  gone\n"
        "not shown (--wide):\n  EMPTY,\n  RANK\n" },
};

TEST_LOOP(a_narrow_terminal_gets_what_matters, 0, COUNT_OF(pictures))
{
    static const char *const heads[] = { "NAME", "STATE", "EMPTY", "RANK", "WHY" };
    static const uint8_t ranks[] = { 0, 0, 1, 2, 0 };
    static const char *const rows[][5] = {
        { "eu", "up", "0", "1", "it is well" },
        { "us", "down, 2s", "", "", "gone" },
    };
    const struct picture *picture = &pictures[_i];
    const struct ctl_screen screen = {
        .is_terminal = true, .width = picture->width, .has_colours = picture->has_colours
    };
    char *text = NULL;
    size_t size = 0;
    struct ctl_table table;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.ranks = ranks;
    table.state_column = 2;
    ctl_table_add(&table, rows[0]);
    ctl_table_add(&table, rows[1]);
    ctl_table_print_on(&table, &screen, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(text, picture->text);
    ctl_table_destroy(&table);
    free(text);
}

TEST(long_texts_of_the_last_column_go_on_below_it)
{
    static const char *const heads[] = { "A", "WHY" };
    static const char *const row[] = { "x",
        "nobody of us \xc3\xa4nd them knows averyveryverylongword" };
    const struct ctl_screen screen = { .is_terminal = true, .width = 25 };
    char *text = NULL;
    size_t size = 0;
    struct ctl_table table;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    ctl_table_init(&table, heads, COUNT_OF(heads));
    ctl_table_add(&table, row);
    ctl_table_print_on(&table, &screen, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(text, "A  WHY\n"
                           "x  nobody of us \xc3\xa4nd them\n"
                           "   knows\n"
                           "   averyveryverylongword\n");
    ctl_table_destroy(&table);
    free(text);
}

static const struct {
    bool clips;
    const char *text;
} narrowed[] = {
    { false, "FILE        N  WHY\n"
             "/etc/mpreg  1  no rule\n"
             "/policies/     matches\n"
             "us.yaml\n" },
    { true, "FILE        N  WHY\n"
            "/etc/mp...  1  no rule...\n" },
};

TEST_LOOP(any_wide_column_is_wrapped_or_clipped, 0, COUNT_OF(narrowed))
{
    static const char *const heads[] = { "FILE", "N", "WHY" };
    static const char *const row[] = { "/etc/mpreg/policies/us.yaml", "1", "no rule matches" };
    const struct ctl_screen screen = { .is_terminal = true, .width = 25 };
    char *text = NULL;
    size_t size = 0;
    struct ctl_table table;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.clips = narrowed[_i].clips;
    ctl_table_add(&table, row);
    ctl_table_print_on(&table, &screen, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(text, narrowed[_i].text);
    ctl_table_destroy(&table);
    free(text);
}

static const struct {
    const char *text;
    enum ctl_tone tone;
} states[] = {
    { "up", CTL_TONE_GOOD },
    { "up, doubted", CTL_TONE_PART },
    { "suspended, 12s left", CTL_TONE_PART },
    { "never reached: refused", CTL_TONE_BAD },
    { "drained", CTL_TONE_FAINT },
    { "upper", CTL_TONE_PLAIN },
    { "", CTL_TONE_PLAIN },
};

TEST_LOOP(states_have_tones, 0, COUNT_OF(states))
{
    ck_assert_int_eq(ctl_tone_of_state(span_from_text(states[_i].text)), states[_i].tone);
}
