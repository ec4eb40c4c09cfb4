/* SPDX-License-Identifier: Apache-2.0 */
/* providers.h - the end of an attempt updates the circuit breaker of its link or node, and a change of that breaker is logged. */
#ifndef BRIDGE_CALLS_PROVIDERS_H
#define BRIDGE_CALLS_PROVIDERS_H

#include "bridge/state/bridge_state.h"

/* The function has returned a result, or raised an error. */
void providers_note_result(
    struct bridge *bridge, const struct call *call, const struct link_reply *result);

/* No function has answered. Limits of policies and overload count neither for a provider nor against it. */
void providers_note_error(struct bridge *bridge, const struct call *call, enum call_code code);

#endif
