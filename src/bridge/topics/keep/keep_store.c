/* SPDX-License-Identifier: Apache-2.0 */
/* keep_store.c - see keep_store.h. */
#include "bridge/topics/keep/keep_store.h"

#include "base/minmax.h"
#include "bridge/topics/keep/keep_demand.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/keep/keep_journal.h"
#include "bridge/topics/keep/keep_marks.h"
#include "bridge/topics/keep/keep_summary.h"

/* A record is saved after this time, unless it is confirmed by then. A tail of SAVE_SIZE is saved at once. */
#define SAVE_NS   (100 * MS_NS)
#define SAVE_SIZE ((size_t)1024 * 1024)

/* A file is written to delete blocks once they have this size. Each backlog also gets so much memory for the blocks that it fills. */
#define BLOCKS_SIZE ((size_t)128 * 1024)

/* The most bytes that one task of the store writes and reads. */
#define WRITE_SIZE_MAX ((size_t)4 * 1024 * 1024)
#define READ_SIZE_MAX  ((size_t)1024 * 1024)

#define MEMORY_MAX     ((size_t)24 * 1024 * 1024)
#define MEMORY_DIVISOR 8u /* of memory_max */

#define SLOW_NS (5 * SEC_NS)

/* The exit waits this long for the next successful write. */
#define EXIT_NS (3 * SEC_NS)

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
    stream->file_at = INSTANT_NEVER;
    stream->journal_since = UINT64_MAX;
    stream->rule_id = mem_copy(&bridge->mem, rule_id);
    if (stream->rule_id.size != rule_id.size) {
        keep_store_free(bridge, stream);
        return NULL;
    }
    return stream;
}

struct kept_stream *
keep_store_find(const struct bridge *bridge, uint64_t key)
{
    LIST_EACH (struct kept_stream, stream, &bridge->keep.streams, in_all) {
        if (stream->key == key) {
            return stream;
        }
    }
    return NULL;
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

/* ---- Arrivals and time ---- */

static void
file_within(struct bridge *bridge, struct kept_stream *stream, uint64_t delay_ns)
{
    stream->file_at = instant_earlier(stream->file_at, instant_after(bridge->now.mono, delay_ns));
    bridge->keep.store_due = instant_earlier(bridge->keep.store_due, stream->file_at);
}

/* Whether the block is for the backlog's own file. NULL is not. */
static bool
is_for_file(
    const struct bridge_keep *keep, const struct spool *spool, const struct spool_block *block)
{
    return block != NULL && (!spool_is_open(spool, block) || keep_journal_is_ending(keep));
}

static bool
has_blocks_for_file(const struct bridge_keep *keep, const struct spool *spool)
{
    return is_for_file(keep, spool, LIST_FIRST(struct spool_block, &spool->unsaved, in_unsaved));
}

/* The part of its tail that counts against keep_store_memory_max(). */
static size_t
excess_of(const struct kept_stream *stream)
{
    return (size_t)max_u64(stream->spool.tail_size, BLOCKS_SIZE) - BLOCKS_SIZE;
}

/* The stamps of the loss may be bounds. */
static void
count_loss(struct bridge *bridge, struct kept_stream *stream, struct spool_loss loss)
{
    if (loss.count > 0) {
        keep_count_unread(bridge, stream, loss.count, TOPIC_DISK_FAILED);
        keep_gaps_note_loss(bridge, stream, loss.first_stamp - 1, loss.last_stamp);
    }
}

/* The number after the records that the store is writing to a sound file. 0: there are none. */
static uint64_t
writing_end(const struct bridge_keep *keep, const struct kept_stream *stream)
{
    return keep->tasked == stream && keep->task.block_count > 0 && stream->fault.text[0] == '\0'
               ? keep->task.blocks[keep->task.block_count - 1].end
               : 0;
}

/* Drop the oldest blocks of the longest tail. Those that are being written stay, or a disk that is a little too slow would save nothing. */
static void
limit_tails(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    struct kept_stream *longest = NULL;
    size_t longest_size = 0;
    size_t total = 0;
    LIST_EACH (struct kept_stream, each, &keep->streams, in_all) {
        size_t size = spool_tail_size_from(&each->spool, writing_end(keep, each));
        total += excess_of(each);
        if (size > longest_size && excess_of(each) > 0) {
            longest = each;
            longest_size = size;
        }
    }
    if (longest == NULL) {
        return;
    }
    size_t others = total - excess_of(longest);
    struct spool_loss loss = { .count = 1 };
    while (loss.count > 0 && excess_of(longest) > 0 &&
           others + excess_of(longest) > keep_store_memory_max(bridge)) {
        loss = spool_give_up_tail(&longest->spool, writing_end(keep, longest));
        count_loss(bridge, longest, loss);
    }
}

void
keep_store_note_append(struct bridge *bridge, struct kept_stream *stream, size_t tail_size)
{
    bool is_urgent = stream->spool.tail_size >= SAVE_SIZE;
    keep_save_within(bridge, stream, bridge->left ? 0 : SAVE_NS);
    if (has_blocks_for_file(&bridge->keep, &stream->spool)) {
        file_within(bridge, stream, is_urgent || bridge->left ? 0 : SAVE_NS);
    }
    /* Most records fit into memory that the tail already has. */
    if (stream->spool.tail_size > max_u64(tail_size, BLOCKS_SIZE)) {
        limit_tails(bridge);
    }
}

static void
give_up_stored(struct bridge *bridge, struct kept_stream *stream)
{
    struct spool *spool = &stream->spool;
    uint64_t count = spool_give_up_stored(spool);
    count_loss(
        bridge, stream, (struct spool_loss){ count, spool->window_stamp + 1, spool->newest_stamp });
}

/* Whether the head has passed several blocks of the file, or all of them. */
static bool
has_garbage(const struct kept_stream *stream)
{
    const struct spool_place head = stream->spool.head.place;
    return stream->saved_head.number < stream->saved_end &&
           (head.number >= stream->saved_end ||
               head.offset - stream->saved_head.offset >= BLOCKS_SIZE);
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
    /* Only a write shows that a fault has ended. */
    if (has_garbage(stream) || stream->fault.text[0] != '\0' ||
        has_blocks_for_file(&bridge->keep, &stream->spool)) {
        file_within(bridge, stream, SAVE_NS);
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
task_due(const struct bridge_keep *keep, const struct kept_stream *stream)
{
    bool is_exiting = keep_is_exiting(keep);
    bool is_urgent = (stream->needs_erasing && stream->owns_file) ||
                     ((needs_reading(stream) || keep_demand_awaits_disk(stream)) && !is_exiting);
    if (!is_urgent && is_exiting && !keep_journal_is_ending(keep) &&
        !keep_journal_is_bypassed(stream)) {
        return INSTANT_NEVER;
    }
    return (struct instant){ max_u64(is_urgent ? 0 : stream->file_at.ns, stream->retry_at.ns) };
}

/* Copy the oldest unsaved blocks into the task. *end becomes the end of the last one. false: no memory. */
static bool
add_blocks(struct bridge *bridge, struct spool *spool, struct spool_place *end)
{
    struct bridge_keep *keep = &bridge->keep;
    /* A block can take twice its size in memory, and the next write's blocks need room meanwhile. */
    const uint64_t size_max = min_u64(WRITE_SIZE_MAX, keep_store_memory_max(bridge) / 4);
    uint32_t count = 0;
    size_t size = 0;
    LIST_EACH (const struct spool_block, block, &spool->unsaved, in_unsaved) {
        if (count == STORE_BLOCKS_MAX || size >= size_max || !is_for_file(keep, spool, block)) {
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
        *end = block->end;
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
    struct spool *spool = &stream->spool;
    struct spool_place end = spool->head.place;
    struct buf summary;
    if (!add_blocks(bridge, spool, &end)) {
        return false;
    }
    const struct spool_cursor rest = spool_seek_unsaved(spool, end);
    buf_init(&summary, &bridge->mem, KEEP_SUMMARY_SIZE_MAX);
    keep_summary_encode(&summary, bridge, stream, rest, keep_journal_is_ending(keep));
    keep->task.summary =
        summary.overflowed ? SPAN_NONE : arena_copy(&keep->task_memory, buf_span(&summary));
    keep->task.first = spool->head.place.number;
    buf_destroy(&summary);
    if (keep->task.summary.data != NULL) {
        stream->saved_head = spool->head.place;
        stream->file_at = is_for_file(keep, spool, rest.block) ? stream->file_at : INSTANT_NEVER;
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
    } else if (keep_demand_awaits_disk(stream)) {
        task->read_from = stream->demand.number;
        task->read_until = spool->next.number;
        task->read_size = READ_SIZE_MAX;
    }
    stream->file_at = stream->is_removed ? INSTANT_NEVER : stream->file_at;
    return !instant_reached(stream->file_at, bridge->now.mono) || add_writing(bridge, stream);
}

/* Whether a removed stream has left nothing on disk, and no link shows its books. */
static bool
is_forgotten(const struct kept_stream *stream)
{
    return stream->is_removed && list_empty(&stream->in_link) &&
           stream->journal_since == UINT64_MAX && !(stream->needs_erasing && stream->owns_file);
}

/* false: no backlog has a task now. */
static bool
take_file_task(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        if (is_forgotten(stream)) {
            keep_store_free(bridge, stream);
            continue;
        }
        bool is_due = instant_reached(task_due(keep, stream), bridge->now.mono);
        if (is_due && compose_task(bridge, stream)) {
            list_move(&keep->streams, &stream->in_all); /* the streams take turns */
            keep->tasked = stream;
            return true;
        }
        if (is_due) {
            arena_destroy(&keep->task_memory);
            stream->needs_erasing = keep->task.erases;
            stream->retry_at = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
        }
        keep->store_due = instant_earlier(keep->store_due, task_due(keep, stream));
    }
    return false;
}

/* false: the journal has no task now. */
static bool
take_journal_task(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    if (instant_reached(keep_journal_due(bridge), bridge->now.mono)) {
        if (keep_journal_compose(bridge)) {
            return true;
        }
        keep_journal_finish(bridge, &(struct store_result){ .is_written = false });
        arena_destroy(&keep->task_memory);
    }
    keep->store_due = instant_earlier(keep->store_due, keep_journal_due(bridge));
    return false;
}

/* The journal and the files take turns, so a new record waits for one file at most. */
const struct store_task *
bridge_take_store_task(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    if (keep->has_task || !instant_reached(keep->store_due, bridge->now.mono)) {
        return NULL;
    }
    keep->store_due = INSTANT_NEVER;
    keep->tasked_at = bridge->now.mono;
    keep->has_task = keep->task.key == STORE_JOURNAL_KEY
                         ? take_file_task(bridge) || take_journal_task(bridge)
                         : take_journal_task(bridge) || take_file_task(bridge);
    return keep->has_task ? &keep->task : NULL;
}

/* ---- Finishing a task ---- */

static void
load_blocks(struct bridge *bridge, struct kept_stream *stream, const struct store_result *result)
{
    const struct store_task *task = &bridge->keep.task;
    struct spool *spool = &stream->spool;
    enum spool_load_result loaded = SPOOL_LOADED;
    struct spool_loss loss = { .first_stamp = spool->window_stamp + 1 };
    if (spool_window_end(spool).number != task->read_from || !needs_reading(stream)) {
        return; /* it was dropped meanwhile, or read only for a search */
    }
    for (uint32_t i = 0; i < result->block_count && loaded != SPOOL_LOAD_NO_MEMORY; i++) {
        loaded = spool_load(spool, result->blocks[i].bytes, &loss.count);
    }
    loss.last_stamp = spool->window_stamp;
    count_loss(bridge, stream, loss);
    stream->starved_since.ns = 0;
    if (loaded != SPOOL_LOAD_NO_MEMORY && spool_window_end(spool).number == task->read_from) {
        give_up_stored(bridge, stream);
    }
    if (spool_window_end(spool).number == task->read_from) {
        stream->retry_at = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
    }
}

static void
note_fault(struct bridge *bridge, struct reason *fault, struct span rule_id,
    const struct store_result *result)
{
    bool had_fault = fault->text[0] != '\0';
    bool has_fault = result->fault.text[0] != '\0';
    if (has_fault && !had_fault) {
        LOG_ERROR(bridge->log, "keep.not_stored", LOG_SPAN("rule", rule_id),
            LOG_TEXT("reason", result->fault.text),
            LOG_TEXT("advice", "live publications still pass, but an outage would lose them"));
    } else if (had_fault && !has_fault && result->is_written) {
        LOG_INFO(bridge->log, "keep.stored_again", LOG_SPAN("rule", rule_id));
    }
    if (has_fault || result->is_written) {
        *fault = result->fault;
    }
}

static void
finish_file_task(
    struct bridge *bridge, struct kept_stream *stream, const struct store_result *result)
{
    struct bridge_keep *keep = &bridge->keep;
    const struct store_task *task = &keep->task;
    bool misses_erasing = task->erases && !result->is_erased;
    note_fault(bridge, &stream->fault, stream->rule_id, result);
    if (result->is_read) {
        keep_demand_continue(bridge, stream, task->read_from, result);
        load_blocks(bridge, stream, result);
    } else if (task->read_size > 0 || misses_erasing) {
        stream->retry_at = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
    }
    stream->needs_erasing = stream->needs_erasing || misses_erasing;
    stream->owns_file = stream->owns_file || result->is_erased;
    stream->saved_end = result->is_erased ? 0 : stream->saved_end;
    if (result->is_written && task->block_count > 0) {
        stream->saved_end = task->blocks[task->block_count - 1].end;
        spool_note_saved(&stream->spool, stream->saved_end);
        if (!keep_journal_is_ending(keep)) {
            keep_save_within(bridge, stream, keep_is_exiting(keep) ? 0 : SAVE_NS / 2);
        }
    }
    /* A disk that is full can still be read, so a failed write delays only the next write. */
    if (task->summary.size > 0 && !result->is_written) {
        stream->file_at = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
    } else if (result->has_garbage && !keep_is_exiting(keep)) {
        file_within(bridge, stream, SAVE_NS);
    }
    keep->due = task->read_size > 0 ? bridge->now.mono : keep->due;
    keep_advance(bridge, stream);
}

void
bridge_finish_store_task(struct bridge *bridge, const struct store_result *result)
{
    struct bridge_keep *keep = &bridge->keep;
    CHECK(keep->has_task);
    if (keep->tasked != NULL) {
        finish_file_task(bridge, keep->tasked, result);
    } else {
        note_fault(bridge, &keep->journal.fault, SPAN("*"), result);
        keep_journal_finish(bridge, result);
    }
    if (keep_is_exiting(keep) && result->is_written &&
        (keep->tasked != NULL || result->fault.text[0] == '\0')) {
        keep->exit_by = instant_after(bridge->now.mono, EXIT_NS);
    }
    arena_destroy(&keep->task_memory);
    keep->has_task = false;
    keep->tasked = NULL;
    keep->store_due = bridge->now.mono;
}

bool
keep_is_disk_slow(const struct bridge_keep *keep, struct instant now)
{
    return keep->has_task && instant_between(keep->tasked_at, now) > SLOW_NS;
}

const char *
keep_disk_fault(
    const struct bridge_keep *keep, const struct kept_stream *stream, struct instant now)
{
    if (keep_is_disk_slow(keep, now)) {
        return KEEP_SLOW_DISK_TEXT;
    }
    const char *fault =
        stream->fault.text[0] != '\0' ? stream->fault.text : keep->journal.fault.text;
    return fault[0] == '\0' ? NULL : fault;
}

/* ---- The exit ---- */

static void
report_unsaved(const struct bridge *bridge, const struct kept_stream *stream)
{
    uint64_t count = 0;
    for (struct spool_cursor rest = spool_seek_unsaved(&stream->spool, stream->journaled);
         rest.block != NULL; rest = spool_seek_unsaved(&stream->spool, rest.block->end)) {
        count += rest.block->end.number - rest.place.number;
    }
    if (count > 0) {
        LOG_WARN(bridge->log, "keep.abandoned", LOG_SPAN("rule", stream->rule_id),
            LOG_U64("lost", count));
    }
}

/* The disk has the present head, so no ordinary start finds an older record. */
static void
note_settled(struct kept_stream *stream)
{
    struct spool_cursor head = stream->spool.head;
    struct spool_record record;
    if (spool_peek(&stream->spool, &head, &record)) {
        stream->settled_stamp = max_u64(stream->settled_stamp, record.publication.stamp - 1);
    } else if (stream->books.waiting == 0) {
        stream->settled_stamp = max_u64(stream->settled_stamp, stream->spool.newest_stamp);
    }
}

bool
keep_may_exit(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    bool is_first = !keep_is_exiting(keep);
    bool is_saved = !keep->has_task;
    keep->exit_by = is_first ? instant_after(bridge->now.mono, EXIT_NS) : keep->exit_by;
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        if (is_first) {
            keep_save_within(bridge, stream, 0);
            file_within(bridge, stream, 0);
        }
        is_saved = is_saved && task_due(keep, stream).ns == INSTANT_NEVER.ns;
    }
    is_saved = is_saved && keep_journal_due(bridge).ns == INSTANT_NEVER.ns;
    /* One task has several syncs. A task that began after the deadline is the retry of a failed one. */
    bool is_writing = keep->has_task && keep->tasked_at.ns < keep->exit_by.ns &&
                      instant_between(keep->tasked_at, bridge->now.mono) < 5 * EXIT_NS;
    if (!is_saved && (is_writing || !instant_reached(keep->exit_by, bridge->now.mono))) {
        return false;
    }
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        report_unsaved(bridge, stream);
        /* A completed file is not written again if the head moves while the exit writes others. */
        bool is_file_behind = keep_journal_is_ending(keep) &&
                              stream->saved_head.number != stream->spool.head.place.number;
        if (is_saved && !is_file_behind) {
            note_settled(stream);
        }
    }
    return true;
}
