/* SPDX-License-Identifier: Apache-2.0 */
/* test_policy_yaml_renames.c - rules that could make one name are found by its ends, and no others are looked at. */
#include "config/policy/policy_yaml_renames.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define MANY      10000u
#define TEXT_SIZE 128u

static struct mem mem;
static struct arena arena;

static void
set_up(void)
{
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
}

static void
tear_down(void)
{
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

/* A rule that makes names by `template`; "" keeps them. */
static void
add_view(struct policy_rule_view *view, const char *template, bool merge)
{
    static const struct span pattern = { (const uint8_t *)"{x}.{y}", 7 };
    struct policy_rule_source *source = arena_take(&arena, sizeof(*source));
    ck_assert_ptr_nonnull(source);
    *source = (struct policy_rule_source){
        .functions = { .items = &pattern, .count = 1 },
        .set_function = arena_copy(&arena, span_from_text(template)),
        .merge = merge,
        .action = POLICY_ACCEPT,
    };
    ck_assert(policy_rule_view_init(source, POLICY_EXPORT, &arena, view));
}

static const struct {
    const char *template;
    bool merge;
    const char *found; /* with it: by their numbers */
} views_of[] = {
    { "us.{x}", false, "0" },
    { "", false, NULL },
    { "us.a.{x}", false, "0 2" },
    { "eu.{x}", false, "3" },
    { "us.{x}.z", false, "0 2 4" },
    { "us.{x}.y", false, "0 2 5" },
    { "us.a.{x}", true, "0 2 4 5" },
    { "{x}", true, "0 2 3 4 5" },
    { "us.a.y", false, "0 2 5 6 7 8" },
    { "{x}.z", false, "0 2 3 4 6 7 9" },
    { "us.a.y", false, "0 2 5 6 7 8 10" },
};

TEST(those_that_could_make_one_name_are_found_in_order)
{
    struct policy_rule_view views[COUNT_OF(views_of)];
    struct policy_renames renames;
    for (size_t i = 0; i < COUNT_OF(views_of); i++) {
        add_view(&views[i], views_of[i].template, views_of[i].merge);
    }
    ck_assert(policy_renames_init(&renames, views, COUNT_OF(views_of), &arena));
    for (uint32_t i = 0; i < COUNT_OF(views_of); i++) {
        char found[TEXT_SIZE] = "";
        uint32_t count = views_of[i].found == NULL ? 0 : policy_renames_find(&renames, i);
        for (uint32_t j = 0; j < count; j++) {
            size_t size = strlen(found);
            (void)snprintf(
                &found[size], sizeof(found) - size, j == 0 ? "%u" : " %u", renames.found[j]);
        }
        ck_assert_msg(views_of[i].found == NULL || strcmp(found, views_of[i].found) == 0,
            "%u: got %s, want %s", i, found, views_of[i].found);
    }
}

static const char *const forms[] = { "us.svc%u.{x}", "{x}.svc%u", "us.{x}.svc%u.eu", "svc%u" };

TEST_LOOP(of_ten_thousand_few_are_looked_at, 0, COUNT_OF(forms))
{
    struct policy_rule_view *views = arena_take(&arena, MANY * sizeof(*views));
    struct policy_renames renames;
    ck_assert_ptr_nonnull(views);
    for (uint32_t i = 0; i < MANY; i++) {
        char template[TEXT_SIZE];
        (void)snprintf(template, sizeof(template), forms[_i], i);
        add_view(&views[i], template, false);
    }
    ck_assert(policy_renames_init(&renames, views, MANY, &arena));
    uint32_t found = 0;
    for (uint32_t i = 0; i < MANY; i++) {
        found += policy_renames_find(&renames, i);
    }
    /* Each itself. */
    ck_assert_msg(found == MANY, "%s: %u", forms[_i], found);
}
