/* SPDX-License-Identifier: Apache-2.0 */
/* probe_calls.c - see probe_calls.h. */
#include "bridge/calls/probe_calls.h"

#include "bridge/calls/dispatch.h"

static void
begin(struct bridge *bridge, struct session *session, uint32_t index)
{
    const struct probe_config *config = &session->link->config.probes[index];
    uint32_t number = probes_begin(bridge, session, index);
    if (link_session_shown_state(&session->protocol) != LINK_UP) {
        probes_end(bridge, session, number, PROBE_LINK_DOWN, SPAN("the link is not up"));
        return;
    }
    if (rib_route_over(bridge->rib, config->function, session->id) == NULL) {
        probes_end(bridge, session, number, PROBE_ABSENT,
            SPAN("the function is not imported over this link"));
        return;
    }
    struct call *call =
        call_table_add(&bridge->calls, CALL_FROM_PROBE, config->function, bridge->now.mono);
    if (call == NULL) {
        probes_end(bridge, session, number, PROBE_FAILED, SPAN("the bridge is out of memory"));
        return;
    }
    const struct call_request request = { .message = {
                                              .args = config->args, .kwargs = SPAN("{}") } };
    call_take_request(call, &request);
    call->first.session = session->id;
    call->first.probe = number;
    call->first.deadline = instant_after(bridge->now.mono, config->timeout_ns);
    call_set_deadline(call, call->first.deadline, bridge->config.call_timeout_ns);
    dispatch_call(bridge, call);
}

void
probe_calls_tick(struct bridge *bridge, struct session *session)
{
    for (uint32_t i = 0; i < session->link->config.probe_count && !bridge->stopping; i++) {
        if (instant_reached(probes_due_at(session, i), bridge->now.mono)) {
            begin(bridge, session, i);
        }
    }
    probes_note_polled(session);
}
