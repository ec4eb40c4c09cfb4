/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_field_reader.h - reading a sequence of fields. Private to link_decode.c and link_decode_topics.c.
 *
 * A sequence of fields is walked once to judge it and to note where each value is; then the values
 * are taken by tag. Faults stick: the first one is the verdict. Repeated fields are counted in the
 * first walk and collected in a second one, so a list takes exactly the memory it needs.
 */
#ifndef BRIDGE_LINK_LINK_FIELD_READER_H
#define BRIDGE_LINK_LINK_FIELD_READER_H

#include "base/cursor.h"
#include "bridge/protocol/link_field.h"
#include "core/limits.h"

#define TAG_BIT(tag_) (1u << (tag_))

/* The tags from 1 to `last_`. */
#define TAGS_TO(last_) (TAG_BIT((last_) + 1) - 2)

struct fields {
    uint32_t known;    /* the tags that it may have */
    uint32_t repeated; /* of the known ones */
    struct span payload;
    struct span value[LINK_TAG_LIMIT]; /* the last one, for repeated tags */
    uint32_t count[LINK_TAG_LIMIT];
    enum link_result result;
};

/* LINK_OK changes nothing. */
static inline void
fault(struct fields *fields, enum link_result result)
{
    if (fields->result == LINK_OK) {
        fields->result = result;
    }
}

/* Past the end: cursor->failed. */
static inline struct span
next_field(struct cursor *cursor, uint8_t *tag)
{
    *tag = cursor_u8(cursor);
    uint32_t size = cursor_u32(cursor);
    return cursor_bytes(cursor, size);
}

static inline void
note_field(struct fields *fields, uint8_t tag, struct span value)
{
    if (tag >= LINK_TAG_LIMIT || (fields->known & TAG_BIT(tag)) == 0) {
        if ((tag & LINK_TAG_CRITICAL) != 0) {
            fault(fields, LINK_UNKNOWN_FIELD);
        }
        return;
    }
    if (fields->count[tag] > 0 && (fields->repeated & TAG_BIT(tag)) == 0) {
        fault(fields, LINK_BAD_FIELD);
        return;
    }
    fields->value[tag] = value;
    fields->count[tag]++;
}

static inline void
read_fields(struct fields *fields, struct span payload, uint32_t known, uint32_t repeated)
{
    *fields = (struct fields){ .known = known, .repeated = repeated, .payload = payload };
    struct cursor cursor = cursor_over(payload);
    while (cursor.rest.size > 0 && fields->result == LINK_OK) {
        uint8_t tag;
        struct span value = next_field(&cursor, &tag);
        if (cursor.failed) {
            fault(fields, LINK_TRUNCATED);
            return;
        }
        note_field(fields, tag, value);
    }
}

static inline bool
has(const struct fields *fields, uint8_t tag)
{
    return fields->count[tag] > 0;
}

static inline uint64_t
take_number(struct fields *fields, uint8_t tag, size_t size)
{
    if (!has(fields, tag)) {
        fault(fields, LINK_MISSING_FIELD);
        return 0;
    }
    if (fields->value[tag].size != size) {
        fault(fields, LINK_BAD_FIELD);
        return 0;
    }
    struct cursor cursor = cursor_over(fields->value[tag]);
    return cursor_number(&cursor, size);
}

static inline uint32_t
take_u32(struct fields *fields, uint8_t tag)
{
    return (uint32_t)take_number(fields, tag, sizeof(uint32_t));
}

static inline uint64_t
take_u64(struct fields *fields, uint8_t tag)
{
    return take_number(fields, tag, sizeof(uint64_t));
}

/* 0 if the field is absent. */
static inline uint32_t
optional_u32(struct fields *fields, uint8_t tag)
{
    return has(fields, tag) ? take_u32(fields, tag) : 0;
}

static inline uint64_t
optional_u64(struct fields *fields, uint8_t tag)
{
    return has(fields, tag) ? take_u64(fields, tag) : 0;
}

static inline struct span
take_bytes(struct fields *fields, uint8_t tag, size_t size_max)
{
    if (!has(fields, tag) || fields->value[tag].size > size_max) {
        fault(fields, has(fields, tag) ? LINK_TOO_LARGE : LINK_MISSING_FIELD);
    }
    return fields->value[tag];
}

static inline struct span
take_text(struct fields *fields, uint8_t tag, enum link_text_rule rule)
{
    if (!has(fields, tag)) {
        fault(fields, LINK_MISSING_FIELD);
        return SPAN_NONE;
    }
    fault(fields, link_check_text(fields->value[tag], rule));
    return fields->value[tag];
}

static inline struct span
take_name(struct fields *fields, uint8_t tag)
{
    return take_text(fields, tag, LINK_TEXT_NOT_EMPTY);
}

/* Empty if the field is absent. */
static inline struct span
optional_text(struct fields *fields, uint8_t tag, enum link_text_rule rule)
{
    return has(fields, tag) ? take_text(fields, tag, rule) : SPAN_NONE;
}

/* Sequences are numbered from 1. */
static inline uint64_t
take_sequence(struct fields *fields)
{
    uint64_t sequence = take_u64(fields, LINK_TAG_TABLE_SEQUENCE);
    if (sequence == 0) {
        fault(fields, LINK_BAD_FIELD);
    }
    return sequence;
}

/* All values of one repeated tag, in their order, and as many as the first walk has counted. NULL: none there, or a fault. */
static inline const struct span *
take_repeated(struct fields *fields, uint8_t tag, uint32_t count_max, struct arena *arena)
{
    uint32_t count = fields->count[tag];
    if (count > count_max) {
        fault(fields, LINK_TOO_LARGE);
    }
    if (fields->result != LINK_OK || count == 0) {
        return NULL;
    }
    struct span *items = arena_take(arena, count * sizeof(*items));
    if (items == NULL) {
        fault(fields, LINK_NO_MEMORY);
        return NULL;
    }
    struct cursor cursor = cursor_over(fields->payload);
    uint32_t found = 0;
    while (cursor.rest.size > 0) {
        uint8_t next_tag;
        struct span value = next_field(&cursor, &next_tag);
        if (next_tag == tag) {
            items[found++] = value;
        }
    }
    CHECK(!cursor.failed);
    CHECK(found == count);
    return items;
}

static inline struct text_list
take_list(struct fields *fields, uint8_t tag, enum link_text_rule rule, uint32_t count_max,
    struct arena *arena)
{
    const struct span *items = take_repeated(fields, tag, count_max, arena);
    if (items == NULL) {
        return (struct text_list){ 0 };
    }
    struct text_list list = { .items = items, .count = fields->count[tag] };
    for (uint32_t i = 0; i < list.count; i++) {
        fault(fields, link_check_text(items[i], rule));
    }
    return list;
}

/* link_decode_topics.c */
MUST_CHECK enum link_result link_decode_interest(
    struct span payload, struct arena *arena, struct link_interest *interest);
MUST_CHECK enum link_result link_decode_publish(
    struct span payload, struct arena *arena, struct link_publish *publish);
MUST_CHECK enum link_result link_decode_checkpoint(
    struct span payload, struct arena *arena, struct link_checkpoint *checkpoint);
MUST_CHECK enum link_result link_decode_ways(struct span payload, struct span *ways);
MUST_CHECK enum link_result link_decode_sample(
    struct span payload, struct arena *arena, struct link_sample *sample);

#endif
