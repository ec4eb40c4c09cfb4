/* SPDX-License-Identifier: Apache-2.0 */
/* test_rib_shared_limits.c - links to several bridges of a federation have one table limit, in which a function counts once. */
#include <stdlib.h>

#include "base/prng.h"
#include "tests/support/check_failed.h"
#include "tests/support/rib_rig.h"
#include "tests/support/test.h"

#define BRIDGES   3u
#define FUNCTIONS 6u

static const char *const names[FUNCTIONS] = { "a", "b", "c", "d", "e", "f" };
static struct rib_rig rig;

static struct policy *
policy_of(enum policy_limit_kind kind, uint64_t max)
{
    static const struct policy_rule_source all = RULE_ALL;
    struct policy_source source = { .name = SPAN("test") };
    source.rules[POLICY_IMPORT] = &all;
    source.rule_count[POLICY_IMPORT] = 1;
    source.import_limits.table[kind] = (struct policy_table_limit){ max, POLICY_LIMIT_BLOCK };
    return rib_rig_policy_with(&rig.mem, &source);
}

/* Bridges 0 to 2 are the sessions of link 0. Bridge 3 has link 1, with the same limits. */
static uint32_t
id_of(uint32_t bridge)
{
    return bridge < BRIDGES ? session_id(0, bridge) : 1;
}

static void
begin(uint64_t max)
{
    rig = (struct rib_rig){ .rib = NULL };
    mem_init(&rig.mem, SIZE_MAX);
    rig.owned[0] = policy_of(POLICY_LIMIT_FUNCTIONS, max);
    rig.owned[1] = policy_of(POLICY_LIMIT_FUNCTIONS, max);
    rib_rig_open(&rig, 2);
    for (uint32_t bridge = 1; bridge < BRIDGES; bridge++) {
        ck_assert(rib_add_session(rig.rib, 0));
    }
}

static void
change_limit(enum policy_limit_kind kind, uint64_t max)
{
    rib_rig_replace(&rig, 0, policy_of(kind, max));
    rib_rig_work(&rig);
}

static bool
is_let_in(uint32_t bridge, uint32_t function)
{
    const struct rib_route route = { .route_id = function + 1, .name = names[function] };
    return rib_rig_learn(&rig, id_of(bridge), route)->state == RIB_IMPORT_CANDIDATE;
}

static uint64_t
offers(void)
{
    rib_rig_settle(&rig);
    return rib_counts(rig.rib)->offers;
}

TEST(further_bridges_with_the_same_functions_take_no_room)
{
    begin(2);
    for (uint32_t bridge = 0; bridge < BRIDGES; bridge++) {
        ck_assert(is_let_in(bridge, 0) && is_let_in(bridge, 1));
        ck_assert(!rib_over_limit(rig.rib, 0, POLICY_LIMIT_FUNCTIONS));
    }
    change_limit(POLICY_LIMIT_BYTES, rib_session_counts(rig.rib, 0)->table[POLICY_LIMIT_BYTES]);
    for (uint32_t bridge = 0; bridge < BRIDGES; bridge++) {
        ck_assert(is_let_in(bridge, 0) && is_let_in(bridge, 1));
    }
    ck_assert(!is_let_in(1, 2));
    ck_assert(rib_rig_close(&rig));
}

TEST(a_further_bridge_brings_no_further_functions)
{
    begin(2);
    ck_assert(is_let_in(0, 0) && is_let_in(1, 1));
    ck_assert(!is_let_in(2, 2));
    ck_assert(rib_over_limit(rig.rib, 0, POLICY_LIMIT_FUNCTIONS));
    ck_assert(rib_unlearn(rig.rib, 0, 1, PRUNE_WITHDRAWN));
    ck_assert(is_let_in(2, 2));
    ck_assert(is_let_in(BRIDGES, 3) && is_let_in(BRIDGES, 4));
    ck_assert(rib_rig_close(&rig));
}

TEST_LOOP(the_route_id_of_another_function_does_not_get_past_the_limit, 0, 3)
{
    const struct rib_route others[] = { { .route_id = 1, .name = "b" },
        { .route_id = 1, .name = "a", .version = "2.0.0" },
        { .route_id = 1, .name = "a", .resources = LIST(T("gpu")) } };
    begin(1);
    ck_assert(is_let_in(0, 0));
    ck_assert_int_eq(rib_rig_learn(&rig, id_of(1), others[_i])->state, RIB_IMPORT_REJECTED);
    ck_assert(rib_rig_close(&rig));
}

TEST(a_lower_limit_leaves_the_same_functions_on_all_links)
{
    begin(FUNCTIONS);
    for (uint32_t i = 0; i < BRIDGES * FUNCTIONS; i++) {
        ck_assert(is_let_in(i % BRIDGES, i / BRIDGES));
    }
    change_limit(POLICY_LIMIT_FUNCTIONS, 2);
    ck_assert_uint_eq(offers(), 2);
    for (uint32_t bridge = 0; bridge < BRIDGES; bridge++) {
        ck_assert_uint_eq(rib_session_counts(rig.rib, id_of(bridge))->imports_accepted, 2);
    }
    ck_assert(rib_rig_close(&rig));
}

TEST(a_link_that_is_used_anew_leaves_the_count_right)
{
    begin(1);
    ck_assert(is_let_in(0, 0) && is_let_in(1, 0));
    rib_rig_drop(&rig, 0, PRUNE_OPERATOR);
    rib_rig_drop(&rig, id_of(1), PRUNE_OPERATOR);
    rib_retire_link(rig.rib, 0);
    rib_rig_replace(&rig, 0, NULL);
    rib_rig_work(&rig);
    rib_rig_settle(&rig);
    rib_renew_link(rig.rib, 0);
    rib_rig_replace(&rig, 0, policy_of(POLICY_LIMIT_FUNCTIONS, 1));
    ck_assert(is_let_in(0, 2));
    ck_assert(rib_add_session(rig.rib, 0));
    ck_assert(!is_let_in(1, 1));
    ck_assert(rib_rig_close(&rig));
}

TEST(calls_take_turns_whatever_the_round_trips)
{
    uint32_t used = 0;
    begin(1);
    for (uint32_t bridge = 0; bridge < BRIDGES; bridge++) {
        rib_describe_session(
            rig.rib, id_of(bridge), span_from_text(names[bridge]), BRIDGES - bridge);
        ck_assert(is_let_in(bridge, 0));
    }
    rib_rig_work(&rig);
    rib_rig_settle(&rig);
    size_t cursor = 0;
    const struct rib_offer *offer = rib_each_import(rig.rib, 0, &cursor)->offer;
    for (uint64_t turn = 0; turn < BRIDGES; turn++) {
        used |= 1u << session_id_number(rib_route(
                    rig.rib, offer, &(struct rib_route_query){ .turn = turn }, &(uint32_t){ 0 })
                                            ->session);
    }
    ck_assert_uint_eq(used, (1u << BRIDGES) - 1);
    ck_assert(rib_rig_close(&rig));
}

TEST(any_history_offers_as_many_functions_as_the_limit_allows)
{
    struct prng prng = { .state = 1 };
    uint32_t announced_by[FUNCTIONS] = { 0 };
    uint64_t max = 3;
    begin(max);
    for (int step = 0; step < 5000; step++) {
        uint32_t bridge = (uint32_t)prng_below(&prng, BRIDGES);
        uint32_t function = (uint32_t)prng_below(&prng, FUNCTIONS);
        uint64_t kind = prng_below(&prng, 40);
        if (kind == 0) {
            max = 1 + prng_below(&prng, FUNCTIONS);
            change_limit(POLICY_LIMIT_FUNCTIONS, max);
        } else if (kind < 14) {
            (void)is_let_in(bridge, function);
            announced_by[function] |= 1u << bridge;
        } else {
            (void)rib_unlearn(rig.rib, id_of(bridge), function + 1, PRUNE_WITHDRAWN);
            announced_by[function] &= ~(1u << bridge);
        }
        uint64_t distinct = 0;
        for (uint32_t i = 0; i < FUNCTIONS; i++) {
            distinct += announced_by[i] != 0;
        }
        ck_assert_uint_eq(offers(), distinct < max ? distinct : max);
        ck_assert_uint_eq(rib_link_counts(rig.rib, 0)->imports_accepted, offers());
        ck_assert_int_eq(rib_over_limit(rig.rib, 0, POLICY_LIMIT_FUNCTIONS), distinct > max);
    }
    ck_assert(rib_rig_close(&rig));
}

/* A limit of one function, and a rule that accepts these two. */
static void
accept_only(uint32_t first, uint32_t second)
{
    const struct span accepted[] = { span_from_text(names[first]), span_from_text(names[second]) };
    const struct policy_rule_source rule = {
        .id = T("two"), .functions = { accepted, 2 }, .action = POLICY_ACCEPT
    };
    struct policy_source source = { .name = SPAN("test") };
    source.rules[POLICY_IMPORT] = &rule;
    source.rule_count[POLICY_IMPORT] = 1;
    source.import_limits.table[POLICY_LIMIT_FUNCTIONS] =
        (struct policy_table_limit){ 1, POLICY_LIMIT_BLOCK };
    rib_rig_replace(&rig, 0, rib_rig_policy_with(&rig.mem, &source));
    rib_rig_work(&rig);
}

TEST(rejected_functions_displace_no_accepted_one)
{
    begin(1);
    accept_only(FUNCTIONS - 1, FUNCTIONS - 1);
    for (uint32_t i = 0; i < BRIDGES * FUNCTIONS; i++) {
        ck_assert(is_let_in(i % BRIDGES, i / BRIDGES) == (i / BRIDGES == FUNCTIONS - 1));
    }
    ck_assert(rib_over_limit(rig.rib, 0, POLICY_LIMIT_FUNCTIONS));
    for (uint32_t i = 0; i < FUNCTIONS * FUNCTIONS; i++) {
        accept_only(i % FUNCTIONS, i / FUNCTIONS);
        ck_assert_uint_eq(offers(), 1);
        for (uint32_t bridge = 0; bridge < BRIDGES; bridge++) {
            ck_assert(is_let_in(bridge, i % FUNCTIONS) || is_let_in(bridge, i / FUNCTIONS));
        }
    }
    ck_assert(rib_rig_close(&rig));
}
