/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_tls_warnings.h - certificate files with which a program starts, but with which its connections probably fail.
 *
 * What the peers trust is not known here, so these are only warnings. --check, a reload, doctor and cert show print them.
 */
#ifndef CONFIG_CONFIG_TLS_WARNINGS_H
#define CONFIG_CONFIG_TLS_WARNINGS_H

#include "config/config_bridge.h"

#define CONFIG_TLS_WARNINGS_MAX 10u

struct config_tls_warnings {
    size_t count;
    struct config_tls_warning {
        const char *key;               /* of the configuration */
        const struct yaml_node *place; /* of that key */
        struct reason reason;          /* the file, the cause and the remedy */
    } items[CONFIG_TLS_WARNINGS_MAX];
};

/* For cluster.tls, admin.tls, alerts.webhook.ca_file, and skipped parts of the certificates for links. `config` may be loaded partly. */
struct config_tls_warnings config_tls_check_bridge(const struct config_bridge *config);

/* For node.tls and admin.tls. */
struct config_tls_warnings config_tls_check_node(
    const struct config_cluster *node, const struct config_admin *admin);

/* For a reload: warn if a running program or its peers would refuse the present files of `used`. `key` and `place` name them in the new configuration. */
void config_tls_warn_of_refusal(struct yaml_errors *errors, const char *key,
    const struct config_tls *used, const struct yaml_node *place);

/* Two of the checks of cluster.tls: that it names the advertised host, and that its chain and usage fit. false: *reason says why not. */
MUST_CHECK bool config_tls_check_cluster_name(
    const struct config_cluster *cluster, struct reason *reason);
MUST_CHECK bool config_tls_check_cluster_chain(
    const struct config_cluster *cluster, struct reason *reason);

#endif
