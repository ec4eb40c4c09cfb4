/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topics.h - publish and subscribe (docs/concepts/topics.md).
 *
 * Each subscription of a client is advertised in the catalog. A message goes to the subscribers here (topics.c) and once to
 * each node that advertises a matching subscription (topics_peers.c). Delivery is at most once: a message that cannot be
 * sent now is dropped and counted, unless it is for a bridge that restarts (held.c).
 */
#ifndef NODE_TOPICS_H
#define NODE_TOPICS_H

#include "core/member/topics/subscribers.h"
#include "node/topics/backlog.h"

/* As long as the reference keeps messages. */
#define TOPICS_BACKLOG_NS (UINT64_C(3600) * SEC_NS)

/* Why a subscriber or a node did not get a message. */
enum topics_drop {
    TOPICS_DROP_SLOW_CLIENT = 0,
    TOPICS_DROP_SLOW_NODE,
    TOPICS_DROP_NO_PATH,
    TOPICS_DROP_TOO_LARGE,
    TOPICS_DROP_NOT_PORTABLE, /* see struct pubsub_publish */
    TOPICS_DROP_NO_MEMORY,
};

#define TOPICS_DROP_COUNT (TOPICS_DROP_NO_MEMORY + 1)

const char *topics_drop_name(enum topics_drop drop);

struct topics_stats {
    uint64_t published;  /* by clients of this node */
    uint64_t received;   /* from other nodes */
    uint64_t duplicates; /* further copies of those */
    uint64_t sent;       /* to other nodes */
    uint64_t notified;   /* to clients */
    uint64_t drops[TOPICS_DROP_COUNT];
    uint64_t subscriptions_local; /* these three: now */
    uint64_t subscriptions_remote;
    uint64_t backlog_size;
};

struct topics {
    struct subscriptions local; /* owner: struct client */
    struct subscribers remote;
    struct backlog backlog;
    struct list held; /* of held.c */
    struct instant held_due;
    struct seen *seen; /* publications of other nodes; NULL until the first */
};

struct node;
struct client;

void topics_init(struct node *node);
void topics_destroy(struct node *node);

/* Ask the other nodes for the messages on these topics. */
MUST_CHECK enum items_result topics_advertise(
    struct node *node, struct span id, const struct text_list *patterns);

/*
 * Add and advertise a subscription. It takes the place of `old`, which may be NULL. NULL: *error says why not, and `old`
 * stays.
 */
MUST_CHECK struct subscription *topics_subscribe(struct node *node, struct client *client,
    const struct pubsub_subscribe *wanted, struct subscription *old, struct span *error);
void topics_unsubscribe(struct node *node, struct subscription *subscription);

/* Send a client's subscription what it wants of the last `age_ns` of a backlog. */
void topics_replay(struct node *node, const struct subscription *subscription,
    struct backlog *backlog, uint64_t age_ns);

/* Notify the subscribers of this node. The message must live until the next step. */
void topics_deliver(struct node *node, const struct pubsub_publish *published);

/* topics_peers.c */

/* Send a message that was published here to the other nodes. Empty: all got it; else a text that names one that did not. */
struct span topics_send(struct node *node, const struct pubsub_publish *published);

/* A peer sent a publication. */
void topics_receive(
    void *owner, const struct fabric_publication *publication, struct span from_url);

/* Follow the subscriptions that other nodes advertise. */
void topics_notice(struct node *node, enum item_change change, const struct item *item);

#endif
