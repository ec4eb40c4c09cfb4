/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_routes.h - one bridge with two routes to eu and two partners that call in transit. Include it once, in the file with
 * main().
 */
#ifndef TESTS_SUPPORT_BRIDGE_ROUTES_H
#define TESTS_SUPPORT_BRIDGE_ROUTES_H

#include "tests/support/bridge_calls.h"

/* The links of us-1: two bridges of eu, and the callers in transit. */
enum { EU_1, EU_2, AP, AF, LINK_COUNT };
static const char *const federations[] = { "eu", "eu", "ap", "af" };
static const char *const bridges[] = { "eu-1", "eu-2", "ap-1", "af-1" };
static uint32_t far[LINK_COUNT];

static const struct policy_rule_source through[] = {
    { .id = T("through"), .transit = true, .action = POLICY_ACCEPT },
};
static const struct policy_rule_source preferring[] = {
    { .id = T("all"), .has_preference = true, .preference = 200, .action = POLICY_ACCEPT },
};

static const struct rib_route plain = { .route_id = 1, .name = "f" };
static const struct rib_route idempotent = { .route_id = 1,
    .name = "f",
    .tags = LIST(T("idempotent")) };
/* eu is a hub for it. */
static const struct rib_route behind = { .route_id = 1,
    .name = "f",
    .origin = T("sa"),
    .path = LIST(T("sa"), T("eu")) };

/* `first`: the import rule of the link to eu-1. */
static inline void
open_links(const struct policy_rule_source *exports, const struct policy_rule_source *first)
{
    struct rig_link links[LINK_COUNT];
    for (uint32_t i = 0; i < LINK_COUNT; i++) {
        links[i] = (struct rig_link){ federations[i], NULL,
            rig_policy(&rig, exports, 1, i == EU_1 ? first : all, 1) };
    }
    rig.resume_window_ns = WINDOW_NS;
    rig.stale_time_ns = STALE_NS;
    rig.far_bridges = bridges;
    rig_add_bridge(&rig, "us", links, LINK_COUNT);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    for (uint32_t i = 0; i < LINK_COUNT; i++) {
        far[i] = rig_far_join(&rig, US, federations[i], bridges[i]);
    }
}

static inline void
announce(uint32_t link, uint64_t sequence, struct rib_route route)
{
    rig_far_announce(&rig, far[link], sequence, federations[link], route);
}

/* Both bridges of eu have the route, and eu-1 is preferred. */
static inline void
open_pair(struct rib_route route)
{
    open_links(through, preferring);
    announce(EU_1, 2, route);
    announce(EU_2, 2, route);
}

/* The last of them is in `frame`. */
static inline uint32_t
heard(uint32_t link, enum link_frame_type type)
{
    return rig_far_heard(&rig, far[link], type, &frame);
}

static inline void
cut(uint32_t link)
{
    rig_disconnect(&rig, far[link], SPAN("reset"));
    rig_run(&rig);
}

static inline void
call_in_transit(uint32_t link, struct link_call call)
{
    call.route_id = route_of("f");
    call.timeout_ms = 20000;
    call.hops_left = 4;
    call.path = (struct text_list){ &rig.bridges[US].config.links[link].session.federation, 1 };
    call.args = call.args.size > 0 ? call.args : SPAN("[1]");
    call.kwargs = SPAN("{}");
    rig_far_send(&rig, far[link], &(struct link_frame){ .type = LINK_FRAME_CALL, .call = call });
}

static inline void
refuse_unexecuted(uint32_t link, enum call_code code)
{
    const struct link_reply reply = { .call_id = far_called(far[link])->call_id,
        .status = LINK_REPLY_ERROR,
        .code = (uint16_t)code,
        .not_run = true,
        .body = SPAN("no") };
    rig_far_send(&rig, far[link], &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = reply });
}

#endif
