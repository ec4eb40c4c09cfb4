/* SPDX-License-Identifier: Apache-2.0 */
/* function_type.c - a type is cut at its outer `|` and `,`, one level at a time; FUNCTION_TYPE_DEPTH_MAX bounds the levels. */
#include "core/wire/function_type.h"

#include "base/ascii.h"
#include "core/limits.h"
#include "core/wire/message_fields.h"

static bool
is_blank(int byte)
{
    return byte == ' ' || byte == '\t' || byte == '\n';
}

/* Where a text stands with its brackets and quotes, as in Literal['a, b']. */
struct place {
    uint32_t depth;
    uint8_t quote; /* 0: outside of quotes */
    bool broken;   /* a bracket closes nothing */
};

static void
pass(struct place *place, uint8_t byte)
{
    if (place->quote != 0) {
        place->quote = byte == place->quote ? 0 : place->quote;
    } else if (byte == '\'' || byte == '"') {
        place->quote = byte;
    } else if (byte == '[' || byte == '(') {
        place->depth++;
    } else if (byte == ']' || byte == ')') {
        place->broken = place->broken || place->depth == 0;
        place->depth -= place->depth > 0;
    }
}

/* Cut the next piece off `rest`, at the first outer `separator`. false: there is none left. */
static bool
next_piece(struct span *rest, uint8_t separator, struct span *piece)
{
    struct place place = { .depth = 0 };
    size_t end = 0;
    if (rest->data == NULL) {
        return false;
    }
    while (
        end < rest->size && (rest->data[end] != separator || place.depth > 0 || place.quote != 0)) {
        pass(&place, rest->data[end]);
        end++;
    }
    *piece = ascii_trim(span_part(*rest, 0, end), is_blank);
    *rest = end == rest->size ? SPAN_NONE : span_after(*rest, end + 1);
    return true;
}

/* `list[int]` is `list` and `int`; without brackets the second is empty. */
static struct span
split_name(struct span type, struct span *inside)
{
    size_t open = span_find(type, '[');
    *inside = SPAN_NONE;
    if (open < type.size && type.data[type.size - 1] == ']') {
        *inside = span_part(type, open + 1, type.size - open - 2);
    }
    return ascii_trim(span_part(type, 0, open), is_blank);
}

static const char *
explain_piece(struct span piece)
{
    /* What people write who think of JSON or of other languages. */
    static const struct {
        const char *name;
        const char *advice;
    } strangers[] = {
        { "string", "is no type; write str" },
        { "text", "is no type; write str" },
        { "integer", "is no type; write int" },
        { "number", "is no type; write int or float" },
        { "double", "is no type; write float" },
        { "boolean", "is no type; write bool" },
        { "array", "is no type; write list" },
        { "map", "is no type; write dict" },
        { "object", "is no type; write dict, or Any for every value" },
        { "null", "is no type; write None" },
        { "any", "is no type; write Any" },
    };
    struct span inside;
    struct span name = split_name(piece, &inside);
    if (name.size == 0) {
        return "lacks a type between its separators; write int | None, or dict[str, int]";
    }
    for (size_t i = 0; i < COUNT_OF(strangers); i++) {
        if (span_is(name, strangers[i].name)) {
            return strangers[i].advice;
        }
    }
    return NULL;
}

const char *
function_type_fault(struct span type)
{
    struct place place = { .depth = 0 };
    if (type.size > NAME_SIZE_MAX) {
        return "is longer than 512 bytes";
    }
    for (size_t i = 0; i < type.size; i++) {
        pass(&place, type.data[i]);
        if (place.depth > FUNCTION_TYPE_DEPTH_MAX) {
            return "has more than 16 brackets in each other";
        }
        if (type.data[i] < 0x20 || type.data[i] == 0x7f) {
            return "has a control character";
        }
    }
    if (place.broken || place.depth > 0 || place.quote != 0) {
        return "has a bracket or a quote without its other half";
    }
    struct span rest = type.size == 0 ? SPAN_NONE : type;
    struct span piece;
    const char *fault = NULL;
    while (fault == NULL && next_piece(&rest, '|', &piece)) {
        fault = explain_piece(piece);
    }
    return fault;
}

struct span
function_type_tidy(struct span type, struct arena *arena)
{
    /* Each separator of one byte becomes three at most. */
    uint8_t *tidy = arena_take(arena, 3 * type.size);
    struct place place = { .depth = 0 };
    size_t size = 0;
    if (tidy == NULL) {
        return SPAN_NONE;
    }
    for (size_t i = 0; i < type.size; i++) {
        uint8_t byte = type.data[i];
        bool separates = place.quote == 0 && (byte == '|' || byte == ',');
        pass(&place, byte);
        if (place.quote == 0 && is_blank(byte)) {
            continue;
        }
        if (separates && byte == '|') {
            tidy[size++] = ' ';
        }
        tidy[size++] = byte;
        if (separates) {
            tidy[size++] = ' ';
        }
    }
    return span_from(tidy, size);
}

/* ---- Values ---- */

/* Digits alone, or a number that comes to the same: 2.0, 1e3. */
static bool
is_integral(const struct json_doc *doc, uint32_t value)
{
    struct span raw = json_raw(doc, value);
    int64_t integer;
    bool plain = span_find(raw, '.') == raw.size && span_find(raw, 'e') == raw.size &&
                 span_find(raw, 'E') == raw.size;
    return plain || json_read_integer(doc, value, &integer);
}

const char *
function_type_of(const struct json_doc *doc, uint32_t value)
{
    switch (json_kind_of(doc, value)) {
    case JSON_KIND_NULL:
        return "None";
    case JSON_KIND_FALSE:
    case JSON_KIND_TRUE:
        return "bool";
    case JSON_KIND_NUMBER:
        return is_integral(doc, value) ? "int" : "float";
    case JSON_KIND_STRING:
        return "str";
    case JSON_KIND_ARRAY:
        return "list";
    case JSON_KIND_OBJECT:
        return "dict";
    }
    return "";
}

static bool
items_fit(struct span type, const struct json_doc *doc, uint32_t array)
{
    JSON_EACH_ITEM (doc, array, item) {
        if (type.size > 0 && !function_type_fits(type, doc, item)) {
            return false;
        }
    }
    return true;
}

/* tuple[int, ...] is any number of them, tuple[int, str] these two. */
static bool
tuple_fits(struct span inside, const struct json_doc *doc, uint32_t array)
{
    struct span rest = inside;
    struct span type = SPAN_NONE;
    struct span next = SPAN_NONE;
    struct span behind = inside;
    if (next_piece(&behind, ',', &type) && next_piece(&behind, ',', &next) &&
        (span_is(next, "...") || span_is(next, "Ellipsis"))) {
        return items_fit(type, doc, array);
    }
    JSON_EACH_ITEM (doc, array, item) {
        if (inside.size > 0 &&
            (!next_piece(&rest, ',', &type) || !function_type_fits(type, doc, item))) {
            return false;
        }
    }
    return inside.size == 0 || !next_piece(&rest, ',', &type);
}

static bool
members_fit(struct span inside, const struct json_doc *doc, uint32_t object)
{
    struct span rest = inside;
    struct span type = SPAN_NONE;
    bool typed = next_piece(&rest, ',', &type) && next_piece(&rest, ',', &type);
    JSON_EACH_MEMBER (doc, object, key, value) {
        if (typed && !function_type_fits(type, doc, value)) {
            return false;
        }
    }
    return true;
}

static bool
piece_fits(struct span piece, const struct json_doc *doc, uint32_t value)
{
    enum json_kind kind = json_kind_of(doc, value);
    struct span inside;
    struct span name = split_name(piece, &inside);
    if (span_is(name, "None")) {
        return kind == JSON_KIND_NULL;
    }
    if (span_is(name, "bool")) {
        return kind == JSON_KIND_TRUE || kind == JSON_KIND_FALSE;
    }
    if (span_is(name, "int")) {
        return kind == JSON_KIND_NUMBER && is_integral(doc, value);
    }
    if (span_is(name, "float")) {
        return kind == JSON_KIND_NUMBER;
    }
    if (span_is(name, "str")) {
        return kind == JSON_KIND_STRING;
    }
    if (span_is(name, "list") || span_is(name, "set") || span_is(name, "frozenset")) {
        return kind == JSON_KIND_ARRAY && items_fit(inside, doc, value);
    }
    if (span_is(name, "tuple")) {
        return kind == JSON_KIND_ARRAY && tuple_fits(inside, doc, value);
    }
    if (span_is(name, "dict")) {
        return kind == JSON_KIND_OBJECT && members_fit(inside, doc, value);
    }
    return true;
}

bool
function_type_fits(struct span type, const struct json_doc *doc, uint32_t value)
{
    struct span rest = type;
    struct span piece;
    while (next_piece(&rest, '|', &piece)) {
        if (piece_fits(piece, doc, value)) {
            return true;
        }
    }
    return type.size == 0;
}

/* ---- On the wire ---- */

/* Where Python has the class, as far as its name says so. */
static void
write_origin(struct json_writer *writer, struct span name, bool is_union, bool has_parts)
{
    static const char *const built_in[] = { "bool", "int", "float", "str", "list", "tuple", "set",
        "frozenset", "dict", "bytes", "object" };
    bool known = !is_union && span_is_one_of(name, built_in, COUNT_OF(built_in));
    bool of_typing = is_union || span_is(name, "Any");
    bool is_none = span_is(name, "None");
    struct span qualname = is_union ? SPAN("Union") : is_none ? SPAN("NoneType") : name;
    if (of_typing || is_none || known) {
        json_put_text(writer, "module", of_typing ? "typing" : "builtins");
        json_put_string(writer, "qualname", qualname);
    }
    if (is_union || (known && has_parts)) {
        json_put_string(writer, "origin", qualname);
    }
}

void
function_type_encode(struct json_writer *writer, struct span type)
{
    struct span shown = type.size == 0 ? SPAN("Any") : type;
    struct span inside;
    struct span name = split_name(shown, &inside);
    struct span piece;
    struct span others = shown;
    bool is_union = next_piece(&others, '|', &piece) && others.data != NULL;
    bool optional = false;
    struct span rest = is_union ? shown : inside;
    json_begin_object(writer);
    json_put_string(writer, "display", shown);
    json_put_array(writer, "args");
    while (next_piece(&rest, is_union ? '|' : ',', &piece)) {
        json_write_string(writer, piece);
        optional = optional || (is_union && span_is(piece, "None"));
    }
    json_end_array(writer);
    json_put_bool(writer, "is_optional", optional);
    write_origin(writer, name, is_union, inside.size > 0);
    json_end_object(writer);
}
