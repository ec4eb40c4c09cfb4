/* SPDX-License-Identifier: Apache-2.0 */
/* link_calls.h - calls and replies as frames of a link's session, and whether it takes any now. */
#ifndef BRIDGE_CALLS_LINK_CALLS_H
#define BRIDGE_CALLS_LINK_CALLS_H

#include "bridge/state/bridge_state.h"

/* Whether a link that carries calls has room for one of this size. */
bool link_calls_fits(const struct session *session, size_t args_size);
/* The same; if not, *error says why, and the refusal is counted. */
bool link_calls_accepts(
    struct bridge *bridge, struct session *session, size_t args_size, struct call_error *error);
/* Whether so many more bytes leave the memory that the link needs to empty its queue. */
bool link_calls_can_spare(const struct session *session, size_t size);
/* Admission by delay: whether the call can cross the link before its deadline. A refusal is no fault of the function. */
bool link_calls_in_time(struct bridge *bridge, struct session *session, size_t args_size,
    struct instant deadline, struct call_error *error);
/* Likewise for the result of a call of the far side, before it runs. */
bool link_calls_can_reply(struct bridge *bridge, struct session *session,
    const struct link_call *call, const struct rib_export *exported, struct call_error *error);
/* An answer of the far bridge is overdue. The link still accepts calls, but any other link is better. */
bool link_calls_is_silent(const struct bridge *bridge, const struct session *session);
/* Bytes of arguments or of a result that the far side takes in one frame. */
size_t link_calls_body_max(const struct session *session);

void link_calls_send(struct bridge *bridge, struct session *session, const struct link_call *call);
void link_calls_reply(
    struct bridge *bridge, struct session *session, const struct link_reply *reply);

/* The call has ended or left the link without its reply. true: it was still queued, so it has not run and will not. */
bool link_calls_cancel(struct bridge *bridge, struct session *session, uint64_t call_id);
/* Ask the hub to return the call if it holds it. false: the request was not sent. */
bool link_calls_recall(struct bridge *bridge, struct session *session, uint64_t call_id);
/* The call's message, while some of it waits in the link's queue; else NULL. */
const struct link_message *link_calls_find_queued(const struct session *session, uint64_t call_id);

static inline bool
link_calls_is_unsent(const struct session *session, uint64_t call_id)
{
    return link_calls_find_queued(session, call_id) != NULL;
}

#endif
