/* SPDX-License-Identifier: Apache-2.0 */
/* work_scheduler.c - see work_scheduler.h. */
#include "bridge/state/work_scheduler.h"

#include "bridge/state/bridge_state.h"

static void
clear_dirty(struct bridge *bridge)
{
    EACH_DIRTY_SESSION (bridge, session) {
        session->work.is_dirty = false;
    }
    bridge->scheduler.first_dirty = NULL;
    bridge->scheduler.end_of_dirty = &bridge->scheduler.first_dirty;
}

void
work_scheduler_init(struct bridge *bridge)
{
    heap_init(&bridge->scheduler.due, &bridge->mem);
    clear_dirty(bridge);
}

void
work_scheduler_destroy(struct bridge *bridge)
{
    heap_destroy(&bridge->scheduler.due);
}

void
work_scheduler_remove(struct bridge *bridge, struct session *session)
{
    heap_remove(&bridge->scheduler.due, &session->work.due);
    clear_dirty(bridge);
}

void
work_scheduler_mark(struct bridge *bridge, struct session *session)
{
    if (!session->work.is_dirty) {
        session->work.is_dirty = true;
        session->work.next_dirty = NULL;
        *bridge->scheduler.end_of_dirty = session;
        bridge->scheduler.end_of_dirty = &session->work.next_dirty;
    }
}

void
work_scheduler_mark_by(struct bridge *bridge, struct session *session, struct instant at)
{
    work_scheduler_mark(bridge, session);
    if (at.ns < (uint64_t)session->work.due.at &&
        !heap_set(&bridge->scheduler.due, &session->work.due, (int64_t)at.ns)) {
        bridge->scheduler.is_unordered = true;
    }
}

void
work_scheduler_mark_sent(struct bridge *bridge, struct session *session)
{
    work_scheduler_mark_by(bridge, session, link_session_send_deadline(&session->protocol));
}

void
work_scheduler_begin_step(struct bridge *bridge)
{
    clear_dirty(bridge);
    bridge->scheduler.has_call = false;
    bridge->scheduler.has_change = false;
}

bool
work_scheduler_is_full_pass(const struct bridge *bridge, const struct event *event)
{
    const struct work_scheduler *scheduler = &bridge->scheduler;
    bool is_local = scheduler->has_call || event->kind == EVENT_TICK ||
                    (event->port == PORT_LINK &&
                        (event->kind == EVENT_MESSAGE || event->kind == EVENT_DRAINED ||
                            event->kind == EVENT_CONGESTED));
    return scheduler->needs_full_pass || scheduler->has_change || scheduler->is_unordered ||
           !is_local || scheduler->rib_changes != rib_changes(bridge->rib) ||
           (event->kind == EVENT_TICK && rib_has_work(bridge->rib)) || bridge->stopping ||
           bridge->reconfigured;
}

bool
work_scheduler_only_forwarded(const struct bridge *bridge, const struct event *event)
{
    const struct work_scheduler *scheduler = &bridge->scheduler;
    if (!scheduler->has_call || event->kind != EVENT_MESSAGE || scheduler->needs_full_pass ||
        bridge->stopping || bridge->hold.woken ||
        instant_reached(bridge->reload.due, bridge->now.mono) ||
        scheduler->rib_changes != rib_changes(bridge->rib)) {
        return false;
    }
    EACH_DIRTY_SESSION (bridge, session) {
        if (session->protocol.state != LINK_UP || !session_is_enabled(session) ||
            work_entry_is_due(&session->work, bridge->now.mono)) {
            return false;
        }
    }
    return true;
}

void
work_scheduler_mark_due(struct bridge *bridge, const struct event *event)
{
    if (work_scheduler_is_full_pass(bridge, event)) {
        BRIDGE_EACH_SESSION (bridge, session) {
            work_scheduler_mark(bridge, session);
        }
    }
    struct heap_node *first;
    while ((first = heap_due(&bridge->scheduler.due, bridge->now.mono)) != NULL) {
        heap_remove(&bridge->scheduler.due, first);
        work_scheduler_mark(bridge, CONTAINER_OF(first, struct session, work.due));
    }
}

void
work_scheduler_visit(struct bridge *bridge, const struct event *event,
    void (*visit)(struct bridge *bridge, struct session *session))
{
    /* `visit` may turn the step into a full pass; then the next round makes it. */
    if (!work_scheduler_is_full_pass(bridge, event)) {
        EACH_DIRTY_SESSION (bridge, session) {
            visit(bridge, session);
        }
        return;
    }
    BRIDGE_EACH_SESSION (bridge, session) {
        visit(bridge, session);
    }
}

static void
set_due(struct bridge *bridge, struct session *session, struct instant due)
{
    struct heap_node *node = &session->work.due;
    int64_t at = heap_time(due);
    if (at == INT64_MAX || bridge->left) {
        heap_remove(&bridge->scheduler.due, node);
    } else if ((node->place == 0 || node->at != at) &&
               !heap_set(&bridge->scheduler.due, node, at)) {
        bridge->scheduler.is_unordered = true;
    }
}

void
work_scheduler_end_step(struct bridge *bridge, const struct event *event,
    struct instant (*deadline)(const struct bridge *bridge, const struct session *session))
{
    struct work_scheduler *scheduler = &bridge->scheduler;
    if (!work_scheduler_is_full_pass(bridge, event)) {
        EACH_DIRTY_SESSION (bridge, session) {
            set_due(bridge, session, deadline(bridge, session));
        }
        return;
    }
    scheduler->is_unordered = false;
    BRIDGE_EACH_SESSION (bridge, session) {
        set_due(bridge, session, deadline(bridge, session));
    }
    scheduler->rib_changes = rib_changes(bridge->rib);
    scheduler->needs_full_pass = false;
}

struct instant
work_scheduler_deadline(const struct work_scheduler *scheduler, struct now now)
{
    return scheduler->needs_full_pass ? now.mono : heap_deadline(&scheduler->due);
}
