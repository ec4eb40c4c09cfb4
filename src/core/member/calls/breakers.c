/* SPDX-License-Identifier: Apache-2.0 */
/* breakers.c - see breakers.h. */
#include "core/member/calls/breakers.h"

#include "base/minmax.h"

#define NOWHERE SIZE_MAX

/* breakers.h explains these factors. */
#define USUAL_RUN_FACTOR 3u
#define CREDIT_FACTOR    9u
#define SUCCESS_CREDIT   2u
#define TIMEOUTS_FACTOR  3u

/* A provider's longest run of errors is forgotten after this time without a similar one. */
#define RUNS_LIFETIME_NS (600 * SEC_NS)

/* The providers of a function are all links that bring it, or all nodes that serve it, for one group of callers. */
static uint64_t
scope_of(struct breaker_key key)
{
    return (key.node == 0 ? 0 : (uint64_t)key.link + 1) << 32 | (uint64_t)key.group.link << 16 |
           key.group.time_class;
}

static uint64_t
hash_provider(const struct breakers *breakers, struct breaker_key key)
{
    uint64_t provider = hash_number(&breakers->hash_key, (uint64_t)key.link << 32 | key.node);
    return hash_number(&breakers->hash_key, key.route_id ^ (provider + scope_of(key)));
}

static uint64_t
credit_max(const struct breakers *breakers)
{
    return CREDIT_FACTOR * (uint64_t)breakers->config.failures;
}

/* NULL: the provider has no known success. */
static struct breaker_history *
find_history(struct breakers *breakers, struct breaker_key key)
{
    uint64_t provider = hash_provider(breakers, key);
    struct breaker_history *history = &breakers->histories[provider % BREAKERS_HISTORIES];
    return history->provider == provider ? history : NULL;
}

/* Count an error of the function. false: the provider had no credit for it. */
static bool
use_credit(struct breakers *breakers, struct breaker_key key)
{
    struct breaker_history *history = find_history(breakers, key);
    if (history == NULL || history->credit == 0) {
        return false;
    }
    history->credit--;
    history->totals.answers++;
    return true;
}

static bool
is_used(const struct breaker *breaker)
{
    return breaker->streak > 0 || breaker->longest_run > 0;
}

static size_t
set_of(const struct breakers *breakers, struct breaker_key key)
{
    uint64_t scope = hash_number(&breakers->hash_key, scope_of(key));
    return (size_t)(hash_number(&breakers->hash_key, key.route_id ^ scope) % BREAKERS_SETS);
}

static bool
has_function(const struct breaker *breaker, struct breaker_key key)
{
    return is_used(breaker) && breaker->key.route_id == key.route_id &&
           scope_of(breaker->key) == scope_of(key);
}

static size_t
search(const struct breakers *breakers, struct breaker_key key)
{
    size_t set = set_of(breakers, key);
    for (size_t i = 0; i < BREAKERS_WAYS && breakers->count_by_set[set] > 0; i++) {
        const struct breaker *breaker = &breakers->table[set * BREAKERS_WAYS + i];
        if (has_function(breaker, key) && breaker->key.link == key.link &&
            breaker->key.node == key.node) {
            return set * BREAKERS_WAYS + i;
        }
    }
    return NOWHERE;
}

static inline size_t
find(const struct breakers *breakers, struct breaker_key key)
{
    return breakers->count == 0 ? NOWHERE : search(breakers, key);
}

/* Open or half open. */
static bool
has_tripped(const struct breakers *breakers, const struct breaker *breaker)
{
    return breakers->config.failures > 0 && breaker->failures >= breakers->config.failures;
}

static bool
is_open(const struct breakers *breakers, const struct breaker *breaker, struct instant now)
{
    return has_tripped(breakers, breaker) &&
           instant_between(breaker->since, now) < breakers->config.open_ns;
}

bool
breakers_is_open(const struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    return at != NOWHERE && is_open(breakers, &breakers->table[at], now);
}

uint32_t
breakers_weight(const struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    if (at == NOWHERE) {
        return 0;
    }
    const struct breaker *breaker = &breakers->table[at];
    return is_open(breakers, breaker, now)                             ? UINT32_MAX
           : instant_between(breaker->since, now) < BREAKERS_RECENT_NS ? breaker->streak
                                                                       : 0;
}

struct breaker_totals
breakers_totals(struct breakers *breakers, struct breaker_key key)
{
    const struct breaker_history *history = find_history(breakers, key);
    return history == NULL ? (struct breaker_totals){ .answers = 0 } : history->totals;
}

struct breaker_totals
breakers_note_call(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    if (at != NOWHERE && breakers->table[at].streak > 0 &&
        !is_open(breakers, &breakers->table[at], now)) {
        breakers->table[at].since = now;
    }
    return breakers_totals(breakers, key);
}

static void
forget(struct breakers *breakers, struct breaker *breaker)
{
    breaker->streak = 0;
    breaker->failures = 0;
    breaker->longest_run = 0;
    breakers->count_by_set[(size_t)(breaker - breakers->table) / BREAKERS_WAYS]--;
    breakers->count--;
    breakers->count_by_link[session_id_link(breaker->key.link)]--;
}

/* The entry stays while it remembers a run of errors. */
static void
end_streak(struct breakers *breakers, struct breaker *breaker, struct instant now)
{
    if (breaker->longest_run == 0 ||
        instant_between(breaker->longest_run_at, now) > RUNS_LIFETIME_NS) {
        forget(breakers, breaker);
    } else {
        *breaker = (struct breaker){
            .key = breaker->key,
            .since = breaker->since,
            .longest_run_at = breaker->longest_run_at,
            .longest_run = breaker->longest_run,
            .only_raised = true,
        };
    }
}

/* Whether `a` gives up its place before `b`: that of the link that holds more, a closed one, the least recently used one. */
static bool
yields_before(const struct breakers *breakers, const struct breaker *a, const struct breaker *b)
{
    int order = breakers->count_by_link[session_id_link(a->key.link)] -
                breakers->count_by_link[session_id_link(b->key.link)];
    order = order != 0 ? order : has_tripped(breakers, b) - has_tripped(breakers, a);
    return order != 0 ? order > 0 : a->since.ns < b->since.ns;
}

/* The provider's place, with one more failure in its streak. NULL: the links of all places hold fewer than key.link. */
static struct breaker *
extend_streak(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    struct breaker *set = &breakers->table[set_of(breakers, key) * BREAKERS_WAYS];
    struct breaker *place = at == NOWHERE ? set : &breakers->table[at];
    for (size_t i = 1; at == NOWHERE && i < BREAKERS_WAYS && is_used(place); i++) {
        place = !is_used(&set[i]) || yields_before(breakers, &set[i], place) ? &set[i] : place;
    }
    if (at == NOWHERE) {
        if (is_used(place)) {
            if (breakers->count_by_link[session_id_link(place->key.link)] <
                breakers->count_by_link[session_id_link(key.link)]) {
                return NULL;
            }
            forget(breakers, place);
        }
        breakers->count++;
        breakers->count_by_set[set_of(breakers, key)]++;
        breakers->count_by_link[session_id_link(key.link)]++;
        *place = (struct breaker){ .key = key, .only_raised = true };
    }
    place->streak_began = place->streak == 0 ? now : place->streak_began;
    place->streak = (uint16_t)(place->streak + (place->streak < UINT16_MAX));
    place->since = now;
    return place;
}

/* true: the breaker has opened by this. */
static bool
count_failure(const struct breakers *breakers, struct breaker *breaker)
{
    if (breakers->config.failures == 0 || has_tripped(breakers, breaker)) {
        return false;
    }
    breaker->failures++;
    return has_tripped(breakers, breaker);
}

bool
breakers_note_failure(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    struct breaker *breaker = extend_streak(breakers, key, now);
    if (breaker == NULL) {
        return false;
    }
    breaker->only_raised = false;
    return count_failure(breakers, breaker);
}

bool
breakers_note_timeout(struct breakers *breakers, struct breaker_key key,
    struct breaker_totals when_sent, struct instant now)
{
    struct breaker_history *history = find_history(breakers, key);
    if (history != NULL) {
        struct breaker_totals *totals = &history->totals;
        totals->timeouts++;
        /* The totals start again when a provider has lost its slot. */
        uint64_t answers = totals->answers - min_u64(totals->answers, when_sent.answers);
        uint64_t timeouts = totals->timeouts - min_u64(totals->timeouts - 1, when_sent.timeouts);
        if (answers > 0 && timeouts <= TIMEOUTS_FACTOR * answers + breakers->config.failures) {
            return false;
        }
    }
    return breakers_note_failure(breakers, key, now);
}

/* Whether another provider of the function has failed last, and its breaker is still closed. */
static bool
has_failing_peer(const struct breakers *breakers, const struct breaker *breaker)
{
    const struct breaker *set = &breakers->table[set_of(breakers, breaker->key) * BREAKERS_WAYS];
    bool found = false;
    for (const struct breaker *other = set; other < set + BREAKERS_WAYS; other++) {
        found = found || (other != breaker && other->streak > 0 &&
                             has_function(other, breaker->key) && !has_tripped(breakers, other));
    }
    return found;
}

/* Whether an error of the function counts as a failure. The numbers are those of the rules in breakers.h. */
static bool
error_counts(const struct breakers *breakers, const struct breaker *breaker, struct span type,
    bool has_credit, struct instant now)
{
    if (has_credit && breaker->streak <= min_u64(USUAL_RUN_FACTOR * (uint64_t)breaker->longest_run,
                                             UINT16_MAX - 1)) {
        return false; /* 1 */
    }
    if (breaker->other_succeeded) {
        return true; /* 2 */
    }
    /* Links that fail together may lead to the same provider, through two bridges of one partner. */
    bool is_member = breaker->key.node != 0;
    if ((is_member && has_failing_peer(breakers, breaker)) || span_is(type, "TypeError") ||
        span_is(type, "ValueError")) {
        return false; /* 3 */
    }
    return !has_credit ||
           instant_between(breaker->streak_began, now) >= breakers->config.open_ns; /* 4 */
}

bool
breakers_note_error(
    struct breakers *breakers, struct breaker_key key, struct span type, struct instant now)
{
    /* A node reports these for a worker that did not run the function. */
    if (span_is(type, "WorkerDied") || span_is(type, "WorkerOverloaded")) {
        return breakers_note_failure(breakers, key, now);
    }
    struct breaker *breaker = extend_streak(breakers, key, now);
    if (breaker == NULL) {
        return false;
    }
    bool counts = error_counts(breakers, breaker, type, use_credit(breakers, key), now);
    breaker->other_succeeded = false;
    return counts && count_failure(breakers, breaker);
}

/* true: the breaker has closed by this. */
static bool
end_failures(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    struct breaker *breaker = at == NOWHERE ? NULL : &breakers->table[at];
    bool had_tripped = breaker != NULL && has_tripped(breakers, breaker);
    bool calls_were_bad =
        breaker != NULL && breaker->streak > 0 && !had_tripped && breaker->only_raised;
    if (calls_were_bad && breaker->streak >= breaker->longest_run / 2) {
        uint64_t run = min_u64(breaker->streak, credit_max(breakers));
        breaker->longest_run = (uint16_t)max_u64(breaker->longest_run, run);
        breaker->longest_run_at = now;
    }
    if (breaker != NULL) {
        end_streak(breakers, breaker, now);
    }
    struct breaker *set = &breakers->table[set_of(breakers, key) * BREAKERS_WAYS];
    for (struct breaker *other = set; other < set + BREAKERS_WAYS; other++) {
        if (other->streak > 0 && has_function(other, key)) {
            other->other_succeeded = true;
            if (calls_were_bad && other->only_raised && !has_tripped(breakers, other)) {
                end_streak(breakers, other, now);
            }
        }
    }
    return had_tripped;
}

static inline struct breaker_history *
earn_credit(struct breakers *breakers, struct breaker_key key, uint64_t successes)
{
    uint64_t provider = hash_provider(breakers, key);
    struct breaker_history *history = &breakers->histories[provider % BREAKERS_HISTORIES];
    if (history->provider != provider) {
        *history = (struct breaker_history){ .provider = provider, .credit = credit_max(breakers) };
    }
    history->credit = min_u64(history->credit + successes * SUCCESS_CREDIT, credit_max(breakers));
    return history;
}

void
breakers_note_hits(
    struct breakers *breakers, struct breaker_key key, uint32_t hits, struct instant now)
{
    size_t at = find(breakers, key);
    (void)earn_credit(breakers, key, hits);
    if (at != NOWHERE) {
        breakers->table[at].streak_began = now;
    }
}

bool
breakers_note_success(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    struct breaker_history *history = earn_credit(breakers, key, 1);
    history->totals.answers++;
    return breakers->count > 0 && breakers->count_by_set[set_of(breakers, key)] > 0 &&
           end_failures(breakers, key, now);
}

uint32_t
breakers_count_open(const struct breakers *breakers, uint32_t session, struct instant now)
{
    uint32_t count = 0;
    for (size_t i = 0;
         i < COUNT_OF(breakers->table) && breakers->count_by_link[session_id_link(session)] > 0;
         i++) {
        const struct breaker *breaker = &breakers->table[i];
        count += breaker->key.link == session && is_open(breakers, breaker, now);
    }
    return count;
}

const struct breaker *
breakers_next_tripped(
    const struct breakers *breakers, uint32_t session, struct instant now, size_t *cursor)
{
    while (*cursor < COUNT_OF(breakers->table) &&
           breakers->count_by_link[session_id_link(session)] > 0) {
        const struct breaker *breaker = &breakers->table[(*cursor)++];
        if (breaker->key.link == session && has_tripped(breakers, breaker) &&
            instant_between(breaker->since, now) < 2 * breakers->config.open_ns) {
            return breaker;
        }
    }
    return NULL;
}

void
breakers_forget_link(struct breakers *breakers, uint32_t link)
{
    for (size_t i = 0; i < COUNT_OF(breakers->table) && breakers->count > 0; i++) {
        struct breaker *breaker = &breakers->table[i];
        if (is_used(breaker) &&
            (session_id_link(breaker->key.link) == link || breaker->key.group.link == link + 1)) {
            forget(breakers, breaker);
        }
    }
}
