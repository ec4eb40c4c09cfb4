/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_edit.h - changes the texts of a policy, so that it accepts or rejects some names. Nothing is written to the disk.
 *
 * Each step is loaded again, and counts only if the prover confirms that it changes nothing outside the scope.
 */
#ifndef CONFIG_POLICY_POLICY_EDIT_H
#define CONFIG_POLICY_POLICY_EDIT_H

#include "base/reason.h"
#include "config/policy/policy_scope.h"

/* The value of `cache` and `keep` that removes the key. */
#define POLICY_EDIT_OFF "off"

/* How shared names are treated. NULL and false leave an existing rule as it is. */
struct policy_edit_terms {
    const char *prefix; /* before the names */
    const char *cache;  /* cache.for */
    const char *keep;   /* keep.for */
    bool replies;
};

struct policy_edit {
    /* The result so far, whose documents have the texts. The caller loads the first one from `mem`, and frees the last. */
    struct policy_yaml *loaded;
    struct mem *mem;
    /* Why the last call has failed. After a successful share: the rules that still reject a part, or nothing. */
    struct reason remark;
};

/*
 * Accept what no rule decides, and give the terms to all of the scope that is accepted. Of the rejecting rules, only the one that
 * policy_edit_unshare() has written for this scope is removed. After false, `loaded` may hold a part of the change.
 */
MUST_CHECK bool policy_edit_share(
    struct policy_edit *edit, struct policy_scope scope, struct policy_edit_terms terms);

/* Remove the accepting rules and patterns inside the scope, and put a rejecting rule above the wider ones. false: as above. */
MUST_CHECK bool policy_edit_unshare(struct policy_edit *edit, struct policy_scope scope);

/* math.* with the prefix eu. becomes the pattern math.{part1} and the template eu.math.{part1}. */
struct policy_renaming {
    struct reason match;
    struct reason template;
};
struct policy_renaming policy_edit_renaming(const char *pattern, const char *prefix);

/* The prefix that a rule gives each name; empty if it keeps the names. false: it renames in another way. */
MUST_CHECK bool policy_edit_find_prefix(
    const struct policy_rule_source *rule, struct reason *prefix);

#endif
