/* SPDX-License-Identifier: Apache-2.0 */
/* keep_journal.c - see keep_journal.h. */
#include "bridge/topics/keep/keep_journal.h"

#include "base/minmax.h"
#include "bridge/topics/keep/keep_summary.h"

/* The gap after a KILL begins at the last write, so a quiet bridge writes this often. */
#define HEARTBEAT_NS (5 * SEC_NS)

/* The most bytes of records that one entry takes, and after which a row takes no more. */
#define ENTRY_SIZE_MAX ((uint64_t)256 * 1024)
#define ROW_SIZE_MAX   ((size_t)4 * 1024 * 1024)

/* About the size of an entry without records. */
#define ENTRY_HEAD_SIZE 192u

/* A row costs a whole page of the store. If all backlogs have no more than this, each row repeats them, and the older ones go. */
#define FREE_SIZE 4096u

/*
 * An exit completes at most so many files, and only if one write for each would take at most this long in all. A new file costs about
 * ten such writes, so this allows 15 s. The next process has to be there within restart_grace.
 */
#define ENDING_COUNT_MAX    32u
#define ENDING_WRITE_MAX_NS (1500 * MS_NS)

static uint64_t
size_after(const struct kept_stream *stream, struct spool_place place)
{
    return stream->spool.next.offset - spool_seek_unsaved(&stream->spool, place).place.offset;
}

bool
keep_journal_is_bypassed(const struct kept_stream *stream)
{
    return size_after(stream, stream->journaled) > ENTRY_SIZE_MAX;
}

bool
keep_journal_is_ending(const struct bridge_keep *keep)
{
    return keep->exit_kind == KEEP_EXIT_TO_FILES;
}

static bool
is_needed(const struct bridge_keep *keep)
{
    LIST_EACH (const struct kept_stream, stream, &keep->streams, in_all) {
        if (!stream->is_removed &&
            (!keep_journal_is_ending(keep) || stream->file_at.ns != INSTANT_NEVER.ns)) {
            return true;
        }
    }
    return false;
}

struct instant
keep_journal_due(const struct bridge *bridge)
{
    const struct bridge_keep *keep = &bridge->keep;
    struct instant due = INSTANT_NEVER;
    if (!is_needed(keep)) {
        return keep->journal.end == 0 ? INSTANT_NEVER : keep->journal.retry_at;
    }
    LIST_EACH (const struct kept_stream, stream, &keep->streams, in_all) {
        due = instant_earlier(due, stream->save_at);
    }
    if (!keep_is_exiting(keep)) {
        /* On a full disk, the store deletes old rows although it cannot add the new one. So rows go only after their replacement is written. */
        bool has_garbage = keep->journal.first < keep->journal.next_first;
        due = instant_earlier(due, instant_after(keep->journal.written_at,
                                       has_garbage ? TOPICS_REVIEW_NS / 2 : HEARTBEAT_NS));
    }
    return (struct instant){ max_u64(due.ns, keep->journal.retry_at.ns) };
}

/* ---- Writing ---- */

/* Returns where the size goes. */
static size_t
begin_span(struct buf *row)
{
    buf_add_u32(row, 0);
    return row->size - sizeof(uint32_t);
}

static void
end_span(struct buf *row, size_t at)
{
    if (!row->overflowed) {
        buf_put_u32(row, at, (uint32_t)(row->size - at - sizeof(uint32_t)));
    }
}

static void
add_entry(const struct bridge *bridge, struct buf *row, struct kept_stream *stream)
{
    const struct spool *spool = &stream->spool;
    struct spool_cursor rest = spool_seek_unsaved(spool, stream->journaled);
    bool is_bypassed = keep_journal_is_bypassed(stream);
    bool is_whole = rest.block == NULL || (!is_bypassed && row->size < ROW_SIZE_MAX);
    struct spool_cursor end = is_whole ? (struct spool_cursor){ .place = spool->next } : rest;
    if (size_after(stream, stream->journaled) == size_after(stream, spool->head.place)) {
        stream->journal_since = bridge->keep.journal.end;
        /* The first block may have waited in the older rows for hours, and its own file may be failing. */
        if (!is_whole &&
            (stream->fault.text[0] != '\0' || bridge->keep.journal.fault.text[0] != '\0') &&
            rest.block->bytes.size <= ENTRY_SIZE_MAX && row->size < 4 * ROW_SIZE_MAX) {
            end = spool_seek_unsaved(spool, rest.block->end);
        }
    }
    buf_add_u64(row, stream->key);
    buf_add_u64(row, stream->journal_since);
    buf_add_u64(row, stream->closed_stamp);
    buf_add_u8(row, is_whole);
    size_t at = begin_span(row);
    if (!stream->is_removed) {
        keep_summary_encode(row, bridge, stream, end, keep_is_exiting(&bridge->keep));
    }
    end_span(row, at);
    at = begin_span(row);
    for (; rest.block != end.block; rest = spool_seek_unsaved(spool, rest.block->end)) {
        spool_encode_rest(row, rest);
    }
    end_span(row, at);
    stream->journaled = rest.place;
    stream->save_at = is_whole || is_bypassed ? INSTANT_NEVER : bridge->now.mono;
}

/* The rows that a backlog needs may lie this far back. It is then written anew, which at most doubles the journal's traffic. */
static uint64_t
measure_reach(const struct bridge_keep *keep)
{
    uint64_t size = 0;
    bool has_change = false;
    LIST_EACH (const struct kept_stream, stream, &keep->streams, in_all) {
        size +=
            ENTRY_HEAD_SIZE + min_u64(size_after(stream, stream->spool.head.place), ENTRY_SIZE_MAX);
        has_change = has_change || stream->save_at.ns != INSTANT_NEVER.ns;
    }
    return has_change && size <= FREE_SIZE ? 0 : 2 * size;
}

static void
compose_row(struct bridge *bridge, struct buf *row)
{
    struct keep_journal *journal = &bridge->keep.journal;
    uint64_t oldest = journal->end - min_u64(journal->end, measure_reach(&bridge->keep));
    journal->next_first = journal->end;
    LIST_EACH (struct kept_stream, stream, &bridge->keep.streams, in_all) {
        /* A long tail is about to reach its own file. If that fails, it must not make the journal grow. */
        bool renews = stream->journal_since < oldest && row->size < ROW_SIZE_MAX / 4 &&
                      (size_after(stream, stream->spool.head.place) <= ENTRY_SIZE_MAX ||
                          stream->fault.text[0] != '\0');
        stream->journaled = renews ? stream->spool.head.place : stream->journaled;
        if (renews || stream->save_at.ns != INSTANT_NEVER.ns) {
            add_entry(bridge, row, stream);
        }
        journal->next_first = min_u64(journal->next_first, stream->journal_since);
    }
}

/* The journal's summary is three u64: `first`, `end` and the time. */
bool
keep_journal_compose(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    struct keep_journal *journal = &keep->journal;
    struct store_task *task = &keep->task;
    struct buf out;
    journal->first = max_u64(journal->first, journal->next_first);
    *task = (struct store_task){ .key = STORE_JOURNAL_KEY, .first = journal->first };
    journal->written_at = bridge->now.mono;
    task->erases = journal->end == 0 || !is_needed(keep);
    task->sets_aside = journal->end == 0;
    if (!is_needed(keep)) {
        return true;
    }
    buf_init(&out, &bridge->mem, SIZE_MAX / 2);
    compose_row(bridge, &out);
    size_t row_size = out.size;
    journal->end += row_size;
    buf_add_u64(&out, journal->first);
    buf_add_u64(&out, journal->end);
    buf_add_u64(&out, keep_now(bridge));
    const struct span bytes =
        out.overflowed ? SPAN_NONE : arena_copy(&keep->task_memory, buf_span(&out));
    struct store_block *row = arena_take(&keep->task_memory, sizeof(*row));
    buf_destroy(&out);
    if (row == NULL || bytes.size == 0) {
        return false;
    }
    *row = (struct store_block){ journal->end, span_part(bytes, 0, row_size) };
    task->blocks = row;
    task->block_count = row_size > 0;
    task->summary = span_after(bytes, row_size);
    return true;
}

/* The first write that ends during the exit shows how fast the disk is now, unless it has failed or has created the journal. */
static void
decide_exit(struct bridge *bridge, uint64_t write_ns)
{
    struct bridge_keep *keep = &bridge->keep;
    if (keep->stream_count > ENDING_COUNT_MAX ||
        write_ns * keep->stream_count > ENDING_WRITE_MAX_NS) {
        keep->exit_kind = KEEP_EXIT_TO_JOURNAL;
        return;
    }
    keep->exit_kind = KEEP_EXIT_TO_FILES;
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        stream->file_at = bridge->now.mono;
    }
}

void
keep_journal_finish(struct bridge *bridge, const struct store_result *result)
{
    struct bridge_keep *keep = &bridge->keep;
    struct keep_journal *journal = &keep->journal;
    /* A write that has needed a repair of the file may have lost earlier rows. */
    bool is_intact = result->is_written && result->fault.text[0] == '\0';
    bool is_gone = result->is_erased && keep->task.summary.size == 0;
    if (keep_is_exiting(keep) && keep->exit_kind == KEEP_EXIT_UNDECIDED) {
        decide_exit(bridge, is_intact && !keep->task.erases ? result->took_ns : 0);
    }
    if (is_gone) {
        *journal = (struct keep_journal){ .end = 0 };
    } else if (!is_intact) {
        journal->next_first = journal->first;
        journal->retry_at = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
    }
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        if (!is_intact) {
            stream->journaled = stream->spool.head.place;
            keep_save_within(bridge, stream, 0);
        }
        if (is_gone || (stream->is_removed && stream->save_at.ns == INSTANT_NEVER.ns)) {
            stream->journal_since = UINT64_MAX;
        }
    }
}

/* ---- Reading ---- */

bool
keep_journal_decode_summary(struct span bytes, struct keep_journal *journal)
{
    struct cursor cursor = cursor_over(bytes);
    struct keep_journal found = { .first = cursor_u64(&cursor) };
    found.end = cursor_u64(&cursor);
    found.restored_stamp = cursor_u64(&cursor);
    if (cursor.failed || found.first > found.end || found.end > INT64_MAX / 2) {
        return false;
    }
    *journal = found;
    return true;
}

bool
keep_journal_decode_entry(struct cursor *row, struct journal_entry *entry)
{
    entry->key = cursor_u64(row);
    entry->since = cursor_u64(row);
    entry->closed_stamp = cursor_u64(row);
    entry->is_whole = cursor_u8(row) != 0;
    entry->summary = cursor_bytes(row, cursor_u32(row));
    entry->blocks = cursor_bytes(row, cursor_u32(row));
    return !row->failed && entry->key != STORE_JOURNAL_KEY;
}
