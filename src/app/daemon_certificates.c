/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_certificates.c - see daemon_certificates.h. A start tolerates some of these errors, so that other links work. */
#include "app/daemon_certificates.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>

#include <unistd.h>

#include "app/daemon.h"
#include "host/tls/tls_verdict.h"

#define ANNOUNCED_SIZE_MAX ((size_t)16 * 1024 * 1024)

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
        if (ports[i]->yaml != NULL && !tls_verdict_for_port(&files, log_sink_now().wall, &reason)) {
            daemon_complain(program, reason.text);
            code = APP_DIFFERENT;
        }
    }
    return code;
}

/* Append the authorities that `mpregctl peer` has sent to partners. Its JSON files are valid YAML. */
static void
read_announced(const char *peers_dir, struct buf *out)
{
    static struct yaml_errors errors;
    char pattern[PATH_MAX];
    glob_t files = { 0 };
    (void)snprintf(pattern, sizeof(pattern), "%s/*.d/*.json", peers_dir);
    bool found = glob(pattern, 0, NULL, &files) == 0;
    for (size_t i = 0; found && i < files.gl_pathc; i++) {
        yaml_errors_init(&errors);
        struct yaml_doc *doc = yaml_load_file(files.gl_pathv[i], NULL, &errors);
        const struct yaml_node *file = doc == NULL ? NULL : yaml_doc_root(doc);
        const struct yaml_node *cards[] = { file, yaml_find(file, "own"),
            yaml_find(file, "invitation") };
        for (size_t k = 0; k < COUNT_OF(cards); k++) {
            const struct yaml_node *authority = yaml_find(cards[k], "authority");
            if (authority != NULL && authority->kind == YAML_SCALAR) {
                buf_add_text(out, authority->text);
            }
        }
        yaml_doc_free(doc);
        yaml_errors_destroy(&errors);
    }
    globfree(&files);
}

/* deploy/helm/files/check.sh knows these words. */
static void
complain_of_link(const char *program, const struct config_link *link, const char *cause)
{
    (void)fprintf(
        stderr, "%s: link '%s' cannot use its certificate: %s\n", program, link->name, cause);
}

/* The certificates that a start would use, but that partners would refuse. */
static bool
check_verdicts(
    const char *program, const struct config_bridge *config, const struct tls_context *tls)
{
    struct mem mem;
    struct buf announced;
    mem_init(&mem, 4 * ANNOUNCED_SIZE_MAX);
    buf_init(&announced, &mem, ANNOUNCED_SIZE_MAX);
    if (config->peers_dir != NULL) {
        read_announced(config->peers_dir, &announced);
    }
    const struct tls_verdict_bridge bridge = { .settings = *tls_context_settings(tls),
        .config_file = yaml_doc_name(config->doc),
        .announced = buf_span(&announced),
        .now = log_sink_now().wall };
    struct reason reason;
    bool can_work =
        tls_verdict_for_links(&bridge, config->tls.cert_file, config->tls.key_file, &reason);
    if (!can_work) {
        daemon_complain(program, reason.text);
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (link->cert_file != NULL &&
            tls_context_link_has_certificate(tls, span_from_text(link->name)) &&
            !tls_verdict_for_links(&bridge, link->cert_file, link->key_file, &reason)) {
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
    int code = daemon_check_port_certificates(program, &config->cluster, &config->admin);
    if (tls == NULL) {
        return config->tls.yaml == NULL ? code : APP_DIFFERENT;
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        /* A link's file that is absent stays a warning: it may be delivered later. */
        if (!tls_context_link_has_certificate(tls, span_from_text(link->name)) &&
            access(link->cert_file, R_OK) == 0 && access(link->key_file, R_OK) == 0) {
            complain_of_link(program, link, "see the warning above");
            code = APP_DIFFERENT;
        }
    }
    return check_verdicts(program, config, tls) ? code : APP_DIFFERENT;
}
