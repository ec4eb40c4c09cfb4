/* SPDX-License-Identifier: Apache-2.0 */
/*
 * client.c - a WebSocket client of a node. It uses libwebsockets, so it meets nodes as a third-party client does.
 */
#include "ctl/call/client.h"

#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <libwebsockets.h>

#include "base/list.h"
#include "config/config_common.h"
#include "core/wire/envelope.h"
#include "ctl/call/client_names.h"
#include "host/tls/tls_cause.h"
#include "host/tls/tls_peer.h"

/* What a small program can spare: question, answer, and the copies on their way. */
#define CLIENT_MEMORY_MAX ((size_t)256 * 1024 * 1024)

#define PIECE_SIZE 65536
#define CLOSING_US 200000

/* A server closes a connection after 60 s without a message; pings do not count. */
#define KEEPALIVE_NS (20 * SEC_NS)
#define KEEPALIVE_ID "keepalive"

struct client {
    const struct client_question *question;
    struct buf *answer;
    struct reason *reason;
    enum client_result result;
    bool done; /* the result stands */
    struct span unsent;
    bool silent;          /* since the last keepalive */
    enum dialect dialect; /* of the next keepalive */
    struct reason keepalive_text;
    bool has_heard;
    bool closed;  /* or it is too late to wait for that */
    bool refused; /* by this address; `reason` says why */
    struct mem mem;
    struct buf message; /* what has come of it */
    uint64_t end_ns;
    struct ssl_ctx_st *tls;
    struct lws_context *context;
    struct lws *wsi;
    lws_sorted_usec_list_t timer;
    lws_sorted_usec_list_t keepalive;
};

/* For the signal handler, which has no argument. */
static struct lws_context *_Atomic staying;
static volatile sig_atomic_t interrupted;

/* The first result stands. */
static void
finish(struct client *client, enum client_result result)
{
    if (!client->done) {
        client->done = true;
        client->result = result;
    }
}

static uint64_t
left_ns(const struct client *client)
{
    uint64_t now_ns = uv_hrtime();
    return now_ns < client->end_ns ? client->end_ns - now_ns : 0;
}

static bool
has_connect_timeout(const struct client *client)
{
    return client->wsi == NULL && client->question->connect_timeout_ns > 0;
}

static uint64_t
timeout_ns(const struct client *client)
{
    return has_connect_timeout(client) ? client->question->connect_timeout_ns : left_ns(client);
}

static enum client_result
timeout_result(const struct client *client)
{
    return has_connect_timeout(client) ? CLIENT_NOT_CONNECTED : CLIENT_TIMED_OUT;
}

static void
on_timeout(lws_sorted_usec_list_t *timer)
{
    struct client *client = CONTAINER_OF(timer, struct client, timer);
    client->closed = true;
    lws_cancel_service(client->context);
    if (!client->done) {
        reason_set(client->reason, "no answer in time");
        finish(client, timeout_result(client));
    }
}

static void
start_timer(struct client *client)
{
    lws_sul_schedule(client->context, 0, &client->timer, on_timeout,
        (lws_usec_t)(timeout_ns(client) / US_NS) + 1);
}

/* ---- Connections that stay open ---- */

void
client_send(struct client *client, struct span message)
{
    client->unsent = message;
    (void)lws_callback_on_writable(client->wsi);
}

static void
on_keepalive(lws_sorted_usec_list_t *timer)
{
    struct client *client = CONTAINER_OF(timer, struct client, keepalive);
    if (client->silent && !client->done) {
        reason_set(client->reason, "the connection is lost: the node does not answer");
        finish(client, CLIENT_CLOSED);
        lws_cancel_service(client->context);
    } else if (!client->done) {
        client->silent = true;
        reason_set(&client->keepalive_text,
            "{\"role\":\"rpc\",\"u\":\"" KEEPALIVE_ID
            "\",\"cmds\":[{\"name\":\"k\",\"fun\":\"%.*s\","
            "\"args\":[{\"limit\":1}]}]}",
            SPAN_ARGS(dialect_command(client->dialect, BUILT_IN_DNS_LIST)));
        client_send(client,
            client->unsent.size > 0 ? client->unsent : span_from_text(client->keepalive_text.text));
        lws_sul_schedule(client->context, 0, timer, on_keepalive, KEEPALIVE_NS / US_NS);
    }
}

static void
on_signal(int number)
{
    (void)number;
    interrupted = 1;
    if (staying != NULL) {
        lws_cancel_service(staying); /* only writes to a descriptor */
    }
}

void
client_stay(struct client *client)
{
    /* A second signal kills, in case standard output blocks. */
    const struct sigaction action = { .sa_handler = on_signal,
        .sa_flags = (int)(SA_RESTART | SA_RESETHAND) };
    staying = client->context;
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    lws_sul_schedule(client->context, 0, &client->timer, on_timeout, LWS_SET_TIMER_USEC_CANCEL);
}

/* ---- What libwebsockets tells ---- */

static int
send_question(struct client *client)
{
    struct span message = client->unsent;
    client->unsent = SPAN_NONE;
    uint8_t *frame = mem_take(&client->mem, LWS_PRE + message.size);
    if (frame == NULL) {
        reason_set(client->reason, "no memory for a question of %zu bytes", message.size);
        finish(client, CLIENT_FAILED);
        return -1;
    }
    memcpy(&frame[LWS_PRE], message.data, message.size);
    int sent = lws_write(client->wsi, &frame[LWS_PRE], message.size, LWS_WRITE_TEXT);
    mem_give(&client->mem, frame, LWS_PRE + message.size);
    return sent < 0 ? -1 : 0;
}

static bool
is_answer(struct client *client, struct span message)
{
    struct json_tape tape;
    struct arena arena;
    struct envelope envelope;
    struct message_fault fault;
    json_tape_init(&tape, &client->mem);
    arena_init(&arena, &client->mem);
    struct message_scratch scratch = { .tape = &tape, .arena = &arena };
    const struct client_question *question = client->question;
    bool is_read = envelope_scan(message, &scratch, &envelope, &fault) == MESSAGE_OK;
    struct answer answer;
    /* An error keeps the connection alive too, but the server logs it. */
    if (is_read && envelope.kind == ENVELOPE_RESPONSE && span_is(envelope.u, KEEPALIVE_ID) &&
        answer_decode(&envelope, &scratch, &answer, &fault) == MESSAGE_OK) {
        client->dialect = answer.dialect;
    }
    bool ours =
        is_read && (question->hear != NULL ? question->hear(question->owner, client, &envelope)
                                           : envelope.kind == ENVELOPE_RESPONSE &&
                                                 span_equal(envelope.u, question->u));
    arena_destroy(&arena);
    json_tape_destroy(&tape);
    return ours;
}

static int
on_message(struct client *client, struct span message)
{
    if (client->done || !is_answer(client, message)) {
        return 0;
    }
    if (client->question->hear == NULL) {
        buf_add(client->answer, message);
        if (client->answer->overflowed) {
            reason_set(client->reason, "no memory for the answer of %zu bytes", message.size);
            finish(client, CLIENT_FAILED);
        }
    }
    finish(client, CLIENT_OK);
    lws_close_reason(client->wsi, LWS_CLOSE_STATUS_NORMAL, NULL, 0);
    return -1;
}

static int
on_piece(struct client *client, struct span piece)
{
    client->silent = false;
    client->has_heard = true;
    buf_add(&client->message, piece);
    if (client->message.overflowed) {
        reason_set(
            client->reason, "no memory for a message of more than %zu bytes", client->message.size);
        finish(client, CLIENT_FAILED);
        return -1;
    }
    if (!lws_is_final_fragment(client->wsi) || lws_remaining_packet_payload(client->wsi) > 0) {
        return 0;
    }
    int verdict = on_message(client, buf_span(&client->message));
    buf_reset(&client->message);
    return verdict;
}

/* `close`: the body of the close frame; or empty. */
static void
on_closed(struct client *client, unsigned int code, struct span close)
{
    if (client->done) {
        return;
    }
    if (close.size >= 2) {
        code = (unsigned int)close.data[0] << 8 | close.data[1];
        close = span_after(close, 2);
    }
    struct reason_escaped text = reason_escape(close);
    reason_set(client->reason, "the node closed the connection (%u%s%s)", code,
        text.text[0] == '\0' ? "" : ": ", text.text);
    if (code == WS_CODE_NORMAL && close.size == 0 && !client->has_heard) {
        reason_set(client->reason, MEMBER_DIAL_TURNED_AWAY);
        if (client->question->is_turned_away != NULL) {
            *client->question->is_turned_away = true;
        }
    }
    finish(client, CLIENT_CLOSED);
}

/* A reason that is set already comes from TLS, and says more than what follows from it. */
static void
on_refused(struct client *client, struct span why)
{
    if (client->refused || client->done) {
        return;
    }
    client->refused = true;
    if (client->reason->text[0] != '\0') {
        if (client->question->is_distrusted != NULL) {
            *client->question->is_distrusted = true;
        }
        return;
    }
    if (span_is(why, "read failed")) {
        reason_set(client->reason, "the server closed the connection before the upgrade%s",
            client->tls == NULL ? ", as a wss:// port does" : "");
        return;
    }
    if (span_starts_with(why, SPAN("connect SSL err"))) {
        reason_set(client->reason, "the TLS handshake failed, as it does at a ws:// port");
        return;
    }
    bool vague = why.size == 0 || span_starts_with(why, SPAN("conn fail")) ||
                 span_starts_with(why, SPAN("Unable to connect")) ||
                 span_starts_with(why, SPAN("closed before established")) ||
                 span_starts_with(why, SPAN("Closed before conn"));
    struct reason_escaped text = reason_escape(why);
    reason_set(client->reason, "%s",
        vague ? "connection refused, or closed before it was a WebSocket" : text.text);
}

/* *at is the end of the request's headers so far, with `room` bytes behind it. Non-zero: it does not fit. */
static int
add_token(struct lws *wsi, const char *token, unsigned char **at, size_t room)
{
    char value[sizeof("Bearer ") + CONFIG_TOKEN_SIZE_MAX];
    if (token == NULL) {
        return 0;
    }
    const int size = snprintf(value, sizeof(value), "Bearer %s", token);
    return lws_add_http_header_by_token(
        wsi, WSI_TOKEN_HTTP_AUTHORIZATION, (const unsigned char *)value, size, at, *at + room);
}

/* Non-zero closes the connection. */
static int
on_event(struct lws *wsi, enum lws_callback_reasons event, void *user, void *input, size_t size)
{
    struct client *client = lws_context_user(lws_get_context(wsi));
    struct span bytes = span_from(input, input == NULL ? 0 : size);
    (void)user;
    switch ((int)event) {
    case LWS_CALLBACK_OPENSSL_PERFORM_SERVER_CERT_VERIFICATION:
        /* `size` is OpenSSL's verdict; 0 from here would overrule it. */
        if (size == 0 && client->reason->text[0] == '\0') {
            reason_set(client->reason, "the server's certificate is not trusted: %s",
                tls_peer_fault(user));
        }
        return size == 0;
    case LWS_CALLBACK_CLIENT_APPEND_HANDSHAKE_HEADER:
        return add_token(wsi, client->question->token, input, size);
    case LWS_CALLBACK_CLIENT_FILTER_PRE_ESTABLISH:
        return client->tls == NULL || tls_peer_accept_server(lws_get_ssl(wsi),
                                          client->question->url->address.host, client->reason)
                   ? 0
                   : -1;
    case LWS_CALLBACK_CLIENT_CONNECTION_ERROR:
        on_refused(client, bytes);
        return 0;
    case LWS_CALLBACK_CLIENT_ESTABLISHED:
        if (client->done) {
            return -1;
        }
        client->wsi = wsi;
        start_timer(client);
        if (client->question->hear != NULL) {
            lws_sul_schedule(
                client->context, 0, &client->keepalive, on_keepalive, KEEPALIVE_NS / US_NS);
        }
        return lws_callback_on_writable(wsi) < 0 ? -1 : 0;
    case LWS_CALLBACK_CLIENT_WRITEABLE:
        if (interrupted) {
            lws_close_reason(wsi, LWS_CLOSE_STATUS_NORMAL, NULL, 0);
            return -1;
        }
        /* libwebsockets reports this again by itself, as when it has written the rest of a large message. */
        return client->unsent.size == 0 ? 0 : send_question(client);
    case LWS_CALLBACK_CLIENT_RECEIVE:
        return on_piece(client, bytes);
    case LWS_CALLBACK_WS_PEER_INITIATED_CLOSE:
        on_closed(client, WS_CODE_NONE, bytes);
        return 0;
    case LWS_CALLBACK_CLIENT_CLOSED:
        client->closed = true;
        on_closed(client, WS_CODE_LOST, SPAN_NONE);
        return 0;
    default:
        return 0;
    }
}

/* ---- The way there and back ---- */

static bool
open_context(struct client *client)
{
    static const struct lws_protocols protocols[] = {
        { .name = "mpreg", .callback = on_event, .rx_buffer_size = PIECE_SIZE }, { .name = NULL }
    };
    const struct client_question *question = client->question;
    if (question->url->secure) {
        const struct tls_peer_files files = { .cert_file = question->tls->cert_file,
            .key_file = question->tls->key_file,
            .ca_file = question->tls->ca_file };
        client->tls = tls_peer_context_create(&files, client->reason);
        if (client->tls == NULL) {
            return false;
        }
        tls_watch_alerts(client->tls, client->reason);
    }
    const struct lws_context_creation_info info = {
        .port = CONTEXT_PORT_NO_LISTEN,
        .protocols = protocols,
        .user = client,
        .provided_client_ssl_ctx = client->tls,
        /* Otherwise http_proxy of the environment would be used. */
        .http_proxy_address = "none:0",
        .options = LWS_SERVER_OPTION_DISABLE_OS_CA_CERTS |
                   (client->tls == NULL ? 0 : LWS_SERVER_OPTION_DO_SSL_GLOBAL_INIT),
    };
    lws_set_log_level(0, NULL);
    client->context = lws_create_context(&info);
    if (client->context == NULL) {
        reason_set(client->reason, "libwebsockets cannot be started");
    }
    return client->context != NULL;
}

/* Until there is a result, or this address turns out to be none. */
static void
converse_with(struct client *client, const char *address)
{
    const struct value_url *url = client->question->url;
    const struct value_address_text host_header = value_write_address(&url->address);
    /* Names are compared by tls_peer_accept_server(): libwebsockets cuts v6 addresses at the colon. */
    int tls_flags = LCCSCF_USE_SSL | LCCSCF_SKIP_SERVER_CERT_HOSTNAME_CHECK;
    /* libwebsockets 4.1 pings after 300 s, and that spoils its pong for a ping of the same moment. Our own timers notice silence. */
    static const lws_retry_bo_t no_pings = { .secs_since_valid_hangup = 0 };
    const struct lws_client_connect_info info = {
        .context = client->context,
        .address = address,
        .port = url->address.port,
        .path = "/",
        .host = host_header.text,
        .alpn = "http/1.1",
        .retry_and_idle_policy = &no_pings,
        .ssl_connection = LCCSCF_HTTP_NO_FOLLOW_REDIRECT | (client->tls == NULL ? 0 : tls_flags),
    };
    client->refused = false;
    client->reason->text[0] = '\0';
    if (lws_client_connect_via_info(&info) == NULL) {
        on_refused(client, SPAN_NONE);
    }
    while (!client->done && !client->refused && lws_service(client->context, 0) >= 0) {
        if (interrupted && !client->done) {
            finish(client, CLIENT_OK);
            (void)lws_callback_on_writable(client->wsi);
        }
    }
}

static void
converse(struct client *client)
{
    const struct value_url *url = client->question->url;
    struct search addresses;
    if (!client_find_addresses(
            url->address.host, timeout_ns(client) / MS_NS + 1, &addresses, client->reason)) {
        finish(client, addresses.late ? timeout_result(client) : CLIENT_NOT_CONNECTED);
    }
    start_timer(client);
    for (size_t i = 0; i < addresses.count && !client->done && client->wsi == NULL; i++) {
        converse_with(client, addresses.texts[i]);
    }
    /* After an open connection the message may have been sent, and no other address may get it. */
    if (client->wsi != NULL && !client->done) {
        reason_set(client->reason, "the connection is lost");
        finish(client, CLIENT_CLOSED);
    }
    finish(client, CLIENT_NOT_CONNECTED);
    /* Let the close frame leave: a server may log a connection that ends without one as an error. */
    lws_sul_schedule(client->context, 0, &client->timer, on_timeout, CLOSING_US);
    while (client->result == CLIENT_OK && !client->closed && lws_service(client->context, 0) >= 0) {
        continue;
    }
    lws_sul_schedule(client->context, 0, &client->timer, on_timeout, LWS_SET_TIMER_USEC_CANCEL);
    lws_sul_schedule(
        client->context, 0, &client->keepalive, on_keepalive, LWS_SET_TIMER_USEC_CANCEL);
    staying = NULL;
}

uint64_t
client_now_ns(void)
{
    return uv_hrtime();
}

enum client_result
client_ask(const struct client_question *question, struct buf *answer, struct reason *reason)
{
    struct client client = { .question = question,
        .answer = answer,
        .unsent = question->message,
        .reason = reason,
        .result = CLIENT_FAILED,
        .end_ns = uv_hrtime() + question->timeout_ns };
    reason_set(reason, "%s", "");
    mem_init(&client.mem, CLIENT_MEMORY_MAX);
    buf_init(&client.message, &client.mem, CLIENT_MEMORY_MAX);
    if (open_context(&client)) {
        converse(&client);
        lws_context_destroy(client.context);
    }
    if (client.result == CLIENT_NOT_CONNECTED) {
        /* In the words of dials that nodes make. */
        const struct reason why = *reason;
        reason_set(reason, "%s://%s: %s", question->url->secure ? "wss" : "ws",
            value_write_address(&question->url->address).text, why.text);
    }
    tls_peer_context_free(client.tls);
    buf_destroy(&client.message);
    return client.result;
}
