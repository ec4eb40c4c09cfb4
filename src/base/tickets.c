/* SPDX-License-Identifier: Apache-2.0 */
/* tickets.c - see tickets.h. */
#include "base/tickets.h"

#define GROWTH 4u

void
tickets_init(struct tickets *tickets, struct mem *mem)
{
    *tickets = (struct tickets){ .mem = mem, .room = TICKETS_ROOM_MIN };
}

static struct ticket **
slot_of(struct tickets *tickets, uint64_t number)
{
    return &(tickets->many != NULL ? tickets->many : tickets->few)[number & (tickets->room - 1)];
}

static struct ticket *
first_of(const struct tickets *tickets, uint64_t number)
{
    size_t slot = (size_t)(number & (tickets->room - 1));
    return tickets->many != NULL ? tickets->many[slot] : tickets->few[slot];
}

static void
push(struct ticket **slot, struct ticket *ticket)
{
    ticket->next = *slot;
    *slot = ticket;
}

static void
replace_slots(struct tickets *tickets, struct ticket **many, size_t room)
{
    if (tickets->many != NULL) {
        mem_give(tickets->mem, tickets->many, tickets->room * sizeof(struct ticket *));
    }
    tickets->many = many;
    tickets->room = room;
}

/* Without memory the chains get longer. */
static void
grow(struct tickets *tickets)
{
    size_t room = tickets->room * GROWTH;
    struct ticket **many = mem_take(tickets->mem, room * sizeof(struct ticket *));
    if (many == NULL) {
        return;
    }
    for (size_t i = 0; i < tickets->room; i++) {
        struct ticket **slot = slot_of(tickets, i);
        while (*slot != NULL) {
            struct ticket *ticket = *slot;
            *slot = ticket->next;
            push(&many[ticket->number & (room - 1)], ticket);
        }
    }
    replace_slots(tickets, many, room);
}

void
tickets_add(struct tickets *tickets, struct ticket *ticket, uint64_t number)
{
    if (tickets->count >= tickets->room) {
        grow(tickets);
    }
    ticket->number = number;
    push(slot_of(tickets, number), ticket);
    tickets->count++;
}

void
tickets_remove(struct tickets *tickets, struct ticket *ticket)
{
    struct ticket **at = slot_of(tickets, ticket->number);
    while (*at != ticket) {
        CHECK(*at != NULL);
        at = &(*at)->next;
    }
    *at = ticket->next;
    if (--tickets->count == 0) {
        replace_slots(tickets, NULL, TICKETS_ROOM_MIN);
    }
}

struct ticket *
tickets_find(const struct tickets *tickets, uint64_t number)
{
    struct ticket *ticket = first_of(tickets, number);
    while (ticket != NULL && ticket->number != number) {
        ticket = ticket->next;
    }
    return ticket;
}

struct ticket *
tickets_next(const struct tickets *tickets, const struct ticket *ticket)
{
    struct ticket *next = ticket == NULL ? NULL : ticket->next;
    uint64_t slot = ticket == NULL ? 0 : (ticket->number & (tickets->room - 1)) + 1;
    for (; next == NULL && slot < tickets->room; slot++) {
        next = first_of(tickets, slot);
    }
    return next;
}
