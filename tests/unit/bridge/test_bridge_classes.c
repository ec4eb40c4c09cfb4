/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_classes.c - providers of one function that differ, and the choice among offers. */
#include "bridge/cache/cache_view.h"
#include "bridge/cache/purges.h"
#include "bridge/calls/calls_view.h"
#include "bridge/rib/rib_classes.h"
#include "tests/support/check_failed.h"
#include "tests/support/class_rules.h"
#include "tests/support/test.h"

static const struct provider changed = { .facts.name = "f", .digest = DIGEST("1") };

TEST_FIXTURE(set_up, tear_down)

/* eu has staging on its older server 0, and production on server 1. */
static void
open_with_staging(enum border border, const char *rules)
{
    open_world(AP_EXPORT, false);
    set_rules(border, rules);
    world_provide(0, staging, true);
    world_provide(1, plain, true);
    world_pass(2500);
}

static const struct rib_import *
import_of_shop(uint32_t link)
{
    return rib_route_over(bridge_at(SHOP)->rib, SPAN("f"), session_id(link, 0));
}

static struct provider
on_host(uint32_t number)
{
    struct provider provider = plain;
    provider.facts.tags =
        text_list_append(&rig.wire.arena, &plain.facts.tags, numbered("host", number));
    return provider;
}

/* Classes. */

TEST_LOOP(each_policy_keeps_calls_from_the_class_that_it_rejects, 0, COUNT_OF(borders_of_eu))
{
    open_with_staging(borders_of_eu[_i], REJECT(STAGING));
    call_often(10);
    ck_assert_uint_eq(served[1], 10);
    world_provide(0, staging, false);
    world_provide(0, staging, true);
    call_often(10);
    ck_assert_uint_eq(served[1], 10);
}

TEST(a_class_that_is_not_announced_yet_gets_no_call)
{
    rig.advertisement_interval_ns = SEC_NS;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, REJECT(STAGING));
    world_provide(1, plain, true);
    world_provide(0, staging, true);
    call_often(10);
    ck_assert_uint_eq(served[1], 10);
}

TEST(a_server_that_could_run_a_rejected_class_instead_gets_no_call)
{
    rig.peers_are_plain = true;
    struct provider twin = staging;
    twin.facts.resources = (struct text_list)LIST(T("gpu"));
    open_with_staging(SHOP_IMPORT, REJECT(STAGING));
    world_provide(2, plain, true);
    world_provide(2, twin, true);
    call_often(10);
    ck_assert_uint_eq(served[1], 10);
}

TEST(an_export_rule_that_removes_a_tag_does_not_disclose_its_class)
{
    open_with_staging(
        HUB_EXPORT, ACCEPT("hide", IS_STAGING ", set: {tags: {remove: staging}}, " TRANSIT));
    const struct advertisement in = rib_import_in(import_of_shop(0));
    ck_assert_uint_eq(in.tags.count + in.other_classes.size, 0);
    call_often(10);
    ck_assert_uint_eq(served[0], 5);
}

static const struct {
    enum border border;
    const char *rules;
} deployments[] = {
    { SHOP_IMPORT, "" },
    { SHOP_IMPORT, REJECT(STAGING) },
    { SHOP_IMPORT, ACCEPT("reviewed", "match: {spec_digest: " DIGEST("1") "}") },
    { HUB_EXPORT, ACCEPT("reviewed", "match: {spec_digest: " DIGEST("1") "}, " TRANSIT) },
    { SHOP_IMPORT,
        ACCEPT("new", "match: {spec_digest: " DIGEST("1") "}, " TIMEOUT) ACCEPT("old", TIMEOUT) },
    { HUB_EXPORT, ACCEPT("new", "match: {spec_digest: " DIGEST("1") "}, " TIMEOUT ", " TRANSIT)
                      ACCEPT("old", TIMEOUT ", " TRANSIT) },
};

TEST_LOOP(a_rolling_deployment_fails_no_call_prunes_nothing_and_keeps_the_load_even, 0,
    COUNT_OF(deployments))
{
    rig.hold_down_ns = 60 * SEC_NS;
    open_world(AP_EXPORT, false);
    set_rules(deployments[_i].border, deployments[_i].rules);
    for (uint32_t server = 0; server < EU_SERVERS; server++) {
        world_provide(server, plain, true);
    }
    for (uint32_t server = 0; server < EU_SERVERS; server++) {
        world_provide(server, plain, false);
        ck_assert_uint_ne(world_call("f"), FAILED);
        world_provide(server, changed, true);
        call_often(2 * EU_SERVERS);
        for (uint32_t i = 0; i < EU_SERVERS; i++) {
            ck_assert_uint_eq(served[i], 2);
        }
    }
    ck_assert_uint_eq(count_prunes(), 0);
    ck_assert_uint_eq(rib_limit_total(bridge_at(SHOP)->rib, 0, POLICY_LIMIT_FUNCTIONS), 1);
}

TEST_LOOP(a_reload_that_switches_between_classes_prunes_nothing, 0, COUNT_OF(borders_of_eu))
{
    rig.hold_down_ns = 60 * SEC_NS;
    open_with_staging(borders_of_eu[_i], "");
    for (uint32_t i = 0; i < 4; i++) {
        set_rules(
            borders_of_eu[_i], i % 2 == 0 ? REJECT("tags: {none: staging}") : REJECT(STAGING));
        ck_assert_uint_eq(world_call("f"), i % 2);
    }
    ck_assert_uint_eq(count_prunes(), 0);
}

TEST(classes_that_come_and_go_neither_damp_the_function_nor_empty_its_cache)
{
    rig.function_damping = (struct damping_config){ 60 * SEC_NS, 600 * SEC_NS, 2000, 750 };
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, REJECT(STAGING));
    world_provide(0, plain, true);
    for (uint32_t i = 0; i < 20; i++) {
        ck_assert_uint_eq(world_call("f"), 0);
        world_provide(1, on_host(i / 2), i % 2 == 0);
    }
    ck_assert_uint_eq(world.runs, 1);
}

TEST_LOOP(a_reload_that_rejects_a_class_ends_its_stored_answers, 0, COUNT_OF(borders_of_eu))
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    world_provide(1, plain, true);
    world_provide(0, staging, true);
    ck_assert_uint_eq(world_call("f"), 0);
    ck_assert_uint_eq(world_call("f"), 0);
    set_rules(borders_of_eu[_i], REJECT(STAGING));
    ck_assert_uint_eq(world_call("f"), 1);
}

TEST_LOOP(a_reload_also_ends_the_answers_of_a_class_that_has_gone, 0, COUNT_OF(borders_of_eu))
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    world_provide(1, plain, true);
    world_provide(0, staging, true);
    ck_assert_uint_eq(world_call("f"), 0);
    world_provide(0, staging, false);
    set_rules(borders_of_eu[_i], REJECT("function: g, " STAGING));
    ck_assert_uint_eq(world_call("f"), 0);
    for (uint32_t i = 0; i < 2; i++) {
        set_rules(borders_of_eu[_i], REJECT(STAGING));
        ck_assert_uint_eq(world_call("f"), 1);
        ck_assert_uint_eq(world.runs, 2);
    }
}

#define ONLY(tag_) ACCEPT(tag_, "match: {tags: {none: " tag_ "}}, " CACHE)
#define NO_OTHER   REJECT("function: f")

static const struct {
    const char *before;
    const char *after;
    bool ends_answers;
} edits[] = {
    { REJECT(STAGING), "", false },
    { REJECT("tags: {any: [a, b]}"), REJECT("tags: {any: a}"), false },
    { REJECT("tags: {any: a}"), REJECT("tags: {any: [a, b]}"), true },
    { ONLY("a") NO_OTHER, ONLY("a") ONLY("b") NO_OTHER, false },
    { ONLY("a") ONLY("b") NO_OTHER, ONLY("a") NO_OTHER, true },
    { ONLY("a"), ONLY("a") NO_OTHER, true },
};

TEST_LOOP(stored_answers_outlast_a_reload_that_accepts_more_classes, 0, COUNT_OF(edits))
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, edits[_i].before);
    world_provide(0, plain, true);
    call_often(2);
    set_rules(SHOP_IMPORT, edits[_i].after);
    call_often(2);
    ck_assert_uint_eq(world.runs, 1u + edits[_i].ends_answers);
}

TEST(a_reload_that_renames_a_class_ends_its_stored_answers)
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(EU_EXPORT, ACCEPT("apart", IS_STAGING ", " CACHE));
    world_provide(1, plain, true);
    world_provide(0, staging, true);
    ck_assert_uint_eq(world_call("f"), 0);
    set_rules(EU_EXPORT, ACCEPT("apart", "match: {function: f, " STAGING "}, set: {function: g}"));
    ck_assert_uint_eq(world_call("f"), 1);
}

TEST(import_rules_with_the_same_cache_share_their_answers_during_a_deployment)
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, ACCEPT("reviewed", "match: {spec_digest: " DIGEST("1") "}, " CACHE));
    world_provide(0, plain, true);
    call_often(2);
    world_provide(1, changed, true);
    call_often(4);
    ck_assert_uint_eq(world.runs, 1);
}

static void
cut_off_hub(void)
{
    rig.bridges[HUB].unreachable = true;
    for (uint32_t conn = 0; conn < rig.conn_count; conn++) {
        if (rig.conns[conn].port == PORT_LINK) {
            rig_disconnect(&rig, conn, SPAN("cut"));
        }
    }
}

TEST(a_route_stays_for_the_stale_answers_of_a_later_rule)
{
    rig.stale_time_ns = SEC_NS;
    open_with_staging(SHOP_IMPORT,
        ACCEPT("apart", "match: {function: f, " STAGING "}, set: {function: trial}")
            ACCEPT("lasting", STALE));
    set_rules(EU_EXPORT, ACCEPT("lasting", STALE));
    set_rules(HUB_IMPORT, ACCEPT("lasting", STALE));
    set_rules(HUB_EXPORT, ACCEPT("lasting", STALE ", " TRANSIT));
    ck_assert_uint_eq(world_call("f"), 1);
    cut_off_hub();
    world_pass(5000);
    ck_assert_uint_eq(world_call("f"), 1);
}

TEST(an_outage_is_covered_by_the_stored_answer_of_any_rule_of_the_route)
{
    rig.stale_time_ns = 60 * SEC_NS;
    has_cache = true;
    open_with_staging(SHOP_IMPORT, ACCEPT("canary", IS_STAGING ", set: {weight: 100}, " CACHE));
    uint32_t server = world_call("f");
    cut_off_hub();
    world.is_hanging = true;
    call_often(10);
    ck_assert_uint_eq(served[server], 10);
}

TEST(a_provider_whose_export_rule_lacks_cache_ends_the_caching_of_its_function)
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(EU_EXPORT, ACCEPT("live", IS_STAGING));
    world_provide(1, plain, true);
    world_provide(0, staging, true);
    call_often(4);
    ck_assert_uint_eq(world.runs, 4);
}

TEST(the_purge_topic_of_a_later_provider_s_rule_ends_the_answers)
{
    has_cache = true;
    open_with_staging(EU_EXPORT,
        ACCEPT("live", "match: {tags: {none: staging}}, cache: {for: 1h, purge_on: changed}"));
    call_often(2);
    ck_assert(purges_note_publication(bridge_at(EU), SPAN("changed")));
    world_pass(250);
    call_often(2);
    ck_assert_uint_eq(world.runs, 2);
}

TEST(a_purge_ends_the_answers_of_each_rule_of_a_route)
{
    has_cache = true;
    open_with_staging(SHOP_IMPORT,
        ACCEPT("apart", "match: {function: f, " STAGING "}, set: {function: trial}, " CACHE));
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_uint_eq(world_call("trial"), 0);
        ck_assert_uint_eq(world_call("f"), 1);
        ck_assert_uint_eq(world.runs, i < 2 ? 2 : 4);
        if (i == 1) {
            (void)bridge_purge_link(bridge_at(EU), 0);
            world_pass(250);
        }
    }
}

TEST(a_call_that_names_a_vanished_class_learns_the_new_one_from_its_refusal)
{
    rig.advertisement_interval_ns = 10 * SEC_NS;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, REJECT(STAGING));
    world_provide(0, plain, true);
    world_provide(1, changed, true);
    world_provide(0, plain, false);
    call_often(20);
    ck_assert_uint_eq(served[1], 20);
}

static const struct {
    enum border border;
    const struct provider *spare;
    const char *rules;
} spares[] = {
    { SHOP_IMPORT, &staging, ACCEPT("spare", IS_STAGING ", set: {preference: 1}") },
    { HUB_IMPORT, &staging, ACCEPT("spare", IS_STAGING ", set: {preference: 1}") },
    { SHOP_IMPORT, &newer, ACCEPT("spare", "match: {version: '>1.0.0'}, set: {preference: 1}") },
};

TEST_LOOP(
    a_call_takes_the_next_preference_with_a_new_id_when_the_first_has_stopped, 0, COUNT_OF(spares))
{
    open_world(AP_EXPORT, false);
    set_rules(spares[_i].border, spares[_i].rules);
    world_provide(0, *spares[_i].spare, true);
    world_provide(1, plain, true);
    ck_assert_uint_eq(world_call("f"), 1);
    rig_disconnect(&rig, world_join(EU, 1)->conn, SPAN("stopped"));
    const struct call_table *calls =
        &bridge_at(spares[_i].border == HUB_IMPORT ? HUB : SHOP)->calls;
    uint64_t last_id = calls->last_ticket;
    ck_assert_uint_eq(world_call("f"), 0);
    ck_assert_uint_eq(calls->last_ticket, last_id + 2);
    ck_assert_uint_eq(world.runs, 2);
}

TEST(a_call_that_may_be_repeated_names_only_idempotent_classes)
{
    const struct provider idempotent = { .facts = { .name = "f", .tags = LIST(T("idempotent")) } };
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, REJECT(STAGING));
    world_provide(0, staging, true);
    world_provide(1, idempotent, true);
    world_provide(2, plain, true);
    call_often(10);
    ck_assert_uint_eq(served[1], 10);
}

/* The rule of a provider. */

#define SMALL IS_STAGING ", limits: {rate: 5/h, burst: 5, timeout: 1s}"

static const struct {
    enum border border;
    const char *rules;
} limited[] = {
    { EU_EXPORT, ACCEPT("small", SMALL) },
    { HUB_EXPORT, ACCEPT("small", SMALL ", " TRANSIT) },
};

TEST_LOOP(
    a_provider_whose_export_rule_is_used_up_leaves_its_calls_to_the_others, 0, COUNT_OF(limited))
{
    open_with_staging(limited[_i].border, limited[_i].rules);
    call_often(100);
    ck_assert_uint_eq(served[0], 5);
    ck_assert_uint_eq(served[1], 95);
    world_provide(1, plain, false);
    ck_assert_uint_eq(world_call("f"), FAILED);
}

static void
note_rule(void *owner, const struct call_record *call, struct now now)
{
    const struct rib *rib = owner;
    (void)now;
    if (call->direction == POLICY_EXPORT) {
        served[0] =
            span_is(rib_charged_rule_id(rib, rib_find_export(rib, call->session, call->route_id),
                        call->export_rule),
                "small");
    }
}

TEST_LOOP(
    the_timeout_and_the_record_of_a_call_are_those_of_its_provider_s_rule, 0, COUNT_OF(limited))
{
    open_world(AP_EXPORT, false);
    set_rules(limited[_i].border, limited[_i].rules);
    set_rules(SHOP_IMPORT, REJECT("tags: {none: staging}"));
    world_provide(1, plain, true);
    world_provide(0, staging, true);
    struct bridge *bridge = bridge_at(limited[_i].border == EU_EXPORT ? EU : HUB);
    bridge_observe_calls(
        bridge, (struct call_observer){ .owner = bridge->rib, .ended = note_rule });
    world.is_hanging = true;
    call_often(1);
    world_pass(750);
    ck_assert_uint_eq(world.answer.request_id.size, 0);
    world_pass(500);
    ck_assert_uint_gt(world.answer.error.size, 0);
    ck_assert_uint_eq(served[0], 1);
}

/* Hubs. */

TEST(a_hub_s_reload_that_rejects_the_best_import_moves_the_route_to_the_next)
{
    open_world(AP_EXPORT, false);
    set_rules(HUB_IMPORT, ACCEPT("first", "match: {origin: ap}, set: {preference: 200}"));
    world_provide(0, plain, true);
    world_provide(AT_AP, plain, true);
    for (uint32_t i = 0; i < 2; i++) {
        ck_assert_uint_eq(world_call("f"), AT_AP);
        set_rules(HUB_EXPORT, REJECT("origin: ap"));
        ck_assert_uint_eq(world_call("f"), 0);
        set_rules(HUB_EXPORT, REJECT("origin: af"));
    }
    ck_assert_ptr_null(rib_newest_event(bridge_at(SHOP)->rib, RIB_EVENT_REMOVED));
}

TEST(a_hub_announces_the_oldest_class_first_also_after_a_reload)
{
    open_with_staging(HUB_EXPORT, REJECT(STAGING));
    set_rules(HUB_EXPORT, "");
    ck_assert_uint_eq(rib_import_in(import_of_shop(0)).tags.count, 1);
}

TEST(a_hubs_preference_holds_among_the_offers_of_a_merged_export)
{
    struct provider on_gpu = staging;
    on_gpu.facts.resources = (struct text_list)LIST(T("gpu"));
    open_world(AP_EXPORT, false);
    set_rules(HUB_IMPORT, ACCEPT("first", "match: {origin: ap}, set: {preference: 200}"));
    set_rules(
        HUB_EXPORT, ACCEPT("one", "match: {function: f}, set: {resources: {add: gpu}}, " TRANSIT));
    world_provide(0, plain, true);
    world_provide(1, on_gpu, true);
    world_provide(AT_AP, plain, true);
    call_often(10);
    ck_assert_uint_eq(served[AT_AP], 10);
}

TEST(a_purge_crosses_a_hub_for_a_next_best_import)
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(HUB_IMPORT, ACCEPT("first", "match: {origin: ap}, set: {preference: 200}"));
    set_rules(HUB_EXPORT, REJECT("origin: ap"));
    world_provide(AT_AP, plain, true);
    world_provide(0, plain, true);
    call_often(2);
    ck_assert_uint_eq(world.runs, 1);
    (void)bridge_purge_link(bridge_at(EU), 0);
    world_pass(250);
    ck_assert_uint_eq(world_call("f"), 0);
    ck_assert_uint_eq(world.runs, 2);
}

/* The choice among offers. ap is nearer than eu, which has the plain function. */

#define FOR(origin_, keys_) ACCEPT("steered", "match: {origin: " origin_ "}, set: {" keys_ "}")

static const struct {
    const char *name;
    const struct provider *at_ap;
    const char *rules;
    uint32_t percent; /* of ap */
    const char *lost_by;
} choices[] = {
    { "without keys the nearer one", &plain, "", 100, "hops" },
    { "without keys the newer one", &newer, "", 100, "version" },
    { "preference before version", &newer, FOR("eu", "preference: 200"), 0, "preference" },
    { "preference across resources", &plain, FOR("eu", "preference: 200, resources: {add: eu}"), 0,
        "preference" },
    { "cost across resources", &plain,
        FOR("ap", "cost: 9") ACCEPT("marked", "match: {origin: eu}, set: {resources: {add: eu}}"),
        0, "cost" },
    { "weight across versions", &newer, FOR("ap", "weight: 25"), 20, NULL },
    { "weight across distances", &plain, FOR("ap", "weight: 25"), 20, NULL },
    { "the default weight, if it is written", &newer, FOR("eu", "weight: 100"), 50, NULL },
    { "no weight", &newer, FOR("ap", "weight: 0"), 0, "weight" },
    { "cost before weight", &plain, FOR("ap", "weight: 500, cost: 9"), 0, "cost" },
};

TEST_LOOP(one_order_chooses_among_all_offers_and_the_shares_say_so, 0, COUNT_OF(choices))
{
    struct bridge_call_share share;
    open_world(AP_TO_SHOP, false);
    set_rules(SHOP_IMPORT, choices[_i].rules);
    world_provide(0, plain, true);
    world_provide(AT_AP, *choices[_i].at_ap, true);
    call_often(100);
    ck_assert_uint_eq(served[FAILED], 0);
    ck_assert_msg(
        abs((int)served[AT_AP] - (int)choices[_i].percent) <= (choices[_i].lost_by == NULL),
        "%s: %u", choices[_i].name, served[AT_AP]);
    bridge_call_share(bridge_at(SHOP), import_of_shop(1), &share);
    ck_assert_uint_eq((uint32_t)(100 * share.part + 0.5), choices[_i].percent);
    bridge_call_share(bridge_at(SHOP), import_of_shop(choices[_i].percent < 100), &share);
    ck_assert_pstr_eq(share.lost_by, choices[_i].lost_by);
}

static bool
shop_sees_idempotent(void)
{
    const struct catalog *catalog = member_catalog(bridge_at(SHOP)->member);
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(catalog, SPAN("f"), entry)) != NULL) {
        if (text_list_has(&entry->facts->tags, SPAN("idempotent"))) {
            return true;
        }
    }
    return false;
}

static const struct {
    const char *version;
    const char *rules;
} tagged_spares[] = {
    { "1.0.1", FOR("eu", "preference: 200") },
    { "1.0.1", FOR("ap", "weight: 0") },
    { "1.0.0", FOR("ap", "weight: 0") },
};

TEST_LOOP(the_tag_idempotent_of_a_spare_overrides_no_key, 0, COUNT_OF(tagged_spares))
{
    struct provider spare = { .facts = { .name = "f", .tags = LIST(T("idempotent")) } };
    spare.facts.version = tagged_spares[_i].version;
    open_world(AP_TO_SHOP, false);
    world_provide(AT_AP, spare, true);
    world_provide(0, plain, true);
    ck_assert(shop_sees_idempotent());
    set_rules(SHOP_IMPORT, tagged_spares[_i].rules);
    for (uint32_t i = 0; i < 3; i++) {
        bool is_alone = i == 1;
        ck_assert_uint_eq(world_call("f"), is_alone ? AT_AP : 0);
        ck_assert_int_eq(shop_sees_idempotent(), is_alone);
        world_provide(0, plain, is_alone);
    }
}

TEST(an_idempotent_class_loses_its_calls_with_its_weight)
{
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, REJECT("tags: {none: idempotent}"));
    world_provide(
        0, (struct provider){ .facts = { .name = "f", .tags = LIST(T("idempotent")) } }, true);
    world_provide(1, plain, true);
    set_rules(SHOP_IMPORT, ACCEPT("spare", "match: {tags: {any: idempotent}}, set: {weight: 0}"));
    call_often(4);
    ck_assert_uint_eq(served[1], 4);
}

TEST(the_share_of_an_import_with_a_conflicting_id_names_that_cause)
{
    struct bridge_call_share share;
    open_world(AP_TO_SHOP, false);
    world_provide(0, plain, true);
    world_provide(AT_AP, (struct provider){ .facts = { .name = "f", .id = "other" } }, true);
    uint64_t cursor = 0;
    bridge_call_share(
        bridge_at(SHOP), rib_each_import(bridge_at(SHOP)->rib, session_id(1, 0), &cursor), &share);
    ck_assert_pstr_eq(share.lost_by, "function_id");
}

TEST(a_fallback_has_no_share_of_the_calls_by_name)
{
    struct bridge_call_share share;
    open_world(AP_EXPORT, false);
    world_provide(AT_HUB, plain, true);
    world_provide(0, newer, true);
    bridge_call_share(
        bridge_at(HUB), rib_route_over(bridge_at(HUB)->rib, SPAN("f"), session_id(1, 0)), &share);
    ck_assert_pstr_eq(share.lost_by, "overlap");
}

TEST(a_dearer_backup_without_the_tag_idempotent_does_not_remove_it)
{
    open_world(AP_TO_SHOP, false);
    world_provide(
        AT_AP, (struct provider){ .facts = { .name = "f", .tags = LIST(T("idempotent")) } }, true);
    world_provide(0, plain, true);
    set_rules(SHOP_IMPORT, FOR("eu", "weight: 50, cost: 9"));
    ck_assert(shop_sees_idempotent());
    ck_assert_uint_eq(world_call("f"), AT_AP);
}

TEST(the_bridges_of_a_partner_divide_its_weight)
{
    open_world(AP_EXPORT, true);
    set_rules(HUB_IMPORT, FOR("eu", "weight: 25"));
    world_provide(0, plain, true);
    world_provide(AT_AP, plain, true);
    world.caller = world_join(HUB, FAILED);
    call_often(100);
    ck_assert_int_le(abs((int)served[0] - 20), 2);
    ck_assert_uint_eq(served[FAILED], 0);
}

TEST(a_hub_announces_the_origin_with_the_largest_weight)
{
    open_world(AP_EXPORT, false);
    world_provide(0, plain, true);
    world_provide(AT_AP, staging, true);
    set_rules(HUB_IMPORT, FOR("ap", "weight: 0"));
    ck_assert_uint_eq(world_call("f"), 0);
    set_rules(HUB_IMPORT, FOR("eu", "weight: 10"));
    ck_assert_uint_eq(world_call("f"), AT_AP);
    set_rules(HUB_IMPORT, FOR("eu", "weight: 900"));
    ck_assert_uint_eq(world_call("f"), 0);
    world_provide(0, plain, false);
    ck_assert_uint_eq(world_call("f"), AT_AP);
    world_provide(0, plain, true);
    ck_assert_uint_eq(world_call("f"), 0);
    ck_assert_ptr_null(rib_newest_event(bridge_at(SHOP)->rib, RIB_EVENT_REMOVED));
}

TEST(a_weight_splits_calls_between_classes)
{
    open_with_staging(SHOP_IMPORT, ACCEPT("canary", IS_STAGING ", set: {weight: 25}"));
    call_often(100);
    ck_assert_int_le(abs((int)served[0] - 20), 1);
    ck_assert_uint_eq(served[FAILED], 0);
}

static const char *const even_splits[] = {
    ACCEPT("half", IS_STAGING ", set: {weight: 100}"),
    ACCEPT("counted", IS_STAGING ", limits: {in_flight: 9}"),
};

TEST_LOOP(equal_shares_hold_while_a_caller_alternates_between_functions, 0, COUNT_OF(even_splits))
{
    int at_staging = 0;
    open_with_staging(SHOP_IMPORT, even_splits[_i]);
    for (uint32_t server = 0; server < 2; server++) {
        struct provider other = server == 0 ? staging : plain;
        other.facts.name = "f2";
        world_provide(server, other, true);
    }
    for (uint32_t i = 0; i < 50; i++) {
        at_staging += world_call("f") == 0;
        ck_assert_uint_ne(world_call("f2"), FAILED);
    }
    ck_assert_int_le(abs(at_staging - 25), 2);
}

static const struct {
    const struct provider *at_ap;
    const char *rules;
    uint32_t server;
    const char *lost_by;
} doubts[] = {
    { &plain, "", 0, "version" },
    { &newer, "", AT_AP, "health" },
    { &plain, FOR("eu", "preference: 200"), AT_AP, "health" },
    { &plain, FOR("eu", "weight: 200"), AT_AP, "health" },
};

TEST_LOOP(doubt_moves_calls_to_another_version_only_under_a_key, 0, COUNT_OF(doubts))
{
    struct bridge_call_share share;
    open_world(AP_TO_SHOP, false);
    set_rules(SHOP_IMPORT, doubts[_i].rules);
    rib_mark_leaving(bridge_at(HUB)->rib); /* its routes are doubted, as behind a damped link */
    world_provide(0, newer, true);
    world_provide(AT_AP, *doubts[_i].at_ap, true);
    ck_assert_uint_eq(world_call("f"), doubts[_i].server);
    bridge_call_share(bridge_at(SHOP), import_of_shop(doubts[_i].server == 0), &share);
    ck_assert_pstr_eq(share.lost_by, doubts[_i].lost_by);
}

TEST(a_detour_without_a_written_weight_stays_a_backup)
{
    struct bridge_call_share share;
    open_world(AP_TO_SHOP, false);
    set_rules(AP_EXPORT, "");
    set_rules(SHOP_IMPORT, ACCEPT("direct", "match: {path: {excludes: hub}}, set: {weight: 25}"));
    world_provide(AT_AP, plain, true);
    bridge_call_share(bridge_at(SHOP), import_of_shop(0), &share);
    ck_assert_pstr_eq(share.lost_by, "hops");
}

static void
open_with_probe(const char *rules, const struct provider *at_ap)
{
    static const struct probe_config probe = { T("f.ping"), T("[]"), SEC_NS, SEC_NS / 2, 2, 1 };
    rig.probes = &probe;
    rig.probe_count = 1;
    open_world(AP_TO_SHOP, false);
    set_rules(SHOP_IMPORT, rules);
    world_provide(0, (struct provider){ .facts.name = "f.ping" }, true);
    world_provide(0, newer, true);
    world_provide(AT_AP, *at_ap, true);
    world_pass(1500);
    ck_assert_uint_eq(world_call("f"), 0);
}

static const struct provider *const backups[] = { &plain, &newer };

TEST_LOOP(a_failed_probe_counts_before_preference, 0, COUNT_OF(backups))
{
    open_with_probe(FOR("eu", "preference: 200"), backups[_i]);
    world_provide(0, (struct provider){ .facts.name = "f.ping" }, false);
    world_pass(3000);
    ck_assert_uint_eq(world_call("f"), AT_AP);
}

TEST(a_failed_probe_counts_before_the_version)
{
    open_with_probe("", &plain);
    world_provide(0, (struct provider){ .facts.name = "f.ping" }, false);
    world_pass(3000);
    ck_assert_uint_eq(world_call("f"), AT_AP);
}

TEST(a_probe_that_the_own_rate_refuses_is_no_failure)
{
    open_with_probe(ACCEPT("rare", "match: {function: f.ping}, limits: {rate: 1/h}")
                        FOR("eu", "preference: 200"),
        &newer);
    world_pass(5000);
    ck_assert_uint_eq(world_charged(SHOP_IMPORT, SPAN("rare")), 1);
    ck_assert_uint_eq(world_call("f"), 0);
}
