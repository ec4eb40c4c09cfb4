/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_dial.c - from a name to a connected socket: look it up, and race its addresses.
 *
 * As RFC 8305 has it: the kinds of addresses take turns, the one that the system prefers first; the next
 * attempt begins when one has failed, or ATTEMPT_DELAY_NS after the last began, and those that have begun go on. The
 * first that is connected wins, and the others are closed. So an address that leads nowhere, as IPv6 does in
 * many a network, costs a quarter of a second and not a timeout. The name is looked up for each dial anew (host/system/names.h); a number needs no lookup.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "host/link/link_conn.h"

/* "Connection Attempt Delay", RFC 8305 section 5. */
#define ATTEMPT_DELAY_NS (250 * MS_NS)

static void proceed(struct link_conn *conn);

static unsigned long long
in_ms(uint64_t duration_ns)
{
    return duration_ns / MS_NS;
}

static struct instant
clock_now(void)
{
    return (struct instant){ .ns = uv_hrtime() };
}

/* ---- The order ---- */

/* The first from `at` on that is (or is not) of the family; NULL: there is none. */
static const struct addrinfo *
find_family(const struct addrinfo *at, int family, bool is)
{
    while (at != NULL && (at->ai_family == family) != is) {
        at = at->ai_next;
    }
    return at;
}

size_t
link_dial_order(const struct addrinfo *found, const struct addrinfo *order[LINK_DIAL_ADDRESSES_MAX])
{
    size_t count = 0;
    if (found == NULL) {
        return 0;
    }
    int family = found->ai_family;
    const struct addrinfo *same = found;
    const struct addrinfo *other = find_family(found, family, false);
    while ((same != NULL || other != NULL) && count < LINK_DIAL_ADDRESSES_MAX) {
        bool take_same = other == NULL || (same != NULL && count % 2 == 0);
        const struct addrinfo **next = take_same ? &same : &other;
        order[count++] = *next;
        *next = find_family((*next)->ai_next, family, take_same);
    }
    return count;
}

/* ---- The race ---- */

/* A link with a proxy looks up and connects to nothing but that proxy. */
static enum conn_cause
blame_proxy_or(const struct link_conn *conn, enum conn_cause cause)
{
    return conn->setup.state == LINK_SETUP_RESPONSE ? CONN_CAUSE_PROXY : cause;
}

/* Every address that failed is named in the reason, as far as there is room. */
static void
note_failure(struct link_socket *socket, int status, const char *why)
{
    struct link_conn *conn = socket->conn;
    enum conn_cause cause = status == UV_ECONNREFUSED && socket->address[0] == '['
                                ? CONN_CAUSE_PORT_CLOSED_IPV6
                                : conn_cause_of_status(status);
    cause = blame_proxy_or(conn, cause);
    if (conn->cause <= CONN_CAUSE_OTHER || (cause != CONN_CAUSE_OTHER && cause < conn->cause)) {
        conn->cause = cause;
    }
    const char *separator = conn->reason.text[0] == '\0' ? "" : "; ";
    reason_add(&conn->reason, "%s%s%s: %s", separator,
        conn->setup.state == LINK_SETUP_RESPONSE ? "proxy " : "", socket->address, why);
    link_socket_close(socket);
}

/* Behind a proxy the target was claimed instead. A router may serve several names at one address. */
static bool
claim(struct link_conn *conn, const char *address)
{
    struct reason place;
    reason_set(&place, "%s %s%s", address,
        conn->setup.path[0] == '\0' ? conn->setup.server_name : conn->setup.host, conn->setup.path);
    return conn->setup.state == LINK_SETUP_RESPONSE || link_claim_claim(conn, place.text);
}

/* No address of this name is left; conn->reason says why. */
static void
leave_name(struct link_conn *conn)
{
    if (conn->reason.text[0] != '\0' && conn->setup.unreached.text[0] == '\0') {
        conn->setup.unreached = link_setup_show_address(&conn->setup);
    }
    if (!link_setup_aim_next(conn)) {
        link_claim_note_exhausted(conn);
        link_conn_go(conn);
        return;
    }
    names_cancel(&conn->lookup);
    conn->state = LINK_CONN_RESOLVING;
    conn->place_count = 0;
    conn->place_next = 0;
    link_dial_begin(conn);
}

static void
win(struct link_conn *conn, struct link_socket *socket)
{
    list_remove(&socket->racing);
    link_dial_stop(conn);
    conn->socket = socket;
    memcpy(conn->address, socket->address, sizeof(conn->address));
    conn->reason.text[0] = '\0';
    conn->cause = CONN_CAUSE_NONE;
    if (claim(conn, conn->address)) {
        link_conn_start(conn);
    } else {
        link_conn_go(
            conn); /* an earlier attempt has won, and another member has its address by now */
    }
}

static void
on_connected(uv_connect_t *request, int status)
{
    struct link_socket *socket = request->data;
    struct link_conn *conn = socket->conn;
    if (uv_is_closing((uv_handle_t *)&socket->tcp) != 0) {
        return; /* another has won, or the dial has ended */
    }
    CHECK(conn->state == LINK_CONN_CONNECTING);
    if (status == 0) {
        win(conn, socket);
        return;
    }
    note_failure(socket, status, uv_strerror(status));
    conn->next_at = clock_now();
    proceed(conn);
}

/* The SYN announces the size, so it limits the peer too. Returns 0 or an error of libuv. */
static int
open_with_mss(uv_tcp_t *tcp, int family, int mss)
{
    int descriptor = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) {
        return uv_translate_sys_error(errno);
    }
    int status = setsockopt(descriptor, IPPROTO_TCP, TCP_MAXSEG, &mss, sizeof(mss)) == 0
                     ? uv_tcp_open(tcp, descriptor)
                     : uv_translate_sys_error(errno);
    if (status != 0) {
        (void)close(descriptor);
    }
    return status;
}

/* The next address, which there is. false: no memory. */
static bool
begin_attempt(struct link_conn *conn, struct instant now)
{
    const struct sockaddr *address = &conn->places[conn->place_next].any;
    struct link_socket *socket = link_socket_open(conn);
    if (socket == NULL) {
        return false;
    }
    address_show(&conn->places[conn->place_next++], socket->address);
    if (!claim(conn, socket->address)) {
        link_socket_close(socket);
        return true;
    }
    list_push(&conn->racing, &socket->racing);
    socket->give_up_at = instant_after(now, conn->connect_timeout_ns);
    socket->connect.data = socket;
    int status =
        conn->mss == 0 ? 0 : open_with_mss(&socket->tcp, address->sa_family, (int)conn->mss);
    if (status == 0) {
        status = uv_tcp_connect(&socket->connect, &socket->tcp, address, on_connected);
    }
    conn->next_at = instant_after(now, status == 0 ? ATTEMPT_DELAY_NS : 0);
    if (status != 0) {
        note_failure(socket, status, uv_strerror(status));
    }
    return true;
}

static void
give_up_late(struct link_conn *conn, struct instant now)
{
    struct reason reason;
    LIST_EACH (struct link_socket, socket, &conn->racing, racing) {
        if (instant_reached(socket->give_up_at, now)) {
            reason_set(&reason, "no answer within %llu ms", in_ms(conn->connect_timeout_ns));
            note_failure(socket, UV_ETIMEDOUT, reason.text);
        }
    }
}

static void
arm(struct link_conn *conn, struct instant now)
{
    struct instant at = conn->place_next < conn->place_count ? conn->next_at : INSTANT_NEVER;
    LIST_EACH (struct link_socket, socket, &conn->racing, racing) {
        at = instant_earlier(at, socket->give_up_at);
    }
    link_conn_arm(conn, instant_between(now, at));
}

/* Give up who is late, begin what is due, and end when there is nothing left to hope for. */
static void
proceed(struct link_conn *conn)
{
    struct instant now = clock_now();
    give_up_late(conn, now);
    while (conn->place_next < conn->place_count &&
           (list_empty(&conn->racing) || instant_reached(conn->next_at, now))) {
        if (!begin_attempt(conn, now)) {
            link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for a connection");
            return;
        }
    }
    if (list_empty(&conn->racing)) {
        leave_name(conn);
        return;
    }
    arm(conn, now);
}

void
link_dial_stop(struct link_conn *conn)
{
    LIST_EACH (struct link_socket, socket, &conn->racing, racing) {
        link_socket_close(socket);
    }
}

/* ---- The name ---- */

static void
note_places(struct link_conn *conn, const struct addrinfo *found)
{
    const struct addrinfo *order[LINK_DIAL_ADDRESSES_MAX];
    size_t count = link_dial_order(found, order);
    /* With max_bridges all are wanted, and one that fails its handshake must not hide those behind it. */
    size_t first = conn->setup.takes_many ? (size_t)(uv_hrtime() / US_NS) : 0;
    for (size_t step = 0; step < count; step++) {
        size_t i = (first + step) % count;
        union address *place = &conn->places[conn->place_count];
        if (order[i]->ai_family == AF_INET) {
            memcpy(&place->v4, order[i]->ai_addr, sizeof(place->v4));
            place->v4.sin_port = htons(conn->port);
            conn->place_count++;
        } else if (order[i]->ai_family == AF_INET6) {
            memcpy(&place->v6, order[i]->ai_addr, sizeof(place->v6));
            place->v6.sin6_port = htons(conn->port);
            conn->place_count++;
        }
    }
}

/* The reason of a failed lookup replaces those of earlier addresses. */
static void
begin_lookup_failure(struct link_conn *conn)
{
    conn->cause = blame_proxy_or(conn, CONN_CAUSE_NAME_LOOKUP);
    conn->setup.unreached = link_setup_show_address(&conn->setup);
}

static void
on_answer(struct names_lookup *lookup, const struct addrinfo *found, const char *why_not)
{
    struct link_conn *conn = CONTAINER_OF(lookup, struct link_conn, lookup);
    CHECK(conn->state == LINK_CONN_RESOLVING);
    if (found == NULL) {
        begin_lookup_failure(conn);
        reason_set(&conn->reason, "the name %s cannot be looked up: %s", conn->host_name, why_not);
        leave_name(conn);
        return;
    }
    note_places(conn, found);
    conn->state = LINK_CONN_CONNECTING;
    proceed(conn);
}

void
link_dial_begin(struct link_conn *conn)
{
    struct addrinfo *number = names_read_number(conn->host_name);
    conn->lookup.on_answer = on_answer;
    if (number != NULL) {
        on_answer(&conn->lookup, number, NULL);
        freeaddrinfo(number);
    } else if (names_look_up(&conn->host->names, &conn->lookup, conn->host_name)) {
        link_conn_arm(conn, conn->connect_timeout_ns);
    } else {
        link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for the lookup of a name");
    }
}

void
link_dial_late(struct link_conn *conn)
{
    if (conn->state == LINK_CONN_RESOLVING) {
        begin_lookup_failure(conn);
        reason_set(&conn->reason, "looking up the name %s took longer than %llu ms",
            conn->host_name, in_ms(conn->connect_timeout_ns));
        leave_name(conn);
        return;
    }
    CHECK(conn->state == LINK_CONN_CONNECTING);
    proceed(conn);
}
