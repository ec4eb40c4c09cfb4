/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_problems.h - why a valid configuration cannot work on this host. `problems` is a JSON array of texts. */
#ifndef CTL_SETUP_CTL_PROBLEMS_H
#define CTL_SETUP_CTL_PROBLEMS_H

#include "ctl/common/ctl_local.h"
#include "host/tls/tls_verdict.h"

/*
 * tls_verdict_for_links() for a certificate of `config`, which may be loaded partly. `options` has what differs from a check of
 * the bridge as it is: config_file, authority_file, key_is_optional, allows_unknown_root, now and settings.bridge.
 */
MUST_CHECK bool ctl_problems_check_certificate(const struct config_bridge *config,
    struct tls_verdict_bridge options, const char *cert_file, const char *key_file,
    struct reason *reason);

/* Warn if `file`, which was just written, is a certificate for links in `config_file`, and cannot work or lacks its identity. */
void ctl_problems_warn_of_file(const struct ctl *ctl, const char *config_file, const char *file);

/*
 * Certificates, keys, authorities and revocation lists, in each place of the configuration. Returns the context of the links,
 * for tls_context_unref(); NULL: there is none.
 */
MUST_CHECK struct tls_context *ctl_problems_add_certificates(
    json_t *problems, const struct config_bridge *config);

/* The files of one port, whose section is `key`. */
void ctl_problems_add_port(json_t *problems, const char *key, const struct config_tls *tls);

/* Certificates of single links that the bridge `sibling` cannot present. */
void ctl_problems_add_sibling(
    json_t *problems, const struct config_bridge *config, const char *sibling);

/* A certificate of cluster.tls that is not issued for the advertised address. */
void ctl_problems_add_cluster_name(json_t *problems, const struct config_bridge *config);

/* The warnings of config_tls_check_bridge(), or of config_tls_check_node() for a node's file. They include the one above. */
void ctl_problems_add_warnings(json_t *problems, const struct config_bridge *config);

/* Revocation lists that cannot be used, although their files are in use. */
void ctl_problems_add_lists(json_t *problems, const struct tls_context *tls);

/* Addresses to listen on that this host does not have. */
void ctl_problems_add_addresses(json_t *problems, const struct config_bridge *config);

/* Whether `file` is the tls.cert_file of this configuration. */
bool ctl_problems_is_shared_certificate(const char *config_file, const char *file);

#endif
