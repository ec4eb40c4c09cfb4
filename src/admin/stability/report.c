/* SPDX-License-Identifier: Apache-2.0 */
/* report.c - see report.h. */
#include "admin/stability/report.h"

#include "base/minmax.h"
#include "host/loop/log_sink.h"

#define PPM 1000000

/* A weekly job uses its functions also on the days between its runs. */
#define USE_DAYS 8

/* New functions may have come between a cursor and its function. */
#define RESOLVE_STEPS 256

/* Without the argument, *at_ms stays. */
static bool
read_time(const struct admin_call *call, const char *name, int64_t *at_ms)
{
    struct span given;
    struct wall time;
    struct reason error;
    if (!admin_query(call, name, &given)) {
        return true;
    }
    if (admin_parse_time(given, call->now.wall, &time)) {
        *at_ms = later_ms(time.ns / (int64_t)MS_NS, 1);
        return true;
    }
    reason_set(&error,
        "%s must be today, yesterday, a duration such as 7d, a date such as 2026-12-01, or a "
        "time with its zone, such as 2026-12-01T08:00:00Z or 2026-12-01T08:00:00+01:00",
        name);
    return admin_reply_error(call->response, 400, error.text);
}

bool
report_read_window(const struct admin_call *call, int64_t default_ms, struct window *window)
{
    *window = (struct window){ 0, INT64_MAX };
    if (!read_time(call, "since", &window->since_ms) ||
        !read_time(call, "until", &window->until_ms)) {
        return false;
    }
    window->until_ms = earlier_ms(window->until_ms, call->now.wall.ns / (int64_t)MS_NS + 1);
    window->since_ms =
        window->since_ms != 0 ? window->since_ms : later_ms(window->until_ms - default_ms, 1);
    return window->since_ms < window->until_ms ||
           admin_reply_error(call->response, 400, "since must be in the past, and before until");
}

struct window
report_time_in_use(
    const struct record *record, const struct record_subject *subject, struct window window)
{
    /* Each day on which a lost function is missed counts as a day of use. */
    uint32_t days = record_own_mark(record, subject).state.is_gone ? 1 : USE_DAYS;
    return (struct window){ later_ms(window.since_ms, subject->first_used_day * RECORD_DAY_MS),
        earlier_ms(window.until_ms, (subject->last_used_day + days) * RECORD_DAY_MS) };
}

bool
report_is_in_use(
    const struct record *record, const struct record_subject *subject, struct window window)
{
    const struct window used = report_time_in_use(record, subject, window);
    return subject->last_used_day != 0 && used.since_ms < used.until_ms;
}

const struct record_subject *
report_resolve(struct report_ref ref)
{
    for (int i = 0; i < RESOLVE_STEPS; i++) {
        const struct record_subject *function = map_scan(&ref.link->functions, &ref.cursor);
        if (function == NULL || record_subject_id(&function->key) == ref.id) {
            return function;
        }
    }
    return NULL;
}

uint32_t
report_availability_ppm(int64_t recorded_ms, int64_t down_ms)
{
    return down_ms == 0 ? PPM
                        : (uint32_t)((double)(recorded_ms - down_ms) * PPM / (double)recorded_ms);
}

void
report_put_time(struct json_writer *json, const char *key, int64_t at_ms)
{
    json_write_key(json, key);
    if (at_ms == 0) {
        json_write_null(json);
    } else {
        json_write_text(json, log_sink_time((struct wall){ at_ms * (int64_t)MS_NS }).text);
    }
}

static void
write_availability(struct json_writer *json, int64_t recorded_ms, int64_t down_ms)
{
    if (recorded_ms == 0) {
        json_write_null(json);
    } else {
        json_write_seconds(json, report_availability_ppm(recorded_ms, down_ms) * (int64_t)US_NS);
    }
}

void
report_put_availability(
    struct json_writer *json, const char *key, int64_t recorded_ms, int64_t down_ms)
{
    json_write_key(json, key);
    write_availability(json, recorded_ms, down_ms);
}

void
report_put_names(struct json_writer *json, const struct record_subject *function)
{
    bool is_import = function->key.kind == RECORD_IMPORT;
    json_put_text(json, "direction", is_import ? "import" : "export");
    json_put_string(json, "function", is_import ? function->key.name : function->source);
    json_put_string(json, "link_function", is_import ? function->source : function->key.name);
    json_put_optional(json, "version", function->key.version);
}

struct listing {
    struct json_writer *json;
    const struct report_options *options;
    uint64_t skipped; /* the oldest outages, beyond the limit */
};

static void
list_outage(void *owner, const struct period *period)
{
    struct listing *listing = owner;
    struct json_writer *json = listing->json;
    const struct window window = listing->options->window;
    if ((listing->options->is_own_only && period->is_of_link) ||
        !window_has_outage(window, period)) {
        return;
    }
    if (listing->skipped > 0) {
        listing->skipped--;
        return;
    }
    json_begin_object(json);
    report_put_time(json, "since", period->since_ms);
    report_put_time(json, "until", period->is_open ? 0 : period->until_ms);
    json_put_seconds(json, "seconds", window_overlap_ms(window, period) * (int64_t)MS_NS);
    json_put_text(json, "reason", record_reason_name(period->state.reason));
    json_put_optional(json, "party", span_from_text(record_party_name(period->state.party)));
    report_put_time(json, "pruned_at", period->pruned_ms);
    if (period->state.is_gone && !period->is_open && !period->has_returned) {
        json_put_bool(json, "retired", true);
    }
    json_end_object(json);
}

struct bars {
    struct window window;
    int64_t count;
    int64_t next; /* earlier bars end before the next period */
    int64_t recorded_ms[REPORT_BARS_MAX];
    int64_t down_ms[REPORT_BARS_MAX];
};

static void
add_to_bars(void *owner, const struct period *period)
{
    struct bars *bars = owner;
    int64_t length_ms = bars->window.until_ms - bars->window.since_ms;
    for (; bars->next < bars->count; bars->next++) {
        const struct window bar = { bars->window.since_ms + length_ms * bars->next / bars->count,
            bars->window.since_ms + length_ms * (bars->next + 1) / bars->count };
        int64_t part_ms = window_overlap_ms(bar, period);
        bars->recorded_ms[bars->next] += part_ms;
        bars->down_ms[bars->next] += period->state.reason == RECORD_UP ? 0 : part_ms;
        if (bar.until_ms > period->until_ms) {
            break;
        }
    }
}

bool
report_put_figures(struct json_writer *json, struct record *record,
    const struct record_subject *subject, const struct timeline_sums *sums,
    const struct report_options *options)
{
    uint64_t count = options->is_own_only ? sums->own_outages : sums->outages;
    uint64_t kept =
        count - (options->is_own_only ? sums->folded_own_outages : sums->folded_outages);
    uint64_t listed = min_u64(kept, options->limit);
    struct listing listing = { json, options, kept - listed };
    report_put_availability(json, "availability", sums->recorded_ms, sums->down_ms);
    json_put_seconds(json, "recorded_seconds", sums->recorded_ms * (int64_t)MS_NS);
    json_put_seconds(json, "down_seconds", sums->down_ms * (int64_t)MS_NS);
    json_put_u64(json, "outage_count", count);
    json_put_array(json, "outages");
    if (listed > 0) {
        const struct window walked = options->is_own_only ? sums->own : options->window;
        timeline_walk(record, subject, walked, list_outage, &listing);
    }
    json_end_array(json);
    if (options->bars > 0) {
        struct bars bars = { .window = options->window, .count = (int64_t)options->bars };
        timeline_walk(record, subject, options->window, add_to_bars, &bars);
        json_put_array(json, "bars");
        for (int64_t i = 0; i < bars.count; i++) {
            write_availability(json, bars.recorded_ms[i], bars.down_ms[i]);
        }
        json_end_array(json);
    }
    return listed == count;
}
