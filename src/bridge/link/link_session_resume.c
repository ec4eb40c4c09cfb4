/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_resume.c - a session that outlives its connection.
 *
 * Both ends remember the two numbers of the session. Each HELLO that offers to go on names the session by the
 * sender's own number, the receiver's, and how much of the receiver's sequence came; both decide alike, each by
 * the two HELLOs alone, and without asking: the session goes on if both name the same two numbers, otherwise a new
 * one begins on both sides.
 */
#include "base/check.h"
#include "bridge/link/link_session_parts.h"

/* The session cannot go on, although both ends meant it to. */
static void
give_up(struct link_session *session, const struct link_turn *turn, enum link_error_code error,
    struct span what)
{
    link_session_refuse_frame(session, turn, error, what, SPAN_NONE);
    link_session_end_suspended(session, turn);
}

bool
link_session_resume(
    struct link_session *session, const struct link_turn *turn, const struct link_hello *hello)
{
    struct link_outbox *outbox = &session->sender.outbox;
    if (hello->received > outbox->acked && link_session_far_may_pause(session)) {
        link_session_clear_stalls(session); /* the far side was reading, only slowly */
    }
    if (hello->received < outbox->acked || hello->received > outbox->added) {
        give_up(session, turn, LINK_ERROR_SEQUENCE,
            SPAN("HELLO has received a number that was not sent, or less than an earlier ACK"));
        return false;
    }
    link_outbox_acknowledge(outbox, hello->received);
    session->stats.sequence_acked = hello->received;
    if (session->sender.overflowed) {
        give_up(session, turn, LINK_ERROR_OVERLOADED,
            SPAN("no room to keep what the partner has not received"));
        return false;
    }
    session->stats.traffic.frames_resent += outbox->added - outbox->acked;
    return true;
}

void
link_session_end_suspended(struct link_session *session, const struct link_turn *turn)
{
    CHECK(session->state == LINK_DOWN);
    LOG_WARN(session->log, "link.session_over", LOG_SPAN("link", session->config.name),
        LOG_TEXT("reason", session->stats.last_reason));
    session->stats.flaps += link_session_is_moving(session);
    link_session_clear_stalls(session);
    link_session_forget_suspended(session, turn->actions->arena);
    *turn->delivery = (struct link_delivery){
        .kind = LINK_DELIVERS_DOWN,
        .error = session->stats.last_error,
        .reason = span_from_text(session->stats.last_reason),
    };
}
