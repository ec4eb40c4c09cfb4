/* SPDX-License-Identifier: Apache-2.0 */
/* cache_world.h - one bridge with `cache` beside a scripted partner, as the caller's bridge or as the owner's. */
#ifndef TESTS_SUPPORT_CACHE_WORLD_H
#define TESTS_SUPPORT_CACHE_WORLD_H

#include "bridge/cache/cache_view.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"

#define TERMS                                                                                      \
    {                                                                                              \
        10000, 600000, true, 0                                                                     \
    }

static const struct policy_rule_source caching[] = {
    { .id = T("all"), .cache = { .terms = TERMS, .size = 1 << 20 }, .action = POLICY_ACCEPT },
};

static uint32_t far;

static inline uint64_t
next_sequence(void)
{
    return link_stats().session->sequence_received + 1;
}

static inline void
announce(struct rib_route route)
{
    rig_far_announce(&rig, far, next_sequence(), "eu", route);
}

/* The partner consents for g and h, but not for f. */
static inline void
open_caching(const struct policy_rule_source *imports)
{
    rig.stale_time_ns = STALE_NS;
    far = open_with_policy(rig_policy(&rig, all, 1, imports, 1));
    announce((struct rib_route){ .route_id = 2, .name = "g", .cache = TERMS });
    announce((struct rib_route){ .route_id = 3, .name = "h", .cache = TERMS });
}

static inline uint32_t
calls_heard(void)
{
    return rig_far_heard(&rig, far, LINK_FRAME_CALL, &frame);
}

static inline void
reply(const char *body)
{
    far_replies(far, far_called(far)->call_id, LINK_REPLY_OK, 0, span_from_text(body));
}

static inline void
fetch(const char *function, const char *args, const char *body)
{
    uint32_t before = calls_heard();
    const struct span id = rig_peer_call(&rig, node, function, args);
    ck_assert_uint_eq(calls_heard(), before + 1);
    reply(body);
    expect_result(id, body);
}

static inline void
expect_stored(const char *function, const char *args, const char *body)
{
    uint32_t before = calls_heard();
    expect_result(rig_peer_call(&rig, node, function, args), body);
    ck_assert_uint_eq(calls_heard(), before);
}

/* The node stays a member meanwhile. */
static inline void
pass(uint64_t seconds)
{
    for (uint64_t i = 0; i < seconds; i++) {
        rig_pass(&rig, SEC_NS);
        rig_peer_status(&rig, node);
        rig_peer_read(&rig, node);
        rig.conns[node->conn].inbox_count = node->read = 0;
    }
}

/* The far bridge keeps its session meanwhile. */
static inline void
pass_linked(uint64_t seconds)
{
    for (uint64_t i = 0; i < seconds; i++) {
        pass(1);
        rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_PING });
    }
}

static inline struct span
call_within(const struct rig_peer *peer, uint32_t timeout_ms)
{
    char text[40]; /* an id of our nodes' form, whose calls end with their connection */
    snprintf(text, sizeof(text), "%016x-%016lx", 0u, (unsigned long)++rig.numbers);
    const struct span id = rig_keep(&rig, span_from_text(text));
    const struct fabric_request request = {
        .headers = { .correlation_id = id,
            .source_cluster = SPAN("us"),
            .target_cluster = SPAN("us"),
            .routing_path = { &peer->url, 1 },
            .timeout_ms = timeout_ms },
        .request_id = id,
        .command = SPAN("g"),
        .args = SPAN("[1]"),
        .kwargs = SPAN("{}"),
        .target_node = rig.bridges[US].config.member.url,
        .reply_to = peer->url,
    };
    buf_reset(&rig.wire.out);
    wire_join_request(&rig.wire.out, &rig.wire.mem, &request, rig.now.wall);
    rig_peer_say(&rig, peer);
    return id;
}

static inline uint64_t
counted(enum cache_use use)
{
    return link_stats().counters.cache.by_use[use];
}

static inline bool
succeeds_at_once(const char *args)
{
    const struct span id = rig_peer_call(&rig, node, "g", args);
    return rig_peer_answered(&rig, node, id) != NULL && rig_peer_answered(&rig, node, id)->success;
}

static const struct policy_rule_source purging[] = { { .id = T("all"),
    .cache = { .terms = TERMS, .purge_on = LIST(T("changed")) },
    .action = POLICY_ACCEPT } };

/* We export e with consent to eu. */
static inline void
open_owner(const struct policy_rule_source *exports)
{
    const struct rig_link link = { "eu", NULL, rig_policy(&rig, exports, 1, all, 1) };
    rig.links_wait = true;
    rig_add_bridge(&rig, "us", &link, 1);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "e" });
    far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_greet(&rig, far, "eu", "eu-1", (struct link_hello){});
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 });
    pass_linked(1);
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_ANNOUNCE, &frame), 1);
}

static inline void
reload(const struct policy_rule_source *exports, const struct policy_rule_source *imports)
{
    struct policy *policy = rig_policy(&rig, exports, 1, imports, 1);
    struct policy *const policies[] = { policy, policy };
    const struct reload_request request = { .policies = policies, .apply = true };
    ck_assert(bridge_reload_begin(rig.bridges[US].bridge, &request));
    rig_run(&rig);
}

#endif
