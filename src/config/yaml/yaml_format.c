/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_format.c - the printer. Whether a value stands on one line is decided by printing it there.
 */
#include "config/yaml/yaml_format.h"

#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "base/printable.h"
#include "config/yaml/yaml_scalar.h"

#define COLUMNS_MAX  100u
#define INDENT       2u
#define ONE_LINE_MAX ((size_t)4 * COLUMNS_MAX) /* bytes of a line of the widest characters */

struct printer {
    struct buf *out;
    struct mem mem;
    struct buf line; /* the value that may fit on one */
};

/* ---- Texts ---- */

static void
add_text(struct buf *out, const char *text)
{
    yaml_write_styled(text, YAML_STYLE_CANONICAL, out);
}

/* ---- The order of keys ---- */

/* A value and what its table says of it; both may be NULL. */
struct item {
    const struct yaml_node *node;
    const struct yaml_key *key;
};

/* The value behind `before` (.node NULL: the first) in canonical order; .node NULL: there is none. */
static struct item
next_value(const struct yaml_node *mapping, const struct yaml_shape *shape, struct item before)
{
    struct item next = { .node = NULL };
    if (shape == NULL) {
        next.node = before.node == NULL ? mapping->first : before.node->next;
        return next;
    }
    size_t i = before.key == NULL ? 0 : (size_t)(before.key - shape->keys) + 1;
    for (; next.node == NULL && i < shape->key_count; i++) {
        next.key = &shape->keys[i];
        next.node = yaml_find(mapping, shape->keys[i].name);
    }
    return next;
}

static const struct yaml_shape *
shape_of(const struct yaml_key *key)
{
    return key != NULL && key->type == YAML_TYPE_MAPPING ? key->shape : NULL;
}

/* One text without brackets says the same as a list of it. */
static const struct yaml_node *
without_brackets(struct item item)
{
    const struct yaml_node *node = item.node;
    bool lone = item.key != NULL && item.key->or_one && node->kind == YAML_SEQUENCE &&
                node->count == 1 && node->first->kind == YAML_SCALAR;
    return lone ? node->first : node;
}

/* ---- On one line ---- */

/* A number, a boolean, a time or a percentage, which is what its key takes. With a variable in it, it is a text. */
static bool
is_plain_value(struct item item)
{
    const char *text = item.node->text;
    enum yaml_type type = item.key == NULL ? YAML_TYPE_TEXT : item.key->type;
    struct wall time;
    uint32_t percent = 0;
    uint64_t number = 0;
    bool boolean = false;
    return (type == YAML_TYPE_NUMBER && value_read_number(text, &number) == VALUE_OK) ||
           (type == YAML_TYPE_BOOLEAN && value_read_boolean(text, &boolean) == VALUE_OK) ||
           (type == YAML_TYPE_TIME && value_read_time(text, &time) == VALUE_OK) ||
           (type == YAML_TYPE_PERCENT && value_read_percent(text, &percent) == VALUE_OK);
}

/* Those of a table stand as the manual has them, be it `on`; the user's own are texts. */
static void
add_key(struct buf *out, struct item value)
{
    if (value.key != NULL) {
        buf_add_text(out, value.key->name);
    } else {
        add_text(out, value.node->key->text);
    }
    buf_add_text(out, ":");
}

static void
add_flow(struct buf *out, struct item item)
{
    const struct yaml_node *node = without_brackets(item);
    struct item value = { .node = NULL };
    bool first = true;
    switch (node->kind) {
    case YAML_SCALAR:
        if (is_plain_value(item)) {
            buf_add_text(out, node->text);
        } else {
            add_text(out, node->text);
        }
        break;
    case YAML_SEQUENCE:
        buf_add_text(out, "[");
        for (const struct yaml_node *each = node->first; each != NULL && !out->overflowed;
             each = each->next) {
            buf_add_text(out, each == node->first ? "" : ", ");
            struct item inner = { .node = each,
                .key = shape_of(item.key) == NULL ? NULL : item.key };
            add_flow(out, inner);
        }
        buf_add_text(out, "]");
        break;
    case YAML_MAPPING:
        buf_add_text(out, "{");
        while ((value = next_value(node, shape_of(item.key), value)).node != NULL &&
               !out->overflowed) {
            buf_add_text(out, first ? "" : ", ");
            add_key(out, value);
            buf_add_text(out, " ");
            add_flow(out, value);
            first = false;
        }
        buf_add_text(out, "}");
        break;
    }
}

/* A list of mappings is one entry a line, and so is all around it. */
static bool
has_entries(const struct yaml_node *node)
{
    bool found = false;
    for (const struct yaml_node *each = node->first; !found && each != NULL; each = each->next) {
        found = (node->kind == YAML_SEQUENCE && each->kind == YAML_MAPPING) || has_entries(each);
    }
    return found;
}

/* Print `lead` and the value behind `column` columns if it fits there. A scalar always does. */
static bool
print_on_line(struct printer *printer, const char *lead, struct item item, size_t column)
{
    if (without_brackets(item)->kind == YAML_SCALAR) {
        buf_add_text(printer->out, lead);
        add_flow(printer->out, item);
        return true;
    }
    if (has_entries(item.node)) {
        return false;
    }
    buf_reset(&printer->line);
    add_flow(&printer->line, item);
    struct span line = buf_span(&printer->line);
    bool is_empty = item.node->count == 0;
    if (!is_empty && (printer->line.overflowed || column + printable_width(line) > COLUMNS_MAX)) {
        return false;
    }
    buf_add_text(printer->out, lead);
    buf_add(printer->out, line);
    return true;
}

/* ---- In blocks ---- */

static void
indent(struct printer *printer, size_t columns)
{
    for (size_t i = 0; i < columns; i++) {
        buf_add_u8(printer->out, ' ');
    }
}

static void print_mapping(struct printer *printer, const struct yaml_node *mapping,
    const struct yaml_shape *shape, size_t columns);

static void
print_sequence(struct printer *printer, struct item list, size_t columns)
{
    for (const struct yaml_node *each = list.node->first; each != NULL; each = each->next) {
        /* The key says what each is; that one may stand without brackets is not meant of it. */
        struct yaml_key key = { .type = YAML_TYPE_TEXT };
        struct item item = { .node = each, .key = NULL };
        if (shape_of(list.key) != NULL) {
            key = *list.key;
            key.or_one = false;
            item.key = &key;
        }
        indent(printer, columns);
        buf_add_text(printer->out, "- ");
        if (print_on_line(printer, "", item, columns + INDENT)) {
            buf_add_text(printer->out, "\n");
        } else {
            print_mapping(printer, each, shape_of(item.key), columns + INDENT);
        }
    }
}

static void
print_value(struct printer *printer, struct item value, size_t columns)
{
    size_t before = printer->out->size;
    add_key(printer->out, value);
    size_t column = columns + (printer->out->size - before) + 1;
    if (print_on_line(printer, " ", value, column)) {
        buf_add_text(printer->out, "\n");
        return;
    }
    buf_add_text(printer->out, "\n");
    if (value.node->kind == YAML_SEQUENCE) {
        print_sequence(printer, value, columns + INDENT);
    } else {
        indent(printer, columns + INDENT);
        print_mapping(printer, value.node, shape_of(value.key), columns + INDENT);
    }
}

/* The first line has its indentation already. */
static void
print_mapping(struct printer *printer, const struct yaml_node *mapping,
    const struct yaml_shape *shape, size_t columns)
{
    struct item value = { .node = NULL };
    bool first = true;
    while ((value = next_value(mapping, shape, value)).node != NULL) {
        /* At the top, sections are set apart. */
        if (columns == 0 && !first && has_entries(value.node)) {
            buf_add_text(printer->out, "\n");
        }
        if (!first) {
            indent(printer, columns);
        }
        print_value(printer, value, columns);
        first = false;
    }
}

void
yaml_format_line(const struct yaml_node *mapping, const struct yaml_shape *shape, struct buf *out)
{
    struct yaml_key key = { .type = YAML_TYPE_MAPPING, .shape = shape };
    struct item item = { .node = mapping, .key = &key };
    CHECK(mapping->kind == YAML_MAPPING);
    add_flow(out, item);
}

void
yaml_format(const struct yaml_node *root, const struct yaml_shape *shape, struct buf *out)
{
    struct printer printer = { .out = out };
    CHECK(root->kind == YAML_MAPPING);
    mem_init(&printer.mem, 4 * ONE_LINE_MAX);
    buf_init(&printer.line, &printer.mem, ONE_LINE_MAX);
    print_mapping(&printer, root, shape, 0);
    buf_destroy(&printer.line);
}
