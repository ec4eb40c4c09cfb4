/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_ordering.c - a removal is repeated once a server has read the advertisements on its own connection. */
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER "ws://server:1"
#define SERVER_STATUS                                                                              \
    "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER    \
    "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"metrics\":{\"route_metrics\":{}}}}"

#define ECHO_ID    MEMBER_CHECK_ID_PREFIX "order-"
#define REMOVAL    "\"function_removals\":[{"
#define OFFER_OF_A "\"functions\":[{\"identity\":{\"name\":\"a\""

static struct rig rig;
static struct conn_id dialed;
static struct conn_id inbound;

static unsigned long long echo_number;

static void
note_echo(void)
{
    ck_assert_uint_eq(rig_count(&rig, inbound, ECHO_ID), 1);
    echo_number = strtoull(
        strstr(rig_last(&rig, inbound, ECHO_ID)->text, ECHO_ID) + strlen(ECHO_ID), NULL, 10);
}

static void
answer_echo(unsigned long long number)
{
    rig_hear(&rig, inbound,
        "{\"role\":\"fabric-message\",\"payload\":{\"message_id\":\"m\",\"topic\":\"t\","
        "\"message_type\":\"rpc\",\"headers\":{\"correlation_id\":\"c\",\"routing_path\":[\"" SERVER
        "\"]},\"payload\":{\"kind\":\"rpc-response\",\"request_id\":\"" ECHO_ID
        "%llu\",\"success\":true,\"result\":[]}}}",
        number);
}

static void
offer(const char *name)
{
    ck_assert_int_eq(rig_offer(&rig, name, NULL), CATALOG_OK);
    rig_flush(&rig);
}

static void
withdraw(const char *name)
{
    const struct function_key key = rig_function_key(name, RIG_URL, RIG_CLUSTER);
    ck_assert_int_eq(
        member_withdraw(rig.member, &key.identity, &key.resources, PRUNE_OPERATOR), CATALOG_OK);
    rig_flush(&rig);
}

static void
server_dials(void)
{
    inbound = rig_accept(&rig);
    rig_hear_span(&rig, inbound, SPAN(SERVER_STATUS));
}

/* The server gets the functions `a` and `b` on both connections. Then `a` is withdrawn. */
static void
start(bool server_dials_first)
{
    static const struct span seed = { (const uint8_t *)SERVER, sizeof(SERVER) - 1 };
    rig_init(&rig);
    rig.config.seeds = (struct text_list){ &seed, 1 };
    rig_start(&rig);
    offer("a");
    offer("b");
    if (server_dials_first) {
        server_dials();
    }
    dialed = rig_open(&rig, SERVER);
    rig_hear_span(&rig, dialed, SPAN(SERVER_STATUS));
    if (!server_dials_first) {
        server_dials();
    }
    rig_forget(&rig);
    withdraw("a");
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 1);
    note_echo();
    rig_forget(&rig);
}

static void
tear_down(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(NULL, tear_down)

TEST_LOOP(a_removal_is_repeated_after_the_echo_and_later_ones_are_not, 0, 2)
{
    start(_i == 1);
    rig_run(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, REMOVAL), 0);
    answer_echo(echo_number);
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 1);
    withdraw("b");
    rig_run(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 2);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, ECHO_ID), 0);
}

TEST(a_function_that_has_returned_is_not_removed_again)
{
    start(false);
    offer("a");
    answer_echo(echo_number);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, REMOVAL), 0);
}

static void
relay_removal(const char *name)
{
    rig_gossip(&rig, dialed, SERVER,
        rig_text(&rig, "\"function_removals\":[%s]", rig_key(&rig, name, RIG_URL, RIG_CLUSTER)));
    rig_run(&rig, 100 * MS_NS);
}

TEST(a_late_echo_of_a_removal_is_corrected_twice)
{
    start(false);
    offer("a");
    rig_forget(&rig);
    relay_removal("a");
    ck_assert_uint_eq(rig_count(&rig, dialed, OFFER_OF_A), 1);
    relay_removal("b"); /* its batch must not take the repetition along */
    rig_forget(&rig);
    rig_run(&rig, 5 * SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, OFFER_OF_A), 1);
}

TEST(a_removal_is_repeated_when_the_connection_closes)
{
    start(false);
    rig_end(&rig, inbound);
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 1);
}

TEST(a_removal_is_repeated_if_no_echo_comes)
{
    start(false);
    for (uint32_t i = 0; i < 8; i++) {
        rig_run(&rig, 5 * SEC_NS);
        rig_hear_span(&rig, dialed, SPAN(SERVER_STATUS));
        rig_hear_span(&rig, inbound, SPAN(SERVER_STATUS));
    }
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 1);
}

TEST(an_earlier_echo_does_not_confirm_later_advertisements)
{
    start(false);
    unsigned long long first = echo_number;
    rig_end(&rig, dialed);
    offer("c");
    dialed = rig_open(&rig, SERVER);
    rig_hear_span(&rig, dialed, SPAN(SERVER_STATUS));
    withdraw("c");
    note_echo();
    rig_forget(&rig);
    answer_echo(first);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, REMOVAL), 0);
    answer_echo(echo_number);
    ck_assert_uint_eq(rig_count(&rig, dialed, REMOVAL), 1);
}

TEST(a_pending_repetition_is_freed)
{
    start(false);
    withdraw("b");
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, ECHO_ID), 0);
}
