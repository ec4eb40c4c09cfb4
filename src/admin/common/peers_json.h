/* SPDX-License-Identifier: Apache-2.0 */
/* peers_json.h - reads the JSON records that `mpregctl peer` keeps in peers_dir, for --check and for mpregctl. */
#ifndef ADMIN_COMMON_PEERS_JSON_H
#define ADMIN_COMMON_PEERS_JSON_H

#include "base/buf.h"
#include "config/config_bridge.h"

/* After a partner's name in peers_dir: the record of the last completed exchange. */
#define PEERS_JSON_RECORD ".d/exchange.json"

/* Likewise: the last update that we have written for the partner. */
#define PEERS_JSON_UPDATE ".d/update.json"

/* A key of that file, and not of the update that is sent: as PEM, the authorities that `keep_authorities` leaves in place. */
#define PEERS_JSON_KEPT "kept_authorities"

/* A limit for the buffer of peers_json_read_authorities(). */
#define PEERS_JSON_AUTHORITIES_SIZE_MAX ((size_t)16 * 1024 * 1024)

/*
 * Append, as PEM, the authorities that we have sent to partners, from the files `peers_dir`/NAME.d/`pattern`. `peers_dir` may be
 * NULL. Files that cannot be read are skipped.
 */
void peers_json_read_authorities(const char *peers_dir, const char *pattern, struct buf *out);

/* The identity that the link's partner expects of this bridge, by our invitation or reply. Empty: none is recorded. */
struct reason peers_json_read_identity(
    const struct config_bridge *config, const struct config_link *link);

/*
 * Append, as PEM, the authorities that the partner `federation` trusts once it has accepted all that `peer` has written for it. false:
 * the records do not say.
 */
MUST_CHECK bool peers_json_read_trust(
    const struct config_bridge *config, const char *federation, struct buf *out);

/*
 * Whether the link's certificate, and each successor in its file, has the identity that the partner expects, and leads to an authority that it has got. false is only a
 * *warning, since the partner may have edited its link.
 */
MUST_CHECK bool peers_json_check_certificate(const struct config_bridge *config,
    const struct config_link *link, struct wall now, struct reason *warning);

#endif
