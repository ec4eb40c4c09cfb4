/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_keep_readers.c - who reads a kept topic, and the wait for a reader that has left. */
#include "bridge/topics/coverage/silent_subscribers.h"
#include "tests/support/check_failed.h"
#include "tests/support/keep_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define MINUTE RULES_OF("all", "a.*", "keep: {for: 1m}, ")

/* ---- The exporter ---- */

/* The reader of a.x leaves, and that of a.y stays. Nobody has ever read a.z. */
static void
open_without_reader(const char *policy)
{
    open_with_backlog(policy, "");
    tell_interest("a.x");
    tell_interest("a.y");
    publish("zxy");
    pass(20 * SEC_NS);
    ck_assert_str_eq(exported(), "");
    expect_books(0, 2, TOPIC_NO_INTEREST, 1);
}

TEST(a_topic_that_has_had_a_reader_holds_up_its_rule_until_the_reader_returns)
{
    open_without_reader(ALL);
    send_interest("a.*");
    pass(2 * SEC_NS);
    ck_assert_str_eq(exported(), "");
    pass(2 * SEC_NS);
    ck_assert_str_eq(exported(), "xy");
}

TEST(a_topic_whose_reader_stays_away_is_lost_and_is_not_awaited_again)
{
    open_without_reader("topics: {export: " MINUTE "}\n");
    pass(15 * SEC_NS);
    publish("xy");
    ck_assert_str_eq(exported(), "yy");
    ck_assert_uint_eq(backlog()->books.results[TOPIC_NODE_DOWN], 2);
}

TEST(the_wait_lets_no_publication_of_another_topic_expire)
{
    open_with_backlog("topics: {export: " MINUTE "}\n", "");
    tell_interest("a.x");
    tell_interest(NULL);
    publish("xy");
    pass(40 * SEC_NS);
    send_interest("a.y");
    pass(4 * SEC_NS);
    ck_assert_str_eq(exported(), "");
    pass(6 * SEC_NS);
    ck_assert_str_eq(exported(), "y");
}

TEST(a_renamed_rule_does_not_overtake_a_backlog_that_awaits_a_reader)
{
    open_without_reader(ALL);
    reload(EXPORTS("renamed", "a.*"));
    pass(SEC_NS);
    publish("y");
    ck_assert_str_eq(exported(), "");
}

TEST(a_young_backlog_that_has_waited_gives_further_readers_their_time)
{
    open_with_backlog(ALL, "x");
    send_interest("a.#");
    pass(2 * SEC_NS);
    ck_assert_str_eq(exported(), "");
    pass(2 * SEC_NS);
    ck_assert_str_eq(exported(), "x");
}

/* ---- The importer ---- */

static void
subscribe(const char *id, const char *pattern)
{
    const struct span text = span_from_text(pattern);
    rig_peer_subscribe(&rig, node, id, (struct text_list){ &text, 1 }, NO_TEXTS);
}

static void
open_importer(const char *id, const char *pattern)
{
    open_keep("topics: {import: " MINUTE "}\n");
    subscribe(id, pattern);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    pass(5 * SEC_NS);
}

static void
import(void)
{
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_PUBLISH,
            .publish = { .term = bridge_session_topics(us(), TO_EU)->term,
                .topic = SPAN("a.x"),
                .message_id = SPAN("m"),
                .headers = SPAN("{}"),
                .payload = SPAN("1"),
                .position = { 1, 2, 3, 4 } } });
}

static uint64_t
count_imports(enum topic_result result)
{
    return bridge_session_topics(us(), TO_EU)->counters[POLICY_IMPORT].results[result];
}

static void
expect_delivery_to_next_reader(void)
{
    subscribe("next", "a.x");
    pass(2 * SEC_NS);
    ck_assert_uint_eq(count_imports(TOPIC_PASSED), 0);
    pass(3 * SEC_NS);
    ck_assert_uint_eq(count_imports(TOPIC_PASSED), 1);
}

/* The reader returns in row 0, and stays away in row 1. */
TEST_LOOP(a_reader_is_awaited_behind_a_wildcard_that_matches_nothing, 0, 2)
{
    const struct item_key key = {
        .kind = ITEM_TOPIC, .name = SPAN("reader"), .node_id = SPAN("ws://us-node:1")
    };
    open_importer("reader", "a.x");
    subscribe("monitor", "#.failed.#");
    rig_peer_unadvertise(&rig, node, key);
    import();
    pass(20 * SEC_NS);
    if (_i == 0) {
        expect_delivery_to_next_reader();
    }
    pass(12 * SEC_NS);
    ck_assert_uint_eq(count_imports(TOPIC_NODE_DOWN), _i == 0 ? 0 : 1);
    ck_assert_uint_eq(count_imports(TOPIC_NO_INTEREST), 0);
}

TEST(a_subscription_from_before_its_server_hung_is_no_reader)
{
    open_importer("reader", "a.x");
    pass(25 * SEC_NS);
    struct source *source = coverage_find(us(), coverage_source_id(us(), node->url));
    source->is_server = true;
    source->has_restarted = false;
    silent_subscribers_note_break(us(), source, us()->started_at);
    silent_subscribers_note_return(us(), source);
    import();
    pass(20 * SEC_NS);
    expect_delivery_to_next_reader();
}

TEST(a_watcher_asks_for_no_kept_topic_and_takes_none)
{
    open_importer("mpregctl-watch-1", "#");
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    ck_assert_uint_eq(frame.interest.patterns.count, 0);
    import();
    ck_assert_uint_eq(count_imports(TOPIC_PASSED), 0);
    reload("topics: {import: " RULES_OF("all", "a.*", "") "}\n");
    pass(2 * SEC_NS);
    ck_assert_uint_eq(bridge_view_topic_rule(us(), TO_EU, POLICY_IMPORT, 0).subscribers, 1);
}
