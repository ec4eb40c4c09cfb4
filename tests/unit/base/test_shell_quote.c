/* SPDX-License-Identifier: Apache-2.0 */
/* test_shell_quote.c - any text becomes one word of a shell. */
#include <stdlib.h>
#include <string.h>

#include "base/shell_quote.h"
#include "base/span.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *name;
    const char *text;
    const char *word;
    const char *path;
} rows[] = {
    { "ordinary", "/etc/mpreg/us-1.key", "/etc/mpreg/us-1.key", "/etc/mpreg/us-1.key" },
    { "empty", "", "''", "''" },
    { "two commands", "my bridge; x", "'my bridge; x'", "'my bridge; x'" },
    { "expansions", "~$(x)*", "'~$(x)*'", "'~$(x)*'" },
    { "a quote", "it's", "'it'\\''s'", "'it'\\''s'" },
    { "like an option", "-rf", "-rf", "./-rf" },
    { "like an option, with a space", "-r f", "'-r f'", "./'-r f'" },
};

TEST_LOOP(text_is_quoted_only_if_it_needs_it, 0, COUNT_OF(rows))
{
    ck_assert_msg(strcmp(shell_quote(rows[_i].text).text, rows[_i].word) == 0, "%s", rows[_i].name);
    ck_assert_msg(
        strcmp(shell_quote_path(rows[_i].text).text, rows[_i].path) == 0, "%s", rows[_i].name);
}

TEST_LOOP(a_long_text_is_cut_inside_its_quotes, 0, 4)
{
    static char text[2 * SHELL_WORD_SIZE];
    memset(text, '\'', sizeof(text) - 1);
    memset(text, ' ', (size_t)_i);
    const struct shell_word word = shell_quote(text);
    size_t size = strlen(word.text);
    ck_assert_uint_lt(size, SHELL_WORD_SIZE);
    ck_assert_str_eq(&word.text[size - 5], "'\\'''");
}
