/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_conn.c - the life of one connection: its handles, its timer, its end. Read link_conn.h first.
 */
#include "host/link/link_conn.h"

#include "base/minmax.h"

static void on_timer(uv_timer_t *timer);

struct link_conn *
link_conn_create(struct link_host *host, bool dialed)
{
    struct link_conn *conn = mem_take(host->mem, sizeof(*conn));
    if (conn == NULL) {
        return NULL;
    }
    conn->host = host;
    conn->dialed = dialed;
    conn->frame_size_max = host->config.frame_size_max;
    conn->connect_timeout_ns = host->config.connect_timeout_ns;
    conn->handshake_timeout_ns = host->config.handshake_timeout_ns;
    list_push(&host->conns, &conn->link);
    list_init(&conn->dirty);
    list_init(&conn->waiting);
    list_init(&conn->racing);
    list_init(&conn->lookup.link);
    conn->outcome = LINK_HANDSHAKE_FAILED;
    buf_init(
        &conn->later, host->mem, 2 * LINK_READ_SIZE); /* with the bytes of LINK_SETUP_OPENING */
    buf_init(&conn->in, host->mem,
        LINK_PIECE_HEADER_SIZE + host->config.frame_size_max + TLS_RECORD_SIZE_MAX);
    /* Up to half of it may be what was sent already: link_send(). */
    buf_init(&conn->out, host->mem, 2 * host->config.send_queue_max);
    buf_init(&conn->wire, host->mem, LINK_WIRE_SIZE_MAX);
    buf_init(&conn->flying, host->mem, LINK_WIRE_SIZE_MAX);
    CHECK(uv_timer_init(host->loop, &conn->timer) == 0);
    conn->timer.data = conn;
    conn->pins = 1;
    return conn;
}

static void
free_if_done(struct link_conn *conn)
{
    if (conn->pins > 0 || !conn->reported) {
        return;
    }
    struct link_host *host = conn->host;
    tls_stream_close(&conn->stream);
    link_tunnel_free(conn->tunnel);
    tls_context_unref(conn->tls);
    buf_destroy(&conn->later);
    buf_destroy(&conn->in);
    buf_destroy(&conn->out);
    buf_destroy(&conn->wire);
    buf_destroy(&conn->flying);
    list_remove(&conn->dirty);
    list_remove(&conn->link);
    mem_give(host->mem, conn, sizeof(*conn));
    link_host_settle(host);
}

/* Unpin; frees it when it was the last and all is told. */
static void
link_conn_unpin(struct link_conn *conn)
{
    CHECK(conn->pins > 0);
    conn->pins--;
    free_if_done(conn);
}

static void
on_socket_closed(uv_handle_t *handle)
{
    struct link_socket *socket = handle->data;
    struct link_conn *conn = socket->conn;
    mem_give(conn->host->mem, socket, sizeof(*socket));
    link_conn_unpin(conn);
}

static void
on_timer_closed(uv_handle_t *handle)
{
    link_conn_unpin(handle->data);
}

struct link_socket *
link_socket_open(struct link_conn *conn)
{
    CHECK(conn->socket == NULL);
    struct link_socket *socket = mem_take(conn->host->mem, sizeof(*socket));
    if (socket == NULL) {
        return NULL;
    }
    CHECK(uv_tcp_init(conn->host->loop, &socket->tcp) == 0);
    socket->tcp.data = socket;
    socket->conn = conn;
    list_init(&socket->racing);
    conn->pins++;
    return socket;
}

void
link_socket_close(struct link_socket *socket)
{
    list_remove(&socket->racing);
    uv_close((uv_handle_t *)&socket->tcp, on_socket_closed);
}

void
link_conn_touch(struct link_conn *conn)
{
    if (list_empty(&conn->dirty)) {
        list_push(&conn->host->dirty, &conn->dirty);
        conn->host->touch_count++;
    }
}

void
link_conn_arm(struct link_conn *conn, uint64_t delay_ns)
{
    /* The loop's clock stands still during a turn, which may have been long. */
    uv_update_time(conn->host->loop);
    CHECK(uv_timer_start(&conn->timer, on_timer, (delay_ns + MS_NS - 1) / MS_NS, 0) == 0);
}

void
link_conn_leave_handshake(struct link_conn *conn)
{
    if (conn->counted) {
        conn->counted = false;
        conn->host->handshake_count--;
    }
}

void
link_conn_go(struct link_conn *conn)
{
    CHECK(conn->state != LINK_CONN_GONE);
    names_cancel(&conn->lookup);
    conn->state = LINK_CONN_GONE;
    list_remove(&conn->waiting);
    link_conn_leave_handshake(conn);
    link_dial_stop(conn);
    if (conn->socket != NULL) {
        link_tcp_discard_backlog(conn);
        link_socket_close(conn->socket);
        conn->socket = NULL;
    }
    uv_close((uv_handle_t *)&conn->timer, on_timer_closed);
    link_conn_touch(conn);
}

enum conn_cause
conn_cause_of_status(int status)
{
    switch (status) {
    case UV_ECONNREFUSED:
        return CONN_CAUSE_PORT_CLOSED;
    case UV_ETIMEDOUT:
    case UV_EHOSTUNREACH:
    case UV_ENETUNREACH:
        return CONN_CAUSE_UNREACHABLE;
    case UV_ENOMEM:
        return CONN_CAUSE_NO_MEMORY;
    default:
        return CONN_CAUSE_OTHER;
    }
}

void
link_conn_drop(struct link_conn *conn, enum conn_cause cause, const char *reason)
{
    if (conn->state == LINK_CONN_GONE) {
        return;
    }
    /* The peer's timer may end a handshake that hangs before ours does, above all if ours was raised. */
    uint64_t patience_ns = min_u64(conn->handshake_timeout_ns, LINK_HANDSHAKE_TIMEOUT_NS_DEFAULT);
    conn->stalled =
        (conn->state == LINK_CONN_HANDSHAKING || conn->state == LINK_CONN_ADMITTING) &&
        (conn->setup.state == LINK_SETUP_DONE ||
            (conn->tunnel != NULL && conn->tunnel->state == LINK_TUNNEL_SECURING)) &&
        uv_timer_get_due_in(&conn->timer) * MS_NS + patience_ns / 2 < conn->handshake_timeout_ns;
    if (conn->state != LINK_CONN_CLOSING) {
        reason_set(&conn->reason, "%s", reason);
        conn->cause = cause;
    }
    link_conn_go(conn);
}

void
link_close(struct link_conn *conn, const char *reason)
{
    link_conn_close(conn, CONN_CAUSE_OTHER, reason);
}

void
link_conn_close(struct link_conn *conn, enum conn_cause cause, const char *reason)
{
    switch (conn->state) {
    case LINK_CONN_RESOLVING:
    case LINK_CONN_CONNECTING:
        link_conn_drop(conn, cause, reason);
        break;
    case LINK_CONN_HANDSHAKING:
    case LINK_CONN_ADMITTING:
    case LINK_CONN_OPEN:
        reason_set(&conn->reason, "%s", reason);
        conn->cause = cause;
        conn->state = LINK_CONN_CLOSING;
        link_conn_arm(conn, conn->host->config.close_timeout_ns);
        link_conn_touch(conn);
        if (conn->paused) {
            link_read_resume(conn); /* to see the peer's end */
        }
        break;
    case LINK_CONN_CLOSING:
    case LINK_CONN_GONE:
        break;
    }
}

/* As link_close(), but what the user has queued is not worth sending any more. */
void
link_conn_fail(struct link_conn *conn, enum conn_cause cause, const char *reason)
{
    buf_reset(&conn->out);
    conn->out_used = 0;
    link_conn_close(conn, cause, reason);
}

static void
on_timer(uv_timer_t *timer)
{
    struct link_conn *conn = timer->data;
    bool awaits_front_end = conn->dialed && conn->setup.state == LINK_SETUP_TUNNEL;
    struct reason reason;
    switch (conn->state) {
    case LINK_CONN_RESOLVING:
    case LINK_CONN_CONNECTING:
        link_dial_late(conn);
        break;
    case LINK_CONN_HANDSHAKING:
    case LINK_CONN_ADMITTING:
        reason_set(&reason, "%s within %llu ms",
            awaits_front_end ? "the front end did not answer" : "the handshake was not over",
            (unsigned long long)(conn->handshake_timeout_ns / MS_NS));
        link_conn_drop(conn,
            awaits_front_end                           ? CONN_CAUSE_FRONT_NO_BRIDGE
            : conn->setup.state == LINK_SETUP_RESPONSE ? CONN_CAUSE_PROXY
                                                       : CONN_CAUSE_SLOW,
            reason.text);
        break;
    case LINK_CONN_CLOSING:
        link_conn_go(conn);
        break;
    case LINK_CONN_OPEN:
        link_read_resume(conn);
        break;
    case LINK_CONN_GONE:
        break;
    }
}

/* A bridge that restarts closes in the middle of the handshake. It is no stranger. */
static enum link_handshake
counted_outcome(const struct link_conn *conn)
{
    if (conn->outcome != LINK_HANDSHAKE_FAILED || conn->stream.ssl == NULL) {
        return conn->outcome;
    }
    if (conn->was_closed_by_peer && tls_session_claimed_link(conn->stream.ssl) != NULL) {
        return LINK_HANDSHAKE_SILENT;
    }
    return tls_session_lacks_link(conn->stream.ssl) ? LINK_HANDSHAKE_NO_LINK
                                                    : LINK_HANDSHAKE_FAILED;
}

static void
report(struct link_conn *conn)
{
    const struct link_callbacks *callbacks = &conn->host->callbacks;
    const struct reason address =
        conn->address[0] != '\0' ? link_setup_show_address(&conn->setup) : conn->setup.unreached;
    /* A name is refused only after TLS has finished. */
    bool is_name_refused =
        conn->stream.ssl != NULL && !conn->was_refused &&
        (conn->cause == CONN_CAUSE_WRONG_IDENTITY || conn->cause == CONN_CAUSE_WRONG_BRIDGE);
    const struct link_failure failure = {
        .cause = conn->cause,
        .reason = conn->reason.text,
        .address = conn->setup.takes_many && address.text[0] != '\0' ? address.text : NULL,
        .refusing_link =
            conn->stream.has_failed ? tls_session_refusing_link(conn->stream.ssl) : NULL,
        .claimed_link = conn->stream.has_failed || is_name_refused
                            ? tls_session_claimed_link(conn->stream.ssl)
                            : NULL,
        .claimed_bridge =
            conn->stream.ssl == NULL ? SPAN_NONE : tls_session_claimed_bridge(conn->stream.ssl),
        .is_by_peer = conn->was_refused || conn->stream.has_alert,
        .is_alert = conn->stream.has_alert,
        .stalled = conn->stalled,
        .has_yielded = conn->setup.has_yielded,
        .retry_after_ns = conn->retry_after_ns,
    };
    if (conn->was_open) {
        if (callbacks->on_closed != NULL) {
            callbacks->on_closed(callbacks->owner, conn, conn->reason.text);
        }
    } else if (conn->dialed) {
        callbacks->on_refused(callbacks->owner, conn->user, &failure);
    } else {
        conn->host->handshakes[counted_outcome(conn)]++;
        if (conn->outcome != LINK_HANDSHAKE_SILENT) {
            callbacks->on_rejected(callbacks->owner, conn->address, &failure);
        }
    }
    conn->reported = true;
    free_if_done(conn);
}

void
link_conn_turn(struct link_conn *conn)
{
    switch (conn->state) {
    case LINK_CONN_RESOLVING:
    case LINK_CONN_CONNECTING:
        break;
    case LINK_CONN_HANDSHAKING:
    case LINK_CONN_ADMITTING:
    case LINK_CONN_OPEN:
    case LINK_CONN_CLOSING:
        link_write_turn(conn);
        break;
    case LINK_CONN_GONE:
        if (!conn->reported) {
            report(conn);
        }
        break;
    }
}

static bool
make_session(struct link_conn *conn)
{
    enum tls_role role = conn->dialed ? TLS_ROLE_DIAL : TLS_ROLE_ACCEPT;
    conn->tls = tls_context_ref(conn->host->tls);
    return tls_stream_open_buffers(&conn->stream, tls_session_create(conn->tls, role), &conn->wire);
}

void
link_conn_start(struct link_conn *conn)
{
    conn->state = LINK_CONN_HANDSHAKING;
    if (!make_session(conn)) {
        link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for TLS");
        return;
    }
    link_tcp_start(conn);
    int status = link_read_start(conn);
    if (status < 0) {
        link_conn_drop(conn, conn_cause_of_status(status), uv_strerror(status));
        return;
    }
    link_conn_arm(conn, conn->handshake_timeout_ns);
    struct yield yield = yield_after(LINK_TURN_NS);
    link_read_step(conn, &yield);
    link_conn_touch(conn);
}
