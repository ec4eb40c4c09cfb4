/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_dial.c - dialing: the name, then its addresses one after the other, under one deadline.
 *
 *   starting -> resolving -> ready -> connecting -> (opened)
 *        \--------numeric-----/ \-- next address --/
 *
 * Every step is made at the end of a turn (ws_dial_advance), where callbacks to the owner are safe.
 */
#include "host/ws/ws_internal.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define TIMEOUT_NS_DEFAULT (8 * SEC_NS)

static void
make_due(struct ws_dial *dial)
{
    dial->host->dials_due = true;
}

/* Nobody waits for it any more. */
void
ws_dial_cancel(struct ws_dial *dial)
{
    list_remove(&dial->link);
    names_cancel(&dial->lookup);
    if (dial->conn != NULL) {
        ws_conn_give_up(dial->conn);
    }
    mem_give(dial->host->mem, dial, dial->size);
}

static void
refuse(struct ws_dial *dial)
{
    const struct ws_events *events = &dial->dialer->door.events;
    struct reason reason;
    reason_set(&reason, "%s://%s: %s", dial->dialer->is_tls ? "wss" : "ws",
        address_join(dial->host_name, dial->port).text, dial->reason.text);
    void *user = dial->user;
    ws_dial_cancel(dial);
    if (events->on_refused != NULL) {
        events->on_refused(events->owner, user, reason.text);
    }
}

void
ws_dial_succeed(struct ws_dial *dial)
{
    dial->conn->user = dial->user;
    dial->conn->dial = NULL;
    dial->conn = NULL;
    ws_dial_cancel(dial);
}

void
ws_dial_note(struct ws_dial *dial, const char *why)
{
    if (dial->reason.text[0] == '\0') {
        reason_set(&dial->reason, "%s", why);
    }
}

void
ws_dial_fail(struct ws_dial *dial)
{
    ws_dial_note(dial, "the server closed the connection before the upgrade");
    dial->conn->dial = NULL;
    dial->conn = NULL;
    dial->state = WS_DIAL_READY;
    make_due(dial);
}

/* Sorts addresses beyond dial->after before the others. */
static struct reason
rotation_key(const struct ws_dial *dial, const char *address)
{
    struct reason key;
    reason_set(&key, "0%s", address_join(address, dial->port).text);
    key.text[0] = strcmp(&key.text[1], dial->after) > 0 ? '0' : '1';
    return key;
}

/* Only the first WS_ADDRESSES_MAX in the dial's order are kept. */
static void
insert_address(struct ws_dial *dial, const char address[static ADDRESS_TEXT_SIZE])
{
    size_t at = dial->address_count;
    while (dial->rotates && at > 0 &&
           strcmp(rotation_key(dial, address).text,
               rotation_key(dial, dial->addresses[at - 1]).text) < 0) {
        at--;
    }
    if (at < WS_ADDRESSES_MAX) {
        dial->address_count += dial->address_count < WS_ADDRESSES_MAX;
        memmove(&dial->addresses[at + 1], &dial->addresses[at],
            (dial->address_count - 1 - at) * ADDRESS_TEXT_SIZE);
        memcpy(dial->addresses[at], address, ADDRESS_TEXT_SIZE);
    }
}

static void
note_addresses(struct ws_dial *dial, const struct addrinfo *found)
{
    for (; found != NULL; found = found->ai_next) {
        char address[ADDRESS_TEXT_SIZE] = "";
        if (address_show_host(found->ai_addr, address, sizeof(address))) {
            insert_address(dial, address);
        }
    }
}

static void
on_answer(struct names_lookup *lookup, const struct addrinfo *found, const char *why_not)
{
    struct ws_dial *dial = CONTAINER_OF(lookup, struct ws_dial, lookup);
    if (found == NULL) {
        reason_set(&dial->reason, "no address found: %s", why_not);
    } else {
        note_addresses(dial, found);
        reason_set(&dial->reason, "%s", dial->address_count == 0 ? "the name has no address" : "");
    }
    dial->state = WS_DIAL_READY;
    make_due(dial);
}

/* It will stand in an HTTP head. */
static bool
is_clean(const char *name)
{
    for (; *name != '\0'; name++) {
        if (*name <= ' ' || *name == 0x7f) {
            return false;
        }
    }
    return true;
}

static void
start(struct ws_dial *dial)
{
    if (!is_clean(dial->host_name) || !is_clean(dial->path)) {
        reason_set(&dial->reason, "no address has white space or control characters in it");
        dial->state = WS_DIAL_READY;
        return;
    }
    if (names_is_number(dial->host_name)) {
        (void)snprintf(dial->addresses[0], ADDRESS_TEXT_SIZE, "%s", dial->host_name);
        dial->address_count = 1;
        dial->state = WS_DIAL_READY;
        return;
    }
    dial->lookup.on_answer = on_answer;
    if (names_look_up(&dial->host->names, &dial->lookup, dial->host_name)) {
        dial->state = WS_DIAL_RESOLVING;
    } else {
        reason_set(&dial->reason, "no memory for the lookup of the name");
        dial->state = WS_DIAL_READY;
    }
}

/* Begin to connect. Returns the socket, or -1: errno says why not. */
static int
connect_socket(const char *address, uint16_t port)
{
    union address place;
    if (!address_parse(address, port, &place)) {
        errno = EINVAL;
        return -1;
    }
    int on = 1;
    int descriptor = socket(place.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (descriptor < 0) {
        return -1;
    }
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (connect(descriptor, &place.any, address_size(&place)) != 0 && errno != EINPROGRESS) {
        int error = errno;
        (void)close(descriptor);
        errno = error;
        return -1;
    }
    return descriptor;
}

void
ws_dial_note_error(struct ws_dial *dial, int error)
{
    bool is_away = error == ECONNREFUSED || error == EHOSTUNREACH || error == ENETUNREACH ||
                   error == EACCES || error == EPERM || error == EADDRNOTAVAIL;
    ws_dial_note(
        dial, is_away ? "connection refused, or no route to the host" : uv_strerror(-error));
}

/* Try the next address. It may fail at once. */
static void
try_address(struct ws_dial *dial)
{
    struct ws_dialer *dialer = dial->dialer;
    const char *address = dial->addresses[dial->address_index++];
    dial->reason.text[0] = '\0';
    int descriptor = connect_socket(address, dial->port);
    if (descriptor < 0) {
        ws_dial_note_error(dial, errno);
        return;
    }
    struct ws_conn *conn =
        ws_conn_create(&dialer->door, descriptor, address_join(address, dial->port).text);
    if (conn == NULL) {
        (void)close(descriptor);
        reason_set(&dial->reason, "no memory for a connection");
        return;
    }
    conn->dialed = true;
    conn->dial = dial;
    conn->service = dialer->service.create_session == NULL ? NULL : &dialer->service;
    dial->conn = conn;
    dial->state = WS_DIAL_CONNECTING;
    conn->reader.from_client = false;
    conn->is_full = true;            /* until it is connected */
    ws_conn_set_due(conn, WS_NEVER); /* the dial has a deadline of its own */
    ws_conn_watch(conn);
}

static void
advance(struct ws_dial *dial)
{
    if (dial->host->phase != WS_PHASE_RUNNING) {
        reason_set(&dial->reason, "shutting down");
        refuse(dial);
        return;
    }
    if (uv_now(dial->host->loop) >= dial->deadline_ms) {
        reason_set(&dial->reason, "no answer within %llu ms", (unsigned long long)dial->timeout_ms);
        refuse(dial);
        return;
    }
    if (dial->state == WS_DIAL_STARTING) {
        start(dial);
    }
    while (dial->state == WS_DIAL_READY) {
        if (dial->address_index == dial->address_count) {
            refuse(dial);
            return;
        }
        try_address(dial);
    }
}

static void
on_dial_timer(uv_timer_t *timer)
{
    struct ws_host *host = timer->data;
    host->dials_due = true;
}

static void
arm_timer(struct ws_host *host)
{
    uint64_t now_ms = uv_now(host->loop);
    uint64_t first_ms = UINT64_MAX;
    LIST_EACH (const struct ws_dial, dial, &host->dials, link) {
        first_ms = dial->deadline_ms < first_ms ? dial->deadline_ms : first_ms;
    }
    if (first_ms == UINT64_MAX) {
        (void)uv_timer_stop(&host->dial_timer);
        return;
    }
    uint64_t delay_ms = first_ms > now_ms ? first_ms - now_ms : 0;
    (void)uv_timer_start(&host->dial_timer, on_dial_timer, delay_ms, 0);
}

static struct ws_dial *
find_due(struct ws_host *host)
{
    LIST_EACH (struct ws_dial, dial, &host->dials, link) {
        if (dial->turn != host->dial_turn) {
            return dial;
        }
    }
    return NULL;
}

void
ws_dial_advance(struct ws_host *host)
{
    host->dial_turn++;
    /*
     * A refusal calls the owner, who may cancel other dials or add some: so look again each time.
     */
    struct ws_dial *dial = find_due(host);
    while (dial != NULL) {
        dial->turn = host->dial_turn;
        advance(dial);
        dial = find_due(host);
    }
    arm_timer(host);
}

struct ws_dial *
ws_dial(struct ws_dialer *dialer, const struct ws_dial_config *config)
{
    struct ws_host *host = dialer->door.host;
    const char *path = config->path == NULL ? "/" : config->path;
    size_t host_size = strlen(config->host) + 1;
    size_t path_size = strlen(path) + 1;
    size_t size = sizeof(struct ws_dial) + host_size + path_size;
    struct ws_dial *dial = mem_take(host->mem, size);
    if (dial == NULL) {
        return NULL;
    }
    uint64_t timeout_ns = config->timeout_ns == 0 ? TIMEOUT_NS_DEFAULT : config->timeout_ns;
    dial->size = size;
    dial->host = host;
    dial->dialer = dialer;
    dial->turn = host->dial_turn;
    dial->port = config->port;
    dial->user = config->user;
    dial->withholds_token = config->withholds_token;
    dial->rotates = config->after.data != NULL;
    if (dial->rotates) {
        (void)snprintf(dial->after, sizeof(dial->after), "%.*s", SPAN_ARGS(config->after));
    }
    dial->timeout_ms = timeout_ns / MS_NS;
    /* The loop's clock may be as old as the turn; the deadline must not be early for that. */
    uv_update_time(host->loop);
    dial->deadline_ms = uv_now(host->loop) + dial->timeout_ms;
    memcpy(dial->host_name, config->host, host_size);
    memcpy(&dial->host_name[host_size], path, path_size);
    dial->path = &dial->host_name[host_size];
    list_init(&dial->link);
    list_init(&dial->lookup.link);
    list_push(&host->dials, &dial->link);
    make_due(dial);
    return dial;
}

struct ws_dialer *
ws_dialer_open(struct ws_host *host, const struct ws_dialer_config *config, struct reason *reason)
{
    struct ws_dialer *dialer = ws_door_create(host, sizeof(*dialer), config->tls, NULL, reason);
    if (dialer == NULL) {
        return NULL;
    }
    dialer->is_tls = config->tls != NULL;
    dialer->any_host_name = config->tls == NULL || config->tls->any_host_name;
    dialer->service = config->service;
    dialer->door.token = config->token;
    ws_door_configure(&dialer->door, &config->limits, &config->events);
    return dialer;
}

void
ws_dialer_renew(struct ws_dialer *dialer, struct ssl_ctx_st *fresh)
{
    ws_door_renew(&dialer->door, fresh);
}

void
ws_dialer_close(struct ws_dialer *dialer)
{
    LIST_EACH (struct ws_dial, dial, &dialer->door.host->dials, link) {
        if (dial->dialer == dialer) {
            ws_dial_cancel(dial);
        }
    }
    ws_door_close(&dialer->door);
}
