/* SPDX-License-Identifier: Apache-2.0 */
/* test_recorder.c - what us records of a function that it reaches in ap through two hubs. */
#include "admin/stability/arrivals.h"
#include "admin/stability/recorder.h"

#include "admin/federation/record_exchange.h"
#include "admin/stability/absences.h"
#include "admin/stability/timeline.h"
#include "bridge/state/bridge_state.h"
#include "core/member/member_state.h"
#include "tests/support/hub_world.h"
#include "tests/support/test.h"

static struct record *record;
static struct recorder recorder;
static int64_t clock_error_s;

static const struct rib_facts one = { .name = "a.f", .version = "1.0.0" };
static const struct rib_facts two = { .name = "a.f", .version = "2.0.0" };

static struct now
recorded_now(void)
{
    return (struct now){ .mono = rig.now.mono,
        .wall.ns = rig.now.wall.ns + clock_error_s * (int64_t)SEC_NS };
}

static void
live(uint32_t seconds)
{
    for (uint32_t i = 0; i < seconds; i++) {
        recorder_poll(&recorder, recorded_now());
        wait_seconds(1);
    }
    recorder_refresh(&recorder, recorded_now());
}

static void
open_record(void)
{
    clock_error_s = 0;
    set_up();
    open_hubs();
    record = record_create(SPAN("us-1"), 1 << 20, (struct hash_key){ 1, 2 });
    recorder_start(&recorder, record, bridge_at(US), rig.now);
    rig_peer_offer(&rig, nodes[AP], one);
    live(12);
}

static void
close_record(void)
{
    recorder_stop(&recorder);
    record_free(record);
    tear_down();
}

TEST_FIXTURE(open_record, close_record)

static struct record_subject *
import_over(const char *link, const char *version)
{
    return record_find(record, &(struct record_key){ RECORD_IMPORT, span_from_text(link),
                                   SPAN("a.f"), span_from_text(version) });
}

static uint64_t
count_prunes(void)
{
    uint64_t count = 0;
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
            count += link->prunes[i];
        }
    }
    return count;
}

static void
withdraw(void)
{
    rig_peer_retract(&rig, nodes[AP], one);
}

static void
say_goodbye(void)
{
    rig_peer_leave(&rig, nodes[AP]);
}

static void
kill_node(void)
{
    rig_disconnect(&rig, nodes[AP]->conn, SPAN("reset"));
}

static void
reject_at_origin(void)
{
    set_policy(AP, TO_SPARE, PASSES("export", "b.*", ""));
    set_policy(AP, TO_HUB, PASSES("export", "b.*", ""));
}

static void
reject_here(void)
{
    set_policy(US, TO_SPARE, PASSES("import", "b.*", ""));
    set_policy(US, TO_HUB, PASSES("import", "b.*", ""));
}

static void
disable_at_hubs(void)
{
    command(HUB, UPSTREAM, LINK_VERB_DISABLE);
    command(SPARE, UPSTREAM, LINK_VERB_DISABLE);
}

static void
disable_here(void)
{
    command(US, TO_SPARE, LINK_VERB_DISABLE);
    command(US, TO_HUB, LINK_VERB_DISABLE);
}

static void
offer_locally(void)
{
    rig_peer_offer(&rig, nodes[US], one);
}

static const struct {
    void (*cause)(void);
    const char *reason;
    const char *party;
} losses[] = {
    { withdraw, "withdrawn", "partner_cluster" },
    { say_goodbye, "node_goodbye", "partner_cluster" },
    { kill_node, "node_dead", "partner_cluster" },
    { reject_at_origin, "policy_rejected", "partner_bridge" },
    { reject_here, "policy_rejected", "bridge" },
    { disable_at_hubs, "link_down", "path" },
    { disable_here, "operator", "bridge" },
    { offer_locally, "superseded", "cluster" },
};

TEST_LOOP(a_loss_on_all_paths_is_one_prune_with_its_reason_and_time, 0, COUNT_OF(losses))
{
    int64_t lost_ms = record->now_ms;
    struct period outage;
    losses[_i].cause();
    live(30);
    ck_assert_uint_eq(count_prunes(), 1);
    ck_assert(!timeline_find_outage(record, import_over("spare", ""), &outage));
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_str_eq(record_reason_name(outage.state.reason), losses[_i].reason);
    ck_assert_str_eq(record_party_name(outage.state.party), losses[_i].party);
    ck_assert_int_le(llabs(outage.since_ms - lost_ms), 100);
}

TEST(a_function_that_another_link_brings_is_not_pruned)
{
    set_policy(AP, TO_HUB, PASSES("export", "b.*", ""));
    live(20);
    ck_assert_uint_eq(count_prunes(), 0);
    withdraw();
    live(2);
    ck_assert_uint_eq(count_prunes(), 1);
    ck_assert_uint_eq(record_find_link(record, SPAN("spare"))->prunes[PRUNE_WITHDRAWN], 1);
}

TEST(a_conflict_between_two_links_prunes_nothing_while_one_serves)
{
    struct period outage;
    set_policy(AP, TO_SPARE, PASSES("export", "b.*", ""));
    set_policy(SPARE, DOWNSTREAM, PASSES("export", "a.*", ""));
    live(20);
    rig_peer_offer(&rig, nodes[SPARE], (struct rib_facts){ .name = "a.f", .id = "other" });
    live(20);
    const struct rib_crossing crossing = { TO_SPARE, POLICY_IMPORT, SPAN("a.f"), SPAN_NONE };
    ck_assert_int_eq(
        bridge_function_availability(bridge_at(US), &crossing).service, FUNCTION_CONFLICTS);
    ck_assert_uint_eq(count_prunes(), 0);
    withdraw();
    live(40);
    ck_assert(!timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert(!timeline_find_outage(record, import_over("spare", ""), &outage));
}

TEST(a_function_that_goes_right_after_its_arrival_is_pruned)
{
    const struct rib_facts brief = { .name = "a.brief" };
    rig_peer_offer(&rig, nodes[AP], brief);
    rig_pass(&rig, 50 * MS_NS);
    rig_peer_retract(&rig, nodes[AP], brief);
    live(2);
    ck_assert_uint_eq(count_prunes(), 1);
}

TEST(a_stop_prunes_nothing_and_keeps_a_function_that_has_just_arrived)
{
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = "a.late" });
    rig_stop(&rig, US);
    rig_pass(&rig, 2 * SEC_NS);
    recorder_refresh(&recorder, rig.now);
    const struct record_subject *late = record_find_import(record, SPAN("a.late"));
    ck_assert_int_eq(record_own_mark(record, late).state.reason, RECORD_UP);
    ck_assert_uint_eq(count_prunes(), 0);
}

TEST(a_bridge_records_losses_and_returns_during_its_leave_time)
{
    struct bridge_stop *stop = &bridge_at(US)->stop;
    stop->phase = STOP_WITHDRAWING;
    stop->phase_ends = stop->calls_end = instant_after(rig.now.mono, 35 * SEC_NS);
    withdraw();
    live(7);
    rig_peer_offer(&rig, nodes[AP], one);
    live(2);
    const struct timeline_sums sums =
        timeline_sum(record, import_over("hub", ""), (struct window){ 0, INT64_MAX });
    ck_assert_int_eq(sums.down_ms, 7000);
    ck_assert_uint_eq(sums.returns, 1);
}

TEST(a_return_ends_the_outage_and_has_an_event)
{
    withdraw();
    live(7);
    rig_peer_offer(&rig, nodes[AP], one);
    live(2);
    const struct rib_event *event = rib_newest_event(bridge_rib(bridge_at(US)), RIB_EVENT_RETURNED);
    ck_assert_ptr_nonnull(event);
    ck_assert_ptr_null(rib_older_event(event));
    ck_assert_uint_eq(event->age_ns, 7 * SEC_NS);
    ck_assert_uint_eq(record_find_link(record, SPAN("hub"))->returns, 1);
}

TEST(a_version_that_goes_is_pruned_while_its_name_stays_up)
{
    struct period outage;
    rig_peer_offer(&rig, nodes[AP], two);
    live(2);
    withdraw();
    live(2);
    ck_assert_uint_eq(count_prunes(), 1);
    ck_assert(timeline_find_outage(record, import_over("hub", "1.0.0"), &outage));
    ck_assert(!timeline_find_outage(record, import_over("hub", ""), &outage));
}

/* The engine's routes are younger than the version, as after a restart. */
TEST(a_versions_age_counts_from_its_stored_arrival)
{
    struct period outage;
    const int64_t arrived_ms = arrivals_find(import_over("hub", ""), SPAN("1.0.0"));
    rig_peer_offer(&rig, nodes[AP], two);
    live(2);
    recorder_stop(&recorder);
    disable_here();
    command(US, TO_SPARE, LINK_VERB_ENABLE);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    recorder_start(&recorder, record, bridge_at(US), rig.now);
    live(20);
    withdraw();
    live(2);
    ck_assert(timeline_find_outage(record, import_over("hub", "1.0.0"), &outage));
    ck_assert_int_eq(outage.pruned_ms - outage.held_ms, arrived_ms);
    ck_assert_int_ge(outage.held_ms, 34000);
    ck_assert_int_eq(arrivals_find(import_over("hub", ""), SPAN("1.0.0")), INT64_MAX);
}

static const struct text_list worker_of_one = LIST(T("a.f"));

static void
set_down(struct rig_peer *peer, bool is_down)
{
    peer->unavailable = is_down ? worker_of_one : (struct text_list){ .count = 0 };
    rig_peer_status(&rig, peer);
}

TEST(a_function_whose_only_worker_is_down_is_down_behind_hubs_and_stays_offered)
{
    struct period outage;
    set_down(nodes[AP], true);
    live(10);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_str_eq(record_reason_name(outage.state.reason), "unreachable");
    ck_assert_str_eq(record_party_name(outage.state.party), "partner_cluster");
    ck_assert_ptr_nonnull(
        catalog_next_named(member_catalog(bridge_member(bridge_at(US))), SPAN("a.f"), NULL));
    set_down(nodes[AP], false);
    live(10);
    const struct timeline_sums sums =
        timeline_sum(record, import_over("hub", ""), (struct window){ 0, INT64_MAX });
    ck_assert_int_le(llabs(sums.down_ms - 10000), 1100);
    ck_assert_uint_eq(count_prunes(), 0);
}

TEST(a_version_that_goes_is_pruned_although_its_successor_lacks_a_worker)
{
    struct period outage;
    struct rig_peer *second = rig_peer_join(&rig, AP, "ws://second:1");
    rig_peer_offer(&rig, second, two);
    set_down(second, true);
    live(2);
    withdraw();
    live(2);
    ck_assert_uint_eq(count_prunes(), 1);
    ck_assert(timeline_find_outage(record, import_over("hub", "1.0.0"), &outage));
}

TEST(a_second_provider_keeps_a_function_up_until_it_goes)
{
    struct period outage;
    struct rig_peer *second = rig_peer_join(&rig, AP, "ws://second:1");
    rig_peer_offer(&rig, second, one);
    set_down(nodes[AP], true);
    live(2);
    ck_assert(!timeline_find_outage(record, import_over("hub", ""), &outage));
    rig_peer_retract(&rig, second, one);
    live(2);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
}

TEST(a_server_that_only_others_list_provides_nothing_until_it_is_met)
{
    struct period outage;
    rig.dials_wait = true;
    struct rig_peer *listed = rig_peer_absent(&rig, nodes[AP], "ws://listed:1");
    rig_peer_tell_of(&rig, nodes[AP], listed, one);
    withdraw();
    live(2);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    rig_peer_tell_of(&rig, nodes[AP], listed, two);
    live(2);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_uint_eq(count_prunes(), 1);
    rig_peer_arrive(&rig, listed);
    live(2);
    ck_assert(!timeline_find_outage(record, import_over("hub", ""), &outage));
}

TEST(a_hub_passes_on_that_it_has_missed_the_cause_of_a_loss)
{
    struct period outage;
    command(US, TO_SPARE, LINK_VERB_DISABLE);
    live(20);
    bridge_at(HUB)->config.live.stale_time_ns = 60 * SEC_NS;
    cut(AP, HUB);
    kill_node();
    live(2);
    rig.bridges[HUB].unreachable = false;
    live(30);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_str_eq(record_reason_name(outage.state.reason), "unknown");
}

static const struct {
    const char *name;
    int64_t error_at_loss_s;
    int64_t error_after_s;
} clock_steps[] = {
    { "back into the recorded time", 0, -15 },
    { "back to before the record", 0, -60 },
    { "forward, and back again", 60, 0 },
    { "forward, and back into the skipped time", 60, 30 },
};

TEST_LOOP(a_clock_that_is_set_back_counts_no_prune_again, 0, COUNT_OF(clock_steps))
{
    struct period outage;
    clock_error_s = clock_steps[_i].error_at_loss_s;
    live(4);
    withdraw();
    live(4);
    clock_error_s = clock_steps[_i].error_after_s;
    live(80);
    ck_assert_msg(count_prunes() == 1, "%s", clock_steps[_i].name);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    rig_peer_offer(&rig, nodes[AP], one);
    live(2);
    ck_assert_uint_eq(record_find_link(record, SPAN("hub"))->returns, 1);
}

/* The row is the order in which the links lose the version. Its callers had used the second link. */
TEST_LOOP(a_version_that_two_links_lose_is_pruned_and_in_use_at_the_first, 0, 2)
{
    struct bridge *bridge = bridge_at(US);
    struct period outage;
    struct version_constraint asked;
    const uint32_t links[] = { _i == 0 ? TO_HUB : TO_SPARE, _i == 0 ? TO_SPARE : TO_HUB };
    uint64_t routes[COUNT_OF(links)];
    for (size_t i = 0; i < COUNT_OF(links); i++) {
        routes[i] = rib_route_over(bridge->rib, SPAN("a.f"), links[i])->route_id;
    }
    rig_peer_offer(&rig, nodes[AP], two);
    live(2);
    for (size_t i = 0; i < COUNT_OF(links); i++) {
        table_receiver_withdraw(bridge, bridge_session(bridge, links[i]),
            &(struct link_withdraw){ 0, &routes[i], 1, LINK_LOSS_NODE_DEAD, 0 });
    }
    recorder_refresh(&recorder, rig.now);
    ck_assert_uint_eq(count_prunes(), 1);
    ck_assert(timeline_find_outage(record, import_over("hub", "1.0.0"), &outage));
    ck_assert(version_constraint_parse(SPAN("==1.0.0"), &asked));
    absences_note_missed_version(record, import_over("spare", ""), &asked);
    ck_assert_uint_ne(import_over("hub", "1.0.0")->last_used_day, 0);
}

TEST(versions_that_go_together_are_one_prune)
{
    rig_peer_offer(&rig, nodes[AP], two);
    live(2);
    say_goodbye();
    live(2);
    ck_assert_uint_eq(count_prunes(), 1);
}

TEST(a_retired_function_has_no_further_downtime)
{
    struct record_subject *function = import_over("hub", "");
    struct period outage;
    withdraw();
    live(4);
    record_retire(record, function);
    live(9);
    ck_assert(!timeline_find_outage(record, function, &outage));
    ck_assert_int_eq(timeline_sum(record, function, (struct window){ 0, INT64_MAX }).down_ms, 4000);
}

TEST(a_return_over_another_link_is_recorded_once)
{
    reject_at_origin();
    live(15);
    set_policy(AP, TO_SPARE, PASSES("export", "a.*", ""));
    live(3);
    ck_assert_uint_eq(record_find_link(record, SPAN("hub"))->returns, 1);
    set_policy(AP, TO_HUB, PASSES("export", "a.*", ""));
    live(3);
    ck_assert_uint_eq(record_find_link(record, SPAN("hub"))->returns, 1);
}

TEST(a_return_over_another_link_leaves_the_next_prune_to_that_link)
{
    reject_at_origin();
    live(15);
    set_policy(AP, TO_SPARE, PASSES("export", "a.*", ""));
    live(3);
    withdraw();
    live(3);
    ck_assert_uint_eq(count_prunes(), 2);
    ck_assert_uint_eq(record_find_link(record, SPAN("spare"))->prunes[PRUNE_WITHDRAWN], 1);
}

/* Row 0: the hub's own import rule rejects the function. Row 1: the origin's export rule does. */
TEST_LOOP(a_hub_names_the_bridge_whose_policy_ends_an_export_in_transit, 0, 2)
{
    recorder_stop(&recorder);
    record_free(record);
    withdraw();
    record = record_create(SPAN("hub-1"), 1 << 20, (struct hash_key){ 1, 2 });
    recorder_start(&recorder, record, bridge_at(HUB), rig.now);
    rig_peer_offer(&rig, nodes[AP], one);
    live(12);
    if (_i == 0) {
        set_policy(HUB, UPSTREAM, PASSES("import", "b.*", ""));
    } else {
        reject_at_origin();
    }
    live(3);
    const struct record_key export = { RECORD_EXPORT, SPAN("us"), SPAN("a.f"), SPAN("") };
    const struct record_state loss = absences_last_loss(record, record_find(record, &export)).state;
    ck_assert_str_eq(record_reason_name(loss.reason), "policy_rejected");
    ck_assert_str_eq(record_party_name(loss.party), _i == 0 ? "bridge" : "partner_bridge");
}

TEST(a_function_that_the_record_has_no_capacity_for_still_counts)
{
    const struct rib_facts further = { .name = "a.further" };
    record->size_max = record->subjects_size;
    rig_peer_offer(&rig, nodes[AP], further);
    live(2);
    rig_peer_retract(&rig, nodes[AP], further);
    live(2);
    ck_assert_ptr_null(record_find_import(record, SPAN("a.further")));
    ck_assert_uint_eq(record_find_link(record, SPAN("hub"))->prunes[PRUNE_WITHDRAWN], 1);
}

/* End a request to the first sibling with this answer, or for NULL with an error. */
static void
end_request(struct record_exchange *exchange, const char *answer)
{
    static struct admin_siblings siblings;
    struct record_source *source = &exchange->sources[0];
    source->request = (struct sibling_request){ .deadline = rig.now.mono };
    source->asked_at = rig.now.mono;
    buf_init(&source->request.message, &rig.wire.mem, 1024);
    buf_add(&source->request.message, span_from_text(answer));
    reason_set(&source->request.fault, "%s", answer == NULL ? "reset" : "");
    exchange->due.ns = 0;
    record_exchange_poll(exchange, &siblings, &recorder, rig.now.mono);
    live(1);
}

TEST(a_function_that_only_a_sibling_has_is_pruned_when_that_stays_away)
{
    static struct record_exchange exchange;
    const struct record_mark up = { record->now_ms, record_witness(record, 7),
        RECORD_STATE(RECORD_UP, NONE) };
    record_merge_run(record, (struct record_run){ up.at_ms, up.at_ms + 1, .witness = up.witness });
    record_merge_mark(record, import_over("hub", "")->link->subject, up);
    record_merge_mark(record, import_over("hub", ""), up);
    end_request(&exchange, "{\"witness\":7}");
    reject_here();
    for (int i = 0; i < 5; i++) {
        end_request(&exchange, "{\"witness\":7}");
        end_request(&exchange, NULL);
        ck_assert_uint_eq(count_prunes(), 0);
    }
    for (int i = 0; i < 6; i++) {
        end_request(&exchange, NULL);
    }
    ck_assert_uint_eq(count_prunes(), 1);
}

static void
pass_second_with_silent_origin(void)
{
    rig_pass(&rig, SEC_NS);
    for (uint32_t site = 0; site < AP; site++) {
        serve(nodes[site]);
    }
    recorder_refresh(&recorder, rig.now);
}

static void
freeze_origin(void)
{
    while (cluster_verdict_rounds(bridge_member(bridge_at(AP)))->silent_count == 0) {
        pass_second_with_silent_origin();
    }
    pass_second_with_silent_origin();
}

TEST(an_outage_goes_on_between_the_timeout_of_a_silent_server_and_its_death)
{
    int64_t frozen_ms = record->now_ms;
    struct period outage;
    freeze_origin();
    rig.dials_wait = true;
    rig_disconnect(&rig, nodes[AP]->conn, SPAN("timeout"));
    for (int i = 0; i < 3; i++) {
        pass_second_with_silent_origin();
    }
    ck_assert_uint_eq(count_prunes(), 0);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_int_le(llabs(outage.since_ms - frozen_ms), 100);
}

TEST(a_silent_cluster_is_an_outage_while_its_bridge_is_still_ready)
{
    int64_t frozen_ms = record->now_ms;
    struct period outage;
    freeze_origin();
    ck_assert_int_eq(cluster_verdict(bridge_member(bridge_at(AP))), CLUSTER_USABLE);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_int_eq(outage.state.party, RECORD_PARTY_PARTNER_CLUSTER);
    ck_assert_int_le(llabs(outage.since_ms - frozen_ms), 100);
}

static void
live_without_our_member(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        rig_pass(&rig, SEC_NS);
        for (uint32_t site = US + 1; site < SITE_COUNT; site++) {
            serve(nodes[site]);
        }
        recorder_refresh(&recorder, rig.now);
    }
}

/* Row 0: our only member freezes, and recovers. Row 1: its connection ends. */
TEST_LOOP(an_import_is_down_while_our_cluster_cannot_call_it, 0, 2)
{
    int64_t lost_ms = record->now_ms;
    struct period outage;
    if (_i == 1) {
        rig_disconnect(&rig, nodes[US]->conn, SPAN("reset"));
    }
    live_without_our_member(25);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_int_eq(outage.state.reason, RECORD_UNREACHABLE);
    ck_assert_int_eq(outage.state.party, RECORD_PARTY_CLUSTER);
    ck_assert_int_le(llabs(outage.since_ms - lost_ms), _i == 0 ? 13000 : 2500);
    ck_assert(
        !timeline_find_outage(record, record_find_link(record, SPAN("hub"))->subject, &outage));
    ck_assert_uint_eq(count_prunes(), 0);
    if (_i == 0) {
        live(6);
        ck_assert(!timeline_find_outage(record, import_over("hub", ""), &outage));
    }
}

TEST(an_import_that_arrives_while_our_cluster_cannot_call_is_down)
{
    const struct record_key key = { RECORD_IMPORT, SPAN("hub"), .name = SPAN("a.g") };
    struct period outage;
    withdraw();
    live(2);
    rig_disconnect(&rig, nodes[US]->conn, SPAN("reset"));
    live_without_our_member(25);
    rig_peer_offer(&rig, nodes[AP], one);
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = "a.g", .version = "1.0.0" });
    live_without_our_member(40);
    ck_assert(timeline_find_outage(record, record_find(record, &key), &outage));
    ck_assert_int_eq(outage.state.reason, RECORD_UNREACHABLE);
    ck_assert_int_eq(outage.state.party, RECORD_PARTY_CLUSTER);
    ck_assert(timeline_find_outage(record, import_over("hub", ""), &outage));
    ck_assert_int_eq(outage.state.reason, PRUNE_WITHDRAWN);
}

TEST(a_partner_can_backdate_a_loss_by_at_most_five_minutes)
{
    struct bridge *bridge = bridge_at(US);
    uint64_t route_id = rib_route_over(bridge->rib, SPAN("a.f"), TO_HUB)->route_id;
    table_receiver_withdraw(bridge, bridge_session(bridge, TO_HUB),
        &(struct link_withdraw){ 0, &route_id, 1, LINK_LOSS_NODE_DEAD, UINT32_MAX });
    ck_assert_int_eq(import_over("hub", "")->loss_ms - import_over("hub", "")->alive_ms, 300000);
}

TEST(the_prune_by_a_closed_link_is_no_outage_of_the_function_alone)
{
    const struct window always = { 0, INT64_MAX };
    disable_here();
    live(5);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    live(10);
    struct timeline_sums sums = timeline_sum(record, import_over("hub", ""), always);
    ck_assert(sums.prunes[PRUNE_OPERATOR] == 1 && sums.returns == 1);
    ck_assert_uint_eq(sums.own_outages, 0);
    /* A function that does not return with its link has an outage of its own. */
    command(US, TO_HUB, LINK_VERB_DISABLE);
    withdraw();
    live(5);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    live(10);
    ck_assert_uint_eq(timeline_sum(record, import_over("hub", ""), always).own_outages, 1);
}

static const struct text_list seeds = LIST(T("ws://absent:1"));

/* Row 0: the bridge has a seed that it has not reached. Row 1: it needs no cluster, like a hub. */
TEST_LOOP(a_start_without_cluster_and_link_is_our_outage, 0, 2)
{
    close_record();
    set_up();
    rig_add_bridge(&rig, "us", &(struct rig_link){ "hub", NULL, NULL }, 1);
    rig_start(&rig);
    bridge_member(bridge_at(US))->config.seeds = _i == 0 ? seeds : NO_TEXTS;
    record = record_create(SPAN("us-1"), 1 << 20, (struct hash_key){ 1, 2 });
    recorder_start(&recorder, record, bridge_at(US), rig.now);
    for (int i = 0; i < 60; i++) {
        rig_pass(&rig, SEC_NS);
        recorder_refresh(&recorder, rig.now);
    }
    ck_assert_int_eq(
        record_own_mark(record, record_find_link(record, SPAN("hub"))->subject).state.party,
        _i == 0 ? RECORD_PARTY_BRIDGE : RECORD_PARTY_PATH);
}
