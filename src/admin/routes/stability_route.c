/* SPDX-License-Identifier: Apache-2.0 */
/* stability_route.c - /v1/stability: availability, outages and prunes of any past period. */
#include "admin/stability/absences.h"
#include "admin/stability/gaps.h"
#include "admin/stability/report.h"
#include "admin/views/admin_bridge.h"

#define OUTAGES_DEFAULT 1000u

/* With ?worst=, at most so many functions of a link are listed. */
#define WORST_MAX 100u

enum listed { LISTED_NOTABLE = 0, LISTED_ALL, LISTED_NONE, LISTED_COUNT };

struct ranked {
    int64_t rank;
    struct report_ref function;
};

/* The sums of one link's functions. */
struct totals {
    uint64_t cursor;
    uint64_t prunes[PRUNE_REASON_COUNT];
    uint64_t returns;
    uint64_t matching;
    uint64_t in_use;
    int64_t recorded_ms; /* of those in use */
    int64_t down_ms;
    bool is_scanned;
    uint32_t worst_count;
    uint32_t worst_written;
    struct ranked worst[WORST_MAX + 1];
};

struct request {
    struct admin_stream stream;
    struct record *record;
    struct report_options options;
    bool listed[LISTED_COUNT];
    uint64_t worst;                 /* 0: the functions come in no order */
    struct span function;           /* empty: any */
    const struct record_link *only; /* or NULL */
    const struct record_link *link; /* the last one that was begun */
    bool is_in_link;
    struct totals totals;
    struct gaps gaps;
    bool has_more; /* outages or functions count that are not listed */
};

static void
write_function(struct request *request, const struct record_subject *function,
    const struct timeline_sums *sums)
{
    struct json_writer *json = &request->stream.json;
    struct report_options options = request->options;
    options.is_own_only = request->function.size == 0;
    json_begin_object(json);
    report_put_names(json, function);
    json_put_bool(json, "in_use", report_is_in_use(request->record, function, options.window));
    request->has_more |= !report_put_figures(json, request->record, function, sums, &options);
    json_end_object(json);
}

static void
rank_function(struct totals *totals, uint64_t count_max, struct ranked ranked)
{
    uint32_t at = totals->worst_count;
    for (; at > 0 && totals->worst[at - 1].rank < ranked.rank; at--) {
        totals->worst[at] = totals->worst[at - 1];
    }
    totals->worst[at] = ranked;
    totals->worst_count += totals->worst_count < count_max;
}

/* Whether the function has been in the tables ever since its first mark. */
static bool
is_uneventful(const struct record_subject *function)
{
    uint32_t i = 0;
    while (i < function->mark_count && !function->marks[i].state.is_gone) {
        i++;
    }
    return i == function->mark_count && function->floor_ms == 0;
}

static void
scan_function(struct request *request)
{
    struct totals *totals = &request->totals;
    const struct window window = request->options.window;
    uint64_t cursor = totals->cursor;
    const struct record_subject *function = map_scan(&request->link->functions, &totals->cursor);
    totals->is_scanned = function == NULL;
    if (function == NULL ||
        (request->function.size > 0 && !report_has_name(function, request->function))) {
        return;
    }
    bool is_in_use = report_is_in_use(request->record, function, window);
    if (request->listed[LISTED_NONE] && !is_in_use && is_uneventful(function)) {
        return;
    }
    const struct timeline_sums sums = timeline_sum(request->record, function, window);
    bool was_there = sums.down_ms < sums.recorded_ms;
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        totals->prunes[i] += sums.prunes[i];
        was_there |= sums.prunes[i] > 0;
    }
    totals->returns += sums.returns;
    gaps_add(&request->gaps, sums.gap);
    is_in_use = is_in_use && sums.recorded_ms > 0;
    if (is_in_use) {
        const struct window used = report_time_in_use(request->record, function, window);
        bool is_whole = used.since_ms == window.since_ms && used.until_ms == window.until_ms;
        const struct timeline_sums part =
            is_whole ? sums : timeline_sum(request->record, function, used);
        int64_t usual_ms =
            part.own_outages == 0 ? 0 : absences_usual_ms(request->record, function, used);
        gaps_add(&request->gaps, part.gap);
        totals->in_use++;
        totals->recorded_ms += part.recorded_ms - usual_ms;
        totals->down_ms += part.down_ms - usual_ms;
    }
    if (request->listed[LISTED_NONE] || (sums.recorded_ms == 0 && sums.outages == 0) ||
        !(request->listed[LISTED_ALL] || is_in_use || (was_there && sums.own_outages > 0))) {
        return;
    }
    totals->matching++;
    if (request->worst == 0) {
        write_function(request, function, &sums);
    } else {
        int64_t rank =
            sums.down_ms + (is_in_use ? 2 : was_there) * (window.until_ms - window.since_ms);
        rank_function(totals, request->worst,
            (struct ranked){ rank, { request->link, cursor, record_subject_id(&function->key) } });
    }
}

static void
write_ranked(struct request *request, struct ranked ranked)
{
    const struct record_subject *function = report_resolve(ranked.function);
    if (function != NULL) {
        const struct timeline_sums sums =
            timeline_sum(request->record, function, request->options.window);
        write_function(request, function, &sums);
    }
}

/* A removed link appears in the periods in which it was there. */
static void
begin_link(struct request *request, const struct record_link *link)
{
    struct json_writer *json = &request->stream.json;
    const struct timeline_sums sums =
        timeline_sum(request->record, link->subject, request->options.window);
    request->is_in_link = link->is_configured || sums.recorded_ms > 0;
    if (request->is_in_link) {
        request->totals = (struct totals){ .cursor = 0 };
        json_begin_object(json);
        json_put_string(json, "link", link->name);
        gaps_add(&request->gaps, sums.gap);
        request->has_more |=
            !report_put_figures(json, request->record, link->subject, &sums, &request->options);
        json_put_u64(json, "flaps", sums.flaps);
        json_put_u64(json, "stalls", sums.stalls);
        json_put_array(json, "functions");
    }
}

static void
end_link(struct json_writer *json, const struct totals *totals)
{
    json_end_array(json);
    json_put_u64(json, "function_count", totals->matching);
    json_put_u64(json, "functions_in_use", totals->in_use);
    report_put_availability(json, "functions_availability", totals->recorded_ms, totals->down_ms);
    json_put_object(json, "prunes");
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        if (totals->prunes[i] > 0) {
            json_put_u64(json, record_reason_name(i), totals->prunes[i]);
        }
    }
    json_end_object(json);
    json_put_u64(json, "returns", totals->returns);
    json_end_object(json);
}

static bool
step(void *state)
{
    struct request *request = state;
    struct totals *totals = &request->totals;
    if (!request->is_in_link) {
        request->link =
            LIST_NEXT(struct record_link, request->link, &request->record->links, in_all);
        if (request->link == NULL) {
            return admin_stream_end_list(
                &request->stream, json_pack("{s:o,s:b}", "gaps", gaps_describe(&request->gaps),
                                      "more", request->has_more));
        }
        if (request->only == NULL || request->only == request->link) {
            begin_link(request, request->link);
        }
    } else if (!totals->is_scanned) {
        scan_function(request);
    } else if (totals->worst_written < totals->worst_count) {
        write_ranked(request, totals->worst[totals->worst_written++]);
    } else {
        request->has_more |= request->worst > 0 && totals->matching > totals->worst_count;
        end_link(&request->stream.json, totals);
        request->is_in_link = false;
    }
    return true;
}

/* false: answered. */
static bool
read_filters(
    struct request *request, const struct admin_bridge *admin, const struct admin_call *call)
{
    static const char *const names[LISTED_COUNT] = { "notable", "all", "none" };
    struct span given;
    uint32_t index = 0;
    if (admin_query(call, "link", &given)) {
        request->only = record_find_link(admin->record, session_name_link(given));
        if (request->only == NULL) {
            return admin_bridge_find_link(admin, call, given, &index) &&
                   admin_reply_error(call->response, 404, "nothing is recorded of this link yet");
        }
    }
    request->listed[LISTED_ALL] = admin_query(call, "function", &request->function);
    return !admin_query(call, "functions", &given) ||
           admin_query_choice(call, "functions", names, LISTED_COUNT, request->listed,
               "functions must be notable, all or none");
}

void
admin_bridge_serve_stability(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct request request = { .record = admin->record, .options.limit = OUTAGES_DEFAULT };
    if (!admin_bridge_check_record(admin, call) || !read_filters(&request, admin, call) ||
        !report_read_window(call, RECORD_DAY_MS, &request.options.window) ||
        !admin_query_number(call, "limit", RECORD_MARKS_MAX, &request.options.limit) ||
        !admin_query_number(call, "bars", REPORT_BARS_MAX, &request.options.bars) ||
        !admin_query_number(call, "worst", WORST_MAX, &request.worst)) {
        return;
    }
    struct span since;
    gaps_begin(
        &request.gaps, admin->record, request.options.window, admin_query(call, "since", &since));
    struct request *state = admin_stream_create(self, call, sizeof(*state), step);
    if (state != NULL) {
        request.stream = state->stream;
        *state = request;
        state->function = admin_stream_copy(&state->stream, request.function);
        json_begin_object(&state->stream.json);
        report_put_time(&state->stream.json, "since", request.options.window.since_ms);
        report_put_time(&state->stream.json, "until", request.options.window.until_ms);
        json_put_array(&state->stream.json, "links");
    }
}
