/* SPDX-License-Identifier: Apache-2.0 */
/* link_admission.c - see link_admission.h. */
#include "bridge/link/link_admission.h"

#include "base/minmax.h"

#define RATE_LIFETIME_NS (10 * SEC_NS)

/* Refused calls bring no new measurement. So an estimate of this age lets a call through, which then corrects it. */
#define ESTIMATE_OLD_NS (1500 * MS_NS)

/* Overload needs at least so many samples of growth, and ends when no call has been refused for a while. */
#define OVERLOAD_SAMPLES  4u
#define OVERLOAD_HOLD_NS  (2 * SEC_NS)
#define OVERLOAD_DELAY_MS 1000u

void
link_admission_sample(struct link_admission *admission, const struct link_queue *queue,
    uint64_t sent, struct instant now)
{
    uint64_t bytes = sent - admission->sampled_sent;
    uint64_t elapsed_ms = instant_between(admission->sampled_at, now) / MS_NS;
    if (admission->busy && (bytes == 0 || elapsed_ms == 0)) {
        return; /* one frame can take longer than an interval */
    }
    uint64_t rate = admission->busy ? bytes * 1000 / elapsed_ms : 0;
    /* While the rate still rises, as in TCP's slow start, it says little about the time to come. */
    bool rising = rate > admission->sampled_rate + admission->sampled_rate / 2;
    /* Nor does a sharp fall, as when one direction stalls. A lasting one shows in the next sample. */
    bool falling = rate < admission->sampled_rate - admission->sampled_rate / 3;
    if (rate > 0 && !rising && !falling) {
        admission->rate = (rate + admission->sampled_rate) / 2;
        admission->rate_until = instant_after(now, RATE_LIFETIME_NS);
    } else {
        admission->rate = max_u64(admission->rate, rate);
    }
    bool grew =
        admission->busy && !falling &&
        (admission->has_refused || queue->backlog > admission->sampled_backlog + bytes / 16);
    admission->growing = grew ? admission->growing + 1 : 0;
    admission->growing_since = grew ? admission->growing_since : now;
    admission->longest_ns = admission->busy ? admission->longest_ns : 0;
    admission->has_refused = false;
    admission->busy = queue->memory > 0;
    admission->sampled_at = now;
    admission->sampled_sent = sent;
    admission->sampled_backlog = queue->backlog;
    admission->sampled_rate = rate;
}

void
link_admission_interrupt(struct link_admission *admission)
{
    admission->busy = false;
    admission->rate_until = (struct instant){ .ns = 0 };
}

bool
link_admission_allows(struct link_admission *admission, const struct link_queue *queue, size_t size,
    uint64_t time_ns, struct instant now)
{
    uint64_t rate = link_admission_rate(admission, now);
    if (rate == 0 ||
        (queue->memory == 0 && instant_between(admission->sampled_at, now) > ESTIMATE_OLD_NS)) {
        return true;
    }
    uint8_t lane = link_queue_choose_lane(queue, size, rate, now);
    size_t ahead = queue->lanes[lane].backlog;
    uint64_t wait_ms = link_queue_bytes_until(queue, lane, ahead) * 1000 / rate;
    /* A message that expires half sent has wasted the link, so the wait for others gets a margin. */
    uint64_t bytes = link_queue_bytes_until(queue, lane, ahead + size);
    bool is_late = (bytes + (bytes - size) / 4) * 1000 / rate > time_ns / MS_NS;
    admission->longest_ns = max_u64(admission->longest_ns, time_ns);
    uint64_t half_ns = admission->longest_ns / 2;
    bool is_overload = !instant_reached(admission->overloaded_until, now) ||
                       (admission->growing >= OVERLOAD_SAMPLES && wait_ms > half_ns / MS_NS &&
                           (is_late || instant_between(admission->growing_since, now) > half_ns));
    if (is_overload && wait_ms > OVERLOAD_DELAY_MS) {
        admission->overloaded_until = instant_after(now, OVERLOAD_HOLD_NS);
        return false;
    }
    admission->has_refused = admission->has_refused || is_late;
    return !is_late;
}

void
link_admission_note_result(struct link_admission *admission, uint64_t route_id, size_t size)
{
    struct link_result_sizes *result = &admission->results[route_id % LINK_RESULT_HISTORY];
    result->sizes[1] = result->route_id == route_id ? result->sizes[0] : (uint32_t)size;
    result->sizes[0] = (uint32_t)size;
    result->route_id = route_id;
    result->is_refused = false;
}

size_t
link_admission_expected_result(
    const struct link_admission *admission, uint64_t route_id, struct instant now)
{
    const struct link_result_sizes *result = &admission->results[route_id % LINK_RESULT_HISTORY];
    if (result->route_id != route_id) {
        return LINK_SMALL_SIZE_MAX + 1;
    }
    size_t size = min_u64(result->sizes[0], result->sizes[1]);
    bool is_old =
        result->is_refused && instant_between(result->refused_since, now) > ESTIMATE_OLD_NS;
    return is_old ? min_u64(size, LINK_SMALL_SIZE_MAX) : size;
}

void
link_admission_note_verdict(
    struct link_admission *admission, uint64_t route_id, bool admitted, struct instant now)
{
    struct link_result_sizes *result = &admission->results[route_id % LINK_RESULT_HISTORY];
    if (result->route_id == route_id) {
        result->refused_since = result->is_refused ? result->refused_since : now;
        result->is_refused = !admitted;
    }
}
