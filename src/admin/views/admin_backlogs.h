/* SPDX-License-Identifier: Apache-2.0 */
/* admin_backlogs.h - the streams with `keep`, for operators: their state and progress, and discarding them. */
#ifndef ADMIN_VIEWS_ADMIN_BACKLOGS_H
#define ADMIN_VIEWS_ADMIN_BACKLOGS_H

#include "admin/views/admin_link_stats.h"
#include "bridge/topics/keep/keep_view.h"

/* One item for each export rule with `keep`, and for each backlog whose rule is gone. */
json_t *admin_backlogs_describe(const struct admin_link *link);

/* The kept publications that the policies of the last comparison would discard. */
json_t *admin_backlogs_describe_previews(const struct admin_bridge *admin);

#define ADMIN_NO_STORE_TEXT "this bridge has no state_dir"

/* Siblings look for these words in each other's findings. */
#define ADMIN_NO_SUBSCRIBER_TEXT "waits: the partner has no subscriber"

/* Of keep.size or keep.for, whichever is higher. */
uint64_t admin_backlog_used_percent(const struct backlog_view *stream);
const char *admin_backlog_describe_state(
    const struct admin_link *link, const struct backlog_view *stream);

/* POST /v1/links/NAME/discard. */
void admin_backlogs_discard(
    const struct admin_bridge *admin, const struct admin_call *call, uint32_t link);

#endif
