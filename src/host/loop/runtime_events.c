/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_events.c - opens the ports of the transports, and turns what they tell into events for the engine. */
#include "host/link/link_tcp.h"
#include "host/loop/runtime_state.h"

static void
end_dial(struct runtime *runtime, struct runtime_dial *dial)
{
    list_remove(&dial->link);
    mem_give(&runtime->dial_mem, dial, sizeof(*dial));
}

/* Tell of a new connection. `dial` NULL: it was accepted. `conn` NULL: there was no memory, and it is closed. */
static void
run_opening(struct runtime *runtime, struct runtime_dial *dial, const struct runtime_conn *conn,
    struct event *event)
{
    event->kind = dial == NULL ? EVENT_ACCEPTED : conn == NULL ? EVENT_REFUSED : EVENT_OPENED;
    event->conn = conn == NULL ? CONN_NONE : conn->id;
    event->reason = SPAN("no memory for the connection");
    if (dial != NULL) {
        event->ticket = dial->ticket;
        end_dial(runtime, dial);
    }
    if (dial != NULL || conn != NULL) {
        runtime_run_event(runtime, event);
    }
}

/* The cluster. */

static void
ws_opened(void *owner, struct ws_conn *ws)
{
    struct runtime *runtime = owner;
    struct runtime_dial *dial = ws_conn_is_dialed(ws) ? ws_conn_user(ws) : NULL;
    struct runtime_conn *conn = runtime_conns_add(&runtime->conns, PORT_CLUSTER);
    struct event event = {
        .port = PORT_CLUSTER,
        .address = span_from_text(ws_conn_peer(ws)),
        .lacks_token = runtime_lacks_token(runtime, ws),
    };
    ws_conn_set_user(ws, conn);
    if (conn == NULL) {
        ws_close(ws, WS_CODE_INTERNAL, "no memory for the connection");
    } else {
        conn->ws = ws;
    }
    run_opening(runtime, dial, conn, &event);
}

static void
dial_refused(void *owner, void *user, const struct link_failure *failure)
{
    struct runtime *runtime = owner;
    struct runtime_dial *dial = user;
    struct event event = {
        .kind = EVENT_REFUSED,
        .port = dial->port,
        .ticket = dial->ticket,
        .reason = span_from_text(failure->reason),
        .address = failure->address == NULL ? SPAN_NONE : span_from_text(failure->address),
        .identity.bridge = failure->claimed_bridge,
        .cause = failure->cause,
        .retry_after_ns = failure->retry_after_ns,
        .stalled = failure->stalled,
        .has_yielded = failure->has_yielded,
        .is_by_peer = failure->is_by_peer,
    };
    if (dial->port == PORT_LINK) {
        runtime_report_refusal(runtime, failure, true);
    }
    end_dial(runtime, dial);
    runtime_run_event(runtime, &event);
}

void
runtime_dial_refused(void *owner, void *user, const char *reason)
{
    dial_refused(owner, user, &(struct link_failure){ .reason = reason });
}

/* `conn` NULL: the engine never heard of it. */
static void
run_conn_event(struct runtime *runtime, const struct runtime_conn *conn, struct event *event)
{
    if (conn != NULL) {
        event->port = conn->port;
        event->conn = conn->id;
        runtime_run_event(runtime, event);
    }
}

static void
ws_message(void *owner, struct ws_conn *ws, struct span message)
{
    struct event event = { .kind = EVENT_MESSAGE, .bytes = message };
    run_conn_event(owner, ws_conn_user(ws), &event);
}

static void
ws_discarded(void *owner, struct ws_conn *ws)
{
    struct event event = { .kind = EVENT_MESSAGE, .discarded = true };
    run_conn_event(owner, ws_conn_user(ws), &event);
}

static void
ws_congested(void *owner, struct ws_conn *ws, bool congested)
{
    struct event event = { .kind = congested ? EVENT_CONGESTED : EVENT_DRAINED };
    run_conn_event(owner, ws_conn_user(ws), &event);
}

static void
conn_closed(struct runtime *runtime, struct runtime_conn *conn, const char *reason)
{
    if (conn != NULL) {
        struct event event = { .kind = EVENT_CLOSED, .reason = span_from_text(reason) };
        event.cause = conn->port == PORT_LINK ? link_conn_end_cause(conn->link) : CONN_CAUSE_NONE;
        runtime_end_handover(runtime, conn, reason);
        run_conn_event(runtime, conn, &event);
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

bool
runtime_open_cluster(
    struct runtime *runtime, const struct runtime_cluster_port *config, struct reason *reason)
{
    const struct ws_events events = {
        .owner = runtime,
        .on_opened = ws_opened,
        .on_refused = runtime_dial_refused,
        .on_page_refused = ws_page_refused,
        .on_message = ws_message,
        .on_discarded = ws_discarded,
        .on_congested = ws_congested,
        .on_detached = runtime_ws_detached,
        .on_closed = ws_closed,
    };
    struct ws_listen_config listen = {
        .address = config->address,
        .port = config->port,
        .tls = config->tls,
        .origins = config->origins,
        .token = config->token,
        .events = events,
    };
    struct ws_dialer_config dialer = { .token = config->token, .events = events };
    runtime->cluster_token = config->token;
    struct ws_listener *listener =
        config->address == NULL ? NULL : ws_listen(runtime->ws, &listen, reason);
    if (listener == NULL && config->address != NULL) {
        return false;
    }
    runtime->listener = listener;
    runtime->tls_listener = config->tls == NULL ? NULL : listener;
    runtime->dialer = ws_dialer_open(runtime->ws, &dialer, reason);
    if (runtime->dialer == NULL || config->dial_tls == NULL) {
        return runtime->dialer != NULL;
    }
    dialer.tls = config->dial_tls;
    runtime->tls_dialer = ws_dialer_open(runtime->ws, &dialer, reason);
    return runtime->tls_dialer != NULL;
}

void
runtime_close_cluster_listener(struct runtime *runtime)
{
    if (runtime->listener != NULL && !runtime->finished) {
        ws_listener_close(runtime->listener);
    }
    runtime->listener = NULL;
    runtime->tls_listener = NULL;
}

void
runtime_ws_turned_away(void *owner, const char *peer, const char *reason)
{
    struct runtime *runtime = owner;
    LOG_WARN(runtime->config.log, "connection.turned_away", LOG_TEXT("address", peer),
        LOG_TEXT("reason", reason));
}

/* Links. */

/* Apply the settings of its link to a connection that has just opened. */
static void
apply_options(const struct runtime *runtime, struct link_conn *conn, const struct link_peer *peer)
{
    const struct link_options *link =
        link_host_options(runtime->links, span_from_text(link_conn_link(conn)));
    if (link == NULL) {
        return; /* the engine refuses it */
    }
    link_conn_limit_frames(conn, link->frame_size_max);
    link_conn_set_congestion(conn, link->congestion_control);
    runtime_warn_of_peer(runtime, conn);
    if (!peer->dialed && !link->expects_dials) {
        LOG_WARN(runtime->config.log, "link.accept_missing", LOG_TEXT("link", link->name),
            LOG_TEXT("address", peer->address),
            LOG_TEXT("advice", "the partner's bridge has dialed; write accept: true to allow that, "
                               "or accept: false to refuse it"));
    }
}

static void
link_opened(void *owner, struct link_conn *link, const struct link_peer *peer)
{
    struct runtime *runtime = owner;
    struct runtime_dial *dial = peer->dialed ? link_conn_user(link) : NULL;
    struct runtime_conn *conn = runtime_conns_add(&runtime->conns, PORT_LINK);
    struct event event = {
        .port = PORT_LINK,
        .address = span_from_text(peer->address),
        .identity = { .federation = peer->federation,
            .bridge = peer->bridge,
            .certificate_end = peer->certificate_expiry,
            .certificate = &peer->certificate },
    };
    link_conn_set_user(link, conn);
    apply_options(runtime, link, peer);
    if (!peer->dialed) {
        runtime_report_accepted(runtime, link_conn_link(link), peer);
    }
    if (conn == NULL) {
        link_close(link, "no memory for the connection");
    } else {
        conn->link = link;
    }
    run_opening(runtime, dial, conn, &event);
}

static void
link_rejected(void *owner, const char *address, const struct link_failure *failure)
{
    struct runtime *runtime = owner;
    LOG_WARN(runtime->config.log, "link.rejected", LOG_TEXT("address", address),
        LOG_TEXT("reason", failure->reason));
    runtime_report_refusal(runtime, failure, false);
}

static void
link_frame_came(void *owner, struct link_conn *link, struct span frame)
{
    struct event event = { .kind = EVENT_MESSAGE, .bytes = frame };
    run_conn_event(owner, link_conn_user(link), &event);
}

static void
link_progressed(void *owner, struct link_conn *link, const struct link_progress *progress)
{
    struct event event = { .kind = EVENT_MESSAGE, .progress = progress };
    run_conn_event(owner, link_conn_user(link), &event);
}

static void
link_congested(void *owner, struct link_conn *link, bool congested)
{
    struct event event = { .kind = congested ? EVENT_CONGESTED : EVENT_DRAINED };
    run_conn_event(owner, link_conn_user(link), &event);
}

static void
link_closed(void *owner, struct link_conn *link, const char *reason)
{
    conn_closed(owner, link_conn_user(link), reason);
}

bool
runtime_open_links(struct runtime *runtime, struct tls_context *tls,
    const struct runtime_link_port *config, struct reason *reason)
{
    const struct link_callbacks callbacks = {
        .owner = runtime,
        .on_opened = link_opened,
        .on_refused = dial_refused,
        .on_rejected = link_rejected,
        .on_frame = link_frame_came,
        .on_progress = link_progressed,
        .on_congested = link_congested,
        .on_closed = link_closed,
    };
    runtime->links =
        link_host_create(&runtime->loop, runtime->config.mem, tls, &config->transport, &callbacks);
    if (runtime->links == NULL) {
        reason_set(reason, "no memory for links");
        return false;
    }
    return config->address == NULL ||
           link_listen(runtime->links, config->address, config->port, reason) != NULL;
}

bool
runtime_link_is_stranded(const struct runtime *runtime, struct span link)
{
    return runtime->links != NULL && link_host_is_stranded(runtime->links, link);
}

void
runtime_pause_links(const struct runtime *runtime)
{
    if (runtime->links != NULL) {
        link_host_pause(runtime->links);
    }
}

void
runtime_resume_links(const struct runtime *runtime)
{
    if (runtime->links != NULL) {
        link_host_resume(runtime->links);
    }
}

void
runtime_set_links(struct runtime *runtime, const struct link_config *config)
{
    if (runtime->links != NULL) {
        link_host_set_options(runtime->links, config);
        link_host_set_handshake_timeout(runtime->links, config->handshake_timeout_ns);
    }
}
