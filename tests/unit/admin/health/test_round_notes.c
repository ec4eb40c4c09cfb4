/* SPDX-License-Identifier: Apache-2.0 */
/* test_round_notes.c - a note lasts for its round and the next, and only its own key finds it. */
#include "admin/common/json_memory.h"
#include "admin/common/round_notes.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

struct apples {
    int count;
};

struct pears {
    int count;
};

static struct {
    struct round_notes notes;
} shop;

TEST(a_note_has_one_key_and_ends_with_the_first_round_that_omits_it)
{
    NOTE(&shop, apples, SPAN("a"), .detail = SPAN("b"))->count = 1;
    NOTE(&shop, apples, SPAN("ab"))->count = 2;
    NOTE(&shop, pears, SPAN("ab"))->count = 9;
    NOTE(&shop, apples, SPAN("ab"), .number = 1)->count = 3;
    round_notes_end_round(&shop.notes);
    int digits = 0;
    NOTES_EACH (apples, note, &shop.notes.last) {
        digits = digits * 10 + note->count;
    }
    ck_assert_int_eq(digits, 123);
    ck_assert_int_eq(NOTED(&shop, pears, SPAN("ab"))->count, 0);
    ck_assert_int_eq(NOTED_LATELY(&shop, pears, SPAN("ab"))->count, 9);
    round_notes_end_round(&shop.notes);
    ck_assert_int_eq(NOTED_LAST(&shop, pears, SPAN("ab"))->count, 0);
    ck_assert_uint_eq(shop.notes.mem.used, 0);
}

TEST(without_memory_a_write_is_discarded_and_the_task_fails)
{
    mem_init(&shop.notes.mem, 1);
    NOTE(&shop, apples, SPAN("a"))->count = 1;
    ck_assert_int_eq(NOTE(&shop, apples, SPAN("a"))->count, 0);
    ck_assert(json_memory_has_failed() && shop.notes.open.is_incomplete);
    round_notes_destroy(&shop.notes);
}
