/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_reload_limits.c - a dry run and the guard foresee what new import limits remove. */
#include "tests/support/hub_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define LIMITED(limits, names)                                                                     \
    "import: {limits: {" limits "}, rules: [{id: calls, match: {function: '" names                 \
    "'}, action: accept}]}\n"

static const char *const names[] = { "a.b1", "a.b2", "a.b3", "a.c1", "a.c2", "a.of_great_length" };

static const struct {
    const char *policy;
    uint32_t vanishing;
    bool has_exact_names;
} changes[] = {
    { LIMITED("functions: {max: 1, action: warn}", "a.*"), 0, true },
    { LIMITED("functions: {max: 6, action: disable}", "a.*"), 0, true },
    { LIMITED("functions: {max: 5, action: disable}", "a.*"), 6, true },
    { LIMITED("functions: {max: 5, action: restart}", "a.*"), 6, true },
    { LIMITED("functions: {max: 4, action: block}", "a.*"), 2, true },
    { LIMITED("functions: {max: 1, action: block}", "a.*"), 5, true },
    { LIMITED("functions: {max: 3, action: block}", "a.b*"), 3, true },
    { LIMITED("functions: {max: 2, action: block}", "a.b*"), 4, false },
    { LIMITED("bytes: {max: 1B, action: block}", "a.*"), 6, true },
    { LIMITED("name: 12B", "a.*"), 1, true },
};

static void
request_policy(const char *policy, bool applies)
{
    struct policy *policies[] = { load_policy(policy),
        rib_policy(bridge_rib(bridge_at(US)), TO_SPARE) };
    ck_assert(bridge_reload_begin(
        bridge_at(US), &(struct reload_request){ .policies = policies, .apply = applies }));
    rig_run(&rig);
}

static void
import_all(void)
{
    open_hubs();
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = names[i] });
    }
    wait_seconds(2);
}

TEST_LOOP(a_dry_run_lists_what_the_reload_then_removes, 0, COUNT_OF(changes))
{
    bool is_listed[COUNT_OF(names)] = { false };
    import_all();
    request_policy(changes[_i].policy, false);
    const struct rib *rib = bridge_rib(bridge_at(US));
    const struct rib_comparison found = rib_comparison(rib, TO_HUB);
    ck_assert_uint_eq(found.accepted, COUNT_OF(names));
    ck_assert_uint_eq(found.counts[RIB_VANISHES], changes[_i].vanishing);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        for (uint32_t at = 0; at < found.item_count; at++) {
            is_listed[i] |= span_is(found.items[at].before, names[i]);
        }
    }
    set_policy(US, TO_HUB, changes[_i].policy);
    wait_seconds(3);
    ck_assert_uint_eq(
        rig_link_stats(&rig, US, TO_HUB).import_accepted, COUNT_OF(names) - changes[_i].vanishing);
    for (size_t i = 0; changes[_i].has_exact_names && i < COUNT_OF(names); i++) {
        ck_assert(is_listed[i] == (rib_route_over(rib, span_from_text(names[i]), TO_HUB) == NULL));
    }
}

#define NAMES_A_CLASS(limits)                                                                      \
    "import: {limits: {" limits "}, rules: [{id: long, match: {tags: {any: " LONG_TAG "}}, "       \
    "set: {function: long}, action: accept}, {id: calls, match: {function: 'a.*'}, "               \
    "action: accept}]}\n"
#define LONG_TAG "a-tag-of-more-than-20-bytes"

static const struct {
    const char *before;
    const char *after;
    uint64_t appearing;
    uint64_t vanishing;
} tagged[] = {
    { NAMES_A_CLASS("name: 99B"), NAMES_A_CLASS("name: 20B"), 0, 1 },
    { NAMES_A_CLASS("name: 20B"), NAMES_A_CLASS("name: 99B"), 1, 0 },
    { LIMITED("name: 20B", "a.*"), NAMES_A_CLASS("name: 20B"), 0, 0 },
};

TEST_LOOP(a_dry_run_applies_the_limit_of_names_to_the_tags_of_each_class, 0, COUNT_OF(tagged))
{
    import_all();
    set_policy(US, TO_HUB, tagged[_i].before);
    rig_peer_offer(&rig, rig_peer_join(&rig, AP, "ws://node:2"),
        (struct rib_facts){ .name = names[0], .tags = LIST(T(LONG_TAG)) });
    wait_seconds(2);
    const struct rib *rib = bridge_rib(bridge_at(US));
    ck_assert_uint_eq(rib_route_over(rib, SPAN("long"), TO_HUB) != NULL, tagged[_i].vanishing);
    request_policy(tagged[_i].after, false);
    const struct rib_comparison found = rib_comparison(rib, TO_HUB);
    ck_assert_uint_eq(found.counts[RIB_APPEARS], tagged[_i].appearing);
    ck_assert_uint_eq(found.counts[RIB_VANISHES], tagged[_i].vanishing);
    set_policy(US, TO_HUB, tagged[_i].after);
    wait_seconds(2);
    ck_assert_uint_eq(rib_route_over(rib, SPAN("long"), TO_HUB) != NULL, tagged[_i].appearing);
}

TEST(the_guard_refuses_a_limit_that_closes_the_link)
{
    import_all();
    request_policy(
        "guard: {withdraw_max: 50%}\n" LIMITED("functions: {max: 5, action: disable}", "a.*"),
        true);
    ck_assert_int_eq(bridge_reload(bridge_at(US))->outcome, RELOAD_GUARDED);
}
