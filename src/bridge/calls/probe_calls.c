/* SPDX-License-Identifier: Apache-2.0 */
/*
 * probe_calls.c - the bridge's own calls of functions that a link brings (probe.h).
 *
 * Such a call is held to its import rule and counted like any other, but it takes its own link or none.
 */
#include "bridge/calls/probe_calls.h"

#include "bridge/calls/dispatch.h"
#include "bridge/calls/probe_results.h"

static bool
is_up(const struct link_port *port)
{
    return link_session_shown_state(&port->session) == LINK_UP;
}

static void
begin(struct bridge *bridge, uint32_t link, uint32_t index)
{
    const struct probe_config *config = &bridge->config.links[link].probes[index];
    struct link_port *port = &bridge->ports[link];
    probe_begin(&port->probes[index], config, bridge->now.mono);
    if (!is_up(port)) {
        probe_results_note(bridge, link, index, PROBE_LINK_DOWN, SPAN("the link is not up"));
        return;
    }
    if (rib_route_over(bridge->rib, config->function, link) == NULL) {
        probe_results_note(
            bridge, link, index, PROBE_ABSENT, SPAN("the function is not imported over this link"));
        return;
    }
    struct call *call =
        call_table_add(&bridge->calls, CALL_FROM_PROBE, config->function, bridge->now.mono);
    if (call == NULL) {
        probe_results_note(bridge, link, index, PROBE_FAILED, SPAN("the bridge is out of memory"));
        return;
    }
    const struct call_request request = { .message = {
                                              .args = config->args, .kwargs = SPAN("{}") } };
    call_take_request(call, &request);
    call->in.link = link;
    call->in.probe = probe_results_number(port, index);
    call->deadline = instant_after(bridge->now.mono, config->timeout_ns);
    call_note_callers_time(call, bridge->config.call_timeout_ns);
    dispatch_call(bridge, call);
}

/* A link that has just come up is asked at once. */
static struct instant
due_at(const struct link_port *port, const struct probe *probe)
{
    bool has_come_up = is_up(port) && !port->was_up;
    return has_come_up && !probe->under_way ? (struct instant){ .ns = 0 } : probe_deadline(probe);
}

void
probe_calls_start(struct bridge *bridge, uint32_t link)
{
    const struct bridge_link_config *config = &bridge->config.links[link];
    for (uint32_t i = 0; i < config->probe_count; i++) {
        probe_init(&bridge->ports[link].probes[i], &config->probes[i], bridge->now.mono);
    }
}

static bool
same_probes(const struct bridge_link_config *a, const struct bridge_link_config *b)
{
    bool same = a->probe_count == b->probe_count;
    for (uint32_t i = 0; same && i < a->probe_count; i++) {
        same = span_equal(a->probes[i].function, b->probes[i].function) &&
               span_equal(a->probes[i].args, b->probes[i].args);
    }
    return same;
}

void
probe_calls_reconfigure(
    struct bridge *bridge, uint32_t link, const struct bridge_link_config *config)
{
    struct link_port *port = &bridge->ports[link];
    bool same = same_probes(&bridge->config.links[link], config);
    port->probes_of += !same;
    for (uint32_t i = 0; i < config->probe_count; i++) {
        struct instant next_at = instant_after(bridge->now.mono, config->probes[i].every_ns);
        if (!same) {
            probe_init(&port->probes[i], &config->probes[i], bridge->now.mono);
            next_at = bridge->now.mono;
        }
        port->probes[i].next_at = instant_earlier(port->probes[i].next_at, next_at);
    }
    if (!same) {
        rib_doubt_link(bridge->rib, link, false);
    }
}

void
probe_calls_tick(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    for (uint32_t i = 0; i < bridge->config.links[link].probe_count && !bridge->stopping; i++) {
        if (instant_reached(due_at(port, &port->probes[i]), bridge->now.mono)) {
            begin(bridge, link, i);
        }
    }
    port->was_up = is_up(port);
}

struct instant
probe_calls_deadline(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    struct instant at = INSTANT_NEVER;
    for (uint32_t i = 0; i < bridge->config.links[link].probe_count && !bridge->stopping; i++) {
        at = instant_earlier(at, due_at(port, &port->probes[i]));
    }
    return at;
}
