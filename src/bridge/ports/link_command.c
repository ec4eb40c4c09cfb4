/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_command.c - what an operator does to a link: take it away, at once or after its calls, bring it back, ask for
 * its table again, forget it.
 *
 * Verbs wait for the next step, in the order in which they came.
 */
#include "base/check.h"
#include "base/minmax.h"

#include "bridge/ports/link_port.h"

static struct span
link_name(const struct bridge *bridge, uint32_t link)
{
    return bridge->config.links[link].session.name;
}

static enum link_verb_result
queue_verb(struct bridge *bridge, uint32_t link, enum link_verb verb)
{
    CHECK(link < bridge->config.link_count);
    struct link_port *port = &bridge->ports[link];
    if (bridge->stopping) {
        return LINK_VERB_STOPPING;
    }
    if (verb == LINK_VERB_REFRESH && port->session.state != LINK_UP) {
        return LINK_VERB_NOT_UP;
    }
    if (port->verb_count == LINK_VERBS_WAITING_MAX) {
        return LINK_VERB_BUSY;
    }
    port->verbs[port->verb_count++] = verb;
    bridge->looking.at_all = true;
    return LINK_VERB_TAKEN;
}

/* The first link of a group stands for all its members. The verb is taken if one of them takes it. */
enum link_verb_result
bridge_link_command(struct bridge *bridge, uint32_t link, enum link_verb verb)
{
    enum link_verb_result result = queue_verb(bridge, link, verb);
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (i != link && bridge->links[i].group == link + 1 &&
            bridge->ports[i].wish != LINK_WISH_GONE &&
            queue_verb(bridge, i, verb) == LINK_VERB_TAKEN) {
            result = LINK_VERB_TAKEN;
        }
    }
    return result;
}

void
bridge_move_link(struct bridge *bridge, uint32_t link)
{
    bridge->looking.at_all = true;
    link_session_move(&bridge->ports[link].session);
}

void
bridge_note_expiry(struct bridge *bridge, uint32_t link)
{
    bridge->ports[link].session.must_move = true;
    bridge_move_link(bridge, link);
}

void
bridge_postpone_moves(struct bridge *bridge, struct instant until)
{
    bridge->looking.at_all = true;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        link_session_postpone_move(&bridge->ports[i].session, until);
    }
}

void
bridge_note_refusal(struct bridge *bridge, uint32_t link, struct span reason)
{
    link_session_note_refusal(&bridge->ports[link].session, reason);
}

void
link_command_take_away(struct bridge *bridge, uint32_t link, struct span reason)
{
    struct link_port *port = &bridge->ports[link];
    link_session_stop(&port->session, LINK_ERROR_DISABLED, reason, &bridge->actions);
    port->held = false;
    link_port_go_down(bridge, link, LINK_ERROR_DISABLED);
    link_hear_forget(bridge, link, PRUNE_OPERATOR);
}

static void
finish_drain(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    const struct bridge_link_stats *stats = &port->stats;
    LOG_INFO(bridge->log, "link.drained", LOG_SPAN("link", link_name(bridge, link)),
        LOG_U64("calls_left", stats->to_link.in_flight + stats->from_link.in_flight));
    link_command_take_away(bridge, link, SPAN("drained by its operator"));
    port->wish = LINK_WISH_DRAINED;
}

/* Publications flow until the link's calls have ended. */
static bool
is_drained(struct link_port *port, struct now now)
{
    uint64_t calls = port->stats.to_link.in_flight + port->stats.from_link.in_flight;
    bool calls_ended = calls == 0 || !link_session_is_greeted(&port->session);
    if (calls_ended && !link_session_has_transfers(&port->session)) {
        link_session_close_publications(&port->session, now.mono);
    }
    return (calls_ended && link_session_is_flushed(&port->session)) ||
           instant_reached(port->drain_by, now.mono);
}

static void
enable(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    bool drains = port->wish == LINK_WISH_DRAIN;
    port->wish = LINK_WISH_ON;
    if (drains) {
        /* A DRAIN holds for its connection. The session moves to a new one with its calls, and asks for the table. */
        link_port_break_off(bridge, link, LINK_ERROR_REPLACED, SPAN("enabled while it drained"));
        link_hear_lose(bridge, link, PRUNE_OPERATOR);
    }
    port->held = false;
    link_port_policy_changed(bridge, link);
    link_session_start(&port->session, bridge->now, &bridge->actions);
}

static void
disable(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    if (port->wish != LINK_WISH_OFF) {
        link_command_take_away(bridge, link, SPAN("disabled by its operator"));
        port->wish = LINK_WISH_OFF;
    }
}

/* Of the link's open calls, which a rule may give more than call_timeout, and of those still on their way. */
static struct instant
last_deadline(struct bridge *bridge, uint32_t link)
{
    struct instant last = instant_after(bridge->now.mono, bridge->config.call_timeout_ns);
    struct list calls;
    call_table_gather(&bridge->calls, link, &calls);
    LIST_EACH (struct call, call, &calls, gathered) {
        last.ns = max_u64(last.ns, call->deadline.ns);
        list_remove(&call->gathered);
    }
    return last;
}

/* Our cluster looks elsewhere from now on; calls under way may end. */
static void
drain(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    if (port->wish != LINK_WISH_ON) {
        return;
    }
    port->wish = LINK_WISH_DRAIN;
    port->drain_by = last_deadline(bridge, link);
    link_session_drain(&port->session, &bridge->actions);
    link_hear_forget(bridge, link, PRUNE_OPERATOR);
}

static void
act(struct bridge *bridge, uint32_t link, enum link_verb verb)
{
    LOG_INFO(bridge->log, "link.command", LOG_SPAN("link", link_name(bridge, link)),
        LOG_TEXT("verb", link_verb_name(verb)),
        LOG_TEXT("state", link_state_name(bridge->ports[link].session.state)),
        LOG_U64("functions", rib_import_count(bridge->rib, link)));
    switch (verb) {
    case LINK_VERB_ENABLE:
        enable(bridge, link);
        break;
    case LINK_VERB_DISABLE:
        disable(bridge, link);
        break;
    case LINK_VERB_REFRESH:
        /* What is asked for before the first END_OF_SYNC comes anyway. */
        (void)link_hear_refresh(bridge, link);
        break;
    case LINK_VERB_DRAIN:
        drain(bridge, link);
        break;
    case LINK_VERB_FORGET:
        link_hear_lose(bridge, link, PRUNE_OPERATOR);
        break;
    }
}

void
link_command_step(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    if (bridge->stopping) {
        return;
    }
    for (uint32_t i = 0; i < port->verb_count; i++) {
        act(bridge, link, port->verbs[i]);
    }
    port->verb_count = 0;
    if (port->wish == LINK_WISH_DRAIN && is_drained(port, bridge->now)) {
        finish_drain(bridge, link);
    }
}

struct instant
link_command_deadline(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    if (bridge->stopping) {
        return INSTANT_NEVER;
    }
    return port->verb_count > 0            ? bridge->now.mono
           : port->wish == LINK_WISH_DRAIN ? port->drain_by
                                           : INSTANT_NEVER;
}

const char *
link_verb_name(enum link_verb verb)
{
    switch (verb) {
    case LINK_VERB_ENABLE:
        return "enable";
    case LINK_VERB_DISABLE:
        return "disable";
    case LINK_VERB_REFRESH:
        return "refresh";
    case LINK_VERB_DRAIN:
        return "drain";
    case LINK_VERB_FORGET:
        return "forget";
    }
    return "unknown";
}
