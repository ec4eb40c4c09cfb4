/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_files.c - the configuration, its policies, and what mpregctl init left for people to do. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/common/expected_siblings.h"
#include "base/shell_quote.h"
#include "config/yaml/yaml_errors.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/doctor/ctl_doctor.h"
#include "ctl/init/ctl_init.h"
#include "host/loop/log_sink.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"

#define AUTHORITY_SIZE_MAX ((size_t)256 * 1024)

static bool
is_placeholder(const char *path)
{
    struct buf text = ctl_buf((size_t)2 * 1024 * 1024);
    bool found = whole_file_read_watched(path, &text) &&
                 span_starts_with(buf_span(&text), SPAN(CTL_INIT_PLACEHOLDER));
    buf_destroy(&text);
    return found;
}

static void
look_at_authority_file(struct doctor *doctor, const char *path)
{
    if (path != NULL && is_placeholder(path)) {
        doctor_find(doctor, DOCTOR_FAULT,
            "put the file there that the partner gives you; mpregctl init makes it at the partner",
            "%s is still a placeholder: no partner is trusted", path);
    }
}

/* A symbolic link counts as the key, since a container has one that leads nowhere. */
static void
look_for_authority_key(struct doctor *doctor)
{
    struct stat status;
    const struct ctl_path key = ctl_path_beside(doctor->path, "authority/ca.key");
    if (access(ctl_path_beside(doctor->path, "authority/ca.pem").text, F_OK) == 0 &&
        lstat(key.text, &status) != 0 && errno == ENOENT) {
        doctor_find(doctor, DOCTOR_NOTE, "see docs/tasks/certificates.md#keep-the-authoritys-key",
            "%s is missing, so mpregctl cert renew cannot sign with it", key.text);
    }
}

static void
look_at_certificate_files(struct doctor *doctor)
{
    struct reason reason;
    const struct config_bridge *config = doctor->config;
    size_t faults = doctor->faults;
    json_t *problems = json_array();
    doctor->tls = ctl_problems_add_certificates(problems, config);
    CTL_EACH (problem, problems) {
        doctor_find(doctor, DOCTOR_FAULT, NULL, "%s", json_string_value(problem));
    }
    json_decref(problems);
    look_for_authority_key(doctor);
    if (config->link_count == 0) {
        doctor_find(doctor, DOCTOR_WARNING,
            "mpregctl peer invite NAME, or name the partner's bridge under `links`",
            "there is no link to another federation");
        tls_context_unref(doctor->tls);
        doctor->tls = NULL;
    }
    if (doctor->tls == NULL) {
        return;
    }
    look_at_authority_file(doctor, config->tls.ca_file);
    for (size_t i = 0; i < config->link_count; i++) {
        look_at_authority_file(doctor, config->links[i].ca_file);
    }
    if (tls_context_mixes_trust(doctor->tls, &reason)) {
        doctor_find(doctor, DOCTOR_WARNING,
            "give each link a ca_file with only its partner's authority "
            "(docs/reference/configuration.md#trust)",
            "%s", reason.text);
    }
    if (doctor->faults == faults) {
        doctor_find(doctor, DOCTOR_OK, NULL, "certificate, key and authorities can be used");
    }
}

/* For the cluster of the running bridge. Without one, for either version of MPREG. */
static void
prove_policies(const struct doctor *doctor, struct yaml_errors *errors)
{
    const struct policy_set *set = &doctor->config->policy_set;
    json_t *status = NULL;
    for (size_t i = 0; i < set->file_count; i++) {
        const struct policy_yaml *loaded = set->files[i]->loaded;
        if (status == NULL && loaded->test_count + loaded->assert_count > 0) {
            status = doctor_ask(doctor, "/v1/status");
        }
        policy_file_prove(set->files[i], ctl_local_policy_cluster(doctor->config, status),
            log_sink_now().wall, errors);
    }
    json_decref(status);
}

bool
doctor_look_at_files(struct doctor *doctor)
{
    static struct yaml_errors errors;
    doctor_begin(doctor, "files");
    yaml_errors_init(&errors);
    doctor->config =
        config_bridge_load(doctor->path, CONFIG_LOAD_ALL, &yaml_process_environment, &errors);
    if (doctor->config != NULL) {
        prove_policies(doctor, &errors);
    }
    doctor_find_errors(doctor, &errors);
    bool is_usable = errors.error_count == 0;
    yaml_errors_destroy(&errors);
    if (doctor->config == NULL) {
        return false;
    }
    if (is_usable) {
        doctor_find(doctor, DOCTOR_OK, NULL, "%s and its policies can be used", doctor->path);
    }
    look_at_certificate_files(doctor);
    return true;
}

/* ---- Access: root can read every file, so it asks the kernel as the user of the service ---- */

static void
try_file(struct doctor *doctor, const char *user, const char *path)
{
    struct reason help;
    if (path != NULL && faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0 && errno == EACCES) {
        reason_set(&help, "chown %s %s, and let that user enter the folders above it",
            shell_quote(user).text, shell_quote_path(path).text);
        doctor_find(doctor, DOCTOR_FAULT, help.text, "the user %s cannot read %s", user, path);
    }
}

static void
count_item(void *count, const struct tls_item *item)
{
    (void)item;
    ++*(size_t *)count;
}

static bool
has_issued(const char *ca_file, const char *cert_file)
{
    struct reason name;
    struct reason ignored;
    struct buf authority = ctl_buf(AUTHORITY_SIZE_MAX);
    const struct tls_export export = {
        .cert_file = cert_file, .ca_file = ca_file, .now = log_sink_now().wall
    };
    bool is_issuer = ca_file != NULL && tls_export_own(&export, &authority, &name, &ignored);
    buf_destroy(&authority);
    return is_issuer;
}

/* The file authority/ca.pem, if the bridge has siblings and can know them only by that file. Otherwise "". */
static struct ctl_path
find_needed_authority(const struct doctor *doctor)
{
    struct reason ignored;
    size_t count = 0;
    const struct config_bridge *config = doctor->config;
    const char *cert_file = config->tls.cert_file;
    if (cert_file == NULL) {
        return (struct ctl_path){ "" };
    }
    const struct ctl_path local = ctl_path_beside(cert_file, "authority/ca.pem");
    json_t *names = expected_siblings_read(doctor->path);
    /* The names include this bridge's. */
    bool is_needed = json_object_size(names) > 1 &&
                     tls_list_file(cert_file, count_item, &count, &ignored) && count == 1 &&
                     has_issued(local.text, cert_file) &&
                     !has_issued(config->tls.ca_file, cert_file) &&
                     !has_issued(ctl_path_beside(cert_file, "own-authority.pem").text, cert_file);
    json_decref(names);
    return is_needed ? local : (struct ctl_path){ "" };
}

static void
try_authority(struct doctor *doctor, const char *user, const char *path)
{
    if (path[0] != '\0' && faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0) {
        doctor_find(doctor, DOCTOR_FAULT, "mpregctl cert renew --force appends it to tls.cert_file",
            "the user %s cannot read %s, which the bridge needs to accept its siblings", user,
            path);
    }
}

static void
try_authority_key(struct doctor *doctor, const char *user, const char *config_file)
{
    const struct ctl_path key = ctl_path_beside(config_file, "authority/ca.key");
    if (faccessat(AT_FDCWD, key.text, R_OK, AT_EACCESS) == 0) {
        doctor_find(doctor, DOCTOR_NOTE,
            "only mpregctl needs it; see docs/tasks/certificates.md#keep-the-authoritys-key",
            "a bridge that runs here as %s can read the authority's key, %s", user, key.text);
        return;
    }
    DIR *folder = opendir(ctl_path_beside(config_file, "authority").text);
    for (const struct dirent *entry; folder != NULL && (entry = readdir(folder)) != NULL;) {
        const struct ctl_path other =
            ctl_path_beside(key.text, ctl_path("%s/ca.key", entry->d_name).text);
        if (entry->d_name[0] != '.' && faccessat(AT_FDCWD, other.text, R_OK, AT_EACCESS) == 0) {
            doctor_find(doctor, DOCTOR_NOTE,
                "only mpregctl needs it; see docs/tasks/certificates.md#keep-the-authoritys-key",
                "a bridge that runs here as %s can read the key of a sibling's authority, %s", user,
                other.text);
        }
    }
    if (folder != NULL) {
        (void)closedir(folder);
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
        try_authority_key(doctor, "your user", doctor->path);
        return;
    }
    const struct passwd user = *found;
    const uid_t own_user = geteuid();
    const gid_t own_group = getegid();
    size_t faults = doctor->faults;
    char *config_file = realpath(doctor->path, NULL);
    const struct ctl_path authority = find_needed_authority(doctor);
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
        try_authority(doctor, name, authority.text);
        if (doctor->faults == faults) {
            doctor_find(doctor, DOCTOR_OK, NULL, "the user %s can read all files", name);
        }
        try_authority_key(doctor, name, config_file == NULL ? doctor->path : config_file);
    }
    CHECK(seteuid(own_user) == 0 && setegid(own_group) == 0);
    free(config_file);
}
