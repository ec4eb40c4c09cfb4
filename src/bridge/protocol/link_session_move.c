/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_move.c - a session goes over to a new connection while the old one still carries it.
 *
 * An end that has new certificates wants a connection that was made with them. If it has dialed, it dials again: both ends
 * take the newcomer in the place of the older connection (link_session_newcomer.c), and the session resumes there. If it
 * was dialed, it asks for that with its PINGs. A far side of an earlier version skips the request; its connection is cut
 * off after a while, so that it dials and resumes.
 *
 * An end that has dialed also dials again when its connection falls silent: the address may lead to another host by now,
 * or the path may need smaller segments (link_session_mtu.c). Either end moves when TCP goes by an outdated round trip.
 */
#include "base/minmax.h"
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_session_parts.h"

/* Silence after a MARK that is more than a few retransmissions; also the pause between two such dials. */
#define REDIAL_MIN_NS         SEC_NS
#define REDIAL_ROUND_TRIPS    4u
#define STALLS_BEFORE_BACKOFF 2u
#define REDIAL_DOUBLINGS_MAX  3u

/* The far side keeps the old connection for a minute after a refused dial, so the next one must come sooner. */
#define MOVE_RETRY_MAX_NS (30 * SEC_NS)

/* A move repeats what is in flight, so a round trip that keeps changing must not cause many. */
#define RENEW_SOCKET_PAUSE_NS (60 * SEC_NS)

static bool
can_replace_connection(const struct link_session *session)
{
    return link_session_is_greeted(session) && session->config.resume_window_ns > 0 &&
           !session->drains && !session->far_drains;
}

/* A working connection stays if the far side cannot resume, since its replacement would fail the open calls. */
static bool
can_move(const struct link_session *session)
{
    return can_replace_connection(session) && !session->stats.far_cannot_resume;
}

void
link_session_move(struct link_session *session)
{
    session->dial_is_outdated = session->dial_ticket != 0;
    session->stats.dial_refusal[0] = '\0';
    session->stats.dial_refusal_cause = CONN_CAUSE_NONE;
    session->is_trial = false;
    if (session->state == LINK_GREETING || can_move(session)) {
        session->move_at = (struct instant){ .ns = 0 };
        session->moves_asked = 0;
    }
}

void
link_session_try_settings(struct link_session *session)
{
    bool is_trial = session->is_trial || session->move_at.ns == INSTANT_NEVER.ns;
    link_session_move(session);
    session->is_trial = is_trial;
}

void
link_session_postpone_move(struct link_session *session, struct instant until)
{
    session->keep_until = until;
}

/* A reload may have removed the addresses of a connection that we dialed. */
static bool
can_dial_again(const struct link_session *session)
{
    return session->dialed && session->config.address_count > 0;
}

static void
dial_again(struct link_session *session, const struct link_turn *turn)
{
    if (session->dial_ticket == 0) {
        bool tries_next = session->found_no_bridge && session->move_at.ns != INSTANT_NEVER.ns &&
                          link_session_dials_front_end(session);
        session->address_next = tries_next ? session->address_next : session->address_held;
        link_session_dial(session, turn->now.mono, turn->actions);
    }
}

void
link_session_make_move(struct link_session *session, const struct link_turn *turn)
{
    if (!can_move(session)) {
        session->move_at = INSTANT_NEVER;
    } else if (can_dial_again(session)) {
        /* The first dial of a move begins a search for the bridge, as a cut does. */
        if (session->move_at.ns == 0) {
            session->suspension.balanced_dials_left = link_session_count_balanced_dials(session);
            session->found_no_bridge = false;
        }
        session->move_at =
            instant_after(turn->now.mono, min_u64(session->config.retry.cap_ns, MOVE_RETRY_MAX_NS));
        dial_again(session, turn);
    } else if (session->moves_asked < LINK_MOVE_REQUESTS ||
               link_session_is_silent(session, turn->now.mono)) {
        session->moves_asked++;
        session->move_at = instant_after(turn->now.mono, session->config.keepalive_ns);
        link_session_send_ping(session, turn);
    } else if (!session->must_move && !instant_reached(session->keep_until, turn->now.mono)) {
        session->move_at = session->keep_until;
    } else {
        link_session_break_off(session, turn, LINK_ERROR_REPLACED,
            SPAN("certificates or settings have changed or expired; dial again"), SPAN_NONE);
    }
}

void
link_session_retry_move(struct link_session *session, struct instant now)
{
    bool has_begun = session->move_at.ns != 0 && session->move_at.ns != INSTANT_NEVER.ns;
    if (!has_begun || !can_move(session) || !can_dial_again(session)) {
        return;
    }
    uint32_t *left = &session->suspension.balanced_dials_left;
    *left -= *left > 0;
    bool may_be_balanced =
        session->config.address_count == 1
            ? link_session_may_be_balanced(session)
            : span_starts_with(session->config.addresses[session->address_dialed], SPAN("wss://"));
    if (may_be_balanced && *left > 0) {
        uint64_t pause_ns = prng_below(&session->jitter, LINK_UPGRADE_PAUSE_NS);
        session->move_at = instant_earlier(session->move_at, instant_after(now, pause_ns));
    } else if (session->is_trial) {
        session->is_trial = false;
        session->move_at = INSTANT_NEVER;
    } else if (may_be_balanced) {
        session->stats.dial_refusal_cause = CONN_CAUSE_FRONT_NO_BRIDGE;
        link_session_compose(
            session->stats.dial_refusal, SPAN("the address leads to another bridge"), SPAN_NONE);
    }
}

/*
 * The kernel keeps a connection's shortest round trip for five minutes, and BBR starts from it. So when the wait that starves BBR has
 * become the path's base delay, as after a change of route, only a new connection can use BBR again.
 */
void
link_session_check_socket(struct link_session *session, struct instant now)
{
    const struct link_progress *socket = &session->stats.socket;
    uint64_t base_us = session->sender.path.round_trip_ns / US_NS;
    bool is_outdated = socket->replaces_bbr && socket->queue_us > socket->round_trip_us &&
                       base_us > (socket->round_trip_us + socket->queue_us) * 2 / 3;
    if (is_outdated && can_move(session) && session->move_at.ns == INSTANT_NEVER.ns &&
        instant_reached(session->renew_socket_at, now)) {
        session->renew_socket_at = instant_after(now, RENEW_SOCKET_PAUSE_NS);
        link_session_move(session);
    }
}

void
link_session_hear_move(struct link_session *session, struct instant now)
{
    bool rested = instant_between(session->stats.up_since, now) >= LINK_MOVE_PAUSE_NS;
    if (can_dial_again(session) && rested && session->move_at.ns == INSTANT_NEVER.ns) {
        link_session_move(session);
    }
}

/*
 * If smaller segments have not ended the stalls, the path may have become so slow that one frame takes longer than the wait.
 * Each new connection begins that frame again, so the wait must grow.
 */
static uint64_t
redial_doublings(const struct link_session *session)
{
    uint64_t stalls = session->stats.stalls;
    return min_u64(stalls - min_u64(stalls, STALLS_BEFORE_BACKOFF), REDIAL_DOUBLINGS_MAX);
}

void
link_session_redial_if_silent(struct link_session *session, const struct link_turn *turn)
{
    const struct link_path *path = &session->sender.path;
    uint64_t round_trip_ns =
        max_u64(max_u64(path->round_trip_ns, session->stats.rtt_ns), path->slow_echo_ns);
    const struct link_flow *flow = &session->sender.flow;
    /* The far side is still heard when only our large packets vanish. */
    bool unheard = flow->one_way && session->sender.outbox.in_flight > LINK_MSS_LEAST &&
                   !link_session_far_may_pause(session);
    const struct instant since = {
        .ns = max_u64(unheard ? flow->unechoed_at.ns : flow->asked_at.ns, session->redialed_at.ns),
    };
    bool silent = instant_between(since, turn->now.mono) >=
                  max_u64(REDIAL_MIN_NS, REDIAL_ROUND_TRIPS * round_trip_ns)
                      << redial_doublings(session);
    if (can_dial_again(session) && (silent ? can_replace_connection(session)
                                           : session->mtu.needs_check && can_move(session))) {
        session->mtu.needs_check = false;
        session->redialed_at = turn->now.mono;
        dial_again(session, turn);
    }
}
