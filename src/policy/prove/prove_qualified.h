/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prove_qualified.h - proofs about the exports of a cluster of MPREG 0.3, whose bare functions have two
 * spellings (policy_spelling.h).
 */
#ifndef POLICY_PROVE_PROVE_QUALIFIED_H
#define POLICY_PROVE_PROVE_QUALIFIED_H

#include "policy/prove/policy_prove.h"

/*
 * policy_prove() for a cluster with this namespace. The question matches names as an accepting rule does.
 * An example with a namespace is such a bare function.
 */
void policy_prove_qualified(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, struct span namespace, struct arena *arena,
    struct policy_proof *proof);

/*
 * Set decides[i] for each export rule i that decides on a bare function that `match` asks about, and
 * decides[rule count] for the default. Rules with is_skipped[i] count as absent. false: the prover cannot tell.
 */
MUST_CHECK bool policy_find_qualified_deciders(const struct policy *policy,
    const struct policy_rule_source *match, const struct policy_border *border,
    struct span namespace, const bool *is_skipped, bool *decides);

/* The patterns of all names that have two spellings. They live in `arena`. No items: no memory. */
struct text_list policy_two_spellings(struct span namespace, struct arena *arena);

#endif
