/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_certificates.c - see daemon_certificates.h. A start tolerates some of these errors, so that other links work. */
#include "app/daemon_certificates.h"

#include <stdio.h>

#include <unistd.h>

#include "admin/common/peers_json.h"
#include "app/daemon.h"
#include "config/config_tls_warnings.h"
#include "host/tls/tls_verdict.h"

static int
check_ports(const char *program, const struct config_cluster *cluster,
    const struct config_admin *admin, const struct config_tls_warnings *warnings)
{
    const struct config_tls *const ports[] = { &cluster->tls, &admin->tls };
    int code = APP_OK;
    for (size_t i = 0; i < COUNT_OF(ports); i++) {
        struct reason reason;
        const struct tls_peer_files files = { .cert_file = ports[i]->cert_file,
            .key_file = ports[i]->key_file,
            .ca_file = ports[i]->ca_file };
        if (ports[i]->yaml != NULL && !tls_verdict_for_port(&files, log_sink_now().wall, &reason)) {
            daemon_complain(program, reason.text);
            code = APP_DIFFERENT;
        }
    }
    for (size_t i = 0; i < warnings->count; i++) {
        const struct config_tls_warning *warning = &warnings->items[i];
        (void)fprintf(stderr, "warning: %s: %s\n", warning->key, warning->reason.text);
    }
    return code;
}

int
daemon_check_node_certificates(
    const char *program, const struct config_cluster *node, const struct config_admin *admin)
{
    const struct config_tls_warnings warnings = config_tls_check_node(node, admin);
    return check_ports(program, node, admin, &warnings);
}

/* deploy/helm/files/check.sh matches the text of this message. */
static void
complain_of_link(const char *program, const struct config_link *link, const char *cause)
{
    (void)fprintf(
        stderr, "%s: link '%s' cannot use its certificate: %s\n", program, link->name, cause);
}

/* Also prints a warning about a successor in the file. */
static bool
check_file(const struct tls_verdict_bridge *bridge, const char *cert_file, const char *key_file,
    struct reason *reason)
{
    bool can_work = tls_verdict_for_links(bridge, cert_file, key_file, reason);
    if (can_work && !tls_verdict_for_successors(bridge, cert_file, key_file, reason)) {
        (void)fprintf(stderr, "warning: %s\n", reason->text);
    }
    return can_work;
}

/* The certificates that a start would use, but that partners would refuse. */
static bool
check_verdicts(
    const char *program, const struct config_bridge *config, const struct tls_context *tls)
{
    struct mem mem;
    struct buf announced;
    mem_init(&mem, 4 * PEERS_JSON_AUTHORITIES_SIZE_MAX);
    buf_init(&announced, &mem, PEERS_JSON_AUTHORITIES_SIZE_MAX);
    peers_json_read_authorities(config->peers_dir, "*.json", &announced);
    const struct tls_verdict_bridge bridge = { .settings = *tls_context_settings(tls),
        .config_file = yaml_doc_name(config->doc),
        .announced = buf_span(&announced),
        .now = log_sink_now().wall };
    struct reason reason;
    bool can_work = check_file(&bridge, config->tls.cert_file, config->tls.key_file, &reason);
    if (!can_work) {
        daemon_complain(program, reason.text);
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (link->cert_file != NULL &&
            tls_context_link_has_certificate(tls, span_from_text(link->name)) &&
            !check_file(&bridge, link->cert_file, link->key_file, &reason)) {
            complain_of_link(program, link, reason.text);
            can_work = false;
        }
    }
    buf_destroy(&announced);
    return can_work;
}

int
daemon_check_bridge_certificates(
    const char *program, const struct config_bridge *config, const struct tls_context *tls)
{
    const struct config_tls_warnings warnings = config_tls_check_bridge(config);
    int code = check_ports(program, &config->cluster, &config->admin, &warnings);
    if (tls == NULL) {
        return config->tls.yaml == NULL ? code : APP_DIFFERENT;
    }
    /* A certificate's own fault comes first, since the warnings about partners may follow from it. */
    code = check_verdicts(program, config, tls) ? code : APP_DIFFERENT;
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        /* A link's file that is absent stays a warning: it may be delivered later. */
        if (!tls_context_link_has_certificate(tls, span_from_text(link->name)) &&
            access(link->cert_file, R_OK) == 0 && access(link->key_file, R_OK) == 0) {
            complain_of_link(program, link, "see the warning about that link");
            code = APP_DIFFERENT;
        }
        struct reason warning;
        if (!peers_json_check_certificate(config, link, log_sink_now().wall, &warning)) {
            (void)fprintf(stderr, "warning: %s\n", warning.text);
        }
    }
    return code;
}
