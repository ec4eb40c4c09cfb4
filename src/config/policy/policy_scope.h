/* SPDX-License-Identifier: Apache-2.0 */
/* policy_scope.h - the names that an edit is about: which rules decide them, and the proof that an edit changes no others. */
#ifndef CONFIG_POLICY_POLICY_SCOPE_H
#define CONFIG_POLICY_POLICY_SCOPE_H

#include "config/policy/policy_yaml.h"

struct policy_overlay;

/* Either `pattern` or `origin` is set. */
struct policy_scope {
    enum policy_subject subject;
    enum policy_direction direction;
    const char *pattern; /* one that pattern_compile() takes, without captures */
    const char *origin;  /* all names of this federation */
    bool is_local;       /* of an export: only what our own cluster serves */
    bool skips_unshared; /* decide as if the rules of `unshare` were absent */
    const struct policy_overlay
        *stored;       /* deciders leave out the copies of these unshares; or NULL */
    struct wall since; /* earlier times do not count */
    struct policy_cluster
        cluster; /* for deciders and policy_scope_prove_closed(); zeroed: of MPREG 0.1 */
};

/* The rules of the scope's section and direction, the included ones first. */
struct policy_scope_rules {
    const struct policy_rule_source *items;
    uint32_t count;
};
struct policy_scope_rules policy_scope_rules(
    const struct policy_scope *scope, const struct policy_yaml *loaded);

/* Whether the rule is the copy of one of the scope's stored unshares. */
bool policy_scope_is_copy(
    const struct policy_scope *scope, const struct policy_yaml *loaded, uint32_t rule);

/* One of these rules as it is written, with aliases and definitions expanded. */
const struct yaml_node *policy_scope_rule_node(
    const struct policy_scope *scope, const struct policy_yaml *loaded, uint32_t rule);

/*
 * For each rule, and then for the default: whether it decides anything in the scope. The flags live in `arena`.
 * NULL: the prover cannot tell, or there is no memory.
 */
MUST_CHECK bool *policy_scope_find_deciders(
    const struct policy_scope *scope, const struct policy_yaml *loaded, struct arena *arena);

/* Whether the patterns of `whole` match every name that `part` matches. No patterns stand for all names. */
bool policy_scope_includes(struct text_list whole, struct span part, struct mem *mem);

/*
 * For each rule: whether it excepts a part of the scope from the `cache` of a wider rule below it. `decides` is from
 * policy_scope_find_deciders(). The flags live in `arena`. NULL: no memory.
 */
MUST_CHECK bool *policy_scope_find_uncached(const struct policy_scope *scope,
    const struct policy_yaml *loaded, const bool *decides, struct arena *arena);

/* Whether a rule alone may match something in the scope, at any time. */
bool policy_scope_meets(const struct policy_scope *scope, const struct policy_yaml *loaded,
    uint32_t rule, struct mem *mem);

/* Whether a rule below `rule` may accept a part of the scope in transit. */
bool policy_scope_has_transit_below(const struct policy_scope *scope,
    const struct policy_yaml *loaded, uint32_t rule, struct mem *mem);

/* Prove that the policy accepts nothing in the scope. `loaded` may be compacted. */
struct policy_proof policy_scope_prove_closed(
    const struct policy_scope *scope, const struct policy_yaml *loaded, struct arena *arena);

/* Prove that nothing is accepted whose name matches the scope's pattern after its rename. */
struct policy_proof policy_scope_prove_no_result(
    const struct policy_scope *scope, const struct policy_yaml *loaded, struct arena *arena);

/* Whether it is proved that both policies have the same settings, and decide all that is outside the scope by equal rules. */
MUST_CHECK bool policy_scope_confines(const struct policy_scope *scope,
    const struct policy_yaml *before, const struct policy_yaml *after, struct arena *arena);

#endif
