/* SPDX-License-Identifier: Apache-2.0 */
/* test_tickets.c - the index of numbers that are counted up. */
#include <stdlib.h>

#include "base/tickets.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define COUNT 1000u

static const struct {
    size_t memory;
    uint64_t stride;
} cases[] = { { SIZE_MAX, 1 }, { 0, 1 }, { SIZE_MAX, 4096 } };

TEST_LOOP(each_is_found_and_walked_once_also_without_memory_or_in_one_slot, 0, COUNT_OF(cases))
{
    static struct ticket list[COUNT];
    struct mem mem;
    struct tickets tickets;
    uint64_t stride = cases[_i].stride;
    mem_init(&mem, cases[_i].memory);
    tickets_init(&tickets, &mem);
    for (uint64_t i = 0; i < COUNT; i++) {
        tickets_add(&tickets, &list[i], i * stride);
    }
    ck_assert_uint_ge(tickets.room, cases[_i].memory > 0 ? COUNT : TICKETS_ROOM_MIN);
    for (uint64_t i = 0; i < COUNT; i += 2) {
        tickets_remove(&tickets, &list[i]);
    }
    for (uint64_t i = 0; i <= COUNT; i++) {
        ck_assert_ptr_eq(tickets_find(&tickets, i * stride), i % 2 == 1 ? &list[i] : NULL);
    }
    size_t walked = 0;
    for (struct ticket *next = tickets_next(&tickets, NULL); next != NULL; walked++) {
        struct ticket *ticket = next;
        next = tickets_next(&tickets, ticket);
        tickets_remove(&tickets, ticket);
    }
    ck_assert_uint_eq(walked, COUNT / 2);
    ck_assert_ptr_null(tickets_next(&tickets, NULL));
    ck_assert_uint_eq(mem.used, 0);
}
