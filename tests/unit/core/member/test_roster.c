/* SPDX-License-Identifier: Apache-2.0 */
/* test_roster.c - members: when they are dialed, how often, and until when they are kept. test_member_entry.c has the seeds. */
#include <stdlib.h>
#include <string.h>

#include "core/limits.h"
#include "core/member/member.h"
#include "core/member/peers/roster.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct mem mem;
static struct roster roster;
static struct prng prng;

static void
start(void)
{
    mem_init(&mem, SIZE_MAX);
    prng = (struct prng){ 3 };
    roster_init(&roster, &mem, (struct hash_key){ 1, 2 });
}

static void
stop(void)
{
    roster_destroy(&roster);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(start, stop)

static struct instant
at(uint64_t ns)
{
    return (struct instant){ ns };
}

static void
set(struct peer_text *text, const char *value)
{
    ck_assert(peer_text_set(text, span_from_text(value)));
}

TEST(a_node_is_one_however_often_it_is_wanted)
{
    struct roster_node *node = roster_ensure(&roster, SPAN("ws://a:1"));
    ck_assert_ptr_nonnull(node);
    ck_assert_ptr_eq(roster_ensure(&roster, SPAN("ws://a:1")), node);
    ck_assert_ptr_eq(roster_find(&roster, SPAN("ws://a:1")), node);
    ck_assert_ptr_null(roster_find(&roster, SPAN("ws://a:2")));
    ck_assert(span_is(peer_text_span(&addresses_best(&node->addresses)->url), "ws://a:1"));
    ck_assert_uint_eq(roster.count, 1);
}

TEST(urls_that_are_empty_or_too_long_are_no_nodes)
{
    uint8_t text[PEER_TEXT_MAX + 1];
    memset(text, 'x', sizeof(text));
    ck_assert_ptr_null(roster_ensure(&roster, SPAN("")));
    ck_assert_ptr_null(roster_ensure(&roster, span_from(text, PEER_TEXT_MAX + 1)));
    ck_assert_ptr_nonnull(roster_ensure(&roster, span_from(text, PEER_TEXT_MAX)));
}

TEST(no_more_nodes_than_the_cap)
{
    for (uint32_t i = 0; i < MEMBER_NODES_MAX; i++) {
        ck_assert_ptr_nonnull(roster_ensure(&roster, span_from(&i, sizeof(i))));
    }
    ck_assert_ptr_null(roster_ensure(&roster, SPAN("ws://one:1")));
    uint32_t first = 0;
    roster_forget_if_idle(&roster, roster_find(&roster, span_from(&first, sizeof(first))), at(1));
    ck_assert_ptr_nonnull(roster_ensure(&roster, SPAN("ws://one:1")));
}

TEST(without_memory_nothing_is_half_added)
{
    for (uint32_t i = 0; i < 40; i++) {
        struct roster_node *node = NULL;
        for (size_t spare = 0; node == NULL; spare += 16) {
            size_t used = mem.used;
            mem.cap = used + spare;
            node = roster_ensure(&roster, span_from(&i, sizeof(i)));
            ck_assert_uint_eq(roster.count, node == NULL ? i : i + 1);
            ck_assert(node != NULL || mem.used == used);
        }
    }
}

TEST(only_who_has_a_reason_is_remembered)
{
    static const struct {
        const char *name;
        struct roster_node with;
        bool kept;
    } rows[] = {
        { "nothing", { .listing = ROSTER_UNLISTED }, false },
        { "listed", { .listing = ROSTER_LISTED }, true },
        { "distant", { .listing = ROSTER_DISTANT }, true },
        { "dialed", { .dialed = { 1 } }, true },
        { "inbound", { .inbound = { 1 } }, true },
        { "being dialed", { .dialer.ticket = 1 }, true },
        { "departed", { .presence.departed_until = { 11 } }, true },
        { "departed long ago", { .presence.departed_until = { 10 } }, false },
        { "lost, and not known to be dead", { .presence.state = PRESENCE_LOST }, true },
        { "awaited", { .presence.state = PRESENCE_AWAITED }, true },
        { "remembered", { .presence.state = PRESENCE_REMEMBERED }, true },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct roster_node *node = roster_ensure(&roster, SPAN("ws://a:1"));
        node->listing = rows[i].with.listing;
        node->dialed = rows[i].with.dialed;
        node->inbound = rows[i].with.inbound;
        node->dialer = rows[i].with.dialer;
        node->presence = rows[i].with.presence;
        roster_forget_if_idle(&roster, node, at(10));
        bool kept = roster_find(&roster, SPAN("ws://a:1")) != NULL;
        ck_assert_msg(kept == rows[i].kept, "%s: got %d", rows[i].name, kept);
        roster_destroy(&roster);
        roster_init(&roster, &mem, (struct hash_key){ 1, 2 });
    }
}

#define LISTED           .listing = ROSTER_LISTED
#define PRESENCE(state_) .presence.state = (state_)
#define DUE(ns_)         .dialer.at = { (ns_) }
#define DIALING          .dialer.state = DIALER_CONNECTING, .dialer.ticket = 9

TEST(who_is_dialed_when_and_expected_to_be_connected_soon)
{
    static const struct {
        const char *name;
        struct roster_node with;
        uint64_t deadline_ns;
        bool expected; /* at 10 */
    } rows[] = {
        { "a stranger", { DUE(5) }, UINT64_MAX, false },
        { "listed", { LISTED, DUE(10) }, 10, true },
        { "listed, later", { LISTED, DUE(11) }, 11, true },
        { "dialed in vain", { LISTED, DUE(5), .dialer.failures = 1 }, 5, false },
        { "distant", { .listing = ROSTER_DISTANT, DUE(5) }, UINT64_MAX, false },
        { "who is connected to us", { PRESENCE(PRESENCE_CONNECTED), DUE(10) }, 10, true },
        { "lost, dialed in a moment", { PRESENCE(PRESENCE_LOST), DUE(11) }, 11, true },
        { "being dialed", { DIALING }, UINT64_MAX, true },
        { "being dialed again", { DIALING, .dialer.failures = 1 }, UINT64_MAX, false },
        { "who is up", { LISTED, .dialer.state = DIALER_CONNECTED }, UINT64_MAX, false },
        { "departed and awaited, so it may be restarting",
            { PRESENCE(PRESENCE_AWAITED), .presence.departed_until = { 20 }, DUE(5) }, 5, false },
        { "departed", { .presence.departed_until = { 20 }, DUE(5) }, UINT64_MAX, false },
        { "departed before", { LISTED, .presence.departed_until = { 10 }, DUE(5) }, 5, true },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct roster_node node = rows[i].with;
        addresses_set(&node.addresses, &(struct address_candidate){ .url = SPAN("ws://a:1") }, 1);
        uint64_t deadline_ns = dialer_deadline(&node.dialer, roster_next_address(&node) != NULL).ns;
        ck_assert_msg(deadline_ns == rows[i].deadline_ns, "%s: deadline %llu", rows[i].name,
            (unsigned long long)deadline_ns);
        bool expected = roster_expects(&node, at(10));
        ck_assert_msg(expected == rows[i].expected, "%s: got %d", rows[i].name, expected);
    }
}

TEST(short_lived_connections_delay_the_next_dial_until_one_lasts)
{
    struct dialer dialer = { .state = DIALER_CONNECTED };
    dialer_disconnect(&dialer, 0, at(0));
    ck_assert(dialer_is_due(&dialer, at(0)));
    for (uint32_t i = 0; i < 20; i++) {
        dialer_disconnect(&dialer, 0, at(0));
    }
    ck_assert_uint_eq(dialer.at.ns, MEMBER_DIAL_SHORT_NS);
    dialer_hurry(&dialer, &prng, at(0));
    ck_assert_uint_ge(dialer.at.ns, MEMBER_DIAL_SHORT_NS);
    dialer_disconnect(&dialer, 10 * SEC_NS, at(10 * SEC_NS));
    ck_assert_uint_eq(dialer.at.ns, 10 * SEC_NS);
}

TEST(pauses_grow_up_to_the_cap_and_start_again_after_a_success)
{
    struct dialer dialer = { .state = DIALER_WAITING };
    uint64_t most = 0;
    for (uint32_t i = 1; i <= 100; i++) {
        dialer_fail(&dialer, MEMBER_DIAL_CAP_NS, &prng, at(1000));
        ck_assert_uint_eq(dialer.failures, i);
        ck_assert_uint_ge(dialer.pause_ns, MEMBER_DIAL_BASE_NS);
        ck_assert_uint_le(dialer.pause_ns, MEMBER_DIAL_CAP_NS);
        ck_assert_uint_eq(dialer.at.ns, 1000 + dialer.pause_ns);
        most = dialer.pause_ns > most ? dialer.pause_ns : most;
    }
    ck_assert_uint_eq(most, MEMBER_DIAL_CAP_NS);
    dialer_connect(&dialer);
    ck_assert_uint_eq(dialer.failures, 0);
    dialer_fail(&dialer, MEMBER_DIAL_CAP_NS, &prng, at(0));
    ck_assert_uint_lt(dialer.pause_ns, 3 * MEMBER_DIAL_BASE_NS);
}

TEST(who_becomes_known_is_dialed_as_if_for_the_first_time)
{
    struct dialer dialer = { .state = DIALER_WAITING };
    for (uint32_t i = 0; i < 20; i++) {
        dialer_fail(&dialer, MEMBER_DIAL_CAP_NS, &prng, at(1000));
    }
    dialer_reset(&dialer, at(1001));
    ck_assert(dialer_is_due(&dialer, at(1001)));
    ck_assert_uint_eq(dialer.failures, 0);
    dialer_fail(&dialer, MEMBER_DIAL_CAP_NS, &prng, at(1001));
    ck_assert_uint_lt(dialer.pause_ns, 3 * MEMBER_DIAL_BASE_NS);
    dialer_retry(&dialer, at(5));
    dialer_reset(&dialer, at(1001));
    ck_assert_uint_eq(dialer.at.ns, 5);
}

TEST(a_departed_instance_stays_out_and_a_new_one_comes_in)
{
    struct presence presence = { .state = PRESENCE_CONNECTED };
    struct peer_text instance;
    set(&instance, "i1");
    presence_depart(&presence, &instance, at(0));
    ck_assert(presence_is_departed(&presence, SPAN("i1"), at(MEMBER_DEPARTED_NS - 1)));
    ck_assert(presence_is_departed(&presence, SPAN(""), at(MEMBER_DEPARTED_NS - 1)));
    ck_assert(!presence_is_departed(&presence, SPAN("i2"), at(MEMBER_DEPARTED_NS - 1)));
    ck_assert(!presence_is_departed(&presence, SPAN("i1"), at(MEMBER_DEPARTED_NS)));
    presence_connect(&presence);
    ck_assert(!presence_is_departed(&presence, SPAN("i1"), at(0)));
}

/* Each letter of `results` is that of one dial to the best address, and `dialed` has those addresses and the next. */
TEST(addresses_are_tried_in_the_order_of_what_has_worked)
{
    static const struct address_candidate candidates[] = {
        { { (const uint8_t *)"a", 1 }, false },
        { { (const uint8_t *)"b", 1 }, false },
        { { (const uint8_t *)"s", 1 }, true },
    };
    static const struct {
        const char *name;
        const char *results; /* Member, Other, Stranger, Nobody */
        const char *dialed;
    } rows[] = {
        { "the first that answers stays", "NMM", "abbb" },
        { "a shared address is the last resort", "NNM", "abss" },
        { "failed addresses take turns", "NNNNNN", "absabsa" },
        { "one that has answered is tried again whenever the shared one misses", "MNNONO",
            "aabsasa" },
        { "one that never answered is not", "NNOO", "absss" },
        { "an address that leads to another member becomes shared", "OM", "abb" },
        { "another cluster is worse than another member", "SOO", "absb" },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct addresses addresses = { .count = 0 };
        addresses_set(&addresses, candidates, COUNT_OF(candidates));
        for (size_t k = 0; rows[i].dialed[k] != '\0'; k++) {
            const struct span url = peer_text_span(&addresses_best(&addresses)->url);
            ck_assert_msg(url.data[0] == (uint8_t)rows[i].dialed[k], "%s: dial %zu goes to %c",
                rows[i].name, k, url.data[0]);
            if (rows[i].results[k] != '\0') {
                addresses_note(&addresses, url,
                    (enum address_result)strcspn("MOSN", (char[]){ rows[i].results[k], 0 }),
                    SPAN_NONE);
            }
            addresses_set(&addresses, candidates, COUNT_OF(candidates));
        }
    }
}

TEST(an_address_that_never_answers_delays_little_while_another_works)
{
    const struct address_candidate candidates[] = { { SPAN("own"), false },
        { SPAN("seed"), true } };
    struct addresses addresses = { .count = 0 };
    addresses_set(&addresses, candidates, COUNT_OF(candidates));
    addresses_note(&addresses, SPAN("own"), ADDRESS_REACHED_NOBODY, SPAN_NONE);
    ck_assert_uint_eq(
        addresses_dial_timeout_ns(&addresses, &addresses.items[0]), MEMBER_DIAL_TIMEOUT_NS);
    addresses_note(&addresses, SPAN("seed"), ADDRESS_REACHED_MEMBER, SPAN_NONE);
    addresses_note(&addresses, SPAN("seed"), ADDRESS_REACHED_OTHER, SPAN_NONE);
    ck_assert_uint_eq(addresses_dial_timeout_ns(&addresses, &addresses.items[0]), SEC_NS);
}

TEST(our_own_connection_is_preferred)
{
    struct roster_node node = { .dialed = { 0 } };
    ck_assert_uint_eq(roster_connection(&node).v, 0);
    node.inbound = (struct conn_id){ 2 };
    ck_assert_uint_eq(roster_connection(&node).v, 2);
    node.dialed = (struct conn_id){ 3 };
    ck_assert_uint_eq(roster_connection(&node).v, 3);
}

TEST(load_is_the_references_score)
{
    const struct instant now = { 100 * SEC_NS };
    static const struct {
        const char *name;
        struct roster_status status;
        uint64_t want;
    } rows[] = {
        { "never seen", { .known = false, .ok = true }, 1000 },
        { "fresh",
            { .known = true, .ok = true, .active_clients = 7, .received_at = { 100 * SEC_NS } },
            7 },
        { "not ok", { .known = true, .active_clients = 7, .received_at = { 100 * SEC_NS } }, 1007 },
        { "15 s old", { .known = true, .ok = true, .received_at = { 85 * SEC_NS } }, 0 },
        { "older", { .known = true, .ok = true, .received_at = { 85 * SEC_NS - 1 } }, 500 },
        { "negative",
            { .known = true, .ok = true, .active_clients = -5, .received_at = { 100 * SEC_NS } },
            0 },
        { "from the future", { .known = true, .ok = true, .received_at = { 200 * SEC_NS } }, 0 },
        { "as many as can be", { .known = true, .active_clients = INT64_MAX, .received_at = { 0 } },
            (uint64_t)INT64_MAX + 1500 },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct roster_node node = { .status = rows[i].status };
        uint64_t got = roster_load(&node, now);
        ck_assert_msg(got == rows[i].want, "%s: got %llu", rows[i].name, (unsigned long long)got);
    }
}
