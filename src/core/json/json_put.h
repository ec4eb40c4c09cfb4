/* SPDX-License-Identifier: Apache-2.0 */
/* json_put.h - write one member of an object: its key, and its value or the start of it. */
#ifndef CORE_JSON_JSON_PUT_H
#define CORE_JSON_JSON_PUT_H

#include "core/json/json_write.h"

static inline void
json_put_string(struct json_writer *json, const char *key, struct span text)
{
    json_write_key(json, key);
    json_write_string(json, text);
}

/* An empty text is null. */
static inline void
json_put_optional(struct json_writer *json, const char *key, struct span text)
{
    json_write_key(json, key);
    if (text.size == 0) {
        json_write_null(json);
    } else {
        json_write_string(json, text);
    }
}

/* An empty text is left out, with its key. */
static inline void
json_put_nonempty(struct json_writer *json, const char *key, struct span text)
{
    if (text.size > 0) {
        json_put_string(json, key, text);
    }
}

static inline void
json_put_text(struct json_writer *json, const char *key, const char *text)
{
    json_put_string(json, key, span_from_text(text));
}

static inline void
json_put_raw(struct json_writer *json, const char *key, struct span value)
{
    json_write_key(json, key);
    json_write_raw(json, value);
}

static inline void
json_put_i64(struct json_writer *json, const char *key, int64_t value)
{
    json_write_key(json, key);
    json_write_i64(json, value);
}

static inline void
json_put_u64(struct json_writer *json, const char *key, uint64_t value)
{
    json_write_key(json, key);
    json_write_u64(json, value);
}

static inline void
json_put_bool(struct json_writer *json, const char *key, bool value)
{
    json_write_key(json, key);
    json_write_bool(json, value);
}

static inline void
json_put_seconds(struct json_writer *json, const char *key, int64_t ns)
{
    json_write_key(json, key);
    json_write_seconds(json, ns);
}

static inline void
json_put_object(struct json_writer *json, const char *key)
{
    json_write_key(json, key);
    json_begin_object(json);
}

static inline void
json_put_array(struct json_writer *json, const char *key)
{
    json_write_key(json, key);
    json_begin_array(json);
}

#endif
