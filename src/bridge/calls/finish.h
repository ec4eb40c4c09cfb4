/* SPDX-License-Identifier: Apache-2.0 */
/* finish.h - the end of a call: its callers are answered, its attempt cancelled, its end counted once, and the call freed. */
#ifndef BRIDGE_CALLS_FINISH_H
#define BRIDGE_CALLS_FINISH_H

#include "bridge/state/bridge_state.h"

/* A function has answered. `result` has the status, the body and the hops behind us. With `cache`, the call may stay as CALL_ANSWERED. */
void finish_with_result(struct bridge *bridge, struct call *call, const struct link_reply *result);

/* In a new turn of deliveries.h: answer the callers that have waited. */
void finish_deliver_waiting(struct bridge *bridge);

void finish_with_error(struct bridge *bridge, struct call *call, const struct call_error *error);

/* The only caller has left. It is counted as ended by `code`. */
void finish_unanswered(struct bridge *bridge, struct call *call, enum call_code code);

/* A caller from the cluster gets this error, or with NULL has left. The call goes on if it has another caller. */
void finish_caller(struct bridge *bridge, struct caller *caller, const struct call_error *error);

/* Answer and count a request for which there is no call. `call` is in no table, and has only its first caller and its request. */
void finish_refuse(struct bridge *bridge, const struct call *call, const struct call_error *error);

#endif
