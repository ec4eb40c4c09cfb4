/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_listen.c - listeners: who comes is let in to shake hands, or turned away at the door (link.h says why
 * so). Start at on_knock().
 */
#include <stdio.h>
#include <string.h>

#include "host/link/link_conn.h"
#include "host/system/descriptors.h"

#define ACCEPT_BACKLOG 128

static struct link_ip
show_peer(const uv_tcp_t *tcp, char text[ADDRESS_TEXT_SIZE])
{
    union address address = { .v6 = { .sin6_family = AF_UNSPEC } };
    struct link_ip ip;
    int size = sizeof(address);
    if (uv_tcp_getpeername(tcp, &address.any, &size) == 0) {
        address_show(&address, text);
    } else {
        (void)snprintf(text, ADDRESS_TEXT_SIZE, "?"); /* it has gone already */
    }
    memcpy(ip.bytes, &address.v6.sin6_addr, sizeof(ip.bytes));
    return address.any.sa_family == AF_INET ? link_ip_from_v4(&address.v4.sin_addr) : ip;
}

static void
free_listener_if_done(struct link_listener *listener)
{
    struct link_host *host = listener->host;
    listener->pins--;
    if (listener->pins == 0) {
        list_remove(&listener->link);
        mem_give(host->mem, listener, sizeof(*listener));
        link_host_settle(host);
    }
}

/* --- who comes --- */

static void turn_away(struct link_listener *listener);

static void
on_turned_away(uv_handle_t *handle)
{
    struct link_listener *listener = handle->data;
    listener->turning_away = false;
    if (listener->one_waits && uv_is_closing((uv_handle_t *)&listener->tcp) == 0) {
        turn_away(listener);
    }
    free_listener_if_done(listener);
}

/*
 * uv listens no further until a connection that it announced was taken: take it, and reset it, which leaves
 * nothing of it in the system either.
 */
static void
turn_away(struct link_listener *listener)
{
    const struct link_callbacks *callbacks = &listener->host->callbacks;
    char address[ADDRESS_TEXT_SIZE];
    listener->one_waits = listener->turning_away;
    if (listener->one_waits) {
        return;
    }
    CHECK(uv_tcp_init(listener->host->loop, &listener->unwanted) == 0);
    listener->unwanted.data = listener;
    listener->turning_away = true;
    listener->pins++;
    (void)uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)&listener->unwanted);
    (void)show_peer(&listener->unwanted, address);
    if (uv_tcp_close_reset(&listener->unwanted, on_turned_away) != 0) {
        uv_close((uv_handle_t *)&listener->unwanted, on_turned_away);
    }
    listener->host->handshakes[LINK_HANDSHAKE_BUSY]++;
    callbacks->on_rejected(callbacks->owner, address,
        &(struct link_failure){ .cause = CONN_CAUSE_OTHER,
            .reason = "too many handshakes are under way, or no memory is left for another" });
}

static void
on_knock(uv_stream_t *stream, int status)
{
    struct link_listener *listener = stream->data;
    struct link_host *host = listener->host;
    const struct link_callbacks *callbacks = &host->callbacks;
    if (status < 0) {
        host->handshakes[LINK_HANDSHAKE_BUSY]++; /* as without file descriptors */
        callbacks->on_rejected(callbacks->owner, "?",
            &(struct link_failure){
                .cause = conn_cause_of_status(status), .reason = uv_strerror(status) });
        return;
    }
    if (host->is_paused) {
        listener->is_deferred = true; /* uv listens no further until this one is taken */
        return;
    }
    if (host->handshake_count >= 2 * host->config.handshakes_max) {
        turn_away(listener);
        return;
    }
    struct link_conn *conn = link_conn_create(host, false);
    struct link_socket *socket = conn == NULL ? NULL : link_socket_open(conn);
    if (socket == NULL) {
        if (conn != NULL) {
            conn->reported = true; /* turn_away() does that */
            link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for a connection");
        }
        turn_away(listener);
        return;
    }
    conn->socket = socket;
    status = uv_accept(stream, (uv_stream_t *)&socket->tcp);
    if (status < 0) {
        link_conn_drop(conn, conn_cause_of_status(status), uv_strerror(status));
        return;
    }
    struct link_ip ip = show_peer(&socket->tcp, conn->address);
    if (strcmp(conn->address, "?") == 0) {
        /* As HAProxy's health checks are. Whether it was a listed proxy cannot be known any more. */
        conn->outcome = LINK_HANDSHAKE_SILENT;
        link_conn_drop(conn, CONN_CAUSE_OTHER, "the connection was reset before it was accepted");
        return;
    }
    host->handshake_count++;
    conn->counted = true;
    uv_os_fd_t descriptor = -1;
    (void)uv_fileno((uv_handle_t *)&socket->tcp, &descriptor);
    if (descriptors_are_short(descriptor, DESCRIPTORS_KEPT)) {
        conn->outcome = LINK_HANDSHAKE_BUSY;
        link_conn_drop(conn, CONN_CAUSE_OTHER,
            "too few file descriptors are left: raise the limit of open files");
        return;
    }
    conn->setup.gate = &listener->gate;
    conn->setup.ip = ip;
    if (link_networks_have(host->config.proxies, host->config.proxy_count, &ip)) {
        conn->setup.state = LINK_SETUP_HEADER;
    } else if (!link_setup_accept(conn)) {
        return;
    }
    link_conn_start(conn);
}

void
link_listener_resume(struct link_listener *listener)
{
    if (listener->is_deferred && uv_is_closing((uv_handle_t *)&listener->tcp) == 0) {
        listener->is_deferred = false;
        on_knock((uv_stream_t *)&listener->tcp, 0);
    }
}

/* --- listening --- */

static void
on_listener_closed(uv_handle_t *handle)
{
    free_listener_if_done(handle->data);
}

void
link_listener_close(struct link_listener *listener)
{
    uv_handle_t *handle = (uv_handle_t *)&listener->tcp;
    if (uv_is_closing(handle) == 0) {
        uv_close(handle, on_listener_closed);
    }
    LIST_EACH (struct link_conn, conn, &listener->host->conns, link) {
        if (conn->setup.gate == &listener->gate) {
            link_conn_drop(conn, CONN_CAUSE_OTHER, "the listener has closed");
        }
    }
}

/* The segment size is agreed before TLS names the link, so all connections of a listener get the smallest. */
void
link_listener_set_mss(struct link_listener *listener)
{
    const struct link_config *config = &listener->host->config;
    uv_os_fd_t descriptor;
    int least = 0;
    for (size_t i = 0; i < config->link_count; i++) {
        int mss = (int)config->links[i].mss;
        least = least == 0 || (mss != 0 && mss < least) ? mss : least;
    }
    if (uv_fileno((const uv_handle_t *)&listener->tcp, &descriptor) == 0) {
        (void)setsockopt(descriptor, IPPROTO_TCP, TCP_MAXSEG, &least, sizeof(least));
    }
}

/* 0, or what the system says. */
static int
bind_and_listen(struct link_listener *listener, const union address *address)
{
    /* uv sets SO_REUSEADDR, so that a restart need not wait, and not SO_REUSEPORT. */
    int status = uv_tcp_bind(&listener->tcp, &address->any, 0);
    if (status == 0) {
        link_listener_set_mss(listener);
        status = uv_listen((uv_stream_t *)&listener->tcp, ACCEPT_BACKLOG, on_knock);
    }
    union address bound = { .v6.sin6_port = 0 };
    int size = sizeof(bound);
    if (status == 0) {
        status = uv_tcp_getsockname(&listener->tcp, &bound.any, &size);
        listener->port = address_port(&bound);
    }
    return status;
}

struct link_listener *
link_listen(struct link_host *host, const char *address, uint16_t port, struct reason *reason)
{
    CHECK(!host->stopping);
    union address parsed;
    if (!address_parse(address, port, &parsed)) {
        reason_set(reason,
            "cannot listen on %s: it is not an IPv4 or IPv6 address (0.0.0.0 is all)",
            reason_escape(span_from_text(address)).text);
        return NULL;
    }
    struct link_listener *listener = mem_take(host->mem, sizeof(*listener));
    if (listener == NULL) {
        reason_set(reason, "cannot listen on %s port %u: out of memory", address, (unsigned)port);
        return NULL;
    }
    CHECK(uv_tcp_init(host->loop, &listener->tcp) == 0);
    listener->tcp.data = listener;
    listener->host = host;
    listener->pins = 1;
    struct hash_key key;
    const struct link_gate_limits limits = { .rate = host->config.handshake_rate,
        .burst = host->config.handshake_burst,
        .open_max = host->config.handshakes_max };
    CHECK(uv_random(NULL, NULL, &key, sizeof(key), 0, NULL) == 0);
    link_gate_init(&listener->gate, &limits, key);
    list_push(&host->listeners, &listener->link);
    int status = bind_and_listen(listener, &parsed);
    if (status != 0) {
        reason_set(reason, "cannot listen on %s port %u: %s%s", address, (unsigned)port,
            uv_strerror(status),
            status == UV_EADDRINUSE ? "; another process has it, or this one runs twice" : "");
        link_listener_close(listener);
        return NULL;
    }
    return listener;
}

uint16_t
link_listener_port(const struct link_listener *listener)
{
    return listener->port;
}
