/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_end.c - how a connection ends.
 *
 * The order: link_session_note_end() says why (last_reason), then ERROR and CLOSE go out when the connection still lives,
 * then link_session_fall() forgets it, delivers DOWN and arms the next dial.
 */
#include "base/check.h"
#include "base/minmax.h"
#include "base/printable.h"
#include "base/utf8.h"
#include "bridge/protocol/link_field.h"
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_session_parts.h"

void
link_session_compose(char text[LINK_REASON_SIZE], struct span what, struct span detail)
{
    const struct span parts[] = { what, detail.size > 0 ? SPAN(": ") : SPAN_NONE, detail };
    size_t used = 0;
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        for (size_t at = 0; at < parts[i].size;) {
            size_t size = utf8_sequence_size(parts[i], at);
            struct span character = span_part(parts[i], at, size > 0 ? size : 1);
            at += character.size;
            if (link_check_text(character, LINK_TEXT_NOT_EMPTY) != LINK_OK) {
                character = SPAN("?");
            }
            if (character.size >= LINK_REASON_SIZE - used) {
                size_t kept =
                    printable_cut(span_from(text, used), LINK_REASON_SIZE - sizeof("...")).size;
                memcpy(&text[kept], "...", sizeof("..."));
                return;
            }
            memcpy(&text[used], character.data, character.size);
            used += character.size;
        }
    }
    text[used] = '\0';
}

void
link_session_note_end(
    struct link_session *session, enum link_error_code error, struct span what, struct span detail)
{
    session->stats.last_error = error;
    session->stats.ended_far = false;
    session->stats.last_cause = conn_cause_of_error(error);
    session->stats.has_dial_failed = false;
    link_session_compose(session->stats.last_reason, what, detail);
}

void
link_session_note_refusal(struct link_session *session, enum conn_cause cause, struct span reason)
{
    if (session->state == LINK_DOWN && !session->stopping) {
        session->stats.last_cause = cause;
        session->stats.has_dial_failed = false;
        link_session_compose(
            session->stats.last_reason, SPAN("the partner's bridge was refused"), reason);
    }
}

void
link_session_keep_end(struct link_session *session)
{
    const struct link_session_stats *stats = &session->stats;
    struct link_session_end *end = &session->greeted_end;
    end->error = stats->last_error;
    end->cause = stats->last_cause;
    end->far = stats->ended_far;
    memcpy(end->reason, stats->last_reason, sizeof(end->reason));
}

void
link_session_recall_end(struct link_session *session)
{
    const struct link_session_end *end = &session->greeted_end;
    struct link_session_stats *stats = &session->stats;
    stats->last_error = end->error;
    stats->last_cause = end->cause;
    stats->has_dial_failed = false;
    stats->ended_far = end->far;
    memcpy(stats->last_reason, end->reason, sizeof(stats->last_reason));
}

/*
 * The requested pause that applies now. A drain or a disabled link may concern only one of the partner's bridges, so each other
 * address is dialed once before such a pause. The address of a bridge that has dialed us is unknown, so all are dialed then.
 */
static uint64_t
pause_due_ns(struct link_session *session, uint64_t asked_ns)
{
    bool is_disabled = asked_ns > 0 && session->stats.last_error == LINK_ERROR_DISABLED;
    if (is_disabled && session->deferred_pause_ns == 0) {
        session->deferred_pause_ns = asked_ns;
        session->dials_before_pause =
            session->config.address_count - (session->was_asked_on_dial ? 1 : 0);
    }
    if (session->dials_before_pause > 0 && (is_disabled || asked_ns == 0)) {
        session->dials_before_pause--;
        return 0;
    }
    uint64_t due_ns = max_u64(asked_ns, session->deferred_pause_ns);
    session->deferred_pause_ns = 0;
    session->dials_before_pause = 0;
    return due_ns;
}

void
link_session_arm_retry(struct link_session *session, struct instant now)
{
    bool wanted = !session->stopping && session->config.address_count > 0 &&
                  session->state == LINK_DOWN && session->dial_ticket == 0;
    uint64_t asked_ns = session->retry_asked_ns;
    session->retry_asked_ns = 0;
    session->retry_at = INSTANT_NEVER;
    if (!wanted) {
        return;
    }
    if ((!instant_reached(session->restart_until, now) || link_session_is_moving(session)) &&
        asked_ns == 0) {
        session->retry_at = instant_after(now, LINK_RESTART_PAUSE_NS);
        return;
    }
    bool is_searching = session->found_no_bridge && link_session_is_suspended(session) &&
                        session->suspension.balanced_dials_left > 0 &&
                        link_session_may_be_balanced(session);
    /* The pause is random, or two sessions behind a round-robin balancer could keep reaching each other's bridge. */
    if ((link_session_is_reconnecting(session) || is_searching) && asked_ns == 0) {
        bool is_first = session->stats.broke_at.ns == now.ns && !session->found_no_bridge;
        link_retry_init(&session->retry, &session->config.retry);
        session->retry_at = instant_after(
            now, is_first ? 0 : 1 + prng_below(&session->jitter, LINK_RESTART_PAUSE_NS));
        return;
    }
    if (!instant_reached(session->upgrade_until, now) && asked_ns <= LINK_DISABLED_PAUSE_NS) {
        uint64_t half_ns = min_u64(LINK_UPGRADE_PAUSE_NS, session->config.retry.cap_ns) / 2;
        session->retry_at = instant_after(now, half_ns + prng_below(&session->jitter, half_ns + 1));
        return;
    }
    asked_ns = pause_due_ns(session, asked_ns);
    uint64_t pause_ns = link_retry_pause_ns(&session->retry, &session->jitter, asked_ns);
    session->retry_at = instant_after(now, pause_ns);
    if (asked_ns > 0) {
        session->asked_until = session->retry_at;
        LOG_INFO(session->log, "link.asked_to_wait", LOG_SPAN("link", session->config.name),
            LOG_MS("asked_ms", asked_ns), LOG_MS("pause_ms", pause_ns));
    }
}

/* To DOWN: nothing of the connection is remembered. The caller arms the next dial. */
void
link_session_forget_connection(struct link_session *session)
{
    session->state = LINK_DOWN;
    session->conn = CONN_NONE;
    session->dialed = false;
    session->drains = false;
    session->far_drains = false;
    session->far_restart_ns = 0;
    session->far_synced = false;
    session->offers = false;
    session->stats.far_cannot_resume = false;
    session->stats.mss = 0;
    session->stats.mss_guessed = false;
    session->unacked = 0;
    session->unacked_size = 0;
    session->far = (struct link_hello){ 0 };
    session->retry_at = INSTANT_NEVER;
    session->greet_by = INSTANT_NEVER;
    session->ping_at = INSTANT_NEVER;
    session->silent_at = INSTANT_NEVER;
    session->ping_sent_at = INSTANT_NEVER;
    link_flow_reset(session);
}

static void
deliver_end(
    const struct link_session *session, const struct link_turn *turn, enum link_delivery_kind kind)
{
    *turn->delivery = (struct link_delivery){
        .kind = kind,
        .announced = session->far_restart_ns > 0,
        .error = session->stats.last_error,
        .reason = span_from_text(session->stats.last_reason),
    };
}

void
link_session_end_reconnecting(struct link_session *session, const struct link_turn *turn)
{
    CHECK(link_session_is_reconnecting(session));
    const struct link_session_stats *stats = &session->stats;
    session->suspension.cut_at = INSTANT_NEVER;
    session->stats.flaps++;
    if (!session->suspension.is_move) {
        LOG_WARN(session->log, "link.down", LOG_SPAN("link", session->config.name),
            LOG_SPAN("bridge", session->last_bridge),
            LOG_TEXT("error", link_error_code_name(session->greeted_end.error)),
            LOG_TEXT("reason", session->greeted_end.reason),
            LOG_MS("lasted_ms", instant_between(stats->up_since, stats->broke_at)),
            LOG_U64("suspended", true));
        return;
    }
    LOG_WARN(session->log, "link.down", LOG_SPAN("link", session->config.name),
        LOG_TEXT("reason", "its connection was closed to be replaced, and the session has not "
                           "resumed; check that new connections get through and are accepted"));
    link_session_keep_end(session);
    deliver_end(session, turn, LINK_DELIVERS_CUT);
}

void
link_session_end_suspended(struct link_session *session, const struct link_turn *turn)
{
    CHECK(session->state == LINK_DOWN);
    LOG_WARN(session->log, "link.session_over", LOG_SPAN("link", session->config.name),
        LOG_TEXT("reason", session->stats.last_reason));
    session->stats.flaps += link_session_is_reconnecting(session);
    link_session_clear_stalls(session);
    link_session_forget_suspended(session, turn->actions->arena);
    deliver_end(session, turn, LINK_DELIVERS_DOWN);
}

static void
log_end(const struct link_session *session, bool greeted, uint64_t lasted_ns)
{
    const struct link_session_stats *stats = &session->stats;
    if (greeted && link_session_is_reconnecting(session)) {
        LOG_INFO(session->log, session->suspension.is_move ? "link.moving" : "link.reconnecting",
            LOG_SPAN("link", session->config.name), LOG_SPAN("bridge", session->far.bridge),
            LOG_TEXT("reason", stats->last_reason));
        return;
    }
    LOG_WARN(session->log, greeted ? "link.down" : "link.refused",
        LOG_SPAN("link", session->config.name), LOG_SPAN("bridge", session->far.bridge),
        LOG_TEXT("error", link_error_code_name(stats->last_error)),
        LOG_TEXT("reason", stats->last_reason), LOG_MS("lasted_ms", lasted_ns),
        LOG_U64("suspended", link_session_is_suspended(session)));
}

/* The connection is gone or told to close, and link_session_note_end() has said why. */
void
link_session_fall(struct link_session *session, const struct link_turn *turn)
{
    struct link_session_stats *stats = &session->stats;
    CHECK(session->state != LINK_DOWN);
    bool greeted = link_session_is_greeted(session);
    uint64_t lasted_ns = greeted ? instant_between(stats->up_since, turn->now.mono) : 0;
    if (greeted) {
        bool stalled = link_session_count_stall(session, turn->now.mono);
        bool suspended = link_session_suspend(session, turn);
        bool moving = link_session_is_moving(session);
        bool restarts = session->far_restart_ns > 0;
        session->restart_until.ns = restarts ? turn->now.mono.ns + session->far_restart_ns : 0;
        session->upgrade_until.ns = session->far_drains ? turn->now.mono.ns + LINK_UPGRADE_NS : 0;
        stats->flaps += stalled || (!link_session_is_reconnecting(session) && !restarts);
        if (!moving) {
            link_session_keep_end(session);
        }
        /* Who wakes from a suspension finds that it broke long ago, when the hold time was over. */
        stats->broke_at = instant_earlier(turn->now.mono, session->silent_at);
        deliver_end(session, turn,
            moving      ? LINK_DELIVERS_MOVING
            : suspended ? LINK_DELIVERS_CUT
                        : LINK_DELIVERS_DOWN);
        turn->delivery->stalled = stalled && suspended;
    }
    link_retry_note_session(&session->retry, lasted_ns);
    log_end(session, greeted, lasted_ns);
    link_session_forget_connection(session);
    link_session_arm_retry(session, turn->now.mono);
}

/* We end it: say why, close, fall. */
void
link_session_break_off(struct link_session *session, const struct link_turn *turn,
    enum link_error_code error, struct span what, struct span detail)
{
    link_session_note_end(session, error, what, detail);
    link_session_send_error(session, session->conn, error, session->stats.last_cause,
        session->stats.last_reason, turn->actions);
    link_session_fall(session, turn);
}

void
link_session_refuse_frame(struct link_session *session, const struct link_turn *turn,
    enum link_error_code error, struct span what, struct span detail)
{
    session->stats.frames_refused++;
    link_session_break_off(session, turn, error, what, detail);
}

bool
link_session_may_be_balanced(const struct link_session *session)
{
    return link_session_dials_front_end(session) ||
           (session->config.address_count == 1 && session->stats.far_site.bridge_count > 1);
}

bool
link_session_dials_front_end(const struct link_session *session)
{
    for (uint32_t i = 0; i < session->config.address_count; i++) {
        if (span_starts_with(session->config.addresses[i], SPAN("wss://"))) {
            return true;
        }
    }
    return false;
}
