/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_access.c - root can read every file, so it asks the kernel as the user of the service. */
#include <errno.h>
#include <stdlib.h>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include "ctl/common/ctl_local.h"
#include "ctl/setup/ctl_doctor.h"

static void
try_file(struct doctor *doctor, const char *user, const char *path)
{
    struct reason help;
    if (path != NULL && faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0 && errno == EACCES) {
        reason_set(&help, "chown %s %s, and let that user enter the folders above it", user, path);
        doctor_find(doctor, DOCTOR_FAULT, help.text, "the user %s cannot read %s", user, path);
    }
}

void
doctor_look_at_access(struct doctor *doctor)
{
    const char *name = doctor->user == NULL ? CTL_LOCAL_USER : doctor->user;
    const struct passwd *found =
        doctor->user == NULL ? ctl_local_service_user(doctor->path) : getpwnam(name);
    if (found == NULL && doctor->user != NULL) {
        doctor_find(doctor, DOCTOR_FAULT, NULL, "there is no user %s", name);
    }
    if (found == NULL || found->pw_uid == geteuid()) {
        return;
    }
    const struct passwd user = *found;
    const uid_t own_user = geteuid();
    const gid_t own_group = getegid();
    size_t faults = doctor->faults;
    char *config_file = realpath(doctor->path, NULL);
    if (initgroups(name, user.pw_gid) != 0 || setegid(user.pw_gid) != 0 ||
        seteuid(user.pw_uid) != 0) {
        doctor_find(doctor, DOCTOR_SKIPPED, "run this as root",
            "whether the user %s can read the files is not known", name);
    } else {
        json_t *files = ctl_local_list_files(doctor->config, true);
        try_file(doctor, name, config_file);
        CTL_EACH (file, files) {
            try_file(doctor, name, json_string_value(file));
        }
        json_decref(files);
        if (doctor->faults == faults) {
            doctor_find(doctor, DOCTOR_OK, NULL, "the user %s can read all files", name);
        }
    }
    CHECK(seteuid(own_user) == 0 && setegid(own_group) == 0);
    free(config_file);
}
