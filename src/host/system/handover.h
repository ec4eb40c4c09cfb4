/* SPDX-License-Identifier: Apache-2.0 */
/*
 * handover.h - open connections pass from a process that ends to the next one of the same name.
 *
 *   old process   handover_listen(), handover_add()…, handover_fork(), exit
 *   its child     handover_serve(): keeps the connections open until the new process asks, or the time is over
 *   new process   handover_fetch(), handover_first() and handover_remove()…
 *
 * They meet at an abstract Unix socket. Each side accepts only a process of its own user.
 */
#ifndef HOST_SYSTEM_HANDOVER_H
#define HOST_SYSTEM_HANDOVER_H

#include <sys/socket.h>
#include <sys/un.h>

#include "base/buf.h"
#include "base/list.h"

struct handover_connection {
    struct list link;
    int descriptor;    /* -1: it has another owner */
    struct buf note;   /* from engine to engine */
    struct buf unread; /* bytes of the stream that come before those in the socket */
};

struct handover {
    struct mem *mem;
    struct sockaddr_un address;
    socklen_t address_size;
    int listener;     /* -1: none */
    uint64_t keep_ns; /* how long handover_serve() waits */
    struct list connections;
};

/* Whether a container ends with this process, so that no child outlives it. It is then the first process, or the child of a small init. */
bool handover_ends_container(pid_t own, pid_t parent, bool has_service_manager);

/* `name` tells this program from others of the same user and network namespace. */
void handover_init(struct handover *handover, struct mem *mem, struct span name);
/* Closes what is left. */
void handover_destroy(struct handover *handover);

/* From now on a new process waits for our connections. false: the name is taken, or there is no descriptor. */
MUST_CHECK bool handover_listen(struct handover *handover);

/* The new entry owns `descriptor`; the caller fills its buffers. NULL: no memory, and the descriptor is closed. */
struct handover_connection *handover_add(struct handover *handover, int descriptor);
/* NULL: there is none. */
struct handover_connection *handover_first(const struct handover *handover);
void handover_remove(struct handover *handover, struct handover_connection *connection);

/*
 * If there are connections, fork a child to keep them. true in the child, which has a session of its own, all signals blocked,
 * and no descriptor but the listener and the connections. The parent returns when the child has closed the others.
 */
MUST_CHECK bool handover_fork(struct handover *handover);

/*
 * Give the connections to a new process; drop those that their peer closes meanwhile. Returns when none is left, after `keep_ns`,
 * or on TERM or INT. The descriptors 0 to 2 are /dev/null then.
 */
void handover_serve(struct handover *handover);

/* Add the connections that the previous process has left, if any. Blocks for a few seconds if that process still ends. */
void handover_fetch(struct handover *handover);

#endif
