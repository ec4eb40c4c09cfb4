/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_stability.h - answers of /v1/stability, for `links --stability` and `explain`. */
#ifndef CTL_SHOW_CTL_STABILITY_H
#define CTL_SHOW_CTL_STABILITY_H

#include "ctl/show/ctl_view.h"

/* Ask the one bridge, which answers for its siblings too. Arguments as for ctl_get_query(). */
MUST_CHECK json_t *ctl_stability_get(
    const struct ctl *ctl, const char *const (*arguments)[2], size_t count);

/* The links, their functions, and each outage. */
void ctl_stability_print(const json_t *report);

/*
 * The last prune of the function on each link, as an array. `link` and `direction` may be NULL.
 * It is empty for a bridge before 0.8.0.
 */
MUST_CHECK json_t *ctl_stability_find_prunes(
    const struct ctl *ctl, const char *function, const char *link, const char *direction);
void ctl_stability_print_prunes(const json_t *prunes);

#endif
