/* SPDX-License-Identifier: Apache-2.0 */
/* reachability.c - see reachability.h. */
#include "bridge/state/reachability.h"

#include "base/minmax.h"
#include "bridge/state/bridge_state.h"

/* The open calls of a session are reviewed once for all routes that become unreachable within this time. */
#define REVIEW_PAUSE_NS (100 * MS_NS)

/* How often calls that wait at a hub look for another route. */
#define REVIEW_INTERVAL_NS (500 * MS_NS)

void
reachability_init(struct reachability *reachability)
{
    *reachability = (struct reachability){
        .unreachable_at = INSTANT_NEVER, .withdraw_at = INSTANT_NEVER, .review_at = INSTANT_NEVER
    };
}

static enum reachability_state
present_state(const struct bridge *bridge, const struct session *session)
{
    if (!session_carries(session)) {
        return REACHABILITY_CLOSED;
    }
    return link_session_is_silent(&session->protocol, bridge->now.mono) ? REACHABILITY_SILENT
                                                                        : REACHABILITY_WORKING;
}

/* A connection that is closed has worked until now, unless it is closed for its silence. */
static struct instant
last_sign_of_life(const struct bridge *bridge, const struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    bool was_silent =
        session->reachability.state == REACHABILITY_SILENT ||
        (protocol->state == LINK_DOWN && protocol->stats.last_error == LINK_ERROR_SILENT);
    return was_silent ? protocol->stats.heard_at : bridge->now.mono;
}

struct reachability_changes
reachability_poll(struct bridge *bridge, struct session *session)
{
    struct reachability *own = &session->reachability;
    struct reachability_changes changes = { .count = 0 };
    enum reachability_state before = own->state;
    own->state = present_state(bridge, session);
    if ((before == REACHABILITY_CLOSED) != (own->state == REACHABILITY_CLOSED)) {
        changes.kinds[changes.count++] = CHANGE_SESSION_OPEN;
        if (before == REACHABILITY_SILENT && own->unreachable_at.ns != INSTANT_NEVER.ns) {
            own->withdraw_at = instant_after(bridge->now.mono, REACHABILITY_OUTAGE_NS);
        }
        if (bridge->siblings.offers > 0) {
            rib_review_session(bridge->rib, session->id);
        }
    }
    if ((before == REACHABILITY_WORKING) != (own->state == REACHABILITY_WORKING)) {
        changes.kinds[changes.count++] = CHANGE_SESSION_WORKING;
        own->worked_at =
            before == REACHABILITY_WORKING ? last_sign_of_life(bridge, session) : own->worked_at;
        own->unreachable_at = own->state == REACHABILITY_WORKING
                                  ? INSTANT_NEVER
                                  : instant_after(bridge->now.mono, REACHABILITY_OUTAGE_NS);
        own->withdraw_at = INSTANT_NEVER;
        rib_mark_unreachable(bridge->rib, session->id, false);
    } else if (instant_reached(own->unreachable_at, bridge->now.mono)) {
        own->unreachable_at = INSTANT_NEVER;
        if (own->state == REACHABILITY_SILENT) {
            own->withdraw_at = instant_after(bridge->now.mono, REACHABILITY_OUTAGE_NS);
        }
        rib_mark_unreachable(bridge->rib, session->id, true);
        changes.kinds[changes.count++] = CHANGE_SESSION_UNREACHABLE;
    } else if (instant_reached(own->withdraw_at, bridge->now.mono)) {
        own->withdraw_at = INSTANT_NEVER;
        if (bridge->siblings.offers > 0) {
            rib_review_session(bridge->rib, session->id);
        }
    }
    if (instant_reached(own->review_at, bridge->now.mono)) {
        own->review_at = INSTANT_NEVER;
        changes.kinds[changes.count++] = CHANGE_ROUTES_UNREACHABLE;
    }
    bridge->events.link_changes += changes.count;
    return changes;
}

bool
reachability_is_silent(const struct reachability *reachability)
{
    return reachability->state == REACHABILITY_SILENT &&
           reachability->unreachable_at.ns == INSTANT_NEVER.ns;
}

bool
reachability_allows_withdrawal(const struct bridge *bridge, const struct session *session)
{
    return rib_session_is_unreachable(bridge->rib, session->id) &&
           session->reachability.withdraw_at.ns == INSTANT_NEVER.ns;
}

void
reachability_delay_withdrawal(struct bridge *bridge, struct session *session)
{
    struct reachability *own = &session->reachability;
    if (own->state != REACHABILITY_WORKING) {
        own->withdraw_at = instant_after(bridge->now.mono, REACHABILITY_OUTAGE_NS);
        work_scheduler_mark_by(bridge, session, own->withdraw_at);
    }
}

void
reachability_interrupt(struct reachability *reachability)
{
    reachability->is_congested = false;
    reachability->is_interrupted = true;
}

void
reachability_end_interruption(struct reachability *reachability)
{
    reachability->is_interrupted = false;
}

static void
review_within(const struct bridge *bridge, struct session *session, uint64_t time_ns)
{
    struct instant *review_at = &session->reachability.review_at;
    *review_at = instant_earlier(*review_at, instant_after(bridge->now.mono, time_ns));
}

void
reachability_note_lost_route(
    struct bridge *bridge, struct session *session, uint64_t age_ns, bool lacks_provider)
{
    session->reachability.route_lacks_provider = lacks_provider;
    session->reachability.routes_worked_at.ns =
        bridge->now.mono.ns - min_u64(age_ns, bridge->now.mono.ns);
    review_within(bridge, session, REVIEW_PAUSE_NS);
}

void
reachability_note_waiting_call(struct bridge *bridge, struct session *session)
{
    review_within(bridge, session, REVIEW_INTERVAL_NS);
    work_scheduler_mark_by(bridge, session, session->reachability.review_at);
}

/* ---- Damping ---- */

static struct instant
damping_ends_at(const struct bridge *bridge, const struct session *session)
{
    return rib_session_is_damped(bridge->rib, session->id)
               ? damping_reuse_at(&session->reachability.damping)
               : INSTANT_NEVER;
}

void
reachability_note_flap(struct bridge *bridge, struct session *session)
{
    const struct damping_config *config = &bridge->config.live.link_damping;
    struct damping *damping = &session->reachability.damping;
    damping_flap(damping, config, DAMPING_FLAP, bridge->now.mono);
    if (!damping_is_suppressed(damping, bridge->now.mono)) {
        return;
    }
    LOG_WARN(bridge->log, "link.damped", LOG_SPAN("link", session_name(session)),
        LOG_U64("penalty", damping_penalty(damping, config, bridge->now.mono)),
        LOG_MS("for_ms", instant_between(bridge->now.mono, damping_reuse_at(damping))),
        LOG_TEXT("advice", "it breaks too often; other links are preferred meanwhile"));
    rib_damp_session(bridge->rib, session->id, true);
}

void
reachability_tick(struct bridge *bridge, struct session *session)
{
    if (instant_reached(damping_ends_at(bridge, session), bridge->now.mono)) {
        LOG_INFO(bridge->log, "link.undamped", LOG_SPAN("link", session_name(session)));
        rib_damp_session(bridge->rib, session->id, false);
    }
}

static void
set_damping(struct bridge *bridge, struct session *session, struct damping damping)
{
    bool is_damped = damping_is_suppressed(&damping, bridge->now.mono);
    session->reachability.damping = damping;
    if (rib_session_is_damped(bridge->rib, session->id) != is_damped) {
        rib_damp_session(bridge->rib, session->id, is_damped);
    }
}

void
reachability_clear_flaps(struct bridge *bridge, struct session *session)
{
    set_damping(bridge, session, (struct damping){ .scaled = 0 });
}

void
reachability_swap_flaps(struct bridge *bridge, struct session *a, struct session *b)
{
    const struct damping of_a = a->reachability.damping;
    set_damping(bridge, a, b->reachability.damping);
    set_damping(bridge, b, of_a);
}

struct instant
reachability_deadline(const struct bridge *bridge, const struct session *session)
{
    const struct reachability *own = &session->reachability;
    return instant_earlier(instant_earlier(own->unreachable_at, own->withdraw_at),
        instant_earlier(own->review_at, damping_ends_at(bridge, session)));
}
