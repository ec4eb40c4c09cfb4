/* SPDX-License-Identifier: Apache-2.0 */
/* config_tls_warnings.c - see config_tls_warnings.h. */
#include "config/config_tls_warnings.h"

#include <string.h>

#include "host/loop/log_sink.h"
#include "host/tls/tls_verdict.h"

static struct tls_peer_files
files_of(const struct config_tls *tls)
{
    return (struct tls_peer_files){
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
}

bool
config_tls_check_cluster_name(const struct config_cluster *cluster, struct reason *reason)
{
    const char *host = cluster->advertise.address.host;
    const struct tls_peer_files files = files_of(&cluster->tls);
    if (cluster->advertise.secure && cluster->listen.secure && files.cert_file != NULL &&
        !tls_verdict_names_host(&files, host)) {
        reason_set(reason, TLS_VERDICT_WRONG_HOST, files.cert_file, host);
        return false;
    }
    return true;
}

bool
config_tls_check_cluster_chain(const struct config_cluster *cluster, struct reason *reason)
{
    const struct tls_peer_files files = files_of(&cluster->tls);
    /* The members are taken to have the same ca_file and require_client_cert. */
    const struct tls_verdict_use use = { .serves = cluster->listen.secure,
        .dials = cluster->tls.ca_file != NULL && cluster->tls.require_client_cert,
        .shares_ca_file = true };
    return tls_verdict_for_peers(&files, &use, log_sink_now().wall, reason);
}

void
config_tls_warn_of_refusal(struct yaml_errors *errors, const char *key,
    const struct config_tls *used, const struct yaml_node *place)
{
    struct reason reason;
    const struct tls_peer_files files = files_of(used);
    if (used->yaml == NULL || place == NULL) {
        return;
    }
    /* A certificate that is not valid yet is among the other warnings. */
    if (!tls_verdict_for_port(&files, log_sink_now().wall, &reason)) {
        YAML_WARN(errors, place, "%s: %s", key, reason.text);
    }
}

static void
add_warning(struct config_tls_warnings *warnings, const char *key, const struct yaml_node *place,
    const struct reason *reason)
{
    CHECK(warnings->count < COUNT_OF(warnings->items));
    warnings->items[warnings->count++] = (struct config_tls_warning){ key, place, *reason };
}

/* Returns whether it has warned. */
static bool
warn_of_skipped_part(struct config_tls_warnings *warnings, const char *key,
    const struct yaml_node *place, const char *file)
{
    struct reason reason;
    bool is_whole = tls_verdict_is_read_whole(file, &reason);
    if (!is_whole) {
        add_warning(warnings, key, place, &reason);
    }
    return !is_whole;
}

static struct config_tls_warnings
check_ports(
    const char *cluster_key, const struct config_cluster *cluster, const struct config_admin *admin)
{
    struct config_tls_warnings warnings = { .count = 0 };
    struct reason reason;
    if (!config_tls_check_cluster_name(cluster, &reason)) {
        add_warning(&warnings, cluster_key, cluster->tls.yaml, &reason);
    }
    if (!config_tls_check_cluster_chain(cluster, &reason)) {
        add_warning(&warnings, cluster_key, cluster->tls.yaml, &reason);
    }
    const char *host = admin->listen.host;
    /* A wildcard address has only zeros. */
    bool is_one_address =
        admin->listen.port != 0 && config_is_numeric(host) && host[strspn(host, "0.:")] != '\0';
    const struct tls_peer_files files = files_of(&admin->tls);
    const struct tls_verdict_use use = { .serves = true, .address = is_one_address ? host : NULL };
    if (!tls_verdict_for_peers(&files, &use, log_sink_now().wall, &reason)) {
        add_warning(&warnings, "admin.tls", admin->tls.yaml, &reason);
    }
    (void)warn_of_skipped_part(&warnings, cluster_key, cluster->tls.yaml, cluster->tls.cert_file);
    (void)warn_of_skipped_part(&warnings, cluster_key, cluster->tls.yaml, cluster->tls.ca_file);
    (void)warn_of_skipped_part(&warnings, "admin.tls", admin->tls.yaml, admin->tls.cert_file);
    (void)warn_of_skipped_part(&warnings, "admin.tls", admin->tls.yaml, admin->tls.ca_file);
    return warnings;
}

struct config_tls_warnings
config_tls_check_bridge(const struct config_bridge *config)
{
    struct config_tls_warnings warnings =
        check_ports("cluster.tls", &config->cluster, &config->admin);
    const char *ca_file = config->alerts.webhook.ca_file;
    struct reason reason;
    if (ca_file != NULL && !tls_verdict_for_webhook(ca_file, &reason)) {
        add_warning(&warnings, "alerts.webhook.ca_file", config->alerts.webhook.yaml, &reason);
    }
    (void)warn_of_skipped_part(&warnings, "tls", config->tls.yaml, config->tls.cert_file);
    /* Of the links' own files, only the first is named. */
    bool has_warned = false;
    for (size_t i = 0; !has_warned && i < config->link_count; i++) {
        has_warned = warn_of_skipped_part(
            &warnings, "links", config->links[i].yaml, config->links[i].cert_file);
    }
    return warnings;
}

struct config_tls_warnings
config_tls_check_node(const struct config_cluster *node, const struct config_admin *admin)
{
    return check_ports("node.tls", node, admin);
}
