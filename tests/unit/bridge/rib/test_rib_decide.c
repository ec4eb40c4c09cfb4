/* SPDX-License-Identifier: Apache-2.0 */
/* test_rib_decide.c - each step of the decision decides, and only when those before it are even. */
#include "bridge/rib/rib_decide.h"

#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define TEXT(text_)                                                                                \
    {                                                                                              \
        .data = (const uint8_t *)(text_), .size = sizeof(text_) - 1                                \
    }

static const struct decide_case {
    const char *name;
    struct rib_rank a;
    struct rib_rank b;
    uint32_t step;
} decide_cases[] = {
    { "higher preference beats all of its freshness",
        { 101, RIB_FRESH, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 1 },
    { "higher preference among stale ones", { 101, RIB_STALE, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_STALE, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 1 },
    { "a route that works beats a preferred one that is stale",
        { 1, RIB_DOUBTED, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_STALE, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 2 },
    { "no preference is the lowest", { 1, RIB_FRESH, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 0, RIB_FRESH, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 1 },
    { "fresh beats stale and near", { 100, RIB_FRESH, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_STALE, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 2 },
    { "fresh beats preferred and damped", { 1, RIB_FRESH, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_DOUBTED, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 2 },
    { "fresh beats damped", { 100, RIB_FRESH, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_DOUBTED, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 2 },
    { "damped, and there, beats stale", { 100, RIB_DOUBTED, 9, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_STALE, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 2 },
    { "shorter path beats the rest", { 100, RIB_STALE, 1, 9, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_STALE, 2, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 3 },
    { "lower cost beats the way", { 100, RIB_FRESH, 1, 0, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("a"), TEXT("1"), 0, 1 }, 4 },
    { "highest cost", { 100, RIB_FRESH, 1, UINT32_MAX - 1, 9, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_FRESH, 1, UINT32_MAX, 1, TEXT("a"), TEXT("1"), 0, 1 }, 4 },
    { "nearer far side", { 100, RIB_FRESH, 1, 1, 1, TEXT("z"), TEXT("9"), 0, 9 },
        { 100, RIB_FRESH, 1, 1, 2, TEXT("a"), TEXT("1"), 0, 1 }, 5 },
    { "bridge by its name", { 100, RIB_FRESH, 1, 1, 1, TEXT("eu-1"), TEXT("9"), 0, 9 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("eu-2"), TEXT("1"), 0, 1 }, 6 },
    { "link by its name", { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 0, 9 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("2"), 0, 1 }, 7 },
    { "session by its number", { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 1, 9 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 2, 1 }, 7 },
    { "smaller route id", { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 0, 1 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 0, 2 }, 8 },
    { "largest route id", { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 0, UINT64_MAX - 1 },
        { 100, RIB_FRESH, 1, 1, 1, TEXT("b"), TEXT("1"), 0, UINT64_MAX }, 8 },
};

TEST_LOOP(first_step_that_is_not_even_decides, 0, COUNT_OF(decide_cases))
{
    const struct decide_case *c = &decide_cases[_i];
    struct rib_rank a = c->a;
    struct rib_rank b = c->b;
    bool a_wins;
    uint32_t step = rib_decide(&a, &b, &a_wins);
    ck_assert_msg(step == c->step && a_wins, "%s: step %u, a wins %d, want step %u", c->name, step,
        a_wins, c->step);
    step = rib_decide(&b, &a, &a_wins);
    ck_assert_msg(
        step == c->step && !a_wins, "%s, turned round: step %u, b wins %d", c->name, step, a_wins);
}

TEST(import_is_even_only_with_itself)
{
    struct rib_rank a = decide_cases[0].a;
    bool a_wins;
    ck_assert_uint_eq(rib_decide(&a, &a, &a_wins), 0);
}

TEST(steps_have_names)
{
    ck_assert_str_eq(rib_decision_name(0), "only");
    ck_assert_str_eq(rib_decision_name(1), "preference");
    ck_assert_str_eq(rib_decision_name(RIB_DECIDE_BETTER), "round_trip");
    ck_assert_str_eq(rib_decision_name(RIB_DECIDE_STEPS), "route");
    ck_assert_str_eq(rib_decision_name(RIB_DECIDE_STEPS + 1), "unknown");
}
