/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_long_versions.c - a version with a part of over 9 digits crosses, but reaches no node or bridge that cannot read it. */
#include "bridge/bridge.h"

#include <stdlib.h>

#include "tests/support/bridge_peers.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct rig rig;

enum { US, EU };

static const struct policy_rule_source all[] = { RULE_ALL };

static void
set_up(void)
{
    rig_open(&rig);
}

static void
tear_down(void)
{
    ck_assert(rig_close(&rig));
}

TEST_FIXTURE(set_up, tear_down)

static struct function_endpoint
offer(struct rig_peer *peer, const char *name, const char *version)
{
    struct function_endpoint endpoint =
        rig_peer_endpoint(&rig, peer, (struct rib_facts){ .name = name });
    endpoint.key.identity.version_text = span_from_text(version);
    rig_peer_gossip(&rig, peer, &(struct delta){ .functions = &endpoint, .function_count = 1 });
    return endpoint;
}

/* The rig's own STATUS is that of a node before 0.5.0. */
static struct rig_peer *
join_current(uint32_t bridge, const char *url)
{
    rig.peers_read_long_versions = true;
    struct rig_peer *peer = rig_peer_join(&rig, bridge, url);
    rig.peers_read_long_versions = false;
    return peer;
}

static void
start_two_bridges(void)
{
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    const struct rig_link eu[] = { { "us", NULL, rig_policy(&rig, all, 1, all, 1) } };
    rig.fragment_size = LINK_FRAGMENT_SIZE; /* without it, a session offers no features */
    rig_add_bridge(&rig, "us", us, 1);
    rig_add_bridge(&rig, "eu", eu, 1);
    rig_start(&rig);
}

TEST(it_crosses_and_is_called_exactly)
{
    start_two_bridges();
    struct rig_peer *provider = join_current(US, "ws://us-node:1");
    struct rig_peer *caller = join_current(EU, "ws://eu-node:1");
    offer(provider, "job", "1.0.2026122618");
    const struct catalog_entry *entry = rig_peer_sees(&rig, caller, "job");
    ck_assert_ptr_nonnull(entry);
    ck_assert_uint_eq(catalog_endpoint(entry).key.identity.version.patch, 2026122618);
    (void)rig_peer_call(&rig, caller, "job", "[]");
    const struct fabric_request *call = rig_peer_called(&rig, provider);
    ck_assert_ptr_nonnull(call);
    ck_assert(span_is(call->version_constraint, "==1.0.2026122618"));
}

TEST(it_is_offered_when_the_last_old_member_has_gone)
{
    start_two_bridges();
    struct rig_peer *provider = join_current(US, "ws://us-node:1");
    struct rig_peer *current = join_current(EU, "ws://eu-node:1");
    struct rig_peer *old = rig_peer_join(&rig, EU, "ws://eu-old:1");
    offer(provider, "job", "1.0.2026122618");
    offer(provider, "plain", "1.0.999999999");
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, old, "plain"));
    ck_assert_ptr_null(rig_peer_sees(&rig, current, "job"));
    ck_assert_uint_eq(rib_counts(bridge_rib(rig.bridges[EU].bridge))->dropped, 0);
    rig_disconnect(&rig, old->conn, SPAN("upgrade"));
    rig_pass(&rig, 10 * SEC_NS);
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, current, "job"));
}

TEST(it_is_withdrawn_when_an_old_member_joins)
{
    start_two_bridges();
    struct rig_peer *provider = join_current(US, "ws://us-node:1");
    struct rig_peer *current = join_current(EU, "ws://eu-node:1");
    offer(provider, "first", "1.0.0");
    offer(provider, "job", "1.0.2026122618");
    offer(provider, "last", "1.0.0");
    offer(current, "local", "2026122618");
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, current, "job"));
    struct rig_peer *old = rig_peer_join(&rig, EU, "ws://eu-old:1");
    ck_assert_ptr_null(rig_peer_sees(&rig, current, "job"));
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, old, "first"));
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, old, "last"));
    ck_assert_ptr_null(rig_peer_sees(&rig, old, "job"));
    ck_assert_ptr_null(rig_peer_sees(&rig, old, "local"));
}

TEST(an_old_partner_gets_the_table_without_it)
{
    struct link_frame frame;
    const struct rig_link links[] = { { "eu", NULL, rig_policy(&rig, all, 1, all, 1) } };
    rig_add_bridge(&rig, "us", links, 1);
    rig_start(&rig);
    struct rig_peer *provider = rig_peer_join(&rig, US, "ws://us-node:1");
    offer(provider, "before", "1.0.2026122618");
    offer(provider, "plain", "1.0.0");
    uint32_t old = rig_far_join(&rig, US, "eu", "eu-1");
    const struct function_endpoint after = offer(provider, "after", "2026122618");
    const struct rib *rib = bridge_rib(rig.bridges[US].bridge);
    const struct rib_export *exported;
    for (uint64_t cursor = 0; (exported = rib_each_export(rib, 0, &cursor)) != NULL;) {
        bool is_plain = span_is(rib_export_out(exported).identity.name, "plain");
        ck_assert_int_eq(rib_export_announced(rib, 0, exported), is_plain);
        ck_assert_int_eq(rib_export_is_omitted(rib, 0, exported), !is_plain);
    }
    rig_peer_gossip(&rig, provider,
        &(struct delta){ .function_removals = &after.key, .function_removal_count = 1 });
    rig_pass(&rig, SEC_NS);
    ck_assert_uint_eq(rig_far_heard(&rig, old, LINK_FRAME_ANNOUNCE, &frame), 1);
    ck_assert_uint_eq(frame.announce.route_count, 1);
    ck_assert_uint_eq(rig_far_heard(&rig, old, LINK_FRAME_END_OF_SYNC, &frame), 1);
    ck_assert_uint_eq(rig_far_heard(&rig, old, LINK_FRAME_WITHDRAW, &frame), 0);
    ck_assert_uint_eq(rib_announced_table(rib, 0).routes, 1);
}
