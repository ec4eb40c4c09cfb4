/* SPDX-License-Identifier: Apache-2.0 */
/* peers_json.h - reads the JSON records that `mpregctl peer` keeps in peers_dir, for --check and for mpregctl. */
#ifndef ADMIN_COMMON_PEERS_JSON_H
#define ADMIN_COMMON_PEERS_JSON_H

#include "base/buf.h"
#include "config/config_bridge.h"

/* After a partner's name in peers_dir: the record of the last completed exchange. */
#define PEERS_JSON_RECORD ".d/exchange.json"

/* A limit for the buffer of peers_json_read_authorities(). */
#define PEERS_JSON_AUTHORITIES_SIZE_MAX ((size_t)16 * 1024 * 1024)

/*
 * Append, as PEM, the authorities that we have sent to partners, from the files `peers_dir`/NAME.d/`pattern`. `peers_dir` may be
 * NULL. Files that cannot be read are skipped.
 */
void peers_json_read_authorities(const char *peers_dir, const char *pattern, struct buf *out);

/* The identity that the link's partner has got from us in an invitation or reply. Empty: none is recorded. */
struct reason peers_json_read_identity(
    const struct config_bridge *config, const struct config_link *link);

/* Whether the link's certificate has that identity, if there is one. false is only a *warning, since the partner may have edited its link. */
MUST_CHECK bool peers_json_check_identity(const struct config_bridge *config,
    const struct config_link *link, const struct tls_context *tls, struct reason *warning);

#endif
