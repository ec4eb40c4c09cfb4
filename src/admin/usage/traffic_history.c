/* SPDX-License-Identifier: Apache-2.0 */
/* traffic_history.c - see traffic_history.h. */
#include "admin/usage/traffic_history.h"

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"

static const struct history_column list[] = {
    { "publications_exported", HISTORY_GROWTH },
    { "publications_imported", HISTORY_GROWTH },
    { "publications_waiting", HISTORY_LAST },
    { "transit_ok", HISTORY_GROWTH },
    { "transit_failed", HISTORY_GROWTH },
    { "transit_refused", HISTORY_GROWTH },
    { "transit_ms", HISTORY_GROWTH },
};
static const struct admin_columns columns = { list, COUNT_OF(list) };

static void
count_link(struct admin_state *state, uint32_t link, enum policy_direction direction)
{
    const struct bridge *bridge = state->admin->bridge;
    uint64_t *before = &state->traffic.of_link[link][direction];
    uint64_t passed = 0;
    for (uint32_t id = bridge_link_is_there(bridge, link) ? link : SESSION_NONE; id != SESSION_NONE;
         id = bridge_next_session(bridge, id)) {
        passed += bridge_view_session_topics(bridge, id).counters[direction].results[TOPIC_PASSED];
    }
    /* The count falls when the link or one of its sessions is removed. */
    state->traffic.total[direction] += passed > *before ? passed - *before : 0;
    *before = passed;
}

void
traffic_history_note(struct admin_state *state, struct instant now)
{
    struct admin_bridge *admin = state->admin;
    const struct now present = admin_now(admin);
    uint64_t waiting = 0;
    for (uint32_t link = 0; link < bridge_link_count(admin->bridge); link++) {
        count_link(state, link, POLICY_EXPORT);
        count_link(state, link, POLICY_IMPORT);
        if (bridge_link_is_there(admin->bridge, link)) {
            waiting += bridge_tally_streams(admin->bridge, link, SPAN_NONE, present).books.waiting;
        }
    }
    const struct usage_sums transit = state->usage.transit;
    const uint64_t values[COUNT_OF(list)] = { state->traffic.total[POLICY_EXPORT],
        state->traffic.total[POLICY_IMPORT], waiting,
        transit.calls - transit.failed - transit.refused, transit.failed, transit.refused,
        transit.time_ns / MS_NS };
    admin_history_note(&admin->history, &admin->history.traffic, &columns,
        SPAN(TRAFFIC_HISTORY_NAME), values, now);
}
