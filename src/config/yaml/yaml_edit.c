/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_edit.c - copies the text from front to back, and skips or adds bytes on the way. An *entry* is an item, or a key with its value. */
#include "config/yaml/yaml_edit.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/decode.h"
#include "config/yaml/yaml_format.h"
#include "config/yaml/yaml_layout.h"

struct editor {
    struct span text;
    struct buf *out;
    size_t done;       /* so many bytes of `text` are copied or skipped */
    struct span value; /* the text of the new nodes */
    const char *newline;
    bool is_json;
    bool has_flow_items; /* a mapping in a block list stands in braces */
    size_t mapping_indent;
    size_t list_indent;
};

/* ---- Positions ---- */

/* The end of the text reads as a line break. */
static uint8_t
byte_at(const struct editor *editor, size_t at)
{
    return at >= editor->text.size || editor->text.data[at] == '\r' ? '\n' : editor->text.data[at];
}

static size_t
line_start(const struct editor *editor, size_t at)
{
    while (at > 0 && byte_at(editor, at - 1) != '\n') {
        at--;
    }
    return at;
}

static size_t
line_end(const struct editor *editor, size_t at)
{
    while (byte_at(editor, at) != '\n') {
        at++;
    }
    return at;
}

static size_t
previous_line_end(const struct editor *editor, size_t at)
{
    at = line_start(editor, at);
    return at >= 2 && span_is(span_part(editor->text, at - 2, 2), "\r\n") ? at - 2 : at - (at > 0);
}

static size_t
column_of(const struct editor *editor, size_t at)
{
    return at - line_start(editor, at);
}

static size_t
skip_blanks(const struct editor *editor, size_t at)
{
    while (ascii_is_blank(byte_at(editor, at))) {
        at++;
    }
    return at;
}

static size_t
skip_space(const struct editor *editor, size_t at)
{
    while (at < editor->text.size && byte_at(editor, at) <= ' ') {
        at++;
    }
    return at;
}

static size_t
next_token(const struct editor *editor, size_t at)
{
    for (at = skip_space(editor, at); byte_at(editor, at) == '#';) {
        at = skip_space(editor, line_end(editor, at));
    }
    return at;
}

static bool
begins_line(const struct editor *editor, size_t at)
{
    return skip_blanks(editor, line_start(editor, at)) == at;
}

/* Whether at most a comment follows in the line. */
static bool
ends_line(const struct editor *editor, size_t at)
{
    return next_token(editor, at) >= line_end(editor, at);
}

static size_t
after_anchor(const struct yaml_layout *node)
{
    return node->start + (node->anchor.size > 0 ? 1 + node->anchor.size : 0);
}

/* Where a value may begin: behind its anchor, or else behind the colon of its key. */
static size_t
after_key(const struct editor *editor, const struct yaml_layout *node)
{
    return node->anchor.size > 0 || node->key == NULL ? after_anchor(node)
                                                      : next_token(editor, node->key->end) + 1;
}

/* The position of the node's key or dash; in a flow list, that of the node. */
static size_t
entry_start(const struct editor *editor, const struct yaml_layout *node)
{
    if (node->key != NULL || node->parent->is_flow) {
        return node->key != NULL ? node->key->start : node->start;
    }
    return next_token(
        editor, node->previous != NULL ? node->previous->end : after_anchor(node->parent));
}

static size_t
entry_column(const struct editor *editor, const struct yaml_layout *node)
{
    return column_of(editor, entry_start(editor, node));
}

/* The end of the line above an entry and above the comments that introduce it. */
static size_t
above_entry(const struct editor *editor, const struct yaml_layout *node)
{
    size_t at = previous_line_end(editor, entry_start(editor, node));
    for (;;) {
        size_t first = skip_blanks(editor, line_start(editor, at));
        if (at == 0 || byte_at(editor, first) != '#' ||
            column_of(editor, first) > entry_column(editor, node)) {
            return at;
        }
        at = previous_line_end(editor, at);
    }
}

/* The end of an entry's last line, or of the further indented comments below it. */
static size_t
below_entry(const struct editor *editor, const struct yaml_layout *node)
{
    size_t at = line_end(editor, node->end);
    for (;;) {
        size_t first = skip_space(editor, at);
        if (byte_at(editor, first) != '#' ||
            column_of(editor, first) <= entry_column(editor, node)) {
            return at;
        }
        at = line_end(editor, first);
    }
}

/* ---- Writing ---- */

static void
skip_to(struct editor *editor, size_t at)
{
    editor->done = at > editor->done ? at : editor->done;
}

static void
copy_to(struct editor *editor, size_t at)
{
    if (at > editor->done && at <= editor->text.size) {
        buf_add(editor->out, span_part(editor->text, editor->done, at - editor->done));
        editor->done = at;
    }
}

static void
begin_line(const struct editor *editor, size_t column)
{
    buf_add_text(editor->out, editor->newline);
    for (size_t i = 0; i < column; i++) {
        buf_add_u8(editor->out, ' ');
    }
}

static void
write_scalar(const struct editor *editor, const struct yaml_layout *node)
{
    if (!editor->is_json || (node->is_plain && !yaml_is_text_when_plain(node->text))) {
        buf_add(editor->out, span_part(editor->value, node->start, node->end - node->start));
        return;
    }
    buf_add_u8(editor->out, '"');
    for (size_t i = 0; i < node->text.size; i++) {
        uint8_t byte = node->text.data[i];
        buf_add_text(editor->out, byte == '"' || byte == '\\' ? "\\" : "");
        buf_add_u8(editor->out, byte);
    }
    buf_add_u8(editor->out, '"');
}

/* Write a node on one line, behind its key if it has one. */
static void
write_flow(const struct editor *editor, const struct yaml_layout *node, bool with_key)
{
    if (with_key && node->key != NULL) {
        write_scalar(editor, node->key);
        buf_add_text(editor->out, ": ");
    }
    if (node->kind == YAML_SCALAR) {
        write_scalar(editor, node);
        return;
    }
    buf_add_u8(editor->out, node->kind == YAML_MAPPING ? '{' : '[');
    for (const struct yaml_layout *child = node->first; child != NULL; child = child->next) {
        buf_add_text(editor->out, child == node->first ? "" : ", ");
        write_flow(editor, child, true);
    }
    buf_add_u8(editor->out, node->kind == YAML_MAPPING ? '}' : ']');
}

/* A list of mappings is written as a block, and so are the mappings that lead to it. */
static bool
needs_block(const struct yaml_layout *node)
{
    for (const struct yaml_layout *child = node->first; child != NULL; child = child->next) {
        if (node->kind == YAML_SEQUENCE ? child->kind == YAML_MAPPING : needs_block(child)) {
            return true;
        }
    }
    return false;
}

static size_t
indent_of(const struct editor *editor, const struct yaml_layout *container)
{
    return container->kind == YAML_MAPPING ? editor->mapping_indent : editor->list_indent;
}

/* Write an entry of a block, beginning with a line break. */
static void
write_block_entry(const struct editor *editor, const struct yaml_layout *node, size_t column)
{
    begin_line(editor, column);
    buf_add_text(editor->out, node->key == NULL ? "- " : "");
    if (node->key != NULL && needs_block(node)) {
        write_scalar(editor, node->key);
        buf_add_u8(editor->out, ':');
        for (const struct yaml_layout *child = node->first; child != NULL; child = child->next) {
            write_block_entry(editor, child, column + indent_of(editor, node));
        }
    } else if (node->key == NULL && node->kind == YAML_MAPPING && node->first != NULL &&
               !editor->has_flow_items) {
        write_flow(editor, node->first, true);
        for (const struct yaml_layout *child = node->first->next; child != NULL;
             child = child->next) {
            write_block_entry(editor, child, column + strlen("- "));
        }
    } else {
        write_flow(editor, node, true);
    }
}

/* Take indentation and style from the blocks below `node`. The first ones decide. */
static void
learn_style(struct editor *editor, const struct yaml_layout *node)
{
    for (const struct yaml_layout *child = node->last; child != NULL; child = child->previous) {
        if (child->is_flow || child->first == NULL || child->key == NULL) {
            continue;
        }
        size_t indent = entry_column(editor, child->first) - entry_column(editor, child);
        learn_style(editor, child);
        /* An explicit key ("? key") can stand to the right of its value. */
        if (indent < editor->text.size) {
            *(child->kind == YAML_MAPPING ? &editor->mapping_indent : &editor->list_indent) =
                indent;
        }
        if (child->kind == YAML_SEQUENCE && child->first->kind == YAML_MAPPING) {
            editor->has_flow_items = child->first->is_flow;
        }
    }
}

/* ---- Changes ---- */

static void
replace(struct editor *editor, const struct yaml_layout *old, const struct yaml_layout *node)
{
    bool was_block = old->first != NULL && !old->is_flow;
    if (old->key != NULL && !old->parent->is_flow &&
        (needs_block(node) || (!node->is_flow && node->first != NULL))) {
        copy_to(editor, after_key(editor, old));
        skip_to(editor, old->end);
        copy_to(editor, line_end(editor, old->end));
        for (const struct yaml_layout *child = node->first; child != NULL; child = child->next) {
            write_block_entry(editor, child, entry_column(editor, old) + indent_of(editor, node));
        }
        return;
    }
    copy_to(editor, was_block ? after_key(editor, old) : after_anchor(old));
    buf_add_text(
        editor->out, strchr("[ \t\n", byte_at(editor, editor->done - 1)) == NULL ? " " : "");
    /* A text in place of a quoted one gets the same quotes. A plain one needs no escapes. */
    uint8_t quote = byte_at(editor, skip_blanks(editor, after_anchor(old)));
    bool keeps_quotes = !editor->is_json && old->kind == YAML_SCALAR &&
                        (quote == '"' || quote == '\'') && node->is_plain &&
                        yaml_is_text_when_plain(node->text);
    buf_add(editor->out, span_from(&quote, keeps_quotes));
    write_flow(editor, node, false);
    buf_add(editor->out, span_from(&quote, keeps_quotes));
    skip_to(editor, old->end);
}

/* Insert `node` before or behind an entry of a container in brackets. It gets a line of its own if that entry has one. */
static void
insert_in_flow(struct editor *editor, const struct yaml_layout *neighbor, bool is_before,
    const struct yaml_layout *node)
{
    size_t start = entry_start(editor, neighbor);
    size_t token = next_token(editor, neighbor->end);
    bool has_comma = byte_at(editor, token) == ',';
    size_t end = has_comma ? token + 1 : neighbor->end;
    if (!begins_line(editor, start) || (!is_before && !ends_line(editor, end))) {
        copy_to(editor, is_before ? start : neighbor->end);
        buf_add_text(editor->out, is_before ? "" : ", ");
        write_flow(editor, node, true);
        buf_add_text(editor->out, is_before ? ", " : "");
        return;
    }
    if (!is_before && !has_comma) {
        copy_to(editor, end);
        buf_add_u8(editor->out, ',');
    }
    copy_to(editor, is_before ? above_entry(editor, neighbor) : line_end(editor, end));
    begin_line(editor, 0);
    buf_add(
        editor->out, span_part(editor->text, line_start(editor, start), column_of(editor, start)));
    write_flow(editor, node, true);
    buf_add_text(editor->out, is_before || has_comma ? "," : "");
}

/* Insert `node` before the entry `next`; NULL: at the end. */
static void
insert(struct editor *editor, const struct yaml_layout *container, const struct yaml_layout *next,
    const struct yaml_layout *node)
{
    const struct yaml_layout *neighbor = next != NULL ? next : container->last;
    if (neighbor == NULL) {
        copy_to(editor, container->end - 1);
        write_flow(editor, node, true);
    } else if (container->is_flow) {
        insert_in_flow(editor, neighbor, next != NULL, node);
    } else {
        if (neighbor->key == NULL && neighbor->kind == YAML_MAPPING) {
            editor->has_flow_items = neighbor->is_flow;
        }
        copy_to(editor, next != NULL ? above_entry(editor, next) : below_entry(editor, neighbor));
        write_block_entry(editor, node, entry_column(editor, neighbor));
    }
}

static void
remove_lines(struct editor *editor, const struct yaml_layout *node, size_t end)
{
    copy_to(editor, node->key == NULL ? above_entry(editor, node)
                                      : previous_line_end(editor, entry_start(editor, node)));
    skip_to(editor, line_end(editor, end));
}

static void
remove_from_block(struct editor *editor, const struct yaml_layout *node)
{
    size_t start = entry_start(editor, node);
    if (node->previous == NULL && node->next == NULL) {
        copy_to(editor, after_key(editor, node->parent));
        buf_add_text(editor->out, node->key == NULL ? " []" : " {}");
    }
    if (begins_line(editor, start)) {
        remove_lines(editor, node, node->end);
    } else {
        copy_to(editor, start);
        skip_to(editor, node->next == NULL ? node->end : skip_space(editor, node->end));
    }
}

/* The entry takes the comma behind it along, or else the one before it. */
static void
remove_from_flow(struct editor *editor, const struct yaml_layout *node)
{
    size_t start = entry_start(editor, node);
    size_t token = next_token(editor, node->end);
    bool has_comma = byte_at(editor, token) == ',';
    size_t end = has_comma ? skip_blanks(editor, token + 1) : node->end;
    if (!has_comma && node->previous != NULL) {
        size_t comma = next_token(editor, node->previous->end);
        copy_to(editor, comma);
        skip_to(editor, skip_blanks(editor, comma + 1) == start ? start : comma + 1);
    }
    if (begins_line(editor, start) && ends_line(editor, end)) {
        remove_lines(editor, node, end);
    } else {
        copy_to(editor, start);
        skip_to(editor, byte_at(editor, end) == '#' ? end - 1 : end);
    }
}

/* ---- Paths ---- */

static bool
is_position(struct span path)
{
    return path.size > 0 && ascii_is_digit(path.data[0]);
}

/* The child that the first step of `path` names, or NULL. */
static const struct yaml_layout *
find_child(const struct yaml_layout *node, struct span path)
{
    const struct span step = span_take_until(&path, '.');
    unsigned long position = strtoul((const char *)step.data, NULL, 10);
    const struct yaml_layout *child = node->first;
    while (child != NULL &&
           (child->key != NULL ? !span_equal(child->key->text, step) : position-- > 0)) {
        child = child->next;
    }
    return child;
}

/* Write `value` inside the containers of `path`: "rules.0" gives {rules: [VALUE]}. */
static void
wrap(struct span path, const char *value, struct buf *out)
{
    const struct span step = span_take_until(&path, '.');
    if (step.size == 0) {
        buf_add_text(out, value);
        return;
    }
    buf_add_u8(out, is_position(step) ? '[' : '{');
    if (!is_position(step)) {
        buf_add(out, step);
        buf_add_text(out, ": ");
    }
    wrap(path, value, out);
    buf_add_u8(out, is_position(step) ? ']' : '}');
}

/* Put `value` at the `rest` of the path below `node`. */
static bool
put(struct editor *editor, const struct yaml_layout *node, struct span rest, const char *value,
    struct arena *arena)
{
    struct buf wrapped;
    buf_init(&wrapped, arena->mem, YAML_FILE_SIZE_MAX);
    wrap(rest, value, &wrapped);
    editor->value = buf_span(&wrapped);
    const struct yaml_layout *made = yaml_layout_read(editor->value, arena);
    bool is_empty =
        node->first == NULL && node->key != NULL && node->end <= line_end(editor, node->key->end);
    bool done = made != NULL;
    if (done && (rest.size == 0 || is_empty || node->kind == YAML_SCALAR)) {
        replace(editor, node, made);
    } else if (done && node->kind == made->kind) {
        insert(editor, node, find_child(node, rest), made->first);
    } else {
        done = false;
    }
    buf_destroy(&wrapped);
    return done;
}

static bool
change(struct editor *editor, const struct yaml_layout *node, struct span path, const char *value,
    struct arena *arena)
{
    while (path.size > 0) {
        node = node->target != NULL ? node->target : node;
        const struct yaml_layout *child = find_child(node, path);
        bool inserts = value != NULL && is_position(path) && span_find(path, '.') == path.size;
        if (child == NULL || inserts) {
            break;
        }
        node = child;
        (void)span_take_until(&path, '.');
    }
    if (value != NULL) {
        return put(editor, node, path, value, arena);
    }
    if (path.size > 0 || node->parent == NULL) {
        return false;
    }
    (node->parent->is_flow ? remove_from_flow : remove_from_block)(editor, node);
    return true;
}

bool
yaml_edit(struct span text, const char *path, const char *value, struct buf *out)
{
    struct editor editor = { .text = text, .out = out, .mapping_indent = 2, .list_indent = 2 };
    struct arena arena;
    arena_init(&arena, out->mem);
    const struct yaml_layout *root = yaml_layout_read(text, &arena);
    bool done = root != NULL && root->kind == YAML_MAPPING && root->first != NULL;
    if (done) {
        const struct span first_break = span_after(text, line_end(&editor, 0));
        editor.newline = span_starts_with(first_break, SPAN("\r\n")) ? "\r\n"
                         : span_starts_with(first_break, SPAN("\r")) ? "\r"
                                                                     : "\n";
        editor.is_json = root->is_flow && byte_at(&editor, root->first->key->start) == '"';
        learn_style(&editor, root);
        done = change(&editor, root, span_from_text(path), value, &arena);
        copy_to(&editor, text.size);
    }
    arena_destroy(&arena);
    return done && !out->overflowed;
}

bool
yaml_edit_file(struct buf *file, const char *path, const char *value)
{
    struct yaml_errors errors;
    struct buf edited;
    struct buf encoded;
    yaml_errors_init(&errors);
    buf_init(&edited, file->mem, file->size_max);
    buf_init(&encoded, file->mem, file->size_max);
    struct yaml_doc *doc = yaml_load_text("", buf_span(file), NULL, &errors);
    bool done = doc != NULL && yaml_edit(yaml_doc_text(doc), path, value, &edited);
    if (done) {
        encode_text_like(buf_span(&edited), buf_span(file), &encoded);
        done = !encoded.overflowed;
    }
    buf_destroy(done ? file : &encoded);
    *file = done ? encoded : *file;
    buf_destroy(&edited);
    yaml_doc_free(doc);
    yaml_errors_destroy(&errors);
    return done;
}

/* A list of one item says the same as that item, and a key without a value as an absent one. */
static const struct yaml_node *
simplest_form(const struct yaml_node *node)
{
    node = node != NULL && node->kind == YAML_SEQUENCE && node->count <= 1 ? node->first : node;
    return node != NULL && node->no_value ? NULL : node;
}

bool
yaml_values_equal(const struct yaml_node *a, const struct yaml_node *b)
{
    a = simplest_form(a);
    b = simplest_form(b);
    if (a == NULL || b == NULL) {
        return a == b;
    }
    bool is_equal = a->kind == b->kind && a->count == b->count && strcmp(a->text, b->text) == 0;
    for (const struct yaml_node *item = a->first; is_equal && item != NULL; item = item->next) {
        is_equal = yaml_values_equal(
            item, item->key != NULL ? yaml_find(b, item->key->text) : yaml_item(b, item->position));
    }
    return is_equal;
}
