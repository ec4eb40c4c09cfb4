/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_calls.h - the recorded calls of a bridge, and what a policy makes of their functions. */
#ifndef CTL_POLICY_CTL_POLICY_CALLS_H
#define CTL_POLICY_CTL_POLICY_CALLS_H

#include "admin/common/facts_json.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/show/ctl_records.h"

struct ctl_policy_calls {
    struct mem mem;
    struct arena arena;
    struct wall at;           /* the time that functions are judged at */
    struct wall next_change;  /* judging lowers it to policy_next_change() */
    json_t *usage;            /* /v1/usage?details=1 of all siblings */
    const json_t *rows;       /* its "functions" */
    json_t *incomplete;       /* sentences */
    struct facts_lists lists; /* of the function that was judged last */
};

/* `link` NULL: all. false: reported. Destroy it in both cases. */
MUST_CHECK bool ctl_policy_calls_fetch(
    struct ctl_policy_calls *calls, const struct ctl *ctl, const char *since, const char *link);
void ctl_policy_calls_destroy(struct ctl_policy_calls *calls);

/* Remove the repetitions from an array of sentences: usage has a row for each sibling, route and version. */
void ctl_policy_calls_drop_repeats(json_t *lines);

enum policy_direction ctl_policy_calls_direction(const json_t *row);

/* The name that the row's callers used: what policy made of the function's name. */
const char *ctl_policy_calls_called_name(const json_t *row);

/* The "facts" of a row. If it has none, `incomplete` says so. */
const json_t *ctl_policy_calls_facts(struct ctl_policy_calls *calls, const json_t *row);

/*
 * Judge one of the facts. *verdict lives until the next call. true: it is accepted under the name that was called.
 */
bool ctl_policy_calls_judge(struct ctl_policy_calls *calls, const struct policy *policy,
    const json_t *row, const json_t *facts, struct policy_verdict *verdict);

#endif
