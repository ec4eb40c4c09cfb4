/* SPDX-License-Identifier: Apache-2.0 */
/* test_unshares_json.c - sets of unshares, and what they make of a policy. */
#include "admin/common/unshares_json.h"
#include "config/policy/policy_edit.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define COPY_ID "unshared-a-get.000000000001"

static struct mem mem = { .cap = SIZE_MAX };

/* Takes `set`. */
static json_t *
merge(json_t *set, const json_t *other)
{
    json_t *merged = unshares_merge(set, other);
    ck_assert_ptr_nonnull(merged);
    json_decref(set);
    return merged;
}

/* Takes `set`. `number` 0 shares the scope, and another one unshares it. */
static json_t *
decide(json_t *set, struct policy_scope scope, uint64_t number)
{
    const struct unshares_command command = { set, json_object(), "eu", "ann", "us-1",
        { (int64_t)(number * SEC_NS) } };
    if (number == 0) {
        (void)unshares_lift(&command, &scope);
    } else {
        unshares_add(&command, &scope, policy_edit_name_unshare(&scope, number << 16).text);
    }
    ck_assert(unshares_are_valid(command.change));
    set = merge(set, command.change);
    json_decref(command.change);
    return set;
}

static json_t *
stop(json_t *set, const char *pattern, uint64_t number)
{
    return decide(set, (struct policy_scope){ .pattern = pattern }, number);
}

static json_t *
lift(json_t *set, const char *pattern)
{
    return stop(set, pattern, 0);
}

/* Under a policy that has the copy of the first unshare of a.get, and exports all else. */
static bool
crosses_as(const json_t *set, struct advertisement function)
{
    const struct span copied = SPAN("a.get");
    const struct policy_rule_source rules[] = {
        { .id = SPAN(COPY_ID), .functions = { &copied, 1 } },
        { .id = SPAN("all"), .transit = true, .action = POLICY_ACCEPT },
    };
    const struct policy_source source = {
        .name = SPAN("eu"), .rules = { rules }, .rule_count = { 2 }
    };
    struct policy_fault fault;
    struct policy_overlay *overlay;
    struct policy_verdict verdict;
    struct policy *used;
    struct arena arena;
    struct policy *base = policy_create(&source, &mem, &fault);
    arena_init(&arena, &mem);
    ck_assert(unshares_create_overlay(json_object_get(set, "eu"), &mem, &overlay));
    ck_assert(policy_overlay_apply(overlay, base, &used));
    policy_overlay_unref(overlay);
    policy_unref(base);
    function.identity.function_id = function.identity.name;
    ck_assert_int_eq(
        policy_evaluate(used, POLICY_EXPORT, &function, (struct wall){}, &arena, &verdict),
        POLICY_EVALUATED);
    policy_unref(used);
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
    return verdict.action == POLICY_ACCEPT;
}

static bool
crosses(const json_t *set, const char *name)
{
    return crosses_as(set, (struct advertisement){ .identity.name = span_from_text(name) });
}

TEST(a_narrower_share_lifts_only_its_names_and_a_wider_one_no_narrower_unshare)
{
    json_t *set = lift(stop(stop(NULL, "b.*", 2), "b.put", 3), "b.g*");
    ck_assert(crosses(set, "b.get") && !crosses(set, "b.list") && !crosses(set, "b.put"));
    set = lift(set, "**");
    ck_assert(!crosses(set, "b.list"));
    set = lift(set, "b.*");
    ck_assert(crosses(set, "b.list") && !crosses(set, "b.put"));
    json_decref(set);
}

TEST(a_repeated_unshare_ends_the_exceptions)
{
    json_t *set = stop(lift(stop(NULL, "b.*", 2), "b.get"), "b.*", 3);
    ck_assert(!crosses(set, "b.get"));
    ck_assert_uint_eq(unshares_count_holding(set), 1);
    json_decref(set);
}

TEST(an_unshare_wins_over_a_share_that_did_not_know_it)
{
    json_t *here = stop(NULL, "b.get", 2);
    json_t *there = lift(json_incref(here), "b.get");
    here = stop(here, "b.get", 3);
    json_t *merged = merge(json_incref(here), there);
    there = merge(there, here);
    ck_assert(!crosses(merged, "b.get") && !crosses(there, "b.get"));
    json_decref(here);
    json_decref(there);
    json_decref(merged);
}

TEST(an_older_set_brings_back_no_lifted_unshare)
{
    json_t *older = stop(stop(NULL, "b.get", 2), "c.*", 3);
    json_t *set = merge(lift(lift(json_incref(older), "b.get"), "c.get"), older);
    ck_assert(crosses(set, "b.get") && crosses(set, "c.get") && !crosses(set, "c.put"));
    json_decref(older);
    json_decref(set);
}

TEST(a_copy_holds_only_while_its_unshare_is_unknown)
{
    json_t *other = lift(stop(NULL, "a.get", 2), "a.get");
    json_t *own = lift(stop(NULL, "a.get", 1), "a.get");
    ck_assert(!crosses(NULL, "a.get") && !crosses(other, "a.get") && crosses(own, "a.get"));
    json_decref(other);
    json_decref(own);
}

TEST(either_spelling_stops_a_function_and_only_an_explicit_exception_frees_it)
{
    const struct advertisement wipe = { .identity.name = SPAN("wipe"), .namespace = SPAN("app") };
    json_t *bare = stop(NULL, "wipe", 2);
    json_t *set = lift(stop(NULL, "*.*", 3), "*.wipe");
    ck_assert(!crosses_as(bare, wipe) && !crosses_as(set, wipe));
    set = lift(set, "app.wipe");
    ck_assert(crosses_as(set, wipe));
    json_decref(bare);
    json_decref(set);
}

TEST(an_origin_is_lifted_only_by_its_name)
{
    const struct advertisement far = { .identity.name = SPAN("b.get"), .origin = SPAN("ap") };
    json_t *set = lift(decide(NULL, (struct policy_scope){ .origin = "ap" }, 2), "**");
    ck_assert(!crosses_as(set, far) && crosses(set, "b.get"));
    set = decide(set, (struct policy_scope){ .origin = "ap" }, 0);
    ck_assert(crosses_as(set, far));
    json_decref(set);
}

TEST(only_the_oldest_lifted_unshares_are_dropped)
{
    json_t *set = stop(NULL, "b.get", 2);
    json_t *unshares = json_object_get(set, "eu");
    json_t *model = json_deep_copy(json_object_iter_value(json_object_iter(unshares)));
    (void)json_object_set_new(model, "lifted", json_object());
    for (uint64_t i = 0; i <= UNSHARES_LIFTED_MAX; i++) {
        const struct policy_scope scope = { .pattern = "x" };
        (void)json_object_set(unshares, policy_edit_name_unshare(&scope, i << 16).text, model);
    }
    set = merge(set, NULL);
    unshares = json_object_get(set, "eu");
    ck_assert_uint_eq(json_object_size(unshares), UNSHARES_LIFTED_MAX + 1);
    ck_assert_ptr_null(json_object_get(unshares, "unshared-x.000000000000"));
    ck_assert(!crosses(set, "b.get"));
    json_decref(model);
    json_decref(set);
}

TEST(an_old_unshare_that_was_just_lifted_stays_known)
{
    json_t *old = stop(NULL, "b.get", 1);
    json_t *set = json_deep_copy(old);
    json_t *unshares = json_object_get(set, "eu");
    json_t *first = json_object_iter_value(json_object_iter(unshares));
    json_t *model = json_deep_copy(first);
    (void)json_object_update_new(
        model, json_pack("{s:s,s:{s:s}}", "at", "2001", "lifted", "at", "2002"));
    (void)json_object_set_new(first, "lifted", json_pack("{s:s}", "at", "2003"));
    for (uint64_t i = 0; i < UNSHARES_LIFTED_MAX; i++) {
        const struct policy_scope scope = { .pattern = "x" };
        (void)json_object_set(unshares, policy_edit_name_unshare(&scope, i << 16).text, model);
    }
    set = merge(merge(set, NULL), old);
    ck_assert(crosses(set, "b.get"));
    json_decref(model);
    json_decref(old);
    json_decref(set);
}

TEST(entries_that_are_not_valid_are_ignored)
{
    static const char *const entries[] = {
        "7",
        "{\"section\":\"functions\",\"direction\":\"export\"}",
        "{\"section\":\"other\",\"direction\":\"export\",\"pattern\":\"a\"}",
        "{\"section\":\"functions\",\"direction\":\"export\",\"pattern\":\"{\"}",
        "{\"section\":\"functions\",\"direction\":\"export\",\"origin\":\"a b\"}",
        ("{\"section\":\"functions\",\"direction\":\"export\",\"pattern\":\"a\","
         "\"except\":{\"{\":1}}"),
    };
    for (size_t i = 0; i < COUNT_OF(entries); i++) {
        json_t *other =
            json_pack("{s:{s:o}}", "eu", COPY_ID, json_loads(entries[i], JSON_DECODE_ANY, NULL));
        json_t *set = merge(NULL, other);
        ck_assert_msg(!unshares_are_valid(other) && json_object_size(set) == 0, "%s", entries[i]);
        json_decref(other);
        json_decref(set);
    }
}
