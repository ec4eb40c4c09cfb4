/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_sync.h - `mpregctl sync`: runs `restore` on each sibling over the operator's ssh, so that no bridge needs the power to change another. */
#ifndef CTL_BACKUP_CTL_SYNC_H
#define CTL_BACKUP_CTL_SYNC_H

#include "ctl/peer/ctl_peer.h"

extern const struct command_option ctl_sync_options[];

int ctl_sync(struct ctl *ctl);

/*
 * For --all of another verb: carry the files to each sibling, and name those that still differ. Appends {bridge, result, output}
 * to `results`, and returns the exit code of sync.
 */
int ctl_sync_all(const struct peering *peer, json_t *results);

#endif
