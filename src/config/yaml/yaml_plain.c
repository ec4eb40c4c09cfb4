/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_plain.c - the types that YAML 1.1 (yaml.org/type) and the core schema of YAML 1.2 find by their form.
 */
#include "config/yaml/yaml_format.h"

#include <stddef.h>
#include <string.h>

#include "base/ascii.h"
#include "base/check.h"

/* Written in small letters, with a capital, or in capitals; any mixture of them is quoted too. */
static const char *const words[] = { "~", "null", "true", "false", "yes", "no", "on", "off", "y",
    "n", "=", "<<", ".inf", "+.inf", "-.inf", ".nan" };

static bool
is_word(struct span text)
{
    for (size_t i = 0; i < COUNT_OF(words); i++) {
        if (ascii_equal_any_case(span_from_text(words[i]), text)) {
            return true;
        }
    }
    return false;
}

/* How many of the bytes `text` begins with are one of `allowed`. */
static size_t
count_bytes(struct span text, const char *allowed)
{
    size_t count = 0;
    while (count < text.size && text.data[count] != '\0' &&
           strchr(allowed, text.data[count]) != NULL) {
        count++;
    }
    return count;
}

#define DIGITS "0123456789"

/* 0x1f, 0b101, 0o17 */
static bool
is_based(struct span text)
{
    bool based = text.size > 2 && text.data[0] == '0' && strchr("xbo", text.data[1]) != NULL;
    struct span digits = span_after(text, based ? 2 : 0);
    return based && count_bytes(digits, DIGITS "abcdefABCDEF_") == digits.size;
}

/* 7, 010, 1_000, 1.10, 1e3, and 12:30:45, which is a number to the base of 60. */
static bool
is_number(struct span text)
{
    struct span rest = span_after(text, count_bytes(text, "+-") == 1 ? 1 : 0);
    if (is_based(rest)) {
        return true;
    }
    if (count_bytes(rest, DIGITS ".") == 0) {
        return false;
    }
    rest = span_after(rest, count_bytes(rest, DIGITS "_:"));
    if (rest.size > 0 && rest.data[0] == '.') {
        rest = span_after(rest, 1);
        rest = span_after(rest, count_bytes(rest, DIGITS "_"));
    }
    if (rest.size > 1 && (rest.data[0] | 0x20) == 'e') {
        rest = span_after(rest, 1);
        rest = span_after(rest, count_bytes(rest, "+-") == 1 ? 1 : 0);
        return rest.size > 0 && count_bytes(rest, DIGITS) == rest.size;
    }
    return rest.size == 0;
}

/* 2026-12-01, and whatever follows it as a time. */
static bool
is_date(struct span text)
{
    for (int part = 0; part < 3; part++) {
        size_t size = count_bytes(text, DIGITS);
        if (part == 0 ? size != 4 : size == 0 || size > 2) {
            return false;
        }
        text = span_after(text, size);
        if (part < 2) {
            if (text.size == 0 || text.data[0] != '-') {
                return false;
            }
            text = span_after(text, 1);
        }
    }
    return text.size == 0 || count_bytes(text, "Tt \t") > 0;
}

bool
yaml_is_text_when_plain(struct span text)
{
    return text.size > 0 && !is_word(text) && !is_number(text) && !is_date(text);
}
