/* SPDX-License-Identifier: Apache-2.0 */
/*
 * names.h - addresses of host names, as the system's getaddrinfo() finds them: /etc/hosts, nsswitch.conf, search
 * domains and DNS are those of every other program.
 *
 * That call blocks, for half a minute and more when no name server answers, and cannot be cancelled. So each name has a
 * thread of its own, which nobody waits for: a lookup that is cancelled is over at once, other names are not
 * delayed, and the process may end meanwhile. Who asks for a name whose thread is still at work gets that one's answer.
 * NAMES_THREADS_MAX threads work at a time; further names wait for their turn.
 *
 * Everything but the threads themselves belongs to the loop's thread.
 */
#ifndef HOST_SYSTEM_NAMES_H
#define HOST_SYSTEM_NAMES_H

#include <netdb.h>
#include <uv.h>

#include "base/check.h"
#include "base/list.h"

/* More than a bridge has links and seeds. A thread that waits takes some 20 KiB. */
#define NAMES_THREADS_MAX 128u

struct names_post;

/* Inside of whoever looks names up; must not move. */
struct names {
    uv_async_t answered;
    struct list questions;
    size_t thread_count;
    struct names_post *post; /* shared with the threads; NULL before the first lookup */
    int flags;
};

/* One who waits for an answer. Its link is in no list (list_init) or in that of a question. */
struct names_lookup {
    struct list link;
    /*
     * From the loop, once. `found` has at least one address, without a port, and dies with the call; or it is NULL
     * and `reason` says why.
     */
    void (*on_answer)(
        struct names_lookup *lookup, const struct addrinfo *found, const char *reason);
};

/* `flags`: AI_… of getaddrinfo(). The loop does not run for its sake. */
void names_open(struct names *names, uv_loop_t *loop, int flags);

/* Forget all lookups. As with uv_close(), on_closed follows; its handle has `data`. Not from within an on_answer. */
void names_close(struct names *names, uv_close_cb on_closed, void *data);

/* on_answer is set. false: no memory, and no answer follows. */
MUST_CHECK bool names_look_up(struct names *names, struct names_lookup *lookup, const char *host);

/* No answer follows. Also for a lookup that has not begun or is over. */
void names_cancel(struct names_lookup *lookup);

/* "192.0.2.7", "2001:db8::7", "fe80::1%eth0": nobody has to be asked. */
MUST_CHECK bool names_is_number(const char *host);

/* The address that a number stands for, for freeaddrinfo(). NULL: it is a name. */
MUST_CHECK struct addrinfo *names_read_number(const char *host);

#endif
