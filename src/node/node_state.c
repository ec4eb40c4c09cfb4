/* SPDX-License-Identifier: Apache-2.0 */
/* node_state.c - texts and scratch memory of one step, for all parts of the node. */
#include "node/node_state.h"

struct span
node_join(struct node *node, const struct span *parts, size_t part_count)
{
    size_t size = 0;
    for (size_t i = 0; i < part_count; i++) {
        size += parts[i].size;
    }
    uint8_t *text = arena_take(&node->arena, size);
    if (text == NULL) {
        return SPAN_NONE;
    }
    size_t at = 0;
    for (size_t i = 0; i < part_count; i++) {
        if (parts[i].size > 0) {
            memcpy(&text[at], parts[i].data, parts[i].size);
        }
        at += parts[i].size;
    }
    return span_from(text, size);
}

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
