/* SPDX-License-Identifier: Apache-2.0 */
/* test_sibling_liveness.c - the transitions of a sibling's state, and their times. */
#include <stdlib.h>

#include "bridge/siblings/liveness.h"
#include "tests/support/test.h"

static struct liveness liveness;
static struct member_contact contact;

static struct instant
at(uint64_t ms)
{
    return (struct instant){ 100 * SEC_NS + ms * MS_NS };
}

static enum sibling_state
state_at(uint64_t ms)
{
    liveness_update(&liveness, &contact, at(ms));
    return liveness.state;
}

static enum sibling_state
receive_at(uint64_t ms)
{
    contact.is_connected = true;
    contact.heard_at = at(ms);
    contact.overdue_at = at(ms + 3000);
    return state_at(ms);
}

static void
set_up(void)
{
    liveness_init(&liveness);
    contact = (struct member_contact){ .is_connected = false };
    ck_assert_int_eq(state_at(0), SIBLING_SUSPECT);
    ck_assert_int_eq(receive_at(0), SIBLING_ALIVE);
}

TEST_FIXTURE(set_up, NULL)

TEST(silence_passes_through_each_state_when_it_is_due)
{
    ck_assert_uint_eq(liveness.due.ns, at(3000).ns);
    ck_assert_int_eq(state_at(3000), SIBLING_SUSPECT);
    ck_assert_uint_eq(liveness.due.ns, at(4000).ns);
    ck_assert_int_eq(state_at(4000), SIBLING_SILENT);
    ck_assert_uint_eq(liveness.due.ns, at(15000).ns);
    ck_assert_int_eq(state_at(15000), SIBLING_DOWN);
    ck_assert_int_eq(receive_at(16000), SIBLING_RETURNING);
    ck_assert_int_eq(receive_at(16050), SIBLING_RETURNING);
    ck_assert_int_eq(state_at(16100), SIBLING_ALIVE);
}

TEST(ignored_calls_do_not_advance_the_takeover)
{
    contact.ignores_calls = true;
    ck_assert_int_eq(state_at(1250), SIBLING_SUSPECT);
    ck_assert_int_eq(state_at(3999), SIBLING_SUSPECT);
    ck_assert_int_eq(state_at(4000), SIBLING_SILENT);
}

/* This bridge announces its stop at the row's time, and the STATUS interval becomes 5 s. */
TEST_LOOP(only_a_message_ends_a_silence, 0, 3)
{
    static const uint64_t announced_ms[] = { 2000, 3500, 6000 };
    for (uint64_t ms = 500; ms <= 7000; ms += 500) {
        contact.overdue_at = at(ms < announced_ms[_i] ? 3000 : 15000);
        ck_assert_int_eq(state_at(ms), ms < 3000   ? SIBLING_ALIVE
                                       : ms < 4000 ? SIBLING_SUSPECT
                                                   : SIBLING_SILENT);
    }
    contact.heard_at = at(8000);
    contact.overdue_at = at(23000);
    ck_assert_int_eq(state_at(8000), SIBLING_RETURNING);
    ck_assert_int_eq(state_at(22000), SIBLING_ALIVE);
}

TEST(a_stall_of_this_process_takes_nothing_from_a_sibling)
{
    ck_assert_int_eq(state_at(20000), SIBLING_SUSPECT);
    ck_assert(liveness_keeps_work(&liveness));
    ck_assert_int_eq(receive_at(20010), SIBLING_ALIVE);
}

TEST(a_lost_connection_has_one_second_to_return)
{
    contact.is_connected = false;
    ck_assert_int_eq(state_at(500), SIBLING_SUSPECT);
    ck_assert_int_eq(state_at(1500), SIBLING_DOWN);
    ck_assert_int_eq(receive_at(2000), SIBLING_ALIVE);
}

TEST(a_restarting_sibling_keeps_its_work_until_it_exits)
{
    contact.is_stopping = contact.is_restarting = true;
    ck_assert_int_eq(receive_at(100), SIBLING_STOPPING);
    ck_assert(liveness_keeps_work(&liveness));
    contact.is_connected = false;
    ck_assert_int_eq(state_at(200), SIBLING_RESTARTING);
    ck_assert(!liveness_keeps_work(&liveness));
    contact.is_restarting = false;
    ck_assert_int_eq(state_at(10200), SIBLING_DOWN);
}
