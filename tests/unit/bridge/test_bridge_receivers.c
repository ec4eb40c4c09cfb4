/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_receivers.c - the books of a failed link beside a second hub. */
#include "bridge/topics/topics_view.h"
#include "bridge/topics/transit/receivers.h"
#include "tests/support/check_failed.h"
#include "tests/support/hub_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define PUBLISHED 10u

static uint32_t subscribing; /* a bit for each site */

/* A subscription expires unless it is renewed. */
static void
run_for(uint32_t seconds, bool publishes)
{
    for (uint32_t i = 0; i < seconds; i++) {
        for (uint32_t site = 0; site < SITE_COUNT; site++) {
            if ((subscribing >> site & 1) != 0) {
                subscribe_at(site);
            }
        }
        if (publishes) {
            publish_at_ap();
        }
        wait_seconds(1);
    }
}

static uint64_t
imported_over(uint32_t link)
{
    return bridge_view_session_topics(us(), link).counters[POLICY_IMPORT].results[TOPIC_PASSED];
}

/* us takes ap through hub, and has got one publication. */
static void
open_stream(uint32_t sites)
{
    subscribing = sites;
    open_hubs();
    run_for(3, false);
    run_for(1, true);
    run_for(3, false);
    ck_assert_uint_eq(imported_over(TO_HUB), 1);
}

static void
publish_until_expired(void)
{
    run_for(PUBLISHED, true);
    run_for(35, false);
}

/* Those that are lost or uncertain. */
static uint64_t
missed_on(uint32_t site, uint32_t link)
{
    const struct stream_books books =
        bridge_tally_streams(bridge_at(site), link, SPAN_NONE, rig.now).books;
    uint64_t count = 0;
    ck_assert_uint_eq(books.waiting, 0);
    for (uint32_t result = TOPIC_FIRST_LOSS; result < TOPIC_RESULT_COUNT; result++) {
        count += books.results[result];
    }
    return count;
}

TEST_LOOP(one_failed_link_loses_nothing_in_the_books, 0, 4)
{
    static const struct {
        uint32_t site;
        uint32_t hub;
        uint32_t exporter;
        uint32_t link;
    } rows[] = { { AP, HUB, AP, TO_HUB }, { AP, SPARE, AP, TO_SPARE }, { US, HUB, HUB, DOWNSTREAM },
        { US, SPARE, SPARE, DOWNSTREAM } };
    open_stream(1u << US);
    ck_assert(!bridge_exports_have_other_way(bridge_at(AP), TO_HUB));
    ck_assert(!bridge_imports_have_other_way(bridge_at(HUB), UPSTREAM));
    cut(rows[_i].site, rows[_i].hub);
    publish_until_expired();
    ck_assert_uint_eq(imported_over(TO_HUB) + imported_over(TO_SPARE), 1 + PUBLISHED);
    ck_assert_uint_eq(missed_on(rows[_i].exporter, rows[_i].link), 0);
    ck_assert(bridge_exports_have_other_way(bridge_at(rows[_i].exporter), rows[_i].link));
    ck_assert_int_eq(
        bridge_imports_have_other_way(bridge_at(rows[_i].hub), UPSTREAM), rows[_i].site == AP);
}

TEST_LOOP(a_loss_is_counted_if_the_second_way_fails_too, 0, 10)
{
    bool is_at_origin = _i % 2 == 0;
    open_stream(1u << US);
    if (_i < 4) {
        cut(_i < 2 ? (uint32_t)AP : (uint32_t)US, SPARE);
    } else if (_i < 6) {
        set_policy(AP, TO_SPARE, PASSES("export", "a.y", ""));
    } else if (_i < 8) {
        set_policy(SPARE, DOWNSTREAM, PASSES("export", "a.y", TRANSIT));
    } else {
        set_policy(US, TO_SPARE, PASSES("import", "a.y", ""));
    }
    cut(is_at_origin ? (uint32_t)AP : (uint32_t)US, HUB);
    publish_until_expired();
    ck_assert_uint_eq(imported_over(TO_HUB) + imported_over(TO_SPARE), 1);
    ck_assert_uint_eq(missed_on(is_at_origin ? AP : HUB, 0), PUBLISHED);
    ck_assert(!bridge_exports_have_other_way(bridge_at(is_at_origin ? AP : HUB), 0));
}

#define PASSES_ALL_BUT(name)                                                                       \
    "topics: {export: {rules: [{id: private, match: {topic: " name "}, action: reject}, "          \
    "{id: news, match: {topic: 'a.*'}, action: accept, transit: true}]}}\n"

TEST_LOOP(the_rules_of_two_hubs_are_compared_as_written, 0, 4)
{
    static const struct {
        const char *hub;
        const char *spare;
        uint64_t missed;
    } rows[] = {
        { PASSES_ALL_BUT("a.y"), PASSES_ALL_BUT("a.y"), 0 },
        { PASSES_ALL_BUT("a.y"), PASSES_ALL_BUT("a.x"), PUBLISHED },
        { PASSES("export", "a.*", TRANSIT), PASSES("export", "a.y*", TRANSIT), PUBLISHED },
        { PASSES("export", "a.*", TRANSIT),
            PASSES("export", "a.*", TRANSIT ", valid: {until: 2001-01-01T00:00:00Z}"), PUBLISHED },
    };
    open_stream(1u << US);
    set_policy(HUB, DOWNSTREAM, rows[_i].hub);
    set_policy(SPARE, DOWNSTREAM, rows[_i].spare);
    run_for(2, false);
    cut(AP, HUB);
    publish_until_expired();
    ck_assert_uint_eq(imported_over(TO_SPARE), PUBLISHED - rows[_i].missed);
    ck_assert_uint_eq(missed_on(AP, TO_HUB), rows[_i].missed);
}

TEST(a_subscriber_at_the_hub_has_no_other_way)
{
    open_stream(1u << US | 1u << HUB);
    cut(AP, HUB);
    publish_until_expired();
    ck_assert_uint_eq(imported_over(TO_SPARE), PUBLISHED);
    ck_assert_uint_eq(missed_on(AP, TO_HUB), PUBLISHED);
    ck_assert(!bridge_imports_have_other_way(bridge_at(HUB), UPSTREAM));
}

/* The hub has failed 5 s ago, with one unconfirmed publication. In row 1 the second hub has no link to us. */
TEST_LOOP(a_new_way_accounts_at_once_for_what_a_break_skips, 0, 2)
{
    open_stream(1u << US);
    if (_i == 1) {
        cut(US, SPARE);
    }
    cut(US, HUB);
    publish_at_ap();
    cut(AP, HUB);
    run_for(5, false);
    const struct link *link = bridge_link(bridge_at(AP), TO_HUB);
    const struct stream_entry *entry =
        LIST_FIRST(struct stream_entry, &link->topics.streams.log.entries, in_log);
    ck_assert_uint_eq(imported_over(TO_SPARE), _i == 0);
    ck_assert(!receivers_have_other_way(bridge_at(AP), link, entry->publication));
    ck_assert_int_eq(
        receivers_have_skipped_by_other_way(bridge_at(AP), link, entry->publication), _i == 0);
}

TEST(a_hub_without_any_link_awaits_the_origins_word_for_five_minutes)
{
    open_stream(1u << US);
    cut(US, HUB);
    publish_at_ap();
    cut(AP, HUB);
    run_for(290, false);
    ck_assert_uint_eq(
        bridge_tally_streams(bridge_at(HUB), DOWNSTREAM, SPAN_NONE, rig.now).books.waiting, 1);
    run_for(20, false);
    ck_assert_uint_eq(missed_on(HUB, DOWNSTREAM), 1);
}
