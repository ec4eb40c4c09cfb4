/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_edits.h - protects the policies that were edited on a sibling from an update of its files. */
#ifndef CTL_BACKUP_CTL_EDITS_H
#define CTL_BACKUP_CTL_EDITS_H

#include "ctl/peer/ctl_peer.h"

/* The configuration before a restore, whatever its errors; for config_bridge_free(). NULL: it is unreadable. */
MUST_CHECK struct config_bridge *ctl_edits_load_present(const struct peering *peer);

/* Whether the file is a policy of the configuration, which may be NULL, or included by one. */
bool ctl_edits_is_policy(const struct config_bridge *config, const char *path);

/*
 * Refuse an update whose reload would put a draft into use: one of the edited `paths`, or a link
 * whose file is none of the `synced` paths.
 */
MUST_CHECK bool ctl_edits_check_no_draft(
    const struct peering *peer, const char *sibling, const json_t *paths, const json_t *synced);

#endif
