/* SPDX-License-Identifier: Apache-2.0 */
/* sim_workload.c - see sim_workload.h. */
#include "tests/sim/sim_workload.h"

#include <math.h>
#include <stdio.h>

#include "base/instant.h"
#include "base/minmax.h"
#include "base/span.h"

/* Lengths, in timeouts. */
#define RUN_LENGTH  57u
#define REST_LENGTH 3u
#define LOAD_LENGTH 16u

#define BACKLOG_MAX     512u
#define BATCHES_MIN     60u
#define TRICKLE_PERCENT 5u

/* Calls of one batch follow each other at this distance. */
#define BATCH_GAP_NS (20 * US_NS)

static const uint32_t load_percents[WORKLOAD_LOADS] = { 50, 90, 125, 200, 400 };

/* Above 0, up to 1. */
static double
draw_fraction(struct prng *prng)
{
    return (double)(prng_below(prng, UINT32_MAX) + 1) / UINT32_MAX;
}

/* Each power of two between the bounds is equally likely. */
static double
draw_between(struct prng *prng, double least, double most)
{
    return least * pow(most / least, draw_fraction(prng));
}

static uint64_t
scaled(uint64_t value, double factor)
{
    return (uint64_t)((double)value * factor);
}

/* The next digit of *number in this base. */
static uint32_t
next_digit(uint64_t *number, uint32_t base)
{
    uint32_t digit = (uint32_t)(*number % base);
    *number /= base;
    return digit;
}

bool
workload_is_link(const struct workload *workload)
{
    return workload->bottleneck == WORKLOAD_LINK_ARGUMENTS ||
           workload->bottleneck == WORKLOAD_LINK_RESULTS;
}

static void
draw_capacity(struct workload *workload, struct prng *prng)
{
    static const uint32_t worker_counts[] = { 1, 1, 2, 4, 8 };
    static const uint64_t timeouts_s[] = { 2, 5, 10 };
    workload->timeout_ns = timeouts_s[prng_below(prng, COUNT_OF(timeouts_s))] * SEC_NS;
    workload->workers =
        workload_is_link(workload) ? 1 : worker_counts[prng_below(prng, COUNT_OF(worker_counts))];
    /* So many calls are served in the time of one timeout. */
    double capacity = draw_between(prng, fmax(20, 10 * workload->workers), 120);
    workload->mean_cost_ns = scaled(workload->timeout_ns, workload->workers / capacity);
    if (workload->bottleneck == WORKLOAD_UNLIMITED) {
        double part = draw_between(prng, 0.04, 0.6);
        workload->mean_cost_ns = scaled(workload->timeout_ns, part);
        workload->workers = (uint32_t)fmin(ceil(capacity * part), WORKLOAD_WORKERS_MAX);
    }
}

struct workload
workload_from_seed(uint64_t seed)
{
    struct prng prng = { .state = seed };
    /* The factor is coprime to the number of cells, so a few consecutive seeds are spread over the whole grid. */
    uint64_t cell = seed % WORKLOAD_CELLS * 463 % WORKLOAD_CELLS;
    struct workload workload = { .seed = seed };
    workload.bottleneck = (enum workload_bottleneck)next_digit(&cell, WORKLOAD_BOTTLENECKS);
    workload.costs = (enum workload_costs)next_digit(&cell, WORKLOAD_COSTS);
    workload.arrivals = (enum workload_arrivals)next_digit(&cell, WORKLOAD_ARRIVALS);
    workload.load_percent = load_percents[next_digit(&cell, WORKLOAD_LOADS)];
    workload.partners = next_digit(&cell, 2) == 0 ? 1 : 3;
    draw_capacity(&workload, &prng);
    /* A function of an MPREG server does not learn the deadline. */
    workload.on_server =
        prng_chance(&prng, 400) &&
        (workload.bottleneck == WORKLOAD_UNLIMITED || workload.bottleneck == WORKLOAD_WORKERS_RUN);
    workload.rejects_expired = prng_chance(&prng, 500);
    workload.duration_ns = RUN_LENGTH * workload.timeout_ns;
    if (workload.arrivals == WORKLOAD_BATCHES) {
        workload.interval_ns = scaled(workload.timeout_ns, draw_between(&prng, 0.1, 2));
        workload.duration_ns = max_u64(workload.duration_ns, BATCHES_MIN * workload.interval_ns);
    } else if (workload.arrivals == WORKLOAD_SURGES) {
        workload.interval_ns = scaled(workload.timeout_ns, draw_between(&prng, 0.3, 1.5));
        workload.duration_ns *= 3;
    }
    bool has_workers = workload.bottleneck != WORKLOAD_UNLIMITED && !workload_is_link(&workload);
    workload.hides_late = has_workers && workload.bottleneck != WORKLOAD_WORKERS_RUN &&
                          !workload.rejects_expired && prng_chance(&prng, 500);
    workload.jump_permille = has_workers && prng_chance(&prng, 300) ? 20 : 0;
    return workload;
}

void
workload_describe(const struct workload *workload, char *text, size_t size)
{
    static const char *const bottlenecks[] = { "unlimited", "workers-drop", "workers-run",
        "standby", "link-arguments", "link-results" };
    static const char *const costs[] = { "equal", "spread", "two-peaks", "heavy-tailed",
        "changing" };
    static const char *const arrivals[] = { "steady", "batches", "after-rest", "surges" };
    snprintf(text, size,
        "%s %s %s load=%u%% partners=%u workers=%u%s timeout=%.0fs cost=%.3fs interval=%.1fs",
        bottlenecks[workload->bottleneck], costs[workload->costs], arrivals[workload->arrivals],
        workload->load_percent, workload->partners, workload->workers,
        workload->on_server ? " server" : "", (double)workload->timeout_ns / 1e9,
        (double)workload->mean_cost_ns / 1e9, (double)workload->interval_ns / 1e9);
}

bool
workload_is_overload(const struct workload *workload)
{
    return workload->load_percent > 100 && workload->arrivals != WORKLOAD_SURGES &&
           workload->bottleneck != WORKLOAD_UNLIMITED;
}

/* Arrivals. */

struct workload_clock
workload_clock_start(const struct workload *workload)
{
    return (struct workload_clock){ .prng = { .state = ~workload->seed } };
}

static uint64_t
mean_gap_ns(const struct workload *workload)
{
    return workload->mean_cost_ns * 100 / workload->load_percent / workload->workers;
}

/* The share of the steady calls that arrive at this time, in thousandths. */
static uint32_t
share_at(const struct workload *workload, uint64_t at_ns)
{
    if (workload->arrivals == WORKLOAD_AFTER_REST) {
        bool rests = at_ns / workload->timeout_ns % (REST_LENGTH + LOAD_LENGTH) < REST_LENGTH;
        return rests ? 1000 * TRICKLE_PERCENT / workload->load_percent : 1000;
    }
    if (workload->arrivals == WORKLOAD_SURGES) {
        uint64_t cycle_ns = workload->interval_ns * max_u64(workload->load_percent, 100) / 50 +
                            workload->timeout_ns;
        return at_ns % cycle_ns < workload->interval_ns ? 1000 : 0;
    }
    return 1000;
}

bool
workload_next_call(const struct workload *workload, struct workload_clock *clock)
{
    if (workload->arrivals == WORKLOAD_BATCHES) {
        uint64_t due_ns = clock->count * mean_gap_ns(workload);
        clock->at_ns =
            max_u64(due_ns - due_ns % workload->interval_ns, clock->at_ns + BATCH_GAP_NS);
    } else {
        do {
            clock->at_ns += scaled(mean_gap_ns(workload), -log(draw_fraction(&clock->prng)));
        } while (!prng_chance(&clock->prng, share_at(workload, clock->at_ns)));
    }
    clock->count++;
    return clock->at_ns < workload->duration_ns;
}

/* Service. */

static uint64_t
mean_cost_at(const struct workload *workload, uint64_t at_ns)
{
    static const double steps[] = { 1, 0.4, 1.6, 1 };
    size_t step = at_ns * COUNT_OF(steps) / workload->duration_ns % COUNT_OF(steps);
    return scaled(workload->mean_cost_ns, workload->costs == WORKLOAD_CHANGING ? steps[step] : 1);
}

uint64_t
workload_draw_cost(const struct workload *workload, struct prng *prng, uint64_t at_ns)
{
    double fraction = draw_fraction(prng);
    double factor = 1;
    switch (workload->costs) {
    case WORKLOAD_SPREAD:
        factor = 0.2 + 1.6 * fraction;
        break;
    case WORKLOAD_TWO_PEAKS:
        factor = fraction < 0.75 ? 0.02 : 3.94;
        break;
    case WORKLOAD_HEAVY_TAILED:
        factor = fmin(0.355 / pow(fraction, 1 / 1.5), 40);
        break;
    case WORKLOAD_CHANGING:
    case WORKLOAD_EQUAL:
    case WORKLOAD_COSTS:
        break;
    }
    return scaled(mean_cost_at(workload, at_ns), factor);
}

struct workload_provider
workload_provider_start(const struct workload *workload, uint32_t workers)
{
    CHECK(workers <= WORKLOAD_WORKERS_MAX);
    return (struct workload_provider){ .prng = { .state = workload->seed << 8 },
        .jumps = { .state = workload->seed << 16 },
        .workers = workers };
}

static uint64_t *
first_free(struct workload_provider *provider)
{
    uint64_t *first = provider->free_at_ns;
    for (uint32_t i = 1; i < provider->workers; i++) {
        first = provider->free_at_ns[i] < *first ? &provider->free_at_ns[i] : first;
    }
    return first;
}

struct workload_service
workload_serve(const struct workload *workload, struct workload_provider *provider, uint64_t at_ns,
    uint64_t deadline_ns)
{
    if (workload->bottleneck == WORKLOAD_UNLIMITED) {
        return (struct workload_service){
            at_ns + workload_draw_cost(workload, &provider->prng, at_ns), false
        };
    }
    if (workload->jump_permille > 0 && prng_chance(&provider->jumps, workload->jump_permille)) {
        return (struct workload_service){ at_ns, false };
    }
    uint64_t *free_at_ns = first_free(provider);
    uint64_t start_ns = max_u64(*free_at_ns, at_ns);
    if (start_ns >= deadline_ns && workload->bottleneck != WORKLOAD_WORKERS_RUN) {
        return (struct workload_service){ start_ns, true };
    }
    *free_at_ns = start_ns + workload_draw_cost(workload, &provider->prng, start_ns);
    return (struct workload_service){ *free_at_ns, false };
}

/* The oracle. */

/* The calls that a provider has taken and not finished, expired ones included. */
struct backlog {
    uint32_t count;
    uint64_t ends_at_ns[BACKLOG_MAX];
};

static void
remove_finished(struct backlog *backlog, uint64_t now_ns)
{
    for (uint32_t i = backlog->count; i > 0; i--) {
        if (backlog->ends_at_ns[i - 1] <= now_ns) {
            backlog->ends_at_ns[i - 1] = backlog->ends_at_ns[--backlog->count];
        }
    }
}

/* Calls are admitted while the backlog, at the mean cost of a call, takes at most `limit_ns`. */
static uint64_t
answered_with_limit(const struct workload *workload, uint64_t time_ns, uint64_t limit_ns)
{
    struct workload_clock clock = workload_clock_start(workload);
    struct workload_provider provider = workload_provider_start(workload, workload->workers);
    struct backlog backlog = { .count = 0 };
    uint64_t answered = 0;
    while (workload_next_call(workload, &clock)) {
        remove_finished(&backlog, clock.at_ns);
        if (backlog.count * mean_cost_at(workload, clock.at_ns) <= limit_ns * workload->workers) {
            uint64_t deadline_ns = clock.at_ns + time_ns;
            uint64_t start_ns = max_u64(*first_free(&provider), clock.at_ns);
            uint64_t ends_at_ns =
                workload_serve(workload, &provider, clock.at_ns, deadline_ns).ends_at_ns;
            CHECK(backlog.count < BACKLOG_MAX);
            backlog.ends_at_ns[backlog.count++] = ends_at_ns;
            uint64_t worth = workload_is_link(workload) ? ends_at_ns - start_ns : 1;
            answered += ends_at_ns <= deadline_ns ? worth : 0;
        }
    }
    return answered;
}

uint64_t
workload_oracle(const struct workload *workload, uint64_t transit_ns)
{
    uint64_t time_ns = workload->timeout_ns - transit_ns;
    uint64_t best = 0;
    for (uint64_t tenths = 1; tenths <= 10; tenths++) {
        best = max_u64(best, answered_with_limit(workload, time_ns, time_ns * tenths / 10));
    }
    return best;
}
