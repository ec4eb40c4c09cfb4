/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_congestion.h - a congested node, on whose connection one link has used up its share. */
#ifndef TESTS_SUPPORT_BRIDGE_CONGESTION_H
#define TESTS_SUPPORT_BRIDGE_CONGESTION_H

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"

/* The calls that fill the share are answered, and their replies and counts are forgotten. Returns the number of calls. */
static inline uint32_t
congest_node_for(uint32_t far)
{
    struct link_frame call = {
        .type = LINK_FRAME_CALL,
        .call = { .call_id = 100,
            .route_id = route_of("ours"),
            .timeout_ms = 5000,
            .hops_left = 4,
            .path = plain_call.path,
            .kwargs = SPAN("{}") },
    };
    congest(node->conn, EVENT_CONGESTED);
    for (size_t size = (size_t)512 * 1024; size >= 2; call.call.call_id++) {
        uint32_t before = node->call_count;
        call.call.args = long_json('[', ']', size);
        rig_far_send(&rig, far, &call);
        const struct fabric_request *sent = rig_peer_called(&rig, node);
        if (node->call_count > before) {
            rig_peer_answer(&rig, node, sent, true, SPAN("1"));
        } else {
            size /= 4;
        }
    }
    rig.conns[far].inbox_count = 0;
    rig.bridges[US].bridge->links[0].sessions[0]->counters.from_link =
        (struct bridge_call_stats){ .in_flight = 0 };
    return (uint32_t)call.call.call_id - 100;
}

#endif
