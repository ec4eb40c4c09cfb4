/* SPDX-License-Identifier: Apache-2.0 */
/* link_front.c - a connection through an HTTPS front end: its tunnel (link_tunnel.h) lies between the socket and the link's TLS. */
#include <string.h>

#include "base/minmax.h"
#include "host/link/link_conn.h"
#include "host/tls/tls_front.h"

static void
open_tunnel(struct link_conn *conn, struct ssl_st *outer, const struct link_tunnel_request *request)
{
    conn->tunnel = link_tunnel_create(conn->host->mem, &conn->wire, outer, request);
    if (conn->tunnel == NULL) {
        link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for a connection");
        return;
    }
    const struct link_config *config = &conn->host->config;
    conn->tunnel->is_unready = config->can_serve != NULL && !config->can_serve(config->engine);
    conn->stream.output = &conn->tunnel->unsent;
    conn->setup.state = LINK_SETUP_TUNNEL;
}

void
link_front_dial(struct link_conn *conn)
{
    const struct link_setup *setup = &conn->setup;
    const struct span link = span_from_text(setup->link);
    /* The final dot of a name is only for the resolver: certificates and routes have none. */
    struct reason host;
    size_t size = strlen(setup->host);
    reason_set(
        &host, "%.*s", (int)(size - (size > 0 && setup->host[size - 1] == '.')), setup->host);
    const struct link_tunnel_request request = { .host = host.text,
        .port = setup->port,
        .path = setup->path,
        .headers = tls_front_headers(conn->tls, link) };
    struct reason reason;
    struct ssl_st *outer = tls_front_create_client(conn->tls, link, host.text, &reason);
    if (outer == NULL) {
        link_conn_drop(conn, CONN_CAUSE_FRONT_FILES, reason.text);
    } else {
        open_tunnel(conn, outer, &request);
    }
}

void
link_front_accept(struct link_conn *conn)
{
    struct ssl_st *outer = NULL;
    switch (link_tunnel_classify(conn->stream.input)) {
    case LINK_OPENING_INCOMPLETE:
        break;
    case LINK_OPENING_DIRECT:
        if (link_setup_admit(conn)) {
            conn->setup.state = LINK_SETUP_DONE;
        }
        break;
    case LINK_OPENING_HTTP:
        open_tunnel(conn, NULL, NULL);
        break;
    case LINK_OPENING_HTTPS:
        outer = tls_front_create_server(conn->tls);
        if (outer == NULL) {
            link_conn_drop(conn, CONN_CAUSE_OTHER, "TLS with the front end cannot be set up");
        } else {
            open_tunnel(conn, outer, NULL);
        }
        break;
    }
}

/* An accepted WebSocket is open. If its front end is listed, the handshake limits apply now, to the dialer's own address. */
static bool
admit_dialer(struct link_conn *conn)
{
    const struct link_config *config = &conn->host->config;
    if (link_proxy_read_forwarded(buf_span(&conn->tunnel->forwarded_for), config->front_ends,
            config->front_end_count, &conn->setup.ip)) {
        link_ip_show(&conn->setup.ip, 0, conn->address, sizeof(conn->address));
    }
    buf_destroy(&conn->tunnel->forwarded_for);
    return link_setup_admit(conn);
}

void
link_front_unwrap(struct link_conn *conn)
{
    struct link_tunnel *tunnel = conn->tunnel;
    link_tunnel_receive(tunnel, conn->stream.input);
    conn->stream.input = buf_span(&tunnel->received);
    if (conn->setup.state != LINK_SETUP_TUNNEL) {
        return;
    }
    /* A health check ends after the outer handshake, or after its answer. */
    bool is_check = !tunnel->was_open && tunnel->state != LINK_TUNNEL_FAILED &&
                    (tunnel->state == LINK_TUNNEL_ENDED || tunnel->peer_head.size == 0);
    conn->outcome = is_check ? LINK_HANDSHAKE_SILENT : LINK_HANDSHAKE_FAILED;
    if (tunnel->was_open && (conn->dialed || admit_dialer(conn))) {
        conn->stats.bytes_in =
            tunnel->received.size; /* a WebSocket that carries no byte counts as silent */
        conn->setup.state = LINK_SETUP_DONE;
    }
}

/* Why the tunnel has ended. A failed dial names its address if the link has several, since the others may be right. */
static struct reason
explain_end(const struct link_conn *conn)
{
    const struct link_setup *setup = &conn->setup;
    const struct link_options *link = link_host_options(conn->host, span_from_text(setup->link));
    struct reason reason = conn->tunnel->reason;
    if (!conn->tunnel->was_open && link != NULL && link->address_count > 1) {
        reason_add(&reason, ", at %s", link_setup_show_address(setup).text);
    }
    return reason;
}

/* End without waiting for the peer, which would delay the next dial by a round trip. */
static void
drop_with_tunnel(struct link_conn *conn)
{
    const struct link_tunnel *tunnel = conn->tunnel;
    const struct link_options *link =
        link_host_options(conn->host, span_from_text(conn->setup.link));
    /* The close frame leaves only if the socket takes it at once. */
    if (conn->socket != NULL && !conn->writing && conn->wire.size > 0) {
        const uv_buf_t rest = uv_buf_init((char *)conn->wire.data, (unsigned)conn->wire.size);
        (void)uv_try_write((uv_stream_t *)&conn->socket->tcp, &rest, 1);
    }
    /* The pause that one front end asks for must not delay the dials of other addresses. */
    if (link != NULL && link->address_count == 1) {
        conn->retry_after_ns =
            min_u64(tunnel->retry_after_s, LINK_REFUSAL_PAUSE_NS / SEC_NS) * SEC_NS;
    }
    bool may_be_proxy =
        tunnel->cause == CONN_CAUSE_FRONT_NO_UPGRADE && link != NULL && link->proxy.host != NULL;
    conn->was_closed_by_peer = tunnel->state == LINK_TUNNEL_ENDED;
    link_conn_drop(
        conn, may_be_proxy ? CONN_CAUSE_PROXY_NO_UPGRADE : tunnel->cause, explain_end(conn).text);
}

void
link_front_settle(struct link_conn *conn)
{
    struct link_tunnel *tunnel = conn->tunnel;
    buf_drop(&tunnel->received, tunnel->received.size - conn->stream.input.size);
    conn->stream.input = SPAN_NONE;
    link_tunnel_flush(tunnel);
    /* Frames that came before the end are delivered first. */
    if (!link_tunnel_is_over(tunnel) || conn->waits || conn->state == LINK_CONN_CLOSING) {
        return;
    }
    if (conn->dialed || tunnel->was_open) {
        drop_with_tunnel(conn);
    } else {
        link_conn_close(conn, tunnel->cause, tunnel->reason.text);
    }
}

bool
link_front_is_allowed(const struct link_conn *conn, struct reason *reason)
{
    size_t link = tls_session_link(conn->stream.ssl);
    if (conn->tunnel == NULL || conn->dialed || link == SIZE_MAX ||
        tls_context_settings(conn->tls)->links[link].accepts_wss) {
        return true;
    }
    reason_set(
        reason, "the link to federation %s lacks wss_accept: true", conn->identity.federation);
    return false;
}

void
link_front_follow_addresses(struct link_conn *conn)
{
    struct link_setup *setup = &conn->setup;
    const struct link_options *link =
        conn->dialed ? link_host_options(conn->host, span_from_text(setup->link)) : NULL;
    const struct link_address own = { setup->host, setup->port,
        setup->path[0] == '\0' ? NULL : setup->path };
    bool is_listed = false;
    bool has_front_end = false;
    for (size_t i = 0; link != NULL && i < link->address_count; i++) {
        is_listed = is_listed || link_address_equal(&link->addresses[i], &own);
        has_front_end = has_front_end || own.path != NULL || link->addresses[i].path != NULL;
    }
    bool was_displaced = setup->is_displaced;
    setup->is_displaced = link != NULL && link->address_count > 0 &&
                          (!is_listed || setup->route != link_setup_hash_route(link));
    setup->needs_trial |= setup->is_displaced || was_displaced;
    conn->needs_move |= has_front_end && !is_listed;
}
