/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_alias.h - anchors, aliases and merge keys, for yaml_load.c. */
#ifndef CONFIG_YAML_YAML_ALIAS_H
#define CONFIG_YAML_YAML_ALIAS_H

#include "config/yaml/yaml_load.h"

/* Zero at first, but for `doc`. */
struct yaml_aliases {
    struct yaml_doc *doc;
    struct yaml_anchor *anchors[1024]; /* a hash table; the newest of a name first */
    size_t expanded_size;
};

enum yaml_alias_result {
    YAML_ALIAS_OK = 0,
    YAML_ALIAS_TOO_LARGE,  /* YAML_EXPANSION_SIZE_MAX, YAML_DEPTH_MAX, or the document's memory */
    YAML_ALIAS_NO_MAPPING, /* a merge key has something other than mappings */
};

/* false: no memory. */
MUST_CHECK bool yaml_aliases_add(
    struct yaml_aliases *aliases, const char *name, const struct yaml_node *node);

/* NULL: there is no such anchor. */
const struct yaml_node *yaml_aliases_find(const struct yaml_aliases *aliases, const char *name);

/* Give `to`, an empty node inside `depth` containers, a copy of the value of `from`. false: too large. */
MUST_CHECK bool yaml_aliases_copy(
    struct yaml_aliases *aliases, struct yaml_node *to, const struct yaml_node *from, size_t depth);

/* Replace the key << of a complete mapping. Its own keys win, then those of earlier mappings. */
MUST_CHECK enum yaml_alias_result yaml_aliases_merge(
    struct yaml_aliases *aliases, struct yaml_node *mapping, size_t depth);

#endif
