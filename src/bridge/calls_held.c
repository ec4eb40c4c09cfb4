/* SPDX-License-Identifier: Apache-2.0 */
/*
 * calls_held.c - calls of far bridges that wait for a connection to a node that serves them.
 *
 * The bridge hears of a function by gossip before its own connection to who serves it is up, and for a moment after one
 * broke. A call in that time is held while such a node is being dialed, as long as a dial may take. It was sent to
 * nobody, so no function need be idempotent for that; what ends other far calls ends it as well.
 *
 * A call in transit is held likewise while the next bridge restarts.
 *
 * Each is looked at again when a connection came up or a dial failed, after whatever the step was about: never from
 * inside of the member.
 */
#include "bridge/calls_held.h"

#include "bridge/far_calls.h"
#include "bridge/transit_calls.h"

bool
calls_held_begin(struct bridge *bridge, struct far_call *waiting, const struct link_call *call,
    struct now now, struct call_error *error)
{
    const struct rib_import *import =
        rib_export_import(rib_find_export(bridge->rib, waiting->link, call->route_id));
    struct instant until = instant_earlier(
        waiting->deadline, import != NULL ? bridge->ports[import->link].session.restart_until
                                          : instant_after(now.mono, MEMBER_DIAL_TIMEOUT_NS));
    if (!forward_hold_far(&bridge->forward, waiting, call, until)) {
        error->code = CALL_OVERLOADED;
        error->text = SPAN("the far bridge is out of memory");
        return false;
    }
    waiting->in_transit = import != NULL;
    bridge->ports[waiting->link].stats.calls_held++;
    return true;
}

static enum far_sending
send(struct bridge *bridge, struct far_call *far, struct now now, struct call_error *error)
{
    const struct link_call *message = &far->held->message;
    const struct rib_export *exported = rib_find_export(bridge->rib, far->link, message->route_id);
    /* The arguments of a call in transit are unchecked, so it must not turn to a node. */
    if (exported == NULL || (far->in_transit && rib_export_import(exported) == NULL)) {
        *error = (struct call_error){
            .code = CALL_NOT_FOUND,
            .side = CALL_FAR,
            .text = SPAN("the function was withdrawn"),
            .hop = bridge->config.name,
        };
        return FAR_REFUSED;
    }
    const struct rib_import *import = rib_export_import(exported);
    if (import != NULL) {
        return transit_calls_send(bridge, import, far, message, now, error);
    }
    return far_calls_send(bridge, exported, far, message, now, error);
}

/* It is sent, goes on waiting, or ends. */
static void
look(struct bridge *bridge, struct far_call *far, struct now now)
{
    if (instant_reached(far->deadline, now.mono)) {
        far_calls_tell_timeout(bridge, far, now);
        far_calls_end(bridge, far);
        return;
    }
    bool is_due = (uint64_t)far->held->until.at <= now.mono.ns;
    struct call_error error;
    enum far_sending sending = send(bridge, far, now, &error);
    if (sending == FAR_SENT) {
        forward_let_go_far(&bridge->forward, far);
    } else if (sending == FAR_REFUSED || is_due) {
        far_calls_tell_unsent(bridge, far, &error);
        far_calls_end(bridge, far);
    }
}

static void
look_at_all(struct bridge *bridge, struct now now)
{
    /* What goes on waiting comes behind it, in the same order. */
    struct list *held = &bridge->forward.held;
    struct list end;
    list_push(held, &end);
    while (held->next != &end) {
        struct far_held *first = CONTAINER_OF(held->next, struct far_held, in_order);
        list_remove(&first->in_order);
        list_push(held, &first->in_order);
        look(bridge, first->call, now);
    }
    list_remove(&end);
}

void
calls_held_step(struct bridge *bridge, struct now now)
{
    if (bridge->look_again || instant_reached(bridge->held_check_at, now.mono)) {
        bridge->look_again = false;
        bridge->held_check_at = INSTANT_NEVER;
        look_at_all(bridge, now);
    }
    struct far_call *far;
    while ((far = forward_due_held(&bridge->forward, now.mono)) != NULL) {
        look(bridge, far, now);
    }
}
