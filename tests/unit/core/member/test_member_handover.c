/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_handover.c - what a member hands to its next process, and what that process does with it. */
#include <stdlib.h>

#include "core/limits.h"
#include "core/member/server/handover_note.h"
#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define SERVER "ws://server:1"
#define NODE   "ws://node:1"

static struct rig rig;

static const char *
call_of(const char *url)
{
    return rig_text(&rig,
        "{\"role\":\"fabric-message\",\"payload\":{\"message_id\":\"r1\",\"topic\":"
        "\"mpreg.rpc.execute.own.f\",\"message_type\":\"rpc\",\"headers\":{\"correlation_id\":"
        "\"r1\",\"source_cluster\":\"c1\",\"routing_path\":[\"%s\"]},\"payload\":{\"kind\":"
        "\"rpc-request\",\"request_id\":\"r1\",\"command\":\"own.f\",\"reply_to\":\"%s\"}}}",
        url, url);
}

static void
call(struct conn_id conn, const char *url)
{
    rig_hear_span(&rig, conn, span_from_text(call_of(url)));
}

static void
server_status(struct conn_id conn, const char *cluster, const char *instance)
{
    rig_hear(&rig, conn,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER
        "\",\"cluster_id\":\"%s\",\"instance_id\":\"%s\",\"metrics\":{\"route_metrics\":{}}}}",
        cluster, instance);
}

static void
answer_dial(const char *cluster, const char *instance)
{
    rig_await_dial(&rig, SERVER);
    server_status(rig_open(&rig, SERVER), cluster, instance);
}

/* Returns the connection that the server has opened. */
static struct conn_id
start_beside_server(void)
{
    rig_init(&rig);
    rig_start(&rig);
    struct conn_id conn = rig_accept(&rig);
    server_status(conn, RIG_CLUSTER, "one");
    answer_dial(RIG_CLUSTER, "one");
    return conn;
}

static void
announce(uint64_t grace_ns)
{
    member_allow_handover(rig.member);
    rig_begin(&rig);
    member_announce_stop(rig.member, grace_ns);
    rig_perform(&rig);
}

/* The ACTION_HAND_OVER for `conn`, or NULL. */
static const struct action *
leave(struct conn_id conn)
{
    rig_begin(&rig);
    member_leave(rig.member);
    for (uint32_t i = 0; i < rig.actions.count; i++) {
        const struct action *action = &rig.actions.list[i];
        if (action->kind == ACTION_HAND_OVER && conn_equal(action->conn, conn)) {
            return action;
        }
    }
    return NULL;
}

static void
expect_note(const struct action *action, bool borrowed, const char *instance)
{
    struct handover_note note;
    ck_assert_ptr_nonnull(action);
    ck_assert(handover_note_decode(action->note, &note));
    ck_assert_int_eq(note.borrowed, borrowed);
    ck_assert(span_is(note.url, SERVER) && span_is(note.instance_id, instance));
}

static struct conn_id
start_and_inherit(struct span note)
{
    rig_init(&rig);
    rig_start(&rig);
    const struct event event = {
        .kind = EVENT_ACCEPTED, .conn = rig_next_conn(&rig), .bytes = note
    };
    rig_step(&rig, &event);
    return event.conn;
}

/* Version 1 of the format. */
#define NOTE_READ     "\0\0\x0d" SERVER "one"
#define NOTE_BORROWED "\1\0\x0d" SERVER

TEST(new_calls_of_a_server_go_to_the_next_process)
{
    struct conn_id conn = start_beside_server();
    struct conn_id node = rig_peer_in(&rig, NODE);
    announce(10 * SEC_NS);
    call(conn, SERVER);
    ck_assert_uint_eq(rig.call_count, 0);
    call(node, NODE);
    ck_assert_uint_eq(rig.call_count, 1);
    ck_assert(!rig_conn(&rig, conn)->closing);
    const struct action *action = leave(conn);
    ck_assert(span_equal(action->note, SPAN(NOTE_READ)));
    ck_assert_uint_eq(action->timeout_ns, 10 * SEC_NS);
    ck_assert_uint_eq(action->part_count, 1);
    ck_assert(span_is(action->parts[0], call_of(SERVER)));
    rig_destroy(&rig);
}

/* A server that has seen a close frame drops its unread messages as soon as it fails to send one. */
TEST(after_a_goodbye_the_server_closes_first)
{
    rig_init(&rig);
    rig_start(&rig);
    struct conn_id accepted = rig_accept(&rig);
    server_status(accepted, RIG_CLUSTER, "one");
    struct conn_id dialed = rig_open(&rig, SERVER);
    server_status(dialed, RIG_CLUSTER, "one");
    announce(0);
    rig_begin(&rig);
    member_leave(rig.member);
    rig_perform(&rig);
    ck_assert_uint_eq(rig_count(&rig, dialed, "GOODBYE"), 1);
    ck_assert(!rig_conn(&rig, dialed)->closing && !rig_conn(&rig, accepted)->closing);
    rig_end(&rig, dialed);
    ck_assert(rig_conn(&rig, accepted)->closing);
    rig_end(&rig, accepted);
    ck_assert(member_gone(rig.member));
    rig_destroy(&rig);
}

TEST(a_borrowed_connection_is_noted_as_such)
{
    (void)start_beside_server();
    announce(60 * SEC_NS);
    struct conn_id borrowed = rig_accept(&rig);
    call(borrowed, SERVER);
    const struct action *action = leave(borrowed);
    expect_note(action, true, "one");
    ck_assert_uint_eq(action->part_count, 1);
    ck_assert_uint_eq(action->timeout_ns, 20 * SEC_NS);
    rig_destroy(&rig);
}

TEST(a_stop_for_good_hands_nothing_over)
{
    struct conn_id conn = start_beside_server();
    announce(0);
    call(conn, SERVER);
    ck_assert_uint_eq(rig.call_count, 1);
    ck_assert_ptr_null(leave(conn));
    rig_destroy(&rig);
}

TEST(a_call_that_its_server_has_given_up_is_left_out)
{
    struct conn_id conn = start_beside_server();
    announce(10 * SEC_NS);
    call(conn, SERVER);
    rig_run(&rig, 30 * SEC_NS);
    call(conn, SERVER);
    ck_assert_uint_eq(leave(conn)->part_count, 1);
    rig_destroy(&rig);
}

TEST(calls_beyond_the_limit_are_taken_at_once)
{
    const size_t size = DEFERRED_SIZE_MAX / 8;
    struct conn_id conn = start_beside_server();
    char *padded = malloc(size);
    const char *text = call_of(SERVER);
    memset(padded, ' ', size);
    memcpy(padded, text, strlen(text));
    announce(10 * SEC_NS);
    for (int i = 0; i < 9; i++) {
        rig_hear_span(&rig, conn, span_from(padded, size));
    }
    free(padded);
    ck_assert_uint_eq(rig.call_count, 1);
    ck_assert_uint_eq(leave(conn)->part_count, 8);
    rig_destroy(&rig);
}

TEST_LOOP(an_inherited_connection_is_read_once_the_server_is_dialed, 0, 2)
{
    bool borrowed = _i == 1;
    struct conn_id conn = start_and_inherit(borrowed ? SPAN(NOTE_BORROWED) : SPAN(NOTE_READ));
    ck_assert(!rig_conn(&rig, conn)->resumed);
    answer_dial(RIG_CLUSTER, "one");
    ck_assert(rig_conn(&rig, conn)->resumed);
    call(conn, SERVER);
    ck_assert_uint_eq(rig.call_count, 1);
    /* A server closes a connection that it reads if nothing comes there for a minute. */
    server_status(conn, RIG_CLUSTER, "one");
    ck_assert_uint_eq(rig_count(&rig, conn, ""), !borrowed);
    rig_destroy(&rig);
}

TEST(an_inherited_connection_of_a_replaced_server_is_closed)
{
    struct conn_id conn = start_and_inherit(SPAN(NOTE_READ));
    answer_dial(RIG_CLUSTER, "two");
    ck_assert(rig_conn(&rig, conn)->closing && !rig_conn(&rig, conn)->resumed);
    rig_destroy(&rig);
}

TEST(an_inherited_connection_of_a_foreign_server_is_never_read)
{
    struct conn_id conn = start_and_inherit(SPAN(NOTE_READ));
    answer_dial("foreign", "one");
    rig_run(&rig, 120 * SEC_NS);
    ck_assert(rig_conn(&rig, conn)->closing && !rig_conn(&rig, conn)->resumed);
    rig_destroy(&rig);
}

TEST(an_inherited_connection_that_was_not_read_yet_is_passed_on)
{
    struct conn_id conn = start_and_inherit(SPAN(NOTE_BORROWED));
    announce(10 * SEC_NS);
    expect_note(leave(conn), true, "");
    rig_destroy(&rig);
}

TEST_LOOP(a_malformed_note_closes_the_connection, 0, 3)
{
    const struct span notes[] = { SPAN("\0"), SPAN("\0\0\0one"), SPAN("\0\0\x0e" SERVER) };
    struct conn_id conn = start_and_inherit(notes[_i]);
    ck_assert(rig_conn(&rig, conn)->closing);
    rig_destroy(&rig);
}
