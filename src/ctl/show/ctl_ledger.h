/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_ledger.h - the rows of /v1/ledger, as `usage --recent` and `top` show them. */
#ifndef CTL_SHOW_CTL_LEDGER_H
#define CTL_SHOW_CTL_LEDGER_H

#include "ctl/show/ctl_view.h"

/* A member from 0 to 1 as "99.5%", rounded down; empty if it is no number. */
struct ctl_cell ctl_ledger_percent(const json_t *object, const char *path);

/* Whether the row's function fails or is slow. */
bool ctl_ledger_deviates(const json_t *row);

/* `usage --recent`. `link` and `limit` may be NULL. Returns the exit code. */
int ctl_ledger_show(const struct ctl *ctl, const char *link, const char *limit);

#endif
