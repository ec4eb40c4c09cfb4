/* SPDX-License-Identifier: Apache-2.0 */
/* test_record.c - the bounds of the record, wrong clocks, and items that are not valid. */
#include "admin/stability/gaps.h"
#include "admin/stability/record_codec.h"
#include "admin/stability/report.h"
#include "admin/stability/timeline.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define SIZE     ((size_t)256 * 1024)
#define START_MS INT64_C(1796083200000)
#define UP       RECORD_STATE(RECORD_UP, NONE)
#define GONE     ((struct record_state){ PRUNE_NODE_DEAD, RECORD_PARTY_PARTNER_CLUSTER, true })

static struct record *record;
static struct now now;

/* An empty `name` is the link. */
static struct record_subject *
subject(const char *link, const char *name)
{
    return record_ensure(
        record, &(struct record_key){ .kind = name[0] == '\0' ? RECORD_LINK : RECORD_IMPORT,
                    .link = span_from_text(link),
                    .name = span_from_text(name) });
}

static void
advance(int64_t mono_ms, int64_t wall_ms)
{
    now.mono.ns += (uint64_t)mono_ms * MS_NS;
    now.wall.ns += wall_ms * (int64_t)MS_NS;
    record_set_time(record, now);
}

/* The state lasts for a second. */
static void
note(const char *name, struct record_state state)
{
    record_note(record, subject("eu", name), state, record->now_ms);
    advance(1000, 1000);
}

static struct timeline_sums
sums_of(const char *name)
{
    return timeline_sum(record, subject("eu", name), (struct window){ 0, INT64_MAX });
}

static void
set_up(void)
{
    record = record_create(SPAN("us-1"), SIZE, (struct hash_key){ 1, 2 });
    now = (struct now){ .mono.ns = 0 };
    advance(1, START_MS);
    note("", UP);
    note("steady", UP);
    note("steady", GONE);
    note("steady", UP);
}

static void
tear_down(void)
{
    record_free(record);
}

TEST_FIXTURE(set_up, tear_down)

static void
add_size(void *size, uint64_t id, struct span item)
{
    (void)id;
    *(size_t *)size += item.size;
}

static void
assert_within_size(void)
{
    size_t size = 0;
    (void)record_encode_changes(record, 0, SIZE_MAX, add_size, &size);
    ck_assert_uint_le(size, SIZE);
    ck_assert_uint_le(record->mem.used - record->segments.room, SIZE);
}

TEST_LOOP(a_flapping_function_or_link_drops_only_its_own_past, 0, 2)
{
    const char *name = _i == 0 ? "flaps" : "";
    for (int i = 0; i < 20000; i++) {
        note(name, _i == 0 ? GONE : RECORD_STATE(PRUNE_LINK_DOWN, PATH));
        note(name, UP);
    }
    ck_assert_uint_eq(sums_of("steady").prunes[PRUNE_NODE_DEAD], 1);
    const struct timeline_sums flapping = sums_of(name);
    ck_assert_uint_gt(flapping.outages, 1000);
    ck_assert_int_eq(flapping.recorded_ms, 2 * flapping.down_ms + (_i == 0 ? 1000 : 4000));
    ck_assert_uint_eq(record->dropped, 0);
    assert_within_size();
}

static void
flap(const char *name, int times)
{
    for (int i = 0; i < times; i++) {
        note(name, GONE);
        note(name, UP);
    }
}

static bool
is_empty(struct window window)
{
    return window.since_ms >= window.until_ms;
}

/* `hides`: a key that the sender does not know. */
struct copying {
    struct record *into;
    const char *hides;
};

static void
copy_item(void *owner, uint64_t id, struct span text)
{
    const struct copying *copying = owner;
    struct record_subject *merged;
    json_t *item = admin_parse(text);
    (void)id;
    (void)json_object_del(item, copying->hides);
    ck_assert(record_merge_item(copying->into, item, &merged));
    json_decref(item);
}

/* Go on with a record that has only the items of the present one. */
static void
restart(const char *hides)
{
    struct copying copying = { record_create(SPAN("us-1"), SIZE, record->hash_key), hides };
    (void)record_encode_changes(record, 0, SIZE_MAX, copy_item, &copying);
    record_free(record);
    record = copying.into;
    advance(0, 0);
}

TEST_LOOP(totals_stay_exact_when_marks_are_dropped, 0, 2)
{
    note("flaps", UP);
    flap("flaps", 20000);
    if (_i == 1) {
        restart("");
    }
    const struct timeline_sums sums = sums_of("flaps");
    ck_assert_uint_gt(sums.folded_outages, 17000);
    ck_assert_uint_eq(sums.prunes[PRUNE_NODE_DEAD], 20000);
    ck_assert_uint_eq(sums.returns, 20000);
    ck_assert_uint_eq(sums.outages, 20000);
    ck_assert_int_eq(sums.down_ms, 20000 * 1000);
    ck_assert_int_eq(sums.recorded_ms, 40001 * 1000);
    ck_assert(is_empty(sums.gap));
    const struct window late = { START_MS + 60000, INT64_MAX };
    ck_assert(window_has(timeline_sum(record, subject("eu", "flaps"), late).gap, late.since_ms));
    assert_within_size();
}

TEST(each_month_keeps_its_totals_and_an_outage_of_both_counts_once)
{
    const int64_t january_ms = START_MS + 31 * RECORD_DAY_MS;
    const int64_t wait_ms = january_ms - record->now_ms - 1500;
    record_merge_run(record, (struct record_run){ .since_ms = record->run_since_ms,
                                 .until_ms = january_ms - 1500,
                                 .witness = record->self });
    advance(wait_ms, wait_ms);
    note("steady", UP);
    flap("steady", 5000);
    const struct record_subject *function = subject("eu", "steady");
    const struct timeline_sums december =
        timeline_sum(record, function, (struct window){ START_MS, january_ms });
    const struct timeline_sums january =
        timeline_sum(record, function, (struct window){ january_ms, INT64_MAX });
    ck_assert_uint_eq(function->fold_count, 2);
    ck_assert(is_empty(december.gap) && is_empty(january.gap));
    ck_assert_uint_eq(december.prunes[PRUNE_NODE_DEAD], 2);
    ck_assert_int_eq(december.down_ms, 1500);
    ck_assert_uint_eq(january.prunes[PRUNE_NODE_DEAD], 4999);
    ck_assert_uint_eq(january.outages, 5000);
    ck_assert_uint_eq(sums_of("steady").outages, 5001);
}

TEST(marks_that_were_dropped_without_their_sums_are_a_gap)
{
    flap("steady", 5000);
    restart("folds");
    const struct timeline_sums sums = sums_of("steady");
    ck_assert_uint_lt(sums.prunes[PRUNE_NODE_DEAD], 5000);
    ck_assert(window_has(sums.gap, START_MS));
}

TEST(gaps_are_joined_and_cut_to_the_period)
{
    struct gaps gaps = { .asked = { 105, 100000 } };
    for (int64_t i = 1; i <= 40; i++) {
        gaps_add(&gaps, (struct window){ 100 * i, 100 * i + 10 });
    }
    ck_assert_uint_eq(gaps.count, GAPS_LISTED_MAX);
    ck_assert_int_eq(gaps.list[0].since_ms, 105);
    gaps_add(&gaps, (struct window){ 0, 4005 });
    ck_assert_uint_eq(gaps.count, 1);
    ck_assert_int_eq(gaps.list[0].until_ms, 4010);
}

TEST(a_link_with_too_many_functions_leaves_capacity_for_others)
{
    for (int i = 0; i < 2000; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "f%d", i);
        (void)subject("ap", name);
    }
    ck_assert_uint_gt(record->dropped, 0);
    ck_assert_ptr_nonnull(subject("eu", "new"));
    ck_assert(window_has(subject("ap", "")->lost, record->now_ms));
    ck_assert(is_empty(sums_of("").gap));
    assert_within_size();
}

TEST(names_that_come_and_go_do_not_displace_a_lost_function_in_use)
{
    record_note_use(record, subject("eu", "steady"), 20000);
    note("steady", GONE);
    for (int i = 0; i < 2000; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "f%d", i);
        note(name, UP);
        note(name, GONE);
        list_clear(&record->unreported);
    }
    ck_assert_uint_eq(sums_of("steady").prunes[PRUNE_NODE_DEAD], 2);
    ck_assert(!is_empty(sums_of("").gap));
    assert_within_size();
}

static void
run_for_days(int64_t days)
{
    int64_t length_ms = days * RECORD_DAY_MS;
    record_merge_run(record, (struct record_run){ .since_ms = record->run_since_ms,
                                 .until_ms = record->now_ms + length_ms,
                                 .witness = record->self });
    advance(length_ms, length_ms);
    record_expire(record);
}

TEST(thirteen_months_are_kept)
{
    note("old", UP);
    note("old", GONE);
    run_for_days(396);
    ck_assert_int_eq(sums_of("steady").down_ms, 1000);
    run_for_days(2);
    ck_assert_int_eq(sums_of("steady").down_ms, 0);
    ck_assert_int_eq(sums_of("steady").recorded_ms, RECORD_KEEP_MS);
    ck_assert_ptr_null(record_find_import(record, SPAN("old")));
}

TEST_LOOP(a_clock_that_is_wrong_for_a_while_drops_nothing_and_adds_no_downtime, 0, 2)
{
    int64_t error_ms = (_i == 0 ? 3650 : -3650) * RECORD_DAY_MS;
    advance(0, error_ms);
    note("steady", UP);
    record_expire(record);
    advance(0, -error_ms);
    note("steady", UP);
    note("steady", GONE);
    ck_assert_int_eq(sums_of("").down_ms, 0);
    ck_assert_int_eq(sums_of("steady").down_ms, 2000);
    ck_assert_uint_eq(sums_of("steady").prunes[PRUNE_NODE_DEAD], 2);
}

TEST(a_frozen_bridge_is_down)
{
    advance(60000, 60000);
    ck_assert_int_eq(sums_of("").down_ms, 60000);
}

TEST(too_many_bridges_and_starts_drop_the_oldest_time)
{
    for (uint64_t i = 1; i < 2 * RECORD_RUNS_MAX; i++) {
        record_merge_run(record, (struct record_run){ .since_ms = record->now_ms,
                                     .until_ms = record->now_ms + 60500,
                                     .witness = record_witness(record, i < 200 ? i : 200) });
        advance(1000, 1000);
    }
    ck_assert_int_eq(sums_of("").down_ms, 0);
    ck_assert_int_eq(sums_of("").recorded_ms / 1000, RECORD_RUNS_MAX - 61);
}

#define STEADY "{\"kind\":1,\"link\":\"eu\",\"name\":\"steady\",\"witnesses\":[5],\"marks\":"

static const char *const damaged[] = { "[]", "[0,1,2,0]", "[5,9,8,0]",
    "[5,1,9223372036854775807,0]", "{}", "{\"kind\":7,\"link\":\"eu\"}",
    "{\"kind\":1,\"link\":\"eu\"}", STEADY "[1]}", STEADY "[-1,512]}", STEADY "[1,-1]}",
    STEADY "[1,2048]}", STEADY "[9223372036854775807,512]}", STEADY "\"x\"}" };

TEST_LOOP(a_damaged_item_changes_nothing, 0, COUNT_OF(damaged))
{
    json_t *item = json_loads(damaged[_i], 0, NULL);
    struct record_subject *merged;
    uint64_t revision = record->revision;
    ck_assert_ptr_nonnull(item);
    (void)record_merge_item(record, item, &merged);
    ck_assert_uint_eq(record->revision, revision);
    json_decref(item);
}

TEST(a_sibling_in_a_crash_loop_drops_no_past)
{
    for (uint64_t i = 0; i < RECORD_RUNS_MAX + 100; i++) {
        record_merge_run(record, (struct record_run){ .since_ms = record->now_ms,
                                     .until_ms = record->now_ms + 500,
                                     .witness = record_witness(record, 7) });
        advance(1000, 1000);
    }
    ck_assert_uint_eq(sums_of("steady").prunes[PRUNE_NODE_DEAD], 1);
    ck_assert_int_eq(sums_of("").down_ms, 0);
}

TEST(a_function_that_nobody_misses_is_not_in_use_after_its_last_day)
{
    struct record_subject *function = subject("eu", "steady");
    const struct window always = { 0, INT64_MAX };
    record_note_use(record, function, (uint32_t)(START_MS / RECORD_DAY_MS));
    ck_assert_int_eq(
        report_time_in_use(record, function, always).until_ms, START_MS + 8 * RECORD_DAY_MS);
    note("steady", GONE);
    ck_assert_int_eq(
        report_time_in_use(record, function, always).until_ms, START_MS + RECORD_DAY_MS);
}

TEST(an_import_keeps_a_bounded_number_of_versions)
{
    record->size_max = 100 * SIZE;
    for (int i = 0; i < 2000; i++) {
        char version[16];
        (void)snprintf(version, sizeof(version), "1.0.%d", i);
        ck_assert_ptr_nonnull(record_ensure(record, &(struct record_key){ RECORD_IMPORT, SPAN("eu"),
                                                        SPAN("steady"), span_from_text(version) }));
    }
    ck_assert_uint_eq(record_find_link(record, SPAN("eu"))->functions.count, 512 + 1);
    ck_assert_uint_eq(sums_of("steady").prunes[PRUNE_NODE_DEAD], 1);
}

TEST(a_sibling_mark_from_before_a_return_does_not_explain_the_next_prune)
{
    const struct record_state rejected = { PRUNE_POLICY_REJECTED, RECORD_PARTY_BRIDGE, true };
    const uint8_t sibling = record_witness(record, 7);
    const struct record_mark up = { record->now_ms, sibling, UP };
    struct period outage;
    record_merge_run(record, (struct record_run){ up.at_ms, up.at_ms + 1, .witness = sibling });
    record_set_live(record, UINT64_C(1) << sibling);
    record_merge_mark(record, subject("eu", ""), up);
    record_merge_mark(record, subject("eu", "f"), up);
    note("", UP);
    note("f", UP);
    record_merge_mark(
        record, subject("eu", "f"), (struct record_mark){ record->now_ms, sibling, GONE });
    note("f", GONE);
    note("f", UP);
    note("f", rejected);
    ck_assert(timeline_find_outage(record, subject("eu", "f"), &outage));
    ck_assert_int_eq(outage.state.reason, PRUNE_POLICY_REJECTED);
    ck_assert_int_eq(outage.state.party, RECORD_PARTY_BRIDGE);
    ck_assert_int_eq(outage.held_ms, 1000);
}

/* Only the sibling's policy accepts the function. In row 1 the outage is so long that the sibling prunes it. */
TEST_LOOP(an_outage_of_the_link_is_no_rejection_while_a_siblings_policy_accepts, 0, 2)
{
    const struct record_state rejected = { PRUNE_POLICY_REJECTED, RECORD_PARTY_BRIDGE, true };
    const struct record_state stale = { PRUNE_STALE_TIMEOUT, RECORD_PARTY_PATH, true };
    const struct record_state down = RECORD_STATE(PRUNE_LINK_DOWN, PATH);
    const uint8_t sibling = record_witness(record, 7);
    struct record_subject *link = subject("eu", "");
    struct record_subject *function = subject("eu", "f");
    const struct record_mark up = { record->now_ms, sibling, UP };
    record_merge_run(record, (struct record_run){ up.at_ms, up.at_ms + 1, .witness = sibling });
    record_set_live(record, UINT64_C(1) << sibling);
    record_merge_mark(record, link, up);
    record_merge_mark(record, function, up);
    note("f", UP);
    note("f", rejected);

    /* The sibling loses the link first, and gets it back last. */
    record_merge_mark(record, link, (struct record_mark){ record->now_ms - 10, sibling, down });
    note("", down);
    if (_i == 1) {
        record_merge_mark(record, function, (struct record_mark){ record->now_ms, sibling, stale });
    }
    advance(1000, 1000);
    const struct record_mark back = { record->now_ms + 10, sibling, UP };
    note("", UP);
    record_merge_mark(record, link, back);
    record_merge_mark(record, function, back);

    const struct timeline_sums sums = sums_of("f");
    ck_assert_uint_eq(sums.prunes[PRUNE_POLICY_REJECTED], 0);
    ck_assert_uint_eq(sums.prunes[PRUNE_STALE_TIMEOUT], _i == 1);
    ck_assert_uint_eq(sums.outages, 1);
    ck_assert_uint_eq(sums.own_outages, 0);
    ck_assert_int_eq(sums.down_ms, 2020);
}
