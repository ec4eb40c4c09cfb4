/* SPDX-License-Identifier: Apache-2.0 */
/* probe_results.h - what the end of a probe's call says about its link: one whose probes fail is doubted, though it is up. */
#ifndef BRIDGE_CALLS_PROBE_RESULTS_H
#define BRIDGE_CALLS_PROBE_RESULTS_H

#include "bridge/bridge_state.h"

/* For call_inbound.probe: never 0, and another number when the list of probes has changed. */
static inline uint32_t
probe_results_number(const struct link_port *port, uint32_t index)
{
    return port->probes_of * PROBES_MAX + index + 1;
}

/* `text` explains a failure. */
void probe_results_note(struct bridge *bridge, uint32_t link, uint32_t index,
    enum probe_result result, struct span text);
void probe_results_answered(struct bridge *bridge, const struct call *call, bool ok);
void probe_results_failed(
    struct bridge *bridge, const struct call *call, const struct call_error *error);

#endif
