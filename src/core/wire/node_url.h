/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_url.h - the parts of a member's URL, ws://HOST:PORT. A server's id has the host that it listens on, which may be a wildcard.
 */
#ifndef CORE_WIRE_NODE_URL_H
#define CORE_WIRE_NODE_URL_H

#include "base/span.h"

/* The parts borrow from the URL, and give it again when they are joined. */
struct node_url {
    struct span scheme; /* with "://"; empty for HOST:PORT */
    struct span host;   /* an IPv6 address with or without brackets, as it was written */
    struct span rest;   /* from the last colon on; or empty */
};

struct node_url node_url_split(struct span url);

bool node_url_is_secure(struct span url);

/* 0.0.0.0 or ::, which stand for all addresses of the listener's host, and for the dialer's own host. */
bool node_url_is_wildcard(struct span url);

bool node_url_is_loopback(struct span url);

#endif
