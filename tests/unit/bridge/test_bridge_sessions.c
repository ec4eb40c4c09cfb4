/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_sessions.c - a link with max_bridges has one session for each of the partner's bridges. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* Two places, each with a dial under way. */
static void
start_dialing(void)
{
    struct policy *policy = rig_policy(&rig, all, 1, all, 1);
    const struct rig_link links[] = { { "eu", "eu", policy } };
    rig.max_bridges = 2;
    rig.resume_window_ns = 10 * SEC_NS;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_step(&rig, US, &(struct event){ .kind = EVENT_START });
    /* The first dial hangs, so the link makes a second session. */
    rig.now.mono = instant_after(rig.now.mono, SEC_NS);
    rig_step(&rig, US, &(struct event){ .kind = EVENT_TICK });
}

/* A connection to eu-1 opens, ahead of the queued events. A ticket says that we dialed it. */
static uint32_t
open_connection(uint64_t ticket)
{
    uint32_t conn = rig_connect(&rig, PORT_LINK, US, RIG_SCRIPT);
    const struct event event = {
        .kind = ticket != 0 ? EVENT_OPENED : EVENT_ACCEPTED,
        .port = PORT_LINK,
        .conn = rig_conn_id(conn, 0),
        .ticket = ticket,
        .identity = { .federation = SPAN("eu"), .bridge = SPAN("eu-1") },
    };
    rig_step(&rig, US, &event);
    return conn;
}

static const struct link_session *
place(uint32_t index)
{
    return &rig.bridges[US].bridge->links[0].sessions[index]->protocol;
}

TEST(crossing_dials_leave_a_bridge_in_one_place)
{
    start_dialing();
    uint32_t accepted = open_connection(0);
    uint32_t dialed = open_connection(place(1)->dial_ticket);
    rig_run(&rig);
    ck_assert(!rig.conns[accepted].closing);
    ck_assert(rig.conns[dialed].closing);
    ck_assert_uint_eq(rig_far_heard(&rig, dialed, LINK_FRAME_HELLO, &frame), 0);
    ck_assert_int_eq(place(1)->state, LINK_DOWN);
    ck_assert_uint_eq(place(1)->stats.dials_refused, 0);
    ck_assert_uint_ne(place(1)->retry_at.ns, INSTANT_NEVER.ns);
}

/* eu-1 had the first place, and has the second one now. Returns its connection. */
static uint32_t
change_place(void)
{
    start_dialing();
    uint32_t former = open_connection(0);
    const struct event closed = {
        .kind = EVENT_CLOSED, .port = PORT_LINK, .conn = rig_conn_id(former, 0)
    };
    rig_step(&rig, US, &closed);
    uint32_t conn = open_connection(place(1)->dial_ticket);
    ck_assert_int_eq(place(1)->state, LINK_GREETING);
    return conn;
}

/* While it is connected, and after a restart that it has announced. */
TEST_LOOP(a_bridge_that_dials_in_gets_its_present_place_and_not_a_former_one, 0, 2)
{
    uint32_t conn = change_place();
    if (_i == 1) {
        const struct link_frame drain = { .type = LINK_FRAME_DRAIN, .restart_ns = 10 * SEC_NS };
        rig_far_hello(&rig, conn, "eu", "eu-1");
        rig_far_send(&rig, conn, &drain);
        rig_disconnect(&rig, conn, SPAN("restart"));
        rig_run(&rig);
    }
    uint32_t accepted = open_connection(0);
    ck_assert_int_eq(place(0)->state, LINK_DOWN);
    ck_assert(conn_equal(place(1)->conn, rig_conn_id(accepted, 0)));
}

/* A link that waits for three bridges. Our cluster has the function `ours`. */
static struct bridge *
start_accepting(void)
{
    const struct rig_link links[] = { { "eu", NULL, rig_policy(&rig, all, 1, all, 1) } };
    rig.max_bridges = 3;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "ours" });
    return rig.bridges[US].bridge;
}

static uint32_t
join_with_f(const char *name)
{
    uint32_t conn = rig_far_join(&rig, US, "eu", name);
    rig_far_announce(&rig, conn, 2, "eu", (struct rib_route){ .route_id = 1, .name = "f" });
    return conn;
}

TEST(a_session_is_made_when_its_bridge_connects)
{
    const struct bridge *bridge = start_accepting();
    (void)join_with_f("eu-1");
    ck_assert(!bridge_has_session(bridge, session_id(0, 1)));
    uint32_t second = join_with_f("eu-2");
    ck_assert(span_is(bridge_session_stats(bridge, session_id(0, 1)).name, "eu~2"));
    ck_assert(!bridge_has_session(bridge, session_id(0, 2)));
    ck_assert_uint_eq(rig_far_heard(&rig, second, LINK_FRAME_ANNOUNCE, &frame), 1);
}

/* The partner's open calls outlast its grace. In row 0 it returns, and in row 1 it does not. */
TEST_LOOP(the_grace_of_a_restart_begins_when_the_connection_closes, 0, 2)
{
    uint32_t far = open_lasting();
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_DRAIN, .restart_ns = SEC_NS });
    struct span early = rig_peer_call(&rig, node, "f", "[1]");
    rig_pass(&rig, 2 * SEC_NS);
    struct span late = rig_peer_call(&rig, node, "f", "[2]");
    rig_disconnect(&rig, far, SPAN("restart"));
    rig_pass(&rig, SEC_NS / 2);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, early));
    ck_assert_ptr_null(rig_peer_answered(&rig, node, late));
    if (_i == 0) {
        far = rig_far_connect(&rig, US, "eu", "eu-1");
        rig_far_hello(&rig, far, "eu", "eu-1");
        rig_far_announce(&rig, far, 1, "eu", (struct rib_route){ .route_id = 1, .name = "f" });
        rig_pass(&rig, SEC_NS / 4);
        ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_CALL, &frame), 2);
    } else {
        rig_pass(&rig, SEC_NS);
        expect_near_error("early", early, CALL_LINK_DOWN, "us-1", "near");
        expect_near_error("late", late, CALL_LINK_DOWN, "us-1", "near");
    }
}

TEST(a_link_counts_each_stale_function_once)
{
    const struct bridge *bridge = start_accepting();
    rig.bridges[US].bridge->config.live.stale_time_ns = STALE_NS;
    uint32_t first = join_with_f("eu-1");
    uint32_t second = join_with_f("eu-2");
    rig_far_announce(&rig, second, 3, "eu", (struct rib_route){ .route_id = 2, .name = "g" });
    rig_disconnect(&rig, first, SPAN("reset"));
    rig_disconnect(&rig, second, SPAN("reset"));
    rig_run(&rig);
    ck_assert_uint_eq(bridge_link_stats(bridge, 0).stale, 2);
}

TEST(a_link_counts_each_function_once)
{
    const struct bridge *bridge = start_accepting();
    (void)join_with_f("eu-1");
    (void)join_with_f("eu-2");
    const struct bridge_link_stats link = bridge_link_stats(bridge, 0);
    ck_assert_uint_eq(link.bridges_up, 2);
    ck_assert_uint_eq(link.exported, 1);
    ck_assert_uint_eq(link.import_accepted, 1);
    ck_assert_uint_eq(link.counters.announced, 2);
    ck_assert_uint_eq(rib_rule_use(bridge_rib(bridge), 0, POLICY_EXPORT, 0).hits, 1);
    ck_assert_uint_eq(rib_rule_use(bridge_rib(bridge), 0, POLICY_IMPORT, 0).hits, 1);
}

TEST(a_link_is_up_while_any_session_is)
{
    const struct bridge *bridge = start_accepting();
    uint32_t first = join_with_f("eu-1");
    (void)join_with_f("eu-2");
    rig_disconnect(&rig, first, SPAN("reset"));
    rig_pass(&rig, SEC_NS);
    const struct bridge_link_stats link = bridge_link_stats(bridge, 0);
    ck_assert_int_eq(link.state, LINK_UP);
    ck_assert(span_is(link.name, "eu") && span_is(link.far_bridge, "eu-2"));
    ck_assert_uint_gt(link_health_up_ns(link.availability, rig.now.mono),
        link_health_up_ns(bridge_session_stats(bridge, 0).availability, rig.now.mono));
    ck_assert(bridge_ready(bridge));
}

TEST(each_session_sends_changes_and_withdrawals)
{
    struct bridge *bridge = start_accepting();
    const uint32_t conns[] = { join_with_f("eu-1"), join_with_f("eu-2"), join_with_f("eu-3") };
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "later" });
    struct policy *const closed[] = { NULL };
    ck_assert(bridge_reload_begin(
        bridge, &(struct reload_request){ .policies = closed, .apply = true, .force = true }));
    rig_pass(&rig, SEC_NS);
    for (uint32_t i = 0; i < COUNT_OF(conns); i++) {
        ck_assert_uint_eq(rig_far_heard(&rig, conns[i], LINK_FRAME_ANNOUNCE, &frame), 2);
        ck_assert_uint_eq(bridge_session_stats(bridge, session_id(0, i)).counters.withdrawn, 2);
        ck_assert_uint_eq(rib_announced_table(bridge_rib(bridge), session_id(0, i)).routes, 0);
    }
}

TEST(a_disabled_link_refuses_a_bridge_that_it_has_not_seen)
{
    struct bridge *bridge = start_accepting();
    (void)join_with_f("eu-1");
    ck_assert_int_eq(bridge_link_command(bridge, 0, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    /* A command by a session's name makes that session. */
    ck_assert_int_eq(
        bridge_session_command(bridge, session_id(0, 1), LINK_VERB_FORGET), LINK_VERB_TAKEN);
    rig_pass(&rig, SEC_NS);
    ck_assert(bridge_session_stats(bridge, session_id(0, 1)).disabled);
    uint32_t conn = rig_far_connect(&rig, US, "eu", "eu-2");
    ck_assert_uint_eq(rig_far_heard(&rig, conn, LINK_FRAME_HELLO, &frame), 0);
    ck_assert_uint_eq(rig_far_heard(&rig, conn, LINK_FRAME_ERROR, &frame), 1);
}

TEST(a_function_that_gets_room_is_admitted_in_every_session)
{
    const struct policy_source source = { .name = SPAN("limited"),
        .rules = { all, all },
        .rule_count = { 1, 1 },
        .import_limits.table[POLICY_LIMIT_FUNCTIONS] = { .max = 1, .action = POLICY_LIMIT_BLOCK } };
    rig.policies[rig.policy_count] = rib_rig_policy_with(&rig.wire.mem, &source);
    const struct rig_link links[] = { { "eu", NULL, rig.policies[rig.policy_count++] } };
    const struct rib_route routes[] = { { .route_id = 2, .name = "c" },
        { .route_id = 3, .name = "d" } };
    uint32_t conns[2];
    rig.max_bridges = 2;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    for (uint32_t i = 0; i < 2; i++) {
        conns[i] = join_with_f(i == 0 ? "eu-1" : "eu-2");
        rig_far_announce(&rig, conns[i], 3, "eu", routes[i]);
        rig_far_announce(&rig, conns[i], 4, "eu", routes[1 - i]);
    }
    rig_far_withdraw(&rig, conns[1], 5, 1);
    rig_far_withdraw(&rig, conns[0], 5, 1);
    rig_pass(&rig, SEC_NS);
    for (uint32_t i = 0; i < 2; i++) {
        ck_assert_uint_eq(
            bridge_session_stats(rig.bridges[US].bridge, session_id(0, i)).import_accepted, 1);
    }
}

TEST(paused_dials_make_no_further_session)
{
    const struct rig_link links[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    rig.max_bridges = 4;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    bridge_note_dials_paused(rig.bridges[US].bridge, true);
    rig_step(&rig, US, &(struct event){ .kind = EVENT_START });
    for (uint32_t second = 0; second < 3; second++) {
        rig.now.mono = instant_after(rig.now.mono, SEC_NS);
        rig_step(&rig, US, &(struct event){ .kind = EVENT_TICK });
    }
    ck_assert(!bridge_has_session(rig.bridges[US].bridge, session_id(0, 1)));
}

static bool
blocks_all(const void *owner, struct span federation)
{
    (void)owner;
    (void)federation;
    return true;
}

TEST(a_blocked_link_makes_no_session_for_a_bridge_that_it_has_not_seen)
{
    struct bridge *bridge = start_accepting();
    (void)join_with_f("eu-1");
    bridge_use_block_list(bridge, (struct block_list){ .has = blocks_all });
    bridge_note_blocks(bridge);
    rig_pass(&rig, SEC_NS);
    uint32_t conn = rig_far_connect(&rig, US, "eu", "eu-2");
    ck_assert_uint_eq(rig_far_heard(&rig, conn, LINK_FRAME_HELLO, &frame), 0);
    ck_assert_uint_eq(rig_far_heard(&rig, conn, LINK_FRAME_ERROR, &frame), 1);
}

TEST(a_disabled_session_keeps_only_its_own_bridge_out)
{
    struct bridge *bridge = start_accepting();
    (void)join_with_f("eu-1");
    (void)join_with_f("eu-2");
    ck_assert_int_eq(
        bridge_session_command(bridge, session_id(0, 1), LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, SEC_NS);
    ck_assert(!bridge_may_keep_dial(bridge, SPAN("eu"), SPAN("eu-2")));
    uint32_t conn = rig_far_connect(&rig, US, "eu", "eu-2");
    ck_assert_uint_eq(rig_far_heard(&rig, conn, LINK_FRAME_HELLO, &frame), 0);
    (void)join_with_f("eu-3");
    ck_assert_uint_eq(bridge_link_stats(bridge, 0).bridges_up, 2);
}

static const struct {
    const char *name;
    uint32_t number;
} names[] = { { "eu", 0 }, { "eu~2", 1 }, { "eu~16", 15 }, { "eu~17", SESSION_NONE },
    { "eu~1", SESSION_NONE }, { "eu~02", SESSION_NONE }, { "eu~", SESSION_NONE },
    { "eu~2x", SESSION_NONE }, { "eu~4294967298", SESSION_NONE } };

TEST_LOOP(a_session_has_exactly_one_name, 0, COUNT_OF(names))
{
    struct session_name buffer;
    ck_assert_uint_eq(session_name_number(span_from_text(names[_i].name)), names[_i].number);
    ck_assert(names[_i].number == SESSION_NONE ||
              span_is(session_name_format(&buffer, SPAN("eu"), session_id(7, names[_i].number)),
                  names[_i].name));
}
