/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_clock.c - wall clocks that are wrong or are set, here and at others: no function is lost by it. */
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define A "ws://a:1"
#define B "ws://b:1"
#define X "ws://x:1"

#define SECOND ((int64_t)SEC_NS)

static struct rig rig;
static struct conn_id a;

/* Events of the log, by name. */
static struct {
    uint32_t steps;
    uint32_t offsets;
    uint64_t last_ms;
    char last_clock[16];
} told;

static void
on_log(void *host, enum log_level level, const char *name, const struct log_field *fields,
    size_t field_count)
{
    bool step = strcmp(name, "clock.stepped") == 0;
    bool offset = strcmp(name, "peer.clock_offset") == 0;
    rig_on_log(host, level, name, fields, field_count);
    told.steps += step;
    told.offsets += offset;
    for (size_t i = 0; i < field_count && (step || offset); i++) {
        if (strcmp(fields[i].key, "its_clock") == 0 || strcmp(fields[i].key, "direction") == 0) {
            rig_copy(told.last_clock, sizeof(told.last_clock), fields[i].text);
        } else if (fields[i].kind == LOG_KIND_U64) {
            told.last_ms = fields[i].number;
        }
    }
}

static void
start(void)
{
    memset(&told, 0, sizeof(told));
    rig_init(&rig);
    rig.log.write = on_log;
    rig_start(&rig);
    a = rig_peer_in(&rig, A);
    rig_forget(&rig);
}

static void
stop(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(start, stop)

/* A STATUS that shows the node's clock: so far ahead of ours. */
static void
show_clock(struct conn_id conn, const char *url, int64_t offset_ns)
{
    rig_hear(&rig, conn,
        "{\"role\":\"server\",\"u\":\"u1\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"%s\","
        "\"cluster_id\":\"c1\",\"instance_id\":\"%s\",\"timestamp\":%s}}",
        url, url, rig_seconds(&rig, offset_ns));
}

static void
tell(const char *name, const char *node, int64_t offset_ns)
{
    rig_gossip(&rig, a, A,
        rig_text(&rig, "\"functions\":[%s],\"nodes\":[%s]",
            rig_function(&rig, name, node, RIG_CLUSTER, offset_ns),
            rig_node(&rig, node, RIG_CLUSTER, offset_ns)));
}

static bool
is_selected(const char *name)
{
    const struct catalog_query query = { .function = span_from_text(name) };
    return member_select(rig.member, &query) != NULL;
}

static bool
is_chosen(const char *url)
{
    const struct catalog_query query = { .function = SPAN("f") };
    return span_is(catalog_endpoint(member_select(rig.member, &query)).key.node_id, url);
}

/* A and B provide f, and we have dialed both. B has more clients, so only a penalty of A makes it the better choice. */
static struct {
    struct conn_id b;
    struct conn_id to_a;
    struct conn_id to_b;
} pair;

static void
hear_b(void)
{
    rig_hear(&rig, pair.b,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"server_url\":\"" B
        "\",\"cluster_id\":\"c1\",\"active_clients\":4}}");
}

static void
answer_status(struct conn_id dialed)
{
    rig_hear(&rig, dialed, "{\"r\":\"STATUS\",\"error\":null,\"u\":\"u\"}");
}

static void
connect_pair(void)
{
    pair.b = rig_peer_in(&rig, B);
    tell("f", A, 0);
    tell("f", B, 0);
    pair.to_a = rig_peer_out(&rig, A);
    pair.to_b = rig_peer_out(&rig, B);
    show_clock(a, A, 0);
    hear_b();
    ck_assert(is_chosen(A));
}

static void
freeze(uint64_t duration_ns)
{
    rig.now.mono.ns += duration_ns;
    rig.now.wall.ns += (int64_t)duration_ns;
}

/* A has frozen during our own pause. _i: whether a second pause follows at once. */
TEST_LOOP(messages_that_waited_during_our_pause_do_not_show_that_a_node_runs, 0, 2)
{
    connect_pair();
    freeze(20 * SEC_NS);
    show_clock(a, A, -19 * SECOND);
    if (_i == 1) {
        rig_run(&rig, 100 * MS_NS);
        freeze(1500 * MS_NS);
    }
    hear_b();
    rig_run(&rig, 200 * MS_NS);
    rig_forget(&rig);
    rig_run(&rig, 100 * MS_NS);
    ck_assert_uint_eq(rig_count(&rig, pair.to_a, "\"what\":\"STATUS\""), 1);
    answer_status(pair.to_b);
    rig_run(&rig, 500 * MS_NS);
    ck_assert(is_chosen(B));
    answer_status(pair.to_a);
    ck_assert(is_chosen(A));
}

TEST(a_node_that_froze_before_our_pause_gets_none_of_the_calls_that_waited)
{
    connect_pair();
    freeze(20 * SEC_NS);
    hear_b();
    ck_assert(is_chosen(B));
}

/* B answers late, and A at once. */
TEST(an_open_breaker_keeps_its_effect_right_after_a_pause)
{
    connect_pair();
    freeze(20 * SEC_NS);
    struct breakers *breakers = member_breakers(rig.member);
    const struct breaker_key key = member_breaker_key(rig.member, SPAN("f"), SPAN(A));
    for (uint32_t i = 0; i < breakers->config.failures; i++) {
        breakers_note_failure(breakers, key, rig.now.mono);
    }
    ck_assert(is_chosen(B));
    show_clock(a, A, -SECOND);
    hear_b();
    ck_assert(is_chosen(B));
    rig_run(&rig, 300 * MS_NS);
    answer_status(pair.to_a);
    ck_assert(is_chosen(B));
}

/* A is busy with a long function after the first pause. Row 1: it has frozen during that pause, which was long. */
TEST_LOOP(a_later_short_pause_changes_no_verdict, 0, 2)
{
    connect_pair();
    freeze((_i == 0 ? 7 : 20) * SEC_NS);
    show_clock(a, A, -SECOND);
    rig_run(&rig, SEC_NS);
    rig_tick(&rig);
    if (_i == 0) {
        answer_status(pair.to_a);
    }
    freeze(6500 * MS_NS);
    rig_run(&rig, 3 * SEC_NS);
    hear_b();
    ck_assert(is_chosen(_i == 0 ? A : B));
}

TEST(a_changed_status_of_an_idle_member_is_no_pause)
{
    struct conn_id dialed = rig_peer_out(&rig, A);
    rig_run(&rig, SEC_NS);
    member_set_load_penalty(rig.member, 1); /* starts the STATUS period anew */
    rig_tick(&rig);
    ck_assert_uint_gt(member_deadline(rig.member, rig.now).ns, rig.now.mono.ns + 2 * SEC_NS);
    rig_run(&rig, 2 * SEC_NS);
    rig_forget(&rig);
    member_set_degraded(rig.member, true);
    rig_run(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, "\"what\":\"STATUS\""), 1);
}

/* A STATUS every 20 s. */
static void
run_with_a(uint64_t duration_ns, int64_t offset_ns)
{
    for (uint64_t ns = 0; ns < duration_ns; ns += 20 * SEC_NS) {
        rig_run(&rig, 20 * SEC_NS);
        show_clock(a, A, offset_ns);
    }
}

static const int64_t steps_s[] = { 2, 180, -180, 3600, -3600, 31536000, -2 * 31536000 };

TEST_LOOP(a_step_of_our_clock_ends_nothing_and_is_said_once, 0, COUNT_OF(steps_s))
{
    int64_t step_s = steps_s[_i];
    ck_assert_int_eq(rig_offer(&rig, "own.f", &rig), CATALOG_OK);
    tell("a.f", A, 0);
    rig_tick(&rig);
    rig_forget(&rig);
    int64_t advertised_at = rig_entry(&rig, "own.f", RIG_URL)->advertised_at.ns;
    rig.now.wall.ns += step_s * SECOND;
    rig_tick(&rig);
    ck_assert(is_selected("a.f") && is_selected("own.f"));
    ck_assert_uint_eq(catalog_node_count(member_catalog(rig.member)), 2);
    ck_assert_uint_eq(told.steps, 1);
    ck_assert_uint_eq(told.last_ms, (uint64_t)llabs(step_s) * 1000);
    ck_assert_str_eq(told.last_clock, step_s < 0 ? "back" : "forward");
    ck_assert_uint_eq(member_stats(rig.member).clock_steps, 1);
    /* Others judge what we offer by its time: it is told anew at once. */
    ck_assert_uint_eq(rig_count(&rig, a, "\"name\":\"own.f\""), 1);
    int64_t again_at = rig_entry(&rig, "own.f", RIG_URL)->advertised_at.ns;
    ck_assert_int_gt(again_at, advertised_at);
    ck_assert(step_s < 0 || again_at >= rig.now.wall.ns - (int64_t)US_NS);
    rig_run(&rig, 30 * SEC_NS);
    ck_assert(is_selected("a.f"));
    ck_assert_uint_eq(told.steps, 1);
}

TEST_LOOP(after_a_step_of_our_clock_news_are_as_young_as_before, 0, COUNT_OF(steps_s))
{
    int64_t step_ns = steps_s[_i] * SECOND;
    show_clock(a, A, 0);
    rig.now.wall.ns += step_ns;
    /* Before its next STATUS. */
    tell("a.f", A, -step_ns);
    ck_assert(is_selected("a.f"));
    run_with_a(100 * SEC_NS, -step_ns);
    ck_assert(is_selected("a.f"));
    run_with_a(40 * SEC_NS, -step_ns);
    ck_assert_ptr_null(rig_entry(&rig, "a.f", A));
}

TEST(a_clock_that_runs_evenly_has_no_step)
{
    for (int i = 0; i < 50; i++) {
        rig.now.wall.ns += SECOND / 2; /* fast, but not set */
        run_with_a(20 * SEC_NS, 0);
    }
    ck_assert_uint_eq(told.steps, 0);
    ck_assert_uint_eq(member_stats(rig.member).clock_steps, 0);
}

TEST_LOOP(a_node_whose_clock_is_wrong_is_believed_by_its_own, 0, COUNT_OF(steps_s))
{
    int64_t offset_ns = steps_s[_i] * SECOND;
    show_clock(a, A, offset_ns);
    tell("a.new", A, offset_ns);
    tell("a.old", A, offset_ns - 100 * SECOND);
    ck_assert(is_selected("a.new") && is_selected("a.old"));
    run_with_a(40 * SEC_NS, offset_ns);
    ck_assert(is_selected("a.new"));
    ck_assert_ptr_null(rig_entry(&rig, "a.old", A));
    run_with_a(100 * SEC_NS, offset_ns);
    ck_assert_ptr_null(rig_entry(&rig, "a.new", A));
}

TEST(nobodys_clock_makes_entries_of_others_younger)
{
    show_clock(a, A, -1000 * SECOND);
    tell("x.f", X, -1000 * SECOND);
    ck_assert_ptr_null(rig_entry(&rig, "x.f", X));
    ck_assert_uint_eq(member_stats(rig.member).rejects[PRUNE_TTL_EXPIRED], 2);
}

TEST(who_differs_is_named_once_until_it_changes)
{
    static const struct {
        int64_t offset_s;
        uint32_t warnings;
        const char *its_clock;
    } rows[] = { { 4, 0, "" }, { 180, 1, "ahead" }, { 180, 1, "ahead" }, { 183, 1, "ahead" },
        { 240, 2, "ahead" }, { -240, 3, "behind" }, { 0, 3, "behind" }, { -240, 4, "behind" } };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (int times = 0; times < 3; times++) {
            show_clock(a, A, rows[i].offset_s * SECOND);
        }
        ck_assert_msg(told.offsets == rows[i].warnings, "row %zu: %u", i, told.offsets);
        ck_assert_str_eq(told.last_clock, rows[i].its_clock);
        struct member_node node;
        size_t cursor = 0;
        ck_assert(member_next_node(rig.member, &cursor, rig.now, &node));
        ck_assert(node.known_clock);
        ck_assert_int_le(llabs(node.clock_offset_ns - rows[i].offset_s * SECOND), 1000);
    }
}

TEST(a_status_that_was_long_on_its_way_is_no_clock_behind)
{
    show_clock(a, A, 0);
    show_clock(a, A, -30 * SECOND);
    show_clock(a, A, 0);
    ck_assert_uint_eq(told.offsets, 0);
}

TEST(statuses_that_waited_for_a_cut_path_are_no_clock_behind)
{
    show_clock(a, A, 0);
    rig_run(&rig, 28 * SEC_NS);
    for (int64_t age_s = 23; age_s > 0; age_s -= 5) {
        show_clock(a, A, -age_s * SECOND);
    }
    ck_assert_uint_eq(told.offsets, 0);
    rig_run(&rig, 2 * SEC_NS);
    show_clock(a, A, -20 * SECOND);
    show_clock(a, A, -20 * SECOND);
    ck_assert_uint_eq(told.offsets, 1);
}

TEST(statuses_that_waited_during_our_pause_are_no_clock_behind)
{
    show_clock(a, A, 0);
    show_clock(a, A, 0);
    freeze(25 * SEC_NS);
    for (int64_t age_s = 20; age_s > 0; age_s -= 5) {
        show_clock(a, A, -age_s * SECOND);
    }
    ck_assert_uint_eq(told.offsets, 0);
}

/* Row 1: the GOODBYE has waited during our pause, so its sender may be back. */
TEST_LOOP(an_old_goodbye_does_not_keep_us_from_dialing, 0, 2)
{
    tell("f", A, 0);
    struct conn_id dialed = rig_peer_out(&rig, A);
    freeze(_i == 1 ? 20 * SEC_NS : 0);
    rig_goodbye(&rig, a, A, RIG_CLUSTER);
    rig_end(&rig, a);
    rig_end(&rig, dialed);
    rig_run(&rig, 200 * MS_NS);
    ck_assert_int_eq(rig_dial(&rig, A) != NULL, _i);
    int last_dial = 0;
    for (int step = 0; step < 120; step++) {
        if (rig_dial(&rig, A) != NULL) {
            last_dial = step;
            rig_refuse(&rig, A);
        }
        rig_run(&rig, 100 * MS_NS);
    }
    ck_assert_int_ge(last_dial, _i * 40);
    ck_assert_int_le(last_dial, _i * 104);
}

TEST(after_a_suspension_nothing_that_is_over_is_used)
{
    ck_assert_int_eq(rig_offer(&rig, "own.f", &rig), CATALOG_OK);
    tell("a.f", A, 0);
    rig_tick(&rig);
    rig.now.mono.ns += 3600 * SEC_NS;
    rig.now.wall.ns += 3600 * SECOND;
    ck_assert(!is_selected("a.f"));
    /* A message is the first to wake us. */
    show_clock(a, A, 0);
    ck_assert_ptr_null(rig_entry(&rig, "a.f", A));
    ck_assert(is_selected("own.f"));
    ck_assert_uint_eq(told.steps, 0);
    /* Nothing says that the connection outlived it. */
    ck_assert(rig_conn(&rig, a)->closing);
    rig_end(&rig, a);
    a = rig_peer_in(&rig, A);
    tell("a.f", A, 0);
    ck_assert(is_selected("a.f"));
}

TEST(functions_of_a_server_whose_clock_is_set_back_live_by_that_clock)
{
    show_clock(a, A, 0);
    tell("f", A, 0);
    for (uint32_t seconds = 5; seconds <= 900; seconds += 5) {
        rig_run(&rig, 5 * SEC_NS);
        rig_hear(&rig, a,
            "{\"role\":\"server\",\"u\":\"u1\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" A
            "\",\"cluster_id\":\"c1\","
            "\"instance_id\":\"" A "\",\"metrics\":{\"route_metrics\":{}},\"timestamp\":%s}}",
            rig_seconds(&rig, -600 * SECOND));
        rig_forget(&rig);
        ck_assert_msg(is_selected("f") || seconds > 600, "after %u s", seconds);
    }
    ck_assert(!is_selected("f"));
}
