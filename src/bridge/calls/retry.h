/* SPDX-License-Identifier: Apache-2.0 */
/*
 * retry.h - what links and members report about an attempt. An answer ends the call; any other report becomes an event for
 * dispatch.h, which may try again. The outcome also goes to providers.h.
 */
#ifndef BRIDGE_CALLS_RETRY_H
#define BRIDGE_CALLS_RETRY_H

#include "bridge/state/bridge_state.h"

/* A REPLY frame. */
void retry_take_reply(
    struct bridge *bridge, struct session *session, const struct link_reply *reply);
/* For member_events.answered and .extended: a node or a sibling has the call. */
void retry_take_answer(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body);
void retry_take_extension(void *owner, uint64_t ticket, struct instant deadline);

/* The session is cut or silent, and may go on. Calls that may take another hop do not wait for that. */
void retry_link_interrupted(struct bridge *bridge, struct session *session);
/* The same for the routes that the far bridge has marked as unreachable. Other calls are recalled once another hop works. */
void retry_routes_unreachable(struct bridge *bridge, struct session *session);
/* The session has ended, for calls in both directions. */
void retry_session_ended(struct bridge *bridge, struct session *session);

/* The deadline of the call has come. */
void retry_expire(struct bridge *bridge, struct call *call);
/* The deadline of one caller of a shared call has come. */
void retry_expire_caller(struct bridge *bridge, struct caller *caller);

/* Decide again on a call of deliveries.for_siblings. */
void retry_unsent(struct bridge *bridge, struct call *call);

#endif
