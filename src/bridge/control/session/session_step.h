/* SPDX-License-Identifier: Apache-2.0 */
/* session_step.h - the life of a session. It passes each frame, and each change of the protocol's state, to the rooms in a fixed order. */
#ifndef BRIDGE_CONTROL_SESSION_SESSION_STEP_H
#define BRIDGE_CONTROL_SESSION_SESSION_STEP_H

#include "bridge/state/bridge_state.h"

/* It does not dial until link_admin_apply(). */
void session_init(
    struct bridge *bridge, struct session *session, struct link *link, uint32_t number);
void session_destroy(struct bridge *bridge, struct session *session);
/* The link is about to get `config`. */
void session_reconfigure(
    struct bridge *bridge, struct session *session, const struct bridge_link_config *config);

/* An event of its connection or dial, or a tick. */
void session_step(struct bridge *bridge, struct session *session, const struct event *event);
/* Once a step: notice that it has begun or ceased to work. */
void session_poll(struct bridge *bridge, struct session *session);
/* Once a step: send the changes of our table, and waiting publications. */
void session_flush(struct bridge *bridge, struct session *session);
struct instant session_deadline(const struct bridge *bridge, const struct session *session);

/* End the connection; another one follows. */
void session_break_off(
    struct bridge *bridge, struct session *session, enum link_error_code error, struct span reason);
/* End the session, send the reason to the remote bridge, and refuse connections until link_session_start(). */
void session_stop(struct bridge *bridge, struct session *session, enum link_error_code error,
    enum conn_cause cause, struct span reason);

#endif
