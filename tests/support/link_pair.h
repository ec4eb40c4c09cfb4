/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_pair.h - two link sessions in virtual time, joined by a path with a rate, a delay and an unlimited buffer, as behind a proxy.
 * NEAR calls and FAR answers. Every payload is checked on arrival. Include it once, in the file with main().
 */
#ifndef TESTS_SUPPORT_LINK_PAIR_H
#define TESTS_SUPPORT_LINK_PAIR_H

#include <check.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "bridge/protocol/link_session.h"
#include "host/link/link_zstd.h"
#include "tests/support/link_frames.h"

#define KB             ((size_t)1000)
#define MB             (1000 * KB)
#define PAIR_CALLS_MAX 8192u

enum { NEAR, FAR };

struct pair_frame {
    struct list in_path;
    struct instant due;
    struct conn_id conn;
    size_t size;
    uint8_t bytes[];
};

struct pair_end {
    struct mem mem;
    struct arena arena;
    struct actions actions;
    struct link_session session;
    struct list incoming;
    struct instant busy_until; /* the bottleneck towards the other end */
    uint64_t clock_lead_ns;
    bool tell_drained;
};

struct pair_call {
    size_t args_size;
    size_t result_size;
    uint32_t timeout_ms; /* 0: 30 s */
    bool uncompressed;
    /* What became of it. */
    struct instant sent_at;
    struct instant far_deadline;
    uint64_t took_ns;
    uint32_t runs;
    uint16_t code;
    bool ok;
    bool cancelled;
};

static struct {
    struct pair_end ends[2];
    struct instant now;
    struct instant blocked_until;
    uint64_t rate;        /* bytes a second */
    uint64_t uplink_rate; /* from NEAR; 0: the same */
    uint64_t round_trip_ns;
    struct conn_id conn;
    struct prng prng;
    struct pair_call calls[PAIR_CALLS_MAX];
    uint32_t call_count;
    uint32_t published; /* by NEAR; the number of each is its term */
    uint32_t delivered;
    uint32_t unreadable;
    uint64_t last_delivered;
    uint64_t last_alarm; /* the topic "alarm" has an order of its own */
    uint64_t payload[5 * MB / 8];
} pair;

static inline void
pair_ignore_log(void *host, enum log_level level, const char *name, const struct log_field *fields,
    size_t field_count)
{
    (void)host;
    (void)level;
    (void)name;
    (void)fields;
    (void)field_count;
}

static inline struct link_session *
pair_session(int end)
{
    return &pair.ends[end].session;
}

static inline struct now
pair_now(int end)
{
    return (struct now){ .mono = instant_after(pair.now, pair.ends[end].clock_lead_ns) };
}

static inline struct span
pair_payload(uint64_t call_id, size_t size)
{
    return span_part(span_from(pair.payload, sizeof(pair.payload)), call_id, size);
}

/* Each byte has so many random bits. */
static inline void
pair_fill(unsigned bits)
{
    for (size_t i = 0; i < COUNT_OF(pair.payload); i++) {
        pair.payload[i] = prng_next(&pair.prng) & (UINT64_MAX / 255 * ((1u << bits) - 1));
    }
}

static inline void
pair_perform(int from)
{
    struct pair_end *end = &pair.ends[from];
    CHECK(end->actions.lost == 0);
    for (uint32_t i = 0; i < end->actions.count; i++) {
        const struct action *action = &end->actions.list[i];
        if (action->kind != ACTION_SEND || !conn_equal(action->conn, pair.conn)) {
            continue;
        }
        struct pair_frame *frame = malloc(sizeof(*frame) + action->parts[0].size);
        CHECK(frame != NULL && action->part_count == 1);
        frame->conn = pair.conn;
        frame->size = action->parts[0].size;
        memcpy(frame->bytes, action->parts[0].data, frame->size);
        end->busy_until.ns =
            max_u64(end->busy_until.ns, max_u64(pair.now.ns, pair.blocked_until.ns)) +
            frame->size * SEC_NS /
                (from == NEAR && pair.uplink_rate > 0 ? pair.uplink_rate : pair.rate);
        frame->due = instant_after(end->busy_until, pair.round_trip_ns / 2);
        list_push(&pair.ends[1 - from].incoming, &frame->in_path);
        end->tell_drained |= action->tell_drained;
    }
    arena_reset(&end->arena);
    actions_begin(&end->actions, &end->arena);
}

/* Publications must arrive once, in order and unchanged. */
static inline void
pair_take_publication(const struct link_publish *publish)
{
    if (publish->topic.size == 0) {
        pair.unreadable++;
        return;
    }
    uint64_t *last = span_is(publish->topic, "alarm") ? &pair.last_alarm : &pair.last_delivered;
    CHECK(publish->term > *last);
    CHECK(span_equal(publish->payload, pair_payload(publish->term, publish->payload.size)));
    *last = publish->term;
    pair.delivered++;
}

static inline void
pair_serve(const struct link_call *asked)
{
    struct pair_call *call = &pair.calls[asked->call_id];
    struct now now = pair_now(FAR);
    struct link_reply reply = {
        .call_id = asked->call_id,
        .route_id = asked->route_id,
        .deadline = instant_after(now.mono, asked->timeout_ms * MS_NS),
        .uncompressed = asked->uncompressed,
    };
    call->far_deadline = instant_after(pair.now, asked->timeout_ms * MS_NS);
    if (asked->timeout_ms == 0 || !link_session_admits_reply(pair_session(FAR), asked->route_id,
                                      asked->timeout_ms * MS_NS, now.mono)) {
        reply.status = LINK_REPLY_ERROR;
        reply.code = asked->timeout_ms == 0 ? LINK_CODE_DEADLINE_EXCEEDED : LINK_CODE_OVERLOADED;
    } else {
        CHECK(span_equal(asked->args, pair_payload(asked->call_id, call->args_size)));
        reply.body = pair_payload(asked->call_id, call->result_size);
        call->runs++;
    }
    link_session_send_reply(pair_session(FAR), &reply, now, &pair.ends[FAR].actions);
}

static inline void
pair_step(int end, struct event event)
{
    struct link_delivery delivery;
    const struct link_frame *frame = &delivery.frame;
    event.conn = event.conn.v != 0 ? event.conn : pair.conn;
    link_session_step(pair_session(end), &event, pair_now(end), &pair.ends[end].actions, &delivery);
    if (delivery.kind == LINK_DELIVERS_CALL) {
        pair_serve(&frame->call);
    } else if (delivery.kind == LINK_DELIVERS_BAD_CALL) {
        link_session_send_reply(
            pair_session(end), &frame->reply, pair_now(end), &pair.ends[end].actions);
    } else if (delivery.kind == LINK_DELIVERS_PUBLISH) {
        pair_take_publication(&frame->publish);
    } else if (delivery.kind == LINK_DELIVERS_CANCEL) {
        pair.calls[frame->cancel].cancelled = true;
    } else if (delivery.kind == LINK_DELIVERS_REPLY) {
        struct pair_call *call = &pair.calls[frame->reply.call_id];
        CHECK(call->took_ns == 0);
        call->took_ns = instant_between(call->sent_at, pair.now);
        call->code = frame->reply.code;
        call->ok = call->code == 0;
        CHECK(!call->ok ||
              span_equal(frame->reply.body, pair_payload(frame->reply.call_id, call->result_size)));
    }
    pair_perform(end);
}

/* Give the end its next event if one is due. Returns when to look again. */
static inline struct instant
pair_turn(int at)
{
    struct pair_end *end = &pair.ends[at];
    struct pair_frame *frame = list_empty(&end->incoming)
                                   ? NULL
                                   : CONTAINER_OF(end->incoming.next, struct pair_frame, in_path);
    struct instant tick_at = instant_after(
        pair.now, instant_between(pair_now(at).mono, link_session_deadline(&end->session)));
    if (end->tell_drained) {
        end->tell_drained = false;
        pair_step(at, (struct event){ .kind = EVENT_DRAINED });
    } else if (frame != NULL && instant_reached(frame->due, pair.now)) {
        list_remove(&frame->in_path);
        pair_step(at, (struct event){ .kind = EVENT_MESSAGE,
                          .conn = frame->conn,
                          .bytes = { frame->bytes, frame->size } });
        free(frame);
    } else if (instant_reached(tick_at, pair.now)) {
        pair_step(at, (struct event){ .kind = EVENT_TICK });
    } else {
        return frame == NULL ? tick_at : instant_earlier(tick_at, frame->due);
    }
    return pair.now;
}

static inline void
pair_pass(uint64_t ms)
{
    struct instant until = instant_after(pair.now, ms * MS_NS);
    while (pair.now.ns < until.ns) {
        struct instant next = instant_earlier(pair_turn(NEAR), until);
        pair.now = instant_earlier(pair_turn(FAR), next);
    }
}

/* What is in transit is lost. */
static inline void
pair_cut(void)
{
    for (int i = NEAR; i <= FAR; i++) {
        LIST_EACH (struct pair_frame, frame, &pair.ends[i].incoming, in_path) {
            free(frame);
        }
        list_init(&pair.ends[i].incoming);
        pair.ends[i].busy_until = pair.now;
        pair.ends[i].tell_drained = false;
        pair_step(i, (struct event){ .kind = EVENT_CLOSED });
    }
}

static inline void
pair_connect(void)
{
    pair.conn.v++;
    for (int i = NEAR; i <= FAR; i++) {
        struct span name = pair_session(i)->config.federation;
        pair_step(i, (struct event){ .kind = EVENT_ACCEPTED,
                         .identity = { .federation = name, .bridge = name } });
    }
}

/* Payloads are incompressible until pair_fill() says otherwise. */
static inline void
pair_open(uint64_t round_trip_ms, uint64_t mbit)
{
    static struct log log = { .write = pair_ignore_log };
    memset(&pair, 0, sizeof(pair));
    pair.now.ns = 1000 * SEC_NS;
    pair.round_trip_ns = round_trip_ms * MS_NS;
    pair.rate = mbit * MB / 8;
    pair_fill(8);
    for (int i = NEAR; i <= FAR; i++) {
        struct pair_end *end = &pair.ends[i];
        const struct span names[] = { SPAN("us"), SPAN("eu") };
        const struct link_session_config config = {
            .federation = names[1 - i],
            .own_federation = names[i],
            .own_bridge = names[i],
            .keepalive_ns = 2 * SEC_NS,
            .greeting_timeout_ns = 5 * SEC_NS,
            .retry = { .base_ns = SEC_NS, .cap_ns = 60 * SEC_NS },
            .resume_window_ns = 30 * SEC_NS,
            .compressor = &link_zstd,
        };
        mem_init(&end->mem, 256 * MB);
        arena_init(&end->arena, &end->mem);
        actions_begin(&end->actions, &end->arena);
        list_init(&end->incoming);
        link_session_init(&end->session, &config, &end->mem, &log, &pair.prng);
    }
    pair_connect();
    pair_pass(1000);
}

static inline void
pair_close(void)
{
    pair_cut();
    for (int i = NEAR; i <= FAR; i++) {
        link_session_destroy(pair_session(i));
        arena_destroy(&pair.ends[i].arena);
        ck_assert_uint_eq(pair.ends[i].mem.used, 0);
    }
}

static inline struct pair_call *
pair_call(struct pair_call wanted)
{
    CHECK(pair.call_count < PAIR_CALLS_MAX);
    struct link_session *session = pair_session(NEAR);
    struct now now = pair_now(NEAR);
    const struct link_call out = {
        .call_id = pair.call_count,
        .route_id = 1 + (wanted.result_size > 0),
        .timeout_ms = wanted.timeout_ms > 0 ? wanted.timeout_ms : 30000,
        .path = { .items = &session->config.own_federation, .count = 1 },
        .args = pair_payload(pair.call_count, wanted.args_size),
        .uncompressed = wanted.uncompressed,
    };
    struct pair_call *call = &pair.calls[pair.call_count++];
    *call = wanted;
    call->sent_at = pair.now;
    if (link_session_has_room(session, out.args.size) &&
        link_session_admits_call(
            session, out.args.size, instant_after(now.mono, out.timeout_ms * MS_NS), now.mono)) {
        link_session_send_call(session, &out, now, &pair.ends[NEAR].actions);
    } else {
        call->code = LINK_CODE_OVERLOADED;
    }
    pair_perform(NEAR);
    return call;
}

#define CALL(...) pair_call((struct pair_call){ __VA_ARGS__ })

static inline bool
pair_cancel(const struct pair_call *call)
{
    bool unsent = link_session_cancel(pair_session(NEAR), (uint64_t)(call - pair.calls),
        pair_now(NEAR), &pair.ends[NEAR].actions);
    pair_perform(NEAR);
    return unsent;
}

#endif
