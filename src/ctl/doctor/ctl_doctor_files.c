/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_files.c - the configuration, its policies, and what mpregctl init left for people to do. */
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

static bool
is_placeholder(const char *path)
{
    struct buf text = ctl_buf((size_t)2 * 1024 * 1024);
    bool found = whole_file_read(path, &text) &&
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

bool
doctor_look_at_files(struct doctor *doctor)
{
    static struct yaml_errors errors;
    doctor_begin(doctor, "files");
    yaml_errors_init(&errors);
    doctor->config =
        config_bridge_load(doctor->path, CONFIG_LOAD_ALL, &yaml_process_environment, &errors);
    for (size_t i = 0; doctor->config != NULL && i < doctor->config->policy_set.file_count; i++) {
        policy_file_prove(doctor->config->policy_set.files[i], log_sink_now().wall, &errors);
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

/* Whether the bridge has siblings, and can know them only by the authority in `ca_file`. */
static bool
needs_authority(const struct doctor *doctor, const char *ca_file)
{
    struct reason ignored;
    size_t count = 0;
    const struct config_bridge *config = doctor->config;
    if (config->tls.cert_file == NULL || config->tls.ca_file != NULL ||
        config->bridge.name == NULL || access(ca_file, F_OK) != 0 ||
        !tls_list_file(config->tls.cert_file, count_item, &count, &ignored)) {
        return false;
    }
    json_t *names = expected_siblings_read(doctor->path);
    (void)json_object_del(names, config->bridge.name);
    bool is_needed = count == 1 && json_object_size(names) > 0;
    json_decref(names);
    return is_needed;
}

static void
try_authority_key(struct doctor *doctor, const char *user, const char *config_file)
{
    const struct ctl_path key = ctl_path_beside(config_file, "authority/ca.key");
    if (faccessat(AT_FDCWD, key.text, R_OK, AT_EACCESS) == 0) {
        doctor_find(doctor, DOCTOR_NOTE,
            "only mpregctl needs it; see docs/tasks/certificates.md#keep-the-authoritys-key",
            "a bridge that runs here as %s can read the authority's key, %s", user, key.text);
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
    const struct ctl_path authority =
        ctl_path_beside(config_file == NULL ? doctor->path : config_file, "authority/ca.pem");
    bool is_authority_needed = needs_authority(doctor, authority.text);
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
        try_file(doctor, name, is_authority_needed ? authority.text : NULL);
        if (doctor->faults == faults) {
            doctor_find(doctor, DOCTOR_OK, NULL, "the user %s can read all files", name);
        }
        try_authority_key(doctor, name, config_file == NULL ? doctor->path : config_file);
    }
    CHECK(seteuid(own_user) == 0 && setegid(own_group) == 0);
    free(config_file);
}
