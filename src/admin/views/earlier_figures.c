/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_figures.c - see earlier_figures.h. */
#include "admin/views/earlier_figures.h"

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"

/*
 * The finest range that has all that is known of the window. Stored ranges can disagree, as after a write that was dropped, so
 * windows that cover the same time must read the same range.
 */
static enum history_range
range_of_window(const struct history *history, enum link_window window, struct instant clock)
{
    const struct instant oldest = { history_slots(history, HISTORY_DAY).first *
                                    history_step_ns(HISTORY_DAY) };
    bool has_older_slots = instant_between(oldest, clock) >= link_window_ns(LINK_WINDOW_1_HOUR);
    return window == LINK_WINDOW_24_HOURS && has_older_slots ? HISTORY_DAY : HISTORY_HOUR;
}

/*
 * The time within `window` before the link's first connection. It is 0 if the month's history has more up time than the window.
 * The down time of the first slot with a connection is included, unless the link also broke in that slot.
 */
static uint64_t
unconnected_ms(const struct history *history, enum history_range range, struct history_slots window)
{
    const struct history_slots month = history_slots(history, HISTORY_MONTH);
    if (history_sum(history, HISTORY_MONTH, month).columns[COLUMN_UP] >
        history_sum(history, range, window).columns[COLUMN_UP] + SEC_NS / MS_NS) {
        return 0;
    }
    uint64_t sum_ms = 0;
    for (uint64_t slot = window.first; slot <= window.last; slot++) {
        uint32_t told_ms = 0;
        const uint32_t *columns = history_at(history, range, slot, &told_ms);
        if (columns != NULL && columns[COLUMN_BREAKS] == 0 && told_ms > columns[COLUMN_UP]) {
            sum_ms += told_ms - columns[COLUMN_UP];
        }
        if (columns != NULL && columns[COLUMN_UP] > 0) {
            break;
        }
    }
    return sum_ms;
}

uint32_t
admin_state_availability_ppm(const struct admin_bridge *admin, const struct bridge_link_stats *link,
    enum link_window window, struct instant now)
{
    const struct admin_subject *subject = &admin->history.links[link->index];
    const struct link_health *health = link->availability;
    /* The history is that of the whole link. */
    bool is_whole = link->max_bridges == 1 || health != &link->session->health;
    if (!subject->is_restored || !is_whole || !span_is(link->name, subject->name) ||
        instant_between(admin->admin.started.mono, now) >= link_window_ns(window)) {
        return link_health_availability_ppm(health, window, now);
    }
    struct instant clock = admin_history_clock(&admin->history, now);
    enum history_range range = range_of_window(subject->history, window, clock);
    if (window == LINK_WINDOW_24_HOURS && range == HISTORY_HOUR) {
        window = LINK_WINDOW_1_HOUR;
    }
    struct instant noted_at;
    uint64_t noted_ms = history_last(subject->history, COLUMN_UP, &noted_at);
    uint64_t up_ms = link_health_up_ns(health, now) / MS_NS;
    uint64_t known_ms = instant_between(noted_at, clock) / MS_NS;
    up_ms -= noted_ms <= up_ms ? noted_ms : 0;
    const struct history_slots slots =
        admin_history_window(&admin->history, range, link_window_ns(window), now);
    const struct history_sums sums = history_sum(subject->history, range, slots);
    up_ms += sums.columns[COLUMN_UP];
    known_ms += sums.covered_ms - unconnected_ms(subject->history, range, slots);
    return known_ms == 0 ? 0
                         : (uint32_t)((up_ms < known_ms ? up_ms : known_ms) * 1000000 / known_ms);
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

json_t *
admin_state_losses(const struct admin_bridge *admin, struct wall now)
{
    const json_t *all = admin->state == NULL ? NULL : admin->state->losses;
    json_t *recent = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *loss = json_array_get(all, i);
        if (json_integer_value(json_object_get(loss, "at_ms")) >
            stored_time(now) - (json_int_t)(ADMIN_TOPICS_LOSS_NS / MS_NS)) {
            (void)json_array_append(recent, loss);
        }
    }
    return recent;
}
