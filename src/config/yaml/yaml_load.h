/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_load.h - how a document is built: for the files of this folder. Besides these, only
 * policy_yaml_define.c changes a tree.
 */
#ifndef CONFIG_YAML_YAML_LOAD_H
#define CONFIG_YAML_YAML_LOAD_H

#include <stdbool.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/span.h"
#include "config/yaml/yaml.h"

struct yaml_doc {
    struct mem mem;
    struct arena arena;
    const char *name;
    struct span text;
    struct yaml_node *root;
};

/* Set the count of a container and the positions in it, after children were removed. */
void yaml_renumber(struct yaml_node *node);

/*
 * JSON writes a character beyond U+FFFF as two \u escapes, which libyaml refuses. The text with one \U escape for each such
 * pair in double quotes; all tokens keep their place. It is in `joined` unless nothing changes or there is no memory.
 */
struct span yaml_join_surrogates(struct span text, struct buf *joined);

/* Parse `input` into `doc`, which has no root yet. true: it has one now. false: `errors` says why. */
MUST_CHECK bool yaml_load_tree(struct yaml_doc *doc, struct span input,
    const struct yaml_environment *environment, struct yaml_errors *errors);

#endif
