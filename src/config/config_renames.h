/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_renames.h - finds the certificates and keys of a snapshot (config_snapshot.h) that a refused change has renamed.
 *
 * Where a file of the snapshot's configuration is gone, and the same key of the refused configuration names a readable one,
 * that is used. It has the effect of new contents under the old name. With `refused` NULL, nothing changes.
 */
#ifndef CONFIG_CONFIG_RENAMES_H
#define CONFIG_CONFIG_RENAMES_H

#include "config/config_bridge.h"

/* The configuration on the disk, despite its errors, for config_bridge_free(). NULL: it is not YAML. */
MUST_CHECK struct config_bridge *config_renames_load(const char *path);

/* All files but those of links, while their names are still relative to `folder`. */
void config_renames_follow(
    struct config_bridge *config, const char *folder, const struct config_bridge *refused);

/* The files of links that have kept their name and federation, once their paths are resolved. */
void config_renames_follow_links(struct config_bridge *config, const struct config_bridge *refused);

#endif
