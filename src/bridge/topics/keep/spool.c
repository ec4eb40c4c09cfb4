/* SPDX-License-Identifier: Apache-2.0 */
/*
 * spool.c - see spool.h.
 *
 * A block is u64 number, u64 offset, and its records. A record is u32 size, u64 source, digest, stamp and timestamp, and seven
 * texts, each with a u32 size. A record with a birth ends with u64 key, stamp and age_ms, and its way. This is the format on disk, so a change after a release needs a new KEEP_DB_VERSION.
 */
#include "bridge/topics/keep/spool.h"

#include "base/cursor.h"
#include "base/minmax.h"

#define BLOCK_HEAD_SIZE  (2 * sizeof(uint64_t))
#define TEXT_COUNT       7u
#define RECORD_HEAD_SIZE ((1 + TEXT_COUNT) * sizeof(uint32_t) + 4 * sizeof(uint64_t))

#define BIRTH_SIZE (3 * sizeof(uint64_t))

/*
 * A block takes records until it has this size. With small records it then just fills four of the store's pages of 16 KiB. Any row
 * wastes at most half a page, which is under 15 % of it.
 */
#define BLOCK_FULL_SIZE ((size_t)62 * 1024)

/* The addresses of a publication's texts, in the order of a record. */
#define TEXTS_OF(publication_)                                                                     \
    {                                                                                              \
        &(publication_)->topic, &(publication_)->node_id, &(publication_)->reply_to,               \
            &(publication_)->message_id, &(publication_)->publisher, &(publication_)->headers,     \
            &(publication_)->payload                                                               \
    }

/* ---- Blocks ---- */

static size_t
memory_of(const struct spool_block *block)
{
    return sizeof(*block) + block->bytes.room;
}

static bool
is_lost(const struct spool_block *block)
{
    return block->bytes.size == 0;
}

static uint64_t
lost_size_of(const struct spool_block *block)
{
    return is_lost(block) ? block->end.offset - block->start.offset : 0;
}

static struct spool_block *
first_of(const struct list *blocks)
{
    return LIST_FIRST(struct spool_block, blocks, in_order);
}

static struct spool_block *
last_of(const struct list *blocks)
{
    return list_empty(blocks) ? NULL : CONTAINER_OF(blocks->prev, struct spool_block, in_order);
}

/* A sealed block without bytes, in no list. NULL: no memory. */
static struct spool_block *
create_block(struct spool *spool, struct spool_place start, struct spool_place end)
{
    struct spool_block *block = mem_take(spool->mem, sizeof(*block));
    if (block != NULL) {
        list_init(&block->in_order);
        list_init(&block->in_unsaved);
        buf_init(&block->bytes, spool->mem, SIZE_MAX / 2);
        block->start = start;
        block->end = end;
        block->is_sealed = true;
    }
    return block;
}

static void
free_block(struct spool *spool, struct spool_block *block)
{
    list_remove(&block->in_order);
    list_remove(&block->in_unsaved);
    buf_destroy(&block->bytes);
    mem_give(spool->mem, block, sizeof(*block));
}

static void
add_to_window(struct spool *spool, struct spool_block *block)
{
    list_move(&spool->window, &block->in_order);
    spool->window_size += memory_of(block);
}

void
spool_init(struct spool *spool, struct mem *mem, struct spool_place first, struct spool_place next)
{
    *spool = (struct spool){ .mem = mem, .head.place = first, .next = next };
    spool->sending = spool->searched = spool->head;
    list_init(&spool->window);
    list_init(&spool->tail);
    list_init(&spool->unsaved);
}

void
spool_clear(struct spool *spool)
{
    list_move_all(&spool->window, &spool->tail);
    LIST_EACH (struct spool_block, block, &spool->window, in_order) {
        free_block(spool, block);
    }
    spool->head = (struct spool_cursor){ .place = spool->next };
    spool->sending = spool->searched = spool->head;
    spool->window_size = 0;
    spool->tail_size = 0;
    spool->lost_size = 0;
}

uint64_t
spool_size_from(const struct spool *spool, struct spool_place from)
{
    uint64_t lost_size = spool->lost_size;
    LIST_EACH (const struct spool_block, block, &spool->window, in_order) {
        if (lost_size == 0 || block->end.number > from.number) {
            break;
        }
        lost_size -= lost_size_of(block);
    }
    return spool->next.offset - from.offset - lost_size;
}

/* ---- Records ---- */

/* false: `bytes` does not begin with a valid record. */
static bool
decode_record(struct span bytes, struct spool_record *record)
{
    struct publication *publication = &record->publication;
    struct span *const texts[TEXT_COUNT] = TEXTS_OF(publication);
    struct cursor cursor = cursor_over(bytes);
    record->size = cursor_u32(&cursor);
    publication->source = cursor_u64(&cursor);
    publication->digest = cursor_u64(&cursor);
    publication->stamp = cursor_u64(&cursor);
    publication->timestamp.ns = (int64_t)cursor_u64(&cursor);
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        *texts[i] = cursor_bytes(&cursor, cursor_u32(&cursor));
    }
    size_t read_size = bytes.size - cursor.rest.size;
    publication->birth = (struct link_birth){ .key = 0 };
    publication->age_ms = 0;
    publication->way = SPAN_NONE;
    if (record->size >= read_size + BIRTH_SIZE) {
        publication->birth.key = cursor_u64(&cursor);
        publication->birth.stamp = cursor_u64(&cursor);
        publication->age_ms = cursor_u64(&cursor);
        publication->way = cursor_bytes(&cursor, record->size - read_size - BIRTH_SIZE);
    }
    return !cursor.failed && record->size == bytes.size - cursor.rest.size;
}

static size_t
record_size(const struct publication *publication)
{
    const struct span *const texts[TEXT_COUNT] = TEXTS_OF(publication);
    size_t size =
        RECORD_HEAD_SIZE + (publication->birth.stamp != 0 ? BIRTH_SIZE + publication->way.size : 0);
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        size += texts[i]->size;
    }
    return size;
}

/* false: no memory, and the block is as it was. */
static bool
add_record(struct spool_block *block, const struct publication *publication, uint64_t stamp)
{
    const struct span *const texts[TEXT_COUNT] = TEXTS_OF(publication);
    struct buf *out = &block->bytes;
    size_t size = record_size(publication);
    if (buf_reserve(out, size + (out->size == 0 ? BLOCK_HEAD_SIZE : 0)) == NULL) {
        block->is_sealed = true;
        return false;
    }
    if (out->size == 0) {
        buf_add_u64(out, block->start.number);
        buf_add_u64(out, block->start.offset);
    }
    buf_add_u32(out, (uint32_t)size);
    buf_add_u64(out, publication->source);
    buf_add_u64(out, publication->digest);
    buf_add_u64(out, stamp);
    buf_add_u64(out, (uint64_t)publication->timestamp.ns);
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        buf_add_u32(out, (uint32_t)texts[i]->size);
        buf_add(out, *texts[i]);
    }
    if (publication->birth.stamp != 0) {
        buf_add_u64(out, publication->birth.key);
        buf_add_u64(out, publication->birth.stamp);
        buf_add_u64(out, publication->age_ms);
        buf_add(out, publication->way);
    }
    block->end.number++;
    block->end.offset += size;
    return true;
}

/* The newest block, if it takes another record. Else NULL. */
static struct spool_block *
open_block(const struct spool *spool)
{
    struct spool_block *block = last_of(list_empty(&spool->tail) ? &spool->window : &spool->tail);
    return block != NULL && spool_is_open(spool, block) ? block : NULL;
}

bool
spool_append(struct spool *spool, const struct publication *publication)
{
    uint64_t stamp = max_u64(publication->stamp, spool->newest_stamp + 1);
    struct spool_block *open = open_block(spool);
    struct spool_block *block = open != NULL ? open : create_block(spool, spool->next, spool->next);
    size_t former_size = open == NULL ? 0 : memory_of(open);
    if (block == NULL || !add_record(block, publication, stamp)) {
        if (block != open) {
            free_block(spool, block);
        }
        return false;
    }
    if (open == NULL) {
        list_push(&spool->tail, &block->in_order);
        list_push(&spool->unsaved, &block->in_unsaved);
    }
    block->is_sealed = block->bytes.size >= BLOCK_FULL_SIZE ||
                       block->end.number - block->start.number == SPOOL_BLOCK_RECORDS;
    spool->next = block->end;
    spool->newest_stamp = stamp;
    if (list_empty(&spool->tail)) {
        spool->window_size += memory_of(block) - former_size;
        spool->window_stamp = stamp;
    } else {
        spool->tail_size += memory_of(block) - former_size;
        spool_advance(spool);
    }
    return true;
}

/* ---- The window ---- */

struct spool_place
spool_window_end(const struct spool *spool)
{
    return list_empty(&spool->window) ? spool->head.place : last_of(&spool->window)->end;
}

/* Move the cursor into the block that has its next record. false: the window has no more. */
static bool
seek(const struct spool *spool, struct spool_cursor *cursor)
{
    struct spool_block *block = cursor->block != NULL ? cursor->block : first_of(&spool->window);
    while (block != NULL) {
        cursor->block = block;
        cursor->place = is_lost(block) ? block->end : cursor->place;
        if (cursor->place.number < block->end.number) {
            return true;
        }
        block = LIST_NEXT(struct spool_block, block, &spool->window, in_order);
    }
    return false;
}

static struct span
bytes_at(const struct spool_block *block, struct spool_place place)
{
    return span_after(
        buf_span(&block->bytes), BLOCK_HEAD_SIZE + (size_t)(place.offset - block->start.offset));
}

static void
skip_record(struct spool_cursor *cursor)
{
    struct cursor bytes = cursor_over(bytes_at(cursor->block, cursor->place));
    cursor->place.number++;
    cursor->place.offset += cursor_u32(&bytes);
}

/* As seek(), to a record that is not settled. */
static bool
seek_unsettled(const struct spool *spool, struct spool_cursor *cursor)
{
    while (seek(spool, cursor)) {
        uint64_t index = cursor->place.number - cursor->block->start.number;
        if ((cursor->block->settled[index / 8] >> index % 8 & 1) == 0) {
            return true;
        }
        skip_record(cursor);
    }
    return false;
}

bool
spool_peek_any(const struct spool *spool, struct spool_cursor *cursor, struct spool_record *record)
{
    if (!seek(spool, cursor)) {
        return false;
    }
    record->block = cursor->block;
    record->number = cursor->place.number;
    bool is_valid = decode_record(bytes_at(cursor->block, cursor->place), record);
    CHECK(is_valid); /* spool_load() has checked it */
    return true;
}

bool
spool_peek(const struct spool *spool, struct spool_cursor *cursor, struct spool_record *record)
{
    return seek_unsettled(spool, cursor) && spool_peek_any(spool, cursor, record);
}

void
spool_pass(struct spool_cursor *cursor, const struct spool_record *record)
{
    cursor->place.number++;
    cursor->place.offset += record->size;
}

void
spool_settle(const struct spool_record *record)
{
    uint64_t index = record->number - record->block->start.number;
    record->block->settled[index / 8] |= (uint8_t)(1u << index % 8);
}

/* Follow the stamp of the window's last record. */
static void
note_window_end(struct spool *spool, struct spool_block *block)
{
    struct spool_cursor cursor = { block, block->start };
    struct spool_record record;
    while (!is_lost(block) && cursor.place.number + 1 < block->end.number) {
        skip_record(&cursor);
    }
    if (spool_peek_any(spool, &cursor, &record)) {
        spool->window_stamp = record.publication.stamp;
    }
}

static void
free_settled(struct spool *spool)
{
    struct spool_cursor *const cursors[] = { &spool->sending, &spool->searched };
    if (!seek_unsettled(spool, &spool->head)) {
        spool->head.block = NULL;
    }
    for (size_t i = 0; i < COUNT_OF(cursors); i++) {
        if (cursors[i]->place.number <= spool->head.place.number) {
            *cursors[i] = spool->head;
        }
    }
    LIST_EACH (struct spool_block, block, &spool->window, in_order) {
        if (block == spool->head.block) {
            break;
        }
        spool->window_size -= memory_of(block);
        spool->lost_size -= lost_size_of(block);
        free_block(spool, block);
    }
}

void
spool_advance(struct spool *spool)
{
    for (;;) {
        free_settled(spool);
        struct spool_block *block = first_of(&spool->tail);
        if (block == NULL || block->start.number != spool_window_end(spool).number ||
            (spool->window_size >= spool->window_size_max && !list_empty(&spool->window))) {
            return;
        }
        spool->tail_size -= memory_of(block);
        add_to_window(spool, block);
        note_window_end(spool, block);
    }
}

/* ---- Searching ---- */

bool
spool_search_block(struct span bytes, uint64_t *from, spool_test *test, void *owner)
{
    struct cursor cursor = cursor_over(bytes);
    struct spool_record record = { .number = cursor_u64(&cursor) };
    (void)cursor_u64(&cursor);
    for (; record.number < *from && !cursor.failed; record.number++) {
        (void)cursor_bytes(
            &cursor, max_u64(cursor_u32(&cursor), sizeof(uint32_t)) - sizeof(uint32_t));
    }
    for (; !cursor.failed && decode_record(cursor.rest, &record); record.number++) {
        *from = record.number;
        if (test(owner, &record)) {
            return true;
        }
        (void)cursor_bytes(&cursor, record.size);
        ++*from;
    }
    return false;
}

bool
spool_search(const struct spool *spool, uint64_t *from, spool_test *test, void *owner)
{
    const struct list *const lists[] = { &spool->window, &spool->tail };
    for (size_t i = 0; i < COUNT_OF(lists) && *from < spool->next.number; i++) {
        LIST_EACH (const struct spool_block, block, lists[i], in_order) {
            if (block->start.number > *from) {
                return false;
            }
            if (block->end.number > *from &&
                spool_search_block(buf_span(&block->bytes), from, test, owner)) {
                return true;
            }
            *from = max_u64(*from, block->end.number);
        }
    }
    return false;
}

/* ---- The disk ---- */

struct spool_place
spool_stored_end(const struct spool *spool)
{
    return list_empty(&spool->tail) ? spool->next : first_of(&spool->tail)->start;
}

/* Set the places of a block from its bytes. false: they are invalid. */
static bool
check_block(struct span bytes, struct spool_place *start, struct spool_place *end)
{
    struct cursor cursor = cursor_over(bytes);
    struct spool_record record;
    start->number = cursor_u64(&cursor);
    start->offset = cursor_u64(&cursor);
    *end = *start;
    while (cursor.rest.size > 0 && decode_record(cursor.rest, &record)) {
        (void)cursor_bytes(&cursor, record.size);
        end->number++;
        end->offset += record.size;
    }
    return !cursor.failed && cursor.rest.size == 0 && end->number > start->number &&
           end->number - start->number <= SPOOL_BLOCK_RECORDS && end->offset > start->offset;
}

/* Extend the window up to `end` by records that are lost. Returns their number; 0 also without memory. */
static uint64_t
add_lost(struct spool *spool, struct spool_place end)
{
    struct spool_place start = spool_window_end(spool);
    struct spool_block *block = start.number < end.number ? create_block(spool, start, end) : NULL;
    if (block == NULL) {
        return 0;
    }
    add_to_window(spool, block);
    spool->lost_size += lost_size_of(block);
    return end.number - start.number;
}

/* Whether the place lies between two records of the block, or at its start. */
static bool
has_place(struct spool_block *block, struct spool_place place)
{
    struct spool_cursor cursor = { block, block->start };
    while (cursor.place.number < place.number) {
        skip_record(&cursor);
    }
    return cursor.place.offset == place.offset;
}

enum spool_load_result
spool_load(struct spool *spool, struct span bytes, uint64_t *lost)
{
    struct spool_place start;
    struct spool_place end;
    struct spool_place from = spool_window_end(spool);
    struct spool_place until = spool_stored_end(spool);
    /* After a restart, the head may be in the middle of the first block. */
    if (!check_block(bytes, &start, &end) || end.number <= from.number ||
        end.number > until.number || (end.number == until.number && end.offset != until.offset) ||
        (start.number < from.number && !list_empty(&spool->window))) {
        return SPOOL_LOAD_SKIPPED;
    }
    struct spool_block *block = create_block(spool, start, end);
    if (block == NULL) {
        return SPOOL_LOAD_NO_MEMORY;
    }
    buf_add(&block->bytes, bytes);
    *lost += block->bytes.overflowed ? 0 : add_lost(spool, start);
    from = spool_window_end(spool);
    bool has_memory = !block->bytes.overflowed && from.number >= start.number;
    if (!has_memory || !has_place(block, from)) {
        free_block(spool, block);
        return has_memory ? SPOOL_LOAD_SKIPPED : SPOOL_LOAD_NO_MEMORY;
    }
    add_to_window(spool, block);
    note_window_end(spool, block);
    return SPOOL_LOADED;
}

uint64_t
spool_give_up_stored(struct spool *spool)
{
    return add_lost(spool, spool_stored_end(spool));
}

size_t
spool_tail_size_from(const struct spool *spool, uint64_t from)
{
    size_t size = spool->tail_size;
    LIST_EACH (const struct spool_block, block, &spool->tail, in_order) {
        if (block->end.number > from) {
            break;
        }
        size -= memory_of(block);
    }
    return size;
}

static struct spool_loss
loss_of(const struct spool_block *block)
{
    struct spool_loss loss = { .count = 0 };
    struct spool_record record;
    for (struct span rest = bytes_at(block, block->start); decode_record(rest, &record);
         rest = span_after(rest, record.size)) {
        loss.last_stamp = record.publication.stamp;
        loss.first_stamp = loss.count++ == 0 ? loss.last_stamp : loss.first_stamp;
    }
    return loss;
}

struct spool_loss
spool_give_up_tail(struct spool *spool, uint64_t from)
{
    struct spool_block *before = NULL;
    LIST_EACH (struct spool_block, block, &spool->tail, in_order) {
        if (is_lost(block) || block->end.number <= from) {
            before = is_lost(block) ? block : NULL;
            continue;
        }
        const struct spool_loss loss = loss_of(block);
        spool->lost_size += block->end.offset - block->start.offset;
        spool->tail_size -= memory_of(block);
        if (before != NULL && before->end.number == block->start.number) {
            before->end = block->end;
            free_block(spool, block);
            return loss;
        }
        list_remove(&block->in_unsaved);
        buf_destroy(&block->bytes);
        buf_init(&block->bytes, spool->mem, 0);
        block->is_sealed = true;
        spool->tail_size += memory_of(block);
        return loss;
    }
    return (struct spool_loss){ .count = 0 };
}

struct spool_cursor
spool_seek_unsaved(const struct spool *spool, struct spool_place from)
{
    from = from.number < spool->head.place.number ? spool->head.place : from;
    LIST_EACH (struct spool_block, block, &spool->unsaved, in_unsaved) {
        if (block->end.number > from.number) {
            return (struct spool_cursor){ block,
                block->start.number > from.number ? block->start : from };
        }
    }
    return (struct spool_cursor){ .place = spool->next };
}

void
spool_encode_rest(struct buf *out, struct spool_cursor cursor)
{
    const struct span records = bytes_at(cursor.block, cursor.place);
    buf_add_u32(out, (uint32_t)(BLOCK_HEAD_SIZE + records.size));
    buf_add_u64(out, cursor.place.number);
    buf_add_u64(out, cursor.place.offset);
    buf_add(out, records);
}

bool
spool_restore(struct spool *spool, struct span bytes)
{
    struct spool_place place;
    struct spool_place end;
    struct spool_record record;
    if (!check_block(bytes, &place, &end)) {
        return true;
    }
    for (bytes = span_after(bytes, BLOCK_HEAD_SIZE); decode_record(bytes, &record);
         bytes = span_after(bytes, record.size)) {
        if (spool_place_follows(place, spool->next)) {
            spool->next = place;
            if (!spool_append(spool, &record.publication)) {
                return false;
            }
        }
        place = (struct spool_place){ place.number + 1, place.offset + record.size };
    }
    return true;
}

void
spool_note_saved(struct spool *spool, uint64_t end)
{
    spool_advance(spool);
    uint64_t window_end = spool_window_end(spool).number;
    LIST_EACH (struct spool_block, block, &spool->unsaved, in_unsaved) {
        if (block->end.number > end) {
            break;
        }
        list_remove(&block->in_unsaved);
        if (block->end.number > window_end) {
            spool->tail_size -= memory_of(block);
            free_block(spool, block);
        }
    }
}
