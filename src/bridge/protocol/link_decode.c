/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_decode.c - bytes to frames.
 */
#include "base/minmax.h"
#include "bridge/protocol/link_field_reader.h"
#include "core/wire/function_spec.h"
#include "policy/provider_class.h"
#include "policy/steering.h"

static_assert(LINK_TAG_ROUTE_LACKS_WORKER < LINK_TAG_LIMIT, "a tag has its slot in struct fields");
static_assert(LINK_TAG_HELLO_NO_RESUME < LINK_TAG_LIMIT, "a tag has its slot in struct fields");
static_assert(PATH_COUNT_MAX <= UINT8_MAX, "CALL counts its path in one byte");
static_assert(NAME_SIZE_MAX <= UINT16_MAX, "CALL and REPLY give texts two bytes of size");

static enum link_result
decode_hello(struct span payload, struct link_hello *hello)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_HELLO_NO_RESUME), 0);
    hello->version_min = take_u32(&fields, LINK_TAG_HELLO_VERSION_MIN);
    hello->version_max = take_u32(&fields, LINK_TAG_HELLO_VERSION_MAX);
    hello->features = optional_u64(&fields, LINK_TAG_HELLO_FEATURES);
    hello->federation = take_name(&fields, LINK_TAG_HELLO_FEDERATION);
    hello->bridge = take_name(&fields, LINK_TAG_HELLO_BRIDGE);
    hello->session = take_u64(&fields, LINK_TAG_HELLO_SESSION);
    hello->boot = take_u64(&fields, LINK_TAG_HELLO_BOOT);
    hello->clock.ns = (int64_t)optional_u64(&fields, LINK_TAG_HELLO_CLOCK);
    hello->keepalive_ns = take_u64(&fields, LINK_TAG_HELLO_KEEPALIVE);
    if (has(&fields, LINK_TAG_HELLO_RESUME)) {
        hello->resume = take_u64(&fields, LINK_TAG_HELLO_RESUME);
        hello->received = take_u64(&fields, LINK_TAG_HELLO_RECEIVED);
    }
    hello->stale = optional_u64(&fields, LINK_TAG_HELLO_STALE);
    hello->cluster = optional_u64(&fields, LINK_TAG_HELLO_CLUSTER);
    hello->cannot_resume = optional_u64(&fields, LINK_TAG_HELLO_NO_RESUME) != 0;
    if (has(&fields, LINK_TAG_HELLO_FRAME_MAX)) {
        hello->frame_size_max = take_u32(&fields, LINK_TAG_HELLO_FRAME_MAX);
        if (hello->frame_size_max < LINK_FRAME_SIZE_MIN) {
            fault(&fields, LINK_BAD_FIELD);
        }
    }
    if (hello->version_min == 0 || hello->version_min > hello->version_max) {
        fault(&fields, LINK_BAD_FIELD);
    }
    return fields.result;
}

static void
decode_classes(struct fields *fields, struct advertisement *route)
{
    struct provider_classes classes;
    route->has_classes = true;
    route->other_classes = take_bytes(fields,
        has(fields, LINK_TAG_ROUTE_ALL_CLASSES) ? LINK_TAG_ROUTE_ALL_CLASSES
                                                : LINK_TAG_ROUTE_CLASSES,
        PROVIDER_CLASSES_SIZE_MAX);
    route->steering = fields->value[LINK_TAG_ROUTE_STEERING];
    bool is_steering_valid = steering_is_valid(route->steering, route->path.count);
    provider_classes_begin(&classes, route);
    while (fields->result == LINK_OK && provider_classes_next(&classes)) {
        is_steering_valid &= steering_is_valid(classes.one.steering, classes.one.path.count);
        fault(fields, link_check_text(classes.one.scope, LINK_TEXT_NOT_EMPTY));
        fault(fields, link_check_advertisement(&classes.one));
    }
    if (classes.cursor.failed || !is_steering_valid) {
        fault(fields, LINK_BAD_FIELD);
    }
}

static enum link_result
decode_route(struct span payload, struct arena *arena, struct link_route *route)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_ROUTE_LACKS_WORKER),
        TAG_BIT(LINK_TAG_ROUTE_TAG) | TAG_BIT(LINK_TAG_ROUTE_RESOURCE) |
            TAG_BIT(LINK_TAG_ROUTE_PATH));
    struct advertisement *advertisement = &route->advertisement;
    struct function_identity *identity = &advertisement->identity;
    advertisement->preference = ADVERTISEMENT_PREFERENCE_DEFAULT;
    route->route_id = take_u64(&fields, LINK_TAG_ROUTE_ID);
    identity->name = take_name(&fields, LINK_TAG_ROUTE_NAME);
    identity->function_id = take_name(&fields, LINK_TAG_ROUTE_FUNCTION_ID);
    identity->version_text = take_name(&fields, LINK_TAG_ROUTE_VERSION);
    advertisement->tags =
        take_list(&fields, LINK_TAG_ROUTE_TAG, LINK_TEXT_ANY, LIST_COUNT_MAX, arena);
    advertisement->resources =
        take_list(&fields, LINK_TAG_ROUTE_RESOURCE, LINK_TEXT_ANY, LIST_COUNT_MAX, arena);
    advertisement->scope = LINK_SCOPE_DEFAULT;
    if (has(&fields, LINK_TAG_ROUTE_SCOPE)) {
        advertisement->scope = take_name(&fields, LINK_TAG_ROUTE_SCOPE);
    }
    advertisement->origin = take_name(&fields, LINK_TAG_ROUTE_ORIGIN);
    if (!has(&fields, LINK_TAG_ROUTE_PATH)) {
        fault(&fields, LINK_MISSING_FIELD);
    }
    advertisement->path =
        take_list(&fields, LINK_TAG_ROUTE_PATH, LINK_TEXT_NOT_EMPTY, PATH_COUNT_MAX, arena);
    advertisement->hops_left = take_u32(&fields, LINK_TAG_ROUTE_HOPS_LEFT);
    advertisement->cost = optional_u32(&fields, LINK_TAG_ROUTE_COST);
    advertisement->ttl_ns = take_u64(&fields, LINK_TAG_ROUTE_TTL);
    advertisement->timeout_ms = optional_u32(&fields, LINK_TAG_ROUTE_TIMEOUT);
    uint32_t doubt = optional_u32(&fields, LINK_TAG_ROUTE_DOUBTED);
    advertisement->doubted = doubt != 0;
    advertisement->unreachable = doubt == LINK_DOUBT_UNREACHABLE;
    advertisement->lacks_worker = has(&fields, LINK_TAG_ROUTE_LACKS_WORKER);
    advertisement->uncompressed = has(&fields, LINK_TAG_ROUTE_UNCOMPRESSED);
    uint64_t cache_times = optional_u64(&fields, LINK_TAG_ROUTE_CACHE);
    advertisement->cache =
        (struct cache_terms){ (uint32_t)(cache_times >> 32), (uint32_t)cache_times,
            has(&fields, LINK_TAG_ROUTE_CACHE), optional_u32(&fields, LINK_TAG_ROUTE_CACHE_UNTIL) };
    advertisement->spec_digest =
        optional_text(&fields, LINK_TAG_ROUTE_SPEC_DIGEST, LINK_TEXT_NOT_EMPTY);
    advertisement->spec = fields.value[LINK_TAG_ROUTE_SPEC];
    if (advertisement->spec.size > FUNCTION_SPEC_SIZE_MAX) {
        fault(&fields, LINK_TOO_LARGE);
    }
    if (has(&fields, LINK_TAG_ROUTE_CLASSES)) {
        decode_classes(&fields, advertisement);
    }
    if (fields.result == LINK_OK && !version_parse(identity->version_text, &identity->version)) {
        fault(&fields, LINK_BAD_FIELD);
    }
    return fields.result;
}

static enum link_result
decode_announce(
    struct span payload, uint32_t batch_max, struct arena *arena, struct link_announce *announce)
{
    struct fields fields;
    read_fields(&fields, payload,
        TAG_BIT(LINK_TAG_TABLE_SEQUENCE) | TAG_BIT(LINK_TAG_TABLE_ROUTE) |
            TAG_BIT(LINK_TAG_TABLE_CAUSE) | TAG_BIT(LINK_TAG_TABLE_AGE),
        TAG_BIT(LINK_TAG_TABLE_ROUTE));
    announce->sequence = take_sequence(&fields);
    announce->lacks_providers = optional_u32(&fields, LINK_TAG_TABLE_CAUSE) == LINK_LOSS_NODE_DEAD;
    announce->age_ms = optional_u32(&fields, LINK_TAG_TABLE_AGE);
    if (!has(&fields, LINK_TAG_TABLE_ROUTE)) {
        fault(&fields, LINK_MISSING_FIELD);
    }
    const struct span *items = take_repeated(&fields, LINK_TAG_TABLE_ROUTE, batch_max, arena);
    if (items == NULL) {
        return fields.result;
    }
    uint32_t count = fields.count[LINK_TAG_TABLE_ROUTE];
    struct link_route *routes = arena_take(arena, count * sizeof(*routes));
    if (routes == NULL) {
        return LINK_NO_MEMORY;
    }
    for (uint32_t i = 0; i < count && fields.result == LINK_OK; i++) {
        fields.result = decode_route(items[i], arena, &routes[i]);
        routes[i].digest = link_route_digest(items[i]);
    }
    announce->routes = routes;
    announce->route_count = count;
    return fields.result;
}

/* From 1 to `count_max` of them. NULL after a fault. */
static const uint64_t *
take_route_ids(
    struct fields *fields, uint8_t tag, uint32_t count_max, struct arena *arena, uint32_t *count)
{
    if (!has(fields, tag)) {
        fault(fields, LINK_MISSING_FIELD);
    }
    struct span ids = fields->value[tag];
    if (ids.size % sizeof(uint64_t) != 0 || ids.size == 0) {
        fault(fields, LINK_BAD_FIELD);
    }
    if (ids.size / sizeof(uint64_t) > count_max) {
        fault(fields, LINK_TOO_LARGE);
    }
    uint64_t *route_ids = fields->result == LINK_OK ? arena_take(arena, ids.size) : NULL;
    if (route_ids == NULL) {
        fault(fields, LINK_NO_MEMORY);
        return NULL;
    }
    struct cursor cursor = cursor_over(ids);
    *count = (uint32_t)(ids.size / sizeof(uint64_t));
    for (uint32_t i = 0; i < *count; i++) {
        route_ids[i] = cursor_u64(&cursor);
    }
    return route_ids;
}

static enum link_result
decode_withdraw(struct span payload, struct arena *arena, struct link_withdraw *withdraw)
{
    struct fields fields;
    read_fields(&fields, payload,
        TAG_BIT(LINK_TAG_TABLE_SEQUENCE) | TAG_BIT(LINK_TAG_TABLE_ROUTE_IDS) |
            TAG_BIT(LINK_TAG_TABLE_CAUSE) | TAG_BIT(LINK_TAG_TABLE_AGE),
        0);
    withdraw->sequence = take_sequence(&fields);
    uint32_t cause = optional_u32(&fields, LINK_TAG_TABLE_CAUSE);
    withdraw->cause = cause < LINK_LOSS_COUNT ? (enum link_loss)cause : LINK_LOSS_WITHDRAWN;
    withdraw->age_ms = optional_u32(&fields, LINK_TAG_TABLE_AGE);
    withdraw->route_ids = take_route_ids(
        &fields, LINK_TAG_TABLE_ROUTE_IDS, LINK_BATCH_MAX, arena, &withdraw->route_count);
    return fields.result;
}

static enum link_result
decode_purge(struct span payload, struct arena *arena, struct link_purge *purge)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_PURGE_HUBS), 0);
    purge->hubs = optional_u32(&fields, LINK_TAG_PURGE_HUBS);
    purge->is_soft = has(&fields, LINK_TAG_PURGE_SOFT);
    purge->route_ids = take_route_ids(
        &fields, LINK_TAG_PURGE_ROUTE_IDS, LINK_PURGE_ROUTES_MAX, arena, &purge->route_count);
    return fields.result;
}

static enum link_result
decode_end_of_sync(struct span payload, struct link_end_of_sync *end)
{
    struct fields fields;
    read_fields(
        &fields, payload, TAG_BIT(LINK_TAG_TABLE_SEQUENCE) | TAG_BIT(LINK_TAG_TABLE_REFRESH), 0);
    end->sequence = take_sequence(&fields);
    end->refresh = optional_u64(&fields, LINK_TAG_TABLE_REFRESH);
    return fields.result;
}

static enum link_result
decode_ping(struct span payload, struct link_ping *ping)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_PING_NO_RESUME), 0);
    ping->number = take_u64(&fields, LINK_TAG_PING_NUMBER);
    ping->has_table = has(&fields, LINK_TAG_PING_ROUTES) || has(&fields, LINK_TAG_PING_DIGEST);
    if (ping->has_table) {
        ping->table.routes = take_u64(&fields, LINK_TAG_PING_ROUTES);
        ping->table.digest = take_u64(&fields, LINK_TAG_PING_DIGEST);
    }
    ping->move = optional_u64(&fields, LINK_TAG_PING_MOVE) != 0;
    ping->site.bridge_count = optional_u64(&fields, LINK_TAG_PING_BRIDGES);
    ping->site.is_unready = optional_u64(&fields, LINK_TAG_PING_UNREADY) != 0;
    ping->cannot_resume = optional_u64(&fields, LINK_TAG_PING_NO_RESUME) != 0;
    return fields.result;
}

static enum link_result
decode_pong(struct span payload, struct link_pong *pong)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_PONG_CLOCK), 0);
    pong->number = take_u64(&fields, LINK_TAG_PONG_NUMBER);
    pong->clock.ns = (int64_t)optional_u64(&fields, LINK_TAG_PONG_CLOCK);
    return fields.result;
}

/* A frame of one number. */
static enum link_result
decode_number(struct span payload, uint8_t tag, uint64_t *number)
{
    struct fields fields;
    read_fields(&fields, payload, TAG_BIT(tag), 0);
    *number = take_u64(&fields, tag);
    return fields.result;
}

/* The same, for a number that counts from 1. */
static enum link_result
decode_nonzero(struct span payload, uint8_t tag, uint64_t *number)
{
    enum link_result result = decode_number(payload, tag, number);
    return result == LINK_OK && *number == 0 ? LINK_BAD_FIELD : result;
}

static enum link_result
decode_report_rule(struct span value, struct link_report_rule *rule)
{
    struct fields fields;
    read_fields(&fields, value, TAGS_TO(LINK_TAG_REPORT_RULE_COUNT), 0);
    rule->reason = take_name(&fields, LINK_TAG_REPORT_RULE_REASON);
    rule->rule = optional_text(&fields, LINK_TAG_REPORT_RULE_ID, LINK_TEXT_NOT_EMPTY);
    rule->count = take_u64(&fields, LINK_TAG_REPORT_RULE_COUNT);
    return fields.result;
}

static void
take_report_rules(struct fields *fields, struct arena *arena, struct link_report *report)
{
    const struct span *values =
        take_repeated(fields, LINK_TAG_REPORT_RULE, LINK_REPORT_RULES_MAX, arena);
    if (values == NULL) {
        return;
    }
    uint32_t count = fields->count[LINK_TAG_REPORT_RULE];
    struct link_report_rule *rules = arena_take(arena, count * sizeof(*rules));
    if (rules == NULL) {
        fault(fields, LINK_NO_MEMORY);
        return;
    }
    for (uint32_t i = 0; i < count && fields->result == LINK_OK; i++) {
        fault(fields, decode_report_rule(values[i], &rules[i]));
    }
    report->rules = rules;
    report->rule_count = count;
}

static void
take_report_routes(struct fields *fields, struct arena *arena, struct link_report *report)
{
    struct span value = fields->value[LINK_TAG_REPORT_ROUTES];
    size_t count = value.size / LINK_REPORT_ROUTE_SIZE;
    if (!has(fields, LINK_TAG_REPORT_ROUTES) || fields->result != LINK_OK) {
        return;
    }
    if (count == 0 || value.size % LINK_REPORT_ROUTE_SIZE != 0) {
        fault(fields, LINK_BAD_FIELD);
        return;
    }
    if (count > LINK_REPORT_ROUTES_MAX) {
        fault(fields, LINK_TOO_LARGE);
        return;
    }
    struct link_report_route *routes = arena_take(arena, count * sizeof(*routes));
    if (routes == NULL) {
        fault(fields, LINK_NO_MEMORY);
        return;
    }
    struct cursor cursor = cursor_over(value);
    for (size_t i = 0; i < count; i++) {
        routes[i].route_id = cursor_number(&cursor, sizeof(uint64_t));
        routes[i].rule = cursor_u8(&cursor);
        if (routes[i].rule >= report->rule_count) {
            fault(fields, LINK_BAD_FIELD);
        }
    }
    report->routes = routes;
    report->route_count = (uint32_t)count;
}

static enum link_result
decode_report(struct span payload, struct arena *arena, struct link_report *report)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_REPORT_ROUTES), TAG_BIT(LINK_TAG_REPORT_RULE));
    report->accepted = take_u64(&fields, LINK_TAG_REPORT_ACCEPTED);
    report->rejected = take_u64(&fields, LINK_TAG_REPORT_REJECTED);
    take_report_rules(&fields, arena, report);
    take_report_routes(&fields, arena, report);
    return fields.result;
}

static enum link_result
decode_error(struct span payload, struct link_error *error)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_ERROR_CAUSE), 0);
    error->code = (uint16_t)take_number(&fields, LINK_TAG_ERROR_CODE, sizeof(uint16_t));
    error->text = optional_text(&fields, LINK_TAG_ERROR_TEXT, LINK_TEXT_ANY);
    error->retry_after_ns = optional_u64(&fields, LINK_TAG_ERROR_RETRY_AFTER);
    error->cause = optional_u64(&fields, LINK_TAG_ERROR_CAUSE);
    return fields.result;
}

static enum link_result
decode_drain(struct span payload, uint64_t *restart_ns)
{
    struct fields fields;
    read_fields(&fields, payload, TAG_BIT(LINK_TAG_DRAIN_RESTART), 0);
    *restart_ns = optional_u64(&fields, LINK_TAG_DRAIN_RESTART);
    return fields.result;
}

/* What is left when all has been read. */
static enum link_result
judge_end(const struct cursor *cursor)
{
    if (cursor->failed) {
        return LINK_TRUNCATED;
    }
    return cursor->rest.size > 0 ? LINK_TRAILING_BYTES : LINK_OK;
}

static enum link_result
decode_call_path(struct cursor *cursor, struct arena *arena, uint32_t count, struct text_list *path)
{
    if (count > PATH_COUNT_MAX) {
        return LINK_TOO_LARGE;
    }
    struct span *items = arena_take(arena, count * sizeof(*items));
    if (items == NULL) {
        return LINK_NO_MEMORY;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint16_t size = cursor_u16(cursor);
        items[i] = cursor_bytes(cursor, size);
        enum link_result result =
            cursor->failed ? LINK_TRUNCATED : link_check_text(items[i], LINK_TEXT_NOT_EMPTY);
        if (result != LINK_OK) {
            return result;
        }
    }
    *path = (struct text_list){ .items = items, .count = count };
    return LINK_OK;
}

static enum link_result
decode_call_fields(struct span payload, struct arena *arena, struct link_call *call)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_CALL_WISHED_TRAIL),
        TAG_BIT(LINK_TAG_CALL_VIA) | TAG_BIT(LINK_TAG_CALL_AVOID) | TAG_BIT(LINK_TAG_CALL_WISH));
    if (has(&fields, LINK_TAG_CALL_ID)) {
        call->id = fields.value[LINK_TAG_CALL_ID];
        if (call->id.size != LINK_CALL_ID_SIZE) {
            fault(&fields, LINK_BAD_FIELD);
        }
    }
    call->trace = optional_text(&fields, LINK_TAG_CALL_TRACE, LINK_TEXT_ANY);
    if (has(&fields, LINK_TAG_CALL_TRACESTATE) && call->trace.size > 0) {
        call->tracestate = take_text(&fields, LINK_TAG_CALL_TRACESTATE, LINK_TEXT_ANY);
    }
    call->target = optional_text(&fields, LINK_TAG_CALL_TARGET, LINK_TEXT_NOT_EMPTY);
    call->via = take_list(&fields, LINK_TAG_CALL_VIA, LINK_TEXT_NOT_EMPTY, PATH_COUNT_MAX, arena);
    call->wish = take_list(&fields, LINK_TAG_CALL_WISH, LINK_TEXT_NOT_EMPTY, PATH_COUNT_MAX, arena);
    call->wished_trail = fields.value[LINK_TAG_CALL_WISHED_TRAIL];
    if (call->wished_trail.size > STEERING_SIZE_MAX) {
        fault(&fields, LINK_TOO_LARGE);
    }
    call->avoid =
        take_list(&fields, LINK_TAG_CALL_AVOID, LINK_TEXT_NOT_EMPTY, LINK_CALL_AVOID_MAX, arena);
    uint32_t freedom = optional_u32(
        &fields, call->avoid.count > 0 ? LINK_TAG_CALL_AVOID_FREEDOM : LINK_TAG_CALL_FREEDOM);
    call->freedom = freedom <= ROUTE_ANY_ORIGIN ? (uint8_t)freedom : ROUTE_AS_ANNOUNCED;
    if (has(&fields, LINK_TAG_CALL_CLASSES)) {
        call->classes = take_bytes(
            &fields, LINK_TAG_CALL_CLASSES, PROVIDER_CLASSES_MAX * PROVIDER_CLASS_ID_SIZE);
        if (call->classes.size == 0 || call->classes.size % PROVIDER_CLASS_ID_SIZE != 0) {
            fault(&fields, LINK_BAD_FIELD);
        }
    }
    call->hits = optional_u32(&fields, LINK_TAG_CALL_HITS);
    call->has_other_way = has(&fields, LINK_TAG_CALL_OTHER_WAY);
    call->uncompressed = has(&fields, LINK_TAG_CALL_UNCOMPRESSED);
    return fields.result;
}

static enum link_result
decode_call(struct span payload, struct arena *arena, struct link_call *call)
{
    struct cursor cursor = cursor_over(payload);
    call->call_id = cursor_u64(&cursor);
    call->route_id = cursor_u64(&cursor);
    call->timeout_ms = cursor_u32(&cursor);
    call->hops_left = cursor_u8(&cursor);
    uint8_t path_count = cursor_u8(&cursor);
    uint16_t fields_size = cursor_u16(&cursor);
    uint32_t args_size = cursor_u32(&cursor);
    uint32_t kwargs_size = cursor_u32(&cursor);
    if (cursor.failed) {
        return LINK_TRUNCATED;
    }
    if (path_count == 0) {
        return LINK_MISSING_FIELD;
    }
    enum link_result result = decode_call_path(&cursor, arena, path_count, &call->path);
    if (result != LINK_OK) {
        return result;
    }
    struct span fields = cursor_bytes(&cursor, fields_size);
    call->args = cursor_bytes(&cursor, args_size);
    call->kwargs = cursor_bytes(&cursor, kwargs_size);
    result = judge_end(&cursor);
    return result == LINK_OK && fields.size > 0 ? decode_call_fields(fields, arena, call) : result;
}

/* Only LINK_REPLY_ERROR has a code and a rule, and it always has a code. */
static enum link_result
judge_reply(const struct link_reply *reply)
{
    if (reply->status != LINK_REPLY_ERROR) {
        return reply->code == 0 && reply->rule.size == 0 ? LINK_OK : LINK_BAD_FIELD;
    }
    return reply->code == 0 ? LINK_BAD_FIELD : link_check_text(reply->rule, LINK_TEXT_ANY);
}

static enum link_result
decode_reply_fields(struct span payload, struct link_reply *reply)
{
    struct fields fields;
    struct cursor cursor = cursor_over(payload);
    /* Most replies have only this field. */
    if (payload.size == LINK_FIELD_HEADER_SIZE + sizeof(uint32_t) &&
        cursor_u8(&cursor) == LINK_TAG_REPLY_TOOK && cursor_u32(&cursor) == sizeof(uint32_t)) {
        reply->took_us = cursor_u32(&cursor);
        return LINK_OK;
    }
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_REPLY_DISTANCE), 0);
    if (reply->status == LINK_REPLY_ERROR && has(&fields, LINK_TAG_REPLY_DISTANCE)) {
        reply->distance = (uint8_t)take_number(&fields, LINK_TAG_REPLY_DISTANCE, 1);
    }
    reply->not_run = reply->status == LINK_REPLY_ERROR && has(&fields, LINK_TAG_REPLY_NOT_RUN);
    reply->took_us = optional_u32(&fields, LINK_TAG_REPLY_TOOK);
    reply->hops = fields.value[LINK_TAG_REPLY_HOPS];
    return fields.result;
}

static enum link_result
decode_reply(struct span payload, struct link_reply *reply)
{
    struct cursor cursor = cursor_over(payload);
    reply->call_id = cursor_u64(&cursor);
    uint8_t status = cursor_u8(&cursor);
    uint8_t zero = cursor_u8(&cursor);
    reply->code = cursor_u16(&cursor);
    uint16_t rule_size = cursor_u16(&cursor);
    uint16_t fields_size = cursor_u16(&cursor);
    uint32_t body_size = cursor_u32(&cursor);
    reply->rule = cursor_bytes(&cursor, rule_size);
    struct span fields = cursor_bytes(&cursor, fields_size);
    reply->body = cursor_bytes(&cursor, body_size);
    enum link_result result = judge_end(&cursor);
    if (result != LINK_OK) {
        return result;
    }
    if (status > LINK_REPLY_ERROR || zero != 0) {
        return LINK_BAD_FIELD;
    }
    reply->status = (enum link_reply_status)status;
    result = judge_reply(reply);
    return result == LINK_OK && fields.size > 0 ? decode_reply_fields(fields, reply) : result;
}

bool
link_hop_next(struct span *hops, struct link_hop *hop)
{
    struct cursor cursor = cursor_over(*hops);
    hop->took_us = cursor_u32(&cursor);
    hop->next_us = cursor_u32(&cursor);
    uint16_t size = cursor_u16(&cursor);
    hop->bridge = cursor_bytes(&cursor, size);
    size = cursor_u16(&cursor);
    hop->rule = cursor_bytes(&cursor, size);
    *hops = cursor.rest;
    return !cursor.failed;
}

static enum link_result
decode_services(struct span payload, struct span *records)
{
    struct fields fields;
    read_fields(&fields, payload, TAG_BIT(LINK_TAG_SERVICES_RECORDS), 0);
    *records = take_bytes(&fields, LINK_TAG_SERVICES_RECORDS, LINK_SERVICES_SIZE_MAX);
    return fields.result;
}

static enum link_result
decode_segment(struct span payload, struct link_segment *segment)
{
    struct cursor cursor = cursor_over(payload);
    segment->call_id = cursor_u64(&cursor);
    segment->message_size = cursor_u32(&cursor);
    uint8_t type = cursor_u8(&cursor);
    segment->lane = cursor_u8(&cursor);
    uint16_t kind = cursor_u16(&cursor);
    segment->timeout_ms = cursor_u32(&cursor);
    segment->data = cursor.rest;
    if (cursor.failed || (segment->data.size == 0 && kind != LINK_SEGMENT_ABORT)) {
        return LINK_TRUNCATED;
    }
    if (!link_frame_is_divisible((enum link_frame_type)type) || segment->lane >= LINK_LANES ||
        segment->message_size < LINK_FRAME_HEADER_SIZE || kind > LINK_SEGMENT_ABORT ||
        (kind == LINK_SEGMENT_ABORT && segment->data.size > 0)) {
        return LINK_BAD_FIELD;
    }
    segment->message_type = (enum link_frame_type)type;
    segment->kind = (enum link_segment_kind)kind;
    return LINK_OK;
}

static enum link_result
decode_mark(struct span payload, struct link_mark *mark)
{
    struct cursor cursor = cursor_over(payload);
    mark->received = cursor_u64(&cursor);
    mark->clock_ns = cursor_u64(&cursor);
    mark->echoed_ns = cursor_u64(&cursor);
    mark->in_flight = cursor_u32(&cursor);
    mark->flight_us = cursor_u32(&cursor);
    mark->features = cursor_u8(&cursor);
    uint8_t flags = cursor_u8(&cursor);
    mark->is_echo = (flags & LINK_MARK_ECHO) != 0;
    mark->calls_done = (flags & LINK_MARK_CALLS_DONE) != 0;
    return mark->clock_ns > LINK_CLOCK_MAX || mark->echoed_ns > LINK_CLOCK_MAX ? LINK_BAD_FIELD
                                                                               : judge_end(&cursor);
}

static enum link_result
decode_inquiry(struct span payload, struct link_inquiry *inquiry)
{
    struct fields fields;
    read_fields(&fields, payload, TAGS_TO(LINK_TAG_INQUIRY_NEXT), 0);
    inquiry->question.origin = take_name(&fields, LINK_TAG_INQUIRY_ORIGIN);
    inquiry->question.name = optional_text(&fields, LINK_TAG_INQUIRY_NAME, LINK_TEXT_NOT_EMPTY);
    inquiry->question.is_topic = has(&fields, LINK_TAG_INQUIRY_TOPIC);
    inquiry->hops_left =
        (uint8_t)min_u64(optional_u32(&fields, LINK_TAG_INQUIRY_HOPS_LEFT), UINT8_MAX);
    uint32_t cause = optional_u32(&fields, LINK_TAG_INQUIRY_CAUSE);
    if (cause != LINK_CAUSE_UNKNOWN && cause <= LINK_CAUSE_NONE) {
        inquiry->answer.cause = (enum link_cause)cause;
        inquiry->answer.at = take_name(&fields, LINK_TAG_INQUIRY_AT);
        inquiry->answer.next = optional_text(&fields, LINK_TAG_INQUIRY_NEXT, LINK_TEXT_NOT_EMPTY);
    }
    return fields.result;
}

static enum link_result
decode_payload(
    struct span payload, uint32_t batch_max, struct arena *arena, struct link_frame *frame)
{
    switch (frame->type) {
    case LINK_FRAME_READY:
        return payload.size > 0 ? LINK_TRAILING_BYTES : LINK_OK;
    case LINK_FRAME_HELLO:
        return decode_hello(payload, &frame->hello);
    case LINK_FRAME_ANNOUNCE:
        return decode_announce(payload, batch_max, arena, &frame->announce);
    case LINK_FRAME_WITHDRAW:
        return decode_withdraw(payload, arena, &frame->withdraw);
    case LINK_FRAME_END_OF_SYNC:
        return decode_end_of_sync(payload, &frame->end_of_sync);
    case LINK_FRAME_ACK:
        return decode_nonzero(payload, LINK_TAG_TABLE_SEQUENCE, &frame->sequence);
    case LINK_FRAME_CALL:
        return decode_call(payload, arena, &frame->call);
    case LINK_FRAME_REPLY:
        return decode_reply(payload, &frame->reply);
    case LINK_FRAME_PING:
        return decode_ping(payload, &frame->ping);
    case LINK_FRAME_PONG:
        return decode_pong(payload, &frame->pong);
    case LINK_FRAME_DRAIN:
        return decode_drain(payload, &frame->restart_ns);
    case LINK_FRAME_ERROR:
        return decode_error(payload, &frame->error);
    case LINK_FRAME_REFRESH:
        return decode_nonzero(payload, LINK_TAG_REFRESH_NUMBER, &frame->refresh);
    case LINK_FRAME_REPORT:
        return decode_report(payload, arena, &frame->report);
    case LINK_FRAME_SEGMENT:
        return decode_segment(payload, &frame->segment);
    case LINK_FRAME_MARK:
        return decode_mark(payload, &frame->mark);
    case LINK_FRAME_CANCEL:
        return decode_number(payload, LINK_TAG_CANCEL_CALL_ID, &frame->cancel);
    case LINK_FRAME_INTEREST:
        return link_decode_interest(payload, arena, &frame->interest);
    case LINK_FRAME_PUBLISH:
        return link_decode_publish(payload, arena, &frame->publish);
    case LINK_FRAME_CHECKPOINT:
        return link_decode_checkpoint(payload, arena, &frame->checkpoint);
    case LINK_FRAME_WAYS:
        return link_decode_ways(payload, &frame->ways);
    case LINK_FRAME_SAMPLE:
        return link_decode_sample(payload, arena, &frame->sample);
    case LINK_FRAME_INQUIRY:
        return decode_inquiry(payload, &frame->inquiry);
    case LINK_FRAME_PURGE:
        return decode_purge(payload, arena, &frame->purge);
    case LINK_FRAME_SERVICES:
        return decode_services(payload, &frame->services);
    case LINK_FRAME_RECALL:
        return decode_number(payload, LINK_TAG_RECALL_CALL_ID, &frame->recall);
    }
    return LINK_UNKNOWN_TYPE;
}

static enum link_result
decode_frame(struct span bytes, uint32_t batch_max, struct arena *arena, struct link_frame *frame)
{
    struct cursor cursor = cursor_over(bytes);
    uint32_t size = cursor_u32(&cursor);
    uint8_t type = cursor_u8(&cursor);
    uint8_t flags = cursor_u8(&cursor);
    uint16_t zero = cursor_u16(&cursor);
    if (cursor.failed) {
        return LINK_TRUNCATED;
    }
    if (size > LINK_FRAME_SIZE_MAX) {
        return LINK_TOO_LARGE;
    }
    struct span payload = cursor_bytes(&cursor, size);
    enum link_result result = judge_end(&cursor);
    if (result != LINK_OK) {
        return result;
    }
    if (type > LINK_FRAME_INQUIRY) {
        return LINK_UNKNOWN_TYPE;
    }
    if (flags != 0 || zero != 0) {
        return LINK_BAD_FIELD;
    }
    struct link_frame decoded = { .type = (enum link_frame_type)type };
    result = decode_payload(payload, batch_max, arena, &decoded);
    if (result == LINK_OK) {
        *frame = decoded;
    }
    return result;
}

enum link_result
link_decode(struct span bytes, struct arena *arena, struct link_frame *frame)
{
    return decode_frame(bytes, LINK_BATCH_MAX, arena, frame);
}

enum link_result
link_decode_joined(struct span bytes, struct arena *arena, struct link_frame *frame)
{
    return decode_frame(bytes, LINK_LARGE_BATCH_MAX, arena, frame);
}
