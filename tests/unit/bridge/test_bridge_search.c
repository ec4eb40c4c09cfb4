/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_search.c - when a link dials a balanced address for further bridges. */
#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static struct link_session *
session_at(uint32_t number)
{
    return &rig.bridges[US].bridge->links[0].sessions[number]->protocol;
}

static void
report_site(uint32_t conn, struct link_site site)
{
    rig_far_send(&rig, conn,
        &(struct link_frame){ .type = LINK_FRAME_PING, .ping = { .number = 1, .site = site } });
    rig_pass(&rig, MS_NS);
}

static const struct {
    const char *name;
    struct link_site site;
    uint32_t sought;
    bool is_urgent;
} reports[] = {
    { "it is alone", { 1, false }, 0, false },
    { "it reports no count", { 0, false }, 1, false },
    { "it has a sibling", { 2, false }, 2, true },
    { "it cannot serve", { 1, true }, 2, true },
    { "it exaggerates", { UINT64_MAX, false }, LINK_SESSIONS_MAX, true },
};

TEST_LOOP(the_report_of_a_bridge_decides_on_the_next_dial, 0, 2 * COUNT_OF(reports))
{
    const int row = _i / 2;
    const struct rig_link links[] = { { "eu", _i % 2 == 0 ? "wss://gateway/any" : "balancer:9443",
        rig_policy(&rig, all, 1, all, 1) } };
    rig.max_bridges = 2;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    uint32_t conn = rig_far_join(&rig, US, "eu", "eu-1");
    report_site(conn, (struct link_site){ .bridge_count = 1 });
    struct link_session *idle = session_at(1);
    uint64_t dials = idle->stats.dials;
    report_site(conn, reports[row].site);
    ck_assert_msg(
        idle->stats.dials - dials == (reports[row].is_urgent ? 1 : 0), "%s", reports[row].name);
    ck_assert_uint_eq(
        bridge_count_sought(rig.bridges[US].bridge, SPAN("eu~2")), reports[row].sought);
    for (int second = 0; reports[row].is_urgent && second < 60; second++) {
        rig_pass(&rig, SEC_NS);
        report_site(conn, reports[row].site);
        ck_assert_uint_le(instant_between(rig.now.mono, idle->retry_at), 2 * SEC_NS);
    }
}

/* Returns the connection of eu-1. */
static uint32_t
start_balanced(uint32_t max_bridges)
{
    const struct rig_link link = { "eu", "wss://gateway/any", rig_policy(&rig, all, 1, all, 1) };
    rig.max_bridges = max_bridges;
    rig_add_bridge(&rig, "us", &link, 1);
    rig_start(&rig);
    return rig_far_join(&rig, US, "eu", "eu-1");
}

TEST(a_connected_bridge_that_cannot_serve_is_not_sought)
{
    report_site(start_balanced(3), (struct link_site){ 2, false });
    report_site(rig_far_join(&rig, US, "eu", "eu-2"), (struct link_site){ 2, true });
    ck_assert_uint_eq(bridge_count_sought(rig.bridges[US].bridge, SPAN("eu~3")), 0);
}

TEST(the_search_slows_down_in_a_long_outage)
{
    uint32_t conn = start_balanced(2);
    for (uint64_t passed_ns = 0; passed_ns <= LINK_UPGRADE_NS; passed_ns += SEC_NS) {
        report_site(conn, (struct link_site){ 1, true });
        rig_pass(&rig, SEC_NS);
    }
    const struct instant due = instant_after(rig.now.mono, 10 * SEC_NS);
    session_at(1)->retry_at = due;
    report_site(conn, (struct link_site){ 1, true });
    ck_assert_uint_eq(session_at(1)->retry_at.ns, due.ns);
}

TEST(alternating_reports_do_not_set_the_rate_of_dials)
{
    uint32_t conn = start_balanced(2);
    uint64_t dials = session_at(1)->stats.dials;
    for (uint64_t i = 0; i < 20; i++) {
        report_site(conn, (struct link_site){ 1 + i % 2, false });
    }
    ck_assert_uint_le(session_at(1)->stats.dials - dials, 2);
}

/* Let dials for the first session's bridge meet other bridges. */
static void
miss_bridge(uint32_t dial_count)
{
    for (uint32_t i = 0; i < dial_count; i++) {
        session_at(0)->dial_ticket = 1;
        rig_step(
            &rig, US, &(struct event){ .kind = EVENT_REFUSED, .port = PORT_LINK, .ticket = 1 });
    }
}

static const struct {
    const char *name;
    uint64_t count_before;
    struct link_site after;
    uint32_t misses;
    bool ends;
} losses[] = {
    { "the balancer and the sibling have lost it", 2, { 1, false }, 16, true },
    { "the search goes on", 2, { 1, false }, 15, false },
    { "the sibling sees it", 2, { 2, false }, 16, false },
    { "the sibling never saw it", 1, { 1, false }, 16, false },
    { "the sibling is cut off", 2, { 1, true }, 16, false },
    { "the sibling reports no count", 2, { 0, false }, 16, false },
};

TEST_LOOP(a_call_to_a_lost_bridge_fails_early_and_is_not_repeated, 0, COUNT_OF(losses))
{
    rig.resume_window_ns = WINDOW_NS;
    uint32_t lost = start_balanced(3);
    uint32_t sibling = rig_far_join(&rig, US, "eu", "eu-2");
    const struct rib_route route = { .route_id = 1, .name = "f" };
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    report_site(lost, (struct link_site){ losses[_i].count_before, false });
    rig_far_announce(&rig, lost, 2, "eu", route);
    struct span call = rig_peer_call(&rig, node, "f", "[]");
    (void)far_called(lost);
    rig_far_announce(&rig, sibling, 2, "eu", route);
    congest(lost, EVENT_CLOSED);
    miss_bridge(losses[_i].misses);
    report_site(sibling, losses[_i].after);
    const struct fabric_response *answer = rig_peer_answered(&rig, node, call);
    ck_assert_msg((answer != NULL) == losses[_i].ends, "%s", losses[_i].name);
    ck_assert(answer == NULL || !answer->success);
    ck_assert_uint_eq(rig_far_heard(&rig, sibling, LINK_FRAME_CALL, &frame), 0);
}

TEST_LOOP(only_the_pause_of_a_front_end_holds_for_all_idle_sessions, 0, 2)
{
    const bool is_of_front_end = _i == 0;
    rig.resume_window_ns = 0;
    congest(start_balanced(2), EVENT_CLOSED);
    rig_pass(&rig, 30 * SEC_NS);
    /* An earlier pause that `link enable` has cut short. */
    session_at(1)->asked_until = instant_after(rig.now.mono, 40 * SEC_NS);
    struct link_session *asked = session_at(0);
    asked->dial_ticket = 1;
    rig_step(&rig, US,
        &(struct event){ .kind = EVENT_REFUSED,
            .port = PORT_LINK,
            .ticket = 1,
            .reason = SPAN("too many requests"),
            .cause = is_of_front_end ? CONN_CAUSE_FRONT_BUSY : CONN_CAUSE_FULL,
            .retry_after_ns = 12 * SEC_NS });
    ck_assert_uint_ge(instant_between(rig.now.mono, asked->retry_at), 12 * SEC_NS);
    ck_assert(
        (instant_between(rig.now.mono, session_at(1)->retry_at) >= 12 * SEC_NS) == is_of_front_end);
}
