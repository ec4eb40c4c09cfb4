/* SPDX-License-Identifier: Apache-2.0 */
/* test_covered_members.c - a fault with a member, while a sibling's cover begins and ends. */
#include "admin/health/verdict.h"
#include "core/member/member_state.h"
#include "tests/support/flow_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

#define MISSED SPAN("ws://gone:1")

static struct rig_peer *sibling;

static void
start_sibling(void)
{
    static const struct span capability = { (const uint8_t *)MEMBER_CAPABILITY_BRIDGE,
        sizeof(MEMBER_CAPABILITY_BRIDGE) - 1 };
    wait_seconds(1);
    sibling = rig_peer_join(&rig, US, "ws://us-2:1");
    wait_seconds(1);
    const struct node_descriptor descriptor = {
        .key = { .cluster_id = rig.bridges[US].config.federation, .node_id = sibling->url },
        .capabilities = { &capability, 1 },
        .scope = SPAN("zone"),
        .advertised_at = rig.now.wall,
        .ttl_ns = 3600 * SEC_NS,
    };
    rig_peer_gossip(&rig, sibling, &(struct delta){ .nodes = &descriptor, .node_count = 1 });
}

static void
miss_member(uint32_t seconds, bool is_deferred)
{
    struct member *member = bridge_member(admin.bridge);
    for (uint32_t i = 0; i < seconds; i++) {
        wait_seconds(1);
        if (sibling != NULL) {
            rig_peer_status(&rig, sibling);
        }
        member->rounds.rounds_behind = is_deferred ? 10 : 0;
        member->rounds.is_covered = is_deferred;
        findings_begin_round(&admin, rig.now);
        findings_check_cluster(&admin);
        findings_recall_member(&admin.alerts.findings, MISSED);
        findings_end_round(&admin);
        alert_book_end_round(&admin.alerts.book, rig.now);
    }
}

static void
expect_outage_since(struct wall start)
{
    json_t *verdict = findings_describe_verdict(&admin, NULL, rig.now.wall);
    ck_assert_ptr_nonnull(strstr(admin_get_text(verdict, "text"), "is interrupted"));
    ck_assert_int_eq(verdict_since_of(verdict).ns / 1000000, start.ns / 1000000);
    json_decref(verdict);
}

TEST(an_outage_begins_when_the_cover_ends)
{
    sibling = NULL;
    open_flows();
    miss_member(100, true);
    miss_member(1, false);
    const struct wall start = rig.now.wall;
    miss_member(20, false);
    expect_outage_since(start);
}

TEST(a_sibling_that_has_just_started_ends_no_outage)
{
    sibling = NULL;
    open_flows();
    miss_member(40, false);
    const struct alert *alert = alert_next(&admin.alerts.book.now, NULL);
    ck_assert_int_eq(alert->state, ALERT_FIRING);
    start_sibling();
    miss_member(25, true);
    ck_assert_str_eq(alert->severity, "critical");
    miss_member(10, true);
    ck_assert_str_eq(alert->severity, "warning");
}

/* In row 1 the bridge has had no memory for a connection, so it cannot tell whether a member has dialed. */
TEST_LOOP(a_lost_cluster_is_our_fault_if_its_connections_find_no_memory, 0, 2)
{
    open_flows();
    rig_disconnect(&rig, nodes[US]->conn, SPAN("killed"));
    watch(120);
    struct member *member = bridge_member(admin.bridge);
    if (_i == 1) {
        const size_t cap = member->mem->cap;
        member->mem->cap = member->mem->used;
        (void)rig_client_connect(&rig, US);
        rig_pass(&rig, 100 * MS_NS);
        member->mem->cap = cap;
    }
    watch(1);
    ck_assert_str_eq(
        admin_get_text(find_finding("cluster-lost"), "party"), _i == 1 ? "bridge" : "cluster");
    watch(FINDINGS_AFTERMATH_S);
    ck_assert_str_eq(admin_get_text(find_finding("cluster-lost"), "party"), "cluster");
}
