/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_group.c - a link with max_bridges gives each of the partner's bridges one place. */
#include <stdlib.h>

#include "bridge/bridge_state.h"
#include "tests/support/bridge_calls.h"

/* Two places, each with a dial under way. */
static void
start_dialing(void)
{
    struct policy *policy = rig_policy(&rig, all, 1, all, 1);
    const struct rig_link links[] = { { "eu", "eu", policy }, { "eu", "eu", policy } };
    rig.grouped = true;
    rig.resume_window_ns = 10 * SEC_NS;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig.bridges[US].bridge->links[1].session.name = SPAN("eu~2");
    rig_step(&rig, US, &(struct event){ .kind = EVENT_START });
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
    return &rig.bridges[US].bridge->ports[index].session;
}

START_TEST(crossing_dials_leave_a_bridge_in_one_place)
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
END_TEST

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
START_TEST(a_bridge_that_dials_in_gets_its_present_place_and_not_a_former_one)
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
END_TEST

int
main(void)
{
    Suite *suite = suite_create("bridge_group");
    TCase *tcase = tcase_create("places");
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, crossing_dials_leave_a_bridge_in_one_place);
    tcase_add_loop_test(
        tcase, a_bridge_that_dials_in_gets_its_present_place_and_not_a_former_one, 0, 2);
    suite_add_tcase(suite, tcase);

    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
