/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_veto.c - a veto stops calls and publications, and withdraws and discards nothing. */
#include "bridge/topics/topics_view.h"
#include "tests/support/check_failed.h"
#include "tests/support/keep_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define FUNCTIONS(pattern)                                                                         \
    "export: {rules: [{id: all, match: {function: '" pattern "'}, action: accept}]}\n"             \
    "import: {rules: [{id: all, match: {function: '" pattern "'}, action: accept}]}\n"
#define IMPORTS(topic, keep) "topics: {import: " RULES_OF("all", topic, keep) "}\n"

static void
add_veto(const char *policy)
{
    bridge_add_veto(us(), TO_EU, load_policy(policy));
}

static void
remove_veto(void)
{
    bridge_remove_veto(us(), TO_EU);
    pass(SEC_NS);
}

static uint32_t
count_recent(enum policy_direction direction)
{
    static struct recent_topics recent;
    bridge_view_recent_topics(us(), TO_EU, direction, &recent);
    return recent.count;
}

/* Whether a call of the partner reaches our node. */
static bool
is_served(const char *function)
{
    static const struct span partner = T("eu");
    const uint32_t count = node->call_count;
    const struct span name = span_from_text(function);
    const struct rib_export *exported = NULL;
    uint64_t cursor = 0;
    struct rib_service_view view;
    while (rib_each_service(bridge_rib(us()), TO_EU, &cursor, &view)) {
        exported = span_equal(view.facts.identity.name, name) ? view.exported : exported;
    }
    ck_assert_ptr_nonnull(exported);
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CALL,
            .call = { .call_id = ++rig.numbers,
                .route_id = exported->route_id,
                .timeout_ms = 5000,
                .hops_left = 4,
                .path = { &partner, 1 },
                .args = SPAN("[]"),
                .kwargs = SPAN("{}") } });
    rig_peer_read(&rig, node);
    return node->call_count > count;
}

TEST(an_export_stays_announced_but_takes_no_call)
{
    open_world(FUNCTIONS("*"));
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "get" });
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "delete" });
    add_veto(FUNCTIONS("get"));
    pass(SEC_NS);
    ck_assert(is_served("get"));
    ck_assert(!is_served("delete"));
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_REPLY, &frame), 1);
    ck_assert_uint_eq(frame.reply.code, CALL_POLICY_REJECTED);
    bridge_add_veto(us(), TO_EU, NULL);
    ck_assert(!is_served("get"));
    remove_veto();
    ck_assert(is_served("delete"));
}

TEST(an_import_stays_offered_but_takes_no_call)
{
    open_world(FUNCTIONS("*"));
    rig_far_announce(
        &rig, far[TO_EU], 2, "eu", (struct rib_route){ .route_id = 1, .name = "delete" });
    add_veto(FUNCTIONS("get"));
    pass(SEC_NS);
    const struct span id = rig_peer_call(&rig, node, "delete", "[]");
    ck_assert(!rig_peer_answered(&rig, node, id)->success);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_CALL, &frame), 0);
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "delete"));
    remove_veto();
    (void)rig_peer_call(&rig, node, "delete", "[]");
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_CALL, &frame), 1);
}

TEST(a_live_publication_does_not_leave)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "") "}\n", "");
    tell_interest("a.#");
    add_veto(EXPORTS("all", "a.y"));
    publish("xy");
    pass(SEC_NS);
    ck_assert_str_eq(exported(), "y");
    ck_assert_uint_eq(count_recent(POLICY_EXPORT), 2);
}

TEST(a_backlog_waits_and_the_guard_sees_its_topics)
{
    open_with_backlog(ALL, "yxz");
    add_veto(EXPORTS("all", "a.y"));
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "y");
    ck_assert_uint_eq(count_recent(POLICY_EXPORT), 3);
    remove_veto();
    ck_assert_str_eq(exported(), "yxz");
    confirm_all();
    expect_books(3, 0, TOPIC_DISCARDED, 0);
}

/* Row 1 is a kept publication. */
TEST_LOOP(an_arriving_publication_is_denied_unless_it_is_kept_and_can_wait, 0, 2)
{
    const struct span pattern = SPAN("a.#");
    open_keep(_i == 0 ? IMPORTS("a.*", "") : IMPORTS("a.*", "keep: {for: 1m}, "));
    rig_peer_subscribe(&rig, node, "all", (struct text_list){ &pattern, 1 }, NO_TEXTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    pass(5 * SEC_NS);
    add_veto(IMPORTS("a.y", ""));
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_PUBLISH,
            .publish = { .term = bridge_session_topics(us(), TO_EU)->term,
                .topic = SPAN("a.x"),
                .message_id = SPAN("m"),
                .headers = SPAN("{}"),
                .payload = SPAN("1"),
                .position = { 1, _i == 0 ? 1 : 2, 3, 4 } } });
    pass(SEC_NS);
    const uint64_t *results = bridge_session_topics(us(), TO_EU)->counters[POLICY_IMPORT].results;
    ck_assert_uint_eq(results[TOPIC_PASSED], 0);
    ck_assert_uint_eq(results[TOPIC_DENIED], _i == 0);
    ck_assert_uint_eq(count_recent(POLICY_IMPORT), 1);
    remove_veto();
    ck_assert_uint_eq(results[TOPIC_PASSED], _i == 1);
}
