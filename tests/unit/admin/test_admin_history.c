/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_history.c - /v1/history tells what the engine counted, slot by slot. */
#include <stdlib.h>

#include "admin/node/admin_node.h"
#include "admin/store/admin_state.h"
#include "admin/views/earlier_figures.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

static void
start_records(void)
{
    static const struct config_bridge config;
    struct reason reason;
    ck_assert(admin_state_start(&admin_us, &config, NULL, &reason));
}

static void
stop_records(void)
{
    admin_state_stop(&admin_us);
    tear_down();
}

TEST_FIXTURE(set_up, stop_records)

/* Pass so many slots of ten seconds, and note each of them. */
static void
live(uint32_t slots)
{
    for (uint32_t i = 0; i < slots; i++) {
        do {
            rig_pass(rig, SEC_NS - rig->now.mono.ns % SEC_NS);
            admin_state_refresh(&admin_us);
        } while (rig->now.mono.ns % HISTORY_STEP_NS != 0);
        admin_bridge_note_history(&admin_us, rig->now.mono);
    }
}

static const json_t *
series(const json_t *json, const char *name)
{
    const json_t *found = json_object_get(at(json, "links.0.series"), name);
    ck_assert_msg(json_is_array(found), "no series %s", name);
    ck_assert_int_eq((json_int_t)json_array_size(found), number_at(json, "slots"));
    return found;
}

/* Of a series, all that is known added up. */
static double
total(const json_t *list)
{
    double all = 0;
    size_t index = 0;
    const json_t *item = NULL;
    json_array_foreach(list, index, item)
    {
        all += json_number_value(item);
    }
    return all;
}

static double
newest(const json_t *list)
{
    return json_number_value(json_array_get(list, json_array_size(list) - 1));
}

/* One round at the start of a slot, in which the functions `first` to `last` have 7 calls in all. */
static void
note_functions(struct admin_history *history, uint64_t slot, uint64_t first, uint64_t last)
{
    static const struct history_column list[] = { { "calls", HISTORY_GROWTH } };
    static const struct admin_columns columns = { list, COUNT_OF(list) };
    const struct instant now = { slot * HISTORY_STEP_NS };
    ck_assert(admin_history_is_due(history, now));
    for (uint64_t id = first; id <= last; id++) {
        admin_history_note_function(history, id, &columns, &(uint64_t){ 7 }, now);
    }
    admin_history_end_functions(history, now);
}

TEST(functions_have_a_history_while_they_are_noted_and_there_is_room)
{
    static struct admin_history history;
    const uint64_t extra = ADMIN_HISTORY_FUNCTIONS_MAX + 1;
    uint32_t told_ms = 0;
    note_functions(&history, 1, 1, 1);
    note_functions(&history, 2, 1, extra);
    ck_assert_ptr_null(admin_history_find_function(&history, extra));
    /* The first calls of a new function were in the slot that has ended. */
    ck_assert_uint_eq(
        *history_at(admin_history_find_function(&history, 2), HISTORY_HOUR, 1, &told_ms), 7);

    note_functions(&history, 3, 2, extra);
    ck_assert_ptr_null(admin_history_find_function(&history, 1));
    note_functions(&history, 4, 2, extra);
    ck_assert_ptr_nonnull(admin_history_find_function(&history, extra));
    admin_history_free(&history);
}

TEST(before_the_first_slot_has_ended_nothing_is_known)
{
    join_both();
    json_t *json = asked("/v1/history", "");
    ck_assert_str_eq(text_at(json, "range"), "day");
    ck_assert_str_eq(text_at(json, "links.0.link"), "eu");
    ck_assert_uint_eq(json_object_size(at(json, "links.0.series")), 0);
    ck_assert_uint_eq(json_object_size(at(json, "cluster")), 0);
    json_decref(json);
}

TEST(a_link_that_is_up_says_so_in_each_slot)
{
    admin_bridge_note_history(&admin_us, rig->now.mono);
    join_both();
    live(4);
    json_t *json = asked("/v1/history", "range=hour");
    ck_assert_double_eq_tol(json_real_value(at(json, "step_seconds")), 10.0, 1e-9);
    ck_assert_double_eq_tol(newest(series(json, "up")), 1.0, 1e-9);
    ck_assert_double_eq_tol(newest(series(json, "state")), BRIDGE_LINK_UP, 1e-9);
    ck_assert_double_eq_tol(newest(series(json, "exported")), 2, 1e-9);
    ck_assert_double_eq_tol(newest(series(json, "denied")), 1, 1e-9);
    ck_assert_double_eq_tol(newest(series(json, "imported")), 1, 1e-9);
    ck_assert_double_eq_tol(total(series(json, "flaps")), 0, 1e-9);
    ck_assert_double_eq_tol(newest(at(json, "cluster.nodes")), 2, 1e-9);
    ck_assert_double_eq_tol(newest(at(json, "cluster.functions_offered")), 1, 1e-9);
    json_decref(json);
}

TEST(calls_and_prunes_are_told_in_the_slot_in_which_they_were)
{
    start_records();
    join_both();
    live(2);
    struct span id = rig_peer_call(rig, us_node, "eu.render", "[1]");
    rig_peer_answer(rig, eu_node, rig_peer_called(rig, eu_node), true, SPAN("1"));
    ck_assert_ptr_nonnull(rig_peer_answered(rig, us_node, id));
    rig_peer_retract(rig, us_node, math_add);
    live(1);
    json_t *json = asked("/v1/history", "range=hour");
    ck_assert_double_eq_tol(newest(series(json, "to_link_ok")), 1, 1e-9);
    ck_assert_double_eq_tol(total(series(json, "to_link_ok")), 1, 1e-9);
    ck_assert_double_eq_tol(total(series(json, "to_link_refused")), 0, 1e-9);
    ck_assert_double_eq_tol(newest(at(json, "links.0.series.prunes.withdrawn")), 1, 1e-9);
    ck_assert_ptr_null(at(json, "links.0.series.prunes.loop"));
    json_decref(json);
}

TEST(a_link_that_went_down_was_up_for_a_part)
{
    join_both();
    live(1);
    rig_pass(rig, 5 * SEC_NS);
    rig_stop(rig, EU);
    live(2);
    json_t *json = asked("/v1/history", "range=hour");
    double up = total(series(json, "up"));
    ck_assert_msg(up > 0.5 && up < 3.0, "up for %f slots", up);
    ck_assert_double_eq_tol(newest(series(json, "up")), 0, 1e-9);
    ck_assert_double_ne(newest(series(json, "state")), BRIDGE_LINK_UP);
    json_decref(json);
}

TEST(the_newest_slot_has_the_last_note)
{
    join_both();
    live(2);
    const struct link_health *health = &rig_link_stats(rig, US, 0).session->health;
    const struct history_slots slots =
        history_slots(admin_us.history.links[0].history, HISTORY_HOUR);
    json_t *json = asked("/v1/history", "range=hour");
    ck_assert_double_eq_tol(newest(series(json, "up")), 1.0, 1e-9);
    ck_assert_double_eq_tol(newest(series(json, "exported")), 2, 1e-9);
    ck_assert(
        json_is_number(json_array_get(series(json, "rtt_seconds"), slots.last - slots.first)));
    uint64_t mean_ns = health->rtt_sum_ns / health->rtt_count;
    ck_assert_double_eq_tol(newest(series(json, "rtt_seconds")), (double)mean_ns / 1e9, 1e-9);
    ck_assert_ptr_null(json_array_get(series(json, "up"), slots.last - slots.first + 1));
    ck_assert_ptr_null(json_object_get(at(json, "links.0.series"), "none"));
    ck_assert_uint_eq(json_array_size(at(json, "links")), 1);
    json_decref(json);
}

TEST(wrong_questions_are_refused)
{
    ask("/v1/history", "range=week");
    json_t *json = answer(400);
    ck_assert_str_eq(text_at(json, "error"), "range must be hour, day or month");
    json_decref(json);
    static const char *const pages[] = { "limit=1", "limit=0", "offset=1000" };
    for (size_t i = 0; i < COUNT_OF(pages); i++) {
        ask("/v1/history", pages[i]);
        json = answer(200);
        ck_assert_uint_eq(json_array_size(json_object_get(json, "links")), i == 0);
        json_decref(json);
    }
    ask("/v1/history", "link=ap");
    json_decref(answer(404));
}

TEST(another_link_in_its_place_begins_anew)
{
    static const struct history_column list[1 + PRUNE_REASON_COUNT] = { { "calls",
        HISTORY_GROWTH } };
    static const struct admin_columns columns = { list, COUNT_OF(list) };
    const uint64_t values[COUNT_OF(list)] = { 7 };
    struct admin_subject *subject = &admin_us.history.links[3];
    admin_history_note(
        &admin_us.history, subject, &columns, SPAN("old"), values, (struct instant){ 0 });
    const struct history *old = subject->history;
    admin_history_note(
        &admin_us.history, subject, &columns, SPAN("old"), values, (struct instant){ SEC_NS });
    ck_assert_ptr_eq(subject->history, old);
    size_t used = admin_us.history.mem.used;
    admin_history_note(
        &admin_us.history, subject, &columns, SPAN("new"), values, (struct instant){ 2 * SEC_NS });
    ck_assert_str_eq(subject->name, "new");
    ck_assert_uint_eq(admin_us.history.mem.used, used);
    uint32_t told_ms = 0;
    ck_assert_ptr_null(history_at(subject->history, HISTORY_HOUR, 0, &told_ms));
}

static double
availability(const json_t *links, const char *window)
{
    return json_real_value(json_object_get(at(links, "links.0.health.availability"), window));
}

TEST(a_young_bridge_has_one_availability_for_the_hour_and_the_day)
{
    start_records();
    join_both();
    live(3);
    rig->bridges[EU].unreachable = true;
    rig_stop(rig, EU);
    for (uint32_t minute = 1; minute < 60; minute++) {
        live(6);
        json_t *json = asked("/v1/links", "view=partners");
        ck_assert_double_gt(availability(json, "1h"), 0);
        ck_assert_double_eq(availability(json, "24h"), availability(json, "1h"));
        json_decref(json);
    }
}

static const struct stored_outage {
    const char *name;
    uint64_t age_ns;
    bool was_up;
    bool is_only_in_the_day;
} stored_outages[] = {
    { "ten minutes ago", 600 * SEC_NS, true, false },
    { "two hours ago", 7200 * SEC_NS, true, true },
    { "before the first connection", 7200 * SEC_NS, false, false },
};

TEST_LOOP(only_history_before_the_last_hour_makes_the_day_differ, 0, COUNT_OF(stored_outages))
{
    const struct stored_outage *row = &stored_outages[_i];
    start_records();
    join_both();
    live(3);
    struct record *record = admin_us.record;
    struct record_subject *link = record_find_link(record, SPAN("eu"))->subject;
    int64_t at_ms = record->now_ms - (int64_t)(row->age_ns / MS_NS);
    uint8_t earlier = record_witness(record, 1);
    const struct record_state up = RECORD_STATE(RECORD_UP, NONE);
    const struct record_state down = RECORD_STATE(PRUNE_LINK_DOWN, PATH);
    record_merge_run(
        record, (struct record_run){
                    .since_ms = at_ms - 1000, .until_ms = record->now_ms, .witness = earlier });
    record_merge_mark(
        record, link, (struct record_mark){ at_ms - 1000, earlier, row->was_up ? up : down });
    record_merge_mark(record, link, (struct record_mark){ at_ms, earlier, down });
    record_merge_mark(record, link, (struct record_mark){ at_ms + 300000, earlier, up });
    json_t *json = asked("/v1/links", "view=partners");
    ck_assert_msg((availability(json, "24h") < availability(json, "1h")) == row->is_only_in_the_day,
        "%s", row->name);
    json_decref(json);
}
