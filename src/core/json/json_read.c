/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_read.c - reading a scanned document: texts, numbers, members. The contracts are in json_scan.h.
 */
#include <string.h>

#include "base/ascii.h"
#include "base/utf8.h"
#include "core/json/json_escape.h"
#include "core/json/json_scan.h"

struct span
json_read_text(const struct json_doc *doc, uint32_t index, struct arena *arena)
{
    CHECK(json_kind_of(doc, index) == JSON_KIND_STRING);
    struct span raw = json_raw(doc, index);
    struct span body = span_part(raw, 1, raw.size - 2);
    if (!doc->tokens[index].escaped) {
        return body;
    }
    /* Decoding never makes text longer: the shortest escape for n bytes of UTF-8 has 2n or more. */
    uint8_t *decoded = arena_take(arena, body.size);
    if (decoded == NULL) {
        return SPAN_NONE;
    }
    size_t size = 0;
    for (size_t at = 0; at < body.size;) {
        size_t plain = span_find(span_after(body, at), '\\');
        memcpy(&decoded[size], &body.data[at], plain);
        size += plain;
        at += plain;
        if (at < body.size) {
            uint32_t character = 0;
            uint8_t bytes[UTF8_SEQUENCE_MAX];
            size_t used = json_escape_read(body, at, &character);
            size_t count = utf8_encode(character, bytes);
            CHECK(used > count);
            memcpy(&decoded[size], bytes, count);
            size += count;
            at += used;
        }
    }
    return span_from(decoded, size);
}

bool
json_text_is(const struct json_doc *doc, uint32_t index, struct span text)
{
    return json_kind_of(doc, index) == JSON_KIND_STRING &&
           json_string_is(json_raw(doc, index), doc->tokens[index].escaped, text);
}

/* A number's parts. Its value is 0.DIGITS times 10 to the power of `point`. */
struct decimal {
    struct span digits; /* with the decimal point among them */
    int64_t point;
    bool negative;
};

/* `raw` is a valid number. */
static struct decimal
split_decimal(struct span raw)
{
    struct decimal decimal = { .negative = raw.data[0] == '-' };
    size_t start = decimal.negative ? 1 : 0;
    size_t end = start;
    while (end < raw.size && (ascii_is_digit(raw.data[end]) || raw.data[end] == '.')) {
        end++;
    }
    decimal.digits = span_part(raw, start, end - start);
    int64_t exponent = 0;
    for (size_t at = end; at < raw.size; at++) {
        /* More digits than this moves every digit that a text can have out of reach anyway. */
        bool counts = ascii_is_digit(raw.data[at]) && exponent < INT64_C(1) << 40;
        exponent = counts ? exponent * 10 + (raw.data[at] - '0') : exponent;
    }
    if (end + 1 < raw.size && raw.data[end + 1] == '-') {
        exponent = -exponent;
    }
    decimal.point = (int64_t)span_find(decimal.digits, '.') + exponent;
    return decimal;
}

bool
json_number_is_too_large(struct span raw)
{
    /* The next one after the largest double, which has as many digits before its point. */
    static const char limit[] = "17976931348623158";
    const int64_t limit_point = JSON_DOUBLE_DIGITS;
    struct decimal decimal = split_decimal(raw);
    int64_t point = decimal.point;
    size_t compared = 0;
    for (size_t i = 0; i < decimal.digits.size && compared + 1 < sizeof(limit); i++) {
        uint8_t digit = decimal.digits.data[i];
        if (digit == '.') {
            continue;
        }
        if (digit == '0' && compared == 0) {
            point--;
            continue;
        }
        if (compared == 0 && point != limit_point) {
            return point > limit_point;
        }
        if (digit != (uint8_t)limit[compared]) {
            return digit > (uint8_t)limit[compared];
        }
        compared++;
    }
    return compared + 1 == sizeof(limit);
}

/*
 * The number times 10 to the power of `scale`, cut off behind the point if `may_cut`.
 * false: it does not fit, and *value is untouched.
 */
static bool
scale_decimal(struct span raw, int64_t scale, bool may_cut, int64_t *value)
{
    struct decimal decimal = split_decimal(raw);
    int64_t left = decimal.point + scale; /* digits that are still before the point */
    uint64_t limit = decimal.negative ? (uint64_t)INT64_MAX + 1 : (uint64_t)INT64_MAX;
    uint64_t sum = 0;

    for (size_t i = 0; i < decimal.digits.size; i++) {
        if (decimal.digits.data[i] == '.') {
            continue;
        }
        uint64_t digit = (uint64_t)(decimal.digits.data[i] - '0');
        if (left <= 0 && (may_cut || digit == 0)) {
            continue;
        }
        if (left <= 0 || sum > (limit - digit) / 10) {
            return false;
        }
        sum = sum * 10 + digit;
        left--;
    }
    /* At most twenty turns, however large the exponent: zero stays zero, and all else soon does not fit. */
    for (; left > 0 && sum > 0; left--) {
        if (sum > limit / 10) {
            return false;
        }
        sum *= 10;
    }
    if (decimal.negative && sum > 0) {
        *value = -(int64_t)(sum - 1) - 1;
    } else {
        *value = (int64_t)sum;
    }
    return true;
}

bool
json_read_integer(const struct json_doc *doc, uint32_t index, int64_t *value)
{
    return json_kind_of(doc, index) == JSON_KIND_NUMBER &&
           scale_decimal(json_raw(doc, index), 0, false, value);
}

bool
json_read_nanoseconds(const struct json_doc *doc, uint32_t index, int64_t *ns)
{
    return json_kind_of(doc, index) == JSON_KIND_NUMBER &&
           scale_decimal(json_raw(doc, index), 9, true, ns);
}

/* json_text_is() for a key, whose size tells most of them apart. */
static inline bool
key_is(const struct json_doc *doc, const struct json_token *key, struct span text)
{
    if (key->escaped) {
        return json_string_is(span_part(doc->text, key->offset, key->size), key->escaped, text);
    }
    return key->size == text.size + 2 &&
           memcmp(&doc->text.data[key->offset + 1], text.data, text.size) == 0;
}

/* The want that has this key, looked for from `start` on, around; want_count: none has. */
static size_t
find_want(const struct json_doc *doc, uint32_t key, const struct json_want *wants,
    size_t want_count, size_t start)
{
    for (size_t i = 0; i < want_count; i++) {
        size_t at = start + i < want_count ? start + i : start + i - want_count;
        if (key_is(doc, &doc->tokens[key], wants[at].key)) {
            return at;
        }
    }
    return want_count;
}

enum json_pick_result
json_pick(const struct json_doc *doc, uint32_t object, const struct json_want *wants,
    size_t want_count, struct span *which)
{
    for (size_t i = 0; i < want_count; i++) {
        *wants[i].index = 0;
    }
    if (json_kind_of(doc, object) != JSON_KIND_OBJECT) {
        return JSON_PICK_NOT_OBJECT;
    }
    CHECK(!doc->tokens[object].opaque);
    /* Members mostly come in the order of the table. */
    size_t next = 0;
    JSON_EACH_MEMBER (doc, object, key, value) {
        size_t at = find_want(doc, key, wants, want_count, next);
        if (at == want_count) {
            continue;
        }
        bool twice = *wants[at].index != 0;
        if (twice && which != NULL) {
            *which = wants[at].key;
        }
        if (twice) {
            return JSON_PICK_DUPLICATE;
        }
        *wants[at].index = value;
        next = at + 1 < want_count ? at + 1 : 0;
    }
    return JSON_PICK_OK;
}

uint32_t
json_member(const struct json_doc *doc, uint32_t object, struct span key)
{
    uint32_t value;
    const struct json_want want = { key, &value };
    return json_pick(doc, object, &want, 1, NULL) == JSON_PICK_OK ? value : 0;
}

uint32_t
json_count_items(const struct json_doc *doc, uint32_t array)
{
    uint32_t count = 0;
    JSON_EACH_ITEM (doc, array, item) {
        count++;
    }
    return count;
}

bool
json_is_key(const struct json_doc *doc, uint32_t index)
{
    size_t at = (size_t)doc->tokens[index].offset + doc->tokens[index].size;
    while (at < doc->text.size && doc->text.data[at] <= ' ') {
        at++;
    }
    return at < doc->text.size && doc->text.data[at] == ':';
}
