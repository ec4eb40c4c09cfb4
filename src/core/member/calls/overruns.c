/* SPDX-License-Identifier: Apache-2.0 */
/* overruns.c - see overruns.h. */
#include "core/member/calls/overruns.h"

#include "core/member/member_state.h"

/* An answer may be lost, or a function may hang. Neither must occupy a slot for ever. */
#define OVERRUN_MAX_NS (300 * SEC_NS)

struct overrun {
    struct ticket ticket;
    struct list link;
    struct conn_id conn;
    struct instant expires_at;
    void *context;
};

void
overruns_init(struct overruns *overruns, struct mem *mem)
{
    tickets_init(&overruns->by_ticket, mem);
    list_init(&overruns->by_age);
}

static void
end_overrun(struct member *member, struct overrun *overrun)
{
    tickets_remove(&member->overruns.by_ticket, &overrun->ticket);
    list_remove(&overrun->link);
    member->events.overrun_ends(overrun->context);
    mem_give(member->mem, overrun, sizeof(*overrun));
}

void
overruns_add(struct member *member, const struct waiting_call *call)
{
    struct overruns *overruns = &member->overruns;
    if (call->unsent || member->events.overrun_begins == NULL ||
        overruns->by_ticket.count >= CALLS_IN_FLIGHT_MAX ||
        tickets_find(&overruns->by_ticket, call->ticket.number) != NULL) {
        return;
    }
    void *context = member->events.overrun_begins(member->events.owner, call->ticket.number);
    if (context == NULL) {
        return;
    }
    struct overrun *overrun = mem_take(member->mem, sizeof(*overrun));
    if (overrun == NULL) {
        member->events.overrun_ends(context);
        return;
    }
    overrun->conn = call->conn;
    overrun->expires_at = instant_after(member->now->mono, OVERRUN_MAX_NS);
    overrun->context = context;
    tickets_add(&overruns->by_ticket, &overrun->ticket, call->ticket.number);
    list_push(&overruns->by_age, &overrun->link);
}

void
overruns_note_answer(struct member *member, uint64_t ticket)
{
    struct ticket *found = tickets_find(&member->overruns.by_ticket, ticket);
    if (found != NULL) {
        end_overrun(member, CONTAINER_OF(found, struct overrun, ticket));
    }
}

void
overruns_note_closed(struct member *member, struct conn_id conn)
{
    LIST_EACH (struct overrun, overrun, &member->overruns.by_age, link) {
        if (conn_equal(overrun->conn, conn)) {
            end_overrun(member, overrun);
        }
    }
}

void
overruns_expire(struct member *member, struct instant now)
{
    LIST_EACH (struct overrun, overrun, &member->overruns.by_age, link) {
        if (now.ns < overrun->expires_at.ns) {
            break;
        }
        end_overrun(member, overrun);
    }
}
