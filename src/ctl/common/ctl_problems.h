/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_problems.h - why a valid configuration cannot work on this host. `problems` is a JSON array of texts. */
#ifndef CTL_SETUP_CTL_PROBLEMS_H
#define CTL_SETUP_CTL_PROBLEMS_H

#include "admin/common/config_check.h"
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

/* The kinds of config_check() that mpregctl takes for faults, and for warnings. */
#define CTL_PROBLEMS_FAULTS   (PROBLEM_PORT | PROBLEM_AUTHORITY | PROBLEM_FILE | PROBLEM_CERTIFICATE)
#define CTL_PROBLEMS_WARNINGS (PROBLEM_CAUTION | PROBLEM_LIST | PROBLEM_PARTNER)

/* "FILE:LINE:COLUMN", or for line 0, which is the file as a whole, "FILE". */
struct ctl_path ctl_problems_place(const char *file, int64_t line, int64_t column);

/* config_check(), which needs no callback here. */
void ctl_problems_add(json_t *problems, struct config_check check);

/* Read the context of the links, and add the faults. Returns it, for tls_context_unref(); NULL: there is none. */
MUST_CHECK struct tls_context *ctl_problems_add_certificates(
    json_t *problems, const struct config_bridge *config);

/* Certificates of single links that the bridge `sibling` cannot present. */
void ctl_problems_add_sibling(
    json_t *problems, const struct config_bridge *config, const char *sibling);

/* A certificate of cluster.tls that is not issued for the advertised address. */
void ctl_problems_add_cluster_name(json_t *problems, const struct config_bridge *config);

/* Addresses to listen on that this host does not have. */
void ctl_problems_add_addresses(json_t *problems, const struct config_bridge *config);

/* Whether both name one file, also if that has been removed. `own` may be NULL. */
bool ctl_problems_is_same_place(const char *own, const char *file);

/* Whether `file` is the tls.cert_file of this configuration. */
bool ctl_problems_is_shared_certificate(const char *config_file, const char *file);

#endif
