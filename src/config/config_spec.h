/* SPDX-License-Identifier: Apache-2.0 */
/* config_spec.h - the `spec:` of a function in node.yaml, converted for the engine. */
#ifndef CONFIG_CONFIG_SPEC_H
#define CONFIG_CONFIG_SPEC_H

#include "config/config_node.h"

/* For the engine; lives as long as the document. NULL: the file does not say, or what is wrong was reported. */
const struct function_spec *config_spec_make(
    const struct config_spec *spec, struct yaml_errors *errors);

#endif
