/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_reconfigure.c - links that come, change and go, and the calls and tables of the others. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* What us-1 gets. Its links to eu and ap stay at 0 and 1. */
static struct bridge_link_config links[RIB_LINKS_MAX];
static struct bridge_config config;

#define NEW   2u
#define NEWER 3u

static struct bridge *
us(void)
{
    return rig.bridges[US].bridge;
}

static uint32_t
open_us(void)
{
    rig.link_room = NEWER + 1;
    uint32_t far = open_lasting();
    config = rig.bridges[US].config;
    memset(links, 0, sizeof(links));
    memcpy(links, config.links, config.link_count * sizeof(*links));
    config.links = links;
    return far;
}

/* As the link to eu, but to another federation. */
static void
want_link_at(uint32_t link, const char *name)
{
    links[link] = links[0];
    links[link].session.name = span_from_text(name);
    links[link].session.federation = span_from_text(name);
    links[link].session.bridge = SPAN_NONE;
    config.link_count = link + 1;
}

static void
want_link(const char *name)
{
    want_link_at(NEW, name);
}

static void
want_none(void)
{
    links[NEW] = (struct bridge_link_config){ .policy = NULL };
}

static void
reconfigure(void)
{
    ck_assert(bridge_reconfigure(us(), &config));
    rig_run(&rig);
}

static uint64_t
exported(uint32_t link)
{
    return bridge_link_stats(us(), link).exported;
}

TEST(a_link_that_comes_gets_what_is_known_and_what_comes_later)
{
    open_us();
    ck_assert_uint_eq(exported(0), 1);
    want_link("sa");
    reconfigure();
    ck_assert_uint_eq(bridge_link_count(us()), NEW + 1);
    ck_assert(bridge_link_is_there(us(), NEW));
    ck_assert_uint_eq(exported(NEW), 1);
    rig_far_join(&rig, US, "sa", "sa-1");
    ck_assert_int_eq(bridge_link_stats(us(), NEW).state, LINK_UP);
    ck_assert_int_eq(link_stats().state, LINK_UP);
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "later" });
    ck_assert_uint_eq(exported(NEW), 2);
    ck_assert_uint_eq(exported(0), 2);
    rig_peer_retract(&rig, node, (struct rib_facts){ .name = "ours" });
    ck_assert_uint_eq(exported(NEW), 1);
}

TEST(a_link_that_goes_leaves_its_index_to_another)
{
    open_us();
    want_link("sa");
    reconfigure();
    uint32_t far = rig_far_join(&rig, US, "sa", "sa-1");
    rig_far_announce(&rig, far, 2, "sa", (struct rib_route){ .route_id = 1, .name = "g" });
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "g"));
    want_none();
    reconfigure();
    ck_assert(!bridge_link_is_there(us(), NEW));
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_ERROR, &frame), 1);
    ck_assert_uint_eq(frame.error.code, LINK_ERROR_DISABLED);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "g"));
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "f"));
    ck_assert(bridge_index_is_free(us(), NEW));
    /* Whoever comes is not wanted any more. */
    far = rig_far_connect(&rig, US, "sa", "sa-1");
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_ERROR, &frame), 1);
    ck_assert_uint_eq(frame.error.code, LINK_ERROR_NOT_WANTED);
    /* What comes meanwhile is for the next link too. */
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "later" });
    want_link("af");
    reconfigure();
    rig_far_join(&rig, US, "af", "af-1");
    struct bridge_link_stats stats = bridge_link_stats(us(), NEW);
    ck_assert(span_is(stats.name, "af"));
    ck_assert_int_eq(stats.state, LINK_UP);
    ck_assert_uint_eq(stats.exported, 2);
    ck_assert_uint_eq(stats.session->sessions, 1);
    ck_assert_uint_eq(stats.prunes[PRUNE_OPERATOR], 0);
}

TEST(links_come_together_though_the_first_changes_what_passes_through)
{
    static const struct policy_rule_source rule = {
        .id = T("through"),
        .transit = true,
        .action = POLICY_ACCEPT,
    };
    open_us();
    want_link("sa");
    want_link_at(NEWER, "af");
    links[NEW].policy = rig_policy(&rig, &rule, 1, &rule, 1);
    reconfigure();
    ck_assert_uint_eq(exported(NEW), 1 + link_stats().import_accepted);
    ck_assert_uint_eq(exported(NEWER), 1);
}

TEST(nothing_waits_for_a_link_that_has_gone)
{
    rig.advertisement_interval_ns = 600 * SEC_NS;
    open_us();
    want_link("sa");
    reconfigure();
    rig_far_join(&rig, US, "sa", "sa-1");
    rig_peer_retract(&rig, node, (struct rib_facts){ .name = "ours" });
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "later" });
    ck_assert_uint_eq(exported(NEW), 1);
    want_none();
    reconfigure();
    ck_assert(bridge_index_is_free(us(), NEW));
}

TEST(calls_over_the_others_go_on)
{
    uint32_t far = open_us();
    struct span request = rig_peer_call(&rig, node, "f", "[1]");
    want_link("sa");
    reconfigure();
    links[0].session.keepalive_ns = 2 * RIG_KEEPALIVE_NS;
    want_none();
    reconfigure();
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 1);
    far_replies(far, far_called(far)->call_id, LINK_REPLY_OK, 0, SPAN("2"));
    expect_result(request, "2");
    ck_assert_uint_eq(link_stats().session->sessions, 1);
}

/* An open call keeps us-1 draining. With `has_left`, its time is over, and the bridge closes its connections. */
static void
stop_us(bool has_left)
{
    rig_peer_call(&rig, node, "f", "[1]");
    rig_step(&rig, US, &(struct event){ .kind = EVENT_STOP, .for_good = true });
    while (has_left && !us()->left) {
        rig_pass(&rig, 100 * MS_NS);
    }
    ck_assert(us()->stopping && us()->left == has_left);
}

TEST_LOOP(a_link_goes_while_the_bridge_stops, 0, 2)
{
    open_us();
    want_link("sa");
    reconfigure();
    stop_us(_i == 1);
    want_none();
    reconfigure();
    ck_assert(!bridge_link_is_there(us(), NEW));
    ck_assert_uint_eq(us()->link_names[NEW].size, 0);
}

TEST_LOOP(a_link_that_comes_while_the_bridge_stops_stays_closed, 0, 2)
{
    open_us();
    stop_us(_i == 1);
    want_link("sa");
    reconfigure();
    ck_assert(bridge_link_is_there(us(), NEW));
    uint32_t conn = rig_far_connect(&rig, US, "sa", "sa-1");
    ck_assert_uint_eq(rig_far_heard(&rig, conn, LINK_FRAME_HELLO, &frame), 0);
}

TEST(without_memory_no_link_comes_and_the_others_stay)
{
    open_us();
    size_t memory_max = config.live.memory_max;
    config.live.memory_max = bridge_memory_used(us());
    ck_assert(bridge_reconfigure(us(), &config));
    want_link("sa");
    ck_assert(!bridge_reconfigure(us(), &config));
    config.link_count = NEW;
    config.live.memory_max = memory_max;
    reconfigure();
    ck_assert_int_eq(link_stats().state, LINK_UP);
    ck_assert(bridge_index_is_free(us(), NEW));
    want_link("sa");
    reconfigure();
    ck_assert_uint_eq(exported(NEW), 1);
}

TEST(other_damping_forgets_what_was_held_against_a_link)
{
    rig.link_damping = (struct damping_config){
        .half_life_ns = 60 * SEC_NS, .max_suppress_ns = 300 * SEC_NS, .suppress = 900, .reuse = 500
    };
    uint32_t far = open_with_far_eu();
    config = rig.bridges[US].config;
    rig_disconnect(&rig, far, SPAN("reset"));
    rig_run(&rig);
    ck_assert(link_stats().damped);
    config.live.link_damping.half_life_ns = 30 * SEC_NS;
    reconfigure();
    ck_assert(!link_stats().damped);
    ck_assert_uint_eq(link_stats().penalty, 0);
}

TEST(other_damping_lets_functions_go_that_it_held_back)
{
    rig.hold_down_ns = 600 * SEC_NS;
    uint32_t far = open_with_far_eu();
    config = rig.bridges[US].config;
    rig_far_withdraw(&rig, far, 3, 1);
    rig_far_announce(&rig, far, 4, "eu", (struct rib_route){ .route_id = 1, .name = "f" });
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
    config.live.hold_down_ns = 0;
    reconfigure();
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "f"));
}
