/* SPDX-License-Identifier: Apache-2.0 */
/* handover.c - see handover.h. A connection travels as a struct record with its descriptor, then its note and its unread bytes. */
#include "host/system/handover.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/instant.h"
#include "host/system/descriptor_passing.h"
#include "host/system/descriptors.h"

/* Part of the socket's name: processes with different formats do not meet. */
#define HANDOVER_VERSION 1

/* For each read and write. The old process may need 5 s to close its other connections before it forks. */
#define TRANSFER_SECONDS 6

/* The child examines at least the descriptors below this one by one, and closes the rest at once. */
#define LOW_DESCRIPTORS 1024

/* A container's init starts its child at once. A daemon that process 1 has adopted, as under an init script, comes much later. */
#define FIRST_CHILD_PID_MAX 64

struct record {
    uint64_t note_size;
    uint64_t unread_size;
};

bool
handover_ends_container(pid_t own, pid_t parent, bool has_service_manager)
{
    return parent == 0 || (parent == 1 && own <= FIRST_CHILD_PID_MAX && !has_service_manager);
}

void
handover_init(struct handover *handover, struct mem *mem, struct span name)
{
    const struct hash_key same_in_all_processes = { .k0 = 0 };
    *handover = (struct handover){ .mem = mem, .address.sun_family = AF_UNIX, .listener = -1 };
    list_init(&handover->connections);
    int size = snprintf(&handover->address.sun_path[1], sizeof(handover->address.sun_path) - 1,
        "mpreg-handover/%d/%016llx", HANDOVER_VERSION,
        (unsigned long long)hash_bytes(&same_in_all_processes, name));
    handover->address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)size);
}

static void
close_descriptor(int *descriptor)
{
    if (*descriptor >= 0) {
        (void)close(*descriptor);
    }
    *descriptor = -1;
}

void
handover_destroy(struct handover *handover)
{
    close_descriptor(&handover->listener);
    LIST_EACH (struct handover_connection, connection, &handover->connections, link) {
        handover_remove(handover, connection);
    }
}

bool
handover_listen(struct handover *handover)
{
    handover->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (handover->listener >= 0 &&
        (bind(handover->listener, (const struct sockaddr *)&handover->address,
             handover->address_size) != 0 ||
            listen(handover->listener, SOMAXCONN) != 0)) {
        close_descriptor(&handover->listener);
    }
    return handover->listener >= 0;
}

struct handover_connection *
handover_add(struct handover *handover, int descriptor)
{
    struct handover_connection *connection = mem_take(handover->mem, sizeof(*connection));
    if (connection == NULL) {
        close_descriptor(&descriptor);
        return NULL;
    }
    connection->descriptor = descriptor;
    buf_init(&connection->note, handover->mem, SIZE_MAX);
    buf_init(&connection->unread, handover->mem, SIZE_MAX);
    list_push(&handover->connections, &connection->link);
    return connection;
}

struct handover_connection *
handover_first(const struct handover *handover)
{
    return LIST_FIRST(struct handover_connection, &handover->connections, link);
}

void
handover_remove(struct handover *handover, struct handover_connection *connection)
{
    list_remove(&connection->link);
    close_descriptor(&connection->descriptor);
    buf_destroy(&connection->note);
    buf_destroy(&connection->unread);
    mem_give(handover->mem, connection, sizeof(*connection));
}

/* ---- The transfer ---- */

static bool
limit_waits(int channel)
{
    const struct timeval limit = { .tv_sec = TRANSFER_SECONDS };
    return setsockopt(channel, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0 &&
           setsockopt(channel, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0;
}

static bool
is_own_user(int channel)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);
    return getsockopt(channel, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == geteuid();
}

static bool
send_record(int channel, const struct handover_connection *connection)
{
    struct record record = { connection->note.size, connection->unread.size };
    return descriptor_passing_send(channel, connection->descriptor, &record, sizeof(record));
}

static bool
send_bytes(int channel, struct span bytes)
{
    while (bytes.size > 0) {
        ssize_t sent = send(channel, bytes.data, bytes.size, MSG_NOSIGNAL);
        if (sent <= 0) {
            return false;
        }
        bytes = span_after(bytes, (size_t)sent);
    }
    return true;
}

static bool
receive_bytes(int channel, struct buf *into, uint64_t size)
{
    while (into->size < size) {
        size_t missing = (size_t)(size - into->size);
        uint8_t *place = buf_reserve(into, missing);
        ssize_t received = place == NULL ? 0 : recv(channel, place, missing, 0);
        if (received > 0) {
            buf_commit(into, (size_t)received);
        } else if (received == 0 || errno != EINTR) {
            return false;
        }
    }
    return true;
}

/* A connection whose descriptor has left is never offered again: its calls may run there. */
static void
send_connections(struct handover *handover, int channel)
{
    struct handover_connection *connection;
    bool works = true;
    while (works && (connection = handover_first(handover)) != NULL &&
           send_record(channel, connection)) {
        works = send_bytes(channel, buf_span(&connection->note)) &&
                send_bytes(channel, buf_span(&connection->unread));
        handover_remove(handover, connection);
    }
}

static void
receive_connections(struct handover *handover, int channel)
{
    struct record record;
    int descriptor;
    while ((descriptor = descriptor_passing_receive(channel, &record, sizeof(record))) >= 0) {
        struct handover_connection *connection = handover_add(handover, descriptor);
        if (connection == NULL) {
            return;
        }
        if (!receive_bytes(channel, &connection->note, record.note_size) ||
            !receive_bytes(channel, &connection->unread, record.unread_size)) {
            handover_remove(handover, connection);
            return;
        }
    }
}

void
handover_fetch(struct handover *handover)
{
    int channel = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (channel >= 0 && limit_waits(channel) &&
        connect(channel, (const struct sockaddr *)&handover->address, handover->address_size) ==
            0 &&
        is_own_user(channel)) {
        receive_connections(handover, channel);
    }
    close_descriptor(&channel);
}

/* ---- The child ---- */

/* SIGALRM comes from the child's timer. */
static const int stop_signals[] = { SIGTERM, SIGINT, SIGALRM };

static bool
is_own_socket(const struct handover *handover, int descriptor)
{
    LIST_EACH (struct handover_connection, connection, &handover->connections, link) {
        if (connection->descriptor == descriptor) {
            return true;
        }
    }
    return descriptor == handover->listener;
}

/* A lock, a file or a supervisor's pipe that stayed open here would hold up the next process. `last` is closed last. */
static void
close_others(const struct handover *handover, int last)
{
    int highest = last > handover->listener ? last : handover->listener;
    highest = highest > LOW_DESCRIPTORS ? highest : LOW_DESCRIPTORS;
    LIST_EACH (struct handover_connection, connection, &handover->connections, link) {
        int descriptor = connection->descriptor;
        highest = descriptor > highest ? descriptor : highest;
    }
    descriptors_close_from(highest + 1);
    for (int descriptor = 0; descriptor <= highest; descriptor++) {
        if (descriptor != last && !is_own_socket(handover, descriptor)) {
            (void)close(descriptor);
        }
    }
    close_descriptor(&last);
}

bool
handover_fork(struct handover *handover)
{
    sigset_t blocked;
    sigset_t before;
    int closed[2];
    if (handover->listener < 0 || list_empty(&handover->connections) || pipe(closed) != 0) {
        return false;
    }
    (void)sigfillset(&blocked);
    (void)pthread_sigmask(SIG_BLOCK, &blocked, &before);
    if (fork() != 0) {
        /* The next process may start as soon as this one ends, so the child must have let go by then. */
        close_descriptor(&closed[1]);
        (void)poll(&(struct pollfd){ .fd = closed[0] }, 1, TRANSFER_SECONDS * 1000);
        close_descriptor(&closed[0]);
        (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
        return false;
    }
    (void)setsid();
    (void)prctl(PR_SET_NAME, "mpreg-handover");
    close_others(handover, closed[1]);
    return true;
}

/* The handler only interrupts ppoll(). */
static void
on_stop_signal(int number)
{
    (void)number;
}

/* Wait for the listener, or for a peer that closes, whose connection is removed. false: a stop signal came, or no memory. */
static bool
wait_for(struct handover *handover, const sigset_t *blocked)
{
    size_t count = 1;
    LIST_EACH (struct handover_connection, connection, &handover->connections, link) {
        count++;
    }
    struct pollfd *waits = mem_take(handover->mem, count * sizeof(*waits));
    if (waits == NULL) {
        return false;
    }
    struct pollfd *next = &waits[1];
    waits[0] = (struct pollfd){ .fd = handover->listener, .events = POLLIN };
    LIST_EACH (struct handover_connection, connection, &handover->connections, link) {
        next->fd = connection->descriptor;
        next++->events = POLLRDHUP;
    }
    /* A ppoll() that finds a ready socket leaves signals pending, so a busy listener would put off the end. */
    bool waited = ppoll(NULL, 0, &(struct timespec){ 0 }, blocked) == 0 &&
                  ppoll(waits, count, NULL, blocked) > 0;
    next = &waits[1];
    LIST_EACH (struct handover_connection, connection, &handover->connections, link) {
        if (next++->revents != 0) {
            handover_remove(handover, connection);
        }
    }
    mem_give(handover->mem, waits, count * sizeof(*waits));
    return waited;
}

void
handover_serve(struct handover *handover)
{
    const struct itimerspec keep = { .it_value = { .tv_sec = (time_t)(handover->keep_ns / SEC_NS),
                                         .tv_nsec = (long)(handover->keep_ns % SEC_NS) } };
    sigset_t blocked;
    timer_t timer;
    (void)sigfillset(&blocked);
    for (size_t i = 0; i < COUNT_OF(stop_signals); i++) {
        (void)sigaction(stop_signals[i], &(struct sigaction){ .sa_handler = on_stop_signal }, NULL);
        (void)sigdelset(&blocked, stop_signals[i]);
    }
    bool waiting = handover->keep_ns > 0 && timer_create(CLOCK_BOOTTIME, NULL, &timer) == 0 &&
                   timer_settime(timer, 0, &keep, NULL) == 0;
    while (waiting && !list_empty(&handover->connections)) {
        waiting = wait_for(handover, &blocked);
        int channel = accept4(handover->listener, NULL, NULL, SOCK_CLOEXEC);
        if (channel >= 0 && is_own_user(channel) && limit_waits(channel)) {
            send_connections(handover, channel);
        }
        close_descriptor(&channel);
    }
    close_descriptor(&handover->listener);
    descriptors_fill_standard();
}
