/* SPDX-License-Identifier: Apache-2.0 */
/* test_runtime_dial.c - an engine gets an answer to each dial, also when the host's memory is used up. */
#include <stdlib.h>

#include "host/loop/runtime_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define DIALS 3u

static struct mem mem;
static struct mem engine_mem;
static struct arena arena;
static struct actions actions;
static uint64_t refusals;

static const struct actions *
step(void *self, const struct event *event, struct now now)
{
    (void)self;
    (void)now;
    arena_reset(&arena);
    actions_begin(&actions, &arena);
    for (uint64_t ticket = 1; event->kind == EVENT_START && ticket <= DIALS; ticket++) {
        struct action *dial = actions_add(&actions, ACTION_DIAL);
        dial->ticket = ticket;
        dial->address = SPAN("ws://127.0.0.1:1");
        dial->timeout_ns = SEC_NS;
        mem.cap = mem.used;
    }
    if (event->kind == EVENT_REFUSED) {
        ck_assert_uint_eq(event->ticket, ++refusals);
        ck_assert(span_is(event->reason, "out of memory for a connection"));
    }
    if (refusals == DIALS) {
        actions_add(&actions, ACTION_FINISHED);
    }
    return &actions;
}

static struct instant
deadline(void *self, struct now now)
{
    (void)self;
    (void)now;
    return INSTANT_NEVER;
}

static size_t
memory_used(void *self)
{
    (void)self;
    return engine_mem.used;
}

TEST(a_dial_without_memory_is_refused_so_that_the_engine_tries_again)
{
    static struct log discarded;
    struct reason reason;
    const struct runtime_config config = {
        .engine = { .step = step, .deadline = deadline, .memory_used = memory_used },
        .log = &discarded,
        .mem = &mem,
    };
    const struct runtime_cluster_port dials_only = { .address = NULL };
    mem_init(&mem, SIZE_MAX);
    mem_init(&engine_mem, SIZE_MAX);
    arena_init(&arena, &engine_mem);
    struct runtime *runtime = runtime_create(&config, &reason);
    ck_assert(runtime != NULL && runtime_open_cluster(runtime, &dials_only, &reason));
    ck_assert_int_eq(runtime_run(runtime), 0);
    ck_assert_uint_eq(refusals, DIALS);
    runtime_free(runtime);
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}
