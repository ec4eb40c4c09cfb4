/* SPDX-License-Identifier: Apache-2.0 */
/* inbound.h - calls that arrive from the cluster or over a link, and callers that give up. */
#ifndef BRIDGE_CALLS_INBOUND_H
#define BRIDGE_CALLS_INBOUND_H

#include "bridge/state/bridge_state.h"

/* For member_events.called and .cancelled. */
void inbound_from_cluster(
    void *owner, const struct member_incoming *incoming, struct member_back *back);
void inbound_cancelled(void *owner, uint64_t ticket);

/* For member_events: a call keeps its slot of the export rule while its server still runs it. */
void *inbound_overrun_begins(void *owner, uint64_t ticket);
void inbound_overrun_ends(void *context);

/* A CALL frame. The export rule admits it, or the far side hears why not. */
void inbound_from_link(
    struct bridge *bridge, struct session *session, const struct link_call *message);
/* A CALL frame that could not be read; `reply` has its call_id and the error. */
void inbound_refuse_unread(
    struct bridge *bridge, struct session *session, const struct link_reply *reply);
/* A CANCEL frame. */
void inbound_cancel(struct bridge *bridge, struct session *session, uint64_t call_id);
/* A RECALL frame: the caller has gained another route, so a call in transit is returned instead of held. */
void inbound_recall(struct bridge *bridge, struct session *session, uint64_t call_id);
/* The session has ended, and the call loses the callers that came over it. */
void inbound_callers_lost(struct bridge *bridge, struct call *call, const struct session *session);

#endif
