/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_tunnel.c - two tunnels that are joined by their buffers. */
#include "host/link/link_tunnel.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define SIZE ((size_t)100 * 1000)

struct pair {
    struct mem mem;
    struct buf wires[2];
    struct link_tunnel *client;
    struct link_tunnel *server;
};

static void
carry(struct link_tunnel *from, struct link_tunnel *to)
{
    link_tunnel_receive(to, buf_span(from->wire));
    buf_reset(from->wire);
}

static bool
has_sent(const struct link_tunnel *tunnel, const char *text)
{
    return memmem(tunnel->wire->data, tunnel->wire->size, text, strlen(text)) != NULL;
}

/* Afterwards, the client's request is in its wire. */
static void
begin(struct pair *pair, struct span headers)
{
    const struct link_tunnel_request request = { "gateway.example", 443, "/eu-1", headers };
    mem_init(&pair->mem, 20 * SIZE);
    buf_init(&pair->wires[0], &pair->mem, 2 * SIZE);
    buf_init(&pair->wires[1], &pair->mem, 2 * SIZE);
    pair->client = link_tunnel_create(&pair->mem, &pair->wires[0], NULL, &request);
    pair->server = link_tunnel_create(&pair->mem, &pair->wires[1], NULL, NULL);
    CHECK(pair->client != NULL && pair->server != NULL);
    link_tunnel_receive(pair->client, SPAN_NONE);
}

static void
begin_open(struct pair *pair)
{
    begin(pair, SPAN_NONE);
    carry(pair->client, pair->server);
    carry(pair->server, pair->client);
    ck_assert_int_eq(pair->client->state, LINK_TUNNEL_OPEN);
}

static void
finish(struct pair *pair)
{
    link_tunnel_free(pair->client);
    link_tunnel_free(pair->server);
    buf_destroy(&pair->wires[0]);
    buf_destroy(&pair->wires[1]);
    ck_assert_uint_eq(pair->mem.used, 0);
}

TEST_LOOP(the_request_has_no_default_port_and_one_user_agent, 0, 2)
{
    struct pair pair;
    begin(&pair, _i == 0 ? SPAN_NONE : SPAN("A: b\r\nuser-agent: own\r\n"));
    ck_assert(has_sent(pair.client, "GET /eu-1 HTTP/1.1\r\nHost: gateway.example\r\n"));
    ck_assert(has_sent(
        pair.client, _i == 0 ? "User-Agent: mpreg-bridge\r\n\r\n" : "user-agent: own\r\n\r\n"));
    finish(&pair);
}

TEST_LOOP(the_stream_passes_in_small_frames_before_the_close, 0, 2)
{
    static uint8_t stream[SIZE];
    struct pair pair;
    struct ws_frame frame;
    begin_open(&pair);
    struct link_tunnel *from = _i == 0 ? pair.client : pair.server;
    struct link_tunnel *to = _i == 0 ? pair.server : pair.client;
    for (size_t i = 0; i < SIZE; i++) {
        stream[i] = (uint8_t)(i % 251);
    }
    buf_add(&from->unsent, span_from(stream, SIZE));
    link_tunnel_close(from);
    ck_assert_int_eq(ws_frame_read(buf_span(from->wire), &frame), WS_FRAME_OK);
    ck_assert_uint_le(frame.head_size + frame.size, TLS_RECORD_SIZE_MAX);
    carry(from, to);
    ck_assert(span_equal(buf_span(&to->received), span_from(stream, SIZE)));
    ck_assert_int_eq(to->state, LINK_TUNNEL_ENDED);
    finish(&pair);
}

TEST(a_ping_of_the_front_end_is_answered)
{
    struct pair pair;
    begin_open(&pair);
    link_tunnel_receive(pair.server, SPAN("\x89\x82\0\0\0\0hi"));
    ck_assert(span_is(buf_span(pair.server->wire), "\x8a\x02hi"));
    finish(&pair);
}

TEST(pongs_do_not_pile_up_for_a_peer_that_does_not_read)
{
    struct pair pair;
    begin_open(&pair);
    for (size_t i = 0; i < SIZE / 4; i++) {
        link_tunnel_receive(pair.server, SPAN("\x89\x82\0\0\0\0hi"));
    }
    ck_assert_uint_lt(pair.server->wire->size, 2 * TLS_RECORD_SIZE_MAX);
    ck_assert_int_eq(pair.server->state, LINK_TUNNEL_OPEN);
    finish(&pair);
}

TEST_LOOP(a_request_may_come_in_64_pieces, 64, 66)
{
    struct pair pair;
    begin(&pair, SPAN_NONE);
    struct span rest = buf_span(pair.client->wire);
    for (int i = 1; i < _i; i++, rest = span_after(rest, 1)) {
        link_tunnel_receive(pair.server, span_part(rest, 0, 1));
    }
    link_tunnel_receive(pair.server, rest);
    ck_assert_int_eq(pair.server->state, _i == 64 ? LINK_TUNNEL_OPEN : LINK_TUNNEL_FAILED);
    finish(&pair);
}

TEST(a_message_above_64_kib_is_refused_by_its_head)
{
    struct pair pair;
    begin_open(&pair);
    link_tunnel_receive(pair.server, SPAN("\x82\xff\0\0\0\0\0\1\0\1mask"));
    ck_assert_int_eq(pair.server->state, LINK_TUNNEL_FAILED);
    finish(&pair);
}

TEST(an_answer_to_another_key_is_refused)
{
    struct pair pair;
    begin(&pair, SPAN_NONE);
    pair.client->accept[0] ^= 1;
    carry(pair.client, pair.server);
    carry(pair.server, pair.client);
    ck_assert_int_eq(pair.client->state, LINK_TUNNEL_FAILED);
    finish(&pair);
}

TEST(an_upgrade_may_have_interim_answers_and_folded_headers)
{
    struct pair pair;
    struct reason answer;
    begin(&pair, SPAN_NONE);
    link_tunnel_receive(pair.client, SPAN("HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"));
    reason_set(&answer,
        "HTTP/1.1 101 Go\r\nPolicy: a;\r\n  b\r\nConnection: keep-alive,\r\n\tUpgrade\r\n"
        "Upgrade: websocket\r\nSec-WebSocket-Accept:\r\n %s\r\n\r\n\x82\x02hi",
        pair.client->accept);
    link_tunnel_receive(pair.client, span_from_text(answer.text));
    ck_assert_int_eq(pair.client->state, LINK_TUNNEL_OPEN);
    ck_assert(span_is(buf_span(&pair.client->received), "hi"));
    finish(&pair);
}

static const struct {
    const char *name;
    const char *head;
    enum conn_cause cause;
    uint64_t retry_after_s;
} refusals[] = {
    { "seconds", "HTTP/1.1 429 X\r\nRetry-After: 7\r\n\r\n", CONN_CAUSE_FRONT_BUSY, 7 },
    { "a time",
        "HTTP/1.1 503 X\r\nDate: Sun, 06 Nov 1994 08:49:57 GMT\r\n"
        "Retry-After: Sun, 06 Nov 1994 08:50:06 GMT\r\n\r\n",
        CONN_CAUSE_FRONT_NO_BRIDGE, 9 },
    { "a past time without Date",
        "HTTP/1.1 503 X\r\nRetry-After: Sun, 06 Nov 1994 08:50:06 GMT\r\n\r\n",
        CONN_CAUSE_FRONT_NO_BRIDGE, 0 },
    { "no number", "HTTP/1.1 503 X\r\nRetry-After: soon\r\n\r\n", CONN_CAUSE_FRONT_NO_BRIDGE, 0 },
    { "another status", "HTTP/1.1 403 X\r\nRetry-After: 7\r\n\r\n", CONN_CAUSE_FRONT_DENIED, 0 },
    { "a fold without a field", "HTTP/1.1 503 X\r\n a\r\n\r\n", CONN_CAUSE_FRONT_END, 0 },
};

TEST_LOOP(a_refusal_has_its_cause_and_pause, 0, COUNT_OF(refusals))
{
    struct pair pair;
    begin(&pair, SPAN_NONE);
    link_tunnel_receive(pair.client, span_from_text(refusals[_i].head));
    ck_assert_msg(pair.client->cause == refusals[_i].cause, "%s", refusals[_i].name);
    ck_assert_uint_eq(pair.client->retry_after_s, refusals[_i].retry_after_s);
    finish(&pair);
}

TEST(a_time_to_retry_counts_from_now_if_the_answer_has_no_date)
{
    struct pair pair;
    begin(&pair, SPAN_NONE);
    link_tunnel_receive(
        pair.client, SPAN("HTTP/1.1 503 X\r\nRetry-After: Fri, 31 Dec 9999 23:59:59 GMT\r\n\r\n"));
    ck_assert_uint_gt(pair.client->retry_after_s, 0);
    finish(&pair);
}

TEST(an_invalid_upgrade_is_not_reported_as_a_missing_one)
{
    struct pair pair;
    begin(&pair, SPAN_NONE);
    link_tunnel_receive(
        pair.client, SPAN("HTTP/1.1 101 X\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                          "Sec-WebSocket-Accept: another\r\n\r\n"));
    ck_assert_int_eq(pair.client->cause, CONN_CAUSE_FRONT_NO_UPGRADE);
    ck_assert_ptr_nonnull(strstr(pair.client->reason.text, "not the one to our request"));
    finish(&pair);
}

TEST(a_close_frame_is_reported_and_answered_once)
{
    struct pair pair;
    begin_open(&pair);
    link_tunnel_receive(pair.server, SPAN("\x88\x88\0\0\0\0\x03\xe9reload"));
    ck_assert_str_eq(
        pair.server->reason.text, "the front end closed the connection with code 1001: reload");
    buf_add_text(&pair.server->unsent, "late");
    link_tunnel_close(pair.server);
    ck_assert(span_is(buf_span(pair.server->wire), "\x88\x02\x03\xe8"));
    finish(&pair);
}

TEST(an_unmasked_frame_is_answered_with_a_protocol_error)
{
    struct pair pair;
    begin_open(&pair);
    link_tunnel_receive(pair.server, SPAN("\x82\x02hi"));
    ck_assert(span_is(buf_span(pair.server->wire), "\x88\x02\x03\xea"));
    finish(&pair);
}

TEST(all_lines_of_x_forwarded_for_count)
{
    struct pair pair;
    begin(&pair, SPAN("X-Forwarded-For: 192.0.2.7\r\nA: b\r\nx-forwarded-for: 10.0.0.9\r\n"));
    carry(pair.client, pair.server);
    ck_assert(span_is(buf_span(&pair.server->forwarded_for), "192.0.2.7, 10.0.0.9"));
    finish(&pair);
}

TEST(both_ends_name_a_head_that_is_too_large)
{
    static uint8_t cookie[HTTP_HEAD_SIZE_MAX];
    struct pair pair;
    begin(&pair, SPAN_NONE);
    memset(cookie, 'x', sizeof(cookie));
    link_tunnel_receive(pair.server, SPAN("GET / HTTP/1.1\r\nCookie: "));
    link_tunnel_receive(pair.server, span_from(cookie, sizeof(cookie)));
    carry(pair.server, pair.client);
    ck_assert_int_eq(pair.server->cause, CONN_CAUSE_FRONT_HEADERS_TOO_LARGE);
    ck_assert_int_eq(pair.client->cause, CONN_CAUSE_FRONT_HEADERS_TOO_LARGE);
    finish(&pair);
}
