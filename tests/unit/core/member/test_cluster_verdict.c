/* SPDX-License-Identifier: Apache-2.0 */
/* test_cluster_verdict.c - a bridge checks its members, and defers only to a sibling that can do more. */
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER  "ws://server:1"
#define SIBLING "ws://sibling:1"
#define STEP_NS (100 * MS_NS)

static struct rig rig;

/* How the server and the sibling behave. */
static struct {
    struct conn_id dialed;
    struct conn_id answers_on; /* CONN_NONE: the server is silent */
    const char *listing;
    const char *subscriptions; /* the answer of catalog_query */
    bool hides_entries;
    bool has_subscription;
    int peer_count;
    struct conn_id sibling; /* CONN_NONE: there is none, or it is silent */
    int sibling_members;
    int sibling_faulty_members; /* that answer it, but have not passed */
    int sibling_slow_members;
    size_t echo_count;
    bool is_withdrawn;       /* the server has got a removal since the last descriptor */
    size_t invitation_count; /* the descriptors after a removal */
    size_t slow_report_count;
} world;

static void
send_server_status(struct conn_id conn)
{
    rig_hear(&rig, conn,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER
        "\",\"cluster_id\":\"" RIG_CLUSTER
        "\",\"peer_count\":%d,\"metrics\":{\"route_metrics\":{}}}}",
        world.peer_count);
}

static void
send_sibling_status(void)
{
    rig_hear(&rig, world.sibling,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SIBLING
        "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"mpreg_bridge\":{\"usable_members\":%d,"
        "\"answering_members\":%d,\"slow_members\":%d}}}",
        world.sibling_members, world.sibling_members + world.sibling_faulty_members,
        world.sibling_slow_members);
}

/* Answers the last request whose id begins with `prefix`. */
static void
answer(const char *prefix, const char *result)
{
    const struct rig_sent *request = rig_last(&rig, world.dialed, prefix);
    if (world.answers_on.v == 0 || request == NULL) {
        return;
    }
    const char *start = strstr(request->text, prefix);
    const char *request_id = rig_text(&rig, "%.*s", (int)strcspn(start, "\""), start);
    rig_hear(&rig, world.answers_on,
        "{\"role\":\"fabric-message\",\"payload\":{\"message_id\":\"m\",\"topic\":\"mpreg.rpc."
        "response\","
        "\"message_type\":\"rpc\",\"headers\":{\"correlation_id\":\"c\",\"routing_path\":[\"" SERVER
        "\"]},"
        "\"payload\":{\"kind\":\"rpc-response\",\"request_id\":\"%s\",\"success\":true,\"result\":%"
        "s}}}",
        request_id, result);
    send_server_status(world.dialed);
}

/* Returns whether the bridge has deferred at any time. */
static bool
run(uint64_t duration_ns)
{
    bool has_deferred = false;
    for (uint64_t passed_ns = 0; passed_ns < duration_ns; passed_ns += STEP_NS) {
        rig_forget(&rig);
        rig_run(&rig, STEP_NS);
        if (instant_reached(cluster_verdict_deadline(rig.member), rig.now.mono)) {
            rig_begin(&rig);
            cluster_verdict_round(rig.member, world.has_subscription);
            rig_perform(&rig);
        }
        world.echo_count += rig_count(&rig, world.dialed, MEMBER_CHECK_ID_PREFIX "echo");
        bool is_invited = rig_count(&rig, world.dialed, "\"nodes\":[{") > 0;
        world.invitation_count += is_invited && world.is_withdrawn;
        world.is_withdrawn = (world.is_withdrawn && !is_invited) ||
                             rig_count(&rig, world.dialed, "\"node_removals\":[{") > 0;
        world.slow_report_count += rig_count(&rig, world.sibling, "\"slow_members\":1");
        answer(MEMBER_CHECK_ID_PREFIX "listing", rig_count(&rig, world.dialed, "catalog_query") > 0
                                                     ? world.subscriptions
                                                     : world.listing);
        answer(MEMBER_CHECK_ID_PREFIX "visibility",
            world.hides_entries ? "{\"allowed\":false}" : "{\"allowed\":true}");
        answer(MEMBER_CHECK_ID_PREFIX "echo", "[]");
        if (world.sibling.v != 0) {
            send_sibling_status();
        }
        has_deferred = has_deferred || cluster_verdict(rig.member) == CLUSTER_DEFERRED;
    }
    return has_deferred;
}

static void
server_dials(void)
{
    world.answers_on = rig_accept(&rig);
    send_server_status(world.answers_on);
}

static void
describe_server(struct conn_id conn, const char *sender)
{
    rig_gossip(&rig, conn, sender,
        rig_text(&rig, "\"nodes\":[%s]", rig_node(&rig, SERVER, RIG_CLUSTER, 0)));
}

static void
set_up(void)
{
    static const struct span seed = { (const uint8_t *)SERVER, sizeof(SERVER) - 1 };
    static const struct span bridge = { (const uint8_t *)MEMBER_CAPABILITY_BRIDGE,
        sizeof(MEMBER_CAPABILITY_BRIDGE) - 1 };
    memset(&world, 0, sizeof(world));
    rig_init(&rig);
    rig.config.seeds = (struct text_list){ &seed, 1 };
    rig.config.capabilities = (struct text_list){ &bridge, 1 };
    rig_start(&rig);
    ck_assert_int_eq(cluster_verdict(rig.member), CLUSTER_LOST);
    world.answers_on = world.dialed = rig_open(&rig, SERVER);
    world.listing = "{\"items\":[{}]}";
    send_server_status(world.dialed);
    describe_server(world.dialed, SERVER);
    ck_assert_int_eq(rig_offer(&rig, "eu.f", &rig), CATALOG_OK);
}

static void
add_sibling(void)
{
    server_dials();
    world.sibling = rig_accept(&rig);
    world.sibling_members = 1;
    ck_assert(!run(6 * SEC_NS));
}

static void
tear_down(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static void
expect(enum member_check_result result, enum cluster_verdict verdict)
{
    struct member_node node;
    size_t cursor = 0;
    do {
        ck_assert(member_next_node(rig.member, &cursor, rig.now, &node));
    } while (!span_is(node.url, SERVER));
    ck_assert_int_eq(node.check, result);
    ck_assert_int_eq(cluster_verdict(rig.member), verdict);
}

TEST(an_only_bridge_sends_one_echo_in_five_seconds)
{
    server_dials();
    run(60 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
    ck_assert_uint_eq(world.echo_count, 12);
}

TEST(a_server_that_cannot_dial_is_invited_until_it_can)
{
    run(12 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
    run(16 * SEC_NS);
    expect(MEMBER_CHECK_CANNOT_DIAL, CLUSTER_ONE_WAY);
    run(90 * SEC_NS);
    ck_assert_uint_eq(world.invitation_count, 2);
    server_dials();
    run(8 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
}

TEST_LOOP(a_server_need_not_dial_in_a_large_cluster_or_without_offers, 0, 2)
{
    if (_i == 0) {
        world.peer_count = 20;
    } else {
        member_retire(rig.member);
    }
    run(120 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
    ck_assert_uint_eq(world.invitation_count, 0);
}

TEST_LOOP(a_server_that_lacks_the_offers_is_unusable_until_it_has_them, 0, 2)
{
    server_dials();
    world.listing = _i == 0 ? "{\"items\":[]}" : "{\"generated_at\":1}";
    run(20 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
    run(20 * SEC_NS);
    expect(MEMBER_CHECK_NOT_LISTED, CLUSTER_ONE_WAY);
    world.listing = "{\"items\":[{}]}";
    run(20 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
}

TEST_LOOP(a_server_that_lacks_the_subscription_is_unusable_with_and_without_offers, 0, 2)
{
    server_dials();
    if (_i == 1) {
        member_retire(rig.member);
    }
    world.has_subscription = true;
    world.subscriptions = "{\"items\":[]}";
    run(55 * SEC_NS);
    expect(MEMBER_CHECK_NOT_LISTED, CLUSTER_ONE_WAY);
    world.subscriptions = "{\"items\":[{}]}";
    run(20 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
}

TEST(offers_that_a_namespace_policy_hides_are_not_missed)
{
    server_dials();
    world.listing = "{\"items\":[]}";
    world.hides_entries = true;
    for (int i = 0; i < 80; i++) {
        run(5 * SEC_NS);
        expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
    }
}

TEST(a_silent_path_is_worse_than_a_siblings_faulty_member)
{
    add_sibling();
    world.sibling_members = 0;
    world.sibling_faulty_members = 1;
    ck_assert(!run(5 * SEC_NS));
    world.answers_on = CONN_NONE;
    run(4 * SEC_NS);
    expect(MEMBER_CHECK_SILENT, CLUSTER_DEFERRED);
}

TEST_LOOP(a_silent_path_defers_within_four_seconds_also_to_a_silent_sibling, 0, 2)
{
    add_sibling();
    struct conn_id inbound = world.answers_on;
    world.answers_on = CONN_NONE;
    world.sibling = _i == 0 ? world.sibling : CONN_NONE;
    run(4 * SEC_NS);
    expect(MEMBER_CHECK_SILENT, _i == 0 ? CLUSTER_DEFERRED : CLUSTER_ISOLATED);
    world.answers_on = inbound;
    run(2 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
}

TEST_LOOP(a_server_that_is_silent_for_both_bridges_moves_nothing, 0, 10)
{
    add_sibling();
    run((uint64_t)_i * STEP_NS);
    world.answers_on = CONN_NONE;
    ck_assert(!run(2500 * MS_NS));
    world.sibling_members = 0;
    ck_assert(!run(10 * SEC_NS));
    expect(MEMBER_CHECK_SILENT, CLUSTER_SILENT);
}

TEST(a_server_that_is_slow_for_both_bridges_in_turn_moves_nothing)
{
    add_sibling();
    struct conn_id inbound = world.answers_on;
    world.sibling_slow_members = 1;
    for (int i = 0; i < 3; i++) {
        world.answers_on = CONN_NONE;
        ck_assert(!run(6 * SEC_NS));
        world.answers_on = inbound;
        ck_assert(!run(1500 * MS_NS));
    }
    world.sibling_slow_members = 0;
    world.answers_on = CONN_NONE;
    ck_assert(run(4 * SEC_NS));
    world.sibling_slow_members = 1;
    run(2 * SEC_NS);
    expect(MEMBER_CHECK_SILENT, CLUSTER_DEFERRED);
}

TEST(a_slow_server_does_not_excuse_one_that_only_the_sibling_reaches)
{
    add_sibling();
    world.sibling_members = 2;
    world.sibling_slow_members = 1;
    ck_assert(run(4 * SEC_NS));
}

TEST(siblings_hear_of_a_late_answer_for_ten_seconds)
{
    add_sibling();
    struct conn_id inbound = world.answers_on;
    ck_assert_uint_eq(world.slow_report_count, 0);
    world.answers_on = CONN_NONE;
    run(3 * SEC_NS);
    ck_assert_uint_eq(world.slow_report_count, 0);
    world.answers_on = inbound;
    run(12 * SEC_NS);
    ck_assert_uint_ge(world.slow_report_count, 9);
    world.slow_report_count = 0;
    run(3 * SEC_NS);
    ck_assert_uint_eq(world.slow_report_count, 0);
}

TEST(a_part_of_the_cluster_is_left_only_to_a_sibling_that_answers)
{
    add_sibling();
    world.sibling_members = 2;
    ck_assert(run(3 * SEC_NS));
    world.sibling = CONN_NONE;
    run(4 * SEC_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
}

TEST(a_server_that_cannot_be_dialed_is_left_to_a_sibling)
{
    add_sibling();
    rig_end(&rig, world.dialed);
    world.dialed = world.answers_on;
    for (int i = 0; i < 3; i++) {
        rig_refuse(&rig, SERVER);
    }
    run(10 * SEC_NS);
    expect(MEMBER_CHECK_NOT_DIALED, CLUSTER_DEFERRED);
    world.sibling_members = 0;
    run(SEC_NS);
    expect(MEMBER_CHECK_NOT_DIALED, CLUSTER_USABLE);
}

TEST(a_silent_connection_that_closes_does_not_make_its_server_usable)
{
    add_sibling();
    struct conn_id inbound = world.answers_on;
    world.answers_on = CONN_NONE;
    run(5 * SEC_NS);
    rig_end(&rig, world.dialed);
    world.dialed = world.answers_on = inbound;
    run(2 * SEC_NS);
    expect(MEMBER_CHECK_NOT_DIALED, CLUSTER_DEFERRED);
}

TEST(a_server_that_stalls_for_the_sibling_too_does_not_end_a_deferral)
{
    add_sibling();
    world.answers_on = CONN_NONE;
    run(5 * SEC_NS);
    world.sibling_members = 0;
    run(10 * SEC_NS);
    expect(MEMBER_CHECK_SILENT, CLUSTER_DEFERRED);
}

TEST(a_stall_of_the_bridge_makes_no_member_silent)
{
    add_sibling();
    struct conn_id inbound = world.answers_on;
    world.answers_on = CONN_NONE;
    run(SEC_NS);
    rig_run(&rig, 20 * SEC_NS);
    run(STEP_NS);
    expect(MEMBER_CHECK_PASSED, CLUSTER_USABLE);
    world.answers_on = inbound;
    ck_assert(!run(5 * SEC_NS));
}

TEST(only_new_descriptors_show_that_a_lost_member_runs)
{
    add_sibling();
    rig_end(&rig, world.answers_on);
    rig_end(&rig, world.dialed);
    world.answers_on = CONN_NONE;
    describe_server(world.sibling, SIBLING);
    run(10 * SEC_NS);
    expect(MEMBER_CHECK_ABSENT, CLUSTER_DEFERRED);
    describe_server(world.sibling, SIBLING);
    expect(MEMBER_CHECK_DISCONNECTED, CLUSTER_DEFERRED);
    run(31 * SEC_NS);
    expect(MEMBER_CHECK_ABSENT, CLUSTER_DEFERRED);
}

TEST(the_announcements_of_one_start_do_not_show_that_a_member_still_runs)
{
    add_sibling();
    rig_end(&rig, world.answers_on);
    rig_end(&rig, world.dialed);
    world.answers_on = CONN_NONE;
    for (int i = 0; i < 3; i++) {
        describe_server(world.sibling, SIBLING);
        run(SEC_NS);
    }
    expect(MEMBER_CHECK_ABSENT, CLUSTER_DEFERRED);
}

static const struct {
    const char *name;
    uint32_t seed_count;
    int sibling_members;
    bool meets_server;
    enum cluster_verdict verdict;
} sibling_losses[] = {
    { "a hub without servers", 1, 0, false, CLUSTER_USABLE },
    { "another seed has never answered", 2, 0, false, CLUSTER_LOST },
    { "the sibling had a server", 1, 1, false, CLUSTER_LOST },
    { "this bridge had a server", 1, 0, true, CLUSTER_LOST },
};

TEST_LOOP(only_a_cluster_of_bridges_outlasts_its_last_connection, 0, COUNT_OF(sibling_losses))
{
    const struct span seeds[] = { SPAN(SIBLING), SPAN(SERVER) };
    const struct text_list capabilities = rig.config.capabilities;
    tear_down();
    memset(&world, 0, sizeof(world));
    rig_init(&rig);
    rig.config.seeds = (struct text_list){ seeds, sibling_losses[_i].seed_count };
    rig.config.capabilities = capabilities;
    rig_start(&rig);
    world.sibling = rig_open(&rig, SIBLING);
    world.sibling_members = sibling_losses[_i].sibling_members;
    run(6 * SEC_NS);
    if (sibling_losses[_i].meets_server) {
        server_dials();
        describe_server(world.answers_on, SERVER);
        run(2 * SEC_NS);
        rig_end(&rig, world.answers_on);
    }
    rig_end(&rig, world.sibling);
    memset(&world, 0, sizeof(world));
    run(10 * SEC_NS);
    ck_assert_msg(
        cluster_verdict(rig.member) == sibling_losses[_i].verdict, "%s", sibling_losses[_i].name);
}
