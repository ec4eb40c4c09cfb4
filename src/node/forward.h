/* SPDX-License-Identifier: Apache-2.0 */
/*
 * forward.h - sending another node's call on to the node that serves it (cluster-protocol.md 6.1).
 *
 * The call keeps its request id where its answer may bypass this node (calls.h), and else gets one of ours. It keeps its source
 * cluster: a strict node or a bridge refuses a foreign call, whoever forwards it.
 */
#ifndef NODE_FORWARD_H
#define NODE_FORWARD_H

#include "base/span.h"
#include "core/member/member.h"

enum forward_result {
    FORWARD_SENT = 0,
    FORWARD_NO_ROUTE,     /* no other node serves the function */
    FORWARD_NO_PATH,      /* no neighbour leads to the node */
    FORWARD_LOOP,         /* the next node has had the call */
    FORWARD_CLUSTER_LOOP, /* the call would enter a cluster again */
    FORWARD_NO_HOPS,      /* its hop budget is used up */
    FORWARD_NO_BUDGET,    /* its hop budget is 0, and the node is in another cluster */
    FORWARD_CONGESTED,    /* the next node does not read */
    FORWARD_TOO_LARGE,    /* for the connection to the next node */
    FORWARD_OVERLOADED,   /* too many calls are open here */
};

#define FORWARD_RESULT_COUNT (FORWARD_OVERLOADED + 1)

const char *forward_result_name(enum forward_result result);

struct node;

/* true: sent under `ticket`. false: *error is the caller's error object, in the step's arena; empty without memory. */
MUST_CHECK bool forward_call(
    struct node *node, const struct member_incoming *incoming, uint64_t ticket, struct span *error);

#endif
