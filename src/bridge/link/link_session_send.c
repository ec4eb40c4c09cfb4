/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_send.c - the frames that a session sends by itself, and the numbered ones that others give it. */
#include "base/check.h"
#include "bridge/link/link_session_parts.h"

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
}

void
link_session_send_error(struct link_session *session, struct conn_id conn,
    enum link_error_code code, const char *text, struct actions *actions)
{
    const struct link_error error = {
        .code = (uint16_t)code,
        .text = span_from_text(text),
        .retry_after_ns = code == LINK_ERROR_DISABLED ? LINK_DISABLED_PAUSE_NS : 0,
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
        .features = config->fragment_size > 0 ? LINK_FEATURE_FRAGMENTS : 0,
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
    link_encode_drain(&session->scratch);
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
    const struct link_ping ping = {
        .number = session->ping_number,
        .has_table = session->has_table,
        .table = session->table,
        .move = session->moves_asked > 0,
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

uint64_t
link_session_next_sequence(const struct link_session *session)
{
    return session->outbox.sent + 1;
}

void
link_session_send_numbered(struct link_session *session, const struct span *parts,
    uint32_t part_count, struct now now, struct actions *actions)
{
    bool greeted = link_session_is_greeted(session);
    CHECK(greeted || link_session_is_suspended(session));
    link_outbox_add(&session->outbox, parts, part_count, now.mono);
    session->stats.sequence_sent = session->outbox.sent;
    if (greeted) {
        actions_send_parts(actions, session->conn, parts, part_count);
    }
}

void
link_session_send_fragment(struct link_session *session, struct now now, struct actions *actions)
{
    struct span frame = link_fragments_next(&session->fragments, actions->arena);
    uint32_t count = actions->count;
    if (frame.size > 0) {
        link_session_send_numbered(session, &frame, 1, now, actions);
    }
    if (actions->count > count) {
        actions->list[count].tell_drained = session->fragments.waiting_size > 0;
    }
}

void
link_session_send_last_fragments(struct link_session *session, struct actions *actions)
{
    struct span frame;
    while ((frame = link_fragments_next(&session->fragments, actions->arena)).size > 0) {
        actions_send(actions, session->conn, frame);
    }
}

void
link_session_send_reply(struct link_session *session, struct span head, struct span body,
    struct now now, struct actions *actions)
{
    size_t size = session->config.fragment_size;
    bool was_idle = session->fragments.waiting_size == 0;
    bool is_split = body.size > 2 * size && size > 0 && link_session_is_greeted(session) &&
                    (session->far.features & LINK_FEATURE_FRAGMENTS) != 0 &&
                    link_fragments_split(&session->fragments, head, body, size);
    if (!is_split) {
        const struct span parts[] = { head, body };
        link_session_send_numbered(session, parts, COUNT_OF(parts), now, actions);
    } else if (was_idle) {
        link_session_send_fragment(session, now, actions);
    }
}
