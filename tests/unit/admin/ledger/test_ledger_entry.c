/* SPDX-License-Identifier: Apache-2.0 */
/* test_ledger_entry.c - how the first calls of a function set its typical time. */
#include "admin/ledger/ledger_entry.h"
#include "state/latency.h"
#include "tests/support/test.h"

/* One call a second. Returns whether the function counted as slow after any of them. */
static bool
becomes_slow(struct ledger_entry *entry, struct instant *now, uint32_t count, uint32_t time_us)
{
    bool was_slow = false;
    for (uint32_t call = 0; call < count; call++) {
        *now = instant_after(*now, SEC_NS);
        ledger_entry_count_success(entry, latency_bucket(time_us), time_us, 0);
        ledger_entry_update(entry, *now);
        was_slow |= ledger_entry_speed_status(entry, *now).state != BASELINE_USUAL;
    }
    return was_slow;
}

TEST_LOOP(quick_first_calls_do_not_make_the_usual_ones_slow, 1, 5)
{
    struct ledger_entry entry = { 0 };
    struct instant now = { 0 };
    ck_assert(!becomes_slow(&entry, &now, (uint32_t)_i, 2000));
    ck_assert(!becomes_slow(&entry, &now, 1000, 800000));
    ck_assert_uint_gt(ledger_entry_typical_us(&entry), 700000);
    ck_assert(becomes_slow(&entry, &now, 100, 4000000));
}

TEST(a_slow_first_call_does_not_hide_a_slowdown)
{
    struct ledger_entry entry = { 0 };
    struct instant now = { 0 };
    ck_assert(!becomes_slow(&entry, &now, 1, 800000));
    ck_assert(!becomes_slow(&entry, &now, 10, 2000));
    ck_assert(becomes_slow(&entry, &now, 100, 800000));
}

/* In row 0 the earlier slowdown is too short to be reported. */
TEST_LOOP(the_quick_calls_after_a_slowdown_do_not_hide_the_next_one, 0, 2)
{
    struct ledger_entry entry = { 0 };
    struct instant now = { 0 };
    ck_assert(!becomes_slow(&entry, &now, 300, 2000));
    ck_assert(becomes_slow(&entry, &now, _i == 0 ? 15 : 90, 800000) == (_i == 1));
    (void)becomes_slow(&entry, &now, 270, 2000);
    const struct instant began_at = now;
    (void)becomes_slow(&entry, &now, 62, 800000);
    const struct ledger_status status = ledger_entry_speed_status(&entry, now);
    ck_assert_int_eq(status.state, BASELINE_DEVIATES);
    ck_assert_uint_le(instant_between(began_at, status.baseline->resumed_at), SEC_NS);
}

TEST(a_young_function_that_fails_again_never_counts_as_usual_meanwhile)
{
    static const struct baseline_rule rule = {
        .factor = 1.2, .margin = 0.05, .usual_max = 0.35, .lasts_ns = 10 * SEC_NS, .run_min = 3
    };
    struct baseline baseline = { 0 };
    for (uint64_t second = 1; second <= 300; second++) {
        const struct instant now = { second * SEC_NS };
        bool fails = (second > 15 && second <= 105) || second > 190;
        baseline_add(&baseline, &rule, (struct baseline_counts){ 1, fails, 0 }, 0, now);
        ck_assert_msg(second < 30 || baseline_state(&baseline, &rule, now) != BASELINE_USUAL,
            "at %d s", (int)second);
    }
}

/* Four calls a second, of which `bad` fail with this error. */
static void
call_for(struct ledger_entry *entry, struct mem *mem, struct now *now, uint32_t seconds,
    uint32_t bad, const char *type)
{
    for (uint32_t second = 0; second < seconds; second++) {
        now->mono = instant_after(now->mono, SEC_NS);
        for (uint32_t call = bad; call < 4; call++) {
            ledger_entry_count_success(entry, latency_bucket(2000), 2000, 0);
        }
        if (bad > 0) {
            ledger_entry_count_failure(entry, mem,
                &(struct ledger_failure){ .type = span_from_text(type), .count = bad }, *now);
        }
        ledger_entry_update(entry, now->mono);
    }
}

TEST(an_outage_is_not_named_after_the_error_of_an_earlier_one)
{
    struct ledger_entry entry = { 0 };
    struct now now = { 0 };
    struct mem mem;
    mem_init(&mem, 1000000);
    call_for(&entry, &mem, &now, 45, 0, NULL);
    call_for(&entry, &mem, &now, 130, 1, "ConnectionError");
    call_for(&entry, &mem, &now, 220, 0, NULL);
    call_for(&entry, &mem, &now, 11, 4, "link_down");
    call_for(&entry, &mem, &now, 15, 0, NULL);
    const struct ledger_status status = ledger_entry_failure_status(&entry, now.mono);
    ck_assert_uint_eq(status.baseline->deviation.bad, 44);
    ck_assert_str_eq(status.error->type, "link_down");
    ledger_entry_destroy(&entry, &mem);
}

TEST(a_young_function_does_not_take_a_new_share_of_errors_for_usual)
{
    struct ledger_entry entry = { 0 };
    struct now now = { 0 };
    struct mem mem;
    mem_init(&mem, 1000000);
    call_for(&entry, &mem, &now, 21, 0, NULL);
    call_for(&entry, &mem, &now, 100, 1, "ValueError");
    ck_assert_int_eq(ledger_entry_failure_status(&entry, now.mono).state, BASELINE_DEVIATES);
    ledger_entry_destroy(&entry, &mem);
}
