/* SPDX-License-Identifier: Apache-2.0 */
/*
 * feeds.h - a bridge's publications on their way to the nodes of its cluster.
 *
 * A feed is the queue of one account, a link, to one node. An MPREG server reads a connection serially, and stops while a
 * subscriber does not read. So each feed to a server has a connection of its own, and holds up neither calls nor other feeds.
 * mpreg-node always reads, and is fed on its peer connection. No receiver relays a feed's publications.
 *
 * No member acknowledges a publication. A *fence* is a request on the same connection, whose answer shows that the member has
 * processed everything before it.
 *
 * A member that falls silent may still have its subscribers. When its connection ends, its feeds are *parked*: publications wait
 * there for their usual time, and no fence waits for them. So are the feeds of a drained server (drain.h).
 */
#ifndef CORE_MEMBER_FEEDS_H
#define CORE_MEMBER_FEEDS_H

#include "core/member/member.h"

/* The start of the correlation_id of each publication in a feed, and of the ids of a bridge's own subscriptions. */
#define FEED_ID_PREFIX "mpreg-bridge:"

enum feed_drop_reason {
    FEED_DROP_DISPLACED = 0, /* by feeds_displace() */
    FEED_DROP_EXPIRED,       /* it waited too long, here or at a blocked server */
    FEED_DROP_DISCARDED,     /* its node has gone, or by feeds_drop() */
    FEED_DROP_UNCONFIRMED,   /* it was sent, but no fence has confirmed it */
};

/* Whether a publication stays queued when the connection to a silent member ends. */
enum feed_patience {
    FEED_IMPATIENT = 0, /* it is dropped, since it comes again or would be too late */
    FEED_PATIENT,       /* it waits */
    FEED_PRESUMED, /* it waits for a subscriber that may have gone, so its drop is not reported */
};

/* The caller's. It must live as long as the member. */
struct feed_account {
    size_t queued_size;   /* bytes now */
    uint32_t open_fences; /* feeds that have not passed feeds_fence() yet */
    void *context;
    uint32_t link;
    /* `count` accepted publications with this label are lost; an empty label may be unknown. It must not call the member. */
    void (*dropped)(const struct feed_account *account, struct span label,
        enum feed_drop_reason reason, uint64_t count);
};

struct feed_publication {
    struct pubsub_publish
        message; /* its parts are used, not the whole; the payload lives until the next step */
    struct span label; /* for feed_account.dropped() */
    struct feed_account *account;
    enum feed_patience patience;
    bool may_queue; /* else a publication that would have to wait is MEMBER_CALL_CONGESTED */
};

/* false: feeds_send() would return MEMBER_CALL_NOT_CONNECTED for FEED_IMPATIENT. */
bool feeds_can_reach(struct member *member, struct span node_id);

/* Since when this connected server has taken no publications, as when it is drained. .ns 0: it is not paused. */
struct instant feeds_paused_at(const struct member *member, struct span node_id);

MUST_CHECK enum member_call_result feeds_send(
    struct member *member, struct span node_id, const struct feed_publication *publication);

/* The part of the account's `queued_size` that is in parked feeds. */
size_t feeds_parked_size(const struct member *member, const struct feed_account *account);

/*
 * Drop the newest publication of the account's longest queue, in favour of `size` more bytes for this node. false: the node's own
 * queue would be the longest.
 */
bool feeds_displace(
    struct member *member, const struct feed_account *account, struct span node_id, size_t size);

/*
 * Drop what waits for the account, and forget what is unconfirmed; that is reported with `reports_unconfirmed`. The connections stay
 * until they are idle, so a link never has two to one server.
 */
void feeds_drop(struct member *member, struct feed_account *account, bool reports_unconfirmed);

/* As feeds_drop(), but the account itself goes on at once. So patient publications stay in the feeds of silent members. */
void feeds_restart(struct member *member, struct feed_account *account);

/* Drop the account's patient publications for silent members, and its parked feeds. NULL: of all accounts. */
void feeds_end_waiting(struct member *member, const struct feed_account *account);

/* Drop what waits for this node and what it has not confirmed, in all accounts, so that no fence waits for it. */
void feeds_abandon(struct member *member, struct span node_id);

/* Put a fence behind all publications of the account so far. */
void feeds_fence(struct member *member, struct feed_account *account);

/* Whether each publication before the last feeds_fence() is confirmed, parked, or was reported as dropped. */
static inline bool
feeds_are_fenced(const struct feed_account *account)
{
    return account->open_fences == 0;
}

/* ---- For the member ---- */

/* Any event but a message: feeds send what they can. true: the event was of a feed's own connection or dial. */
bool feeds_step(struct member *member, const struct event *event);

/* The server to which this is a feed's own connection; or NULL. */
const struct peer *feeds_find_peer(const struct member *member, struct conn_id conn);

/* An answer with this `u`, on a connection that is no peer's. It is no refusal (drain.h). */
void feeds_receive(struct member *member, struct conn_id conn, struct span u);

/* The node has answered an echo that was a fence. */
void feeds_note_echo(struct member *member, struct span node_id);

/* Every few seconds: fence and expire publications, resume parked feeds, close idle connections, and dial again after a failure. */
void feeds_sweep(struct member *member);

/* The peer goes or pauses. With `actions`, its feeds close their connections, and are parked if it was silent or pauses. */
void feeds_free(struct member *member, const struct peer *peer, struct actions *actions);

/* Why the connection for a server's publications keeps failing to open; empty if it does not. */
struct span feeds_dial_error(const struct member *member, struct span node_id);

#endif
