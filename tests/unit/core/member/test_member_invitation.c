/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_invitation.c - a server holds a bridge's descriptor only until it has dialed, and other members find bridges through it. */
#include <stdlib.h>

#include "base/minmax.h"
#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER  "ws://server:1"
#define SIBLING "ws://sibling:1"
#define STATUS_OF(url, cluster)                                                                    \
    "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" url       \
    "\",\"cluster_id\":\"" cluster "\",\"metrics\":{\"route_metrics\":{}}}}"

#define DESCRIPTOR "\"nodes\":[{"
#define REMOVAL    "\"node_removals\":[{"

static struct rig rig;
static struct conn_id dialed;

static void
meet(void)
{
    rig_await_dial(&rig, SERVER);
    dialed = rig_open(&rig, SERVER);
    rig_hear_span(&rig, dialed, SPAN(STATUS_OF(SERVER, RIG_CLUSTER)));
}

static void
start(bool is_bridge)
{
    static const struct span seed = { (const uint8_t *)SERVER, sizeof(SERVER) - 1 };
    static const struct span bridge = { (const uint8_t *)MEMBER_CAPABILITY_BRIDGE,
        sizeof(MEMBER_CAPABILITY_BRIDGE) - 1 };
    rig_init(&rig);
    rig.config.seeds = (struct text_list){ &seed, 1 };
    rig.config.capabilities = (struct text_list){ &bridge, is_bridge };
    rig_start(&rig);
    meet();
}

static struct conn_id
server_dials(void)
{
    struct conn_id conn = rig_accept(&rig);
    rig_hear_span(&rig, conn, SPAN(STATUS_OF(SERVER, RIG_CLUSTER)));
    return conn;
}

static void
tear_down(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(NULL, tear_down)

TEST(a_young_dial_starts_again_after_a_second_if_its_server_has_dialed_in)
{
    start(true);
    rig_end(&rig, dialed);
    rig_await_dial(&rig, SERVER)->ticket = 0; /* it hangs */
    (void)server_dials();
    rig_run(&rig, SEC_NS + 10 * MS_NS);
    ck_assert_ptr_nonnull(rig_dial(&rig, SERVER));
}

TEST(the_invitation_has_expired_and_is_not_relayed)
{
    start(true);
    ck_assert_uint_eq(rig_count(&rig, dialed, DESCRIPTOR), 1);
    const char *text = rig_last(&rig, dialed, DESCRIPTOR)->text;
    double sent_at = strtod(strstr(text, "\"sent_at\":") + strlen("\"sent_at\":"), NULL);
    double advertised_at =
        strtod(strstr(text, "\"advertised_at\":") + strlen("\"advertised_at\":"), NULL);
    ck_assert(sent_at <= advertised_at && advertised_at + 600 < (double)rig.now.wall.ns / 1e9);
    ck_assert_ptr_nonnull(strstr(text, "\"ttl\":0"));
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 0);
}

TEST(it_ends_with_the_dial_and_returns_when_that_closes)
{
    start(true);
    rig_forget(&rig);
    struct conn_id inbound = server_dials();
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 1);
    ck_assert_ptr_nonnull(strstr(rig_last(&rig, dialed, REMOVAL)->text, "\"ttl\":0"));
    rig_run(&rig, 25 * SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, DESCRIPTOR), 0);
    ck_assert_uint_gt(rig_count(&rig, dialed, BRIDGE_ENTRY_PREFIX), 1);
    rig_end(&rig, inbound);
    ck_assert_uint_eq(rig_count(&rig, dialed, DESCRIPTOR), 1);
}

TEST(it_ends_if_the_server_never_dials)
{
    start(true);
    rig_run(&rig, 25 * SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 0);
    rig_run(&rig, 5 * SEC_NS);
    rig_forget(&rig);
    rig_run(&rig, 15 * SEC_NS);
    ck_assert_uint_gt(rig_count(&rig, dialed, REMOVAL), 0);
    ck_assert_uint_eq(rig_count(&rig, dialed, DESCRIPTOR), 0);
}

/* The servers gossip the removal of a process that has said GOODBYE for some seconds, and each copy deletes the invitation. */
TEST(it_is_repeated_with_each_refresh)
{
    start(true);
    rig_forget(&rig);
    rig_run(&rig, 25 * SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, DESCRIPTOR), 2);
}

TEST(a_node_stays_a_member)
{
    start(false);
    (void)server_dials();
    rig_run(&rig, 25 * SEC_NS);
    ck_assert_uint_gt(rig_count(&rig, dialed, DESCRIPTOR), 1);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, REMOVAL), 0);
}

TEST_LOOP(a_bridge_entry_is_dialed_and_is_no_subscription, 0, 2)
{
    start(_i == 0);
    rig_gossip(&rig, dialed, SERVER,
        "\"topics\":[{\"subscription_id\":\"" BRIDGE_ENTRY_PREFIX SIBLING
        "\",\"node_id\":\"" SIBLING "\",\"cluster_id\":\"" RIG_CLUSTER
        "\",\"patterns\":[],\"tags\":[\"" MEMBER_CAPABILITY_BRIDGE "\"],\"ttl_seconds\":120}]");
    ck_assert(member_is_bridge(rig.member, SPAN(SIBLING)));
    ck_assert_ptr_null(items_next(member_items(rig.member), ITEM_TOPIC, NULL));
    rig_await_dial(&rig, SIBLING);

    /* A snapshot gives it to a server as it came. */
    struct conn_id inbound = server_dials();
    ck_assert_uint_eq(rig_count(&rig, inbound, BRIDGE_ENTRY_PREFIX SIBLING), 1);
    ck_assert_uint_eq(rig_count(&rig, inbound, "\"capabilities\":[\"" MEMBER_CAPABILITY_BRIDGE), 0);
}

TEST(a_subscription_with_the_id_of_another_bridge_is_no_bridge_entry)
{
    start(true);
    rig_gossip(&rig, dialed, SERVER,
        "\"topics\":[{\"subscription_id\":\"" BRIDGE_ENTRY_PREFIX SIBLING "\",\"node_id\":\"" SERVER
        "\",\"cluster_id\":\"" RIG_CLUSTER
        "\",\"patterns\":[],\"tags\":[\"" MEMBER_CAPABILITY_BRIDGE "\"],\"ttl_seconds\":120}]");
    ck_assert(!member_is_bridge(rig.member, SPAN(SERVER)));
}

/* A server relays a message of hop 0 before it reads the replies behind it. */
TEST(only_the_first_bridge_entry_is_relayed_at_once)
{
    start(true);
    ck_assert_ptr_nonnull(strstr(
        rig_last(&rig, dialed, BRIDGE_ENTRY_PREFIX)->text, "\"hop_count\":0,\"max_hops\":5"));
    (void)server_dials();
    rig_forget(&rig);
    rig_run(&rig, 25 * SEC_NS);
    ck_assert_uint_gt(rig_count(&rig, dialed, "\"hop_count\":1,\"max_hops\":6"), 1);
    ck_assert_uint_eq(rig_count(&rig, dialed, "\"hop_count\":0,\"max_hops\":5"), 0);
}

TEST(a_removal_is_relayed_in_the_background)
{
    start(true);
    const struct function_key key = rig_function_key("f", RIG_URL, RIG_CLUSTER);
    ck_assert_int_eq(rig_offer(&rig, "f", NULL), CATALOG_OK);
    rig_flush(&rig);
    ck_assert_int_eq(
        member_withdraw(rig.member, &key.identity, &key.resources, PRUNE_OPERATOR), CATALOG_OK);
    rig_flush(&rig);
    ck_assert_ptr_nonnull(
        strstr(rig_last(&rig, dialed, "\"function_removals\":[{")->text, "\"hop_count\":1,"));
}

TEST(a_restarted_bridge_reuses_no_sequence_number)
{
    start(true);
    const char *text = rig_last(&rig, dialed, BRIDGE_ENTRY_PREFIX)->text;
    long long number =
        strtoll(strstr(text, "\"sequence_number\":") + strlen("\"sequence_number\":"), NULL, 10);
    ck_assert_int_gt(number, RIG_EPOCH_NS / (int64_t)MS_NS);
}

#define OTHER "ws://other:1"

/* A server that is no seed. */
static struct conn_id
meet_other(void)
{
    rig_gossip(&rig, dialed, SERVER,
        rig_text(&rig, "\"nodes\":[%s]", rig_node(&rig, OTHER, RIG_CLUSTER, 0)));
    struct conn_id conn = rig_open(&rig, OTHER);
    rig_hear_span(&rig, conn, SPAN(STATUS_OF(OTHER, RIG_CLUSTER)));
    return conn;
}

/* Refuse the dials of OTHER for this long, while the seed stays connected if it is. Returns the longest time without a dial. */
static uint64_t
refuse_other_for(uint64_t duration_ns)
{
    const struct instant end = instant_after(rig.now.mono, duration_ns);
    struct instant dialed_at = rig.now.mono;
    uint64_t longest_ns = 0;
    while (!instant_reached(end, rig.now.mono)) {
        if (rig_dial(&rig, OTHER) != NULL) {
            rig_refuse(&rig, OTHER);
            dialed_at = rig.now.mono;
        }
        if (rig_conn(&rig, dialed)->open) {
            rig_hear_span(&rig, dialed, SPAN(STATUS_OF(SERVER, RIG_CLUSTER)));
        }
        rig_run(&rig, 500 * MS_NS);
        longest_ns = max_u64(longest_ns, instant_between(dialed_at, rig.now.mono));
        if (rig_dial(&rig, OTHER) == NULL && rig_dial(&rig, SERVER) == NULL) {
            rig_forget(&rig);
        }
    }
    return longest_ns;
}

static bool
shows_other(void)
{
    struct member_node node;
    bool is_shown = false;
    for (size_t cursor = 0; member_next_node(rig.member, &cursor, rig.now, &node);) {
        is_shown = is_shown || span_is(node.url, OTHER);
    }
    return is_shown;
}

TEST(a_bridge_without_servers_keeps_dialing_the_last_one)
{
    start(true);
    struct conn_id conn = meet_other();
    rig_end(&rig, dialed);
    rig_end(&rig, conn);
    ck_assert_uint_le(refuse_other_for(MEMBER_SERVER_AWAITED_NS + 20 * SEC_NS), SEC_NS);
    ck_assert(shows_other());
    meet();
    (void)refuse_other_for(10 * SEC_NS);
    rig_run(&rig, 20 * SEC_NS);
    ck_assert_ptr_null(rig_dial(&rig, OTHER));
}

TEST_LOOP(a_server_that_has_died_or_said_goodbye_is_dialed_for_a_limited_time, 0, 2)
{
    start(true);
    struct conn_id conn = meet_other();
    if (_i == 1) {
        rig_goodbye(&rig, conn, OTHER, RIG_CLUSTER);
    }
    rig_end(&rig, conn);
    ck_assert_uint_le(refuse_other_for(MEMBER_SERVER_AWAITED_NS - SEC_NS), SEC_NS);
    ck_assert(!shows_other());
    ck_assert_uint_ge(refuse_other_for(40 * SEC_NS), 30 * SEC_NS);
}

TEST_LOOP(an_address_that_another_cluster_has_taken_is_not_dialed_again, 0, 2)
{
    start(true);
    rig_end(&rig, meet_other());
    (void)refuse_other_for(5 * SEC_NS);
    struct conn_id conn = rig_open(&rig, OTHER);
    rig_hear(&rig, conn, "%s",
        _i == 0 ? STATUS_OF(OTHER, "other")
                : "{\"r\":null,\"u\":\"u\",\"error\":{\"code\":1003,\"message\":\"Connection "
                  "rejected: cluster_id mismatch. Local: other\"}}");
    rig_end(&rig, conn);
    ck_assert_uint_ge(refuse_other_for(40 * SEC_NS), 40 * SEC_NS);
}

TEST(nodes_get_the_bridge_entry_and_no_removal_beside_servers)
{
    start(true);
    struct conn_id node = rig_peer_in(&rig, "ws://node:1");
    rig_forget(&rig);
    rig_run(&rig, 15 * SEC_NS);
    ck_assert_uint_gt(rig_count(&rig, node, BRIDGE_ENTRY_PREFIX), 0);
    ck_assert_uint_eq(rig_count(&rig, node, REMOVAL), 0);
}

TEST(a_server_of_another_cluster_is_told_to_forget_the_bridge)
{
    start(true);
    struct conn_id foreign = rig_accept(&rig);
    rig_hear_span(&rig, foreign, SPAN(STATUS_OF("ws://foreign:1", "other")));
    ck_assert_uint_eq(rig_count(&rig, foreign, REMOVAL), 1);
    ck_assert(rig_conn(&rig, foreign)->closing);
}

TEST(status_names_only_our_own_url)
{
    start(true);
    rig_run(&rig, 6 * SEC_NS);
    ck_assert_uint_gt(rig_count(&rig, dialed, "advertised_urls"), 0);
    ck_assert_uint_eq(rig_count(&rig, dialed, "\"advertised_urls\":[\"" SERVER), 0);
}
