/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_joined.c - splits a name at the characters that other notations separate lists with. */
#include "config/yaml/yaml_name.h"

#include <stdio.h>
#include <string.h>

#include "config/value/value.h"

/* Bytes of the separator that `text` begins with; 0: none. */
static size_t
separator_size(struct span text)
{
    static const char *const separators[] = { " - ", " ", ",", ";", "|", "[", "]", "(", ")", "\"",
        "'", "\uFF0C", "\u3001" };
    for (size_t i = 0; i < COUNT_OF(separators); i++) {
        if (span_starts_with(text, span_from_text(separators[i]))) {
            return strlen(separators[i]);
        }
    }
    return 0;
}

struct span
yaml_joined_next(struct span *rest)
{
    while (separator_size(*rest) > 0) {
        *rest = span_after(*rest, separator_size(*rest));
    }
    struct span name = { .data = rest->data };
    while (rest->size > 0 && separator_size(*rest) == 0) {
        *rest = span_after(*rest, 1);
        name.size++;
    }
    return name;
}

static bool
looks_joined(const struct yaml_node *node)
{
    const char *text = node->text;
    /* `"[a]"`, or a variable with that value; `[::1]` is an address. */
    bool bracketed = text[0] == '[' && text[strlen(text) - 1] == ']' && strstr(text, "::") == NULL;
    /* ["two words"] is how to write one name with a space. */
    bool deliberate =
        node->quoted && node->parent->kind == YAML_SEQUENCE && strchr(text, '*') == NULL;
    return bracketed || strpbrk(text, deliberate ? ",;|" : ",;| ") != NULL ||
           strstr(text, "\uFF0C") != NULL || strstr(text, "\u3001") != NULL;
}

void
yaml_joined_warn(const struct yaml_node *node, struct yaml_errors *errors)
{
    if (!looks_joined(node)) {
        return;
    }
    char meant[256] = "";
    size_t size = 0;
    struct span rest = span_from_text(node->text);
    for (struct span name; size < sizeof(meant) && (name = yaml_joined_next(&rest)).size > 0;) {
        size += (size_t)snprintf(meant + size, sizeof(meant) - size, "%s\"%.*s\"",
            size > 0 ? ", " : "", SPAN_ARGS(name));
    }
    YAML_WARN(errors, node, "%s: %s is read as one name, not as a list", yaml_path(node).text,
        value_quote(node->text).text);
    yaml_errors_hint(errors, "write [%s%s]", meant, size < sizeof(meant) ? "" : "...");
}
