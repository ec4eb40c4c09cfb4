/* SPDX-License-Identifier: Apache-2.0 */
/* state_folders.h - where the state is written. Symbolic links in state_dir may lead to other disks. */
#ifndef ADMIN_STORE_STATE_FOLDERS_H
#define ADMIN_STORE_STATE_FOLDERS_H

#include <limits.h>

/* Each is empty if it does not exist yet. */
struct state_folders {
    char database[PATH_MAX];
    char backlogs[PATH_MAX];
};

/* Create state_dir, which may be NULL, and find its folders. A failure is reported later, when the state is opened. */
void state_folders_prepare(struct state_folders *folders, const char *state_dir);

#endif
