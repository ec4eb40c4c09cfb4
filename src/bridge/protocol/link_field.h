/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_field.h - the tags inside the frames of a link: what link_encode.c writes and link_decode.c
 * reads. docs/internals/link-protocol.md says what each of them means; a number once given is never reused.
 */
#ifndef BRIDGE_LINK_LINK_FIELD_H
#define BRIDGE_LINK_LINK_FIELD_H

#include "bridge/protocol/link_codec.h"

/* Tags with this bit that the reader does not know refuse the frame; others are skipped. */
#define LINK_TAG_CRITICAL 0x80u

/* All tags of this version are below; a bit mask of them fits in 32 bits. */
#define LINK_TAG_LIMIT 24u

/* The value of LINK_TAG_ROUTE_DOUBTED for a route that is unreachable. */
#define LINK_DOUBT_UNREACHABLE 2u

/* Tag and size in front of each value. */
#define LINK_FIELD_HEADER_SIZE 5u

enum link_tag_hello {
    LINK_TAG_HELLO_VERSION_MIN = 1,
    LINK_TAG_HELLO_VERSION_MAX,
    LINK_TAG_HELLO_FEATURES,
    LINK_TAG_HELLO_FEDERATION,
    LINK_TAG_HELLO_BRIDGE,
    LINK_TAG_HELLO_SESSION,
    LINK_TAG_HELLO_BOOT,
    LINK_TAG_HELLO_CLOCK,
    LINK_TAG_HELLO_KEEPALIVE,
    LINK_TAG_HELLO_RESUME,
    LINK_TAG_HELLO_RECEIVED,
    LINK_TAG_HELLO_STALE,
    LINK_TAG_HELLO_FRAME_MAX,
    LINK_TAG_HELLO_CLUSTER,
    LINK_TAG_HELLO_NO_RESUME,
};

enum link_tag_table {
    LINK_TAG_TABLE_SEQUENCE = 1,
    LINK_TAG_TABLE_ROUTE,     /* ANNOUNCE: fields of link_tag_route; repeated */
    LINK_TAG_TABLE_ROUTE_IDS, /* WITHDRAW: eight bytes each */
    LINK_TAG_TABLE_REFRESH,   /* END_OF_SYNC: the REFRESH that it answers */
    LINK_TAG_TABLE_CAUSE,     /* ANNOUNCE, WITHDRAW */
    LINK_TAG_TABLE_AGE,       /* ANNOUNCE, WITHDRAW */
};

enum link_tag_route {
    LINK_TAG_ROUTE_ID = 1,
    LINK_TAG_ROUTE_NAME,
    LINK_TAG_ROUTE_FUNCTION_ID,
    LINK_TAG_ROUTE_VERSION,
    LINK_TAG_ROUTE_TAG,      /* repeated */
    LINK_TAG_ROUTE_RESOURCE, /* repeated */
    LINK_TAG_ROUTE_SCOPE,
    LINK_TAG_ROUTE_ORIGIN,
    LINK_TAG_ROUTE_PATH, /* repeated */
    LINK_TAG_ROUTE_HOPS_LEFT,
    LINK_TAG_ROUTE_COST,
    LINK_TAG_ROUTE_TTL,
    LINK_TAG_ROUTE_DOUBTED,
    LINK_TAG_ROUTE_SPEC_DIGEST,
    LINK_TAG_ROUTE_SPEC,
    LINK_TAG_ROUTE_TIMEOUT,
    LINK_TAG_ROUTE_UNCOMPRESSED,
    LINK_TAG_ROUTE_CACHE, /* two u32: for and stale, in milliseconds */
    LINK_TAG_ROUTE_CACHE_UNTIL,
    LINK_TAG_ROUTE_CLASSES, /* the classes of the route's own path, without steering; it may be empty */
    LINK_TAG_ROUTE_ALL_CLASSES, /* advertisement.other_classes, if that is more */
    LINK_TAG_ROUTE_STEERING,
    LINK_TAG_ROUTE_LACKS_WORKER,
};

enum link_tag_purge {
    LINK_TAG_PURGE_ROUTE_IDS = 1, /* eight bytes each */
    LINK_TAG_PURGE_SOFT,
    LINK_TAG_PURGE_HUBS,
};

enum link_tag_ping {
    LINK_TAG_PING_NUMBER = 1,
    LINK_TAG_PING_ROUTES,
    LINK_TAG_PING_DIGEST,
    LINK_TAG_PING_MOVE,
    LINK_TAG_PING_BRIDGES,
    LINK_TAG_PING_UNREADY,
    LINK_TAG_PING_NO_RESUME,
};

enum link_tag_call {
    LINK_TAG_CALL_ID = 1,
    LINK_TAG_CALL_TRACE,
    LINK_TAG_CALL_TRACESTATE,
    LINK_TAG_CALL_UNCOMPRESSED,
    LINK_TAG_CALL_TARGET,
    LINK_TAG_CALL_OTHER_WAY,
    LINK_TAG_CALL_FREEDOM,
    LINK_TAG_CALL_VIA,   /* repeated */
    LINK_TAG_CALL_AVOID, /* repeated */
    LINK_TAG_CALL_AVOID_FREEDOM, /* replaces FREEDOM beside AVOID; a hub that knows neither reads freedom 0 */
    LINK_TAG_CALL_HITS,
    LINK_TAG_CALL_CLASSES,
    LINK_TAG_CALL_WISH, /* repeated */
    LINK_TAG_CALL_WISHED_TRAIL,
};

enum link_tag_cancel {
    LINK_TAG_CANCEL_CALL_ID = 1,
};

enum link_tag_recall {
    LINK_TAG_RECALL_CALL_ID = 1,
};

enum link_tag_interest {
    LINK_TAG_INTEREST_TERM = 1,
    LINK_TAG_INTEREST_EXPORTS,
    LINK_TAG_INTEREST_IMPORTS,
    LINK_TAG_INTEREST_PATTERN, /* repeated */
    LINK_TAG_INTEREST_DEGRADED,
    LINK_TAG_INTEREST_EXPORT_FAILS,
    LINK_TAG_INTEREST_KNOWS_SUBSCRIBERS,
    LINK_TAG_INTEREST_CONSENT, /* repeated: two u64 and a pattern */
    LINK_TAG_INTEREST_PASSES_ON,
    LINK_TAG_INTEREST_FILTER,
    LINK_TAG_INTEREST_TAKES_FILTER,
    LINK_TAG_INTEREST_RECEIVERS,
    LINK_TAG_INTEREST_REROUTED,
};

enum link_tag_publish {
    LINK_TAG_PUBLISH_TERM = 1,
    LINK_TAG_PUBLISH_TOPIC,
    LINK_TAG_PUBLISH_MESSAGE_ID,
    LINK_TAG_PUBLISH_PUBLISHER,
    LINK_TAG_PUBLISH_TIMESTAMP,
    LINK_TAG_PUBLISH_TOKEN,
    LINK_TAG_PUBLISH_ANSWERS,
    LINK_TAG_PUBLISH_POSITION,
    LINK_TAG_PUBLISH_PATH, /* repeated */
    LINK_TAG_PUBLISH_HOPS_LEFT,
    LINK_TAG_PUBLISH_AGE,
    LINK_TAG_PUBLISH_AVOID, /* repeated */
    LINK_TAG_PUBLISH_BIRTH, /* two u64 */
    LINK_TAG_PUBLISH_PASSED_OVER,
};

#define LINK_POSITION_SIZE ((size_t)32)

enum link_tag_checkpoint {
    LINK_TAG_CHECKPOINT_EPOCH = 1,
    LINK_TAG_CHECKPOINT_TERM,
    LINK_TAG_CHECKPOINT_REVISION,
    LINK_TAG_CHECKPOINT_STATE,
    LINK_TAG_CHECKPOINT_BREAK_TERM,
    LINK_TAG_CHECKPOINT_UNCLOSED_TERM,
    LINK_TAG_CHECKPOINT_BREAK_AGE,
    LINK_TAG_CHECKPOINT_POSITIONS, /* LINK_POSITION_SIZE bytes each */
    LINK_TAG_CHECKPOINT_OF_EXPORTS,
    LINK_TAG_CHECKPOINT_ORIGINS, /* LINK_ORIGIN_SIZE bytes each */
};

enum {
    LINK_TAG_WAYS = 1,
};

enum {
    LINK_TAG_SAMPLE_TOPIC = 1,
    LINK_TAG_SAMPLE_PATH, /* repeated */
    LINK_TAG_SAMPLE_KEY,
    LINK_TAG_SAMPLE_STAMP,
};

enum link_tag_inquiry {
    LINK_TAG_INQUIRY_ORIGIN = 1,
    LINK_TAG_INQUIRY_NAME,
    LINK_TAG_INQUIRY_TOPIC,
    LINK_TAG_INQUIRY_HOPS_LEFT,
    LINK_TAG_INQUIRY_CAUSE,
    LINK_TAG_INQUIRY_AT,
    LINK_TAG_INQUIRY_NEXT,
};

enum link_tag_services {
    LINK_TAG_SERVICES_RECORDS = 1,
};

#define LINK_MARK_ECHO       1u
#define LINK_MARK_CALLS_DONE 2u

enum link_tag_reply {
    LINK_TAG_REPLY_HOPS = 1,
    LINK_TAG_REPLY_NOT_RUN,
    LINK_TAG_REPLY_TOOK,
    LINK_TAG_REPLY_DISTANCE,
};

enum link_tag_drain {
    LINK_TAG_DRAIN_RESTART = 1,
};

enum link_tag_pong {
    LINK_TAG_PONG_NUMBER = 1,
    LINK_TAG_PONG_CLOCK,
};

enum link_tag_refresh {
    LINK_TAG_REFRESH_NUMBER = 1,
};

enum link_tag_report {
    LINK_TAG_REPORT_ACCEPTED = 1,
    LINK_TAG_REPORT_REJECTED,
    LINK_TAG_REPORT_RULE,   /* fields of link_tag_report_rule; repeated */
    LINK_TAG_REPORT_ROUTES, /* nine bytes each: the route and the index of the rule */
};

enum link_tag_report_rule {
    LINK_TAG_REPORT_RULE_REASON = 1,
    LINK_TAG_REPORT_RULE_ID,
    LINK_TAG_REPORT_RULE_COUNT,
};

#define LINK_REPORT_ROUTE_SIZE 9u

enum link_tag_error {
    LINK_TAG_ERROR_CODE = 1,
    LINK_TAG_ERROR_TEXT,
    LINK_TAG_ERROR_RETRY_AFTER,
    LINK_TAG_ERROR_CAUSE,
};

/* What a route without a scope has, as in the clusters (function.h). */
#define LINK_SCOPE_DEFAULT ADVERTISEMENT_SCOPE_DEFAULT

enum link_text_rule {
    LINK_TEXT_ANY = 0,
    LINK_TEXT_NOT_EMPTY,
};

/* Of the value of an ANNOUNCE's route: SipHash-1-3 of its bytes, with the key 0. */
uint64_t link_route_digest(struct span route);

/* LINK_OK, LINK_TOO_LARGE (over NAME_SIZE_MAX) or LINK_BAD_FIELD (empty, not UTF-8, a control character). */
MUST_CHECK enum link_result link_check_text(struct span text, enum link_text_rule rule);

#endif
