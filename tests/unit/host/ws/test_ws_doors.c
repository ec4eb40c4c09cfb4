/* SPDX-License-Identifier: Apache-2.0 */
/* test_ws_doors.c - listening and dialing over loopback, and leaving the loop. */
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/ws_world.h"

TEST_TIMEOUT(120)

TEST(port_in_use_is_said)
{
    struct world world;
    struct end server = { .echoes = true };
    struct reason reason;
    char want[128];
    world_init(&world);
    struct ws_listener *listener = world_listen(&world, &server, no_limits);
    struct ws_listen_config config = {
        .address = "127.0.0.1", .port = ws_listener_port(listener), .events = end_events(&server)
    };
    (void)snprintf(want, sizeof(want),
        "127.0.0.1:%u: address already in use: stop the program "
        "that listens there or choose another port",
        config.port);

    ck_assert_ptr_null(ws_listen(world.host, &config, &reason));
    ck_assert_str_eq(reason.text, want);
    ws_listener_close(listener);
    listener = ws_listen(world.host, &config, &reason);
    ck_assert_msg(listener != NULL, "after closing: %s", reason.text);
    config.address = "localhost";
    ck_assert_ptr_null(ws_listen(world.host, &config, &reason));
    ck_assert_str_eq(reason.text, "'localhost' is not an IPv4 or IPv6 address");
    config.address = "192.0.2.1";
    ck_assert_ptr_null(ws_listen(world.host, &config, &reason));
    ck_assert_ptr_nonnull(strstr(reason.text, "this machine has no such address"));

    world_destroy(&world);
}

TEST(connections_outlive_their_listener_and_dialer)
{
    struct pair pair;
    pair_init(&pair, no_limits, no_limits);
    uint16_t port = ws_listener_port(pair.listener);

    ws_listener_close(pair.listener);
    send_span(pair.client.conn, SPAN("still there?"));
    WORLD_WAIT(&pair.world, pair.client.message_count == 1);
    (void)world_dial(pair.dialer, port);
    WORLD_WAIT(&pair.world, pair.client.refused_count == 1);
    (void)world_dial(pair.dialer, port);
    ws_dialer_close(pair.dialer);
    send_span(pair.client.conn, SPAN("still there?"));
    WORLD_WAIT(&pair.world, pair.client.message_count == 2);
    ck_assert_uint_eq(pair.client.refused_count, 1);

    pair_destroy(&pair);
}

TEST(connection_count_is_limited)
{
    struct world world;
    struct end server = { .echoes = true };
    struct raw raw[3];
    world_init(&world);
    struct ws_listener *listener =
        world_listen(&world, &server, (struct ws_limits){ .connection_count_max = 2 });
    raw_upgrade(&world, &raw[0], ws_listener_port(listener));
    raw_upgrade(&world, &raw[1], ws_listener_port(listener));

    raw_connect(&raw[2], ws_listener_port(listener));
    WORLD_WAIT(&world, raw_pump(&raw[2]) && raw[2].ended);
    ck_assert_uint_eq(ws_host_counters(world.host)->connections_turned_away, 1);
    raw_close(&raw[2]);
    raw_close(&raw[0]);
    WORLD_WAIT(&world, server.closed_count == 1);
    raw_upgrade(&world, &raw[0], ws_listener_port(listener));

    for (size_t i = 0; i < 2; i++) {
        raw_close(&raw[i]);
    }
    world_destroy(&world);
}

static const struct refused_case {
    const char *name;
    const char *request;
    const char *answer; /* NULL: the connection ends without one */
} refused_cases[] = {
    { "plain GET", "GET / HTTP/1.1\r\nHost: here\r\n\r\n", "HTTP/1.1 426 Upgrade Required" },
    { "h2c upgrade",
        "GET / HTTP/1.1\r\nHost: here\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n"
        "HTTP2-Settings: AAMAAABkAAQCAAAAAAIAAAAA\r\n\r\n",
        "HTTP/1.1 426 Upgrade Required" },
    { "CONNECT", "CONNECT other:80 HTTP/1.1\r\nHost: other:80\r\n\r\n", NULL },
    { "no HTTP", "\x16\x03\x01\x02hello\r\n\r\n", NULL },
    { "HTTP/2 from the start", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", NULL },
    { "another version",
        "GET / HTTP/1.1\r\nHost: here\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Version: 8\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
        "sec-websocket-version: 13\r\n" },
    { "no key",
        "GET / HTTP/1.1\r\nHost: here\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Version: 13\r\n\r\n",
        NULL },
};

TEST_LOOP(other_protocols_are_refused, 0, COUNT_OF(refused_cases))
{
    const struct refused_case *c = &refused_cases[_i];
    struct world world;
    struct end server = { .echoes = true };
    struct raw raw;
    world_init(&world);
    struct ws_listener *listener = world_listen(&world, &server, no_limits);
    raw_connect(&raw, ws_listener_port(listener));

    raw_send_text(&raw, c->request);
    WORLD_WAIT(&world, raw_pump(&raw) && raw.ended);
    ck_assert_msg(c->answer == NULL || raw_has(&raw, c->answer), "%s: %.*s", c->name, (int)raw.size,
        (const char *)raw.bytes);
    ck_assert_msg(!raw_has(&raw, " 101 "), "%s", c->name);
    ck_assert_msg(server.opened_count == 0, "%s", c->name);

    raw_close(&raw);
    world_destroy(&world);
}

static const struct offer {
    const char *header;
    const char *chosen; /* NULL: none */
} offers[] = {
    { "Sec-WebSocket-Protocol: chat, superchat", NULL },
    { "Sec-WebSocket-Protocol: chat, mpreg", "Sec-WebSocket-Protocol: mpreg\r\n" },
    { "Sec-WebSocket-Extensions: permessage-deflate; client_max_window_bits", NULL },
};

TEST_LOOP(clients_that_offer_more_are_served, 0, COUNT_OF(offers))
{
    const struct offer *offer = &offers[_i];
    struct world world;
    struct end server = { .echoes = true };
    struct raw raw;
    char request[512];
    world_init(&world);
    struct ws_listener *listener = world_listen(&world, &server, no_limits);
    (void)snprintf(request, sizeof(request),
        "GET / HTTP/1.1\r\nHost: here\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n%s\r\n"
        "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
        offer->header);
    raw_connect(&raw, ws_listener_port(listener));
    raw_send_text(&raw, request);
    WORLD_WAIT(&world, raw_has(&raw, "\r\n\r\n"));
    ck_assert(raw_has(&raw, "HTTP/1.1 101 "));
    ck_assert(!raw_has(&raw, "Extensions"));
    ck_assert(raw_has(&raw, "Protocol:") == (offer->chosen != NULL));
    ck_assert(offer->chosen == NULL || raw_has(&raw, offer->chosen));

    raw_send_frame(&raw, 0x81, SPAN("hello"));
    WORLD_WAIT(&world, raw_has(&raw, "\x82\x05hello"));
    raw_close(&raw);
    world_destroy(&world);
    end_destroy(&server);
}

#define UPGRADE_FROM(origin_)                                                                      \
    "GET / HTTP/1.1\r\nHost: 127.0.0.1:1\r\nUpgrade: websocket\r\nConnection: keep-alive, "        \
    "Upgrade\r\n"                                                                                  \
    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nOrigin: " origin_ \
    "\r\n\r\n"

static void
note_page(void *owner, const char *peer, struct span origin)
{
    struct end *end = owner;
    ck_assert_int_eq(strncmp(peer, "127.0.0.1:", 10), 0);
    (void)snprintf(end->reason, sizeof(end->reason), "%.*s", SPAN_ARGS(origin));
}

TEST(pages_of_other_origins_are_refused)
{
    static const char *const allowed[] = { "https://app.example" };
    struct world world;
    struct end server = { .echoes = true };
    struct reason reason;
    struct raw raw;
    world_init(&world);
    struct ws_listen_config config = { .address = "127.0.0.1",
        .origins = { .items = allowed, .count = 1 },
        .events = end_events(&server) };
    config.events.on_page_refused = note_page;
    struct ws_listener *listener = ws_listen(world.host, &config, &reason);
    ck_assert_msg(listener != NULL, "%s", reason.text);

    raw_connect(&raw, ws_listener_port(listener));
    raw_send_text(&raw, UPGRADE_FROM("http://other.example"));
    WORLD_WAIT(&world, raw_pump(&raw) && raw.ended);
    ck_assert(raw_has(&raw, "HTTP/1.1 403 Forbidden"));
    ck_assert(raw_has(&raw, "allowed_origins"));
    ck_assert_str_eq(server.reason, "http://other.example");
    ck_assert_uint_eq(server.opened_count, 0);
    ck_assert_uint_eq(ws_host_counters(world.host)->pages_refused, 1);
    raw_close(&raw);

    static const char *const good[] = { UPGRADE_FROM("https://app.example"),
        UPGRADE_FROM("http://127.0.0.1:1") };
    for (size_t i = 0; i < COUNT_OF(good); i++) {
        raw_connect(&raw, ws_listener_port(listener));
        raw_send_text(&raw, good[i]);
        WORLD_WAIT(&world, raw_has(&raw, "HTTP/1.1 101 ") && server.opened_count == i + 1);
        raw_close(&raw);
    }

    world_destroy(&world);
}

static const struct dial_case {
    const char *name;
    const char *host;
    uint16_t port;
    const char *want;
} dial_cases[] = {
    { "nobody listens", "127.0.0.1", 1,
        "ws://127.0.0.1:1: connection refused, or no route to the host" },
    { "nobody listens, v6", "::1", 1, "ws://[::1]:1: connection refused, or no route to the host" },
    { "refused by the system at once", "255.255.255.255", 1,
        "ws://255.255.255.255:1: connection refused, or no route to the host" },
    { "no such name", "no-such-name.invalid", 9,
        "ws://no-such-name.invalid:9: no address found: " },
};

TEST_LOOP(failed_dial_says_why, 0, COUNT_OF(dial_cases))
{
    const struct dial_case *c = &dial_cases[_i];
    struct world world;
    struct end client = { .echoes = false };
    world_init(&world);
    struct ws_dialer *dialer = world_dialer(&world, &client, no_limits);
    const struct ws_dial_config config = { .host = c->host, .port = c->port, .user = &client };

    for (size_t round = 1; round <= 3; round++) {
        ck_assert_ptr_nonnull(ws_dial(dialer, &config));
        ck_assert_uint_eq(client.refused_count, round - 1);
        WORLD_WAIT(&world, client.refused_count == round);
        ck_assert_msg(strncmp(client.reason, c->want, strlen(c->want)) == 0, "%s: got '%s'",
            c->name, client.reason);
        ck_assert_ptr_eq(client.user, &client);
    }

    ck_assert_uint_eq(client.opened_count, 0);
    world_destroy(&world);
}

TEST(dial_resolves_names)
{
    struct pair pair;
    pair_init(&pair, no_limits, no_limits);
    /* It may have a v6 address too, where nobody listens: the next one is tried. */
    const struct ws_dial_config config = {
        .host = "localhost", .port = ws_listener_port(pair.listener), .path = "/any/path"
    };

    ck_assert_ptr_nonnull(ws_dial(pair.dialer, &config));
    WORLD_WAIT(&pair.world, pair.client.opened_count == 2);

    pair_destroy(&pair);
}

TEST(dial_gives_up_in_time)
{
    struct world world;
    struct end client = { .echoes = false };
    struct sockaddr_in address = { .sin_family = AF_INET };
    socklen_t size = sizeof(address);
    char want[128];
    world_init(&world);
    struct ws_dialer *dialer = world_dialer(&world, &client, no_limits);
    /* Accepts in the kernel, and never says a word. */
    int silent = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ck_assert_int_eq(bind(silent, (const struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(silent, 1), 0);
    ck_assert_int_eq(getsockname(silent, (struct sockaddr *)&address, &size), 0);
    const struct ws_dial_config config = {
        .host = "127.0.0.1", .port = ntohs(address.sin_port), .timeout_ns = 50 * MS_NS
    };
    (void)snprintf(want, sizeof(want), "ws://127.0.0.1:%u: no answer within 50 ms", config.port);

    ck_assert_ptr_nonnull(ws_dial(dialer, &config));
    WORLD_WAIT(&world, client.refused_count == 1);
    ck_assert_str_eq(client.reason, want);

    (void)close(silent);
    world_destroy(&world);
}

TEST(cancelled_dial_is_silent)
{
    struct pair pair;
    pair_init(&pair, no_limits, no_limits);
    uint16_t port = ws_listener_port(pair.listener);

    struct ws_dial *at_once = world_dial(pair.dialer, port);
    ws_dial_cancel(at_once);
    struct ws_dial *on_its_way = world_dial(pair.dialer, port);
    (void)uv_run(&pair.world.loop, UV_RUN_NOWAIT);
    ws_dial_cancel(on_its_way);
    struct ws_dial *resolving =
        ws_dial(pair.dialer, &(struct ws_dial_config){ .host = "localhost", .port = port });
    (void)uv_run(&pair.world.loop, UV_RUN_NOWAIT);
    ws_dial_cancel(resolving);
    (void)world_dial(pair.dialer, port);
    WORLD_WAIT(&pair.world, pair.client.opened_count == 2);
    ck_assert_uint_eq(pair.client.refused_count, 0);

    pair_destroy(&pair);
}

static void
dial_again(struct end *end)
{
    if (end->refused_count == 1) {
        ck_assert_ptr_nonnull(ws_dial(end->data,
            &(struct ws_dial_config){ .host = "127.0.0.1", .port = 1, .timeout_ns = SEC_NS }));
    }
}

TEST(stop_refuses_dials_and_says_goodbye)
{
    struct pair pair;
    pair_init(&pair, no_limits, no_limits);
    pair.client.on_refused = dial_again;
    pair.client.data = pair.dialer;

    send_span(pair.client.conn, SPAN("before the end"));
    (void)world_dial(pair.dialer, ws_listener_port(pair.listener));
    ws_host_stop(pair.world.host);
    ws_host_stop(pair.world.host);
    ck_assert_uint_eq(pair.client.refused_count, 0);
    WORLD_WAIT(&pair.world, pair.world.stopped);
    ck_assert_uint_eq(pair.client.refused_count, 2);
    ck_assert_uint_eq(pair.client.code, WS_CODE_GOING_AWAY);
    ck_assert_uint_eq(pair.server.code, WS_CODE_GOING_AWAY);

    pair_destroy(&pair);
}

static void
stop_when_opened(void *owner, struct ws_conn *conn)
{
    end_on_opened(owner, conn);
    ws_host_stop(((struct end *)owner)->data);
}

TEST(no_dial_opens_in_the_turn_of_the_stop)
{
    struct world world;
    struct reason reason;
    world_init(&world);
    struct end server = { .echoes = true };
    struct end client = { .data = world.host };
    struct ws_dialer_config config = { .events = end_events(&client) };
    config.events.on_opened = stop_when_opened;
    struct ws_dialer *dialer = ws_dialer_open(world.host, &config, &reason);
    uint16_t port = ws_listener_port(world_listen(&world, &server, no_limits));
    for (size_t i = 0; i < 4; i++) {
        (void)world_dial(dialer, port);
    }
    WORLD_WAIT(&world, world.stopped);
    ck_assert_uint_eq(client.opened_count, 1);
    ck_assert_uint_eq(client.refused_count, 3);
    world_destroy(&world);
}

static void
close_dialer(struct end *end)
{
    if (end->data != NULL) {
        ws_dialer_close(end->data);
        end->data = NULL;
    }
}

TEST(dialer_may_close_when_a_dial_is_refused)
{
    struct world world;
    struct end client = { .on_refused = close_dialer };
    world_init(&world);
    struct ws_dialer *dialer = world_dialer(&world, &client, no_limits);
    client.data = dialer;
    for (size_t i = 0; i < 4; i++) {
        (void)world_dial(dialer, 1);
    }

    WORLD_WAIT(&world, client.refused_count == 1);
    world_destroy(&world);
    ck_assert_uint_eq(client.refused_count, 1);
}

TEST(ordinary_life_has_no_warnings)
{
    struct pair pair;
    pair_init(&pair, no_limits, no_limits);

    send_span(pair.client.conn, SPAN("hello"));
    WORLD_WAIT(&pair.world, pair.client.message_count == 1);
    (void)world_dial(pair.dialer, 1);
    WORLD_WAIT(&pair.world, pair.client.refused_count == 1);
    ws_close(pair.client.conn, WS_CODE_NORMAL, "bye");
    WORLD_WAIT(&pair.world, pair.client.closed_count == 1 && pair.server.closed_count == 1);
    pair_destroy(&pair);
    ck_assert_msg(pair.world.turned_away_count == 0, "turned away: %s", pair.world.turned_away);
}
