/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_tree.c - policy_draft writes each top-level value, and yaml_edit() lays it out. */
#include "ctl/policy/ctl_policy_tree.h"

#include "config/policy/policy_draft.h"
#include "config/policy/policy_yaml_keys.h"
#include "config/yaml/yaml_edit.h"

/* ---- Reading ---- */

static json_t *
read_node(const struct yaml_node *node)
{
    if (node == NULL || node->kind == YAML_SCALAR) {
        return node == NULL || node->no_value ? json_null() : json_string(node->text);
    }
    json_t *json = node->kind == YAML_MAPPING ? json_object() : json_array();
    for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
        if (node->kind == YAML_MAPPING) {
            (void)json_object_set_new(json, item->key->text, read_node(item));
        } else {
            (void)json_array_append_new(json, read_node(item));
        }
    }
    return json;
}

/* The list `key` of all files, below `section` and then `side`. Each of these may be NULL. */
static json_t *
join_lists(const struct policy_yaml *loaded, const char *section, const char *side, const char *key)
{
    json_t *all = json_array();
    for (size_t i = 0; i <= loaded->included_count; i++) {
        const struct yaml_node *root =
            yaml_doc_root(i < loaded->included_count ? loaded->included[i] : loaded->doc);
        root = section == NULL ? root : yaml_find(root, section);
        json_t *list = read_node(yaml_find(side == NULL ? root : yaml_find(root, side), key));
        (void)(json_is_object(list) ? json_array_append(all, list) : json_array_extend(all, list));
        json_decref(list);
    }
    return all;
}

json_t *
ctl_policy_tree_member(json_t *object, const char *key)
{
    if (!json_is_object(json_object_get(object, key))) {
        (void)json_object_set_new(object, key, json_object());
    }
    return json_object_get(object, key);
}

/* `section` is NULL for functions, whose sides are added even without rules. */
static void
join_rules(const struct policy_yaml *loaded, const char *section, const char *side, json_t *tree)
{
    json_t *rules = join_lists(loaded, section, side, "rules");
    if (section == NULL || json_array_size(rules) > 0) {
        json_t *parent = section == NULL ? tree : ctl_policy_tree_member(tree, section);
        (void)json_object_set(ctl_policy_tree_member(parent, side), "rules", rules);
    }
    json_decref(rules);
}

json_t *
ctl_policy_tree_read(const struct policy_yaml *loaded)
{
    json_t *tree = read_node(yaml_doc_root(loaded->doc));
    (void)json_object_del(tree, "include");
    (void)json_object_del(tree, "define");
    (void)json_object_del(tree, "tests");
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const char *section = subject == POLICY_FUNCTIONS ? NULL : policy_subject_name(subject);
        join_rules(loaded, section, "export", tree);
        join_rules(loaded, section, "import", tree);
    }
    (void)json_object_set_new(tree, "assert", join_lists(loaded, NULL, NULL, "assert"));
    return tree;
}

/* ---- Writing ---- */

static bool
is_absent(const json_t *json)
{
    return json_is_null(json) || (json_is_array(json) && json_array_size(json) == 0);
}

static struct yaml_node *
new_node(struct arena *arena, enum yaml_kind kind, const char *text)
{
    struct yaml_node *node = arena_take(arena, sizeof(*node));
    CHECK(node != NULL);
    *node = (struct yaml_node){ .kind = kind, .text = text };
    return node;
}

/* The inverse of read_node(), without absent values. The texts are borrowed. */
static struct yaml_node *
make_node(struct arena *arena, json_t *json)
{
    if (json_is_string(json)) {
        return new_node(arena, YAML_SCALAR, json_string_value(json));
    }
    struct yaml_node *node =
        new_node(arena, json_is_array(json) ? YAML_SEQUENCE : YAML_MAPPING, "");
    struct yaml_node **end = &node->first;
    const char *key = NULL;
    json_t *value = NULL;
    for (size_t i = 0; i < json_array_size(json); i++) {
        *end = make_node(arena, json_array_get(json, i));
        end = &(*end)->next;
    }
    json_object_foreach(json, key, value)
    {
        if (!is_absent(value)) {
            *end = make_node(arena, value);
            (*end)->key = new_node(arena, YAML_SCALAR, key);
            end = &(*end)->next;
        }
    }
    return node;
}

void
ctl_policy_tree_write(struct buf *out, json_t *tree)
{
    struct buf line = ctl_buf(out->size_max);
    const char *key = NULL;
    json_t *value = NULL;
    struct mem mem;
    struct arena arena;
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    buf_add_text(out, "policy:\n");
    json_object_foreach(tree, key, value)
    {
        if (is_absent(value)) {
            continue;
        }
        buf_reset(&line);
        bool has_definitions = policy_yaml_holds_rules(key) || strcmp(key, "assert") == 0;
        policy_draft_write_node(
            make_node(&arena, value), has_definitions ? YAML_STYLE_RULE : YAML_STYLE_FILE, &line);
        buf_add_u8(&line, '\0');
        if (line.overflowed || !yaml_edit_file(out, key, (const char *)line.data)) {
            out->overflowed = true;
            break;
        }
    }
    arena_destroy(&arena);
    buf_destroy(&line);
}
