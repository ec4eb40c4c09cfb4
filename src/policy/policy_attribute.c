/* SPDX-License-Identifier: Apache-2.0 */
/* policy_attribute.c - expands the table of attributes into an array. */
#include "policy/policy_attribute.h"

/* Does not compile if the member has another type. */
#define OFFSET(member_, type_)                                                                     \
    _Generic(((struct advertisement *)0)->member_, type_ : offsetof(struct advertisement, member_))

#define MEMBER_TEXT(member_) .offset = OFFSET(member_, struct span), .is_list = false
#define MEMBER_LIST(member_) .offset = OFFSET(member_, struct text_list), .is_list = true

#define ROW(constant_, key_, member_, type_, syntax_, count_max_, route_freedom_)                  \
    { .id = POLICY_ATTRIBUTE_##constant_,                                                          \
        .key = #key_,                                                                              \
        MEMBER_##type_(member_),                                                                   \
        .syntax = POLICY_SYNTAX_##syntax_,                                                         \
        .count_max = (count_max_),                                                                 \
        .route_freedom = (route_freedom_) },

const struct policy_attribute_row policy_attributes[] = { POLICY_ATTRIBUTE_TABLE(ROW) };

void
policy_attribute_set(const struct policy_attribute_row *attribute,
    struct advertisement *advertisement, struct text_list texts)
{
    void *member = (uint8_t *)advertisement + attribute->offset;
    if (attribute->is_list) {
        *(struct text_list *)member = texts;
    } else {
        *(struct span *)member = texts.count > 0 ? texts.items[0] : SPAN_NONE;
    }
}
