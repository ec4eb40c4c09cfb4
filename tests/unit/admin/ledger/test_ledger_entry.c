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
