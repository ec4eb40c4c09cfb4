/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quick_object.h - reading the members of one compact JSON object, for quick.c.
 *
 *     while (quick_pass(&object)) {
 *         quick_text(&object, QUICK_KEY("name"), &name);
 *         quick_flag(&object, QUICK_KEY("done"), &done);
 *     }
 *
 * Each line takes its member if that is the next one. So members in the expected order take one pass, and others some more.
 * An unknown key, a repeated key or an unusual value stops the reading, and quick_close() returns NULL. As with
 * message_fields.h, a place keeps its default when the member is absent or null.
 *
 * All is inlined, so that keys are compared as constants and the object lives in registers.
 */
#ifndef CORE_WIRE_QUICK_OBJECT_H
#define CORE_WIRE_QUICK_OBJECT_H

#include "core/json/json_plain.h"
#include "core/json/json_skip.h"
#include "core/limits.h"

#define QUICK_KEY(name_) SPAN("\"" name_ "\":")

struct quick_object {
    const uint8_t *at; /* the brace or comma before the next member; `end` after a failure */
    const uint8_t *end;
    const uint8_t *pass_at; /* where this pass began */
    uint8_t separator;      /* that is due at `at` */
    uint32_t line;          /* one bit, of the line that comes next */
    uint32_t taken;         /* lines that have had their member */
};

/* `separator` is '{' at the beginning of an object, and ',' behind a member that the caller has read. */
static ALWAYS_INLINE struct quick_object
quick_open(const uint8_t *at, const uint8_t *end, uint8_t separator)
{
    return (struct quick_object){ .at = at, .end = end, .separator = separator };
}

static ALWAYS_INLINE bool
quick_pass(struct quick_object *object)
{
    bool has_moved = object->at != object->pass_at;
    object->pass_at = object->at;
    object->line = 1;
    return has_moved && object->at < object->end && *object->at == object->separator;
}

/* Step over `text` if it comes next. */
static ALWAYS_INLINE bool
quick_take(struct quick_object *object, struct span text)
{
    if ((size_t)(object->end - object->at) < text.size ||
        memcmp(object->at, text.data, text.size) != 0) {
        return false;
    }
    object->at += text.size;
    return true;
}

/* The position behind an object with at least one member, or NULL. */
static ALWAYS_INLINE const uint8_t *
quick_close(struct quick_object *object)
{
    return object->separator == ',' && quick_take(object, SPAN("}")) ? object->at : NULL;
}

/* Go on at `at`; NULL is a failure. */
static ALWAYS_INLINE void
quick_move(struct quick_object *object, const uint8_t *at)
{
    object->at = at == NULL ? object->end : at;
}

/* true: the next member begins with `key`, and at least one byte follows at object->at. */
static ALWAYS_INLINE bool
quick_member(struct quick_object *object, struct span key)
{
    uint32_t line = object->line;
    object->line <<= 1;
    if (__builtin_expect((size_t)(object->end - object->at) <= key.size + 1 ||
                             memcmp(object->at + 1, key.data, key.size) != 0 ||
                             *object->at != object->separator || (object->taken & line) != 0,
            0)) {
        return false;
    }
    object->taken |= line;
    object->separator = ',';
    object->at += key.size + 1;
    return true;
}

/* Likewise, and its value is not null. */
static ALWAYS_INLINE bool
quick_value(struct quick_object *object, struct span key)
{
    return quick_member(object, key) && (*object->at != 'n' || !quick_take(object, SPAN("null")));
}

static ALWAYS_INLINE struct span
quick_string(struct quick_object *object)
{
    bool opens = quick_take(object, SPAN("\""));
    const uint8_t *start = object->at;
    object->at = json_plain_end(start, object->end);
    const struct span text = { start, (size_t)(object->at - start) };
    if (!opens || text.size > NAME_SIZE_MAX || !quick_take(object, SPAN("\""))) {
        object->at = object->end;
    }
    return text;
}

static ALWAYS_INLINE void
quick_text(struct quick_object *object, struct span key, struct span *text)
{
    if (quick_value(object, key)) {
        *text = quick_string(object);
    }
}

static ALWAYS_INLINE void
quick_flag(struct quick_object *object, struct span key, bool *flag)
{
    if (quick_value(object, key)) {
        *flag = quick_take(object, SPAN("true"));
        quick_move(object, *flag || quick_take(object, SPAN("false")) ? object->at : NULL);
    }
}

/* A number of one digit; a second one fails as what comes next. */
static ALWAYS_INLINE bool
quick_digit(struct quick_object *object, struct span key, int64_t *value)
{
    if (!quick_value(object, key)) {
        return false;
    }
    *value = *object->at - '0';
    quick_move(object, *value >= 0 && *value <= 9 ? object->at + 1 : NULL);
    return true;
}

/* A positive number of at most seven digits; anything more fails as what comes next. */
static ALWAYS_INLINE void
quick_number(struct quick_object *object, struct span key, uint32_t *value)
{
    if (!quick_value(object, key)) {
        return;
    }
    quick_move(object, *object->at >= '1' && *object->at <= '9' ? object->at : NULL);
    *value = 0;
    while (
        *value < 1000000 && object->at < object->end && *object->at >= '0' && *object->at <= '9') {
        *value = *value * 10 + (uint32_t)(*object->at++ - '0');
    }
}

/* A value as it was written. `opener` is its first byte, or 0 for any value. */
static ALWAYS_INLINE void
quick_raw(struct quick_object *object, struct span key, uint8_t opener, struct span *raw)
{
    if (quick_value(object, key)) {
        const uint8_t *start = object->at;
        if (opener != '{' || !quick_take(object, SPAN("{}"))) {
            quick_move(
                object, opener == 0 || *start == opener ? json_skip(start, object->end) : NULL);
        }
        *raw = (struct span){ start, (size_t)(object->at - start) };
    }
}

/* A member that nobody reads. */
static ALWAYS_INLINE void
quick_ignore(struct quick_object *object, struct span key)
{
    if (quick_value(object, key) && !quick_take(object, SPAN("[]"))) {
        quick_move(object, json_skip(object->at, object->end));
    }
}

#endif
