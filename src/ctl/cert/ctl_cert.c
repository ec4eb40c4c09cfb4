/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_cert.c - `mpregctl cert ca` and `mpregctl cert issue`: certificates for development and small
 * installations (host/tls/tls_issue.h).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "config/config_common.h"
#include "config/value/value.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/ctl_commands.h"
#include "host/loop/log_sink.h"
#include "host/tls/tls_identity.h"
#include "host/tls/tls_issue.h"

#define HOSTS_MAX      64
#define DOMAIN_DEFAULT "mpreg"

struct cert {
    struct ctl *ctl;
    const char *out;
    const char *name;
    const char *ca;
    const char *federation;
    const char *bridge;
    const char *domain;
    const char *hosts[HOSTS_MAX];
    size_t host_count;
    unsigned days; /* 0: the default */
    bool force;
};

/* ---- The command line ---- */

static int
take_days(struct cert *cert, const struct options *line)
{
    uint64_t days = 0;
    if (value_read_number(line->value, &days) != VALUE_OK || days == 0 ||
        days > TLS_ISSUE_DAYS_MAX) {
        return options_fault(line, "--days %s is not a number from 1 to %u",
            value_quote(line->value).text, TLS_ISSUE_DAYS_MAX);
    }
    cert->days = (unsigned)days;
    return APP_OK;
}

static int
take_host(struct cert *cert, const struct options *line, bool is_address)
{
    if (config_is_numeric(line->value) != is_address) {
        return options_fault(line,
            is_address ? "--ip %s is not an IP address; see --dns"
                       : "--dns %s is an IP address; see --ip",
            value_quote(line->value).text);
    }
    if (cert->host_count == HOSTS_MAX) {
        return options_fault(line, "more than %d times --dns and --ip", HOSTS_MAX);
    }
    cert->hosts[cert->host_count++] = line->value;
    return APP_OK;
}

/* APP_OK, or the exit code. */
static int
take_option(void *cert, const struct options *line)
{
    if (options_is(line, "dns") || options_is(line, "ip")) {
        return take_host(cert, line, options_is(line, "ip"));
    }
    return options_is(line, "days") ? take_days(cert, line) : APP_OK;
}

/* ---- Files ---- */

static int
report_made(
    const struct ctl *ctl, const struct ctl_path *cert, const struct ctl_path *key, const char *uri)
{
    if (ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:s,s:s*}", "ok", 1, "cert_file", cert->text, "key_file",
            key->text, "uri", uri));
        return APP_OK;
    }
    (void)printf("%s\n%s\n", cert->text, key->text);
    return APP_OK;
}

/* ---- ca ---- */

static int
make_ca(const struct cert *cert)
{
    const struct ctl_path cert_file = ctl_path("%s/ca.pem", cert->out);
    const struct ctl_path key_file = ctl_path("%s/ca.key", cert->out);
    struct reason reason;
    if (cert_file.text[0] == '\0') {
        return ctl_fail(cert->ctl, "--out is too long");
    }
    if (mkdir(cert->out, 0755) != 0 && errno != EEXIST) {
        return ctl_fail(cert->ctl, "cannot make the folder '%s': %s", cert->out, strerror(errno));
    }
    const struct tls_issue_ca ca = {
        .name = cert->name == NULL ? "mpreg authority" : cert->name,
        .now = log_sink_now().wall,
        .days = cert->days,
        .files = { .cert_file = cert_file.text, .key_file = key_file.text, .force = cert->force },
    };
    if (!tls_issue_create_ca(&ca, &reason)) {
        return ctl_fail(cert->ctl, "%s", reason.text);
    }
    return report_made(cert->ctl, &cert_file, &key_file, NULL);
}

/* ---- issue ---- */

/* The identity must read back to what was meant: then the far bridge understands it, too. */
static bool
make_uri(const struct cert *cert, char *uri, size_t size)
{
    struct tls_identity identity;
    int used = snprintf(uri, size, "spiffe://%s/federation/%s/bridge/%s",
        cert->domain == NULL ? DOMAIN_DEFAULT : cert->domain, cert->federation, cert->bridge);
    return used >= 0 && (size_t)used < size &&
           tls_identity_federation(SPAN(TLS_IDENTITY_DEFAULT), span_from_text(uri), &identity) &&
           strcmp(identity.federation, cert->federation) == 0 &&
           strcmp(identity.bridge, cert->bridge) == 0;
}

/* Whether one pair of the configuration still belongs together after the replacement. */
static bool
keeps_pair(const struct tls_issue_files *files, const char *cert_file, const char *key_file,
    struct reason *reason)
{
    const bool has_new_certificate = ctl_problems_is_same_place(cert_file, files->cert_file);
    const bool has_new_key = ctl_problems_is_same_place(key_file, files->key_file) ||
                             ctl_problems_is_same_place(key_file, files->cert_file);
    if (has_new_certificate != has_new_key) {
        reason_set(reason,
            "%s and %s belong together, and only one would be replaced; issue under another --out, "
            "and move both files",
            cert_file, key_file);
    }
    return has_new_certificate == has_new_key;
}

static bool
keeps_link_files(const struct config_bridge *config, const struct tls_issue_files *files,
    const char *new_cert_file, const char *new_key_file, struct reason *reason)
{
    bool can_work = true;
    for (size_t i = 0; can_work && i <= config->link_count; i++) {
        const char *cert_file = i == 0 ? config->tls.cert_file : config->links[i - 1].cert_file;
        const char *key_file = i == 0 ? config->tls.key_file : config->links[i - 1].key_file;
        can_work =
            keeps_pair(files, cert_file, key_file, reason) &&
            (!ctl_problems_is_same_place(cert_file, files->cert_file) ||
                ctl_problems_check_certificate(config,
                    (struct tls_verdict_bridge){ .destination = cert_file }, new_cert_file,
                    ctl_problems_is_same_place(key_file, cert_file) ? new_cert_file : new_key_file,
                    reason));
    }
    return can_work;
}

/* tls_issue_files.may_replace. The owner is the name of the bridge's file, which need not exist. */
static bool
may_replace(const struct tls_issue_files *files, const char *new_cert_file,
    const char *new_key_file, struct reason *reason)
{
    static struct yaml_errors errors;
    struct reason cause;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(files->owner, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    const bool can_work =
        config == NULL ||
        (keeps_pair(files, config->cluster.tls.cert_file, config->cluster.tls.key_file, &cause) &&
            keeps_pair(files, config->admin.tls.cert_file, config->admin.tls.key_file, &cause) &&
            keeps_link_files(config, files, new_cert_file, new_key_file, &cause));
    if (!can_work) {
        reason_set(reason,
            "nothing was changed, since the bridge of %s cannot work with this certificate: %s",
            (const char *)files->owner, cause.text);
    }
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
    return can_work;
}

static int
issue(const struct cert *cert)
{
    const struct options *line = &cert->ctl->line;
    bool is_bridge = cert->bridge != NULL;
    if (cert->ca == NULL) {
        return options_fault(line, "--ca DIR is missing: the folder that 'cert ca' made");
    }
    if ((cert->federation != NULL) != is_bridge) {
        return options_fault(line, "--federation and --bridge go together");
    }
    if (is_bridge == (cert->name != NULL)) {
        return options_fault(
            line, "write either --federation F --bridge B for a bridge, or --name NAME for a node");
    }
    char uri[1024];
    const struct ctl_path files[] = { ctl_path("%s/ca.pem", cert->ca),
        ctl_path("%s/ca.key", cert->ca), ctl_path("%s.pem", cert->out),
        ctl_path("%s.key", cert->out) };
    struct reason reason;
    if (files[0].text[0] == '\0' || files[2].text[0] == '\0') {
        return ctl_fail(cert->ctl, "--ca or --out is too long");
    }
    if (is_bridge && !make_uri(cert, uri, sizeof(uri))) {
        return ctl_fail(cert->ctl, "--domain, --federation and --bridge take printable characters "
                                   "other than '/' and space");
    }
    const struct ctl_path beside = ctl_path_beside(files[2].text, "bridge.yaml");
    const char *config_file = cert->ctl->config_file == NULL && strchr(cert->out, '/') != NULL &&
                                      access(beside.text, F_OK) == 0
                                  ? beside.text
                                  : ctl_local_config_file(cert->ctl);
    const bool is_new = access(files[2].text, F_OK) != 0 && access(files[3].text, F_OK) != 0;
    const struct tls_issue_request request = {
        .ca_cert_file = files[0].text,
        .ca_key_file = files[1].text,
        .name = is_bridge ? cert->bridge : cert->name,
        .uri = is_bridge ? uri : NULL,
        .hosts = cert->hosts,
        .host_count = cert->host_count,
        .is_for_links = ctl_problems_is_shared_certificate(config_file, files[2].text),
        .now = log_sink_now().wall,
        .days = cert->days,
        .files = { .cert_file = files[2].text,
            .key_file = files[3].text,
            .force = cert->force,
            .may_replace = is_new ? NULL : may_replace,
            .owner = config_file },
    };
    if (!tls_issue_create_certificate(&request, &reason)) {
        return ctl_fail(cert->ctl, "%s", reason.text);
    }
    int code = report_made(cert->ctl, &files[2], &files[3], request.uri);
    ctl_problems_warn_of_file(cert->ctl, config_file, files[2].text);
    ctl_carry_print_for_file(cert->ctl, config_file, files[2].text);
    return code;
}

/* ---- The verbs ---- */

int
ctl_cert_make(struct ctl *ctl)
{
    struct cert cert = { .ctl = ctl };
    if (!ctl_read(ctl, take_option, &cert)) {
        return ctl->exit_code;
    }
    cert.out = ctl_option(ctl, "out");
    cert.name = ctl_option(ctl, "name");
    cert.ca = ctl_option(ctl, "ca");
    cert.federation = ctl_option(ctl, "federation");
    cert.bridge = ctl_option(ctl, "bridge");
    cert.domain = ctl_option(ctl, "domain");
    cert.force = ctl_option(ctl, "force") != NULL;
    if (cert.out == NULL) {
        return options_fault(&ctl->line, "--out is missing");
    }
    return strcmp(ctl->command->name, "ca") == 0 ? make_ca(&cert) : issue(&cert);
}
