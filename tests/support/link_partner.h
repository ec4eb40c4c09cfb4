/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_partner.h - a scripted partner of bridge 0 of a rig. It keeps a session as the link protocol requires: it numbers and
 * acknowledges frames, answers PING and MARK, joins segments, and resumes. Its owner decides what else it sends.
 */
#ifndef TESTS_SUPPORT_LINK_PARTNER_H
#define TESTS_SUPPORT_LINK_PARTNER_H

#include "tests/support/bridge_topics.h"
#include "tests/support/link_numbered.h"

#define PARTNER_ROUTES_MAX 16u

struct partner_route {
    uint64_t route_id;
    struct span name;
};

struct partner {
    struct rig *rig;
    const char *federation;
    /* Gets each message of the bridge, after segments were joined. Its texts live as long as the rig. */
    void (*receive)(struct partner *partner, const struct link_frame *frame);
    bool stops_acknowledging; /* it sends no ACK, PONG or echo */
    bool stops_reading;       /* the bridge's socket does not drain */
    bool has_connected;
    uint32_t conn;
    struct link_hello own_hello;
    struct link_hello bridge_hello; /* on the current connection; .session is 0 until it arrives */
    uint64_t bridge_session;        /* the bridge's number of the last session */
    uint32_t sessions;
    struct instant began_at;
    uint64_t sent; /* numbered frames of this session */
    uint64_t received;
    uint64_t acknowledged;
    struct link_assembly assembly;
    struct partner_route routes[PARTNER_ROUTES_MAX]; /* announced to it; withdrawn ones stay */
    uint32_t route_count;
    /* The newest values that the bridge has sent. */
    uint64_t term;
    uint64_t token;
    uint64_t ping;
    struct link_mark mark;
};

static inline void
partner_init(struct partner *partner, struct rig *rig, const char *federation,
    void (*receive)(struct partner *, const struct link_frame *))
{
    *partner = (struct partner){ .rig = rig, .federation = federation, .receive = receive };
    link_assembly_init(&partner->assembly, &rig->wire.mem);
}

static inline void
partner_destroy(struct partner *partner)
{
    link_assembly_clear(&partner->assembly);
}

static inline bool
partner_is_connected(const struct partner *partner)
{
    return partner->has_connected && !partner->rig->conns[partner->conn].closing;
}

static inline void
partner_log(const struct partner *partner, const char *event, const struct link_frame *frame)
{
    bool is_error = frame->type == LINK_FRAME_REPLY && frame->reply.status == LINK_REPLY_ERROR;
    LOG_DEBUG(&partner->rig->log, event, LOG_TEXT("partner", partner->federation),
        LOG_TEXT("frame", link_frame_type_name(frame->type)),
        LOG_SPAN("error", is_error ? frame->reply.body : SPAN_NONE));
}

/* Does nothing without a connection. A frame that contains its sequence number needs `sent + 1` there. */
static inline void
partner_send(struct partner *partner, const struct link_frame *frame)
{
    if (partner_is_connected(partner)) {
        partner_log(partner, "partner.sends", frame);
        partner->sent += link_frame_is_numbered(frame->type);
        rig_far_send(partner->rig, partner->conn, frame);
    }
}

/* The route_id under which the bridge has announced this name; 0: it has not. */
static inline uint64_t
partner_find_route(const struct partner *partner, struct span name)
{
    for (uint32_t i = 0; i < partner->route_count; i++) {
        if (span_equal(partner->routes[i].name, name)) {
            return partner->routes[i].route_id;
        }
    }
    return 0;
}

static inline void
partner_note_route(struct partner *partner, const struct link_route *route)
{
    const struct function_identity *identity = &route->advertisement.identity;
    uint32_t at = 0;
    while (at < partner->route_count && !span_equal(partner->routes[at].name, identity->name)) {
        at++;
    }
    CHECK(at < PARTNER_ROUTES_MAX);
    partner->routes[at] = (struct partner_route){ route->route_id, identity->name };
    partner->route_count += at == partner->route_count;
}

/* The correct echo of the bridge's newest MARK. */
static inline struct link_mark
partner_echo(const struct partner *partner)
{
    return (struct link_mark){
        .received = partner->received,
        .clock_ns = instant_between(partner->began_at, partner->rig->now.mono),
        .echoed_ns = partner->mark.clock_ns,
        .in_flight = partner->mark.in_flight,
        .flight_us = partner->mark.flight_us,
        .features = (uint8_t)partner->own_hello.features,
        .is_echo = true,
    };
}

/* Send the MARK that must precede a CALL. */
static inline void
partner_stamp(struct partner *partner)
{
    const struct link_mark mark = {
        .received = partner->acknowledged,
        .clock_ns = instant_between(partner->began_at, partner->rig->now.mono),
        .features = (uint8_t)partner->own_hello.features,
    };
    partner_send(partner, &(struct link_frame){ .type = LINK_FRAME_MARK, .mark = mark });
}

/* Replace a SEGMENT by the message that it completes. false: the message is incomplete. */
static inline bool
partner_join(struct partner *partner, struct link_frame *frame)
{
    const struct link_assembly_limits limits = {
        .payload_max = LINK_FRAME_SIZE_MAX,
        .pool = { .capacity = UINT32_MAX },
    };
    struct arena *arena = &partner->rig->wire.arena;
    struct link_segment segment = frame->segment;
    struct span message;
    enum link_result result =
        link_assembly_add(&partner->assembly, &segment, &limits, arena, &message);
    CHECK(result == LINK_OK);
    result = message.size == 0 ? LINK_OK : link_decode_joined(message, arena, frame);
    CHECK(result == LINK_OK);
    return message.size > 0;
}

static inline void
partner_handle(struct partner *partner, struct link_frame *frame)
{
    bool answers = !partner->stops_acknowledging;
    partner->received += link_frame_is_numbered(frame->type);
    if (frame->type == LINK_FRAME_SEGMENT && !partner_join(partner, frame)) {
        return;
    }
    partner_log(partner, "partner.receives", frame);
    if (frame->type == LINK_FRAME_HELLO) {
        partner->bridge_hello = frame->hello;
    } else if (frame->type == LINK_FRAME_PING) {
        partner->ping = frame->ping.number;
        if (answers) {
            partner_send(partner,
                &(struct link_frame){ .type = LINK_FRAME_PONG, .pong.number = partner->ping });
        }
    } else if (frame->type == LINK_FRAME_MARK && !frame->mark.is_echo) {
        partner->mark = frame->mark;
        if (answers) {
            partner->acknowledged = partner->received;
            partner_send(partner,
                &(struct link_frame){ .type = LINK_FRAME_MARK, .mark = partner_echo(partner) });
        }
    } else if (frame->type == LINK_FRAME_ANNOUNCE) {
        for (uint32_t i = 0; i < frame->announce.route_count; i++) {
            partner_note_route(partner, &frame->announce.routes[i]);
        }
    } else if (frame->type == LINK_FRAME_INTEREST) {
        partner->term = frame->interest.term;
    } else if (frame->type == LINK_FRAME_PUBLISH && frame->publish.token != 0) {
        partner->token = frame->publish.token;
    }
    partner->receive(partner, frame);
}

/* Remove the oldest message from a script's inbox. false: it is empty. */
static inline bool
rig_inbox_pop(struct rig_conn *conn, struct span *message)
{
    if (conn->inbox_count == 0) {
        return false;
    }
    *message = conn->inbox[0];
    memmove(conn->inbox, &conn->inbox[1], --conn->inbox_count * sizeof(conn->inbox[0]));
    return true;
}

/* Handle what the bridge has sent; each frame must be valid. false: there was nothing to do. */
static inline bool
partner_poll(struct partner *partner)
{
    struct rig *rig = partner->rig;
    struct rig_conn *conn = &rig->conns[partner->conn];
    struct span bytes;
    bool was_busy = false;
    while (partner->has_connected && rig_inbox_pop(conn, &bytes)) {
        struct link_frame frame;
        enum link_result result = link_decode(bytes, &rig->wire.arena, &frame);
        CHECK(result == LINK_OK);
        partner_handle(partner, &frame);
        was_busy = true;
    }
    if (!partner_is_connected(partner)) {
        return was_busy;
    }
    if (!partner->stops_acknowledging && partner->acknowledged < partner->received) {
        partner->acknowledged = partner->received;
        partner_send(
            partner, &(struct link_frame){ .type = LINK_FRAME_ACK, .sequence = partner->received });
        was_busy = true;
    }
    if (!partner->stops_reading && conn->tell_drained) {
        conn->tell_drained = false;
        rig_push_event(rig, partner->conn, 0, (struct event){ .kind = EVENT_DRAINED });
        rig_run(rig);
        was_busy = true;
    }
    return was_busy;
}

/* Open another connection, and return the correct HELLO for it. With `resumes` that offers to continue the session. */
static inline struct link_hello
partner_connect(struct partner *partner, bool resumes)
{
    struct rig *rig = partner->rig;
    (void)partner_poll(partner);
    partner->conn = rig_far_connect(rig, 0, partner->federation, "far");
    partner->has_connected = true;
    partner->bridge_hello.session = 0;
    (void)partner_poll(partner);
    resumes = resumes && partner->bridge_session != 0;
    return (struct link_hello){
        .version_min = LINK_VERSION,
        .version_max = LINK_VERSION,
        .features = RIG_FEATURES,
        .federation = span_from_text(partner->federation),
        .bridge = SPAN("far"),
        .session = resumes ? partner->own_hello.session : ++rig->numbers,
        .boot = 1,
        .keepalive_ns = RIG_KEEPALIVE_NS,
        .resume = resumes ? partner->bridge_session : 0,
        .received = resumes ? partner->received : 0,
    };
}

/* Send the HELLO. true: a new session begins, so the owner has to send its table. */
static inline bool
partner_greet(struct partner *partner, const struct link_hello *hello)
{
    const struct link_hello *bridge = &partner->bridge_hello;
    bool resumes = hello->resume != 0 && hello->resume == bridge->session &&
                   hello->session == bridge->resume && hello->boot == partner->own_hello.boot;
    if (bridge->session == 0) {
        return false; /* the bridge has refused the connection */
    }
    if (resumes && hello->received != partner->received) {
        /* The bridge repeats or skips frames, so their segments cannot be joined. Only the bridge's reaction matters. */
        rig_far_send(partner->rig, partner->conn,
            &(struct link_frame){ .type = LINK_FRAME_HELLO, .hello = *hello });
        rig_disconnect(partner->rig, partner->conn, SPAN("reset"));
        rig_run(partner->rig);
        partner->rig->conns[partner->conn].inbox_count = 0;
        return false;
    }
    if (!resumes) {
        link_assembly_clear(&partner->assembly);
        partner->sessions++;
        partner->own_hello = *hello;
        partner->bridge_session = bridge->session;
        partner->began_at = partner->rig->now.mono;
        partner->sent = partner->received = partner->term = 0;
    }
    partner->acknowledged = partner->received;
    partner_send(partner, &(struct link_frame){ .type = LINK_FRAME_HELLO, .hello = *hello });
    return !resumes;
}

#endif
