/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_encode.c - frames to bytes. Sizes are written as zero and put right when the end is known.
 */
#include "base/check.h"
#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/protocol/link_field.h"
#include "core/limits.h"
#include "policy/provider_class.h"

/* Where the frame starts, for end_frame(). */
static size_t
begin_frame(struct buf *out, enum link_frame_type type)
{
    size_t start = out->size;
    buf_add_u64(
        out, (uint64_t)type << 24); /* end_frame() writes the size; flags and the rest are 0 */
    return start;
}

/* `outside` bytes of the payload do not go through `out`. */
static void
end_frame(struct buf *out, size_t start, size_t outside)
{
    if (out->overflowed) {
        return;
    }
    CHECK(out->size - start >= LINK_FRAME_HEADER_SIZE);
    size_t inside = out->size - start - LINK_FRAME_HEADER_SIZE;
    if (inside > LINK_FRAME_SIZE_MAX || outside > LINK_FRAME_SIZE_MAX - inside) {
        out->overflowed = true;
        return;
    }
    buf_put_u32(out, start, (uint32_t)(inside + outside));
}

static void
add_field(struct buf *out, uint8_t tag, size_t size)
{
    CHECK(size <= UINT32_MAX);
    buf_add_u8(out, tag);
    buf_add_u32(out, (uint32_t)size);
}

static void
add_u32(struct buf *out, uint8_t tag, uint32_t value)
{
    add_field(out, tag, sizeof(value));
    buf_add_u32(out, value);
}

static void
add_u64(struct buf *out, uint8_t tag, uint64_t value)
{
    add_field(out, tag, sizeof(value));
    buf_add_u64(out, value);
}

static void
add_text(struct buf *out, uint8_t tag, struct span text)
{
    add_field(out, tag, text.size);
    buf_add(out, text);
}

/* A field whose absence means 0, empty or false. */
static void
add_optional_u64(struct buf *out, uint8_t tag, uint64_t value)
{
    if (value != 0) {
        add_u64(out, tag, value);
    }
}

static inline void
add_optional_text(struct buf *out, uint8_t tag, struct span text)
{
    if (text.size > 0) {
        add_text(out, tag, text);
    }
}

static inline void
add_flag(struct buf *out, uint8_t tag, bool is_set)
{
    if (is_set) {
        add_field(out, tag, 0);
    }
}

static void
add_list(struct buf *out, uint8_t tag, const struct text_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        add_text(out, tag, list->items[i]);
    }
}

void
link_encode_hello(struct buf *out, const struct link_hello *hello)
{
    CHECK(hello->version_min > 0);
    CHECK(hello->version_min <= hello->version_max);
    size_t start = begin_frame(out, LINK_FRAME_HELLO);
    add_u32(out, LINK_TAG_HELLO_VERSION_MIN, hello->version_min);
    add_u32(out, LINK_TAG_HELLO_VERSION_MAX, hello->version_max);
    add_u64(out, LINK_TAG_HELLO_FEATURES, hello->features);
    add_text(out, LINK_TAG_HELLO_FEDERATION, hello->federation);
    add_text(out, LINK_TAG_HELLO_BRIDGE, hello->bridge);
    add_u64(out, LINK_TAG_HELLO_SESSION, hello->session);
    add_u64(out, LINK_TAG_HELLO_BOOT, hello->boot);
    add_u64(out, LINK_TAG_HELLO_CLOCK, (uint64_t)hello->clock.ns);
    add_u64(out, LINK_TAG_HELLO_KEEPALIVE, hello->keepalive_ns);
    if (hello->resume != 0) {
        add_u64(out, LINK_TAG_HELLO_RESUME, hello->resume);
        add_u64(out, LINK_TAG_HELLO_RECEIVED, hello->received);
    }
    add_optional_u64(out, LINK_TAG_HELLO_STALE, hello->stale);
    if (hello->frame_size_max > 0) {
        CHECK(hello->frame_size_max >= LINK_FRAME_SIZE_MIN);
        add_u32(out, LINK_TAG_HELLO_FRAME_MAX, hello->frame_size_max);
    }
    add_optional_u64(out, LINK_TAG_HELLO_CLUSTER, hello->cluster);
    add_optional_u64(out, LINK_TAG_HELLO_NO_RESUME, hello->cannot_resume);
    end_frame(out, start, 0);
}

static bool
are_other_classes_plain(const struct advertisement *route)
{
    struct provider_classes classes;
    bool are_plain = true;
    provider_classes_begin(&classes, route);
    while (are_plain && provider_classes_next(&classes)) {
        are_plain = classes.is_plain;
    }
    return are_plain;
}

static void
add_classes(struct buf *out, const struct advertisement *route)
{
    if (route->other_classes.size == 0 || are_other_classes_plain(route)) {
        add_text(out, LINK_TAG_ROUTE_CLASSES, route->other_classes);
    } else {
        const size_t start = out->size;
        struct provider_classes classes;
        add_field(out, LINK_TAG_ROUTE_CLASSES, 0);
        provider_classes_begin(&classes, route);
        while (provider_classes_next(&classes)) {
            if (!classes.is_further) {
                provider_class_write_plain(out, &classes.one);
            }
        }
        if (!out->overflowed) {
            buf_put_u32(out, start + 1, (uint32_t)(out->size - start - LINK_FIELD_HEADER_SIZE));
        }
        add_text(out, LINK_TAG_ROUTE_ALL_CLASSES, route->other_classes);
    }
    add_optional_text(out, LINK_TAG_ROUTE_STEERING, route->steering);
}

/* Returns its digest. */
static uint64_t
add_route(struct buf *out, const struct link_route *route)
{
    const struct advertisement *advertisement = &route->advertisement;
    size_t start = out->size;
    add_field(out, LINK_TAG_TABLE_ROUTE, 0);
    add_u64(out, LINK_TAG_ROUTE_ID, route->route_id);
    add_text(out, LINK_TAG_ROUTE_NAME, advertisement->identity.name);
    add_text(out, LINK_TAG_ROUTE_FUNCTION_ID, advertisement->identity.function_id);
    add_text(out, LINK_TAG_ROUTE_VERSION, advertisement->identity.version_text);
    add_list(out, LINK_TAG_ROUTE_TAG, &advertisement->tags);
    add_list(out, LINK_TAG_ROUTE_RESOURCE, &advertisement->resources);
    add_optional_text(out, LINK_TAG_ROUTE_SCOPE, advertisement->scope);
    add_text(out, LINK_TAG_ROUTE_ORIGIN, advertisement->origin);
    add_list(out, LINK_TAG_ROUTE_PATH, &advertisement->path);
    add_u32(out, LINK_TAG_ROUTE_HOPS_LEFT, advertisement->hops_left);
    add_u32(out, LINK_TAG_ROUTE_COST, advertisement->cost);
    add_u64(out, LINK_TAG_ROUTE_TTL, advertisement->ttl_ns);
    if (advertisement->timeout_ms > 0) {
        add_u32(out, LINK_TAG_ROUTE_TIMEOUT, advertisement->timeout_ms);
    }
    if (advertisement->doubted) {
        add_u32(
            out, LINK_TAG_ROUTE_DOUBTED, advertisement->unreachable ? LINK_DOUBT_UNREACHABLE : 1);
    }
    add_flag(out, LINK_TAG_ROUTE_UNCOMPRESSED, advertisement->uncompressed);
    if (advertisement->cache.is_allowed) {
        add_u64(out, LINK_TAG_ROUTE_CACHE,
            (uint64_t)advertisement->cache.for_ms << 32 | advertisement->cache.stale_ms);
    }
    if (advertisement->cache.until_seconds > 0) {
        add_u32(out, LINK_TAG_ROUTE_CACHE_UNTIL, advertisement->cache.until_seconds);
    }
    add_optional_text(out, LINK_TAG_ROUTE_SPEC_DIGEST, advertisement->spec_digest);
    add_optional_text(out, LINK_TAG_ROUTE_SPEC, advertisement->spec);
    if (advertisement->has_classes) {
        add_classes(out, advertisement);
    }
    add_flag(out, LINK_TAG_ROUTE_LACKS_WORKER, advertisement->lacks_worker);
    if (out->overflowed) {
        return 0;
    }
    size_t size = out->size - start - LINK_FIELD_HEADER_SIZE;
    buf_put_u32(out, start + 1, (uint32_t)size);
    return link_route_digest(span_part(buf_span(out), start + LINK_FIELD_HEADER_SIZE, size));
}

void
link_encode_announce(struct buf *out, const struct link_announce *announce, uint64_t *digests)
{
    CHECK(announce->sequence > 0);
    CHECK(announce->route_count > 0);
    CHECK(announce->route_count <= LINK_LARGE_BATCH_MAX);
    size_t start = begin_frame(out, LINK_FRAME_ANNOUNCE);
    add_u64(out, LINK_TAG_TABLE_SEQUENCE, announce->sequence);
    for (uint32_t i = 0; i < announce->route_count; i++) {
        uint64_t digest = add_route(out, &announce->routes[i]);
        if (digests != NULL) {
            digests[i] = digest;
        }
    }
    if (announce->lacks_providers) {
        add_u32(out, LINK_TAG_TABLE_CAUSE, LINK_LOSS_NODE_DEAD);
    }
    if (announce->age_ms > 0) {
        add_u32(out, LINK_TAG_TABLE_AGE, announce->age_ms);
    }
    end_frame(out, start, 0);
}

void
link_encode_withdraw(struct buf *out, const struct link_withdraw *withdraw)
{
    CHECK(withdraw->sequence > 0);
    CHECK(withdraw->route_count > 0);
    CHECK(withdraw->route_count <= LINK_BATCH_MAX);
    size_t start = begin_frame(out, LINK_FRAME_WITHDRAW);
    add_u64(out, LINK_TAG_TABLE_SEQUENCE, withdraw->sequence);
    add_field(out, LINK_TAG_TABLE_ROUTE_IDS, withdraw->route_count * sizeof(uint64_t));
    for (uint32_t i = 0; i < withdraw->route_count; i++) {
        buf_add_u64(out, withdraw->route_ids[i]);
    }
    if (withdraw->cause != LINK_LOSS_WITHDRAWN) {
        add_u32(out, LINK_TAG_TABLE_CAUSE, withdraw->cause);
    }
    if (withdraw->age_ms > 0) {
        add_u32(out, LINK_TAG_TABLE_AGE, withdraw->age_ms);
    }
    end_frame(out, start, 0);
}

void
link_encode_purge(struct buf *out, const struct link_purge *purge)
{
    CHECK(purge->route_count > 0);
    CHECK(purge->route_count <= LINK_PURGE_ROUTES_MAX);
    size_t start = begin_frame(out, LINK_FRAME_PURGE);
    add_field(out, LINK_TAG_PURGE_ROUTE_IDS, purge->route_count * sizeof(uint64_t));
    for (uint32_t i = 0; i < purge->route_count; i++) {
        buf_add_u64(out, purge->route_ids[i]);
    }
    add_flag(out, LINK_TAG_PURGE_SOFT, purge->is_soft);
    if (purge->hubs > 0) {
        add_u32(out, LINK_TAG_PURGE_HUBS, purge->hubs);
    }
    end_frame(out, start, 0);
}

/* A frame of one number. */
static void
encode_number(struct buf *out, enum link_frame_type type, uint8_t tag, uint64_t number)
{
    size_t start = begin_frame(out, type);
    add_u64(out, tag, number);
    end_frame(out, start, 0);
}

void
link_encode_end_of_sync(struct buf *out, const struct link_end_of_sync *end)
{
    CHECK(end->sequence > 0);
    size_t start = begin_frame(out, LINK_FRAME_END_OF_SYNC);
    add_u64(out, LINK_TAG_TABLE_SEQUENCE, end->sequence);
    add_optional_u64(out, LINK_TAG_TABLE_REFRESH, end->refresh);
    end_frame(out, start, 0);
}

void
link_encode_ack(struct buf *out, uint64_t sequence)
{
    CHECK(sequence > 0);
    encode_number(out, LINK_FRAME_ACK, LINK_TAG_TABLE_SEQUENCE, sequence);
}

void
link_encode_ping(struct buf *out, const struct link_ping *ping)
{
    size_t start = begin_frame(out, LINK_FRAME_PING);
    add_u64(out, LINK_TAG_PING_NUMBER, ping->number);
    if (ping->has_table) {
        add_u64(out, LINK_TAG_PING_ROUTES, ping->table.routes);
        add_u64(out, LINK_TAG_PING_DIGEST, ping->table.digest);
    }
    add_optional_u64(out, LINK_TAG_PING_MOVE, ping->move);
    add_optional_u64(out, LINK_TAG_PING_BRIDGES, ping->site.bridge_count);
    add_optional_u64(out, LINK_TAG_PING_UNREADY, ping->site.is_unready);
    add_optional_u64(out, LINK_TAG_PING_NO_RESUME, ping->cannot_resume);
    end_frame(out, start, 0);
}

void
link_encode_pong(struct buf *out, const struct link_pong *pong)
{
    size_t start = begin_frame(out, LINK_FRAME_PONG);
    add_u64(out, LINK_TAG_PONG_NUMBER, pong->number);
    add_optional_u64(out, LINK_TAG_PONG_CLOCK, (uint64_t)pong->clock.ns);
    end_frame(out, start, 0);
}

void
link_encode_refresh(struct buf *out, uint64_t number)
{
    CHECK(number > 0);
    encode_number(out, LINK_FRAME_REFRESH, LINK_TAG_REFRESH_NUMBER, number);
}

static void
add_report_rule(struct buf *out, const struct link_report_rule *rule)
{
    size_t start = out->size;
    add_field(out, LINK_TAG_REPORT_RULE, 0);
    add_text(out, LINK_TAG_REPORT_RULE_REASON, rule->reason);
    add_optional_text(out, LINK_TAG_REPORT_RULE_ID, rule->rule);
    add_u64(out, LINK_TAG_REPORT_RULE_COUNT, rule->count);
    if (!out->overflowed) {
        buf_put_u32(out, start + 1, (uint32_t)(out->size - start - LINK_FIELD_HEADER_SIZE));
    }
}

void
link_encode_report(struct buf *out, const struct link_report *report)
{
    CHECK(report->rule_count <= LINK_REPORT_RULES_MAX);
    CHECK(report->route_count <= LINK_REPORT_ROUTES_MAX);
    size_t start = begin_frame(out, LINK_FRAME_REPORT);
    add_u64(out, LINK_TAG_REPORT_ACCEPTED, report->accepted);
    add_u64(out, LINK_TAG_REPORT_REJECTED, report->rejected);
    for (uint32_t i = 0; i < report->rule_count; i++) {
        add_report_rule(out, &report->rules[i]);
    }
    if (report->route_count > 0) {
        add_field(out, LINK_TAG_REPORT_ROUTES, report->route_count * LINK_REPORT_ROUTE_SIZE);
    }
    for (uint32_t i = 0; i < report->route_count; i++) {
        CHECK(report->routes[i].rule < report->rule_count);
        buf_add_u64(out, report->routes[i].route_id);
        buf_add_u8(out, report->routes[i].rule);
    }
    end_frame(out, start, 0);
}

void
link_encode_drain(struct buf *out, uint64_t restart_ns)
{
    size_t start = begin_frame(out, LINK_FRAME_DRAIN);
    add_optional_u64(out, LINK_TAG_DRAIN_RESTART, restart_ns);
    end_frame(out, start, 0);
}

void
link_encode_error(struct buf *out, const struct link_error *error)
{
    size_t start = begin_frame(out, LINK_FRAME_ERROR);
    add_field(out, LINK_TAG_ERROR_CODE, sizeof(error->code));
    buf_add_u16(out, error->code);
    add_text(out, LINK_TAG_ERROR_TEXT, error->text);
    add_optional_u64(out, LINK_TAG_ERROR_RETRY_AFTER, error->retry_after_ns);
    add_optional_u64(out, LINK_TAG_ERROR_CAUSE, error->cause);
    end_frame(out, start, 0);
}

/* The size of a span whose bytes follow; what does not fit in the frame is refused at its end. */
static uint32_t
announced_size(struct span bytes)
{
    return bytes.size > LINK_FRAME_SIZE_MAX ? UINT32_MAX : (uint32_t)bytes.size;
}

/* Of an optional one. */
static size_t
field_size(struct span value)
{
    return value.size == 0 ? 0 : LINK_FIELD_HEADER_SIZE + value.size;
}

static size_t
list_size(const struct text_list *list)
{
    size_t size = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        size += LINK_FIELD_HEADER_SIZE + list->items[i].size;
    }
    return size;
}

static struct span
text_or_none(struct span text)
{
    return text.size > 0 && link_check_text(text, LINK_TEXT_ANY) == LINK_OK ? text : SPAN_NONE;
}

/* W3C Trace Context shortens a long tracestate by whole entries, from its end. */
static struct span
shorten_tracestate(struct span text)
{
    if (text.size <= NAME_SIZE_MAX) {
        return text;
    }
    size_t size = NAME_SIZE_MAX;
    while (size > 0 && text.data[size] != ',') {
        size--;
    }
    return span_part(text, 0, size);
}

static inline void
add_name(struct buf *out, struct span name)
{
    CHECK(name.size <= NAME_SIZE_MAX);
    buf_add_u16(out, (uint16_t)name.size);
    buf_add(out, name);
}

static void
add_call_fields(
    struct buf *out, const struct link_call *call, struct span trace, struct span tracestate)
{
    add_optional_text(out, LINK_TAG_CALL_ID, call->id);
    add_optional_text(out, LINK_TAG_CALL_TRACE, trace);
    add_optional_text(out, LINK_TAG_CALL_TRACESTATE, tracestate);
    add_flag(out, LINK_TAG_CALL_UNCOMPRESSED, call->uncompressed);
    add_optional_text(out, LINK_TAG_CALL_TARGET, call->target);
    add_flag(out, LINK_TAG_CALL_OTHER_WAY, call->has_other_way);
    if (call->freedom > 0) {
        add_u32(out, call->avoid.count > 0 ? LINK_TAG_CALL_AVOID_FREEDOM : LINK_TAG_CALL_FREEDOM,
            call->freedom);
    }
    add_list(out, LINK_TAG_CALL_VIA, &call->via);
    add_list(out, LINK_TAG_CALL_AVOID, &call->avoid);
    add_optional_text(out, LINK_TAG_CALL_CLASSES, call->classes);
    if (call->hits > 0) {
        add_u32(out, LINK_TAG_CALL_HITS, call->hits);
    }
    add_list(out, LINK_TAG_CALL_WISH, &call->wish);
    add_optional_text(out, LINK_TAG_CALL_WISHED_TRAIL, call->wished_trail);
}

void
link_encode_call_head(struct buf *out, const struct link_call *call)
{
    CHECK(call->path.count > 0);
    CHECK(call->path.count <= PATH_COUNT_MAX);
    CHECK(call->via.count <= PATH_COUNT_MAX && call->avoid.count <= LINK_CALL_AVOID_MAX);
    CHECK(call->wish.count <= PATH_COUNT_MAX);
    CHECK(call->id.size == 0 || call->id.size == LINK_CALL_ID_SIZE);
    struct span trace = text_or_none(call->trace);
    struct span tracestate =
        trace.size > 0 ? text_or_none(shorten_tracestate(call->tracestate)) : SPAN_NONE;
    size_t fields_size =
        field_size(call->id) + field_size(trace) + field_size(tracestate) +
        field_size(call->target) + field_size(call->classes) + list_size(&call->via) +
        list_size(&call->avoid) + list_size(&call->wish) + field_size(call->wished_trail) +
        (call->freedom > 0 ? LINK_FIELD_HEADER_SIZE + sizeof(uint32_t) : 0) +
        (call->hits > 0 ? LINK_FIELD_HEADER_SIZE + sizeof(uint32_t) : 0) +
        ((size_t)call->uncompressed + call->has_other_way) * LINK_FIELD_HEADER_SIZE;
    size_t start = begin_frame(out, LINK_FRAME_CALL);
    buf_add_u64(out, call->call_id);
    buf_add_u64(out, call->route_id);
    /* u32 timeout, u8 hops left, u8 length of the path, u16 size of the fields */
    buf_add_u64(out, (uint64_t)call->timeout_ms << 32 | (uint64_t)call->hops_left << 24 |
                         (uint64_t)call->path.count << 16 | (uint16_t)fields_size);
    buf_add_u64(out, (uint64_t)announced_size(call->args) << 32 | announced_size(call->kwargs));
    for (uint32_t i = 0; i < call->path.count; i++) {
        add_name(out, call->path.items[i]);
    }
    if (fields_size > 0) {
        add_call_fields(out, call, trace, tracestate);
    }
    bool huge = call->args.size > LINK_FRAME_SIZE_MAX || call->kwargs.size > LINK_FRAME_SIZE_MAX;
    end_frame(out, start, huge ? SIZE_MAX : call->args.size + call->kwargs.size);
}

void
link_encode_reply_head(struct buf *out, const struct link_reply *reply)
{
    bool is_error = reply->status == LINK_REPLY_ERROR;
    CHECK(!is_error || reply->code != 0);
    struct span rule = is_error ? text_or_none(reply->rule) : SPAN_NONE;
    bool not_run = is_error && reply->not_run;
    size_t fields_size = field_size(reply->hops) + (not_run ? LINK_FIELD_HEADER_SIZE : 0) +
                         (reply->took_us > 0 ? LINK_FIELD_HEADER_SIZE + sizeof(uint32_t) : 0);
    CHECK(fields_size <= UINT16_MAX);
    bool has_distance = is_error && reply->distance > 0;
    fields_size += has_distance ? LINK_FIELD_HEADER_SIZE + 1 : 0;
    size_t start = begin_frame(out, LINK_FRAME_REPLY);
    buf_add_u64(out, reply->call_id);
    /* u8 status, u8 0, u16 code, u16 size of the rule, u16 size of the fields */
    buf_add_u64(out, (uint64_t)reply->status << 56 | (uint64_t)(is_error ? reply->code : 0) << 32 |
                         (uint64_t)rule.size << 16 | fields_size);
    buf_add_u32(out, announced_size(reply->body));
    buf_add(out, rule);
    add_optional_text(out, LINK_TAG_REPLY_HOPS, reply->hops);
    add_flag(out, LINK_TAG_REPLY_NOT_RUN, not_run);
    if (has_distance) {
        add_text(out, LINK_TAG_REPLY_DISTANCE, span_from(&reply->distance, 1));
    }
    if (reply->took_us > 0) {
        add_u32(out, LINK_TAG_REPLY_TOOK, reply->took_us);
    }
    end_frame(out, start, reply->body.size);
}

void
link_hop_encode(struct buf *out, const struct link_hop *hop)
{
    buf_add_u32(out, hop->took_us);
    buf_add_u32(out, hop->next_us);
    add_name(out, hop->bridge);
    add_name(out, hop->rule);
}

void
link_encode_cancel(struct buf *out, uint64_t call_id)
{
    encode_number(out, LINK_FRAME_CANCEL, LINK_TAG_CANCEL_CALL_ID, call_id);
}

void
link_encode_recall(struct buf *out, uint64_t call_id)
{
    encode_number(out, LINK_FRAME_RECALL, LINK_TAG_RECALL_CALL_ID, call_id);
}

void
link_encode_interest(struct buf *out, const struct link_interest *interest)
{
    CHECK(interest->patterns.count <= LINK_INTEREST_COUNT_MAX);
    size_t start = begin_frame(out, LINK_FRAME_INTEREST);
    add_u64(out, LINK_TAG_INTEREST_TERM, interest->term);
    add_flag(out, LINK_TAG_INTEREST_EXPORTS, interest->exports);
    add_flag(out, LINK_TAG_INTEREST_IMPORTS, interest->imports);
    add_list(out, LINK_TAG_INTEREST_PATTERN, &interest->patterns);
    add_flag(out, LINK_TAG_INTEREST_DEGRADED, interest->degraded);
    add_flag(out, LINK_TAG_INTEREST_EXPORT_FAILS, interest->export_fails);
    add_flag(out, LINK_TAG_INTEREST_KNOWS_SUBSCRIBERS, interest->knows_subscribers);
    for (uint32_t i = 0; i < interest->consent_count; i++) {
        const struct link_consent *consent = &interest->consents[i];
        add_field(out, LINK_TAG_INTEREST_CONSENT, 2 * sizeof(uint64_t) + consent->pattern.size);
        buf_add_u64(out, consent->age_max_ns);
        buf_add_u64(out, consent->interval_ns);
        buf_add(out, consent->pattern);
    }
    add_flag(out, LINK_TAG_INTEREST_PASSES_ON, interest->passes_on);
    if (interest->filter.size > 0) {
        add_text(out, LINK_TAG_INTEREST_FILTER, interest->filter);
    }
    add_flag(out, LINK_TAG_INTEREST_TAKES_FILTER, interest->takes_filter);
    add_optional_text(out, LINK_TAG_INTEREST_RECEIVERS, interest->receivers);
    add_optional_text(out, LINK_TAG_INTEREST_REROUTED, interest->rerouted);
    end_frame(out, start, 0);
}

static void
add_positions(struct buf *out, uint8_t tag, const struct link_position *positions, uint32_t count)
{
    add_field(out, tag, count * LINK_POSITION_SIZE);
    for (uint32_t i = 0; i < count; i++) {
        buf_add_u64(out, positions[i].source);
        buf_add_u64(out, positions[i].stream);
        buf_add_u64(out, positions[i].digest);
        buf_add_u64(out, positions[i].stamp);
    }
}

void
link_encode_checkpoint(struct buf *out, const struct link_checkpoint *checkpoint)
{
    CHECK(checkpoint->position_count <= LINK_POSITIONS_MAX);
    size_t start = begin_frame(out, LINK_FRAME_CHECKPOINT);
    add_u64(out, LINK_TAG_CHECKPOINT_EPOCH, checkpoint->epoch);
    add_u64(out, LINK_TAG_CHECKPOINT_TERM, checkpoint->term);
    add_optional_u64(out, LINK_TAG_CHECKPOINT_REVISION, checkpoint->revision);
    add_field(out, LINK_TAG_CHECKPOINT_STATE, 1);
    buf_add_u8(out, (uint8_t)checkpoint->state);
    add_optional_u64(out, LINK_TAG_CHECKPOINT_BREAK_TERM, checkpoint->break_term);
    add_optional_u64(out, LINK_TAG_CHECKPOINT_UNCLOSED_TERM, checkpoint->unclosed_term);
    add_u32(out, LINK_TAG_CHECKPOINT_BREAK_AGE, checkpoint->break_age_ms);
    add_positions(
        out, LINK_TAG_CHECKPOINT_POSITIONS, checkpoint->positions, checkpoint->position_count);
    add_flag(out, LINK_TAG_CHECKPOINT_OF_EXPORTS, checkpoint->is_of_exports);
    add_optional_text(out, LINK_TAG_CHECKPOINT_ORIGINS, checkpoint->origins);
    end_frame(out, start, 0);
}

void
link_encode_ways(struct buf *out, struct span ways)
{
    size_t start = begin_frame(out, LINK_FRAME_WAYS);
    add_text(out, LINK_TAG_WAYS, ways);
    end_frame(out, start, 0);
}

void
link_encode_sample(struct buf *out, const struct link_sample *sample)
{
    CHECK(sample->path.count <= PATH_COUNT_MAX);
    size_t start = begin_frame(out, LINK_FRAME_SAMPLE);
    add_text(out, LINK_TAG_SAMPLE_TOPIC, sample->topic);
    add_list(out, LINK_TAG_SAMPLE_PATH, &sample->path);
    add_u64(out, LINK_TAG_SAMPLE_KEY, sample->birth.key);
    add_u64(out, LINK_TAG_SAMPLE_STAMP, sample->birth.stamp);
    end_frame(out, start, 0);
}

void
link_encode_inquiry(struct buf *out, const struct link_inquiry *inquiry)
{
    size_t start = begin_frame(out, LINK_FRAME_INQUIRY);
    add_text(out, LINK_TAG_INQUIRY_ORIGIN, inquiry->question.origin);
    add_optional_text(out, LINK_TAG_INQUIRY_NAME, inquiry->question.name);
    add_flag(out, LINK_TAG_INQUIRY_TOPIC, inquiry->question.is_topic);
    if (inquiry->hops_left > 0) {
        add_u32(out, LINK_TAG_INQUIRY_HOPS_LEFT, inquiry->hops_left);
    }
    if (inquiry->answer.cause != LINK_CAUSE_UNKNOWN) {
        add_u32(out, LINK_TAG_INQUIRY_CAUSE, inquiry->answer.cause);
        add_text(out, LINK_TAG_INQUIRY_AT, inquiry->answer.at);
        add_optional_text(out, LINK_TAG_INQUIRY_NEXT, inquiry->answer.next);
    }
    end_frame(out, start, 0);
}

void
link_encode_publish_head(struct buf *out, const struct link_publish *publish)
{
    size_t start = begin_frame(out, LINK_FRAME_PUBLISH);
    buf_add_u64(out, announced_size(publish->headers)); /* after the size of the fields */
    size_t fields_at = out->size;
    if (publish->answers != 0) {
        add_u64(out, LINK_TAG_PUBLISH_ANSWERS, publish->answers);
    } else {
        add_u64(out, LINK_TAG_PUBLISH_TERM, publish->term);
        add_text(out, LINK_TAG_PUBLISH_TOPIC, publish->topic);
    }
    add_text(out, LINK_TAG_PUBLISH_MESSAGE_ID, publish->message_id);
    add_text(out, LINK_TAG_PUBLISH_PUBLISHER, publish->publisher);
    add_u64(out, LINK_TAG_PUBLISH_TIMESTAMP, (uint64_t)publish->timestamp.ns);
    add_optional_u64(out, LINK_TAG_PUBLISH_TOKEN, publish->token);
    if (publish->position.source != 0) {
        add_positions(out, LINK_TAG_PUBLISH_POSITION, &publish->position, 1);
    }
    if (publish->path.count > 0 || publish->hops_left > 0) {
        CHECK(publish->path.count <= PATH_COUNT_MAX && publish->avoid.count <= LINK_CALL_AVOID_MAX);
        add_list(out, LINK_TAG_PUBLISH_PATH, &publish->path);
        add_field(out, LINK_TAG_PUBLISH_HOPS_LEFT, 1);
        buf_add_u8(out, publish->hops_left);
        add_list(out, LINK_TAG_PUBLISH_AVOID, &publish->avoid);
    }
    if (publish->birth.key != 0) {
        add_field(out, LINK_TAG_PUBLISH_BIRTH, 2 * sizeof(uint64_t));
        buf_add_u64(out, publish->birth.key);
        buf_add_u64(out, publish->birth.stamp);
    }
    add_optional_u64(out, LINK_TAG_PUBLISH_AGE, publish->age_ms);
    add_optional_u64(out, LINK_TAG_PUBLISH_PASSED_OVER, publish->passed_over);
    buf_put_u32(out, start + LINK_FRAME_HEADER_SIZE, (uint32_t)(out->size - fields_at));
    end_frame(out, start, publish->headers.size + publish->payload.size);
}

void
link_encode_services(struct buf *out, struct span records)
{
    CHECK(records.size <= LINK_SERVICES_SIZE_MAX);
    size_t start = begin_frame(out, LINK_FRAME_SERVICES);
    add_text(out, LINK_TAG_SERVICES_RECORDS, records);
    end_frame(out, start, 0);
}

static uint8_t *
put_header(uint8_t *at, enum link_frame_type type, size_t payload_size)
{
    CHECK(payload_size <= LINK_FRAME_SIZE_MAX);
    return buf_store(buf_store(at, payload_size, 4), (uint32_t)type << 24, 4);
}

void
link_encode_segment_head(uint8_t head[LINK_SEGMENT_HEAD_SIZE], const struct link_segment *segment)
{
    uint8_t *at = put_header(head, LINK_FRAME_SEGMENT,
        LINK_SEGMENT_HEAD_SIZE - LINK_FRAME_HEADER_SIZE + segment->data.size);
    at = buf_store(at, segment->call_id, 8);
    at = buf_store(at, segment->message_size, 4);
    at = buf_store(at, segment->message_type, 1);
    at = buf_store(at, segment->lane, 1);
    at = buf_store(at, segment->kind, 2);
    buf_store(at, segment->timeout_ms, 4);
}

void
link_encode_mark(uint8_t frame[LINK_MARK_SIZE], const struct link_mark *mark)
{
    uint8_t *at = put_header(frame, LINK_FRAME_MARK, LINK_MARK_SIZE - LINK_FRAME_HEADER_SIZE);
    at = buf_store(at, mark->received, 8);
    at = buf_store(at, mark->clock_ns, 8);
    at = buf_store(at, mark->echoed_ns, 8);
    at = buf_store(at, mark->in_flight, 4);
    at = buf_store(at, mark->flight_us, 4);
    at = buf_store(at, mark->features, 1);
    buf_store(at,
        (mark->is_echo ? LINK_MARK_ECHO : 0) | (mark->calls_done ? LINK_MARK_CALLS_DONE : 0), 1);
}

/* Offsets of the values that are written after a frame was encoded. */
#define TABLE_SEQUENCE_AT   (LINK_FRAME_HEADER_SIZE + LINK_FIELD_HEADER_SIZE)
#define SEGMENT_TYPE_AT     (LINK_FRAME_HEADER_SIZE + 12u)
#define TIMEOUT_AT          (LINK_FRAME_HEADER_SIZE + 16u) /* of CALL and SEGMENT */
#define CALL_ARGS_SIZE_AT   (LINK_FRAME_HEADER_SIZE + 24u)
#define CALL_KWARGS_SIZE_AT (LINK_FRAME_HEADER_SIZE + 28u)
#define REPLY_STATUS_AT     (LINK_FRAME_HEADER_SIZE + 8u)
#define REPLY_CODE_AT       (LINK_FRAME_HEADER_SIZE + 10u)
#define REPLY_BODY_SIZE_AT  (LINK_FRAME_HEADER_SIZE + 16u)

void
link_frame_set_sequence(uint8_t *frame, uint64_t sequence)
{
    enum link_frame_type type = link_frame_type_of(frame);
    if (type == LINK_FRAME_ANNOUNCE || type == LINK_FRAME_WITHDRAW ||
        type == LINK_FRAME_END_OF_SYNC) {
        buf_store(&frame[TABLE_SEQUENCE_AT], sequence, 8);
    }
}

bool
link_frame_set_timeout(uint8_t *frame, uint64_t timeout_ns)
{
    enum link_frame_type type = link_frame_type_of(frame);
    bool is_call = type == LINK_FRAME_CALL ||
                   (type == LINK_FRAME_SEGMENT && frame[SEGMENT_TYPE_AT] == LINK_FRAME_CALL);
    if (is_call) {
        buf_store(&frame[TIMEOUT_AT], min_u64(timeout_ns / MS_NS, UINT32_MAX), 4);
    }
    return is_call;
}

/* Returns the previous value. */
static uint32_t
clear_size(uint8_t *at)
{
    struct cursor cursor = cursor_over(span_from(at, 4));
    uint32_t size = cursor_u32(&cursor);
    buf_store(at, 0, 4);
    return size;
}

size_t
link_frame_expire(uint8_t *frame)
{
    size_t size = clear_size(frame);
    if (link_frame_type_of(frame) == LINK_FRAME_CALL) {
        size -= clear_size(&frame[CALL_ARGS_SIZE_AT]) + clear_size(&frame[CALL_KWARGS_SIZE_AT]);
    } else if (link_frame_type_of(frame) == LINK_FRAME_REPLY) {
        size -= clear_size(&frame[REPLY_BODY_SIZE_AT]);
        buf_store(&frame[REPLY_STATUS_AT], LINK_REPLY_ERROR, 1);
        buf_store(&frame[REPLY_CODE_AT], LINK_CODE_DEADLINE_EXCEEDED, 2);
    }
    buf_store(frame, size, 4);
    return LINK_FRAME_HEADER_SIZE + size;
}
