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

/* The functions of a group in one round. */
struct group_notes {
    uint32_t young, old;  /* that share the alert or may join it, by FINDINGS_TOGETHER_S */
    uint32_t ended;       /* those of them that have recovered */
    uint32_t open, quiet; /* that ask to be named, by whether they need attention */
    bool has_unnamed;
    struct finding unnamed; /* the first of the gravest beyond the quota */
};

struct group_notes *finding_group_notes(struct findings *findings, const struct finding *finding);

/* The finding shares its group's alert in the next round. */
void finding_group_share(struct findings *findings, const struct finding *finding);
bool finding_group_is_sharing(const struct findings *findings, const struct finding *finding);

void finding_group_describe(
    const struct finding *finding, uint32_t function_count, struct finding_group *group);

#endif
