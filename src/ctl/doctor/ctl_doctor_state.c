/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_state.c - state_dir of a stopped bridge. A running one has findings for it. */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_socket.h"
#include "ctl/doctor/ctl_doctor.h"
#include "host/system/file_system.h"
#include "state/state_db.h"

/* 0 if the path is a folder, else an errno value. */
static int
folder_error(const char *path)
{
    struct stat status;
    return stat(path, &status) != 0 ? errno : S_ISDIR(status.st_mode) ? 0 : ENOTDIR;
}

/*
 * Reports a state_dir that a start can neither open nor create, and returns false then. The bridge
 * creates only the last part of the path, and systemd the folder of the packaged service.
 * Permissions are not checked, since the bridge may run as another user.
 */
static bool
check_folder(struct doctor *doctor)
{
    const char *directory = doctor->config->state_dir;
    int error = folder_error(directory);
    if (error == ENOENT) {
        char copy[PATH_MAX];
        (void)snprintf(copy, sizeof(copy), "%s", directory);
        const char *parent = dirname(copy);
        error = strcmp(parent, CTL_LOCAL_STATE_FOLDER) == 0 ? 0 : folder_error(parent);
    }
    if (error != ENOENT && error != ENOTDIR) {
        return true;
    }
    doctor_find(doctor, DOCTOR_FAULT, "mount or create it, and give it to the bridge's user",
        "cannot open state_dir %s: %s", directory, strerror(error));
    return false;
}

/* A bridge locks its state_dir. Only a free admin port shows that the holder is not this bridge. */
static void
look_at_lock(struct doctor *doctor)
{
    const struct value_address *admin = &doctor->config->admin.listen;
    if (doctor->ctl->admin != NULL || admin->port == 0 || ctl_socket_try_listen(admin) != 0) {
        return;
    }
    if (state_db_is_in_use(&(struct state_db){ .directory = doctor->config->state_dir })) {
        doctor_find(doctor, DOCTOR_FAULT, "give each bridge its own state_dir",
            "state_dir %s is in use by another process", doctor->config->state_dir);
    }
}

/* A bridge does not start with a database that it cannot read. */
static void
look_at_database(struct doctor *doctor)
{
    struct state_db db = { .directory = doctor->config->state_dir };
    if (state_db_exists(&db) && !state_db_open_snapshot(&db)) {
        bool is_unusable = db.is_damaged || db.is_newer;
        doctor_find(doctor, is_unusable ? DOCTOR_FAULT : DOCTOR_SKIPPED,
            "see docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready", "%s", db.fault.text);
    }
    state_db_close(&db);
}

void
doctor_look_at_state(struct doctor *doctor)
{
    const json_t *state = ctl_at(doctor->status, "state");
    const char *directory = ctl_text(state, "directory");
    doctor_begin(doctor, "state");
    if (doctor->status == NULL && !doctor->is_blocked && doctor->config->state_dir != NULL &&
        check_folder(doctor)) {
        look_at_lock(doctor);
        look_at_database(doctor);
    }
    if (doctor->status == NULL && doctor->config->state_dir != NULL &&
        file_system_is_remote(doctor->config->state_dir)) {
        doctor_find(doctor, DOCTOR_WARNING, "move it to a local disk or a block volume",
            "state_dir is on a network file system, which can damage its database");
    }
    if (directory[0] != '\0' && ctl_text(state, "fault")[0] == '\0') {
        doctor_find(doctor, DOCTOR_OK, NULL, "changes are stored in %s", directory);
    }
}
