/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_prune.c - keys of generated files that readers need not see. */
#include "config/yaml/yaml_load.h"

void
yaml_renumber(struct yaml_node *node)
{
    node->count = 0;
    for (struct yaml_node *each = node->first; each != NULL; each = each->next) {
        each->position = node->count++;
    }
}

static void
prune_path(struct yaml_node *node, struct span path)
{
    struct span name = span_part(path, 0, span_find(path, '.'));
    for (struct yaml_node **at = &node->first; *at != NULL; at = &(*at)->next) {
        struct yaml_node *value = *at;
        if (value->key == NULL) {
            prune_path(value, path);
        } else if (span_is(name, value->key->text) && name.size < path.size) {
            prune_path(value, span_after(path, name.size + 1));
        } else if (span_is(name, value->key->text) && value->no_value) {
            *at = value->next;
            yaml_renumber(node);
            return;
        }
    }
}

void
yaml_prune(struct yaml_doc *doc, const char *const *paths)
{
    struct yaml_node **at = &doc->root->first;
    while (*at != NULL) {
        if ((*at)->key != NULL && span_starts_with(span_from_text((*at)->key->text), SPAN("x-"))) {
            *at = (*at)->next;
        } else {
            at = &(*at)->next;
        }
    }
    yaml_renumber(doc->root);
    for (; *paths != NULL; paths++) {
        prune_path(doc->root, span_from_text(*paths));
    }
}
