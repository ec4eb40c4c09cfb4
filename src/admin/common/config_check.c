/* SPDX-License-Identifier: Apache-2.0 */
/* config_check.c - see config_check.h. */
#include "admin/common/config_check.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "admin/common/peers_json.h"
#include "config/config_tls_warnings.h"
#include "host/tls/tls_verdict.h"

struct checking {
    const struct config_check *check;
    struct wall now;
    unsigned found;
};

static bool
wants(const struct checking *checking, enum config_problem_kind kind)
{
    return (checking->check->kinds & kind) != 0;
}

/* Does nothing without a text, or for a kind that was not asked for. */
static void
report(struct checking *checking, struct config_problem problem)
{
    if (problem.text != NULL && wants(checking, problem.kind)) {
        checking->found |= problem.kind;
        checking->check->report(checking->check->owner, &problem);
    }
}

static void
check_port(struct checking *checking, const char *key, const struct config_tls *tls)
{
    struct reason reason;
    const struct tls_peer_files files = {
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
    if (wants(checking, PROBLEM_PORT) && tls->yaml != NULL &&
        !tls_verdict_for_port(&files, checking->now, &reason)) {
        report(
            checking, (struct config_problem){ PROBLEM_PORT, key, NULL, tls->yaml, reason.text });
    }
}

static void
check_cautions(struct checking *checking)
{
    const struct config_check *check = checking->check;
    const struct config_tls_warnings warnings =
        check->bridge != NULL ? config_tls_check_bridge(check->bridge)
                              : config_tls_check_node(check->node, check->admin);
    for (size_t i = 0; i < warnings.count; i++) {
        const struct config_tls_warning *warning = &warnings.items[i];
        report(checking, (struct config_problem){ PROBLEM_CAUTION, warning->key, NULL,
                             warning->place, warning->reason.text });
    }
}

static void
check_authority(struct checking *checking, const char *config_file)
{
    const char *slash = strrchr(config_file, '/');
    int folder_size = slash == NULL ? 0 : (int)(slash + 1 - config_file);
    char cert_file[PATH_MAX];
    char key_file[PATH_MAX];
    struct reason reason;
    (void)snprintf(cert_file, sizeof(cert_file), "%.*sauthority/ca.pem", folder_size, config_file);
    (void)snprintf(key_file, sizeof(key_file), "%.*sauthority/ca.key", folder_size, config_file);
    if (!tls_verdict_for_authority(cert_file, key_file, &reason)) {
        report(checking, (struct config_problem){ PROBLEM_AUTHORITY, .text = reason.text });
    }
}

/* A folder that is absent is no problem: the start or the service manager may create it. */
static void
check_state_dir(struct checking *checking, const struct config_bridge *config)
{
    struct stat status;
    struct reason reason;
    if (stat(config->state_dir, &status) == 0 ? !S_ISDIR(status.st_mode) : errno == ENOTDIR) {
        reason_set(&reason, "cannot open state_dir %s: %s; name a folder", config->state_dir,
            strerror(ENOTDIR));
        report(checking, (struct config_problem){
                             PROBLEM_STATE_DIR, "state_dir", NULL, config->yaml, reason.text });
    }
}

/* Report the faults and warnings that the TLS context noted when it read the files. */
static void
check_files(
    struct checking *checking, const struct config_bridge *config, const struct tls_context *tls)
{
    report(checking, (struct config_problem){
                         PROBLEM_FILE, NULL, NULL, config->tls.yaml, tls_context_fault(tls) });
    report(checking, (struct config_problem){ PROBLEM_LIST, NULL, NULL, config->tls.yaml,
                         tls_context_sibling_warning(tls) });
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        const struct span name = span_from_text(link->name);
        const struct tls_link_faults faults = tls_context_link_faults(tls, name);
        for (size_t k = 0; k < faults.count; k++) {
            report(checking, (struct config_problem){
                                 PROBLEM_FILE, NULL, link->name, link->yaml, faults.texts[k] });
        }
        report(checking, (struct config_problem){ PROBLEM_LIST, NULL, link->name, link->yaml,
                             tls_context_link_warning(tls, name) });
    }
}

/* The link's own certificate, or without a link that of `tls`. */
static void
check_certificate(struct checking *checking, const struct tls_verdict_bridge *bridge,
    const struct config_link *link)
{
    const struct config_bridge *config = checking->check->bridge;
    const char *cert_file = link != NULL ? link->cert_file : config->tls.cert_file;
    const char *key_file = link != NULL ? link->key_file : config->tls.key_file;
    const struct yaml_node *place = link != NULL ? link->yaml : config->tls.yaml;
    struct reason reason;
    if (!tls_verdict_for_links(bridge, cert_file, key_file, &reason)) {
        report(checking, (struct config_problem){ PROBLEM_CERTIFICATE, NULL,
                             link != NULL ? link->name : NULL, place, reason.text });
    } else if (wants(checking, PROBLEM_SUCCESSOR) &&
               !tls_verdict_for_successors(bridge, cert_file, key_file, &reason)) {
        report(
            checking, (struct config_problem){ PROBLEM_SUCCESSOR, NULL, NULL, place, reason.text });
    }
}

static void
check_certificates(
    struct checking *checking, const struct config_bridge *config, const struct tls_context *tls)
{
    struct mem mem;
    struct buf announced;
    mem_init(&mem, 4 * PEERS_JSON_AUTHORITIES_SIZE_MAX);
    buf_init(&announced, &mem, PEERS_JSON_AUTHORITIES_SIZE_MAX);
    peers_json_read_authorities(config->peers_dir, "*.json", &announced);
    const struct tls_verdict_bridge bridge = { .settings = *tls_context_settings(tls),
        .config_file = yaml_doc_name(config->doc),
        .announced = buf_span(&announced),
        .now = checking->now };
    check_certificate(checking, &bridge, NULL);
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (link->cert_file != NULL &&
            tls_context_link_has_certificate(tls, span_from_text(link->name))) {
            check_certificate(checking, &bridge, link);
        }
    }
    buf_destroy(&announced);
}

unsigned
config_check(const struct config_check *check)
{
    const struct config_bridge *config = check->bridge;
    struct checking checking = { check, log_sink_now().wall, 0 };
    check_port(&checking, config != NULL ? "cluster.tls" : "node.tls",
        config != NULL ? &config->cluster.tls : &check->node->tls);
    check_port(&checking, "admin.tls", config != NULL ? &config->admin.tls : &check->admin->tls);
    if (wants(&checking, PROBLEM_CAUTION)) {
        check_cautions(&checking);
    }
    if (config != NULL && config->tls.yaml != NULL && wants(&checking, PROBLEM_AUTHORITY)) {
        check_authority(&checking, yaml_doc_name(config->doc));
    }
    if (config != NULL && config->state_dir != NULL && wants(&checking, PROBLEM_STATE_DIR)) {
        check_state_dir(&checking, config);
    }
    if (config == NULL || check->tls == NULL) {
        return checking.found;
    }
    check_files(&checking, config, check->tls);
    if (wants(&checking, PROBLEM_CERTIFICATE)) {
        check_certificates(&checking, config, check->tls);
    }
    for (size_t i = 0; wants(&checking, PROBLEM_PARTNER) && i < config->link_count; i++) {
        struct reason reason;
        if (!peers_json_check_certificate(config, &config->links[i], checking.now, &reason)) {
            report(&checking, (struct config_problem){ PROBLEM_PARTNER, NULL, NULL,
                                  config->links[i].yaml, reason.text });
        }
    }
    return checking.found;
}

void
config_check_warn(void *errors, const struct config_problem *problem)
{
    if (problem->link != NULL) {
        YAML_WARN(errors, problem->place, "link '%s': %s", problem->link, problem->text);
    } else {
        YAML_WARN(errors, problem->place, "%s: %s", problem->key != NULL ? problem->key : "tls",
            problem->text);
    }
}
