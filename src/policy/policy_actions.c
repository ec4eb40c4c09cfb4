/* SPDX-License-Identifier: Apache-2.0 */
/* policy_actions.c - expands the table of actions into an array. */
#include "policy/policy_actions.h"

#include <assert.h>

#include "base/minmax.h"
#include "base/token_bucket.h"
#include "policy/policy.h"

static_assert(POLICY_ACTION_COUNT <= 32, "policy_actions.present has a bit for each action");

#define IS_SET(constant_, key_, member_, type_, functions_, topics_, services_, is_set_, text_)    \
    static bool has_##key_(const void *member)                                                     \
    {                                                                                              \
        const type_ *it = member;                                                                  \
        return is_set_;                                                                            \
    }
POLICY_ACTION_TABLE(IS_SET)

#define BIT_YES(subject_) (UINT32_C(1) << (subject_))
#define BIT_NO(subject_)  0

/* Does not compile if the path names another type. */
#define OFFSET_OF(type_, path_)                                                                    \
    _Generic(((struct policy_actions *)0)->path_, type_ : offsetof(struct policy_actions, path_))
#define OFFSET_TEXT(path_)  .text_offset = OFFSET_OF(struct span, path_)
#define OFFSET_TEXTS(path_) .texts_offset = OFFSET_OF(struct text_list, path_)
#define OFFSET_NO_TEXT      .text_offset = 0

#define ROW(constant_, key_, member_, type_, functions_, topics_, services_, is_set_, text_)       \
    { .key = #key_,                                                                                \
        .subjects = BIT_##functions_(POLICY_FUNCTIONS) | BIT_##topics_(POLICY_TOPICS) |            \
                    BIT_##services_(POLICY_SERVICES),                                              \
        .offset = offsetof(struct policy_actions, member_),                                        \
        .source_offset = offsetof(struct policy_rule_source, member_),                             \
        .size = sizeof(type_),                                                                     \
        OFFSET_##text_,                                                                            \
        .is_set = has_##key_ },

const struct policy_action_row policy_action_rows[] = { POLICY_ACTION_TABLE(ROW) };

uint64_t
policy_limits_burst(const struct policy_call_limits *limits)
{
    uint64_t burst = token_bucket_burst(limits->rate, limits->rate_per_ns, limits->burst);
    return limits->burst > 0 ? burst
                             : max_u64(burst, min_u64(limits->rate, POLICY_BURST_DEFAULT_MAX));
}
