/* SPDX-License-Identifier: Apache-2.0 */
/* json_sorted.c - containers in each other take the stack, JSON_DEPTH_MAX of them at most. */
#include "core/json/json_sorted.h"

#include "base/ascii.h"
#include "base/order.h"
#include "base/utf8.h"
#include "core/json/json_number.h"
#include "core/json/json_write.h"

struct sorting {
    struct buf *out;
    const struct json_doc *doc;
    enum json_form form;
    struct span without;
    struct arena *arena;
};

static void write_value(const struct sorting *sorting, uint32_t index);

static void
add_unit(struct buf *out, uint32_t unit)
{
    char escape[] = "\\u0000";
    ascii_write_hex(&escape[2], unit, 4);
    buf_add_text(out, escape);
}

static void
add_character(struct buf *out, uint32_t character)
{
    if (character >= 0x10000) {
        add_unit(out, 0xd800 + ((character - 0x10000) >> 10));
        add_unit(out, 0xdc00 + ((character - 0x10000) & 0x3ff));
    } else {
        add_unit(out, character);
    }
}

static void
add_in_ascii(struct buf *out, struct span text)
{
    size_t size;
    for (size_t at = 0; at < text.size; at += size) {
        size = utf8_sequence_size(text, at);
        CHECK(size > 0);
        if (text.data[at] < 0x7f) {
            json_add_escaped(out, span_part(text, at, 1));
        } else {
            add_character(out, utf8_decode(span_after(text, at)));
        }
    }
}

static void
write_text(const struct sorting *sorting, struct span text)
{
    struct buf *out = sorting->out;
    out->overflowed = out->overflowed || text.data == NULL;
    buf_add_u8(out, '"');
    if (sorting->form == JSON_FORM_ASCII) {
        add_in_ascii(out, text);
    } else {
        json_add_escaped(out, text);
    }
    buf_add_u8(out, '"');
}

/* One of an object, by the tokens of key and value. */
struct member {
    struct span key;
    uint32_t value;
};

/* By key; those of one key in the order they came. */
static int
compare_members(const void *a, const void *b)
{
    const struct member *x = a;
    const struct member *y = b;
    int order = span_compare(x->key, y->key);
    return order != 0 ? order : (x->value > y->value) - (x->value < y->value);
}

static void
write_object(const struct sorting *sorting, uint32_t object)
{
    struct buf *out = sorting->out;
    uint32_t count = json_count_items(sorting->doc, object) / 2; /* a key and a value each */
    struct member *members = arena_take(sorting->arena, count * sizeof(*members));
    const void **sorted = arena_take(sorting->arena, count * sizeof(*sorted));
    if (members == NULL || sorted == NULL) {
        out->overflowed = true;
        return;
    }
    uint32_t at = 0;
    JSON_EACH_MEMBER (sorting->doc, object, key, value) {
        struct span text = json_read_text(sorting->doc, key, sorting->arena);
        sorted[at] = &members[at];
        members[at++] = (struct member){ .key = text, .value = value };
    }
    order_sort(sorted, count, compare_members);
    buf_add_u8(out, '{');
    const char *comma = "";
    for (uint32_t i = 0; i < count; i++) {
        const struct member *member = sorted[i];
        const struct member *next = i + 1 < count ? sorted[i + 1] : NULL;
        if ((object == 0 && sorting->without.size > 0 &&
                span_equal(member->key, sorting->without)) ||
            (sorting->form == JSON_FORM_REREAD && next != NULL &&
                span_equal(member->key, next->key))) {
            continue;
        }
        buf_add_text(out, comma);
        comma = ",";
        write_text(sorting, member->key);
        buf_add_u8(out, ':');
        write_value(sorting, member->value);
    }
    buf_add_u8(out, '}');
}

static void
write_array(const struct sorting *sorting, uint32_t array)
{
    const char *comma = "";
    buf_add_u8(sorting->out, '[');
    JSON_EACH_ITEM (sorting->doc, array, item) {
        buf_add_text(sorting->out, comma);
        write_value(sorting, item);
        comma = ",";
    }
    buf_add_u8(sorting->out, ']');
}

static void
write_value(const struct sorting *sorting, uint32_t index)
{
    switch (json_kind_of(sorting->doc, index)) {
    case JSON_KIND_NULL:
    case JSON_KIND_FALSE:
    case JSON_KIND_TRUE:
        buf_add(sorting->out, json_raw(sorting->doc, index));
        break;
    case JSON_KIND_NUMBER:
        if (sorting->form == JSON_FORM_REREAD) {
            json_add_reread_number(sorting->out, json_raw(sorting->doc, index), sorting->arena);
        } else {
            buf_add(sorting->out, json_raw(sorting->doc, index));
        }
        break;
    case JSON_KIND_STRING:
        write_text(sorting, json_read_text(sorting->doc, index, sorting->arena));
        break;
    case JSON_KIND_ARRAY:
        write_array(sorting, index);
        break;
    case JSON_KIND_OBJECT:
        write_object(sorting, index);
        break;
    }
}

void
json_write_sorted(struct buf *out, const struct json_doc *doc, enum json_form form,
    struct span without, struct arena *arena)
{
    const struct sorting sorting = {
        .out = out, .doc = doc, .form = form, .without = without, .arena = arena
    };
    write_value(&sorting, 0);
}
