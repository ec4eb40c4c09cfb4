/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_snapshot.h - the texts of bridge.yaml, its peer files and its policies in one file, from which a bridge can start.
 *
 * Certificates, keys and tokens are not part of it: a running bridge also reads those from their own files.
 * config_renames.h finds certificates and keys that have another name by now.
 * The file has a header, then the path and the text of each file, each ended by NUL, and last the SHA-256 of all that.
 */
#ifndef CONFIG_CONFIG_SNAPSHOT_H
#define CONFIG_CONFIG_SNAPSHOT_H

#include "config/config_bridge.h"

/* Append all but the checksum. `policies` are the files of the configuration's links. */
void config_snapshot_encode(
    const struct config_bridge *config, const struct policy_set *policies, struct buf *out);

/* Add the checksum, and replace the file atomically. Blocks. false: errno says why. */
MUST_CHECK bool config_snapshot_write(const char *file, struct buf *encoded);

/* As config_bridge_load() of `path` with CONFIG_LOAD_TO_RUN, but from the snapshot in `file`. */
MUST_CHECK struct config_bridge *config_snapshot_load(
    const char *file, const char *path, struct yaml_errors *errors);

#endif
