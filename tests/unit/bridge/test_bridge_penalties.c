/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_penalties.c - penalties belong to a bridge of the partner, not to the session that it uses. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const struct damping_config damping = {
    .half_life_ns = 60 * SEC_NS,
    .max_suppress_ns = 300 * SEC_NS,
    .suppress = 3000,
    .reuse = 1000,
};

static const struct probe_config probe_of_f = {
    .function = T("f"),
    .args = T("[]"),
    .every_ns = SEC_NS,
    .timeout_ns = SEC_NS,
    .fail_after = 2,
    .ok_after = 3,
};

static const struct rib_route route_of_f = { .route_id = 1, .name = "f" };

static const struct successor {
    const char *name;
    uint32_t max_bridges;
    const char *bridge;
    bool is_penalized;
} successors[] = {
    { "another bridge", 2, "eu-2", false },
    { "the same bridge", 2, "eu-1", true },
    { "another bridge on a link with one session", 1, "eu-2", true },
};

/* With an address, the link dials. */
static void
start(uint32_t max_bridges, const char *address)
{
    const struct rig_link links[] = { { "eu", address, rig_policy(&rig, all, 1, all, 1) } };
    rig.max_bridges = max_bridges;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
}

static struct bridge_link_stats
session_stats(uint32_t number)
{
    return bridge_session_stats(rig.bridges[US].bridge, session_id(0, number));
}

static uint32_t
join_with_f(const char *name)
{
    uint32_t conn = rig_far_join(&rig, US, "eu", name);
    rig_far_announce(&rig, conn, 2, "eu", route_of_f);
    return conn;
}

static void
disconnect(uint32_t conn)
{
    rig_disconnect(&rig, conn, SPAN("reset"));
    rig_run(&rig);
}

static void
flap_until_damped(const char *name)
{
    for (uint32_t i = 0; i < 3; i++) {
        disconnect(join_with_f(name));
    }
}

TEST_LOOP(flaps_count_only_against_their_bridge, 0, COUNT_OF(successors))
{
    const struct successor *row = &successors[_i];
    rig.link_damping = damping;
    start(row->max_bridges, NULL);
    flap_until_damped("eu-1");
    ck_assert(session_stats(0).damped);
    (void)join_with_f(row->bridge);
    ck_assert(span_is(session_stats(0).far_bridge, row->bridge));
    ck_assert_msg(session_stats(0).damped == row->is_penalized, "%s", row->name);
    ck_assert_uint_eq(session_stats(0).penalty, row->is_penalized ? 3 * DAMPING_FLAP : 0);
}

TEST(a_suspended_session_that_is_replaced_is_no_flap_of_the_new_bridge)
{
    rig.link_damping = damping;
    rig.resume_window_ns = 10 * SEC_NS;
    start(2, NULL);
    uint32_t first = join_with_f("eu-1");
    (void)join_with_f("eu-2");
    disconnect(first);
    (void)join_with_f("eu-3");
    ck_assert(span_is(session_stats(0).far_bridge, "eu-3"));
    ck_assert_uint_eq(session_stats(0).penalty, 0);
}

TEST_LOOP(withdrawals_count_only_against_their_bridge, 0, COUNT_OF(successors))
{
    const struct successor *row = &successors[_i];
    rig.function_damping = damping;
    start(row->max_bridges, NULL);
    uint32_t conn = join_with_f("eu-1");
    for (uint64_t sequence = 3; sequence < 9; sequence += 2) {
        rig_far_withdraw(&rig, conn, sequence, route_of_f.route_id);
        rig_far_announce(&rig, conn, sequence + 1, "eu", route_of_f);
    }
    ck_assert_uint_eq(session_stats(0).import_damped, 1);
    disconnect(conn);
    (void)join_with_f(row->bridge);
    ck_assert_msg(session_stats(0).import_damped == row->is_penalized, "%s", row->name);
    ck_assert_uint_eq(session_stats(0).import_accepted, !row->is_penalized);
}

TEST_LOOP(failed_probes_count_only_against_their_bridge, 0, COUNT_OF(successors))
{
    const struct successor *row = &successors[_i];
    rig.probes = &probe_of_f;
    rig.probe_count = 1;
    start(row->max_bridges, NULL);
    disconnect(join_with_f("eu-1"));
    rig_pass(&rig, 3 * SEC_NS);
    ck_assert(session_stats(0).doubted);
    uint64_t failures = session_stats(0).probes->results[PROBE_LINK_DOWN];
    (void)join_with_f(row->bridge);
    ck_assert_msg(session_stats(0).doubted == row->is_penalized, "%s", row->name);
    ck_assert_uint_eq(session_stats(0).probes->results[PROBE_LINK_DOWN], failures);
}

/* A dial of this session reaches the bridge. */
static uint32_t
answer_dial(uint32_t number, const char *name)
{
    const struct session *session = rig.bridges[US].bridge->links[0].sessions[number];
    uint32_t conn = rig_connect(&rig, PORT_LINK, US, RIG_SCRIPT);
    const struct event opened = {
        .kind = EVENT_OPENED,
        .port = PORT_LINK,
        .conn = rig_conn_id(conn, 0),
        .ticket = session->protocol.dial_ticket,
        .identity = { .federation = SPAN("eu"), .bridge = span_from_text(name) },
    };
    ck_assert_uint_ne(opened.ticket, 0);
    rig_step(&rig, US, &opened);
    rig_far_hello(&rig, conn, "eu", name);
    return conn;
}

/* Tick until the session dials. The rig's refusal of the dial stays queued. */
static void
await_dial(uint32_t number)
{
    const struct session *session = rig.bridges[US].bridge->links[0].sessions[number];
    while (session->protocol.dial_ticket == 0) {
        rig.now.mono = instant_after(rig.now.mono, 100 * MS_NS);
        rig_step(&rig, US, &(struct event){ .kind = EVENT_TICK });
    }
}

TEST(a_bridge_keeps_its_penalty_in_another_session)
{
    rig.link_damping = damping;
    start(2, "nowhere");
    uint32_t stable = join_with_f("eu-1");
    flap_until_damped("eu-2");
    disconnect(stable);
    ck_assert(!session_stats(0).damped && session_stats(1).damped);
    await_dial(0);
    (void)answer_dial(0, "eu-2");
    ck_assert(span_is(session_stats(0).far_bridge, "eu-2"));
    ck_assert(session_stats(0).damped);
    (void)join_with_f("eu-1");
    ck_assert(span_is(session_stats(1).far_bridge, "eu-1"));
    ck_assert(!session_stats(1).damped);
    ck_assert_uint_gt(session_stats(1).penalty, 0);
}

TEST(a_session_that_holds_the_penalty_of_an_absent_bridge_says_so)
{
    rig.link_damping = damping;
    start(2, "nowhere");
    uint32_t stable = join_with_f("eu-1");
    flap_until_damped("eu-2");
    ck_assert(session_stats(1).damped && !session_stats(1).is_damped_for_other);
    disconnect(stable);
    await_dial(1);
    (void)answer_dial(1, "eu-1");
    ck_assert(span_is(session_stats(0).last_far_bridge, "eu-1"));
    ck_assert(session_stats(0).is_damped_for_other);
}
