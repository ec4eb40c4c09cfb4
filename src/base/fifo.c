/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fifo.c - a list of blocks for each owner. Items come in at the end of its last block and go from the beginning of its first.
 */
#include "base/fifo.h"

struct fifo_block {
    struct fifo_block *next;
    size_t room; /* bytes at `data` */
    size_t begin;
    size_t end;
    alignas(max_align_t) uint8_t data[];
};

struct fifo_item {
    struct fifo_item *older;
    struct fifo_item *newer;
    size_t size; /* with this head, and what aligns the next one */
    alignas(max_align_t) uint8_t bytes[];
};

struct fifo_lane {
    bool has_dropped;
    struct fifo_block *first;
    struct fifo_block *last;
    size_t count;
};

void
fifo_init(struct fifo *fifo, struct mem *mem)
{
    *fifo = (struct fifo){ .mem = mem };
}

static void
give_first_block(struct fifo *fifo, struct fifo_lane *lane)
{
    struct fifo_block *block = lane->first;
    lane->first = block->next;
    mem_give(fifo->mem, block, sizeof(*block) + block->room);
}

void
fifo_destroy(struct fifo *fifo)
{
    for (uint32_t i = 0; i < fifo->lane_count; i++) {
        while (fifo->lanes[i].first != NULL) {
            give_first_block(fifo, &fifo->lanes[i]);
        }
    }
    mem_give(fifo->mem, fifo->lanes, fifo->lane_count * sizeof(*fifo->lanes));
    fifo_init(fifo, fifo->mem);
}

static struct fifo_lane *
lane_of(struct fifo *fifo, uint32_t owner)
{
    if (owner >= fifo->lane_count) {
        struct fifo_lane *lanes = mem_resize(fifo->mem, fifo->lanes,
            fifo->lane_count * sizeof(*lanes), (owner + (size_t)1) * sizeof(*lanes));
        if (lanes == NULL) {
            return NULL;
        }
        fifo->lanes = lanes;
        while (fifo->lane_count <= owner) {
            lanes[fifo->lane_count++] = (struct fifo_lane){ .count = 0 };
        }
    }
    return &fifo->lanes[owner];
}

static struct fifo_block *
block_with_room(struct fifo *fifo, struct fifo_lane *lane, size_t size)
{
    if (lane->first != NULL && lane->last->room - lane->last->end >= size) {
        return lane->last;
    }
    /* With many owners each holds few items, and whole blocks would be mostly empty. */
    size_t usual = FIFO_BLOCK_SIZE / (1 + fifo->owner_count / 128);
    size_t need = sizeof(struct fifo_block) + size;
    size_t whole = need > usual ? need : usual;
    struct fifo_block *block = mem_take(fifo->mem, whole);
    if (block != NULL) {
        block->room = whole - sizeof(*block);
        *(lane->first == NULL ? &lane->first : &lane->last->next) = block;
        lane->last = block;
    }
    return block;
}

void *
fifo_push(struct fifo *fifo, uint32_t owner, size_t size)
{
    size_t align = alignof(max_align_t);
    size_t whole = (sizeof(struct fifo_item) + size + align - 1) / align * align;
    struct fifo_lane *lane = lane_of(fifo, owner);
    struct fifo_block *block = lane == NULL ? NULL : block_with_room(fifo, lane, whole);
    if (block == NULL) {
        return NULL;
    }
    struct fifo_item *item = (struct fifo_item *)(void *)&block->data[block->end];
    block->end += whole;
    *item = (struct fifo_item){ .older = fifo->newest, .size = whole };
    if (fifo->newest != NULL) {
        fifo->newest->newer = item;
    }
    fifo->newest = item;
    fifo->count++;
    fifo->owner_count += lane->count == 0;
    lane->count++;
    return item->bytes;
}

static struct fifo_lane *
lane_to_shorten(struct fifo *fifo, uint32_t owner)
{
    size_t share = fifo->count / fifo->owner_count;
    if (owner < fifo->lane_count && fifo->lanes[owner].count >= share) {
        return &fifo->lanes[owner];
    }
    while (fifo->lanes[fifo->victim].count * fifo->owner_count < fifo->count) {
        fifo->victim = (fifo->victim + 1) % fifo->lane_count;
    }
    return &fifo->lanes[fifo->victim];
}

void
fifo_pop(struct fifo *fifo, uint32_t owner)
{
    CHECK(fifo->count > 0);
    struct fifo_lane *lane = lane_to_shorten(fifo, owner);
    struct fifo_block *block = lane->first;
    const struct fifo_item *item = (struct fifo_item *)(void *)&block->data[block->begin];
    *(item->newer == NULL ? &fifo->newest : &item->newer->older) = item->older;
    if (item->older != NULL) {
        item->older->newer = item->newer;
    }
    block->begin += item->size;
    if (block->begin == block->end) {
        give_first_block(fifo, lane);
    }
    lane->has_dropped = true;
    lane->count--;
    fifo->owner_count -= lane->count == 0;
    fifo->count--;
    if (fifo->count == 0) {
        fifo_destroy(fifo);
    }
}

const void *
fifo_first_after_drop(const struct fifo *fifo, uint32_t owner)
{
    const struct fifo_lane *lane = owner < fifo->lane_count ? &fifo->lanes[owner] : NULL;
    if (lane == NULL || !lane->has_dropped || lane->count == 0) {
        return NULL;
    }
    const struct fifo_item *item = (const void *)&lane->first->data[lane->first->begin];
    return item->bytes;
}

void *
fifo_newest(const struct fifo *fifo)
{
    return fifo->newest == NULL ? NULL : fifo->newest->bytes;
}

void *
fifo_older(const void *item)
{
    const struct fifo_item *older = CONTAINER_OF(item, const struct fifo_item, bytes)->older;
    return older == NULL ? NULL : CONTAINER_OF(older, struct fifo_item, older)->bytes;
}
