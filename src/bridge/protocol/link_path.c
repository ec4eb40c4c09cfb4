/* SPDX-License-Identifier: Apache-2.0 */
/* link_path.c - see link_path.h. */
#include "bridge/protocol/link_path.h"

#include "base/minmax.h"

/* Base delays are forgotten after two periods: routes change, and clocks drift. */
#define PERIOD_NS (5 * SEC_NS)

/* A shorter queue cannot be told from the scheduling delays of two busy processes. */
#define QUEUE_MIN_NS (25 * MS_NS)

/* Bounds on values that depend on the far side's word. */
#define ROUND_TRIP_MAX_NS (10 * SEC_NS)
#define WINDOW_MAX        ((size_t)256 * 1024 * 1024)

/* On a full path that is slower than a megabit, the smallest window shrinks to what passes in this time. */
#define SLOW_WINDOW_NS  (250 * MS_NS)
#define SLOW_WINDOW_MIN ((size_t)8 * 1024)

/* The longest wait of an echo behind the far side's data that the window makes up for. */
#define BACKWARD_QUEUE_MAX_NS (2 * SEC_NS)

/* TCP delivers in order, so a loss delays acknowledgements by a round trip or more while the path has room. */
#define LOSSY_ROUND_TRIPS 3u

/* A queue that grows by a step from echo to echo, up to such a length, shows a path that has become much slower. */
#define SLOWDOWN_STEP_NS  (100 * MS_NS)
#define SLOWDOWN_STEPS    2u
#define SLOWDOWN_QUEUE_NS (500 * MS_NS)

void
link_path_init(struct link_path *path)
{
    *path = (struct link_path){ .window = LINK_WINDOW_MIN };
}

void
link_path_restart(struct link_path *path)
{
    path->repair_ns = 0;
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

/* A queue has formed at about this rate. */
static bool
is_full(const struct link_path *path)
{
    return path->rate < path->full_rate + path->full_rate / 8;
}

static uint64_t
bytes_in(const struct link_path *path, uint64_t duration_ns)
{
    return min_u64(path->rate * (duration_ns / US_NS) / (SEC_NS / US_NS), WINDOW_MAX);
}

static size_t
window_for(const struct link_path *path, uint64_t duration_ns)
{
    uint64_t slow = max_u64(bytes_in(path, SLOW_WINDOW_NS), SLOW_WINDOW_MIN);
    return max_u64(bytes_in(path, duration_ns),
        path->full_rate > 0 ? min_u64(slow, LINK_WINDOW_MIN) : LINK_WINDOW_MIN);
}

/*
 * The part of a backward queue that only a much slower direction causes. Echoes then come late and in clumps. The window must
 * last for the longest wait, and the bursts that they release do not show a full path.
 */
static uint64_t
clumping_ns(const struct link_path *path, uint64_t backward_queue_ns)
{
    return backward_queue_ns - min_u64(backward_queue_ns, 2 * (path->round_trip_ns + QUEUE_MIN_NS));
}

/* The queue that the window aims at on a full path. A call and its reply meet the queues of both directions. */
static uint64_t
allowed_queue_ns(const struct link_path *path)
{
    uint64_t allowed_ns = max_u64(path->round_trip_ns * 2 / 5, QUEUE_MIN_NS);
    return allowed_ns - min_u64(path->backward_queue_ns, allowed_ns) / 4 +
           clumping_ns(path, path->backward_queue_ns) * 2 / 5 + path->repair_ns;
}

/* A transfer that ends within a round trip says little about `rate`. The speed at which it arrives is the best guess for the next one. */
static void
watch_burst(struct link_path *path, const struct link_mark *echo, struct link_delivered delivered)
{
    struct link_burst *burst = &path->burst;
    uint64_t least_ns = max_u64(path->round_trip_ns / 4, QUEUE_MIN_NS / 2);
    uint64_t took_ns = max_u64(echo->echoed_ns - min_u64(burst->sent_ns, echo->echoed_ns),
        echo->clock_ns - min_u64(burst->arrived_ns, echo->clock_ns));
    uint64_t size =
        min_u64(delivered.total - min_u64(burst->delivered, delivered.total), WINDOW_MAX);
    if (!delivered.had_backlog && size > LINK_WINDOW_MIN) {
        path->burst_rate = max_u64(path->burst_rate, size * SEC_NS / max_u64(took_ns, least_ns));
    }
    if (took_ns >= least_ns || echo->in_flight == 0) {
        *burst = (struct link_burst){ echo->echoed_ns, echo->clock_ns, delivered.total };
    }
}

/* Only a sender with a backlog can find the path full. A lone burst also waits for TCP's pacing and for the processors. */
static void
update_rate(struct link_path *path, const struct link_mark *echo, bool had_backlog,
    uint64_t queue_ns, uint64_t now_ns)
{
    /* A clump's burst may wait as long as its echoes did. */
    uint64_t allowed_ns =
        allowed_queue_ns(path) + clumping_ns(path, path->backward_queue_ns) * 3 / 5;
    /* The bytes arrived no faster than they were sent, and a burst through a traffic shaper proves little. */
    uint64_t took_ns =
        max_u64(max_u64(now_ns - echo->echoed_ns, echo->flight_us * US_NS), QUEUE_MIN_NS / 2);
    uint64_t rate = min_u64(echo->in_flight, WINDOW_MAX) * SEC_NS / took_ns;
    /* On a slow line even the smallest window makes a long queue. */
    if (queue_ns <= 2 * allowed_ns || rate < LINK_WINDOW_MIN * (SEC_NS / SLOW_WINDOW_NS)) {
        path->rate = max_u64(path->rate, rate);
    }
    bool is_long = echo->in_flight > 2 * LINK_WINDOW_MIN || queue_ns > SLOW_WINDOW_NS;
    if (had_backlog && is_long && queue_ns > allowed_ns * 3 / 4 && rate > path->rate / 2) {
        path->full_rate = path->rate;
        path->burst_rate = 0;
    }
    bool has_rested = echo->echoed_ns > path->sampled_ns;
    path->sampled_ns = now_ns;
    path->round_rate = max_u64(path->round_rate, rate);
    path->round_queue_ns = min_u64(path->round_queue_ns, queue_ns);
    path->round_has_room = path->round_has_room && had_backlog && queue_ns < allowed_ns / 3;
    if (now_ns < path->round_end_ns && !has_rested) {
        return;
    }
    /* A low rate may only mean that there was little to send. A queue that never got short means a slower path. */
    if (path->round_queue_ns > allowed_ns && !has_rested) {
        path->rate = min_u64(path->rate, max_u64(path->round_rate, path->rate / 2));
        path->full_rate = had_backlog ? path->rate : path->full_rate;
        path->burst_rate = 0;
    } else if (path->round_has_room && !has_rested) {
        path->full_rate = 0;
    }
    path->round_has_room = true;
    path->round_end_ns = now_ns + path->round_trip_ns + allowed_ns + path->backward_queue_ns;
    path->round_rate = rate;
    path->round_queue_ns = queue_ns;
}

/*
 * After a steep fall of the rate, echoes are too rare for the rounds of update_rate(). An outage or a lost packet differs from it:
 * the queue is long at once, and then shrinks.
 */
static void
watch_slowdown(
    struct link_path *path, const struct link_mark *echo, uint64_t queue_ns, uint64_t took_ns)
{
    path->queue_steps = queue_ns > path->queue_ns + SLOWDOWN_STEP_NS ? path->queue_steps + 1 : 0;
    path->queue_ns = queue_ns;
    bool is_slowdown = path->queue_steps >= SLOWDOWN_STEPS && echo->in_flight >= SLOW_WINDOW_MIN &&
                       queue_ns > SLOWDOWN_QUEUE_NS + path->round_trip_ns + path->repair_ns;
    if (is_slowdown) {
        path->rate = min_u64(path->rate, max_u64(echo->in_flight * SEC_NS / (took_ns + 1), 1));
        path->full_rate = path->rate;
        path->burst_rate = 0;
    }
    bool lasts = path->slow_echo_ns > 0 && took_ns > path->round_trip_ns + SLOWDOWN_QUEUE_NS;
    path->slow_echo_ns = is_slowdown || lasts ? min_u64(took_ns, ROUND_TRIP_MAX_NS) : 0;
}

/* Until the path has been seen full at about this rate, window and pace leave more room to grow. */
static void
update_limits(struct link_path *path)
{
    bool full = is_full(path);
    uint64_t empty_ns = path->round_trip_ns + path->backward_queue_ns;
    uint64_t allowed_ns = allowed_queue_ns(path);
    path->window = window_for(path,
        empty_ns + (full ? allowed_ns : max_u64(allowed_ns, empty_ns * 2 / 5) + empty_ns * 2 / 5));
    /* On a slow line the smallest window would leave a queue, and the base delay would grow with each period. */
    path->probe_window = max_u64(bytes_in(path, empty_ns - empty_ns / 16 + path->repair_ns),
        path->full_rate > 0 ? SLOW_WINDOW_MIN / 2 : LINK_WINDOW_MIN);
    /* A whole window at once would overflow the queue of the bottleneck. */
    uint64_t fastest = max_u64(path->rate, path->burst_rate);
    bool is_local = link_path_is_short(path) && empty_ns < SLOW_WINDOW_NS / 2;
    path->pace = is_local || path->window <= LINK_WINDOW_MIN ? 0
                 : full                                      ? fastest + fastest / 4
                                                             : 2 * fastest;
    path->unpaced = max_u64(path->window / 8, LINK_WINDOW_MIN);
}

/* A probe that assumed a much higher rate has left a queue, which must not become the base delay. */
static void
repeat_outdated_probe(struct link_path *path)
{
    path->probing = path->probing || path->probe_window < path->probed_window / 2;
    if (path->probing) {
        path->probed_window = path->probe_window;
    }
}

void
link_path_sample(struct link_path *path, const struct link_mark *echo,
    struct link_delivered delivered, uint64_t now_ns)
{
    int64_t forward_ns = (int64_t)echo->clock_ns - (int64_t)echo->echoed_ns;
    int64_t backward_ns = (int64_t)now_ns - (int64_t)echo->clock_ns;
    /* The queue that a slowdown has left must not become the base delay. */
    if (path->slow_echo_ns > 0 && echo->in_flight > 2 * path->window) {
        path->period_end_ns = now_ns + PERIOD_NS;
    }
    update_base_delays(path, forward_ns, backward_ns, now_ns);
    /* Echoes wait behind the far side's data. That must not slow this direction. */
    uint64_t backward_queue_ns =
        min_u64((uint64_t)(backward_ns - base_ns(&path->backward)), BACKWARD_QUEUE_MAX_NS);
    /* The average follows a clump's wait up quickly and down slowly. */
    uint64_t weight = clumping_ns(path, backward_queue_ns) == 0     ? 8
                      : backward_queue_ns > path->backward_queue_ns ? 2
                                                                    : 64;
    path->backward_queue_ns = ((weight - 1) * path->backward_queue_ns + backward_queue_ns) / weight;
    watch_burst(path, echo, delivered);
    uint64_t queue_ns = (uint64_t)(forward_ns - base_ns(&path->forward));
    update_rate(path, echo, delivered.had_backlog, queue_ns, now_ns);
    watch_slowdown(path, echo, queue_ns, now_ns - echo->echoed_ns);
    update_limits(path);
    repeat_outdated_probe(path);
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

/* The smallest window fills a slow, short path without a queue that could be told from noise. */
bool
link_path_is_growing(const struct link_path *path)
{
    return !is_full(path) &&
           (path->window > 2 * LINK_WINDOW_MIN || clumping_ns(path, path->backward_queue_ns) > 0);
}

uint64_t
link_path_age_ns(const struct link_path *path, uint64_t far_ns, uint64_t now_ns)
{
    int64_t age_ns = (int64_t)now_ns - (int64_t)far_ns - base_ns(&path->backward) +
                     (int64_t)(path->round_trip_ns / 2);
    return path->measured && age_ns > 0 ? (uint64_t)age_ns : 0;
}
