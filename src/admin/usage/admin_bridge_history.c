/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge_history.c - what a bridge notes of its cluster and its links, and /v1/history. */
#include <string.h>

#include "admin/usage/usage.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/earlier_figures.h"

/* ---- The cluster ---- */

enum {
    CLUSTER_FUNCTIONS = 0,
    CLUSTER_OFFERED,
    CLUSTER_NODES,
    CLUSTER_REJECTS,
    CLUSTER_PRUNES,
    CLUSTER_COLUMNS = CLUSTER_PRUNES + PRUNE_REASON_COUNT,
};

static const struct history_column cluster_list[CLUSTER_COLUMNS] = {
    [CLUSTER_FUNCTIONS] = { "functions_known", HISTORY_LAST },
    [CLUSTER_OFFERED] = { "functions_offered", HISTORY_LAST },
    [CLUSTER_NODES] = { "nodes", HISTORY_LAST },
    [CLUSTER_REJECTS] = { "rejects", HISTORY_GROWTH },
};
static const struct admin_columns cluster_columns = { cluster_list, COUNT_OF(cluster_list) };

static void
note_cluster(struct admin_bridge *admin, struct instant now)
{
    struct bridge_stats stats = bridge_stats(admin->bridge);
    const struct catalog *catalog = member_catalog(bridge_member(admin->bridge));
    uint64_t values[CLUSTER_COLUMNS] = {
        [CLUSTER_FUNCTIONS] = stats.functions_known,
        [CLUSTER_OFFERED] = stats.functions_offered,
        [CLUSTER_NODES] = stats.nodes_known,
        [CLUSTER_REJECTS] = admin_sum(stats.member.rejects, PRUNE_REASON_COUNT),
    };
    memcpy(&values[CLUSTER_PRUNES], catalog_prunes(catalog), PRUNE_REASON_COUNT * sizeof(*values));
    admin_history_note(
        &admin->history, &admin->history.cluster, &cluster_columns, SPAN_NONE, values, now);
}

/* ---- Links ---- */

enum {
    COLUMN_UP = 0,
    COLUMN_STATE,
    COLUMN_BREAKS,
    COLUMN_DAMPED,
    COLUMN_DOUBTED,
    COLUMN_ROUND_TRIP,
    COLUMN_ROUND_TRIPS,
    COLUMN_TO_OK,
    COLUMN_TO_FAILED,
    COLUMN_TO_LOST,
    COLUMN_FROM_OK,
    COLUMN_FROM_FAILED,
    COLUMN_FROM_LOST,
    COLUMN_EXPORTED,
    COLUMN_DENIED,
    COLUMN_IMPORTED,
    COLUMN_REJECTED,
    COLUMN_STALE,
    COLUMN_REJECTS,
    COLUMN_CALL_TIME,
    COLUMN_SENT,
    COLUMN_RECEIVED,
    COLUMN_PRUNES,
    COLUMN_COUNT = COLUMN_PRUNES + PRUNE_REASON_COUNT,
};

static const struct history_column link_list[COLUMN_COUNT] = {
    [COLUMN_UP] = { "up", HISTORY_TIME },
    [COLUMN_STATE] = { "state", HISTORY_LAST },
    [COLUMN_BREAKS] = { "flaps", HISTORY_GROWTH },
    [COLUMN_DAMPED] = { "damped", HISTORY_MOST },
    [COLUMN_DOUBTED] = { "doubted", HISTORY_MOST },
    [COLUMN_ROUND_TRIP] = { "rtt_seconds", HISTORY_SUM },
    [COLUMN_ROUND_TRIPS] = { NULL, HISTORY_GROWTH },
    [COLUMN_TO_OK] = { "to_link_ok", HISTORY_GROWTH },
    [COLUMN_TO_FAILED] = { "to_link_failed", HISTORY_GROWTH },
    [COLUMN_TO_LOST] = { "to_link_refused", HISTORY_GROWTH },
    [COLUMN_FROM_OK] = { "from_link_ok", HISTORY_GROWTH },
    [COLUMN_FROM_FAILED] = { "from_link_failed", HISTORY_GROWTH },
    [COLUMN_FROM_LOST] = { "from_link_refused", HISTORY_GROWTH },
    [COLUMN_EXPORTED] = { "exported", HISTORY_LAST },
    [COLUMN_DENIED] = { "denied", HISTORY_LAST },
    [COLUMN_IMPORTED] = { "imported", HISTORY_LAST },
    [COLUMN_REJECTED] = { "rejected", HISTORY_LAST },
    [COLUMN_STALE] = { "stale", HISTORY_MOST },
    [COLUMN_REJECTS] = { "rejects", HISTORY_GROWTH },
    [COLUMN_CALL_TIME] = { "call_ms", HISTORY_GROWTH },
    [COLUMN_SENT] = { "sent_kib", HISTORY_GROWTH },
    [COLUMN_RECEIVED] = { "received_kib", HISTORY_GROWTH },
};
static const struct admin_columns link_columns = { link_list, COUNT_OF(link_list) };

static void
note_link(struct admin_bridge *admin, uint32_t index, struct instant now)
{
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, index);
    uint64_t values[COLUMN_COUNT] = {
        [COLUMN_UP] = link_health_up_ns(link.availability, now) / MS_NS,
        [COLUMN_STATE] = bridge_link_view(&link),
        [COLUMN_DAMPED] = link.damped,
        [COLUMN_DOUBTED] = link.doubted,
        [COLUMN_TO_OK] = link.counters.to_link.by_result[CALL_RESULT_OK],
        [COLUMN_TO_FAILED] = link.counters.to_link.by_result[CALL_RESULT_FAILED],
        [COLUMN_TO_LOST] = admin_bridge_refused(&link.counters.to_link),
        [COLUMN_FROM_OK] = link.counters.from_link.by_result[CALL_RESULT_OK],
        [COLUMN_FROM_FAILED] = link.counters.from_link.by_result[CALL_RESULT_FAILED],
        [COLUMN_FROM_LOST] = admin_bridge_refused(&link.counters.from_link),
        [COLUMN_EXPORTED] = link.exported,
        [COLUMN_DENIED] = link.export_denied,
        [COLUMN_IMPORTED] = link.import_accepted,
        [COLUMN_REJECTED] = link.import_rejected,
        [COLUMN_STALE] = link.stale,
        [COLUMN_REJECTS] = admin_sum(link.rejects, PRUNE_REASON_COUNT),
        [COLUMN_CALL_TIME] =
            (link.counters.to_link.sum_ns + link.counters.from_link.sum_ns) / MS_NS,
    };
    ADMIN_EACH_SESSION_OF (admin, index, id) {
        const struct link_session_stats *session = bridge_session_stats(admin->bridge, id).session;
        values[COLUMN_BREAKS] += session->flaps;
        values[COLUMN_ROUND_TRIP] += session->health.rtt_sum_ns / US_NS;
        values[COLUMN_ROUND_TRIPS] += session->health.rtt_count;
        values[COLUMN_SENT] += session->traffic.bytes_sent / 1024;
        values[COLUMN_RECEIVED] += session->traffic.bytes_received / 1024;
    }
    memcpy(&values[COLUMN_PRUNES], admin_state_link_counts(admin, link.name)->prunes,
        PRUNE_REASON_COUNT * sizeof(*values));
    admin_history_note(
        &admin->history, &admin->history.links[index], &link_columns, link.name, values, now);
}

/* The link of this history is gone. If a reload has only moved it to another index, the history follows. */
static void
pass_on_history(struct admin_bridge *admin, struct admin_subject *gone)
{
    for (uint32_t i = 0; gone->history != NULL && admin_bridge_seek_link(admin, &i); i++) {
        if (span_is(bridge_link_stats(admin->bridge, i).name, gone->name)) {
            admin_history_forget(&admin->history.links[i]);
            admin->history.links[i] = *gone;
            gone->history = NULL;
        }
    }
    admin_history_forget(gone);
}

void
admin_bridge_note_history(struct admin_bridge *admin, struct instant now)
{
    if (!admin_history_is_due(&admin->history, now)) {
        return;
    }
    note_cluster(admin, now);
    admin_state_note_history(admin, now);
    for (uint32_t i = 0; i < bridge_link_count(admin->bridge); i++) {
        if (!bridge_link_is_there(admin->bridge, i)) {
            pass_on_history(admin, &admin->history.links[i]);
        }
    }
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        note_link(admin, i, now);
    }
}

/* ---- The last time of a link ---- */

struct admin_link_past
admin_bridge_link_past(
    const struct admin_bridge *admin, uint32_t link, enum link_window window, struct instant now)
{
    const struct history *history = admin->history.links[link].history;
    enum history_range range = window == LINK_WINDOW_24_HOURS ? HISTORY_DAY : HISTORY_HOUR;
    const struct history_sums sums = history_sum(
        history, range, admin_history_window(&admin->history, range, link_window_ns(window), now));
    const uint64_t *sum = sums.columns;
    struct admin_link_past past = { .lost = sum[COLUMN_TO_LOST] + sum[COLUMN_FROM_LOST] };
    past.calls = past.lost + sum[COLUMN_TO_OK] + sum[COLUMN_TO_FAILED] + sum[COLUMN_FROM_OK] +
                 sum[COLUMN_FROM_FAILED];
    return past;
}

/* ---- The page ---- */

struct listing {
    struct admin_stream stream;
    struct admin_history_answer answer;
    uint32_t link;
    uint32_t only;
    uint64_t offset;
    uint64_t limit;
    uint64_t seen;
};

static bool
list_link(void *state)
{
    struct listing *listing = state;
    const struct admin_bridge *admin = listing->stream.admin;
    struct json_writer *writer = &listing->answer.writer;
    bool has_next = admin_bridge_seek_link(admin, &listing->link);
    if (listing->seen >= listing->offset + listing->limit || !has_next) {
        return admin_stream_end_list(&listing->stream,
            json_pack("{s:b}", "more", has_next && listing->only == ADMIN_ANY_LINK));
    }
    uint32_t link = listing->link++;
    if ((listing->only == ADMIN_ANY_LINK || session_id_link(listing->only) == link) &&
        listing->seen++ >= listing->offset) {
        writer->buf = listing->stream.json.buf;
        json_begin_object(writer);
        json_put_string(writer, "link", bridge_link_stats(admin->bridge, link).name);
        json_write_key(writer, "series");
        admin_history_write(&listing->answer, &admin->history.links[link]);
        json_end_object(writer);
    }
    return true;
}

void
admin_bridge_serve_history(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct listing listing = { .limit = RIB_LINKS_MAX };
    if (!admin_bridge_query_link(admin, call, &listing.only) ||
        !admin_query_number(call, "offset", RIB_LINKS_MAX, &listing.offset) ||
        !admin_query_number(call, "limit", RIB_LINKS_MAX, &listing.limit) ||
        !admin_history_begin(&admin->history, call, &listing.answer)) {
        return;
    }
    const struct admin_subject *traffic = &admin->history.traffic;
    json_put_object(&listing.answer.writer, "traffic");
    admin_history_write_columns(
        &listing.answer, traffic, traffic->history == NULL ? 0 : traffic->columns->count);
    json_end_object(&listing.answer.writer);
    struct span function = SPAN_NONE;
    struct span federation = SPAN_NONE;
    if (admin_query(call, "function", &function) && admin_query(call, "federation", &federation)) {
        json_put_array(&listing.answer.writer, "functions");
        admin_state_write_history(admin, &listing.answer, federation, function);
        json_end_array(&listing.answer.writer);
    }
    json_put_array(&listing.answer.writer, "links");
    struct listing *state = admin_stream_create(self, call, sizeof(*state), list_link);
    if (state != NULL) {
        listing.stream = state->stream;
        *state = listing;
    }
}
