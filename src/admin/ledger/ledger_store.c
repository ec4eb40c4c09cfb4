/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_store.c - see ledger_store.h.
 *
 *   text      {"at": wall time, "functions": [[key, failures, slowness, slow time, error, ...], ...]}
 *   error     [type, is refusal, place, count, wall time of the first, age of the last, baseline]
 *   baseline  the numbers of enum field; without a deviation only those before FIELD_DEVIATION
 *
 * Times are in milliseconds. An age counts back from "at".
 */
#include "admin/ledger/ledger_store.h"

#include <stdio.h>

#include "base/minmax.h"
#include "core/json/json_write.h"
#include "state/latency.h"

/* Counts take three numbers each. */
enum field {
    FIELD_USUAL = 0,
    FIELD_HALVED = 3,
    FIELD_DEVIATION,
    FIELD_RECOVERY = FIELD_DEVIATION + 3,
    FIELD_SINCE = FIELD_RECOVERY + 3,
    FIELD_LAST_BAD,
    FIELD_RECOVERY_SINCE,
    FIELD_LONGEST_PAUSE,
    FIELD_IS_SIGNIFICANT,
    FIELD_RESUMED,
    FIELD_COUNT,
};

/* Larger numbers are cut, so that their sums and their values in nanoseconds cannot overflow. */
#define NUMBER_MAX (UINT64_C(1) << 42)

/* ---- Writing ---- */

static void
write_numbers(struct json_writer *json, const uint64_t *numbers, size_t count)
{
    json_begin_array(json);
    for (size_t i = 0; i < count; i++) {
        json_write_u64(json, numbers[i]);
    }
    json_end_array(json);
}

static uint64_t
age_ms(struct instant at, struct now now)
{
    return instant_between(at, now.mono) / MS_NS;
}

static void
write_baseline(struct json_writer *json, const struct baseline *of, struct now now)
{
    const uint64_t numbers[FIELD_COUNT] = { of->usual.calls, of->usual.bad, of->usual.value_sum,
        age_ms(of->halved_at, now), of->deviation.calls, of->deviation.bad, of->deviation.value_sum,
        of->recovery.calls, of->recovery.bad, of->recovery.value_sum, age_ms(of->since, now),
        age_ms(of->last_bad_at, now), age_ms(of->recovery_since, now), of->longest_pause_ns / MS_NS,
        of->is_significant, age_ms(of->resumed_at, now) };
    write_numbers(json, numbers, of->deviation.calls == 0 ? FIELD_DEVIATION : FIELD_COUNT);
}

static void
write_item(struct json_writer *json, const struct ledger_item *item, struct now now)
{
    const struct ledger_entry *entry = &item->entry;
    const struct ledger_slow_time *slow = &entry->slow_time;
    json_begin_array(json);
    json_write_string(json, item->key);
    write_baseline(json, &entry->failures, now);
    write_baseline(json, &entry->slowness, now);
    write_numbers(json, (uint64_t[]){ slow->calls, slow->total_us, slow->provider_us }, 3);
    for (const struct ledger_error *error = entry->errors; error != NULL; error = error->next) {
        json_begin_array(json);
        json_write_text(json, error->type);
        json_write_bool(json, error->is_refusal);
        json_write_u64(json, error->place);
        json_write_u64(json, error->count);
        json_write_i64(json, error->first_at.ns / (int64_t)MS_NS);
        json_write_u64(json, age_ms(error->last_at.mono, now));
        write_baseline(json, &error->baseline, now);
        json_end_array(json);
    }
    json_end_array(json);
}

static bool
deviates(const struct ledger_item *item, struct now now)
{
    return ledger_entry_failure_status(&item->entry, now.mono).state != BASELINE_USUAL ||
           ledger_entry_speed_status(&item->entry, now.mono).state != BASELINE_USUAL;
}

void
ledger_store_write(const struct ledger *ledger, struct buf *out, struct now now)
{
    const struct list *lists[] = { &ledger->held, &ledger->held, &ledger->idle };
    struct json_writer json = json_write_into(out);
    uint32_t count = 0;
    json_begin_object(&json);
    json_write_key(&json, "at");
    json_write_i64(&json, now.wall.ns / (int64_t)MS_NS);
    json_write_key(&json, "functions");
    json_begin_array(&json);
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        LIST_EACH (const struct ledger_item, item, lists[i], in_list) {
            if (count < LEDGER_STORED_MAX && (i == 2 || deviates(item, now) == (i == 0))) {
                write_item(&json, item, now);
                count++;
            }
        }
    }
    json_end_array(&json);
    json_end_object(&json);
}

/* ---- Reading ---- */

/* The time of the text, as an age now. */
struct clock {
    struct now now;
    uint64_t down_ms;
};

static uint64_t
read_number(const json_t *array, size_t index)
{
    json_int_t number = json_integer_value(json_array_get(array, index));
    return number < 0 ? 0 : min_u64((uint64_t)number, NUMBER_MAX);
}

/* After a reboot the monotonic clock may not reach back so far. */
static struct instant
read_instant(const json_t *array, size_t index, const struct clock *clock)
{
    uint64_t age_ns = (read_number(array, index) + clock->down_ms) * MS_NS;
    return (struct instant){ age_ns < clock->now.mono.ns ? clock->now.mono.ns - age_ns : 1 };
}

static struct baseline_counts
read_counts(const json_t *array, size_t index)
{
    uint64_t calls = read_number(array, index);
    return (struct baseline_counts){ calls, min_u64(read_number(array, index + 1), calls),
        min_u64(read_number(array, index + 2), calls * latency_bucket(UINT32_MAX)) };
}

static struct baseline
read_baseline(const json_t *array, const struct clock *clock)
{
    const struct baseline_counts deviation = read_counts(array, FIELD_DEVIATION);
    return (struct baseline){
        .usual = read_counts(array, FIELD_USUAL),
        .deviation = deviation,
        .recovery = read_counts(array, FIELD_RECOVERY),
        .since = read_instant(array, FIELD_SINCE, clock),
        .last_bad_at = read_instant(array, FIELD_LAST_BAD, clock),
        .resumed_at = read_instant(array, FIELD_RESUMED, clock),
        .recovery_since = read_instant(array, FIELD_RECOVERY_SINCE, clock),
        .halved_at = read_instant(array, FIELD_HALVED, clock),
        .longest_pause_ns = read_number(array, FIELD_LONGEST_PAUSE) * MS_NS,
        .is_significant = deviation.calls > 0 && read_number(array, FIELD_IS_SIGNIFICANT) != 0,
    };
}

/* NULL: it is malformed, or there is no memory. */
static struct ledger_error *
read_error(struct ledger *ledger, const json_t *array, const struct clock *clock)
{
    const char *type = json_string_value(json_array_get(array, 0));
    struct ledger_error *error =
        type == NULL ? NULL : mem_take(&ledger->error_memory, sizeof(*error));
    if (error != NULL) {
        const struct instant last_at = read_instant(array, 5, clock);
        (void)snprintf(error->type, sizeof(error->type), "%s", type);
        error->is_refusal = json_is_true(json_array_get(array, 1));
        error->place = (enum ledger_place)min_u64(read_number(array, 2), LEDGER_BEYOND_LINK);
        error->count = read_number(array, 3);
        error->first_at.ns = (int64_t)(read_number(array, 4) * MS_NS);
        error->last_at = (struct now){ last_at,
            { clock->now.wall.ns - (int64_t)instant_between(last_at, clock->now.mono) } };
        error->baseline = read_baseline(json_array_get(array, 6), clock);
    }
    return error;
}

static void
read_entry(struct ledger *ledger, struct ledger_entry *entry, const json_t *array,
    const struct clock *clock)
{
    const json_t *slow = json_array_get(array, 3);
    struct ledger_error **end = &entry->errors;
    entry->failures = read_baseline(json_array_get(array, 1), clock);
    entry->slowness = read_baseline(json_array_get(array, 2), clock);
    entry->slow_time = (struct ledger_slow_time){ read_number(slow, 0), read_number(slow, 1),
        min_u64(read_number(slow, 2), read_number(slow, 1)) };
    ledger_entry_set_slow_limit(entry);
    /* Besides its own types, a function has one group for other errors and one for other refusals. */
    for (size_t i = 4; i < min_u64(json_array_size(array), 4 + LEDGER_ERROR_TYPES_MAX + 2); i++) {
        *end = read_error(ledger, json_array_get(array, i), clock);
        end = *end == NULL ? end : &(*end)->next;
    }
}

void
ledger_store_read(struct ledger *ledger, const json_t *stored, struct now now)
{
    const json_t *functions = json_object_get(stored, "functions");
    json_int_t at_ms = json_integer_value(json_object_get(stored, "at"));
    int64_t now_ms = now.wall.ns / (int64_t)MS_NS;
    const struct clock clock = { now,
        at_ms > 0 && at_ms < now_ms ? (uint64_t)(now_ms - at_ms) : 0 };
    ledger->updated_at = now.mono;
    for (size_t i = 0; i < min_u64(json_array_size(functions), LEDGER_STORED_MAX) &&
                       clock.down_ms < LEDGER_IDLE_NS / MS_NS;
         i++) {
        const json_t *array = json_array_get(functions, i);
        const json_t *key = json_array_get(array, 0);
        struct ledger_item *item =
            !json_is_string(key) ? NULL
                                 : ledger_hold_key(ledger,
                                       span_from(json_string_value(key), json_string_length(key)));
        if (item != NULL) {
            ledger_entry_destroy(&item->entry, &ledger->error_memory);
            read_entry(ledger, &item->entry, array, &clock);
            ledger_release(ledger, item);
        }
    }
}
