/* SPDX-License-Identifier: Apache-2.0 */
/* test_odd_character.c - slips are found, and names in any script are not. */
#include <stdlib.h>

#include "config/value/odd_character.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const char *
odd_kind_name(enum odd_kind kind)
{
    switch (kind) {
    case ODD_NONE:
        return "none";
    case ODD_INVISIBLE:
        return "invisible";
    case ODD_SPACE:
        return "space";
    case ODD_OUTER_SPACE:
        return "outer_space";
    case ODD_OUTER_QUOTE:
        return "outer_quote";
    case ODD_PUNCTUATION:
        return "punctuation";
    case ODD_JOINER:
        return "joiner";
    case ODD_LETTER:
        return "letter";
    case ODD_ACCENT:
        return "accent";
    case ODD_INNER_QUOTE:
        return "inner_quote";
    case ODD_STRAIGHT_QUOTES:
        return "straight_quotes";
    }
    return "unknown";
}

static const struct odd_case {
    const char *name;
    const char *text;
    enum odd_kind kind;
    uint32_t code_point;
    uint32_t position;
    char looks_like;
} cases[] = {
    { "nothing", "", ODD_NONE, 0, 0, 0 },
    { "ASCII", "vault.** {x} a-b_c/d 'e' f\"g", ODD_NONE, 0, 0, 0 },
    { "umlauts", "zähler.größe", ODD_NONE, 0, 0, 0 },
    { "Russian", "счета.отчёт_о_продажах", ODD_NONE, 0, 0, 0 },
    { "Russian beside ASCII", "vault.сор", ODD_NONE, 0, 0, 0 },
    { "Greek", "λογαριασμός.πληρωμή", ODD_NONE, 0, 0, 0 },
    { "Chinese", "支付.退款", ODD_NONE, 0, 0, 0 },
    { "an apostrophe", "l’eau", ODD_NONE, 0, 0, 0 },
    { "Catalan", "col·lecció", ODD_NONE, 0, 0, 0 },
    { "a mark in a script that has it", "\xe0\xa4\x95\xcc\x81", ODD_NONE, 0, 0, 0 },

    { "typographic quotes", "“vault.**”", ODD_OUTER_QUOTE, 0x201c, 1, 0 },
    { "a closing one alone", "vault.**”", ODD_OUTER_QUOTE, 0x201d, 9, 0 },
    { "single ones", "‘vault’", ODD_OUTER_QUOTE, 0x2018, 1, 0 },
    { "guillemets", "«vault»", ODD_OUTER_QUOTE, 0xab, 1, 0 },
    { "a space behind", "vault.** ", ODD_OUTER_SPACE, ' ', 9, 0 },
    { "a space before", " vault", ODD_OUTER_SPACE, ' ', 1, 0 },
    { "a space alone", " ", ODD_OUTER_SPACE, ' ', 1, 0 },
    { "a no-break space", "a\xc2\xa0z", ODD_SPACE, 0xa0, 2, 0 },
    { "a wide space", "支付\u3000", ODD_SPACE, 0x3000, 3, 0 },
    { "a zero width space", "va\u200bult", ODD_INVISIBLE, 0x200b, 3, 0 },
    { "a soft hyphen", "va\u00adult", ODD_INVISIBLE, 0xad, 3, 0 },
    { "a byte order mark", "\ufeffvault", ODD_INVISIBLE, 0xfeff, 1, 0 },
    { "a mark of direction", "vault\u202e", ODD_INVISIBLE, 0x202e, 6, 0 },
    { "a joiner among ASCII letters", "va\u200dult", ODD_INVISIBLE, 0x200d, 3, 0 },
    { "a joiner at the end", "\u0645\u200c", ODD_INVISIBLE, 0x200c, 2, 0 },
    { "a tag character", "a\U000e0061", ODD_INVISIBLE, 0xe0061, 2, 0 },
    { "a full stop of full width", "vault．**", ODD_PUNCTUATION, 0xff0e, 6, '.' },
    { "an ideographic full stop", "vault。**", ODD_PUNCTUATION, 0x3002, 6, '.' },
    { "an operator for a star", "vault.∗∗", ODD_PUNCTUATION, 0x2217, 7, '*' },
    { "a dash", "eu–west", ODD_PUNCTUATION, 0x2013, 3, '-' },
    { "braces of full width", "｛x}", ODD_PUNCTUATION, 0xff5b, 1, '{' },

    { "a joiner where it belongs", "\u0645\u200c\u0646", ODD_JOINER, 0x200c, 2, 0 },
    { "a Cyrillic letter in an ASCII word", "vаult.**", ODD_LETTER, 0x430, 2, 'a' },
    { "a Greek one in the second word", "my.vαult", ODD_LETTER, 0x3b1, 5, 'a' },
    { "a letter of full width", "ｖault", ODD_LETTER, 0xff56, 1, 'v' },
    { "a word of full width", "支付.ｕｓ", ODD_LETTER, 0xff55, 4, 'u' },
    { "an accent apart", "cafe\u0301", ODD_ACCENT, 0x301, 5, 0 },
    { "a quote inside", "a”b", ODD_INNER_QUOTE, 0x201d, 2, 0 },
    { "quotes that belong to the text", "\"vault\"", ODD_STRAIGHT_QUOTES, '"', 1, 0 },
    { "a mistake behind what may be meant", "vаult\u200b", ODD_INVISIBLE, 0x200b, 6, 0 },
};

TEST_LOOP(first_odd_character_is_found, 0, COUNT_OF(cases))
{
    const struct odd_case *c = &cases[_i];
    struct odd_character odd = odd_character_find(span_from_text(c->text));
    ck_assert_msg(odd.kind == c->kind && odd.code_point == c->code_point &&
                      odd.position == c->position && odd.looks_like == c->looks_like,
        "%s: got %s U+%04X at %u like '%c'", c->name, odd_kind_name(odd.kind), odd.code_point,
        odd.position, odd.looks_like);
}

TEST(each_kind_has_a_name_and_a_case)
{
    bool seen[ODD_STRAIGHT_QUOTES + 1] = { false };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        seen[cases[i].kind] = true;
    }
    for (int kind = ODD_NONE; kind <= ODD_STRAIGHT_QUOTES; kind++) {
        ck_assert_str_ne(odd_kind_name((enum odd_kind)kind), "unknown");
        ck_assert_msg(seen[kind], "%s", odd_kind_name((enum odd_kind)kind));
        ck_assert_int_eq(odd_kind_is_mistake((enum odd_kind)kind),
            kind >= ODD_INVISIBLE && kind <= ODD_PUNCTUATION);
    }
}

TEST(what_nothing_is_seen_of_is_known)
{
    ck_assert(odd_is_unseen(0xa0));
    ck_assert(odd_is_unseen(0x200b));
    ck_assert(!odd_is_unseen(' '));
    ck_assert(!odd_is_unseen(0xe9));
    ck_assert(!odd_is_unseen(0x201c));
}
