/* SPDX-License-Identifier: Apache-2.0 */
/* admin_backlogs.h - the streams with `keep`, for operators: their state and progress, their findings, and discarding them. */
#ifndef ADMIN_VIEWS_ADMIN_BACKLOGS_H
#define ADMIN_VIEWS_ADMIN_BACKLOGS_H

#include "admin/views/admin_link_stats.h"

/* One item for each export rule with `keep`, and for each backlog whose rule is gone. */
json_t *admin_backlogs_describe(const struct admin_link *link);

/* The kept publications that the policies of the last comparison would discard. */
json_t *admin_backlogs_describe_previews(const struct admin_bridge *admin);

/* In each round of findings. */
void admin_backlogs_check_link(struct admin_bridge *admin, const struct admin_link *link);
void admin_backlogs_check_store(struct admin_bridge *admin, struct now now);

/* POST /v1/links/NAME/discard. */
void admin_backlogs_discard(
    const struct admin_bridge *admin, const struct admin_call *call, uint32_t link);

#endif
