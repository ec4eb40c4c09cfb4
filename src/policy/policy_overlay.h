/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_overlay.h - the stored unshares of one partner, which stand above the rules of whatever policy its links have.
 *
 * A rule that has the id of a stored unshare, and rejects exactly its names, is only its copy in the file. It is skipped, so that a
 * `share` needs no edit of any file.
 */
#ifndef POLICY_POLICY_OVERLAY_H
#define POLICY_POLICY_OVERLAY_H

#include "policy/pattern.h"
#include "policy/policy.h"

/* Either `pattern` or `origin` is set. An origin counts for the exports of all subjects. */
struct policy_unshare {
    struct span id;
    bool is_lifted;
    enum policy_subject subject;
    enum policy_direction direction;
    struct span pattern;
    struct span origin;
    struct text_list except; /* patterns that were shared again */
};

/* Immutable, and counted like a policy. */
struct policy_overlay;

/* Copies what it needs into `mem`, which must outlive it and its policies. The patterns are valid. NULL: no memory. */
MUST_CHECK struct policy_overlay *policy_overlay_create(
    const struct policy_unshare *unshares, uint32_t count, struct mem *mem);
void policy_overlay_unref(struct policy_overlay *overlay);

/*
 * Set *result to policy_base(policy) below `overlay`, for policy_unref(). Its rules keep their numbers. Either argument may be
 * NULL. false: no memory.
 */
MUST_CHECK bool policy_overlay_apply(
    struct policy_overlay *overlay, struct policy *policy, struct policy **result);

/* The policy without its overlay, and that overlay. Both take and may return NULL. */
struct policy *policy_base(struct policy *policy);
const struct policy_overlay *policy_overlay_of(const struct policy *policy);

/* Whether a rule of a section without overlay is the copy of one of these unshares. `overlay` and `section` may be NULL. */
bool policy_overlay_replaces(const struct policy_overlay *overlay, const struct policy *section,
    enum policy_direction direction, uint32_t rule);

/*
 * Set *result to the policy without each rule that may be a copy, or to NULL if it has none. It borrows from `policy`, which has no
 * overlay, and needs policy_unref(). Its rules keep their numbers. false: no memory.
 */
MUST_CHECK bool policy_omit_copies(struct policy *policy, struct policy **result);

/* Whether policy_overlay_apply() or policy_omit_copies() has left out a rule. */
bool policy_rule_is_skipped(
    const struct policy *section, enum policy_direction direction, uint32_t rule);

/* The id of an unshare that stops this name in a section; empty: none does. Without a name, only origins count. */
struct span policy_overlay_find(const struct policy *section, enum policy_direction direction,
    const struct advertisement *advertisement);

/*
 * Whether an unshare of a section has this name or its origin, also if it is lifted or has an exception. Any other name gets the
 * verdict of the base. `section` may be NULL.
 */
bool policy_overlay_mentions(const struct policy *section, enum policy_direction direction,
    const struct advertisement *advertisement);

/* Whether an unshare without exceptions has all names of `pattern`. NULL stands for all names. */
bool policy_overlay_includes(const struct policy *section, enum policy_direction direction,
    const struct pattern *pattern, struct mem *mem);

/* A hash of the patterns that are stopped in a section. 0: there are none. */
uint64_t policy_overlay_digest(const struct policy *section, enum policy_direction direction);

#endif
