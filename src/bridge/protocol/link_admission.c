/* SPDX-License-Identifier: Apache-2.0 */
/* link_admission.c - see link_admission.h. */
#include "bridge/protocol/link_admission.h"

#include "base/minmax.h"

#define RATE_LIFETIME_NS (10 * SEC_NS)

/* Refused calls bring no new measurement. So an estimate of this age lets a call through, which then corrects it. */
#define ESTIMATE_OLD_NS (1500 * MS_NS)

/* A smaller sample is extended. One frame can take longer than an interval, and only urgent calls pass a window that has shrunk. */
#define SAMPLE_SIZE_MIN 2048u

/* The wait that a steady overload is held to. */
#define TARGET_WAIT_NS SEC_NS

/* An overload ends when no call has been refused for this time, and for the pause between its batches. */
#define OVERLOAD_QUIET_NS (2 * SEC_NS)

/* The queue may hold so many of the pauses between batches. Then a falling load frees a full queue while its surge is remembered. */
#define PAUSES_MAX 3u

/* The guess of a result's size looks at the last 16 to 32 results. */
#define RESULT_GROUP_COUNT 16u

static uint64_t
sending_ns(uint64_t bytes, uint64_t rate)
{
    return min_u64(bytes * 1000000 / rate, UINT64_MAX / 2 / US_NS) * US_NS;
}

/* Bytes of messages that will expire before their turn, even if the lane gets the whole rate. They delay nothing. */
static size_t
count_doomed(const struct link_lane *lane, uint64_t rate, struct instant now)
{
    size_t doomed = 0;
    struct instant turn_at = now;
    LIST_EACH (const struct link_message, message, &lane->messages, in_lane) {
        if (instant_reached(message->deadline, turn_at)) {
            doomed += message->backlog;
        } else {
            turn_at = instant_earlier(
                instant_after(turn_at, sending_ns(message->backlog, rate)), message->deadline);
        }
    }
    return doomed;
}

void
link_admission_sample(struct link_admission *admission, const struct link_queue *queue,
    uint64_t sent, struct instant now)
{
    uint64_t bytes = sent - admission->sampled_sent;
    uint64_t elapsed_ms = instant_between(admission->sampled_at, now) / MS_NS;
    if (admission->busy && (bytes < SAMPLE_SIZE_MIN || elapsed_ms == 0)) {
        return;
    }
    admission->rate_is_old |= !admission->busy && elapsed_ms > ESTIMATE_OLD_NS / MS_NS &&
                              link_admission_rate(admission, now) > 0;
    uint64_t rate = admission->busy ? bytes * 1000 / elapsed_ms : 0;
    /* While the rate still rises, as in TCP's slow start, it says little about the time to come. */
    bool rising = rate > admission->sampled_rate + admission->sampled_rate / 2;
    /* Nor does a sharp fall, as when one direction stalls. A lasting one shows in the next sample. */
    bool falling = rate < admission->sampled_rate - admission->sampled_rate / 3;
    if (rate > 0 && !rising && !falling) {
        admission->rate = (rate + admission->sampled_rate) / 2;
        admission->rate_until = instant_after(now, RATE_LIFETIME_NS);
        admission->rate_is_old = false;
    } else {
        admission->rate = max_u64(admission->rate, rate);
    }
    for (size_t i = 0; i < LINK_LANES; i++) {
        admission->doomed[i] =
            admission->rate == 0 ? 0 : count_doomed(&queue->lanes[i], admission->rate, now);
    }
    admission->busy = queue->memory > 0;
    admission->sampled_at = now;
    admission->sampled_sent = sent;
    admission->sampled_rate = rate;
}

void
link_admission_interrupt(struct link_admission *admission)
{
    admission->busy = false;
    admission->rate_until = (struct instant){ .ns = 0 };
}

/* 0: no rate is known that could justify a refusal. */
static uint64_t
current_rate(
    const struct link_admission *admission, const struct link_queue *queue, struct instant now)
{
    bool is_idle =
        queue->memory == 0 && instant_between(admission->sampled_at, now) > ESTIMATE_OLD_NS;
    return is_idle || admission->rate_is_old ? 0 : link_admission_rate(admission, now);
}

/* When a message would leave the queue. */
struct forecast {
    uint64_t own_ns; /* on an idle link */
    uint64_t wait_ns;
    uint64_t sent_ns;        /* its last byte, if no further message comes */
    uint64_t sent_loaded_ns; /* likewise, if the other lanes that are busy stay so */
};

static struct forecast
make_forecast(const struct link_admission *admission, const struct link_queue *queue, size_t size,
    uint64_t rate, struct instant now)
{
    uint8_t lane = link_queue_choose_lane(queue, size, rate, now);
    size_t ahead = queue->lanes[lane].backlog;
    ahead -= min_u64(ahead, admission->doomed[lane]);
    uint64_t busy_lanes = 1;
    for (size_t i = 0; i < LINK_LANES; i++) {
        busy_lanes += i != lane && queue->lanes[i].backlog > 0;
    }
    return (struct forecast){
        .own_ns = sending_ns(size, rate),
        .wait_ns = sending_ns(link_queue_bytes_until(queue, lane, ahead), rate),
        .sent_ns = sending_ns(link_queue_bytes_until(queue, lane, ahead + size), rate),
        .sent_loaded_ns = sending_ns(busy_lanes * (ahead + size), rate),
    };
}

static bool
passes_overload(const struct overload *overload, const struct link_demand *demand,
    const struct forecast *forecast)
{
    /* A message that expires half sent has wasted the link, so a queue that never drains gets a margin. */
    bool is_standing = overload->pause_ns < demand->time_ns / 3 * 2;
    bool is_safe =
        !is_standing || forecast->sent_loaded_ns + forecast->wait_ns / 4 <= demand->time_ns;
    bool is_result = demand->kind == LINK_DEMAND_RESULT;
    uint64_t target_ns = max_u64(TARGET_WAIT_NS, is_result ? demand->time_ns / 2 : 0);
    bool is_short = forecast->wait_ns <= max_u64(target_ns, PAUSES_MAX * overload->pause_ns);
    /* A result that needs much of its time anyway may try, since its call has run. */
    return (is_safe && is_short) || (is_result && forecast->own_ns > demand->time_ns / 4);
}

/* An overload that lasts for longer is no surge. */
static uint64_t
longest_surge_ns(uint64_t timeout_ns)
{
    return timeout_ns / 2 * 3;
}

static void
note_arrival(
    struct link_admission *admission, uint64_t cost_ns, uint64_t time_ns, struct instant now)
{
    struct overload *overload = &admission->overload;
    uint64_t longest_ns = max_u64(time_ns, overload->timeout_ns);
    const struct overload_arrival arrival = {
        .cost_ns = cost_ns,
        .timeout_ns = time_ns,
        .memory_ns = admission->expects_surge ? longest_surge_ns(longest_ns) : longest_ns / 4,
    };
    overload_note_arrival(overload, &arrival, now);
}

static void
expire_overload(struct link_admission *admission, struct instant now)
{
    struct overload *overload = &admission->overload;
    if (overload->timeout_ns == 0) {
        return;
    }
    bool is_short = instant_between(admission->overloaded_at, overload->refused_at) <
                    longest_surge_ns(overload->timeout_ns);
    overload_expire(overload, OVERLOAD_QUIET_NS + overload->pause_ns, now);
    admission->expects_surge = is_short && (admission->expects_surge || overload->timeout_ns == 0);
}

/* The end of a batch costs no other call if it expires, so it gets the benefit of the doubt. */
static bool
is_late(const struct overload *overload, uint64_t time_ns, const struct forecast *forecast,
    struct instant now)
{
    bool is_batch = instant_between(overload->paused_until, now) < time_ns / 16;
    return is_batch ? forecast->sent_ns > time_ns + time_ns / 8
                    : forecast->sent_ns + forecast->wait_ns / 16 > time_ns;
}

bool
link_admission_allows(struct link_admission *admission, const struct link_queue *queue,
    const struct link_demand *demand, struct instant now)
{
    struct overload *overload = &admission->overload;
    uint64_t time_ns = demand->time_ns;
    uint64_t rate = current_rate(admission, queue, now);
    if (rate == 0) {
        note_arrival(admission, UINT64_MAX, time_ns, now);
        return true;
    }
    /* An expected result is counted when it arrives, or below if it never will. */
    bool is_guess = demand->kind == LINK_DEMAND_EXPECTED_RESULT;
    note_arrival(admission, is_guess ? 0 : sending_ns(demand->size, rate), time_ns, now);
    expire_overload(admission, now);
    const struct forecast forecast = make_forecast(admission, queue, demand->size, rate, now);
    bool is_overloaded = overload_applies(overload, time_ns);
    if (!is_late(overload, time_ns, &forecast, now) &&
        (!is_overloaded || passes_overload(overload, demand, &forecast))) {
        return true;
    }
    if (is_guess) {
        note_arrival(admission, forecast.own_ns, time_ns, now);
    }
    /* A message that is too large even for an empty queue says nothing about the load. */
    if (forecast.own_ns <= time_ns && !is_overloaded) {
        overload_begin(overload, time_ns, now);
        admission->overloaded_at = now;
    }
    overload_note_refusal(overload, time_ns, now);
    return false;
}

void
link_admission_note_result(
    struct link_admission *admission, uint64_t route_id, size_t size, struct instant now)
{
    struct link_result_sizes *result = &admission->results[route_id % LINK_RESULT_HISTORY];
    if (result->route_id != route_id) {
        *result = (struct link_result_sizes){ .route_id = route_id,
            .smallest = { UINT32_MAX, UINT32_MAX } };
    } else if (result->group_count == RESULT_GROUP_COUNT) {
        *result = (struct link_result_sizes){ .route_id = route_id,
            .smallest = { UINT32_MAX, result->smallest[0] } };
    }
    result->smallest[0] = (uint32_t)min_u64(result->smallest[0], size);
    result->group_count++;
    result->valid_until = instant_after(now, ESTIMATE_OLD_NS);
    result->is_refused = false;
}

size_t
link_admission_expected_result(
    const struct link_admission *admission, uint64_t route_id, struct instant now)
{
    const struct link_result_sizes *result = &admission->results[route_id % LINK_RESULT_HISTORY];
    bool is_known = result->route_id == route_id && !instant_reached(result->valid_until, now);
    return is_known ? min_u64(result->smallest[0], result->smallest[1]) : 0;
}

void
link_admission_note_refused_call(
    struct link_admission *admission, uint64_t route_id, struct instant now)
{
    struct link_result_sizes *result = &admission->results[route_id % LINK_RESULT_HISTORY];
    if (link_admission_expected_result(admission, route_id, now) > 0 && !result->is_refused) {
        result->valid_until = instant_after(now, ESTIMATE_OLD_NS);
        result->is_refused = true;
    }
}
