/* SPDX-License-Identifier: Apache-2.0 */
/* admin_json.c - texts, numbers, times and lists as JSON. */
#include "admin/common/admin_json.h"

#include <stdlib.h>

#include "base/printable.h"
#include "core/json/json_write.h"
#include "host/loop/log_sink.h"

/* Enough for a microsecond within four months, and no noise of binary fractions. */
#define REAL_DIGITS 14

static void
write_real(struct json_writer *writer, const json_t *real)
{
    char text[32];
    size_t size =
        json_dumpb(real, text, sizeof(text), JSON_ENCODE_ANY | JSON_REAL_PRECISION(REAL_DIGITS));
    /* 0: an allocation has failed, which fails the answer. */
    json_write_raw(writer, size > 0 ? span_from(text, size) : SPAN("null"));
}

/* Jansson's own writer takes several times as long, since it looks for cycles in each value. */
static void
write_value(struct json_writer *writer, json_t *json)
{
    switch (json_typeof(json)) {
    case JSON_OBJECT:
        json_begin_object(writer);
        for (void *at = json_object_iter(json); at != NULL; at = json_object_iter_next(json, at)) {
            json_write_key_span(
                writer, span_from(json_object_iter_key(at), json_object_iter_key_len(at)));
            write_value(writer, json_object_iter_value(at));
        }
        json_end_object(writer);
        break;
    case JSON_ARRAY:
        json_begin_array(writer);
        for (size_t i = 0; i < json_array_size(json); i++) {
            write_value(writer, json_array_get(json, i));
        }
        json_end_array(writer);
        break;
    case JSON_STRING:
        json_write_string(writer, span_from(json_string_value(json), json_string_length(json)));
        break;
    case JSON_INTEGER:
        json_write_i64(writer, json_integer_value(json));
        break;
    case JSON_REAL:
        write_real(writer, json);
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        json_write_bool(writer, json_is_true(json));
        break;
    case JSON_NULL:
        json_write_null(writer);
        break;
    }
}

bool
admin_dump(struct buf *out, json_t *json)
{
    struct json_writer writer = json_write_into(out);
    if (json == NULL) {
        return false;
    }
    write_value(&writer, json);
    json_decref(json);
    return !json_memory_has_failed();
}

char *
admin_dump_text(const json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT);
    if (json_memory_has_failed()) {
        free(text);
        return NULL;
    }
    return text;
}

static json_t *
escaped_text(struct span text)
{
    struct mem mem;
    struct buf escaped;
    mem_init(&mem, SIZE_MAX);
    buf_init(&escaped, &mem, SIZE_MAX / 2);
    printable_add(&escaped, text, 0);
    if (escaped.overflowed) {
        json_memory_fail();
    }
    json_t *json = json_stringn((const char *)escaped.data, escaped.size);
    buf_destroy(&escaped);
    return json;
}

json_t *
admin_text(struct span text)
{
    if (text.size == 0) {
        return json_string("");
    }
    json_t *json = json_stringn((const char *)text.data, text.size);
    return json != NULL ? json : escaped_text(text);
}

json_t *
admin_text_or_null(struct span text)
{
    return text.size == 0 ? json_null() : admin_text(text);
}

json_t *
admin_string(const char *text)
{
    return admin_text(span_from_text(text));
}

json_t *
admin_string_or_null(const char *text)
{
    return admin_text_or_null(span_from_text(text));
}

json_t *
admin_u64(uint64_t value)
{
    return json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value);
}

json_t *
admin_seconds(uint64_t duration_ns)
{
    return json_real((double)duration_ns / (double)SEC_NS);
}

json_t *
admin_time(struct wall time)
{
    return json_string(log_sink_time(time).text);
}

json_t *
admin_time_or_null(struct wall at)
{
    return at.ns == 0 ? json_null() : admin_time(at);
}

json_t *
admin_texts(const struct text_list *list)
{
    json_t *texts = json_array();
    for (uint32_t i = 0; i < list->count; i++) {
        (void)json_array_append_new(texts, admin_text(list->items[i]));
    }
    return texts;
}

json_t *
admin_counts(const uint64_t *counts, uint32_t count, const char *(*name)(uint32_t index))
{
    json_t *object = json_object();
    for (uint32_t i = 0; i < count; i++) {
        if (counts[i] > 0) {
            (void)json_object_set_new(object, name(i), admin_u64(counts[i]));
        }
    }
    return object;
}

const char *
admin_get_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

struct span
admin_get_span(const json_t *object, const char *key)
{
    return span_from_text(admin_get_text(object, key));
}

json_t *
certificate_json(const struct tls_item *item, struct wall now)
{
    bool ends = item->end.ns != INT64_MAX;
    return json_pack("{s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:b}", "kind",
        tls_item_kind_name(item->kind), "subject", admin_string(item->subject), "issuer",
        admin_string(item->issuer), "names", admin_string(item->names), "serial",
        admin_string(item->serial), "fingerprint", admin_string(item->fingerprint), "not_before",
        admin_time(item->start), "not_after", ends ? admin_time(item->end) : json_null(),
        "days_left", ends ? json_integer(tls_days_left(item->end, now)) : json_null(), "superseded",
        item->is_superseded);
}
