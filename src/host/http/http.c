/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http.c - requests in, responses out, on the loop of a ws_host.
 *
 *   reading -> answering -> reading ...                  a connection carries one request at a time
 *                       \-> lingering -> closing         the last answer has gone
 *
 * Lingering reads and forgets what the client still sends: closing a socket with unread bytes would take back the answer
 * (RFC 9112 9.6).
 */
#include "host/http/http.h"

#include <linux/sockios.h>
#include <stdio.h>
#include <sys/ioctl.h>

#include "host/http/http_chunks.h"
#include "host/tls/tls_peer.h"
#include "host/tls/tls_stream.h"
#include "host/ws/http_reply.h"
#include "host/ws/ws_internal.h"

#define CONNECTION_COUNT_MAX_DEFAULT ((size_t)256)
#define RESPONSE_HEAD_SIZE_MAX       ((size_t)8192)
#define PIECE_SIZE                   ((size_t)64 * 1024)
/* For a head to arrive, for the next piece of a body, and for the client to take some of an answer. */
#define PATIENCE_MS 20000
/* For a client to read the end of the last answer, and for answers when the host stops. */
#define LINGER_MS 2000

struct http_server {
    struct ws_door door;
    struct ws_socket socket;
    struct list conns;
    void *owner;
    http_handler on_request;
    size_t (*body_size_max)(void *owner, const struct http_request *request);
    uint8_t piece[PIECE_SIZE]; /* of any connection, between two callbacks of libuv */
};

enum phase {
    READING = 0,
    ANSWERING,
    LINGERING,
    CLOSING,
};

struct http_conn {
    struct ws_door *door;
    struct list link; /* server->conns */
    struct http_server *server;
    enum phase phase;
    uv_tcp_t socket;
    uv_timer_t timer;
    uv_idle_t idle; /* active while `stream` is to produce its next piece */
    uv_shutdown_t ending;
    size_t handle_count; /* not closed yet */
    size_t unsent_size;  /* when the timer looked last */
    bool closes;
    bool is_head; /* of the request: its answer has no body */
    bool is_last; /* the host stops: the timer ends it */
    bool is_loopback;
    size_t request_size; /* head and body; 0: the head is not whole. SIZE_MAX: the body is not */
    bool in_chunks;      /* `chunks` are being read */
    struct http_chunks chunks;
    struct buf in;              /* the request, and perhaps the beginning of the next */
    struct buf body;            /* of the response, or its current piece */
    struct http_stream *stream; /* the rest of the response, or NULL */
    bool is_chunked;            /* a streamed response is sent in chunks */
    struct tls_stream tls;      /* without a session: plain, or nothing was received yet */
    struct buf ciphertext;      /* the output of `tls`, until the next write takes it */
    struct reason client_name;
    char peer[ADDRESS_TEXT_SIZE];
};

/* Bytes on their way to the socket. */
struct http_write {
    uv_write_t request;
    struct buf bytes;
    void (*on_done)(struct http_conn *conn); /* or NULL */
};

/* ---- The end ---- */

static void
end_stream(struct http_conn *conn)
{
    if (conn->stream != NULL) {
        conn->stream->release(conn->stream);
        conn->stream = NULL;
    }
}

static void
on_handle_closed(uv_handle_t *handle)
{
    struct http_conn *conn = handle->data;
    conn->handle_count--;
    if (conn->handle_count > 0) {
        return;
    }
    struct mem *mem = conn->door->host->mem;
    list_remove(&conn->link);
    buf_destroy(&conn->in);
    end_stream(conn);
    tls_stream_close(&conn->tls);
    buf_destroy(&conn->ciphertext);
    buf_destroy(&conn->body);
    ws_door_leave(conn->door);
    mem_give(mem, conn, sizeof(*conn));
}

static void
close_conn(struct http_conn *conn)
{
    if (conn->phase != CLOSING) {
        conn->phase = CLOSING;
        uv_close((uv_handle_t *)&conn->socket, on_handle_closed);
        uv_close((uv_handle_t *)&conn->timer, on_handle_closed);
        uv_close((uv_handle_t *)&conn->idle, on_handle_closed);
    }
}

/* The kernel's buffer counts too: it can hold megabytes, and takes more only when much of it is free. */
static size_t
unsent_bytes(const struct http_conn *conn)
{
    uv_os_fd_t fd;
    int buffered;
    if (uv_fileno((const uv_handle_t *)&conn->socket, &fd) != 0 ||
        ioctl(fd, SIOCOUTQ, &buffered) != 0) {
        buffered = 0;
    }
    return uv_stream_get_write_queue_size((const uv_stream_t *)&conn->socket) + (size_t)buffered;
}

static void
on_timer(uv_timer_t *timer)
{
    struct http_conn *conn = timer->data;
    size_t unsent = unsent_bytes(conn);
    if (conn->phase != ANSWERING || conn->is_last || unsent >= conn->unsent_size) {
        close_conn(conn);
        return;
    }
    conn->unsent_size = unsent;
    (void)uv_timer_start(timer, on_timer, PATIENCE_MS, 0);
}

static void
set_timer(struct http_conn *conn, uint64_t timeout_ms)
{
    if (!conn->is_last) {
        (void)uv_timer_start(&conn->timer, on_timer, timeout_ms, 0);
    }
}

/* ---- Writing ---- */

static void
free_write(struct http_conn *conn, struct http_write *write)
{
    buf_destroy(&write->bytes);
    mem_give(conn->door->host->mem, write, sizeof(*write));
}

static void
on_written(uv_write_t *request, int status)
{
    struct http_conn *conn = request->handle->data;
    struct http_write *write = CONTAINER_OF(request, struct http_write, request);
    void (*on_done)(struct http_conn * conn) = write->on_done;
    free_write(conn, write);
    if (status != 0) {
        close_conn(conn);
    } else if (conn->phase != CLOSING && on_done != NULL) {
        on_done(conn);
    }
}

/* Replace the plaintext by all pending TLS output and its own records. false: the session has failed. */
static bool
encrypt(struct http_conn *conn, struct buf *bytes)
{
    struct reason reason;
    size_t size = 0;
    for (struct span rest = buf_span(bytes); rest.size > 0; rest = span_after(rest, size)) {
        if (tls_stream_write(&conn->tls, rest, &size, &reason) != TLS_STREAM_DONE) {
            return false;
        }
    }
    buf_destroy(bytes);
    *bytes = conn->ciphertext;
    buf_init(&conn->ciphertext, bytes->mem, SIZE_MAX);
    return true;
}

/* Send a copy of the parts, after any pending TLS output. false: the connection is closing. */
static bool
send_parts(struct http_conn *conn, const struct span *parts, size_t part_count,
    void (*on_done)(struct http_conn *conn))
{
    struct http_write *write = mem_take(conn->door->host->mem, sizeof(*write));
    bool good = true;
    if (write == NULL) {
        close_conn(conn);
        return false;
    }
    write->on_done = on_done;
    buf_init(&write->bytes, conn->door->host->mem, SIZE_MAX);
    for (size_t i = 0; i < part_count; i++) {
        buf_add(&write->bytes, parts[i]);
    }
    if (conn->tls.ssl != NULL) {
        good = !write->bytes.overflowed && encrypt(conn, &write->bytes);
    }
    const uv_buf_t bytes = { .base = (char *)write->bytes.data, .len = write->bytes.size };
    if (!good || write->bytes.overflowed ||
        uv_write(&write->request, (uv_stream_t *)&conn->socket, &bytes, 1, on_written) != 0) {
        free_write(conn, write);
        close_conn(conn);
        return false;
    }
    return true;
}

/* ---- Reading ---- */

static void read_on(struct http_conn *conn);

static void
lend_piece(uv_handle_t *handle, size_t size, uv_buf_t *piece)
{
    struct http_conn *conn = handle->data;
    (void)size;
    *piece = uv_buf_init((char *)conn->server->piece, PIECE_SIZE);
}

static void
on_ended(uv_shutdown_t *ending, int status)
{
    if (status != 0) {
        close_conn(ending->handle->data);
    }
}

static void on_bytes(uv_stream_t *stream, ssize_t size, const uv_buf_t *piece);

static void
linger(struct http_conn *conn)
{
    uv_stream_t *stream = (uv_stream_t *)&conn->socket;
    if (conn->tls.ssl != NULL) {
        tls_stream_shutdown(&conn->tls);
        if (!send_parts(conn, NULL, 0, NULL)) {
            return;
        }
    }
    (void)uv_read_stop(stream);
    conn->phase = LINGERING;
    buf_destroy(&conn->in);
    set_timer(conn, LINGER_MS);
    if (conn->is_last || uv_shutdown(&conn->ending, stream, on_ended) != 0 ||
        uv_read_start(stream, lend_piece, on_bytes) != 0) {
        close_conn(conn);
    }
}

/* ---- Answering ---- */

static void on_idle(uv_idle_t *idle);

static void
on_pause_over(uv_timer_t *timer)
{
    struct http_conn *conn = timer->data;
    on_idle(&conn->idle);
}

static void
on_piece_sent(struct http_conn *conn)
{
    if (conn->stream != NULL && conn->stream->pause_ms > 0 && !conn->is_last) {
        (void)uv_timer_start(&conn->timer, on_pause_over, conn->stream->pause_ms, 0);
        conn->stream->pause_ms = 0;
    } else if (conn->stream != NULL) {
        (void)uv_idle_start(&conn->idle, on_idle);
    } else if (conn->closes || conn->server->door.closed) {
        linger(conn);
    } else {
        buf_drop(&conn->in, conn->request_size);
        if (conn->in.size == 0) {
            buf_destroy(&conn->in);
        }
        conn->request_size = 0;
        conn->phase = READING;
        set_timer(conn, PATIENCE_MS);
        read_on(conn);
    }
}

static void
produce_piece(struct http_conn *conn)
{
    if (conn->stream != NULL &&
        (!conn->stream->next(conn->stream, &conn->body) || conn->body.overflowed)) {
        end_stream(conn);
    }
}

/* Send conn->body, after the response's header if it is the first piece. */
static void
send_piece(struct http_conn *conn, struct span header)
{
    char size[24];
    bool is_chunk = conn->is_chunked && conn->body.size > 0;
    (void)snprintf(size, sizeof(size), "%zx\r\n", conn->body.size);
    const struct span parts[] = {
        header,
        is_chunk ? span_from_text(size) : SPAN_NONE,
        buf_span(&conn->body),
        is_chunk ? SPAN("\r\n") : SPAN_NONE,
        conn->is_chunked && conn->stream == NULL ? SPAN("0\r\n\r\n") : SPAN_NONE,
    };
    conn->unsent_size = SIZE_MAX;
    set_timer(conn, PATIENCE_MS);
    (void)send_parts(conn, parts, conn->is_head ? 1 : COUNT_OF(parts), on_piece_sent);
    buf_destroy(&conn->body);
}

static void
on_idle(uv_idle_t *idle)
{
    struct http_conn *conn = idle->data;
    (void)uv_idle_stop(idle);
    produce_piece(conn);
    if (conn->body.overflowed) {
        close_conn(conn);
    } else {
        send_piece(conn, SPAN_NONE);
    }
}

/* Send head and body of the response, as they stand in the conn. */
static void
send_response(struct http_conn *conn, const struct http_response *response)
{
    struct buf header;
    const struct http_reply_head head = {
        .status = response->status,
        .content_type = response->content_type,
        .body_size = conn->body.size,
        .is_streamed = conn->stream != NULL,
        .closes = conn->closes,
    };
    buf_init(&header, conn->door->host->mem, RESPONSE_HEAD_SIZE_MAX);
    http_reply_begin(&header, &head);
    for (size_t i = 0; i < response->header_count; i++) {
        http_reply_header(&header, response->headers[i].name, response->headers[i].value);
    }
    buf_add_text(&header, conn->is_chunked ? "transfer-encoding: chunked\r\n\r\n" : "\r\n");
    (void)uv_read_stop((uv_stream_t *)&conn->socket);
    conn->phase = ANSWERING;
    if (conn->is_head) {
        end_stream(conn);
    }
    if (header.overflowed) {
        close_conn(conn);
    } else {
        send_piece(conn, buf_span(&header));
    }
    buf_destroy(&header);
}

static const struct http_response plain_response = {
    .status = HTTP_REPLY_OK,
    .content_type = "text/plain; charset=utf-8",
};

/* A short text instead of an answer, and the end of the connection. */
static void
refuse(struct http_conn *conn, uint16_t status, const char *text)
{
    struct http_response response = plain_response;
    response.status = status;
    conn->closes = true;
    conn->is_chunked = false;
    buf_init(&conn->body, conn->door->host->mem, HTTP_RESPONSE_SIZE_MAX);
    buf_add_text(&conn->body, text);
    send_response(conn, &response);
}

/* The path as handlers see it, in `room`. false: a broken escape. */
static bool
read_path(struct span escaped, uint8_t *room, struct span *path)
{
    if (!http_unescape(escaped, room, path)) {
        return false;
    }
    size_t size = 0;
    for (size_t i = 0; i < path->size; i++) {
        if (size == 0 || room[i] != '/' || room[size - 1] != '/') {
            room[size++] = room[i];
        }
    }
    path->size = size;
    return true;
}

static struct http_request
request_of(const struct http_conn *conn, const struct http_head *head, struct span path)
{
    return (struct http_request){
        .method = head->method,
        .path = path,
        .query = head->query,
        .host = head->host,
        .accept = head->accept,
        .authorization = head->authorization,
        .content_type = head->content_type,
        .turn = head->turn,
        .peer = conn->peer,
        .is_loopback = conn->is_loopback,
        .client_name = span_from_text(conn->client_name.text),
    };
}

/* The request is whole. */
static void
answer(struct http_conn *conn, const struct http_head *head, struct http_request *request)
{
    struct http_response response = plain_response;
    buf_init(&conn->body, conn->door->host->mem, HTTP_RESPONSE_SIZE_MAX);
    response.body = &conn->body;
    request->body = span_part(buf_span(&conn->in), head->size, conn->request_size - head->size);
    conn->server->on_request(conn->server->owner, request, &response);
    CHECK(response.header_count <= HTTP_HEADER_COUNT_MAX);
    conn->stream = response.stream;
    produce_piece(conn);
    if (conn->body.overflowed) {
        buf_destroy(&conn->body);
        buf_add_text(&conn->body, "the response is too large\n");
        response = plain_response;
        response.status = HTTP_REPLY_INTERNAL_ERROR;
    }
    conn->closes = head->closes;
    conn->is_chunked = conn->stream != NULL && !head->is_http_1_0;
    send_response(conn, &response);
}

/* ---- Requests ---- */

static void
refuse_head(struct http_conn *conn, enum http_head_result result)
{
    switch (result) {
    case HTTP_HEAD_OK:
    case HTTP_HEAD_PART:
        return;
    case HTTP_HEAD_MALFORMED:
        refuse(conn, HTTP_REPLY_BAD_REQUEST,
            "this is no HTTP/1.1 request: a line is malformed, content-length is not a number or "
            "comes with transfer-encoding, or there is not one host\n");
        return;
    case HTTP_HEAD_TOO_LARGE:
        refuse(conn, HTTP_REPLY_HEADER_TOO_LARGE, "the headers are too long\n");
        return;
    case HTTP_HEAD_BAD_VERSION:
        refuse(conn, HTTP_REPLY_BAD_VERSION, "this port speaks HTTP/1.1\n");
        return;
    case HTTP_HEAD_UNKNOWN_METHOD:
        refuse(conn, HTTP_REPLY_NOT_IMPLEMENTED, "there is no such method here: use GET or POST\n");
        return;
    case HTTP_HEAD_BAD_EXPECT:
        refuse(conn, HTTP_REPLY_EXPECTATION_FAILED, "expect 100-continue or nothing\n");
        return;
    case HTTP_HEAD_UNKNOWN_CODING:
        refuse(conn, HTTP_REPLY_NOT_IMPLEMENTED,
            "send the body as it is: the only transfer-encoding here is chunked\n");
        return;
    }
}

static const char too_large[] = "the body is too large\n";

/* A head has come: may its body? false: refused. */
static bool
admit(struct http_conn *conn, const struct http_head *head, const struct http_request *request)
{
    const struct span go_on = SPAN("HTTP/1.1 100 Continue\r\n\r\n");
    const struct http_server *server = conn->server;
    if ((head->content_length > 0 || head->in_chunks) && head->method == HTTP_GET) {
        refuse(conn, HTTP_REPLY_BAD_REQUEST, "GET and HEAD have no body\n");
        return false;
    }
    size_t size_max = server->body_size_max == NULL ? HTTP_BODY_SIZE_MAX
                                                    : server->body_size_max(server->owner, request);
    if (head->content_length > size_max) {
        refuse(conn, HTTP_REPLY_TOO_LARGE, too_large);
        return false;
    }
    conn->in_chunks = head->in_chunks;
    if (head->in_chunks) {
        http_chunks_begin(&conn->chunks, head->size, size_max);
    }
    conn->request_size = head->in_chunks ? SIZE_MAX : head->size + (size_t)head->content_length;
    if (head->expects_continue && conn->in.size < conn->request_size) {
        return send_parts(conn, &go_on, 1, NULL);
    }
    return true;
}

/* Undo the chunks that have come. false: refused. */
static bool
take_chunks(struct http_conn *conn)
{
    if (!conn->in_chunks) {
        return true;
    }
    switch (http_chunks_read(&conn->chunks, &conn->in)) {
    case HTTP_CHUNKS_WHOLE:
        conn->in_chunks = false;
        conn->request_size = conn->chunks.end;
        return true;
    case HTTP_CHUNKS_PART:
        return true;
    case HTTP_CHUNKS_MALFORMED:
        refuse(conn, HTTP_REPLY_BAD_REQUEST, "the chunks of the body are malformed\n");
        return false;
    case HTTP_CHUNKS_TOO_LARGE:
        refuse(conn, HTTP_REPLY_TOO_LARGE, too_large);
        return false;
    }
    return false;
}

/* Answer the request that has come, or read the rest of it. */
static void
read_on(struct http_conn *conn)
{
    uint8_t room[HTTP_HEAD_SIZE_MAX];
    struct http_head head;
    struct span path;
    if (!take_chunks(conn)) {
        return;
    }
    bool is_whole = conn->request_size > 0 && conn->in.size >= conn->request_size;
    if (conn->request_size == 0 || is_whole) {
        enum http_head_result result = http_head_read(buf_span(&conn->in), &head);
        conn->is_head = head.is_head;
        if (result > HTTP_HEAD_PART) {
            refuse_head(conn, result);
            return;
        }
        if (result == HTTP_HEAD_OK && !read_path(head.path, room, &path)) {
            refuse(conn, HTTP_REPLY_BAD_REQUEST, "the path has a broken escape\n");
            return;
        }
        if (result == HTTP_HEAD_OK) {
            struct http_request request = request_of(conn, &head, path);
            if (!is_whole && (!admit(conn, &head, &request) || !take_chunks(conn))) {
                return;
            }
            if (conn->in.size >= conn->request_size) {
                answer(conn, &head, &request);
                return;
            }
        }
    }
    int result = uv_read_start((uv_stream_t *)&conn->socket, lend_piece, on_bytes);
    if (result != 0 && result != UV_EALREADY) {
        close_conn(conn);
    }
}

/* Add the plaintext of received bytes to the request. false: the session has failed, and its output has the alert. */
static bool
decrypt(struct http_conn *conn, struct span bytes)
{
    uint8_t record[TLS_RECORD_SIZE_MAX];
    struct reason reason;
    size_t size = 0;
    enum tls_stream_result result;
    conn->tls.input = bytes;
    while ((result = tls_stream_read(&conn->tls, record, sizeof(record), &size, &reason)) ==
           TLS_STREAM_DONE) {
        buf_add(&conn->in, span_from(record, size));
    }
    /* A request may be followed by close_notify, but nothing may follow that. */
    bool is_valid = result != TLS_STREAM_FAILED && conn->tls.input.size == 0;
    conn->tls.input = SPAN_NONE;
    return is_valid;
}

/* Add received bytes to the request. false: the connection ends. */
static bool
receive(struct http_conn *conn, struct span bytes)
{
    if (conn->door->tls == NULL) {
        buf_add(&conn->in, bytes);
        return true;
    }
    if (conn->tls.ssl == NULL && !tls_stream_is_handshake(bytes)) {
        refuse(conn, HTTP_REPLY_BAD_REQUEST, HTTP_USE_HTTPS);
        return false;
    }
    bool is_open =
        conn->tls.ssl != NULL ||
        tls_stream_open_buffers(&conn->tls,
            tls_peer_create_server(conn->door->tls, conn->door->client_check), &conn->ciphertext);
    if (!is_open || !decrypt(conn, bytes)) {
        linger(conn);
        return false;
    }
    if (conn->client_name.text[0] == '\0') {
        tls_peer_name_client(conn->tls.ssl, &conn->client_name);
    }
    return send_parts(conn, NULL, 0, NULL);
}

static void
on_bytes(uv_stream_t *stream, ssize_t size, const uv_buf_t *piece)
{
    struct http_conn *conn = stream->data;
    if (size < 0) {
        close_conn(conn);
        return;
    }
    if (conn->phase != READING || size == 0) {
        return;
    }
    if (conn->request_size > 0) {
        set_timer(conn, PATIENCE_MS);
    }
    if (!receive(conn, span_from(piece->base, (size_t)size))) {
        return;
    }
    if (conn->in.overflowed) {
        refuse(conn, HTTP_REPLY_UNAVAILABLE, "no memory for the request\n");
        return;
    }
    read_on(conn);
}

/* ---- Connections ---- */

static bool
accept_conn(struct ws_door *door, int descriptor, const char *peer)
{
    struct ws_host *host = door->host;
    struct http_server *server = CONTAINER_OF(door, struct http_server, door);
    struct http_conn *conn = mem_take(host->mem, sizeof(*conn));
    if (conn == NULL) {
        return false;
    }
    ws_door_enter(door);
    conn->door = door;
    conn->server = server;
    conn->is_loopback = http_host_is_loopback(span_from_text(peer));
    (void)snprintf(conn->peer, sizeof(conn->peer), "%s", peer);
    buf_init(&conn->in, host->mem, SIZE_MAX);
    buf_init(&conn->ciphertext, host->mem, SIZE_MAX);
    buf_init(&conn->body, host->mem, 0);
    list_push(&server->conns, &conn->link);
    CHECK(uv_tcp_init(host->loop, &conn->socket) == 0);
    CHECK(uv_timer_init(host->loop, &conn->timer) == 0);
    CHECK(uv_tcp_open(&conn->socket, descriptor) == 0);
    CHECK(uv_idle_init(host->loop, &conn->idle) == 0);
    conn->handle_count = 3;
    conn->idle.data = conn;
    conn->socket.data = conn;
    conn->timer.data = conn;
    set_timer(conn, PATIENCE_MS);
    read_on(conn);
    return true;
}

/* ---- The server ---- */

static void
stop_server(struct ws_door *door)
{
    http_server_close(CONTAINER_OF(door, struct http_server, door));
}

struct http_server *
http_listen(struct ws_host *host, const struct http_config *config, struct reason *reason)
{
    struct http_server *server =
        ws_door_create(host, sizeof(*server), config->tls, stop_server, reason);
    if (server == NULL) {
        return NULL;
    }
    list_init(&server->conns);
    server->owner = config->owner;
    server->on_request = config->on_request;
    server->body_size_max = config->body_size_max;
    server->socket.door = &server->door;
    server->socket.descriptors_kept = DESCRIPTORS_KEPT_ADMIN;
    server->socket.guest_count_max = config->connection_count_max == 0
                                         ? CONNECTION_COUNT_MAX_DEFAULT
                                         : config->connection_count_max;
    server->socket.on_socket = accept_conn;
    if (!ws_socket_open(&server->socket, config->address, config->port, reason)) {
        ws_door_close(&server->door);
        return NULL;
    }
    return server;
}

uint16_t
http_server_port(const struct http_server *server)
{
    return server->socket.port;
}

void
http_server_renew(struct http_server *server, struct ssl_ctx_st *fresh)
{
    ws_door_renew(&server->door, fresh);
}

void
http_server_close(struct http_server *server)
{
    bool host_stops = server->door.host->phase != WS_PHASE_RUNNING;
    ws_socket_close(&server->socket);
    ws_door_close(&server->door);
    LIST_EACH (struct http_conn, conn, &server->conns, link) {
        if (conn->phase == READING || (conn->phase == LINGERING && host_stops)) {
            close_conn(conn);
        } else if (host_stops) {
            set_timer(conn, LINGER_MS);
            conn->is_last = true;
        }
    }
}
