/* SPDX-License-Identifier: Apache-2.0 */
/* inquiries_view.h - why a function or topic does not arrive, for admin (docs/internals/flows.md). */
#ifndef BRIDGE_CONTROL_INQUIRY_INQUIRIES_VIEW_H
#define BRIDGE_CONTROL_INQUIRY_INQUIRIES_VIEW_H

#include "bridge/protocol/link_codec.h"
#include "policy/policy.h"

struct bridge;

/*
 * The first obstacle between this bridge and the origin, over one link. An empty origin is the partner. Call it between two steps,
 * about once a second: it returns the last answer and asks again, so news takes one call for each link of the path.
 * The answer is borrowed until the next call or step.
 */
struct link_answer bridge_inquire(
    struct bridge *bridge, uint32_t link, const struct link_question *question, struct instant now);

/* The link that brings an export in transit, or has brought it. `name` is that on `link`. false: none is known. */
bool bridge_find_source_link(
    const struct bridge *bridge, uint32_t link, struct span name, uint32_t *source_link);

/* Whether our policy may still keep a function from crossing the link. `name` is that on the link; an export must be of our cluster. */
bool bridge_may_reject(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, struct span name);

#endif
