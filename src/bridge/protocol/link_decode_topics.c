/* SPDX-License-Identifier: Apache-2.0 */
/* link_decode_topics.c - the payloads of INTEREST, PUBLISH, CHECKPOINT, WAYS and SAMPLE. */
#include "bridge/protocol/link_field_reader.h"
#include "bridge/protocol/link_way.h"

static void
take_consents(struct fields *fields, struct arena *arena, struct link_interest *interest)
{
    const struct span *items =
        take_repeated(fields, LINK_TAG_INTEREST_CONSENT, LINK_INTEREST_COUNT_MAX, arena);
    if (items == NULL) {
        return;
    }
    uint32_t count = fields->count[LINK_TAG_INTEREST_CONSENT];
    struct link_consent *consents = arena_take(arena, count * sizeof(*consents));
    size_t size = 0;
    if (consents == NULL) {
        fault(fields, LINK_NO_MEMORY);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct cursor cursor = cursor_over(items[i]);
        consents[i].age_max_ns = cursor_u64(&cursor);
        consents[i].interval_ns = cursor_u64(&cursor);
        consents[i].pattern = cursor.rest;
        size += cursor.rest.size;
        fault(fields, consents[i].interval_ns == 0 ? LINK_BAD_FIELD
                      : size > LINK_INTEREST_SIZE_MAX
                          ? LINK_TOO_LARGE
                          : link_check_text(cursor.rest, LINK_TEXT_NOT_EMPTY));
    }
    interest->consents = consents;
    interest->consent_count = count;
}

static struct span
take_receivers(struct fields *fields, uint8_t tag)
{
    if (fields->value[tag].size % LINK_RECEIVER_SIZE != 0) {
        fault(fields, LINK_BAD_FIELD);
    }
    return has(fields, tag) ? take_bytes(fields, tag, LINK_RECEIVERS_MAX * LINK_RECEIVER_SIZE)
                            : SPAN_NONE;
}

enum link_result
link_decode_interest(struct span payload, struct arena *arena, struct link_interest *interest)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_INTEREST_REROUTED),
        TAG_BIT(LINK_TAG_INTEREST_PATTERN) | TAG_BIT(LINK_TAG_INTEREST_CONSENT));
    interest->term = take_u64(&fields, LINK_TAG_INTEREST_TERM);
    interest->exports = has(&fields, LINK_TAG_INTEREST_EXPORTS);
    interest->imports = has(&fields, LINK_TAG_INTEREST_IMPORTS);
    interest->degraded = has(&fields, LINK_TAG_INTEREST_DEGRADED);
    interest->export_fails = has(&fields, LINK_TAG_INTEREST_EXPORT_FAILS);
    interest->knows_subscribers = has(&fields, LINK_TAG_INTEREST_KNOWS_SUBSCRIBERS);
    interest->passes_on = has(&fields, LINK_TAG_INTEREST_PASSES_ON);
    interest->takes_filter = has(&fields, LINK_TAG_INTEREST_TAKES_FILTER);
    interest->filter = has(&fields, LINK_TAG_INTEREST_FILTER)
                           ? take_bytes(&fields, LINK_TAG_INTEREST_FILTER, LINK_FILTER_SIZE_MAX)
                           : SPAN_NONE;
    interest->patterns = take_list(
        &fields, LINK_TAG_INTEREST_PATTERN, LINK_TEXT_NOT_EMPTY, LINK_INTEREST_COUNT_MAX, arena);
    if (text_list_text_size(&interest->patterns) > LINK_INTEREST_SIZE_MAX) {
        fault(&fields, LINK_TOO_LARGE);
    }
    take_consents(&fields, arena, interest);
    interest->receivers = take_receivers(&fields, LINK_TAG_INTEREST_RECEIVERS);
    interest->rerouted = take_receivers(&fields, LINK_TAG_INTEREST_REROUTED);
    return fields.result;
}

/* The cursor has at least LINK_POSITION_SIZE bytes. */
static struct link_position
read_position(struct fields *fields, struct cursor *cursor)
{
    struct link_position position;
    position.source = cursor_u64(cursor);
    position.stream = cursor_u64(cursor);
    position.digest = cursor_u64(cursor);
    position.stamp = cursor_u64(cursor);
    if (position.source == 0) {
        fault(fields, LINK_BAD_FIELD);
    }
    return position;
}

/* The fields that only a publication of a stream has. */
static void
take_route(struct fields *fields, struct arena *arena, struct link_publish *publish)
{
    if (has(fields, LINK_TAG_PUBLISH_POSITION)) {
        struct cursor cursor = cursor_over(fields->value[LINK_TAG_PUBLISH_POSITION]);
        if (cursor.rest.size == LINK_POSITION_SIZE) {
            publish->position = read_position(fields, &cursor);
        } else {
            fault(fields, LINK_BAD_FIELD);
        }
    }
    if (has(fields, LINK_TAG_PUBLISH_PATH) || has(fields, LINK_TAG_PUBLISH_HOPS_LEFT)) {
        publish->hops_left = (uint8_t)take_number(fields, LINK_TAG_PUBLISH_HOPS_LEFT, 1);
        publish->path =
            take_list(fields, LINK_TAG_PUBLISH_PATH, LINK_TEXT_NOT_EMPTY, PATH_COUNT_MAX, arena);
        publish->avoid = take_list(
            fields, LINK_TAG_PUBLISH_AVOID, LINK_TEXT_NOT_EMPTY, LINK_CALL_AVOID_MAX, arena);
    }
    if (has(fields, LINK_TAG_PUBLISH_BIRTH)) {
        struct cursor cursor = cursor_over(fields->value[LINK_TAG_PUBLISH_BIRTH]);
        publish->birth.key = cursor_u64(&cursor);
        publish->birth.stamp = cursor_u64(&cursor);
        if (cursor.failed || cursor.rest.size > 0 || publish->birth.key == 0) {
            fault(fields, LINK_BAD_FIELD);
        }
    }
}

enum link_result
link_decode_publish(struct span payload, struct arena *arena, struct link_publish *publish)
{
    struct cursor cursor = cursor_over(payload);
    uint32_t fields_size = cursor_u32(&cursor);
    uint32_t headers_size = cursor_u32(&cursor);
    struct fields fields;
    read_fields(&fields, cursor_bytes(&cursor, fields_size), TAGS_TO(LINK_TAG_PUBLISH_PASSED_OVER),
        TAG_BIT(LINK_TAG_PUBLISH_PATH) | TAG_BIT(LINK_TAG_PUBLISH_AVOID));
    publish->headers = cursor_bytes(&cursor, headers_size);
    publish->payload = cursor.rest;
    publish->answers = optional_u64(&fields, LINK_TAG_PUBLISH_ANSWERS);
    if (publish->answers == 0) {
        publish->term = take_u64(&fields, LINK_TAG_PUBLISH_TERM);
        publish->topic = take_name(&fields, LINK_TAG_PUBLISH_TOPIC);
        publish->age_ms = optional_u64(&fields, LINK_TAG_PUBLISH_AGE);
        publish->passed_over = optional_u64(&fields, LINK_TAG_PUBLISH_PASSED_OVER);
        take_route(&fields, arena, publish);
    }
    publish->message_id = take_bytes(&fields, LINK_TAG_PUBLISH_MESSAGE_ID, NAME_SIZE_MAX);
    publish->publisher = take_bytes(&fields, LINK_TAG_PUBLISH_PUBLISHER, NAME_SIZE_MAX);
    publish->timestamp.ns = (int64_t)take_u64(&fields, LINK_TAG_PUBLISH_TIMESTAMP);
    publish->token = optional_u64(&fields, LINK_TAG_PUBLISH_TOKEN);
    return cursor.failed ? LINK_TRUNCATED : fields.result;
}

static void
take_positions(struct fields *fields, struct arena *arena, struct link_checkpoint *checkpoint)
{
    struct cursor cursor = cursor_over(
        take_bytes(fields, LINK_TAG_CHECKPOINT_POSITIONS, LINK_POSITIONS_MAX * LINK_POSITION_SIZE));
    uint32_t count = (uint32_t)(cursor.rest.size / LINK_POSITION_SIZE);
    if (cursor.rest.size % LINK_POSITION_SIZE != 0) {
        fault(fields, LINK_BAD_FIELD);
    }
    if (fields->result != LINK_OK || count == 0) {
        return;
    }
    struct link_position *positions = arena_take(arena, count * sizeof(*positions));
    if (positions == NULL) {
        fault(fields, LINK_NO_MEMORY);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        positions[i] = read_position(fields, &cursor);
        if (i > 0 && !link_position_sorts_before(&positions[i - 1], &positions[i])) {
            fault(fields, LINK_BAD_FIELD);
        }
    }
    checkpoint->positions = positions;
    checkpoint->position_count = count;
}

enum link_result
link_decode_checkpoint(struct span payload, struct arena *arena, struct link_checkpoint *checkpoint)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_CHECKPOINT_ORIGINS), 0);
    checkpoint->is_of_exports = has(&fields, LINK_TAG_CHECKPOINT_OF_EXPORTS);
    checkpoint->origins = fields.value[LINK_TAG_CHECKPOINT_ORIGINS];
    fault(&fields, link_origins_check(checkpoint->origins, LINK_ORIGINS_MAX));
    checkpoint->epoch = take_u64(&fields, LINK_TAG_CHECKPOINT_EPOCH);
    checkpoint->term = take_u64(&fields, LINK_TAG_CHECKPOINT_TERM);
    checkpoint->revision = optional_u64(&fields, LINK_TAG_CHECKPOINT_REVISION);
    checkpoint->break_term = optional_u64(&fields, LINK_TAG_CHECKPOINT_BREAK_TERM);
    checkpoint->unclosed_term = optional_u64(&fields, LINK_TAG_CHECKPOINT_UNCLOSED_TERM);
    checkpoint->break_age_ms = take_u32(&fields, LINK_TAG_CHECKPOINT_BREAK_AGE);
    uint64_t state = take_number(&fields, LINK_TAG_CHECKPOINT_STATE, 1);
    /* A bridge of 0.8.0 may still hold a checkpoint in state 2. It has no positions, and counts as open. */
    if (state > 2 || checkpoint->term == 0 || checkpoint->epoch == 0 ||
        checkpoint->epoch > LINK_EPOCH_MAX) {
        fault(&fields, LINK_BAD_FIELD);
    } else {
        checkpoint->state = state == LINK_TERM_CLOSED ? LINK_TERM_CLOSED : LINK_TERM_OPEN;
    }
    take_positions(&fields, arena, checkpoint);
    return fields.result;
}

enum link_result
link_decode_ways(struct span payload, struct span *ways)
{
    struct fields fields;
    read_fields(&fields, payload, TAG_BIT(LINK_TAG_WAYS), 0);
    *ways = take_bytes(&fields, LINK_TAG_WAYS, LINK_WAYS_SIZE_MAX);
    fault(&fields, link_ways_check(*ways));
    return fields.result;
}

enum link_result
link_decode_sample(struct span payload, struct arena *arena, struct link_sample *sample)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_SAMPLE_STAMP), TAG_BIT(LINK_TAG_SAMPLE_PATH));
    sample->topic = take_name(&fields, LINK_TAG_SAMPLE_TOPIC);
    sample->path =
        take_list(&fields, LINK_TAG_SAMPLE_PATH, LINK_TEXT_NOT_EMPTY, PATH_COUNT_MAX, arena);
    sample->birth.key = take_u64(&fields, LINK_TAG_SAMPLE_KEY);
    sample->birth.stamp = take_u64(&fields, LINK_TAG_SAMPLE_STAMP);
    return fields.result;
}
