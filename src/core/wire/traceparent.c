/* SPDX-License-Identifier: Apache-2.0 */
/* traceparent.c - see traceparent.h. */
#include "core/wire/traceparent.h"

#define ID_AT     3u
#define PARENT_AT 36u
#define FLAGS_AT  53u

static int
digit_of(uint8_t byte)
{
    return byte >= '0' && byte <= '9'   ? byte - '0'
           : byte >= 'a' && byte <= 'f' ? byte - 'a' + 10
                                        : -1;
}

/* Hexadecimal digits, in lower case. *sum is 0 when all are. */
static bool
is_hex(struct span digits, int *sum)
{
    *sum = 0;
    for (size_t i = 0; i < digits.size; i++) {
        int digit = digit_of(digits.data[i]);
        if (digit < 0) {
            return false;
        }
        *sum |= digit;
    }
    return true;
}

struct traceparent
traceparent_read(struct span text)
{
    const struct traceparent none = { .sampled = false };
    int version = 0;
    int id = 0;
    int parent = 0;
    int flags = 0;
    if (text.size < TRACEPARENT_SIZE || text.data[ID_AT - 1] != '-' ||
        text.data[PARENT_AT - 1] != '-' || text.data[FLAGS_AT - 1] != '-' ||
        !is_hex(span_part(text, 0, ID_AT - 1), &version) ||
        !is_hex(span_part(text, ID_AT, TRACE_ID_SIZE), &id) ||
        !is_hex(span_part(text, PARENT_AT, FLAGS_AT - 1 - PARENT_AT), &parent) ||
        !is_hex(span_part(text, FLAGS_AT, 2), &flags)) {
        return none;
    }
    bool is_first = version == 0;
    bool is_longer = text.size > TRACEPARENT_SIZE;
    if (span_is(span_part(text, 0, 2), "ff") || id == 0 || parent == 0 ||
        (is_longer && (is_first || text.data[TRACEPARENT_SIZE] != '-'))) {
        return none;
    }
    return (struct traceparent){
        .text = span_part(text, 0, TRACEPARENT_SIZE),
        .id = span_part(text, ID_AT, TRACE_ID_SIZE),
        .sampled = (digit_of(text.data[FLAGS_AT + 1]) & 1) != 0,
    };
}

struct span
tracestate_read(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < 0x20 || text.data[i] > 0x7e) {
            return SPAN_NONE;
        }
    }
    return text.size <= TRACESTATE_SIZE_MAX ? text : SPAN_NONE;
}

struct span
traceparent_from_bound(struct span constraint, char room[TRACEPARENT_SIZE])
{
    const struct span blank = SPAN("00-00000000000000AAAAAAAAABBBBBBBBB-0000000000000001-01");
    const struct span start = SPAN(TRACE_BOUND_START);
    if (constraint.size != TRACE_BOUND_SIZE || !span_starts_with(constraint, start)) {
        return SPAN_NONE;
    }
    memcpy(room, blank.data, TRACEPARENT_SIZE);
    memcpy(&room[ID_AT + 14], &constraint.data[start.size], 9);
    memcpy(&room[ID_AT + 23], &constraint.data[start.size + 10], 9);
    return traceparent_read(span_from(room, TRACEPARENT_SIZE)).text;
}
