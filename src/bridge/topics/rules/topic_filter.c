/* SPDX-License-Identifier: Apache-2.0 */
/* topic_filter.c - see topic_filter.h. */
#include "bridge/topics/rules/topic_filter.h"

#include "base/cursor.h"
#include "base/hash.h"

/* Each has a bit in `literals`. A longer pattern or topic always passes. */
#define SEGMENTS_MAX 32u

struct segments {
    struct span items[SEGMENTS_MAX];
    uint32_t count;
};

/* A pattern's segments before its first `#`, and those after its last one. */
struct shape {
    uint8_t head_count;
    uint8_t tail_count;
    uint8_t has_hash;
    uint32_t literals; /* a bit for each of them that is not `*` */
};

/* false: it has too many. */
static bool
split(struct span text, struct segments *segments)
{
    size_t start = 0;
    segments->count = 0;
    for (size_t i = 0; i <= text.size && segments->count < SEGMENTS_MAX; i++) {
        if (i == text.size || text.data[i] == '.') {
            segments->items[segments->count++] = span_part(text, start, i - start);
            start = i + 1;
        }
    }
    return start > text.size;
}

/* Index 0 is the head's first, and the tail follows the head. */
static struct span
segment_at(const struct segments *segments, const struct shape *shape, uint32_t index)
{
    return segments->items[index < shape->head_count
                               ? index
                               : index + segments->count - shape->head_count - shape->tail_count];
}

static uint64_t
digest_of(const struct segments *segments, const struct shape *shape)
{
    uint64_t digest = 0;
    for (uint32_t i = 0; i < (uint32_t)shape->head_count + shape->tail_count; i++) {
        if ((shape->literals >> i & 1) != 0) {
            digest = hash_bytes(&(struct hash_key){ .k0 = digest }, segment_at(segments, shape, i));
        }
    }
    return digest;
}

static struct shape
shape_of(const struct segments *pattern)
{
    struct shape shape = { .has_hash = false };
    for (uint32_t i = 0; i < pattern->count; i++) {
        if (span_is(pattern->items[i], "#")) {
            shape.has_hash = true;
            shape.tail_count = 0;
        } else if (shape.has_hash) {
            shape.tail_count++;
        } else {
            shape.head_count++;
        }
    }
    for (uint32_t i = 0; i < (uint32_t)shape.head_count + shape.tail_count; i++) {
        shape.literals |= span_is(segment_at(pattern, &shape, i), "*") ? 0 : 1u << i;
    }
    return shape;
}

struct span
topic_filter_encode(const struct text_list *patterns, struct topic_filter *memory)
{
    uint8_t *at = memory->bytes;
    struct segments segments;
    CHECK(patterns->count <= LINK_INTEREST_COUNT_MAX);
    for (uint32_t i = 0; i < patterns->count; i++) {
        const struct shape shape = split(patterns->items[i], &segments)
                                       ? shape_of(&segments)
                                       : (struct shape){ .has_hash = true };
        *at++ = shape.head_count;
        *at++ = shape.tail_count;
        *at++ = shape.has_hash;
        at = buf_store(buf_store(at, shape.literals, sizeof(uint32_t)),
            digest_of(&segments, &shape), sizeof(uint64_t));
    }
    return span_from(memory->bytes, (size_t)(at - memory->bytes));
}

bool
topic_filter_passes(struct span filter, struct span topic)
{
    struct segments segments;
    if (filter.size == 0 || !split(topic, &segments)) {
        return true;
    }
    for (struct cursor cursor = cursor_over(filter); cursor.rest.size >= LINK_FILTER_ENTRY_SIZE;) {
        struct shape shape = { .head_count = cursor_u8(&cursor) };
        shape.tail_count = cursor_u8(&cursor);
        shape.has_hash = cursor_u8(&cursor);
        shape.literals = cursor_u32(&cursor);
        uint64_t digest = cursor_u64(&cursor);
        uint32_t count = (uint32_t)shape.head_count + shape.tail_count;
        if ((shape.has_hash ? segments.count >= count : segments.count == count) &&
            digest_of(&segments, &shape) == digest) {
            return true;
        }
    }
    return false;
}
