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

static void
try_files(struct doctor *doctor, const char *user, const char *const *paths, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        try_file(doctor, user, paths[i]);
    }
}

static void
try_all(struct doctor *doctor, const char *user, const char *config_file)
{
    const struct config_bridge *config = doctor->config;
    const char *const paths[] = { config_file, config->peers_dir, config->tls.cert_file,
        config->tls.key_file, config->tls.ca_file, config->tls.crl_file,
        config->cluster.tls.cert_file, config->cluster.tls.key_file, config->cluster.tls.ca_file,
        config->admin.token_file, config->admin.tls.cert_file, config->admin.tls.key_file,
        config->admin.tls.ca_file, config->alerts.webhook.ca_file };
    try_files(doctor, user, paths, COUNT_OF(paths));
    for (size_t i = 0; i < config->policy_set.file_count; i++) {
        const struct policy_yaml *policy = config->policy_set.files[i]->loaded;
        try_file(doctor, user, yaml_doc_name(policy->doc));
        for (size_t j = 0; j < policy->included_count; j++) {
            try_file(doctor, user, yaml_doc_name(policy->included[j]));
        }
    }
    for (size_t i = 0; i < config->admin.token_count; i++) {
        try_file(doctor, user, config->admin.tokens[i].file);
    }
    for (size_t i = 0; i < config->peers.count; i++) {
        try_file(doctor, user, yaml_doc_name(config->peers.docs[i]));
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        const char *const of_link[] = { link->ca_file, link->crl_file, link->cert_file,
            link->key_file };
        try_files(doctor, user, of_link, COUNT_OF(of_link));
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
        try_all(doctor, name, config_file);
        if (doctor->faults == faults) {
            doctor_find(doctor, DOCTOR_OK, NULL, "the user %s can read all files", name);
        }
    }
    CHECK(seteuid(own_user) == 0 && setegid(own_group) == 0);
    free(config_file);
}
