/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_stale_dial.c - a server gets a GOODBYE for our own URL only if it is proven to send to another process. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/member/member_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER "ws://server:1"
#define STATUS_OF_SERVER                                                                           \
    "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER    \
    "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"metrics\":{\"route_metrics\":{}}}}"

static struct rig rig;
static struct conn_id dialed;

static void
meet(void)
{
    rig_await_dial(&rig, SERVER);
    dialed = rig_open(&rig, SERVER);
    rig_hear_span(&rig, dialed, SPAN(STATUS_OF_SERVER));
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

static void
acknowledge(const char *u)
{
    rig_hear(&rig, dialed, "{\"r\":\"STATUS\",\"error\":null,\"u\":\"%s\"}", u);
}

static void
send_snapshot(void)
{
    rig_gossip(&rig, dialed, SERVER,
        rig_text(&rig, "\"functions\":[%s]", rig_function(&rig, "echo", SERVER, RIG_CLUSTER, 0)));
}

static void
probe_in_vain(void)
{
    rig_run(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, "echos"), 1);
    acknowledge("stale-dial");
}

static size_t
goodbyes(void)
{
    rig_run(&rig, SEC_NS);
    return rig_count(&rig, dialed, "GOODBYE");
}

TEST(a_server_that_sends_its_snapshot_is_not_probed)
{
    start(false);
    send_snapshot();
    ck_assert_uint_eq(goodbyes(), 0);
    ck_assert_uint_eq(rig_count(&rig, dialed, "echos"), 0);
    rig_destroy(&rig);
}

TEST(a_slow_server_gets_no_goodbye)
{
    start(false);
    rig_run(&rig, 20 * SEC_NS);
    acknowledge("an earlier STATUS");
    ck_assert_uint_eq(goodbyes(), 0);
    send_snapshot();
    acknowledge("stale-dial");
    ck_assert_uint_eq(goodbyes(), 0);
    rig_destroy(&rig);
}

TEST(a_server_that_has_just_dialed_us_gets_no_goodbye)
{
    start(false);
    probe_in_vain();
    rig_hear_span(&rig, rig_accept(&rig), SPAN(STATUS_OF_SERVER));
    ck_assert_uint_eq(goodbyes(), 0);
    rig_destroy(&rig);
}

TEST(a_lost_snapshot_is_fetched_with_a_new_connection)
{
    start(false);
    struct conn_id first = dialed;
    rig_gossip(&rig, dialed, SERVER, "");
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 0);
    ck_assert(!rig_conn(&rig, first)->closing);
    meet();
    ck_assert(rig_conn(&rig, first)->closing && !rig_conn(&rig, dialed)->closing);
    rig_destroy(&rig);
}

TEST(a_bridge_waits_for_an_offer_and_repeats_it_after_the_goodbye)
{
    start(true);
    probe_in_vain();
    ck_assert_uint_eq(rig_count(&rig, dialed, "catalog_query"), 0);
    ck_assert_uint_eq(goodbyes(), 0);
    ck_assert_uint_eq(rig_count(&rig, dialed, "catalog_query"), 1);
    ck_assert_uint_gt(member_catalog_pending_until(rig.member).ns, rig.now.mono.ns);
    rig_offer(&rig, "own.f", &rig);
    rig_flush(&rig);
    rig_forget(&rig);
    ck_assert_uint_eq(goodbyes(), 1);
    ck_assert_uint_eq(rig_count(&rig, dialed, "\"functions\":[{"), 1);
    rig_destroy(&rig);
}

static const char *
bridge_entry(const char *url, const char *cluster)
{
    return rig_text(&rig,
        "{\"subscription_id\":\"" BRIDGE_ENTRY_PREFIX
        "%s\",\"node_id\":\"%s\",\"cluster_id\":\"%s\","
        "\"patterns\":[],\"tags\":[\"" MEMBER_CAPABILITY_BRIDGE "\"]}",
        url, url, cluster);
}

static void
answer_query(const char *result, const char *error)
{
    rig_hear(&rig, dialed, "{\"r\":%s,\"error\":%s,\"u\":\"stale-dial-bridges\"}", result, error);
}

static const char *
listing(const char *items)
{
    return rig_text(&rig, "{\"catalog_query\":{\"items\":[%s]}}", items);
}

TEST(a_bridge_learns_its_siblings_from_a_server_that_sends_elsewhere)
{
    start(true);
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 0);
    ck_assert(!member_has_bridge_list(rig.member));
    answer_query(
        listing(rig_text(&rig, "%s,%s,%s,7", bridge_entry(RIG_URL, RIG_CLUSTER),
            bridge_entry("ws://sibling:1", RIG_CLUSTER), bridge_entry("ws://foreign:1", "other"))),
        "null");
    ck_assert(member_has_bridge_list(rig.member));
    ck_assert(member_is_bridge(rig.member, SPAN("ws://sibling:1")));
    ck_assert(!member_is_bridge(rig.member, SPAN("ws://foreign:1")));
    ck_assert(!member_is_listed(rig.member));
    rig_await_dial(&rig, "ws://sibling:1");
    rig_destroy(&rig);
}

static const struct {
    const char *result;
    const char *error;
} query_answers[] = {
    { "{\"catalog_query\":{\"items\":[]}}", "null" },
    { "null", "{\"code\":429,\"message\":\"discovery_rate_limited\"}" },
    { "{}", "null" },
    { "{\"catalog_query\":null}", "null" },
    { "{\"catalog_query\":{\"error\":\"no\"}}", "null" },
    { "{\"catalog_query\":{\"items\":{}}}", "null" },
    { "[]", "null" },
};

static unsigned rejections;

static void
count_rejections(void *host, enum log_level level, const char *name, const struct log_field *fields,
    size_t field_count)
{
    rejections += strcmp(name, "peer.rejected_us") == 0;
    rig_on_log(host, level, name, fields, field_count);
}

TEST_LOOP(an_answer_without_our_own_entry_is_no_list_of_bridges, 0, COUNT_OF(query_answers))
{
    start(true);
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 0);
    rejections = 0;
    rig.log.write = count_rejections;
    answer_query(query_answers[_i].result, query_answers[_i].error);
    ck_assert(!member_has_bridge_list(rig.member));
    ck_assert_uint_eq(rejections, 0);
    ck_assert(!rig_conn(&rig, dialed)->closing);
    rig_hear(&rig, dialed, "{\"r\":null,\"error\":%s,\"u\":\"other\"}", query_answers[1].error);
    ck_assert_uint_eq(rejections, 1);
    rig_destroy(&rig);
}

/* A discovery resolver caches its answers by the query's arguments. */
TEST(a_later_query_has_other_arguments)
{
    char queries[2][1024];
    for (uint64_t i = 0; i < COUNT_OF(queries); i++) {
        start(true);
        rig_run(&rig, i * 2 * SEC_NS);
        probe_in_vain();
        ck_assert_uint_eq(goodbyes(), 0);
        ck_assert_uint_eq(rig_count(&rig, dialed, "catalog_query"), 1);
        for (size_t k = 0; k < rig.sent_count; k++) {
            if (strstr(rig.sent[k].text, "catalog_query") != NULL) {
                (void)snprintf(queries[i], sizeof(queries[i]), "%s", rig.sent[k].text);
            }
        }
        rig_destroy(&rig);
    }
    ck_assert_str_ne(queries[0], queries[1]);
}

TEST(a_list_with_the_entry_of_the_replaced_process_is_outdated)
{
    start(true);
    const char *before_start = rig_seconds(&rig, -(int64_t)SEC_NS);
    const char *entry = rig_text(
        &rig, "{\"advertised_at\":%s,%s", before_start, bridge_entry(RIG_URL, RIG_CLUSTER) + 1);
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 0);
    answer_query(listing(entry), "null");
    ck_assert(!member_has_bridge_list(rig.member));
    rig_destroy(&rig);
}

TEST(a_bridge_with_offers_asks_for_bridges_beside_its_goodbye)
{
    start(true);
    rig_offer(&rig, "own.f", &rig);
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 1);
    ck_assert_uint_eq(rig_count(&rig, dialed, "catalog_query"), 1);
    answer_query(listing(bridge_entry(RIG_URL, RIG_CLUSTER)), "null");
    ck_assert(member_has_bridge_list(rig.member));
    rig_destroy(&rig);
}

TEST(a_node_neither_requests_nor_accepts_a_list_of_bridges)
{
    start(false);
    answer_query(listing(bridge_entry(RIG_URL, RIG_CLUSTER)), "null");
    ck_assert(!member_has_bridge_list(rig.member));
    probe_in_vain();
    rig_run(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, dialed, "catalog_query"), 0);
    rig_destroy(&rig);
}

TEST(subscriptions_are_repeated_after_the_goodbye)
{
    start(false);
    const struct span members = SPAN("{\"subscription_id\":\"own-s\",\"patterns\":[\"x.#\"]}");
    ck_assert_int_eq(member_advertise(rig.member, ITEM_TOPIC, members, 0), ITEMS_OK);
    probe_in_vain();
    rig_forget(&rig);
    ck_assert_uint_eq(goodbyes(), 1);
    ck_assert_uint_eq(rig_count(&rig, dialed, "own-s"), 1);
    rig_destroy(&rig);
}

TEST(a_second_goodbye_waits_for_a_minute)
{
    start(false);
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 1);
    rig_end(&rig, dialed);
    rig_forget(&rig);
    meet();
    probe_in_vain();
    ck_assert_uint_eq(goodbyes(), 0);
    rig_destroy(&rig);
}

TEST_LOOP(only_the_refusal_for_another_process_contests_our_url, 0, 2)
{
    const enum isolation_reason reasons[] = { ISOLATION_URL_TAKEN, ISOLATION_OWN_URL };
    start(true);
    rig_end(&rig, dialed);
    struct conn_id refused = rig_open(&rig, SERVER);
    rig_hear(&rig, refused,
        "{\"r\":null,\"u\":\"u\",\"error\":{\"code\":1003,\"message\":\"Connection rejected: "
        "%s\"}}",
        isolation_hint(reasons[_i]));
    rig_end(&rig, refused);
    ck_assert_int_eq(member_is_url_contested(rig.member), _i == 0);
    meet();
    ck_assert(!member_is_url_contested(rig.member));
    rig_destroy(&rig);
}

/* The server dials in while a dial of ours has been open for `open_ms`. */
static const struct {
    const char *name;
    uint64_t open_ms;
    bool is_connected; /* by an older dial */
    bool dials_again;
} open_dials[] = {
    { "a dial that hangs", 1500, false, true },
    { "a dial that has just begun", 500, false, false },
    { "a dial that checks a doubted connection", 1500, true, false },
};

TEST_LOOP(a_hanging_dial_is_repeated_when_its_server_dials_in, 0, COUNT_OF(open_dials))
{
    start(false);
    send_snapshot();
    if (open_dials[_i].is_connected) {
        member_doubt(rig.member, SPAN(SERVER), 0);
        rig_tick(&rig);
    } else {
        rig_end(&rig, dialed);
    }
    rig_await_dial(&rig, SERVER)->ticket = 0;
    rig_run(&rig, open_dials[_i].open_ms * MS_NS);
    rig_hear_span(&rig, rig_accept(&rig), SPAN(STATUS_OF_SERVER));
    rig_run(&rig, 200 * MS_NS);
    const struct roster_node *node = roster_find(&rig.member->roster, SPAN(SERVER));
    ck_assert_msg(
        (rig_dial(&rig, SERVER) != NULL) == open_dials[_i].dials_again && node->dialer.ticket != 0,
        "%s", open_dials[_i].name);
    rig_destroy(&rig);
}
