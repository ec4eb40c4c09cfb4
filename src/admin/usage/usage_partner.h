/* SPDX-License-Identifier: Apache-2.0 */
/* usage_partner.h - usage is counted for each session. This file finds the rows that add up to a partner's. */
#ifndef ADMIN_USAGE_USAGE_PARTNER_H
#define ADMIN_USAGE_USAGE_PARTNER_H

#include "admin/usage/usage.h"

struct usage_group {
    const struct usage_row *rows[LINK_SESSIONS_MAX]; /* they differ only in their session */
    size_t count;
    struct usage_sums recent;
    uint64_t total_calls;
    struct span link;    /* the name to show */
    struct span key_end; /* the rows' key from ",\"federation\":" on; empty if not joined */
};

/*
 * The group of `row` alone, or with `joins_sessions` that of all sessions of its link.
 * false: the group belongs to a row of an earlier session, so that a walk over all rows meets each group once.
 */
MUST_CHECK bool usage_group_of(const struct usage *usage, const struct usage_row *row,
    bool joins_sessions, struct usage_group *group);

#endif
