/* SPDX-License-Identifier: Apache-2.0 */
/* ascii.h - classes of ASCII characters, whatever the locale. Other bytes and code points belong to none. */
#ifndef BASE_ASCII_H
#define BASE_ASCII_H

#include "base/span.h"

static inline bool
ascii_is_digit(int character)
{
    return character >= '0' && character <= '9';
}

/* A letter, a digit or '_'. */
static inline bool
ascii_is_word(int character)
{
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') ||
           ascii_is_digit(character) || character == '_';
}

static inline bool
ascii_is_space(int character)
{
    return character == ' ' || (character >= '\t' && character <= '\r');
}

/* A space or a tab. */
static inline bool
ascii_is_blank(int character)
{
    return character == ' ' || character == '\t';
}

static inline uint8_t
ascii_lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte | 0x20) : byte;
}

static inline bool
ascii_equal_any_case(struct span a, struct span b)
{
    size_t at = 0;
    while (a.size == b.size && at < a.size && ascii_lower(a.data[at]) == ascii_lower(b.data[at])) {
        at++;
    }
    return a.size == b.size && at == a.size;
}

static inline bool
ascii_starts_with_any_case(struct span whole, struct span head)
{
    return whole.size >= head.size && ascii_equal_any_case(span_part(whole, 0, head.size), head);
}

/* -1: it is no hexadecimal digit. */
static inline int
ascii_hex_value(uint8_t byte)
{
    if (ascii_is_digit(byte)) {
        return byte - '0';
    }
    uint8_t lower = byte | 0x20;
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* Write the last `count` hexadecimal digits of `value`, in lower case and without a NUL. */
static inline void
ascii_write_hex(void *out, uint64_t value, size_t count)
{
    const char zero = '0';
    char *digits = memset(out, zero, count);
    for (; value != 0 && count > 0; value >>= 4) {
        digits[--count] = "0123456789abcdef"[value & 15];
    }
}

/* Hexadecimal digits in lower case; *value is that of the last 16. false: there is another character. */
static inline bool
ascii_read_hex(struct span digits, uint64_t *value)
{
    const struct span zeros = SPAN("00000000"); /* the start of most counters */
    *value = 0;
    for (size_t i = span_starts_with(digits, zeros) ? zeros.size : 0; i < digits.size; i++) {
        uint8_t digit = digits.data[i];
        if (!ascii_is_digit(digit) && (digit < 'a' || digit > 'f')) {
            return false;
        }
        *value = *value << 4 | (uint64_t)(digit <= '9' ? digit - '0' : digit - 'a' + 10);
    }
    return true;
}

/* Decimal digits alone. false: there is none, another byte, or the number is above `max`. */
static inline bool
ascii_read_decimal(struct span digits, uint64_t max, uint64_t *value)
{
    *value = 0;
    for (size_t i = 0; i < digits.size; i++) {
        uint64_t digit = (uint8_t)(digits.data[i] - '0');
        if (digit > 9 || digit > max || *value > (max - digit) / 10) {
            return false;
        }
        *value = *value * 10 + digit;
    }
    return digits.size > 0;
}

static inline bool
ascii_has_control(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < 0x20 || text.data[i] == 0x7f) {
            return true;
        }
    }
    return false;
}

/* The text without the characters of a class at both ends. */
static inline struct span
ascii_trim(struct span text, bool (*is_trimmed)(int character))
{
    while (text.size > 0 && is_trimmed(text.data[0])) {
        text = span_after(text, 1);
    }
    while (text.size > 0 && is_trimmed(text.data[text.size - 1])) {
        text.size--;
    }
    return text;
}

#endif
