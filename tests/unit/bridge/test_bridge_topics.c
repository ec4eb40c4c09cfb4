/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_topics.c - each result of a publication, replies, the election's rare cases, limits, and want of memory. */
#include "bridge/topics/rules/replies.h"
#include "core/member/calls/server_pool.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

TEST_TIMEOUT(120)
TEST_FIXTURE(set_up, tear_down)

#define SIDE(replies)                                                                              \
    "    rules:\n"                                                                                 \
    "      - {id: secret, match: {topic: 'secret.**'}, action: reject}\n"                          \
    "      - {id: slow, match: {topic: 'a.slow'}, limits: {rate: 1/m, burst: 1}, action: "         \
    "accept}\n"                                                                                    \
    "      - {id: small, match: {topic: 'a.small'}, limits: {size: 16B}, replies: true, action: "  \
    "accept}\n"                                                                                    \
    "      - {id: wrap, match: {topic: 'wrap.{t**}'}, set: {topic: '{t}'}, action: accept}\n"      \
    "      - {id: rest, match: {topic: ['a.*', 'b.*']}, replies: " replies ", action: accept}\n"
#define RULES(replies) "topics:\n  export:\n" SIDE(replies) "  import:\n" SIDE(replies)

static struct fabric_publication got; /* the newest that count_got() has found */
static struct item_key subscription;
static uint64_t first_term; /* of the link to eu */

/* The node subscribes to a.#, and both far bridges export and want it. */
static void
open_topics(void)
{
    open_world(RULES("true"));
    subscription = rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.#")), NO_TEXTS);
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        carry(far[link],
            (struct link_interest){ .term = 7, .exports = true, .patterns = LIST(T("a.#")) });
    }
    pass(SEC_NS);
    first_term = term_at(TO_EU);
    ck_assert_uint_ne(first_term, 0);
}

static uint64_t
count_of(enum policy_direction direction, enum topic_result result)
{
    return bridge_session_topics(us(), TO_EU)->counters[direction].results[result];
}

static uint32_t
count_got(uint32_t conn)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < rig.conns[conn].inbox_count; i++) {
        count += rig_read_publication(&rig, rig.conns[conn].inbox[i], &got);
    }
    return count;
}

/* As the bridge has told eu. */
static uint64_t
term(void)
{
    return term_at(TO_EU);
}

static void
send_in(struct link_publish publish)
{
    publish.term = publish.term == 0 ? term() : publish.term;
    publish.topic = publish.topic.size == 0 ? SPAN("a.x") : publish.topic;
    rig_far_publish(&rig, far[TO_EU], publish);
}

static void
send_out(struct pubsub_publish message)
{
    message.topic = message.topic.size == 0 ? SPAN("a.x") : message.topic;
    rig_peer_publish(&rig, node, (struct fabric_publication){ .published = message });
}

static void
congest(uint32_t conn, bool congested)
{
    rig_push_event(
        &rig, conn, 0, (struct event){ .kind = congested ? EVENT_CONGESTED : EVENT_DRAINED });
    rig_run(&rig);
}

/* Results. */

#define DEEP_8 "[[[[[[[["
#define DEEP   DEEP_8 DEEP_8 DEEP_8 DEEP_8 DEEP_8 DEEP_8 DEEP_8 DEEP_8 DEEP_8
#define SHUT_8 "]]]]]]]]"
#define SHUT   SHUT_8 SHUT_8 SHUT_8 SHUT_8 SHUT_8 SHUT_8 SHUT_8 SHUT_8 SHUT_8

static const struct {
    const char *name;
    struct link_publish publish;
    enum topic_result result;
} imports[] = {
    { "plain", { .topic = T("a.x") }, TOPIC_PASSED },
    { "renamed", { .topic = T("wrap.a.x") }, TOPIC_PASSED },
    { "id that is not UTF-8", { .message_id = T("\xff") }, TOPIC_INVALID },
    { "publisher that is not UTF-8", { .publisher = T("\xed\xa0\x80") }, TOPIC_INVALID },
    { "rejected", { .topic = T("secret.x") }, TOPIC_DENIED },
    { "no rule", { .topic = T("other") }, TOPIC_DENIED },
    { "reserved after the rename", { .topic = T("wrap.mpreg.discovery.delta") }, TOPIC_DENIED },
    { "reply topic of a bridge", { .topic = T("wrap.reply.mpreg-bridge.0.0") }, TOPIC_DENIED },
    { "no subscriber", { .topic = T("b.x") }, TOPIC_NO_INTEREST },
    { "another term", { .term = 99 }, TOPIC_NOT_CARRIER },
    { "above limits.size", { .topic = T("a.small"), .payload = T("\"0123456789abc\"") },
        TOPIC_TOO_LARGE },
    { "at limits.size", { .topic = T("a.small"), .payload = T("\"0123456789ab\"") }, TOPIC_PASSED },
    { "no id", { .message_id = T("") }, TOPIC_INVALID },
    { "no payload", { .payload = T("") }, TOPIC_INVALID },
    { "payload with a second member", { .payload = T("1,\"topic\":\"mpreg.x\"") }, TOPIC_INVALID },
    { "payload that is not UTF-8", { .payload = T("\"\xff\"") }, TOPIC_INVALID },
    { "deep payload", { .payload = T(DEEP SHUT) }, TOPIC_INVALID },
    { "headers that are no object", { .headers = T("[]") }, TOPIC_INVALID },
    { "null headers", { .headers = T("null") }, TOPIC_INVALID },
    { "topic with a control character", { .topic = T("a.\n") }, TOPIC_INVALID },
    { "reply to nothing", { .answers = 5 }, TOPIC_LATE_REPLY },
};

TEST_LOOP(import_has_its_result_and_the_link_goes_on, 0, COUNT_OF(imports))
{
    open_topics();
    send_in(imports[_i].publish);
    ck_assert_msg(count_of(POLICY_IMPORT, imports[_i].result) == 1, "%s", imports[_i].name);
    uint32_t passed = imports[_i].result == TOPIC_PASSED;
    ck_assert_uint_eq(count_got(node->conn), passed);
    send_in((struct link_publish){ .payload = SPAN("2") });
    ck_assert_uint_eq(count_got(node->conn), passed + 1);
    ck_assert(span_is(got.published.payload, "2"));
}

static const struct {
    const char *name;
    struct pubsub_publish message;
    enum topic_result result;
} exports[] = {
    { "plain", { .topic = T("a.x") }, TOPIC_PASSED },
    { "renamed", { .topic = T("wrap.a.x") }, TOPIC_PASSED },
    { "rejected", { .topic = T("secret.x") }, TOPIC_DENIED },
    { "reserved after the rename", { .topic = T("wrap.mpreg") }, TOPIC_DENIED },
    { "not asked for", { .topic = T("b.x") }, TOPIC_NO_INTEREST },
    { "above limits.size", { .topic = T("a.small"), .payload = T("\"0123456789abc\"") },
        TOPIC_TOO_LARGE },
};

TEST_LOOP(export_has_its_result, 0, COUNT_OF(exports))
{
    open_topics();
    send_out(exports[_i].message);
    ck_assert_msg(count_of(POLICY_EXPORT, exports[_i].result) == 1, "%s", exports[_i].name);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame),
        exports[_i].result == TOPIC_PASSED);
}

TEST(each_result_has_a_name_and_a_text)
{
    for (uint32_t i = 0; i < TOPIC_RESULT_COUNT; i++) {
        ck_assert_uint_gt(strlen(topic_result_name(i)), 0);
        ck_assert_uint_gt(strlen(topic_result_text((enum topic_result)i)), 0);
    }
}

TEST(rate_is_limited_in_each_direction)
{
    open_topics();
    for (uint32_t i = 0; i < 3; i++) {
        send_in((struct link_publish){ .topic = SPAN("a.slow") });
        send_out((struct pubsub_publish){ .topic = SPAN("a.slow") });
    }
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_RATE_LIMITED), 2);
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_RATE_LIMITED), 2);
    ck_assert_uint_eq(count_got(node->conn), 1);
}

TEST(export_without_a_session_is_link_down)
{
    open_topics();
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    send_out((struct pubsub_publish){ .payload = SPAN("1") });
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_AP], LINK_FRAME_PUBLISH, &frame), 1);
    for (int i = 0; i < 32; i++) {
        rig_pass(&rig, SEC_NS);
    }
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_LINK_DOWN), 1);
}

TEST(interest_of_a_departed_bridge_ends_when_another_one_carries)
{
    rig.max_bridges = 2;
    open_topics();
    uint32_t second = rig_far_join(&rig, US, "eu", "eu-2");
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    send_out((struct pubsub_publish){ .payload = SPAN("1") });
    ck_assert_uint_eq(bridge_link_topics(us(), TO_EU)->streams.books.waiting, 1);
    carry(second, (struct link_interest){ .term = 1 });
    send_out((struct pubsub_publish){ .payload = SPAN("2") });
    ck_assert_uint_eq(bridge_link_topics(us(), TO_EU)->streams.books.results[TOPIC_NO_INTEREST], 1);
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_NO_INTEREST), 1);
}

TEST(relayed_and_imported_copies_are_not_exported)
{
    open_topics();
    struct fabric_publication copy = { .published.topic = SPAN("a.x") };
    copy.headers.routing_path = (struct text_list)LIST(T("ws://other:1"), T("ws://us-node:1"));
    rig_peer_publish(&rig, node, copy);
    copy.headers = (struct fabric_headers){ .correlation_id = SPAN(FEED_ID_PREFIX "1") };
    rig_peer_publish(&rig, node, copy);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 0);
}

TEST(timestamp_far_ahead_becomes_the_present)
{
    open_topics();
    send_in((struct link_publish){ .timestamp = { RIG_EPOCH_NS + 30 * (int64_t)SEC_NS } });
    ck_assert_uint_eq(count_got(node->conn), 1);
    ck_assert_int_eq(got.published.timestamp.ns, RIG_EPOCH_NS + 30 * (int64_t)SEC_NS);
    send_in((struct link_publish){ .timestamp = { INT64_MAX } });
    ck_assert_uint_eq(count_got(node->conn), 2);
    ck_assert_int_eq(got.published.timestamp.ns, rig.now.wall.ns);
}

/* Queues. */

TEST(queue_to_a_node_keeps_the_order_and_expires)
{
    open_topics();
    congest(node->conn, true);
    send_in((struct link_publish){ .payload = SPAN("1") });
    pass(PUBLICATION_WAIT_MAX_NS);
    send_in((struct link_publish){ .payload = SPAN("2") });
    send_in((struct link_publish){ .payload = SPAN("3") });
    ck_assert_uint_eq(count_got(node->conn), 0);
    congest(node->conn, false);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_EXPIRED), 1);
    ck_assert_uint_eq(count_got(node->conn), 2);
    ck_assert(span_is(got.published.payload, "3"));
    ck_assert_uint_eq(bridge_topics_queued(us(), TO_EU, POLICY_IMPORT), 0);
}

TEST_LOOP(queues_are_bounded_and_spare_the_other_link, 0, 2)
{
    const size_t size = (size_t)512 * 1024;
    enum policy_direction direction = (enum policy_direction)_i;
    rig.memory_max = (size_t)2048 * 1024 * 1024;
    open_topics();
    struct span payload = padded("\"", size, "\"");
    congest(node->conn, true);
    carry(far[TO_AP], (struct link_interest){ .exports = true });
    for (size_t sent = 0; sent < PUBLICATIONS_QUEUE_MAX + 4 * size; sent += size) {
        if (direction == POLICY_IMPORT) {
            send_in((struct link_publish){ .payload = payload });
        } else {
            send_out((struct pubsub_publish){ .payload = payload });
        }
    }
    ck_assert_uint_gt(count_of(direction, TOPIC_QUEUE_FULL), 0);
    ck_assert_uint_le(bridge_topics_queued(us(), TO_EU, direction), PUBLICATIONS_QUEUE_MAX);
    ck_assert_uint_gt(bridge_topics_queued(us(), TO_EU, direction), PUBLICATIONS_QUEUE_MAX / 2);
    rig_far_publish(
        &rig, far[TO_AP], (struct link_publish){ .term = term_at(TO_AP), .topic = SPAN("a.x") });
    ck_assert_uint_eq(
        bridge_session_topics(us(), TO_AP)->counters[POLICY_IMPORT].results[TOPIC_PASSED], 1);
}

TEST(node_that_goes_loses_its_queue)
{
    open_topics();
    congest(node->conn, true);
    send_in((struct link_publish){ .payload = SPAN("1") });
    rig_disconnect(&rig, node->conn, SPAN("reset"));
    rig_run(&rig);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_NODE_DOWN), 1);
    ck_assert_uint_eq(bridge_topics_queued(us(), TO_EU, POLICY_IMPORT), 0);
}

TEST(server_gets_each_link_on_a_connection_of_its_own)
{
    open_topics();
    add_server("ws://us-server:1");
    rig_peer_subscribe(&rig, &server, "t", (struct text_list)LIST(T("b.#")), NO_TEXTS);
    send_in((struct link_publish){ .topic = SPAN("b.x") });
    rig_peer_refuse(&rig, &server);
    pass(MEMBER_STATUS_NS + SEC_NS);
    uint32_t of_eu = accept_dial();
    ck_assert_uint_eq(count_got(of_eu), 1);
    ck_assert_uint_eq(got.headers.routing_path.count, 0);
    ck_assert_int_eq(got.headers.hop_budget, -1);
    rig_far_publish(
        &rig, far[TO_AP], (struct link_publish){ .term = term_at(TO_AP), .topic = SPAN("b.x") });
    ck_assert_uint_eq(count_got(accept_dial()), 1);
    ck_assert_uint_eq(count_got(server.conn), 0);
    /* A server closes a connection after 60 s without a message. */
    pass(POOL_IDLE_NS + MEMBER_STATUS_NS + SEC_NS);
    ck_assert(rig.conns[of_eu].closing);
    ck_assert(!rig.conns[server.conn].closing);
}

TEST(blocked_server_is_not_overtaken_by_a_new_connection)
{
    open_topics();
    add_server("ws://us-server:1");
    rig_peer_subscribe(&rig, &server, "t", (struct text_list)LIST(T("b.#")), NO_TEXTS);
    send_in((struct link_publish){ .topic = SPAN("b.x") });
    rig_disconnect(&rig, accept_dial(), SPAN("keepalive ping timeout"));
    send_in((struct link_publish){ .topic = SPAN("b.x") });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_EXPIRED), 1);
    pass(20 * SEC_NS);
    for (uint32_t i = 0; i < rig.dial_count; i++) {
        ck_assert(!span_equal(rig.dials[i].address, server.url));
    }
}

TEST(each_node_with_subscribers_gets_one_copy)
{
    static const char *const urls[] = { "ws://n1:1", "ws://n2:1", "ws://n3:1", "ws://n4:1",
        "ws://n5:1" };
    open_topics();
    for (size_t i = 0; i < COUNT_OF(urls); i++) {
        rig_peer_subscribe(&rig, rig_peer_join(&rig, US, urls[i]), urls[i],
            (struct text_list)LIST(T("a.*"), T("#")), NO_TEXTS);
    }
    rig_peer_subscribe(&rig, node, "second", (struct text_list)LIST(T("#")), NO_TEXTS);
    send_in((struct link_publish){ .payload = SPAN("1") });
    for (uint32_t i = 0; i < rig.peer_count; i++) {
        ck_assert_uint_eq(count_got(rig.peers[i].conn), 1);
    }
}

TEST(link_that_is_removed_frees_what_waits_for_it)
{
    open_topics();
    struct bridge_link_config links[LINK_COUNT] = { [TO_AP] = rig.bridges[US].links[TO_AP] };
    struct bridge_config config = rig.bridges[US].config;
    config.links = links;
    congest(node->conn, true);
    send_in((struct link_publish){ .token = 3 });
    send_out((struct pubsub_publish){ .payload = padded("\"", 4000000, "\"") });
    ck_assert_uint_gt(bridge_topics_queued(us(), TO_EU, POLICY_IMPORT), 0);
    ck_assert_uint_gt(bridge_topics_queued(us(), TO_EU, POLICY_EXPORT), 0);
    ck_assert(bridge_reconfigure(us(), &config));
    pass(SEC_NS);
    ck_assert(bridge_index_is_free(us(), TO_EU));
    ck_assert_uint_eq(bridge_topics_queued(us(), TO_EU, POLICY_EXPORT), 0);
    /* The index goes to another partner, which inherits nothing. */
    links[TO_EU] = links[TO_AP];
    links[TO_EU].session.name = links[TO_EU].session.federation = SPAN("sa");
    ck_assert(bridge_reconfigure(us(), &config));
    congest(node->conn, false);
    ck_assert_uint_eq(bridge_topics_queued(us(), TO_EU, POLICY_IMPORT), 0);
    ck_assert_uint_eq(us()->topics.replies.count, 0);
    uint32_t next = rig_far_join(&rig, US, "sa", "sa-1");
    send_out((struct pubsub_publish){ .payload = SPAN("1") });
    ck_assert_uint_eq(rig_far_heard(&rig, next, LINK_FRAME_PUBLISH, &frame), 0);
}

/* Replies. */

/* The token that eu gets. */
static uint64_t
ask(const char *topic, const char *headers)
{
    send_out((struct pubsub_publish){
        .topic = span_from_text(topic), .headers = span_from_text(headers) });
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 0);
    ck_assert(span_is(frame.publish.headers, "{}"));
    return frame.publish.token;
}

#define ASKING "{\"reply_to\":\"reply.1\"}"

/* The topic on which the node may answer a request of eu with token 9. */
static struct span
be_asked(void)
{
    const struct span head = SPAN("{\"k\":1,\"reply_to\":\"");
    send_in((struct link_publish){ .token = 9,
        .headers = SPAN("{\"reply\\u005fto\":\"chosen\",\"k\":1,\"reply_to\":\"chosen\"}") });
    ck_assert_uint_gt(count_got(node->conn), 0);
    ck_assert(span_starts_with(got.published.headers, head));
    struct span topic = span_after(got.published.headers, head.size);
    ck_assert(span_starts_with(topic, SPAN(REPLIES_TOPIC_PREFIX)));
    return span_part(topic, 0, topic.size - 2);
}

TEST(token_is_good_only_on_its_link)
{
    open_topics();
    uint64_t token = ask("a.x", ASKING);
    rig_far_publish(&rig, far[TO_AP], (struct link_publish){ .answers = token });
    ck_assert_uint_eq(
        bridge_session_topics(us(), TO_AP)->counters[POLICY_IMPORT].results[TOPIC_LATE_REPLY], 1);
    ck_assert_uint_eq(count_got(node->conn), 0);
    send_in((struct link_publish){ .answers = token, .token = 4, .headers = SPAN(ASKING) });
    ck_assert_uint_eq(count_got(node->conn), 1);
    ck_assert(span_is(got.published.topic, "reply.1"));
    ck_assert(span_is(got.published.headers, "{}"));
}

TEST(token_of_an_imported_request_takes_no_reply_from_the_link)
{
    open_topics();
    send_in((struct link_publish){ .answers = replies_token(us(), be_asked()) });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_LATE_REPLY), 1);
    ck_assert_uint_eq(count_got(node->conn), 1);
}

TEST(reply_beyond_the_most_is_late)
{
    open_topics();
    uint64_t token = ask("a.x", ASKING);
    struct span topic = be_asked();
    for (uint32_t i = 0; i <= REPLIES_MAX; i++) {
        send_in((struct link_publish){ .answers = token });
        send_out((struct pubsub_publish){ .topic = topic });
    }
    ck_assert_uint_eq(count_got(node->conn), 1 + REPLIES_MAX);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_LATE_REPLY), 1);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 1 + REPLIES_MAX);
    ck_assert_uint_eq(frame.publish.answers, 9);
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_LATE_REPLY), 1);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_AP], LINK_FRAME_PUBLISH, &frame), 1);
}

TEST(tokens_expire)
{
    open_topics();
    uint64_t token = ask("a.x", ASKING);
    struct span topic = be_asked();
    pass(REPLIES_WAIT_NS - SEC_NS);
    send_in((struct link_publish){ .answers = token });
    ck_assert_uint_eq(count_got(node->conn), 2);
    pass(2 * SEC_NS);
    send_in((struct link_publish){ .answers = token });
    send_out((struct pubsub_publish){ .topic = topic });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_LATE_REPLY), 1);
    ck_assert_uint_eq(us()->topics.unknown_replies, 1);
    ck_assert_uint_eq(us()->topics.replies.count, 0);
}

TEST(reply_is_judged_by_the_present_rule_of_its_request)
{
    open_topics();
    uint64_t small = ask("a.small", ASKING);
    send_in((struct link_publish){ .answers = small, .payload = padded("\"", 17, "\"") });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_TOO_LARGE), 1);
    uint64_t token = ask("a.x", ASKING);
    struct span topic = be_asked();
    reload(RULES("false"));
    send_in((struct link_publish){ .answers = token });
    send_out((struct pubsub_publish){ .topic = topic });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_DENIED), 1);
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_DENIED), 1);
    ck_assert_uint_eq(ask("a.x", ASKING), 0);
}

TEST(reserved_reply_topic_gets_no_token)
{
    open_topics();
    ck_assert_uint_eq(ask("a.x", "{\"reply_to\":\"mpreg.discovery.delta\"}"), 0);
    ck_assert_uint_eq(ask("a.x", "{\"reply_to\":5}"), 0);
}

TEST(full_link_forgets_its_own_oldest_request)
{
    open_topics();
    uint64_t other = replies_add(
        us(), &(struct reply_route){ .session = bridge_session(us(), TO_AP), .far_token = 1 });
    const struct reply_route route = { .session = bridge_session(us(), TO_EU), .far_token = 1 };
    uint64_t first = replies_add(us(), &route);
    uint64_t last = 0;
    for (uint32_t i = 0; i < REPLY_ROUTES_MAX; i++) {
        last = replies_add(us(), &route);
    }
    ck_assert_uint_le(us()->topics.replies.count, REPLY_ROUTES_MAX);
    ck_assert_ptr_null(replies_find(us(), first));
    ck_assert_ptr_nonnull(replies_find(us(), last));
    ck_assert_ptr_nonnull(replies_find(us(), other));
}

TEST(concurrent_requests_get_replies_above_half_of_memory_max)
{
    open_topics();
    const size_t size = us()->mem.cap / 2;
    void *ballast = mem_resize(&us()->mem, NULL, 0, size);
    ck_assert_ptr_nonnull(ballast);
    uint64_t first = ask("a.x", ASKING);
    (void)ask("a.x", ASKING);
    send_in((struct link_publish){ .answers = first });
    mem_give(&us()->mem, ballast, size);
    ck_assert_uint_eq(count_got(node->conn), 1);
}

/* The election. */

#define SIBLING "ws://us-0:1" /* below ours */

static struct rig_peer *
add_sibling(void)
{
    return rig_peer_join(&rig, US, SIBLING);
}

/* The rig's peers have their URL as instance id. */
static void
claim(const struct rig_peer *sibling, const char *instance, bool carries)
{
    const struct span tags[] = { span_from_text(instance), T("mpreg-bridge:able"),
        T("mpreg-bridge:carries") };
    rig_peer_subscribe(&rig, sibling, "mpreg-bridge:" SIBLING "/carrier/eu", NO_TEXTS,
        (struct text_list){ tags, carries ? 3 : 2 });
}

TEST(claim_of_an_earlier_process_does_not_count)
{
    open_topics();
    struct rig_peer *sibling = add_sibling();
    claim(sibling, "earlier", true);
    pass(SEC_NS);
    ck_assert_uint_eq(term(), first_term);
    claim(sibling, SIBLING, true);
    ck_assert_uint_eq(term(), 0);
    send_in((struct link_publish){ .term = first_term });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_NOT_CARRIER), 1);
    claim(sibling, "earlier", true);
    ck_assert(term() != 0 && term() != first_term);
}

TEST(carrier_stays_beside_an_able_sibling)
{
    open_topics();
    claim(add_sibling(), SIBLING, false);
    pass(3 * SEC_NS);
    ck_assert_uint_eq(term(), first_term);
}

TEST_LOOP(stalled_carrier_delivers_nothing_that_has_waited, 0, 2)
{
    open_topics();
    if (_i == 1) {
        claim(add_sibling(), SIBLING, false);
    }
    /* The process was stopped, and reads before any timer runs. */
    rig.now.mono = instant_after(rig.now.mono, 5 * SEC_NS);
    rig.now.wall = wall_after(rig.now.wall, 5 * SEC_NS);
    send_in((struct link_publish){ .term = first_term });
    ck_assert_uint_eq(count_got(node->conn), _i == 0);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_NOT_CARRIER), _i == 1);
    ck_assert_uint_eq(term(), _i == 0 ? first_term : 0);
}

/* Row 1: the sibling's link stays down. */
TEST_LOOP(bridge_that_wakes_with_a_lower_sibling_waits_for_its_claim, 0, 2)
{
    open_topics();
    struct rig_peer *sibling = add_sibling();
    rig.now.mono = instant_after(rig.now.mono, LIVENESS_STALL_NS + 100 * MS_NS);
    rig.now.wall = wall_after(rig.now.wall, LIVENESS_STALL_NS + 100 * MS_NS);
    rig_peer_subscribe(&rig, sibling, "mpreg-bridge:" SIBLING "/carrier/eu", NO_TEXTS,
        (struct text_list)LIST(T(SIBLING)));
    pass(300 * MS_NS);
    ck_assert_uint_eq(term(), 0);
    if (_i == 0) {
        claim(sibling, SIBLING, true);
    }
    pass(SEC_NS);
    ck_assert(term() != first_term && (term() == 0) == (_i == 0));
}

TEST(interrupted_link_of_a_bridge_with_siblings_needs_few_steps)
{
    rig.resume_window_ns = WINDOW_NS;
    open_topics();
    claim(add_sibling(), SIBLING, false);
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    uint64_t before = rig.bridges[US].steps;
    rig_pass(&rig, 3 * SEC_NS);
    ck_assert_uint_lt(rig.bridges[US].steps - before, 100);
}

TEST(each_of_two_links_to_a_federation_is_watched)
{
    static const char *const names[] = { "eu-1", "eu-2" };
    struct policy *policy = load_policy(RULES("true"));
    const struct rig_link links[] = { { "eu", NULL, policy }, { "eu", NULL, policy } };
    uint32_t marks[LINK_COUNT];
    rig.far_bridges = names;
    rig_add_bridge(&rig, "us", links, LINK_COUNT);
    rig_start(&rig);
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        far[link] = rig_far_join(&rig, US, "eu", names[link]);
    }
    pass(5 * SEC_NS);
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        marks[link] = rig_far_heard(&rig, far[link], LINK_FRAME_MARK, &frame);
    }
    pass(2 * SEC_NS);
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        ck_assert_uint_ge(rig_far_heard(&rig, far[link], LINK_FRAME_MARK, &frame), marks[link] + 4);
    }
}

TEST(changes_of_carrier_open_no_further_connections)
{
    static const char *const names[] = { "eu-1", "eu-2" };
    struct policy *policy = load_policy(RULES("true"));
    const struct rig_link links[] = { { "eu", NULL, policy }, { "eu", NULL, policy } };
    rig.far_bridges = names;
    rig_add_bridge(&rig, "us", links, LINK_COUNT);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        far[link] = rig_far_join(&rig, US, "eu", names[link]);
    }
    carry(far[0], (struct link_interest){ .exports = true });
    pass(SEC_NS);
    add_server("ws://us-server:1");
    rig_peer_subscribe(&rig, &server, "t", (struct text_list)LIST(T("a.#")), NO_TEXTS);
    pass(SEC_NS);
    uint32_t feeds[LINK_COUNT];
    for (uint32_t turn = 0; turn < 3 * LINK_COUNT; turn++) {
        uint32_t link = turn % LINK_COUNT;
        uint32_t round = 1 + turn / LINK_COUNT;
        rig_far_publish(
            &rig, far[link], (struct link_publish){ .term = term_at(link), .topic = SPAN("a.x") });
        if (round == 1) {
            feeds[link] = accept_dial();
        }
        ck_assert_uint_eq(
            bridge_session_topics(us(), link)->counters[POLICY_IMPORT].results[TOPIC_PASSED],
            round);
        ck_assert_uint_eq(count_got(feeds[link]), round);
        carry(far[1 - link], (struct link_interest){ .exports = true });
        carry(far[link], (struct link_interest){ .exports = false });
        rig_say(&rig, feeds[link],
            SPAN("{\"r\":{},\"u\":\"bridge-check-fence\"}")); /* the term's last fence */
        pass(100 * MS_NS);
    }
}

/* Interest and limits. */

TEST(interest_has_the_patterns_of_rules_with_subscribers)
{
    open_topics();
    ck_assert_uint_eq(term(), first_term);
    ck_assert(text_list_has(&frame.interest.patterns, SPAN("b.*")));
    ck_assert(!text_list_has(&frame.interest.patterns, SPAN("a.#")));
    rig_peer_unadvertise(&rig, node, subscription);
    ck_assert_uint_eq(term(), first_term);
    ck_assert_uint_eq(frame.interest.patterns.count, 0);
}

TEST(first_rules_find_the_subscriptions_that_are_there)
{
    open_world("");
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.#")), NO_TEXTS);
    carry(far[TO_EU], (struct link_interest){ .exports = true });
    ck_assert_uint_eq(term(), 0);
    reload(RULES("true"));
    pass(SEC_NS);
    send_in((struct link_publish){ .payload = SPAN("1") });
    ck_assert_uint_eq(count_got(node->conn), 1);
}

TEST(too_many_patterns_become_one_and_the_rules_still_judge)
{
    static char text[64 * (LINK_INTEREST_COUNT_MAX + 2)];
    size_t size = (size_t)snprintf(text, sizeof(text), "topics:\n  import:\n    rules:\n");
    for (uint32_t i = 0; i <= LINK_INTEREST_COUNT_MAX; i++) {
        size += (size_t)snprintf(&text[size], sizeof(text) - size,
            "    - {id: r%u, match: {topic: a.%u}, action: accept}\n", i, i);
    }
    open_topics();
    reload(text);
    ck_assert_uint_eq(term(), first_term);
    ck_assert_uint_eq(frame.interest.patterns.count, 1);
    ck_assert(span_is(frame.interest.patterns.items[0], "#"));
    send_in((struct link_publish){ .topic = SPAN("a.x") });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_DENIED), 1);
}

TEST(headers_have_a_limit)
{
    open_topics();
    for (size_t size = PUBLICATION_HEADERS_MAX; size <= PUBLICATION_HEADERS_MAX + 1; size++) {
        send_in((struct link_publish){ .headers = padded("{\"k\":\"", size, "\"}") });
        send_out((struct pubsub_publish){ .headers = padded("{\"k\":\"", size, "\"}") });
    }
    for (uint32_t direction = 0; direction < 2; direction++) {
        ck_assert_uint_eq(count_of((enum policy_direction)direction, TOPIC_PASSED), 1);
        ck_assert_uint_eq(count_of((enum policy_direction)direction, TOPIC_TOO_LARGE), 1);
    }
}

TEST(unreadable_publication_is_lost_only_where_it_would_have_crossed)
{
    open_topics();
    const struct span name = rig_keep(&rig, padded("a.", 2 * (size_t)NAME_SIZE_MAX, ""));
    send_out((struct pubsub_publish){ .topic = name });
    send_out((struct pubsub_publish){ .publisher = name });
    send_out((struct pubsub_publish){ .headers = SPAN("[]") });
    rig_peer_publish(&rig, node,
        (struct fabric_publication){
            .headers.correlation_id = name, .published.topic = SPAN("a.x") });
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_INVALID), 4);

    const struct span relayed[] = { SPAN("ws://other:1"), node->url };
    rig_peer_publish(&rig, node,
        (struct fabric_publication){
            .headers.routing_path = { relayed, 2 }, .published.topic = name });
    send_out((struct pubsub_publish){ .topic = SPAN("secret.x"), .publisher = name });
    send_out((struct pubsub_publish){ .topic = SPAN("b.x"), .publisher = name });
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_INVALID), 4);
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_DENIED), 1);
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_NO_INTEREST), 1);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 0);
    send_out((struct pubsub_publish){ .topic = SPAN("a.x") });
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_PASSED), 1);
}

TEST(publication_above_the_size_of_its_receiver_is_too_large)
{
    rig.far_frame_size_max = LINK_FRAME_SIZE_MIN;
    open_topics();
    send_out((struct pubsub_publish){ .payload = padded("\"", rig.far_frame_size_max, "\"") });
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_TOO_LARGE), 1);
    send_in((struct link_publish){ .payload = padded("\"", DIALED_MESSAGE_SIZE_MAX, "\"") });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_TOO_LARGE), 1);
}

TEST(payload_with_more_values_than_a_node_scans_is_too_large)
{
    open_topics();
    buf_reset(&rig.wire.out);
    for (uint32_t i = 0; i < JSON_TOKENS_MAX - 8; i++) {
        buf_add_text(&rig.wire.out, i == 0 ? "[0" : ",0");
    }
    buf_add_text(&rig.wire.out, "]");
    struct span payload = rig_keep(&rig, buf_span(&rig.wire.out));
    /* A server takes 20 MiB, so the size is not the reason. */
    add_server("ws://us-server:1");
    rig_peer_subscribe(&rig, &server, "t", (struct text_list)LIST(T("b.#")), NO_TEXTS);
    send_in((struct link_publish){ .topic = SPAN("b.x"), .payload = payload });
    send_in(
        (struct link_publish){ .topic = SPAN("b.x"), .payload = padded("\"", payload.size, "\"") });
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_TOO_LARGE), 1);
    ck_assert_uint_eq(count_of(POLICY_IMPORT, TOPIC_PASSED), 1);
}

TEST(only_the_most_recent_topics_are_kept)
{
    char topic[16];
    open_topics();
    for (uint32_t i = 0; i <= TOPICS_RECENT_MAX; i++) {
        snprintf(topic, sizeof(topic), "secret.%u", i);
        send_in((struct link_publish){ .term = first_term, .topic = span_from_text(topic) });
    }
    struct recent_topics recent;
    bridge_view_recent_topics(us(), TO_EU, POLICY_IMPORT, &recent);
    ck_assert(span_is(recent.items[0].topic, topic));
    ck_assert_uint_eq(recent.count, TOPICS_RECENT_MAX);
}

/* Memory. */

static void
use_everything(void)
{
    struct span payload = padded("\"", 20000, "\"");
    rig_peer_subscribe(&rig, node, "more", (struct text_list)LIST(T("b.*"), T("*.y")), NO_TEXTS);
    carry(
        far[TO_EU], (struct link_interest){ .term = 8, .exports = true, .patterns = LIST(T("#")) });
    send_out((struct pubsub_publish){ .topic = SPAN("secret.x") });
    send_out((struct pubsub_publish){ .headers = SPAN(ASKING), .payload = payload });
    send_in((struct link_publish){ .term = first_term, .topic = SPAN("secret.x") });
    send_in((struct link_publish){ .term = first_term, .token = 9, .headers = SPAN(ASKING) });
    congest(node->conn, true);
    send_in((struct link_publish){ .term = first_term, .payload = payload });
    congest(node->conn, false);
}

static void
use_other_rules(void)
{
    struct policy *policy = load_policy(RULES("false"));
    struct policy *policies[LINK_COUNT] = { policy, policy };
    /* Without memory the reload may be refused. */
    if (bridge_reload_begin(
            us(), &(struct reload_request){ .policies = policies, .apply = true })) {
        rig_pass(&rig, 200 * MS_NS);
    }
    use_everything();
}

/* A sibling's claim for a federation that we have no link to. */
static void
use_a_claim(void)
{
    rig_peer_subscribe(&rig, node, "mpreg-bridge:ws://us-node:1/carrier/sa", NO_TEXTS,
        (struct text_list)LIST(T("mpreg-bridge:able")));
    use_everything();
}

static void (*const uses[])(void) = { use_everything, use_other_rules, use_a_claim };

static void
expect_recovery(void)
{
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        if (rig.conns[far[link]].closing) {
            far[link] = rig_far_join(&rig, US, link == TO_EU ? "eu" : "ap", "again");
        }
    }
    if (rig.conns[node->conn].closing) {
        node->conn = rig_client_connect(&rig, US);
        rig_peer_status(&rig, node);
    }
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.#")), NO_TEXTS);
    carry(far[TO_EU],
        (struct link_interest){ .term = 9, .exports = true, .patterns = LIST(T("a.#")) });
    pass(2 * SEC_NS);
    uint64_t passed = count_of(POLICY_EXPORT, TOPIC_PASSED);
    send_in((struct link_publish){ .payload = SPAN("77") });
    send_out((struct pubsub_publish){ .payload = SPAN("78") });
    pass(SEC_NS);
    ck_assert_uint_gt(count_got(node->conn), 0);
    ck_assert(span_is(got.published.payload, "77"));
    /* It may have left in a segment. */
    ck_assert_uint_eq(count_of(POLICY_EXPORT, TOPIC_PASSED), passed + 1);
    ck_assert_uint_eq(bridge_topics_queued(us(), TO_EU, POLICY_EXPORT), 0);
}

TEST_LOOP(want_of_memory_passes_nothing_denied_and_ends_with_it, 0, 2 * COUNT_OF(uses))
{
    uint64_t counted = 0;
    bool was_denied = true;
    for (size_t room = 0; was_denied; room += room < 2048 ? 32 : 1024) {
        open_topics();
        /* Buffers that stay are there already in half of the cases, so that later allocations fail first. */
        if (_i % 2 == 1) {
            use_everything();
            pass(SEC_NS);
        }
        size_t cap = us()->mem.cap;
        us()->mem.cap = us()->mem.used + room;
        uses[_i / 2]();
        was_denied = us()->mem.denied > 0;
        us()->mem.cap = cap;
        counted +=
            count_of(POLICY_IMPORT, TOPIC_NO_MEMORY) + count_of(POLICY_EXPORT, TOPIC_NO_MEMORY);
        for (uint32_t i = 0; i < rig.conns[node->conn].inbox_count; i++) {
            ck_assert(!rig_read_publication(&rig, rig.conns[node->conn].inbox[i], &got) ||
                      span_is(got.published.topic, "a.x"));
        }
        expect_recovery();
        tear_down();
        set_up();
    }
    /* With its buffers there, the bridge finds the queue full before an allocation for a publication fails. */
    ck_assert(counted > 0 || _i % 2 == 1);
}
