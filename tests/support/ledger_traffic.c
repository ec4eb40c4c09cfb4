/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_traffic.c - see ledger_traffic.h. */
#include "tests/support/ledger_traffic.h"

#include <math.h>

#include "admin/ledger/ledger_entry.h"
#include "base/minmax.h"
#include "base/prng.h"
#include "state/latency.h"

#define DAY_S         86400u
#define ALERT_AFTER_S 300u

/* Larger counts are drawn from a normal distribution. */
#define EXACT_COUNT_MAX 20

/* An incident that is not named within this many calls and seconds counts as missed. */
#define GIVE_UP_CALLS 2000u
#define GIVE_UP_S     900u

enum shape { SHAPE_STEADY = 0, SHAPE_DAILY, SHAPE_BATCHES, SHAPE_COUNT };

struct function {
    struct prng prng;
    double rate; /* calls a second, on average */
    enum shape shape;
    uint64_t batch_period_s;
    uint64_t batch_length_s;
    double error_share;
    double typical_us;
    double spread;     /* the standard deviation of the logarithm of the time */
    double load_delay; /* the time grows by this share at the daily peak, and in batches */
    bool has_incident;
    enum traffic_incident incident;
    uint64_t second;
    uint64_t calls;
    struct mem mem;
    struct ledger_entry entry;
};

const char *
traffic_incident_name(enum traffic_incident incident)
{
    static const char *const names[TRAFFIC_INCIDENT_COUNT] = { "outage, new error",
        "20 points more errors, new type", "fivefold slowdown", "outage, usual error",
        "20 points more errors, usual type" };
    return names[incident];
}

/* Above 0 and below 1. */
static double
draw_uniform(struct prng *prng)
{
    return ((double)(prng_next(prng) >> 11) + 0.5) / 9007199254740992.0;
}

static double
draw_log_uniform(struct prng *prng, double low, double high)
{
    return low * pow(high / low, draw_uniform(prng));
}

static double
draw_normal(struct prng *prng)
{
    double radius = sqrt(-2 * log(draw_uniform(prng)));
    return radius * cos(2 * M_PI * draw_uniform(prng));
}

static uint64_t
draw_poisson(struct prng *prng, double mean)
{
    if (mean > EXACT_COUNT_MAX) {
        return (uint64_t)fmax(0, round(mean + sqrt(mean) * draw_normal(prng)));
    }
    double left = draw_uniform(prng);
    /* Most seconds of a quiet function have no call, and need no exp(). */
    if (left < 1 - mean) {
        return 0;
    }
    uint64_t count = 0;
    double chance = exp(-mean);
    while (left > chance && chance > 0) {
        left -= chance;
        count++;
        chance *= mean / (double)count;
    }
    return count;
}

static uint64_t
draw_binomial(struct prng *prng, uint64_t count, double share)
{
    uint64_t hits = 0;
    double mean = (double)count * share;
    if (share <= 0 || share >= 1) {
        return share <= 0 ? 0 : count;
    }
    if (count > EXACT_COUNT_MAX) {
        hits = mean <= EXACT_COUNT_MAX && share < 0.1
                   ? draw_poisson(prng, mean)
                   : (uint64_t)fmax(0, round(mean + sqrt(mean * (1 - share)) * draw_normal(prng)));
        return min_u64(hits, count);
    }
    for (uint64_t i = 0; i < count; i++) {
        hits += draw_uniform(prng) < share;
    }
    return hits;
}

static void
init_function(struct function *function, uint64_t seed)
{
    struct prng *prng = &function->prng;
    *function = (struct function){ .prng = { seed } };
    function->rate = draw_log_uniform(prng, 1.0 / 300, 1000);
    function->shape = (enum shape)prng_below(prng, SHAPE_COUNT);
    function->batch_period_s = (uint64_t)draw_log_uniform(prng, 600, DAY_S);
    function->batch_length_s = function->batch_period_s / (5 + prng_below(prng, 45));
    /* A quarter of the functions have no errors, and a quarter rare ones. */
    uint64_t kind = prng_below(prng, 4);
    function->error_share = kind == 0   ? 0
                            : kind == 1 ? draw_log_uniform(prng, 1e-4, 0.02)
                                        : 0.3 * draw_uniform(prng);
    function->typical_us = draw_log_uniform(prng, 4e4, 5e6);
    function->spread = 0.1 + 0.9 * draw_uniform(prng);
    function->load_delay = 0.5 * draw_uniform(prng);
    function->second = prng_below(prng, DAY_S);
    mem_init(&function->mem, SIZE_MAX);
}

static struct now
now_of(const struct function *function)
{
    return (struct now){ .mono = { function->second * SEC_NS } };
}

/* From 0 at night, or between batches, to 1. */
static double
load_of(const struct function *function)
{
    if (function->shape == SHAPE_BATCHES) {
        return function->second % function->batch_period_s < function->batch_length_s;
    }
    return function->shape == SHAPE_STEADY
               ? 0.5
               : fabs((double)(function->second % DAY_S) * 2 / DAY_S - 1);
}

static double
rate_of(const struct function *function, double load)
{
    double batch_factor = (double)function->batch_period_s / (double)function->batch_length_s;
    return function->shape == SHAPE_BATCHES ? load * fmin(function->rate * batch_factor, 1000)
                                            : function->rate * (0.1 + 1.8 * load);
}

static void
count_errors(struct function *function, const char *type, uint64_t count)
{
    const struct ledger_failure failure = { .type = span_from_text(type), .count = count };
    if (count > 0) {
        ledger_entry_count_failure(&function->entry, &function->mem, &failure, now_of(function));
    }
}

static uint32_t
bucket_of(double time_us)
{
    return latency_bucket((uint32_t)fmin(time_us, UINT32_MAX));
}

/* Times are log-normal. Of many calls, only the mean and the number of slow ones are drawn. */
static void
count_successes(struct function *function, uint64_t count, double typical_us)
{
    struct ledger_entry *entry = &function->entry;
    if (count <= 2) {
        for (uint64_t i = 0; i < count; i++) {
            double time_us = typical_us * exp(function->spread * draw_normal(&function->prng));
            ledger_entry_count_success(entry, bucket_of(time_us), 0, 0);
        }
        return;
    }
    double error = function->spread * draw_normal(&function->prng) / sqrt((double)count);
    double slow_us = (double)latency_bucket_start_us(entry->slow_bucket);
    double slow_share = entry->slow_bucket == 0
                            ? 0
                            : erfc(log(slow_us / typical_us) / function->spread / M_SQRT2) / 2;
    entry->pending_successes =
        (struct baseline_counts){ count, draw_binomial(&function->prng, count, slow_share),
            count * bucket_of(typical_us * exp(error)) };
}

/* The share of the otherwise successful calls that the incident fails. */
static double
incident_share(const struct function *function)
{
    if (!function->has_incident || function->incident == TRAFFIC_SLOWDOWN) {
        return 0;
    }
    return function->incident == TRAFFIC_NEW_ERRORS || function->incident == TRAFFIC_USUAL_ERRORS
               ? 0.2 / (1 - function->error_share)
               : 1;
}

static void
run_second(struct function *function)
{
    struct prng *prng = &function->prng;
    function->second++;
    double load = load_of(function);
    uint64_t calls = draw_poisson(prng, rate_of(function, load));
    if (calls == 0) {
        return;
    }
    double share = incident_share(function);
    uint64_t usual = share >= 1 ? 0 : draw_binomial(prng, calls, function->error_share);
    uint64_t second_type = draw_binomial(prng, usual, 0.2);
    uint64_t third_type = draw_binomial(prng, second_type, 0.1);
    uint64_t planted = draw_binomial(prng, calls - usual, share);
    bool is_slow = function->has_incident && function->incident == TRAFFIC_SLOWDOWN;
    count_errors(function, "KeyError", usual - second_type);
    count_errors(function, "ValueError", second_type - third_type);
    count_errors(function, "TypeError", third_type);
    count_errors(function,
        function->incident >= TRAFFIC_USUAL_OUTAGE ? "KeyError" : "ConnectionError", planted);
    count_successes(function, calls - usual - planted,
        function->typical_us * (1 + function->load_delay * load) * (is_slow ? 5 : 1));
    ledger_entry_update(&function->entry, now_of(function).mono);
    function->calls += calls;
}

static enum baseline_state
state_of(const struct function *function, bool of_speed)
{
    const struct instant now = now_of(function).mono;
    return of_speed ? ledger_entry_speed_status(&function->entry, now).state
                    : ledger_entry_failure_status(&function->entry, now).state;
}

/* Run for both so many calls and so many seconds. */
static void
run_at_least(struct function *function, uint64_t calls, uint64_t seconds)
{
    uint64_t last_call = function->calls + calls;
    uint64_t last_second = function->second + seconds;
    while (function->calls < last_call || function->second < last_second) {
        run_second(function);
    }
}

struct traffic_detection
traffic_run_incident(uint64_t seed, enum traffic_incident incident)
{
    struct function function;
    struct traffic_detection result = { 0 };
    bool of_speed = incident == TRAFFIC_SLOWDOWN;
    bool is_outage = incident == TRAFFIC_OUTAGE || incident == TRAFFIC_USUAL_OUTAGE;
    init_function(&function, seed);
    run_at_least(&function, 500, 3600);
    function.has_incident = true;
    function.incident = incident;
    uint64_t calls_before = function.calls;
    run_at_least(&function, 1, 0);
    uint64_t first_second = function.second;
    uint64_t goal_second = UINT64_MAX; /* in which the last call that the goal allows has ended */
    while (true) {
        result.calls = function.calls - calls_before;
        result.seconds = function.second - first_second;
        result.is_named = state_of(&function, of_speed) == BASELINE_DEVIATES;
        if (result.calls >= (is_outage ? 3 : 50)) {
            goal_second = min_u64(goal_second, function.second);
        }
        if (result.is_named || (result.calls > GIVE_UP_CALLS && result.seconds > GIVE_UP_S)) {
            break;
        }
        run_second(&function);
    }
    result.is_in_time = result.is_named && (function.second <= goal_second ||
                                               result.seconds <= (is_outage ? 60 : 300));
    function.has_incident = false;
    run_at_least(&function, 500, 900);
    result.has_cleared = state_of(&function, of_speed) == BASELINE_USUAL;
    ledger_entry_destroy(&function.entry, &function.mem);
    return result;
}

struct traffic_false_alarms
traffic_run_healthy(uint64_t seed, uint64_t seconds)
{
    struct function function;
    struct traffic_false_alarms alarms = { 0 };
    uint64_t found_s[2] = { 0 }; /* how long each of the two findings has been there */
    bool fires[2] = { false };
    init_function(&function, seed);
    for (uint64_t i = 0; i < seconds; i++) {
        run_second(&function);
        for (size_t kind = 0; kind < COUNT_OF(found_s); kind++) {
            enum baseline_state state = state_of(&function, kind == 1);
            bool is_due =
                state == BASELINE_DEVIATES &&
                (found_s[kind] >= ALERT_AFTER_S ||
                    (kind == 0 && ledger_entry_is_down(&function.entry, now_of(&function).mono)));
            alarms.findings += state != BASELINE_USUAL && found_s[kind] == 0;
            alarms.alerts += is_due && !fires[kind];
            fires[kind] = state != BASELINE_USUAL && (fires[kind] || is_due);
            found_s[kind] = state == BASELINE_USUAL ? 0 : found_s[kind] + 1;
        }
    }
    ledger_entry_destroy(&function.entry, &function.mem);
    return alarms;
}
