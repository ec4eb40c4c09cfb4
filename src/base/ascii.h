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
