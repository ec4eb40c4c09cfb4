/* SPDX-License-Identifier: Apache-2.0 */
/* baseline.c - see baseline.h. docs/internals/flows.md has the measurements behind the constants. */
#include "admin/ledger/baseline.h"

#include <math.h>

#include "base/minmax.h"

#define MINUTE_NS (60 * SEC_NS)
#define DAY_NS    (1440 * MINUTE_NS)

/* The log-likelihood ratio from which chance is no explanation: odds of about 65 million to one. */
#define EVIDENCE_MIN 18.0

/* A deviation that outgrows the usual calls and this number without becoming significant is what the function usually does. */
#define LEARNING_CALLS 100u

/* With so many usual calls, a significant deviation stays one when its share drops, as when a breaker avoids one bad replica. */
#define TRUSTED_CALLS 50u

/* Fewer usual calls are not halved, so that a quiet function keeps its baseline. */
#define HALVING_CALLS_MIN 2000u

/* A deviation has ended after good calls for ENDED_NS. It is forgotten after FORGOTTEN_NS, if so many bad calls have not come. */
#define ENDED_NS       (10 * SEC_NS)
#define FORGOTTEN_NS   (5 * MINUTE_NS)
#define MISSED_BAD_MIN 4.0

/* Bad calls that come more often, as the trials of a breaker do, continue the earlier ones and get no new start. */
#define QUIET_NS (2 * ENDED_NS)

/* Good calls show an end only if the deviation would rarely give so many in a row. */
#define LULL_CHANCE_MAX 0.05

/* A deviation without calls has ended after three times its longest pause, within these limits. */
#define SILENCE_MIN_NS MINUTE_NS
#define SILENCE_MAX_NS (60 * MINUTE_NS)

double
baseline_share(struct baseline_counts counts)
{
    return counts.calls == 0 ? 0 : (double)counts.bad / (double)counts.calls;
}

static struct baseline_counts
sum_of(struct baseline_counts a, struct baseline_counts b)
{
    return (struct baseline_counts){ a.calls + b.calls, a.bad + b.bad, a.value_sum + b.value_sum };
}

static void
move_counts(struct baseline_counts *to, struct baseline_counts *from)
{
    *to = sum_of(*to, *from);
    *from = (struct baseline_counts){ 0 };
}

/* The logarithm of the probability of these calls, if each is bad with the probability `share`. */
static double
log_likelihood(struct baseline_counts counts, double share)
{
    uint64_t good = counts.calls - counts.bad;
    return (counts.bad == 0 ? 0 : (double)counts.bad * log(share)) +
           (good == 0 ? 0 : (double)good * log1p(-share));
}

static double
best_log_likelihood(struct baseline_counts counts)
{
    return log_likelihood(counts, baseline_share(counts));
}

/*
 * The G-test of two samples, which allows for a usual share that rests on few calls. A function without any usual calls can
 * still be compared with the highest share that may be usual.
 */
static double
evidence_of(const struct baseline *baseline, const struct baseline_rule *rule,
    struct baseline_counts deviation)
{
    double own = best_log_likelihood(deviation);
    double against_usual = own + best_log_likelihood(baseline->usual) -
                           best_log_likelihood(sum_of(baseline->usual, deviation));
    return baseline_share(deviation) > rule->usual_max
               ? fmax(against_usual, own - log_likelihood(deviation, rule->usual_max))
               : against_usual;
}

static bool
is_above_limit(const struct baseline *baseline, const struct baseline_rule *rule,
    struct baseline_counts counts)
{
    double usual = fmin(baseline_share(baseline->usual), rule->usual_max);
    return baseline_share(counts) > usual * rule->factor + rule->margin;
}

static bool
has_lasted(const struct baseline *baseline, uint64_t duration_ns)
{
    return instant_between(baseline->since, baseline->last_bad_at) >= duration_ns;
}

uint64_t
baseline_first_run_length(const struct baseline *baseline)
{
    bool is_run = baseline->usual.bad == 0 && baseline->recovery.calls == 0 &&
                  baseline->deviation.bad == baseline->deviation.calls;
    return is_run ? baseline->deviation.bad : 0;
}

static bool
is_first_run(const struct baseline *baseline, const struct baseline_rule *rule)
{
    return rule->run_min > 0 && baseline_first_run_length(baseline) >= rule->run_min &&
           has_lasted(baseline, rule->lasts_ns);
}

static void
learn(struct baseline *baseline, struct baseline_counts *counts, struct instant now)
{
    struct baseline_counts *usual = &baseline->usual;
    if (usual->calls < HALVING_CALLS_MIN) {
        baseline->halved_at = now;
    } else if (instant_between(baseline->halved_at, now) >= DAY_NS) {
        *usual = (struct baseline_counts){ usual->calls / 2, usual->bad / 2, usual->value_sum / 2 };
        baseline->halved_at = now;
    }
    move_counts(usual, counts);
}

/* Whether more calls are unlikely to make the deviation significant. Against few usual calls, its evidence grows slowly. */
static bool
has_had_its_chance(const struct baseline *baseline, const struct baseline_rule *rule)
{
    uint64_t calls = max_u64(baseline->usual.calls, LEARNING_CALLS);
    return baseline->deviation.calls >= calls &&
           (baseline->deviation.calls >= rule->patience * calls ||
               evidence_of(baseline, rule, baseline->deviation) < EVIDENCE_MIN / 2);
}

static void
extend_deviation(struct baseline *baseline, const struct baseline_rule *rule,
    struct baseline_counts counts, struct instant began_at, struct instant now)
{
    struct baseline_counts *deviation = &baseline->deviation;
    if (deviation->calls == 0) {
        baseline->since = baseline->resumed_at = began_at;
        baseline->last_bad_at = now;
        baseline->longest_pause_ns = 0;
        baseline->has_returned = false;
    }
    if (counts.bad > 0) {
        baseline->longest_pause_ns =
            max_u64(baseline->longest_pause_ns, instant_between(baseline->last_bad_at, now));
        baseline->last_bad_at = now;
    }
    *deviation = sum_of(*deviation, counts);
    bool is_above = is_above_limit(baseline, rule, *deviation);
    bool stays = baseline->is_significant &&
                 (baseline->usual.calls >= TRUSTED_CALLS || baseline->has_returned);
    baseline->is_significant =
        is_above && (stays || is_first_run(baseline, rule) ||
                        evidence_of(baseline, rule, *deviation) >= EVIDENCE_MIN);
    bool may_be_usual = baseline_share(*deviation) <= rule->usual_max;
    if (!is_above ||
        (!baseline->is_significant && may_be_usual && has_had_its_chance(baseline, rule))) {
        learn(baseline, deviation, now);
    } else if (baseline->is_significant && has_lasted(baseline, DAY_NS) && may_be_usual) {
        /* The function has changed for good, so its baseline is learned anew. */
        *baseline = (struct baseline){ 0 };
    }
}

static bool
has_recovered(const struct baseline *baseline, struct instant now)
{
    double missed_bad = (double)baseline->recovery.calls * baseline_share(baseline->deviation) -
                        (double)baseline->recovery.bad;
    return instant_between(baseline->recovery_since, now) >= FORGOTTEN_NS &&
           missed_bad >= MISSED_BAD_MIN;
}

/* Add the calls to the relapse, which ends once its share is below the limit. true: it is significant. */
static bool
extend_relapse(struct baseline *baseline, const struct baseline_rule *rule,
    struct baseline_counts counts, struct instant began_at)
{
    if (baseline->relapse.calls == 0) {
        baseline->relapse_since = began_at;
    }
    baseline->relapse = sum_of(baseline->relapse, counts);
    if (!is_above_limit(baseline, rule, baseline->relapse)) {
        baseline->relapse = (struct baseline_counts){ 0 };
    }
    return baseline->relapse.calls > 0 &&
           evidence_of(baseline, rule, baseline->relapse) >= EVIDENCE_MIN;
}

/* The relapse becomes a deviation of its own, and the calls of the recovery before it become usual. */
static void
begin_anew(struct baseline *baseline, const struct baseline_rule *rule, struct instant now)
{
    const struct baseline_counts all = baseline->recovery;
    const struct baseline_counts relapse = baseline->relapse;
    struct baseline_counts before = { all.calls - relapse.calls, all.bad - relapse.bad,
        all.value_sum - relapse.value_sum };
    baseline->deviation = baseline->recovery = baseline->relapse = (struct baseline_counts){ 0 };
    learn(baseline, &before, now);
    extend_deviation(baseline, rule, relapse, baseline->relapse_since, now);
}

void
baseline_add(struct baseline *baseline, const struct baseline_rule *rule,
    struct baseline_counts counts, uint64_t waited_ns, struct instant now)
{
    if (counts.calls == 0) {
        return;
    }
    const struct instant began_at = { now.ns - min_u64(waited_ns, now.ns) };
    bool was_quiet = instant_between(baseline->any_bad_at, now) >= QUIET_NS;
    baseline->any_bad_at = counts.bad > 0 ? now : baseline->any_bad_at;
    if (!baseline->is_significant) {
        extend_deviation(baseline, rule, counts, began_at, now);
        return;
    }
    if (baseline->recovery.calls == 0) {
        baseline->recovery_since = now;
    }
    const enum baseline_state state = baseline_state(baseline, rule, now);
    bool relapses = extend_relapse(baseline, rule, counts, began_at);
    if (counts.bad > 0 && baseline->recovery.calls > 0 && state != BASELINE_DEVIATES && was_quiet) {
        baseline->resumed_at = baseline->relapse.calls > 0 ? baseline->relapse_since : began_at;
    }
    baseline->recovery = sum_of(baseline->recovery, counts);
    if (is_above_limit(baseline, rule, baseline->recovery)) {
        counts = baseline->recovery;
        baseline->recovery = baseline->relapse = (struct baseline_counts){ 0 };
        /* A first run alone may be chance. */
        baseline->has_returned |= state == BASELINE_ENDED &&
                                  evidence_of(baseline, rule, baseline->deviation) >= EVIDENCE_MIN;
        extend_deviation(baseline, rule, counts, began_at, now);
    } else if (relapses) {
        if (counts.bad > 0 && instant_between(baseline->relapse_since, now) >= rule->lasts_ns) {
            begin_anew(baseline, rule, now);
        }
    } else if (has_recovered(baseline, now)) {
        baseline->deviation = baseline->relapse = (struct baseline_counts){ 0 };
        baseline->is_significant = false;
        learn(baseline, &baseline->recovery, now);
    }
}

bool
baseline_is_learning(const struct baseline *baseline)
{
    return baseline->usual.calls == 0 ||
           (!baseline->is_significant && baseline->usual.calls < LEARNING_CALLS &&
               baseline->deviation.calls > baseline->usual.calls);
}

uint64_t
baseline_silence_ns(uint64_t pause_ns)
{
    return min_u64(max_u64(3 * pause_ns, SILENCE_MIN_NS), SILENCE_MAX_NS);
}

enum baseline_state
baseline_state(
    const struct baseline *baseline, const struct baseline_rule *rule, struct instant now)
{
    bool recovers = baseline->recovery.calls > 0;
    bool is_long_enough = recovers ? has_lasted(baseline, rule->lasts_ns)
                                   : instant_between(baseline->since, now) >= rule->lasts_ns;
    if (!baseline->is_significant || !is_long_enough) {
        return BASELINE_USUAL;
    }
    uint64_t pause_ns = instant_between(baseline->last_bad_at, now);
    uint64_t silence_ns = baseline_silence_ns(baseline->longest_pause_ns);
    if (pause_ns >= silence_ns + FORGOTTEN_NS) {
        return BASELINE_USUAL;
    }
    double lull_chance =
        pow(1 - baseline_share(baseline->deviation), (double)baseline->recovery.calls);
    return pause_ns >= (lull_chance < LULL_CHANCE_MAX ? ENDED_NS : silence_ns) ? BASELINE_ENDED
                                                                               : BASELINE_DEVIATES;
}
