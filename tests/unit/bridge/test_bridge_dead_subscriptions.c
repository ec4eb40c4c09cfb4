/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_dead_subscriptions.c - a bridge that meets a server for the first time counts no subscriber of its earlier process. */
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"

TEST_FIXTURE(set_up, tear_down)

#define SERVER "ws://us-server:1"

static void
connect_server(int64_t started_s)
{
    char ulid[] = "0000000000ABCDEFGHJKMNPQRS";
    uint64_t ms = (uint64_t)(rig.now.wall.ns / (int64_t)MS_NS + started_s * 1000);
    for (size_t i = 10; i-- > 0; ms /= 32) {
        ulid[i] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"[ms % 32];
    }
    const struct status status = { .server_url = SPAN(SERVER),
        .cluster_id = SPAN("us"),
        .instance_id = span_from_text(ulid),
        .timestamp = rig.now.wall,
        .status = SPAN("ok") };
    server = (struct rig_peer){ .url = SPAN(SERVER), .conn = rig_client_connect(&rig, US) };
    buf_reset(&rig.wire.out);
    status_encode(&rig.wire.out, &status, NULL, 0, SPAN("u1"));
    rig_peer_say(&rig, &server);
}

/* The node relays a subscription of the server. */
static void
relay_subscription(int64_t advertised_s)
{
    struct catalog_item item = {
        .key = { .kind = ITEM_TOPIC, .node_id = SPAN(SERVER) },
        .cluster_id = SPAN("us"),
        .advertised_at = { rig.now.wall.ns + advertised_s * (int64_t)SEC_NS },
        .ttl_ns = 120 * SEC_NS,
    };
    buf_reset(&rig.wire.out);
    item_encode(&rig.wire.out, SPAN("{\"subscription_id\":\"s\",\"patterns\":[\"a.x\"]}"), &item);
    item.json = rig_keep(&rig, buf_span(&rig.wire.out));
    rig_peer_gossip(&rig, node, &(struct delta){ .items = &item, .item_count = 1 });
}

static uint32_t
subscribers(void)
{
    return bridge_view_topic_rule(us(), TO_EU, POLICY_IMPORT, 0).subscribers;
}

static const struct {
    const char *name;
    int64_t started_s; /* from now; the subscription is 20 s old */
    uint32_t subscribers;
} rows[] = {
    { "the server has restarted", -10, 0 },
    { "the server has kept running", -30, 1 },
    { "its clock was set back after its start", 3600, 1 },
};

TEST_LOOP(a_subscription_from_before_its_server_started_is_dead, 0, COUNT_OF(rows))
{
    open_world("topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n");
    relay_subscription(-20);
    ck_assert_uint_eq(subscribers(), 1);
    connect_server(rows[_i].started_s);
    ck_assert_msg(subscribers() == rows[_i].subscribers, "%s: at the meeting", rows[_i].name);
    relay_subscription(-19);
    ck_assert_msg(subscribers() == rows[_i].subscribers, "%s: relayed again", rows[_i].name);
    relay_subscription(0);
    ck_assert_uint_eq(subscribers(), 1);
}
