/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_diff.h - what differs between two configurations, key by key, with the old and the new value.
 *
 * Works by the tables that reading works by (yaml_read.h): what a running program does with another value of a key is
 * said there, by `on_reload`. Defaults count as values, so a key that is written out with its default is no change.
 * Items of a list of mappings are compared with the item of the same name, wherever it stands.
 * Policies are compared as YAML_UNSAID: there an item that has overtaken another is a change too, "export.rules[id].position".
 */
#ifndef CONFIG_CONFIG_DIFF_H
#define CONFIG_CONFIG_DIFF_H

#include "config/yaml/yaml_read.h"

struct config_change {
    char *key; /* "cluster.seeds", "links[eu].frame_max"; an item that came or went: "links[eu]" */
    char *before; /* as --check prints it; NULL: there was none */
    char *after;  /* likewise; equal to `before` when the contents of a file changed */
    enum yaml_on_reload on_reload;
};

/* Zeroed, it is empty. */
struct config_changes {
    struct config_change *items; /* in the order of the tables */
    size_t count;
    size_t room;
    size_t count_max; /* 0: no limit */
    bool more;        /* changes beyond count_max were left out */
    bool lost;        /* there was no memory for all of them */
};

void config_changes_destroy(struct config_changes *changes);

/* Texts are copied; NULL: there is no such value. */
void config_changes_add(struct config_changes *changes, const char *key, const char *before,
    const char *after, enum yaml_on_reload on_reload);

/* Add what differs of the keys with this `on_reload`. `before` and `after` are structs of `shape`. */
void config_diff(const struct yaml_shape *shape, const void *before, const void *after,
    enum yaml_on_reload on_reload, struct config_changes *changes);

#endif
