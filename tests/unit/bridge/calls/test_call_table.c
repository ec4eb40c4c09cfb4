/* SPDX-License-Identifier: Apache-2.0 */
/* test_call_table.c - open calls: found, due in order, copied, gathered by link, capped. */
#include "bridge/calls/call_table.h"

#include <stdlib.h>

#include "core/limits.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct mem mem;
static struct call_table table;

static void
set_up(void)
{
    mem_init(&mem, (size_t)64 * 1024 * 1024);
    call_table_init(&table, &mem, (struct hash_key){ 1, 2 });
}

static void
tear_down(void)
{
    call_table_destroy(&table);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

static struct instant
at(uint64_t ns)
{
    return (struct instant){ .ns = ns };
}

/* NULL: no slot or no memory, and nothing is left of it. */
static struct call *
add(enum call_origin origin, uint32_t link)
{
    struct call *call = call_table_add(&table, origin, SPAN("math.add"), at(5));
    if (call != NULL && !call_table_charge(&table, call, link)) {
        call_table_remove(&table, call);
        return NULL;
    }
    return call;
}

static struct call *
add_outbound(uint32_t link, uint64_t deadline_ns)
{
    struct call *call = add(CALL_FROM_CLUSTER, link);
    if (call != NULL && !call_table_set_timer(&table, call, at(deadline_ns))) {
        call_table_remove(&table, call);
        return NULL;
    }
    if (call != NULL) {
        call->state = CALL_AT_LINK;
        call->out.session = link;
    }
    return call;
}

static struct call *
add_inbound(uint32_t link, uint64_t call_id)
{
    struct call *call = add(CALL_FROM_LINK, link);
    if (call != NULL) {
        call_table_address(&table, &call->first, link, call_id);
    }
    return call;
}

TEST(call_is_found_by_its_ticket_until_it_ends)
{
    char function[] = "math.add";
    struct call *call = call_table_add(&table, CALL_FROM_CLUSTER, span_from_text(function), at(5));
    ck_assert(call_table_charge(&table, call, 3) && call_table_set_timer(&table, call, at(100)));
    function[0] = 'x';
    ck_assert(span_is(call->function, "math.add"));
    ck_assert_uint_eq(call->account, 3);
    ck_assert_uint_eq(call->started_at.ns, 5);
    uint64_t ticket = call->ticket.number;
    ck_assert_ptr_eq(call_table_find(&table, ticket), call);
    ck_assert_ptr_null(call_table_find(&table, ticket + 1));
    ck_assert_ptr_null(call_table_find(&table, 0));
    ck_assert_uint_eq(call_table_count(&table), 1);

    call_table_remove(&table, call);
    ck_assert_ptr_null(call_table_find(&table, ticket));
    ck_assert_uint_eq(call_table_count(&table), 0);
    ck_assert_uint_eq(heap_deadline(&table.timers).ns, INSTANT_NEVER.ns);
    /* A number is never used twice. */
    ck_assert_uint_ne(add_outbound(3, 100)->ticket.number, ticket);
}

TEST(call_from_a_link_is_found_by_link_and_id_until_it_ends)
{
    struct call *call = add_inbound(2, 77);
    ck_assert_ptr_eq(call_table_find_inbound(&table, 2, 77), &call->first);
    /* The same number from another link is another call. */
    struct call *other = add_inbound(3, 77);
    ck_assert_uint_ne(other->ticket.number, call->ticket.number);
    call_table_remove(&table, call);
    ck_assert_ptr_null(call_table_find_inbound(&table, 2, 77));
    ck_assert_ptr_eq(call_table_find_inbound(&table, 3, 77), &other->first);
    other->first.is_gone = true;
    ck_assert_ptr_null(call_table_find_inbound(&table, 3, 77));
}

TEST(call_goes_on_for_a_further_caller_that_has_a_slot_of_its_own)
{
    struct call *call = add_inbound(2, 77);
    struct caller *second = call_table_add_caller(&table, call, 3, at(6));
    call_table_address(&table, second, 3, 5);
    ck_assert_uint_eq(table.accounts[3].calls, 1);
    ck_assert_uint_eq(call_table_count(&table), 1);
    ck_assert_ptr_eq(call_caller(call), &call->first);

    struct list gathered;
    call_table_gather(&table, 3, &gathered);
    ck_assert_ptr_eq(gathered.next, &call->gathered);
    list_remove(&call->gathered);

    call_table_remove_caller(&table, &call->first);
    ck_assert_ptr_null(call_table_find_inbound(&table, 2, 77));
    ck_assert_ptr_eq(call_table_find_inbound(&table, 3, 5), second);
    ck_assert_ptr_eq(call_caller(call), second);

    call_table_remove(&table, call);
    ck_assert_ptr_null(call_table_find_inbound(&table, 3, 5));
    ck_assert_uint_eq(table.charged, 0);
}

TEST(calls_are_due_in_the_order_of_their_deadlines)
{
    const uint64_t deadlines[] = { 30, 10, 20, UINT64_MAX };
    for (size_t i = 0; i < COUNT_OF(deadlines); i++) {
        ck_assert_ptr_nonnull(add_outbound(0, deadlines[i]));
    }
    ck_assert_uint_eq(heap_deadline(&table.timers).ns, 10);
    for (uint64_t want = 10; want <= 30; want += 10) {
        ck_assert_ptr_null(call_table_due(&table, at(want - 1)));
        struct call *due = call_table_due(&table, at(want));
        ck_assert_ptr_nonnull(due);
        ck_assert_int_eq(due->timer.at, (int64_t)want);
        call_table_remove(&table, due);
    }
    /* One without an end in sight is not due in any lifetime. */
    ck_assert_ptr_null(call_table_due(&table, at(UINT64_C(1) << 62)));
}

TEST(gathering_takes_all_calls_of_one_link)
{
    for (uint32_t i = 0; i < 30; i++) {
        ck_assert_ptr_nonnull(add_outbound(i % 3, 100));
        ck_assert_ptr_nonnull(add_inbound(i % 3, i));
    }
    struct list gathered;
    uint32_t counts[2] = { 0, 0 };
    call_table_gather(&table, 1, &gathered);
    while (!list_empty(&gathered)) {
        struct call *call = CONTAINER_OF(gathered.next, struct call, gathered);
        ck_assert_uint_eq(
            call->origin == CALL_FROM_LINK ? call->first.session : call->out.session, 1);
        counts[call->origin]++;
        call_table_remove(&table, call);
    }
    ck_assert_uint_eq(counts[CALL_FROM_CLUSTER], 10);
    ck_assert_uint_eq(counts[CALL_FROM_LINK], 10);
    ck_assert_uint_eq(call_table_count(&table), 40);
}

TEST(copy_is_independent_and_lives_until_the_next_step)
{
    char args[] = "[1]";
    const struct call_request request = {
        .message = { .route_id = 9,
            .id = SPAN("0123456789abcdef"),
            .args = span_from_text(args),
            .kwargs = SPAN("{}") },
    };
    struct call *call = add_inbound(2, 77);
    call_take_request(call, &request);
    ck_assert(call_table_copy(&table, call));
    args[1] = 'x';
    const struct link_call *message = &call->request->message;
    ck_assert(call_table_copy(&table, call));
    ck_assert_ptr_eq(&call->request->message, message);
    ck_assert_uint_eq(message->route_id, 9);
    ck_assert(span_is(message->id, "0123456789abcdef"));
    ck_assert(span_is(message->kwargs, "{}"));
    call_table_remove(&table, call);
    ck_assert_uint_eq(table.accounts[2].copied, 0);
    ck_assert(span_is(message->args, "[1]"));
    size_t used = mem.used;
    call_table_free_spent(&table);
    ck_assert_uint_lt(mem.used, used);
}

TEST(held_call_leaves_the_queue_and_its_timer_when_it_ends)
{
    struct call *later = add_outbound(0, 20);
    struct call *first = add_outbound(0, 10);
    list_push(&table.held, &first->queue);
    list_push(&table.held, &later->queue);
    ck_assert_ptr_eq(call_table_due(&table, at(10)), first);
    call_table_remove(&table, first);
    ck_assert_ptr_null(call_table_due(&table, at(19)));
    ck_assert_ptr_eq(call_table_due(&table, at(20)), later);
    ck_assert_ptr_eq(CONTAINER_OF(table.held.next, struct call, queue), later);
    call_table_remove(&table, later);
    ck_assert(list_empty(&table.held));
}

TEST(copy_that_memory_does_not_allow_leaves_nothing_behind)
{
    const struct call_request request = { .message = { .args = SPAN("[]"), .kwargs = SPAN("{}") } };
    struct call *call = add_inbound(2, 77);
    call_take_request(call, &request);
    size_t used = mem.used;
    for (mem.cap = mem.used; !call_table_copy(&table, call); mem.cap++) {
        ck_assert_uint_eq(mem.used, used);
        ck_assert_ptr_null(call->copy);
        ck_assert_ptr_eq(call->request, &request);
    }
    ck_assert_uint_gt(mem.used, used + sizeof(struct call_copy));
}

TEST(calls_of_both_directions_share_one_cap)
{
    for (uint32_t i = 0; i < CALLS_IN_FLIGHT_MAX; i++) {
        CHECK((i % 2 == 0 ? add_outbound(0, 100) : add_inbound(0, i)) != NULL);
    }
    ck_assert_ptr_null(add_outbound(0, 100));
    ck_assert_ptr_null(add_inbound(0, 1));
    call_table_remove(&table, call_table_due(&table, at(100)));
    ck_assert_ptr_nonnull(add_inbound(0, 1));
}

TEST(call_that_memory_does_not_allow_leaves_nothing_behind)
{
    uint32_t refused = 0;
    for (size_t cap = 0; cap < 2048; cap += 8) {
        mem.cap = mem.used + cap;
        struct call *outbound = add_outbound(0, 100);
        struct call *inbound = add_inbound(0, 1);
        refused += outbound == NULL || inbound == NULL;
        size_t added = (size_t)(outbound != NULL) + (size_t)(inbound != NULL);
        ck_assert_uint_eq(call_table_count(&table), added);
        ck_assert_uint_eq(table.accounts[0].calls, added);
        if (outbound == NULL) {
            ck_assert_uint_eq(heap_deadline(&table.timers).ns, INSTANT_NEVER.ns);
        }
        tear_down();
        set_up();
    }
    ck_assert_uint_gt(refused, 0);
}
