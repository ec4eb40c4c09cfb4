/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_diff.h - the keys in which two sets of policies differ. It works by the table that reads a policy, so it knows every key.
 * Includes, definitions and variables are resolved; comments and layout do not count.
 */
#ifndef CONFIG_POLICY_DIFF_H
#define CONFIG_POLICY_DIFF_H

#include "config/config_diff.h"
#include "config/policy/policy_set.h"

/* Beyond so many changes, each further group lists one. */
#define POLICY_DIFF_CHANGES_MAX 1000

/* The links that go from the same file to the same file. */
struct policy_diff_group {
    const struct policy_file *files[2]; /* before and after; valid only while comparing */
    struct buf links;                   /* their names, each ended by NUL */
    struct config_changes changes;
};

/* Zeroed, it is empty. It must not move. */
struct policy_diff {
    struct mem mem;
    struct policy_diff_group groups[RIB_LINKS_MAX];
    size_t group_count;
    bool has_changes;
};

/* Compare the links of `after`, into an empty diff. This parses the files that differ. false: no memory. */
MUST_CHECK bool policy_diff_compare(
    struct policy_diff *diff, const struct policy_set *before, const struct policy_set *after);

/* Free the contents of the diff and leave it empty. */
void policy_diff_destroy(struct policy_diff *diff);

#endif
