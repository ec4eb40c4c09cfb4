/* SPDX-License-Identifier: Apache-2.0 */
/*
 * providers.h - what the end of a call says about its provider, a link or a node. It moves the circuit breakers
 * (calls/breakers.h), and tells the operator.
 */
#ifndef BRIDGE_PROVIDERS_H
#define BRIDGE_PROVIDERS_H

#include "bridge/bridge_state.h"

static inline struct breaker_key
provider_of_near(const struct near_call *call)
{
    return (struct breaker_key){ .route_id = call->route_id, .link = call->link };
}

/* The function has returned a result, or raised `error`, a JSON object. */
void providers_note_answer(
    struct bridge *bridge, struct breaker_key provider, bool ok, struct span error);

/* No function has answered. */
void providers_note_error(struct bridge *bridge, struct breaker_key provider, enum call_code code);

#endif
