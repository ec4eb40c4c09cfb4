/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_gaps.c - the last gaps of each link's publications, and whether the process has stopped in order.
 *
 * The setting "stream_gaps" is {LINK: {"from_ms", "until_ms", "noticed_ms", "cause", "members", "earlier": [GAP]}}, with the newest gap first.
 * "exporting" is {"is_exit", "at_ms"}.
 */
#include <stdio.h>

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"

/* A gap is shown for as long as the books of its time are kept. */
#define GAP_AGE_MAX_NS (SEC_NS * 3600 * 24 * 30)

static const char *const cause_names[] = {
    [GAP_NO_EXPORTER] = "no_exporter",
    [GAP_CUT_OFF] = "cut_off",
    [GAP_MEMBER_CLOCK] = "member_clock",
    [GAP_BESIDE_SIBLING] = "beside_sibling",
    [GAP_NEW_WAY] = "new_way",
    [GAP_NEW_TOPICS] = "new_topics",
    [GAP_LOST_BACKLOG] = "lost_backlog",
    [GAP_REFUSED_WAY] = "refused_way",
    [GAP_SUBSCRIBERS_APART] = "subscribers_apart",
    [GAP_MEMBER_DOWN] = "member_down",
    [GAP_MEMBER_SILENT] = "member_silent",
    [GAP_MEMBER_APART] = "member_apart",
};

static bool
is_recent(const struct stream_gap *gap, struct wall now)
{
    return gap->from.ns != 0 && wall_between(gap->noticed_at, now) < GAP_AGE_MAX_NS;
}

static json_t *
describe_gap(const struct stream_gap *gap)
{
    return json_pack("{s:I,s:I,s:I,s:s,s:o}", "from_ms", (json_int_t)stored_time(gap->from),
        "until_ms", (json_int_t)stored_time(gap->until), "noticed_ms",
        (json_int_t)stored_time(gap->noticed_at), "cause", cause_names[gap->cause], "members",
        admin_string(gap->members.text));
}

static json_t *
describe_gaps(const struct topics_view *topics)
{
    json_t *newest = describe_gap(&topics->gaps[0]);
    json_t *earlier = json_array();
    for (uint32_t i = 1; i < topics->gap_count; i++) {
        (void)json_array_append_new(earlier, describe_gap(&topics->gaps[i]));
    }
    (void)json_object_set_new(newest, "earlier", earlier);
    return newest;
}

void
stored_gaps_save(struct admin_state *state, struct state_batch *batch)
{
    const struct bridge *bridge = state->admin->bridge;
    json_t *gaps = json_object();
    const struct wall now = admin_now(state->admin).wall;
    bool exports = false;
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        const struct topics_view topics = bridge_view_topics(bridge, link);
        const struct span name = bridge_link_stats(bridge, link).name;
        exports = exports || topics.sides[POLICY_EXPORT].accepts;
        if (topics.gap_count > 0 && is_recent(&topics.gaps[0], now)) {
            (void)json_object_setn_new(
                gaps, (const char *)name.data, name.size, describe_gaps(&topics));
        }
    }
    /* A failing disk drops batches, so the last save repeats the gaps. */
    if (state->is_stopping || !json_equal(gaps, state->gaps)) {
        stored_put(batch, STATE_PUT_SETTING, "stream_gaps", json_incref(gaps));
    }
    json_decref(state->gaps);
    state->gaps = gaps;
    if (exports || state->is_stopping) {
        stored_put(batch, STATE_PUT_SETTING, "exporting",
            json_pack(
                "{s:b,s:I}", "is_exit", state->is_stopping, "at_ms", (json_int_t)stored_time(now)));
    }
}

/* A cause that only a later version knows becomes the first one. */
static struct stream_gap
read_gap(const json_t *stored)
{
    struct stream_gap gap = {
        .from = stored_wall(stored_number(stored, "from_ms")),
        .until = stored_wall(stored_number(stored, "until_ms")),
        .noticed_at = stored_wall(stored_number(stored, "noticed_ms")),
    };
    for (enum gap_cause cause = 0; cause < COUNT_OF(cause_names); cause++) {
        gap.cause =
            span_is(admin_get_span(stored, "cause"), cause_names[cause]) ? cause : gap.cause;
    }
    (void)snprintf(
        gap.members.text, sizeof(gap.members.text), "%s", admin_get_text(stored, "members"));
    return gap;
}

static void
restore_gaps(struct bridge *bridge, uint32_t link, const json_t *newest, struct wall now)
{
    const json_t *earlier = json_object_get(newest, "earlier");
    for (size_t i = json_array_size(earlier) + 1; i > 0; i--) {
        const struct stream_gap gap = read_gap(i == 1 ? newest : json_array_get(earlier, i - 2));
        if (is_recent(&gap, now)) {
            bridge_restore_gap(bridge, link, gap);
        }
    }
}

void
stored_gaps_restore(struct admin_state *state, const json_t *settings, struct now now)
{
    struct bridge *bridge = state->admin->bridge;
    const json_t *gaps = json_object_get(settings, "stream_gaps");
    const json_t *last = json_object_get(settings, "exporting");
    state->gaps_saved_at = stored_wall(stored_number(last, "at_ms"));
    const struct wall crashed_at =
        json_is_true(json_object_get(last, "is_exit")) ? (struct wall){ 0 } : state->gaps_saved_at;
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        const struct span name = bridge_link_stats(bridge, link).name;
        struct stream_books earlier = { .accepted = 0 };
        restore_gaps(
            bridge, link, json_object_getn(gaps, (const char *)name.data, name.size), now.wall);
        admin_state_add_earlier_books(state->admin, name, SPAN(""), &earlier);
        if (last != NULL && earlier.accepted > 0) {
            bridge_report_former_exit(bridge, link, crashed_at);
        }
    }
}
