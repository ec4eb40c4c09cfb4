/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_name.c - names that mislead. An odd character is named by its position and code point, since the file does not show it.
 */
#include "config/yaml/yaml_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "config/value/odd_character.h"
#include "config/value/value.h"

struct claim {
    char what[48]; /* it is, after its code point */
    const char *hint;
};

static struct claim
claim_of(const struct odd_character *odd)
{
    static const char if_not_meant[] = "remove it if the name does not have it";
    struct claim claim = { .hint = "" };
    switch (odd->kind) {
    case ODD_NONE:
        break;
    case ODD_INVISIBLE:
        return (struct claim){ "which is invisible", "remove it" };
    case ODD_SPACE:
        return (
            struct claim){ "which looks like a space", "remove it, or write an ordinary space" };
    case ODD_OUTER_SPACE:
        return (struct claim){ "a space at an end of the text", "remove it" };
    case ODD_OUTER_QUOTE:
        return (struct claim){ "a typographic quote", "YAML quotes texts with \" or ' only" };
    case ODD_JOINER:
        return (struct claim){ "which is invisible", if_not_meant };
    case ODD_ACCENT:
        return (struct claim){ "an accent apart from its letter",
            "write both as one character if the name has them so" };
    case ODD_INNER_QUOTE:
        return (struct claim){ "a typographic quote", if_not_meant };
    case ODD_STRAIGHT_QUOTES:
        return (struct claim){ "a quote that belongs to the text",
            "remove the inner quotes if the name does not have them" };
    case ODD_PUNCTUATION:
    case ODD_LETTER:
        (void)snprintf(claim.what, sizeof(claim.what), "which looks like '%c'", odd->looks_like);
        claim.hint = odd->kind == ODD_LETTER ? "write the ASCII character if the name has that"
                                             : "write the ASCII character";
        break;
    }
    return claim;
}

bool
yaml_judge_name(const struct yaml_node *node, const struct yaml_node *value, const char *text,
    struct yaml_errors *errors)
{
    struct odd_character odd = odd_character_find(span_from_text(text));
    if (odd.kind == ODD_NONE) {
        return true;
    }
    struct claim claim = claim_of(&odd);
    bool is_mistake = odd_kind_is_mistake(odd.kind);
    yaml_errors_add(errors, is_mistake ? YAML_ERROR : YAML_WARNING, yaml_place(node),
        "%s: character %" PRIu32 " of %s is U+%04" PRIX32 ", %s", yaml_path(value).text,
        odd.position, value_quote(text).text, odd.code_point, claim.what);
    yaml_errors_hint(errors, "%s", claim.hint);
    return !is_mistake;
}

bool
yaml_hint_odd_character(struct span text, uint32_t line, struct yaml_errors *errors)
{
    uint32_t indent = 0;
    while (text.size > 0 && text.data[0] == ' ') {
        text = span_after(text, 1);
        indent++;
    }
    while (text.size > 0 && text.data[text.size - 1] == ' ') {
        text.size--;
    }
    if (!utf8_valid(text)) {
        return false;
    }
    struct odd_character odd = odd_character_find(text);
    if (!odd_kind_is_mistake(odd.kind) && odd.kind != ODD_INNER_QUOTE) {
        return false;
    }
    yaml_errors_hint(errors, "line %" PRIu32 ", column %" PRIu32 " has U+%04" PRIX32 ", %s", line,
        indent + odd.position, odd.code_point, claim_of(&odd).what);
    return true;
}

/* ---- Several names that YAML has read as one ---- */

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
looks_joined(const struct yaml_node *node, bool allows_space)
{
    const char *text = node->text;
    /* `"[a]"`, or a variable with that value; `[::1]` is an address. */
    bool bracketed = text[0] == '[' && text[strlen(text) - 1] == ']' && strstr(text, "::") == NULL;
    /* ["two words"] is how to write one name with a space. */
    bool deliberate = allows_space || (node->quoted && node->parent->kind == YAML_SEQUENCE &&
                                          strchr(text, '*') == NULL);
    return bracketed || strpbrk(text, deliberate ? ",;|" : ",;| ") != NULL ||
           strstr(text, "\uFF0C") != NULL || strstr(text, "\u3001") != NULL;
}

void
yaml_joined_warn(const struct yaml_node *node, struct yaml_errors *errors)
{
    if (!looks_joined(node, false)) {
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

void
yaml_joined_warn_single(const struct yaml_node *node, struct yaml_errors *errors)
{
    /* A version range and a certificate's subject have commas of their own. */
    if (strpbrk(node->text, "<=>") == NULL && looks_joined(node, true)) {
        YAML_WARN(errors, node, "%s: %s is read as one name, not as a list", yaml_path(node).text,
            value_quote(node->text).text);
        yaml_errors_hint(errors, "this key takes only one");
    }
}
