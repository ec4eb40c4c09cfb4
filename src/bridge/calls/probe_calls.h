/* SPDX-License-Identifier: Apache-2.0 */
/* probe_calls.h - the bridge's own calls of functions that a link brings (probe.h). */
#ifndef BRIDGE_CALLS_PROBE_CALLS_H
#define BRIDGE_CALLS_PROBE_CALLS_H

#include "bridge/bridge_state.h"

void probe_calls_start(struct bridge *bridge, uint32_t link);
/*
 * Other probes, or the same ones in another rhythm; the link still has its configuration of before. A list that names
 * other functions or arguments begins anew, without doubt.
 */
void probe_calls_reconfigure(
    struct bridge *bridge, uint32_t link, const struct bridge_link_config *config);
void probe_calls_tick(struct bridge *bridge, uint32_t link);
struct instant probe_calls_deadline(const struct bridge *bridge, uint32_t link);

#endif
