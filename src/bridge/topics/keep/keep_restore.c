/* SPDX-License-Identifier: Apache-2.0 */
/* keep_restore.c - a start takes each backlog from its file, and then adds what the journal has (keep_view.h). */
#include "base/minmax.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/keep/keep_journal.h"
#include "bridge/topics/keep/keep_store.h"
#include "bridge/topics/keep/keep_summary.h"

#define READ_SIZE ((size_t)1024 * 1024)

void
bridge_use_store(struct bridge *bridge)
{
    bridge->keep.has_store = true;
}

static void
report_damage(struct bridge *bridge, const char *fault, bool is_restored)
{
    bridge->keep.damaged_files++;
    LOG_ERROR(bridge->log, "keep.damaged", LOG_TEXT("reason", fault),
        LOG_TEXT("backlog", is_restored ? "rebuilt from its intact parts" : "not restored"),
        LOG_TEXT("advice", "check the disk of state_dir"));
}

/* The stream's spool has its places already. */
static void
apply_summary(struct kept_stream *stream, const struct keep_summary *saved)
{
    struct spool *spool = &stream->spool;
    spool->newest_stamp = max_u64(spool->newest_stamp, saved->newest_stamp);
    stream->age_max_ns = saved->age_max_ns;
    stream->size_max = saved->size_max;
    stream->consent_ns = stream->heard_consent_ns = saved->consent_ns;
    stream->consent_stamp = saved->consent_ns > 0;
    stream->books.waiting = spool->next.number - spool->head.place.number;
    stream->books.accepted = stream->restored_count = stream->books.waiting;
    stream->restored_stamp = saved->stamp;
    stream->journaled = spool->next;
    stream->gap_count = 0;
    for (uint32_t i = 0; i < saved->gap_count; i++) {
        keep_gaps_add(stream, saved->gaps[i]);
    }
    /* A handover closes only the gap of this start, so it must not have joined an earlier one. */
    uint32_t gap_count = stream->gap_count;
    keep_gaps_add(
        stream, (struct keep_gap){ .from = saved->stamp, .is_reported = saved->consent_ns == 0 });
    stream->was_closed = saved->is_closed && stream->gap_count > gap_count;
}

bool
bridge_restore_stream(struct bridge *bridge, uint64_t key, struct span summary, const char *fault)
{
    struct keep_summary saved;
    bool is_journal = key == STORE_JOURNAL_KEY;
    bool is_valid = is_journal ? keep_journal_decode_summary(summary, &bridge->keep.journal)
                               : keep_summary_decode(summary, &saved);
    if (!is_valid || fault != NULL) {
        report_damage(
            bridge, fault != NULL ? fault : "the summary of a backlog is invalid", is_valid);
    }
    if (!is_valid || is_journal) {
        return true;
    }
    struct kept_stream *stream = keep_store_create(bridge, key, saved.id, saved.rule_id);
    if (stream == NULL) {
        return false;
    }
    spool_init(&stream->spool, &bridge->mem, saved.head, saved.next);
    apply_summary(stream, &saved);
    stream->needs_erasing = false;
    stream->owns_file = true;
    stream->saved_head = saved.head;
    stream->saved_end = saved.next.number;
    stream->closed_stamp = saved.is_closed ? saved.stamp : 0;
    return true;
}

void
bridge_restore_settled(struct bridge *bridge, uint64_t key, uint64_t stamp)
{
    struct kept_stream *stream = keep_store_find(bridge, key);
    if (stream != NULL) {
        stream->settled_stamp = stamp;
        /* New records must be above it, also if the file is older and the clock was set back. */
        stream->spool.newest_stamp = max_u64(stream->spool.newest_stamp, stamp);
    }
}

void
bridge_restore_blockers(struct bridge *bridge, uint64_t key, const struct keep_blockers *blockers)
{
    struct kept_stream *stream = keep_store_find(bridge, key);
    if (stream != NULL) {
        stream->blockers = *blockers;
    }
}

/* ---- The journal ---- */

/* One backlog that the journal names. */
struct replayed {
    struct list in_all;
    struct journal_entry last; /* its summary is an owned copy, and it has no blocks */
    struct keep_summary summary;
    struct kept_stream *stream; /* NULL: its entries do not count */
};

struct replay {
    struct bridge *bridge;
    const struct store_result *(*run)(void *owner, const struct store_task *task);
    void *owner;
    struct list all;
    struct map by_key;
    bool lacks_rows;
};

/* The entry is in the row at `offset`. false: no memory. */
typedef bool entry_visitor(
    struct replay *replay, const struct journal_entry *entry, uint64_t offset);

/* false: no memory. */
static bool
visit_entries(struct replay *replay, entry_visitor *visit)
{
    const struct keep_journal *journal = &replay->bridge->keep.journal;
    struct store_task task = { .key = STORE_JOURNAL_KEY,
        .read_from = journal->first,
        .read_until = journal->end,
        .read_size = READ_SIZE };
    struct journal_entry entry;
    bool has_memory = true;
    while (has_memory && task.read_from < task.read_until) {
        const struct store_result *result = replay->run(replay->owner, &task);
        uint64_t from = task.read_from;
        for (uint32_t i = 0; i < result->block_count; i++) {
            struct cursor row = cursor_over(result->blocks[i].bytes);
            uint64_t offset = result->blocks[i].end - row.rest.size;
            replay->lacks_rows |= offset != task.read_from;
            task.read_from = result->blocks[i].end;
            while (has_memory && keep_journal_decode_entry(&row, &entry)) {
                has_memory = visit(replay, &entry, offset);
            }
        }
        if (task.read_from <= from) {
            replay->lacks_rows = true;
            break;
        }
    }
    return has_memory;
}

static struct replayed *
find_replayed(const struct replay *replay, uint64_t key)
{
    return map_find(&replay->by_key, hash_number(&replay->bridge->hash_key, key), &key);
}

static bool
note_last_entry(struct replay *replay, const struct journal_entry *entry, uint64_t offset)
{
    struct mem *mem = &replay->bridge->mem;
    struct replayed *replayed = find_replayed(replay, entry->key);
    if (replayed == NULL) {
        replayed = mem_take(mem, sizeof(*replayed));
        if (replayed == NULL) {
            return false;
        }
        replayed->last.key = entry->key;
        list_push(&replay->all, &replayed->in_all);
        if (!map_insert(
                &replay->by_key, hash_number(&replay->bridge->hash_key, entry->key), replayed)) {
            return false;
        }
    }
    mem_give_copy(mem, replayed->last.summary);
    replayed->last = *entry;
    replayed->last.since = min_u64(entry->since, offset);
    replayed->last.summary = mem_copy(mem, entry->summary);
    replayed->last.blocks = SPAN_NONE;
    return replayed->last.summary.size == entry->summary.size;
}

static struct spool_place
later_place(struct spool_place known, struct spool_place other)
{
    return spool_place_follows(other, known) ? other : known;
}

/* Give the backlog the newer of both heads. Its end stays that of its file, until add_records(). false: no memory. */
static bool
begin_backlog(struct bridge *bridge, struct replayed *replayed)
{
    struct keep_summary *summary = &replayed->summary;
    struct kept_stream *stream = keep_store_find(bridge, replayed->last.key);
    /* A file that an exit has completed since then has all, also if that process was of a release without a journal. */
    if (!keep_summary_decode(replayed->last.summary, summary) ||
        (stream != NULL && stream->closed_stamp != 0 &&
            stream->closed_stamp != replayed->last.closed_stamp)) {
        return true;
    }
    stream = stream != NULL
                 ? stream
                 : keep_store_create(bridge, replayed->last.key, summary->id, summary->rule_id);
    if (stream == NULL) {
        return false;
    }
    struct spool *spool = &stream->spool;
    const struct spool_place head = later_place(spool->head.place, summary->head);
    summary->newest_stamp = max_u64(summary->newest_stamp, spool->newest_stamp);
    spool_init(spool, &bridge->mem, head, later_place(head, spool->next));
    stream->journal_since = replayed->last.since;
    replayed->stream = stream;
    return true;
}

static bool
add_records(struct replay *replay, const struct journal_entry *entry, uint64_t offset)
{
    const struct replayed *replayed = find_replayed(replay, entry->key);
    struct cursor blocks = cursor_over(entry->blocks);
    if (replayed == NULL || replayed->stream == NULL || offset < replayed->last.since) {
        return true;
    }
    while (blocks.rest.size > 0 && !blocks.failed) {
        if (!spool_restore(&replayed->stream->spool, cursor_bytes(&blocks, cursor_u32(&blocks)))) {
            return false;
        }
    }
    return true;
}

/* The gap of this start begins at the last moment for which the disk has each record. */
static void
finish_backlog(const struct replay *replay, struct replayed *replayed)
{
    struct keep_summary *summary = &replayed->summary;
    struct kept_stream *stream = replayed->stream;
    if (stream->saved_end > summary->next.number) {
        summary->stamp = stream->restored_stamp;
        summary->is_closed = false;
    } else if (replay->lacks_rows) {
        summary->is_closed = false;
    } else if (replayed->last.is_whole) {
        summary->stamp = replay->bridge->keep.journal.restored_stamp;
    }
    stream->spool.next = later_place(stream->spool.next, summary->next);
    apply_summary(stream, summary);
}

bool
bridge_restore_journal(struct bridge *bridge,
    const struct store_result *(*run)(void *owner, const struct store_task *task), void *owner)
{
    struct replay replay = { .bridge = bridge, .run = run, .owner = owner };
    list_init(&replay.all);
    map_init_by_number(&replay.by_key, &bridge->mem, offsetof(struct replayed, last.key));
    bool has_memory = visit_entries(&replay, note_last_entry);
    LIST_EACH (struct replayed, replayed, &replay.all, in_all) {
        has_memory = has_memory && begin_backlog(bridge, replayed);
    }
    has_memory = has_memory && visit_entries(&replay, add_records);
    map_destroy(&replay.by_key);
    LIST_EACH (struct replayed, replayed, &replay.all, in_all) {
        if (replayed->stream != NULL) {
            finish_backlog(&replay, replayed);
        }
        mem_give_copy(&bridge->mem, replayed->last.summary);
        mem_give(&bridge->mem, replayed, sizeof(*replayed));
    }
    if (replay.lacks_rows) {
        report_damage(bridge, "the journal of the backlogs is incomplete", true);
    }
    return has_memory;
}
