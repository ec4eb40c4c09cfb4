/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_blocks.c - how long a starting bridge keeps its links paused. Time passes only when a test says so. */
#include <stdlib.h>

#include "core/member/member_state.h"
#include "host/loop/runtime_state.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

/* Without a link transport, so a pause does nothing to it. */
static struct runtime runtime;

/* Only its presence matters: a bridge without a certificate asks no sibling. */
static max_align_t tls_context;

static void
start_alone(void)
{
    admin_us.admin.runtime = &runtime;
    admin_us.admin.log = &rig->log;
    admin_us.tls = (void *)&tls_context;
    ck_assert(admin_blocks_begin(&admin_us, "/nonexistent/bridge.yaml"));
    rig_start(rig);
}

static void
start_in_a_cluster(void)
{
    start_alone();
    us_node = rig_peer_join(rig, US, "ws://us-n:1");
    ck_assert_int_eq(admin_us.blocks.is_waiting, true);
}

static bool
waits_after(uint64_t duration_ns)
{
    rig_pass(rig, duration_ns);
    admin_blocks_poll_start(&admin_us, rig->now.mono);
    return admin_us.blocks.is_waiting;
}

static void
end_blocks(void)
{
    admin_blocks_end(&admin_us.blocks);
    admin_unshares_end(&admin_us.unshares);
    admin_siblings_end(&admin_us.siblings);
    tear_down();
}

TEST_FIXTURE(set_up, end_blocks)

TEST(an_only_bridge_resumes_its_links_at_the_first_poll)
{
    start_in_a_cluster();
    ck_assert(!waits_after(0));
    ck_assert(!admin_us.blocks.is_unconfirmed);
}

TEST(a_bridge_waits_for_an_expected_sibling_until_the_limit)
{
    start_in_a_cluster();
    ck_assert_int_eq(json_object_set_new(admin_us.siblings.expected, "us-2", json_true()), 0);
    ck_assert(waits_after(0));
    ck_assert(waits_after(ADMIN_BLOCKS_WAIT_NS - 1));
    ck_assert(!waits_after(1));
    ck_assert(admin_us.blocks.is_unconfirmed);
}

TEST(an_expected_sibling_that_has_sent_its_blocks_is_not_awaited)
{
    start_in_a_cluster();
    ck_assert_int_eq(json_object_set_new(admin_us.siblings.expected, "us-2", json_true()), 0);
    admin_blocks_on_sibling(&admin_us, NULL, "us-2"); /* a request without blocks */
    ck_assert(waits_after(0));
    json_t *none = json_object();
    admin_blocks_on_sibling(&admin_us, none, "us-2");
    json_decref(none);
    ck_assert(!waits_after(0));
    ck_assert_int_eq(admin_us.blocks.is_unconfirmed, false);
}

/* Row 0: the bridge is alone, and ready. Row 1: it has also been refused for its URL. */
TEST_LOOP(a_bridge_waits_for_a_member_that_still_has_the_replaced_process, 0, 2)
{
    start_alone();
    bridge_member(admin_us.bridge)->is_url_contested = _i == 1;
    ck_assert_int_eq(waits_after(0), _i == 1);
}

TEST(a_descriptor_alone_is_not_the_snapshot_of_a_server)
{
    start_in_a_cluster();
    roster_find(&bridge_member(admin_us.bridge)->roster, us_node->url)->status.is_server = true;
    ck_assert(waits_after(0));
    rig_peer_offer(rig, us_node, (struct rib_facts){ .name = "echo" });
    ck_assert(!waits_after(0));
    ck_assert_int_eq(admin_us.blocks.is_unconfirmed, false);
}

/* test_member_stale_dial.c shows how the list is fetched. */
TEST_LOOP(a_list_of_bridges_takes_the_place_of_a_missing_snapshot, 0, 2)
{
    bool expects_sibling = _i == 1;
    start_alone();
    struct rig_peer server = {
        .bridge = US, .url = SPAN("ws://us-s:1"), .conn = rig_client_connect(rig, US)
    };
    rig_peer_status(rig, &server);
    if (expects_sibling) {
        ck_assert_int_eq(json_object_set_new(admin_us.siblings.expected, "us-2", json_true()), 0);
    }
    ck_assert(waits_after(0));
    bridge_member(admin_us.bridge)->has_bridge_list = true;
    ck_assert_int_eq(waits_after(0), expects_sibling);
    ck_assert_int_eq(admin_us.blocks.is_unconfirmed, false);
}
