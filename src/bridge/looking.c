/* SPDX-License-Identifier: Apache-2.0 */
/* looking.c - links in the order in which they have something to do, and those that a step has touched. */
#include "bridge/looking.h"

#include "bridge/ports/link_port.h"

void
looking_begin(struct bridge *bridge)
{
    struct looking *looking = &bridge->looking;
    for (uint32_t i = 0; i < looking->touched_count; i++) {
        bridge->ports[looking->touched[i]].touched = false;
    }
    looking->touched_count = 0;
    looking->is_call = false;
    looking->is_news = false;
}

bool
looking_is_at_all(const struct bridge *bridge, const struct event *event)
{
    const struct looking *looking = &bridge->looking;
    bool narrow = looking->is_call || event->kind == EVENT_TICK ||
                  (event->port == PORT_LINK &&
                      (event->kind == EVENT_MESSAGE || event->kind == EVENT_DRAINED));
    return looking->at_all || looking->is_news || looking->unordered || !narrow ||
           looking->rib_changes != rib_changes(bridge->rib) || rib_has_work(bridge->rib) ||
           bridge->stopping || bridge->reconfigured;
}

bool
looking_is_done(const struct bridge *bridge, const struct event *event)
{
    const struct looking *looking = &bridge->looking;
    if (!looking->is_call || event->kind != EVENT_MESSAGE || looking->at_all || bridge->stopping ||
        bridge->hold.woken || instant_reached(bridge->reload.due, bridge->now.mono) ||
        looking->rib_changes != rib_changes(bridge->rib)) {
        return false;
    }
    for (uint32_t i = 0; i < looking->touched_count; i++) {
        const struct link_port *port = &bridge->ports[looking->touched[i]];
        if (port->session.state != LINK_UP || port->wish != LINK_WISH_ON ||
            bridge_port_is_due(port, bridge->now.mono)) {
            return false;
        }
    }
    return true;
}

void
looking_touch_due(struct bridge *bridge, const struct event *event)
{
    struct looking *looking = &bridge->looking;
    for (uint32_t i = 0; i < bridge->config.link_count && looking_is_at_all(bridge, event); i++) {
        bridge_touch(bridge, i);
    }
    struct heap_node *first;
    while ((first = heap_due(&looking->due, bridge->now.mono)) != NULL) {
        struct link_port *port = CONTAINER_OF(first, struct link_port, due);
        heap_remove(&looking->due, first);
        bridge_touch(bridge, (uint32_t)(port - bridge->ports));
    }
}

void
looking_look(struct bridge *bridge, const struct event *event,
    void (*look)(struct bridge *bridge, uint32_t link))
{
    const struct looking *looking = &bridge->looking;
    /* `look` may find out that all are to be looked at; then the next round does. */
    if (!looking_is_at_all(bridge, event)) {
        for (uint32_t i = 0; i < looking->touched_count; i++) {
            look(bridge, looking->touched[i]);
        }
        return;
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        look(bridge, i);
    }
}

/* When it has something to do. */
static struct instant
link_due(const struct bridge *bridge, uint32_t link, struct now now)
{
    struct instant at = link_session_deadline(&bridge->ports[link].session);
    at = instant_earlier(at, link_port_deadline(bridge, link));
    at = instant_earlier(at, link_command_deadline(bridge, link));
    at = instant_earlier(at, link_report_deadline(bridge, link));
    at = instant_earlier(at, bridge->ports[link].unreachable_at);
    at = instant_earlier(at, bridge->ports[link].review_calls_at);
    return link_announce_has_work(bridge, link) ? now.mono : at;
}

struct instant
bridge_links_due(const struct bridge *bridge, struct now now)
{
    struct instant at = INSTANT_NEVER;
    /* After that, links have nothing to do any more. */
    for (uint32_t i = 0; i < bridge->config.link_count && !bridge->left; i++) {
        at = instant_earlier(at, link_due(bridge, i, now));
    }
    return at;
}

static void
note_due(struct bridge *bridge, uint32_t link)
{
    struct heap_node *node = &bridge->ports[link].due;
    struct instant due = link_due(bridge, link, bridge->now);
    int64_t at = heap_time(due);
    if (at == INT64_MAX || bridge->left) {
        heap_remove(&bridge->looking.due, node);
    } else if ((node->place == 0 || node->at != at) && !heap_set(&bridge->looking.due, node, at)) {
        bridge->looking.unordered = true;
    }
}

void
looking_end(struct bridge *bridge, const struct event *event)
{
    struct looking *looking = &bridge->looking;
    if (!looking_is_at_all(bridge, event)) {
        for (uint32_t i = 0; i < looking->touched_count; i++) {
            note_due(bridge, looking->touched[i]);
        }
        return;
    }
    looking->unordered = false;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        note_due(bridge, i);
    }
    looking->rib_changes = rib_changes(bridge->rib);
    looking->at_all = false;
}

struct instant
looking_deadline(const struct bridge *bridge, struct now now)
{
    const struct looking *looking = &bridge->looking;
    if (looking->at_all) {
        return now.mono;
    }
    if (looking->unordered) {
        return bridge_links_due(bridge, now);
    }
    return heap_deadline(&looking->due);
}
