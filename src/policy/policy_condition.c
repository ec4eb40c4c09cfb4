/* SPDX-License-Identifier: Apache-2.0 */
/* policy_condition.c - expands the table of conditions into an array. */
#include "policy/policy_condition.h"

/* Does not compile if the member has another type. */
#define OFFSET(member_, type_)                                                                     \
    _Generic(((struct policy_rule_source *)0)->member_, type_                                      \
             : offsetof(struct policy_rule_source, member_))

#define OPERAND_HAS_ALL(member_)  .offset = OFFSET(member_, struct text_list)
#define OPERAND_HAS_ANY(member_)  .offset = OFFSET(member_, struct text_list)
#define OPERAND_HAS_NONE(member_) .offset = OFFSET(member_, struct text_list)
#define OPERAND_IN_RANGE(member_) .offset = OFFSET(member_, struct span)
#define OPERAND_MAX_HOPS(member_)                                                                  \
    .offset = OFFSET(member_, uint32_t), .flag_offset = OFFSET(has_##member_, bool)

#define ROW(constant_, group_, key_, attribute_, comparison_, member_)                             \
    { .id = POLICY_CONDITION_##constant_,                                                          \
        .comparison = POLICY_##comparison_,                                                        \
        .attribute = &policy_attributes[POLICY_ATTRIBUTE_##attribute_],                            \
        .group = (group_),                                                                         \
        .key = (key_),                                                                             \
        OPERAND_##comparison_(member_) },
#define KEY_ROW(constant_, key_, ...)            ROW(constant_, NULL, #key_, __VA_ARGS__)
#define SUBKEY_ROW(constant_, group_, key_, ...) ROW(constant_, #group_, #key_, __VA_ARGS__)

/* clang-format off */
const struct policy_condition_row policy_condition_rows[] = {
    POLICY_CONDITION_TABLE(KEY_ROW, POLICY_CONDITION_FLATTEN, SUBKEY_ROW)
};
/* clang-format on */

#define KEY_NAME(constant_, key_, ...) [POLICY_CONDITION_##constant_] = #key_,
#define SUBKEY_NAME(constant_, group_, key_, ...)                                                  \
    [POLICY_CONDITION_##constant_] = #group_ "." #key_,

const char *
policy_condition_name(enum policy_condition condition)
{
    /* clang-format off */
    static const char *const names[POLICY_CONDITION_COUNT] = {
        [POLICY_CONDITION_NONE] = "none",
        [POLICY_CONDITION_FUNCTION] = "function",
        [POLICY_CONDITION_FUNCTION_ID] = "function_id",
        POLICY_CONDITION_TABLE(KEY_NAME, POLICY_CONDITION_FLATTEN, SUBKEY_NAME)
        [POLICY_CONDITION_TRANSIT] = "transit",
        [POLICY_CONDITION_VALID_FROM] = "valid.from",
        [POLICY_CONDITION_VALID_UNTIL] = "valid.until",
    };
    /* clang-format on */
    return (size_t)condition < COUNT_OF(names) ? names[condition] : "unknown";
}

void
policy_condition_set(const struct policy_condition_row *row, struct policy_rule_source *rule,
    const union policy_operand *operand)
{
    void *member = (uint8_t *)rule + row->offset;
    switch (row->comparison) {
    case POLICY_HAS_ALL:
    case POLICY_HAS_ANY:
    case POLICY_HAS_NONE:
        *(struct text_list *)member = operand->texts;
        break;
    case POLICY_IN_RANGE:
        *(struct span *)member = operand->constraint;
        break;
    case POLICY_MAX_HOPS:
        *(uint32_t *)member = operand->max_hops;
        *(bool *)((uint8_t *)rule + row->flag_offset) = true;
        break;
    }
}

bool
policy_rule_tests_classes(const struct policy_rule_source *rule)
{
    for (size_t i = 0; i < POLICY_CONDITION_ROW_COUNT; i++) {
        const struct policy_condition_row *row = &policy_condition_rows[i];
        union policy_operand operand;
        if (policy_attribute_is_class(row->attribute) &&
            policy_condition_get(row, rule, &operand)) {
            return true;
        }
    }
    return false;
}
