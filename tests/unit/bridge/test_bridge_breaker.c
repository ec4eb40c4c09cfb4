/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_breaker.c - circuit breakers of links and nodes, and the retry budget. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define FAILURES 3
#define OPEN_NS  (2 * SEC_NS)
#define CRASH    "{\"error_type\":\"ConnectionError\"}"
#define MISS     "{\"error_type\":\"KeyError\"}"
#define DIED     "{\"error_type\":\"WorkerDied\"}"

static uint32_t far[2];

/* Both far bridges have f and g. The first is the better one. */
static void
open_links_by(uint32_t failures, const struct policy_rule_source *import_rule)
{
    static const char *const names[] = { "eu-1", "eu-2" };
    const struct rig_link link = { "eu", NULL, rig_policy(&rig, all, 1, import_rule, 1) };
    const struct rig_link links[] = { link, link };
    rig.far_bridges = names;
    rig.call_timeout_ns = SEC_NS;
    rig.breaker = (struct breakers_config){ .failures = failures, .open_ns = OPEN_NS };
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    for (uint32_t i = 0; i < 2; i++) {
        far[i] = rig_far_join(&rig, US, "eu", names[i]);
        rig_far_announce(
            &rig, far[i], 2, "eu", (struct rib_route){ .route_id = 1, .name = "f", .cost = i });
        rig_far_announce(
            &rig, far[i], 3, "eu", (struct rib_route){ .route_id = 2, .name = "g", .cost = i });
    }
}

static void
open_two_links(uint32_t failures)
{
    static const struct policy_rule_source retrying[] = {
        { .id = T("all"), .retries = 1, .action = POLICY_ACCEPT }
    };
    open_links_by(failures, retrying);
}

/* Which link carries the next call; its frame is in `frame`. */
static uint32_t
link_of_call(const char *function)
{
    uint32_t before[2];
    for (uint32_t i = 0; i < 2; i++) {
        before[i] = rig_far_heard(&rig, far[i], LINK_FRAME_CALL, &frame);
    }
    rig_peer_call(&rig, node, function, "[]");
    uint32_t link = rig_far_heard(&rig, far[0], LINK_FRAME_CALL, &frame) == before[0];
    ck_assert_uint_eq(rig_far_heard(&rig, far[link], LINK_FRAME_CALL, &frame), before[link] + 1);
    return link;
}

static void
end_calls_with(uint32_t link, int count, enum link_reply_status status, const char *body)
{
    for (int i = 0; i < count; i++) {
        ck_assert_uint_eq(link_of_call("f"), link);
        far_replies(far[link], frame.call.call_id, status, 0, span_from_text(body));
    }
}

static void
end_calls(uint32_t link, int count, enum link_reply_status status)
{
    end_calls_with(link, count, status, CRASH);
}

static const struct ending {
    const char *body; /* NULL: no answer */
    enum link_reply_status status;
    uint16_t code;
    bool opens;
} endings[] = {
    { NULL, LINK_REPLY_OK, 0, true },
    { CRASH, LINK_REPLY_FAILED, 0, true },
    { "no JSON", LINK_REPLY_OK, 0, true },
    { "lost", LINK_REPLY_ERROR, CALL_REMOTE_FAILED, true },
    { "late", LINK_REPLY_ERROR, CALL_DEADLINE_EXCEEDED, true },
    { "{\"error_type\":\"TypeError\"}", LINK_REPLY_FAILED, 0, false },
    { "too often", LINK_REPLY_ERROR, CALL_RATE_LIMITED, false },
};

TEST_LOOP(failures_in_a_row_move_one_function_to_another_link, 0, COUNT_OF(endings))
{
    const struct ending *ending = &endings[_i];
    open_two_links(FAILURES);
    for (int i = 0; i < FAILURES; i++) {
        ck_assert_uint_eq(link_of_call("f"), 0);
        if (ending->body == NULL) {
            rig_pass(&rig, SEC_NS);
        } else {
            far_replies(far[0], frame.call.call_id, ending->status, ending->code,
                span_from_text(ending->body));
        }
    }
    ck_assert_uint_eq(link_of_call("f"), ending->opens);
    ck_assert_uint_eq(link_of_call("g"), 0);
    ck_assert_uint_eq(link_stats().counters.breakers_opened, ending->opens);
    ck_assert_uint_eq(bridge_open_breakers(rig.bridges[US].bridge, 0), ending->opens);
    struct bridge_failing_provider failing;
    ck_assert(bridge_next_failing_provider(rig.bridges[US].bridge, 0, &(size_t){ 0 }, &failing) ==
              ending->opens);
    ck_assert(!ending->opens || (span_is(failing.function, "f") && !failing.is_in_cluster));
}

TEST(each_failing_import_is_named_as_our_cluster_knows_it)
{
    const struct policy_rule_source prefixing[] = { { .id = T("all"),
        .functions = LIST(T("{name}")),
        .set_function = T("eu.{name}"),
        .action = POLICY_ACCEPT } };
    static const char *const functions[] = { "eu.f", "eu.g" };
    open_links_by(FAILURES, prefixing);
    for (uint32_t i = 0; i < COUNT_OF(functions) * FAILURES; i++) {
        ck_assert_uint_eq(link_of_call(functions[i % 2]), 0);
        rig_pass(&rig, SEC_NS);
    }
    struct bridge_failing_provider failing[3];
    size_t cursor = 0;
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert(bridge_next_failing_provider(rig.bridges[US].bridge, 0, &cursor, &failing[i]) ==
                  (i < 2));
    }
    ck_assert(span_is_one_of(failing[0].function, functions, 2) &&
              span_is_one_of(failing[1].function, functions, 2) &&
              !span_equal(failing[0].function, failing[1].function));
}

TEST(success_ends_the_row)
{
    open_two_links(FAILURES);
    end_calls_with(0, FAILURES - 1, LINK_REPLY_FAILED, DIED);
    end_calls(0, 1, LINK_REPLY_OK);
    end_calls_with(0, FAILURES, LINK_REPLY_FAILED, DIED);
    end_calls(1, 1, LINK_REPLY_OK);
}

TEST(provider_that_also_succeeds_keeps_its_calls)
{
    struct prng prng = { .state = 1 };
    open_two_links(FAILURES);
    end_calls(0, 1, LINK_REPLY_OK);
    end_calls_with(0, 2 * FAILURES, LINK_REPLY_FAILED, MISS);
    for (int i = 0; i < 100; i++) {
        end_calls_with(0, 1, prng_chance(&prng, 300) ? LINK_REPLY_FAILED : LINK_REPLY_OK, MISS);
    }
    ck_assert_uint_eq(link_stats().counters.breakers_opened, 0);
}

/* 0: many errors at once; 1: a few, over the open time. */
TEST_LOOP(provider_that_has_stopped_succeeding_loses_its_calls, 0, 2)
{
    open_two_links(FAILURES);
    end_calls(0, 1, LINK_REPLY_OK);
    end_calls(0, _i == 0 ? 9 * FAILURES : 1, LINK_REPLY_FAILED);
    rig_pass(&rig, _i == 0 ? 0 : OPEN_NS);
    end_calls(0, FAILURES, LINK_REPLY_FAILED);
    end_calls(1, 1, LINK_REPLY_OK);
}

TEST(slow_calls_of_a_batch_open_no_breaker)
{
    open_two_links(FAILURES);
    for (int i = 0; i < 2 * FAILURES; i++) {
        ck_assert_uint_eq(link_of_call("f"), 0);
    }
    rig_pass(&rig, MS_NS);
    end_calls(0, 1, LINK_REPLY_OK);
    rig_pass(&rig, SEC_NS);
    end_calls(0, 1, LINK_REPLY_OK);
}

TEST(runs_of_errors_protect_one_of_equal_providers)
{
    static struct breakers breakers = { .config = { 5, SEC_NS }, .hash_key = { 1, 2 } };
    struct prng prng = { .state = 1 };
    for (struct instant now = { 1 }; now.ns < 100000; now.ns++) {
        const struct breaker_key key = { .route_id = 1, .link = now.ns % 2 };
        if (prng_chance(&prng, 300)) {
            ck_assert(!breakers_note_error(&breakers, key, SPAN("KeyError"), now));
        } else {
            breakers_note_success(&breakers, key, now);
        }
    }
}

TEST(half_open_breaker_lets_one_call_try)
{
    open_two_links(FAILURES);
    end_calls(0, FAILURES, LINK_REPLY_FAILED);
    rig_pass(&rig, OPEN_NS);
    end_calls(0, 1, LINK_REPLY_FAILED);
    rig_pass(&rig, OPEN_NS - MS_NS);
    end_calls(1, 1, LINK_REPLY_OK);
    rig_pass(&rig, MS_NS);
    ck_assert_uint_eq(link_of_call("f"), 0);
    uint64_t trial = frame.call.call_id;
    end_calls(1, 2, LINK_REPLY_OK);
    far_replies(far[0], trial, LINK_REPLY_OK, 0, SPAN("1"));
    end_calls(0, 2, LINK_REPLY_OK);
    ck_assert_uint_eq(link_stats().counters.breakers_opened, 1);
}

TEST(calls_go_on_when_all_breakers_are_open)
{
    open_two_links(FAILURES);
    end_calls(0, FAILURES, LINK_REPLY_FAILED);
    end_calls(1, FAILURES, LINK_REPLY_FAILED);
    end_calls(0, 2, LINK_REPLY_FAILED);
    /* The other one still gets its trial. */
    rig_pass(&rig, OPEN_NS / 2);
    end_calls(0, 1, LINK_REPLY_FAILED);
    rig_pass(&rig, OPEN_NS / 2);
    end_calls(1, 2, LINK_REPLY_OK);
}

TEST(breakers_can_be_switched_off_at_runtime)
{
    open_two_links(FAILURES);
    end_calls(0, FAILURES, LINK_REPLY_FAILED);
    rig.bridges[US].config.live.breaker.failures = 0;
    ck_assert(bridge_reconfigure(rig.bridges[US].bridge, &rig.bridges[US].config));
    end_calls(0, 2 * FAILURES, LINK_REPLY_FAILED);
}

static void
fail_at(struct rig_peer *peer, uint32_t from, bool answers)
{
    uint32_t before = peer->call_count;
    far_calls(from, &plain_call);
    const struct fabric_request *call = rig_peer_called(&rig, peer);
    ck_assert_uint_eq(peer->call_count, before + 1);
    if (answers) {
        rig_peer_answer(&rig, peer, call, false, SPAN(CRASH));
    } else {
        rig_pass(&rig, SEC_NS);
    }
}

TEST_LOOP(failing_node_is_avoided_unless_it_is_the_last, 0, 2)
{
    open_two_links(FAILURES);
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "ours" });
    for (int i = 0; i <= FAILURES; i++) {
        fail_at(node, far[0], _i == 0);
    }
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-node:2");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "ours" });
    fail_at(other, far[0], true);
    /* The calls of one link open no breaker for another. */
    fail_at(node, far[1], true);
    rig_pass(&rig, OPEN_NS);
    struct bridge_failing_provider failing;
    ck_assert(bridge_next_failing_provider(rig.bridges[US].bridge, 0, &(size_t){ 0 }, &failing));
    ck_assert(failing.is_in_cluster && span_is(failing.function, "ours"));
    ck_assert(span_is(failing.provider, "ws://us-node:1"));
    /* The nodes take turns again, until the trial call fails. */
    fail_at(other, far[0], true);
    fail_at(node, far[0], true);
    ck_assert_uint_eq(bridge_open_breakers(rig.bridges[US].bridge, 0), 1);
    fail_at(other, far[0], true);
}

/* An import rule of the partner, or a caller behind it, may allow little time. */
TEST(short_timeout_counts_against_no_call_with_a_longer_one)
{
    struct rig_far_call hasty = plain_call;
    hasty.timeout_ms = 100;
    open_two_links(FAILURES);
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "ours" });
    for (int i = 0; i < FAILURES; i++) {
        far_calls(far[0], &hasty);
        rig_pass(&rig, SEC_NS / 4);
    }
    rig_peer_read(&rig, node);
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-node:2");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "ours" });
    ck_assert_uint_eq(bridge_open_breakers(rig.bridges[US].bridge, 0), 1);
    fail_at(other, far[0], true);
    fail_at(node, far[0], true);
}

/* 0: at once; 1: a day later, with a stray error every five minutes. */
TEST_LOOP(outage_of_all_providers_does_not_disable_their_breakers, 0, 2)
{
    static struct breakers breakers;
    const struct breaker_key keys[] = { { .route_id = 1, .link = 0 },
        { .route_id = 1, .link = 1 } };
    struct instant now = { 1 };
    breakers = (struct breakers){ .config = BREAKERS_DEFAULT, .hash_key = { 1, 2 } };
    for (int i = 0; i < 6002; i++) {
        if (i < 2) {
            breakers_note_success(&breakers, keys[i], now);
        } else {
            breakers_note_error(&breakers, keys[i % 2], SPAN("ConnectionError"), now);
        }
    }
    breakers_note_success(&breakers, keys[0], now);
    for (int i = 0; i < 288 * _i; i++) {
        now.ns += 300 * SEC_NS;
        breakers_note_error(&breakers, keys[0], SPAN("KeyError"), now);
        breakers_note_success(&breakers, keys[0], now);
    }
    uint32_t errors = 0;
    do {
        breakers_note_success(&breakers, keys[1], now);
        errors++;
    } while (!breakers_note_error(&breakers, keys[0], SPAN("ConnectionError"), now));
    ck_assert_uint_le(errors, _i == 0 ? 140 : 8);
}

/* 0: its other calls time out; 1: they raise an error. */
TEST_LOOP(provider_that_rarely_succeeds_loses_its_calls, 0, 2)
{
    static struct breakers breakers;
    const struct breaker_key key = { .route_id = 1 };
    breakers = (struct breakers){ .config = BREAKERS_DEFAULT, .hash_key = { 1, 2 } };
    uint32_t calls = 0;
    for (struct instant now = { 10 * SEC_NS };
         calls < 1000 && !breakers_is_open(&breakers, key, now); now.ns += 20 * MS_NS) {
        if (calls++ % 20 == 0) {
            breakers_note_success(&breakers, key, now);
        } else if (_i == 0) {
            breakers_note_timeout(&breakers, key, (struct breaker_totals){ .answers = 0 }, now);
        } else {
            breakers_note_error(&breakers, key, SPAN("RuntimeError"), now);
        }
    }
    ck_assert_uint_le(calls, 70);
}

/* Two bridges of one partner lead to the same broken function. 0: it has never succeeded; 1: it has. */
TEST_LOOP(links_that_raise_together_do_not_excuse_each_other, 0, 2)
{
    static struct breakers breakers;
    const struct breaker_key keys[] = { { .route_id = 1 }, { .route_id = 1, .link = 1 } };
    struct instant now = { SEC_NS };
    breakers = (struct breakers){ .config = BREAKERS_DEFAULT, .hash_key = { 1, 2 } };
    if (_i == 1) {
        breakers_note_success(&breakers, keys[0], now);
        breakers_note_success(&breakers, keys[1], now);
    }
    for (size_t i = 0; i < 40; i++) {
        now.ns += 500 * MS_NS;
        breakers_note_error(&breakers, keys[i % 2], SPAN("RuntimeError"), now);
    }
    ck_assert(breakers_is_open(&breakers, keys[0], now));
    ck_assert(breakers_is_open(&breakers, keys[1], now));
}

TEST(end_of_a_long_batch_opens_no_breaker)
{
    static struct breakers breakers = { .hash_key = { 1, 2 } };
    const struct breaker_key key = { .route_id = 1 };
    const struct instant now = { 10 * SEC_NS };
    breakers.config = BREAKERS_DEFAULT;
    const struct breaker_totals batch = breakers_note_call(&breakers, key, now);
    for (size_t i = 0; i < 100; i++) {
        breakers_note_success(&breakers, key, now);
    }
    for (size_t i = 0; i < 300; i++) {
        ck_assert(!breakers_note_timeout(&breakers, key, batch, now));
    }
    /* Those successes do not excuse later calls. */
    const struct breaker_totals later = breakers_note_call(&breakers, key, now);
    for (uint32_t i = 1; i <= breakers.config.failures; i++) {
        ck_assert(
            breakers_note_timeout(&breakers, key, later, now) == (i == breakers.config.failures));
    }
}

TEST(full_table_keeps_the_latest_failures)
{
    static struct breakers breakers = { .config = { 1, SEC_NS }, .hash_key = { 1, 2 } };
    struct instant now = { 0 };
    for (; now.ns < 10 * COUNT_OF(breakers.table); now.ns++) {
        CHECK(breakers_note_failure(&breakers, (struct breaker_key){ .route_id = now.ns }, now));
        CHECK(now.ns == 0 ||
              breakers_is_open(&breakers, (struct breaker_key){ .route_id = now.ns - 1 }, now));
    }
    ck_assert_uint_eq(breakers_count_open(&breakers, 0, now), COUNT_OF(breakers.table));
    breakers_forget_link(&breakers, 0);
    ck_assert_uint_eq(breakers.count, 0);
}

TEST(failures_of_one_link_leave_the_breakers_of_another)
{
    static struct breakers breakers = { .config = { 1, SEC_NS }, .hash_key = { 1, 2 } };
    const struct breaker_key early = { .link = 1, .route_id = 1 };
    const struct breaker_key late = { .link = 1, .route_id = 2 };
    struct instant now = { 0 };
    ck_assert(breakers_note_failure(&breakers, early, now));
    for (; now.ns < 10 * COUNT_OF(breakers.table); now.ns++) {
        breakers_note_failure(&breakers, (struct breaker_key){ .route_id = now.ns }, now);
    }
    ck_assert(breakers_note_failure(&breakers, late, now));
    ck_assert_uint_eq(breakers_count_open(&breakers, 1, now), 2);
}

TEST(after_the_reserve_one_call_in_ten_is_repeated)
{
    open_two_links(0);
    for (uint32_t i = 0; i < RETRY_BUDGET_RESERVE; i++) {
        CHECK(retry_budget_allows(&rig.bridges[US].bridge->links[0].retry_budget));
        retry_budget_note_repeat(&rig.bridges[US].bridge->links[0].retry_budget);
    }
    for (uint32_t i = 1; i <= 30; i++) {
        struct span call = rig_peer_call(&rig, node, "f", "[]");
        far_replies(
            far[0], far_called(far[0])->call_id, LINK_REPLY_ERROR, CALL_LINK_DOWN, SPAN("down"));
        ck_assert_uint_eq(link_stats().counters.retried, i / 10);
        if (i % 10 != 0) {
            expect_near_error("budget", call, CALL_BREAKER_OPEN, "us-1", "near");
        }
    }
    /* A call that nobody has executed adds no load. */
    rig_peer_call(&rig, node, "f", "[]");
    far_replies(far[0], far_called(far[0])->call_id, LINK_REPLY_ERROR, CALL_DRAINING, SPAN("no"));
    ck_assert_uint_eq(link_stats().counters.retried, 4);
}
