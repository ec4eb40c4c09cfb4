/* SPDX-License-Identifier: Apache-2.0 */
/* peers_json.h - reads the JSON records that `mpregctl peer` keeps in peers_dir, for --check and for mpregctl. */
#ifndef ADMIN_COMMON_PEERS_JSON_H
#define ADMIN_COMMON_PEERS_JSON_H

#include "base/buf.h"

/* A limit for the buffer of peers_json_read_authorities(). */
#define PEERS_JSON_AUTHORITIES_SIZE_MAX ((size_t)16 * 1024 * 1024)

/*
 * Append, as PEM, the authorities that we have sent to partners, from the files `peers_dir`/NAME.d/`pattern`. `peers_dir` may be
 * NULL. Files that cannot be read are skipped.
 */
void peers_json_read_authorities(const char *peers_dir, const char *pattern, struct buf *out);

#endif
