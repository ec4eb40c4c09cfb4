/* SPDX-License-Identifier: Apache-2.0 */
/* hold.c - see hold.h. */
#include "bridge/calls/hold.h"

#include "bridge/calls/dispatch.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/retry.h"

/* A table arrives in many batches. Held calls are looked at once for all that come within this time. */
#define TABLE_PAUSE_NS (10 * MS_NS)

/* Held calls that one step dispatches, so that other calls do not wait for them. */
#define BATCH_MAX 512u

/* And the bytes of their arguments, so that the host can report congestion before a queue overflows. */
#define BATCH_SIZE_MAX ((size_t)4 * 1024 * 1024)

/* A sibling that stops leaves its offers to those of our previous process, and a link of that sibling may move here. */
static struct instant
tables_deadline(const struct bridge *bridge)
{
    uint64_t grace_ns = bridge->config.live.restart_grace_ns;
    const struct instant usual = instant_after(bridge->started_at, grace_ns);
    const struct instant for_sibling =
        instant_earlier(member_bridge_stops_until(bridge->member), instant_after(usual, grace_ns));
    return for_sibling.ns > usual.ns ? for_sibling : usual;
}

/* Whether this process is new and some link may yet bring a function that the previous one offered. */
static bool
awaits_tables(const struct bridge *bridge)
{
    if (instant_reached(tables_deadline(bridge), bridge->now.mono)) {
        return false;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        bool is_enabled = false;
        bool is_synced = false;
        bool is_syncing = false; /* the bridges of a hub may have different routes in transit */
        LINK_EACH_SESSION (link, session) {
            is_enabled = is_enabled || session_is_enabled(session);
            is_synced = is_synced || session->protocol.far_synced;
            is_syncing = is_syncing || (link_session_is_greeted(&session->protocol) &&
                                           !session->protocol.far_synced);
        }
        if (is_enabled && (!is_synced || is_syncing)) {
            return true;
        }
    }
    return rib_next_offer(bridge->rib) != NULL;
}

/* Returns the size of its arguments. */
static size_t
look_at(struct bridge *bridge, struct call *call)
{
    size_t size = call->args_size;
    if (instant_reached(call->deadline, bridge->now.mono)) {
        retry_expire(bridge, call);
    } else if (call->state == CALL_HELD) {
        dispatch_call(bridge, call);
    } else {
        retry_unsent(bridge, call);
    }
    return size;
}

/* When the next pass over the held calls begins. */
static struct instant
next_pass(const struct bridge *bridge)
{
    const struct hold *hold = &bridge->hold;
    if (list_empty(&bridge->calls.held)) {
        return INSTANT_NEVER;
    }
    if (hold->woken || !list_empty(&hold->cursor)) {
        return bridge->now.mono;
    }
    return hold->rib_changes == rib_changes(bridge->rib)
               ? INSTANT_NEVER
               : instant_after(hold->passed_at, TABLE_PAUSE_NS);
}

/* The calls for siblings keep their order: those that have to wait again come before those that the budget did not reach. */
static void
continue_deliveries(struct bridge *bridge, const struct event *event)
{
    struct deliveries *deliveries = &bridge->calls.deliveries;
    if (bridge->hold.woken || (event->port == PORT_CLUSTER &&
                                  (event->kind == EVENT_DRAINED || event->kind == EVENT_CLOSED))) {
        deliveries_wake(deliveries);
    }
    if (event->kind != EVENT_TICK || !deliveries_begin_turn(deliveries, bridge->now.mono)) {
        return;
    }
    finish_deliver_waiting(bridge);
    struct list waiting;
    list_init(&waiting);
    list_move_all(&waiting, &deliveries->for_siblings);
    while (!list_empty(&waiting) && deliveries_has_budget(deliveries)) {
        (void)look_at(bridge, LIST_FIRST(struct call, &waiting, queue));
    }
    list_move_all(&deliveries->for_siblings, &waiting);
}

void
hold_step(struct bridge *bridge, const struct event *event)
{
    struct hold *hold = &bridge->hold;
    struct list *held = &bridge->calls.held;
    continue_deliveries(bridge, event);
    if (!hold->has_tables && !awaits_tables(bridge)) {
        hold->has_tables = hold->woken = true;
        work_scheduler_request_full_pass(&bridge->scheduler); /* links may end their sync now */
        member_withdraw_former(bridge->member);
    }
    if (list_empty(held)) {
        hold->woken = false;
    } else if (list_empty(&hold->cursor) && instant_reached(next_pass(bridge), bridge->now.mono)) {
        hold->woken = false;
        hold->rib_changes = rib_changes(bridge->rib);
        hold->passed_at = bridge->now.mono;
        list_push(held->next, &hold->cursor);
    }
    size_t size = 0;
    /* The cursor stands in the queue before the next call to look at, so any call may leave meanwhile. */
    for (uint32_t i = 0; i < BATCH_MAX && size < BATCH_SIZE_MAX && !list_empty(&hold->cursor);
         i++) {
        struct list *next = hold->cursor.next;
        list_remove(&hold->cursor);
        if (next != held) {
            list_push(next->next, &hold->cursor);
            size += look_at(bridge, CONTAINER_OF(next, struct call, queue));
        }
    }
    for (struct call *call; size < BATCH_SIZE_MAX &&
                            (call = call_table_due(&bridge->calls, bridge->now.mono)) != NULL;) {
        size += look_at(bridge, call);
    }
    struct caller *caller;
    while ((caller = call_table_due_caller(&bridge->calls, bridge->now.mono)) != NULL) {
        retry_expire_caller(bridge, caller);
    }
}

struct instant
hold_deadline(const struct bridge *bridge)
{
    struct instant at = instant_earlier(next_pass(bridge), heap_deadline(&bridge->calls.timers));
    at = instant_earlier(at, heap_deadline(&bridge->calls.caller_timers));
    return bridge->hold.has_tables ? at : instant_earlier(at, tables_deadline(bridge));
}
