/* SPDX-License-Identifier: Apache-2.0 */
/*
 * specs.h - servers of the reference tell the cluster the digest of a spec, and the spec itself to who asks
 * (cluster-protocol.md 4.2). The bridge asks for those that a link may have, so that they go along.
 *
 * A node is asked for SPECS_ASKED_MAX at once and one question at a time. Who answers nothing new is asked again when
 * the cluster has changed, SPECS_PAUSE_NS later at the earliest. Only a function that wants its
 * caller (function_caller.h) needs its spec for a call.
 */
#ifndef BRIDGE_CONTROL_PORTS_SPECS_H
#define BRIDGE_CONTROL_PORTS_SPECS_H

#include "bridge/state/bridge_state.h"

/* Digests in one question: of ordinary functions, the answer is some 100 KB. */
#define SPECS_ASKED_MAX 50u
/* Entries of the catalog that one step looks at. */
#define SPECS_PIECE_MAX 1000u
#define SPECS_PAUSE_NS  (UINT64_C(10) * SEC_NS)
/* As long as clients of the reference wait for a description. */
#define SPECS_TIMEOUT_NS (UINT64_C(5) * SEC_NS)

/* The cluster has told of this function, or of something new of it. */
void specs_notice(struct bridge *bridge, const struct function_endpoint *endpoint);

/* A new policy may export functions whose specs are not known. */
static inline void
specs_note_policy(struct bridge *bridge)
{
    bridge->specs.wanted = true;
    bridge->specs.next_at = bridge->now.mono;
}

/* A node can be asked now. Its functions may have been known before, from other nodes. */
void specs_node_connected(struct bridge *bridge, struct span node_id);

/* Once a step, after policy has judged. */
void specs_step(struct bridge *bridge);
struct instant specs_deadline(const struct bridge *bridge);

/* Of the member's events. false: it is another's ticket. */
bool specs_answered(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body);

void specs_free(struct bridge *bridge);

#endif
