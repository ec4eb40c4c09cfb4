/* SPDX-License-Identifier: Apache-2.0 */
/*
 * feeds.h - a bridge's publications on their way to the nodes of its cluster.
 *
 * A feed is the queue of one account, a link, to one node. An MPREG server reads a connection serially, and stops while a
 * subscriber does not read. So each feed to a server has a connection of its own, and holds up neither calls nor other feeds.
 * mpreg-node always reads, and is fed on its peer connection. No receiver relays a feed's publications.
 */
#ifndef CORE_MEMBER_FEEDS_H
#define CORE_MEMBER_FEEDS_H

#include "core/member/member.h"

/* The start of the correlation_id of each publication in a feed, and of the ids of a bridge's own subscriptions. */
#define FEED_ID_PREFIX "mpreg-bridge:"

/* The caller's, and zero at first. It must live as long as the member. */
struct feed_account {
    size_t queued_size; /* bytes now */
    uint64_t expired;   /* publications that waited too long, here or at a blocked server */
    uint64_t lost;      /* queued publications that were dropped */
};

struct feed_publication {
    struct pubsub_publish
        message; /* its parts are used, not the whole; the payload lives until the next step */
    struct feed_account *account;
    bool may_queue; /* else a publication that would have to wait is MEMBER_CALL_CONGESTED */
};

MUST_CHECK enum member_call_result feeds_send(
    struct member *member, struct span node_id, const struct feed_publication *publication);

/* Drop what waits for the account. Its connections stay until they are idle, so a link never has two to one server. */
void feeds_drop(struct member *member, struct feed_account *account);

/* ---- For the member ---- */

/* Any event but a message: feeds send what they can. true: the event was of a feed's own connection or dial. */
bool feeds_step(struct member *member, const struct event *event);

/* Every few seconds: expire publications, close idle connections, and dial again after a failure. */
void feeds_sweep(struct member *member);

/* The peer goes. With `actions`, the connections of its feeds are closed. */
void feeds_free(struct member *member, const struct peer *peer, struct actions *actions);

#endif
