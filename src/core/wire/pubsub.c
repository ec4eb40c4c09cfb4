/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pubsub.c - publish and subscribe of clients (cluster-protocol.md 7).
 */
#include "core/wire/pubsub.h"

#include "core/wire/message_fields.h"

/* The reference's default of backlog_seconds. */
#define BACKLOG_DEFAULT_SECONDS 300

enum message_result
pubsub_message_read(
    const struct message_reader *reader, uint32_t message, struct pubsub_publish *publish)
{
    uint32_t headers = 0;
    struct text_list routing_path;
    int64_t current_hop;
    /* Subscribers get the message as it is and close on one that is ill-formed: all of it is checked. */
    const struct field fields[] = {
        { FIELD_TEXT("topic", &publish->topic), FIELD_REQUIRED },
        { FIELD_RAW("payload", &publish->payload), FIELD_REQUIRED },
        { FIELD_TIME("timestamp", &publish->timestamp), FIELD_REQUIRED },
        { FIELD_TEXT("message_id", &publish->message_id), FIELD_REQUIRED },
        { FIELD_TEXT("publisher", &publish->publisher), FIELD_REQUIRED },
        { FIELD_TOKEN("headers", &headers) },
        { FIELD_TEXTS("routing_path", &routing_path, PATH_COUNT_MAX) },
        { FIELD_INTEGER("current_hop", &current_hop) },
    };
    enum message_result result = message_read(reader, message, "message", fields, COUNT_OF(fields));
    if (result != MESSAGE_OK) {
        return result;
    }
    enum json_kind kind = headers == 0 ? JSON_KIND_OBJECT : json_kind_of(reader->doc, headers);
    if (kind != JSON_KIND_OBJECT && kind != JSON_KIND_NULL) {
        return message_refuse(reader, MESSAGE_NOT_OBJECT, "headers");
    }
    publish->message = json_raw(reader->doc, message);
    publish->headers =
        headers != 0 && kind == JSON_KIND_OBJECT ? json_raw(reader->doc, headers) : SPAN("{}");
    publish->portable =
        publish->topic.size > 0 && publish->message_id.size > 0 && kind == JSON_KIND_OBJECT;
    return MESSAGE_OK;
}

void
pubsub_message_encode_head(struct buf *out, const struct pubsub_publish *publish)
{
    buf_add_inline(out, SPAN("{\"topic\":"));
    json_add_string(out, publish->topic);
    buf_add_inline(out, SPAN(",\"payload\":"));
}

void
pubsub_message_encode_tail(struct buf *out, const struct pubsub_publish *publish)
{
    struct json_writer writer = json_write_into(out);
    json_write_part(&writer, SPAN(",\"timestamp\":"), false);
    json_write_seconds(&writer, publish->timestamp.ns);
    buf_add_inline(out, SPAN(",\"message_id\":"));
    json_add_string(out, publish->message_id);
    buf_add_inline(out, SPAN(",\"publisher\":"));
    json_add_string(out, publish->publisher);
    buf_add_inline(out, SPAN(",\"headers\":"));
    buf_add_inline(out, publish->headers);
    buf_add_inline(out, SPAN(",\"routing_path\":null,\"current_hop\":null}"));
}

enum message_result
pubsub_publish_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct pubsub_publish *publish, struct message_fault *fault)
{
    uint32_t message = 0;
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_TEXT("u", &publish->u), FIELD_REQUIRED },
        { FIELD_OBJECT("message", &message), FIELD_REQUIRED },
    };
    CHECK(envelope->kind == ENVELOPE_PUBLISH);
    *publish = (struct pubsub_publish){ .u = SPAN_NONE };
    enum message_result result = message_read(&reader, 0, "", fields, COUNT_OF(fields));
    return result != MESSAGE_OK ? result : pubsub_message_read(&reader, message, publish);
}

static enum message_result
read_patterns(
    const struct message_reader *reader, uint32_t array, struct pubsub_subscribe *subscribe)
{
    const char *name = "patterns";
    struct span *patterns = message_take_items(reader, array, sizeof(*patterns), name);
    bool *exact = message_take_items(reader, array, sizeof(*exact), name);
    if (patterns == NULL || exact == NULL) {
        return MESSAGE_NO_MEMORY;
    }
    uint32_t count = 0;
    JSON_EACH_ITEM (reader->doc, array, item) {
        const struct field fields[] = {
            { FIELD_TEXT("pattern", &patterns[count]), FIELD_REQUIRED },
            { FIELD_FLAG("exact_match", &exact[count]) },
        };
        enum message_result result = message_read(reader, item, name, fields, COUNT_OF(fields));
        if (result != MESSAGE_OK) {
            return result;
        }
        count++;
    }
    subscribe->patterns = (struct text_list){ .items = patterns, .count = count };
    subscribe->pattern_exact = exact;
    return MESSAGE_OK;
}

enum message_result
pubsub_subscribe_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct pubsub_subscribe *subscribe, struct message_fault *fault)
{
    uint32_t patterns = 0;
    struct span subscriber;
    struct wall created_at;
    bool get_backlog = true;
    int64_t backlog_seconds = BACKLOG_DEFAULT_SECONDS;
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field subscription_fields[] = {
        { FIELD_TEXT("subscription_id", &subscribe->subscription_id), FIELD_REQUIRED },
        { FIELD_ARRAY("patterns", &patterns, CLUSTER_LIST_COUNT_MAX), FIELD_REQUIRED },
        { FIELD_TEXT("subscriber", &subscriber), FIELD_REQUIRED },
        { FIELD_TIME("created_at", &created_at), FIELD_REQUIRED },
        { FIELD_FLAG("get_backlog", &get_backlog) },
        { FIELD_INTEGER("backlog_seconds", &backlog_seconds) },
    };
    const struct field fields[] = {
        { FIELD_TEXT("u", &subscribe->u), FIELD_REQUIRED },
        { FIELD_GROUP("subscription", subscription_fields), FIELD_REQUIRED },
    };
    CHECK(envelope->kind == ENVELOPE_SUBSCRIBE);
    *subscribe = (struct pubsub_subscribe){ .u = SPAN_NONE };
    enum message_result result = message_read(&reader, 0, "", fields, COUNT_OF(fields));
    if (get_backlog && backlog_seconds > 0) {
        subscribe->backlog_ns =
            backlog_seconds > UINT32_MAX ? UINT64_MAX : (uint64_t)backlog_seconds * SEC_NS;
    }
    return result != MESSAGE_OK ? result : read_patterns(&reader, patterns, subscribe);
}

enum message_result
pubsub_unsubscribe_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct pubsub_unsubscribe *unsubscribe, struct message_fault *fault)
{
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_TEXT("u", &unsubscribe->u), FIELD_REQUIRED },
        { FIELD_TEXT("subscription_id", &unsubscribe->subscription_id), FIELD_REQUIRED },
    };
    CHECK(envelope->kind == ENVELOPE_UNSUBSCRIBE);
    *unsubscribe = (struct pubsub_unsubscribe){ .u = SPAN_NONE };
    return message_read(&reader, 0, "", fields, COUNT_OF(fields));
}

/* What is left of a topic or pattern. An empty text has no segments, "a." has two. */
struct segments {
    struct span rest;
    bool more;
};

static struct segments
segments_of(struct span text)
{
    return (struct segments){ .rest = text, .more = text.size > 0 };
}

/* Takes the first segment off. There is one. */
static struct span
take_segment(struct segments *segments)
{
    size_t size = span_find(segments->rest, '.');
    struct span segment = span_part(segments->rest, 0, size);
    segments->more = size < segments->rest.size;
    segments->rest = span_after(segments->rest, segments->more ? size + 1 : size);
    return segment;
}

/*
 * Only the last `#` ever needs another try: what an earlier one could still swallow, the last can too. So the time is
 * at most the product of the two lengths, whatever a client writes. With `topic_has_stars`, a `*` in the topic stands for any
 * segment too.
 */
static bool
match_segments(struct segments pattern, struct segments topic, bool topic_has_stars)
{
    bool can_retry = false;
    struct segments retry_pattern = pattern;
    struct segments retry_topic = topic;
    while (pattern.more || topic.more) {
        struct segments after_pattern = pattern;
        struct segments after_topic = topic;
        struct span wanted = pattern.more ? take_segment(&after_pattern) : SPAN_NONE;
        struct span found = topic.more ? take_segment(&after_topic) : SPAN_NONE;
        if (pattern.more && span_is(wanted, "#")) {
            can_retry = true;
            pattern = after_pattern;
            retry_pattern = after_pattern;
            retry_topic = topic;
        } else if (pattern.more && topic.more &&
                   (span_is(wanted, "*") || span_equal(wanted, found) ||
                       (topic_has_stars && span_is(found, "*")))) {
            pattern = after_pattern;
            topic = after_topic;
        } else if (can_retry && retry_topic.more) {
            (void)take_segment(&retry_topic);
            pattern = retry_pattern;
            topic = retry_topic;
        } else {
            return false;
        }
    }
    return true;
}

struct span
pubsub_pattern_prefix(struct span pattern)
{
    struct segments segments = segments_of(pattern);
    while (segments.more) {
        size_t at = pattern.size - segments.rest.size;
        struct span segment = take_segment(&segments);
        if (span_is(segment, "*") || span_is(segment, "#")) {
            return span_part(pattern, 0, at == 0 ? 0 : at - 1);
        }
    }
    return pattern;
}

bool
pubsub_topic_matches(struct span pattern, struct span topic, bool exact)
{
    /* Most patterns are a topic, or the first segments of one and `#`. */
    size_t stem = pattern.size - 1;
    bool is_tree =
        !exact && pattern.size > 2 && pattern.data[stem] == '#' && pattern.data[stem - 1] == '.';
    if (span_equal(pattern, topic) ||
        (is_tree && span_starts_with(topic, span_part(pattern, 0, stem)))) {
        return true;
    }
    return !exact && match_segments(segments_of(pattern), segments_of(topic), false);
}

/* The segments of a pattern outside its first and last `#`. */
struct pattern_ends {
    bool has_hash;
    uint32_t head_count;
    uint32_t tail_count;
    struct segments tail;
};

static struct pattern_ends
ends_of(struct span pattern)
{
    struct pattern_ends ends = { .has_hash = false };
    struct segments segments = segments_of(pattern);
    while (segments.more) {
        if (span_is(take_segment(&segments), "#")) {
            ends = (struct pattern_ends){ true, ends.head_count, 0, segments };
        } else {
            ends.head_count += !ends.has_hash;
            ends.tail_count++;
        }
    }
    return ends;
}

/* Whether the next `count` segments of two patterns can be the same. */
static bool
segments_agree(struct segments a, struct segments b, uint32_t count)
{
    bool agree = true;
    for (uint32_t i = 0; i < count && agree; i++) {
        struct span of_a = take_segment(&a);
        struct span of_b = take_segment(&b);
        agree = span_equal(of_a, of_b) || span_is(of_a, "*") || span_is(of_b, "*");
    }
    return agree;
}

bool
pubsub_patterns_overlap(struct span a, struct span b)
{
    struct pattern_ends of_a = ends_of(a);
    struct pattern_ends of_b = ends_of(b);
    if (!of_a.has_hash || !of_b.has_hash) {
        return match_segments(
            segments_of(of_a.has_hash ? a : b), segments_of(of_a.has_hash ? b : a), true);
    }
    /* The `#` of each takes the middle of the other, so only their ends must agree. */
    for (; of_a.tail_count > of_b.tail_count; of_a.tail_count--) {
        (void)take_segment(&of_a.tail);
    }
    for (; of_b.tail_count > of_a.tail_count; of_b.tail_count--) {
        (void)take_segment(&of_b.tail);
    }
    return segments_agree(of_a.tail, of_b.tail, of_a.tail_count) &&
           segments_agree(segments_of(a), segments_of(b),
               of_a.head_count < of_b.head_count ? of_a.head_count : of_b.head_count);
}

void
pubsub_ack_encode(struct buf *out, bool success, struct span error, struct span u)
{
    const struct span own_u[] = { SPAN("ack_"), u };
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_text(&writer, "role", "pubsub-ack");
    json_put_string(&writer, "operation_id", u);
    json_put_bool(&writer, "success", success);
    json_put_optional(&writer, "error", error);
    json_write_key(&writer, "u");
    message_write_joined(&writer, own_u, COUNT_OF(own_u));
    json_end_object(&writer);
}

void
pubsub_notification_encode(
    struct buf *out, struct span message, struct span message_id, struct span subscription_id)
{
    buf_add_text(out, PUBSUB_NOTIFICATION_HEAD);
    buf_add(out, message);
    pubsub_notification_encode_tail(out, message_id, subscription_id);
}

void
pubsub_notification_encode_tail(
    struct buf *out, struct span message_id, struct span subscription_id)
{
    const struct span own_u[] = { SPAN("notification_"), message_id, SPAN("_"), subscription_id };
    struct json_writer writer = json_write_into(out);
    json_write_part(&writer, SPAN(",\"subscription_id\":"), false);
    json_write_string(&writer, subscription_id);
    json_write_key(&writer, "u");
    message_write_joined(&writer, own_u, COUNT_OF(own_u));
    json_end_object(&writer);
}
