/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_send.c - the control frames of a session. They do not wait in its queue. */
#include "base/check.h"
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_session_parts.h"
#include "core/conn_cause_wire.h"

/* The frame in scratch. It is copied: one step may send several, and scratch moves as it grows. */
static void
send_scratch(struct link_session *session, struct conn_id conn, struct actions *actions)
{
    struct span copy = SPAN_NONE;
    if (!session->scratch.overflowed) {
        copy = arena_copy(actions->arena, buf_span(&session->scratch));
    }
    if (copy.data == NULL) {
        actions->lost++;
        return;
    }
    actions_send(actions, conn, copy);
    session->stats.traffic.bytes_sent += copy.size;
}

void
link_session_send_error(struct link_session *session, struct conn_id conn,
    enum link_error_code code, enum conn_cause cause, const char *text, struct actions *actions)
{
    const struct link_error error = {
        .code = (uint16_t)code,
        .text = span_from_text(text),
        .retry_after_ns = code == LINK_ERROR_DISABLED ? LINK_DISABLED_PAUSE_NS : 0,
        .cause = conn_cause_to_wire(cause),
    };
    buf_reset(&session->scratch);
    link_encode_error(&session->scratch, &error);
    send_scratch(session, conn, actions);
    actions_close(actions, conn, 0, error.text);
}

void
link_session_send_hello(struct link_session *session, const struct link_turn *turn)
{
    const struct link_session_config *config = &session->config;
    session->config.keepalive_ns = session->keepalive_next_ns;
    session->told_frame_size_max = config->frame_size_max;
    const struct link_hello hello = {
        .version_min = LINK_VERSION,
        .version_max = LINK_VERSION,
        .features = link_flow_offer_features(session),
        .federation = config->own_federation,
        .bridge = config->own_bridge,
        .session = session->number,
        .boot = config->boot,
        .clock = turn->now.wall,
        .keepalive_ns = config->keepalive_ns,
        .frame_size_max = config->frame_size_max,
        .resume = session->offers ? session->suspension.far_number : 0,
        .received = session->offers ? session->stats.sequence_received : 0,
        .stale = session->stale_routes,
        .cluster = config->own_cluster,
        .cannot_resume = config->resume_window_ns == 0,
    };
    buf_reset(&session->scratch);
    link_encode_hello(&session->scratch, &hello);
    send_scratch(session, session->conn, turn->actions);
}

void
link_session_send_ack(struct link_session *session, struct actions *actions)
{
    if (session->unacked == 0) {
        return;
    }
    session->unacked = 0;
    session->unacked_size = 0;
    buf_reset(&session->scratch);
    link_encode_ack(&session->scratch, session->stats.sequence_received);
    send_scratch(session, session->conn, actions);
}

void
link_session_send_drain(struct link_session *session, struct actions *actions)
{
    buf_reset(&session->scratch);
    link_encode_drain(&session->scratch, session->restart_ns);
    send_scratch(session, session->conn, actions);
}

/* A ping that is not answered yet is repeated under its number, so that the pong measures the first. */
void
link_session_send_ping(struct link_session *session, const struct link_turn *turn)
{
    if (session->ping_sent_at.ns == INSTANT_NEVER.ns) {
        session->ping_number++;
        session->ping_sent_at = turn->now.mono;
    }
    struct link_sender *sender = &session->sender;
    sender->flow.asked_at = instant_earlier(sender->flow.asked_at, turn->now.mono);
    /* The digest would overtake the updates that it counts. */
    bool table_is_sent =
        sender->queue.lanes[LINK_LANE_TABLE].backlog == 0 && sender->outbox.unsent == NULL;
    const struct link_ping ping = {
        .number = session->ping_number,
        .has_table = session->has_table && table_is_sent,
        .table = session->table,
        .move = session->moves_asked > 0,
        .cannot_resume = session->config.resume_window_ns == 0,
        .site = session->site,
    };
    buf_reset(&session->scratch);
    link_encode_ping(&session->scratch, &ping);
    send_scratch(session, session->conn, turn->actions);
}

void
link_session_send_pong(struct link_session *session, const struct link_turn *turn, uint64_t number)
{
    const struct link_pong pong = { .number = number, .clock = turn->now.wall };
    buf_reset(&session->scratch);
    link_encode_pong(&session->scratch, &pong);
    send_scratch(session, session->conn, turn->actions);
}

void
link_session_send_refresh(struct link_session *session, uint64_t number, struct actions *actions)
{
    CHECK(link_session_is_greeted(session));
    buf_reset(&session->scratch);
    link_encode_refresh(&session->scratch, number);
    send_scratch(session, session->conn, actions);
}
