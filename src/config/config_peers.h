/* SPDX-License-Identifier: Apache-2.0 */
/* config_peers.h - the files in peers_dir, each of which describes one link. */
#ifndef CONFIG_CONFIG_PEERS_H
#define CONFIG_CONFIG_PEERS_H

#include "config/config_bridge.h"

/* A folder that is missing is a warning at `key`, since git keeps no empty ones. */
void config_peers_load(struct config_peers *peers, const struct yaml_node *key, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors);

/* Whether the files come from a stored snapshot instead of the disk. */
bool config_is_snapshot(const struct yaml_environment *environment);

#endif
