/* SPDX-License-Identifier: Apache-2.0 */
/* far_calls.h - calls of far bridges: sent to a node of our cluster that serves the function, replied to, ended. */
#ifndef BRIDGE_FAR_CALLS_H
#define BRIDGE_FAR_CALLS_H

#include "bridge/bridge_state.h"

enum far_sending {
    FAR_SENT = 0,
    FAR_EXPECTED, /* no node that serves it is connected, but one may be soon: member_connecting() */
    FAR_REFUSED,
};

/* To a node that serves it. *error says why it was not sent. Of `call`, id, args and kwargs count. */
enum far_sending far_calls_send(struct bridge *bridge, const struct rib_export *exported,
    struct far_call *waiting, const struct link_call *call, struct now now,
    struct call_error *error);

/* The call goes to a provider that knows the function under this name. */
void far_calls_note_server(struct far_call *call, struct identity *function);

/* Of the member's events: a node has answered, or will not. */
void far_calls_answered(void *owner, uint64_t ticket, enum member_outcome outcome, struct span body,
    struct now now, struct actions *actions);

/* Count its end.  */
void far_calls_record(struct bridge *bridge, const struct far_call *call, uint32_t result,
    const struct call_error *error);
/* Record the call and send its reply. `error` is that of a LINK_REPLY_ERROR, else NULL. `call` need not be in the table. */
void far_calls_reply(struct bridge *bridge, const struct far_call *call,
    const struct link_reply *reply, const struct call_error *error);

/* What the far side gets, unless who asked is gone. */
void far_calls_reply_result(struct bridge *bridge, struct far_call *call, bool ok, struct span body,
    struct span hops, struct now now);
void far_calls_tell_error(
    struct bridge *bridge, const struct far_call *call, const struct call_error *error);
/* The same for a call that no function has seen. */
void far_calls_tell_unsent(
    struct bridge *bridge, const struct far_call *call, const struct call_error *error);
/* Its deadline has come. */
void far_calls_tell_timeout(struct bridge *bridge, const struct far_call *call, struct now now);

void far_calls_end(struct bridge *bridge, struct far_call *call);
/* Its session has ended: record and remove it. The caller resets the count of open calls. */
void far_calls_forget(struct bridge *bridge, struct far_call *call);

#endif
