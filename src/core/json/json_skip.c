/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_skip.c - see json_skip.h. Each function returns the position behind what it has read, or NULL.
 *
 * Open containers are the bits of one word below its highest set bit, the innermost last: 1 for an object, 0 for an array.
 */
#include "core/json/json_skip.h"

#include "base/utf8.h"
#include "core/json/json_escape.h"
#include "core/json/json_plain.h"
#include "core/json/json_scan.h"

#define NONE_OPEN UINT64_C(1)

/* No token begins with 0. */
static inline uint8_t
peek(const uint8_t *at, const uint8_t *end)
{
    return at < end ? *at : 0;
}

static inline const uint8_t *
skip_space(const uint8_t *at, const uint8_t *end)
{
    while (at < end && __builtin_expect(*at <= ' ', 0) &&
           (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t')) {
        at++;
    }
    return at;
}

/* From a byte of a string that is not plain. */
static const uint8_t *
skip_string_rest(const uint8_t *at, const uint8_t *end)
{
    while (peek(at, end) >= 0x20 && *at != '"') {
        struct span rest = span_from(at, (size_t)(end - at));
        uint32_t character;
        size_t size =
            *at == '\\' ? json_escape_read(rest, 0, &character) : utf8_sequence_size(rest, 0);
        if (size == 0) {
            return NULL;
        }
        at = json_plain_end(at + size, end);
    }
    return peek(at, end) == '"' ? at + 1 : NULL;
}

static ALWAYS_INLINE const uint8_t *
skip_string(const uint8_t *at, const uint8_t *end)
{
    at = json_plain_end(at + 1, end);
    return peek(at, end) == '"' ? at + 1 : skip_string_rest(at, end);
}

/* At least one. */
static inline const uint8_t *
skip_digits(const uint8_t *start, const uint8_t *end)
{
    const uint8_t *at = start;
    if ((size_t)(end - at) >= JSON_BLOCK_SIZE) {
        json_block bytes;
        memcpy(&bytes, at, sizeof(bytes));
        at += json_block_run((bytes >= '0') & (bytes <= '9'));
    }
    while (at < end && *at >= '0' && *at <= '9') {
        at++;
    }
    return at > start ? at : NULL;
}

static const uint8_t *
skip_number(const uint8_t *start, const uint8_t *end)
{
    const uint8_t *at = start + (peek(start, end) == '-');
    at = peek(at, end) == '0' ? at + 1 : skip_digits(at, end);
    if (at != NULL && peek(at, end) == '.') {
        at = skip_digits(at + 1, end);
    }
    bool has_exponent = at != NULL && (peek(at, end) | 0x20) == 'e';
    if (has_exponent) {
        at++;
        at = skip_digits(at + (peek(at, end) == '+' || peek(at, end) == '-'), end);
    }
    bool too_large = at != NULL && (has_exponent || at - start >= JSON_DOUBLE_DIGITS) &&
                     json_number_is_too_large(span_from(start, (size_t)(at - start)));
    return too_large ? NULL : at;
}

static ALWAYS_INLINE const uint8_t *
skip_word(const uint8_t *at, const uint8_t *end, struct span word)
{
    bool is_there = (size_t)(end - at) >= word.size && memcmp(at, word.data, word.size) == 0;
    return is_there ? at + word.size : NULL;
}

static ALWAYS_INLINE const uint8_t *
skip_scalar(const uint8_t *at, const uint8_t *end)
{
    switch (peek(at, end)) {
    case '"':
        return skip_string(at, end);
    case 't':
        return skip_word(at, end, SPAN("true"));
    case 'f':
        return skip_word(at, end, SPAN("false"));
    case 'n':
        return skip_word(at, end, SPAN("null"));
    default:
        return skip_number(at, end);
    }
}

static ALWAYS_INLINE const uint8_t *
skip_key(const uint8_t *at, const uint8_t *end)
{
    at = peek(at, end) == '"' ? skip_string(at, end) : NULL;
    if (at == NULL) {
        return NULL;
    }
    at = peek(at, end) == ':' ? at : skip_space(at, end);
    return peek(at, end) == ':' ? skip_space(at + 1, end) : NULL;
}

static inline uint8_t
closer_of(uint64_t open)
{
    return (open & 1) != 0 ? '}' : ']';
}

/* From behind a value over closing brackets and a comma. */
static ALWAYS_INLINE const uint8_t *
skip_to_next(const uint8_t *at, const uint8_t *end, uint64_t *open)
{
    while (at != NULL && *open != NONE_OPEN) {
        at = peek(at, end) == ',' ? at : skip_space(at, end);
        if (peek(at, end) == ',') {
            return skip_space(at + 1, end);
        }
        at = peek(at, end) == closer_of(*open) ? at + 1 : NULL;
        *open >>= 1;
    }
    return at;
}

const uint8_t *
json_skip(const uint8_t *at, const uint8_t *end)
{
    uint64_t open = NONE_OPEN;
    while (at != NULL) {
        bool opens = (peek(at, end) | 0x20) == '{'; /* or '[' */
        if (!opens) {
            at = skip_scalar(at, end);
        } else if (open >> JSON_SKIP_DEPTH_MAX == 0) {
            open = open << 1 | (*at == '{');
            at = skip_space(at + 1, end);
        } else {
            return NULL;
        }
        if (!opens || peek(at, end) == closer_of(open)) {
            at = skip_to_next(at, end, &open);
        }
        if (at == NULL || open == NONE_OPEN) {
            break;
        }
        at = (open & 1) != 0 ? skip_key(at, end) : at;
    }
    return at;
}
