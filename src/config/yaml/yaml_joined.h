/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_joined.h - several names that YAML has read as one: `a, b`, `[a b]`, lines without dashes.
 *
 * Such a name matches nothing, so a rule that should hold functions back lets them pass.
 */
#ifndef CONFIG_YAML_YAML_JOINED_H
#define CONFIG_YAML_YAML_JOINED_H

#include "config/yaml/yaml.h"
#include "config/yaml/yaml_errors.h"

/* Takes the next name from the front of *rest, without separators, brackets and quotes. Empty: there is no more. */
struct span yaml_joined_next(struct span *rest);

/* Warns, with the spelling that was meant, if this item of a list of names looks like a list itself. */
void yaml_joined_warn(const struct yaml_node *node, struct yaml_errors *errors);

#endif
