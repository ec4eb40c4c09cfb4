/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tickets.h - an index of things by numbers that this process counts up, such as open calls.
 *
 * The low bits of a number are its slot, so nothing is hashed and neighbours in time are neighbours in memory. Tickets that
 * share a slot form a chain, so adding never fails. Not for numbers that a peer chooses: base/map.h is.
 */
#ifndef BASE_TICKETS_H
#define BASE_TICKETS_H

#include "base/mem.h"
#include "base/prefetch.h"

#define TICKETS_ROOM_MIN 128u

/* Lives inside its owner. */
struct ticket {
    uint64_t number;
    struct ticket *next;
};

struct tickets {
    struct mem *mem;
    size_t count;
    size_t room;          /* slots; a power of two */
    struct ticket **many; /* the slots once `few` were too few, until no ticket is left; or NULL */
    struct ticket *few[TICKETS_ROOM_MIN];
};

/* Without tickets it holds no memory, so there is nothing to destroy. */
void tickets_init(struct tickets *tickets, struct mem *mem);

/* No ticket with this number is in. */
void tickets_add(struct tickets *tickets, struct ticket *ticket, uint64_t number);
void tickets_remove(struct tickets *tickets, struct ticket *ticket);

/* NULL: there is none. */
struct ticket *tickets_find(const struct tickets *tickets, uint64_t number);

/*
 * Answers tend to come in the order of their calls. Prefetch the `size` bytes at the ticket that probably has `number`, and return
 * that ticket. NULL: there is none, or so few tickets are in that they are in the cache anyway.
 */
static inline const struct ticket *
tickets_prefetch(const struct tickets *tickets, uint64_t number, size_t size)
{
    if (tickets->many == NULL) {
        return NULL;
    }
    const struct ticket *ticket = tickets->many[number & (tickets->room - 1)];
    prefetch(ticket, size);
    return ticket;
}

/* Each once, in no promised order: start with NULL. A ticket may be removed once the next one is known. */
struct ticket *tickets_next(const struct tickets *tickets, const struct ticket *ticket);

#endif
