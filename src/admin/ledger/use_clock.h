/* SPDX-License-Identifier: Apache-2.0 */
/*
 * use_clock.h - for how much longer a function or version is *in use*, so that its loss is a fault.
 *
 * A call sets the clock to twice the longest pause in the 8 days before, and to at least an hour.
 * So nightly and weekly jobs count from their second run on. The calls of a lost function reach no
 * bridge, so its clock stands until it returns or an operator gives it up.
 */
#ifndef ADMIN_LEDGER_USE_CLOCK_H
#define ADMIN_LEDGER_USE_CLOCK_H

#include <jansson.h>

#include "base/instant.h"
#include "core/json/json_write.h"

#define USE_HOUR_NS (3600 * SEC_NS)
#define USE_HOURS   192u

/* The values are stored. */
enum use_state {
    USE_SERVED = 0,   /* or not missed, as behind a disabled link */
    USE_MISSED,       /* the clock stands */
    USE_SILENCED,     /* it is lost, and the clock runs out within an hour */
    USE_ACKNOWLEDGED, /* likewise, and that state lasts until it is served again */
};

/* Zeroed has had no call. */
struct use_clock {
    uint64_t left_ns;         /* 0: not in use */
    uint64_t idle_ns;         /* since the last call that found it served */
    uint64_t span_ns;         /* what that call has set the clock to */
    uint64_t acknowledged_ns; /* for how long the state has been USE_ACKNOWLEDGED */
    enum use_state state;
    uint32_t last_hour;             /* since 1970, with a call */
    uint32_t hours[USE_HOURS / 32]; /* a ring with a bit for each such hour, up to last_hour */
};

/* Note a call of `age_ns` ago. Calls may be noted in any order. */
void use_clock_note_call(struct use_clock *clock, uint64_t age_ns, struct wall now);
void use_clock_advance(struct use_clock *clock, uint64_t elapsed_ns);

/* false: nothing has changed. */
bool use_clock_set_state(struct use_clock *clock, enum use_state state);

/* Whether it is in use, or was given up and may return. */
static inline bool
use_clock_is_watched(const struct use_clock *clock)
{
    return clock->left_ns > 0 || clock->state >= USE_SILENCED;
}

/* Whether it is out of use, and a further call would learn nothing from it. */
bool use_clock_is_forgotten(const struct use_clock *clock);

/* The stored form is an array of numbers. Damaged ones read as 0. */
void use_clock_write(const struct use_clock *clock, struct json_writer *json);
struct use_clock use_clock_read(const json_t *stored);

#endif
