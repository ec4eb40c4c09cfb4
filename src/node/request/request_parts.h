/* SPDX-License-Identifier: Apache-2.0 */
/* request_parts.h - what the parts of a request share: its ends, its commands, its memory. Private to request*.c and describe.c. */
#ifndef NODE_REQUEST_PARTS_H
#define NODE_REQUEST_PARTS_H

#include "node/request/reply.h"
#include "node/request/request.h"

/* request_end.c: end it, without an answer or with an error. */
void request_end(struct node *node, struct request *request);
void request_fail(struct node *node, struct request *request, const struct reply_failure *failure);
void request_fail_with(struct node *node, struct request *request, struct span details);

/* request_command.c: run it now, here or elsewhere, or hold it. It may be done at once, or end the request. */
void request_start_command(struct node *node, struct command *command);

/*
 * The node that runs it failed, or may have. true: it was given to another one, as if it had been from the beginning.
 * false: it runs there as before, or does not run anywhere any more.
 */
MUST_CHECK bool request_repeat_command(struct node *node, struct command *command);

/*
 * Its node did not run it. true: it was started elsewhere, as by request_start_command(). With `may_ask_bridges`, that needs no
 * other offer.
 */
MUST_CHECK bool request_reroute_command(
    struct node *node, struct command *command, bool may_ask_bridges);

/* Its result, which lives until the next step. */
void request_finish_command(struct node *node, struct command *command, struct span result);

/* "ValueError: bad input" */
struct span request_describe_error(struct node *node, struct span type, struct span text);

/* What a client is told of a built-in command that failed. */
struct reply_failure request_explain(struct node *node, const struct command_result *result);

/*
 * request_memory.c. A request that has not started, in node->requests. The commands that a later one replaces are left
 * out. NULL: no memory.
 */
MUST_CHECK struct request *request_create(struct node *node, struct conn_id conn,
    const struct rpc_request *asked, const struct plan *plan);

/* Copy the results that die with the step. false: no memory. */
MUST_CHECK bool request_keep_results(struct node *node, struct request *request);

/* Copy what asked.args and asked.kwargs are, if they die with the step. false: no memory. */
MUST_CHECK bool request_keep_arguments(struct node *node, struct command *command);

/* Remember which node runs it. false: no memory. */
MUST_CHECK bool request_set_node(struct node *node, struct command *command, struct span node_id);

enum provider_event {
    PROVIDER_CALLED = 0,
    PROVIDER_SUCCEEDED,
    PROVIDER_RAISED, /* an error of `error_type` */
    PROVIDER_FAILED, /* it was lost */
    PROVIDER_TIMED_OUT,
};

/* Move the circuit breaker of the command's function at this node. */
void request_note_provider(struct node *node, struct command *command, struct span node_id,
    enum provider_event event, struct span error_type);

#endif
