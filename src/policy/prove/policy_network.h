/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_network.h - the policies of several federations together: what can reach whom, through which transit, and what
 * would come back (docs/reference/policy.md, "Several federations").
 *
 * A border is crossed when the export of one side and the import of the other accept. A chain is several borders in a row; each
 * export but the first needs a rule with transit. Names are followed through the renames. As with asserts
 * (policy_prove.h), what passes is shown by a function, topic or service that does, which the policies have judged; that nothing passes is proved.
 */
#ifndef POLICY_PROVE_POLICY_NETWORK_H
#define POLICY_PROVE_POLICY_NETWORK_H

#include "policy/prove/policy_prove.h"

/* Borders in a chain: no function crosses more. */
#define POLICY_NETWORK_HOPS_MAX  ADVERTISEMENT_HOPS_DEFAULT
#define POLICY_NETWORK_STEPS_MAX (2u * POLICY_NETWORK_HOPS_MAX)

/* Patterns of rules that are looked at in a chain, one behind the other, and those that could match by their ends and
 * are tried. */
#define POLICY_NETWORK_LOOKS_MAX UINT64_C(1000000000)
#define POLICY_NETWORK_TRIES_MAX 500000u

/* One policy: whose it is, and where the links lead that it is for. */
struct policy_member {
    struct span federation;
    struct text_list far;
    const struct policy *policy;
};

struct policy_network {
    const struct policy_member *members;
    uint32_t member_count;
    struct wall since; /* times before do not count */
};

/* From the first federation to the last. Members judge in turn: an export, the import behind it, the next export, ... */
struct policy_chain {
    enum policy_subject subject;
    struct span federations[POLICY_NETWORK_HOPS_MAX + 1];
    uint32_t federation_count;
    uint32_t members[POLICY_NETWORK_STEPS_MAX];
    uint32_t step_count; /* an odd count ends with an export, to whomever */
};

enum policy_passing {
    POLICY_PASSES = 0,
    POLICY_PASSES_NOTHING,
    POLICY_PASSES_UNDECIDED,
};

struct policy_passage {
    enum policy_passing passing;
    enum prove_doubt doubt; /* POLICY_PASSES_UNDECIDED */
    /* POLICY_PASSES: an example that does, and at each step who accepts it and what it is called behind. */
    struct advertisement in;
    struct wall at;
    uint32_t rules[POLICY_NETWORK_STEPS_MAX];
    struct span rule_ids[POLICY_NETWORK_STEPS_MAX]; /* live as long as the policies */
    struct span names[POLICY_NETWORK_STEPS_MAX];
};

/* What is in *passage lives as long as `arena`. Other memory is taken from its account and given back. */
void policy_network_prove(const struct policy_network *network, const struct policy_chain *chain,
    struct arena *arena, struct policy_passage *passage);

/* The same, but an example counts only if `is_wanted` holds for the rules that accept it, one for each step. */
void policy_network_find(const struct policy_network *network, const struct policy_chain *chain,
    bool (*is_wanted)(const struct policy_network *network, const struct policy_chain *chain,
        const uint32_t *rules),
    struct arena *arena, struct policy_passage *passage);

/* A name that passes one chain, and that another chain rejects or delivers under another name. Its texts borrow. */
struct policy_difference {
    struct span name; /* at the origin */
    struct wall at;
    struct span arrives_as;
    struct span other_name; /* at the end of the other chain; empty: that chain rejects it */
    uint32_t step;          /* of the other chain, which rejects it */
    struct span rule_id;
};

#define POLICY_DIFFERENCES_MAX 16u

struct policy_chain_pair {
    const struct policy_chain *chain;
    const struct policy_chain *other; /* of the same subject and origin */
    /* Gets one example for each series of rules and patterns in `chain`, and at most POLICY_DIFFERENCES_MAX. */
    void (*visit)(void *host, const struct policy_difference *difference);
    void *host;
};

/* Returns PROVE_SURE, or why differences may have been missed. Memory is taken from `mem` and given back. */
enum prove_doubt policy_network_compare(
    const struct policy_network *network, const struct policy_chain_pair *pair, struct mem *mem);

/* The section that evaluates a step of a chain; NULL: the member has none. */
const struct policy *policy_chain_section(
    const struct policy_network *network, const struct policy_chain *chain, uint32_t step);

static inline enum policy_direction
policy_chain_direction(uint32_t step)
{
    return step % 2 == 0 ? POLICY_EXPORT : POLICY_IMPORT;
}

/* The path that a step sees: all federations up to the one that exports. It borrows from the chain. */
static inline struct text_list
policy_chain_path(const struct policy_chain *chain, uint32_t step)
{
    return (struct text_list){ .items = chain->federations, .count = step / 2 + 1 };
}

/* Whether the member is a policy of `from` for a link to `to`. */
bool policy_member_leads(const struct policy_member *member, struct span from, struct span to);

/* Chains that one tour looks at: where everybody passes on everything, ten federations have a hundred thousand. */
#define POLICY_CHAINS_MAX 10000u

struct policy_tour {
    const struct policy_network *network;
    enum policy_subject subject;
    struct arena *arena;
    uint32_t chain_count;  /* looked at so far, be it from several federations */
    uint32_t first_member; /* POLICY_ANY_MEMBER: all of the federation */
    /*
     * Called for each chain of different federations of which all but the last border can be crossed, the shorter ones first; with
     * `is_loop` for what would come back to a federation that it has passed: loop control stops it, but no policy does.
     */
    void (*visit)(void *host, const struct policy_chain *chain,
        const struct policy_passage *passage, bool is_loop);
    void *host;
};

#define POLICY_ANY_MEMBER UINT32_MAX

/* All chains that begin at a federation. false: there are more, but POLICY_CHAINS_MAX were looked at. */
MUST_CHECK bool policy_network_tour(struct policy_tour *tour, struct span federation);

/* No member before it is of the same federation. */
bool policy_network_is_first(const struct policy_network *network, uint32_t member);

const char *policy_passing_name(enum policy_passing passing);

#endif
