/* SPDX-License-Identifier: Apache-2.0 */
/* config_peers.h - the files in `peers_dir` of bridge.yaml: each *.yaml is one link. */
#ifndef CONFIG_CONFIG_PEERS_H
#define CONFIG_CONFIG_PEERS_H

#include "config/yaml/yaml.h"

struct config_peers {
    struct yaml_doc **docs; /* in the order of their file names */
    size_t count;
    bool is_missing; /* the folder */
};

/* A folder that is missing is a warning at `key`, since git keeps no empty ones. */
void config_peers_load(struct config_peers *peers, const struct yaml_node *key, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors);

void config_peers_destroy(struct config_peers *peers);

#endif
