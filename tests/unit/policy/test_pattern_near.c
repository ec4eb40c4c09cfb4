/* SPDX-License-Identifier: Apache-2.0 */
/* test_pattern_near.c - which names are near misses of a pattern. */
#include <stdlib.h>

#include "base/prng.h"
#include "policy/pattern_near.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *pattern;
    const char *name;
    bool is_near;
} rows[] = {
    { "vault.*", "vault.key.read", true },
    { "vault.{op}", "vault.key.read", true },
    { "vault.**", "vault", true },
    { "vault", "vault.open", true },
    { "vault.", "vault.open", true },
    { "HR.**", "hr_salary", true },
    { "valut.**", "vault.open", true },
    { "vaults.**", "vault.open", true },
    { "vaut.**", "vault.open", true },
    { "*.delete", "user.all.delote", true },
    { "hr.**", "pr.open", false },
    { "vault.**", "value.get", false },
    { "admin.**", "administration.list", false },
    { "billing.*.internal", "billing.card.pay", false },
    { "billing.secret_*", "billing.charge", false },
    { "vault.**", "", false },
};

TEST_LOOP(one_slip_is_near_and_another_word_is_not, 0, COUNT_OF(rows))
{
    bool is_near = pattern_is_near(span_from_text(rows[_i].pattern), span_from_text(rows[_i].name));
    ck_assert_msg(is_near == rows[_i].is_near, "%s, %s", rows[_i].pattern, rows[_i].name);
}

#define NAME_COUNT 60u
#define TEXT_SIZE  9u

static struct span
draw_text(struct prng *prng, const char *alphabet, uint8_t text[TEXT_SIZE])
{
    const size_t size = prng_below(prng, TEXT_SIZE + 1);
    for (size_t i = 0; i < size; i++) {
        text[i] = (uint8_t)alphabet[prng_below(prng, strlen(alphabet))];
    }
    return span_from(text, size);
}

/* Few letters make many names equal, near, or alike once they are folded. */
TEST_LOOP(a_search_finds_the_first_name_that_a_scan_of_the_list_finds, 1, 21)
{
    struct prng prng = { (uint64_t)_i };
    struct mem mem;
    struct arena arena;
    uint8_t texts[NAME_COUNT + 1][TEXT_SIZE];
    struct span listed[NAME_COUNT];
    struct pattern_name items[NAME_COUNT];
    const void *pointers[NAME_COUNT];
    struct pattern_names names = { pointers, NAME_COUNT };
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    for (size_t i = 0; i < NAME_COUNT; i++) {
        listed[i] = draw_text(&prng, "aaAbbbc._*", texts[i]);
        items[i] = (struct pattern_name){ listed[i], i };
        pointers[i] = &items[i];
    }
    pattern_names_sort(&names);
    for (int round = 0; round < 500; round++) {
        const struct span text = draw_text(&prng, "aaaBbbc.-*", texts[NAME_COUNT]);
        struct pattern pattern;
        const bool is_pattern = pattern_compile(text, &arena, &pattern) == PATTERN_OK;
        size_t equal = PATTERN_NO_NAME;
        size_t match = PATTERN_NO_NAME;
        size_t near = PATTERN_NO_NAME;
        for (size_t i = NAME_COUNT; i-- > 0;) {
            equal = span_equal(text, listed[i]) ? i : equal;
            match = is_pattern && pattern_match(&pattern, listed[i], NULL) ? i : match;
            near = pattern_is_near(text, listed[i]) ? i : near;
        }
        ck_assert_uint_eq(pattern_names_find_equal(names, text), equal);
        ck_assert_uint_eq(pattern_names_find_near(names, text), near);
        ck_assert(!is_pattern || pattern_names_find_match(names, &pattern) == match);
    }
    arena_destroy(&arena);
}
