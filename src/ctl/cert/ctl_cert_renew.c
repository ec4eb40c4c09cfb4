/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_cert_renew.c - `mpregctl cert renew`: the certificates of each bridge of an installation. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <fcntl.h>
#include <unistd.h>

#include "admin/common/peers_json.h"
#include "ctl/backup/ctl_bundle.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/ctl_commands.h"
#include "host/loop/log_sink.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_issue.h"

#define REQUEST_SIZE_MAX ((size_t)1024 * 1024)
#define REQUEST_MODE     0644

struct renewing {
    struct ctl *ctl;
    const char *ca_folder; /* NULL: `authority` beside each configuration */
    bool force;
    const struct config_bridge *config; /* of the present bridge */
    struct ctl_path config_file;        /* an absolute path in its folder */
    json_t *results;
    int exit_code;
};

static void
report(
    struct renewing *renewing, const char *file, const char *state, int exit_code, const char *text)
{
    (void)json_array_append_new(
        renewing->results, json_pack("{s:s,s:s,s:s}", "file", file, "state", state, "text", text));
    if (renewing->exit_code != APP_FAILED && exit_code != APP_OK) {
        renewing->exit_code = exit_code;
    }
    if (renewing->ctl->json) {
        return;
    }
    if (exit_code == APP_FAILED) {
        (void)ctl_fail(renewing->ctl, "%s", text);
    } else {
        (void)printf("%s %s\n", file, text);
    }
}

/* The identity that `peer` has sent for the first link that presents `cert_file`. Empty: none is recorded. */
static struct reason
find_identity(const struct config_bridge *config, const char *cert_file)
{
    struct reason identity = { "" };
    for (size_t i = 0; identity.text[0] == '\0' && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (whole_file_is_same(
                link->cert_file != NULL ? link->cert_file : config->tls.cert_file, cert_file)) {
            identity = peers_json_read_identity(config, link);
        }
    }
    return identity;
}

/* NAME.pem gets NAME.csr, as from `init`. */
static void
write_request(struct renewing *renewing, const struct tls_renewal *renewal)
{
    struct buf request = ctl_buf(REQUEST_SIZE_MAX);
    struct reason text;
    const char *file = renewal->cert_file;
    const char *dot = strrchr(file, '.');
    size_t stem_size =
        dot != NULL && strcmp(dot, ".pem") == 0 ? (size_t)(dot - file) : strlen(file);
    const struct ctl_path path = ctl_path("%.*s.csr", (int)stem_size, file);
    const char *name = whole_file_enter_folder(file);
    const struct config_bridge *config = renewing->config;
    const struct tls_settings own = { .cert_file = name,
        .key_file = renewal->key_file,
        .identity = config->tls.identity,
        .federation = config->bridge.federation,
        .bridge = config->bridge.name };
    const struct reason identity = find_identity(config, file);
    struct reason remark;
    if (name != NULL && !tls_request_make_for_links(&own, identity.text, &request, &remark)) {
        report(renewing, file, "failed", APP_FAILED, remark.text);
    } else if (name == NULL ||
               !whole_file_write(&path.text[name - file], buf_span(&request), REQUEST_MODE, true)) {
        reason_set(&text, "%s cannot be written: %s", path.text, strerror(errno));
        report(renewing, file, "failed", APP_FAILED, text.text);
    } else {
        reason_set(&text, "%s at %s; have %s sign %s, and %s",
            renewal->end.ns <= renewal->now.ns ? "expired" : "expires",
            value_write_time(renewal->end).text,
            file == config->tls.cert_file ? "your authority" : "its issuer", path.text,
            whole_file_is_same(name, renewal->key_file)
                ? "replace only the certificates in this file with the result and its issuing "
                  "authority: it holds the key too"
                : "replace this file with the result and its issuing authority");
        if (tls_verdict_next_successor(name, renewal->key_file, renewal->now).ns != INT64_MAX) {
            reason_add(&text, "; but the file has a successor already, which is not valid yet");
        } else if (file != config->tls.cert_file &&
                   access(ctl_path_beside(renewing->config_file.text, BUNDLE_RECORD).text, F_OK) ==
                       0) {
            reason_add(&text, "; but if mpregctl sync has copied it here, renew it at its source");
        } else if (file == config->tls.cert_file && access(renewal->ca_key_file, F_OK) == 0) {
            reason_add(
                &text, "; or return to the local authority with mpregctl cert issue --force");
        }
        if (remark.text[0] != '\0') {
            reason_add(&text, ". The request %s", remark.text);
        }
        report(renewing, file, "requested", APP_DIFFERENT, text.text);
    }
    buf_destroy(&request);
}

/* After tls_renew(). false: *reason says why a certificate that stays in use cannot work. */
static bool
check_certificate(const struct renewing *renewing, const struct tls_renewal *renewal,
    enum tls_renew_result result, struct reason *reason)
{
    const struct tls_verdict_bridge options = { .config_file = renewing->config_file.text,
        .key_is_optional = true };
    if (result == TLS_RENEW_FAILED) {
        return true;
    }
    /* A key that only the bridge's user may read is no fault. */
    if (access(renewal->key_file, F_OK) != 0 && errno == ENOENT) {
        reason_set(reason, "key file %s is missing; restore it, or replace the key and %s",
            renewal->key_file, renewal->cert_file);
        return false;
    }
    if (!renewal->is_for_links || result == TLS_RENEW_OTHER_AUTHORITY) {
        return true;
    }
    /* The renewed file is in the working directory; its path may lead elsewhere by now. */
    const char *file =
        result == TLS_RENEW_DONE ? strrchr(renewal->target, '/') + 1 : renewal->cert_file;
    return ctl_problems_check_certificate(
        renewing->config, options, file, renewal->key_file, reason);
}

/* Returns whether the file was changed. */
static bool
renew_certificate(struct renewing *renewing, const char *authority, const char *cert_file,
    const char *key_file, bool is_of_links)
{
    const struct ctl_path ca_cert = ctl_path("%s/ca.pem", authority);
    const struct ctl_path ca_key = ctl_path("%s/ca.key", authority);
    struct reason text;
    if (cert_file == NULL || key_file == NULL) {
        return false;
    }
    /* One file may serve links, cluster and admin interface. */
    for (size_t i = 0; i < json_array_size(renewing->results); i++) {
        const char *done = ctl_text(json_array_get(renewing->results, i), "file");
        if (strcmp(done, cert_file) == 0 || whole_file_is_same(done, cert_file)) {
            return false;
        }
    }
    struct tls_renewal renewal = { .cert_file = cert_file,
        .key_file = key_file,
        .ca_cert_file = ca_cert.text,
        .ca_key_file = ca_key.text,
        .now = log_sink_now().wall,
        .is_for_links = is_of_links,
        .force = renewing->force };
    enum tls_renew_result result = tls_renew(&renewal, &text);
    struct reason cause;
    bool can_work = check_certificate(renewing, &renewal, result, &cause);
    switch (result) {
    case TLS_RENEW_NOT_DUE:
        reason_set(&text, "is not due before %s", value_write_time(renewal.due).text);
        report(renewing, cert_file, can_work ? "valid" : "failed", can_work ? APP_OK : APP_FAILED,
            can_work ? text.text : cause.text);
        break;
    case TLS_RENEW_DONE:
        reason_set(&text, "is renewed until %s", value_write_time(renewal.end).text);
        if (!can_work) {
            reason_add(&text, ", but cannot work: %s", cause.text);
        }
        report(renewing, cert_file, "renewed", can_work ? APP_OK : APP_DIFFERENT, text.text);
        break;
    case TLS_RENEW_OTHER_AUTHORITY:
        if (!can_work) {
            report(renewing, cert_file, "failed", APP_FAILED, cause.text);
        } else if (is_of_links) {
            write_request(renewing, &renewal);
        } else if (renewal.end.ns <= renewal.now.ns) {
            reason_set(&text,
                "has expired on %s, and another authority has issued it; get a new one from that "
                "authority, and put it in the place of this certificate; keep a key that the file "
                "holds",
                value_write_time(renewal.end).text);
            report(renewing, cert_file, "skipped", APP_DIFFERENT, text.text);
        } else {
            report(renewing, cert_file, "skipped", APP_OK,
                "is left to the authority that issued it; if mpregctl sync has copied it here, "
                "renew it at its source");
        }
        break;
    case TLS_RENEW_FAILED:
        report(renewing, cert_file, "failed", APP_FAILED, text.text);
        break;
    }
    return result == TLS_RENEW_DONE;
}

/* All but tls.cert_file; siblings have copies of these. Returns whether one was changed. */
static bool
renew_copied(struct renewing *renewing, const char *authority, const struct config_bridge *config)
{
    const struct config_tls *const ports[] = { &config->cluster.tls, &config->admin.tls };
    bool is_changed = false;
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        is_changed |= renew_certificate(renewing, authority, link->cert_file, link->key_file, true);
    }
    for (size_t i = 0; i < COUNT_OF(ports); i++) {
        is_changed |=
            renew_certificate(renewing, authority, ports[i]->cert_file, ports[i]->key_file, false);
    }
    return is_changed;
}

/* An error elsewhere in the configuration must not let a certificate expire. */
static void
renew_bridge(struct renewing *renewing, const char *path)
{
    static struct yaml_errors errors;
    struct reason text;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(path, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    const struct ctl_path beside =
        ctl_path("%s/authority", config == NULL ? "" : config_folder(config->doc, path));
    const char *authority = renewing->ca_folder != NULL ? renewing->ca_folder : beside.text;
    renewing->config = config;
    renewing->config_file = ctl_path_beside(beside.text, "bridge.yaml");
    int start = open(".", O_PATH | O_CLOEXEC);
    if (config != NULL && config->tls.cert_file != NULL && config->tls.key_file != NULL) {
        (void)renew_certificate(
            renewing, authority, config->tls.cert_file, config->tls.key_file, true);
    } else if (config != NULL && ctl_local_is_node(config->doc)) {
        reason_set(
            &text, "%s is a node's file; renew node.tls with mpregctl cert issue --force", path);
        report(renewing, path, "failed", APP_FAILED, text.text);
    } else if (errors.error_count > 0) {
        yaml_errors_print(&errors, stderr);
        reason_set(&text, "cannot find the certificate: %s cannot be used; see --config", path);
        report(renewing, path, "failed", APP_FAILED, text.text);
    } else {
        report(renewing, path, "skipped", APP_OK, "has no certificate for links");
    }
    bool siblings_differ = config != NULL && renew_copied(renewing, authority, config);
    /* Renewing changes the working directory, and the path of the next configuration may be relative. */
    if (start >= 0 && (fchdir(start) != 0 || close(start) != 0)) {
        report(renewing, path, "failed", APP_FAILED, "cannot return to the working directory");
    }
    if (siblings_differ && config->bridge.name != NULL) {
        ctl_carry_print(renewing->ctl, path, config->bridge.name, NULL);
    }
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
}

/* Without --config also the instances, FOLDER/NAME/bridge.yaml. */
static void
renew_installation(struct renewing *renewing)
{
    glob_t instances = { 0 };
    const char *path = ctl_local_config_file(renewing->ctl);
    bool has_instances =
        renewing->ctl->config_file == NULL &&
        glob(ctl_path_beside(path, "*/bridge.yaml").text, 0, NULL, &instances) == 0;
    if (!has_instances || access(path, F_OK) == 0) {
        renew_bridge(renewing, path);
    }
    for (size_t i = 0; has_instances && i < instances.gl_pathc; i++) {
        renew_bridge(renewing, instances.gl_pathv[i]);
    }
    globfree(&instances);
}

int
ctl_cert_renew(struct ctl *ctl)
{
    char ca_folder[PATH_MAX];
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    struct renewing renewing = {
        .ctl = ctl, .ca_folder = ctl_option(ctl, "ca"), .force = ctl_option(ctl, "force") != NULL
    };
    if (renewing.ca_folder != NULL && (access(renewing.ca_folder, X_OK) != 0 ||
                                          realpath(renewing.ca_folder, ca_folder) == NULL)) {
        return ctl_fail(ctl, "--ca %s: %s", value_quote(renewing.ca_folder).text, strerror(errno));
    }
    if (!ctl_local_check_owner(ctl)) {
        return APP_FAILED;
    }
    renewing.ca_folder = renewing.ca_folder == NULL ? NULL : ca_folder;
    renewing.results = json_array();
    renew_installation(&renewing);
    if (ctl->json) {
        ctl_print_answer(ctl,
            json_pack("{s:b,s:O}", "ok", renewing.exit_code != APP_FAILED, "certificates",
                renewing.results),
            "certificates");
    }
    json_decref(renewing.results);
    return renewing.exit_code;
}
