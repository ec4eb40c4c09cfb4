/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_codec.h - the frames between two bridges, byte for byte (docs/internals/link-protocol.md).
 *
 * A frame is an 8-byte header { u32 payload size, u8 type, u8 flags, u16 zero } and its payload, all
 * big-endian. Control payloads are sequences of fields { u8 tag, u32 size, bytes }: an unknown tag
 * with bit 7 set (critical) refuses the frame, any other unknown tag is skipped. CALL and REPLY have
 * fixed heads so that arguments and results are forwarded as opaque spans of JSON.
 */
#ifndef BRIDGE_LINK_LINK_CODEC_H
#define BRIDGE_LINK_LINK_CODEC_H

#include <stdint.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/instant.h"
#include "policy/advertisement.h"

#define LINK_VERSION           1u
#define LINK_FRAME_HEADER_SIZE 8u

/* A call's arguments must reach a node over one message; larger frames help nobody. */
#define LINK_FRAME_SIZE_MAX ((size_t)16 * 1024 * 1024)
/* What every side takes at least: a batch of announcements with the longest names must fit. */
#define LINK_FRAME_SIZE_MIN ((size_t)2 * 1024 * 1024)

/* Longer names of bridges are refused. */
#define LINK_BRIDGE_NAME_MAX 128u

/* Rules and routes that a REPORT names; what is beyond is only in its counts. */
#define LINK_REPORT_RULES_MAX  64u
#define LINK_REPORT_ROUTES_MAX 256u

/* Advertisements in one ANNOUNCE or route ids in one WITHDRAW. */
#define LINK_BATCH_MAX 8u
/* The same in an ANNOUNCE that is sent in segments. Larger batches compress better. */
#define LINK_LARGE_BATCH_MAX 128u

/* Route ids in one PURGE. */
#define LINK_PURGE_ROUTES_MAX 128u

/* Messages that may be in transit in segments at one time, in each direction. */
#define LINK_LANES 10u
/* The patterns of one INTEREST. Each publication is compared with all of them. */
#define LINK_INTEREST_COUNT_MAX 256u
#define LINK_INTEREST_SIZE_MAX  ((size_t)16 * 1024)
#define LINK_FILTER_ENTRY_SIZE  15u
#define LINK_FILTER_SIZE_MAX    ((size_t)LINK_INTEREST_COUNT_MAX * LINK_FILTER_ENTRY_SIZE)
/* The records of one SERVICES. */
#define LINK_SERVICES_SIZE_MAX ((size_t)1024 * 1024)

/* The positions of one CHECKPOINT, and its highest epoch. */
#define LINK_POSITIONS_MAX 4096u
#define LINK_EPOCH_MAX     (UINT64_C(1) << 62)

/* What a compressed block expands to, unless its message ends sooner. */
#define LINK_BLOCK_SIZE ((size_t)128 * 1024)

enum link_frame_type {
    LINK_FRAME_READY = 0, /* the transport's own: the acceptor has verified the dialer */
    LINK_FRAME_HELLO,
    LINK_FRAME_ANNOUNCE,
    LINK_FRAME_WITHDRAW,
    LINK_FRAME_END_OF_SYNC,
    LINK_FRAME_ACK,
    LINK_FRAME_CALL,
    LINK_FRAME_REPLY,
    LINK_FRAME_PING,
    LINK_FRAME_PONG,
    LINK_FRAME_DRAIN,
    LINK_FRAME_ERROR,
    LINK_FRAME_REFRESH,
    LINK_FRAME_REPORT,
    LINK_FRAME_SEGMENT = 15, /* 14 is reserved */
    LINK_FRAME_MARK,
    LINK_FRAME_CANCEL,
    LINK_FRAME_INTEREST,
    LINK_FRAME_PUBLISH,
    LINK_FRAME_SERVICES,
    LINK_FRAME_RECALL,
    LINK_FRAME_CHECKPOINT,
    LINK_FRAME_PURGE,
    LINK_FRAME_WAYS,
    LINK_FRAME_SAMPLE,
    LINK_FRAME_INQUIRY,
};

/* Feature bits of a HELLO or MARK that depend on the sender's settings. Each says that the sender accepts that encoding. */
#define LINK_FEATURE_ZSTD          UINT64_C(4) /* compressed segments */
#define LINK_FEATURE_LARGE_BATCHES UINT64_C(8) /* LINK_LARGE_BATCH_MAX */

/* Bits 1 and 4 to 13, which every supported bridge offers. A HELLO that lacks one is refused. */
constexpr uint64_t LINK_FEATURES_REQUIRED = 0x3ff2;

/* The bits that a MARK can change. The others stay as HELLO has set them. */
#define LINK_FEATURES_OF_MARK UINT64_C(255)

/* Bit n: nobody waits for frames of type n as for a call (host/link/link.h, patient_frames). */
#define LINK_FRAMES_PATIENT ((1u << LINK_FRAME_ANNOUNCE) | (1u << LINK_FRAME_WITHDRAW))

enum link_result {
    LINK_OK = 0,
    LINK_TRUNCATED, /* the frame ends inside a field */
    LINK_UNKNOWN_TYPE,
    LINK_UNKNOWN_FIELD, /* a critical field that this version does not know */
    LINK_MISSING_FIELD,
    LINK_BAD_FIELD, /* a field of impossible size or value */
    LINK_TOO_LARGE, /* over LINK_BATCH_MAX, LIST_COUNT_MAX, PATH_COUNT_MAX or NAME_SIZE_MAX */
    LINK_TRAILING_BYTES,
    LINK_NO_MEMORY,
};

struct link_hello {
    uint32_t version_min; /* the lowest and highest LINK_VERSION the sender speaks */
    uint32_t version_max;
    uint64_t features; /* LINK_FEATURE_; unknown bits are ignored */
    struct span federation;
    struct span bridge;
    uint64_t session;      /* drawn anew for every session; of the one to resume, its own */
    uint64_t boot;         /* drawn anew for every start of the process */
    struct wall clock;     /* the sender's, for the operator only */
    uint64_t keepalive_ns; /* how often the sender pings */
    uint64_t resume;       /* the receiver's number of the session that shall go on; 0: a new one */
    uint64_t received;     /* with `resume`: the last number of its sequence that came */
    uint64_t stale;        /* routes of earlier sessions that the sender still keeps */
    uint64_t cluster;      /* link_cluster_digest() of the sender's cluster; 0: not named */
    uint32_t
        frame_size_max; /* payload of the largest frame that the sender takes; 0: LINK_FRAME_SIZE_MAX */
    bool cannot_resume; /* the sender ends a session with its connection; its PINGs update this */
};

/* The first 8 bytes of the SHA-256 of a cluster_id. A partner can recognize the id by it, but does not learn it. */
uint64_t link_cluster_digest(struct span cluster_id);

/* One advertisement; route_id names it in WITHDRAW and CALL. */
struct link_route {
    uint64_t route_id;
    uint64_t digest; /* of its bytes on the wire; of what came: link_decode() sets it */
    struct advertisement advertisement;
};

/* Both sides keep the sum of the digests of all routes that one has announced to the other. */
struct link_table {
    uint64_t routes;
    uint64_t digest; /* modulo 2^64 */
};

static inline void
link_table_add(struct link_table *table, uint64_t digest)
{
    table->routes++;
    table->digest += digest;
}

static inline void
link_table_remove(struct link_table *table, uint64_t digest)
{
    table->routes--;
    table->digest -= digest;
}

struct link_announce {
    uint64_t sequence; /* of all numbered frames, from 1 up */
    const struct link_route *routes;
    uint32_t route_count;
    uint32_t age_ms;      /* its unreachable routes have not worked for at least this long */
    bool lacks_providers; /* their providers do not answer. Otherwise a link may be the cause */
};

/* Why routes are withdrawn. A hub passes the origin's cause on. The values are on the wire. */
enum link_loss {
    LINK_LOSS_WITHDRAWN = 0, /* by the provider */
    LINK_LOSS_NODE_GOODBYE,
    LINK_LOSS_NODE_DEAD,
    LINK_LOSS_TTL_EXPIRED,
    LINK_LOSS_POLICY,    /* a rule or limit of a bridge on the path */
    LINK_LOSS_LINK_DOWN, /* a link of the path is down, disabled or blocked */
    LINK_LOSS_UNKNOWN,   /* a new table lacks the route */
};
#define LINK_LOSS_COUNT (LINK_LOSS_UNKNOWN + 1)

struct link_withdraw {
    uint64_t sequence;
    const uint64_t *route_ids;
    uint32_t route_count;
    enum link_loss cause;
    uint32_t age_ms; /* since the provider's last sign of life */
};

/* The receiver must drop the answers that it has stored of these routes. */
struct link_purge {
    const uint64_t *route_ids;
    uint32_t route_count;
    uint32_t hubs; /* that have passed it on */
    bool is_soft;  /* the answers may stay as stale ones */
};

struct link_end_of_sync {
    uint64_t sequence;
    uint64_t refresh; /* the number of the REFRESH that it answers; 0: of the session's beginning */
};

/* What a bridge reports of its site, so that a partner knows whether to dial for more bridges. */
struct link_site {
    uint64_t bridge_count; /* the bridge and its living siblings; 0: unknown */
    bool is_unready;       /* the bridge cannot use its cluster */
};

struct link_ping {
    uint64_t number; /* the pinger's own, echoed */
    bool has_table;
    struct link_table table; /* what the pinger has announced so far */
    bool move; /* the pinger wants another connection; who has dialed this one may dial again */
    bool cannot_resume; /* the pinger ends a session with its connection */
    struct link_site site;
};

struct link_pong {
    uint64_t number;   /* of the PING, echoed */
    struct wall clock; /* the sender's when it answered; 0: it does not say */
};

/* Of an id that says which call this is, however often and over whichever bridge it comes. */
#define LINK_CALL_ID_SIZE 16u

/* Federations in link_call.avoid. With the longest names, the fields of a CALL still fit their 16-bit size. */
#define LINK_CALL_AVOID_MAX 32u

struct link_call {
    uint64_t call_id; /* the caller's, never used twice in a session */
    uint64_t route_id;
    uint32_t timeout_ms; /* remaining */
    uint8_t hops_left;
    bool uncompressed;      /* neither the call nor its reply may be compressed */
    bool has_other_way;     /* a hub without a working way should refuse the call, not hold it */
    uint8_t freedom;        /* enum route_freedom, as the policies on its way so far allow */
    struct span target;     /* the federation that must run it; or empty */
    struct span id;         /* LINK_CALL_ID_SIZE bytes, of a call that may come again; or empty */
    struct span trace;      /* traceparent.h; or empty */
    struct span tracestate; /* of W3C Trace Context; or empty */
    struct text_list path;  /* federations the call has passed, the caller's first */
    struct text_list
        via; /* the path that the sender accepted, origin first; `freedom` says how much of it binds */
    struct text_list avoid; /* federations that the call must not enter */
    struct text_list
        wish; /* the end of the path that the hubs' keys have drawn, without the receiver */
    struct span wished_trail; /* with `wish`: the keys of the class that was drawn (steering.h) */
    struct span classes; /* ids of the classes that may run it (provider_class.h); empty: any */
    struct span args;    /* JSON array */
    struct span kwargs;  /* JSON object */
    uint32_t
        hits; /* successes that the caller's cache has given since its last call of the function */
};

enum link_reply_status {
    LINK_REPLY_OK = 0, /* body: the result, JSON */
    LINK_REPLY_FAILED, /* body: the function's own error, a JSON object */
    LINK_REPLY_ERROR,  /* code, side, rule, body: text: the call did not reach a function */
};

#define LINK_CODE_INVALID           1003
#define LINK_CODE_DEADLINE_EXCEEDED 2003
#define LINK_CODE_OVERLOADED        2005
#define LINK_CODE_REMOTE_FAILED     2009

/* One bridge's part of a traced call. A REPLY has one for each bridge, the sender's first (docs/internals/link-protocol.md 4.7). */
struct link_hop {
    uint32_t took_us; /* from the call's arrival at the bridge until its answer left */
    uint32_t
        next_us; /* of that, how long whoever came next took: a node, or a link and what is behind it */
    struct span bridge;
    struct span rule; /* that let it pass; or empty */
};

/* In link_reply.distance: the error was made too many links away to count them. */
#define LINK_ERROR_DISTANCE_UNKNOWN UINT8_MAX

struct link_reply {
    uint64_t call_id;
    enum link_reply_status status;
    uint16_t code;    /* LINK_REPLY_ERROR: one of the "Error codes" of docs/concepts/calls.md */
    struct span rule; /* LINK_REPLY_ERROR: the rule's id, or empty */
    struct span hops; /* of a traced call: see struct link_hop; or empty */
    bool not_run;     /* LINK_REPLY_ERROR: the function did not run, so the call may go elsewhere */
    uint8_t distance; /* LINK_REPLY_ERROR: links from the sender to the bridge that made it */
    uint32_t took_us; /* from the call's arrival at the sender until this answer; 0: not said */
    struct span body;
    /* For the sender's scheduler; these do not cross the link. */
    struct instant deadline; /* 0: none */
    uint64_t route_id;
    bool uncompressed;
};

struct link_error {
    uint16_t code;           /* enum link_error_code of link_session.h */
    struct span text;        /* for people */
    uint64_t retry_after_ns; /* how long a dialer is to wait at least; 0: the sender does not say */
    uint64_t cause;          /* conn_cause_to_wire(); 0: not said */
};

/* So many routes were kept out for one reason. */
struct link_report_rule {
    struct span reason; /* prune_reason_name() */
    struct span rule;   /* the id of the import rule that said so; or empty */
    uint64_t count;
};

struct link_report_route {
    uint64_t route_id;
    uint8_t rule; /* index into the rules */
};

/* What the sender has made of the receiver's announcements, as far as it tells. */
struct link_report {
    uint64_t accepted;
    uint64_t rejected;
    const struct link_report_rule *rules;
    uint32_t rule_count;
    const struct link_report_route *routes;
    uint32_t route_count;
};

enum link_segment_kind {
    LINK_SEGMENT_PLAIN = 0,
    LINK_SEGMENT_BLOCK_PART, /* of a compressed block that continues */
    LINK_SEGMENT_BLOCK_END,
    LINK_SEGMENT_ABORT, /* the rest of the message will not come */
};

#define LINK_SEGMENT_HEAD_SIZE (LINK_FRAME_HEADER_SIZE + 20u)

/* The next piece of a message: a whole frame for which link_frame_is_divisible(). */
struct link_segment {
    uint64_t call_id;
    uint32_t message_size; /* uncompressed, with the frame header */
    uint8_t lane;
    enum link_frame_type message_type;
    enum link_segment_kind kind;
    uint32_t timeout_ms; /* of a CALL: what remained when this segment left */
    struct span data;    /* empty only in LINK_SEGMENT_ABORT */
};

#define LINK_MARK_SIZE (LINK_FRAME_HEADER_SIZE + 34u)
/* Sums and differences of such clocks fit in int64_t. */
#define LINK_CLOCK_MAX (UINT64_C(1) << 60)

/* An acknowledgement with a timestamp. The receiver echoes it at once, which measures the path. */
struct link_mark {
    uint64_t received;  /* as in ACK, but may be 0 */
    uint64_t clock_ns;  /* since the sender began the session */
    uint64_t echoed_ns; /* in an echo: clock_ns of the MARK that it answers */
    uint32_t in_flight; /* unacknowledged bytes of the sender; an echo repeats the value */
    uint32_t flight_us; /* the time over which they were sent; likewise */
    uint8_t features;   /* the current LINK_FEATURE_ bits of the sender */
    bool is_echo;
    bool calls_done; /* the sender has received DRAIN, and has sent its last call */
};

/* An import rule's consent to old publications. */
struct link_consent {
    struct span pattern;
    uint64_t age_max_ns;
    uint64_t interval_ns; /* between two old publications; not 0 */
};

/* An entry of link_interest.receivers or .rerouted is a u64 id and this state as u8. */
enum link_receiver_state {
    LINK_RECEIVER_STANDBY = 0,
    LINK_RECEIVER_TAKES,
    LINK_RECEIVER_UNREACHED,
    LINK_RECEIVER_JOINS, /* it has just begun to take this way */
};

#define LINK_RECEIVER_SIZE ((size_t)9)
#define LINK_RECEIVERS_MAX 32u

/* Which publications the sender wants. It replaces the last one of the session. */
struct link_interest {
    uint64_t
        term; /* differs each time that the sender begins to carry over this link; 0: it does not */
    bool exports;  /* the sender has export rules for topics, and has joined its cluster */
    bool imports;  /* the sender has import rules for topics */
    bool degraded; /* a sibling of the sender reaches more of its cluster */
    bool
        export_fails; /* the sender loses publications for the receiver, or has none that it wants */
    bool knows_subscribers; /* `patterns` are those of the sender's cluster, also without a term */
    bool passes_on;         /* the sender's federation exports topics in transit */
    struct text_list patterns;           /* as in subscriptions, in the names that cross the link */
    const struct link_consent *consents; /* within the same limits as `patterns` */
    uint32_t consent_count;
    struct span
        filter; /* of the kept publications within `patterns`, only those that pass it are wanted; empty: all */
    bool takes_filter; /* the sender's backlogs follow a filter */
    struct span
        receivers; /* of a hub: the federations that want the partner's own publications through it */
    struct span
        rerouted; /* of an origin: those of the hub's receivers that take them by another way */
};

/* In link_position.stream: every older publication of the source was sent before this one. */
#define LINK_ALL_STREAMS UINT64_C(0)

/* A place in the publications of one server or node. Only exporters interpret it, and each of them can find it in its own log. */
struct link_position {
    uint64_t source; /* a hash of the server's id; never 0 */
    uint64_t stream; /* a hash of the export rule's id, or LINK_ALL_STREAMS */
    uint64_t digest; /* of the publication */
    uint64_t stamp;  /* its arrival, in ns by the wall clock of the exporter that sent it */
};

/* The id of a stream with `keep` is even, and no position for LINK_ALL_STREAMS covers it. Other ids are odd. */
static inline bool
link_position_is_kept(const struct link_position *position)
{
    return position->stream != LINK_ALL_STREAMS && (position->stream & 1) == 0;
}

/* A carrier feeds at most this many publications of such streams beyond the CHECKPOINT that it has sent. */
#define LINK_KEPT_UNCONFIRMED_MAX 256u

static inline bool
link_position_sorts_before(const struct link_position *a, const struct link_position *b)
{
    return a->source != b->source ? a->source < b->source : a->stream < b->stream;
}

enum link_term_state {
    LINK_TERM_OPEN = 0, /* the carrier may have fed more than the positions say */
    LINK_TERM_CLOSED,   /* it has fed nothing beyond them */
};

/* How far the importing cluster has taken one partner's publications. Of two, the higher epoch, term and revision is newer. */
struct link_checkpoint {
    bool is_of_exports;  /* the sender's federation exports them; else it imports them */
    struct span origins; /* which it takes over this partner, as in link_way.h */
    uint64_t epoch;      /* from 1 to LINK_EPOCH_MAX; grows with each term */
    uint64_t term;       /* as in the carrier's INTEREST */
    uint64_t revision;   /* grows within a term */
    enum link_term_state state;
    /* The last *break*: a term that could not continue at a closed checkpoint. */
    uint64_t break_term;
    uint64_t unclosed_term; /* the one before it; 0: none was known */
    uint32_t break_age_ms;
    const struct link_position *positions; /* sorted by link_position_sorts_before() */
    uint32_t position_count;
};

/* The identity that the origin's bridge gives a publication. No hub changes it. */
struct link_birth {
    uint64_t key;   /* a hash of its source and its topic there; 0: unknown */
    uint64_t stamp; /* 0: that of the frame's position, since the sender is that bridge */
};

struct link_publish {
    uint64_t term;     /* of the INTEREST that asked for it; 0 in a reply */
    uint64_t token;    /* the receiver may send replies with this token; 0: it may not */
    uint64_t answers;  /* the token of the request; 0: this is not a reply */
    struct span topic; /* empty in a reply */
    struct span message_id;
    struct span publisher;
    struct wall timestamp;
    struct span headers;           /* JSON object */
    struct span payload;           /* JSON value */
    struct link_position position; /* .source 0: it has none */
    struct text_list
        path; /* federations before the sender's, the origin first; empty: the sender's is the origin */
    struct text_list avoid; /* federations that it must not reach */
    uint8_t
        hops_left; /* links that it may cross, this one included; 0 without a path: the default */
    struct link_birth birth;
    uint64_t age_ms; /* how long it has waited on its way; without birth.stamp, 0 for up to 30 s */
    uint64_t
        passed_over; /* kept publications before it that the sender has let go, since nobody had asked for them */
};

/* A publication that the sender has held on standby, without its content. */
struct link_sample {
    struct span topic;
    struct text_list path; /* as in struct link_publish */
    struct link_birth birth;
};

/* A function or topic of one origin. */
struct link_question {
    bool is_topic;
    struct span origin;
    struct span name; /* on the link. A topic may be a pattern, or empty for any topic */
};

/* The first obstacle on the path to an origin. Of the answers of several bridges, the highest counts. */
enum link_cause {
    LINK_CAUSE_UNKNOWN = 0,
    LINK_CAUSE_DISABLED,    /* the link from `at` to `next` is disabled, drained or blocked */
    LINK_CAUSE_DOWN,        /* that link is down or silent */
    LINK_CAUSE_BEYOND,      /* the path is open up to the hub `at`, and `next` gives no evidence */
    LINK_CAUSE_CLUSTER,     /* no server or node of `at` answers */
    LINK_CAUSE_NO_PROVIDER, /* the cluster of `at` lacks the function */
    LINK_CAUSE_POLICY,      /* the rules of `at` do not pass it */
    LINK_CAUSE_NONE,        /* the whole path is open */
};

struct link_answer {
    enum link_cause cause;
    struct span at;   /* a federation; empty with LINK_CAUSE_UNKNOWN */
    struct span next; /* its partner towards the origin, or empty */
};

/* A question, or its answer. */
struct link_inquiry {
    struct link_question question;
    uint8_t
        hops_left; /* links that the question may cross, this one included; 0: it is an answer */
    struct link_answer answer;
};

/* One decoded frame. Spans borrow from the input, lists from the arena. */
struct link_frame {
    enum link_frame_type type;
    union {
        struct link_hello hello;
        struct link_announce announce;
        struct link_withdraw withdraw;
        struct link_purge purge;
        struct link_end_of_sync end_of_sync;
        uint64_t sequence; /* ACK */
        struct link_call call;
        struct link_reply reply;
        struct link_ping ping;
        struct link_pong pong;
        uint64_t refresh; /* REFRESH: its number */
        uint64_t
            restart_ns; /* DRAIN: the sender expects to be back within this time; 0: it does not */
        struct link_report report;
        struct link_error error;
        struct link_segment segment;
        struct link_mark mark;
        uint64_t cancel; /* the call_id */
        uint64_t recall; /* the call_id */
        struct link_interest interest;
        struct link_publish publish;
        struct link_checkpoint checkpoint;
        struct link_sample sample;
        struct link_inquiry inquiry;
        struct span ways;     /* all that the sender passes on, as in link_way.h */
        struct span services; /* JSON: all records that the sender exports, or changes of them */
    };
};

/*
 * Decode one whole frame, header included. LINK_OK: *frame is filled in. Otherwise it is untouched.
 * Names, ids and the like are checked to be UTF-8 without control characters and within their caps; a
 * call's args and kwargs, a reply's body, a route's spec, a publication and service records are NOT checked here:
 * whoever forwards them into a cluster scans them first.
 */
MUST_CHECK enum link_result link_decode(
    struct span bytes, struct arena *arena, struct link_frame *frame);

/* The same for a message that was joined from segments. */
MUST_CHECK enum link_result link_decode_joined(
    struct span bytes, struct arena *arena, struct link_frame *frame);

/*
 * Whether a link can carry it: LINK_OK, or what link_decode() would say on the far side. Clusters
 * allow texts that links do not (control characters), and one such route would end the session with
 * everything else on it; so ask before announcing. An empty scope is fine and arrives as "zone".
 */
MUST_CHECK enum link_result link_check_advertisement(const struct advertisement *advertisement);

/*
 * Each appends one whole frame. What does not fit in `out`, or is above LINK_FRAME_SIZE_MAX, sets
 * out->overflowed: the frame must not be sent. Values of ours must be within the caps (CHECK).
 */
void link_encode_hello(struct buf *out, const struct link_hello *hello);
/* `digests` gets one a route, unless it is NULL. */
void link_encode_announce(struct buf *out, const struct link_announce *announce, uint64_t *digests);
void link_encode_withdraw(struct buf *out, const struct link_withdraw *withdraw);
void link_encode_purge(struct buf *out, const struct link_purge *purge);
void link_encode_end_of_sync(struct buf *out, const struct link_end_of_sync *end);
void link_encode_ack(struct buf *out, uint64_t sequence);
void link_encode_ping(struct buf *out, const struct link_ping *ping);
void link_encode_pong(struct buf *out, const struct link_pong *pong);
void link_encode_drain(struct buf *out, uint64_t restart_ns);
void link_encode_error(struct buf *out, const struct link_error *error);
void link_encode_refresh(struct buf *out, uint64_t number);
void link_encode_report(struct buf *out, const struct link_report *report);
void link_encode_interest(struct buf *out, const struct link_interest *interest);
void link_encode_checkpoint(struct buf *out, const struct link_checkpoint *checkpoint);
void link_encode_ways(struct buf *out, struct span ways);
void link_encode_sample(struct buf *out, const struct link_sample *sample);
void link_encode_inquiry(struct buf *out, const struct link_inquiry *inquiry);
void link_encode_services(struct buf *out, struct span records);

/* The head only: the frame is head, args, kwargs; and head, body. Their sizes are in the head.
 * A trace context or rule id that the receiver would refuse is left out. */
void link_encode_call_head(struct buf *out, const struct link_call *call);
void link_encode_reply_head(struct buf *out, const struct link_reply *reply);
/* The frame is head, headers, payload. */
void link_encode_publish_head(struct buf *out, const struct link_publish *publish);

void link_encode_segment_head(
    uint8_t head[LINK_SEGMENT_HEAD_SIZE], const struct link_segment *segment);
void link_encode_mark(uint8_t frame[LINK_MARK_SIZE], const struct link_mark *mark);
void link_encode_cancel(struct buf *out, uint64_t call_id);
void link_encode_recall(struct buf *out, uint64_t call_id);

void link_hop_encode(struct buf *out, const struct link_hop *hop);

/* Take the first hop off `hops`. false: there is none, or it cannot be read. */
bool link_hop_next(struct span *hops, struct link_hop *hop);

/* The functions below take a whole frame that was encoded here. */
static inline enum link_frame_type
link_frame_type_of(const uint8_t *frame)
{
    return (enum link_frame_type)frame[sizeof(uint32_t)];
}

/* Write its sequence number, if its type has one. */
void link_frame_set_sequence(uint8_t *frame, uint64_t sequence);

/* Write the remaining time. false: it is neither a CALL nor a segment of one. */
bool link_frame_set_timeout(uint8_t *frame, uint64_t timeout_ns);

/* Cut off the payload of an expired CALL or REPLY; the REPLY becomes an error. Returns the frame's size. */
size_t link_frame_expire(uint8_t *frame);

/* Frames that may be sent in segments. */
static inline bool
link_frame_is_divisible(enum link_frame_type type)
{
    return type == LINK_FRAME_CALL || type == LINK_FRAME_REPLY || type == LINK_FRAME_ANNOUNCE ||
           type == LINK_FRAME_PUBLISH || type == LINK_FRAME_SERVICES;
}

const char *link_frame_type_name(enum link_frame_type type);
const char *link_result_name(enum link_result result);

#endif
