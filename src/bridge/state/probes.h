/* SPDX-License-Identifier: Apache-2.0 */
/*
 * probes.h - the probes of a session (bridge/protocol/probe.h has the states of one).
 *
 *     TRUSTED --a probe fails fail_after times--> DEGRADED --all probes succeed again, others are configured, or the bridge is another--> TRUSTED
 *
 * calls/probe_calls.c makes the calls, and calls/finish.c reports their results. The RIB holds the state (rib_session_is_doubted()),
 * and prefers other routes while the session is degraded.
 */
#ifndef BRIDGE_STATE_PROBES_H
#define BRIDGE_STATE_PROBES_H

#include "bridge/protocol/probe.h"
#include "bridge/state/call_error.h"

struct bridge;
struct session;
struct bridge_link_config;

struct probes {
    uint32_t generation; /* counts lists of probes */
    bool was_up;         /* the session, at the last probes_note_polled() */
    struct probe list[PROBES_MAX];
};

/* The first calls are due one interval from now. */
void probes_start(struct bridge *bridge, struct session *session);

/* The link is about to get `config`. A list that names other functions or arguments starts anew. */
void probes_reconfigure(
    struct bridge *bridge, struct session *session, const struct bridge_link_config *config);

/* When a probe is due. A session that has just come up is probed at once. */
struct instant probes_due_at(const struct session *session, uint32_t index);
struct instant probes_deadline(const struct bridge *bridge, const struct session *session);

/* Returns the number by which the result is reported. It is never 0. */
uint32_t probes_begin(struct bridge *bridge, struct session *session, uint32_t index);
/* All probes that were due have begun. */
void probes_note_polled(struct session *session);

/* `text` explains a failure. The result of a probe that is no longer configured has no effect. */
void probes_end(struct bridge *bridge, struct session *session, uint32_t number,
    enum probe_result result, struct span text);
/* The same for an error. A refusal by our own `rate` or `in_flight` does not degrade the link. */
void probes_fail(struct bridge *bridge, struct session *session, uint32_t number,
    const struct call_error *error);

/* For a change of the remote bridge (penalties.h). The counts of results stay with their sessions, which are of one link. */
void probes_clear_failures(struct bridge *bridge, struct session *session);
void probes_swap_failures(struct bridge *bridge, struct session *a, struct session *b);

#endif
