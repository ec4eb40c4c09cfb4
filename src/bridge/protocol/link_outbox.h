/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_outbox.h - the resume buffer: the numbered frames that the far side has not acknowledged yet.
 *
 * Every numbered frame is built here and sent from here. On a new connection, what the far side has not received is sent
 * again, in order. Nothing is discarded; link_scheduler.c stops adding frames when the buffer is full.
 */
#ifndef BRIDGE_LINK_LINK_OUTBOX_H
#define BRIDGE_LINK_LINK_OUTBOX_H

#include "base/arena.h"
#include "base/instant.h"
#include "base/list.h"

struct link_kept {
    struct link_kept *next;
    struct instant sent_at;
    struct instant deadline;
    size_t size;
    uint8_t frame[];
};

struct link_outbox {
    struct mem *mem;
    struct list chunks;
    struct link_kept *oldest; /* NULL: empty */
    struct link_kept *newest;
    struct link_kept *unsent; /* the first that was not sent on this connection; NULL: none */
    size_t size;              /* bytes of all frames */
    size_t in_flight;         /* bytes of those before `unsent` */
    uint64_t added;           /* number of the last frame; 0: none so far */
    uint64_t acked;           /* up to here the far side has them */
};

void link_outbox_init(struct link_outbox *outbox, struct mem *mem);

/* Forget everything; the next frame is number 1. Actions may point to frames, so their memory moves to `step`. */
void link_outbox_reset(struct link_outbox *outbox, struct arena *step);

/* If it is empty, give its memory back. */
void link_outbox_trim(struct link_outbox *outbox);

/* Append the next frame, whose bytes the caller writes. NULL: no memory, and nothing changed. */
MUST_CHECK uint8_t *link_outbox_add(
    struct link_outbox *outbox, size_t size, struct instant deadline);

/* Take `unsent`, which must exist. It lives until it is acknowledged. */
struct link_kept *link_outbox_take(struct link_outbox *outbox);

/* A new connection: all frames are unsent again. */
void link_outbox_rewind(struct link_outbox *outbox);

/* Everything up to `number` was received. acked <= number <= added. */
void link_outbox_acknowledge(struct link_outbox *outbox, uint64_t number);

#endif
