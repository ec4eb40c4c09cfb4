/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_explain.h - why a policy judges as it does: the rules tried, and the first condition that failed in
 * each.
 *
 * It goes through the rules as they are written, one by one, and shares nothing with the evaluation of
 * a compiled policy; so it also checks that one. It is as slow as it looks: for people, not for traffic.
 */
#ifndef POLICY_POLICY_EXPLAIN_H
#define POLICY_POLICY_EXPLAIN_H

#include "policy/policy_condition.h"

/* One rule that was tried. */
struct policy_step {
    uint32_t rule;
    enum policy_condition failed_on;
    /* The item that decided, where it is one: of all and includes the first that is missing, of none and excludes
     * the first that is there. Else empty. Borrows from the source. */
    struct span item;
};

struct policy_explanation {
    enum policy_action action;       /* of the rule that matches: what it makes is not tried */
    uint32_t rule;                   /* POLICY_NO_RULE: none matches, the default denies */
    const struct policy_step *steps; /* in order; the last is the one that decides, if any does */
    uint32_t
        step_count; /* 0 also when the name or the id is no name or reserved, which no rule is asked about */
};

/*
 * Go through the rules of a source from which policy_create() made a policy.
 *
 * true: *explanation is filled in, and lives as long as the arena and the source. false: no memory.
 */
MUST_CHECK bool policy_explain(const struct policy_source *source, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at, struct arena *arena,
    struct policy_explanation *explanation);

#endif
