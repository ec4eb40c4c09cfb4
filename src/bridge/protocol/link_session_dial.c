/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_dial.c - one dial: the addresses take turns. */
#include "base/check.h"
#include "base/minmax.h"
#include "bridge/protocol/link_session_parts.h"
#include "core/session_id.h"

/* A dial is delayed by this much if a preferred session is due too, so that that session claims the address first. */
#define HEAD_START_NS (10 * MS_NS)

void
link_session_dial(struct link_session *session, struct instant now, struct actions *actions)
{
    const struct link_session_config *config = &session->config;
    CHECK(session->dial_ticket == 0);
    struct action *action = actions_add(actions, ACTION_DIAL);
    if (action == NULL) {
        link_session_arm_retry(session, now);
        session->retry_at.ns =
            max_u64(session->retry_at.ns, now.ns + MS_NS); /* memory is short now */
        return;
    }
    while (session->dial_ticket == 0) {
        session->dial_ticket = prng_next(&session->ids);
    }
    action->port = PORT_LINK;
    action->link = config->name;
    action->ticket = session->dial_ticket;
    action->timeout_ns = config->dial_timeout_ns;
    action->mss = link_session_choose_mss(session, now);
    session->address_dialed = session->address_next;
    action->address = config->addresses[session->address_next];
    session->address_next = (session->address_next + 1) % config->address_count;
    session->retry_at = INSTANT_NEVER;
    session->dial_is_outdated = false;
    session->stats.dials++;
    if (session->found_no_bridge) {
        return;
    }
    LOG_INFO(session->log, "link.connecting", LOG_SPAN("link", config->name),
        LOG_SPAN("address", action->address), LOG_U64("dials", session->stats.dials));
}

/* Not a session that expects a certain bridge back. */
static bool
waits_for_any_bridge(const struct link_session *session, struct instant now)
{
    return session->state == LINK_DOWN && session->retry_at.ns != INSTANT_NEVER.ns &&
           !link_session_is_suspended(session) && instant_reached(session->restart_until, now) &&
           instant_reached(session->upgrade_until, now);
}

bool
link_session_pass_dial(struct link_session *session, struct link_session *other, struct instant now)
{
    const struct instant due = session->retry_at;
    const struct link_retry retry = session->retry;
    if (!instant_reached(due, now) || !waits_for_any_bridge(session, now) ||
        !waits_for_any_bridge(other, now)) {
        return false;
    }
    session->retry_at =
        instant_reached(other->retry_at, now) ? instant_after(now, HEAD_START_NS) : other->retry_at;
    session->retry = other->retry;
    other->retry_at = due;
    other->retry = retry;
    return true;
}

/*
 * A link's only address may be a round-robin balancer. An early dial after each of the finder's would take every turn that
 * leads to the finder's bridge, so one that has found nothing is not repeated at once.
 */
static bool
yields_turn(const struct link_session *session, const struct link_session *finder)
{
    return session->found_no_bridge && session->yielded_dial == finder->stats.dials &&
           session->config.address_count == 1 && link_session_may_be_balanced(finder);
}

bool
link_session_dial_early(
    struct link_session *session, const struct link_session *finder, struct instant now)
{
    if (!waits_for_any_bridge(session, now) || !instant_reached(session->asked_until, now) ||
        yields_turn(session, finder)) {
        return false;
    }
    session->yielded_dial = finder->stats.dials + 1;
    session->address_next =
        session->last_bridge.size > 0 ? session->address_held : finder->address_dialed;
    /* Behind a round-robin balancer, this dial would take the turn that leads the finder back to its bridge. */
    session->retry_at = link_session_is_reconnecting(finder)
                            ? instant_earlier(session->retry_at, finder->suspension.cut_at)
                            : now;
    return true;
}

bool
link_session_redials_past(const struct link_session *session, struct span bridge)
{
    bool may_be_balanced = link_session_may_be_balanced(session);
    if (link_session_is_greeted(session)) {
        return (may_be_balanced || session->is_trial) && !span_equal(bridge, session->far.bridge);
    }
    return may_be_balanced && link_session_is_suspended(session) &&
           session->suspension.balanced_dials_left > 0 &&
           !link_session_is_suspended_with(session, bridge);
}

/*
 * A bridge counts as gone when both the balancer and its siblings have lost it. Either alone may
 * be a short fault, which the open calls would survive.
 */
bool
link_session_expire_if_lost(struct link_session *session, uint32_t bridge_count, struct instant now)
{
    struct link_suspension *suspension = &session->suspension;
    bool waits = session->state == LINK_DOWN && link_session_is_suspended(session) &&
                 !instant_reached(suspension->until, now);
    bool is_lost = waits && session->found_no_bridge && suspension->balanced_dials_left == 0 &&
                   link_session_may_be_balanced(session) &&
                   bridge_count < min_u64(session->stats.far_site.bridge_count, LINK_SESSIONS_MAX);
    if (is_lost) {
        suspension->until = now;
    }
    return is_lost;
}

bool
link_session_dial_within(struct link_session *session, uint64_t pause_ns, struct instant now)
{
    if (!waits_for_any_bridge(session, now) || !instant_reached(session->asked_until, now) ||
        instant_between(now, session->retry_at) <= pause_ns) {
        return false;
    }
    /* With equal pauses, two dialers could each keep the same slot of a round robin. */
    session->retry_at = instant_after(now, prng_below(&session->jitter, pause_ns + 1));
    return true;
}

bool
link_session_share_pause(
    struct link_session *session, const struct link_session *asked, struct instant now)
{
    if (!waits_for_any_bridge(session, now) || instant_reached(asked->asked_until, now)) {
        return false;
    }
    bool is_early = session->retry_at.ns < asked->asked_until.ns;
    session->asked_until.ns = max_u64(session->asked_until.ns, asked->asked_until.ns);
    session->retry_at = is_early ? asked->asked_until : session->retry_at;
    return is_early;
}
