/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_joining.c - members that join a cluster at the same moment find each other. */
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER  "ws://server:1"
#define SIBLING "ws://sibling:1"

static struct rig rig;
static struct conn_id server;

static void
join(void)
{
    static const struct span seed = { (const uint8_t *)SERVER, sizeof(SERVER) - 1 };
    rig_init(&rig);
    rig.config.seeds = (struct text_list){ &seed, 1 };
    rig_start(&rig);
    server = rig_open(&rig, SERVER);
    rig_hear(&rig, server,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER
        "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"metrics\":{\"route_metrics\":{}}}}");
}

static void
stop(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(join, stop)

static void
relay_own_descriptor(int64_t offset_ns)
{
    rig_gossip(&rig, server, SERVER,
        rig_text(&rig, "\"nodes\":[%s]", rig_node(&rig, RIG_URL, RIG_CLUSTER, offset_ns)));
}

TEST(the_first_peer_gets_a_descriptor_that_it_may_relay)
{
    const struct rig_sent *sent = rig_last(&rig, server, "\"nodes\":[{");
    ck_assert_ptr_nonnull(sent);
    ck_assert_ptr_null(strstr(sent->text, "\"max_hops\":0"));
    rig_forget(&rig);
    (void)rig_peer_in(&rig, SIBLING);
    ck_assert_uint_eq(rig_count(&rig, server, "\"nodes\":[{"), 0);
}

TEST(bridges_are_known_when_the_descriptor_of_this_process_has_come_back)
{
    ck_assert(!member_has_met_bridges(rig.member));
    relay_own_descriptor(-(int64_t)(10 * SEC_NS));
    ck_assert(!member_has_met_bridges(rig.member));
    relay_own_descriptor(0);
    ck_assert(member_has_met_bridges(rig.member));
}

TEST_LOOP(a_known_bridge_is_awaited_until_it_connects_or_a_dial_fails, 0, 2)
{
    rig_gossip(&rig, server, SERVER,
        "\"nodes\":[{\"node_id\":\"" SIBLING "\",\"cluster_id\":\"" RIG_CLUSTER
        "\",\"capabilities\":[\"" MEMBER_CAPABILITY_BRIDGE "\"]}]");
    relay_own_descriptor(0);
    ck_assert(!member_has_met_bridges(rig.member));
    if (_i == 0) {
        (void)rig_peer_out(&rig, SIBLING);
    } else {
        rig_refuse(&rig, SIBLING);
    }
    ck_assert(member_has_met_bridges(rig.member));
}

TEST(a_snapshot_names_the_bridges_before_all_other_members)
{
    for (unsigned i = 0; i < 2 * GOSSIP_BATCH_COUNT; i++) {
        rig_gossip(&rig, server, SERVER,
            rig_text(&rig,
                "\"nodes\":[{\"node_id\":\"ws://%s%u:1\",\"cluster_id\":\"" RIG_CLUSTER
                "\",\"capabilities\":[\"%s\"]}]",
                i % 10 == 0 ? "bridge" : "node", i,
                i % 10 == 0 ? MEMBER_CAPABILITY_BRIDGE : "rpc"));
    }
    rig_forget(&rig);
    (void)rig_peer_in(&rig, SIBLING);
    size_t first = 0;
    while (first < rig.sent_count && strstr(rig.sent[first].text, "\"nodes\":[{") == NULL) {
        first++;
    }
    ck_assert_uint_lt(first, rig.sent_count);
    for (unsigned i = 0; i < 2 * GOSSIP_BATCH_COUNT; i += 10) {
        ck_assert_ptr_nonnull(strstr(rig.sent[first].text, rig_text(&rig, "ws://bridge%u:1", i)));
    }
}
