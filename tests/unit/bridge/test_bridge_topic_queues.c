/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_topic_queues.c - publications that wait: who is affected by a full queue, where drops count, and a link that drains. */
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

TEST_TIMEOUT(120)
TEST_FIXTURE(set_up, tear_down)

#define ALARM_RULE(more) "      - {id: alarm, match: {topic: 'a.alarm'" more "}, action: accept}\n"
#define REST_RULE                                                                                  \
    "      - {id: rest, match: {topic: 'a.{t}'}, set: {topic: 'b.{t}'}, action: accept}\n"
#define POLICY(rules)                                                                              \
    "export: {rules: [{id: all, action: accept}]}\n"                                               \
    "import: {rules: [{id: all, action: accept}]}\n"                                               \
    "topics:\n  export:\n    rules:\n" rules "  import:\n    rules:\n" rules

#define LARGE_SIZE ((size_t)512 * 1024)

static void
open_topics(const char *policy)
{
    rig.memory_max = (size_t)2048 * 1024 * 1024;
    open_world(policy);
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("#")), NO_TEXTS);
    carry(
        far[TO_EU], (struct link_interest){ .term = 7, .exports = true, .patterns = LIST(T("#")) });
    pass(SEC_NS);
}

static void
publish(enum policy_direction direction, const char *topic, struct span payload)
{
    const struct pubsub_publish message = { .topic = span_from_text(topic), .payload = payload };
    if (direction == POLICY_EXPORT) {
        rig_peer_publish(&rig, node, (struct fabric_publication){ .published = message });
    } else {
        rig_far_publish(&rig, far[TO_EU],
            (struct link_publish){
                .term = term_at(TO_EU), .topic = message.topic, .payload = payload });
    }
}

static uint64_t
count_of(enum policy_direction direction, enum topic_result result)
{
    return bridge_session_topics(us(), TO_EU)->counters[direction].results[result];
}

static void
congest(uint32_t conn)
{
    rig_push_event(&rig, conn, 0, (struct event){ .kind = EVENT_CONGESTED });
    rig_run(&rig);
}

/* Publish a.bulk until the direction refuses it. The node must be congested for imports. */
static void
fill(enum policy_direction direction)
{
    struct span payload = padded("\"", LARGE_SIZE, "\"");
    for (uint32_t sent = 0; count_of(direction, TOPIC_QUEUE_FULL) == 0; sent++) {
        ck_assert_msg(sent < 100000, "the queue does not fill");
        publish(direction, "a.bulk", payload);
    }
}

static uint64_t
dropped_on_topic(enum policy_direction direction, const char *topic)
{
    struct recent_topics recent;
    uint32_t i = 0;
    bridge_view_recent_topics(us(), TO_EU, direction, &recent);
    while (i < recent.count && !span_is(recent.items[i].topic, topic)) {
        i++;
    }
    ck_assert_uint_lt(i, recent.count);
    return recent.items[i].use.dropped;
}

static uint64_t
dropped_by_rule(enum policy_direction direction, uint32_t rule)
{
    return bridge_link_topics(us(), TO_EU)->sides[direction].rules[rule].use.dropped;
}

static uint32_t
count_at_node(uint32_t conn)
{
    struct fabric_publication publication;
    uint32_t count = 0;
    for (uint32_t i = 0; i < rig.conns[conn].inbox_count; i++) {
        count += rig_read_publication(&rig, rig.conns[conn].inbox[i], &publication);
    }
    return count;
}

/* Of whole frames; the last is in `frame`. */
static uint32_t
count_at_eu(void)
{
    return rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame);
}

/* Who is affected. */

TEST_LOOP(full_queue_does_not_affect_the_other_direction, 0, 2)
{
    enum policy_direction full = (enum policy_direction)_i;
    enum policy_direction other = full == POLICY_EXPORT ? POLICY_IMPORT : POLICY_EXPORT;
    open_topics(POLICY(REST_RULE));
    congest(node->conn);
    fill(full);
    for (uint32_t i = 0; i < 8; i++) {
        publish(other, "a.x", padded("\"", LARGE_SIZE, "\""));
    }
    /* An export passes when it leaves the log. */
    const struct stream_books *books = &bridge_link_topics(us(), TO_EU)->streams.books;
    ck_assert_uint_eq(other == POLICY_IMPORT ? count_of(other, TOPIC_PASSED)
                                             : books->waiting + books->results[TOPIC_PASSED],
        8);
}

TEST(blocked_node_does_not_take_the_queue_of_another)
{
    open_topics(POLICY(ALARM_RULE("") REST_RULE));
    const struct rig_peer *slow = rig_peer_join(&rig, US, "ws://slow:1");
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("b.bulk")), NO_TEXTS);
    rig_peer_subscribe(&rig, slow, "t", (struct text_list)LIST(T("a.alarm")), NO_TEXTS);
    congest(node->conn);
    congest(slow->conn);
    fill(POLICY_IMPORT);
    for (uint32_t i = 0; i < 3; i++) {
        publish(POLICY_IMPORT, "a.alarm", padded("\"", LARGE_SIZE, "\""));
    }
    ck_assert_uint_le(bridge_topics_queued(us(), TO_EU, POLICY_IMPORT), PUBLICATIONS_QUEUE_MAX);
    rig_push_event(&rig, slow->conn, 0, (struct event){ .kind = EVENT_DRAINED });
    pass(100 * MS_NS);
    ck_assert_uint_eq(count_at_node(slow->conn), 3);
    ck_assert_uint_eq(dropped_on_topic(POLICY_IMPORT, "a.bulk"), 1 + 3);
}

TEST(rule_overtakes_the_full_queue_of_another)
{
    open_topics(POLICY(ALARM_RULE("") REST_RULE));
    fill(POLICY_EXPORT);
    publish(POLICY_EXPORT, "a.alarm", SPAN("1"));
    publish(POLICY_EXPORT, "a.same-rule", SPAN("2"));
    publish(POLICY_EXPORT, "a.alarm", padded("\"", LARGE_SIZE, "\""));
    pass(100 * MS_NS);
    ck_assert_uint_eq(count_at_eu(), 1);
    ck_assert(span_is(frame.publish.topic, "a.alarm"));
    ck_assert_uint_eq(dropped_on_topic(POLICY_EXPORT, "a.alarm"), 0);
    ck_assert_uint_eq(dropped_on_topic(POLICY_EXPORT, "a.bulk"), 2);
}

/* Row 0 gets the rule by a reload, and row 1 when its validity begins. Row 2 loses it again by a second reload. */
TEST_LOOP(topic_keeps_its_order_when_it_gets_another_rule, 0, 3)
{
    open_topics(_i == 0 ? POLICY(REST_RULE)
                        : POLICY("      - {id: alarm, match: {topic: a.alarm}, action: accept,\n"
                                 "         valid: {from: '2026-11-22T08:20:00Z'}}\n" REST_RULE));
    publish(POLICY_EXPORT, "a.bulk", padded("\"", LARGE_SIZE, "\""));
    publish(POLICY_EXPORT, "a.alarm", SPAN("1"));
    if (_i != 1) {
        reload(POLICY(ALARM_RULE("") REST_RULE));
    } else {
        rig.now.wall = wall_after(rig.now.wall, 60 * SEC_NS);
    }
    publish(POLICY_EXPORT, "a.alarm", SPAN("2"));
    if (_i == 2) {
        reload(POLICY(REST_RULE));
    }
    for (uint32_t turns = 0; count_at_eu() < 2; turns++) {
        ck_assert_uint_lt(turns, 250);
        pass(100 * MS_NS);
    }
    ck_assert_uint_eq(count_at_eu(), 2);
    ck_assert(span_is(frame.publish.payload, "2"));
    ck_assert(span_is(frame.publish.topic, _i == 2 ? "b.alarm" : "a.alarm"));
}

/* Counting. */

static void
let_expire(void)
{
    for (uint32_t i = 0; i < 9; i++) {
        rig_pass(&rig, 4 * SEC_NS);
        rig_far_send(&rig, far[TO_EU], &(struct link_frame){ .type = LINK_FRAME_PING });
    }
}

static void
let_expire_at_running_node(void)
{
    pass(36 * SEC_NS);
}

static void
end_session(void)
{
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    for (uint32_t i = 0; i < 9; i++) {
        rig_pass(&rig, 4 * SEC_NS);
    }
}

static void
lose_node(void)
{
    rig_disconnect(&rig, node->conn, SPAN("reset"));
    rig_run(&rig);
}

static const struct {
    const char *name;
    enum policy_direction direction;
    void (*happen)(void);
    enum topic_result result;
} losses[] = {
    { "expired before the link", POLICY_EXPORT, let_expire, TOPIC_EXPIRED },
    { "the session ends", POLICY_EXPORT, end_session, TOPIC_LINK_DOWN },
    { "expired before the node", POLICY_IMPORT, let_expire_at_running_node, TOPIC_EXPIRED },
    { "the node is silent", POLICY_IMPORT, let_expire, TOPIC_NODE_DOWN },
    { "the node goes", POLICY_IMPORT, lose_node, TOPIC_NODE_DOWN },
};

TEST_LOOP(drop_from_a_queue_counts_on_its_topic_and_rule, 0, COUNT_OF(losses))
{
    enum policy_direction direction = losses[_i].direction;
    open_topics(POLICY(ALARM_RULE("") REST_RULE));
    congest(node->conn);
    publish(direction, "a.bulk", padded("\"", LARGE_SIZE, "\""));
    publish(direction, "a.alarm", SPAN("1"));
    publish(direction, "a.alarm", SPAN("2"));
    losses[_i].happen();
    /* The first export of each rule was in the lane. */
    uint64_t uncertain = direction == POLICY_EXPORT ? 2 : 0;
    ck_assert_uint_eq(count_of(direction, TOPIC_UNCERTAIN), uncertain);
    ck_assert_msg(count_of(direction, losses[_i].result) == 3 - uncertain, "%s", losses[_i].name);
    ck_assert_uint_eq(dropped_on_topic(direction, "a.alarm"), 2);
    ck_assert_uint_eq(dropped_on_topic(direction, "a.bulk"), 1);
    ck_assert_uint_eq(dropped_by_rule(direction, 0), 2);
    ck_assert_uint_eq(dropped_by_rule(direction, 1), 1);
}

TEST(losses_at_a_blocked_server_count_on_32_topics)
{
    char topic[16];
    open_topics(POLICY(REST_RULE));
    add_server("ws://us-server:1");
    rig_peer_subscribe(&rig, &server, "t", (struct text_list)LIST(T("b.#")), NO_TEXTS);
    for (uint32_t i = 0; i < 2 * 33; i++) {
        snprintf(topic, sizeof(topic), "a.%u", i % 33);
        publish(POLICY_IMPORT, topic, SPAN("1"));
    }
    rig_disconnect(&rig, accept_dial(), SPAN("keepalive ping timeout"));
    rig_run(&rig);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_EXPIRED), 2 * 33);
    ck_assert_uint_eq(dropped_on_topic(POLICY_IMPORT, "a.31"), 2);
    ck_assert_uint_eq(dropped_on_topic(POLICY_IMPORT, "a.32"), 0);
}

TEST(losses_at_a_blocked_server_do_not_count_on_the_next_link_of_that_index)
{
    open_topics(POLICY(REST_RULE));
    add_server("ws://us-server:1");
    rig_peer_subscribe(&rig, &server, "t", (struct text_list)LIST(T("b.#")), NO_TEXTS);
    publish(POLICY_IMPORT, "a.x", SPAN("1"));
    uint32_t blocked = accept_dial();
    struct bridge_link_config links[LINK_COUNT] = { [TO_AP] = rig.bridges[US].links[TO_AP] };
    struct bridge_config config = rig.bridges[US].config;
    config.links = links;
    ck_assert(bridge_reconfigure(us(), &config));
    pass(SEC_NS);
    ck_assert(bridge_index_is_free(us(), TO_EU));
    links[TO_EU] = links[TO_AP];
    links[TO_EU].session.name = links[TO_EU].session.federation = SPAN("sa");
    ck_assert(bridge_reconfigure(us(), &config));
    rig_disconnect(&rig, blocked, SPAN("keepalive ping timeout"));
    rig_run(&rig);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_EXPIRED), 0);
}

/* Draining. */

static void
stop_bridge(void)
{
    rig_stop(&rig, US);
}

static void
drain_link(void)
{
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
}

static void
drain_partner(void)
{
    rig_far_send(&rig, far[TO_EU], &(struct link_frame){ .type = LINK_FRAME_DRAIN });
}

static void (*const drains[])(void) = { stop_bridge, drain_link, drain_partner };

/* The node calls eu, which does not answer. Returns the call_id. */
static uint64_t
begin_slow_call(void)
{
    rig_far_announce(&rig, far[TO_EU], 4, "eu", (struct rib_route){ .route_id = 1, .name = "f" });
    rig_peer_call(&rig, node, "f", "[]");
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_CALL, &frame), 1);
    return frame.call.call_id;
}

TEST_LOOP(publications_flow_while_a_call_keeps_a_draining_link_open, 0, COUNT_OF(drains))
{
    open_topics(POLICY(REST_RULE));
    begin_slow_call();
    drains[_i]();
    for (uint32_t count = 1; count <= 3; count++) {
        pass(SEC_NS);
        ck_assert_int_eq(rig_link_stats(&rig, US, TO_EU).state, LINK_DRAINING);
        publish(POLICY_EXPORT, "a.x", SPAN("1"));
        publish(POLICY_IMPORT, "a.x", SPAN("1"));
        ck_assert_uint_eq(count_at_eu(), count);
        ck_assert_uint_eq(count_at_node(node->conn), count);
    }
}

TEST(publications_do_not_extend_the_time_for_calls)
{
    open_topics(POLICY(REST_RULE));
    begin_slow_call();
    rig_stop(&rig, US);
    for (uint64_t passed_ns = 0; passed_ns < BRIDGE_DRAIN_NS; passed_ns += 500 * MS_NS) {
        ck_assert(!rig.bridges[US].finished);
        publish(POLICY_EXPORT, "a.bulk", padded("\"", 2 * LARGE_SIZE, "\""));
        pass(500 * MS_NS);
    }
    ck_assert(rig.bridges[US].finished);
    ck_assert_uint_gt(count_of(POLICY_EXPORT, TOPIC_LINK_DOWN), 0);
}

TEST_LOOP(link_closes_after_its_last_call_although_publications_go_on, 0, 2)
{
    struct link_frame done = { .type = LINK_FRAME_MARK };
    done.mark = (struct link_mark){ .features = (uint8_t)RIG_FEATURES, .calls_done = true };
    open_topics(POLICY(REST_RULE));
    const struct link_reply reply = { .call_id = begin_slow_call(), .body = SPAN("1") };
    drains[_i]();
    pass(SEC_NS);
    publish(POLICY_EXPORT, "a.x", SPAN("1"));
    rig_far_send(
        &rig, far[TO_EU], &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = reply });
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        done.mark.received = rig_link_stats(&rig, US, link).session->sequence_acked;
        rig_far_send(&rig, far[link], &done);
    }
    publish(POLICY_EXPORT, "a.x", SPAN("2"));
    ck_assert_uint_eq(count_at_eu(), 1);
    /* The partner confirms nothing, and the node answers no fence, so both waits run out. */
    for (uint32_t turn = 0; turn < 40; turn++) {
        ck_assert(turn > 0 || !rig.conns[far[TO_EU]].closing);
        publish(POLICY_EXPORT, "a.x", SPAN("3"));
        pass(100 * MS_NS);
    }
    ck_assert(rig.conns[far[TO_EU]].closing);
}

TEST_LOOP(quiet_rule_exports_while_a_closing_link_sends_its_backlog, 0, 2)
{
    struct link_frame done = { .type = LINK_FRAME_MARK };
    done.mark = (struct link_mark){ .features = (uint8_t)RIG_FEATURES, .calls_done = true };
    open_topics(POLICY(ALARM_RULE("") REST_RULE));
    const struct link_reply reply = { .call_id = begin_slow_call(), .body = SPAN("1") };
    drains[_i]();
    pass(SEC_NS);
    fill(POLICY_EXPORT);
    rig_far_send(
        &rig, far[TO_EU], &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = reply });
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        done.mark.received = rig_link_stats(&rig, US, link).session->sequence_acked;
        rig_far_send(&rig, far[link], &done);
    }
    uint64_t passed = count_of(POLICY_EXPORT, TOPIC_PASSED);
    publish(POLICY_EXPORT, "a.bulk", SPAN("1"));
    publish(POLICY_EXPORT, "a.alarm", SPAN("1"));
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_PASSED), passed + 1);
    pass(_i == 0 ? 4200 * MS_NS : 2200 * MS_NS); /* a stop waits longer */
    ck_assert(rig.conns[far[TO_EU]].closing);
}
