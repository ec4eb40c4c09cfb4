/* SPDX-License-Identifier: Apache-2.0 */
/* policy_yaml_notation.c - warns of wildcards and negations of other languages, which are literal characters here. */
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
    }
}

void
policy_yaml_check_notation(struct policy_yaml_loader *loader, const struct yaml_node *match)
{
    static const struct {
        const char *key;
        const char *inner; /* NULL: the key holds the texts itself */
        void (*check)(struct policy_yaml_loader *loader, const struct yaml_node *node);
    } places[] = {
        { "function", NULL, check_pattern },
        { "function_id", NULL, check_pattern },
        { "topic", NULL, check_pattern },
        { "service", NULL, check_pattern },
        { "origin", NULL, check_label },
        { "tags", "all", check_label },
        { "tags", "any", check_label },
        { "tags", "none", check_label },
        { "resources", "all", check_label },
        { "resources", "any", check_label },
        { "resources", "none", check_label },
        { "path", "includes", check_label },
        { "path", "excludes", check_label },
    };
    for (size_t i = 0; i < COUNT_OF(places); i++) {
        const struct yaml_node *node = yaml_find(match, places[i].key);
        node = places[i].inner == NULL ? node : yaml_find(node, places[i].inner);
        bool is_list = node != NULL && node->kind == YAML_SEQUENCE;
        for (node = is_list ? node->first : node; node != NULL;
             node = is_list ? node->next : NULL) {
            if (!node->faulty && node->text[0] != '\0') {
                places[i].check(loader, node);
            }
        }
    }
}
