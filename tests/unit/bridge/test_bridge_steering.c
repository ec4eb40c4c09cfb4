/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_steering.c - several origins behind a hub, stand-ins for a limit or an id, and the share of local providers. */
#include "bridge/cache/purges.h"
#include "bridge/rib/rib_classes.h"
#include "tests/support/absent_members.h"
#include "tests/support/class_rules.h"

#define FROM(origin_, keys_) ACCEPT(origin_, "match: {origin: " origin_ "}, set: {" keys_ "}")
#define ONE_CALL             "limits: {rate: 1/h, burst: 1}"

static const struct provider other_id = { .facts = { .name = "f", .id = "other" } };

TEST_FIXTURE(set_up, tear_down)

static const struct rib_export *
export_to_shop(void)
{
    uint64_t cursor = 0;
    return rib_each_export(bridge_at(HUB)->rib, 0, &cursor);
}

TEST(a_hubs_weight_of_0_holds_a_version_back_from_its_sites)
{
    open_world(AP_EXPORT, false);
    set_rules(HUB_IMPORT, FROM("ap", "weight: 0"));
    world_provide(0, plain, true);
    world_provide(AT_AP, newer, true);
    call_often(20);
    ck_assert_uint_eq(served[0], 20);
    set_rules(SHOP_IMPORT, FROM("ap", "preference: 200"));
    ck_assert_uint_eq(world_call("f"), AT_AP);
}

TEST_LOOP(a_site_that_rejects_one_origin_gets_the_other, 0, 4)
{
    const uint32_t rejected = _i % 2 == 0 ? AT_AP : AT_HUB;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, _i < 2 ? REJECT(STAGING) : REJECT("origin: [ap, hub]"));
    world_provide(rejected, _i < 2 ? staging : plain, true);
    world_provide(0, plain, true);
    call_often(10);
    ck_assert_uint_eq(served[0], 10);
    ck_assert_uint_eq(rib_link_counts(bridge_at(SHOP)->rib, 0)->imports_accepted, 1);
}

TEST(a_private_function_of_the_hub_hides_no_import_from_its_sites)
{
    open_world(AP_EXPORT, false);
    set_rules(HUB_EXPORT, REJECT("origin: hub"));
    world_provide(AT_HUB, plain, true);
    world_provide(0, plain, true);
    call_often(10);
    ck_assert_uint_eq(served[0], 10);
}

TEST(a_new_weight_or_origin_prunes_nothing_at_a_site)
{
    open_world(AP_EXPORT, false);
    world_provide(0, plain, true);
    world_provide(AT_AP, staging, true);
    set_rules(HUB_IMPORT, FROM("ap", "weight: 25"));
    call_often(100);
    ck_assert(served[AT_AP] >= 18 && served[AT_AP] <= 22 && served[FAILED] == 0);
    set_rules(HUB_IMPORT, FROM("ap", "weight: 400"));
    call_often(100);
    ck_assert(served[AT_AP] >= 78 && served[AT_AP] <= 82 && served[FAILED] == 0);
    ck_assert_uint_eq(count_prunes(), 0);
}

TEST_LOOP(a_call_leaves_a_way_that_has_just_broken, 0, 4)
{
    open_world(AP_EXPORT, false);
    set_rules(HUB_IMPORT, FROM("ap", "weight: 1000"));
    set_rules(SHOP_IMPORT, _i == 1   ? REJECT("origin: af")
                           : _i == 2 ? REJECT("tags: {any: red}")
                                     : "");
    world_provide(0, plain, true);
    world_provide(AT_AP, _i == 0 ? plain : _i == 3 ? newer : staging, true);
    world_cut_ap();
    call_often(10);
    ck_assert_uint_eq(served[0], 10);
}

TEST(a_hub_reports_the_classes_that_its_route_cannot_list)
{
    open_world(AP_EXPORT, false);
    for (uint32_t i = 0; i <= PROVIDER_CLASSES_MAX; i++) {
        ck_assert(i == 0 || !export_to_shop()->omits_classes);
        const struct span tag = numbered("host", i);
        struct rig_peer *peer = world_join(i % 2 == 0 ? EU : AP, i % 2 == 0 ? 0 : AT_AP);
        struct rig_peer absent = { .bridge = peer->bridge, .url = numbered("ws://host:1", i) };
        rig_peer_tell_of_node(&rig, peer, absent.url);
        rig_note_met(&rig, peer->bridge, absent.url);
        rig_peer_tell_of(
            &rig, peer, &absent, (struct rib_facts){ .name = "f", .tags = { &tag, 1 } });
        world_serve();
    }
    ck_assert(export_to_shop()->omits_classes);
}

TEST_LOOP(a_call_that_an_import_rule_refuses_takes_another_class, 0, 2)
{
    open_world(AP_EXPORT, false);
    set_rules(_i == 0 ? SHOP_IMPORT : HUB_IMPORT, ACCEPT("canary", IS_STAGING ", " ONE_CALL));
    world_provide(0, staging, true);
    world_provide(1, plain, true);
    call_often(20);
    ck_assert_uint_eq(served[0], 1);
    ck_assert_uint_eq(served[1], 19);
}

TEST_LOOP(a_limit_moves_no_call_to_another_version_or_partner_or_to_a_weight_of_0, 0, 4)
{
    open_world(AP_TO_SHOP, false);
    set_rules(HUB_IMPORT,
        _i == 3 ? ACCEPT("held", "match: {tags: {none: staging}}, set: {weight: 0}") : "");
    set_rules(SHOP_IMPORT,
        _i == 2 ? ACCEPT("canary", IS_STAGING ", " ONE_CALL) ACCEPT("held", "set: {weight: 0}")
                : ACCEPT("canary", IS_STAGING ", set: {preference: 200}, " ONE_CALL));
    world_provide(0, staging, true);
    world_provide(_i == 1 ? AT_AP : 1, _i == 0 ? newer : plain, true);
    call_often(10);
    ck_assert_uint_eq(served[0], 1);
    ck_assert_uint_eq(served[FAILED], 9);
}

TEST_LOOP(imports_with_different_ids_stand_in_for_each_other_under_a_key, 0, 2)
{
    open_world(AP_TO_SHOP, false);
    set_rules(SHOP_IMPORT, FROM("ap", "preference: 200"));
    world_provide(_i == 0 ? 0 : AT_AP, _i == 0 ? plain : other_id, true);
    world_provide(_i == 0 ? AT_AP : 0, _i == 0 ? other_id : plain, true);
    ck_assert_uint_eq(world_call("f"), AT_AP);
    for (uint32_t i = 0; i < 2; i++) {
        const uint32_t gone = i == 0 ? AT_AP : 0;
        world_provide(gone, i == 0 ? other_id : plain, false);
        world_provide(AT_AP - gone, i == 0 ? staging : other_id, true);
        ck_assert_uint_eq(world_call("f"), AT_AP - gone);
        const struct catalog_entry *entry =
            catalog_next_named(member_catalog(bridge_at(SHOP)->member), SPAN("f"), NULL);
        ck_assert(span_is(catalog_key(entry).identity.function_id, _i == 0 ? "f" : "other"));
        world_provide(gone, i == 0 ? other_id : plain, true);
    }
}

TEST(imports_with_different_ids_part_when_the_key_goes)
{
    open_world(AP_TO_SHOP, false);
    set_rules(SHOP_IMPORT, FROM("ap", "weight: 100"));
    world_provide(0, plain, true);
    world_provide(AT_AP, other_id, true);
    call_often(10);
    ck_assert_uint_gt(served[AT_AP], 0);
    set_rules(SHOP_IMPORT, "");
    call_often(10);
    ck_assert_uint_eq(served[0], 10);
}

TEST(with_balance_the_bridge_sends_a_servers_local_share_back)
{
    rig.peers_are_plain = true;
    open_world(AP_EXPORT, false);
    overlap = "overlap: balance, ";
    set_rules(SHOP_IMPORT, "");
    world_provide(0, plain, true);
    rig_peer_offer(&rig, world_join(SHOP, 1), plain.facts);
    world_serve();
    call_often(200);
    ck_assert(served[0] >= 80 && served[1] >= 80 && served[FAILED] == 0);
}

TEST(a_shared_id_gets_no_import_past_an_export_rule)
{
    open_world(AP_EXPORT, false);
    set_rules(HUB_IMPORT, FROM("ap", "preference: 200"));
    world_provide(0, plain, true);
    world_provide(AT_AP, other_id, true);
    ck_assert_uint_eq(world_call("f"), AT_AP);
    set_rules(HUB_EXPORT, REJECT("function_id: other"));
    call_often(10);
    ck_assert_uint_eq(served[0], 10);
}

TEST(a_purge_of_a_link_reaches_the_answers_of_its_further_way)
{
    has_cache = true;
    open_world(AP_EXPORT, false);
    set_rules(SHOP_IMPORT, REJECT("origin: eu"));
    world_provide(0, plain, true);
    world_provide(AT_AP, plain, true);
    set_rules(HUB_IMPORT, ACCEPT("first", "match: {origin: eu}, set: {preference: 200}, " CACHE));
    call_often(2);
    ck_assert_uint_eq(world.runs, 1);
    purges_end_link(bridge_at(HUB), bridge_link(bridge_at(HUB), 2));
    world_pass(250);
    call_often(2);
    ck_assert_uint_eq(world.runs, 2);
}
