/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_edit.h - changes the texts of a policy, so that it accepts or rejects some names. Nothing is written to the disk.
 *
 * Each step is loaded again, and counts only if the prover confirms that it changes nothing outside the scope.
 */
#ifndef CONFIG_POLICY_POLICY_EDIT_H
#define CONFIG_POLICY_POLICY_EDIT_H

#include "base/reason.h"
#include "config/policy/policy_draft.h"
#include "config/policy/policy_scope.h"

/* The value of `cache` and `keep` that removes the key. */
#define POLICY_EDIT_OFF "off"

/* How shared names are treated. NULL and false leave an existing rule as it is. */
struct policy_edit_terms {
    const char *prefix; /* before the names */
    const char *cache;  /* cache.for */
    const char *keep;   /* keep.for */
    bool replies;
    bool keeps_reach; /* accept nothing more, even if nothing of the scope crosses */
    bool
        is_stopped; /* a stored unshare holds back the whole scope, so none of its names is in use */
    bool adds_no_rule; /* only undo the unshares in the file, and give back what its rules accept */
};

struct policy_edit {
    /* The result so far, whose documents have the texts. The caller loads the first one from `mem`, and frees the last. */
    struct policy_yaml *loaded;
    struct mem *mem;
    struct span federation; /* our own, which a policy need not name; or empty */
    /* Why the last call has failed. After a successful share: why a part does not cross. */
    struct reason remark;
    /* After a successful share: the rules whose conditions its new rule gets around, or nothing. */
    struct reason bypassed;
    /* The same for an unshare that it has lifted in spite of a `reason`. */
    struct reason lifted;
    struct reason copied;          /* the same for the rules that it has copied */
    struct reason newly_cached;    /* the same for the exceptions from a cache that it has ended */
    struct policy_scope requested; /* the subject of the remark of a successful share */
    /* A share has put a rule into an included file that is no copy of a rule of that file. */
    bool has_widened_include;
};

/* A policy's treatment of a scope. All is false for a pattern that is not valid. */
struct policy_edit_state {
    bool crosses;     /* a rule accepts a part of it, now or later */
    bool is_unshared; /* policy_edit_unshare() has written a rule for exactly this scope */
    bool has_rules;   /* an accepting rule matches a part of it, but may be expired or hidden */
};
struct policy_edit_state policy_edit_find_state(
    struct policy_edit *edit, struct policy_scope scope);

/*
 * Remove the copies of the scope's stored unshares, unless it keeps its reach. Then do the first of these that applies, and give the terms to what is then accepted:
 *
 * - With cache, keep or replies for a scope that has a rule or is unshared, accept nothing more.
 * - Undo the last policy_edit_unshare() of this scope.
 * - Inside a wider unshared pattern, accept what was accepted before that unshare.
 * - Accept what no rule decides.
 *
 * After false, `loaded` may hold a part of the change.
 */
MUST_CHECK bool policy_edit_share(
    struct policy_edit *edit, struct policy_scope scope, struct policy_edit_terms terms);

/* Set the remark to why a part of the scope does not cross. Returns whether another part does. */
bool policy_edit_explain(struct policy_edit *edit, struct policy_scope scope);

/* An id for a stored unshare of the scope, which is unique if `number` is random. */
struct reason policy_edit_name_unshare(const struct policy_scope *scope, uint64_t number);

/*
 * Put a rejecting rule above the rules that accept a part of the scope. These stay as they are. With `stored_id`, the rule is the copy
 * of that unshare. Without it, the rule holds by itself, and takes the place of any such copy.
 */
MUST_CHECK bool policy_edit_unshare(
    struct policy_edit *edit, struct policy_scope scope, const char *stored_id);

#endif
