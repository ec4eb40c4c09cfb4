/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_in_use.h - keeps drafts and rolled back files from reaching a sibling. */
#ifndef CTL_BACKUP_CTL_IN_USE_H
#define CTL_BACKUP_CTL_IN_USE_H

#include "ctl/peer/ctl_peer.h"

/*
 * Whether the bridge uses its files, or only a start is missing for that; warns in that case.
 * `allows_draft` treats a missing reload alike. false: see *why, unless the failure is reported.
 */
MUST_CHECK bool ctl_in_use_check(
    const struct peering *source, bool allows_draft, struct reason *why);

/* false: the bridge is stopped, and has never used one of its policy files as it is now; see *why. */
MUST_CHECK bool ctl_in_use_check_stopped(const struct peering *source, struct reason *why);

/*
 * Whether a bridge would start with the policy files of these links, or with NULL of all. An
 * applied or rolled back policy stays until its file changes; an unreadable database shows none.
 * Policies that have changed since they were read are appended to `waiting`.
 */
MUST_CHECK bool ctl_in_use_at_start(const struct config_bridge *config, const json_t *links,
    struct reason *why, struct reason *waiting);

/* The same for files that need not be written yet. `digests` is {LINK: policy_digest()}. */
MUST_CHECK bool ctl_in_use_with_digests(const struct config_bridge *config, json_t *digests,
    struct reason *why, struct reason *waiting);

/* A link of source->sibling that has an applied or rolled back policy. Empty: none is known. */
struct reason ctl_in_use_find_applied(const struct peering *source);

#endif
