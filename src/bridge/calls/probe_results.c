/* SPDX-License-Identifier: Apache-2.0 */
/* probe_results.c - see probe_results.h. */
#include "bridge/calls/probe_results.h"

static enum probe_result
result_of(const struct call_error *error)
{
    switch (error->code) {
    case CALL_LINK_DOWN:
        /* Said by the far side it is another link, behind it. */
        return error->side == CALL_NEAR ? PROBE_LINK_DOWN : PROBE_FAILED;
    case CALL_DRAINING:
        return PROBE_LINK_DOWN;
    case CALL_DEADLINE_EXCEEDED:
    case CALL_TIMED_OUT:
        return PROBE_TIMEOUT;
    case CALL_NOT_FOUND:
        return PROBE_ABSENT;
    case CALL_INVALID:
    case CALL_POLICY_REJECTED:
    case CALL_RATE_LIMITED:
    case CALL_OVERLOADED:
    case CALL_PAYLOAD_TOO_LARGE:
    case CALL_LOOP:
    case CALL_BREAKER_OPEN:
    case CALL_REMOTE_FAILED:
        return PROBE_FAILED;
    }
    return PROBE_FAILED;
}

static void
judge_link(struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    bool failing = false;
    for (uint32_t i = 0; i < bridge->config.links[link].probe_count; i++) {
        failing = failing || port->probes[i].failing;
    }
    rib_doubt_link(bridge->rib, link, failing);
}

void
probe_results_note(struct bridge *bridge, uint32_t link, uint32_t index, enum probe_result result,
    struct span text)
{
    const struct bridge_link_config *config = &bridge->config.links[link];
    struct probe *probe = &bridge->ports[link].probes[index];
    bridge_touch(bridge, link); /* the next one is due sooner than the timeout of this one */
    switch (probe_end(probe, &config->probes[index], result, bridge->now.mono)) {
    case PROBE_UNCHANGED:
        return;
    case PROBE_FAILS:
        LOG_WARN(bridge->log, "link.probe_failed", LOG_SPAN("link", config->session.name),
            LOG_SPAN("function", config->probes[index].function),
            LOG_TEXT("result", probe_result_name(result)), LOG_SPAN("text", text),
            LOG_TEXT("advice",
                "other links with the same functions are preferred until the probe succeeds"));
        break;
    case PROBE_RECOVERS:
        LOG_INFO(bridge->log, "link.probe_ok", LOG_SPAN("link", config->session.name),
            LOG_SPAN("function", config->probes[index].function),
            LOG_MS("took_ms", probe->last_ns));
        break;
    }
    judge_link(bridge, link);
}

/* A call that outlives its list of probes has no effect. */
static void
note_call(
    struct bridge *bridge, const struct call *call, enum probe_result result, struct span text)
{
    uint32_t index = (call->in.probe - 1) % PROBES_MAX;
    if (probe_results_number(&bridge->ports[call->in.link], index) == call->in.probe) {
        probe_results_note(bridge, call->in.link, index, result, text);
    }
}

void
probe_results_answered(struct bridge *bridge, const struct call *call, bool ok)
{
    note_call(bridge, call, ok ? PROBE_OK : PROBE_FAILED,
        ok ? SPAN_NONE : SPAN("the function answered with an error"));
}

void
probe_results_failed(struct bridge *bridge, const struct call *call, const struct call_error *error)
{
    note_call(bridge, call, result_of(error), error->text);
}
