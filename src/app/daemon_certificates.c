/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_certificates.c - see daemon_certificates.h. A start tolerates some of these errors, so that other links work. */
#include "app/daemon_certificates.h"

#include <unistd.h>

#include "app/daemon.h"
#include "host/tls/tls_peer.h"

int
daemon_check_port_certificates(
    const char *program, const struct config_cluster *cluster, const struct config_admin *admin)
{
    const struct config_tls *const ports[] = { &cluster->tls, &admin->tls };
    int code = APP_OK;
    for (size_t i = 0; i < COUNT_OF(ports); i++) {
        struct reason reason;
        const struct tls_peer_files files = { .cert_file = ports[i]->cert_file,
            .key_file = ports[i]->key_file,
            .ca_file = ports[i]->ca_file };
        if (ports[i]->yaml != NULL && !tls_peer_check(&files, log_sink_now().wall, &reason)) {
            daemon_complain(program, reason.text);
            code = APP_DIFFERENT;
        }
    }
    return code;
}

int
daemon_check_bridge_certificates(
    const char *program, const struct config_bridge *config, const struct tls_context *tls)
{
    int code = daemon_check_port_certificates(program, &config->cluster, &config->admin);
    if (tls == NULL) {
        return config->tls.yaml == NULL ? code : APP_DIFFERENT;
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        /* A link's file that is absent stays a warning: it may be delivered later. */
        if (!tls_context_link_has_certificate(tls, span_from_text(link->name)) &&
            access(link->cert_file, R_OK) == 0 && access(link->key_file, R_OK) == 0) {
            struct reason reason;
            reason_set(&reason, "link '%s' cannot use its certificate", link->name);
            daemon_complain(program, reason.text);
            code = APP_DIFFERENT;
        }
    }
    return code;
}
