/* SPDX-License-Identifier: Apache-2.0 */
/* test_rib_classes.c - the list of classes in a route: its bounds, its bytes, and lack of memory. */
#include <stdio.h>

#include "bridge/rib/rib_classes.h"
#include "policy/policy_class_rule.h"
#include "tests/support/check_failed.h"
#include "tests/support/rib_rig.h"
#include "tests/support/test.h"

static const struct policy_rule_source rules[] = {
    { .id = T("early"), .functions = LIST(T("g")), .action = POLICY_ACCEPT },
    { .id = T("trial"),
        .version = T("<2.0.0"),
        .tags.any = LIST(T("t")),
        .set_function = T("trial"),
        .action = POLICY_ACCEPT },
    { .id = T("all"), .transit = true, .action = POLICY_ACCEPT },
};

/* The scope zone, no digest, and the tag t. */
#define CLASS_T "\0\4zone\0\0\1\0\1t"

static struct rib_rig rig;
static struct arena arena;
static struct buf out;

static void
set_up(void)
{
    rig = (struct rib_rig){ .rib = NULL };
    mem_init(&rig.mem, SIZE_MAX);
    arena_init(&arena, &rig.mem);
    buf_init(&out, &rig.mem, (size_t)1024 * 1024);
    for (uint32_t link = 0; link < 2; link++) {
        rig.owned[link] = rib_rig_policy(&rig.mem, &rules[2], 1, rules, COUNT_OF(rules));
    }
    rib_rig_open(&rig, 2);
}

static void
tear_down(void)
{
    buf_destroy(&out);
    arena_destroy(&arena);
    ck_assert(rib_rig_close(&rig));
}

TEST_FIXTURE(set_up, tear_down)

static struct link_route
route_with(struct span classes)
{
    struct link_route route =
        rib_rig_route(&rig, 0, (struct rib_route){ .route_id = 1, .name = "f" });
    route.advertisement.other_classes = classes;
    return route;
}

static enum link_result
transmit(const struct link_route *route, struct link_frame *frame)
{
    buf_reset(&out);
    link_encode_announce(
        &out, &(struct link_announce){ .sequence = 1, .routes = route, .route_count = 1 }, NULL);
    return link_decode(buf_span(&out), &arena, frame);
}

static const struct {
    const char *name;
    int tag_size;
    uint32_t listed;
} bounds[] = {
    { "by their number", 3, PROVIDER_CLASSES_MAX },
    { "by their size", 512, 63 },
};

TEST_LOOP(a_route_lists_the_oldest_classes_up_to_its_limit, 0, COUNT_OF(bounds))
{
    char text[NAME_SIZE_MAX + 1] = "";
    const struct span tag = span_from(text, (size_t)bounds[_i].tag_size);
    for (uint32_t i = 0; i < 70; i++) {
        snprintf(text, sizeof(text), "%0*u", bounds[_i].tag_size, i);
        rib_rig_add(&rig, (struct rib_facts){ .name = "f", .tags = { &tag, 1 } });
    }
    uint64_t cursor = 0;
    const struct link_route route = { .route_id = 1,
        .advertisement = rib_export_out(rib_each_export(rig.rib, 0, &cursor)) };
    struct link_frame frame;
    struct provider_classes classes;
    ck_assert_int_eq(transmit(&route, &frame), LINK_OK);
    provider_classes_begin(&classes, &frame.announce.routes->advertisement);
    do {
        snprintf(text, sizeof(text), "%0*u", bounds[_i].tag_size, classes.index);
        ck_assert(span_equal(classes.one.tags.items[0], tag));
    } while (provider_classes_next(&classes));
    ck_assert_msg(classes.index + 1 == bounds[_i].listed, "%s", bounds[_i].name);
}

#define FOUR(text_) text_ text_ text_ text_

static const struct {
    const char *name;
    struct span list;
    enum link_result result;
} lists[] = {
    { "no further class", T(""), LINK_OK },
    { "one", T(CLASS_T), LINK_OK },
    { "cut short", T(CLASS_T "\0"), LINK_BAD_FIELD },
    { "no scope", T("\0\0\0\0\0"), LINK_BAD_FIELD },
    { "the keys of a hub that is not on the path", T("\0\0\0\12\1\1\0\31\0\0\0\0\0\144\0" CLASS_T),
        LINK_BAD_FIELD },
    { "a trail without keys", T("\0\0\0\1\0\0" CLASS_T), LINK_OK },
    { "a trail that is cut short", T("\0\0\0\2\1\1\0" CLASS_T), LINK_BAD_FIELD },
    { "a way without its numbers", T("\0\0\0\0\1\0\2sa" CLASS_T), LINK_BAD_FIELD },
    { "a control character", T("\0\4zone\0\0\1\0\1\n"), LINK_BAD_FIELD },
    { "65 tags", T("\0\4zone\0\0\101\0\0" FOUR(FOUR(FOUR("\0\0")))), LINK_BAD_FIELD },
    { "65 classes", T(FOUR(FOUR(FOUR(CLASS_T)))), LINK_BAD_FIELD },
};

TEST_LOOP(the_decoder_checks_the_list, 0, COUNT_OF(lists))
{
    const struct link_route route = route_with(lists[_i].list);
    struct link_frame frame;
    ck_assert_msg(transmit(&route, &frame) == lists[_i].result, "%s", lists[_i].name);
}

TEST(the_decoder_takes_only_whole_ids_in_a_call)
{
    static const uint8_t ids[(PROVIDER_CLASSES_MAX + 1) * PROVIDER_CLASS_ID_SIZE];
    for (size_t size = 1; size <= sizeof(ids); size++) {
        struct link_frame frame;
        buf_reset(&out);
        link_encode_call_head(
            &out, &(struct link_call){ .path = LIST(T("eu")), .classes = span_from(ids, size) });
        ck_assert_int_eq(link_decode(buf_span(&out), &arena, &frame) == LINK_OK,
            size % 8 == 0 && size < sizeof(ids));
    }
}

TEST(the_id_of_a_class_is_that_of_the_link_protocol)
{
    const struct advertisement one = { .scope = T("zone"), .tags = LIST(T("a"), T("b")) };
    const struct advertisement same = { .tags = LIST(T("b"), T("a")) };
    ck_assert_uint_eq(provider_class_id(&one), UINT64_C(0x4515ab179477c701));
    ck_assert_uint_eq(provider_class_id(&same), provider_class_id(&one));
}

static const struct {
    const char *name;
    const char *version;
    bool has_classes;
    bool is_rejected;
} unlisted[] = {
    { "f", "1.0.0", true, false }, { "f", "1.0.0", false, true },
    { "f", "2.0.0", false, false }, /* the rule on tags is for another version */
    { "g", "1.0.0", false, false }, /* an earlier rule decides */
};

TEST_LOOP(a_rule_that_tests_classes_rejects_a_route_without_them, 0, COUNT_OF(unlisted))
{
    struct link_route route = route_with(SPAN_NONE);
    route.advertisement.identity = rib_rig_identity(unlisted[_i].name, NULL, unlisted[_i].version);
    route.advertisement.has_classes = unlisted[_i].has_classes;
    const struct rib_import *import = rib_learn(rig.rib, 0, &route);
    ck_assert_int_eq(import->state != RIB_IMPORT_CANDIDATE, unlisted[_i].is_rejected);
    if (unlisted[_i].is_rejected) {
        ck_assert_int_eq(import->reason, PRUNE_POLICY_REJECTED);
        ck_assert(span_is(policy_rule_id(rig.owned[0], POLICY_IMPORT, import->rule), "trial"));
        ck_assert(span_starts_with(import->rule_reason, SPAN("the rule tests providers")));
    }
}

TEST_LOOP(an_export_rule_that_tests_classes_passes_on_no_route_without_them, 0, 2)
{
    const struct policy_rule_source exports[] = {
        { .id = T("no"), .transit = true, .tags.any = LIST(T("t")) }, rules[2]
    };
    struct policy *policy = rib_rig_policy(&rig.mem, exports, 2, NULL, 0);
    ck_assert(rib_replace_policy(rig.rib, 1, policy));
    policy_unref(policy);
    rib_rig_work(&rig);
    struct link_route route = route_with(SPAN_NONE);
    route.advertisement.identity = rib_rig_identity("g", NULL, NULL);
    route.advertisement.has_classes = _i == 1;
    ck_assert_int_eq(rib_learn(rig.rib, 0, &route)->state, RIB_IMPORT_CANDIDATE);
    rib_pass_on(rig.rib);
    ck_assert_uint_eq(rib_link_counts(rig.rib, 1)->exports, (uint64_t)_i);
    if (_i == 0) {
        struct rib_service_view view;
        ck_assert(rib_each_denied(rig.rib, 1, &(uint64_t){ 0 }, &view));
        ck_assert_int_eq(view.reason, PRUNE_POLICY_REJECTED);
        ck_assert(span_is(view.rule_id, "no"));
    }
}

TEST_LOOP(the_partner_of_an_origins_best_route_gets_another_only_if_its_rules_reject_the_best, 0, 2)
{
    const struct span rejected = _i == 0 ? SPAN("af") : SPAN("eu");
    const struct policy_rule_source exports[] = {
        { .id = T("no"), .path_includes = { &rejected, 1 } }, rules[2]
    };
    rib_rig_replace(&rig, 0, rib_rig_policy(&rig.mem, exports, 2, &rules[2], 1));
    for (uint32_t link = 0; link < 2; link++) {
        const struct span path[] = { T("sa"), rig.federations[link] };
        struct link_route route = rib_rig_route(&rig, link,
            (struct rib_route){
                .route_id = 1, .name = "f", .origin = T("sa"), .path = { path, 2 } });
        route.advertisement.cost = link;
        ck_assert_ptr_nonnull(rib_learn(rig.rib, session_id(link, 0), &route));
    }
    rib_pass_on(rig.rib);
    ck_assert_uint_eq(rib_link_counts(rig.rib, 0)->exports, (uint64_t)_i);
}

TEST(a_hub_that_announces_classes_keeps_calls_that_name_some_from_a_route_without_them)
{
    struct link_route route = route_with(SPAN_NONE);
    route.advertisement.identity = rib_rig_identity("g", NULL, NULL);
    struct rib_class found[PROVIDER_CLASSES_MAX];
    uint8_t id[PROVIDER_CLASS_ID_SIZE];
    provider_class_write_id(id, provider_class_id(&route.advertisement));
    const struct link_call call = { .classes = span_from(id, sizeof(id)) };
    ck_assert_ptr_nonnull(rib_learn(rig.rib, 0, &route));
    route.route_id = 2;
    route.advertisement.has_classes = false;
    const struct rib_import *unlisting = rib_learn(rig.rib, 0, &route);
    for (uint32_t is_alone = 0; is_alone < 2; is_alone++) {
        uint64_t cursor = 0;
        rib_pass_on(rig.rib);
        const struct rib_export *exported = rib_each_export(rig.rib, 1, &cursor);
        ck_assert_uint_eq(rib_export_out(exported).has_classes, !is_alone);
        ck_assert_uint_eq(rib_import_classes(rig.rib, unlisting, exported, &call, found), is_alone);
        (void)rib_unlearn(rig.rib, 0, 1, PRUNE_WITHDRAWN);
    }
}

TEST_LOOP(a_rejected_class_vanishes_in_a_comparison_only_if_its_name_does, 0, 2)
{
    const struct policy_rule_source wanted[] = { { .id = T("no"), .tags.any = LIST(T("t")) },
        rules[2] };
    struct policy *candidate = rib_rig_policy(&rig.mem, NULL, 0, wanted, 2);
    struct link_route route = route_with(SPAN(CLASS_T));
    route.advertisement.identity = rib_rig_identity(_i == 0 ? "f" : "g", NULL, NULL);
    ck_assert_ptr_nonnull(rib_learn(rig.rib, 0, &route));
    rib_compare_policy(rig.rib, 0, candidate);
    policy_unref(candidate);
    rib_rig_work(&rig);
    const struct rib_comparison comparison = rib_comparison(rig.rib, 0);
    ck_assert_uint_eq(comparison.accepted, 1);
    ck_assert_uint_eq(comparison.counts[_i == 0 ? RIB_VANISHES : RIB_ALTERED], 1);
}

TEST_LOOP(a_rejected_class_of_an_export_vanishes_only_if_its_function_does, 0, 4)
{
    const struct policy_rule_source wanted[] = { { .id = T("no"), .tags.any = LIST(T("t")) },
        rules[2] };
    const struct rib_facts others[] = {
        { .name = "f" },
        { .name = "f", .version = "7.0.0" },
        { .name = "f", .resources = LIST(T("gpu")) },
        { .name = "f", .tags = LIST(T("t"), T("u")) },
    };
    const uint64_t vanished[] = { 0, 1, 1, 2 };
    struct policy *candidate = rib_rig_policy(&rig.mem, wanted, 2, NULL, 0);
    rib_rig_add(&rig, (struct rib_facts){ .name = "f", .tags = LIST(T("t")) });
    rib_rig_add(&rig, others[_i]);
    rib_compare_policy(rig.rib, 0, candidate);
    policy_unref(candidate);
    rib_rig_work(&rig);
    const struct rib_comparison comparison = rib_comparison(rig.rib, 0);
    ck_assert_uint_eq(comparison.counts[RIB_VANISHES], vanished[_i]);
    ck_assert_uint_eq(comparison.counts[RIB_ALTERED], _i == 0);
}

TEST_LOOP(a_comparison_counts_a_route_once_if_two_bridges_order_its_classes_differently, 0, 2)
{
    const struct span tags[] = { T("t"), T("another") };
    struct policy *candidate = rib_rig_policy(&rig.mem, NULL, 0, NULL, 0);
    struct link_route first = route_with(SPAN(CLASS_T));
    struct link_route second = route_with(SPAN("\0\4zone\0\0\0"));
    second.advertisement.tags = (struct text_list){ &tags[_i], 1 };
    first.digest = 1;
    second.digest = 2;
    ck_assert(rib_add_session(rig.rib, 0));
    ck_assert_ptr_nonnull(rib_learn(rig.rib, session_id(0, 0), &first));
    ck_assert_ptr_nonnull(rib_learn(rig.rib, session_id(0, 1), &second));
    rib_compare_policy(rig.rib, 0, candidate);
    policy_unref(candidate);
    rib_rig_work(&rig);
    ck_assert_uint_eq(rib_comparison(rig.rib, 0).counts[RIB_VANISHES], _i == 0 ? 1 : 2);
}

/* Each bridge takes these terms from the export rule of the provider that it has met first. */
TEST_LOOP(a_comparison_counts_a_route_once_if_two_bridges_give_it_different_terms, 0, 4)
{
    struct policy *candidate = rib_rig_policy(&rig.mem, NULL, 0, NULL, 0);
    struct link_route first = route_with(_i == 3 ? SPAN_NONE : SPAN(CLASS_T));
    struct link_route second = first;
    second.advertisement.ttl_ns = _i == 0 ? 7 * SEC_NS : first.advertisement.ttl_ns;
    second.advertisement.cost += _i == 1 || _i == 3;
    second.advertisement.timeout_ms += _i == 2;
    first.digest = 1;
    second.digest = 2;
    ck_assert(rib_add_session(rig.rib, 0));
    ck_assert_ptr_nonnull(rib_learn(rig.rib, session_id(0, 0), &first));
    ck_assert_ptr_nonnull(rib_learn(rig.rib, session_id(0, 1), &second));
    rib_compare_policy(rig.rib, 0, candidate);
    policy_unref(candidate);
    rib_rig_work(&rig);
    ck_assert_uint_eq(rib_comparison(rig.rib, 0).counts[RIB_VANISHES], 1);
}

TEST(a_class_that_leaves_a_name_to_another_one_counts_as_a_new_name)
{
    struct policy *candidate = rib_rig_policy(&rig.mem, NULL, 0, &rules[1], 2);
    struct link_route route = route_with(SPAN(CLASS_T));
    route.advertisement.identity = rib_rig_identity("g", NULL, NULL);
    ck_assert_ptr_nonnull(rib_learn(rig.rib, 0, &route));
    rib_compare_policy(rig.rib, 0, candidate);
    policy_unref(candidate);
    rib_rig_work(&rig);
    ck_assert_uint_eq(rib_comparison(rig.rib, 0).counts[RIB_APPEARS], 1);
}

TEST(a_class_that_finds_no_memory_is_counted_and_leaks_nothing)
{
    bool is_whole = false;
    for (size_t spare = 0; !is_whole; spare += 64) {
        const struct link_route route = route_with(SPAN(CLASS_T));
        rig.mem.cap = rig.mem.used + spare;
        (void)rib_learn(rig.rib, 0, &route);
        rib_pass_on(rig.rib);
        is_whole = rib_link_counts(rig.rib, 1)->exports == 2;
        ck_assert(is_whole || rib_counts(rig.rib)->dropped > 0);
        (void)rib_unlearn(rig.rib, 0, 1, PRUNE_WITHDRAWN);
        tear_down();
        set_up();
    }
}
