/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_skip.c - see json_skip.h. Each function returns the position behind what it has read, or NULL.
 *
 * Open containers are the bits of one word below its highest set bit, the innermost last: 1 for an object, 0 for an array.
 */
#include "core/json/json_skip.h"

#include "core/json/json_escape.h"
#include "core/json/json_plain.h"
#include "core/json/json_scan.h"
#include "core/json/json_text.h"

#define NONE_OPEN UINT64_C(1)

#define LIKELY(condition_) __builtin_expect(!!(condition_), 1)

/* No token begins with 0. */
static inline uint8_t
peek(const uint8_t *at, const uint8_t *end)
{
    return at < end ? *at : 0;
}

/* Move *at to the next token, and return its first byte. Compact JSON needs one comparison for that. */
static ALWAYS_INLINE uint8_t
next_token(const uint8_t **at, const uint8_t *end)
{
    for (; LIKELY(*at < end); (*at)++) {
        uint8_t byte = **at;
        if (LIKELY(byte > ' ') || (byte != ' ' && byte != '\n' && byte != '\r' && byte != '\t')) {
            return byte;
        }
    }
    return 0;
}

/* Step over the next token if it is this punctuation. */
static ALWAYS_INLINE bool
skip_mark(const uint8_t **at, const uint8_t *end, uint8_t byte)
{
    if (LIKELY(*at < end && **at == byte) || next_token(at, end) == byte) {
        (*at)++;
        return true;
    }
    return false;
}

/* From a byte of a string that is not plain. */
__attribute__((noinline)) static const uint8_t *
skip_string_rest(const uint8_t *at, const uint8_t *end)
{
    for (at = json_text_end(at, end); peek(at, end) == '\\';) {
        uint32_t character;
        size_t size = json_escape_read(span_from(at, (size_t)(end - at)), 0, &character);
        if (size == 0) {
            return NULL;
        }
        at += size;
        at = peek(at, end) == '\\' ? at : json_text_end(at, end);
    }
    return peek(at, end) == '"' ? at + 1 : NULL;
}

/* From behind the opening quote. Most keys end within the first block. */
static ALWAYS_INLINE const uint8_t *
skip_string(const uint8_t *at, const uint8_t *end)
{
    if (LIKELY((size_t)(end - at) > JSON_BLOCK_SIZE)) {
        at += json_block_run(json_block_plain(at));
        if (LIKELY(*at == '"')) {
            return at + 1;
        }
        if (*at >= 0x80) {
            return skip_string_rest(at, end);
        }
    }
    at = json_ascii_end(at, end);
    return LIKELY(peek(at, end) == '"') ? at + 1 : skip_string_rest(at, end);
}

static ALWAYS_INLINE size_t
count_digits(const uint8_t *block)
{
    json_block bytes;
    memcpy(&bytes, block, sizeof(bytes));
    return json_block_run((bytes >= '0') & (bytes <= '9'));
}

/* At least one. */
static inline const uint8_t *
skip_digits(const uint8_t *start, const uint8_t *end)
{
    const uint8_t *at =
        start + ((size_t)(end - start) >= JSON_BLOCK_SIZE ? count_digits(start) : 0);
    while (at < end && *at >= '0' && *at <= '9') {
        at++;
    }
    return at > start ? at : NULL;
}

__attribute__((noinline)) static const uint8_t *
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

/* skip_number(), faster for a number without an exponent whose two parts have one block each. */
static ALWAYS_INLINE const uint8_t *
skip_short_number(const uint8_t *start, const uint8_t *end)
{
    if ((size_t)(end - start) < 2 * JSON_BLOCK_SIZE + 3) {
        return skip_number(start, end);
    }
    const uint8_t *at = start + (*start == '-');
    size_t count = *at == '0' ? 1 : count_digits(at);
    at += count;
    if (*at == '.' && count > 0) {
        count = count_digits(at + 1);
        at += 1 + count;
    }
    return LIKELY(count > 0 && count < JSON_BLOCK_SIZE && (*at | 0x20) != 'e')
               ? at
               : skip_number(start, end);
}

static ALWAYS_INLINE const uint8_t *
skip_scalar(const uint8_t *at, const uint8_t *end, uint8_t first)
{
    if (first == '"') {
        return skip_string(at + 1, end);
    }
    if (first <= '9') {
        return skip_short_number(at, end);
    }
    return first == 't'   ? skip_word(at, end, SPAN("true"))
           : first == 'f' ? skip_word(at, end, SPAN("false"))
                          : skip_word(at, end, SPAN("null"));
}

static inline uint8_t
closer_of(uint64_t open)
{
    return (open & 1) != 0 ? '}' : ']';
}

/*
 * A short key in snake case is read byte by byte. Records repeat their keys, so the processor
 * predicts where this one ends, and need not wait for the result of a vector comparison.
 */
static ALWAYS_INLINE const uint8_t *
skip_key(const uint8_t *at, const uint8_t *end)
{
    if (LIKELY((size_t)(end - at) >= JSON_BLOCK_SIZE + 2 && *at == '"')) {
#pragma GCC unroll 16
        for (size_t i = 1; i <= JSON_BLOCK_SIZE; i++) {
            if ((int8_t)at[i] >= '_') {
                continue;
            }
            if (LIKELY(at[i] == '"' && at[i + 1] == ':')) {
                return at + i + 2;
            }
            break;
        }
    } else if (end - at > 2 && *at == '"') {
        /* The last key of a text has no whole block behind it. */
        const uint8_t *stop = at + 1;
        while (stop < end - 2 && (int8_t)*stop >= '_') {
            stop++;
        }
        if (stop[0] == '"' && stop[1] == ':') {
            return stop + 2;
        }
    }
    at = skip_mark(&at, end, '"') ? skip_string(at, end) : NULL;
    return at != NULL && skip_mark(&at, end, ':') ? at : NULL;
}

static inline bool
is_opener(uint8_t byte)
{
    return (byte | 0x20) == '{'; /* or '[' */
}

const uint8_t *
json_skip(const uint8_t *at, const uint8_t *end)
{
    uint64_t open = NONE_OPEN;
    uint8_t first = peek(at, end);
    if (!is_opener(first)) {
        return skip_scalar(at, end, first);
    }
    for (;; first = next_token(&at, end)) {
        bool has_ended = true; /* a value, or the content of an empty container */
        if (!is_opener(first)) {
            at = skip_scalar(at, end, first);
        } else if (open >> JSON_SKIP_DEPTH_MAX == 0) {
            open = open << 1 | (*at++ == '{');
            has_ended = next_token(&at, end) == closer_of(open);
        } else {
            return NULL;
        }
        if (at == NULL) {
            return NULL;
        }
        while (has_ended && !skip_mark(&at, end, ',')) {
            if (peek(at, end) != closer_of(open)) {
                return NULL;
            }
            at++;
            open >>= 1;
            if (open == NONE_OPEN) {
                return at;
            }
        }
        at = (open & 1) != 0 ? skip_key(at, end) : at;
        if (at == NULL) {
            return NULL;
        }
    }
}
