/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_policy_before.c - of ten thousand rules only those are compared with a rule that have something to do with it.
 * That none is missing is what tests/property/prop_policy_yaml_lint.c looks at.
 */
#include "policy/policy_before.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/policy_names.h"
#include "tests/support/test.h"

#define MANY      10000u
#define TEXT_SIZE 48u

static struct mem mem;
static struct arena arena;
static struct policy *policy;
static struct policy_rule_source *rules;

/* As many rules as there is room for, of functions like `form` with their number; the first takes all of "x". */
static void
create(const char *form)
{
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    rules = arena_take(&arena, MANY * sizeof(*rules));
    ck_assert_ptr_nonnull(rules);
    for (uint32_t i = 0; i < MANY; i++) {
        char text[TEXT_SIZE];
        struct span *pattern = arena_take(&arena, sizeof(*pattern));
        ck_assert_ptr_nonnull(pattern);
        (void)snprintf(text, sizeof(text), form, i);
        *pattern = arena_copy(&arena, i == 0 ? SPAN("x.**") : span_from_text(text));
        (void)snprintf(text, sizeof(text), "r%u", i);
        rules[i].id = arena_copy(&arena, span_from_text(text));
        rules[i].functions = (struct text_list){ .items = pattern, .count = 1 };
    }
    struct policy_source source = { .name = SPAN("p"), .rules = { rules }, .rule_count = { MANY } };
    struct policy_fault fault;
    policy = policy_create(&source, &mem, &fault);
    ck_assert_msg(policy != NULL, "%s", policy_result_name(fault.result));
}

static void
destroy(void)
{
    policy_unref(policy);
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}

static uint32_t
count_rest(struct policy_before *before)
{
    uint32_t count = 0;
    while (policy_before_next(before) != POLICY_NO_RULE) {
        count++;
    }
    return count;
}

static const char *const forms[] = { "x.svc%u.*", "**.svc%u", "*.svc%u.*", "svc%u.{op}" };

TEST_LOOP(a_rule_is_compared_with_few_others, 0, COUNT_OF(forms))
{
    static struct policy_before before;
    create(forms[_i]);
    uint32_t compared = 0;
    for (uint32_t i = 1; i < MANY; i++) {
        struct policy_rule_view view;
        ck_assert(policy_rule_view_init(&rules[i], POLICY_EXPORT, &arena, &view));
        ck_assert(policy_before_begin(&before, policy, POLICY_EXPORT, i, &view, &arena));
        compared += count_rest(&before);
    }
    /* With the first rule, which begins like some of them. */
    ck_assert_msg(compared <= MANY, "%s: %u", forms[_i], compared);
    destroy();
}

TEST(rules_before_are_given_in_their_order)
{
    static struct policy_before before;
    create("x.**");
    policy_before_begin_name(&before, policy, POLICY_EXPORT, 3, SPAN("x.a"));
    ck_assert_uint_eq(policy_before_next(&before), 0);
    ck_assert_uint_eq(policy_before_next(&before), 1);
    ck_assert_uint_eq(policy_before_next(&before), 2);
    ck_assert_uint_eq(policy_before_next(&before), POLICY_NO_RULE);
    policy_before_begin_name(&before, policy, POLICY_EXPORT, 3, SPAN("y.a"));
    ck_assert_uint_eq(count_rest(&before), 0);
    destroy();
}

TEST(without_memory_nothing_begins)
{
    static struct policy_before before;
    struct policy_rule_view view;
    struct mem none;
    struct arena small;
    create("x.svc%u");
    mem_init(&none, 1);
    arena_init(&small, &none);
    ck_assert(policy_rule_view_init(&rules[1], POLICY_EXPORT, &arena, &view));
    ck_assert(!policy_before_begin(&before, policy, POLICY_EXPORT, 1, &view, &small));
    arena_destroy(&small);
    destroy();
}
