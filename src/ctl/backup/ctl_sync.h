/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_sync.h - `mpregctl sync`: runs `restore` on each sibling over the operator's ssh, so that no bridge needs the power to change another. */
#ifndef CTL_BACKUP_CTL_SYNC_H
#define CTL_BACKUP_CTL_SYNC_H

#include "ctl/peer/ctl_peer.h"

extern const struct command_option ctl_sync_options[];

int ctl_sync(struct ctl *ctl);

/*
 * For --all of another verb: carry the files to each sibling that gets them from here, if they are
 * in use. Appends {bridge, result, output} to `results`, and the lines for people to `out`.
 */
void ctl_sync_all(const struct peering *peer, json_t *results, FILE *out);

/*
 * Run mpregctl on a sibling with these shell words, and report likewise. Returns its exit code. With `again`, a command that has left
 * something to do is repeated with `-o json`, which also shows whether it ran on that sibling. *again is its output, for json_decref(); or NULL.
 */
int ctl_sync_run_there(const struct peering *peer, const char *sibling, const char *words,
    json_t *results, FILE *out, json_t **again);

/* The item of `results` for a sibling, or NULL. */
json_t *ctl_sync_find_result(const json_t *results, const char *sibling);

#endif
