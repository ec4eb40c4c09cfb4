/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_problems.h - why a valid configuration cannot work on this host. Each function appends texts to a JSON array. */
#ifndef CTL_SETUP_CTL_PROBLEMS_H
#define CTL_SETUP_CTL_PROBLEMS_H

#include "ctl/common/ctl_local.h"

/*
 * Certificates, keys, authorities and revocation lists, in each place of the configuration. Returns the context of the links,
 * for tls_context_unref(); NULL: there is none.
 */
MUST_CHECK struct tls_context *ctl_problems_add_certificates(
    json_t *problems, const struct config_bridge *config);

/* Addresses to listen on that this host does not have. */
void ctl_problems_add_addresses(json_t *problems, const struct config_bridge *config);

#endif
