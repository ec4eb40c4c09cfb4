/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_condition.h - the table of the conditions under `match`.
 *
 * A condition compares one attribute of an advertisement (policy_attribute.h) with an operand that the rule gives. The
 * loader, compiler, evaluator, shadow check and prover know only these comparisons, and take the conditions from the table.
 *
 * Three things that a rule also tests are not rows: the patterns of name and id, whose captures feed the templates;
 * `transit`, which depends on direction and action; and `valid`, which tests the time.
 */
#ifndef POLICY_POLICY_CONDITION_H
#define POLICY_POLICY_CONDITION_H

#include "policy/policy.h"
#include "policy/policy_attribute.h"

/*
 * KEY(constant, key, attribute, comparison, member)              match: {key: ...}
 * SUBKEY(constant, group, key, attribute, comparison, member)    match: {group: {key: ...}}
 *
 *   constant     of enum policy_condition, without POLICY_CONDITION_
 *   attribute    of enum policy_attribute, without POLICY_ATTRIBUTE_
 *   comparison   of enum policy_comparison, without POLICY_
 *   member       of struct policy_rule_source; it holds the operand
 *
 * This is a macro because the loader's constant tables of keys are generated from it. Messages, `policy fmt` and
 * `policy explain` show the order of the rows.
 */
/* clang-format off */
#define POLICY_CONDITION_TABLE(KEY, GROUP, SUBKEY)                                                 \
    KEY(VERSION, version, VERSION, IN_RANGE, version)                                              \
    GROUP(tags,                                                                                    \
        SUBKEY(TAGS_ALL, tags, all, TAGS, HAS_ALL, tags.all)                                       \
        SUBKEY(TAGS_ANY, tags, any, TAGS, HAS_ANY, tags.any)                                       \
        SUBKEY(TAGS_NONE, tags, none, TAGS, HAS_NONE, tags.none))                                  \
    GROUP(resources,                                                                               \
        SUBKEY(RESOURCES_ALL, resources, all, RESOURCES, HAS_ALL, resources.all)                   \
        SUBKEY(RESOURCES_ANY, resources, any, RESOURCES, HAS_ANY, resources.any)                   \
        SUBKEY(RESOURCES_NONE, resources, none, RESOURCES, HAS_NONE, resources.none))              \
    KEY(SCOPE, scope, SCOPE, HAS_ANY, scopes)                                                      \
    KEY(ORIGIN, origin, ORIGIN, HAS_ANY, origins)                                                  \
    KEY(SPEC_DIGEST, spec_digest, SPEC_DIGEST, HAS_ANY, spec_digests)                              \
    GROUP(path,                                                                                    \
        SUBKEY(PATH_MAX_HOPS, path, max_hops, PATH, MAX_HOPS, max_hops)                            \
        SUBKEY(PATH_INCLUDES, path, includes, PATH, HAS_ALL, path_includes)                        \
        SUBKEY(PATH_EXCLUDES, path, excludes, PATH, HAS_NONE, path_excludes))
/* clang-format on */

/* Arguments of the table: one that skips a row or group, and a GROUP that gives only its rows. */
#define POLICY_CONDITION_SKIP(...)
#define POLICY_CONDITION_FLATTEN(group_, ...) __VA_ARGS__

#define POLICY_CONDITION_CONSTANT(constant_, ...) POLICY_CONDITION_##constant_,

/* Everything that a rule tests, in the order in which policy_explain() tries it. */
/* clang-format off */
enum policy_condition {
    POLICY_CONDITION_NONE = 0, /* none failed: the rule matches */
    POLICY_CONDITION_FUNCTION,
    POLICY_CONDITION_FUNCTION_ID,
    POLICY_CONDITION_TABLE(
        POLICY_CONDITION_CONSTANT, POLICY_CONDITION_FLATTEN, POLICY_CONDITION_CONSTANT)
    POLICY_CONDITION_TRANSIT, /* it was imported, and this rule accepts only what our cluster serves */
    POLICY_CONDITION_VALID_FROM,
    POLICY_CONDITION_VALID_UNTIL,
};
/* clang-format on */
#define POLICY_CONDITION_COUNT     (POLICY_CONDITION_VALID_UNTIL + 1)
#define POLICY_CONDITION_ROW_COUNT (POLICY_CONDITION_TRANSIT - POLICY_CONDITION_FUNCTION_ID - 1)

/* An attribute that is a single text is compared as a list of one. */
enum policy_comparison {
    POLICY_HAS_ALL = 0, /* the attribute has every text of the operand; only for lists */
    POLICY_HAS_ANY,     /* it has at least one of them */
    POLICY_HAS_NONE,    /* it has none of them */
    POLICY_IN_RANGE,    /* it satisfies the constraint; only for the version */
    POLICY_MAX_HOPS,    /* it has at most so many items; only for the path */
};

union policy_operand {
    struct text_list texts; /* POLICY_HAS_* */
    struct span constraint; /* POLICY_IN_RANGE */
    uint32_t max_hops;      /* POLICY_MAX_HOPS; its member `x` has a flag `has_x` */
};

struct policy_condition_row {
    enum policy_condition id;
    enum policy_comparison comparison;
    const struct policy_attribute_row *attribute;
    const char *group; /* NULL: the key stands directly under `match` */
    const char *key;
    size_t offset; /* of the operand in struct policy_rule_source */
    size_t
        flag_offset; /* POLICY_MAX_HOPS: of the flag that says whether the rule has the operand */
};

/* In the order of the table. */
extern const struct policy_condition_row policy_condition_rows[POLICY_CONDITION_ROW_COUNT];

/* As it is written in a rule: "tags.none". "none" when none failed. */
const char *policy_condition_name(enum policy_condition condition);

/* Whether the operand is a list of texts. */
static inline bool
policy_condition_has_texts(const struct policy_condition_row *row)
{
    return row->comparison <= POLICY_HAS_NONE;
}

/* Read the operand, which borrows from the rule. false: the rule does not have this condition. */
static inline bool
policy_condition_get(const struct policy_condition_row *row, const struct policy_rule_source *rule,
    union policy_operand *operand)
{
    const void *member = (const uint8_t *)rule + row->offset;
    switch (row->comparison) {
    case POLICY_HAS_ALL:
    case POLICY_HAS_ANY:
    case POLICY_HAS_NONE:
        operand->texts = *(const struct text_list *)member;
        return operand->texts.count > 0;
    case POLICY_IN_RANGE:
        operand->constraint = *(const struct span *)member;
        return operand->constraint.size > 0;
    case POLICY_MAX_HOPS:
        operand->max_hops = *(const uint32_t *)member;
        return *(const bool *)((const uint8_t *)rule + row->flag_offset);
    }
    return false;
}

/* Whether the rule can tell the providers of one route apart (provider_class.h). */
bool policy_rule_tests_classes(const struct policy_rule_source *rule);

/* Give the rule this condition. The rule borrows the operand's texts. */
void policy_condition_set(const struct policy_condition_row *row, struct policy_rule_source *rule,
    const union policy_operand *operand);

#endif
