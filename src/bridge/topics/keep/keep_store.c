/* SPDX-License-Identifier: Apache-2.0 */
/* keep_store.c - see keep_store.h. */
#include "bridge/topics/keep/keep_store.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/keep/keep_marks.h"

/* A record is saved after this time, unless it is confirmed by then. A tail of SAVE_SIZE is saved at once. */
#define SAVE_NS   (100 * MS_NS)
#define SAVE_SIZE ((size_t)1024 * 1024)

/* The gap after a KILL begins at the last summary, so a quiet stream saves one this often. */
#define HEARTBEAT_NS (5 * SEC_NS)

/* The most bytes that one task of the store writes and reads. */
#define WRITE_SIZE_MAX ((size_t)4 * 1024 * 1024)
#define READ_SIZE_MAX  ((size_t)1024 * 1024)

#define MEMORY_MAX     ((size_t)24 * 1024 * 1024)
#define MEMORY_DIVISOR 8u /* of memory_max */

#define RETRY_NS SEC_NS
#define SLOW_NS  (5 * SEC_NS)

/* The exit waits this long for the next successful write. */
#define EXIT_NS (3 * SEC_NS)

#define SAVED_SUMMARY_MAX ((size_t)4096)

size_t
keep_store_memory_max(const struct bridge *bridge)
{
    return (size_t)min_u64(MEMORY_MAX, bridge->mem.cap / MEMORY_DIVISOR);
}

struct kept_stream *
keep_store_create(struct bridge *bridge, uint64_t key, uint64_t id, struct span rule_id)
{
    struct kept_stream *stream = mem_take(&bridge->mem, sizeof(*stream));
    if (stream == NULL) {
        return NULL;
    }
    list_init(&stream->in_link);
    list_push(&bridge->keep.streams, &stream->in_all);
    spool_init(&stream->spool, &bridge->mem, (struct spool_place){ 0 }, (struct spool_place){ 0 });
    stream->key = key;
    stream->id = id;
    stream->rule = POLICY_NO_RULE;
    stream->queue = 1;
    stream->needs_erasing = true; /* the start may have left a file that it could not read */
    stream->save_at = INSTANT_NEVER;
    stream->rule_id = mem_copy(&bridge->mem, rule_id);
    if (stream->rule_id.size != rule_id.size) {
        keep_store_free(bridge, stream);
        return NULL;
    }
    return stream;
}

void
keep_store_free(struct bridge *bridge, struct kept_stream *stream)
{
    list_remove(&stream->in_all);
    list_remove(&stream->in_link);
    spool_clear(&stream->spool);
    keep_marks_destroy(bridge, stream);
    mem_give_copy(&bridge->mem, stream->rule_id);
    mem_give(&bridge->mem, stream, sizeof(*stream));
}

/* ---- The summary. It is a format on disk, so a change needs a new KEEP_DB_VERSION. ---- */

/* With `is_last`, the process exits and this task has its last blocks. */
static void
encode_summary(struct buf *out, const struct kept_stream *stream, uint64_t now, bool is_last)
{
    const struct spool *spool = &stream->spool;
    const uint64_t numbers[] = { stream->id, stream->age_max_ns, stream->size_max,
        stream->consent_ns, spool->head.place.number, spool->head.place.offset, spool->next.number,
        spool->next.offset, spool->newest_stamp, now };
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        buf_add_u64(out, numbers[i]);
    }
    buf_add_u8(out, is_last);
    buf_add_u8(out, (uint8_t)stream->gap_count);
    for (uint32_t i = 0; i < stream->gap_count; i++) {
        buf_add_u64(out, stream->gaps[i].from);
        buf_add_u64(out, stream->gaps[i].until);
        buf_add_u8(out, stream->gaps[i].is_reported);
    }
    buf_add(out, stream->rule_id);
}

static struct spool_place
read_place(struct cursor *cursor)
{
    uint64_t number = cursor_u64(cursor);
    return (struct spool_place){ number, cursor_u64(cursor) };
}

/* `saved` gets all but the lists and the backlog's blocks. false: the summary is invalid. */
static bool
decode_summary(struct span summary, struct kept_stream *saved, uint64_t *saved_at)
{
    struct cursor cursor = cursor_over(summary);
    saved->id = cursor_u64(&cursor);
    saved->age_max_ns = cursor_u64(&cursor);
    saved->size_max = cursor_u64(&cursor);
    saved->consent_ns = cursor_u64(&cursor);
    saved->spool.head.place = read_place(&cursor);
    saved->spool.next = read_place(&cursor);
    saved->spool.newest_stamp = cursor_u64(&cursor);
    *saved_at = cursor_u64(&cursor);
    saved->was_closed = cursor_u8(&cursor) != 0;
    saved->gap_count = cursor_u8(&cursor);
    for (uint32_t i = 0; i < saved->gap_count && i < KEEP_GAPS_MAX; i++) {
        saved->gaps[i].from = cursor_u64(&cursor);
        saved->gaps[i].until = cursor_u64(&cursor);
        saved->gaps[i].is_reported = cursor_u8(&cursor) != 0;
    }
    saved->rule_id = cursor.rest;
    return !cursor.failed && saved->gap_count <= KEEP_GAPS_MAX && saved->rule_id.size > 0 &&
           saved->spool.head.place.number <= saved->spool.next.number &&
           saved->spool.head.place.offset <= saved->spool.next.offset;
}

void
bridge_use_store(struct bridge *bridge)
{
    bridge->keep.has_store = true;
}

bool
bridge_restore_stream(struct bridge *bridge, uint64_t key, struct span summary, const char *fault)
{
    struct kept_stream saved = { .key = key };
    uint64_t saved_at = 0;
    bool is_valid = decode_summary(summary, &saved, &saved_at);
    if (!is_valid || fault != NULL) {
        bridge->keep.damaged_files++;
        LOG_ERROR(bridge->log, "keep.damaged",
            LOG_TEXT("reason", fault != NULL ? fault : "the summary of a backlog is invalid"),
            LOG_TEXT("backlog", is_valid ? "rebuilt from its intact parts" : "not restored"),
            LOG_TEXT("advice", "check the disk of state_dir"));
    }
    if (!is_valid) {
        return true;
    }
    struct kept_stream *stream = keep_store_create(bridge, key, saved.id, saved.rule_id);
    if (stream == NULL) {
        return false;
    }
    spool_init(&stream->spool, &bridge->mem, saved.spool.head.place, saved.spool.next);
    stream->spool.newest_stamp = saved.spool.newest_stamp;
    stream->age_max_ns = saved.age_max_ns;
    stream->size_max = saved.size_max;
    stream->consent_ns = stream->heard_consent_ns = saved.consent_ns;
    stream->consent_stamp = saved.consent_ns > 0;
    stream->needs_erasing = false;
    stream->saved_end = saved.spool.next.number;
    stream->books.waiting = saved.spool.next.number - saved.spool.head.place.number;
    stream->books.accepted = stream->restored_count = stream->books.waiting;
    stream->restored_stamp = saved_at;
    stream->owns_file = true;
    for (uint32_t i = 0; i < saved.gap_count; i++) {
        keep_gaps_add(stream, saved.gaps[i]);
    }
    /* A handover closes only the gap of this start, so it must not have joined an earlier one. */
    uint32_t gap_count = stream->gap_count;
    keep_gaps_add(
        stream, (struct keep_gap){ .from = saved_at, .is_reported = saved.consent_ns == 0 });
    stream->was_closed = saved.was_closed && stream->gap_count > gap_count;
    return true;
}

/* ---- Memory ---- */

void
keep_store_note_append(struct bridge *bridge, struct kept_stream *stream, size_t tail_size)
{
    bool is_urgent = stream->spool.tail_size >= SAVE_SIZE;
    keep_save_within(bridge, stream, is_urgent || bridge->left ? 0 : SAVE_NS);
    /* Most records fit into memory that the tail already has. */
    if (stream->spool.tail_size <= tail_size) {
        return;
    }
    size_t total = 0;
    struct kept_stream *longest = stream;
    LIST_EACH (struct kept_stream, each, &bridge->keep.streams, in_all) {
        total += each->spool.tail_size;
        longest = each->spool.tail_size > longest->spool.tail_size ? each : longest;
    }
    size_t others = total - longest->spool.tail_size;
    uint64_t count = 1;
    while (count > 0 && others + longest->spool.tail_size > keep_store_memory_max(bridge)) {
        count = spool_give_up_tail(&longest->spool);
        keep_count_unread(bridge, longest, count, TOPIC_DISK_FAILED);
    }
}

static void
give_up_stored(struct bridge *bridge, struct kept_stream *stream)
{
    keep_count_unread(bridge, stream, spool_give_up_stored(&stream->spool), TOPIC_DISK_FAILED);
}

void
keep_store_review(struct bridge *bridge, struct kept_stream *stream)
{
    if (stream->starved_since.ns != 0 &&
        instant_between(stream->starved_since, bridge->now.mono) > PUBLICATION_WAIT_MAX_NS) {
        give_up_stored(bridge, stream);
        keep_advance(bridge, stream);
        stream->starved_since.ns = 0;
    }
    if (stream->consent_ns > 0) {
        keep_save_within(bridge, stream, HEARTBEAT_NS);
    }
    bridge->keep.store_due = bridge->now.mono;
}

/* ---- Beginning a task ---- */

static bool
needs_reading(const struct kept_stream *stream)
{
    const struct spool *spool = &stream->spool;
    return stream->link != NULL && spool->window_size < spool->window_size_max / 4 * 3 &&
           spool_window_end(spool).number < spool_stored_end(spool).number;
}

static struct instant
task_due(const struct kept_stream *stream)
{
    return (struct instant){ max_u64(
        needs_reading(stream) ? 0 : stream->save_at.ns, stream->retry_at.ns) };
}

/* Copy the oldest unsaved blocks into the task. false: no memory. */
static bool
add_blocks(struct bridge_keep *keep, struct spool *spool, bool *has_all)
{
    uint32_t count = 0;
    size_t size = 0;
    *has_all = true;
    LIST_EACH (const struct spool_block, block, &spool->unsaved, in_unsaved) {
        *has_all = count < STORE_BLOCKS_MAX && size < WRITE_SIZE_MAX;
        if (!*has_all) {
            break;
        }
        count++;
        size += block->bytes.size;
    }
    struct store_block *blocks = arena_take(&keep->task_memory, count * sizeof(*blocks));
    keep->task.blocks = blocks;
    LIST_EACH (struct spool_block, block, &spool->unsaved, in_unsaved) {
        if (blocks == NULL || keep->task.block_count == count) {
            break;
        }
        struct store_block *copy = &blocks[keep->task.block_count++];
        block->is_sealed = true;
        copy->end = block->end.number;
        copy->bytes = arena_copy(&keep->task_memory, buf_span(&block->bytes));
        blocks = copy->bytes.data == NULL ? NULL : blocks;
    }
    return blocks != NULL;
}

/* false: no memory. */
static bool
add_writing(struct bridge *bridge, struct kept_stream *stream)
{
    struct bridge_keep *keep = &bridge->keep;
    struct buf summary;
    bool has_all;
    if (!add_blocks(keep, &stream->spool, &has_all)) {
        return false;
    }
    buf_init(&summary, &bridge->mem, SAVED_SUMMARY_MAX);
    encode_summary(&summary, stream, keep_now(bridge), has_all && keep->exit_by.ns != 0);
    keep->task.summary =
        summary.overflowed ? SPAN_NONE : arena_copy(&keep->task_memory, buf_span(&summary));
    keep->task.first = stream->spool.head.place.number;
    buf_destroy(&summary);
    if (has_all && keep->task.summary.data != NULL) {
        stream->save_at = INSTANT_NEVER;
    }
    return keep->task.summary.data != NULL;
}

/* false: no memory. */
static bool
compose_task(struct bridge *bridge, struct kept_stream *stream)
{
    struct store_task *task = &bridge->keep.task;
    const struct spool *spool = &stream->spool;
    /* A new file repairs a damaged one, and frees a full disk at once. */
    bool is_spent = stream->fault.text[0] != '\0' &&
                    spool->head.place.number >= stream->saved_end && stream->saved_end > 0;
    *task = (struct store_task){ .key = stream->key,
        .erases = stream->needs_erasing || is_spent,
        .sets_aside = !stream->owns_file };
    stream->needs_erasing = false;
    if (needs_reading(stream)) {
        task->read_from = spool_window_end(spool).number;
        task->read_until = spool_stored_end(spool).number;
        task->read_size = (size_t)min_u64(READ_SIZE_MAX, spool->window_size_max / 4);
    }
    if (stream->is_removed) {
        stream->save_at = INSTANT_NEVER;
        return true;
    }
    return !(task->erases || instant_reached(stream->save_at, bridge->now.mono)) ||
           add_writing(bridge, stream);
}

const struct store_task *
bridge_take_store_task(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    if (keep->tasked != NULL || !instant_reached(keep->store_due, bridge->now.mono)) {
        return NULL;
    }
    keep->store_due = INSTANT_NEVER;
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        bool is_due = instant_reached(task_due(stream), bridge->now.mono);
        if (is_due && compose_task(bridge, stream)) {
            list_move(&keep->streams, &stream->in_all); /* the streams take turns */
            keep->tasked = stream;
            keep->tasked_at = bridge->now.mono;
            return &keep->task;
        }
        if (is_due) {
            arena_destroy(&keep->task_memory);
            stream->needs_erasing = keep->task.erases;
            stream->retry_at = instant_after(bridge->now.mono, RETRY_NS);
        }
        keep->store_due = instant_earlier(keep->store_due, task_due(stream));
    }
    return NULL;
}

/* ---- Finishing a task ---- */

static void
load_blocks(struct bridge *bridge, struct kept_stream *stream, const struct store_result *result)
{
    const struct store_task *task = &bridge->keep.task;
    struct spool *spool = &stream->spool;
    enum spool_load_result loaded = SPOOL_LOADED;
    uint64_t lost = 0;
    if (spool_window_end(spool).number != task->read_from) {
        return; /* it was dropped meanwhile */
    }
    for (uint32_t i = 0; i < result->block_count && loaded != SPOOL_LOAD_NO_MEMORY; i++) {
        loaded = spool_load(spool, result->blocks[i].bytes, &lost);
    }
    keep_count_unread(bridge, stream, lost, TOPIC_DISK_FAILED);
    stream->starved_since.ns = 0;
    if (loaded != SPOOL_LOAD_NO_MEMORY && spool_window_end(spool).number == task->read_from) {
        give_up_stored(bridge, stream);
    }
    if (spool_window_end(spool).number == task->read_from) {
        stream->retry_at = instant_after(bridge->now.mono, RETRY_NS);
    }
}

static void
note_fault(struct bridge *bridge, struct kept_stream *stream, const struct store_result *result)
{
    bool had_fault = stream->fault.text[0] != '\0';
    bool has_fault = result->fault.text[0] != '\0';
    if (has_fault && !had_fault) {
        LOG_ERROR(bridge->log, "keep.not_stored", LOG_SPAN("rule", stream->rule_id),
            LOG_TEXT("reason", result->fault.text),
            LOG_TEXT("advice", "live publications still pass, but an outage would lose them"));
    } else if (had_fault && !has_fault && result->is_written) {
        LOG_INFO(bridge->log, "keep.stored_again", LOG_SPAN("rule", stream->rule_id));
    }
    if (has_fault || result->is_written) {
        stream->fault = result->fault;
    }
}

void
bridge_finish_store_task(struct bridge *bridge, const struct store_result *result)
{
    struct bridge_keep *keep = &bridge->keep;
    const struct store_task *task = &keep->task;
    struct kept_stream *stream = keep->tasked;
    bool misses_erasing = task->erases && !result->is_erased;
    CHECK(stream != NULL);
    note_fault(bridge, stream, result);
    if (result->is_read) {
        load_blocks(bridge, stream, result);
    } else if (task->read_size > 0) {
        stream->retry_at = instant_after(bridge->now.mono, RETRY_NS);
    }
    stream->owns_file = stream->owns_file || result->is_erased;
    stream->saved_end = result->is_erased ? 0 : stream->saved_end;
    if (result->is_written && task->block_count > 0) {
        stream->saved_end = task->blocks[task->block_count - 1].end;
        spool_note_saved(&stream->spool, stream->saved_end);
    }
    /* A disk that is full can still be read, so a failed write delays only the next write. */
    if (misses_erasing || (task->summary.size > 0 && !result->is_written)) {
        stream->needs_erasing = stream->needs_erasing || misses_erasing;
        stream->save_at = instant_after(bridge->now.mono, RETRY_NS);
    } else if (result->has_garbage && keep->exit_by.ns == 0) {
        keep_save_within(bridge, stream, SAVE_NS);
    }
    if (keep->exit_by.ns != 0 && result->is_written && !misses_erasing) {
        keep->exit_by = instant_after(bridge->now.mono, EXIT_NS);
    }
    arena_destroy(&keep->task_memory);
    keep->tasked = NULL;
    keep->store_due = keep->due = bridge->now.mono;
    keep_advance(bridge, stream);
    if (stream->is_removed && !stream->needs_erasing && list_empty(&stream->in_link)) {
        keep_store_free(bridge, stream);
    }
}

const char *
keep_disk_fault(
    const struct bridge_keep *keep, const struct kept_stream *stream, struct instant now)
{
    if (keep->tasked != NULL && instant_between(keep->tasked_at, now) > SLOW_NS) {
        return "the disk has not answered for more than 5 s";
    }
    return stream->fault.text[0] == '\0' ? NULL : stream->fault.text;
}

/* ---- The exit ---- */

static void
report_unsaved(const struct bridge *bridge, const struct kept_stream *stream)
{
    uint64_t count = 0;
    LIST_EACH (const struct spool_block, block, &stream->spool.unsaved, in_unsaved) {
        count += block->end.number - max_u64(block->start.number, stream->spool.head.place.number);
    }
    if (count > 0) {
        LOG_WARN(bridge->log, "keep.abandoned", LOG_SPAN("rule", stream->rule_id),
            LOG_U64("lost", count));
    }
}

bool
keep_may_exit(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    bool is_first = keep->exit_by.ns == 0;
    bool is_saved = keep->tasked == NULL;
    keep->exit_by = is_first ? instant_after(bridge->now.mono, EXIT_NS) : keep->exit_by;
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        if (is_first) {
            keep_save_within(bridge, stream, 0);
        }
        is_saved = is_saved && stream->save_at.ns == INSTANT_NEVER.ns;
    }
    if (!is_saved && !instant_reached(keep->exit_by, bridge->now.mono)) {
        return false;
    }
    LIST_EACH (const struct kept_stream, stream, &keep->streams, in_all) {
        report_unsaved(bridge, stream);
    }
    return true;
}
