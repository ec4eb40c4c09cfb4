/* SPDX-License-Identifier: Apache-2.0 */
/* stop_notice.c - see stop_notice.h. */
#include "core/member/peers/stop_notice.h"

/* A bridge with a leave_time stays connected until its open calls end, which is within their usual timeout. */
#define OPEN_CALLS_NS (30 * SEC_NS)

void
stop_notice_receive(struct stop_notice *stop, const struct peer_text *instance_id,
    uint64_t grace_ns, struct instant now)
{
    stop->state = grace_ns > 0 ? STOP_RESTARTING : STOP_STOPPING;
    stop->instance_id = *instance_id;
    stop->grace_ns = grace_ns;
    stop->asks_for_hold = false;
    stop->until = instant_after(now, OPEN_CALLS_NS + grace_ns + STOP_DRAIN_NS);
}

void
stop_notice_disconnect(struct stop_notice *stop, struct instant now)
{
    stop->until = instant_after(now, stop->grace_ns);
}

bool
stop_notice_expire(struct stop_notice *stop, struct instant now)
{
    bool is_over = stop->state == STOP_RESTARTING && instant_reached(stop->until, now);
    if (is_over) {
        stop->state = STOP_STOPPING;
    }
    return is_over;
}

void
stop_notice_end_restart(struct stop_notice *stop)
{
    if (stop->state == STOP_RESTARTING) {
        stop->state = STOP_STOPPING;
    }
}

void
stop_notice_meet(struct stop_notice *stop, struct span instance_id, struct instant now)
{
    if (stop->state != STOP_RUNNING &&
        !span_equal(peer_text_span(&stop->instance_id), instance_id)) {
        stop->state = STOP_RUNNING;
        stop->returned_at = now;
    }
}

void
stop_notice_ask_for_hold(struct stop_notice *stop)
{
    stop->asks_for_hold = stop->state == STOP_RESTARTING;
}

void
stop_notice_note_held(struct stop_notice *stop)
{
    stop->has_held_for_us = true;
}

void
stop_notice_send(struct stop_notice *stop)
{
    stop->own = STOP_NOTICE_SENT;
}

void
stop_notice_confirm(struct stop_notice *stop)
{
    if (stop->own == STOP_NOTICE_SENT) {
        stop->own = STOP_NOTICE_CONFIRMED;
    }
}
