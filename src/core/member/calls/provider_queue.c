/* SPDX-License-Identifier: Apache-2.0 */
/* provider_queue.c - see provider_queue.h. The simulator's scenario "guards" measures the effect of each constant. */
#include "core/member/calls/provider_queue.h"

#include "base/minmax.h"

/* A round has at least so many answers, and lasts for at least this part of a timeout. */
#define ROUND_ANSWERS      3u
#define ROUND_DIVISOR      16u
#define GROWING_ROUNDS_MIN 3u

/* Work is wasted from two late answers on, if they are more than one in 16. */
#define WASTED_MIN     2u
#define WASTED_DIVISOR 16u

/* Throughput is averaged over at least so many answers, and over one and a half timeouts; but not over more timeouts than this. */
#define THROUGHPUT_ANSWERS      UINT64_C(96)
#define THROUGHPUT_TIMEOUTS_MAX 4u
#define ANSWER_SCALE            16u

/* The error of predictions is averaged over about so many answers. */
#define ERROR_ANSWERS 16u

/* The front stays while less than one in so many of the calls behind it is answered. */
#define OVERTAKERS_DIVISOR 8u

/* A jumper takes less than this part of the usual delay. */
#define JUMPER_DELAY_DIVISOR 8u

/* The share of quick results is taken over half to all of so many calls. */
#define RECENT_CALLS_MAX 1024u

/* Two thresholds keep a share near one of them from switching the limit on and off, which is worse than either. */
#define MANY_QUICK_PERCENT 30u
#define FEW_QUICK_PERCENT  24u

/* So many quick answers in a row show that the provider has become faster. */
#define QUICK_ANSWERS 3u

/* One slow call says little about the next, so the base delay rises by this part of the difference, unless that call was late. */
#define BASE_RISE_DIVISOR 4u

/*
 * So many stragglers end a limit, if their count is over half that of timely answers. It fades more slowly, so that is about one call
 * in five. A straggler that was alone counts twice.
 */
#define STRAGGLERS_MIN     4u
#define STRAGGLERS_DIVISOR 2u

/* A provider has stalled once so many calls have expired without any answer. */
#define STALL_CALLS 3u

/* A provider that is silent for so many timeouts is not working on expired calls. */
#define SILENT_TIMEOUTS 2u

/* The calls behind the front, without jumpers. */
static uint64_t
count_behind(const struct provider_queue *queue)
{
    uint64_t behind = queue->sent - queue->front;
    return behind - min_u64(behind, queue->jumpers - queue->front_jumpers);
}

uint64_t
provider_queue_length(const struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    uint64_t behind = count_behind(queue);
    bool counts_expired =
        queue->runs_expired && instant_between(queue->front_at, now) < SILENT_TIMEOUTS * timeout_ns;
    return counts_expired ? behind : min_u64(behind, queue->open);
}

uint64_t
provider_queue_predict(const struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    return (provider_queue_length(queue, timeout_ns, now) + 1) * queue->per_call_ns;
}

bool
provider_queue_is_growing(const struct provider_queue *queue)
{
    return queue->growing_rounds >= GROWING_ROUNDS_MIN;
}

bool
provider_queue_wastes_work(const struct provider_queue *queue, uint64_t timeout_ns)
{
    return (queue->wasted >= WASTED_MIN && queue->wasted * ANSWER_SCALE > 2 * queue->stragglers &&
               queue->wasted > queue->timely / WASTED_DIVISOR) ||
           (queue->runs_expired && queue->front_delay_ns > timeout_ns);
}

bool
provider_queue_has_stalled(
    const struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    return queue->unanswered >= STALL_CALLS && queue->stragglers < ANSWER_SCALE / 4 &&
           queue->unanswered_timeout_ns >= timeout_ns / 2 &&
           queue->base_delay_ns >= timeout_ns / 8 &&
           instant_between(queue->progress_at, now) > timeout_ns;
}

/* The error stays: durations that vary widely keep doing so. */
static void
forget_measurements(struct provider_queue *queue)
{
    *queue = (struct provider_queue){
        .open = queue->open,
        .sent = queue->sent,
        .sent_at = queue->sent_at,
        .front = queue->front,
        .front_at = queue->front_at,
        .jumpers = queue->jumpers,
        .front_jumpers = queue->front_jumpers,
        .recent_calls = queue->recent_calls,
        .has_many_quick = queue->has_many_quick,
        .recent_quick_results = queue->recent_quick_results,
        .answered_at = queue->answered_at,
        .progress_at = queue->progress_at,
        .error_ns = queue->error_ns,
        .stragglers = queue->stragglers,
        .halved_at = queue->halved_at,
    };
}

void
provider_queue_forget_if_idle(struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    if (queue->open == 0 && queue->per_call_ns > 0 &&
        instant_between(queue->answered_at, now) > timeout_ns / 2 * 3 &&
        instant_between(queue->sent_at, now) > timeout_ns / 2 * 3) {
        forget_measurements(queue);
    }
}

struct provider_call
provider_queue_send(struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    const struct provider_call call = {
        .number = queue->sent + 1,
        .timeout_ns = timeout_ns,
        .predicted_ns = provider_queue_predict(queue, timeout_ns, now),
        .sent_at = now,
        .jumpers = queue->jumpers,
        .ahead = count_behind(queue),
        .was_alone = provider_queue_length(queue, timeout_ns, now) == 0,
    };
    queue->sent++;
    queue->sent_at = now;
    queue->open++;
    if (++queue->recent_calls == RECENT_CALLS_MAX) {
        queue->recent_calls /= 2;
        queue->recent_quick_results /= 2;
    }
    queue->has_many_quick &=
        queue->recent_quick_results * 100 >= queue->recent_calls * FEW_QUICK_PERCENT;
    return call;
}

void
provider_queue_close(struct provider_queue *queue)
{
    queue->open--;
}

/* Whether a call fits its timeout only if it hardly waits. Its delay then cannot double, which other evidence of a queue needs. */
static bool
is_slow(const struct provider_queue *queue, uint64_t timeout_ns)
{
    return queue->base_delay_ns >= timeout_ns / 2 && queue->base_delay_ns <= timeout_ns;
}

/* Whether the front has passed the call by more than the reordering of a few workers. */
static bool
was_overtaken(const struct provider_queue *queue, const struct provider_call *call)
{
    return queue->front - min_u64(queue->front, call->number) > (queue->sent - queue->front) / 4;
}

/* Whether a call that has expired did so in a queue, and newer calls wait in it. Otherwise it was merely slow. */
static bool
expired_in_queue(
    const struct provider_queue *queue, const struct provider_call *call, struct instant now)
{
    return queue->open > 0 && instant_between(queue->sent_at, now) < call->timeout_ns / 4 * 3 &&
           queue->front_delay_ns >= max_u64(call->timeout_ns / 2, 2 * queue->base_delay_ns) &&
           !was_overtaken(queue, call);
}

static void
age_counts(struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    if (instant_between(queue->halved_at, now) > timeout_ns) {
        queue->halved_at = now;
        queue->timely /= 2;
        queue->wasted /= 2;
        queue->stragglers = queue->stragglers / 4 * 3;
    }
}

/* Calls with a much shorter timeout than the others may expire however well the provider does. */
static void
count_unanswered(struct provider_queue *queue, const struct provider_call *call)
{
    if (queue->unanswered == 0 || call->timeout_ns / 2 > queue->unanswered_timeout_ns) {
        queue->unanswered = 0;
        queue->unanswered_timeout_ns = call->timeout_ns;
    }
    queue->unanswered += call->timeout_ns >= queue->unanswered_timeout_ns / 2;
}

/* For a call that has expired. true: it is a straggler. A call whose timeout never had a chance is none. */
static bool
count_straggler(struct provider_queue *queue, const struct provider_call *call)
{
    bool is_overtaken = was_overtaken(queue, call) && queue->front_delay_ns < call->timeout_ns;
    bool was_alone = call->ahead == 0 || (call->was_alone && !queue->runs_expired);
    if ((!is_overtaken && !was_alone) || call->timeout_ns < queue->base_delay_ns / 2) {
        return false;
    }
    queue->stragglers += is_overtaken ? ANSWER_SCALE : 2 * ANSWER_SCALE;
    if (queue->stragglers >= STRAGGLERS_MIN * ANSWER_SCALE &&
        queue->stragglers * STRAGGLERS_DIVISOR > queue->timely * ANSWER_SCALE) {
        uint32_t timely = queue->timely;
        forget_measurements(queue);
        queue->timely = timely;
    }
    return true;
}

/*
 * A slow function gives few answers once the limit is too high. Each call that expires against the prediction lowers it a little,
 * until that call would have been refused.
 */
static void
lower_throughput(struct provider_queue *queue, const struct provider_call *call)
{
    if (is_slow(queue, call->timeout_ns) && call->predicted_ns > 0 &&
        call->predicted_ns <= call->timeout_ns &&
        queue->per_call_ns <= call->timeout_ns / (call->ahead + 1)) {
        queue->busy_ns += queue->busy_ns / 16;
        queue->per_call_ns += queue->per_call_ns / 16;
    }
}

/* A provider that stops cancelled calls sends no late answers. Its queue shows when the calls just behind the front expire. */
void
provider_queue_note_abandoned(
    struct provider_queue *queue, const struct provider_call *call, struct instant now)
{
    /* The end of a batch expires all at once and harms nobody, unless further calls keep coming. */
    bool counts = call->number <= queue->front + 1 ||
                  instant_between(queue->sent_at, now) < call->timeout_ns / 16;
    bool has_expired = instant_between(call->sent_at, now) >= call->timeout_ns / 8 * 7;
    age_counts(queue, call->timeout_ns, now);
    if (has_expired && !count_straggler(queue, call) && call->number > queue->front) {
        count_unanswered(queue, call);
        lower_throughput(queue, call);
    }
    queue->wasted += has_expired && instant_between(queue->front_at, now) < call->timeout_ns / 4 &&
                     counts && expired_in_queue(queue, call, now);
}

void
provider_queue_note_forwarded(const struct provider_queue *queue, struct provider_call *call)
{
    call->jumpers = queue->jumpers;
}

void
provider_queue_note_unsent(struct provider_queue *queue, const struct provider_call *call)
{
    queue->jumpers += call->number > queue->front;
}

/* The time between answers shows the provider's limit only while calls wait, or were expected to. */
static void
measure_throughput(
    struct provider_queue *queue, const struct provider_call *call, struct instant now)
{
    uint64_t delay_ns = instant_between(call->sent_at, now);
    uint64_t gap_ns = min_u64(instant_between(queue->answered_at, now), delay_ns);
    queue->answered_at = now;
    if (max_u64(queue->front_delay_ns, call->predicted_ns) < call->timeout_ns / 4) {
        return;
    }
    queue->busy_ns += gap_ns;
    queue->busy_answers += ANSWER_SCALE;
    bool has_enough = queue->busy_answers > ANSWER_SCALE * THROUGHPUT_ANSWERS;
    if (queue->busy_ns >
        (has_enough ? call->timeout_ns / 2 * 3 : THROUGHPUT_TIMEOUTS_MAX * call->timeout_ns)) {
        queue->busy_answers -= queue->busy_answers / 4;
        queue->busy_ns -= queue->busy_ns / 4;
    }
    queue->per_call_ns = queue->busy_ns * ANSWER_SCALE / queue->busy_answers;
}

/* The error is scaled to a delay of one timeout. A prediction counts whole calls, so being off by one is no error. */
static void
measure_error(struct provider_queue *queue, const struct provider_call *call, uint64_t delay_ns)
{
    uint64_t larger_ns = max_u64(call->predicted_ns, delay_ns);
    if (call->predicted_ns >= call->timeout_ns / 4 && larger_ns > 0) {
        uint64_t exact_ns = min_u64(call->predicted_ns, delay_ns) + queue->per_call_ns;
        uint64_t permille = (larger_ns - min_u64(larger_ns, exact_ns)) * 1000 / larger_ns;
        uint64_t error_ns = call->timeout_ns / 1000 * permille;
        queue->error_ns = (queue->error_ns * (ERROR_ANSWERS - 1) + error_ns) / ERROR_ANSWERS;
    }
}

static void
measure_growth(struct provider_queue *queue, uint64_t timeout_ns, struct instant now)
{
    struct provider_round *round = &queue->round;
    round->least_delay_ns = queue->round_answers++ == 0
                                ? queue->front_delay_ns
                                : min_u64(round->least_delay_ns, queue->front_delay_ns);
    if (queue->round_answers < ROUND_ANSWERS ||
        instant_between(queue->round_began, now) < timeout_ns / ROUND_DIVISOR) {
        return;
    }
    round->behind = count_behind(queue);
    bool grew = round->least_delay_ns > queue->last_round.least_delay_ns &&
                round->behind > queue->last_round.behind;
    queue->growing_rounds = grew ? queue->growing_rounds + 1 : 0;
    queue->last_round = *round;
    queue->round_answers = 0;
    queue->round_began = now;
}

/*
 * Refused calls measure nothing, so the throughput could stay too low for ever. Each call that hardly waits, although a long delay
 * was predicted, raises it by an eighth. The step is smaller for a slow function, since one call too many expires there.
 */
static void
probe_throughput(struct provider_queue *queue, const struct provider_call *call, uint64_t delay_ns)
{
    uint64_t wait_ns = delay_ns - min_u64(delay_ns, queue->base_delay_ns);
    bool was_near_limit = call->predicted_ns + queue->per_call_ns >= call->timeout_ns / 2;
    bool was_quick = wait_ns < call->predicted_ns / 16 ||
                     delay_ns + 4 * queue->error_ns < call->predicted_ns / 4 * 3;
    if (queue->wasted == 0 && was_near_limit && was_quick) {
        uint64_t divisor = is_slow(queue, call->timeout_ns) && !call->was_alone ? 32 : 9;
        queue->busy_ns -= queue->busy_ns / divisor;
        queue->per_call_ns -= queue->per_call_ns / divisor;
    }
}

/* true: this call is the front now. */
static bool
move_front(struct provider_queue *queue, const struct provider_call *call, struct instant now)
{
    if (call->number <= queue->front) {
        return false;
    }
    uint64_t length = provider_queue_length(queue, call->timeout_ns, now);
    uint64_t newer = queue->sent - call->number;
    uint64_t overtaken = length - min_u64(length, newer);
    queue->overtakers += ANSWER_SCALE;
    if (queue->overtakers * OVERTAKERS_DIVISOR < overtaken * ANSWER_SCALE) {
        return false;
    }
    queue->overtakers = (queue->overtakers - ANSWER_SCALE) * newer / (queue->sent - queue->front);
    queue->front = call->number;
    queue->front_jumpers = call->jumpers;
    queue->front_at = now;
    queue->front_delay_ns = instant_between(call->sent_at, now);
    return true;
}

/* true: so many calls get a quick result that refusing calls would lose more than it saves. */
static bool
count_quick_result(struct provider_queue *queue)
{
    bool are_many = ++queue->recent_quick_results * 100 > queue->recent_calls * MANY_QUICK_PERCENT;
    if (are_many && !queue->has_many_quick && queue->recent_calls >= RECENT_CALLS_MAX / 4) {
        forget_measurements(queue);
        queue->has_many_quick = true;
    }
    return are_many || queue->has_many_quick;
}

/* Whether older calls behind the front are unanswered. The first calls of a batch are quick too, but in order. */
static bool
overtakes(const struct provider_queue *queue, const struct provider_call *call)
{
    uint64_t jumped = queue->jumpers - queue->front_jumpers;
    return call->number > queue->front + 1 + jumped;
}

/* true: the call is a jumper. */
static bool
count_jumper(struct provider_queue *queue, const struct provider_call *call,
    enum provider_answer answer, uint64_t delay_ns)
{
    bool is_result = answer == PROVIDER_ANSWER_TIMELY;
    if (delay_ns >= queue->usual_delay_ns / JUMPER_DELAY_DIVISOR ||
        (!is_result && answer != PROVIDER_ANSWER_ERROR)) {
        return false;
    }
    if ((is_result && count_quick_result(queue)) || !overtakes(queue, call)) {
        return false;
    }
    queue->jumpers++;
    return true;
}

static void
forget_if_faster(struct provider_queue *queue, const struct provider_call *call, uint64_t delay_ns)
{
    bool is_quick = call->was_alone && delay_ns < queue->base_delay_ns / 4 &&
                    queue->error_ns < call->timeout_ns / 32;
    queue->quick_answers = is_quick ? queue->quick_answers + 1 : 0;
    if (queue->quick_answers == QUICK_ANSWERS) {
        forget_measurements(queue);
    }
}

/*
 * A function that has become slower than its timeout looks like a queue at first. It is none if the calls stay as late behind a
 * quarter of the calls. A limit would then only fall further, and refuse calls after the function has recovered.
 */
static void
forget_if_merely_slow(
    struct provider_queue *queue, const struct provider_call *call, uint64_t delay_ns)
{
    struct provider_sample *deepest = &queue->deepest_late;
    if (call->ahead > deepest->ahead) {
        *deepest = (struct provider_sample){ call->ahead, delay_ns };
    } else if (call->ahead < deepest->ahead / 4 && delay_ns >= deepest->delay_ns / 8 * 7) {
        forget_measurements(queue);
    }
}

static void
measure_base_delay(
    struct provider_queue *queue, const struct provider_call *call, uint64_t delay_ns)
{
    if (queue->base_delay_ns == 0 ||
        (delay_ns < queue->base_delay_ns && queue->quick_answers == 0)) {
        queue->base_delay_ns = max_u64(delay_ns, 1);
    } else if (call->was_alone && delay_ns > queue->base_delay_ns) {
        uint64_t divisor = delay_ns > call->timeout_ns && call->ahead == 0 ? 1 : BASE_RISE_DIVISOR;
        queue->base_delay_ns += (delay_ns - queue->base_delay_ns) / divisor;
    }
}

void
provider_queue_note_answer(struct provider_queue *queue, const struct provider_call *call,
    enum provider_answer answer, struct instant now)
{
    uint64_t delay_ns = instant_between(call->sent_at, now);
    /* With one worker, the call started when the one before it ended. With several, it started up to a run time earlier. */
    uint64_t started_after_ns = instant_between(call->sent_at, queue->answered_at);
    if (answer == PROVIDER_ANSWER_TIMELY) {
        queue->deepest_late.ahead = 0;
        forget_if_faster(queue, call, delay_ns);
    } else if (answer == PROVIDER_ANSWER_LATE && call->number > queue->front) {
        forget_if_merely_slow(queue, call, delay_ns);
    }
    if (count_jumper(queue, call, answer, delay_ns)) {
        return;
    }
    bool is_front = move_front(queue, call, now);
    if (answer == PROVIDER_ANSWER_SKIPPED) {
        return;
    }
    age_counts(queue, call->timeout_ns, now);
    if (answer != PROVIDER_ANSWER_LATE || !is_slow(queue, call->timeout_ns)) {
        queue->unanswered = 0;
        queue->progress_at = now;
    }
    queue->usual_delay_ns = (3 * queue->usual_delay_ns + delay_ns) / 4;
    queue->timely += answer != PROVIDER_ANSWER_LATE;
    queue->wasted += answer == PROVIDER_ANSWER_LATE && expired_in_queue(queue, call, now);
    measure_throughput(queue, call, now);
    if (!is_front) {
        return;
    }
    probe_throughput(queue, call, delay_ns);
    measure_base_delay(queue, call, delay_ns);
    queue->runs_expired |=
        answer == PROVIDER_ANSWER_LATE &&
        started_after_ns > call->timeout_ns + queue->base_delay_ns + call->timeout_ns / 16;
    measure_error(queue, call, delay_ns);
    measure_growth(queue, call->timeout_ns, now);
}
