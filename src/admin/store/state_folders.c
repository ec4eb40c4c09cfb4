/* SPDX-License-Identifier: Apache-2.0 */
/* state_folders.c - see state_folders.h. */
#include "admin/store/state_folders.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>

#include "state/keep_db.h"
#include "state/state_db.h"

static void
resolve(const char *state_dir, const char *name, char real[PATH_MAX])
{
    char path[PATH_MAX];
    if (state_dir == NULL ||
        (size_t)snprintf(path, sizeof(path), "%s/%s", state_dir, name) >= sizeof(path) ||
        realpath(path, real) == NULL) {
        real[0] = '\0';
    }
}

void
state_folders_prepare(struct state_folders *folders, const char *state_dir)
{
    if (state_dir != NULL) {
        (void)mkdir(state_dir, 0700);
    }
    resolve(state_dir, KEEP_DB_FOLDER, folders->backlogs);
    resolve(state_dir, STATE_FILE_NAME, folders->database);
    char *slash = strrchr(folders->database, '/');
    if (slash != NULL) {
        slash[1] = '\0';
    }
}
