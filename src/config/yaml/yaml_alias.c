/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_alias.c - anchors, aliases and merge keys. */
#include "config/yaml/yaml_load.h"

#include <string.h>

#include "base/hash.h"

struct yaml_anchor {
    struct yaml_anchor *next;
    struct span name;
    const struct yaml_node *node;
};

static size_t
slot_of(const struct yaml_aliases *aliases, const char *name)
{
    return hash_bytes(&(struct hash_key){ .k0 = 0 }, span_from_text(name)) %
           COUNT_OF(aliases->anchors);
}

bool
yaml_aliases_add(struct yaml_aliases *aliases, const char *name, const struct yaml_node *node)
{
    struct yaml_anchor **slot = &aliases->anchors[slot_of(aliases, name)];
    struct yaml_anchor *anchor = arena_take(&aliases->doc->arena, sizeof(*anchor));
    struct span copy = arena_copy(&aliases->doc->arena, span_from_text(name));
    if (anchor == NULL || copy.size == 0) {
        return false;
    }
    *anchor = (struct yaml_anchor){ .next = *slot, .name = copy, .node = node };
    *slot = anchor;
    return true;
}

const struct yaml_node *
yaml_aliases_find(const struct yaml_aliases *aliases, const char *name)
{
    const struct yaml_anchor *anchor = aliases->anchors[slot_of(aliases, name)];
    while (anchor != NULL && !span_is(anchor->name, name)) {
        anchor = anchor->next;
    }
    return anchor == NULL ? NULL : anchor->node;
}

static bool
spend(struct yaml_aliases *aliases, size_t size)
{
    aliases->expanded_size += size;
    return aliases->expanded_size <= YAML_EXPANSION_SIZE_MAX;
}

/* With its key, and its place in the file. NULL: too large. */
static struct yaml_node *
copy_child(struct yaml_aliases *aliases, const struct yaml_node *parent,
    const struct yaml_node *from, size_t depth)
{
    struct yaml_node *child = arena_take(&aliases->doc->arena, sizeof(*child));
    if (child == NULL) {
        return NULL;
    }
    *child = (struct yaml_node){ .doc = from->doc,
        .parent = parent,
        .line = from->line,
        .column = from->column,
        .position = from->position };
    child->key = from->key == NULL ? NULL : copy_child(aliases, parent, from->key, depth);
    return (child->key != NULL || from->key == NULL) &&
                   yaml_aliases_copy(aliases, child, from, depth)
               ? child
               : NULL;
}

bool
yaml_aliases_copy(
    struct yaml_aliases *aliases, struct yaml_node *to, const struct yaml_node *from, size_t depth)
{
    /* Texts are shared, but readers copy them. */
    if (!spend(aliases, sizeof(*to) + strlen(from->text)) ||
        (from->kind != YAML_SCALAR && depth >= YAML_DEPTH_MAX)) {
        return false;
    }
    to->kind = from->kind;
    to->text = from->text;
    to->quoted = from->quoted;
    to->no_value = from->no_value;
    to->faulty = to->faulty || from->faulty;
    to->count = from->count;
    struct yaml_node **end = &to->first;
    for (const struct yaml_node *each = from->first; each != NULL; each = each->next) {
        *end = copy_child(aliases, to, each, depth + 1);
        if (*end == NULL) {
            return false;
        }
        end = &(*end)->next;
    }
    return true;
}

static bool
merge_one(struct yaml_aliases *aliases, struct yaml_node *mapping, const struct yaml_node *source,
    size_t depth)
{
    for (const struct yaml_node *each = source->first; each != NULL; each = each->next) {
        struct yaml_node **end = &mapping->first;
        /* The search counts too, which bounds its time. */
        if (!spend(aliases, mapping->count)) {
            return false;
        }
        while (*end != NULL && strcmp((*end)->key->text, each->key->text) != 0) {
            end = &(*end)->next;
        }
        if (*end != NULL) {
            continue;
        }
        *end = copy_child(aliases, mapping, each, depth + 1);
        if (*end == NULL) {
            return false;
        }
        (*end)->position = mapping->count++;
    }
    return true;
}

enum yaml_alias_result
yaml_aliases_merge(struct yaml_aliases *aliases, struct yaml_node *mapping, size_t depth)
{
    struct yaml_node **at = &mapping->first;
    while (*at != NULL && ((*at)->key->quoted || strcmp((*at)->key->text, "<<") != 0)) {
        at = &(*at)->next;
    }
    const struct yaml_node *value = *at;
    if (value == NULL) {
        return YAML_ALIAS_OK;
    }
    *at = value->next;
    yaml_renumber(mapping);
    bool is_list = value->kind == YAML_SEQUENCE;
    for (const struct yaml_node *source = is_list ? value->first : value; source != NULL;
         source = is_list ? source->next : NULL) {
        if (source->kind != YAML_MAPPING && !source->faulty) {
            return YAML_ALIAS_NO_MAPPING;
        }
        if (source->kind == YAML_MAPPING && !merge_one(aliases, mapping, source, depth)) {
            return YAML_ALIAS_TOO_LARGE;
        }
    }
    return YAML_ALIAS_OK;
}
