/* SPDX-License-Identifier: Apache-2.0 */
/* traceparent.c - see traceparent.h. */
#include "core/wire/traceparent.h"

#include "base/ascii.h"

#define ID_AT     3u
#define PARENT_AT 36u
#define FLAGS_AT  53u

struct traceparent
traceparent_read(struct span text)
{
    const struct traceparent none = { .sampled = false };
    const size_t half = TRACE_ID_SIZE / 2;
    uint64_t version;
    uint64_t id[2];
    uint64_t parent;
    uint64_t flags;
    if (text.size < TRACEPARENT_SIZE || text.data[ID_AT - 1] != '-' ||
        text.data[PARENT_AT - 1] != '-' || text.data[FLAGS_AT - 1] != '-' ||
        !ascii_read_hex(span_part(text, 0, ID_AT - 1), &version) ||
        !ascii_read_hex(span_part(text, ID_AT, half), &id[0]) ||
        !ascii_read_hex(span_part(text, ID_AT + half, half), &id[1]) ||
        !ascii_read_hex(span_part(text, PARENT_AT, FLAGS_AT - 1 - PARENT_AT), &parent) ||
        !ascii_read_hex(span_part(text, FLAGS_AT, 2), &flags)) {
        return none;
    }
    bool is_first = version == 0;
    bool is_longer = text.size > TRACEPARENT_SIZE;
    if (version == 0xff || (id[0] | id[1]) == 0 || parent == 0 ||
        (is_longer && (is_first || text.data[TRACEPARENT_SIZE] != '-'))) {
        return none;
    }
    return (struct traceparent){
        .text = span_part(text, 0, TRACEPARENT_SIZE),
        .id = span_part(text, ID_AT, TRACE_ID_SIZE),
        .sampled = (flags & 1) != 0,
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
