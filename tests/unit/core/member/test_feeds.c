/* SPDX-License-Identifier: Apache-2.0 */
/* test_feeds.c - the connection of a feed to an MPREG server: congestion, failures and idleness. */
#include <stdlib.h>

#include "core/member/topics/feeds.h"
#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER "ws://server:1"
#define STATUS_OF_SERVER                                                                           \
    "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER    \
    "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"metrics\":{\"route_metrics\":{}}}}"

static struct rig rig;
static struct conn_id peer;
static struct conn_id own;
static struct feed_account account;
static uint64_t expired; /* with the label that publish() gives */
static uint64_t unconfirmed;
static uint64_t discarded;
static enum feed_patience patience;

static void
count_drops(
    const struct feed_account *of, struct span label, enum feed_drop_reason reason, uint64_t count)
{
    ck_assert_ptr_eq(of, &account);
    ck_assert(span_is(label, "label"));
    expired += reason == FEED_DROP_EXPIRED ? count : 0;
    discarded += reason == FEED_DROP_DISCARDED ? count : 0;
    unconfirmed += reason == FEED_DROP_UNCONFIRMED ? count : 0;
}

static enum member_call_result
publish(const char *payload, bool may_queue)
{
    const struct feed_publication publication = {
        .message = { .topic = SPAN("t"),
            .message_id = SPAN("m"),
            .headers = SPAN("{}"),
            .payload = span_from_text(payload) },
        .label = SPAN("label"),
        .account = &account,
        .patience = patience,
        .may_queue = may_queue,
    };
    rig_begin(&rig);
    enum member_call_result result = feeds_send(rig.member, SPAN(SERVER), &publication);
    rig_perform(&rig);
    return result;
}

/* The server's peer connection stays alive. */
static void
run_seconds(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        rig_hear_span(&rig, peer, SPAN(STATUS_OF_SERVER));
        rig_run(&rig, SEC_NS);
    }
}

static void
tell(enum event_kind kind, const char *reason)
{
    rig_conn(&rig, own)->open = kind != EVENT_CLOSED;
    rig_step(&rig, &(struct event){ .kind = kind, .conn = own, .reason = span_from_text(reason) });
}

static void
fence(void)
{
    rig_begin(&rig);
    feeds_fence(rig.member, &account);
    rig_perform(&rig);
}

static void
answer_fence(void)
{
    rig_hear_span(&rig, own, SPAN("{\"r\":{},\"u\":\"bridge-check-fence\"}"));
}

static void
start(void)
{
    static const struct span seed = { (const uint8_t *)SERVER, sizeof(SERVER) - 1 };
    rig_init(&rig);
    rig.config.seeds = (struct text_list){ &seed, 1 };
    rig_start(&rig);
    account = (struct feed_account){ .dropped = count_drops };
    expired = unconfirmed = discarded = 0;
    patience = FEED_IMPATIENT;
    peer = rig_open(&rig, SERVER);
    run_seconds(1);
    ck_assert_int_eq(publish("\"first\"", true), MEMBER_CALL_OK);
    own = rig_open_identified(&rig, SERVER);
}

static void
stop(void)
{
    rig_destroy(&rig);
    ck_assert_uint_eq(account.queued_size, 0);
}

TEST_FIXTURE(start, stop)

TEST(a_server_is_fed_on_a_connection_of_its_own_and_relays_nothing)
{
    ck_assert_uint_eq(rig_count(&rig, peer, "\"first\""), 0);
    ck_assert_ptr_nonnull(strstr(rig_last(&rig, own, "\"first\"")->text,
        "\"routing_path\":[],\"federation_path\":[\"c1\"],\"hop_budget\":-1"));
}

TEST(congestion_queues_within_the_allowance_and_expires)
{
    tell(EVENT_CONGESTED, NULL);
    ck_assert_int_eq(publish("\"old\"", true), MEMBER_CALL_OK);
    ck_assert_int_eq(publish("\"refused\"", false), MEMBER_CALL_CONGESTED);
    run_seconds(31);
    ck_assert_int_eq(publish("\"new\"", true), MEMBER_CALL_OK);
    tell(EVENT_DRAINED, NULL);
    ck_assert_uint_eq(rig_count(&rig, own, "pubsub"), 2);
    ck_assert_uint_eq(rig_count(&rig, own, "\"new\""), 1);
    ck_assert_uint_eq(expired, 1);
}

TEST_LOOP(a_blocked_server_gets_time_to_deliver_what_it_has_read, 0, 2)
{
    run_seconds(6);
    answer_fence();
    ck_assert_int_eq(publish("\"blocked\"", true), MEMBER_CALL_OK);
    tell(EVENT_CONGESTED, NULL);
    run_seconds(40);
    tell(EVENT_CLOSED,
        _i == 0 ? "keepalive ping timeout" : "nothing heard for 40 s, not even a pong");
    ck_assert_uint_eq(expired, 1);
    run_seconds(40);
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    ck_assert_ptr_null(rig_dial(&rig, SERVER));
    run_seconds(6);
    ck_assert_uint_eq(rig_count(&rig, rig_open_identified(&rig, SERVER), "\"later\""), 1);
}

TEST(a_server_that_was_cut_off_is_not_taken_for_a_blocked_one)
{
    run_seconds(6);
    answer_fence();
    ck_assert_int_eq(publish("\"cut off\"", true), MEMBER_CALL_OK);
    rig_run(&rig, 20 * SEC_NS);
    run_seconds(10);
    tell(EVENT_CLOSED, "keepalive ping timeout");
    ck_assert_uint_eq(expired, 0);
    ck_assert_uint_eq(unconfirmed, 1);
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    ck_assert_ptr_nonnull(rig_dial(&rig, SERVER));
}

TEST(another_close_and_a_refused_dial_are_followed_by_a_dial)
{
    tell(EVENT_CLOSED, "reset");
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    ck_assert_ptr_nonnull(rig_dial(&rig, SERVER));
    rig_refuse(&rig, SERVER);
    ck_assert_ptr_null(rig_dial(&rig, SERVER));
    ck_assert_uint_eq(rig_count(&rig, rig_open_identified(&rig, SERVER), "\"later\""), 1);
}

TEST(dials_that_keep_failing_are_shown_until_one_succeeds)
{
    tell(EVENT_CLOSED, "reset");
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    for (int i = 0; i < 3; i++) {
        ck_assert_uint_eq(feeds_dial_error(rig.member, SPAN(SERVER)).size, 0);
        (void)rig_await_dial(&rig, SERVER);
        rig_refuse(&rig, SERVER);
    }
    ck_assert_uint_gt(feeds_dial_error(rig.member, SPAN(SERVER)).size, 0);
    (void)rig_open_identified(&rig, SERVER);
    ck_assert_uint_eq(feeds_dial_error(rig.member, SPAN(SERVER)).size, 0);
}

TEST(a_fence_follows_the_queue_and_confirms_only_what_was_before_it)
{
    tell(EVENT_CONGESTED, NULL);
    ck_assert_int_eq(publish("\"queued\"", true), MEMBER_CALL_OK);
    fence();
    ck_assert_uint_eq(rig_count(&rig, own, "resolver_cache_stats"), 0);
    tell(EVENT_DRAINED, NULL);
    ck_assert_uint_eq(rig_count(&rig, own, "resolver_cache_stats"), 1);
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    ck_assert(!feeds_are_fenced(&account));
    answer_fence();
    ck_assert(feeds_are_fenced(&account));
    fence();
    tell(EVENT_CLOSED, "reset");
    ck_assert(feeds_are_fenced(&account));
    ck_assert_uint_eq(unconfirmed, 1);
}

TEST(an_idle_connection_closes_before_the_server_would_close_it)
{
    run_seconds(40);
    ck_assert(!rig_conn(&rig, own)->closing);
    run_seconds(15);
    ck_assert(rig_conn(&rig, own)->closing);
}

TEST(nothing_more_enters_the_connection_of_a_silent_server_until_it_answers)
{
    rig_run(&rig, 20 * SEC_NS);
    ck_assert_int_eq(publish("\"waits\"", true), MEMBER_CALL_OK);
    run_seconds(6);
    ck_assert_uint_eq(rig_count(&rig, own, "\"waits\""), 0);
    answer_fence();
    rig_run(&rig, MS_NS);
    ck_assert_uint_eq(rig_count(&rig, own, "\"waits\""), 1);
}

/* The server is silent for so long. Then one publication of each kind is queued, and its peer connection ends. */
static void
lose_server_after(uint64_t silence_ns)
{
    tell(EVENT_CONGESTED, NULL);
    rig_run(&rig, silence_ns);
    ck_assert_int_eq(publish("\"impatient\"", true), MEMBER_CALL_OK);
    patience = FEED_PRESUMED;
    ck_assert_int_eq(publish("\"presumed\"", true), MEMBER_CALL_OK);
    patience = FEED_PATIENT;
    ck_assert_int_eq(publish("\"patient\"", true), MEMBER_CALL_OK);
    fence();
    rig_conn(&rig, peer)->open = false;
    rig_step(
        &rig, &(struct event){ .kind = EVENT_CLOSED, .conn = peer, .reason = SPAN("timeout") });
    ck_assert(feeds_are_fenced(&account));
}

TEST(a_server_that_closes_without_a_silence_gets_no_parked_feed)
{
    lose_server_after(SEC_NS);
    ck_assert_uint_eq(discarded, 2);
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_NOT_CONNECTED);
}

TEST(a_parked_feed_holds_up_no_fence_and_counts_what_runs_out)
{
    lose_server_after(20 * SEC_NS);
    ck_assert_uint_eq(discarded, 1);
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    patience = FEED_IMPATIENT;
    ck_assert_int_eq(publish("\"refused\"", true), MEMBER_CALL_NOT_CONNECTED);
    fence();
    ck_assert(feeds_are_fenced(&account));
    rig_run(&rig, 36 * SEC_NS);
    ck_assert_uint_eq(discarded, 3);
    ck_assert_uint_eq(account.queued_size, 0);
}

/* Row 0: the account has gone on. Row 1: another one has. */
TEST_LOOP(a_silent_server_that_returns_gets_what_has_waited, 0, 2)
{
    lose_server_after(20 * SEC_NS);
    if (_i == 0) {
        feeds_restart(rig.member, &account);
    } else {
        feeds_drop(rig.member, &account, true);
    }
    peer = rig_open(&rig, SERVER);
    run_seconds(1);
    ck_assert_int_eq(publish("\"later\"", true), MEMBER_CALL_OK);
    own = rig_open_identified(&rig, SERVER);
    ck_assert_uint_eq(rig_count(&rig, own, "pubsub"), _i == 0 ? 3 : 1);
    ck_assert_ptr_nonnull(strstr(rig_last(&rig, own, "pubsub")->text, "\"later\""));
    ck_assert_uint_eq(discarded, _i == 0 ? 1 : 2);
}

TEST(what_comes_again_does_not_overtake_what_a_connection_has_lost)
{
    tell(EVENT_CONGESTED, NULL);
    ck_assert_int_eq(publish("\"kept\"", true), MEMBER_CALL_OK);
    patience = FEED_PATIENT;
    ck_assert_int_eq(publish("\"live\"", true), MEMBER_CALL_OK);
    tell(EVENT_CLOSED, "reset");
    own = rig_open_identified(&rig, SERVER);
    ck_assert_uint_eq(rig_count(&rig, own, "pubsub"), 1);
    ck_assert_uint_eq(rig_count(&rig, own, "\"live\""), 1);
    ck_assert(unconfirmed == 1 && discarded == 1);
}
