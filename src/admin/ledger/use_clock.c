/* SPDX-License-Identifier: Apache-2.0 */
/* use_clock.c - see use_clock.h. */
#include "admin/ledger/use_clock.h"

#include "base/minmax.h"

/* Stored numbers are cut to this, so that sums of nanoseconds cannot overflow. */
#define NUMBER_MAX (UINT64_C(1) << 40)

static void
set_hour(struct use_clock *clock, uint32_t hour, bool has_call)
{
    uint32_t *word = &clock->hours[hour % USE_HOURS / 32];
    *word = (*word & ~(UINT32_C(1) << hour % 32)) | (uint32_t)has_call << hour % 32;
}

static uint64_t
span_of(const struct use_clock *clock)
{
    uint64_t longest = 0;
    for (uint32_t back = 1, later = 0; back < USE_HOURS && back <= clock->last_hour; back++) {
        uint32_t hour = clock->last_hour - back;
        if ((clock->hours[hour % USE_HOURS / 32] >> hour % 32 & 1) != 0) {
            longest = max_u64(longest, back - later);
            later = back;
        }
    }
    return (longest > 1 ? 2 * longest : 1) * USE_HOUR_NS;
}

static void
wind_up(struct use_clock *clock)
{
    clock->left_ns =
        max_u64(clock->left_ns, clock->span_ns - min_u64(clock->idle_ns, clock->span_ns));
}

void
use_clock_note_call(struct use_clock *clock, uint64_t age_ns, struct wall now)
{
    uint64_t now_ns = wall_between((struct wall){ 0 }, now);
    uint32_t hour = (uint32_t)((now_ns - min_u64(age_ns, now_ns)) / USE_HOUR_NS);
    bool is_first = clock->span_ns == 0;
    if (is_first || hour != clock->last_hour) {
        for (uint32_t i = 1; i <= USE_HOURS && clock->last_hour + i <= hour; i++) {
            set_hour(clock, clock->last_hour + i, false);
        }
        /* A present call is the last one even if the wall clock was set back. */
        clock->last_hour = age_ns == 0 || hour > clock->last_hour ? hour : clock->last_hour;
        if (clock->last_hour - hour < USE_HOURS) {
            set_hour(clock, hour, true);
        }
        clock->span_ns = span_of(clock);
    }
    if (is_first || clock->state == USE_SERVED) {
        clock->idle_ns = is_first ? age_ns : min_u64(clock->idle_ns, age_ns);
        wind_up(clock);
    }
    if (age_ns == 0) {
        clock->left_ns = clock->state < USE_SILENCED ? clock->span_ns : USE_HOUR_NS;
    }
}

void
use_clock_advance(struct use_clock *clock, uint64_t elapsed_ns)
{
    clock->idle_ns += elapsed_ns;
    clock->acknowledged_ns += elapsed_ns;
    clock->left_ns -= clock->state == USE_MISSED ? 0 : min_u64(clock->left_ns, elapsed_ns);
}

bool
use_clock_set_state(struct use_clock *clock, enum use_state state)
{
    enum use_state before = clock->state;
    if (state == USE_SERVED) {
        wind_up(clock);
    } else if (before == USE_ACKNOWLEDGED) {
        return false;
    } else if (state != USE_MISSED) {
        clock->left_ns = min_u64(clock->left_ns, USE_HOUR_NS);
        clock->acknowledged_ns = 0;
    }
    clock->state = state;
    return state != before;
}

bool
use_clock_is_forgotten(const struct use_clock *clock)
{
    uint64_t age_ns = clock->state == USE_ACKNOWLEDGED ? clock->acknowledged_ns : clock->idle_ns;
    return clock->left_ns == 0 && age_ns > USE_HOURS * USE_HOUR_NS;
}

void
use_clock_write(const struct use_clock *clock, struct json_writer *json)
{
    json_begin_array(json);
    for (size_t i = 0; i < COUNT_OF(clock->hours); i++) {
        json_write_u64(json, clock->hours[i]);
    }
    json_write_u64(json, clock->last_hour);
    json_write_u64(json, clock->state);
    json_write_u64(json, clock->left_ns / MS_NS);
    json_write_u64(json, clock->idle_ns / MS_NS);
    json_write_u64(json, clock->acknowledged_ns / MS_NS);
    json_end_array(json);
}

static uint64_t
read_next(const json_t *stored, size_t *index)
{
    json_int_t number = json_integer_value(json_array_get(stored, (*index)++));
    return number < 0 ? 0 : min_u64((uint64_t)number, NUMBER_MAX);
}

struct use_clock
use_clock_read(const json_t *stored)
{
    struct use_clock clock = { .state = USE_SERVED };
    size_t index = 0;
    for (size_t i = 0; i < COUNT_OF(clock.hours); i++) {
        clock.hours[i] = (uint32_t)read_next(stored, &index);
    }
    clock.last_hour = (uint32_t)read_next(stored, &index);
    uint64_t state = read_next(stored, &index);
    clock.state = state <= USE_ACKNOWLEDGED ? (enum use_state)state : USE_SERVED;
    clock.left_ns = read_next(stored, &index) * MS_NS;
    clock.idle_ns = read_next(stored, &index) * MS_NS;
    clock.acknowledged_ns = read_next(stored, &index) * MS_NS;
    clock.span_ns = clock.last_hour == 0 ? 0 : span_of(&clock);
    return clock;
}
