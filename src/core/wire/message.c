/* SPDX-License-Identifier: Apache-2.0 */
/*
 * message.c - the names of the results, and the tables of fields that every decoder is made of.
 */
#include "core/wire/message.h"

#include "base/order.h"
#include "core/wire/message_fields.h"

/* The longest escape of one byte of text is \u00XX: a longer string cannot be a name. */
#define NAME_ESCAPED_SIZE_MAX (NAME_SIZE_MAX * 6 + 2)

const char *
message_result_name(enum message_result result)
{
    switch (result) {
    case MESSAGE_OK:
        return "ok";
    case MESSAGE_NOT_JSON:
        return "not_json";
    case MESSAGE_NOT_OBJECT:
        return "not_object";
    case MESSAGE_MISSING:
        return "missing";
    case MESSAGE_BAD_TYPE:
        return "bad_type";
    case MESSAGE_BAD_VALUE:
        return "bad_value";
    case MESSAGE_DUPLICATE_KEY:
        return "duplicate_key";
    case MESSAGE_TOO_LARGE:
        return "too_large";
    case MESSAGE_NO_MEMORY:
        return "no_memory";
    }
    return "unknown";
}

void
message_fault_explain(const struct message_fault *fault, const char *what, struct reason *reason)
{
    if (fault->result == MESSAGE_NOT_JSON) {
        reason_set(
            reason, "%s cannot be read: it is not JSON: %s", what, json_result_name(fault->json));
    } else {
        reason_set(reason, "%s cannot be read: %s: %s", what, fault->key,
            message_result_name(fault->result));
    }
}

enum message_result
message_refuse(const struct message_reader *reader, enum message_result result, const char *key)
{
    CHECK(result != MESSAGE_OK);
    *reader->fault = (struct message_fault){ .result = result, .key = key };
    return result;
}

uint32_t
message_count_items(const struct json_doc *doc, uint32_t array)
{
    return array == 0 ? 0 : json_count_items(doc, array);
}

void *
message_take_items(
    const struct message_reader *reader, uint32_t array, size_t item_size, const char *key)
{
    /* A token is written as one byte at least, so the product is far below what size_t holds. */
    size_t count = message_count_items(reader->doc, array);
    void *items = arena_take(reader->arena, count * item_size);
    if (items == NULL) {
        (void)message_refuse(reader, MESSAGE_NO_MEMORY, key);
    }
    return items;
}

void *
message_read_items(const struct message_reader *reader, uint32_t array, const char *key,
    size_t item_size, message_item_read read, uint32_t *count)
{
    uint8_t *items = message_take_items(reader, array, item_size, key);
    *count = 0;
    if (items == NULL || array == 0) {
        return items;
    }
    JSON_EACH_ITEM (reader->doc, array, object) {
        if (read(reader, object, &items[*count * item_size]) != MESSAGE_OK) {
            return NULL;
        }
        ++*count;
    }
    return items;
}

/* Of a kind of text. Like the other readers of values, it leaves the fault to its caller. */
static enum message_result
read_text(
    const struct message_reader *reader, uint32_t value, enum field_kind kind, struct span *text)
{
    bool is_bounded = kind != FIELD_KIND_PROSE;
    if (json_kind_of(reader->doc, value) != JSON_KIND_STRING) {
        return MESSAGE_BAD_TYPE;
    }
    if (is_bounded && reader->doc->tokens[value].size > NAME_ESCAPED_SIZE_MAX) {
        return MESSAGE_TOO_LARGE;
    }
    struct span decoded = json_read_text(reader->doc, value, reader->arena);
    if (decoded.data == NULL) {
        return MESSAGE_NO_MEMORY;
    }
    if (is_bounded && decoded.size > NAME_SIZE_MAX) {
        return MESSAGE_TOO_LARGE;
    }
    if (kind == FIELD_KIND_NAME && decoded.size == 0) {
        return MESSAGE_BAD_VALUE;
    }
    *text = decoded;
    return MESSAGE_OK;
}

enum message_result
message_read_text(
    const struct message_reader *reader, uint32_t value, const char *key, struct span *text)
{
    enum message_result result = read_text(reader, value, FIELD_KIND_TEXT, text);
    return result == MESSAGE_OK ? result : message_refuse(reader, result, key);
}

/* In nanoseconds, saturated: clients write milliseconds for seconds, and a ttl of 1e12 for "forever". */
static int64_t
read_seconds(const struct json_doc *doc, uint32_t number)
{
    int64_t ns = 0;
    if (json_read_nanoseconds(doc, number, &ns)) {
        return ns;
    }
    return json_raw(doc, number).data[0] == '-' ? -INT64_MAX : INT64_MAX;
}

static enum message_result
read_number(const struct json_doc *doc, uint32_t value, const struct field *field)
{
    int64_t number = 0;
    if (json_kind_of(doc, value) != JSON_KIND_NUMBER) {
        return MESSAGE_BAD_TYPE;
    }
    if (field->kind == FIELD_KIND_TIME) {
        field->time->ns = read_seconds(doc, value);
        return MESSAGE_OK;
    }
    if (field->kind == FIELD_KIND_TTL) {
        number = read_seconds(doc, value);
        *field->ttl_ns = number > 0 ? (uint64_t)number : 0;
        return MESSAGE_OK;
    }
    if (json_read_integer(doc, value, &number) && number <= FIELD_INTEGER_MAX &&
        number >= -FIELD_INTEGER_MAX) {
        *field->integer = number;
        return MESSAGE_OK;
    }
    return MESSAGE_BAD_VALUE;
}

static enum message_result
read_texts(const struct message_reader *reader, uint32_t value, const struct field *field)
{
    const struct json_doc *doc = reader->doc;
    bool is_one = field->or_one && json_kind_of(doc, value) == JSON_KIND_STRING;
    if (!is_one && json_kind_of(doc, value) != JSON_KIND_ARRAY) {
        return MESSAGE_BAD_TYPE;
    }
    uint32_t total = is_one ? 1 : json_count_items(doc, value);
    if (!field->as_fits && total > field->count_max) {
        return MESSAGE_TOO_LARGE;
    }
    struct span *items = arena_take(reader->arena, total * sizeof(*items));
    if (items == NULL) {
        return MESSAGE_NO_MEMORY;
    }
    uint32_t count = 0;
    uint32_t item = is_one ? value : value + 1;
    for (uint32_t i = 0; i < total && count < field->count_max; i++) {
        enum message_result result = read_text(reader, item, FIELD_KIND_TEXT, &items[count]);
        bool left_out = field->as_fits && result == MESSAGE_TOO_LARGE;
        if (result != MESSAGE_OK && !left_out) {
            return result;
        }
        count += !left_out;
        item = doc->tokens[item].after;
    }
    *field->texts = (struct text_list){ .items = items, .count = count };
    return MESSAGE_OK;
}

/* A value that is kept as it was written, or as its token. */
static enum message_result
read_whole(const struct json_doc *doc, uint32_t value, const struct field *field)
{
    enum field_kind kind = field->kind;
    if ((kind == FIELD_KIND_OBJECT || kind == FIELD_KIND_RAW_OBJECT) &&
        json_kind_of(doc, value) != JSON_KIND_OBJECT) {
        return MESSAGE_NOT_OBJECT;
    }
    if ((kind == FIELD_KIND_ARRAY || kind == FIELD_KIND_RAW_ARRAY) &&
        json_kind_of(doc, value) != JSON_KIND_ARRAY) {
        return MESSAGE_BAD_TYPE;
    }
    if (kind == FIELD_KIND_ARRAY && json_count_items(doc, value) > field->count_max) {
        return MESSAGE_TOO_LARGE;
    }
    if (kind == FIELD_KIND_RAW || kind == FIELD_KIND_RAW_ARRAY || kind == FIELD_KIND_RAW_OBJECT) {
        *field->text = json_raw(doc, value);
    } else {
        *field->token = value;
    }
    return MESSAGE_OK;
}

static enum message_result
read_value(const struct message_reader *reader, uint32_t value, const struct field *field)
{
    enum json_kind kind = json_kind_of(reader->doc, value);
    switch (field->kind) {
    case FIELD_KIND_TEXT:
    case FIELD_KIND_NAME:
    case FIELD_KIND_PROSE:
        return read_text(reader, value, field->kind, field->text);
    case FIELD_KIND_INTEGER:
    case FIELD_KIND_TIME:
    case FIELD_KIND_TTL:
        return read_number(reader->doc, value, field);
    case FIELD_KIND_FLAG:
        if (kind != JSON_KIND_TRUE && kind != JSON_KIND_FALSE) {
            return MESSAGE_BAD_TYPE;
        }
        *field->flag = kind == JSON_KIND_TRUE;
        return MESSAGE_OK;
    case FIELD_KIND_TEXTS:
        return read_texts(reader, value, field);
    case FIELD_KIND_GROUP:
        /* message_read() reads its members. */
        return kind == JSON_KIND_OBJECT ? MESSAGE_OK : MESSAGE_NOT_OBJECT;
    case FIELD_KIND_RAW:
    case FIELD_KIND_RAW_ARRAY:
    case FIELD_KIND_RAW_OBJECT:
    case FIELD_KIND_ARRAY:
    case FIELD_KIND_OBJECT:
    case FIELD_KIND_TOKEN:
        return read_whole(reader->doc, value, field);
    }
    CHECK(field->kind <= FIELD_KIND_TOKEN);
    return MESSAGE_OK;
}

enum message_result
message_read_field(const struct message_reader *reader, uint32_t value, const struct field *field)
{
    bool takes_null = field->kind == FIELD_KIND_RAW || field->kind == FIELD_KIND_TOKEN;
    if (value == 0 || (json_kind_of(reader->doc, value) == JSON_KIND_NULL && !takes_null)) {
        return field->required ? message_refuse(reader, MESSAGE_MISSING, field->key) : MESSAGE_OK;
    }
    enum message_result result = read_value(reader, value, field);
    if (result == MESSAGE_OK && field->seen != NULL) {
        *field->seen = true;
    }
    return result == MESSAGE_OK ? result : message_refuse(reader, result, field->key);
}

/* The literal of the key that is there twice. */
static const char *
field_key(const struct field *fields, size_t field_count, struct span key)
{
    for (size_t i = 0; i < field_count; i++) {
        if (span_is(key, fields[i].key)) {
            return fields[i].key;
        }
    }
    return "";
}

enum message_result
message_read(const struct message_reader *reader, uint32_t object, const char *name,
    const struct field *fields, size_t field_count)
{
    struct json_want wants[FIELDS_MAX];
    uint32_t values[FIELDS_MAX];
    CHECK(field_count > 0);
    CHECK(field_count <= FIELDS_MAX);
    size_t i = 0;
    do { /* at least one: compilers would take them for uninitialized */
        wants[i] = (struct json_want){ span_from_text(fields[i].key), &values[i] };
    } while (++i < field_count);
    struct span twice = SPAN_NONE;
    switch (json_pick(reader->doc, object, wants, field_count, &twice)) {
    case JSON_PICK_OK:
        break;
    case JSON_PICK_NOT_OBJECT:
        return message_refuse(reader, MESSAGE_NOT_OBJECT, name);
    case JSON_PICK_DUPLICATE:
        return message_refuse(reader, MESSAGE_DUPLICATE_KEY, field_key(fields, field_count, twice));
    }
    enum message_result result = MESSAGE_OK;
    for (i = 0; i < field_count && result == MESSAGE_OK; i++) {
        result = message_read_field(reader, values[i], &fields[i]);
    }
    for (i = 0; i < field_count && result == MESSAGE_OK; i++) {
        const struct field *field = &fields[i];
        if (field->kind == FIELD_KIND_GROUP && values[i] != 0 &&
            json_kind_of(reader->doc, values[i]) == JSON_KIND_OBJECT) {
            result = message_read(reader, values[i], field->key, field->group, field->group_count);
        }
    }
    return result;
}

void
message_write_joined(struct json_writer *writer, const struct span *parts, size_t part_count)
{
    json_write_raw(writer, SPAN("\""));
    for (size_t i = 0; i < part_count; i++) {
        json_add_escaped(writer->buf, parts[i]);
    }
    json_write_part(writer, SPAN("\""), true);
}

void
text_list_encode(struct json_writer *writer, const struct text_list *list)
{
    json_begin_array(writer);
    for (uint32_t i = 0; i < list->count; i++) {
        json_write_string(writer, list->items[i]);
    }
    json_end_array(writer);
}

void
message_write_sorted(struct json_writer *writer, const char *key, const void **texts, size_t count)
{
    order_sort(texts, count, order_texts);
    json_put_array(writer, key);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || order_texts(texts[i - 1], texts[i]) != 0) {
            json_write_string(writer, *(const struct span *)texts[i]);
        }
    }
    json_end_array(writer);
}

void
message_write_list(struct json_writer *writer, const char *key, const struct text_list *list)
{
    json_write_key(writer, key);
    text_list_encode(writer, list);
}

struct span
message_find_text(const struct message_reader *reader, uint32_t object, const char *key)
{
    struct span text = SPAN_NONE;
    struct message_fault ignored;
    const struct message_reader quiet = { reader->doc, reader->arena, &ignored };
    const struct field field = { FIELD_TEXT(key, &text) };
    return message_read(&quiet, object, "", &field, 1) == MESSAGE_OK ? text : SPAN_NONE;
}
