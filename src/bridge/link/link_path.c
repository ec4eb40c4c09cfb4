/* SPDX-License-Identifier: Apache-2.0 */
/* link_path.c - see link_path.h. */
#include "bridge/link/link_path.h"

#include "base/minmax.h"

/* Base delays are forgotten after two periods: routes change, and clocks drift. */
#define PERIOD_NS (5 * SEC_NS)

/* A shorter queue cannot be told from the scheduling delays of two busy processes. */
#define QUEUE_MIN_NS (25 * MS_NS)

/* Bounds on values that depend on the far side's word. */
#define ROUND_TRIP_MAX_NS (10 * SEC_NS)
#define WINDOW_MAX        ((size_t)256 * 1024 * 1024)

/* TCP delivers in order, so a loss delays acknowledgements by a round trip or more while the path has room. */
#define LOSSY_ROUND_TRIPS 3u

void
link_path_init(struct link_path *path)
{
    *path = (struct link_path){ .window = LINK_WINDOW_MIN };
}

void
link_path_restart(struct link_path *path)
{
    path->rate = 0;
    path->full_rate = 0;
    path->repair_ns = 0;
    path->pace = 0;
    path->round_rate = 0;
    path->window = LINK_WINDOW_MIN;
    path->probing = false;
}

static int64_t
base_ns(const struct link_base_delay *base)
{
    return base->current_ns < base->previous_ns ? base->current_ns : base->previous_ns;
}

static void
note_delay(struct link_base_delay *base, int64_t delay_ns, bool new_period)
{
    if (new_period) {
        base->previous_ns = base->current_ns;
    }
    if (new_period || delay_ns < base->current_ns) {
        base->current_ns = delay_ns;
    }
}

static void
update_base_delays(struct link_path *path, int64_t forward_ns, int64_t backward_ns, uint64_t now_ns)
{
    bool new_period = now_ns >= path->period_end_ns;
    note_delay(&path->forward, forward_ns, new_period);
    note_delay(&path->backward, backward_ns, new_period);
    if (new_period) {
        path->period_end_ns = now_ns + PERIOD_NS;
        path->probing = path->measured;
    }
    /* A negative round trip means that one clock has stood still, as in a suspended machine. */
    if (!path->measured || base_ns(&path->forward) + base_ns(&path->backward) < 0) {
        path->forward = (struct link_base_delay){ forward_ns, forward_ns };
        path->backward = (struct link_base_delay){ backward_ns, backward_ns };
        path->measured = true;
    }
    path->round_trip_ns =
        min_u64((uint64_t)(base_ns(&path->forward) + base_ns(&path->backward)), ROUND_TRIP_MAX_NS);
}

static size_t
window_for(const struct link_path *path, uint64_t duration_ns)
{
    return min_u64(max_u64(path->rate * (duration_ns / US_NS) / (SEC_NS / US_NS), LINK_WINDOW_MIN),
        WINDOW_MAX);
}

/* The queue that the window aims at on a full path. A call and its reply meet the queues of both directions. */
static uint64_t
allowed_queue_ns(const struct link_path *path)
{
    uint64_t allowed_ns = max_u64(path->round_trip_ns * 2 / 5, QUEUE_MIN_NS);
    return allowed_ns - min_u64(path->backward_queue_ns, allowed_ns) / 4 + path->repair_ns;
}

static void
update_rate(
    struct link_path *path, const struct link_mark *echo, uint64_t queue_ns, uint64_t now_ns)
{
    uint64_t allowed_ns = allowed_queue_ns(path);
    /* The bytes arrived no faster than they were sent, and a burst through a traffic shaper proves little. */
    uint64_t took_ns =
        max_u64(max_u64(now_ns - echo->echoed_ns, echo->flight_us * US_NS), QUEUE_MIN_NS / 2);
    uint64_t rate = min_u64(echo->in_flight, WINDOW_MAX) * SEC_NS / took_ns;
    if (queue_ns <= 2 * allowed_ns) {
        path->rate = max_u64(path->rate, rate);
    }
    if (queue_ns > allowed_ns * 3 / 4 && echo->in_flight > 2 * LINK_WINDOW_MIN &&
        rate > path->rate / 2) {
        path->full_rate = path->rate;
    }
    path->round_rate = max_u64(path->round_rate, rate);
    path->round_queue_ns = min_u64(path->round_queue_ns, queue_ns);
    if (now_ns < path->round_end_ns) {
        return;
    }
    /* A low rate may only mean that there was little to send. A queue that never got short means a slower path. */
    if (path->round_queue_ns > allowed_ns) {
        path->rate = min_u64(path->rate, max_u64(path->round_rate, path->rate / 2));
        path->full_rate = path->rate;
    }
    path->round_end_ns = now_ns + path->round_trip_ns + allowed_ns;
    path->round_rate = rate;
    path->round_queue_ns = queue_ns;
}

/* Until the path has been seen full at about this rate, window and pace leave more room to grow. */
static void
update_limits(struct link_path *path)
{
    bool is_full = path->rate < path->full_rate + path->full_rate / 8;
    uint64_t empty_ns = path->round_trip_ns + path->backward_queue_ns;
    path->window =
        window_for(path, empty_ns + allowed_queue_ns(path) + (is_full ? 0 : empty_ns * 2 / 5));
    path->probe_window = window_for(path, empty_ns - empty_ns / 16 + path->repair_ns);
    /* A whole window at once would overflow the queue of the bottleneck. */
    path->pace = link_path_is_short(path) || path->window == LINK_WINDOW_MIN
                     ? 0
                     : path->rate + (is_full ? path->rate / 4 : path->rate);
    path->unpaced = max_u64(path->window / 8, LINK_WINDOW_MIN);
}

void
link_path_sample(struct link_path *path, const struct link_mark *echo, uint64_t now_ns)
{
    int64_t forward_ns = (int64_t)echo->clock_ns - (int64_t)echo->echoed_ns;
    int64_t backward_ns = (int64_t)now_ns - (int64_t)echo->clock_ns;
    update_base_delays(path, forward_ns, backward_ns, now_ns);
    /* Echoes wait behind the far side's data. That must not slow this direction. */
    uint64_t backward_queue_ns = min_u64((uint64_t)(backward_ns - base_ns(&path->backward)),
        2 * (path->round_trip_ns + QUEUE_MIN_NS));
    path->backward_queue_ns = (7 * path->backward_queue_ns + backward_queue_ns) / 8;
    update_rate(path, echo, (uint64_t)(forward_ns - base_ns(&path->forward)), now_ns);
    update_limits(path);
}

/* Loss with a long queue is congestion, and a larger window would add to it. */
void
link_path_note_socket(struct link_path *path, bool retransmitted, uint64_t queue_ns)
{
    if (queue_ns > path->round_trip_ns / 2) {
        path->repair_ns -= path->repair_ns / 4;
    } else if (!retransmitted) {
        path->repair_ns -= path->repair_ns / 16;
    } else if (queue_ns < path->round_trip_ns / 4) {
        path->repair_ns = min_u64(
            path->repair_ns + path->round_trip_ns / 2, LOSSY_ROUND_TRIPS * path->round_trip_ns);
    }
}

uint64_t
link_path_age_ns(const struct link_path *path, uint64_t far_ns, uint64_t now_ns)
{
    int64_t age_ns = (int64_t)now_ns - (int64_t)far_ns - base_ns(&path->backward) +
                     (int64_t)(path->round_trip_ns / 2);
    return path->measured && age_ns > 0 ? (uint64_t)age_ns : 0;
}
