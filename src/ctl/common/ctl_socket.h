/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_socket.h - blocking questions about an address. */
#ifndef CTL_SETUP_CTL_SOCKET_H
#define CTL_SETUP_CTL_SOCKET_H

#include "base/reason.h"
#include "config/value/value.h"

struct addrinfo;

/* NULL: *fault says why. For freeaddrinfo(). */
struct addrinfo *ctl_socket_resolve(
    const struct value_address *address, int flags, const char **fault);

/* 0, or errno. */
int ctl_socket_try_listen(const struct value_address *address);

/* NULL: somebody listens there; else why not. */
const char *ctl_socket_try_connect(const struct value_address *address);

/* An address for messages: "HOST port PORT", or its wss:// URL. */
struct reason ctl_socket_describe(const struct value_address *address);

#endif
