/* SPDX-License-Identifier: Apache-2.0 */
/*
 * client.h - one question to a node and its answer, on a loop of its own: what `mpregctl call` needs.
 *
 * Blocks until the answer is there, the connection is over or the time is. The answer is the first
 * message whose key `u` is the question's; a node may say other things before.
 */
#ifndef CTL_CLIENT_H
#define CTL_CLIENT_H

#include "base/buf.h"
#include "base/reason.h"
#include "config/value/value.h"
#include "host/ws/ws.h"

enum client_result {
    CLIENT_OK = 0,
    CLIENT_NOT_CONNECTED, /* nobody answers there, or not as a node does; nothing was sent */
    CLIENT_CLOSED,        /* the node closed the connection before it answered */
    CLIENT_TIMED_OUT,
    CLIENT_FAILED, /* on our side: no memory, no sockets, a certificate file */
};

struct client;
struct envelope;

struct client_question {
    const struct value_url *url;
    const struct ws_tls *tls; /* for wss:// */
    const char *token;        /* of the cluster; NULL: none */
    struct span message;
    struct span u;               /* of the message */
    uint64_t timeout_ns;         /* for all of it */
    uint64_t connect_timeout_ns; /* optional, and shorter; it ends with CLIENT_NOT_CONNECTED */
    /* Optional: gets every message in the place of `u` and `answer`. true ends with CLIENT_OK. */
    bool (*hear)(void *owner, struct client *client, const struct envelope *envelope);
    void *owner;
    /* Optional: set to true if either end refuses the other in the TLS handshake. */
    bool *is_distrusted;
    /* Optional: set to true if the node closes the connection as for a wrong token. */
    bool *is_turned_away;
};

/* The monotonic clock that times a question. */
uint64_t client_now_ns(void);

/* CLIENT_OK: the answer is appended to `answer`. Otherwise *reason says why. */
MUST_CHECK enum client_result client_ask(
    const struct client_question *question, struct buf *answer, struct reason *reason);

/* From `hear`: send one more message, which must stay valid until the node has answered it. */
void client_send(struct client *client, struct span message);

/* From `hear`: the timeout ends, and SIGINT or SIGTERM end the connection with CLIENT_OK. */
void client_stay(struct client *client);

#endif
