/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_surrogates.c - surrogate pairs, as JSON writes them.
 *
 * Only libyaml knows what stands in double quotes. So it first scans a copy in which each pair is replaced by harmless
 * escapes of the same length.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <yaml.h>

#include "base/utf8.h"
#include "config/yaml/yaml_load.h"

#define ESCAPE_SIZE ((size_t)6)

/* The value of \uXXXX at this offset; 0: there is none. */
static unsigned long
escape_at(struct span text, size_t at)
{
    char digits[5] = "";
    if (at + ESCAPE_SIZE > text.size || text.data[at] != '\\' || text.data[at + 1] != 'u') {
        return 0;
    }
    memcpy(digits, &text.data[at + 2], 4);
    return strspn(digits, "0123456789abcdefABCDEF") == 4 ? strtoul(digits, NULL, 16) : 0;
}

/* The character of a pair at this offset; 0: there is none. */
static unsigned long
pair_at(struct span text, size_t at)
{
    unsigned long high = escape_at(text, at);
    unsigned long low = (high & 0xfc00) == 0xd800 ? escape_at(text, at + ESCAPE_SIZE) : 0;
    return (low & 0xfc00) == 0xdc00 ? 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff)) : 0;
}

/* What the escapes lose in length is added as spaces behind the closing quote. */
static void
join_scalar(struct span scalar, uint8_t *out)
{
    size_t size = 0;
    for (size_t at = 0; at < scalar.size;) {
        unsigned long character = pair_at(scalar, at);
        size_t step = scalar.data[at] == '\\' && at + 1 < scalar.size ? 2 : 1;
        if (character != 0) {
            size += (size_t)snprintf(
                (char *)&out[size], 2 * ESCAPE_SIZE, "\\U%08X", (unsigned)character);
            at += 2 * ESCAPE_SIZE;
        } else {
            memcpy(&out[size], &scalar.data[at], step);
            size += step;
            at += step;
        }
    }
    memset(&out[size], ' ', scalar.size - size);
}

/* libyaml counts characters. */
struct position {
    size_t character;
    size_t offset;
};

static size_t
offset_of(struct span text, struct position *position, size_t character)
{
    for (; position->character < character && position->offset < text.size; position->character++) {
        size_t size = utf8_sequence_size(text, position->offset);
        position->offset += size == 0 ? 1 : size;
    }
    return position->offset;
}

static void
join_quoted(struct span text, const uint8_t *masked, uint8_t *out)
{
    struct position position = { .offset = 0 };
    yaml_parser_t parser;
    yaml_token_t token;
    if (yaml_parser_initialize(&parser) == 0) {
        return;
    }
    yaml_parser_set_input_string(&parser, masked, text.size);
    /* Deep nesting makes the scanner slow, and is refused afterwards. */
    while (parser.flow_level <= YAML_DEPTH_MAX && yaml_parser_scan(&parser, &token) != 0 &&
           token.type != YAML_NO_TOKEN) {
        if (token.type == YAML_SCALAR_TOKEN &&
            token.data.scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE) {
            size_t start = offset_of(text, &position, token.start_mark.index);
            size_t end = offset_of(text, &position, token.end_mark.index);
            join_scalar(span_part(text, start, end - start), &out[start]);
        }
        yaml_token_delete(&token);
    }
    yaml_parser_delete(&parser);
}

struct span
yaml_join_surrogates(struct span text, struct buf *joined)
{
    size_t at = 0;
    while (at < text.size && pair_at(text, at) == 0) {
        at++;
    }
    uint8_t *out = at == text.size ? NULL : buf_reserve(joined, 2 * text.size);
    if (out == NULL) {
        return text;
    }
    uint8_t *masked = &out[text.size];
    memcpy(out, text.data, text.size);
    memcpy(masked, text.data, text.size);
    for (; at < text.size; at++) {
        if (pair_at(text, at) != 0) {
            masked[at + 2] = masked[at + 2 + ESCAPE_SIZE] = 'e';
        }
    }
    join_quoted(text, masked, out);
    return span_from(out, text.size);
}
