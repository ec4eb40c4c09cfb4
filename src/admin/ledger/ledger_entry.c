/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_entry.c - see ledger_entry.h. */
#include "admin/ledger/ledger_entry.h"

#include <string.h>

#include "base/minmax.h"
#include "base/printable.h"
#include "state/latency.h"

static const struct baseline_rule error_rule = { .factor = 1.2,
    .margin = 0.05,
    .usual_max = 0.35,
    .lasts_ns = LEDGER_RUN_NS,
    .run_min = LEDGER_RUN_CALLS,
    .patience = 10 };
/* Refusals are no habit of a function, so hardly any share of them is usual. */
static const struct baseline_rule refusal_rule = { .factor = 1.2,
    .margin = 0.05,
    .usual_max = 0.05,
    .lasts_ns = LEDGER_RUN_NS,
    .run_min = LEDGER_RUN_CALLS };
static const struct baseline_rule slow_rule = { .factor = 1,
    .margin = 0.3,
    .usual_max = 1,
    .lasts_ns = 60 * SEC_NS };

/* A call is slow from this many buckets above the typical time, which is a factor of about 2.5. */
#define SLOW_BUCKETS 11u

/* Shorter times vary too much with the load of the hosts. */
#define SLOW_MIN_US 100000u

void
ledger_entry_destroy(struct ledger_entry *entry, struct mem *mem)
{
    while (entry->errors != NULL) {
        struct ledger_error *error = entry->errors;
        entry->errors = error->next;
        mem_give(mem, error, sizeof(*error));
    }
}

/* The rest of the memory is a reserve, so that the functions of one partner cannot leave those of another without a type. */
static bool
is_short(const struct mem *mem)
{
    return mem->used > mem->cap / 4;
}

void
ledger_entry_expire(struct ledger_entry *entry, struct mem *mem, struct instant now)
{
    for (struct ledger_error **at = &entry->errors; *at != NULL;) {
        struct ledger_error *error = *at;
        if (!ledger_error_is_listed(error, now)) {
            memset(error->message, 0, sizeof(error->message));
        }
        if (!ledger_error_is_listed(error, now) && is_short(mem)) {
            *at = error->next;
            mem_give(mem, error, sizeof(*error));
        } else {
            at = &error->next;
        }
    }
}

static const struct baseline_rule *
rule_of(const struct ledger_error *error)
{
    return error->is_refusal ? &refusal_rule : &error_rule;
}

/* Copy whole characters, with a space for each byte that is not printable. */
static void
copy_printable(char *to, size_t size_max, struct span text)
{
    size_t used = 0;
    while (used < text.size) {
        size_t size = printable_size(span_after(text, used));
        if (used + max_u64(size, 1) > size_max) {
            break;
        }
        if (size == 0) {
            to[used++] = ' ';
        } else {
            memcpy(&to[used], &text.data[used], size);
            used += size;
        }
    }
    to[used] = '\0';
}

static struct ledger_error *
find_error(const struct ledger_entry *entry, const char *type, bool is_refusal)
{
    struct ledger_error *error = entry->errors;
    while (error != NULL && (error->is_refusal != is_refusal || strcmp(error->type, type) != 0)) {
        error = error->next;
    }
    return error;
}

static uint64_t
count_successes(const struct baseline *failures)
{
    return failures->usual.calls - failures->usual.bad + failures->deviation.calls -
           failures->deviation.bad + failures->recovery.calls - failures->recovery.bad;
}

/* Its baseline begins with the successes so far, since none of those calls had this error. NULL: no memory. */
static struct ledger_error *
add_error(struct ledger_entry *entry, struct mem *mem, const char *type, struct now now)
{
    struct ledger_error *error = mem_take(mem, sizeof(*error));
    if (error != NULL) {
        memcpy(error->type, type, strlen(type) + 1);
        error->baseline.usual.calls = count_successes(&entry->failures);
        error->baseline.halved_at = now.mono;
        error->next = entry->errors;
        entry->errors = error;
    }
    return error;
}

/* Free the type that has not occurred for longest, if the list is full. false: it is full of recent types. */
static bool
make_space(struct ledger_entry *entry, struct mem *mem, struct instant now)
{
    struct ledger_error **oldest = &entry->errors;
    uint32_t count = 0;
    for (struct ledger_error **at = &entry->errors; *at != NULL; at = &(*at)->next) {
        oldest = (*at)->last_at.mono.ns < (*oldest)->last_at.mono.ns ? at : oldest;
        count++;
    }
    if (count < (is_short(mem) ? 1 : LEDGER_ERROR_TYPES_MAX)) {
        return true;
    }
    struct ledger_error *error = *oldest;
    if (ledger_error_is_listed(error, now)) {
        return false;
    }
    *oldest = error->next;
    mem_give(mem, error, sizeof(*error));
    return true;
}

void
ledger_entry_count_failure(struct ledger_entry *entry, struct mem *mem,
    const struct ledger_failure *failure, struct now now)
{
    char own_type[LEDGER_TYPE_SIZE_MAX + 1];
    copy_printable(own_type, LEDGER_TYPE_SIZE_MAX, failure->type);
    /* The successes before a new type of error are no part of the run that may begin with it. */
    if (entry->pending_errors == 0 && find_error(entry, own_type, failure->is_refusal) == NULL) {
        ledger_entry_update(entry, now.mono);
    }
    entry->pending_errors += failure->count;
    bool has_own_group = find_error(entry, own_type, failure->is_refusal) != NULL ||
                         make_space(entry, mem, now.mono);
    const char *type = has_own_group ? own_type : LEDGER_OTHER_TYPE;
    struct ledger_error *error = find_error(entry, type, failure->is_refusal);
    error = error != NULL ? error : add_error(entry, mem, type, now);
    if (error == NULL) {
        return;
    }
    if (error->count == 0 || !ledger_error_is_listed(error, now.mono)) {
        error->count = 0;
        error->first_at = now.wall;
    }
    error->is_refusal = failure->is_refusal;
    error->place = failure->place;
    copy_printable(error->hub, sizeof(error->hub) - 1, failure->hub);
    error->count += failure->count;
    error->pending += failure->count;
    error->pending_wait_ns = max_u64(error->pending_wait_ns, failure->waited_ns);
    error->last_at = now;
    copy_printable(error->message, LEDGER_MESSAGE_SIZE_MAX, failure->message);
}

static uint32_t
typical_bucket(const struct ledger_entry *entry)
{
    const struct baseline_counts usual = entry->slowness.usual;
    return usual.calls == 0 ? 0 : (uint32_t)((usual.value_sum + usual.calls / 2) / usual.calls);
}

void
ledger_entry_set_slow_limit(struct ledger_entry *entry)
{
    entry->slow_bucket =
        entry->slowness.usual.calls < LEDGER_FIRST_CALLS
            ? 0
            : (uint32_t)max_u64(typical_bucket(entry) + SLOW_BUCKETS, latency_bucket(SLOW_MIN_US));
}

/*
 * One very quick call among the first pulls the limit below the time of the others. If those counted as good, later calls of the
 * same time would be a deviation, and would never correct the typical time.
 */
static void
update_slow_limit(struct ledger_entry *entry)
{
    bool was_known = entry->slow_bucket != 0;
    ledger_entry_set_slow_limit(entry);
    if (was_known || entry->slow_bucket == 0) {
        return;
    }
    for (size_t index = 0; index < LEDGER_FIRST_CALLS; index++) {
        entry->slowness.usual.bad += entry->first_buckets[index] >= entry->slow_bucket;
    }
}

void
ledger_entry_update(struct ledger_entry *entry, struct instant now)
{
    uint64_t successes = entry->pending_successes.calls + entry->pending_hits;
    if (successes == 0 && entry->pending_errors == 0) {
        return;
    }
    uint64_t waited_ns = 0;
    for (struct ledger_error *error = entry->errors; error != NULL; error = error->next) {
        baseline_add(&error->baseline, rule_of(error),
            (struct baseline_counts){ .calls = successes + error->pending, .bad = error->pending },
            error->pending_wait_ns, now);
        waited_ns = max_u64(waited_ns, error->pending_wait_ns);
        error->pending = error->pending_wait_ns = 0;
    }
    baseline_add(&entry->failures, &error_rule,
        (struct baseline_counts){
            .calls = successes + entry->pending_errors, .bad = entry->pending_errors },
        waited_ns, now);
    /* Two bursts with a long pause between them are not one run. */
    if (entry->run.calls == 0 || instant_between(entry->run.last_at, now) > LEDGER_DOWN_NS) {
        entry->run.calls = 0;
        entry->run.since.ns = now.ns - min_u64(waited_ns, now.ns);
    }
    entry->run.calls = successes > 0 ? 0 : entry->run.calls + entry->pending_errors;
    entry->run.last_at = now;
    baseline_add(&entry->slowness, &slow_rule, entry->pending_successes, 0, now);
    if (entry->slowness.deviation.calls == 0) {
        entry->slow_time = (struct ledger_slow_time){ 0 };
    }
    update_slow_limit(entry);
    entry->pending_successes = (struct baseline_counts){ 0 };
    entry->pending_hits = entry->pending_errors = 0;
}

/* Whether error type `a` has a more urgent state than `b`, or the same state and more errors in its deviation. */
static bool
is_worse(const struct ledger_status *a, const struct ledger_status *b)
{
    return a->state != b->state ? a->state > b->state
                                : a->baseline->deviation.bad > b->baseline->deviation.bad;
}

/* The worst of the error types that have occurred from `since` on. */
static struct ledger_status
find_worst_error(const struct ledger_entry *entry, struct instant since, struct instant now)
{
    struct ledger_status worst = { .baseline = &entry->failures };
    for (const struct ledger_error *error = entry->errors; error != NULL; error = error->next) {
        const struct ledger_status own = { baseline_state(&error->baseline, rule_of(error), now),
            &error->baseline, error };
        if (error->last_at.mono.ns >= since.ns && (worst.error == NULL || is_worse(&own, &worst))) {
            worst = own;
        }
    }
    return worst;
}

struct ledger_status
ledger_entry_failure_status(const struct ledger_entry *entry, struct instant now)
{
    struct ledger_status worst = find_worst_error(entry, (struct instant){ 0 }, now);
    enum baseline_state of_all = baseline_state(&entry->failures, &error_rule, now);
    if (of_all == worst.state && of_all != BASELINE_USUAL) {
        /* The counts are those of all errors, and the type of an earlier outage has no part in them. */
        const struct ledger_error *error =
            find_worst_error(entry, entry->failures.since, now).error;
        worst.error = error != NULL ? error : worst.error;
    }
    /* A new error is not significant yet on its own, and the type of an earlier outage must not take the blame for it. */
    for (const struct ledger_error *error = entry->errors; of_all > worst.state && error != NULL;
         error = error->next) {
        worst.error = error->last_at.mono.ns > worst.error->last_at.mono.ns ? error : worst.error;
    }
    if (of_all >= worst.state) {
        worst.state = of_all;
        worst.baseline = &entry->failures;
    }
    return worst;
}

struct ledger_status
ledger_entry_speed_status(const struct ledger_entry *entry, struct instant now)
{
    return (struct ledger_status){ .state = baseline_state(&entry->slowness, &slow_rule, now),
        .baseline = &entry->slowness };
}

uint64_t
ledger_entry_typical_us(const struct ledger_entry *entry)
{
    return entry->slowness.usual.calls == 0 ? 0 : latency_bucket_middle_us(typical_bucket(entry));
}

bool
ledger_entry_is_down(const struct ledger_entry *entry, struct instant now)
{
    uint64_t length_ns = instant_between(entry->run.since, entry->run.last_at);
    return entry->run.calls >= LEDGER_DOWN_CALLS && length_ns >= LEDGER_DOWN_NS &&
           instant_between(entry->run.last_at, now) <=
               LEDGER_RUN_NS + 2 * length_ns / entry->run.calls;
}

bool
ledger_entry_needs_longer(const struct ledger_entry *entry, uint64_t time_ns)
{
    /* Without a usual time, only a limit below a second is taken as too short. */
    uint64_t typical_ns = ledger_entry_typical_us(entry) * US_NS;
    return time_ns < (typical_ns == 0 ? SEC_NS : 2 * typical_ns);
}
