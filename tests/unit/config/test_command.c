/* SPDX-License-Identifier: Apache-2.0 */
/* test_command.c - a row of the table reads a command line, and explains it within 80 columns. */
#include "config/command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct command_option common[] = {
    { 'o', "output", "KIND", COMMAND_WORD, "table|json", "table or json" },
    { 'h', "help", NULL, COMMAND_TEXT, NULL, "print this" },
    { .name = NULL },
};

static const struct command_option own[] = {
    { 'o', "output", "KIND", COMMAND_WORD, "table|tap", "table or tap" },
    { 0, "a-name-that-is-longer-than-a-column", "VALUE", COMMAND_TEXT, NULL, "it is long" },
    { 'n', "number", "N", COMMAND_TEXT, NULL,
        "so many words that they need more than one line of a terminal that has eighty columns" },
    { .name = NULL },
};

static const struct command group_verbs[] = {
    { .name = "rare", .usage = "", .summary = "for few", .text = "" },
    { .name = "daily", .usage = "", .summary = "for most", .text = "" },
    { .name = NULL },
};

static const struct command verbs[] = {
    { .name = "seen", .usage = "FILE", .summary = "what it does", .text = "" },
    { .name = "group",
        .heading = "Others",
        .usage = "VERB",
        .summary = "several",
        .text = "",
        .verbs = group_verbs },
    { .name = "secret", .usage = "", .summary = "nobody is told", .text = "", .hidden = true },
    { .name = NULL },
};

static const struct command command = {
    .name = "prog",
    .usage = "[OPTION]...",
    .summary = "a program",
    .text = "One paragraph.\nONE\tthe first\nANOTHER\tthe second",
    .examples = "# A comment\nprog seen x",
    .options = own,
    .verbs = verbs,
};

TEST(own_options_come_before_common_ones)
{
    char line[][16] = { "prog", "-o", "tap", "--help", "-n3" };
    char *argv[] = { line[0], line[1], line[2], line[3], line[4], NULL };
    struct command_line memory;
    struct options options = command_read(&command, common, &memory, 5, argv);
    ck_assert_int_eq(options_next(&options), 'o');
    ck_assert_str_eq(options.value, "tap");
    ck_assert_int_eq(options_next(&options), 'h');
    ck_assert_int_eq(options_next(&options), 'n');
    ck_assert_str_eq(options.value, "3");
    ck_assert(options_is(&options, "number") && !options_is(&options, "help"));
    ck_assert_int_eq(options_next(&options), OPTIONS_END);
    ck_assert_ptr_null(options.name);
    ck_assert_str_eq(memory.shorts, "o:n:h"); /* each letter once */
}

TEST(help_has_columns)
{
    static const char want[] = "Usage: prog [OPTION]...\n"
                               "\n"
                               "One paragraph.\n"
                               "\n"
                               "  ONE       the first\n"
                               "  ANOTHER   the second\n"
                               "\n"
                               "Verbs:\n"
                               "  seen        what it does\n"
                               "\n"
                               "Others:\n"
                               "  group ...   several\n"
                               "\n"
                               "prog VERB --help shows the examples and options of a verb.\n"
                               "\n"
                               "Examples:\n"
                               "  # A comment\n"
                               "  prog seen x\n"
                               "\n"
                               "Options:\n"
                               "  -o, --output KIND   table or tap\n"
                               "      --a-name-that-is-longer-than-a-column VALUE\n"
                               "                      it is long\n"
                               "  -n, --number N      so many words that they need more than one "
                               "line of a\n"
                               "                      terminal that has eighty columns\n";
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    command_print_help(&command, "prog", out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(text, want);
    free(text);
}
