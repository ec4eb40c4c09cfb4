/* SPDX-License-Identifier: Apache-2.0 */
/* test_manual.c - what a table of commands becomes, in four languages that each have characters of their own. */
#include "manual/manual.h"

#include <stdlib.h>
#include <string.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct command_option common[] = {
    { 'o', "output", "KIND", COMMAND_WORD, "table|json", "table or json" },
    { .name = NULL },
};

static const struct command_option own[] = {
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "only this one [it's the bridge's]: a name" },
    { 0, "stop", NULL, COMMAND_TEXT, NULL, "the end" },
    { .name = NULL },
};

static const struct command verbs[] = {
    { .name = "see",
        .usage = "FILE",
        .summary = "look at it",
        .text = ".hidden files\tare seen, too\na\\b",
        .options = own,
        .arguments = { { "FILE", COMMAND_FILE, NULL } } },
    { .name = "secret", .usage = "", .summary = "nobody is told", .text = "", .hidden = true },
    { .name = NULL },
};

static const struct command program = {
    .name = "my-prog",
    .usage = "VERB",
    .summary = "a program",
    .text = "One paragraph.",
    .options = common,
    .verbs = verbs,
};

static const struct manual manual = { &program, common, 1, "/usr/share/doc/my-prog" };

static char *written;

static void
tear_down(void)
{
    free(written);
    written = NULL;
}

TEST_FIXTURE(NULL, tear_down)

static void
write_by(void (*write)(const struct manual *manual, FILE *out))
{
    size_t size = 0;
    FILE *out = open_memstream(&written, &size);
    ck_assert_ptr_nonnull(out);
    write(&manual, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_ptr_null(strstr(written, "secret"));
}

static void
expect(const char *part)
{
    ck_assert_msg(strstr(written, part) != NULL, "'%s' is not in:\n%s", part, written);
}

TEST(a_page_has_no_requests_but_its_own)
{
    write_by(manual_write_page);
    expect(".TH MY\\-PROG 1 ");
    expect(".SS see FILE\n.TP\n\\&.hidden files\nare seen, too\n.PP\na\\eb\n");
    expect("\\fB\\-l\\fR, \\fB\\-\\-link\\fR \\fILINK\\fR\n");
}

TEST(bash_learns_what_each_command_takes)
{
    write_by(manual_write_bash);
    expect("    'my-prog see')\n        verbs=''\n        options=' --link -l --stop --output -o'\n"
           "        values=' --link:links -l:links --output:words=table|json -o:words=table|json'\n"
           "        arguments='file' ;;\n");
    expect("complete -F _my_prog my-prog\n");
}

TEST(zsh_gets_help_without_its_own_signs)
{
    write_by(manual_write_zsh);
    expect("'*'{-l+,--link=}'[only this one \\[it'\\''s the bridge'\\''s\\]\\: a "
           "name]:LINK:_my_prog_names links'");
    expect("'*'{-o+,--output=}'[table or json]:KIND:(table json)'");
}

TEST(fish_has_a_line_for_each_option)
{
    write_by(manual_write_fish);
    expect("complete -c my-prog -n '__my_prog_at \"see\"' -l link -s l -x -a '(__my_prog_names "
           "links)' -d "
           "'only this one [it\\'s the bridge\\'s]: a name'\n");
    expect("complete -c my-prog -n '__my_prog_at \"see\"' -l stop -d 'the end'\n");
}

TEST(words_come_one_by_one)
{
    size_t size = 0;
    FILE *out = open_memstream(&written, &size);
    ck_assert_ptr_nonnull(out);
    manual_write_words("a|bc", out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(written, "a bc");
}
