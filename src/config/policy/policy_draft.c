/* SPDX-License-Identifier: Apache-2.0 */
/* policy_draft.c - the text of new rules, and renames by a prefix. */
#include "config/policy/policy_draft.h"

struct policy_renaming
policy_draft_renaming(const char *pattern, const char *prefix)
{
    struct policy_renaming renaming = { .match = { "" } };
    reason_set(&renaming.template, "%s", prefix);
    for (unsigned part = 1; pattern[0] != '\0'; part++) {
        int size = (int)strcspn(pattern, "*");
        size_t stars = strspn(&pattern[size], "*");
        reason_add(&renaming.match, "%.*s", size, pattern);
        reason_add(&renaming.template, "%.*s", size, pattern);
        if (stars > 0) {
            reason_add(&renaming.match, "{part%u%s}", part, stars > 1 ? "**" : "");
            reason_add(&renaming.template, "{part%u}", part);
        }
        pattern += (size_t)size + stars;
    }
    return renaming;
}

/* The text with {x} in place of {x**}, which mean the same in a template. */
static struct reason
shorten_captures(struct span text)
{
    struct reason shortened = { "" };
    for (size_t i = 0; i < text.size; i++) {
        i += span_starts_with(span_after(text, i), SPAN("**}")) ? 2 : 0;
        reason_add(&shortened, "%c", text.data[i]);
    }
    return shortened;
}

bool
policy_draft_find_prefix(const struct policy_rule_source *rule, struct reason *prefix)
{
    *prefix = shorten_captures(rule->set_function);
    if (rule->set_function.size == 0 || rule->functions.count != 1) {
        return rule->set_function.size == 0;
    }
    const struct reason name = shorten_captures(rule->functions.items[0]);
    size_t size = strlen(prefix->text);
    if (size < strlen(name.text) ||
        strcmp(&prefix->text[size - strlen(name.text)], name.text) != 0) {
        return false;
    }
    prefix->text[size - strlen(name.text)] = '\0';
    return strchr(prefix->text, '{') == NULL;
}

struct reason
policy_draft_without_captures(struct span pattern)
{
    struct reason plain = { "" };
    while (pattern.size > 0) {
        const struct span literal = span_take_until(&pattern, '{');
        const struct span capture = span_take_until(&pattern, '}');
        reason_add(&plain, "%.*s%s", SPAN_ARGS(literal),
            capture.size == 0                        ? ""
            : span_find(capture, '*') < capture.size ? "**"
                                                     : "*");
    }
    return plain;
}

void
policy_draft_write_text(const char *text, struct buf *out)
{
    yaml_write_styled(text, YAML_STYLE_RULE, out);
}

void
policy_draft_write_node(const struct yaml_node *node, enum yaml_style style, struct buf *out)
{
    if (node->key != NULL) {
        yaml_write_styled(node->key->text, YAML_STYLE_CANONICAL, out);
        buf_add_text(out, ": ");
    }
    if (node->kind == YAML_SCALAR) {
        bool is_number =
            node->text[0] != '\0' && node->text[strspn(node->text, "0123456789")] == '\0';
        /* Numbers and flags keep their type. */
        if (!node->quoted &&
            (is_number || strcmp(node->text, "true") == 0 || strcmp(node->text, "false") == 0)) {
            buf_add_text(out, node->text);
        } else if (node->text[0] == '@' || strchr(node->text, '$') != NULL) {
            yaml_write_styled(node->text, style, out);
        } else {
            policy_draft_write_text(node->text, out);
        }
        return;
    }
    buf_add_u8(out, node->kind == YAML_MAPPING ? '{' : '[');
    for (const struct yaml_node *child = node->first; child != NULL; child = child->next) {
        buf_add_text(out, child == node->first ? "" : ", ");
        policy_draft_write_node(child, style, out);
    }
    buf_add_u8(out, node->kind == YAML_MAPPING ? '}' : ']');
}

static void
add_key(struct buf *out, const char *before, const char *key, const char *text)
{
    buf_add_text(out, before);
    buf_add_text(out, key);
    buf_add_text(out, ": ");
    policy_draft_write_text(text, out);
}

/* Copy the entries of a mapping, which may be NULL, but for the `omitted` keys. */
static void
add_other_keys(
    struct buf *out, const struct yaml_node *mapping, const char *const *omitted, size_t count)
{
    for (const struct yaml_node *value = mapping == NULL ? NULL : mapping->first; value != NULL;
         value = value->next) {
        if (!span_is_one_of(span_from_text(value->key->text), omitted, count)) {
            buf_add_text(out, ", ");
            policy_draft_write_node(value, YAML_STYLE_CANONICAL, out);
        }
    }
}

void
policy_draft_write(const struct policy_draft *draft, struct buf *out)
{
    static const char *const own_keys[] = { "id", "match", "set", "action" };
    add_key(out, "{", "id", draft->id);
    if (draft->pattern == NULL && draft->origin == NULL) {
        add_other_keys(out, draft->model, own_keys, 1);
        buf_add_u8(out, '}');
        return;
    }
    const char *key = draft->origin != NULL ? "origin" : policy_subject_noun(draft->subject);
    const char *name = draft->origin != NULL ? draft->origin : draft->pattern;
    const struct yaml_node *set = yaml_find(draft->model, "set");
    const char *prefix = draft->prefix == NULL ? "" : draft->prefix;
    const struct policy_renaming renaming = policy_draft_renaming(name, prefix);
    bool renames = prefix[0] != '\0' || yaml_find(set, key) != NULL;
    bool accepts = draft->action == POLICY_ACCEPT;
    add_key(out, ", match: {", key, renames ? renaming.match.text : name);
    add_other_keys(out, yaml_find(draft->model, "match"), &key, 1);
    buf_add_text(out, draft->origin != NULL && accepts ? "}, transit: true" : "}");
    if (renames) {
        add_key(out, ", set: {", key, renaming.template.text);
        add_other_keys(out, set, &key, 1);
        buf_add_u8(out, '}');
    } else if (set != NULL) {
        buf_add_text(out, ", ");
        policy_draft_write_node(set, YAML_STYLE_CANONICAL, out);
    }
    add_other_keys(out, draft->model, own_keys, COUNT_OF(own_keys));
    buf_add_text(out, draft->replies ? ", replies: true" : "");
    if (draft->keep != NULL) {
        add_key(out, ", keep: {", "for", draft->keep);
        buf_add_u8(out, '}');
    }
    buf_add_text(out, accepts ? ", action: accept}" : ", action: reject}");
}

bool
policy_draft_has_variable(const struct yaml_node *node)
{
    bool has = node != NULL && strstr(node->text, "${") != NULL;
    for (const struct yaml_node *item = node == NULL ? NULL : node->first; !has && item != NULL;
         item = item->next) {
        has = policy_draft_has_variable(item);
    }
    return has;
}

bool
policy_draft_has_definition(const struct yaml_node *node)
{
    bool has = node->text[0] == '@' && node->text[1] != '@';
    for (const struct yaml_node *item = node->first; !has && item != NULL; item = item->next) {
        has = policy_draft_has_definition(item);
    }
    return has;
}
