/* SPDX-License-Identifier: Apache-2.0 */
/* test_admission.c - a provider with a queue keeps answering under overload, and one that is only slow is never refused. */
#include "core/member/calls/admission.h"

#include <stdlib.h>

#include "base/prng.h"
#include "base/span.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define CALLS_MAX   20000u
#define THREADS_MAX 9999u
#define STEP_MS     25u

/* A provider that starts its calls in order, in virtual milliseconds. */
static const struct load {
    const char *name;
    uint32_t threads;
    uint32_t work_ms;
    uint32_t spread_ms; /* added to work_ms at random */
    uint32_t every_ms;
    uint32_t time_ms; /* of a call */
    uint32_t lasts_ms;
    bool skips_expired;
    bool is_overload;
} loads[] = {
    { "twice the capacity", 1, 50, 0, 25, 2000, 15000, true, true },
    { "and runs expired calls", 1, 50, 0, 25, 2000, 15000, false, true },
    { "eight threads, uneven work", 8, 40, 80, 5, 2000, 20000, false, true },
    { "the default time", 1, 50, 0, 25, 30000, 200000, false, true },
    { "ten times the capacity", 1, 50, 0, 5, 2000, 60000, true, true },
    { "below the capacity", 1, 20, 40, 50, 2000, 60000, false, false },
    { "a batch that fits its time", 1, 50, 0, 1, 30000, 400, false, false },
    { "slow, and without a queue", 9999, 10000, 0, 10, 30000, 60000, false, false },
    { "any duration, without a queue", 9999, 1, 15000, 10, 30000, 120000, false, false },
};

struct open_call {
    struct admission_pass pass;
    uint32_t deadline_ms;
    uint32_t done_ms;
    bool is_skipped;
    bool fails;
    bool has_ended; /* at the provider too */
};

static struct world {
    struct admission admission;
    struct prng prng;
    struct open_call calls[CALLS_MAX];
    uint32_t free_ms[THREADS_MAX];
    uint32_t count;
    uint32_t oldest;
    uint32_t now_ms;
    uint32_t answered;
    uint32_t refused;
    uint32_t straggler_every; /* such a call outlasts its deadline; 0: none does */
    uint32_t jumper_every;    /* such a call is answered at once, ahead of the queue */
    uint32_t hanger_every;    /* such a call is never answered, and takes no thread */
    bool jumpers_fail;
    bool stops_expired; /* the provider stops a call at its deadline */
} world;

static void
set_up(void)
{
    memset(&world, 0, sizeof(world));
    world.prng.state = 7;
}

TEST_FIXTURE(set_up, NULL)

static struct instant
at(uint32_t ms)
{
    return (struct instant){ .ns = ms * MS_NS };
}

/* Deliver the answers and expiries that are due. */
static void
step(uint32_t duration_ms)
{
    world.now_ms += duration_ms;
    const struct instant now = at(world.now_ms);
    for (uint32_t i = world.oldest; i < world.count; i++) {
        struct open_call *call = &world.calls[i];
        bool in_time = call->done_ms <= call->deadline_ms;
        if (!in_time && world.now_ms >= call->deadline_ms) {
            admission_abandon(&world.admission, &call->pass, i, now);
        }
        if (!call->has_ended && world.now_ms >= call->done_ms) {
            call->has_ended = true;
            world.answered += in_time && !call->fails;
            if (in_time) {
                admission_note_answer(&call->pass, !call->fails, now);
            } else if (!call->is_skipped) {
                admission_note_late_answer(&world.admission, i, true, now);
            }
        }
        world.oldest += i == world.oldest && call->has_ended;
    }
}

static void
pass_time(uint32_t duration_ms)
{
    for (uint32_t ms = 0; ms < duration_ms; ms += STEP_MS) {
        step(duration_ms - ms < STEP_MS ? duration_ms - ms : STEP_MS);
    }
}

static void
offer_call(const struct load *load)
{
    uint32_t deadline_ms = world.now_ms + load->time_ms;
    if (!admission_allows(&world.admission, 1, at(deadline_ms), at(world.now_ms))) {
        world.refused++;
        return;
    }
    uint32_t *first = world.free_ms;
    for (uint32_t i = 1; i < load->threads && world.now_ms < *first; i++) {
        first = world.free_ms[i] < *first ? &world.free_ms[i] : first;
    }
    uint32_t start_ms = *first > world.now_ms ? *first : world.now_ms;
    uint32_t work_ms = load->work_ms + (uint32_t)prng_below(&world.prng, load->spread_ms + 1);
    bool is_skipped = load->skips_expired && start_ms >= deadline_ms;
    if (world.straggler_every > 0 && world.count % world.straggler_every == 0) {
        work_ms = load->time_ms / 6 * 7;
    }
    bool jumps = world.jumper_every > 0 && world.count % world.jumper_every == 0;
    if (jumps) {
        start_ms = world.now_ms;
        work_ms = 0;
    } else if (world.hanger_every > 0 && prng_below(&world.prng, world.hanger_every) == 0) {
        start_ms = deadline_ms + 1;
        is_skipped = true;
    } else if (!is_skipped) {
        is_skipped = world.stops_expired && start_ms + work_ms > deadline_ms;
        *first = is_skipped ? deadline_ms : start_ms + work_ms;
    }
    CHECK(world.count < CALLS_MAX);
    world.calls[world.count++] = (struct open_call){
        .pass = admission_enter(&world.admission, 1, at(deadline_ms), at(world.now_ms)),
        .deadline_ms = deadline_ms,
        .done_ms = start_ms + work_ms,
        .is_skipped = is_skipped,
        .fails = jumps && world.jumpers_fail,
    };
}

/* Returns how many calls were refused. */
static uint32_t
apply_load(const struct load *load)
{
    uint32_t before = world.refused;
    for (uint32_t ms = 0; ms < load->lasts_ms; ms += load->every_ms) {
        offer_call(load);
        pass_time(load->every_ms);
    }
    return world.refused - before;
}

static void
finish_calls(uint32_t step_ms)
{
    while (world.oldest < world.count) {
        pass_time(step_ms);
    }
}

TEST_LOOP(only_a_queue_that_would_outlast_the_call_refuses_it, 0, COUNT_OF(loads))
{
    const struct load *load = &loads[_i];
    uint32_t refused = apply_load(load);
    finish_calls(load->every_ms);
    uint32_t expired = world.count - world.answered;
    uint32_t capacity = load->threads * load->lasts_ms / (load->work_ms + load->spread_ms / 2);
    if (load->is_overload) {
        ck_assert_msg(world.answered >= capacity * 95 / 100, "%s: %u of %u", load->name,
            world.answered, capacity);
        ck_assert_msg(expired <= refused / 10, "%s: %u expired", load->name, expired);
    } else {
        ck_assert_msg(refused == 0 && expired == 0, "%s: %u refused", load->name, refused);
    }
    ck_assert(admission_allows(&world.admission, 1, at(world.now_ms + 1), at(world.now_ms)));
}

/* The last of each history is a load that the provider can serve. All its calls are admitted, from `grace_ms` on. */
static const struct history {
    const char *name;
    struct load loads[3];
    uint32_t grace_ms;
} histories[] = {
    { "a slow function gets slower, and then a batch",
        { { "", THREADS_MAX, 2000, 0, 1000, 30000, 1000, false, false },
            { "", THREADS_MAX, 6000, 0, 1000, 30000, 11000, false, false },
            { "", THREADS_MAX, 6000, 0, 1, 30000, 60, false, false } },
        0 },
    { "a function of two thirds of its timeout gets a batch",
        { { "", THREADS_MAX, 15000, 10000, 1000, 30000, 100000, false, false },
            { "", THREADS_MAX, 15000, 10000, 1, 30000, 600, false, false } },
        0 },
    { "another caller's timeout is too short for the function",
        { { "", THREADS_MAX, 400, 0, 50, 200, 10000, false, false },
            { "", THREADS_MAX, 400, 0, 1, 200, 500, false, false },
            { "", THREADS_MAX, 400, 0, 1, 2000, 1000, false, false } },
        0 },
    { "another caller's timeout is too short, and ours is not much longer",
        { { "", THREADS_MAX, 400, 0, 50, 200, 10000, false, false },
            { "", THREADS_MAX, 400, 0, 1, 900, 1000, false, false } },
        0 },
    { "a function hangs, and recovers",
        { { "", THREADS_MAX, 100, 0, 20, 2000, 10000, false, false },
            { "", THREADS_MAX, 1000000, 0, 20, 2000, 20000, false, false },
            { "", THREADS_MAX, 100, 0, 20, 2000, 10000, false, false } },
        0 },
    { "a function is slower than its timeout, and recovers to half of it",
        { { "", THREADS_MAX, 100, 0, 20, 2000, 10000, false, false },
            { "", THREADS_MAX, 3000, 0, 20, 2000, 60000, false, false },
            { "", THREADS_MAX, 1000, 0, 20, 2000, 60000, false, false } },
        0 },
    { "a function of a third of its timeout hangs, and recovers",
        { { "", THREADS_MAX, 700, 0, 20, 2000, 10000, false, false },
            { "", THREADS_MAX, 1000000, 0, 20, 2000, 20000, false, false },
            { "", THREADS_MAX, 700, 0, 20, 2000, 10000, false, false } },
        4000 },
    { "an overloaded provider gets more threads",
        { { "", 1, 50, 0, 10, 2000, 30000, false, true },
            { "", 8, 50, 0, 10, 2000, 30000, false, false } },
        2000 },
    { "a surge after an overload",
        { { "", 1, 50, 0, 25, 2000, 30000, true, true },
            { "", 1, 50, 0, 500, 2000, 5000, true, false },
            { "", 1, 50, 0, 25, 2000, 1800, true, false } },
        0 },
};

TEST_LOOP(
    a_load_that_the_provider_can_serve_is_admitted_whatever_came_before, 0, COUNT_OF(histories))
{
    const struct history *history = &histories[_i];
    const struct load *last = &history->loads[history->loads[2].threads > 0 ? 2 : 1];
    for (const struct load *load = history->loads; load < last; load++) {
        apply_load(load);
    }
    struct load grace = *last;
    grace.lasts_ms = history->grace_ms;
    apply_load(&grace);
    uint32_t refused = apply_load(last);
    ck_assert_msg(refused == 0, "%s: %u refused", history->name, refused);
}

TEST_LOOP(slow_function_with_stragglers_takes_ten_times_the_calls, 0, 2)
{
    struct load load = { "", THREADS_MAX, _i == 0 ? 15000 : 23000, 0, 1000, 30000, 120000, false,
        false };
    world.straggler_every = _i == 0 ? 10 : 5;
    apply_load(&load);
    load.every_ms = 100;
    apply_load(&load);
    ck_assert_uint_eq(world.refused, 0);
}

/* The provider is overloaded, and then ten times as fast. 0: it is idle for a while; 1: it gets a few single calls. */
TEST_LOOP(recovered_provider_takes_a_batch, 0, 2)
{
    apply_load(&(struct load){ "", 4, 400, 0, 50, 2000, 6000, false, true });
    ck_assert_uint_gt(world.refused, 0);
    finish_calls(STEP_MS);
    if (_i == 0) {
        pass_time(3500);
    } else {
        apply_load(&(struct load){ "", 4, 40, 0, 500, 2000, 2000, false, false });
    }
    ck_assert_uint_eq(apply_load(&(struct load){ "", 4, 40, 0, 1, 2000, 150, false, false }), 0);
}

TEST_LOOP(calls_that_jump_the_queue_do_not_hide_it, 0, 3)
{
    const struct load load = { "", 1, 50, 0, 12, 2000, 60000, false, true };
    world.jumper_every = 25U << _i;
    apply_load(&load);
    ck_assert_uint_ge(world.answered, 1200 * 9 / 10);
}

/* Every tenth or fifth call is answered at once: 0 and 1 with a result, 2 and 3 with an error; 4: every second, with an error. */
TEST_LOOP(frequent_jumpers_do_not_hide_the_queue, 0, 5)
{
    const struct load load = { "", 1, 50, 0, 12, 2000, 60000, false, true };
    world.jumper_every = _i == 4 ? 2 : 10U >> (_i % 2);
    world.jumpers_fail = _i >= 2;
    apply_load(&load);
    uint32_t jumpers = world.jumpers_fail ? 0 : world.count / world.jumper_every;
    ck_assert_uint_ge(world.answered - jumpers, 1200 * 9 / 10);
}

TEST_LOOP(slow_provider_that_stops_expired_calls_keeps_answering, 0, 3)
{
    static const uint32_t work_ms[] = { 650, 900, 1200 };
    /* Above half the timeout no call can wait, so the provider is idle between two calls. */
    static const uint32_t percent_of_capacity[] = { 75, 75, 50 };
    const struct load load = { "", 1, work_ms[_i], 0, work_ms[_i] / 4, 2000, 200000, true, true };
    world.stops_expired = true;
    apply_load(&load);
    ck_assert_uint_ge(world.answered, load.lasts_ms / load.work_ms * percent_of_capacity[_i] / 100);
}

/* A server that runs expired calls has a backlog, and a batch then expires in the bridge's pool. */
TEST_LOOP(calls_that_never_reached_the_provider_are_not_its_queue, 0, 2)
{
    apply_load(&(struct load){ "", 1, 50, 0, 12, 2000, 20000, false, true });
    finish_calls(STEP_MS);
    const struct instant now = at(world.now_ms);
    const struct instant deadline = at(world.now_ms + 2000);
    for (uint32_t i = 0; i < 200; i++) {
        struct admission_pass pass = admission_enter(&world.admission, 1, deadline, now);
        if (_i == 0) {
            admission_note_unsent(&pass);
        } else {
            admission_abandon(&world.admission, &pass, CALLS_MAX + i, now);
        }
    }
    ck_assert(admission_allows(&world.admission, 1, deadline, now) == (_i == 0));
}

/* 100 calls wait in the bridge's pool. The first half expires there, and then the next one is answered. */
TEST(calls_that_expired_before_the_front_do_not_shorten_its_queue)
{
    struct admission_pass passes[100];
    for (size_t i = 0; i < COUNT_OF(passes); i++) {
        passes[i] = admission_enter(&world.admission, 1, at(3000), at(1000));
    }
    const struct provider_queue *provider = &passes[0].queue->provider;
    for (size_t i = 0; i < 50; i++) {
        admission_note_unsent(&passes[i]);
    }
    admission_note_forwarded(&passes[50]);
    admission_note_answer(&passes[50], true, at(2100));
    ck_assert_uint_eq(provider_queue_length(provider, 2000 * MS_NS, at(2100)), 49);
}

TEST(hasty_caller_does_not_make_a_slow_function_look_stalled)
{
    world.stops_expired = true;
    apply_load(&(struct load){ "", THREADS_MAX, 9000, 0, 9000, 30000, 90000, true, false });
    apply_load(&(struct load){ "", THREADS_MAX, 9000, 0, 1000, 2000, 3000, true, false });
    pass_time(33000);
    apply_load(&(struct load){ "", THREADS_MAX, 9000, 0, 1, 30000, 60, true, false });
    ck_assert_uint_eq(world.refused, 0);
}

/* Every fourth or third call hits a cache. The others come at twice or four times the capacity, which is 1,000 calls. */
TEST_LOOP(cache_hits_are_weighed_against_the_queue, 0, 2)
{
    const struct load load = { "", 1, 120, 0, _i == 0 ? 45 : 20, 2000, 120000, false, true };
    world.jumper_every = _i == 0 ? 4 : 3;
    apply_load(&load);
    uint32_t hits = load.lasts_ms / load.every_ms / world.jumper_every;
    ck_assert_uint_ge(world.answered, _i == 0 ? 1333 * 9 / 10 : hits * 9 / 10);
}

/* Half of the calls outlast the timeout. _i is the seed. */
TEST_LOOP(function_without_a_queue_is_not_locked_out_by_its_stragglers, 0, 12)
{
    const struct load load = { "", THREADS_MAX, 1000, 4000, 167, 3000, 180000, true, false };
    world.prng.state = (uint64_t)_i;
    world.stops_expired = true;
    apply_load(&load);
    ck_assert_uint_le(world.refused, world.count / 100);
}

/* Six threads, and a function of four fifths of its timeout. 0: the worker stops expired calls; 1: it only skips them. */
TEST_LOOP(very_slow_function_keeps_answering, 0, 2)
{
    const struct load load = { "", 6, 2400, 0, 200, 3000, 300000, true, true };
    world.stops_expired = _i == 0;
    apply_load(&load);
    ck_assert_uint_ge(world.answered, 750 * 2 / 5);
}

TEST(slow_function_is_admitted_again_after_a_hang)
{
    struct load load = { "", THREADS_MAX, 1200, 0, 10, 2000, 20000, true, false };
    world.stops_expired = true;
    apply_load(&load);
    apply_load(&(struct load){ "", THREADS_MAX, 2500, 0, 10, 2000, 6000, true, false });
    load.lasts_ms = 6000;
    apply_load(&load);
    ck_assert_uint_eq(apply_load(&load), 0);
}

TEST(a_few_stragglers_end_no_limit)
{
    world.hanger_every = 10;
    apply_load(&(struct load){ "", 1, 20, 0, 10, 2000, 120000, true, true });
    ck_assert_uint_ge(world.answered, 6000 * 9 / 10);
}

TEST(hasty_caller_ends_no_limit_for_the_others)
{
    world.stops_expired = true;
    for (uint32_t ms = 0; ms < 300000; ms += 50) {
        if (ms % 250 == 0) {
            offer_call(&(struct load){ "", 1, 1200, 0, 0, 100, 0, true, true });
        }
        if (ms % (ms < 20000 ? 4000 : 600) == 0) {
            offer_call(&(struct load){ "", 1, 1200, 0, 0, 3000, 0, true, true });
        }
        pass_time(50);
    }
    ck_assert_uint_ge(world.answered, 238 * 85 / 100);
}
