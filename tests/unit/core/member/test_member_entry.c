/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_entry.c - how a bridge finds its servers: seeds, load balancers, wildcard ids and remembered members. */
#include <stdlib.h>

#include "core/member/member_state.h"
#include "core/member/server/identified_dial.h"
#include "core/member/topics/feeds.h"
#include "core/wire/self_query.h"
#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define FIRST    "ws://first:1"
#define SECOND   "ws://second:1"
#define BALANCER "ws://balancer:9"

static struct rig rig;
static struct span seeds[2];
static struct feed_account account;

static void
ignore_drops(
    const struct feed_account *of, struct span label, enum feed_drop_reason reason, uint64_t count)
{
    (void)of, (void)label, (void)reason, (void)count;
}

static void
configure(const char *seed)
{
    static const struct span capabilities[] = { { (const uint8_t *)MEMBER_CAPABILITY_BRIDGE,
        sizeof(MEMBER_CAPABILITY_BRIDGE) - 1 } };
    rig_init(&rig);
    seeds[0] = span_from_text(seed);
    rig.config.seeds = (struct text_list){ seeds, 1 };
    rig.config.capabilities = (struct text_list){ capabilities, 1 };
    account = (struct feed_account){ .dropped = ignore_drops };
}

static void
start(const char *seed)
{
    configure(seed);
    rig_start(&rig);
}

static void
stop(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(NULL, stop)

static struct conn_id
greet(struct conn_id conn, const char *id)
{
    rig_hear(&rig, conn,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"%s\","
        "\"cluster_id\":\"" RIG_CLUSTER
        "\",\"instance_id\":\"i\",\"metrics\":{\"route_metrics\":{}}}}",
        id);
    return conn;
}

static struct conn_id
meet(const char *address, const char *id)
{
    return greet(rig_open(&rig, address), id);
}

/* `endpoint` may be NULL. */
static void
describe(struct conn_id conn, const char *sender, const char *id, const char *endpoint)
{
    rig_gossip(&rig, conn, sender,
        rig_text(&rig,
            "\"nodes\":[{\"node_id\":\"%s\",\"cluster_id\":\"" RIG_CLUSTER
            "\",\"ttl_seconds\":120,\"transport_endpoints\":[{\"endpoint\":\"%s\"},{\"endpoint\":"
            "\"%s\"}]}]",
            id, id, endpoint == NULL ? id : endpoint));
}

static void
publish(const char *id)
{
    const struct feed_publication publication = {
        .message = { .topic = SPAN("t"),
            .message_id = SPAN("m"),
            .headers = SPAN("{}"),
            .payload = SPAN("\"payload\"") },
        .account = &account,
        .may_queue = true,
    };
    rig_begin(&rig);
    ck_assert_int_eq(feeds_send(rig.member, span_from_text(id), &publication), MEMBER_CALL_OK);
    rig_perform(&rig);
}

/* Opens the dial to `address`, where the server `id` answers the query. */
static struct conn_id
reach(const char *address, const char *id)
{
    struct conn_id conn = rig_open(&rig, address);
    ck_assert_uint_eq(rig_count(&rig, conn, ""), 1);
    ck_assert_uint_eq(rig_count(&rig, conn, "cluster_map_v2"), 1);
    rig_name_server(&rig, conn, id, RIG_CLUSTER);
    return conn;
}

static bool
carries_publication(struct conn_id conn)
{
    return rig_count(&rig, conn, "\"payload\":\"payload\"") > 0;
}

static uint32_t
count_known(void)
{
    struct member_known known;
    uint32_t count = 0;
    for (size_t cursor = 0; member_next_known(rig.member, &cursor, &known);) {
        count++;
    }
    return count;
}

/* ---- Seeds ---- */

TEST(a_seed_where_nobody_answers_is_dialed_often_forever)
{
    start(FIRST);
    for (uint32_t i = 0; i < 300; i++) {
        rig_refuse(&rig, FIRST);
        rig_run(&rig, MEMBER_DIAL_SEED_CAP_NS);
        ck_assert_ptr_nonnull(rig_dial(&rig, FIRST));
    }
}

TEST(a_seed_by_another_name_rests_while_its_member_has_our_connection)
{
    start(BALANCER);
    struct conn_id dialed = meet(BALANCER, FIRST);
    (void)greet(rig_accept(&rig), FIRST);
    rig_run(&rig, 3 * SEC_NS);
    ck_assert_ptr_null(rig_dial(&rig, BALANCER));
    rig_end(&rig, dialed);
    (void)rig_await_dial(&rig, BALANCER);
}

TEST(a_seed_and_the_member_with_its_url_share_one_dial)
{
    start(FIRST);
    rig_end(&rig, meet(FIRST, FIRST));
    for (uint32_t i = 0; i < 20; i++) {
        rig_refuse(&rig, FIRST);
        ck_assert_ptr_null(rig_dial(&rig, FIRST));
        rig_run(&rig, SEC_NS);
    }
}

TEST(a_seed_is_dialed_after_its_goodbye_and_stays_listed_as_lost)
{
    struct member_node node;
    size_t cursor = 0;
    rig_init(&rig);
    seeds[0] = SPAN(FIRST);
    rig.config.seeds = (struct text_list){ seeds, 1 };
    rig_start(&rig);
    struct conn_id conn = rig_peer_out(&rig, FIRST);
    rig_goodbye(&rig, conn, FIRST, RIG_CLUSTER);
    rig_end(&rig, conn);
    ck_assert(!member_connecting(rig.member, SPAN(FIRST)));
    rig_run(&rig, 2 * MEMBER_DIAL_BASE_NS);
    ck_assert_ptr_nonnull(rig_dial(&rig, FIRST));
    rig_refuse(&rig, FIRST);
    rig_run(&rig, 20 * SEC_NS);
    ck_assert(member_next_node(rig.member, &cursor, rig.now, &node));
    ck_assert(span_is(node.dial_error, "connection refused"));
}

/* ---- Further connections ---- */

TEST(a_connection_that_reaches_another_server_carries_nothing)
{
    start(BALANCER);
    (void)meet(BALANCER, FIRST);
    publish(FIRST);
    rig_refuse(&rig, FIRST);
    struct conn_id other = reach(BALANCER, SECOND);
    ck_assert(rig_conn(&rig, other)->closing);
    ck_assert(!carries_publication(other));
    ck_assert(carries_publication(reach(BALANCER, FIRST)));
}

TEST(a_connection_that_reaches_another_cluster_carries_nothing)
{
    start(FIRST);
    (void)meet(FIRST, FIRST);
    publish(FIRST);
    struct conn_id conn = rig_open(&rig, FIRST);
    rig_name_server(&rig, conn, FIRST, "strangers");
    ck_assert(rig_conn(&rig, conn)->closing);
    ck_assert(!carries_publication(conn));
}

TEST(a_balancer_that_never_leads_to_the_server_is_given_up_for_a_while)
{
    start(BALANCER);
    (void)meet(BALANCER, FIRST);
    publish(FIRST);
    rig_refuse(&rig, FIRST);
    for (uint32_t i = 1; i < IDENTIFIED_DIAL_TRIES_MAX; i++) {
        ck_assert_ptr_nonnull(rig_dial(&rig, BALANCER));
        (void)reach(BALANCER, SECOND);
    }
    ck_assert_ptr_null(rig_dial(&rig, BALANCER));
    ck_assert(carries_publication(reach(FIRST, FIRST)));
}

/* The seed is a name of the first server, and so a candidate for the second. */
TEST(a_server_is_dialed_at_its_own_address_again_after_a_stall)
{
    start(BALANCER);
    describe(meet(BALANCER, FIRST), FIRST, SECOND, NULL);
    (void)meet(SECOND, SECOND);
    publish(SECOND);
    for (uint32_t i = 0; i < 4; i++) {
        rig_refuse(&rig, SECOND);
        (void)reach(BALANCER, FIRST);
    }
    ck_assert(carries_publication(reach(SECOND, SECOND)));
}

TEST(a_seed_gets_no_status_while_its_server_withholds_its_id)
{
    start(BALANCER);
    describe(meet(BALANCER, FIRST), FIRST, SECOND, NULL);
    rig_refuse(&rig, SECOND);
    struct conn_id conn = rig_open(&rig, BALANCER);
    rig_hear(&rig, conn, "{\"r\":null,\"error\":{\"code\":429},\"u\":\"u\"}");
    ck_assert(rig_conn(&rig, conn)->closing);
    ck_assert_uint_eq(rig_count(&rig, conn, "STATUS"), 0);
}

TEST(a_server_whose_address_a_stranger_had_is_stored_again)
{
    start(FIRST);
    rig_end(&rig, meet(FIRST, FIRST));
    struct conn_id stranger = rig_open(&rig, FIRST);
    rig_status(&rig, stranger, FIRST, "strangers", "s");
    rig_end(&rig, stranger);
    ck_assert_uint_eq(count_known(), 0);
    (void)meet(FIRST, FIRST);
    ck_assert_uint_eq(count_known(), 1);
}

TEST(a_former_seed_that_the_server_advertises_is_stored)
{
    struct member_known known;
    size_t cursor = 0;
    start(BALANCER);
    struct conn_id conn = meet(BALANCER, FIRST);
    describe(conn, FIRST, FIRST, BALANCER);
    ck_assert(member_next_known(rig.member, &cursor, &known));
    ck_assert(span_is(known.address, BALANCER));
}

TEST_LOOP(a_server_that_withholds_its_id_is_trusted_only_at_its_own_address, 0, 2)
{
    const char *address = _i == 0 ? FIRST : BALANCER;
    start(BALANCER);
    (void)meet(BALANCER, FIRST);
    publish(FIRST);
    if (_i == 1) {
        rig_refuse(&rig, FIRST);
    }
    struct conn_id conn = rig_open(&rig, address);
    rig_hear(&rig, conn, "{\"r\":null,\"error\":{\"code\":429},\"u\":\"u\"}");
    ck_assert(carries_publication(conn) == (_i == 0));
}

TEST(a_connection_whose_query_has_no_answer_is_closed_and_stays_unused)
{
    start(FIRST);
    (void)meet(FIRST, FIRST);
    publish(FIRST);
    struct conn_id conn = rig_open(&rig, FIRST);
    rig_run(&rig, MEMBER_DIAL_TIMEOUT_NS + MEMBER_STATUS_NS);
    ck_assert(rig_conn(&rig, conn)->closing);
    rig_name_server(&rig, conn, FIRST, RIG_CLUSTER);
    ck_assert(!carries_publication(conn));
    rig_end(&rig, conn);
    ck_assert(carries_publication(reach(FIRST, FIRST)));
}

static void
dial_for_calls(struct conn_id peer)
{
    rig_begin(&rig);
    ck_assert_uint_ne(
        identified_dial_server(rig.member, member_peer(rig.member, peer), DIAL_FOR_CALLS), 0);
    rig_perform(&rig);
}

static const struct {
    const char *id;
    const char *peer_address;
    const char *address;
    size_t query_count;
} call_dials[] = {
    { FIRST, FIRST, FIRST, 0 },
    { FIRST, BALANCER, FIRST, 1 },
    { FIRST, BALANCER, BALANCER, 1 },
    { "ws://0.0.0.0:1", "ws://0.0.0.0:1", "ws://0.0.0.0:1", 1 },
};

TEST_LOOP(a_connection_for_calls_asks_unless_the_peer_connection_was_dialed_at_the_same_id, 0,
    COUNT_OF(call_dials))
{
    const char *id = call_dials[_i].id;
    start(call_dials[_i].peer_address);
    dial_for_calls(meet(call_dials[_i].peer_address, id));
    if (strcmp(call_dials[_i].address, id) != 0) {
        rig_refuse(&rig, id);
    }
    struct conn_id conn = rig_open(&rig, call_dials[_i].address);
    ck_assert_uint_eq(rig_count(&rig, conn, "cluster_map_v2"), call_dials[_i].query_count);
}

TEST(after_a_stall_a_dial_begins_where_the_peer_connection_is_and_then_goes_on)
{
    start(FIRST);
    struct conn_id peer = meet(FIRST, FIRST);
    describe(peer, FIRST, FIRST, "ws://other:1");
    dial_for_calls(peer);
    dial_for_calls(peer);
    while (rig_dial(&rig, FIRST) != NULL || rig_dial(&rig, "ws://other:1") != NULL) {
        rig_refuse(&rig, rig_dial(&rig, FIRST) != NULL ? FIRST : "ws://other:1");
    }
    for (uint32_t i = 0; i < 2; i++) {
        dial_for_calls(peer);
        ck_assert_ptr_null(rig_dial(&rig, "ws://other:1"));
        rig_refuse(&rig, FIRST);
        rig_refuse(&rig, "ws://other:1");
    }
}

TEST(a_server_that_was_met_over_tls_is_not_dialed_without_before_its_descriptor_arrives)
{
    configure("wss://front:443");
    rig.config.dials_tls = true;
    rig_start(&rig);
    dial_for_calls(meet("wss://front:443", FIRST));
    ck_assert_ptr_null(rig_dial(&rig, FIRST));
    ck_assert_ptr_nonnull(rig_dial(&rig, "wss://front:443"));
}

TEST(a_tls_seed_of_another_server_does_not_displace_the_plain_address_in_use)
{
    configure("wss://front:443");
    rig.config.dials_tls = true;
    rig_start(&rig);
    (void)meet("wss://front:443", FIRST);
    (void)greet(rig_accept(&rig), SECOND);
    (void)rig_await_dial(&rig, SECOND);
    dial_for_calls(meet(SECOND, SECOND));
    ck_assert_ptr_nonnull(rig_dial(&rig, SECOND));
}

/* ---- Peer connections ---- */

TEST(a_balancer_is_dialed_again_at_once_for_a_server_that_has_no_other_address)
{
    start(BALANCER);
    describe(meet(BALANCER, FIRST), FIRST, SECOND, NULL);
    rig_refuse(&rig, SECOND);
    for (uint32_t i = 1; i < ADDRESSES_ROUND_DIALS; i++) {
        ck_assert_ptr_nonnull(rig_dial(&rig, BALANCER));
        ck_assert_ptr_null(rig_dial(&rig, SECOND));
        (void)reach(BALANCER, FIRST);
    }
    ck_assert_ptr_null(rig_dial(&rig, BALANCER));
    ck_assert_uint_eq(rig_count(&rig, reach(BALANCER, SECOND), "STATUS"), 1);
}

TEST_LOOP(
    two_servers_that_the_balancer_lacks_do_not_keep_each_other_dialing, 1, ADDRESSES_ROUND_DIALS)
{
    const char *third = "ws://third:1";
    start(BALANCER);
    struct conn_id first = meet(BALANCER, FIRST);
    describe(first, FIRST, SECOND, NULL);
    (void)rig_await_dial(&rig, SECOND);
    for (uint32_t i = 0; i < 4 * ADDRESSES_ROUND_DIALS; i++) {
        if (i == (uint32_t)_i) {
            describe(first, FIRST, third, NULL);
            (void)rig_await_dial(&rig, third);
        }
        if (rig_dial(&rig, SECOND) != NULL || rig_dial(&rig, third) != NULL) {
            rig_refuse(&rig, rig_dial(&rig, SECOND) != NULL ? SECOND : third);
        } else if (rig_dial(&rig, BALANCER) != NULL) {
            (void)reach(BALANCER, FIRST);
        }
    }
    ck_assert_ptr_null(rig_dial(&rig, BALANCER));
    ck_assert_ptr_null(rig_dial(&rig, SECOND));
    ck_assert_ptr_null(rig_dial(&rig, third));
}

TEST(a_stored_address_does_not_keep_the_balancer_from_being_repeated)
{
    configure(BALANCER);
    rig.member = rig_create(&rig);
    member_remember(rig.member, &(struct member_known){ SPAN(SECOND), SPAN(SECOND) });
    rig_step(&rig, &(struct event){ .kind = EVENT_START });
    const struct roster_node *node = roster_find(&rig.member->roster, SPAN(SECOND));
    ck_assert(!addresses_find(&node->addresses, SPAN(SECOND))->has_answered);
}

TEST(a_server_behind_the_balancer_is_found_without_a_second_status_to_another)
{
    start(BALANCER);
    describe(meet(BALANCER, FIRST), FIRST, SECOND, NULL);
    rig_refuse(&rig, SECOND);
    struct conn_id again = reach(BALANCER, FIRST);
    ck_assert(rig_conn(&rig, again)->closing);
    ck_assert_uint_eq(rig_count(&rig, again, "STATUS"), 0);
    struct conn_id second = reach(BALANCER, SECOND);
    ck_assert_uint_eq(rig_count(&rig, second, "STATUS"), 1);
    (void)greet(second, SECOND);
    ck_assert(member_connected(rig.member, SPAN(SECOND)));
}

TEST(a_dead_server_is_not_looked_for_at_the_balancer)
{
    start(BALANCER);
    describe(meet(BALANCER, FIRST), FIRST, SECOND, NULL);
    rig_end(&rig, meet(SECOND, SECOND));
    rig_refuse(&rig, SECOND);
    (void)reach(BALANCER, FIRST);
    for (uint32_t i = 0; i < 20; i++) {
        rig_refuse(&rig, SECOND);
        ck_assert_ptr_null(rig_dial(&rig, BALANCER));
    }
    const struct catalog_node *listed = catalog_find_node(member_catalog(rig.member), SPAN(SECOND));
    ck_assert(listed == NULL || !listed->described);
}

TEST_LOOP(of_two_young_connections_to_a_server_the_newer_stays, 0, 2)
{
    configure(BALANCER);
    seeds[1] = SPAN(FIRST);
    rig.config.seeds.count = 2;
    rig_start(&rig);
    struct conn_id older = rig_open(&rig, FIRST);
    struct conn_id newer = rig_open(&rig, BALANCER);
    (void)greet(older, FIRST);
    rig_run(&rig, _i == 0 ? 0 : MEMBER_DIAL_SHORT_NS);
    (void)greet(newer, FIRST);
    ck_assert(rig_conn(&rig, older)->closing == (_i == 0));
    ck_assert(rig_conn(&rig, newer)->closing == (_i == 1));
    rig_forget(&rig);
    rig_end(&rig, _i == 0 ? older : newer);
    ck_assert_uint_eq(rig_count(&rig, _i == 0 ? newer : older, "STATUS"), 1);
    ck_assert(member_connected(rig.member, SPAN(FIRST)));
}

static const struct {
    const char *name;
    const char *id;
    const char *endpoint;
    bool dials_tls;
    const char *dialed[4];
} orders[] = {
    { "the id, then the endpoint", SECOND, "ws://nat:2", false, { SECOND, "ws://nat:2" } },
    { "without TLS, both", SECOND, "wss://front:443", false, { SECOND, "wss://front:443" } },
    { "TLS is never given up", SECOND, "wss://front:443", true, { "wss://front:443" } },
    { "nor for an id", "wss://second:1", "ws://plain:80", true, { "wss://second:1" } },
    { "a wildcard comes last", "ws://0.0.0.0:2", "ws://nat:7", false,
        { "ws://nat:7", "ws://first:2", "ws://0.0.0.0:2" } },
    { "a wildcard stands for the host of the others", "ws://:::2", NULL, false,
        { "ws://first:2", "ws://:::2" } },
};

TEST_LOOP(the_addresses_of_a_descriptor_are_dialed_in_turn, 0, COUNT_OF(orders))
{
    configure(FIRST);
    rig.config.dials_tls = orders[_i].dials_tls;
    rig_start(&rig);
    describe(meet(FIRST, FIRST), FIRST, orders[_i].id, orders[_i].endpoint);
    for (uint32_t round = 0; round < 2; round++) {
        for (const char *const *address = orders[_i].dialed; *address != NULL; address++) {
            (void)rig_await_dial(&rig, *address);
            size_t open_count = 0;
            for (size_t i = 0; i < rig.dial_count; i++) {
                open_count += rig.dials[i].ticket != 0;
            }
            ck_assert_msg(open_count == 1, "%s: %s is not dialed alone", orders[_i].name, *address);
            rig_refuse(&rig, *address);
        }
    }
}

TEST_LOOP(a_server_that_dials_in_before_its_descriptor_is_dialed_at_the_addresses_of_its_status, 0,
    COUNT_OF(orders))
{
    configure(FIRST);
    rig.config.dials_tls = orders[_i].dials_tls;
    rig_start(&rig);
    (void)meet(FIRST, FIRST);
    rig_hear(&rig, rig_accept(&rig),
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"%s\","
        "\"advertised_urls\":[\"tcp://other:1\",\"%s\"],\"cluster_id\":\"" RIG_CLUSTER
        "\",\"instance_id\":\"i\",\"metrics\":{\"route_metrics\":{}}}}",
        orders[_i].id, orders[_i].endpoint == NULL ? orders[_i].id : orders[_i].endpoint);
    for (const char *const *address = orders[_i].dialed; *address != NULL; address++) {
        if (strncmp(*address, "ws://first:", strlen("ws://first:")) == 0) {
            rig_refuse(&rig, "ws://10.0.0.9:2"); /* the host from which it has dialed */
        }
        (void)rig_await_dial(&rig, *address);
        ck_assert_ptr_null(rig_dial(&rig, "tcp://other:1"));
        rig_refuse(&rig, *address);
    }
}

/* ---- Remembered members ---- */

static void
start_remembering(void)
{
    configure(FIRST);
    rig.member = rig_create(&rig);
    member_remember(rig.member, &(struct member_known){ SPAN("ws://0.0.0.0:1"), SPAN(SECOND) });
    rig_step(&rig, &(struct event){ .kind = EVENT_START });
}

TEST(a_remembered_member_is_dialed_while_the_seed_is_silent)
{
    struct member_known known;
    size_t cursor = 0;
    start_remembering();
    ck_assert(member_expects_remembered(rig.member));
    for (uint32_t i = 0; i < 100; i++) {
        rig_run(&rig, MEMBER_DIAL_SEED_CAP_NS);
        ck_assert_ptr_nonnull(rig_dial(&rig, SECOND));
        rig_refuse(&rig, SECOND);
    }
    ck_assert(!member_expects_remembered(rig.member));
    (void)meet(SECOND, "ws://0.0.0.0:1");
    ck_assert(member_ready(rig.member));
    ck_assert(member_next_known(rig.member, &cursor, &known));
    ck_assert(span_is(known.address, SECOND));
}

TEST(remembered_members_are_forgotten_when_the_seed_answers)
{
    start_remembering();
    (void)meet(FIRST, FIRST);
    rig_run(&rig, 3 * SEC_NS);
    ck_assert_ptr_null(rig_dial(&rig, SECOND));
    ck_assert_uint_eq(count_known(), 1);
}

TEST_LOOP(a_remembered_address_of_another_cluster_is_forgotten, 0, 2)
{
    start_remembering();
    struct conn_id conn = rig_open(&rig, SECOND);
    if (_i == 0) {
        rig_status(&rig, conn, SECOND, "strangers", "i");
    } else {
        rig_hear(&rig, conn,
            "{\"r\":null,\"error\":{\"code\":1003,\"message\":\"Connection rejected: cluster_id "
            "mismatch. Local: strangers\"},\"u\":\"u\"}");
    }
    rig_end(&rig, conn);
    rig_run(&rig, 60 * SEC_NS);
    ck_assert_ptr_null(rig_dial(&rig, SECOND));
    ck_assert_uint_eq(count_known(), 0);
}

/* ---- What others say of a crashed server ---- */

/* `sender` lists SECOND with a function and a subscription, all advertised `age_s` ago. */
static void
list_second(struct conn_id conn, const char *sender, int64_t age_s)
{
    const int64_t offset_ns = -age_s * (int64_t)SEC_NS;
    rig_gossip(&rig, conn, sender,
        rig_text(&rig,
            "\"nodes\":[%s],\"functions\":[%s],\"topics\":[{\"subscription_id\":\"s\","
            "\"node_id\":\"" SECOND "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"patterns\":[\"t\"],"
            "\"advertised_at\":%s,\"ttl_seconds\":120}]",
            rig_node(&rig, SECOND, RIG_CLUSTER, offset_ns),
            rig_function(&rig, "f", SECOND, RIG_CLUSTER, offset_ns), rig_seconds(&rig, offset_ns)));
}

/* Servers refresh a descriptor more often than their entries, and send it alone. */
static void
describe_second(struct conn_id conn, int64_t age_s)
{
    rig_gossip(&rig, conn, FIRST,
        rig_text(
            &rig, "\"nodes\":[%s]", rig_node(&rig, SECOND, RIG_CLUSTER, -age_s * (int64_t)SEC_NS)));
}

static void
assert_of_second(bool has_function, bool has_subscription)
{
    ck_assert_int_eq(rig_entry(&rig, "f", SECOND) != NULL, has_function);
    ck_assert_int_eq(
        items_next_of_node(member_items(rig.member), SPAN(SECOND), NULL) != NULL, has_subscription);
}

TEST(a_server_with_an_overdue_descriptor_has_subscribers_only_until_a_dial_is_refused)
{
    start(FIRST);
    struct conn_id first = meet(FIRST, FIRST);
    list_second(first, FIRST, 40);
    assert_of_second(false, true);
    rig_refuse(&rig, SECOND);
    assert_of_second(false, false);
    list_second(first, FIRST, 40);
    assert_of_second(false, false);
}

TEST(a_silent_server_with_an_overdue_descriptor_keeps_its_subscribers)
{
    start(FIRST);
    list_second(meet(FIRST, FIRST), FIRST, 28);
    (void)rig_await_dial(&rig, SECOND);
    rig_run(&rig, MEMBER_DIAL_TIMEOUT_NS);
    rig_refuse(&rig, SECOND);
    assert_of_second(false, true);
}

TEST(a_server_whose_clock_is_behind_counts_as_soon_as_it_dials_us)
{
    start(FIRST);
    list_second(meet(FIRST, FIRST), FIRST, 40);
    rig_refuse(&rig, SECOND);
    rig_run(&rig, 6 * SEC_NS);
    list_second(greet(rig_accept(&rig), SECOND), SECOND, 47);
    assert_of_second(true, true);
}

/* In row 1 the bridge gets a second descriptor, which only one server had. */
TEST_LOOP(
    a_server_that_has_crashed_just_before_the_start_is_dead_when_its_descriptor_is_overdue, 0, 2)
{
    start(FIRST);
    struct conn_id first = meet(FIRST, FIRST);
    list_second(first, FIRST, 12);
    if (_i == 1) {
        describe_second(first, 2);
    }
    rig_refuse(&rig, SECOND);
    rig_run(&rig, 15 * SEC_NS);
    assert_of_second(true, true);
    rig_run(&rig, (_i == 1 ? 20 : 10) * SEC_NS);
    assert_of_second(false, false);
    ck_assert_uint_eq(catalog_prunes(member_catalog(rig.member))[PRUNE_NODE_DEAD], 1);
}

/* Its subscribers count, since it may only be cut off, and then what they miss is a loss. */
TEST(the_last_advertisement_of_a_crashed_server_does_not_raise_its_functions)
{
    start(FIRST);
    struct conn_id first = meet(FIRST, FIRST);
    list_second(first, FIRST, 0);
    struct conn_id second = meet(SECOND, SECOND);
    rig_run(&rig, 5 * SEC_NS);
    rig_end(&rig, second);
    rig_refuse(&rig, SECOND);
    assert_of_second(false, false);
    /* Only the other server has got that refresh. */
    list_second(first, FIRST, 1);
    assert_of_second(false, true);
    /* A further one shows that the server runs. */
    rig_run(&rig, 10 * SEC_NS);
    list_second(first, FIRST, 0);
    assert_of_second(true, true);
}

TEST(a_server_that_is_only_cut_off_counts_while_it_refreshes_its_descriptor)
{
    start(FIRST);
    struct conn_id first = meet(FIRST, FIRST);
    list_second(first, FIRST, 0);
    rig_refuse(&rig, SECOND);
    for (int refresh = 0; refresh < 6; refresh++) {
        rig_run(&rig, 10 * SEC_NS);
        assert_of_second(true, true);
        describe_second(first, 0);
    }
}

/* ---- MPREG's own federation ---- */

TEST(a_cluster_whose_entries_are_relayed_is_recorded_until_they_stop)
{
    size_t cursor = 0;
    start(FIRST);
    rig_gossip(&rig, meet(FIRST, FIRST), FIRST,
        rig_text(&rig, "\"nodes\":[%s]", rig_node(&rig, SECOND, "eu", 0)));
    const struct foreign_clusters *clusters = member_foreign_clusters(rig.member);
    const struct foreign_cluster *record = foreign_clusters_next(clusters, &cursor, rig.now.mono);
    ck_assert(span_is(peer_text_span(&record->cluster_id), "eu"));
    ck_assert(span_is(peer_text_span(&record->node_id), SECOND));
    ck_assert_ptr_null(foreign_clusters_next(clusters, &cursor, rig.now.mono));
    cursor = 0;
    ck_assert_ptr_null(foreign_clusters_next(
        clusters, &cursor, instant_after(rig.now.mono, FOREIGN_CLUSTER_LIFE_NS)));
}
