/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_records.h - what the verbs that read a bridge's audit and usage share. */
#ifndef CTL_SHOW_CTL_RECORDS_H
#define CTL_SHOW_CTL_RECORDS_H

#include "ctl/show/ctl_view.h"

/* The bridge checks the values. NULL: not given. */
struct ctl_records_query {
    const char *since;
    const char *until;
    const char *link;
    const char *limit;
    const char *before;
    const char *hash;
    const char *details;
    const char *side;
    const char *view;
    bool has_word; /* the verb's optional argument */
};

/* As ctl_read(), into `query`. */
MUST_CHECK bool ctl_records_read(struct ctl *ctl, struct ctl_records_query *query);

/* As ctl_get(). */
MUST_CHECK json_t *ctl_records_get(
    const struct ctl *ctl, const char *path, const struct ctl_records_query *query);

/* What "more" means in an answer of /v1/usage or /v1/ledger. */
#define CTL_USAGE_MORE "the functions with the fewest calls are left out"

/* Each text of an array on a line of its own. */
void ctl_records_print_lines(const char *prefix, const json_t *lines);

#endif
