/* SPDX-License-Identifier: Apache-2.0 */
/* config_path.h - file names in a configuration are relative to its folder. */
#ifndef CONFIG_CONFIG_PATH_H
#define CONFIG_CONFIG_PATH_H

#include "config/yaml/yaml.h"

/*
 * `written` as an absolute path, which need not exist and lives as long as the document of `node`. NULL stays NULL. Lack of
 * memory is an error at `node`.
 */
const char *config_path(const struct yaml_node *node, const char *folder, const char *written,
    struct yaml_errors *errors);

#endif
