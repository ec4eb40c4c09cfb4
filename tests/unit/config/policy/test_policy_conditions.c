/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_policy_conditions.c - each row of the table of conditions works from the file to the proof.
 *
 * The policies are generated from the rows, so a new row is tested without a change here.
 */
#include "policy/policy_condition.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/policy/policy_yaml.h"
#include "policy/policy_explain.h"
#include "policy/policy_include.h"
#include "tests/support/at.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define TEXT_SIZE 256
#define FILE_SIZE 2048

static struct mem mem;
static struct arena arena;
static struct yaml_errors errors;
static struct policy_yaml *loaded;

static void
set_up(void)
{
    mem_init(&mem, (size_t)16 * 1024 * 1024);
    arena_init(&arena, &mem);
    yaml_errors_init(&errors);
    loaded = NULL;
}

static void
tear_down(void)
{
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

static void
load(const char *text)
{
    loaded = policy_yaml_load_text(
        "p.yaml", span_from_text(text), &yaml_process_environment, &mem, &errors);
    if (loaded == NULL) {
        yaml_errors_print(&errors, stderr);
    }
    ck_assert_msg(loaded != NULL, "does not load:\n%s", text);
}

/* Two valid values of an attribute. */
struct values {
    const char *good;
    const char *bad;
};

static struct values
values_of(const struct policy_attribute_row *attribute)
{
    switch (attribute->syntax) {
    case POLICY_SYNTAX_LABEL:
        break;
    case POLICY_SYNTAX_VERSION:
        return (struct values){ "2.0.0", "3.0.0" };
    case POLICY_SYNTAX_SCOPE:
        return (struct values){ "region", "global" };
    case POLICY_SYNTAX_DIGEST:
        return (struct values){ "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
            "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb" };
    }
    return (struct values){ "good", "bad" };
}

/* An operand with which the good value satisfies the condition. */
static const char *
operand_of(const struct policy_condition_row *row)
{
    switch (row->comparison) {
    case POLICY_HAS_ALL:
    case POLICY_HAS_ANY:
    case POLICY_IN_RANGE:
        break;
    case POLICY_HAS_NONE:
        return values_of(row->attribute).bad;
    case POLICY_MAX_HOPS:
        return "1";
    }
    return values_of(row->attribute).good;
}

enum { RULE_FIRST, RULE_COPY, RULE_REST };
enum { TEST_GOOD, TEST_BAD };
enum { ASSERT_MATCHING, ASSERT_ALL, ASSERT_NOTHING };

/* Load a policy that imports exactly what satisfies the condition. */
static void
load_row(const struct policy_condition_row *row)
{
    const struct values values = values_of(row->attribute);
    char match[TEXT_SIZE];
    char bad[TEXT_SIZE];
    char text[FILE_SIZE];
    if (row->group == NULL) {
        (void)snprintf(match, sizeof(match), "{%s: %s}", row->key, operand_of(row));
    } else {
        (void)snprintf(
            match, sizeof(match), "{%s: {%s: %s}}", row->group, row->key, operand_of(row));
    }
    if (row->comparison == POLICY_MAX_HOPS) {
        (void)snprintf(bad, sizeof(bad), "[%s, %s]", values.good, values.bad);
    } else {
        (void)snprintf(bad, sizeof(bad), "%s", values.bad);
    }
    (void)snprintf(text, sizeof(text),
        "policy: p\n"
        "links: [good, bad]\n"
        "import:\n"
        "  rules:\n"
        "    - {id: first, match: %s, action: accept}\n"
        "    - {id: copy, match: %s, action: accept}\n"
        "    - {id: rest, action: reject}\n"
        "tests:\n"
        "  - {name: good, import: {function: f, %s: %s}, expect: {rule: first}}\n"
        "  - {name: bad, import: {function: f, %s: %s}, expect: {rule: rest}}\n"
        "assert:\n"
        "  - always: {import: %s}\n"
        "  - always: {import: {}}\n"
        "  - never: {import: {}}\n",
        match, match, row->attribute->key, values.good, row->attribute->key, bad, match);
    load(text);
}

static uint32_t
deciding_rule(const struct advertisement *in)
{
    struct policy_verdict verdict;
    ck_assert_int_eq(
        policy_evaluate(loaded->policy, POLICY_IMPORT, in, AT, &arena, &verdict), POLICY_EVALUATED);
    return verdict.rule;
}

TEST_LOOP(comparison_fits_the_attribute, 0, POLICY_CONDITION_ROW_COUNT)
{
    const struct policy_condition_row *row = &policy_condition_rows[_i];
    const struct policy_attribute_row *attribute = row->attribute;
    ck_assert((row->comparison == POLICY_IN_RANGE) == (attribute->id == POLICY_ATTRIBUTE_VERSION));
    ck_assert(row->comparison != POLICY_MAX_HOPS || attribute->id == POLICY_ATTRIBUTE_PATH);
    ck_assert(row->comparison != POLICY_HAS_ALL || attribute->is_list);
}

TEST_LOOP(loader_sets_this_condition_and_no_other, 0, POLICY_CONDITION_ROW_COUNT)
{
    load_row(&policy_condition_rows[_i]);
    for (int i = 0; i < POLICY_CONDITION_ROW_COUNT; i++) {
        const struct policy_condition_row *row = &policy_condition_rows[i];
        union policy_operand operand;
        bool is_set =
            policy_condition_get(row, &loaded->source.rules[POLICY_IMPORT][RULE_FIRST], &operand);
        ck_assert_msg(is_set == (i == _i), "%s", policy_condition_name(row->id));
    }
}

TEST_LOOP(condition_decides_the_verdict, 0, POLICY_CONDITION_ROW_COUNT)
{
    load_row(&policy_condition_rows[_i]);
    ck_assert_uint_eq(deciding_rule(&loaded->tests[TEST_GOOD].in), RULE_FIRST);
    ck_assert_uint_eq(deciding_rule(&loaded->tests[TEST_BAD].in), RULE_REST);
}

TEST_LOOP(explainer_names_the_condition, 0, POLICY_CONDITION_ROW_COUNT)
{
    const struct policy_condition_row *row = &policy_condition_rows[_i];
    struct policy_explanation good;
    struct policy_explanation bad;
    load_row(row);
    ck_assert(policy_explain(
        &loaded->source, POLICY_IMPORT, &loaded->tests[TEST_GOOD].in, AT, &arena, &good));
    ck_assert(policy_explain(
        &loaded->source, POLICY_IMPORT, &loaded->tests[TEST_BAD].in, AT, &arena, &bad));
    ck_assert_uint_eq(good.rule, RULE_FIRST);
    ck_assert_str_eq(
        policy_condition_name(bad.steps[RULE_FIRST].failed_on), policy_condition_name(row->id));
}

TEST_LOOP(rule_shadows_its_copy_but_not_a_rule_without_the_condition, 0, POLICY_CONDITION_ROW_COUNT)
{
    struct policy_rule_view views[RULE_REST + 1];
    load_row(&policy_condition_rows[_i]);
    for (size_t i = 0; i < COUNT_OF(views); i++) {
        ck_assert(policy_rule_view_init(
            &loaded->source.rules[POLICY_IMPORT][i], POLICY_IMPORT, &arena, &views[i]));
    }
    ck_assert(policy_rule_includes(&views[RULE_FIRST], &views[RULE_COPY], &arena));
    ck_assert(!policy_rule_includes(&views[RULE_FIRST], &views[RULE_REST], &arena));
    ck_assert(!policy_rule_is_catch_all(&views[RULE_FIRST]));
    ck_assert_ptr_null(policy_rule_contradiction(&views[RULE_FIRST]));
    ck_assert_uint_eq(errors.count, 0);
    policy_yaml_lint(loaded, &mem, &errors);
    ck_assert_uint_eq(errors.count, 1);
    ck_assert_ptr_nonnull(strstr(errors.list[0].message, "rule 'first' before it"));
}

TEST_LOOP(condition_on_the_route_limits_route_freedom, 0, POLICY_CONDITION_ROW_COUNT)
{
    const struct policy_condition_row *row = &policy_condition_rows[_i];
    enum policy_attribute attribute = row->attribute->id;
    enum route_freedom want = attribute == POLICY_ATTRIBUTE_PATH     ? ROUTE_AS_ANNOUNCED
                              : attribute == POLICY_ATTRIBUTE_ORIGIN ? ROUTE_ANY_PATH
                                                                     : ROUTE_ANY_ORIGIN;
    load_row(row);
    ck_assert_int_eq(policy_settings(loaded->policy)->route_freedom, want);
}

TEST_LOOP(prover_can_satisfy_and_violate_the_condition, 0, POLICY_CONDITION_ROW_COUNT)
{
    load_row(&policy_condition_rows[_i]);
    const struct policy_proof *proofs =
        policy_assert_prove(loaded, (struct policy_cluster){}, AT, &arena);
    ck_assert_ptr_nonnull(proofs);
    ck_assert_int_eq(proofs[ASSERT_MATCHING].result, PROVE_HOLDS);
    ck_assert_int_eq(proofs[ASSERT_ALL].result, PROVE_BROKEN);
    ck_assert_uint_eq(deciding_rule(&proofs[ASSERT_ALL].in), RULE_REST);
    ck_assert_int_eq(proofs[ASSERT_NOTHING].result, PROVE_BROKEN);
    ck_assert_uint_eq(deciding_rule(&proofs[ASSERT_NOTHING].in), RULE_FIRST);
}

/* Any other attribute that `set` changes needs a case in prove_require(). */
TEST_LOOP(rules_rewrite_only_attributes_that_the_prover_follows, 0, POLICY_ATTRIBUTE_COUNT)
{
    const struct policy_attribute_row *attribute = &policy_attributes[_i];
    char text[FILE_SIZE];
    (void)snprintf(text, sizeof(text),
        "policy: p\n"
        "links: [eu]\n"
        "import:\n"
        "  rules:\n"
        "    - id: all\n"
        "      set: {function: g, function_id: h, tags: {add: t}, resources: {add: r},\n"
        "        scope: local, cost: 7, preference: 7, weight: 7, ttl: 7s}\n"
        "      action: accept\n"
        "tests:\n"
        "  - {name: t, import: {function: f, %s: %s}, expect: {rule: all}}\n",
        attribute->key, values_of(attribute).good);
    load(text);
    struct policy_verdict verdict;
    const struct advertisement *in = &loaded->tests[0].in;
    ck_assert_int_eq(
        policy_evaluate(loaded->policy, POLICY_IMPORT, in, AT, &arena, &verdict), POLICY_EVALUATED);
    struct text_list before = policy_attribute_get(attribute, in);
    struct text_list after = policy_attribute_get(attribute, &verdict.out);
    bool is_followed = attribute->id == POLICY_ATTRIBUTE_TAGS ||
                       attribute->id == POLICY_ATTRIBUTE_RESOURCES ||
                       attribute->id == POLICY_ATTRIBUTE_SCOPE;
    ck_assert_msg(text_list_equal(&before, &after) != is_followed, "%s", attribute->key);
}

TEST(version_condition_that_always_holds_shadows_a_rule_without_one)
{
    struct policy_rule_source rules[] = { { .version = SPAN(">=0.0.0") }, { .line = 0 } };
    struct policy_rule_view views[COUNT_OF(rules)];
    for (size_t i = 0; i < COUNT_OF(views); i++) {
        ck_assert(policy_rule_view_init(&rules[i], POLICY_IMPORT, &arena, &views[i]));
    }
    ck_assert(policy_rule_includes(&views[0], &views[1], &arena));
}
