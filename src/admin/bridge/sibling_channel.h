/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sibling_channel.h - admin requests between the bridges of a federation (docs/adr/0048-siblings-ask-each-other.md).
 *
 * Each request has a connection of its own. The request is one JSON message, and the answer is one message with the body
 * of the route.
 */
#ifndef ADMIN_BRIDGE_SIBLING_CHANNEL_H
#define ADMIN_BRIDGE_SIBLING_CHANNEL_H

#include "admin/admin.h"
#include "base/list.h"

/* For one answer, and for all answers that are buffered at one time. */
#define SIBLING_ANSWER_SIZE_MAX ((size_t)16 * 1024 * 1024)
#define SIBLING_MEMORY_MAX      (4 * SIBLING_ANSWER_SIZE_MAX)

/* The owner sets the first three members. */
struct sibling_channel {
    struct admin *admin;
    const char *url; /* of this bridge in its cluster */
    void (*serve)(void *admin, const struct http_request *request, struct http_response *response);
    struct mem mem;
    struct list answers; /* that are being produced */
    struct instant due;  /* of their next pieces */
    uint64_t handshakes_refused;
};

/* Zeroed, no request is open. It must not move while one is. */
struct sibling_request {
    struct ws_dial *dial;
    struct ws_conn *conn;
    struct instant deadline; /* .ns 0: not begun, or ended */
    struct buf message;      /* the request; when it is done, the answer */
    struct reason fault; /* why there is no answer; empty: there is one, or the request is open */
};

MUST_CHECK bool sibling_channel_open(
    struct sibling_channel *channel, struct runtime *runtime, struct reason *reason);

/* After each step of the bridge: continue the answers that are due. */
void sibling_channel_notice(struct sibling_channel *channel, struct instant now);

/* Send the bridge at `url` a GET of `path`, or pass on the request of `call` with that path. */
void sibling_request_begin(struct sibling_request *request, struct sibling_channel *channel,
    const char *url, struct span path, const struct admin_call *call);
/* Whether the request has its answer or its fault. The caller polls. */
bool sibling_request_is_done(struct sibling_request *request, struct instant now);
/* Cancel the request if it is open, and free its answer. */
void sibling_request_end(struct sibling_request *request);

#endif
