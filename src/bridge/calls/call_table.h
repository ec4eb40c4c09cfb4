/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call_table.h - all open calls: their indexes, timers and copies, and the one queue of held calls.
 *
 * Call slots and the memory for copies are shared among the links (base/share.h). A call is charged to the link that it came
 * over, or else to the first one that it takes or waits for. Each further caller takes a slot of its own.
 */
#ifndef BRIDGE_CALLS_CALL_TABLE_H
#define BRIDGE_CALLS_CALL_TABLE_H

#include "base/pool.h"
#include "bridge/calls/call.h"
#include "bridge/calls/deliveries.h"

struct call_account {
    uint32_t calls;
    size_t copied; /* bytes */
};

struct call_table {
    struct mem *mem;
    struct hash_key hash_key;
    struct pool pool;
    struct tickets by_ticket;
    struct tickets
        by_id; /* callers from links by a hash of session and call_id; further ones from the cluster by ticket */
    struct heap timers;
    struct heap caller_timers;
    struct list held;  /* the oldest first */
    struct list spent; /* copies that the actions of this step may point to */
    struct deliveries deliveries;
    uint64_t last_ticket;
    uint32_t charged;    /* calls and callers that have an account */
    uint32_t link_count; /* parties of the shares; set by the owner */
    struct call_account accounts[CALL_ACCOUNT_UNKNOWN + 1];
};

void call_table_init(struct call_table *table, struct mem *mem, struct hash_key hash_key);
void call_table_destroy(struct call_table *table);

/* A new call with its first caller, and without an account. `function` is copied. NULL: no memory. */
MUST_CHECK struct call *call_table_add(
    struct call_table *table, enum call_origin origin, struct span function, struct instant now);
/* Free the call and its callers, and release what they hold of limits and identities. */
void call_table_remove(struct call_table *table, struct call *call);

/* A further caller, which is charged to the link of `session`. NULL: no memory, or that link has used its share. */
MUST_CHECK struct caller *call_table_add_caller(
    struct call_table *table, struct call *call, uint32_t session, struct instant now);
/* Free a new call of the cluster, and make its caller one of `running`, with the same ticket and a timer. false: as above, and nothing has changed. */
MUST_CHECK bool call_table_join(struct call_table *table, struct call *call, struct call *running);
/* The same as call_table_remove() for one caller. The call must keep another one. */
void call_table_remove_caller(struct call_table *table, struct caller *caller);

/* Charge the call to the link of `session`, which may be SESSION_NONE, unless it has an account. false: the link has used its share of CALLS_IN_FLIGHT_MAX. */
MUST_CHECK bool call_table_charge(struct call_table *table, struct call *call, uint32_t session);

/* Copy the request of a call that has an account, unless it has a copy. false: the link has used its share of the memory. */
bool call_table_copy(struct call_table *table, struct call *call);
/* Once a step, before anything else: free the copies of calls that have ended. */
void call_table_free_spent(struct call_table *table);

struct call *call_table_find(const struct call_table *table, uint64_t ticket);

/* The caller from the cluster that member_track() knows by this ticket. */
struct caller *call_table_find_tracked(const struct call_table *table, uint64_t ticket);

/* From now on the far side of `session` knows the caller by `call_id`. */
void call_table_address(
    struct call_table *table, struct caller *caller, uint32_t session, uint64_t call_id);
/* NULL: there is no such caller, or it is gone. */
struct caller *call_table_find_inbound(
    const struct call_table *table, uint32_t session, uint64_t call_id);

/* false: no memory, which happens only to a call without a timer. */
MUST_CHECK bool call_table_set_timer(
    struct call_table *table, struct call *call, struct instant at);
/* The call with the earliest timer, if that has run out. */
struct call *call_table_due(const struct call_table *table, struct instant now);

/* The same for the deadline of one caller of a shared call. */
MUST_CHECK bool call_table_set_caller_timer(struct call_table *table, struct caller *caller);
struct caller *call_table_due_caller(const struct call_table *table, struct instant now);

/* Link into `gathered` all calls that have a caller in the session or are on it. The caller unlinks or removes each. */
void call_table_gather(struct call_table *table, uint32_t session, struct list *gathered);

static inline size_t
call_table_count(const struct call_table *table)
{
    return table->by_ticket.count;
}

/* Give the call a new ticket. No answer may be under way for the old one. */
void call_table_renumber(struct call_table *table, struct call *call);

#endif
