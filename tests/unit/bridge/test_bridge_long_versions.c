/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_long_versions.c - a version with a part of over 9 digits crosses a link. */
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

static void
start_two_bridges(void)
{
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    const struct rig_link eu[] = { { "us", NULL, rig_policy(&rig, all, 1, all, 1) } };
    rig_add_bridge(&rig, "us", us, 1);
    rig_add_bridge(&rig, "eu", eu, 1);
    rig_start(&rig);
}

TEST(it_crosses_and_is_called_exactly)
{
    start_two_bridges();
    struct rig_peer *provider = rig_peer_join(&rig, US, "ws://us-node:1");
    struct rig_peer *caller = rig_peer_join(&rig, EU, "ws://eu-node:1");
    offer(provider, "job", "1.0.2026122618");
    const struct catalog_entry *entry = rig_peer_sees(&rig, caller, "job");
    ck_assert_ptr_nonnull(entry);
    ck_assert_uint_eq(catalog_endpoint(entry).key.identity.version.patch, 2026122618);
    (void)rig_peer_call(&rig, caller, "job", "[]");
    const struct fabric_request *call = rig_peer_called(&rig, provider);
    ck_assert_ptr_nonnull(call);
    ck_assert(span_is(call->version_constraint, "==1.0.2026122618"));
}
