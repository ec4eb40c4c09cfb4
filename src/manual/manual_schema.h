/* SPDX-License-Identifier: Apache-2.0 */
/*
 * manual_schema.h - the JSON Schema of a configuration file, made from its tables of keys.
 *
 * The schema checks keys, types, choices, the ranges of numbers and the lengths of lists. The
 * loader checks more, such as files, the ranges of durations, and keys that depend on each other.
 */
#ifndef MANUAL_MANUAL_SCHEMA_H
#define MANUAL_MANUAL_SCHEMA_H

#include <jansson.h>

#include "config/yaml/yaml_read.h"

struct manual_config_file {
    const char *name; /* "bridge" for bridge.yaml */
    const struct yaml_shape *shape;
    const char *const *may_be_empty; /* the paths that its loader passes to yaml_prune() */
};

/* The caller owns the result. Aborts without memory, since only the build calls it. */
json_t *manual_schema_create(const struct manual_config_file *file);

#endif
