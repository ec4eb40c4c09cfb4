/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_events.c - what the transports tell, turned into events for the engine. */
#include "host/loop/runtime_state.h"

/* The cluster. */

static void
ws_opened(void *owner, struct ws_conn *ws)
{
    struct runtime *runtime = owner;
    struct runtime_dial *dial = ws_conn_is_dialed(ws) ? ws_conn_user(ws) : NULL;
    struct runtime_conn *conn = runtime_conns_add(&runtime->conns, PORT_CLUSTER);
    struct event event = {
        .kind = dial == NULL ? EVENT_ACCEPTED : EVENT_OPENED,
        .port = PORT_CLUSTER,
        .ticket = dial == NULL ? 0 : dial->ticket,
        .address = span_from_text(ws_conn_peer(ws)),
        .reason = SPAN("no memory for the connection"),
    };
    ws_conn_set_user(ws, conn);
    if (dial != NULL) {
        list_remove(&dial->link);
        mem_give(&runtime->dial_mem, dial, sizeof(*dial));
    }
    if (conn == NULL) {
        ws_close(ws, WS_CODE_INTERNAL, "no memory for the connection");
        if (event.kind == EVENT_ACCEPTED) {
            return;
        }
        event.kind = EVENT_REFUSED;
    } else {
        conn->ws = ws;
        event.conn = conn->id;
    }
    runtime_run_event(runtime, &event);
}

static void
dial_refused(void *owner, void *user, const char *reason, uint64_t retry_after_ns, bool stalled)
{
    struct runtime *runtime = owner;
    struct runtime_dial *dial = user;
    struct event event = {
        .kind = EVENT_REFUSED,
        .port = dial->port,
        .ticket = dial->ticket,
        .reason = span_from_text(reason),
        .retry_after_ns = retry_after_ns,
        .stalled = stalled,
    };
    if (dial->port == PORT_LINK) {
        runtime_tell_refusal(runtime, reason, true);
    }
    list_remove(&dial->link);
    mem_give(&runtime->dial_mem, dial, sizeof(*dial));
    runtime_run_event(runtime, &event);
}

void
runtime_dial_refused(void *owner, void *user, const char *reason)
{
    dial_refused(owner, user, reason, 0, false);
}

static void
run_conn_event(struct runtime *runtime, const struct runtime_conn *conn, enum event_kind kind,
    struct span bytes, struct span reason)
{
    struct event event = {
        .kind = kind,
        .port = conn->port,
        .conn = conn->id,
        .bytes = bytes,
        .reason = reason,
    };
    runtime_run_event(runtime, &event);
}

static void
ws_message(void *owner, struct ws_conn *ws, struct span message)
{
    const struct runtime_conn *conn = ws_conn_user(ws);
    if (conn != NULL) {
        run_conn_event(owner, conn, EVENT_MESSAGE, message, SPAN_NONE);
    }
}

static void
ws_congested(void *owner, struct ws_conn *ws, bool congested)
{
    const struct runtime_conn *conn = ws_conn_user(ws);
    if (conn != NULL) {
        run_conn_event(
            owner, conn, congested ? EVENT_CONGESTED : EVENT_DRAINED, SPAN_NONE, SPAN_NONE);
    }
}

static void
conn_closed(struct runtime *runtime, struct runtime_conn *conn, const char *reason)
{
    if (conn != NULL) {
        runtime_end_handover(runtime, conn, reason);
        run_conn_event(runtime, conn, EVENT_CLOSED, SPAN_NONE, span_from_text(reason));
        runtime_conns_remove(&runtime->conns, conn);
    }
}

static void
ws_closed(void *owner, struct ws_conn *ws, uint16_t code, const char *reason)
{
    (void)code;
    conn_closed(owner, ws_conn_user(ws), reason);
}

static void
ws_page_refused(void *owner, const char *peer, struct span origin)
{
    struct runtime *runtime = owner;
    LOG_WARN(runtime->config.log, "client.page_refused", LOG_TEXT("client", peer),
        LOG_SPAN("origin", origin),
        LOG_TEXT(
            "advice", "if this web page may call functions, add its origin to allowed_origins"));
}

struct ws_events
runtime_ws_events(struct runtime *runtime)
{
    return (struct ws_events){
        .owner = runtime,
        .on_opened = ws_opened,
        .on_refused = runtime_dial_refused,
        .on_page_refused = ws_page_refused,
        .on_message = ws_message,
        .on_congested = ws_congested,
        .on_detached = runtime_ws_detached,
        .on_closed = ws_closed,
    };
}

void
runtime_ws_turned_away(void *owner, const char *peer, const char *reason)
{
    struct runtime *runtime = owner;
    LOG_WARN(runtime->config.log, "connection.turned_away", LOG_TEXT("address", peer),
        LOG_TEXT("reason", reason));
}

/* Links. */

static void
link_opened(void *owner, struct link_conn *link, const struct link_peer *peer)
{
    struct runtime *runtime = owner;
    struct runtime_dial *dial = peer->dialed ? link_conn_user(link) : NULL;
    struct runtime_conn *conn = runtime_conns_add(&runtime->conns, PORT_LINK);
    struct event event = {
        .kind = dial == NULL ? EVENT_ACCEPTED : EVENT_OPENED,
        .port = PORT_LINK,
        .ticket = dial == NULL ? 0 : dial->ticket,
        .address = span_from_text(peer->address),
        .reason = SPAN("no memory for the connection"),
        .identity = { .federation = peer->federation,
            .bridge = peer->bridge,
            .certificate_end = peer->certificate_expiry },
    };
    link_conn_set_user(link, conn);
    runtime_link_opened(runtime, link, peer);
    if (dial != NULL) {
        list_remove(&dial->link);
        mem_give(&runtime->dial_mem, dial, sizeof(*dial));
    }
    if (conn == NULL) {
        link_close(link, "no memory for the connection");
        if (event.kind == EVENT_ACCEPTED) {
            return;
        }
        event.kind = EVENT_REFUSED;
    } else {
        conn->link = link;
        event.conn = conn->id;
    }
    runtime_run_event(runtime, &event);
}

static void
link_rejected(void *owner, const char *address, const char *reason)
{
    struct runtime *runtime = owner;
    LOG_WARN(runtime->config.log, "link.rejected", LOG_TEXT("address", address),
        LOG_TEXT("reason", reason));
    runtime_tell_refusal(runtime, reason, false);
}

static void
link_frame_came(void *owner, struct link_conn *link, struct span frame)
{
    const struct runtime_conn *conn = link_conn_user(link);
    if (conn != NULL) {
        run_conn_event(owner, conn, EVENT_MESSAGE, frame, SPAN_NONE);
    }
}

static void
link_progressed(void *owner, struct link_conn *link, const struct link_progress *progress)
{
    const struct runtime_conn *conn = link_conn_user(link);
    if (conn != NULL) {
        struct event event = {
            .kind = EVENT_MESSAGE,
            .port = PORT_LINK,
            .conn = conn->id,
            .progress = progress,
        };
        runtime_run_event(owner, &event);
    }
}

static void
link_congested(void *owner, struct link_conn *link, bool congested)
{
    const struct runtime_conn *conn = link_conn_user(link);
    if (conn != NULL) {
        run_conn_event(
            owner, conn, congested ? EVENT_CONGESTED : EVENT_DRAINED, SPAN_NONE, SPAN_NONE);
    }
}

static void
link_closed(void *owner, struct link_conn *link, const char *reason)
{
    conn_closed(owner, link_conn_user(link), reason);
}

static void
link_stopped(void *owner)
{
    (void)owner; /* the loop runs empty by itself */
}

struct link_callbacks
runtime_link_callbacks(struct runtime *runtime)
{
    return (struct link_callbacks){
        .owner = runtime,
        .on_opened = link_opened,
        .on_refused = dial_refused,
        .on_rejected = link_rejected,
        .on_frame = link_frame_came,
        .on_progress = link_progressed,
        .on_congested = link_congested,
        .on_closed = link_closed,
        .on_stopped = link_stopped,
    };
}
