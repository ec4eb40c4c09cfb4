/* SPDX-License-Identifier: Apache-2.0 */
/* link_refusal.c - see link_refusal.h. */
#include "host/link/link_refusal.h"

#include <assert.h>
#include <string.h>

#include "base/buf.h"
#include "base/cursor.h"
#include "core/conn_cause_wire.h"

#define TAG_RETRY_AFTER 1
#define TAG_CAUSE       2

/* Tag, size and value. */
#define FIELD_SIZE ((size_t)1 + 4 + 8)

static_assert(1 + 2 * FIELD_SIZE < LINK_REFUSAL_MAX, "there is room for a text");

/* A value of 0 is left out. */
static uint8_t *
store_field(uint8_t *at, uint8_t tag, uint64_t value)
{
    if (value == 0) {
        return at;
    }
    at = buf_store(at, tag, 1);
    at = buf_store(at, sizeof(value), 4);
    return buf_store(at, value, sizeof(value));
}

size_t
link_refusal_write(uint8_t place[LINK_REFUSAL_MAX], const struct link_refusal *refusal)
{
    size_t fields =
        (refusal->retry_after_ns > 0 ? FIELD_SIZE : 0) + (refusal->cause > 0 ? FIELD_SIZE : 0);
    size_t room = LINK_REFUSAL_MAX - (fields > 0 ? 1 + fields : 0);
    size_t size = refusal->text.size < room ? refusal->text.size : room;
    if (size > 0) {
        memcpy(place, refusal->text.data, size);
    }
    if (fields == 0) {
        return size;
    }
    uint8_t *at = buf_store(&place[size], 0, 1);
    at = store_field(at, TAG_RETRY_AFTER, refusal->retry_after_ns);
    return (size_t)(store_field(at, TAG_CAUSE, refusal->cause) - place);
}

struct link_refusal
link_refusal_read(struct span payload)
{
    size_t end = span_find(payload, 0);
    struct link_refusal refusal = { .text = span_part(payload, 0, end) };
    struct cursor cursor = cursor_over(span_after(payload, end));
    if (cursor.rest.size > 0) {
        (void)cursor_u8(&cursor);
    }
    while (cursor.rest.size > 0 && !cursor.failed) {
        uint8_t tag = cursor_u8(&cursor);
        uint32_t size = cursor_u32(&cursor);
        struct cursor value = cursor_over(cursor_bytes(&cursor, size));
        if (!cursor.failed && tag == TAG_RETRY_AFTER && size == sizeof(uint64_t)) {
            refusal.retry_after_ns = cursor_u64(&value);
        } else if (!cursor.failed && tag == TAG_CAUSE && size == sizeof(uint64_t)) {
            refusal.cause = cursor_u64(&value);
        }
    }
    return refusal;
}

enum conn_cause
link_refusal_cause(const struct link_refusal *refusal)
{
    return conn_cause_from_wire(refusal->cause, CONN_CAUSE_OTHER);
}
