/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_carrier.c - one bridge as carrier, beside a partner that has streams. */
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/rules/pattern_set.h"
#include "bridge/topics/rules/topic_filter.h"
#include "tests/support/check_failed.h"
#include "tests/support/stream_world.h"
#include "tests/support/test.h"
#include "tests/support/topics_inside.h"

TEST_FIXTURE(set_up, tear_down)

static const struct link_checkpoint *
last_checkpoint(void)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_CHECKPOINT, &frame), 0);
    return &frame.checkpoint;
}

static uint64_t
confirmed_stamp(void)
{
    return last_checkpoint()->position_count == 0 ? 0 : frame.checkpoint.positions[0].stamp;
}

static void
become_carrier(void)
{
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.x")), NO_TEXTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    pass(300 * MS_NS);
}

static void
import(const char *topic, uint64_t stamp)
{
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = last_checkpoint()->term,
            .topic = span_from_text(topic),
            .position = { .source = 1, .stamp = stamp } });
}

static uint64_t
imports(enum topic_result result)
{
    return bridge_session_topics(us(), TO_EU)->counters[POLICY_IMPORT].results[result];
}

TEST(the_carrier_confirms_what_was_before_an_answered_fence)
{
    open_streams(IMPORTS);
    become_carrier();
    import("a.x", 1);
    import("denied", 2);
    pass(SEC_NS);
    import("a.x", 3);
    ck_assert_uint_eq(confirmed_stamp(), 0);
    answer_echoes();
    ck_assert_uint_eq(confirmed_stamp(), 2);
}

/* Row 0: the news is late. Row 1: its frame has waited. Row 2: this carrier has kept working. Row 3: it carries again. */
TEST_LOOP(a_hub_that_was_replaced_while_it_was_cut_off_leaves_that_time_to_its_sibling, 0, 4)
{
    open_streams("topics: {import: " RULE("a.x") ", export: {rules: [{id: t, match: {topic: a.x}, "
                                                 "transit: true, action: accept}]}}\n");
    become_carrier();
    us()->topics.has_met_sibling = true;
    pass(2 * SEC_NS);
    const struct link_checkpoint replacement = { .is_of_exports = true,
        .epoch = last_checkpoint()->epoch + 1,
        .term = 7,
        .state = LINK_TERM_OPEN,
        .break_term = 7,
        .break_age_ms = _i == 1 ? 10 : 900 };
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = _i == 2 });
    pass(SEC_NS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = _i >= 2 });
    pass(300 * MS_NS);
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = replacement });
    pass(SEC_NS);
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_AP], LINK_FRAME_INTEREST, &frame), 0);
    ck_assert(frame.interest.degraded == (_i != 2));
}

TEST(a_position_from_a_clock_that_was_ahead_stops_no_confirmation)
{
    open_streams(IMPORTS);
    told = (struct link_checkpoint){
        .is_of_exports = true, .epoch = 8, .term = 5, .positions = &told_position
    };
    confirm((struct link_position){ .source = 3, .stamp = 3600 * SEC_NS }, LINK_TERM_CLOSED);
    become_carrier();
    import("a.x", 1);
    pass(SEC_NS);
    answer_echoes();
    ck_assert_uint_eq(confirmed_stamp(), 1);
}

TEST(a_carrier_does_not_confirm_the_positions_of_another)
{
    open_streams(IMPORTS);
    become_carrier();
    uint64_t term = last_checkpoint()->term;
    import("a.x", 1);
    pass(SEC_NS);
    told = (struct link_checkpoint){
        .is_of_exports = true, .epoch = 8, .term = 5, .positions = &told_position
    };
    confirm((struct link_position){ .source = 1, .stamp = 77 }, LINK_TERM_OPEN);
    pass(3 * SEC_NS);
    ck_assert(confirmed_stamp() == 0 || last_checkpoint()->term != term);
    answer_echoes();
    ck_assert(confirmed_stamp() == 1 && last_checkpoint()->term == term);
}

TEST(a_full_batch_is_fenced_at_once)
{
    open_streams(IMPORTS);
    become_carrier();
    for (uint64_t stamp = 1; stamp <= 300; stamp++) {
        import("a.x", stamp);
    }
    answer_echoes();
    ck_assert_uint_ge(confirmed_stamp(), 256);
}

static void
import_kept(uint64_t count)
{
    uint64_t term = last_checkpoint()->term;
    for (uint64_t stamp = 1; stamp <= count; stamp++) {
        rig_far_publish(&rig, far[TO_EU],
            (struct link_publish){ .term = term,
                .topic = SPAN("a.x"),
                .position = { .source = 1, .stream = 2, .stamp = stamp } });
    }
}

/* Row 0: the member's connection ends after a silence. Row 1: it ends at once, as in a crash. */
TEST_LOOP(a_kept_topic_waits_five_minutes_for_the_subscriber_of_a_silent_member, 0, 2)
{
    open_streams("topics: {import: {rules: [{id: x, match: {topic: a.x}, keep: {for: 1h}, action: "
                 "accept}]}}\n");
    become_carrier();
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    pass(_i == 0 ? 30 * SEC_NS : 0);
    rig_disconnect(&rig, other->conn, SPAN("reset"));
    import_kept(1);
    for (uint32_t i = 0; i < 28; i++) {
        ck_assert(i == 27 || (imports(TOPIC_PASSED) + imports(TOPIC_NODE_DOWN) == 0) == (_i == 0));
        rig_peer_describe(&rig, node);
        rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.x")), NO_TEXTS);
        answer_echoes();
        pass(10 * SEC_NS);
    }
    ck_assert_uint_eq(imports(TOPIC_PASSED) + imports(TOPIC_NODE_DOWN), 1);
}

#define KEPT_IMPORTS                                                                               \
    "topics: {import: {rules: [{id: x, match: {topic: a.x}, keep: {for: 1h}, action: accept}]}}\n"

static void
pass_with_node(uint32_t seconds)
{
    for (uint32_t i = 0; i < seconds; i += 6) {
        rig_peer_describe(&rig, node);
        answer_echoes();
        pass(6 * SEC_NS);
    }
}

/* The member's host has rebooted. Its subscriber returns only in row 0. */
TEST_LOOP(a_kept_topic_waits_for_the_subscriber_of_a_rebooted_host, 0, 2)
{
    open_streams(KEPT_IMPORTS);
    become_carrier();
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    pass(30 * SEC_NS);
    rig_disconnect(&rig, other->conn, SPAN("reset"));
    import_kept(1);
    ck_assert(span_equal(bridge_awaited_member(us()), other->url));
    other->conn = rig_client_connect(&rig, US);
    other->instance_id = SPAN("new");
    rig_peer_status(&rig, other);
    rig_peer_describe(&rig, other);
    pass_with_node(18);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 0);
    if (_i == 0) {
        rig_peer_subscribe(&rig, other, "p", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    }
    pass_with_node(_i == 0 ? 6 : 18);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1);
}

static const struct link_interest *
last_interest(void)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    return &frame.interest;
}

/* A member with a subscriber of a.y has timed out, and its subscription has gone. */
static struct rig_peer *
lose_silent_member(void)
{
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.y")), NO_TEXTS);
    rig.peer_count--; /* pass() sends no STATUS for it */
    pass_with_node(36);
    rig_disconnect(&rig, other->conn, SPAN("timeout"));
    pass_with_node(96);
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.x")), NO_TEXTS);
    ck_assert_ptr_null(subscriptions_match(&us()->topics.subscribers.table, SPAN("a.y")));
    return other;
}

static void
bring_back(struct rig_peer *other)
{
    rig.peer_count++;
    other->conn = rig_client_connect(&rig, US);
    rig_peer_status(&rig, other);
    rig_peer_describe(&rig, other);
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.y")), NO_TEXTS);
}

/* The member returns only in row 0. */
TEST_LOOP(a_link_that_returns_waits_a_moment_for_a_silent_member, 0, 2)
{
    open_streams(IMPORTS);
    struct rig_peer *other = lose_silent_member();
    become_carrier();
    ck_assert(last_interest()->term == 0 && !last_interest()->knows_subscribers);
    if (_i == 0) {
        bring_back(other);
    }
    pass(SEC_NS);
    ck_assert((last_interest()->term != 0) == (_i == 0));
    pass(1500 * MS_NS);
    ck_assert(last_interest()->term != 0 && last_interest()->knows_subscribers);
    rig.peer_count += _i != 0;
}

static bool
is_wanted(const char *topic)
{
    const struct link_interest *interest = last_interest();
    return patterns_match(&interest->patterns, span_from_text(topic)) &&
           topic_filter_passes(interest->filter, span_from_text(topic));
}

#define KEPT_RULE(id, topic)                                                                       \
    "{id: " id ", keep: {for: 1h}, match: {topic: '" topic "'}, action: accept}"

/* The exporter would pass over a.y in favour of a.x. The member returns in the even rows. From row 2, each topic has its own rule. */
TEST_LOOP(a_kept_topic_that_only_a_silent_member_reads_stays_wanted, 0, 4)
{
    bool returns = _i % 2 == 0;
    answered = 0;
    open_world(_i < 2 ? "topics: {import: {rules: [" KEPT_RULE("r", "a.*") "]}}\n"
                      : "topics: {import: {rules: [" KEPT_RULE("x", "a.x") ", " KEPT_RULE(
                            "y", "a.y") "]}}\n");
    pass(2 * SEC_NS);
    become_carrier();
    rig_far_interest(
        &rig, far[TO_EU], (struct link_interest){ .exports = true, .takes_filter = true });
    struct rig_peer *other = lose_silent_member();
    ck_assert(is_wanted("a.y"));
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = last_checkpoint()->term,
            .topic = SPAN("a.y"),
            .age_ms = 40 * 60 * 1000,
            .position = { .source = 1, .stream = 2, .stamp = 1 } });
    if (returns) {
        bring_back(other);
    }
    for (uint32_t i = 0; i < (returns ? 1u : 30u); i++) {
        rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.x")), NO_TEXTS);
        pass_with_node(6);
    }
    ck_assert_uint_eq(imports(TOPIC_PASSED), returns);
    ck_assert_uint_eq(imports(TOPIC_NO_INTEREST), 0); /* the exporter decides on it */
    ck_assert(is_wanted("a.y") == returns);
    rig.peer_count += !returns;
}

/* The bridge's own note comes back as a sibling's, about a member that it has not met. */
TEST(a_new_sibling_learns_of_a_silent_member)
{
    char text[256] = "";
    open_streams(KEPT_IMPORTS);
    become_carrier();
    (void)lose_silent_member();
    rig.peer_count++;
    struct rig_peer *sibling = join_bridge();
    pass(2 * SEC_NS);
    for (uint32_t i = 0; i < rig.conns[sibling->conn].inbox_count; i++) {
        struct fabric_publication note;
        if (rig_read_publication(&rig, rig.conns[sibling->conn].inbox[i], &note) &&
            span_is(note.published.topic, "mpreg.bridge.awaited")) {
            (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARGS(note.published.payload));
        }
    }
    char *tail = strstr(text, "3a3100000003612e79"); /* ":1", and the pattern a.y */
    ck_assert_ptr_nonnull(tail);
    tail[3] = '2';
    tail[17] = '8';
    rig_peer_publish(&rig, sibling,
        (struct fabric_publication){ .published = { .topic = SPAN("mpreg.bridge.awaited"),
                                         .publisher = SPAN("us"),
                                         .payload = span_from_text(text) } });
    import_kept(1);
    ck_assert(span_is(bridge_awaited_member(us()), "ws://us-other:2"));
    ck_assert_uint_eq(imports(TOPIC_PASSED), 0);
}

/* Only the node's catalog names the other member. Its host refuses the dial in row 0, and does not answer in row 1. */
TEST_LOOP(a_new_process_waits_for_a_member_that_was_silent_before_its_start, 0, 2)
{
    open_streams(KEPT_IMPORTS);
    become_carrier();
    rig.dials_wait = true;
    const struct rig_peer relayed = { .url = SPAN("ws://us-other:1") };
    rig_peer_tell_of_node(&rig, node, relayed.url);
    struct catalog_item item = { .key = { .kind = ITEM_TOPIC, .node_id = relayed.url },
        .cluster_id = SPAN("us"),
        .advertised_at = rig.now.wall,
        .ttl_ns = MEMBER_TTL_NS };
    buf_reset(&rig.wire.out);
    item_encode(&rig.wire.out, SPAN("{\"subscription_id\":\"o\",\"patterns\":[\"a.*\"]}"), &item);
    item.json = rig_keep(&rig, buf_span(&rig.wire.out));
    rig_peer_gossip(&rig, node, &(struct delta){ .items = &item, .item_count = 1 });
    import_kept(1);
    pass(_i == 0 ? 500 * MS_NS : 5 * SEC_NS);
    rig_refuse(&rig, US, PORT_CLUSTER, rig_peer_dialed(&rig, &relayed).ticket);
    pass_with_node(30);
    ck_assert_uint_eq(imports(TOPIC_NODE_DOWN), _i == 0);
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    pass(2 * SEC_NS);
    ck_assert_uint_eq(imports(TOPIC_PASSED), _i == 1);
    ck_assert_int_eq(
        newest_gap(bridge_link_topics(us(), TO_EU))->cause == GAP_SUBSCRIBERS_APART, _i == 1);
}

TEST(the_wait_for_a_silent_subscriber_ends_before_the_publication_expires)
{
    open_streams("topics: {import: {rules: [{id: x, match: {topic: a.x}, keep: {for: 70s}, action: "
                 "accept}]}}\n");
    become_carrier();
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    pass(30 * SEC_NS);
    rig_disconnect(&rig, other->conn, SPAN("reset"));
    import_kept(1);
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_uint_eq(imports(TOPIC_PASSED) + imports(TOPIC_NODE_DOWN), 0);
        rig_peer_describe(&rig, node);
        answer_echoes();
        pass(10 * SEC_NS);
    }
    ck_assert_uint_eq(imports(TOPIC_PASSED) + imports(TOPIC_NODE_DOWN), 1);
}

static void
import_letter(char letter)
{
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = last_checkpoint()->term,
            .topic = SPAN("a.x"),
            .message_id = span_from(&letter, 1),
            .position = { .source = 1, .stamp = (uint64_t)letter } });
}

static const char *
letters_on(uint32_t conn)
{
    static char letters[32];
    size_t count = 0;
    for (uint32_t i = 0; i < rig.conns[conn].inbox_count; i++) {
        struct fabric_publication fed;
        if (rig_read_publication(&rig, rig.conns[conn].inbox[i], &fed)) {
            letters[count++] = (char)fed.published.message_id.data[0];
        }
    }
    letters[count] = '\0';
    return letters;
}

enum silence_event { NOTHING, MEMBER_RESTARTS, SIBLING_CARRIES, RULE_IS_REMOVED, TERM_IS_RENEWED };

static void
cause(enum silence_event event)
{
    if (event == SIBLING_CARRIES) {
        told = (struct link_checkpoint){
            .is_of_exports = true, .epoch = 8, .term = 5, .positions = &told_position
        };
        confirm((struct link_position){ .source = 1, .stamp = 10 }, LINK_TERM_OPEN);
    } else if (event == RULE_IS_REMOVED) {
        reload("topics: {export: " RULE("a.x") "}\n");
        pass(SEC_NS);
        reload(IMPORTS);
    } else if (event == TERM_IS_RENEWED) {
        stream_receiver_refuse_kept(&bridge_link_topics(us(), TO_EU)->carrier->receiver);
    }
    for (uint32_t i = 0; i < 4; i++) {
        answer_echoes();
        pass(SEC_NS);
    }
}

static const struct {
    bool closes; /* the silent connection ends before the member opens another */
    enum silence_event event;
    const char *letters;
} silences[] = {
    { true, NOTHING, "hijz" },
    { true, TERM_IS_RENEWED, "hijz" },
    { true, MEMBER_RESTARTS, "z" },
    { true, SIBLING_CARRIES, "z" },
    { true, RULE_IS_REMOVED, "z" },
    { false, NOTHING, "cdz" },
    { false, RULE_IS_REMOVED, "z" },
};

TEST_LOOP(a_silent_member_gets_the_live_publications_of_its_last_30_seconds, 0, COUNT_OF(silences))
{
    open_streams(IMPORTS);
    become_carrier();
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    rig.peer_count--; /* pass() sends no STATUS for it */
    for (const char *letter = silences[_i].closes ? "abcdefghij" : "bcd"; *letter != '\0';
         letter++) {
        import_letter(*letter);
        rig_peer_describe(&rig, node);
        answer_echoes();
        pass(8 * SEC_NS);
        if (*letter == 'e') {
            rig_disconnect(&rig, other->conn, SPAN("timeout"));
        }
    }
    ck_assert_uint_eq(bridge_awaited_member(us()).size, 0); /* live topics hold up nobody */
    ck_assert_int_eq(bridge_view_session_topics(us(), TO_EU).feed_size == 0, silences[_i].closes);
    cause(silences[_i].event);
    rig.peer_count++;
    other->conn = rig_client_connect(&rig, US);
    other->instance_id = silences[_i].event == MEMBER_RESTARTS ? SPAN("new") : SPAN_NONE;
    rig_peer_status(&rig, other);
    rig_peer_describe(&rig, other);
    rig_peer_subscribe(&rig, other, "o", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    import_letter('z');
    ck_assert_str_eq(letters_on(other->conn), silences[_i].letters);
}

TEST(kept_publications_wait_for_fences_and_others_do_not)
{
    open_streams(IMPORTS);
    become_carrier();
    import_kept(300);
    pass(2 * SEC_NS);
    ck_assert_uint_eq(imports(TOPIC_PASSED), LINK_KEPT_UNCONFIRMED_MAX / 2);
    import("a.x", 301);
    ck_assert_uint_eq(imports(TOPIC_PASSED), LINK_KEPT_UNCONFIRMED_MAX / 2 + 1);
    answer_echoes();
    ck_assert_uint_eq(imports(TOPIC_PASSED), 301);
}

#define LIMITED(keep)                                                                              \
    "topics: {import: {rules: [{id: x, match: {topic: a.x}, " keep                                 \
    "limits: {rate: 1/s}, action: accept}, {id: y, match: {topic: a.y}, action: accept}]}}\n"

TEST(the_import_rate_delays_a_kept_stream_and_no_other)
{
    open_streams(LIMITED("keep: {for: 1h}, "));
    rig_peer_subscribe(&rig, node, "y", (struct text_list)LIST(T("a.y")), NO_TEXTS);
    become_carrier();
    import_kept(3);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1);
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = last_checkpoint()->term,
            .topic = SPAN("a.y"),
            .position = { .source = 1, .stream = 4, .stamp = 4 } });
    ck_assert_uint_eq(imports(TOPIC_PASSED), 2);
    rig_pass(&rig, 2 * SEC_NS); /* no frame arrives, so only a timer lets them go on */
    ck_assert_uint_eq(imports(TOPIC_PASSED), 4);
    ck_assert_uint_eq(imports(TOPIC_RATE_LIMITED), 0);
}

TEST(an_import_rule_without_keep_drops_what_exceeds_its_rate)
{
    open_streams(LIMITED(""));
    become_carrier();
    for (uint64_t i = 0; i < 3; i++) {
        rig_far_publish(&rig, far[TO_EU],
            (struct link_publish){ .term = last_checkpoint()->term,
                .topic = SPAN("a.x"),
                .position = { .source = 1, .stream = 2, .stamp = (uint64_t)rig.now.wall.ns + i } });
    }
    ck_assert_uint_eq(imports(TOPIC_RATE_LIMITED), 2);
}

TEST(a_kept_publication_waits_for_the_rate_no_longer_than_the_consent)
{
    open_streams(LIMITED("keep: {for: 1m}, "));
    become_carrier();
    import_kept(100);
    for (uint32_t i = 0; i < 11; i++) {
        pass(6 * SEC_NS);
        answer_echoes();
    }
    ck_assert_uint_eq(imports(TOPIC_PASSED), 61);
    ck_assert_uint_eq(imports(TOPIC_EXPIRED), 39);
}

TEST(a_closed_checkpoint_does_not_cover_kept_publications_that_still_wait)
{
    open_streams(IMPORTS);
    become_carrier();
    import_kept(300);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    pass(100 * MS_NS);
    answer_echoes();
    pass(100 * MS_NS);
    ck_assert_int_eq(last_checkpoint()->state, LINK_TERM_CLOSED);
    ck_assert_uint_eq(confirmed_stamp(), LINK_KEPT_UNCONFIRMED_MAX / 2);
    ck_assert_uint_eq(imports(TOPIC_PASSED), LINK_KEPT_UNCONFIRMED_MAX / 2);
}

TEST(a_term_ends_before_kept_publications_that_nobody_wants_any_more)
{
    open_streams(IMPORTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    pass(300 * MS_NS);
    uint64_t term = last_checkpoint()->term;
    import_kept(3);
    pass(2 * SEC_NS);
    ck_assert_uint_ne(last_checkpoint()->term, term);
    ck_assert_uint_eq(confirmed_stamp(), 0);
    ck_assert_uint_eq(imports(TOPIC_NO_INTEREST), 0);
}

/* Row 0: the subscriber leaves just after the answer to the fence. Row 1: a second later. */
TEST_LOOP(what_was_under_way_when_its_subscriber_left_is_not_confirmed, 0, 2)
{
    open_streams(IMPORTS);
    const struct item_key key =
        rig_peer_subscribe(&rig, node, "x", (struct text_list)LIST(T("a.x")), NO_TEXTS);
    rig_peer_subscribe(&rig, node, "y", (struct text_list)LIST(T("a.y")), NO_TEXTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    pass(300 * MS_NS);
    uint64_t term = last_checkpoint()->term;
    import_kept(3);
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = term,
            .topic = SPAN("a.y"),
            .position = { .source = 1, .stream = 4, .stamp = 4 } });
    pass(SEC_NS);
    answer_echoes();
    pass(_i == 0 ? 100 * MS_NS : SEC_NS);
    rig_peer_unadvertise(
        &rig, node, (struct item_key){ key.kind, .name = SPAN("x"), .node_id = node->url });
    pass(SEC_NS);
    ck_assert_int_eq(last_checkpoint()->term == term, _i == 1);
    ck_assert_uint_eq(last_checkpoint()->position_count, _i == 0 ? 1 : 2);
    ck_assert_uint_eq(last_checkpoint()->positions[_i].stream, 4);
}

static const struct {
    const char *rule;
    const char *subscribed;
    const char *pattern; /* of the INTEREST */
    const char *passes;
    const char *fails; /* NULL: there is no filter */
} askings[] = {
    { "match: {topic: 'a.**'}", "a.x", "a.#", "a.y", NULL },
    { "keep: {for: 1h}, match: {topic: 'a.**'}, action: accept}, {id: rest", "b.x", "#", "b.x",
        "a.x" },
    { "keep: {for: 1h}, match: {topic: 'a.**'}", "#", "a.#", "a.y", NULL },
    { "keep: {for: 1h}, match: {topic: 'a.**'}", "a.x", "a.#", "a.x", "a.x.y" },
    { "keep: {for: 1h}, match: {topic: ['a.*', 'b.*']}", "b.x.#", "a.*", "b.x", "a.x" },
    { "keep: {for: 1h}, match: {topic: 'a.**'}", "#.x", "a.#", "a.y.x", "a.x.y" },
    { "keep: {for: 1h}, match: {topic: 'a.{t**}'}, set: {topic: 'eu.b.{t}'}", "*.b.x.#", "a.#",
        "a.x", "a.y" },
    { "keep: {for: 1h}, match: {topic: '{t**}'}, set: {topic: 'eu-{t}'}", "eu-a.x", "#", "a.x",
        "eu-a.x" },
    { "keep: {for: 1h}, match: {topic: '{s}.{t}'}, set: {topic: '{t}.{s}'}", "x.*", "*.*", "a.x",
        "x.a" },
};

TEST_LOOP(a_rule_with_keep_asks_for_the_topics_of_its_subscribers_without_naming_them, 0,
    COUNT_OF(askings))
{
    char policy[256];
    const struct span pattern = span_from_text(askings[_i].subscribed);
    (void)snprintf(policy, sizeof(policy),
        "topics: {import: {rules: [{id: r, %s, action: accept}]}}\n", askings[_i].rule);
    open_world(policy);
    pass(2 * SEC_NS);
    rig_peer_subscribe(&rig, node, "s", (struct text_list){ &pattern, 1 }, NO_TEXTS);
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    ck_assert(span_is(frame.interest.patterns.items[0], askings[_i].pattern));
    ck_assert(topic_filter_passes(frame.interest.filter, span_from_text(askings[_i].passes)));
    ck_assert(askings[_i].fails == NULL
                  ? frame.interest.filter.size == 0
                  : !topic_filter_passes(frame.interest.filter, span_from_text(askings[_i].fails)));
}

/* Row 0: the exporter is of 0.6.0, and would send the same publications in each new term. */
TEST_LOOP(a_topic_that_fails_the_filter_is_left_with_an_exporter_that_follows_it, 0, 2)
{
    open_world("topics: {import: {rules: [{id: r, keep: {for: 1h}, match: {topic: 'a.*'}, action: "
               "accept}]}}\n");
    rig_peer_subscribe(&rig, node, "y", (struct text_list)LIST(T("a.y")), NO_TEXTS);
    rig_far_interest(
        &rig, far[TO_EU], (struct link_interest){ .exports = true, .takes_filter = _i == 1 });
    pass(3 * SEC_NS);
    import_kept(3);
    pass(2 * SEC_NS);
    ck_assert_uint_eq(confirmed_stamp(), _i == 0 ? 3 : 0);
    ck_assert_uint_eq(imports(TOPIC_NO_INTEREST), _i == 0 ? 3 : 0);
}

static void
import_delayed(uint32_t count, uint64_t delay_ns)
{
    for (uint32_t i = 0; i < count; i++) {
        rig_far_publish(&rig, far[TO_EU],
            (struct link_publish){ .term = last_checkpoint()->term,
                .topic = SPAN("a.x"),
                .timestamp = { rig.now.wall.ns - (int64_t)delay_ns } });
    }
}

TEST(delayed_publications_get_the_unused_rate_of_their_delay_and_no_more)
{
    open_streams(LIMITED(""));
    become_carrier();
    pass(70 * SEC_NS);
    import_delayed(1, 20 * SEC_NS);
    import_delayed(29, 0);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1 + 20);
    import_delayed(100, 200 * SEC_NS);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1 + 60);
    pass(3 * SEC_NS);
    import_delayed(100, 200 * SEC_NS);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1 + 60 + 3);
}

/* Its clock is an hour ahead, or behind. A direct link tells no age. */
TEST_LOOP(an_exporter_with_another_clock_gets_the_unused_rate_of_a_minute, 0, 2)
{
    open_streams(LIMITED(""));
    become_carrier();
    pass(70 * SEC_NS);
    const struct wall sent = { rig.now.wall.ns + (_i == 0 ? 3600 : -3600) * (int64_t)SEC_NS };
    for (uint32_t i = 0; i < 70; i++) {
        rig_far_publish(&rig, far[TO_EU],
            (struct link_publish){ .term = last_checkpoint()->term,
                .topic = T("a.x"),
                .timestamp = sent,
                .position = { .source = 1, .stamp = (uint64_t)sent.ns + i } });
    }
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1 + 60);
}

TEST(a_delay_of_less_than_a_second_gets_its_unused_rate_too)
{
    open_streams("topics: {import: {rules: [{id: x, match: {topic: a.x}, limits: {rate: 4/s, "
                 "burst: 1}, action: accept}]}}\n");
    become_carrier();
    import_delayed(5, 600 * MS_NS);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 1 + 2);
}

/* The node answers the last fence, or does not. */
TEST_LOOP(a_carrier_that_drains_closes_its_checkpoint_after_a_last_fence, 0, 2)
{
    open_streams(IMPORTS);
    become_carrier();
    import("a.x", 1);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    pass(500 * MS_NS);
    import("a.x", 2);
    ck_assert_uint_eq(imports(TOPIC_NOT_CARRIER), 1);
    ck_assert_int_eq(last_checkpoint()->state, LINK_TERM_OPEN);
    if (_i == 0) {
        answer_echoes();
    }
    pass(_i == 0 ? 100 * MS_NS : 3 * SEC_NS);
    ck_assert_int_eq(last_checkpoint()->state, LINK_TERM_CLOSED);
    ck_assert_uint_eq(confirmed_stamp(), 1);
}

TEST_LOOP(a_new_carrier_continues_at_the_checkpoint_of_its_exporter, 0, 3)
{
    enum link_term_state state = (enum link_term_state)_i;
    open_streams(IMPORTS);
    told = (struct link_checkpoint){
        .is_of_exports = true, .epoch = 8, .term = 5, .break_term = 2, .positions = &told_position
    };
    confirm((struct link_position){ .source = 1, .stamp = 77 }, state);
    become_carrier();
    ck_assert_uint_eq(confirmed_stamp(), 77);
    ck_assert_uint_eq(frame.checkpoint.epoch, 9);
    ck_assert_uint_eq(
        frame.checkpoint.break_term, state == LINK_TERM_CLOSED ? 2 : frame.checkpoint.term);
    ck_assert_uint_eq(frame.checkpoint.unclosed_term, state == LINK_TERM_CLOSED ? 0 : 5);
}

/* The first publications make the bridge remember the topic's verdict. Then the policy is replaced, or its rule's time ends. */
TEST_LOOP(a_remembered_verdict_ends_with_its_policy_and_its_period, 0, 2)
{
    open_streams("topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept,"
                 " valid: {until: 2026-11-22T08:19:30Z}}]}}\n");
    become_carrier();
    for (uint64_t stamp = 1; stamp <= 3; stamp++) {
        import("a.x", stamp);
    }
    if (_i == 0) {
        reload("topics: {import: " RULE("b.*") "}\n");
    } else {
        rig.now.wall = wall_after(rig.now.wall, 3600 * SEC_NS);
    }
    import("a.x", 4);
    ck_assert_uint_eq(imports(TOPIC_PASSED), 3);
    ck_assert_uint_eq(imports(TOPIC_DENIED), 1);
}

TEST(a_publication_in_transit_needs_the_feature)
{
    open_streams(IMPORTS);
    become_carrier();
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){
            .term = last_checkpoint()->term, .topic = SPAN("a.x"), .path = LIST(T("af")) });
    ck_assert_uint_eq(imports(TOPIC_DENIED), 1);
}

TEST(a_bridge_without_topic_rules_says_that_it_wants_nothing)
{
    open_streams("");
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 1);
    ck_assert(frame.interest.knows_subscribers && frame.interest.patterns.count == 0);
}
