/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pubsub.h - publish and subscribe of clients (cluster-protocol.md 7).
 */
#ifndef CORE_WIRE_PUBSUB_H
#define CORE_WIRE_PUBSUB_H

#include "core/wire/envelope.h"

/* A subscription whose id begins like this is no reader of kept topics, and takes no backlog. */
#define PUBSUB_WATCHER_PREFIX "mpregctl-watch-"

struct pubsub_publish {
    struct span u;
    struct span topic;
    struct span message_id;
    struct span publisher;
    struct span message; /* the whole message object, raw: what subscribers are sent */
    struct span payload; /* raw */
    struct span headers; /* a raw object; "{}" if there is none */
    struct wall timestamp;
    bool
        portable; /* false: a real server closes the connection on it (no topic, no id, or null headers) */
};

struct pubsub_subscribe {
    struct span u;
    struct span subscription_id;
    struct text_list
        patterns; /* `*` one segment, `#` zero or more; exact ones have no wildcard meaning */
    const bool *pattern_exact; /* patterns.count of them */
    uint64_t backlog_ns; /* how old the messages may be that it wants first; 0: it wants none */
};

struct pubsub_unsubscribe {
    struct span u;
    struct span subscription_id;
};

MUST_CHECK enum message_result pubsub_publish_decode(const struct envelope *envelope,
    struct message_scratch *scratch, struct pubsub_publish *publish, struct message_fault *fault);
MUST_CHECK enum message_result pubsub_subscribe_decode(const struct envelope *envelope,
    struct message_scratch *scratch, struct pubsub_subscribe *subscribe,
    struct message_fault *fault);
MUST_CHECK enum message_result pubsub_unsubscribe_decode(const struct envelope *envelope,
    struct message_scratch *scratch, struct pubsub_unsubscribe *unsubscribe,
    struct message_fault *fault);

/* A message object, whoever sent it: all of *publish but `u`. */
struct message_reader;
MUST_CHECK enum message_result pubsub_message_read(
    const struct message_reader *reader, uint32_t message, struct pubsub_publish *publish);

/* A message object from its parts: the head, the payload, the tail. `message` and `u` are not read. */
void pubsub_message_encode_head(struct buf *out, const struct pubsub_publish *publish);
void pubsub_message_encode_tail(struct buf *out, const struct pubsub_publish *publish);

/* The segments of a pattern before its first wildcard: "a.b" of "a.b.*.c". */
struct span pubsub_pattern_prefix(struct span pattern);

/* Whether `topic` matches `pattern` by segments. */
bool pubsub_topic_matches(struct span pattern, struct span topic, bool exact);

/* Whether some topic matches both patterns. */
bool pubsub_patterns_overlap(struct span a, struct span b);

/* role pubsub-ack: operation_id is the request's u. */
void pubsub_ack_encode(struct buf *out, bool success, struct span error, struct span u);

/* role pubsub-notification; `message` is raw JSON. */
void pubsub_notification_encode(
    struct buf *out, struct span message, struct span message_id, struct span subscription_id);

/* The same without a copy of the message: the head, the message, and this tail. */
#define PUBSUB_NOTIFICATION_HEAD "{\"role\":\"pubsub-notification\",\"message\":"
void pubsub_notification_encode_tail(
    struct buf *out, struct span message_id, struct span subscription_id);

#endif
