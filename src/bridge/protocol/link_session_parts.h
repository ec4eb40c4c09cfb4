/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_parts.h - what the parts of a link session ask of each other, in one direction:
 *
 *   link_session.c          states, dials, timers
 *   link_session_newcomer.c which connection is the session's    link_session_frames.c  what comes on it
 *   link_session_end.c      a connection ends                    link_session_mtu.c     stalls, the segment size
 *   link_session_send.c     control frames go out                link_session_messages.c calls, replies, table updates
 *   link_session_resume.c   what is kept between connections     link_session_state.c   names
 *   link_scheduler.c        whose turn it is                     link_flow.c            how much may leave
 */
#ifndef BRIDGE_LINK_LINK_SESSION_PARTS_H
#define BRIDGE_LINK_LINK_SESSION_PARTS_H

#include <assert.h>

#include "bridge/protocol/link_session.h"

#define LINK_REASON_SIZE sizeof(((struct link_session_stats *)0)->last_reason)
static_assert(
    sizeof(((struct link_session_stats *)0)->dial_refusal) == LINK_REASON_SIZE, "composed alike");

/* TCP segment sizes that fit the smallest MTU of IPv6, and that of IPv4. */
#define LINK_MSS_TUNNEL 1200u
#define LINK_MSS_LEAST  536u

/* One call of link_session_step() or link_session_fail(). */
struct link_turn {
    const struct event *event; /* NULL in link_session_fail() */
    struct now now;
    struct actions *actions;
    struct link_delivery *delivery;
};

/* What an interval counts as, ours and the far side's alike. */
static inline uint64_t
link_session_keepalive_ns(uint64_t wanted_ns)
{
    uint64_t least_ns = wanted_ns > LINK_KEEPALIVE_MIN_NS ? wanted_ns : LINK_KEEPALIVE_MIN_NS;
    return least_ns < LINK_KEEPALIVE_MAX_NS ? least_ns : LINK_KEEPALIVE_MAX_NS;
}

/* "what: detail", printable and NUL-terminated, cut between characters. */
void link_session_compose(char text[LINK_REASON_SIZE], struct span what, struct span detail);

/* last_error and last_reason: "what: detail", printable. last_cause follows from `error`. */
void link_session_note_end(
    struct link_session *session, enum link_error_code error, struct span what, struct span detail);

/* A connection that was greeted ends as last_reason says; and when the next one is greeted: dials that failed are past. */
void link_session_keep_end(struct link_session *session);
void link_session_recall_end(struct link_session *session);

/* link_session_dial.c: the next address. No dial is under way. */
void link_session_dial(struct link_session *session, struct instant now, struct actions *actions);

/* link_session_move.c: at each tick. It needs no deadline, since each MARK and PING has one. */
void link_session_redial_if_silent(struct link_session *session, const struct link_turn *turn);

/* link_session_move.c: at `move_at`, and when a PING asks for it. Greeted only. */
void link_session_make_move(struct link_session *session, const struct link_turn *turn);
/* A dial of a move has met another bridge: try again, or end a trial. */
void link_session_retry_move(struct link_session *session, struct instant now);
void link_session_check_socket(struct link_session *session, struct instant now);
void link_session_hear_move(struct link_session *session, struct instant now);

/* link_session_mtu.c: the TCP segment size for a dial that begins now; 0: no limit. */
uint32_t link_session_choose_mss(struct link_session *session, struct instant now);

/* link_session_mtu.c: the evidence. `echoed_ns` is when the MARK left, by the session's clock. */
void link_session_note_stalled_dial(struct link_session *session, struct instant now);
void link_session_note_greeting(struct link_session *session);
void link_session_note_echo(struct link_session *session, uint64_t echoed_ns);
void link_session_clear_stalls(struct link_session *session);

/* link_session_mtu.c: the greeted connection ends. true: it was a stall. */
bool link_session_count_stall(struct link_session *session, struct instant now);

/* The far side limits table updates, and stops reading while it gets too many (link_session_pause()). */
static inline bool
link_session_far_may_pause(const struct link_session *session)
{
    return (session->sender.features & LINK_FEATURE_LARGE_BATCHES) == 0;
}

/* In DOWN, when nothing is under way: the next dial comes after a pause. */
void link_session_arm_retry(struct link_session *session, struct instant now);

/* ACCEPTED or OPENED, in any state: greet it, perhaps in the place of another, or refuse it. */
void link_session_admit(struct link_session *session, const struct link_turn *turn);

/* The connection is gone or told to close, and link_session_note_end() has said why: to DOWN. */
void link_session_fall(struct link_session *session, const struct link_turn *turn);

/* To DOWN: nothing of the connection is remembered. The caller arms the next dial. */
void link_session_forget_connection(struct link_session *session);

/* We end it: note why, ERROR, close, fall. */
void link_session_break_off(struct link_session *session, const struct link_turn *turn,
    enum link_error_code error, struct span what, struct span detail);

/* EVENT_MESSAGE of the session's connection. */
void link_session_receive(struct link_session *session, const struct link_turn *turn);

/* Greeted, and its connection has just broken: keep what it needs to go on. false: it cannot. */
bool link_session_suspend(struct link_session *session, const struct link_turn *turn);

/* Whether one address may lead to any of the partner's bridges. */
bool link_session_may_be_balanced(const struct link_session *session);

/* How many dials through a balancer may meet other bridges before the search ends. */
uint32_t link_session_count_balanced_dials(const struct link_session *session);

/* In DOWN, a newcomer is to be greeted: this session's number is drawn, or taken from the suspended one. */
void link_session_choose_number(struct link_session *session, struct span bridge);

/* GREETING: whether both HELLOs say that the suspended session goes on. */
bool link_session_both_resume(const struct link_session *session, const struct link_hello *hello);

/* Nothing is left of it. `step` takes the memory that actions may point to. */
void link_session_forget_suspended(struct link_session *session, struct arena *step);

/* The session has not reconnected in time, so the break counts as a flap. Delivers CUT after a move. */
void link_session_end_reconnecting(struct link_session *session, const struct link_turn *turn);

/* Its window is over. */
void link_session_end_suspended(struct link_session *session, const struct link_turn *turn);

/* Note it, and end the session: a frame that may not be. */
void link_session_refuse_frame(struct link_session *session, const struct link_turn *turn,
    enum link_error_code error, struct span what, struct span detail);

/* Each sends one frame on the session's connection; ACK only when something is not acknowledged. */
void link_session_send_hello(struct link_session *session, const struct link_turn *turn);
void link_session_send_ping(struct link_session *session, const struct link_turn *turn);
void link_session_send_pong(
    struct link_session *session, const struct link_turn *turn, uint64_t number);
void link_session_send_ack(struct link_session *session, struct actions *actions);
void link_session_send_drain(struct link_session *session, struct actions *actions);

/* ERROR on any connection, and close it. */
void link_session_send_error(struct link_session *session, struct conn_id conn,
    enum link_error_code code, enum conn_cause cause, const char *text, struct actions *actions);

#endif
