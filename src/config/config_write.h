/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_write.h - a configuration as YAML that reads back to the same: what --check prints.
 *
 * Works by the tables that reading works by (yaml_read.h), so a key that can be read is written too,
 * defaults included. Keys without a value are left out: absent texts, addresses and URLs, empty lists,
 * and a group that is not in the file and could not be written since some of its keys are required.
 */
#ifndef CONFIG_CONFIG_WRITE_H
#define CONFIG_CONFIG_WRITE_H

#include <stdio.h>
#include <string.h>

#include "config/yaml/yaml_read.h"

/* A member that is a pointer, `at` bytes into a struct. */
static inline const void *
config_pointer_at(const uint8_t *base, size_t at)
{
    const void *pointer = NULL;
    memcpy(&pointer, &base[at], sizeof(pointer));
    return pointer;
}

/* The number of items of a list. */
static inline size_t
config_count_at(const struct yaml_key *key, const uint8_t *base)
{
    return *(const size_t *)(const void *)&base[key->count_at];
}

/* `config` is the struct of `shape`. */
void config_write(FILE *out, const struct yaml_shape *shape, const void *config);

/* Whether the key, one of yaml_shape_key(), is written. */
bool config_has_value(const struct yaml_key *key, const void *config);

/* The value of a key that has one, in one line and without the key. */
void config_write_value(FILE *out, const struct yaml_key *key, const void *config);

/* {key: value, ...}: all of a struct in one line. */
void config_write_item(FILE *out, const struct yaml_shape *shape, const void *base);

#endif
