/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reply.h - what a client is told: results around raw JSON, or an error (cluster-protocol.md 5).
 *
 * Results are never copied here: a message is composed around them, as parts.
 */
#ifndef NODE_REPLY_H
#define NODE_REPLY_H

#include "node/node_state.h"

struct reply_failure {
    enum dialect_error error;
    struct span message;
    struct span details; /* text, or empty for null */
};

/* "RPC execution failed", with details for whoever reads them. */
static inline struct reply_failure
reply_failed(struct span details)
{
    return (struct reply_failure){ DIALECT_ERROR_FAILED, SPAN("RPC execution failed"), details };
}

/* One member of `r`. */
struct reply_item {
    struct span name;
    struct span result; /* JSON; lives until the next step */
};

/* What stands behind `r`. */
struct reply_extras {
    struct span intermediate_results; /* JSON array, or empty for [] */
    struct span execution_summary;    /* JSON object, or empty for null */
};

struct request;

/* Those that the request asked for. false: too large, or no memory. */
MUST_CHECK bool reply_make_extras(
    struct node *node, const struct request *request, struct reply_extras *extras);

void reply_error(struct node *node, struct conn_id conn, const struct answer_to *to,
    const struct reply_failure *failure);

/* false: the whole is above what a client takes, or memory ran out; nothing was sent. */
MUST_CHECK bool reply_results(struct node *node, struct conn_id conn, const struct answer_to *to,
    const struct reply_item *items, uint32_t item_count, const struct reply_extras *extras);

#endif
