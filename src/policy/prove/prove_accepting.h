/* SPDX-License-Identifier: Apache-2.0 */
/* prove_accepting.h - all rules that break a "never", where policy_prove() ends at the first. */
#ifndef POLICY_PROVE_PROVE_ACCEPTING_H
#define POLICY_PROVE_PROVE_ACCEPTING_H

#include "policy/prove/policy_prove.h"

/*
 * Set accepts[i] for each rule i that accepts something that `never`, a POLICY_NEVER, asks about. The flags are false at first.
 * false: the prover cannot tell for some rule.
 */
MUST_CHECK bool policy_find_accepting(const struct policy *policy,
    const struct policy_assert *never, const struct policy_border *border, struct arena *arena,
    bool *accepts);

#endif
