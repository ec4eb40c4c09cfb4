/* SPDX-License-Identifier: Apache-2.0 */
/* keep_summary.c - see keep_summary.h. */
#include "bridge/topics/keep/keep_summary.h"

#include "base/cursor.h"
#include "bridge/topics/keep/keep_books.h"

/* A gap's last byte is `is_reported`, or this for a loss. */
#define GAP_OF_LOSS 2u

void
keep_summary_encode(struct buf *out, const struct bridge *bridge, const struct kept_stream *stream,
    struct spool_cursor rest, bool closes)
{
    const struct spool *spool = &stream->spool;
    struct spool_record missing;
    bool is_whole = rest.block == NULL || !spool_peek_any(spool, &rest, &missing);
    const uint64_t numbers[] = { stream->id, stream->age_max_ns, stream->size_max,
        stream->consent_ns, spool->head.place.number, spool->head.place.offset, rest.place.number,
        rest.place.offset, spool->newest_stamp,
        is_whole ? keep_now(bridge) : missing.publication.stamp - 1 };
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        buf_add_u64(out, numbers[i]);
    }
    buf_add_u8(out, is_whole && closes);
    buf_add_u8(out, (uint8_t)stream->gap_count);
    for (uint32_t i = 0; i < stream->gap_count; i++) {
        buf_add_u64(out, stream->gaps[i].from);
        buf_add_u64(out, stream->gaps[i].until);
        buf_add_u8(out, stream->gaps[i].is_loss ? GAP_OF_LOSS : stream->gaps[i].is_reported);
    }
    buf_add(out, stream->rule_id);
}

static struct spool_place
read_place(struct cursor *cursor)
{
    uint64_t number = cursor_u64(cursor);
    return (struct spool_place){ number, cursor_u64(cursor) };
}

bool
keep_summary_decode(struct span bytes, struct keep_summary *summary)
{
    struct cursor cursor = cursor_over(bytes);
    summary->id = cursor_u64(&cursor);
    summary->age_max_ns = cursor_u64(&cursor);
    summary->size_max = cursor_u64(&cursor);
    summary->consent_ns = cursor_u64(&cursor);
    summary->head = read_place(&cursor);
    summary->next = read_place(&cursor);
    summary->newest_stamp = cursor_u64(&cursor);
    summary->stamp = cursor_u64(&cursor);
    summary->is_closed = cursor_u8(&cursor) != 0;
    summary->gap_count = cursor_u8(&cursor);
    for (uint32_t i = 0; i < summary->gap_count && i < KEEP_GAPS_MAX; i++) {
        summary->gaps[i].from = cursor_u64(&cursor);
        summary->gaps[i].until = cursor_u64(&cursor);
        uint8_t kind = cursor_u8(&cursor);
        summary->gaps[i].is_reported = kind != 0;
        summary->gaps[i].is_loss = kind == GAP_OF_LOSS;
    }
    summary->rule_id = cursor.rest;
    return !cursor.failed && summary->gap_count <= KEEP_GAPS_MAX && summary->rule_id.size > 0 &&
           summary->head.number <= summary->next.number &&
           summary->head.offset <= summary->next.offset;
}
