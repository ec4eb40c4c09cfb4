/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_groups.h - the functions of a link and direction that have the same fault, so that one alert covers the outage.
 *
 * Functions whose findings begin together share their group's alert, and their own alerts are its parts. A later one is another event.
 * findings.h has the functions for other files, and these are for finding_quota.c.
 */
#ifndef ADMIN_HEALTH_FINDING_GROUPS_H
#define ADMIN_HEALTH_FINDING_GROUPS_H

#include "admin/health/findings.h"

/* The counters of the finding's group in this round. NULL: no memory. */
json_t *finding_group_quota(struct findings *findings, const struct finding *finding);
json_int_t finding_group_get(const json_t *quota, const char *key);

/* Returns the new count. It is 0 without memory, so that a function is named rather than hidden. */
json_int_t finding_group_count(json_t *quota, const char *key);

/* A round has this key if the finding shares its group's alert in the next round. */
struct reason finding_group_sharing_key(const struct finding *finding);
bool finding_group_is_sharing(const struct findings *findings, const struct finding *finding);

void finding_group_describe(
    const struct finding *finding, uint32_t function_count, struct finding_group *group);

#endif
