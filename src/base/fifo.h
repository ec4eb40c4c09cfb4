/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fifo.h - memory for items that go in the order in which they came, as those of a list of the last events do.
 *
 * Items share blocks. One by one, what is kept for long would lie scattered among all that was taken
 * and given meanwhile, and keep a page of the system each: ten thousand events of a flood held a hundred times their own
 * size. Items never move.
 *
 * Each item has an owner, a small number. A full fifo drops the oldest item of an owner that holds at least an even share,
 * so a noisy owner does not push out the items of quiet ones.
 */
#ifndef BASE_FIFO_H
#define BASE_FIFO_H

#include "base/list.h"
#include "base/mem.h"

#define FIFO_BLOCK_SIZE ((size_t)16 * 1024)

struct fifo_item;
struct fifo_lane;

struct fifo {
    struct mem *mem;
    struct fifo_lane *lanes; /* by owner */
    uint32_t lane_count;
    uint32_t owner_count; /* lanes that hold items */
    uint32_t victim;      /* the search for an item to drop starts at this lane */
    struct fifo_item *newest;
    size_t count;
};

void fifo_init(struct fifo *fifo, struct mem *mem);
void fifo_destroy(struct fifo *fifo);

/* Bytes for the newest item, aligned for any type, with whatever was there before. NULL: no memory. */
MUST_CHECK void *fifo_push(struct fifo *fifo, uint32_t owner, size_t size);

/* Drop one item to make room for `owner`. There must be one. */
void fifo_pop(struct fifo *fifo, uint32_t owner);

/* The oldest item of an owner of which one was dropped. NULL: none was, or none is left. */
const void *fifo_first_after_drop(const struct fifo *fifo, uint32_t owner);

/* From the newest to the oldest; NULL: there is none. */
void *fifo_newest(const struct fifo *fifo);
void *fifo_older(const void *item);

#endif
