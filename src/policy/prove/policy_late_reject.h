/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_late_reject.h - finds rejecting rules that come too late, because an earlier rule accepts what they name.
 *
 * Each name pattern of a rejecting rule is checked alone. It is late in two cases:
 * - Earlier rules decide everything that it matches, and accept some of it.
 * - No later accepting rule overlaps it, so only the reason changes without it. An earlier rule accepts some of it, and also matches
 *   something outside it. A rule that lies wholly inside the pattern is a deliberate exception.
 *
 * On export, only the local cluster's functions count, unless the rule is about other federations. A rule without any condition
 * is never late: it gives the default a reason. Only proven cases are reported.
 */
#ifndef POLICY_PROVE_POLICY_LATE_REJECT_H
#define POLICY_PROVE_POLICY_LATE_REJECT_H

#include "policy/prove/policy_prove.h"

struct policy_late_reject {
    uint32_t rule;
    struct span pattern; /* the first late one; empty if the rule has no other pattern */
    bool is_overlap;     /* the second case: the pattern decides some names, as the default would */
    uint32_t accepting_rule;
    struct span example; /* a name that both rules match; valid during the visit */
};

struct policy_late_search {
    const struct policy *policy;
    enum policy_subject subject;
    enum policy_direction direction;
    const struct policy_border *border;
    struct wall now;     /* an accepting rule that has ended by then is not reported */
    uint32_t rule_count; /* only this many rules from the top are checked */
    struct mem *mem;
    void (*visit)(void *host, const struct policy_late_reject *late); /* at most once for a rule */
    void *host;
};

/*
 * The work is limited to a constant plus a share for each pattern, so the time is linear in the size of the policy.
 * Returns POLICY_NO_RULE, or the rule at which that limit or the memory ran out.
 */
MUST_CHECK uint32_t policy_find_late_rejects(const struct policy_late_search *search);

#endif
