/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_cache.c - the store of answers, and calls of functions with `cache` beside a scripted partner. */
#include <stdlib.h>

#include "tests/support/cache_traffic.h"
#include "tests/support/cache_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* The store. */

TEST(a_scan_leaves_nine_tenths_of_the_best_hit_rate)
{
    const struct cache_hit_rates rates = cache_traffic_run((struct cache_traffic){ 5000, 1, 500 });
    ck_assert_double_ge(rates.store, 0.9 * rates.best);
}

TEST_LOOP(a_store_stays_within_its_size_and_half_of_its_account, 0, 2)
{
    const size_t sizes[][2] = { { 1 << 16, 1 << 30 }, { 1 << 30, 1 << 17 } };
    struct mem mem;
    struct answer_store store;
    mem_init(&mem, sizes[_i][1]);
    answer_store_init(&store, &mem, sizes[_i][0]);
    for (uint64_t number = 0; number < 5000; number++) {
        const struct answer_key key =
            answer_key_make(&(struct hash_key){ 1, 2 }, number, SPAN("[]"), SPAN("{}"));
        (void)answer_store_put(&store, &key, long_json('[', ']', number == 4000 ? 70000 : 100));
        ck_assert_uint_le(store.size, sizes[_i][0]);
        ck_assert_uint_le(mem.used, (1 << 16) + 8192); /* an index grows in steps */
    }
    ck_assert_uint_gt(store.by_key.count, 200);
    answer_store_destroy(&store);
    ck_assert_uint_eq(mem.used, 0);
}

TEST(two_stores_that_want_more_get_equal_shares_of_the_memory)
{
    struct mem mem;
    struct list group;
    struct answer_store stores[2];
    mem_init(&mem, 1 << 20);
    list_init(&group);
    for (size_t i = 0; i < COUNT_OF(stores); i++) {
        answer_store_init(&stores[i], &mem, 1 << 30);
        answer_store_join(&stores[i], &group);
        for (uint64_t number = 0; number < 1000; number++) {
            const struct answer_key key =
                answer_key_make(&(struct hash_key){ 1, 2 }, number, SPAN("[]"), SPAN("{}"));
            (void)answer_store_put(&stores[i], &key, long_json('[', ']', 1000));
        }
    }
    for (size_t i = 0; i < COUNT_OF(stores); i++) {
        ck_assert_uint_gt(stores[i].size, (1 << 18) * 9 / 10);
        answer_store_destroy(&stores[i]);
    }
}

/* Stored answers. */

static enum cache_refusal
last_refusal(void)
{
    const struct bridge *bridge = rig.bridges[US].bridge;
    return bridge_cache_refusal(bridge, rib_find_import(bridge->rib, 0, 2));
}

static const struct {
    const char *body;
    enum cache_refusal refusal;
} envelopes[] = {
    { "{\"error\":false,\"price\":3}", CACHE_REFUSAL_NONE },
    { "{\"error\":0}", CACHE_REFUSAL_NONE },
    { "{\"error\":\"\"}", CACHE_REFUSAL_NONE },
    { "{\"error\":true}", CACHE_REFUSAL_ERROR },
    { "{\"error\":\"\",\"error_type\":\"KeyError\"}", CACHE_REFUSAL_ERROR },
};

TEST_LOOP(a_result_is_stored_unless_it_reports_an_error, 0, COUNT_OF(envelopes))
{
    open_caching(caching);
    fetch("g", "[1]", envelopes[_i].body);
    pass(3);
    ck_assert_int_eq(last_refusal(), envelopes[_i].refusal);
    ck_assert_int_eq(succeeds_at_once("[1]"), envelopes[_i].refusal == CACHE_REFUSAL_NONE);
}

TEST_LOOP(a_result_that_is_too_large_or_too_old_is_counted, 0, 2)
{
    enum cache_refusal refusal = _i == 0 ? CACHE_REFUSAL_TOO_LARGE : CACHE_REFUSAL_TOO_SLOW;
    open_caching(caching);
    announce((struct rib_route){ .route_id = 2, .name = "g", .cache = { 500, 0, true, 0 } });
    (void)rig_peer_call(&rig, node, "g", "[1]");
    pass((uint64_t)_i);
    far_replies(far, far_called(far)->call_id, LINK_REPLY_OK, 0, long_json('[', ']', 300000));
    ck_assert_int_eq(last_refusal(), refusal);
    ck_assert_uint_eq(link_stats().counters.cache.by_refusal[refusal], 1);
}

TEST_LOOP(errors_among_hits_open_no_breaker_and_the_partner_learns_of_the_hits, 0, 2)
{
    open_caching(caching);
    rig.bridges[US].bridge->breakers->config = BREAKERS_DEFAULT;
    fetch("g", "[1]", "1");
    for (uint32_t i = 0; i < 60; i++) {
        if (_i == 1) {
            (void)rig_peer_call(&rig, node, "g", "[1]");
        }
        (void)rig_peer_call(&rig, node, "g", "[2]");
        ck_assert_uint_eq(far_called(far)->hits, (uint32_t)_i);
        far_replies(
            far, frame.call.call_id, LINK_REPLY_FAILED, 0, SPAN("{\"error_type\":\"KeyError\"}"));
    }
    ck_assert_uint_eq(link_stats().counters.breakers_opened, _i == 0);
}

TEST(an_answer_serves_its_own_function_and_arguments)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    fetch("g", "[2]", "2");
    fetch("h", "[1]", "3");
    expect_stored("g", "[1]", "1");
    expect_stored("h", "[1]", "3");
    ck_assert_uint_eq(counted(CACHE_HIT), 2);
    ck_assert_uint_eq(counted(CACHE_MISS), 3);
    ck_assert_uint_eq(link_stats().counters.to_link.by_result[CALL_RESULT_OK], 5);
}

TEST_LOOP(nothing_is_stored_or_shared_unless_both_ends_consent, 0, 2)
{
    const char *function = _i == 0 ? "f" : "g";
    open_caching(_i == 0 ? caching : all);
    fetch(function, "[1]", "1");
    (void)rig_peer_call(&rig, node, function, "[1]");
    fetch(function, "[1]", "2");
    ck_assert_uint_eq(counted(CACHE_MISS), 0);
}

TEST(the_age_counts_from_the_call_whatever_the_wall_clock_does)
{
    open_caching(caching);
    (void)rig_peer_call(&rig, node, "g", "[1]");
    pass(4);
    reply("1");
    rig.now.wall.ns -= (int64_t)(8 * SEC_NS);
    pass(5);
    expect_stored("g", "[1]", "1");
    ck_assert_uint_eq(link_stats().counters.cache.saved_ns, 4 * SEC_NS);
    pass(1);
    fetch("g", "[1]", "2");
}

TEST(an_error_is_not_stored)
{
    open_caching(caching);
    (void)rig_peer_call(&rig, node, "g", "[1]");
    far_replies(far, far_called(far)->call_id, LINK_REPLY_FAILED, 0, SPAN("{\"why\":1}"));
    fetch("g", "[1]", "{\"error\":\"no\"}");
    fetch("g", "[1]", "{\"error\":null,\"a\":{\"error\":1}}");
    expect_stored("g", "[1]", "{\"error\":null,\"a\":{\"error\":1}}");
}

TEST_LOOP(a_decision_ends_stored_answers_and_an_older_call_stores_nothing, 0, 4)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    const struct span older = rig_peer_call(&rig, node, "g", "[2]");
    uint64_t older_id = far_called(far)->call_id;
    if (_i == 0) {
        ck_assert_uint_eq(bridge_purge_link(rig.bridges[US].bridge, 0).answers, 1);
    } else if (_i == 1) {
        rig_far_withdraw(&rig, far, next_sequence(), 2);
        announce((struct rib_route){ .route_id = 2, .name = "g", .cache = TERMS });
    } else if (_i == 2) {
        announce((struct rib_route){ .route_id = 2, .name = "g", .cache = { 9000, 0, true, 0 } });
    } else {
        struct policy_rule_source limited = caching[0];
        limited.limits.result_size = 100;
        reload(all, &limited);
    }
    far_replies(far, older_id, LINK_REPLY_OK, 0, SPAN("2"));
    expect_result(older, "2");
    fetch("g", "[1]", "3");
    fetch("g", "[2]", "4");
    expect_stored("g", "[2]", "4");
}

TEST(stale_answers_are_served_until_their_time_and_a_miss_fails_unexecuted)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(590);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "g"));
    expect_stored("g", "[1]", "1");
    ck_assert_uint_eq(counted(CACHE_STALE), 1);
    ck_assert_uint_eq(bridge_cache_stats(rig.bridges[US].bridge, 0).stale_oldest_ns, 590 * SEC_NS);
    const struct span miss = rig_peer_call(&rig, node, "g", "[2]");
    expect_near_error("a miss", miss, CALL_LINK_DOWN, "us-1", "near");
    ck_assert(fabric_error_did_not_run(rig_peer_answered(&rig, node, miss)->error, &rig.wire.tape));
    pass(13);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "g"));
    ck_assert_uint_eq(bridge_cache_stats(rig.bridges[US].bridge, 0).size, 0);
}

TEST_LOOP(a_partner_that_refuses_the_link_during_an_outage_ends_stale_answers, 0, 2)
{
    static const struct policy_rule_source without_stale[] = { { .id = T("all"),
        .cache = { .terms = { 10000, 0, true, 0 }, .size = 1 << 20 },
        .action = POLICY_ACCEPT } };
    open_caching(_i == 0 ? caching : without_stale);
    fetch("g", "[1]", "1");
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(_i == 1 ? 1 : 100);
    far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_send(&rig, far,
        &(struct link_frame){ .type = LINK_FRAME_ERROR, .error.code = LINK_ERROR_DISABLED });
    ck_assert(!rig_peer_answered(&rig, node, rig_peer_call(&rig, node, "g", "[1]"))->success);
}

TEST(after_a_new_session_an_answer_is_fetched_again)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(1);
    far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_hello(&rig, far, "eu", "eu-1");
    announce((struct rib_route){ .route_id = 2, .name = "g", .cache = TERMS });
    fetch("g", "[1]", "2");
}

TEST_LOOP(stale_answers_outlive_a_new_session_or_process_of_the_partner, 0, 2)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(1);
    far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_greet(&rig, far, "eu", "eu-1", (struct link_hello){ .boot = _i == 0 ? 7 : 0 });
    announce((struct rib_route){ .route_id = 2, .name = "g", .cache = TERMS });
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(1);
    const struct span id = rig_peer_call(&rig, node, "g", "[1]");
    expect_result(id, "1");
}

TEST(a_call_that_the_partner_loses_in_a_crash_gets_a_stale_answer)
{
    rig.resume_window_ns = 60 * SEC_NS;
    open_caching(caching);
    fetch("g", "[1]", "1");
    pass_linked(11);
    const struct span id = rig_peer_call(&rig, node, "g", "[1]");
    far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_greet(&rig, far, "eu", "eu-1", (struct link_hello){ .boot = 7 });
    expect_result(id, "1");
    ck_assert_uint_eq(counted(CACHE_STALE), 1);
}

TEST_LOOP(a_dead_bridge_keeps_a_function_advertised_only_while_no_other_one_of_the_link_works, 0, 2)
{
    rig.max_bridges = 2;
    open_caching(caching);
    uint32_t dying = far;
    far = rig_far_join(&rig, US, "eu", "eu-2");
    rig_disconnect(&rig, dying, SPAN("reset"));
    if (_i == 0) {
        pass_linked(STALE_NS / SEC_NS - 1);
        ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "g"));
    } else {
        rig_disconnect(&rig, far, SPAN("reset"));
        pass(STALE_NS / SEC_NS + 5);
        ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "g"));
        far = rig_far_join(&rig, US, "eu", "eu-2");
    }
    pass_linked(3);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "g"));
}

static void
second_announces(struct rib_route route)
{
    const struct session *second = bridge_session(rig.bridges[US].bridge, session_id(0, 1));
    rig_far_announce(&rig, far, second->protocol.stats.sequence_received + 1, "eu", route);
    ck_assert(session_has_current_table(second, rig.now.mono));
}

/* eu-1 has brought g [1] and has died. eu-2 has brought g [2], and is `far`. */
static void
lose_one_of_two_bridges(bool reports_outage)
{
    struct rib_route route = { .route_id = 2, .name = "g", .cache = TERMS };
    rig.max_bridges = 2;
    open_caching(caching);
    uint32_t other = rig_far_join(&rig, US, "eu", "eu-2");
    fetch("g", "[1]", "1");
    rig_far_announce(&rig, other, 2, "eu", route);
    rig_disconnect(&rig, far, SPAN("reset"));
    far = other;
    fetch("g", "[2]", "2");
    route.unreachable = reports_outage;
    second_announces(route);
}

TEST(stale_answers_outlive_a_dead_hub_while_another_one_reports_the_outage)
{
    lose_one_of_two_bridges(true);
    pass_linked(STALE_NS / SEC_NS + 30);
    expect_stored("g", "[1]", "1");
    expect_stored("g", "[2]", "2");
}

TEST_LOOP(a_hub_that_restarts_during_an_outage_ends_no_answer, 0, 3)
{
    const struct rib_route lost = {
        .route_id = 2, .name = "g", .unreachable = true, .cache = TERMS
    };
    lose_one_of_two_bridges(_i < 2);
    pass_linked(11);
    uint32_t conn = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_greet(&rig, conn, "eu", "eu-1", (struct link_hello){ .boot = 7 });
    if (_i > 0) {
        rig_far_announce(&rig, conn, 1, "eu", lost);
    }
    rig_far_send(&rig, conn,
        &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = _i > 0 ? 2 : 1 });
    second_announces(lost);
    pass_linked(1);
    ck_assert(succeeds_at_once("[1]"));
    ck_assert(succeeds_at_once("[2]"));
}

TEST(the_answers_of_a_dead_bridge_outlive_its_imports)
{
    lose_one_of_two_bridges(false);
    pass_linked(STALE_NS / SEC_NS + 5);
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(1);
    expect_stored("g", "[1]", "1");
    expect_stored("g", "[2]", "2");
}

TEST(a_new_policy_that_says_the_same_of_a_function_keeps_its_answers)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    reload(caching, caching);
    expect_stored("g", "[1]", "1");
}

/* Owners. */

TEST_LOOP(a_new_policy_purges_only_an_export_whose_rule_has_changed, 0, 2)
{
    open_owner(caching);
    reload(_i == 0 ? caching : purging, caching);
    pass_linked(1);
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_PURGE, &frame), (uint32_t)_i);
}

TEST_LOOP(a_member_that_connects_purges_for_the_publications_that_may_be_missed, 0, 3)
{
    static const struct {
        const struct policy_rule_source *rules;
        bool is_server;
        uint32_t at_once;
        uint32_t in_all;
    } rows[] = { { purging, true, 1, 2 }, { purging, false, 1, 1 }, { caching, true, 0, 0 } };
    open_owner(rows[_i].rules);
    rig.peers_are_plain = rows[_i].is_server;
    (void)rig_peer_join(&rig, US, "ws://us-other:1");
    rig.peers_are_plain = false;
    pass_linked(30);
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_PURGE, &frame), rows[_i].at_once);
    pass_linked(6);
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_PURGE, &frame), rows[_i].in_all);
    ck_assert(rows[_i].in_all == 0 || frame.purge.is_soft);
}

TEST_LOOP(only_a_new_topic_is_purged_later_for_the_routes_of_a_server, 0, 2)
{
    const struct policy_rule_source other[] = { { .id = T("all"),
        .cache = { .terms = TERMS, .purge_on = LIST(T("other")) },
        .action = POLICY_ACCEPT } };
    open_owner(purging);
    rig.peers_are_plain = true;
    (void)rig_peer_join(&rig, US, "ws://us-other:1");
    rig.peers_are_plain = false;
    pass_linked(20);
    struct policy *const policies[] = { rig_policy(&rig, _i == 0 ? purging : other, 1, all, 1) };
    const struct reload_request request = { .policies = policies, .apply = true };
    ck_assert(bridge_reload_begin(rig.bridges[US].bridge, &request));
    pass_linked(5);
    uint32_t before = rig_far_heard(&rig, far, LINK_FRAME_PURGE, &frame);
    pass_linked(15);
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_PURGE, &frame), before + (_i == 0));
    pass_linked(20);
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_PURGE, &frame), before + 1);
}

TEST(a_purge_does_not_wait_for_a_disabled_link)
{
    const struct rig_link link = { "eu", NULL, rig_policy(&rig, caching, 1, all, 1) };
    rig_add_bridge(&rig, "us", &link, 1);
    rig_start(&rig);
    ck_assert(bridge_purge_link(rig.bridges[US].bridge, 0).is_waiting);
    ck_assert(bridge_link_command(rig.bridges[US].bridge, 0, LINK_VERB_DISABLE) == LINK_VERB_TAKEN);
    rig_pass(&rig, SEC_NS);
    ck_assert(!bridge_purge_link(rig.bridges[US].bridge, 0).is_waiting);
}

TEST_LOOP(a_purge_says_whether_it_waits_for_the_link, 0, 2)
{
    open_owner(_i == 0 ? caching : all);
    ck_assert(!bridge_purge_link(rig.bridges[US].bridge, 0).is_waiting);
    rig_disconnect(&rig, far, SPAN("reset"));
    pass(1);
    ck_assert_int_eq(bridge_purge_link(rig.bridges[US].bridge, 0).is_waiting, _i == 0);
}

/* Hubs. */

static uint32_t spoke;

static uint32_t
join_spoke(void)
{
    uint32_t conn = rig_far_connect(&rig, US, "ap", "ap-1");
    rig_far_greet(&rig, conn, "ap", "ap-1", (struct link_hello){});
    rig_far_send(&rig, conn, &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 });
    return conn;
}

/* We are the hub between two bridges of eu, which both announce g, and ap. `far` is the first. */
static void
open_hub(void)
{
    static const char *const names[] = { "eu-1", "eu-2", "ap-1" };
    static const struct policy_rule_source through[] = {
        { .id = T("all"), .transit = true, .cache = { .terms = TERMS }, .action = POLICY_ACCEPT },
    };
    struct policy *policy = rig_policy(&rig, through, 1, caching, 1);
    const struct rig_link links[] = { { "eu", NULL, policy }, { "eu", NULL, policy },
        { "ap", NULL, policy } };
    rig.stale_time_ns = STALE_NS;
    rig.far_bridges = names;
    rig.links_wait = true;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    for (uint32_t i = 2; i > 0; i--) {
        far = rig_far_join(&rig, US, "eu", names[i - 1]);
        rig_far_announce(
            &rig, far, 2, "eu", (struct rib_route){ .route_id = 2, .name = "g", .cache = TERMS });
    }
    spoke = join_spoke();
    pass(1);
    ck_assert_uint_eq(rig_far_heard(&rig, spoke, LINK_FRAME_ANNOUNCE, &frame), 1);
    ck_assert_uint_eq(rig_far_heard(&rig, spoke, LINK_FRAME_PURGE, &frame), 0);
}

TEST_LOOP(a_hub_passes_on_each_end_of_answers_although_the_function_stays, 0, 4)
{
    open_hub();
    if (_i == 0) {
        rig_far_withdraw(&rig, far, 3, 2);
    } else if (_i == 1) {
        rig_far_send(&rig, far,
            &(struct link_frame){ .type = LINK_FRAME_ERROR, .error.code = LINK_ERROR_DISABLED });
    } else if (_i == 2) {
        (void)bridge_purge_link(rig.bridges[US].bridge, 0);
    } else {
        rig_disconnect(&rig, far, SPAN("reset"));
        far = rig_far_connect(&rig, US, "eu", "eu-1");
        rig_far_hello(&rig, far, "eu", "eu-1");
    }
    pass(1);
    ck_assert_uint_eq(rig_far_heard(&rig, spoke, LINK_FRAME_WITHDRAW, &frame), 0);
    ck_assert_uint_ge(rig_far_heard(&rig, spoke, LINK_FRAME_PURGE, &frame), 1);
    ck_assert(_i == 1 || frame.purge.is_soft == (_i == 3));
}

TEST_LOOP(a_new_session_repeats_only_a_purge_that_may_have_been_lost, 0, 2)
{
    open_hub();
    (void)bridge_purge_link(rig.bridges[US].bridge, 2);
    for (uint32_t i = 0; i < (_i == 0 ? 1 : 30); i++) {
        pass(5);
        rig_far_send(&rig, spoke, &(struct link_frame){ .type = LINK_FRAME_PING });
    }
    ck_assert_uint_eq(rig_far_heard(&rig, spoke, LINK_FRAME_PURGE, &frame), 1);
    rig_disconnect(&rig, spoke, SPAN("reset"));
    pass(1);
    spoke = join_spoke();
    pass(1);
    ck_assert_uint_eq(rig_far_heard(&rig, spoke, LINK_FRAME_PURGE, &frame), _i == 0);
}

/* Shared calls. */

TEST(a_held_call_waits_as_long_as_its_latest_caller)
{
    rig.resume_window_ns = 60 * SEC_NS;
    open_caching(caching);
    rig_disconnect(&rig, far, SPAN("reset"));
    const struct span first = call_within(node, 0);
    pass(9);
    const struct span later = call_within(node, 0);
    pass(13);
    expect_near_error("the first", first, CALL_DEADLINE_EXCEEDED, "us-1", "near");
    ck_assert_ptr_null(rig_peer_answered(&rig, node, later));
    pass(9);
    expect_near_error("the later one", later, CALL_DEADLINE_EXCEEDED, "us-1", "near");
    ck_assert_uint_eq(counted(CACHE_SHARED), 1);
}

TEST_LOOP(equal_calls_share_one_execution_and_each_is_counted, 0, 2)
{
    struct span ids[10];
    open_caching(caching);
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        ids[i] = rig_peer_call(&rig, node, "g", "[1]");
    }
    ck_assert_uint_eq(calls_heard(), 1);
    far_replies(far, far_called(far)->call_id, _i == 0 ? LINK_REPLY_OK : LINK_REPLY_ERROR,
        _i == 0 ? 0 : CALL_RATE_LIMITED, SPAN("1"));
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        ck_assert_int_eq(rig_peer_answered(&rig, node, ids[i])->success, _i == 0);
    }
    ck_assert_uint_eq(counted(CACHE_SHARED), 9);
    ck_assert_uint_eq(counted(CACHE_MISS), 1);
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
}

TEST(each_caller_keeps_its_own_deadline)
{
    open_caching(caching);
    const struct span first = call_within(node, 1000);
    const struct span patient = call_within(node, 0);
    const struct span hasty = call_within(node, 2000);
    pass(1);
    expect_near_error("the first", first, CALL_DEADLINE_EXCEEDED, "us-1", "near");
    ck_assert_ptr_null(rig_peer_answered(&rig, node, hasty));
    pass(1);
    expect_near_error("a later one", hasty, CALL_DEADLINE_EXCEEDED, "us-1", "near");
    ck_assert_uint_eq(calls_heard(), 1);
    ck_assert_uint_ge(far_called(far)->timeout_ms, 19000);
    reply("1");
    expect_result(patient, "1");
}

TEST_LOOP(callers_that_joined_late_outlive_the_timeout_of_the_call, 0, 2)
{
    open_caching(caching);
    const struct span first = call_within(node, 0);
    pass(8);
    const struct span later[] = { call_within(node, 0), call_within(node, 0) };
    pass(11);
    ck_assert_uint_eq(calls_heard(), 1);
    if (_i == 0) {
        pass(1);
    } else {
        far_replies(
            far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_DEADLINE_EXCEEDED, SPAN("late"));
    }
    ck_assert(!rig_peer_answered(&rig, node, first)->success);
    ck_assert_uint_eq(calls_heard(), 2);
    pass(7);
    reply("1");
    expect_result(later[0], "1");
    expect_result(later[1], "1");
    ck_assert_uint_eq(counted(CACHE_MISS), 2);
    ck_assert_uint_eq(counted(CACHE_SHARED), 1);
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
}

static uint16_t
last_time_class(void)
{
    return call_table_find(&rig.bridges[US].bridge->calls, far_called(far)->call_id)->time_class;
}

TEST_LOOP(a_late_caller_needs_a_round_trip_and_stays_with_its_circuit_breaker, 0, 2)
{
    open_caching(caching);
    (void)call_within(node, 0);
    uint16_t time_class = last_time_class();
    pass(1);
    const struct span later = call_within(node, 0);
    bridge_session(rig.bridges[US].bridge, 0)->protocol.stats.health.rtt_smoothed_ns =
        (_i == 0 ? 900 : 1100) * MS_NS;
    far_replies(
        far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_DEADLINE_EXCEEDED, SPAN("late"));
    ck_assert_uint_eq(calls_heard(), _i == 0 ? 2 : 1);
    if (_i == 0) {
        ck_assert_uint_eq(last_time_class(), time_class);
    } else {
        ck_assert(!rig_peer_answered(&rig, node, later)->success);
    }
}

TEST_LOOP(a_late_caller_gets_the_time_of_the_rule_once, 0, 2)
{
    static const struct policy_rule_source limited[] = { { .id = T("all"),
        .cache = { .terms = TERMS, .size = 1 << 20 },
        .limits = { .timeout_ns = 6 * SEC_NS, .in_flight = 1 },
        .action = POLICY_ACCEPT } };
    open_caching(limited);
    (void)call_within(node, _i == 0 ? 0 : 3000);
    pass(2);
    const struct span later = call_within(node, 0);
    pass(5);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, later));
    pass(1);
    expect_near_error("the later one", later, CALL_DEADLINE_EXCEEDED, "us-1", "near");
    ck_assert_uint_eq(calls_heard(), 2);
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
}

TEST(a_late_caller_can_leave_its_second_call)
{
    open_caching(caching);
    const struct rig_peer *leaver = rig_peer_join(&rig, US, "ws://us-other:1");
    (void)call_within(node, 0);
    uint64_t first_id = far_called(far)->call_id;
    pass(2);
    (void)call_within(leaver, 0);
    far_replies(far, first_id, LINK_REPLY_ERROR, CALL_DEADLINE_EXCEEDED, SPAN("late"));
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 1);
    rig_disconnect(&rig, leaver->conn, SPAN("reset"));
    rig_run(&rig);
    ck_assert_uint_eq(link_stats().counters.calls_cancelled, 1);
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
}

TEST_LOOP(a_caller_that_leaves_harms_no_other, 0, 2)
{
    open_caching(caching);
    const struct rig_peer *leaver = rig_peer_join(&rig, US, "ws://us-other:1");
    (void)call_within(_i == 0 ? leaver : node, 0);
    (void)call_within(leaver, 0);
    const struct span stays = call_within(node, 0);
    rig_disconnect(&rig, leaver->conn, SPAN("reset"));
    rig_run(&rig);
    ck_assert_uint_eq(link_stats().counters.calls_cancelled, _i == 0 ? 2 : 1);
    ck_assert_uint_eq(calls_heard(), 1);
    reply("1");
    expect_result(stays, "1");
}

TEST(a_call_that_has_used_half_of_its_time_is_not_joined_and_overwrites_nothing)
{
    const struct policy_rule_source longer[] = { { .id = T("all"),
        .cache = { .terms = { 60000, 0, true, 0 }, .size = 1 << 20 },
        .action = POLICY_ACCEPT } };
    open_caching(longer);
    announce((struct rib_route){ .route_id = 2, .name = "g", .cache = { 60000, 0, true, 0 } });
    const struct span slow = rig_peer_call(&rig, node, "g", "[1]");
    uint64_t slow_id = far_called(far)->call_id;
    pass(11);
    fetch("g", "[1]", "2");
    far_replies(far, slow_id, LINK_REPLY_OK, 0, SPAN("1"));
    expect_result(slow, "1");
    expect_stored("g", "[1]", "2");
}
