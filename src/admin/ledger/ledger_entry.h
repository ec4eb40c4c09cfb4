/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_entry.h - one function of one partner: its errors by type, and the baselines of its errors and its speed.
 *
 * Calls are counted as they end. ledger_entry_update() then adds them to the baselines, once a second.
 */
#ifndef ADMIN_LEDGER_LEDGER_ENTRY_H
#define ADMIN_LEDGER_LEDGER_ENTRY_H

#include "admin/ledger/baseline.h"
#include "base/mem.h"

/* Further types share the group LEDGER_OTHER_TYPE. While their memory is over a quarter full, so do all after the first. */
#define LEDGER_ERROR_TYPES_MAX 8u
#define LEDGER_OTHER_TYPE      "(other)"

/* Longer texts are cut. */
#define LEDGER_TYPE_SIZE_MAX    63u
#define LEDGER_MESSAGE_SIZE_MAX 199u

/* A type that has not occurred for so long is not listed, and then counts from 0. It keeps its baseline while memory lasts. */
#define LEDGER_ERROR_LISTED_NS (3600 * SEC_NS)

/* So many calls in a row, over so long, make a function fail if it has never had their error. */
#define LEDGER_RUN_CALLS 3u
#define LEDGER_RUN_NS    (10 * SEC_NS)

/* A function is down once so many calls in a row have failed, over so long. */
#define LEDGER_DOWN_CALLS 5u
#define LEDGER_DOWN_NS    (60 * SEC_NS)

/* No call is slow until the typical time rests on so many. */
#define LEDGER_FIRST_CALLS 5u

/* Where a call has failed. */
enum ledger_place {
    LEDGER_AT_PROVIDER = 0, /* it has returned an error, has not answered in time, or is gone */
    LEDGER_AT_OWN_BRIDGE,
    LEDGER_AT_PATH,
    LEDGER_AT_PARTNER_BRIDGE,
    LEDGER_AT_ORIGIN_BRIDGE, /* the partner's, unless the function has passed a hub */
    LEDGER_BEYOND_LINK,      /* no party has shown the fault */
};

/* The errors of one type. Its texts are printable (base/printable.h). */
struct ledger_error {
    struct ledger_error *next;
    char type[LEDGER_TYPE_SIZE_MAX + 1];
    char message[LEDGER_MESSAGE_SIZE_MAX + 1]; /* of the last one; it may hold users' data */
    bool is_refusal;                           /* a bridge made it, not the function */
    enum ledger_place place;                   /* of the last one */
    char hub[LEDGER_TYPE_SIZE_MAX + 1];        /* the federation of a hub that made it; or empty */
    uint64_t count;
    struct wall first_at;
    struct now last_at;
    uint64_t pending;         /* since the last update */
    uint64_t pending_wait_ns; /* the longest ledger_failure.waited_ns of those */
    struct baseline baseline; /* these errors among themselves and the successes */
};

static inline bool
ledger_error_is_listed(const struct ledger_error *error, struct instant now)
{
    return instant_between(error->last_at.mono, now) < LEDGER_ERROR_LISTED_NS;
}

/* Sums over the slow calls of a deviation. */
struct ledger_slow_time {
    uint64_t calls;
    uint64_t total_us;
    uint64_t provider_us; /* of them from the partner's bridge on, as far as it has told */
};

/* Zeroed, it has seen no call. */
struct ledger_entry {
    struct baseline_counts pending_successes; /* bad: slow; value: latency_bucket() */
    uint64_t pending_hits; /* successes from a cache, which say nothing of the speed */
    uint64_t pending_errors;
    uint32_t slow_bucket; /* the latency_bucket() from which a call is slow; 0: not known yet */
    uint16_t first_buckets[LEDGER_FIRST_CALLS]; /* judged once slow_bucket is known */
    struct baseline failures;                   /* all errors among all calls */
    struct baseline slowness;                   /* slow calls among the successes */
    struct ledger_slow_time slow_time;
    struct {
        uint64_t calls;
        struct instant since;
        struct instant last_at;
    } run; /* the failures since the last success */
    struct ledger_error *errors;
};

void ledger_entry_destroy(struct ledger_entry *entry, struct mem *mem);

/* Erase the messages of the types that are no longer listed. While `mem` is over a quarter full, free those types. */
void ledger_entry_expire(struct ledger_entry *entry, struct mem *mem, struct instant now);

/* `bucket` is latency_bucket(total_us). */
static inline void
ledger_entry_count_success(
    struct ledger_entry *entry, uint32_t bucket, uint32_t total_us, uint32_t provider_us)
{
    uint64_t earlier = entry->slowness.usual.calls + entry->pending_successes.calls;
    if (earlier < LEDGER_FIRST_CALLS) {
        entry->first_buckets[earlier] = (uint16_t)bucket;
    }
    entry->pending_successes.calls++;
    entry->pending_successes.value_sum += bucket;
    if (entry->slow_bucket != 0 && bucket >= entry->slow_bucket) {
        entry->pending_successes.bad++;
        entry->slow_time.calls++;
        entry->slow_time.total_us += total_us;
        entry->slow_time.provider_us += provider_us;
    }
}

/* Calls that have ended with the same error. The texts are copied, and may come from anybody. */
struct ledger_failure {
    struct span type;
    struct span message;
    bool is_refusal;
    enum ledger_place place;
    struct span hub;
    uint64_t count;
    uint64_t
        waited_ns; /* for an answer that never came; the failure dates from the start of that wait */
};

/* Without memory for a new type, the calls count only in `failures`. */
void ledger_entry_count_failure(struct ledger_entry *entry, struct mem *mem,
    const struct ledger_failure *failure, struct now now);

/* Derive slow_bucket from the baseline of the speed. */
void ledger_entry_set_slow_limit(struct ledger_entry *entry);

void ledger_entry_update(struct ledger_entry *entry, struct instant now);

struct ledger_status {
    enum baseline_state state;
    const struct baseline *baseline;  /* that has this state */
    const struct ledger_error *error; /* the type that causes most of it; or NULL */
};

/* Whether the function has more errors than usual, in all or of one type. */
struct ledger_status ledger_entry_failure_status(
    const struct ledger_entry *entry, struct instant now);

/* Whether each call fails, and the calls go on. */
bool ledger_entry_is_down(const struct ledger_entry *entry, struct instant now);

/* Whether a call that was given this time had no fair chance: the function usually needs nearly as long, or longer. */
bool ledger_entry_needs_longer(const struct ledger_entry *entry, uint64_t time_ns);

/* Whether more of its calls than usual take over 2.5 times its typical time, and over 0.1 s. */
struct ledger_status ledger_entry_speed_status(
    const struct ledger_entry *entry, struct instant now);

/* The geometric mean of the usual times of its successful calls; 0: there were none. */
uint64_t ledger_entry_typical_us(const struct ledger_entry *entry);

#endif
