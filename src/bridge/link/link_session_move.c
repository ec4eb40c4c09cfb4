/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_move.c - a session goes over to a new connection while the old one still carries it.
 *
 * An end that has new certificates wants a connection that was made with them. If it has dialed, it dials again: both ends
 * take the newcomer in the place of the older connection (link_session_newcomer.c), and the session resumes there. If it
 * was dialed, it asks for that with its PINGs. A far side of an earlier version skips the request; its connection is cut
 * off after a while, so that it dials and resumes.
 */
#include "base/check.h"
#include "bridge/link/link_session_parts.h"

static bool
can_move(const struct link_session *session)
{
    return link_session_is_greeted(session) && session->config.resume_window_ns > 0 &&
           !session->drains && !session->far_drains;
}

void
link_session_move(struct link_session *session)
{
    session->dial_is_outdated = session->dial_ticket != 0;
    if (session->state == LINK_GREETING || can_move(session)) {
        session->move_at = (struct instant){ .ns = 0 };
        session->moves_asked = 0;
    }
}

/* The address that leads to the bridge that we hold is the one that was dialed last. */
static void
dial_again(struct link_session *session, const struct link_turn *turn)
{
    uint32_t count = session->config.address_count;
    session->move_at = instant_after(turn->now.mono, session->config.retry.cap_ns);
    if (session->dial_ticket == 0) {
        session->address_next = (session->address_next + count - 1) % count;
        link_session_dial(session, turn->now.mono, turn->actions);
    }
}

void
link_session_make_move(struct link_session *session, const struct link_turn *turn)
{
    if (!can_move(session)) {
        session->move_at = INSTANT_NEVER;
    } else if (session->dialed) {
        dial_again(session, turn);
    } else if (session->moves_asked < LINK_MOVE_REQUESTS) {
        session->moves_asked++;
        session->move_at = instant_after(turn->now.mono, session->config.keepalive_ns);
        link_session_send_ping(session, turn);
    } else {
        link_session_break_off(session, turn, LINK_ERROR_REPLACED,
            SPAN("the certificates have changed; dial again"), SPAN_NONE);
    }
}

void
link_session_hear_move(struct link_session *session, struct instant now)
{
    bool rested = instant_between(session->stats.up_since, now) >= LINK_MOVE_PAUSE_NS;
    if (session->dialed && rested && session->move_at.ns == INSTANT_NEVER.ns) {
        link_session_move(session);
    }
}
