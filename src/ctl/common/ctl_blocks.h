/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_blocks.h - `link disable`, `link enable` and `peer remove`, as far as they concern all bridges of a federation. */
#ifndef CTL_COMMON_CTL_BLOCKS_H
#define CTL_COMMON_CTL_BLOCKS_H

#include "base/reason.h"
#include "ctl/common/ctl_http.h"

/* POST a verb to a link, with this user as its author. */
MUST_CHECK json_t *ctl_post_link_verb(const struct ctl *ctl, const char *link, const char *verb);

struct ctl_block {
    const char *verb;         /* "disable" or "enable" */
    const char *link;         /* or a federation */
    struct reason federation; /* empty: that of `link` on any bridge */
    bool may_be_absent;       /* a partner that no bridge has is blocked by the name `link` */
    json_t *bridges;          /* ctl_siblings_list(), with the outcomes */
};

/*
 * Ask the siblings about the partner. With --all, give the verb to this bridge and then to each sibling.
 * false: reported, and ctl_block_report() must not follow.
 */
MUST_CHECK bool ctl_block_apply(const struct ctl *ctl, struct ctl_block *block);

/* For a command with --all that was to block the partner, and has failed before any bridge confirmed that. */
void ctl_block_warn_unconfirmed(const struct ctl *ctl, const struct ctl_block *block);

/* Print a line for each sibling, or add "siblings" to `output` with -o json. Frees `bridges`, and returns the exit code. */
int ctl_block_report(const struct ctl *ctl, struct ctl_block *block, json_t *output);

#endif
