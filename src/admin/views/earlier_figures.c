/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_figures.c - see earlier_figures.h. */
#include "admin/views/earlier_figures.h"

#include "admin/stability/report.h"
#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"

uint32_t
admin_state_availability_ppm(const struct admin_bridge *admin, const struct bridge_link_stats *link,
    enum link_window window, struct instant now)
{
    bool is_whole = link->max_bridges == 1 || link->availability != &link->session->health;
    const struct record_link *recorded =
        is_whole ? record_find_link(admin->record, link->name) : NULL;
    struct timeline_sums sums = { .recorded_ms = 0 };
    if (recorded != NULL) {
        int64_t since_ms = admin->record->now_ms - (int64_t)(link_window_ns(window) / MS_NS);
        sums =
            timeline_sum(admin->record, recorded->subject, (struct window){ since_ms, INT64_MAX });
    }
    return sums.recorded_ms > 0 ? report_availability_ppm(sums.recorded_ms, sums.down_ms)
                                : link_health_availability_ppm(link->availability, window, now);
}

const struct record_link *
admin_state_link_counts(const struct admin_bridge *admin, struct span name)
{
    static const struct record_link none;
    const struct record_link *link = record_find_link(admin->record, name);
    return link == NULL ? &none : link;
}

struct stored_books *
admin_state_find_books(struct admin_state *state, struct span link, struct span rule, bool adds)
{
    struct reason text;
    reason_set(&text, "%.*s %.*s", SPAN_ARGS(link), SPAN_ARGS(rule));
    const struct span key = span_from_text(text.text);
    uint64_t hash = hash_bytes(&state->usage.hash_key, key);
    struct stored_books *books = map_find(&state->books, hash, &key);
    return books != NULL || !adds ? books
                                  : map_insert_new(&state->books, hash, sizeof(*books), key);
}

void
admin_state_add_earlier_books(
    const struct admin_bridge *admin, struct span link, struct span rule, struct stream_books *sum)
{
    const struct stored_books *books =
        admin->state == NULL ? NULL : admin_state_find_books(admin->state, link, rule, false);
    for (enum topic_result i = 0; books != NULL && i < TOPIC_RESULT_COUNT; i++) {
        sum->accepted += books->earlier[i];
        sum->results[i] += books->earlier[i];
    }
}

bool
admin_state_next_loss(
    const struct admin_bridge *admin, struct wall now, size_t *cursor, struct stored_loss *loss)
{
    const json_t *all = admin->state == NULL ? NULL : admin->state->losses;
    while (*cursor < json_array_size(all)) {
        const json_t *item = json_array_get(all, (*cursor)++);
        *loss = (struct stored_loss){ admin_get_span(item, "link"), admin_get_text(item, "cause"),
            (uint64_t)json_integer_value(json_object_get(item, "count")),
            json_integer_value(json_object_get(item, "at_ms")) };
        if (loss->at_ms > stored_time(now) - (int64_t)(ADMIN_TOPICS_LOSS_NS / MS_NS)) {
            return true;
        }
    }
    return false;
}
