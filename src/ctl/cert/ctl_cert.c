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
        .files = { .cert_file = files[2].text, .key_file = files[3].text, .force = cert->force },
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
