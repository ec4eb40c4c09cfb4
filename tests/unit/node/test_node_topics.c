/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_topics.c - publish and subscribe between nodes, and the backlog. */
#include "tests/support/check_failed.h"
#include "tests/support/node_peers.h"
#include "tests/support/test.h"

enum { CLIENT = 1, OTHER_CLIENT, NEAR, SECOND, FOREIGN, DISTANT };

#define NOTIFICATION "pubsub-notification"
#define PUBLICATION  "'message_type':'pubsub'"

static struct rig rig;

static void
start(enum isolation_mode mode)
{
    struct node_config config = rig_config(NULL, 0);
    config.member.isolation.mode = mode;
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_event(&rig, EVENT_ACCEPTED, OTHER_CLIENT);
    rig_join(&rig, NEAR, "c1");
    rig_join(&rig, SECOND, "c1");
    rig_join(&rig, FOREIGN, "c2");
}

static void
set_up(void)
{
    start(ISOLATION_OPEN);
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static void
publish_with(const char *topic, const char *members)
{
    RIG_SEND(&rig, CLIENT,
        "{'role':'pubsub-publish','u':'u','message':{'topic':'%s',%s,'timestamp':1,"
        "'message_id':'m','publisher':'p'}}",
        topic, members);
}

static void
publish(const char *topic)
{
    publish_with(topic, "'payload':1.50");
}

static void
advertise(uint32_t conn, uint32_t node, const char *cluster, const char *id, const char *pattern)
{
    rig_tell(&rig, conn, node, cluster, "topics",
        rig_json("'subscription_id':'%s','patterns':['%s'],", id, pattern).text);
}

TEST(a_subscription_is_advertised_until_its_client_leaves)
{
    rig_subscribe(&rig, CLIENT, "s", "a.*", "");
    ASSERT_SENT(NEAR, "'subscription_id':'s','patterns':['a.*']");
    rig_subscribe(&rig, OTHER_CLIENT, "s", "b.*", "");
    rig_event(&rig, EVENT_CLOSED, CLIENT);
    ASSERT_SENT(NEAR, "'topic_removals':['s']");
    rig_command(&rig, OTHER_CLIENT, "catalog_query", "{'entry_type':'topics'}");
    ASSERT_SENT(OTHER_CLIENT, "b.*");
    ASSERT_NOT_SENT(OTHER_CLIENT, "a.*");
}

TEST(a_subscription_is_advertised_again_when_the_clock_is_set)
{
    rig_subscribe(&rig, CLIENT, "s", "a.*", "");
    rig.now.wall.ns += (int64_t)(2 * MEMBER_TTL_NS);
    rig_wait(&rig, 0);
    ASSERT_SENT(NEAR, "'subscription_id':'s'");
}

static const char *const patterns[] = { "#", "*", "a", "a.#", "a.*", "a.b", "*.b", "a.#.c", "a.b.#",
    "a*", ".*", "a..#" };

TEST_LOOP(the_index_finds_what_the_pattern_matches, 0, COUNT_OF(patterns))
{
    static const char *const topics[] = { "a", "a.b", "a.b.c", "a.c", "ab", "a*", "x.b", ".b", "a.",
        "a..b" };
    advertise(NEAR, NEAR, "c1", "s", patterns[_i]);
    for (size_t i = 0; i < COUNT_OF(topics); i++) {
        publish(topics[i]);
        ck_assert_uint_eq(rig_count_with(&rig, NEAR, PUBLICATION),
            pubsub_topic_matches(span_from_text(patterns[_i]), span_from_text(topics[i]), false));
    }
}

TEST(a_node_gets_one_copy_while_it_has_a_subscriber)
{
    advertise(NEAR, NEAR, "c1", "s1", "a.*");
    advertise(NEAR, NEAR, "c1", "s2", "a.#");
    publish("a.b");
    ASSERT_SENT(NEAR, "'payload':1.50");
    ASSERT_SENT(NEAR, "'hop_budget':0");
    ASSERT_SENT(CLIENT, "'success':true");
    ASSERT_NOT_SENT(SECOND, PUBLICATION);
    rig_gossip(&rig, NEAR, "'topic_removals':['s1']");
    publish("a.b");
    ASSERT_SENT(NEAR, PUBLICATION);
    advertise(NEAR, NEAR, "c1", "s2", "other");
    publish("a.b");
    ASSERT_NOT_SENT(NEAR, PUBLICATION);
}

TEST(copies_are_delivered_once_and_relayed_once)
{
    rig_subscribe(&rig, CLIENT, "s", "a", "");
    advertise(SECOND, SECOND, "c1", "s", "a");
    advertise(FOREIGN, DISTANT, "c3", "s", "a");
    rig_relay(
        &rig, NEAR, "a", "1", "'correlation_id':'x','routing_path':['ws://n3:1'],'hop_budget':0");
    ASSERT_SENT(CLIENT, NOTIFICATION);
    ck_assert_uint_eq(rig.count, 1);
    for (uint32_t copy = 0; copy < 2; copy++) {
        rig_relay(&rig, NEAR, "a", "1",
            "'correlation_id':'x','routing_path':['ws://n3:1'],'hop_budget':4");
        ck_assert_uint_eq(rig_count_with(&rig, FOREIGN, "'hop_budget':4"), copy == 0);
        ck_assert_uint_eq(rig.count, copy == 0);
    }
    rig_relay(&rig, NEAR, "a", "1", "'correlation_id':'y','routing_path':['ws://n3:1']");
    ASSERT_SENT(CLIENT, NOTIFICATION);
}

TEST(a_foreign_message_stays_foreign_and_a_strict_node_refuses_it)
{
    advertise(NEAR, NEAR, "c1", "s", "a");
    rig_relay(&rig, FOREIGN, "a", "1", "'correlation_id':'x','source_cluster':'c1'");
    ASSERT_SENT(NEAR, "'source_cluster':'c2'");
    rig_stop(&rig);
    start(ISOLATION_STRICT);
    rig_subscribe(&rig, CLIENT, "s", "a", "");
    rig_relay(&rig, NEAR, "a", "1", "'correlation_id':'x','source_cluster':'c2'");
    ck_assert_uint_eq(rig.count, 0);
    ck_assert_uint_eq(node_stats(rig.node).member.isolation[ISOLATION_FOREIGN_CALL], 1);
}

static void
assert_dropped(enum topics_drop drop)
{
    ASSERT_SENT(CLIENT, "'success':false,'error':'not sent to the subscribers on ws://n");
    ck_assert_uint_eq(rig.count, 1);
    ck_assert_uint_eq(node_stats(rig.node).topics.drops[drop], 1);
}

/* The subscription of a bridge can outlive its entry in the catalog of nodes. */
TEST_LOOP(an_absent_bridge_is_no_failure_and_hides_none, 0, 2)
{
    enum { BRIDGE = DISTANT + 1 };
    advertise(NEAR, BRIDGE, "c1", "mpreg-bridge:ws://n7:1/exports", "#");
    publish("a");
    ASSERT_SENT(CLIENT, "'success':true");
    advertise(NEAR, DISTANT, "c1", "t", _i == 0 ? "b" : "#");
    publish("b");
    ASSERT_SENT(CLIENT, "'success':false,'error':'not sent to the subscribers on ws://n6");
}

TEST(the_publisher_hears_of_a_node_that_was_left_out)
{
    enum { DEPTH = JSON_DEPTH_MAX - 2 };
    char deep[2 * DEPTH + 1] = "";
    memset(deep, '[', DEPTH);
    memset(&deep[DEPTH], ']', DEPTH);
    advertise(NEAR, NEAR, "c1", "s", "a");
    advertise(NEAR, DISTANT, "c1", "t", "b");
    publish("b");
    assert_dropped(TOPICS_DROP_NO_PATH);
    publish_with("a", "'payload':1,'headers':null");
    assert_dropped(TOPICS_DROP_NOT_PORTABLE);
    publish_with("a", rig_json("'payload':%s", deep).text);
    assert_dropped(TOPICS_DROP_TOO_LARGE);
    rig_event(&rig, EVENT_CONGESTED, NEAR);
    publish("a");
    assert_dropped(TOPICS_DROP_SLOW_NODE);
}

TEST(a_malformed_publication_costs_no_connection)
{
    rig_subscribe(&rig, CLIENT, "s", "a", "");
    rig_relay(&rig, NEAR, "a", "1,'headers':7", "'correlation_id':'x'");
    ck_assert_uint_eq(rig.count, 0);
    ck_assert_uint_eq(node_stats(rig.node).member.malformed, 1);
}

static const struct {
    const char *wish;
    uint32_t count;
} backlogs[] = { { "", 2 }, { "'backlog_seconds':5,", 1 }, { "'get_backlog':false,", 0 } };

TEST_LOOP(the_backlog_follows_the_acknowledgement, 0, COUNT_OF(backlogs))
{
    publish("a.old");
    publish("other");
    rig_wait(&rig, 10 * SEC_NS);
    rig_relay(&rig, NEAR, "a.new", "1", "'correlation_id':'x'");
    rig_subscribe(&rig, OTHER_CLIENT, "s", "a.*", backlogs[_i].wish);
    ck_assert_ptr_nonnull(strstr(rig_find(&rig, ACTION_SEND, OTHER_CLIENT)->text, "pubsub-ack"));
    ck_assert_uint_eq(rig_count_with(&rig, OTHER_CLIENT, NOTIFICATION), backlogs[_i].count);
}

TEST(the_backlog_is_bounded_in_size_and_age)
{
    publish("a.first");
    for (size_t size = 0; size < BACKLOG_SIZE_MAX; size += 3000) {
        publish_with("filler", rig_json("'payload':'%3000s'", "").text);
    }
    publish("a.last");
    ck_assert_uint_le(node_stats(rig.node).topics.backlog_size, BACKLOG_SIZE_MAX);
    rig_subscribe(&rig, OTHER_CLIENT, "s", "a.*", "");
    ASSERT_SENT(OTHER_CLIENT, "a.last");
    ASSERT_NOT_SENT(OTHER_CLIENT, "a.first");
    rig_wait(&rig, TOPICS_BACKLOG_NS + 1);
    ck_assert_uint_eq(node_stats(rig.node).topics.backlog_size, 0);
}
