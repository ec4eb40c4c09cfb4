/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_listen.c - listening sockets, and who is let in.
 */
#include "host/ws/ws_internal.h"

#include <errno.h>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define BACKLOG 1024
/* One turn's share, so that a flood of newcomers does not starve those who are here. */
#define ACCEPT_BATCH 64
#define PAUSE_MS     100

static const char no_descriptors[] =
    "too few file descriptors are left: raise the limit of open files";

static const char *
advice_for(int error)
{
    switch (error) {
    case EADDRINUSE:
        return ": stop the program that listens there or choose another port";
    case EADDRNOTAVAIL:
        return ": this machine has no such address; 0.0.0.0 or :: stands for all it has";
    case EACCES:
        return ": ports below 1024 need CAP_NET_BIND_SERVICE; choose a higher one";
    default:
        return "";
    }
}

static int
bind_and_listen(int descriptor, const union address *storage)
{
    /*
     * Lets a restart bind while old connections wait in TIME_WAIT; two listeners it does not let.
     */
    int on = 1;
    bool failed = setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
                  bind(descriptor, &storage->any, address_size(storage)) != 0 ||
                  listen(descriptor, BACKLOG) != 0;
    return failed ? errno : 0;
}

static uint16_t
bound_port(int descriptor)
{
    union address name = { .v6.sin6_port = 0 };
    socklen_t size = sizeof(name);
    int result = getsockname(descriptor, &name.any, &size);
    CHECK(result == 0);
    return address_port(&name);
}

static void
note_turned_away(struct ws_host *host, const char *peer, const char *reason)
{
    host->counters.connections_turned_away++;
    if (host->on_turned_away != NULL) {
        host->on_turned_away(host->owner, peer, reason);
    }
}

/* The descriptor has an owner now. false: *reason says why not. */
static bool
let_in(struct ws_socket *listening, int descriptor, const char *peer, const char **reason)
{
    struct ws_door *door = listening->door;
    if (descriptors_are_short(descriptor, listening->descriptors_kept)) {
        *reason = no_descriptors;
        return false;
    }
    if (door->guest_count >= listening->guest_count_max) {
        *reason = "there are too many connections";
        return false;
    }
    *reason = "no memory for another connection";
    return listening->on_socket(door, descriptor, peer);
}

static void
hand_over(struct ws_socket *listening, int descriptor, const union address *from)
{
    char peer[ADDRESS_TEXT_SIZE];
    const char *reason = "";
    int on = 1;
    address_show(from, peer);
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (!let_in(listening, descriptor, peer, &reason)) {
        (void)close(descriptor);
        note_turned_away(listening->door->host, peer, reason);
    }
}

static void on_pause_over(uv_timer_t *timer);

static void
on_connectable(uv_poll_t *poll, int status, int events)
{
    struct ws_socket *listening = poll->data;
    (void)status;
    (void)events;
    for (int i = 0; i < ACCEPT_BATCH; i++) {
        union address from = { .v6.sin6_port = 0 };
        socklen_t size = sizeof(from);
        int descriptor =
            accept4(listening->descriptor, &from.any, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (descriptor >= 0) {
            hand_over(listening, descriptor, &from);
            continue;
        }
        int error = errno;
        if ((error == EMFILE || error == ENFILE) && descriptors_refuse_one(listening->descriptor)) {
            note_turned_away(listening->door->host, "?", no_descriptors);
            continue;
        }
        if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
            /* It stays acceptable: polling on would only burn time until something is freed. */
            (void)uv_poll_stop(&listening->poll);
            (void)uv_timer_start(&listening->pause, on_pause_over, PAUSE_MS, 0);
            return;
        }
        if (error == EAGAIN) {
            return;
        }
    }
}

static void
on_pause_over(uv_timer_t *timer)
{
    struct ws_socket *listening = timer->data;
    (void)uv_poll_start(&listening->poll, UV_READABLE, on_connectable);
}

static void
on_handle_closed(uv_handle_t *handle)
{
    struct ws_door *door = ((struct ws_socket *)handle->data)->door;
    CHECK(door->handle_count > 0);
    door->handle_count--;
    door->host->doors_due = true;
}

static void
start_polling(struct ws_socket *listening)
{
    struct ws_door *door = listening->door;
    uv_loop_t *loop = door->host->loop;
    CHECK(uv_timer_init(loop, &listening->pause) == 0);
    CHECK(uv_poll_init_socket(loop, &listening->poll, listening->descriptor) == 0);
    listening->pause.data = listening;
    listening->poll.data = listening;
    door->handle_count += 2;
    CHECK(uv_poll_start(&listening->poll, UV_READABLE, on_connectable) == 0);
}

bool
ws_socket_open(
    struct ws_socket *listening, const char *address, uint16_t port, struct reason *reason)
{
    union address storage;
    if (!address_parse(address, port, &storage)) {
        reason_set(reason, "'%s' is not an IPv4 or IPv6 address", address);
        return false;
    }
    int descriptor = socket(storage.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int error = descriptor < 0 ? errno : bind_and_listen(descriptor, &storage);
    if (error != 0) {
        char place[ADDRESS_TEXT_SIZE];
        address_show(&storage, place);
        reason_set(reason, "%s: %s%s", place, uv_strerror(-error), advice_for(error));
        if (descriptor >= 0) {
            (void)close(descriptor);
        }
        return false;
    }
    listening->descriptor = descriptor;
    listening->port = bound_port(descriptor);
    start_polling(listening);
    return true;
}

void
ws_socket_close(struct ws_socket *listening)
{
    uv_close((uv_handle_t *)&listening->poll, on_handle_closed);
    uv_close((uv_handle_t *)&listening->pause, on_handle_closed);
    (void)close(listening->descriptor);
}

static bool
accept_conn(struct ws_door *door, int descriptor, const char *peer)
{
    struct ws_listener *listener = CONTAINER_OF(door, struct ws_listener, door);
    struct ws_conn *conn = ws_conn_create(door, descriptor, peer);
    if (conn == NULL) {
        return false;
    }
    if (listener->second == NULL) {
        ws_conn_start(conn);
    } else {
        ws_conn_watch(conn);
    }
    return true;
}

static void
stop_listener(struct ws_door *door)
{
    ws_listener_close(CONTAINER_OF(door, struct ws_listener, door));
}

struct ws_listener *
ws_listen(struct ws_host *host, const struct ws_listen_config *config, struct reason *reason)
{
    struct ws_listener *listener =
        ws_door_create(host, sizeof(*listener), config->tls, stop_listener, reason);
    if (listener == NULL) {
        return NULL;
    }
    listener->origins = config->origins;
    listener->door.token = config->token;
    ws_door_configure(&listener->door, &config->limits, &config->events);
    listener->socket.door = &listener->door;
    listener->socket.descriptors_kept = DESCRIPTORS_KEPT;
    listener->socket.guest_count_max = listener->door.limits.connection_count_max;
    listener->socket.on_socket = accept_conn;
    if (!ws_socket_open(&listener->socket, config->address, config->port, reason)) {
        ws_door_close(&listener->door);
        return NULL;
    }
    return listener;
}

void
ws_listener_add_service(struct ws_listener *listener, const struct ws_dialer *dialer)
{
    listener->second = dialer;
}

uint16_t
ws_listener_port(const struct ws_listener *listener)
{
    return listener->socket.port;
}

void
ws_listener_renew(struct ws_listener *listener, struct ssl_ctx_st *fresh)
{
    ws_door_renew(&listener->door, fresh);
}

void
ws_listener_close(struct ws_listener *listener)
{
    ws_socket_close(&listener->socket);
    ws_door_close(&listener->door);
}
