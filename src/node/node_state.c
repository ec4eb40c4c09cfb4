/* SPDX-License-Identifier: Apache-2.0 */
/* node_state.c - texts and scratch memory of one step, for all parts of the node. */
#include "node/node_state.h"

struct span
node_composed(struct node *node)
{
    return node->out.overflowed ? SPAN_NONE : arena_copy(&node->arena, buf_span(&node->out));
}

struct message_scratch
node_scratch(struct node *node)
{
    return (struct message_scratch){ .tape = &node->tape, .arena = &node->arena };
}
