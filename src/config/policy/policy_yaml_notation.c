/* SPDX-License-Identifier: Apache-2.0 */
/* policy_yaml_notation.c - warns of conditions that match nothing: other languages' wildcards and negations, and the tag of an origin. */
#include <string.h>

#include "config/policy/policy_yaml_parts.h"

static void
warn(struct policy_yaml_loader *loader, const struct yaml_node *node, char literal)
{
    YAML_WARN(loader->errors, node, "%s: the '%c' in %s matches only itself", yaml_path(node).text,
        literal, value_quote(node->text).text);
}

static bool
is_of_function(const struct yaml_node *node)
{
    const struct yaml_node *key = node->key != NULL ? node->key : node->parent->key;
    return span_starts_with(span_from_text(key->text), SPAN("function"));
}

static void
check_pattern(struct policy_yaml_loader *loader, const struct yaml_node *node)
{
    const char *text = node->text;
    size_t last = strlen(text) - 1;
    const char *regular = text[last] == '$' ? &text[last] : strpbrk(text, "^\\?");
    /* In a topic or service, '#' is an error, which was reported. */
    if (strchr(is_of_function(node) ? "#>+%" : ">+%", text[last]) != NULL &&
        (last == 0 || text[last - 1] == '.')) {
        warn(loader, node, text[last]);
        yaml_errors_hint(loader->errors, "write \"%.*s%s\"", (int)last, text,
            text[last] == '+' && !is_of_function(node) ? "*" : "**");
    } else if (text[0] == '!') {
        warn(loader, node, '!');
        yaml_errors_hint(
            loader->errors, "put a rule for \"%s\" with the other action first", text + 1);
    } else if (regular != NULL) {
        warn(loader, node, *regular);
        yaml_errors_hint(
            loader->errors, "a pattern is not a regular expression: its wildcards are * and **");
    }
}

static void
check_label(struct policy_yaml_loader *loader, const struct yaml_node *node)
{
    if (node->text[0] == '!') {
        warn(loader, node, '!');
        yaml_errors_hint(
            loader->errors, "to exclude '%s', write it under none or excludes", node->text + 1);
    } else if (strchr(node->text, '*') != NULL) {
        warn(loader, node, '*');
        yaml_errors_hint(
            loader->errors, "only function and function_id take patterns: list each name");
    } else if (span_starts_with(span_from_text(node->text), SPAN(ADVERTISEMENT_TAG_ORIGIN))) {
        YAML_WARN(loader->errors, node,
            "%s: %s matches nothing: bridges add this tag after the rules have run",
            yaml_path(node).text, value_quote(node->text).text);
        yaml_errors_hint(loader->errors, "to select the functions of a federation, use origin");
    }
}

/* `node` is a list of texts, one text, or NULL. */
static void
check_texts(struct policy_yaml_loader *loader, const struct yaml_node *node,
    void (*check)(struct policy_yaml_loader *loader, const struct yaml_node *node))
{
    bool is_list = node != NULL && node->kind == YAML_SEQUENCE;
    for (node = is_list ? node->first : node; node != NULL; node = is_list ? node->next : NULL) {
        if (!node->faulty && node->text[0] != '\0') {
            check(loader, node);
        }
    }
}

/* Check the conditions on labels: either those inside of groups, or the others. */
static void
check_conditions(struct policy_yaml_loader *loader, const struct yaml_node *match, bool in_groups)
{
    for (size_t i = 0; i < POLICY_CONDITION_ROW_COUNT; i++) {
        const struct policy_condition_row *row = &policy_condition_rows[i];
        if ((row->group != NULL) == in_groups && policy_condition_has_texts(row) &&
            row->attribute->syntax == POLICY_SYNTAX_LABEL) {
            check_texts(loader, policy_yaml_find_condition(match, row), check_label);
        }
    }
}

void
policy_yaml_check_notation(struct policy_yaml_loader *loader, const struct yaml_node *match)
{
    static const char *const pattern_keys[] = { "function", "function_id", "topic", "service" };
    for (size_t i = 0; i < COUNT_OF(pattern_keys); i++) {
        check_texts(loader, yaml_find(match, pattern_keys[i]), check_pattern);
    }
    check_conditions(loader, match, false);
    check_conditions(loader, match, true);
}
