/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_socket.c - see ctl_socket.h. */
#include "ctl/common/ctl_socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define PATIENCE_MS 3000

struct addrinfo *
ctl_socket_resolve(const struct value_address *address, int flags, const char **fault)
{
    char port[8];
    struct addrinfo *found = NULL;
    const struct addrinfo wanted = { .ai_socktype = SOCK_STREAM, .ai_flags = flags };
    (void)snprintf(port, sizeof(port), "%u", (unsigned)address->port);
    int result = getaddrinfo(address->host, port, &wanted, &found);
    *fault = result == 0 ? "" : result == EAI_SYSTEM ? strerror(errno) : gai_strerror(result);
    return result == 0 ? found : NULL;
}

int
ctl_socket_try_listen(const struct value_address *address)
{
    const char *fault = NULL;
    const int yes = 1;
    struct addrinfo *found = ctl_socket_resolve(address, AI_PASSIVE | AI_NUMERICHOST, &fault);
    if (found == NULL) {
        return EADDRNOTAVAIL;
    }
    int result = 0;
    int descriptor = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0 ||
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) != 0 ||
        bind(descriptor, found->ai_addr, found->ai_addrlen) != 0 || listen(descriptor, 1) != 0) {
        result = errno;
    }
    if (descriptor >= 0) {
        (void)close(descriptor);
    }
    freeaddrinfo(found);
    return result;
}

/* 0, or errno. */
static int
try_one(const struct addrinfo *one)
{
    int result = 0;
    socklen_t size = sizeof(result);
    int descriptor = socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (descriptor < 0) {
        return errno;
    }
    if (connect(descriptor, one->ai_addr, one->ai_addrlen) != 0) {
        struct pollfd wait = { .fd = descriptor, .events = POLLOUT };
        result = errno;
        if (result == EINPROGRESS) {
            result = poll(&wait, 1, PATIENCE_MS) != 1 ? ETIMEDOUT : 0;
        }
        if (result == 0 && getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &result, &size) != 0) {
            result = errno;
        }
    }
    (void)close(descriptor);
    return result;
}

const char *
ctl_socket_try_connect(const struct value_address *address)
{
    const char *fault = NULL;
    struct addrinfo *found = ctl_socket_resolve(address, 0, &fault);
    int result = ETIMEDOUT;
    if (found == NULL) {
        return fault;
    }
    for (const struct addrinfo *one = found; one != NULL && result != 0; one = one->ai_next) {
        result = try_one(one);
    }
    freeaddrinfo(found);
    return result == 0 ? NULL : strerror(result);
}

struct reason
ctl_socket_describe(const struct value_address *address)
{
    struct reason text;
    if (address->path != NULL) {
        reason_set(&text, "%s", value_write_address(address).text);
    } else {
        reason_set(&text, "%s port %u", address->host, (unsigned)address->port);
    }
    return text;
}
