/* SPDX-License-Identifier: Apache-2.0 */
/* policy_source_json.h - the texts of a policy file as {"text", "includes": [{"path", "text"}]}. */
#ifndef ADMIN_COMMON_POLICY_SOURCE_JSON_H
#define ADMIN_COMMON_POLICY_SOURCE_JSON_H

#include <jansson.h>

#include "config/policy/policy_yaml.h"

json_t *policy_source_json(const struct policy_yaml *loaded);

/* Borrows from all three. What is missing is empty. */
struct policy_yaml_sent policy_source_json_read(const json_t *source, const char *name,
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX]);

#endif
