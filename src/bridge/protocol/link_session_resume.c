/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_resume.c - what is kept of a session whose connection broke, and whether another connection may take it up.
 *
 * Both ends remember the two numbers of the session. Each HELLO that offers to go on names the session by the
 * sender's own number, the receiver's, and how much of the receiver's sequence came; both decide alike, each by
 * the two HELLOs alone, and without asking: the session goes on if both name the same two numbers, otherwise a new
 * one begins on both sides.
 */
#include "base/check.h"
#include "base/minmax.h"
#include "bridge/protocol/link_scheduler.h"
#include "bridge/protocol/link_session_parts.h"
#include "core/session_id.h"

/* With so many dials for each bridge, a random balancer misses one of them once in 3,000 cuts. */
#define DIALS_PER_BALANCED_BRIDGE 8u

bool
link_session_is_suspended_with(const struct link_session *session, struct span bridge)
{
    return link_session_is_suspended(session) &&
           span_equal(
               bridge, span_from(session->suspension.bridge, session->suspension.bridge_size));
}

enum link_state
link_session_shown_state(const struct link_session *session)
{
    return !link_session_is_reconnecting(session) ? session->state
           : session->suspension.far_synced       ? LINK_UP
                                                  : LINK_SYNCING;
}

void
link_session_forget_suspended(struct link_session *session, struct arena *step)
{
    session->suspension = (struct link_suspension){ .until = INSTANT_NEVER };
    link_scheduler_reset(session, step);
    link_assembly_clear(&session->assembly);
}

/* An end for these reasons says nothing against the session itself. */
static bool
is_cut(enum link_error_code error)
{
    return error == LINK_ERROR_NONE || error == LINK_ERROR_SILENT || error == LINK_ERROR_REPLACED;
}

/*
 * When the loss of the connection counts as a flap. Proxies and load balancers close working connections as a matter of routine,
 * so the session has time for a few dials: a balancer may lead the first ones to another bridge.
 */
static struct instant
reconnect_by(const struct link_session *session, struct instant now)
{
    const struct link_session_stats *stats = &session->stats;
    bool has_worked = stats->last_error == LINK_ERROR_NONE &&
                      instant_between(stats->up_since, now) >= LINK_RECONNECT_NS &&
                      !link_session_is_silent(session, now) &&
                      !instant_reached(session->silent_at, now);
    uint64_t within_ns =
        LINK_RECONNECT_NS + LINK_RECONNECT_ROUND_TRIPS * session->sender.path.round_trip_ns;
    return has_worked ? instant_after(now, min_u64(within_ns, LINK_MOVE_WITHIN_NS)) : INSTANT_NEVER;
}

/* A partner that reports no sibling may still have one. */
uint32_t
link_session_count_balanced_dials(const struct link_session *session)
{
    uint64_t bridges = max_u64(session->stats.far_site.bridge_count, 2);
    return DIALS_PER_BALANCED_BRIDGE * (uint32_t)min_u64(bridges, LINK_SESSIONS_MAX);
}

bool
link_session_suspend(struct link_session *session, const struct link_turn *turn)
{
    struct instant now = turn->now.mono;
    CHECK(link_session_is_greeted(session));
    bool moving = session->stats.last_error == LINK_ERROR_REPLACED;
    bool can = session->config.resume_window_ns > 0 && is_cut(session->stats.last_error) &&
               (moving || session->state != LINK_DRAINING) && !session->stopping &&
               !session->sender.overflowed;
    if (!can) {
        link_session_forget_suspended(session, turn->actions->arena);
        return false;
    }
    struct link_suspension *suspension = &session->suspension;
    *suspension = (struct link_suspension){
        .until = instant_after(now, session->config.resume_window_ns),
        .cut_at = moving ? instant_after(now, LINK_MOVE_WITHIN_NS) : reconnect_by(session, now),
        .is_move = moving,
        .number = session->number,
        .far_number = session->far.session,
        .far_boot = session->far.boot,
        .far_synced = session->far_synced,
        .dials_left = session->config.address_count - (session->config.address_count > 0),
        .balanced_dials_left = link_session_count_balanced_dials(session),
        .bridge_size = session->far.bridge.size,
    };
    /* A dial that is under way beside a silent connection has that address already. */
    if (session->dial_ticket == 0) {
        session->address_next = session->address_held;
    }
    memcpy(suspension->bridge, session->far.bridge.data, suspension->bridge_size);
    return true;
}

void
link_session_choose_number(struct link_session *session, struct span bridge)
{
    const struct link_suspension *suspension = &session->suspension;
    session->offers =
        link_session_is_suspended_with(session, bridge) && !session->sender.overflowed;
    session->number = session->offers ? suspension->number : prng_next(&session->ids);
    while (session->number == 0) {
        session->number = prng_next(&session->ids); /* 0 says that there is none */
    }
}

bool
link_session_both_resume(const struct link_session *session, const struct link_hello *hello)
{
    return session->offers && hello->session == session->suspension.far_number &&
           hello->resume == session->number && hello->boot == session->suspension.far_boot;
}
