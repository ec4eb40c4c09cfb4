/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_layout.h - where each node stands in a YAML text. Unlike the tree of yaml.h, this one expands no alias and no variable. */
#ifndef CONFIG_YAML_YAML_LAYOUT_H
#define CONFIG_YAML_YAML_LAYOUT_H

#include "base/arena.h"
#include "config/yaml/yaml.h"

struct yaml_layout {
    enum yaml_kind kind; /* an alias is a scalar */
    bool is_flow;        /* a container in brackets */
    bool is_plain;       /* a scalar without quotes */
    size_t start;        /* in bytes; an anchor is part of its node */
    size_t end;          /* behind the last character that is neither white space nor a comment */
    struct span text;    /* of a scalar */
    struct span anchor;
    const struct yaml_layout *target; /* of an alias; else NULL */
    const struct yaml_layout *key;    /* of a value in a mapping; else NULL */
    struct yaml_layout *parent;
    struct yaml_layout *first;
    struct yaml_layout *last;
    struct yaml_layout *previous;
    struct yaml_layout *next;
    const struct yaml_layout *earlier_anchored; /* the list in which aliases are looked up */
};

/* The root of a UTF-8 text without a byte order mark. It lives in `arena`. NULL: the text is not YAML, or there is no memory. */
MUST_CHECK const struct yaml_layout *yaml_layout_read(struct span text, struct arena *arena);

#endif
