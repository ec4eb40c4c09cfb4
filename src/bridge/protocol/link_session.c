/* SPDX-License-Identifier: Apache-2.0 */
/* link_session.c - the life of one link: its events and its timers. */
#include "bridge/protocol/link_session.h"

#include "base/check.h"
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_scheduler.h"
#include "bridge/protocol/link_session_parts.h"
#include "core/limits.h"

/* A control frame, or the head of a call or reply with the longest path and trace. */
#define SCRATCH_SIZE_MAX ((size_t)128 * 1024)

static_assert(2 * NAME_SIZE_MAX + 256 < SCRATCH_SIZE_MAX, "a HELLO must fit");

static enum conn_cause
cause_of(const struct event *event)
{
    return event->cause == CONN_CAUSE_NONE ? CONN_CAUSE_OTHER : event->cause;
}

/* A front end's Retry-After must not outlast a suspended session, for which calls wait. */
static uint64_t
asked_pause_ns(const struct link_session *session, const struct event *event)
{
    bool is_of_front_end =
        event->cause == CONN_CAUSE_FRONT_BUSY || event->cause == CONN_CAUSE_FRONT_NO_BRIDGE;
    bool has_session = link_session_is_suspended(session) || link_session_is_greeted(session);
    return is_of_front_end && has_session ? 0 : event->retry_after_ns;
}

static void
receive_opened(struct link_session *session, const struct link_turn *turn)
{
    session->dial_ticket = 0;
    session->found_no_bridge = false;
    link_session_admit(session, turn);
}

/* The dial has found no bridge for this session. It has probably reached another bridge. */
static void
receive_unneeded(struct link_session *session, bool has_yielded, struct instant now)
{
    /* An address that another dial still tries may fail as before, so the last failure stays. */
    if (!session->stopping && !has_yielded) {
        link_session_recall_end(session);
    }
    /* The path works again, and calls wait for this session. */
    if (link_session_is_suspended(session)) {
        session->suspension.balanced_dials_left -= session->suspension.balanced_dials_left > 0;
        link_retry_init(&session->retry, &session->config.retry);
    }
    link_session_retry_move(session, now);
    link_session_arm_retry(session, now);
}

/* The host may have gone on to another address, or the configuration may have lost them meanwhile. */
static struct span
address_of_dial(const struct link_session *session, const struct event *refused)
{
    return refused->address.size > 0 || session->config.address_count == 0
               ? refused->address
               : session->config.addresses[session->address_dialed];
}

void
link_session_note_failed_dial(struct link_session *session, const struct event *refused)
{
    /* A link that was stopped is not down because of this dial. */
    if (session->state != LINK_DOWN || session->stopping) {
        return;
    }
    /* A reason about a certificate gets the address, which those about the path have already. */
    enum conn_cause cause = cause_of(refused);
    bool is_of_certificate =
        cause == CONN_CAUSE_WRONG_IDENTITY ||
        (cause >= CONN_CAUSE_REVOCATION_LIST && cause <= CONN_CAUSE_UNTRUSTED_BY_PARTNER);
    char placed[sizeof(session->stats.last_reason)];
    link_session_compose(placed, address_of_dial(session, refused), refused->reason);
    link_session_note_end(session, LINK_ERROR_NONE, SPAN("cannot connect"),
        is_of_certificate && session->config.address_count > 1 ? span_from_text(placed)
                                                               : refused->reason);
    session->stats.last_cause = cause;
    session->stats.has_dial_failed = true;
    session->stats.is_dial_refused_far = refused->is_by_peer;
}

static void
receive_refused(struct link_session *session, const struct link_turn *turn)
{
    const struct link_session_config *config = &session->config;
    session->dial_ticket = 0;
    session->suspension.dials_left = 0; /* this may have been the session's bridge */
    session->retry_asked_ns = asked_pause_ns(session, turn->event);
    session->found_no_bridge = turn->event->reason.size == 0;
    if (session->found_no_bridge) {
        receive_unneeded(session, turn->event->has_yielded, turn->now.mono);
        return;
    }
    if (config->address_count > 1) {
        session->suspension.balanced_dials_left = 0; /* each bridge may have its own address */
    }
    if (link_session_is_reconnecting(session) && !link_session_is_moving(session) &&
        session->state == LINK_DOWN && session->retry_asked_ns == 0) {
        link_session_end_reconnecting(session, turn);
    }
    session->stats.dials_refused++;
    session->stats.dial_refusal_cause = cause_of(turn->event);
    session->stats.is_dial_refused_far = turn->event->is_by_peer;
    link_session_compose(session->stats.dial_refusal, turn->event->reason, SPAN_NONE);
    if (turn->event->stalled) {
        link_session_note_stalled_dial(session, turn->now.mono);
    }
    LOG_WARN(session->log, "link.refused", LOG_SPAN("link", config->name),
        LOG_SPAN("address", address_of_dial(session, turn->event)),
        LOG_SPAN("reason", turn->event->reason));
    if (!turn->event->is_of_other_session) {
        link_session_note_failed_dial(session, turn->event);
    }
    if (session->state == LINK_DOWN) {
        link_session_arm_retry(session, turn->now.mono);
    }
}

static void
receive_closed(struct link_session *session, const struct link_turn *turn)
{
    link_session_note_end(
        session, LINK_ERROR_NONE, SPAN("the connection closed"), turn->event->reason);
    session->stats.last_cause = cause_of(turn->event);
    link_session_fall(session, turn);
}

static void
keep_alive(struct link_session *session, const struct link_turn *turn)
{
    if (instant_reached(session->silent_at, turn->now.mono)) {
        link_session_break_off(session, turn, LINK_ERROR_SILENT,
            SPAN("nothing heard for three keepalive intervals"), SPAN_NONE);
        return;
    }
    if (instant_reached(session->ping_at, turn->now.mono)) {
        link_outbox_trim(&session->sender.outbox);
        if (session->sender.queue.memory == 0) {
            link_queue_clear(&session->sender.queue);
        }
        link_flow_mark(session, turn->now.mono, turn->actions);
        link_session_send_ping(session, turn);
        session->ping_at = instant_after(turn->now.mono, session->config.keepalive_ns);
    }
    if (instant_reached(session->move_at, turn->now.mono)) {
        link_session_make_move(session, turn);
    } else {
        link_session_redial_if_silent(session, turn);
    }
}

/* SYNCING, UP and DRAINING differ only in what they say of the far side's table and of calls. */
static void
tick(struct link_session *session, const struct link_turn *turn)
{
    switch (session->state) {
    case LINK_DOWN:
        if (instant_reached(session->suspension.until, turn->now.mono)) {
            link_session_end_suspended(session, turn);
        }
        if (instant_reached(session->retry_at, turn->now.mono)) {
            link_session_dial(session, turn->now.mono, turn->actions);
        }
        break;
    case LINK_GREETING:
        if (instant_reached(session->greet_by, turn->now.mono)) {
            link_session_break_off(
                session, turn, LINK_ERROR_SILENT, SPAN("no HELLO came in time"), SPAN_NONE);
            session->stats.last_cause = CONN_CAUSE_SLOW;
        }
        break;
    case LINK_SYNCING:
    case LINK_UP:
    case LINK_DRAINING:
        keep_alive(session, turn);
        break;
    }
}

/* A session that is DOWN owns no connection, and gets no events of one. */
static void
dispatch(struct link_session *session, const struct link_turn *turn)
{
    switch (turn->event->kind) {
    case EVENT_TICK:
        tick(session, turn);
        break;
    case EVENT_ACCEPTED:
        link_session_admit(session, turn);
        break;
    case EVENT_OPENED:
        receive_opened(session, turn);
        break;
    case EVENT_REFUSED:
        receive_refused(session, turn);
        break;
    case EVENT_MESSAGE:
        link_session_receive(session, turn);
        break;
    case EVENT_CLOSED:
        receive_closed(session, turn);
        break;
    case EVENT_DRAINED:
        link_flow_receive_drained(session);
        break;
    case EVENT_START:
    case EVENT_CONGESTED:
    case EVENT_RESULT:
    case EVENT_WORKER_SAID:
    case EVENT_WORKER_ENDED:
    case EVENT_STOP:
        break;
    }
}

/* Outside of a step, where no action points to a frame. */
static void
forget_messages(struct link_session *session)
{
    struct arena frames;
    arena_init(&frames, session->scratch.mem);
    link_session_forget_suspended(session, &frames);
    arena_destroy(&frames);
}

void
link_session_init(struct link_session *session, const struct link_session_config *config,
    struct mem *mem, struct log *log, struct prng *prng)
{
    CHECK(config->address_count <= LINK_ADDRESSES_MAX);
    CHECK(config->greeting_timeout_ns > 0);
    CHECK(config->own_bridge.size <= LINK_BRIDGE_NAME_MAX);
    *session = (struct link_session){ .config = *config, .log = log };
    session->ids = prng_split(prng);
    session->jitter = prng_split(prng);
    session->config.keepalive_ns = link_session_keepalive_ns(config->keepalive_ns);
    session->keepalive_next_ns = session->config.keepalive_ns;
    link_retry_init(&session->retry, &config->retry);
    buf_init(&session->scratch, mem, SCRATCH_SIZE_MAX);
    link_queue_init(&session->sender.queue, mem, prng_next(&session->ids));
    buf_init(&session->unsent_calls, mem, CALLS_IN_FLIGHT_MAX * sizeof(uint64_t));
    link_outbox_init(&session->sender.outbox, mem);
    link_assembly_init(&session->assembly, mem);
    forget_messages(session);
    link_session_forget_connection(session);
    session->move_at = INSTANT_NEVER;
}

static bool
same_addresses(const struct link_session_config *a, const struct link_session_config *b)
{
    bool same = a->address_count == b->address_count;
    for (uint32_t i = 0; same && i < a->address_count; i++) {
        same = span_equal(a->addresses[i], b->addresses[i]);
    }
    return same;
}

/* Where an address of `before` stands in `after`; 0 if it is gone. */
static uint32_t
find_address(const struct link_session_config *before, uint32_t index,
    const struct link_session_config *after)
{
    for (uint32_t i = 0; index < before->address_count && i < after->address_count; i++) {
        if (span_equal(after->addresses[i], before->addresses[index])) {
            return i;
        }
    }
    return 0;
}

void
link_session_reconfigure(struct link_session *session, const struct link_session_config *config)
{
    bool same = same_addresses(&session->config, config);
    uint64_t keepalive_ns = session->config.keepalive_ns;
    CHECK(config->address_count <= LINK_ADDRESSES_MAX);
    session->address_dialed = find_address(&session->config, session->address_dialed, config);
    session->address_held = find_address(&session->config, session->address_held, config);
    session->mtu.guess = config->mss == session->config.mss ? session->mtu.guess : 0;
    session->config = *config;
    session->config.keepalive_ns = keepalive_ns;
    session->keepalive_next_ns = link_session_keepalive_ns(config->keepalive_ns);
    link_retry_change(&session->retry, &config->retry);
    if (same) {
        return;
    }
    session->address_next = link_session_is_suspended(session) ? session->address_held : 0;
    link_session_retry_now(session);
}

void
link_session_retry_now(struct link_session *session)
{
    if (session->state == LINK_DOWN && session->dial_ticket == 0 && !session->stopping) {
        session->retry_at =
            session->config.address_count > 0 ? (struct instant){ .ns = 0 } : INSTANT_NEVER;
        session->asked_until = (struct instant){ .ns = 0 };
    } else if (session->dialed && session->moves_asked == 0 &&
               session->move_at.ns != INSTANT_NEVER.ns) {
        session->move_at = (struct instant){ .ns = 0 };
    }
}

void
link_session_rename(struct link_session *session)
{
    CHECK(session->state == LINK_DOWN);
    session->config.name = SPAN_NONE;
    session->config.federation = SPAN_NONE;
    session->config.bridge = SPAN_NONE;
    session->config.addresses = NULL;
    session->config.address_count = 0;
}

void
link_session_destroy(struct link_session *session)
{
    forget_messages(session);
    buf_destroy(&session->unsent_calls);
    buf_destroy(&session->scratch);
}

void
link_session_start(struct link_session *session, struct now now, struct actions *actions)
{
    if (session->stopping && session->stats.last_error == LINK_ERROR_DISABLED) {
        link_session_note_end(session, LINK_ERROR_NONE, SPAN("enabled"), SPAN("not connected yet"));
        session->stats.last_cause = CONN_CAUSE_RECONNECTING;
    }
    session->stopping = false;
    bool idle = session->state == LINK_DOWN && session->dial_ticket == 0;
    if (idle && session->config.address_count > 0) {
        link_session_dial(session, now.mono, actions);
    }
}

bool
link_session_owns(const struct link_session *session, const struct event *event)
{
    switch (event->kind) {
    case EVENT_OPENED:
    case EVENT_REFUSED:
        return event->ticket != 0 && event->ticket == session->dial_ticket;
    case EVENT_MESSAGE:
    case EVENT_CLOSED:
    case EVENT_CONGESTED:
    case EVENT_DRAINED:
        return session->state != LINK_DOWN && conn_equal(event->conn, session->conn);
    case EVENT_START:
    case EVENT_TICK:
    case EVENT_ACCEPTED:
    case EVENT_RESULT:
    case EVENT_WORKER_SAID:
    case EVENT_WORKER_ENDED:
    case EVENT_STOP:
        return false;
    }
    return false;
}

static void
end_overflowed(struct link_session *session, const struct link_turn *turn)
{
    const struct span why = SPAN("no memory for what the partner has not received");
    if (session->state == LINK_DOWN) {
        link_session_note_end(session, LINK_ERROR_OVERLOADED, why, SPAN_NONE);
    } else {
        link_session_break_off(session, turn, LINK_ERROR_OVERLOADED, why, SPAN_NONE);
    }
    if (link_session_is_suspended(session)) {
        link_session_end_suspended(session, turn);
    }
}

void
link_session_step(struct link_session *session, const struct event *event, struct now now,
    struct actions *actions, struct link_delivery *delivery)
{
    *delivery = (struct link_delivery){ 0 };
    bool for_all = event->kind == EVENT_TICK || event->kind == EVENT_ACCEPTED;
    if (!for_all && !link_session_owns(session, event)) {
        /* Of a connection that was replaced or refused: what it still says is no longer heard. */
        return;
    }
    const struct link_turn turn = {
        .event = event,
        .now = now,
        .actions = actions,
        .delivery = delivery,
    };
    if (event->kind == EVENT_TICK && session->sender.overflowed) {
        end_overflowed(session, &turn);
        return;
    }
    bool late = event->kind == EVENT_TICK && link_session_is_reconnecting(session) &&
                instant_reached(session->suspension.cut_at, now.mono);
    if (late) {
        link_session_end_reconnecting(session, &turn);
    }
    dispatch(session, &turn);
    /* A call or reply that arrives makes no room for sending. */
    if (delivery->kind != LINK_DELIVERS_CALL && delivery->kind != LINK_DELIVERS_REPLY) {
        link_scheduler_run(session, now.mono, actions);
        link_flow_update_traffic(session, now.mono);
    }
    CHECK((session->state == LINK_DOWN) == conn_equal(session->conn, CONN_NONE));
}

struct instant
link_session_deadline(const struct link_session *session)
{
    struct instant at = instant_earlier(session->ping_at, session->silent_at);
    at = instant_earlier(instant_earlier(session->retry_at, session->greet_by), at);
    at = instant_earlier(link_session_send_deadline(session), at);
    at = link_session_is_greeted(session) ? instant_earlier(session->move_at, at) : at;
    at = link_session_is_reconnecting(session) ? instant_earlier(session->suspension.cut_at, at)
                                               : at;
    /* While a HELLO that offers to go on is out, only its answer can end the session. */
    return session->state == LINK_DOWN ? instant_earlier(at, session->suspension.until) : at;
}

bool
link_session_carries_calls(const struct link_session *session)
{
    if (link_session_is_suspended(session)) {
        /* The other half is for replies: nobody can tell their callers to come again. */
        size_t limit = session->config.resume_buffer_size;
        return limit == 0 ||
               session->sender.queue.backlog + session->sender.outbox.size <= limit / 2;
    }
    return session->state == LINK_SYNCING || session->state == LINK_UP;
}

void
link_session_pause(struct link_session *session, uint64_t duration_ns, struct actions *actions)
{
    CHECK(link_session_is_greeted(session));
    struct action *action = actions_add(actions, ACTION_PAUSE);
    if (action == NULL) {
        return; /* it is heard sooner, which harms nobody but us */
    }
    action->port = PORT_LINK;
    action->conn = session->conn;
    action->timeout_ns = duration_ns;
    session->silent_at = instant_after(session->silent_at, duration_ns);
}

size_t
link_session_frame_size_max(const struct link_session *session)
{
    size_t max = session->far_frame_size_max;
    return max == 0 || max > LINK_FRAME_SIZE_MAX ? LINK_FRAME_SIZE_MAX : max;
}

void
link_session_announce_restart(struct link_session *session, uint64_t grace_ns)
{
    session->restart_ns = grace_ns;
}

void
link_session_drain(struct link_session *session, struct actions *actions)
{
    if (!link_session_is_greeted(session) || session->drains) {
        return;
    }
    session->drains = true;
    session->state = LINK_DRAINING;
    link_session_send_drain(session, actions);
}

void
link_session_stop(struct link_session *session, enum link_error_code error, enum conn_cause cause,
    struct span reason, struct actions *actions)
{
    session->stopping = true;
    session->stopped_for = error;
    session->stopped_cause = cause;
    link_session_note_end(session, error, reason, SPAN_NONE);
    if (link_session_is_greeted(session)) {
        link_session_keep_end(session);
    }
    if (session->state != LINK_DOWN) {
        link_session_send_error(
            session, session->conn, error, cause, session->stats.last_reason, actions);
        LOG_INFO(session->log, "link.down", LOG_SPAN("link", session->config.name),
            LOG_SPAN("bridge", session->far.bridge), LOG_TEXT("error", link_error_code_name(error)),
            LOG_TEXT("reason", session->stats.last_reason));
    }
    link_session_forget_suspended(session, actions->arena);
    link_session_clear_stalls(session);
    link_session_forget_connection(session);
}

void
link_session_fail(struct link_session *session, enum link_error_code error, struct span reason,
    struct now now, struct actions *actions, struct link_delivery *delivery)
{
    *delivery = (struct link_delivery){ 0 };
    if (session->state == LINK_DOWN) {
        return;
    }
    const struct link_turn turn = { .now = now, .actions = actions, .delivery = delivery };
    link_session_break_off(session, &turn, error, reason, SPAN_NONE);
}
