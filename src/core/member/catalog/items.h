/* SPDX-License-Identifier: Apache-2.0 */
/*
 * items.h - what one cluster's nodes advertise besides functions: topics, queues, services, caches (core/wire/item.h).
 *
 *     const struct item *item = NULL;
 *     while ((item = items_next(items, ITEM_SERVICE, item)) != NULL) { item->is.json ... }
 *
 * An item lives by the rules of catalog.h: newer wins, its ttl counts from its age on the monotonic clock, and it goes with
 * its node. There are at most ITEMS_MAX, and of one node NODE_ITEMS_MAX.
 */
#ifndef CORE_MEMBER_ITEMS_H
#define CORE_MEMBER_ITEMS_H

#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "core/member/peers/hearing.h"
#include "core/wire/item.h"

struct items;
struct items_node;

/* Its texts live until it changes or goes. */
struct item {
    struct catalog_item is;
    void *context; /* the member's, for what this process advertises; kept over updates */
    /* Private to items.c. */
    struct items_node *node;
    struct heap_node expiry;
    struct list in_kind;
    struct list in_node;
    uint8_t *text;
    size_t text_size;
};

enum items_result {
    ITEMS_OK = 0,    /* new, or newer than what was known */
    ITEMS_STALE,     /* not newer */
    ITEMS_EXPIRED,   /* its time is already over */
    ITEMS_FULL,      /* over a cap, or out of memory; what was known stays */
    ITEMS_UNKNOWN,   /* nothing has this key */
    ITEMS_INVALID,   /* for member_advertise(): not what its kind has to be */
    ITEMS_TOO_LARGE, /* for member_advertise(): it breaks a cap of limits.h */
};

const char *items_result_name(enum items_result result);

enum item_change {
    ITEM_COMES = 0, /* it is there since now */
    ITEM_CHANGES,   /* the same key with other content */
    ITEM_REFRESHED, /* it only lives longer */
    ITEM_GOES,      /* it is there for the last time, with what it was */
};

/* An item keeps its address until it goes. The listener must not change the table from there. */
struct items_listener {
    void *owner;
    void (*changed)(void *owner, enum item_change change, const struct item *item);
};

struct items_config {
    struct mem *mem;
    struct hash_key hash_key;
    uint32_t count_max;
    uint32_t node_count_max; /* items of one node */
    struct items_listener listener;
};

/* NULL: no memory. */
MUST_CHECK struct items *items_create(const struct items_config *config);
void items_free(struct items *items);

/* Texts are copied. */
MUST_CHECK enum items_result items_put(
    struct items *items, const struct catalog_item *item, const struct catalog_hearing *hearing);

/* ITEMS_OK or ITEMS_UNKNOWN. */
enum items_result items_remove(struct items *items, const struct item_key *key);

/* From now on, items_put() takes an advertisement of this key that is not newer than `until` as stale. Without memory it does not. */
void items_add_tombstone(struct items *items, const struct item_key *key, struct wall until);

/* All that this node has. false: it had none. */
bool items_remove_node(struct items *items, struct span node_id);

/* Remove what is over; items_deadline() is when something will be next, or INSTANT_NEVER. */
void items_expire(struct items *items, struct instant now);
struct instant items_deadline(const struct items *items);

struct item *items_find(const struct items *items, const struct item_key *key);

/* The items of one kind, the oldest first: start with NULL, until NULL. No changes meanwhile. */
const struct item *items_next(
    const struct items *items, enum item_kind kind, const struct item *item);

/* The items of one node: start with NULL, until NULL. */
const struct item *items_next_of_node(
    const struct items *items, struct span node_id, const struct item *item);

uint32_t items_count(const struct items *items, enum item_kind kind);

/* A walk in pieces over all kinds, as struct catalog_walk is one over functions. All zero, or ended, it is over. */
struct items_walk {
    struct list *at; /* of the item that is next; NULL: it is over */
    enum item_kind kind;
    struct list in_items;
};
void items_walk_begin(struct items *items, struct items_walk *walk);
/* NULL: there are no more, and the walk is over. */
const struct item *items_walk_next(struct items *items, struct items_walk *walk);
void items_walk_end(struct items_walk *walk);

/* As catalog_prolong(), for the node's services. */
void items_prolong_services(
    struct items *items, struct span node_id, const struct catalog_hearing *hearing);

#endif
