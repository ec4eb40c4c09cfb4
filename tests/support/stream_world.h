/* SPDX-License-Identifier: Apache-2.0 */
/* stream_world.h - topic_world.h with a partner whose checkpoints the test writes. */
#ifndef TESTS_SUPPORT_STREAM_WORLD_H
#define TESTS_SUPPORT_STREAM_WORLD_H

#include "tests/support/topic_world.h"

#define SIBLING     "ws://us-0:1"
#define RULE(topic) "{rules: [{id: all, match: {topic: '" topic "'}, action: accept}]}"
#define EXPORTS     "topics: {export: " RULE("a.*") "}\n"
#define IMPORTS     "topics: {import: " RULE("a.*") "}\n"

static struct link_checkpoint told; /* the last of the partner */
static struct link_position told_position;
static uint32_t answered; /* messages of the node's inbox */

static inline void
open_streams(const char *policy)
{
    told = (struct link_checkpoint){ .positions = &told_position };
    answered = 0;
    open_world(policy);
    pass(2 * SEC_NS);
}

/* Of barriers and of fences. */
static inline void
answer_echoes(void)
{
    for (; answered < rig.conns[node->conn].inbox_count; answered++) {
        struct decoded decoded;
        ck_assert_int_eq(wire_scan(&rig.wire, rig.conns[node->conn].inbox[answered]), MESSAGE_OK);
        ck_assert_int_eq(wire_decode(&rig.wire, rig.now.wall, &decoded), MESSAGE_OK);
        if (rig.wire.envelope.kind == ENVELOPE_FABRIC && decoded.fabric.kind == FABRIC_REQUEST &&
            span_is(decoded.fabric.request.command, "echos")) {
            rig_peer_answer(&rig, node, &decoded.fabric.request, true, SPAN("[]"));
        }
    }
}

static inline void
tell_checkpoint(void)
{
    told.revision++;
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = told });
}

static inline void
confirm(struct link_position position, enum link_term_state state)
{
    told_position = position;
    told.position_count = 1;
    told.state = state;
    tell_checkpoint();
}

static inline struct rig_peer *
join_bridge(void)
{
    static const struct span bridge = T(MEMBER_CAPABILITY_BRIDGE);
    struct rig_peer *sibling = rig_peer_join(&rig, US, SIBLING);
    pass(SEC_NS);
    const struct node_descriptor descriptor = {
        .key = { .cluster_id = SPAN("us"), .node_id = sibling->url },
        .scope = SPAN("zone"),
        .capabilities = { &bridge, 1 },
        .advertised_at = rig.now.wall,
        .ttl_ns = 3600 * SEC_NS,
    };
    rig_peer_gossip(&rig, sibling, &(struct delta){ .nodes = &descriptor, .node_count = 1 });
    return sibling;
}

#endif
