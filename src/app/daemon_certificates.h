/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_certificates.h - the certificates' part of --check. Each function reports what it finds, and returns the exit code. */
#ifndef APP_DAEMON_CERTIFICATES_H
#define APP_DAEMON_CERTIFICATES_H

#include "config/config_bridge.h"

/* The files of node.tls and admin.tls. Warnings do not change the exit code. */
int daemon_check_node_certificates(
    const char *program, const struct config_cluster *node, const struct config_admin *admin);

/* The same for a bridge's ports, and the certificates for links. `tls` is what config_bridge_read_tls() has returned. */
int daemon_check_bridge_certificates(
    const char *program, const struct config_bridge *config, const struct tls_context *tls);

#endif
