/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_newcomer.c - whether a new connection becomes the session's: one link, one
 * connection.
 *
 * Crossing. When both ends dial, two connections to the same bridge can meet. Each end decides by
 * itself, so the rule must not depend on who sees what first: the connection survives that was
 * dialed by the end whose (federation, bridge) orders lower, bytewise. It holds only while the
 * older one is younger than LINK_CROSSING_NS: an end dials only when it has no connection, so a dial
 * that meets an older connection shows that this one is dead at the far end, and the newer takes its
 * place.
 */
#include "base/check.h"
#include "base/minmax.h"
#include "bridge/protocol/link_session_parts.h"

/* A connection that does not become ours: say why, close. What we hold is not touched. */
static void
refuse_newcomer(struct link_session *session, const struct link_turn *turn,
    enum link_error_code error, enum conn_cause cause, struct span what, struct span detail)
{
    const struct event *event = turn->event;
    char text[LINK_REASON_SIZE];
    link_session_compose(text, what, detail);
    link_session_send_error(session, event->conn, error, cause, text, turn->actions);
    LOG_WARN(session->log, "link.refused", LOG_SPAN("link", session->config.name),
        LOG_SPAN("bridge", event->identity.bridge), LOG_SPAN("address", event->address),
        LOG_TEXT("error", link_error_code_name(error)), LOG_TEXT("reason", text));
    if (session->state != LINK_DOWN) {
        /* A dial beside the working connection shows what would happen after its next break. */
        if (event->kind == EVENT_OPENED && cause == CONN_CAUSE_WRONG_IDENTITY) {
            session->stats.dial_refusal_cause = cause;
            link_session_compose(session->stats.dial_refusal, what, detail);
        }
        return;
    }
    link_session_note_end(session, error, what, detail);
    session->stats.last_cause = cause;
    if (event->kind == EVENT_OPENED) {
        link_session_arm_retry(session, turn->now.mono);
    }
}

/* Both ends go on to say why the link was stopped, however often the far one dials. */
static void
refuse_while_stopped(struct link_session *session, const struct link_turn *turn)
{
    char reason[LINK_REASON_SIZE];
    memcpy(reason, session->stats.last_reason, sizeof(reason));
    refuse_newcomer(session, turn, session->stopped_for, session->stopped_cause,
        span_from_text(reason), SPAN_NONE);
}

static struct link_endpoint
endpoint_of(const struct event *event)
{
    struct link_endpoint endpoint = { .is_accepted = event->kind == EVENT_ACCEPTED };
    if (event->address.size > 0) {
        memcpy(endpoint.address, event->address.data,
            min_u64(event->address.size, sizeof(endpoint.address) - 1));
    }
    if (event->identity.certificate != NULL) {
        endpoint.certificate = *event->identity.certificate;
    }
    return endpoint;
}

static void
greet_newcomer(struct link_session *session, const struct link_turn *turn)
{
    const struct event *event = turn->event;
    struct span bridge = event->identity.bridge;
    CHECK(session->state == LINK_DOWN);
    CHECK(bridge.size <= sizeof(session->far_bridge));
    session->state = LINK_GREETING;
    session->conn = event->conn;
    session->dialed = event->kind == EVENT_OPENED;
    session->address_held = session->dialed ? session->address_dialed : session->address_held;
    memcpy(session->far_bridge, bridge.data, bridge.size);
    session->far.bridge = span_from(session->far_bridge, bridge.size);
    session->last_bridge = session->far.bridge;
    session->far.federation = session->config.federation;
    link_session_choose_number(session, bridge);
    session->retry_at = INSTANT_NEVER;
    bool is_outdated = session->dialed && session->dial_is_outdated;
    session->move_at = is_outdated ? (struct instant){ .ns = 0 } : INSTANT_NEVER;
    session->moves_asked = 0;
    session->keep_until = (struct instant){ .ns = 0 };
    session->must_move = false;
    session->is_trial = false;
    session->stats.far_endpoint = endpoint_of(event);
    session->greet_by = instant_after(turn->now.mono, session->config.greeting_timeout_ns);
    session->stats.mss = session->dialed ? session->mtu.dialed : 0;
    session->stats.heard_at = turn->now.mono;
    session->stats.far_certificate_end = event->identity.certificate_end;
    link_session_send_hello(session, turn);
}

/* Whether the newcomer takes the place of the connection that we hold; see the head of this file. */
static bool
newcomer_wins(const struct link_session *session, const struct link_turn *turn)
{
    const struct event *event = turn->event;
    bool dialed = event->kind == EVENT_OPENED;
    if (!dialed && link_session_is_silent(session, turn->now.mono)) {
        return true; /* the held connection leads to a process that is probably gone */
    }
    if (!span_equal(event->identity.bridge, session->far.bridge)) {
        return !link_session_is_greeted(session);
    }
    bool old = link_session_is_greeted(session) &&
               instant_between(session->stats.up_since, turn->now.mono) >= LINK_CROSSING_NS;
    if (dialed == session->dialed || (old && !dialed)) {
        return true;
    }
    /* The federations differ, so the bridges need not be compared. */
    const struct link_session_config *config = &session->config;
    bool ours_survives = span_compare(config->own_federation, config->federation) < 0;
    return dialed == ours_survives;
}

void
link_session_admit(struct link_session *session, const struct link_turn *turn)
{
    const struct link_session_config *config = &session->config;
    const struct link_identity *far = &turn->event->identity;
    struct link_suspension *suspension = &session->suspension;
    if (session->stopping) {
        refuse_while_stopped(session, turn);
    } else if (span_equal(far->federation, config->own_federation)) {
        refuse_newcomer(session, turn, LINK_ERROR_IDENTITY, CONN_CAUSE_WRONG_IDENTITY,
            SPAN("the certificate names our own federation"), far->federation);
    } else if (!span_equal(far->federation, config->federation)) {
        refuse_newcomer(session, turn, LINK_ERROR_IDENTITY, CONN_CAUSE_WRONG_IDENTITY,
            SPAN("the bridge or its certificate names another federation"), far->federation);
    } else if (config->bridge.size > 0 && !span_equal(far->bridge, config->bridge)) {
        refuse_newcomer(session, turn, LINK_ERROR_IDENTITY, CONN_CAUSE_WRONG_BRIDGE,
            SPAN("the certificate names another bridge than the link does"), far->bridge);
    } else if (far->bridge.size == 0 || far->bridge.size > LINK_BRIDGE_NAME_MAX) {
        refuse_newcomer(session, turn, LINK_ERROR_IDENTITY, CONN_CAUSE_WRONG_IDENTITY,
            SPAN("the certificate's name of the bridge is empty or too long"), far->bridge);
    } else if (session->state == LINK_DOWN && turn->event->kind == EVENT_OPENED &&
               suspension->dials_left > 0 &&
               !link_session_is_suspended_with(session, far->bridge)) {
        /* The session's bridge has dialed us, or has another address now. */
        suspension->dials_left--;
        refuse_newcomer(session, turn, LINK_ERROR_REPLACED, CONN_CAUSE_RECONNECTING,
            SPAN("the link tries to resume with bridge"),
            span_from(suspension->bridge, suspension->bridge_size));
    } else if (session->state == LINK_DOWN) {
        greet_newcomer(session, turn);
    } else if (newcomer_wins(session, turn)) {
        LOG_INFO(session->log, "link.replaced", LOG_SPAN("link", session->config.name),
            LOG_SPAN("bridge", far->bridge), LOG_SPAN("address", turn->event->address),
            LOG_TEXT("state", link_state_name(session->state)));
        link_session_note_end(session, LINK_ERROR_REPLACED,
            SPAN("replaced by a newer connection of bridge"), far->bridge);
        link_session_send_error(session, session->conn, LINK_ERROR_REPLACED, CONN_CAUSE_REPLACED,
            session->stats.last_reason, turn->actions);
        link_session_fall(session, turn);
        greet_newcomer(session, turn);
    } else if (span_equal(far->bridge, session->far.bridge)) {
        refuse_newcomer(session, turn, LINK_ERROR_REPLACED, CONN_CAUSE_RECONNECTING,
            SPAN("both ends dialed and the other connection survives"), SPAN_NONE);
    } else {
        refuse_newcomer(session, turn, LINK_ERROR_REPLACED, CONN_CAUSE_FULL,
            SPAN("link already held by bridge"), session->far.bridge);
    }
}
