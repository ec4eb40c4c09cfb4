/* SPDX-License-Identifier: Apache-2.0 */
/*
 * breakers.h - the recent failures of a function's providers, for nodes and bridges alike.
 *
 * For a moment each failure weighs like an open call, so a provider that fails at once does not attract the calls. Failures in
 * a row open its circuit breaker:
 *
 *   closed     fewer failures than configured
 *   open       for open_ns after each further failure
 *   half open  after that: one call may try, which opens it again. Any success closes it
 *
 * Whoever chooses a provider takes one with an open breaker when there is no other.
 *
 * Answers that came while a call was open excuse its timeout: each one three timeouts, and together the configured number of failures
 * more. So the end of a long batch opens no breaker, although its calls expire in a row.
 *
 * A provider that succeeds has credit: at first nine times the configured number of failures, and never more. Each error uses one,
 * and each success earns two. So the credit runs out if over two thirds of the calls fail.
 *
 * An error that the function raises may be the caller's fault, so it needs more evidence:
 *
 *   1. With credit, it does not count while the run of errors is at most three times the longest recent run that a success has ended.
 *   2. Beyond that, it counts if another provider has succeeded since this one's last error.
 *   3. Otherwise it does not count if another member of the cluster is failing too, or if its type blames the arguments.
 *   4. Otherwise it counts if the provider has no credit, or once the run has lasted for open_ns.
 *
 * A provider that raises an error and then succeeds shows that some calls are bad, which clears the errors of the others.
 *
 * The table has a fixed size and holds only providers that have failed lately; one that loses its place starts again as closed. A
 * link never takes a place from a link that holds fewer.
 */
#ifndef CORE_MEMBER_BREAKERS_H
#define CORE_MEMBER_BREAKERS_H

#include "base/hash.h"
#include "base/instant.h"
#include "core/session_id.h"

/* The providers of one function share a set. */
#define BREAKERS_SETS 64u
#define BREAKERS_WAYS 16u

/* How long failures weigh like open calls. */
#define BREAKERS_RECENT_NS (250 * MS_NS)

struct breakers_config {
    uint32_t failures; /* in a row; 0: no breaker opens */
    uint64_t open_ns;
};
#define BREAKERS_DEFAULT ((struct breakers_config){ .failures = 5, .open_ns = 10 * SEC_NS })

/* Providers whose successes are remembered. One that loses its slot has no known success. */
#define BREAKERS_HISTORIES 1024u

/* The callers that share breakers. What one group does opens no breaker for another. Zero: a node's clients. */
struct breaker_group {
    uint16_t link;       /* that brought the call, plus one; 0: the local cluster */
    uint16_t time_class; /* breakers_time_class() of the time that the caller allows */
};

/* A function and its provider. */
struct breaker_key {
    uint64_t route_id; /* in a node, a hash of the name */
    uint32_t link; /* the session that provides the function; with `node`, the link that calls it */
    uint32_t node; /* catalog_node.number; 0: the link provides the function */
    struct breaker_group group;
};

struct breaker {
    struct breaker_key key;
    struct instant since; /* the last failure or trial */
    struct instant streak_began;
    struct instant longest_run_at; /* or the last run of half its length */
    uint32_t failures;             /* in a row, that count */
    uint16_t streak;               /* in a row, of all kinds */
    uint16_t
        longest_run; /* of errors of the function that a success has ended. With `streak` 0: the place is free */
    bool only_raised;     /* all of them were errors of the function */
    bool other_succeeded; /* since the last one */
};

/* Running totals of a provider, from its first success on. */
struct breaker_totals {
    uint64_t answers; /* results, and errors of the function that its credit covers */
    uint64_t timeouts;
};

struct breaker_history {
    uint64_t provider; /* a hash of the key */
    uint64_t credit;
    struct breaker_totals totals;
};

struct breakers {
    struct breakers_config config;
    struct hash_key hash_key;
    uint32_t count;
    uint8_t count_by_set[BREAKERS_SETS];
    uint16_t count_by_link[RIB_LINKS_MAX];
    struct breaker table[BREAKERS_SETS * BREAKERS_WAYS];
    struct breaker_history histories[BREAKERS_HISTORIES];
};

/* Times within the same power of two of milliseconds share a class. */
static inline uint16_t
breakers_time_class(uint64_t time_ns)
{
    return (uint16_t)(64 - __builtin_clzll(time_ns / MS_NS | 1));
}

/* Whether calls are to avoid it now. */
bool breakers_is_open(const struct breakers *breakers, struct breaker_key key, struct instant now);

/* How many open calls its recent failures weigh; UINT32_MAX: its breaker is open. */
uint32_t breakers_weight(
    const struct breakers *breakers, struct breaker_key key, struct instant now);

/* For breakers_note_timeout(), of a call that begins to wait for the provider. */
struct breaker_totals breakers_totals(struct breakers *breakers, struct breaker_key key);

/* A call was sent to it. Returns breakers_totals(). */
struct breaker_totals breakers_note_call(
    struct breakers *breakers, struct breaker_key key, struct instant now);

/* The provider was lost during a call. This and the next two return true if the breaker has opened. */
bool breakers_note_failure(struct breakers *breakers, struct breaker_key key, struct instant now);
/* A call has timed out. */
bool breakers_note_timeout(struct breakers *breakers, struct breaker_key key,
    struct breaker_totals when_sent, struct instant now);
/* The function has raised an error of this type. */
bool breakers_note_error(
    struct breakers *breakers, struct breaker_key key, struct span type, struct instant now);
/*
 * Callers have got so many successes from a cache since the last call. They earn credit, and restart the time of a run of errors.
 * They close no breaker, since they do not show that the provider works now.
 */
void breakers_note_hits(
    struct breakers *breakers, struct breaker_key key, uint32_t hits, struct instant now);
/* true: the breaker has closed by this. */
bool breakers_note_success(struct breakers *breakers, struct breaker_key key, struct instant now);

uint32_t breakers_count_open(const struct breakers *breakers, uint32_t session, struct instant now);

/* The next breaker of the session that has opened lately, also while it waits for its trial call; or NULL. *cursor begins at 0. */
const struct breaker *breakers_next_tripped(
    const struct breakers *breakers, uint32_t session, struct instant now, size_t *cursor);

void breakers_forget_link(struct breakers *breakers, uint32_t link);

#endif
