/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sibling_channel.c - admin requests between the bridges of a federation
 * (docs/internals/failover.md#the-sibling-channel).
 *
 * Each request has a connection of its own. The request is one JSON message, and the answer is one message with the body
 * of the route. Each request also carries the sender's blocks, unshares and silences. The user pointer of a dialed connection is its request, that of an accepted one its answer.
 */
#include "admin/federation/admin_siblings.h"

/* A client's request may wait for the sibling's disk; the bridge's own requests do not. */
#define CLIENT_TIMEOUT_NS (10 * SEC_NS)
#define OWN_TIMEOUT_NS    (3 * SEC_NS)

/* The bridge's own requests may read what needs a token. No configured token has this name. */
#define OWN_TOKEN "(sibling)"

/* ---- Asking ---- */

void
sibling_request_begin(struct sibling_request *request, struct sibling_channel *channel,
    const char *url, struct span path, const struct admin_call *call)
{
    struct http_request own = { 0 };
    size_t mark = span_find(path, '?');
    if (call == NULL && mark < path.size) {
        own.query = span_after(path, mark + 1);
        path.size = mark;
    }
    const struct http_request *http = call == NULL ? &own : call->request;
    const char *token = call == NULL ? OWN_TOKEN : call->token == NULL ? NULL : call->token->name;
    json_t *message = json_pack("{s:s,s:b,s:o,s:o,s:o,s:s?,s:o,s:s?,s:O*,s:O*,s:O*,s:b}", "to", url,
        "post", http->method == HTTP_POST, "path", admin_text(path), "query",
        admin_text(http->query), "body", admin_text(http->body), "token", token, "certificate",
        admin_text(http->client_name), "address", http->peer, "blocks", channel->blocks, "silences",
        channel->silences, "unshares", channel->unshares, "news",
        call == NULL && channel->has_news);
    *request = (struct sibling_request){ .deadline = instant_after(admin_now(channel->admin).mono,
                                             call == NULL ? OWN_TIMEOUT_NS : CLIENT_TIMEOUT_NS) };
    buf_init(&request->message, &channel->mem, SIBLING_ANSWER_SIZE_MAX);
    if (admin_dump(&request->message, message)) {
        request->dial = runtime_dial_sibling(channel->admin->runtime, url, request);
    }
    reason_set(&request->fault, "%s",
        request->dial == NULL ? "its URL is not valid, or memory is short" : "");
}

static void
disconnect(struct sibling_request *request, const char *fault)
{
    if (request->dial != NULL) {
        ws_dial_cancel(request->dial);
    }
    if (request->conn != NULL) {
        ws_conn_set_user(request->conn, NULL);
        ws_close(request->conn, WS_CODE_NORMAL, "");
    }
    request->dial = NULL;
    request->conn = NULL;
    reason_set(&request->fault, "%s", fault);
}

bool
sibling_request_is_done(struct sibling_request *request, struct instant now)
{
    if ((request->dial != NULL || request->conn != NULL) &&
        instant_reached(request->deadline, now)) {
        disconnect(request, "it does not answer in time");
    }
    return request->dial == NULL && request->conn == NULL;
}

void
sibling_request_end(struct sibling_request *request)
{
    if (request->deadline.ns != 0) {
        disconnect(request, "");
        buf_destroy(&request->message);
    }
    request->deadline.ns = 0;
}

static void
on_opened(void *owner, struct ws_conn *conn)
{
    struct sibling_request *request = ws_conn_user(conn);
    (void)owner;
    if (request != NULL) {
        request->dial = NULL;
        request->conn = conn;
        ws_send(conn, (struct span[]){ buf_span(&request->message) }, 1);
    }
}

static void
on_dial_tls_failed(void *user, enum conn_cause cause, const char *federation)
{
    struct sibling_request *request = user;
    request->refusal = (struct sibling_refusal){ cause, reason_escape(span_from_text(federation)) };
}

static void
on_refused(void *owner, void *user, const char *reason)
{
    struct sibling_request *request = user;
    const char *after_url = strstr(reason, ": ");
    (void)owner;
    request->dial = NULL;
    disconnect(request, after_url == NULL ? reason : &after_url[2]);
}

/* ---- Answering ---- */

struct sibling_answer {
    struct list link;
    struct ws_conn *conn;
    struct http_stream *stream; /* NULL: `body` is complete */
    struct buf body;
};

static void
on_handshake_refused(void *owner, const char *peer, const char *reason)
{
    struct sibling_channel *channel = owner;
    channel->handshakes_refused++;
    LOG_WARN(
        channel->admin->log, "sibling.refused", LOG_TEXT("peer", peer), LOG_TEXT("reason", reason));
}

static void
free_answer(struct sibling_channel *channel, struct sibling_answer *answer)
{
    if (answer->stream != NULL) {
        answer->stream->release(answer->stream);
    }
    ws_conn_set_user(answer->conn, NULL);
    list_remove(&answer->link);
    buf_destroy(&answer->body);
    mem_give(&channel->mem, answer, sizeof(*answer));
}

void
sibling_channel_serve(const struct sibling_channel *channel, const json_t *message, const char *via,
    struct http_response *response)
{
    const struct http_request request = {
        .method = json_is_true(json_object_get(message, "post")) ? HTTP_POST : HTTP_GET,
        .path = admin_get_span(message, "path"),
        .query = admin_get_span(message, "query"),
        .body = admin_get_span(message, "body"),
        .peer = admin_get_text(message, "address"),
        .client_name = admin_get_span(message, "certificate"),
        .token_name = admin_get_text(message, "token"),
        .via = via,
    };
    channel->on_blocks(channel->admin, json_object_get(message, "blocks"), via);
    channel->on_silences(channel->admin, json_object_get(message, "silences"), via);
    if (channel->unshares != NULL) {
        channel->on_unshares(channel->admin, json_object_get(message, "unshares"), via);
    }
    if (json_is_true(json_object_get(message, "news"))) {
        channel->on_news(channel->admin);
    }
    channel->serve(channel->admin, &request, response);
}

static void
begin_answer(struct sibling_channel *channel, struct ws_conn *conn, const json_t *message)
{
    /* A member of the cluster could lead the connection to another sibling than the one that was meant. */
    bool is_for_us = strcmp(admin_get_text(message, "to"), channel->url) == 0;
    struct sibling_answer *answer = is_for_us ? mem_take(&channel->mem, sizeof(*answer)) : NULL;
    if (answer == NULL) {
        ws_close(conn, WS_CODE_POLICY,
            is_for_us ? "it is out of memory" : "its URL leads to another bridge");
        return;
    }
    struct http_response response = { .status = 200, .body = &answer->body };
    buf_init(&answer->body, &channel->mem, SIBLING_ANSWER_SIZE_MAX);
    sibling_channel_serve(channel, message, tls_session_sibling(ws_conn_session(conn)), &response);
    answer->conn = conn;
    answer->stream = response.stream;
    ws_conn_set_user(conn, answer);
    list_push(&channel->answers, &answer->link);
    channel->due.ns = 0;
}

/* false: the answer is complete, or has overflowed. */
static bool
add_piece(struct sibling_channel *channel, struct sibling_answer *answer)
{
    struct buf piece;
    buf_init(&piece, &channel->mem, SIBLING_ANSWER_SIZE_MAX);
    answer->stream->pause_ms = 0;
    bool has_more = answer->stream->next(answer->stream, &piece);
    buf_add(&answer->body, buf_span(&piece));
    answer->body.overflowed |= piece.overflowed;
    buf_destroy(&piece);
    return has_more && !answer->body.overflowed;
}

void
sibling_channel_notice(struct sibling_channel *channel, struct instant now)
{
    if (!instant_reached(channel->due, now)) {
        return;
    }
    channel->due = INSTANT_NEVER;
    LIST_EACH (struct sibling_answer, answer, &channel->answers, link) {
        if (answer->stream != NULL && add_piece(channel, answer)) {
            channel->due =
                instant_earlier(channel->due, instant_after(now, answer->stream->pause_ms * MS_NS));
            continue;
        }
        if (!answer->body.overflowed) {
            ws_send(answer->conn, (struct span[]){ buf_span(&answer->body) }, 1);
        }
        ws_close(
            answer->conn, WS_CODE_NORMAL, answer->body.overflowed ? "its answer is too large" : "");
        free_answer(channel, answer);
    }
}

/* ---- Both directions ---- */

static void
on_message(void *owner, struct ws_conn *conn, struct span bytes)
{
    struct sibling_request *request = ws_conn_user(conn);
    if (ws_conn_is_dialed(conn)) {
        buf_reset(&request->message);
        buf_add(&request->message, bytes);
        disconnect(request, request->message.overflowed ? "its answer is too large" : "");
    } else if (ws_conn_user(conn) == NULL) {
        json_memory_begin_task();
        json_t *message = admin_parse(bytes);
        begin_answer(owner, conn, message);
        json_decref(message);
    }
}

static void
on_closed(void *owner, struct ws_conn *conn, uint16_t code, const char *reason)
{
    (void)code;
    if (ws_conn_user(conn) != NULL && ws_conn_is_dialed(conn)) {
        disconnect(ws_conn_user(conn), reason[0] == '\0' ? "it closed the connection" : reason);
    } else if (ws_conn_user(conn) != NULL) {
        free_answer(owner, ws_conn_user(conn));
    }
}

bool
sibling_channel_open(
    struct sibling_channel *channel, struct runtime *runtime, struct reason *reason)
{
    const struct ws_events events = { .owner = channel,
        .on_opened = on_opened,
        .on_refused = on_refused,
        .on_dial_tls_failed = on_dial_tls_failed,
        .on_handshake_refused = on_handshake_refused,
        .on_message = on_message,
        .on_closed = on_closed };
    mem_init(&channel->mem, SIBLING_MEMORY_MAX);
    list_init(&channel->answers);
    return runtime_open_siblings(runtime, &events, reason);
}
