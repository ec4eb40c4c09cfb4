/* SPDX-License-Identifier: Apache-2.0 */
/* link_setup.c - what happens on a new connection before the TLS handshake. */

#include <stdio.h>
#include <string.h>

#include <openssl/ssl.h>

#include "base/hash.h"
#include "host/link/link_conn.h"
#include "host/tls/tls_front.h"

static bool
copy_text(char *place, size_t room, const char *text)
{
    size_t size = strlen(text);
    if (size >= room) {
        return false;
    }
    memcpy(place, text, size + 1);
    return true;
}

/* RFC 6066 allows neither an IP address nor a final dot. */
static void
tidy_server_name(char *name)
{
    struct addrinfo *number = names_read_number(name);
    size_t size = strlen(name);
    if (number != NULL) {
        freeaddrinfo(number);
        name[0] = '\0';
    } else if (size > 0 && name[size - 1] == '.') {
        name[size - 1] = '\0';
    }
}

bool
link_address_equal(const struct link_address *a, const struct link_address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0 &&
           (a->path == NULL || b->path == NULL ? a->path == b->path
                                               : strcmp(a->path, b->path) == 0);
}

uint64_t
link_setup_hash_route(const struct link_options *link)
{
    const struct span parts[] = { link->proxy.credentials,
        link->proxy.host == NULL ? SPAN_NONE : span_from_text(link->proxy.host),
        link->server_name == NULL ? SPAN_NONE : span_from_text(link->server_name) };
    struct hash_key key = { .k0 = link->proxy.port };
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        key.k0 = hash_bytes(&key, parts[i]);
    }
    return key.k0;
}

struct reason
link_setup_show_address(const struct link_setup *setup)
{
    struct reason shown;
    bool is_ipv6 = strchr(setup->host, ':') != NULL;
    reason_set(&shown, "%s%s%s%s:%u%s", setup->path[0] == '\0' ? "" : "wss://", is_ipv6 ? "[" : "",
        setup->host, is_ipv6 ? "]" : "", (unsigned)setup->port, setup->path);
    return shown;
}

/* `link` may be NULL. */
static const char *
aim_at(struct link_conn *conn, const struct link_options *link, struct link_address address)
{
    struct link_setup *setup = &conn->setup;
    struct reason place;
    bool has_proxy = link != NULL && link->proxy.host != NULL;
    bool has_name = link != NULL && link->server_name != NULL;
    if (!copy_text(conn->host_name, sizeof(conn->host_name),
            has_proxy ? link->proxy.host : address.host) ||
        !copy_text(setup->server_name, sizeof(setup->server_name),
            has_name ? link->server_name : address.host) ||
        !copy_text(setup->host, sizeof(setup->host), address.host)) {
        return "the host's name is too long";
    }
    if (!copy_text(setup->path, sizeof(setup->path), address.path == NULL ? "" : address.path)) {
        return "the path is too long";
    }
    setup->port = address.port;
    setup->route = link == NULL ? 0 : link_setup_hash_route(link);
    tidy_server_name(setup->server_name);
    conn->port = has_proxy ? link->proxy.port : address.port;
    setup->state = has_proxy ? LINK_SETUP_RESPONSE : LINK_SETUP_DIAL;
    buf_reset(&conn->wire);
    if (!has_proxy) {
        return NULL;
    }
    reason_set(&place, "%s:%u%s", address.host, (unsigned)address.port, setup->path);
    if (!link_claim_claim(conn, place.text)) {
        return "";
    }
    /* It leaves when the socket is connected. */
    link_proxy_write_connect(&conn->wire, address.host, address.port, link->proxy.credentials);
    return conn->wire.overflowed ? "out of memory for a connection" : NULL;
}

bool
link_setup_aim_next(struct link_conn *conn)
{
    struct link_setup *setup = &conn->setup;
    const struct link_options *link =
        setup->takes_many ? link_host_options(conn->host, span_from_text(setup->link)) : NULL;
    while (link != NULL && setup->addresses_tried < link->address_count) {
        size_t index = (setup->address_first + setup->addresses_tried++) % link->address_count;
        if (aim_at(conn, link, link->addresses[index]) == NULL) {
            return true;
        }
    }
    return false;
}

const char *
link_setup_aim(struct link_conn *conn, const struct link_target *target)
{
    struct link_setup *setup = &conn->setup;
    CHECK(target->link.size < sizeof(setup->link));
    (void)snprintf(setup->member, sizeof(setup->member), "%.*s", SPAN_ARGS(target->link));
    (void)snprintf(
        setup->link, sizeof(setup->link), "%.*s", SPAN_ARGS(session_name_link(target->link)));
    const struct link_options *link = link_host_options(conn->host, span_from_text(setup->link));
    if (!copy_text(conn->expected, sizeof(conn->expected),
            target->federation == NULL ? "" : target->federation)) {
        return "the federation's name is too long for any certificate";
    }
    const struct link_address address = { target->host, target->port, target->path };
    if (link == NULL || !link->takes_many) {
        return aim_at(conn, link, address);
    }
    /* The engine takes the addresses in turn, so one that fails its handshake does not hide the others. */
    for (size_t i = 0; i < link->address_count; i++) {
        if (link_address_equal(&link->addresses[i], &address)) {
            setup->address_asked = i;
        }
    }
    setup->address_first = link_claim_choose_first(conn);
    setup->takes_many = true;
    return link_setup_aim_next(conn) ? NULL : "";
}

static size_t
count_handshakes_of(const struct link_host *host, uint64_t source)
{
    size_t count = 0;
    size_t left = host->handshake_count;
    /* Handshakes are among the newest connections. */
    for (struct list *link = host->conns.prev; left > 0; link = link->prev) {
        const struct link_conn *conn = CONTAINER_OF(link, struct link_conn, link);
        left -= conn->counted;
        count += conn->counted && conn->setup.source == source;
    }
    return count;
}

bool
link_setup_admit(struct link_conn *conn)
{
    struct link_gate *gate = conn->setup.gate;
    if (gate == NULL) {
        return true;
    }
    conn->setup.gate = NULL;
    const struct linger reset = { .l_onoff = 1, .l_linger = 0 };
    uv_os_fd_t descriptor = -1;
    uint64_t source = link_gate_source(gate, &conn->setup.ip);
    enum link_gate_result result = link_gate_enter(gate, source, conn->host->handshake_count - 1,
        count_handshakes_of(conn->host, source), (struct instant){ .ns = uv_hrtime() });
    if (result == LINK_GATE_OK) {
        conn->setup.source = source;
        return true;
    }
    /* A reset leaves nothing of the connection in the kernel. */
    if (uv_fileno((uv_handle_t *)&conn->socket->tcp, &descriptor) == 0) {
        (void)setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
    }
    conn->outcome = result == LINK_GATE_BUSY ? LINK_HANDSHAKE_BUSY : LINK_HANDSHAKE_LIMITED;
    link_conn_drop(conn, CONN_CAUSE_OTHER,
        result == LINK_GATE_BUSY ? "too many handshakes are under way"
                                 : "more handshakes come than link_handshakes allows");
    return false;
}

bool
link_setup_accept(struct link_conn *conn)
{
    const struct link_config *config = &conn->host->config;
    bool speaks_http = tls_front_is_accepted(conn->host->tls);
    conn->setup.state = speaks_http ? LINK_SETUP_OPENING : LINK_SETUP_DONE;
    /* A listed front end names the dialer in its request, so the limits wait for that. */
    return (speaks_http &&
               link_networks_have(config->front_ends, config->front_end_count, &conn->setup.ip)) ||
           link_setup_admit(conn);
}

/* ---- A proxy's header ---- */

/* All bytes so far, as many as a header can have. They wait in conn->in, which TLS does not use yet. */
static struct span
collect(struct link_conn *conn)
{
    size_t room = LINK_PROXY_HEADER_MAX - conn->in.size;
    buf_add(&conn->in, conn->stream.input.size > room ? span_part(conn->stream.input, 0, room)
                                                      : conn->stream.input);
    return buf_span(&conn->in);
}

/* true: the header was complete after `used` bytes of conn->stream.input, and the rest is left for TLS. */
static bool
consume(struct link_conn *conn, enum link_proxy_result result, size_t used, const char *malformed)
{
    if (conn->in.overflowed || result == LINK_PROXY_MALFORMED) {
        link_conn_drop(conn, conn->in.overflowed ? CONN_CAUSE_NO_MEMORY : CONN_CAUSE_PROXY,
            conn->in.overflowed ? "out of memory for the handshake" : malformed);
        return false;
    }
    if (result == LINK_PROXY_INCOMPLETE) {
        conn->stream.input = SPAN_NONE;
        return false;
    }
    conn->stream.input = span_after(conn->stream.input, used);
    /* A health check that sends only a header counts as silent. */
    conn->stats.bytes_in = conn->stream.input.size;
    buf_reset(&conn->in);
    return true;
}

/* false: the header is not complete, or the connection has failed. */
static bool
read_header(struct link_conn *conn)
{
    struct link_proxy_header header;
    size_t before = conn->in.size;
    enum link_proxy_result result = link_proxy_read_header(collect(conn), &header);
    if (!consume(conn, result, header.size - before,
            "the address is in proxy_protocol_from, but sent no valid PROXY header")) {
        return false;
    }
    if (header.has_source) {
        link_ip_show(&header.source, header.port, conn->address, sizeof(conn->address));
    }
    conn->setup.ip = header.source;
    return link_setup_accept(conn);
}

static void
read_response(struct link_conn *conn)
{
    struct link_proxy_response response = { .size = 0 };
    struct reason reason;
    size_t before = conn->in.size;
    enum link_proxy_result result = link_proxy_read_response(collect(conn), &response);
    if (!consume(conn, result, response.size - before, "the proxy sent no valid HTTP response")) {
        return;
    }
    unsigned status = response.status;
    if (status / 100 == 2) {
        conn->setup.state = LINK_SETUP_DIAL;
        return;
    }
    reason_set(&reason, "the proxy %s answered CONNECT with status %u: %s", conn->address, status,
        status == 407 || status == 401 ? "check the user and password in its URL"
        : status >= 500                ? "it cannot reach the partner's bridge"
                                       : "ask its operator to allow this host and port");
    link_conn_drop(conn, CONN_CAUSE_PROXY, reason.text);
}

static void
prepare_session(struct link_conn *conn)
{
    struct link_setup *setup = &conn->setup;
    struct reason reason;
    if (setup->link[0] != '\0' &&
        !tls_session_set_link(conn->stream.ssl, span_from_text(setup->link), &reason)) {
        link_conn_drop(conn, tls_session_cause(conn->stream.ssl), reason.text);
    } else if (setup->server_name[0] != '\0' &&
               SSL_set_tlsext_host_name(conn->stream.ssl, setup->server_name) != 1) {
        link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for TLS");
    } else if (setup->path[0] != '\0') {
        link_front_dial(conn);
    } else {
        setup->state = LINK_SETUP_DONE;
    }
}

/* Whether the first bytes of an accepted connection are a PROXY header that nothing expects. */
static bool
has_stray_header(const struct link_conn *conn)
{
    struct link_proxy_header header;
    return !conn->dialed && conn->tunnel == NULL && conn->setup.state != LINK_SETUP_HEADER &&
           conn->stream.input.size > 0 && conn->stats.bytes_in == conn->stream.input.size &&
           link_proxy_read_header(conn->stream.input, &header) == LINK_PROXY_OK;
}

void
link_setup_step(struct link_conn *conn)
{
    if (has_stray_header(conn)) {
        link_conn_drop(conn, CONN_CAUSE_NOT_A_BRIDGE,
            "the other end does not speak TLS: it sent a PROXY header, but is not in "
            "proxy_protocol_from");
        return;
    }
    if (conn->setup.state == LINK_SETUP_HEADER && !read_header(conn)) {
        return;
    }
    if (conn->setup.state == LINK_SETUP_OPENING) {
        link_front_accept(conn);
    } else if (conn->setup.state == LINK_SETUP_RESPONSE) {
        read_response(conn);
    }
    if (conn->setup.state == LINK_SETUP_DIAL) {
        prepare_session(conn);
    }
}
