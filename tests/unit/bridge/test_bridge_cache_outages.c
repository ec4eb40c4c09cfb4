/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_cache_outages.c - the cache beside siblings, lost providers, and callers that read slowly. */
#include "bridge/calls/store_queries.h"
#include "bridge/siblings/sibling_offers.h"
#include "tests/support/cache_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* Siblings. */

#define QUERY STORE_QUERY_PREFIX "eu"

static struct rig_peer *
add_sibling(const char *url)
{
    struct rig_peer *sibling = rig_peer_join(&rig, US, url);
    const struct node_descriptor descriptor = {
        .key = { .cluster_id = SPAN("us"), .node_id = sibling->url },
        .scope = SPAN("zone"),
        .capabilities = LIST(T(BRIDGE_CAPABILITY)),
        .advertised_at = wall_after(rig.now.wall, MS_NS),
        .ttl_ns = 3600 * SEC_NS,
    };
    rig_peer_gossip(&rig, sibling, &(struct delta){ .nodes = &descriptor, .node_count = 1 });
    return sibling;
}

static void
cut(void)
{
    rig_disconnect(&rig, far, SPAN("reset"));
    rig_run(&rig);
}

/* NULL: the sibling has no answer. */
static void
answer_query(struct rig_peer *sibling, const char *body)
{
    const struct fabric_request *query = rig_peer_called(&rig, sibling);
    ck_assert_ptr_nonnull(query);
    ck_assert(span_is(query->headers.target_federation, QUERY));
    rig_peer_answer(&rig, sibling, query, body != NULL,
        span_from_text(body != NULL ? body : "{\"details\":{\"executed\":false}}"));
}

/* Without a query, the call would fail, be held, be lost with its session, or wait on its link. */
TEST_LOOP(in_an_outage_each_sibling_is_asked_for_its_answer, 0, 4)
{
    rig.resume_window_ns = _i % 2 == 0 ? 0 : 60 * SEC_NS;
    open_caching(caching);
    struct rig_peer *empty = add_sibling("ws://us-2:1");
    struct rig_peer *full = add_sibling("ws://us-3:1");
    if (_i < 2) {
        cut();
    }
    const struct span ids[] = { call_within(node, 0), call_within(node, 0) };
    if (_i >= 2) {
        cut();
    }
    answer_query(empty, NULL);
    answer_query(full, "7");
    expect_result(ids[0], "7");
    expect_result(ids[1], "7");
    ck_assert_uint_eq(link_stats().counters.to_link.by_result[CALL_RESULT_OK], 1);
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
}

TEST_LOOP(a_call_keeps_its_error_if_the_sibling_has_no_answer_or_is_silent, 0, 2)
{
    open_caching(caching);
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    const struct span id = call_within(node, 0);
    far_replies(far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_REMOTE_FAILED, SPAN("lost"));
    ck_assert_ptr_null(rig_peer_answered(&rig, node, id));
    if (_i == 0) {
        answer_query(sibling, NULL);
    } else {
        pass(3);
    }
    expect_near_error("the call", id, CALL_REMOTE_FAILED, "eu-1", "far");
    ck_assert_uint_eq(calls_heard(), 1);
}

TEST(a_query_runs_nothing_and_only_a_sibling_may_send_one)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    pass_linked(11);
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    const struct {
        struct rig_peer *from;
        const char *function;
        const char *args;
    } rows[] = { { sibling, "g", "[1]" }, { sibling, "g", "[2]" }, { sibling, "f", "[1]" },
        { node, "g", "[1]" } };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct span id =
            rig_peer_call_target(&rig, rows[i].from, rows[i].function, rows[i].args, QUERY);
        const struct fabric_response *answer = rig_peer_answered(&rig, rows[i].from, id);
        ck_assert_int_eq(answer != NULL && answer->success, i == 0);
    }
    ck_assert_uint_eq(calls_heard(), 1);
}

TEST(a_stale_answer_precedes_a_sibling_until_that_has_outlasted_our_link)
{
    open_caching(caching);
    fetch("g", "[1]", "1");
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    rig_peer_offer(&rig, sibling,
        (struct rib_facts){ .name = "g", .tags = LIST(T(ADVERTISEMENT_TAG_ORIGIN "eu")) });
    cut();
    ck_assert(succeeds_at_once("[1]"));
    pass(2);
    ck_assert(!succeeds_at_once("[1]"));
    ck_assert_uint_eq(link_stats().counters.handed_over, 1);
}

TEST(a_cached_offer_is_marked_for_a_sibling_that_has_withdrawn)
{
    open_caching(caching);
    (void)add_sibling("ws://us-2:1");
    cut();
    ck_assert(
        text_list_has(&rig_peer_sees(&rig, node, "g")->facts->tags, SPAN(SIBLINGS_TAG_STALE)));
}

/*
 * The link announces a provider that it cannot reach. Row 0: a sibling has made the call. Rows 1 and 2: a second link knows of the
 * loss. Row 2: the first one refuses with another code, and the sibling gives the call back.
 */
TEST_LOOP(a_stale_answer_covers_a_lost_provider_that_a_link_still_announces, 0, 3)
{
    const struct rig_link links[] = { { "eu", NULL, rig_policy(&rig, all, 1, caching, 1) },
        { "ap", NULL, rig_policy(&rig, all, 1, caching, 1) } };
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    far = rig_far_join(&rig, US, "eu", "eu-1");
    announce((struct rib_route){ .route_id = 2, .name = "g", .cache = TERMS });
    fetch("g", "[1]", "1");
    pass_linked(11);
    if (_i > 0) {
        rig_far_announce(&rig, rig_far_join(&rig, US, "ap", "ap-1"), 2, "ap",
            (struct rib_route){ .route_id = 2,
                .name = "g",
                .cache = TERMS,
                .origin = T("eu"),
                .path = LIST(T("eu"), T("ap")),
                .unreachable = true });
    }
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    rig_peer_offer(&rig, sibling,
        (struct rib_facts){ .name = "g", .tags = LIST(T(ADVERTISEMENT_TAG_ORIGIN "eu")) });
    struct rig_peer *caller = _i == 0 ? sibling : node;
    const struct span id = rig_peer_call(&rig, caller, "g", "[1]");
    const struct link_reply refusal = { .call_id = far_called(far)->call_id,
        .status = LINK_REPLY_ERROR,
        .code = _i == 2 ? CALL_NOT_FOUND : CALL_REMOTE_FAILED,
        .not_run = true,
        .body = SPAN("no node") };
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = refusal });
    if (_i == 2) {
        rig_peer_answer(&rig, sibling, rig_peer_called(&rig, sibling), false,
            SPAN("{\"details\":{\"executed\":false}}"));
    }
    ck_assert_uint_eq(counted(CACHE_STALE), 1);
    ck_assert(rig_peer_answered(&rig, caller, id)->success);
}

TEST_LOOP(answers_outlast_a_larger_size_but_not_a_smaller_one, 0, 2)
{
    struct policy_rule_source resized = caching[0];
    resized.cache.size = _i == 0 ? 1 << 21 : 1 << 19;
    open_caching(caching);
    fetch("g", "[1]", "1");
    cut();
    reload(all, &resized);
    ck_assert_int_eq(succeeds_at_once("[1]"), _i == 0);
}

static void
block_link(void)
{
    bridge_link(rig.bridges[US].bridge, 0)->config.is_disabled = true;
    bridge_note_blocks(rig.bridges[US].bridge);
    rig_run(&rig);
}

/* The block meets the call while it asks (row 0), or while it is on the link (row 1). */
TEST_LOOP(no_answer_of_a_sibling_passes_a_block, 0, 2)
{
    open_caching(caching);
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    if (_i == 0) {
        cut();
    }
    const struct span id = call_within(node, 0);
    block_link();
    if (_i == 0) {
        answer_query(sibling, "7");
    } else {
        ck_assert_ptr_null(rig_peer_called(&rig, sibling));
    }
    ck_assert(!rig_peer_answered(&rig, node, id)->success);
}

TEST(a_call_that_asks_a_sibling_leaves_its_place_in_the_limit)
{
    struct policy_rule_source limited = caching[0];
    limited.limits.in_flight = 1;
    open_caching(&limited);
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    const struct span id = call_within(node, 0);
    far_replies(far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_REMOTE_FAILED, SPAN("lost"));
    fetch("h", "[2]", "2");
    answer_query(sibling, "7");
    expect_result(id, "7");
}

TEST(a_held_call_that_loses_its_import_asks_no_sibling_and_reports_the_outage)
{
    rig.resume_window_ns = 60 * SEC_NS;
    open_caching(caching);
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    cut();
    const struct span id = rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_int_eq(
        bridge_link_command(rig.bridges[US].bridge, 0, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    pass(3);
    expect_near_error("the call", id, CALL_LINK_DOWN, "us-1", "near");
    ck_assert_ptr_null(rig_peer_called(&rig, sibling));
}

/* Siblings that read slowly. */

#define BULK_COUNT     RIG_CALLS_MAX
#define BULK_ARGS_SIZE ((size_t)900000)

/* Calls of f are handed over, and those of g ask for a stored answer. All are on the link or in its queue, and may be repeated. */
static struct rig_peer *
begin_bulk(bool asks, struct span ids[static BULK_COUNT])
{
    open_caching(caching);
    announce(
        (struct rib_route){ .route_id = 1, .name = "f", .tags = LIST(T(FUNCTION_TAG_IDEMPOTENT)) });
    struct rig_peer *sibling = add_sibling("ws://us-2:1");
    rig_peer_offer(&rig, sibling,
        (struct rib_facts){ .name = "f",
            .tags = LIST(T(ADVERTISEMENT_TAG_ORIGIN "eu"), T(FUNCTION_TAG_IDEMPOTENT)) });
    for (uint32_t i = 0; i < BULK_COUNT; i++) {
        static char args[BULK_ARGS_SIZE + sizeof("[]")];
        snprintf(args, sizeof(args), "[%*u]", (int)BULK_ARGS_SIZE, i);
        ids[i] = rig_peer_call(&rig, node, asks ? "g" : "f", args);
    }
    return sibling;
}

/* Odd rows ask. In rows 2 and 3 the session may resume. */
TEST_LOOP(the_calls_of_a_lost_link_reach_a_sibling_at_its_pace, 0, 4)
{
    struct span ids[BULK_COUNT];
    rig.resume_window_ns = _i < 2 ? 0 : 60 * SEC_NS;
    struct rig_peer *sibling = begin_bulk(_i % 2 == 1, ids);
    cut();
    congest(sibling->conn, EVENT_CONGESTED);
    rig_pass(&rig, 100 * MS_NS);
    rig_peer_read(&rig, sibling);
    ck_assert_uint_lt(sibling->call_count, BULK_COUNT);
    congest(sibling->conn, EVENT_DRAINED);
    rig_pass(&rig, 100 * MS_NS);
    rig_peer_read(&rig, sibling);
    ck_assert_uint_eq(sibling->call_count, BULK_COUNT);
    for (uint32_t i = 0; i < BULK_COUNT; i++) {
        rig_peer_answer(&rig, sibling, &sibling->calls[i], true, SPAN("7"));
    }
    for (uint32_t i = 0; i < BULK_COUNT; i++) {
        expect_result(ids[i], "7");
    }
    ck_assert_uint_eq(link_stats().counters.handed_over, _i % 2 == 1 ? 0 : BULK_COUNT);
}

/* Odd rows ask. The sibling goes (rows 0 and 1), or it stays and never reads. */
TEST_LOOP(calls_that_wait_for_a_sibling_end_with_it_or_at_their_deadline, 0, 4)
{
    struct span ids[BULK_COUNT];
    struct rig_peer *sibling = begin_bulk(_i % 2 == 1, ids);
    congest(sibling->conn, EVENT_CONGESTED);
    cut();
    ck_assert_uint_eq(call_table_count(&rig.bridges[US].bridge->calls), BULK_COUNT);
    if (_i < 2) {
        rig_disconnect(&rig, sibling->conn, SPAN("reset"));
    }
    for (uint32_t second = 0; _i >= 2 && second < 30; second++) {
        rig_peer_status(&rig, sibling);
        pass(1);
    }
    pass(1);
    for (uint32_t i = 0; i < BULK_COUNT; i++) {
        ck_assert(!rig_peer_answered(&rig, node, ids[i])->success);
    }
}

/* Hits that a partner reports. */

static void
note_hits(void *owner, const struct call_record *call, struct now now)
{
    (void)now;
    *(uint32_t *)owner = call->partner_hits;
}

TEST_LOOP(hits_of_a_partner_count_only_with_consent, 0, 2)
{
    static uint32_t hits = UINT32_MAX;
    open_owner(_i == 0 ? caching : all);
    bridge_observe_calls(
        rig.bridges[US].bridge, (struct call_observer){ .owner = &hits, .ended = note_hits });
    const struct link_call call = { .call_id = 1,
        .route_id = route_of("e"),
        .timeout_ms = 1000,
        .hops_left = 1,
        .path = LIST(T("eu")),
        .args = SPAN("[]"),
        .kwargs = SPAN("{}"),
        .hits = 9 };
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_CALL, .call = call });
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), true, SPAN("1"));
    ck_assert_uint_eq(hits, _i == 0 ? 9 : 0);
}

/* Providers. */

static const struct rib_facts provided = { .name = "p" };

static bool
is_withdrawn(void)
{
    return rig_far_heard(&rig, far, LINK_FRAME_WITHDRAW, &frame) > 0;
}

static bool
is_unreachable(void)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far, LINK_FRAME_ANNOUNCE, &frame), 1);
    return frame.announce.routes[0].advertisement.unreachable;
}

enum { STALE_ENDS, IS_PROVIDED_AGAIN, RETURNS_WITHOUT_IT, CONSENT_ENDS, END_COUNT };

TEST_LOOP(an_export_outlives_its_provider_as_unreachable, 0, END_COUNT)
{
    static const struct policy_rule_source rules[] = {
        { .id = T("all"), .cache = { .terms = { 1000, 40000, true, 0 } }, .action = POLICY_ACCEPT }
    };
    open_owner(rules);
    const struct rig_peer *provider = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_offer(&rig, provider, provided);
    rig_peer_leave(&rig, provider);
    pass_linked(10);
    ck_assert(is_unreachable() && !is_withdrawn());
    if (_i == STALE_ENDS) {
        pass_linked(31);
    } else if (_i == IS_PROVIDED_AGAIN) {
        rig_peer_offer(&rig, node, provided);
        pass_linked(31);
        ck_assert(!is_unreachable());
    } else if (_i == RETURNS_WITHOUT_IT) {
        provider = rig_peer_join(&rig, US, "ws://us-other:1");
        for (uint32_t second = 0; second < 17; second++) {
            rig_peer_status(&rig, provider);
            pass_linked(1);
        }
    } else {
        reload(all, all);
        pass_linked(1);
    }
    ck_assert_int_eq(is_withdrawn(), _i != IS_PROVIDED_AGAIN);
}

/* The policy holds the other version back in row 0, and exports it in row 1. */
TEST_LOOP(another_version_replaces_a_lost_provider_only_if_it_is_exported, 0, 2)
{
    static const struct policy_rule_source rules[] = { { .id = T("all"),
        .version = T("<2.0.0"),
        .cache = { .terms = { 1000, 40000, true, 0 } },
        .action = POLICY_ACCEPT } };
    open_owner(rules);
    const struct rig_peer *provider = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_offer(&rig, provider, provided);
    rig_peer_offer(
        &rig, node, (struct rib_facts){ .name = "p", .version = _i == 0 ? "2.0.0" : "1.1.0" });
    rig_peer_leave(&rig, provider);
    pass_linked(10);
    ck_assert_int_eq(is_withdrawn(), _i == 1);
}

TEST(a_lost_provider_stays_offered_beside_one_that_the_bridge_has_not_met)
{
    open_owner(caching);
    const struct rig_peer *provider = rig_peer_join(&rig, US, "ws://us-other:1");
    const struct rig_peer unmet = { .bridge = US, .url = SPAN("ws://unmet:1") };
    rig_peer_offer(&rig, provider, provided);
    rig_peer_tell_of_node(&rig, node, unmet.url);
    rig_peer_tell_of(&rig, node, &unmet, provided);
    rig_peer_leave(&rig, provider);
    pass_linked(10);
    ck_assert(!is_withdrawn());
}

TEST_LOOP(a_function_is_withdrawn_if_its_member_removes_it_or_nobody_may_cache_it, 0, 2)
{
    open_owner(_i == 0 ? caching : all);
    const struct rig_peer *provider = rig_peer_join(&rig, US, "ws://us-other:1");
    rig_peer_offer(&rig, provider, provided);
    if (_i == 0) {
        rig_peer_retract(&rig, provider, provided);
    } else {
        rig_peer_leave(&rig, provider);
    }
    pass_linked(1);
    ck_assert(is_withdrawn());
}

/* Callers that read slowly. */

#define LARGE_SIZE ((size_t)200000)

static uint64_t
successes(void)
{
    return link_stats().counters.to_link.by_result[CALL_RESULT_OK];
}

/* Fifty callers share a call, and fifty more hit its answer. */
static void
answer_congested_node(void)
{
    open_caching(caching);
    congest(node->conn, EVENT_CONGESTED);
    size_t used = rig.bridges[US].bridge->mem.used;
    for (uint32_t i = 0; i < 100; i++) {
        (void)call_within(node, 0);
        if (i == 49) {
            far_replies(
                far, far_called(far)->call_id, LINK_REPLY_OK, 0, long_json('[', ']', LARGE_SIZE));
        }
    }
    ck_assert_uint_eq(successes(), 0);
    ck_assert_uint_lt(rig.bridges[US].bridge->mem.used - used, 5 * LARGE_SIZE);
}

TEST(copies_of_an_answer_wait_for_their_receiver_and_for_no_other)
{
    answer_congested_node();
    (void)call_within(rig_peer_join(&rig, US, "ws://us-other:1"), 0);
    ck_assert_uint_eq(successes(), 1);
    congest(node->conn, EVENT_DRAINED);
    ck_assert_uint_lt(successes(), 30);
    rig_pass(&rig, 10 * MS_NS);
    ck_assert_uint_eq(successes(), 101);
}

TEST_LOOP(an_answer_that_was_not_written_is_no_success, 0, 2)
{
    answer_congested_node();
    if (_i == 0) {
        rig_disconnect(&rig, node->conn, SPAN("reset"));
    }
    rig_pass(&rig, 21 * SEC_NS);
    ck_assert_uint_eq(successes(), 0);
    ck_assert_uint_eq(counted(CACHE_MISS) + counted(CACHE_SHARED) + counted(CACHE_HIT), 100);
    ck_assert_uint_eq(call_table_count(&rig.bridges[US].bridge->calls), 0);
}

/* The first rule ends at `end`. The second one may continue the consent for a minute. */
TEST_LOOP(the_consent_ends_with_the_last_rule_that_gives_it_or_as_the_origin_says, 0, 4)
{
    const uint32_t end = 4000000000u;
    const bool continues = _i % 2 == 1;
    const uint32_t of_origin = _i < 2 ? 0 : end + 30;
    struct policy_rule_source rules[] = { { .id = T("first"), .cache.terms = TERMS },
        { .id = T("second"), .cache.terms = TERMS } };
    rules[1].cache.terms.is_allowed = continues;
    for (uint32_t i = 0; i < COUNT_OF(rules); i++) {
        rules[i].action = POLICY_ACCEPT;
        rules[i].transit = rules[i].has_valid_until = true;
        rules[i].valid_until.ns = (int64_t)((end + 60 * i) * SEC_NS);
    }
    const struct advertisement in = { .identity = { .name = T("g"), .function_id = T("g") },
        .path = LIST(T("ap"), T("us")),
        .cache = { 1000, 1000, true, of_origin } };
    struct policy_verdict verdict;
    struct arena arena;
    arena_init(&arena, &rig.wire.mem);
    ck_assert_int_eq(policy_evaluate(rig_policy(&rig, rules, 2, all, 1), POLICY_EXPORT, &in,
                         (struct wall){ 0 }, &arena, &verdict),
        POLICY_EVALUATED);
    ck_assert_uint_eq(verdict.out.cache.until_seconds, !continues      ? end
                                                       : of_origin > 0 ? of_origin
                                                                       : end + 60);
    arena_destroy(&arena);
}

/* Periods. */

static const struct cache_terms narrower_terms[] = {
    { .for_ms = 999, .stale_ms = 5000, .is_allowed = true },
    { .for_ms = 1000, .stale_ms = 0, .is_allowed = true },
};

TEST_LOOP(
    a_later_rule_with_shorter_times_does_not_continue_the_consent, 0, COUNT_OF(narrower_terms))
{
    const uint32_t end = 4000000000u;
    const struct policy_rule_source rules[] = {
        { .id = T("first"),
            .action = POLICY_ACCEPT,
            .cache.terms = { .for_ms = 1000, .stale_ms = 5000, .is_allowed = true },
            .has_valid_until = true,
            .valid_until.ns = (int64_t)(end * SEC_NS) },
        { .id = T("second"), .action = POLICY_ACCEPT, .cache.terms = narrower_terms[_i] },
    };
    const struct advertisement in = { .identity = { .name = T("g"), .function_id = T("g") },
        .path = LIST(T("us")) };
    struct policy_verdict verdict;
    struct arena arena;
    arena_init(&arena, &rig.wire.mem);
    ck_assert_int_eq(policy_evaluate(rig_policy(&rig, rules, 2, all, 1), POLICY_EXPORT, &in,
                         (struct wall){ 0 }, &arena, &verdict),
        POLICY_EVALUATED);
    ck_assert_uint_eq(verdict.out.cache.until_seconds, end);
    arena_destroy(&arena);
}

TEST(the_owner_announces_the_end_of_its_period)
{
    struct policy_rule_source limited = caching[0];
    limited.has_valid_until = true;
    limited.valid_until = wall_after(rig.now.wall, 60 * SEC_NS);
    open_owner(&limited);
    ck_assert_uint_eq(frame.announce.routes[0].advertisement.cache.until_seconds,
        (uint64_t)limited.valid_until.ns / SEC_NS);
}

TEST_LOOP(stored_answers_end_with_the_owners_period_during_an_outage, 0, 2)
{
    bool has_period = _i == 1;
    struct rib_route route = { .route_id = 2, .name = "g", .cache = TERMS };
    rig.resume_window_ns = 0;
    open_caching(caching);
    route.cache.until_seconds =
        has_period ? (uint32_t)((uint64_t)rig.now.wall.ns / SEC_NS) + 20 : 0;
    announce(route);
    fetch("g", "[1]", "1");
    cut();
    pass(19);
    ck_assert(succeeds_at_once("[1]"));
    pass(1);
    ck_assert_int_eq(succeeds_at_once("[1]"), !has_period);
}
