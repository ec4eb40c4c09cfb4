/* SPDX-License-Identifier: Apache-2.0 */
/* config_spec.h - `spec:` of a function in node.yaml: what it takes and gives back. */
#ifndef CONFIG_CONFIG_SPEC_H
#define CONFIG_CONFIG_SPEC_H

#include "config/yaml/yaml_read.h"
#include "core/wire/function_spec.h"

struct config_parameter {
    const struct yaml_node *yaml;
    const char *name;
    enum parameter_kind kind;
    const char *type;
    const struct yaml_node *default_value;
    const char *doc;
};

struct config_returns {
    const struct yaml_node *yaml;
    const char *type;
    const char *doc;
};

struct config_spec {
    const struct yaml_node *yaml; /* NULL: the file does not say */
    const char *doc;
    struct config_parameter *parameters;
    size_t parameter_count;
    struct config_returns returns;
    bool check_types;
};

extern const struct yaml_shape config_spec_shape;

/* For the engine; lives as long as the document. NULL: the file does not say, or what is wrong was reported. */
const struct function_spec *config_spec_make(
    const struct config_spec *spec, struct yaml_errors *errors);

#endif
