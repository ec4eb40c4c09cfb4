/* SPDX-License-Identifier: Apache-2.0 */
/* admission.c - see admission.h. The simulator's scenario "guards" measures the effect of each constant. */
#include "core/member/calls/admission.h"

#include <stddef.h>

#include "base/minmax.h"

/*
 * An overload ends after one timeout without a refusal. It lasts for so many if it is likely to return, or if finding it again
 * would cost a queue of expired calls.
 */
#define REMEMBERED_TIMEOUTS 20u

/* An abandoned call keeps its slot for so many timeouts without an answer of its provider. */
#define ABANDONED_TIMEOUTS 4u

/* A call counts as late only if the prediction exceeds its timeout by this. */
static uint64_t
margin_ns(const struct provider_queue *provider)
{
    return 2 * provider->error_ns;
}

/* Whether the durations vary so much that a call which is predicted to be late may well succeed. */
static bool
is_erratic(const struct provider_queue *provider, uint64_t timeout_ns)
{
    return margin_ns(provider) > timeout_ns / 8;
}

/* Whether there is evidence that a queue would make this call late. */
static bool
starts_overload(const struct provider_queue *provider, uint64_t predicted_ns, uint64_t timeout_ns,
    struct instant now)
{
    if (provider_queue_has_stalled(provider, timeout_ns, now)) {
        return predicted_ns > timeout_ns;
    }
    if (predicted_ns < timeout_ns + margin_ns(provider) ||
        predicted_ns <= provider->front_delay_ns + provider->front_delay_ns / 5 ||
        instant_between(provider->front_at, now) >= timeout_ns / 3) {
        return false; /* the call fits, or the function is merely slow, or the evidence is old */
    }
    uint64_t seen_ns = timeout_ns / 5 * 2;
    return (provider_queue_wastes_work(provider, timeout_ns) &&
               provider->front_delay_ns >= seen_ns) ||
           (provider_queue_is_growing(provider) &&
               provider->front_delay_ns >= seen_ns + margin_ns(provider));
}

/* The longest predicted delay with which a call still has a fair chance. */
static uint64_t
chance_limit_ns(const struct admission_queue *queue, uint64_t timeout_ns, struct instant now)
{
    const struct provider_queue *provider = &queue->provider;
    /* A doubtful call costs nothing if the provider skips it once it has expired. Otherwise it delays the next ones. */
    uint64_t benefit_ns = provider->runs_expired ? 0 : margin_ns(provider);
    if (instant_between(queue->overload.paused_until, now) < timeout_ns / 8) {
        return timeout_ns + benefit_ns; /* a batch */
    }
    if (instant_between(queue->overload.refused_at, now) > timeout_ns) {
        return timeout_ns + benefit_ns; /* a surge that has not filled the queue yet */
    }
    return timeout_ns / 5 * 4 + (is_erratic(provider, timeout_ns) ? benefit_ns / 2 * 3 : 0);
}

/* The longest predicted delay that is admitted during an overload. */
static uint64_t
delay_limit_ns(const struct admission_queue *queue, uint64_t timeout_ns, struct instant now)
{
    uint64_t base_ns = min_u64(queue->provider.base_delay_ns, timeout_ns);
    uint64_t wait_ns =
        max_u64((timeout_ns - base_ns) / 2, queue->overload.pause_ns + timeout_ns / 8);
    /* A long queue is safe if predictions are good. It also lets the calls grow if the function was merely slow. */
    uint64_t safe_ns =
        timeout_ns / 4 * 3 - min_u64(timeout_ns / 4 * 3, 2 * margin_ns(&queue->provider));
    return min_u64(max_u64(base_ns + wait_ns, safe_ns), chance_limit_ns(queue, timeout_ns, now));
}

/*
 * The calls that make the queue longer than a timeout may be skipped, and then the provider would be idle. So calls keep passing
 * at three quarters of its throughput.
 */
static bool
keeps_provider_busy(const struct admission_queue *queue, uint64_t predicted_ns, uint64_t timeout_ns,
    struct instant now)
{
    return !queue->provider.runs_expired && is_erratic(&queue->provider, timeout_ns) &&
           predicted_ns > timeout_ns &&
           instant_between(queue->provider.sent_at, now) > queue->provider.per_call_ns / 3 * 4;
}

bool
admission_allows(
    struct admission *admission, uint64_t key, struct instant deadline, struct instant now)
{
    struct admission_queue *queue = &admission->queues[key % ADMISSION_QUEUES];
    const struct provider_queue *provider = &queue->provider;
    struct overload *overload = &queue->overload;
    if (queue->key != key || admission->admits_all) {
        return true;
    }
    uint64_t timeout_ns = instant_between(now, deadline);
    provider_queue_forget_if_idle(&queue->provider, max_u64(timeout_ns, overload->timeout_ns), now);
    if (provider->per_call_ns == 0) {
        overload->timeout_ns = 0; /* its evidence is gone */
    }
    const struct overload_arrival arrival = {
        .cost_ns = provider->per_call_ns > 0 ? provider->per_call_ns : timeout_ns,
        .timeout_ns = timeout_ns,
        .memory_ns = max_u64(timeout_ns, overload->timeout_ns) / 2 * 3,
    };
    overload_note_arrival(overload, &arrival, now);
    uint64_t timeouts = provider->runs_expired || queue->is_sustained ? REMEMBERED_TIMEOUTS : 1;
    overload_expire(overload, timeouts * overload->timeout_ns, now);
    if (provider->per_call_ns == 0 || provider_queue_length(provider, timeout_ns, now) == 0) {
        return true;
    }
    uint64_t predicted_ns = provider_queue_predict(provider, timeout_ns, now);
    if (!overload_applies(overload, timeout_ns)) {
        if (!starts_overload(provider, predicted_ns, timeout_ns, now)) {
            return true;
        }
        overload_begin(overload, timeout_ns, now);
        queue->is_sustained = provider_queue_has_stalled(provider, timeout_ns, now);
    }
    if (predicted_ns <= delay_limit_ns(queue, timeout_ns, now) ||
        keeps_provider_busy(queue, predicted_ns, timeout_ns, now)) {
        return true;
    }
    overload_note_refusal(overload, timeout_ns, now);
    queue->is_sustained |= overload->pause_ns < overload->timeout_ns / 4;
    return false;
}

struct admission_pass
admission_enter(
    struct admission *admission, uint64_t key, struct instant deadline, struct instant now)
{
    struct admission_queue *queue = &admission->queues[key % ADMISSION_QUEUES];
    if (queue->key != key && queue->provider.open > 0) {
        return (struct admission_pass){ .queue = NULL };
    }
    if (queue->key != key) {
        *queue = (struct admission_queue){ .key = key };
        queue->generation = ++admission->generations;
    }
    return (struct admission_pass){ queue,
        provider_queue_send(&queue->provider, instant_between(now, deadline), now) };
}

static void
note_answer(struct admission_pass *pass, enum provider_answer answer, struct instant now)
{
    provider_queue_note_answer(&pass->queue->provider, &pass->call, answer, now);
    pass->queue = NULL;
}

void
admission_note_answer(struct admission_pass *pass, bool succeeded, struct instant now)
{
    if (pass->queue != NULL) {
        provider_queue_close(&pass->queue->provider);
        note_answer(pass, succeeded ? PROVIDER_ANSWER_TIMELY : PROVIDER_ANSWER_ERROR, now);
    }
}

void
admission_note_forwarded(struct admission_pass *pass)
{
    if (pass->queue != NULL) {
        provider_queue_note_forwarded(&pass->queue->provider, &pass->call);
    }
}

void
admission_note_unsent(struct admission_pass *pass)
{
    if (pass->queue != NULL) {
        provider_queue_close(&pass->queue->provider);
        provider_queue_note_unsent(&pass->queue->provider, &pass->call);
        pass->queue = NULL;
    }
}

/* The oldest abandoned calls are answered first, so a slot is kept while its answer may still move the front. */
static bool
awaits_answer(const struct admission_pass *pass, struct instant now)
{
    return pass->queue != NULL && pass->queue->provider.front < pass->call.number &&
           instant_between(pass->queue->provider.front_at, now) <=
               ABANDONED_TIMEOUTS * pass->call.timeout_ns;
}

void
admission_abandon(
    struct admission *admission, struct admission_pass *pass, uint64_t ticket, struct instant now)
{
    if (pass->queue == NULL) {
        return;
    }
    provider_queue_close(&pass->queue->provider);
    provider_queue_note_abandoned(&pass->queue->provider, &pass->call, now);
    struct admission_abandoned *slot = &admission->abandoned[ticket % ADMISSION_ABANDONED];
    if (!awaits_answer(&slot->pass, now)) {
        *slot = (struct admission_abandoned){ ticket, pass->queue->generation, *pass };
    }
    pass->queue = NULL;
}

void
admission_note_late_answer(
    struct admission *admission, uint64_t ticket, bool succeeded, struct instant now)
{
    struct admission_abandoned *slot = &admission->abandoned[ticket % ADMISSION_ABANDONED];
    if (slot->pass.queue == NULL || slot->ticket != ticket ||
        slot->generation != slot->pass.queue->generation) {
        return;
    }
    /* A call that its caller cancelled may be answered in time. */
    bool is_late = instant_between(slot->pass.call.sent_at, now) >= slot->pass.call.timeout_ns;
    enum provider_answer timely = succeeded ? PROVIDER_ANSWER_TIMELY : PROVIDER_ANSWER_ERROR;
    enum provider_answer late = succeeded ? PROVIDER_ANSWER_LATE : PROVIDER_ANSWER_SKIPPED;
    note_answer(&slot->pass, is_late ? late : timely, now);
}
