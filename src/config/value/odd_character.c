/* SPDX-License-Identifier: Apache-2.0 */
/*
 * odd_character.c - tables of code points (Unicode 15), and one walk over the text.
 */
#include "config/value/odd_character.h"

#include "base/ascii.h"
#include "base/check.h"
#include "base/utf8.h"

/* ---- Tables, in ascending order within each ---- */

struct range {
    uint32_t from;
    uint32_t to;
};

/* Of the categories Cf, Zl and Zp those that nothing is seen of, and fillers. */
static const struct range invisibles[] = {
    { 0x00ad, 0x00ad },   /* soft hyphen */
    { 0x034f, 0x034f },   /* combining grapheme joiner */
    { 0x061c, 0x061c },   /* Arabic letter mark */
    { 0x115f, 0x1160 },   /* Hangul fillers */
    { 0x17b4, 0x17b5 },   /* Khmer inherent vowels */
    { 0x180b, 0x180f },   /* Mongolian selectors and separator */
    { 0x200b, 0x200f },   /* zero width space and joiners, marks of direction */
    { 0x2028, 0x202e },   /* line and paragraph separators, embeddings */
    { 0x2060, 0x206f },   /* word joiner, invisible operators, isolates */
    { 0x3164, 0x3164 },   /* Hangul filler */
    { 0xfe00, 0xfe0f },   /* variation selectors */
    { 0xfeff, 0xfeff },   /* byte order mark */
    { 0xffa0, 0xffa0 },   /* half-width Hangul filler */
    { 0xfff9, 0xfffb },   /* annotations */
    { 0x1d173, 0x1d17a }, /* of musical notation */
    { 0xe0000, 0xe0fff }, /* tags, more variation selectors */
};

/* The category Zs but the space itself, and the braille pattern without dots. */
static const struct range spaces[] = {
    { 0x00a0, 0x00a0 },
    { 0x1680, 0x1680 },
    { 0x2000, 0x200a },
    { 0x202f, 0x202f },
    { 0x205f, 0x205f },
    { 0x2800, 0x2800 },
    { 0x3000, 0x3000 },
};

static const struct range quotes[] = {
    { 0x00ab, 0x00ab },
    { 0x00b4, 0x00b4 },
    { 0x00bb, 0x00bb },
    { 0x2018, 0x201f },
    { 0x2032, 0x2037 },
    { 0x2039, 0x203a },
    { 0x300c, 0x300f },
    { 0x301d, 0x301f },
    { 0xff02, 0xff02 },
    { 0xff07, 0xff07 },
};

struct likeness {
    uint32_t code_point;
    char looks_like;
};

static const struct likeness punctuation[] = {
    { 0x066d, '*' }, { 0x06d4, '.' }, { 0x2010, '-' }, { 0x2011, '-' }, { 0x2012, '-' },
    { 0x2013, '-' }, { 0x2014, '-' }, { 0x2015, '-' }, { 0x2024, '.' }, { 0x2026, '.' },
    { 0x2043, '-' }, { 0x2044, '/' }, { 0x204e, '*' }, { 0x2212, '-' }, { 0x2215, '/' },
    { 0x2217, '*' }, { 0x2236, ':' }, { 0x22c6, '*' }, { 0x2731, '*' }, { 0x2774, '{' },
    { 0x2775, '}' }, { 0x3001, ',' }, { 0x3002, '.' }, { 0xa789, ':' }, { 0xfe52, '.' },
    { 0xfe58, '-' }, { 0xfe5b, '{' }, { 0xfe5c, '}' }, { 0xfe61, '*' }, { 0xfe63, '-' },
    { 0xff61, '.' }, { 0xfffd, '?' }, /* what a wrong encoding leaves */
};

/* Cyrillic and Greek; the letters of full width are a range of their own. */
static const struct likeness letters[] = {
    { 0x0261, 'g' },
    { 0x0391, 'A' },
    { 0x0392, 'B' },
    { 0x0395, 'E' },
    { 0x0396, 'Z' },
    { 0x0397, 'H' },
    { 0x0399, 'I' },
    { 0x039a, 'K' },
    { 0x039c, 'M' },
    { 0x039d, 'N' },
    { 0x039f, 'O' },
    { 0x03a1, 'P' },
    { 0x03a4, 'T' },
    { 0x03a5, 'Y' },
    { 0x03a7, 'X' },
    { 0x03b1, 'a' },
    { 0x03bd, 'v' },
    { 0x03bf, 'o' },
    { 0x03c1, 'p' },
    { 0x0405, 'S' },
    { 0x0406, 'I' },
    { 0x0408, 'J' },
    { 0x0410, 'A' },
    { 0x0412, 'B' },
    { 0x0415, 'E' },
    { 0x041a, 'K' },
    { 0x041c, 'M' },
    { 0x041d, 'H' },
    { 0x041e, 'O' },
    { 0x0420, 'P' },
    { 0x0421, 'C' },
    { 0x0422, 'T' },
    { 0x0423, 'Y' },
    { 0x0425, 'X' },
    { 0x0430, 'a' },
    { 0x0435, 'e' },
    { 0x043e, 'o' },
    { 0x0440, 'p' },
    { 0x0441, 'c' },
    { 0x0443, 'y' },
    { 0x0445, 'x' },
    { 0x0455, 's' },
    { 0x0456, 'i' },
    { 0x0458, 'j' },
    { 0x04bb, 'h' },
    { 0x04cf, 'l' },
    { 0x0501, 'd' },
    { 0x051b, 'q' },
    { 0x051d, 'w' },
};

/* Behind an ASCII letter: what the input methods of a few systems put in place of one character for both. */
static const struct range accents[] = { { 0x0300, 0x036f } };

static bool
is_in(const struct range *ranges, size_t count, uint32_t code_point)
{
    for (size_t i = 0; i < count && ranges[i].from <= code_point; i++) {
        if (code_point <= ranges[i].to) {
            return true;
        }
    }
    return false;
}

#define IS_IN(ranges_, code_point_) is_in((ranges_), COUNT_OF(ranges_), (code_point_))

static char
find_likeness(const struct likeness *likenesses, size_t count, uint32_t code_point)
{
    for (size_t i = 0; i < count && likenesses[i].code_point <= code_point; i++) {
        if (likenesses[i].code_point == code_point) {
            return likenesses[i].looks_like;
        }
    }
    return '\0';
}

/* U+FF01 to U+FF5E are ASCII from '!' to '~' in full width. */
static char
from_full_width(uint32_t code_point)
{
    return code_point >= 0xff01 && code_point <= 0xff5e ? (char)(code_point - 0xfee0) : '\0';
}

static char
like_punctuation(uint32_t code_point)
{
    char ascii = from_full_width(code_point);
    return ascii != '\0' && !ascii_is_word(ascii)
               ? ascii
               : find_likeness(punctuation, COUNT_OF(punctuation), code_point);
}

static char
like_letter(uint32_t code_point)
{
    char ascii = from_full_width(code_point);
    return ascii != '\0' && ascii_is_word(ascii)
               ? ascii
               : find_likeness(letters, COUNT_OF(letters), code_point);
}

/* ---- The walk ---- */

struct walk {
    struct span rest;    /* from the character on */
    uint32_t before;     /* 0: it is the first */
    uint32_t code_point; /* of the character */
    uint32_t after;      /* 0: it is the last */
    uint32_t position;
    bool word_passes; /* for ASCII: that which the character is in */
};

static bool
is_word(uint32_t code_point)
{
    return ascii_is_word((int)code_point) ||
           (code_point >= 0x80 && like_punctuation(code_point) == '\0');
}

/* The word has ASCII letters, and all its others look like some: nobody sees that it is not ASCII. */
static bool
passes_for_ascii(struct span word)
{
    bool has_ascii = false;
    while (word.size > 0) {
        uint32_t code_point = utf8_decode(word);
        if (!is_word(code_point)) {
            break;
        }
        bool is_letter = ascii_is_word((int)code_point) && (code_point | 0x20) >= 'a';
        has_ascii = has_ascii || is_letter;
        if (!ascii_is_word((int)code_point) && like_letter(code_point) == '\0') {
            return false;
        }
        word = span_after(word, utf8_size(word));
    }
    return has_ascii;
}

/* Scripts from Arabic on have letters that change their shape by joiners, and emoji are put together by them. */
static bool
uses_joiners(const struct walk *walk)
{
    bool is_selector = walk->code_point >= 0xfe00 && walk->code_point <= 0xfe0f;
    bool is_joiner = walk->code_point == 0x200c || walk->code_point == 0x200d;
    bool is_between = walk->after >= 0x0600 && !IS_IN(invisibles, walk->after);
    return walk->before >= 0x0600 && (is_selector || (is_joiner && is_between));
}

static enum odd_kind
judge_quote(const struct walk *walk)
{
    bool is_outer = walk->before == 0 || walk->after == 0;
    /* An apostrophe, as in l'eau. */
    bool is_apostrophe = walk->code_point == 0x2019 && !is_outer;
    return is_apostrophe ? ODD_NONE : is_outer ? ODD_OUTER_QUOTE : ODD_INNER_QUOTE;
}

static enum odd_kind
judge(const struct walk *walk)
{
    uint32_t code_point = walk->code_point;
    if (code_point == ' ') {
        return walk->before == 0 || walk->after == 0 ? ODD_OUTER_SPACE : ODD_NONE;
    }
    if (code_point < 0x80) {
        return ODD_NONE;
    }
    if (IS_IN(invisibles, code_point)) {
        return uses_joiners(walk) ? ODD_JOINER : ODD_INVISIBLE;
    }
    if (IS_IN(spaces, code_point)) {
        return ODD_SPACE;
    }
    if (IS_IN(quotes, code_point)) {
        return judge_quote(walk);
    }
    if (like_punctuation(code_point) != '\0') {
        return ODD_PUNCTUATION;
    }
    if (IS_IN(accents, code_point)) {
        return ascii_is_word((int)walk->before) ? ODD_ACCENT : ODD_NONE;
    }
    bool is_alike = from_full_width(code_point) != '\0' ||
                    (like_letter(code_point) != '\0' && walk->word_passes);
    return is_alike ? ODD_LETTER : ODD_NONE;
}

static void
go_on(struct walk *walk)
{
    size_t size = utf8_size(walk->rest);
    walk->before = walk->code_point;
    walk->code_point = utf8_decode(walk->rest);
    walk->position++;
    if (!is_word(walk->before)) {
        walk->word_passes = passes_for_ascii(walk->rest);
    }
    walk->rest = span_after(walk->rest, size);
    walk->after = walk->rest.size == 0 ? 0 : utf8_decode(walk->rest);
}

static bool
is_in_straight_quotes(struct span text)
{
    uint8_t first = text.size < 2 ? 0 : text.data[0];
    return (first == '"' || first == '\'') && text.data[text.size - 1] == first;
}

/* Nearly every name: nothing in it needs a closer look. */
static bool
is_plain_ascii(struct span text)
{
    uint8_t all = 0;
    for (size_t i = 0; i < text.size; i++) {
        all |= text.data[i];
    }
    return all < 0x80 &&
           (text.size == 0 || (text.data[0] != ' ' && text.data[text.size - 1] != ' '));
}

struct odd_character
odd_character_find(struct span text)
{
    struct odd_character found = { .kind = ODD_NONE };
    struct walk walk = { .rest = text };
    bool is_plain = is_plain_ascii(text);
    if (is_in_straight_quotes(text)) {
        found = (struct odd_character){
            .kind = ODD_STRAIGHT_QUOTES, .code_point = text.data[0], .position = 1
        };
    }
    while (walk.rest.size > 0 && !is_plain) {
        go_on(&walk);
        enum odd_kind kind = judge(&walk);
        if (kind == ODD_NONE || (found.kind != ODD_NONE && !odd_kind_is_mistake(kind))) {
            continue;
        }
        char like = like_punctuation(walk.code_point);
        found = (struct odd_character){
            .kind = kind,
            .code_point = walk.code_point,
            .position = walk.position,
            .looks_like = like != '\0' ? like : like_letter(walk.code_point),
        };
        if (odd_kind_is_mistake(kind)) {
            break;
        }
    }
    return found;
}

bool
odd_is_unseen(uint32_t code_point)
{
    return IS_IN(invisibles, code_point) || IS_IN(spaces, code_point);
}

bool
odd_kind_is_mistake(enum odd_kind kind)
{
    switch (kind) {
    case ODD_INVISIBLE:
    case ODD_SPACE:
    case ODD_OUTER_SPACE:
    case ODD_OUTER_QUOTE:
    case ODD_PUNCTUATION:
        return true;
    case ODD_NONE:
    case ODD_JOINER:
    case ODD_LETTER:
    case ODD_ACCENT:
    case ODD_INNER_QUOTE:
    case ODD_STRAIGHT_QUOTES:
        return false;
    }
    return false;
}
