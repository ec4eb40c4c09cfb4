/* SPDX-License-Identifier: Apache-2.0 */
/*
 * veto.h - a second policy of a link, which only stops traffic: the changed file whose guard has yet to decide after a start.
 *
 * The policy in use still decides what is advertised and kept. So a veto withdraws, prunes and discards nothing, and its
 * end restores the link if the guard refuses the file. Calls and live publications are refused, and kept publications wait.
 */
#ifndef BRIDGE_STATE_VETO_H
#define BRIDGE_STATE_VETO_H

#include "bridge/state/bridge_state.h"

#define VETO_TEXT "a changed policy rejects the function"

/* For a link with a veto: whether it rejects a function or topic that its policy accepts, in any of its classes. Without memory to tell, it does. */
bool veto_rejects(struct bridge *bridge, const struct link *link, enum policy_subject subject,
    enum policy_direction direction, const struct advertisement *in);

/* The same for any provider of the export. */
bool veto_rejects_export(
    struct bridge *bridge, const struct link *link, const struct rib_export *exported);

#endif
