/* SPDX-License-Identifier: Apache-2.0 */
/* usage_routes.c - the usage in memory, as /v1/usage/recent, /v1/busy and metrics. */
#include "admin/store/admin_state_parts.h"
#include "admin/usage/usage_partner.h"

static struct usage_row *
next_row(const struct admin_bridge *admin, uint64_t *cursor)
{
    return admin->state == NULL ? NULL : map_scan(&admin->state->usage.rows, cursor);
}

/* ---- /v1/usage/recent ---- */

struct listing {
    struct admin_stream stream;
    uint64_t cursor;
    enum usage_level level; /* of the list that is being written */
    bool is_of_partners;
};

static void
write_group(struct json_writer *json, const struct usage_group *group, struct instant now)
{
    const struct usage_row *row = group->rows[0];
    struct latency latencies[LINK_SESSIONS_MAX * COUNT_OF(row->latency)];
    if (group->key_end.size > 0) {
        json_begin_object(json);
        json_put_string(json, "link", group->link);
        json_write_part(json, group->key_end, true);
    } else {
        json_write_raw(json, row->level == USAGE_ROUTE
                                 ? span_part(row->key.text, 0, row->key.names_size)
                                 : row->key.text);
    }
    json_put_u64(json, "calls", group->recent.calls);
    json_put_u64(json, "failed", group->recent.failed);
    json_put_u64(json, "refused", group->recent.refused);
    json_put_seconds(json, "seconds", (int64_t)group->recent.time_ns);
    if (row->ledger_item != NULL) {
        json_put_bool(json, "failing",
            ledger_entry_failure_status(&row->ledger_item->entry, now).state == BASELINE_DEVIATES);
    }
    if (row->level != USAGE_ROUTE) {
        for (size_t i = 0; i < group->count; i++) {
            memcpy(&latencies[i * COUNT_OF(row->latency)], group->rows[i]->latency,
                sizeof(row->latency));
        }
        json_write_key(json, "latency");
        latency_write(json, latencies, group->count * COUNT_OF(row->latency));
    }
    json_end_object(json);
}

static bool
list_recent(void *self)
{
    struct listing *listing = self;
    struct json_writer *json = &listing->stream.json;
    const struct usage_row *row = next_row(listing->stream.admin, &listing->cursor);
    if (row == NULL && listing->level == USAGE_LINK) {
        return admin_stream_end_list(&listing->stream, json_object());
    }
    if (row == NULL) {
        json_end_array(json);
        json_put_array(json, "links");
        listing->level = USAGE_LINK;
        listing->cursor = 0;
        return true;
    }
    const struct admin_bridge *admin = listing->stream.admin;
    bool joins_sessions = listing->is_of_partners && row->level != USAGE_ROUTE;
    struct usage_group group;
    if (row->level == listing->level &&
        usage_group_of(&admin->state->usage, row, joins_sessions, &group) &&
        group.recent.calls > 0) {
        write_group(json, &group, listing->stream.now.mono);
    }
    return true;
}

void
admin_state_serve_recent(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    uint64_t details = 1;
    bool is_of_partners;
    const struct usage *usage = admin->state == NULL ? NULL : &admin->state->usage;
    struct instant from = usage == NULL ? call->now.mono : usage->period_start[0];
    struct listing *listing = admin_bridge_query_view(call, &is_of_partners) &&
                                      admin_query_number(call, "details", 1, &details)
                                  ? admin_stream_create(self, call, sizeof(*listing), list_recent)
                                  : NULL;
    if (listing != NULL) {
        listing->is_of_partners = is_of_partners;
        listing->level = details == 1 ? USAGE_ROUTE : USAGE_FUNCTION;
        admin_stream_begin_list(&listing->stream,
            json_pack("{s:o,s:o}", "seconds", admin_seconds(instant_between(from, call->now.mono)),
                "transit_calls",
                admin_u64(usage == NULL ? 0 : usage->transit.calls - usage->transit_calls_at[0])),
            "functions");
    }
}

/* ---- /v1/busy ---- */

#define BUSY_MAX 64u

/* A function that is in use and still offered. */
static bool
find_busy_group(const struct usage *usage, struct usage_row *row, bool is_of_partners,
    struct usage_group *group)
{
    return row->level == USAGE_FUNCTION && row->key.function.size > 0 &&
           usage_group_of(usage, row, is_of_partners, group) && group->recent.calls > 0 &&
           usage_has_link(usage, row) && !usage_is_withdrawn(usage, row);
}

struct busiest {
    struct admin_stream stream;
    uint64_t cursor;
    bool is_of_partners;
    bool has_more;
    json_t *list;                        /* the busiest first */
    uint64_t recent_calls[BUSY_MAX + 1]; /* of its items */
};

static void
add_busy(struct busiest *busiest, const struct usage_group *group)
{
    const struct usage_row *first = group->rows[0];
    size_t at = json_array_size(busiest->list);
    busiest->has_more |= at == BUSY_MAX;
    for (; at > 0 && busiest->recent_calls[at - 1] < group->recent.calls; at--) {
        busiest->recent_calls[at] = busiest->recent_calls[at - 1];
    }
    busiest->recent_calls[at] = group->recent.calls;
    if (at < BUSY_MAX) {
        (void)json_array_insert_new(busiest->list, at,
            json_pack("{s:o,s:o,s:s,s:o}", "function", admin_text(first->key.function), "link",
                admin_text(group->link), "direction", admin_bridge_direction(first->direction),
                "calls", admin_u64(group->total_calls)));
        (void)json_array_remove(busiest->list, BUSY_MAX);
    }
}

static bool
find_busiest(void *state)
{
    struct busiest *busiest = state;
    const struct admin_bridge *admin = busiest->stream.admin;
    struct usage_row *row = next_row(admin, &busiest->cursor);
    struct usage_group group;
    if (row == NULL) {
        admin_stream_add(&busiest->stream,
            json_pack("{s:O,s:b}", "functions", busiest->list, "more", busiest->has_more));
        buf_add_u8(busiest->stream.json.buf, '\n');
    } else if (find_busy_group(&admin->state->usage, row, busiest->is_of_partners, &group)) {
        add_busy(busiest, &group);
    }
    return row != NULL;
}

static void
release_busiest(void *state)
{
    json_decref(((struct busiest *)state)->list);
}

void
admin_state_serve_busy(void *self, const struct admin_call *call)
{
    bool is_of_partners;
    struct busiest *busiest = admin_bridge_query_view(call, &is_of_partners)
                                  ? admin_stream_create(self, call, sizeof(*busiest), find_busiest)
                                  : NULL;
    if (busiest != NULL) {
        busiest->stream.release = release_busiest;
        busiest->is_of_partners = is_of_partners;
        busiest->list = json_array();
    }
}

/* ---- Metrics ---- */

static void
add_series(struct admin_metrics *metrics, const struct usage_row *row, bool is_histogram)
{
    static const uint32_t bounds_us[] = BRIDGE_CALL_BUCKETS;
    static const char *const results[] = { "ok", "failed", "refused" };
    const struct usage_sums *sums = &row->series->sums;
    const uint64_t counts[] = { sums->calls - sums->failed - sums->refused, sums->failed,
        sums->refused };
    struct admin_labels labels = ADMIN_LABELS({ "link", row->key.link },
        { "direction", span_from_text(admin_bridge_direction(row->direction)) },
        { "function", row->level == USAGE_LINK ? SPAN("(other)") : row->key.function });
    if (is_histogram) {
        admin_metrics_histogram(metrics, labels,
            &(struct admin_histogram){
                bounds_us, row->series->buckets, COUNT_OF(bounds_us), sums->time_ns });
    }
    for (size_t i = 0; !is_histogram && i < COUNT_OF(results); i++) {
        labels.list[3] = (struct admin_label){ "result", span_from_text(results[i]) };
        admin_metrics_sample(metrics, labels, counts[i]);
    }
}

bool
admin_state_add_usage_metrics(
    struct buf *out, const struct admin_bridge *admin, struct admin_usage_scrape *scrape)
{
    static const char *const families[][2] = {
        { "mpreg_function_calls_total", "Ended calls, by function and result." },
        { "mpreg_function_call_seconds", "Duration of calls, by function." },
    };
    if (scrape->family == COUNT_OF(families)) {
        return false;
    }
    const char *const *family = families[scrape->family];
    struct admin_metrics metrics = { .out = out, .family = family[0] };
    if (scrape->cursor == 0) {
        (scrape->family == 1 ? admin_metrics_histograms : admin_metrics_family)(
            &metrics, family[0], family[1]);
    }
    const struct usage_row *row = next_row(admin, &scrape->cursor);
    if (row == NULL) {
        *scrape = (struct admin_usage_scrape){ .family = scrape->family + 1 };
    } else if (usage_has_own_series(row) && row->series->sums.calls > 0 &&
               (row->last_session == SESSION_NONE || usage_has_link(&admin->state->usage, row))) {
        add_series(&metrics, row, scrape->family == 1);
    }
    return true;
}
