/* SPDX-License-Identifier: Apache-2.0 */
/*
 * spool.h - the backlog of one stream with `keep`, as numbered records in blocks (docs/internals/keep.md).
 *
 *     first                                                               next
 *       | window: in memory | only on disk ........... | tail: not saved yet |
 *
 * Records are sent, confirmed and dropped only in the window. While the backlog is short, the window is all of it.
 * This file knows neither policies nor sessions, and counts nothing.
 */
#ifndef BRIDGE_TOPICS_KEEP_SPOOL_H
#define BRIDGE_TOPICS_KEEP_SPOOL_H

#include "base/buf.h"
#include "base/list.h"
#include "bridge/topics/streams/stream_log.h"

#define SPOOL_BLOCK_RECORDS 512u

/* A place between two records. The offset counts the bytes of all records before it. */
struct spool_place {
    uint64_t number;
    uint64_t offset;
};

/* Whether `place` is `other`, or can lie after it in one backlog. */
static inline bool
spool_place_follows(struct spool_place place, struct spool_place other)
{
    return place.number == other.number
               ? place.offset == other.offset
               : place.number > other.number && place.offset > other.offset;
}

struct spool_block {
    struct list in_order;   /* in the window or the tail */
    struct list in_unsaved; /* until the backlog's file has it */
    struct spool_place start;
    struct spool_place end;
    struct buf bytes; /* empty: its records are lost, and were counted */
    bool is_sealed;   /* it takes no more records */
    uint8_t settled[SPOOL_BLOCK_RECORDS / 8];
};

struct spool_cursor {
    struct spool_block *block; /* NULL: the window's first */
    struct spool_place place;
};

/* The texts of `publication` borrow from the block. Its digest is that of struct link_position. */
struct spool_record {
    struct publication publication;
    struct spool_block *block;
    uint64_t number;
    size_t size;
};

struct spool {
    struct mem *mem;
    struct list window;
    struct list tail;
    struct list unsaved;
    struct spool_cursor head;    /* at the first record that is not settled */
    struct spool_cursor sending; /* the caller moves these two; they never fall behind the head */
    struct spool_cursor searched;
    struct spool_place next;
    uint64_t newest_stamp;
    uint64_t window_stamp; /* of the window's last record */
    uint64_t lost_size;    /* the bytes that the records of the lost blocks had */
    size_t window_size;    /* bytes of memory */
    size_t tail_size;
    size_t window_size_max; /* set by the owner */
};

/* The records from `first` to `next` are on disk. */
void spool_init(
    struct spool *spool, struct mem *mem, struct spool_place first, struct spool_place next);

/* Forget all records. */
void spool_clear(struct spool *spool);

/* The bytes of the records from a place in the window on, without those known to be lost. */
uint64_t spool_size_from(const struct spool *spool, struct spool_place from);

static inline uint64_t
spool_size(const struct spool *spool)
{
    return spool_size_from(spool, spool->head.place);
}

/* Whether the block may still grow. */
static inline bool
spool_is_open(const struct spool *spool, const struct spool_block *block)
{
    return !block->is_sealed && block->end.number == spool->next.number;
}

/* The record gets a stamp above all others. false: no memory. */
MUST_CHECK bool spool_append(struct spool *spool, const struct publication *publication);

/* ---- The window ---- */

/* The first record at or after the cursor that is not settled; the cursor moves up to it. false: the window has none. */
bool spool_peek(
    const struct spool *spool, struct spool_cursor *cursor, struct spool_record *record);

/* The same, but settled records count too. */
bool spool_peek_any(
    const struct spool *spool, struct spool_cursor *cursor, struct spool_record *record);

/* Move the cursor beyond the record that it has peeked. */
void spool_pass(struct spool_cursor *cursor, const struct spool_record *record);

/* The record needs no more attention. Records and cursors stay valid until spool_advance(). */
void spool_settle(const struct spool_record *record);

/* Free the settled records at the head, and extend the window from the tail. */
void spool_advance(struct spool *spool);

struct spool_place spool_window_end(const struct spool *spool);

/* ---- Searching ---- */

typedef bool spool_test(void *owner, const struct spool_record *record);

/* Move *from, a number, to the next record in memory that passes the test. false: it has reached the end, or one that is only on disk. */
bool spool_search(const struct spool *spool, uint64_t *from, spool_test *test, void *owner);

/* The same within the bytes of a block, which may be invalid. */
bool spool_search_block(struct span bytes, uint64_t *from, spool_test *test, void *owner);

/* ---- The disk ---- */

/* The end of the records that follow the window and are only on disk. It is the window's end if there are none. */
struct spool_place spool_stored_end(const struct spool *spool);

enum spool_load_result {
    SPOOL_LOADED = 0,
    SPOOL_LOAD_SKIPPED, /* it is invalid, or not among the records that are only on disk */
    SPOOL_LOAD_NO_MEMORY,
};

/* Extend the window by a block from the disk. *lost grows by the records that are missing before it. */
enum spool_load_result spool_load(struct spool *spool, struct span bytes, uint64_t *lost);

/* Give up the records up to spool_stored_end(). Returns their number; 0 also without memory. */
uint64_t spool_give_up_stored(struct spool *spool);

/* The memory of the tail's blocks from the record with the number `from`. */
size_t spool_tail_size_from(const struct spool *spool, uint64_t from);

struct spool_loss {
    uint64_t count;
    uint64_t first_stamp;
    uint64_t last_stamp;
};

/* Give up the oldest of those blocks. .count 0: there is none. */
struct spool_loss spool_give_up_tail(struct spool *spool, uint64_t from);

/* The first unsaved record at or after `from` that is not before the head. .block NULL: there is none, and the place is the end. */
struct spool_cursor spool_seek_unsaved(const struct spool *spool, struct spool_place from);

/* Add a u32 size, and a block with the records from the cursor to the end of its own block. */
void spool_encode_rest(struct buf *out, struct spool_cursor cursor);

/* At a start: append the records of such a block that are new. Those that it skips over count as being on disk. false: no memory. */
MUST_CHECK bool spool_restore(struct spool *spool, struct span bytes);

/* The store has the blocks that end at or before this number. Those of the tail leave the memory. */
void spool_note_saved(struct spool *spool, uint64_t end);

#endif
