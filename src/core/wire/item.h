/* SPDX-License-Identifier: Apache-2.0 */
/*
 * item.h - what a cluster's catalog has besides functions and nodes: topics that are subscribed to, queues, services,
 * caches and their profiles (cluster-protocol.md 4.2).
 *
 * All kinds are handled alike: a key, its node, a life, and the JSON object as its advertiser wrote it. Who needs more of an
 * item reads its `json`.
 */
#ifndef CORE_WIRE_ITEM_H
#define CORE_WIRE_ITEM_H

#include "base/hash.h"
#include "core/wire/message.h"

enum item_kind {
    ITEM_TOPIC = 0, /* a subscription */
    ITEM_QUEUE,
    ITEM_SERVICE,
    ITEM_CACHE, /* the role of a node in a distributed cache */
    ITEM_CACHE_PROFILE,
};

#define ITEM_KIND_COUNT (ITEM_CACHE_PROFILE + 1)

/* Names one item. What a kind does not have is empty. */
struct item_key {
    enum item_kind kind;
    struct span node_id;
    struct span name;      /* subscription_id, queue_name, name of the service, role of the cache */
    struct span namespace; /* these three: of a service */
    struct span protocol;
    int64_t port;
    /*
     * Not 0: a further service record of this node with the same name, protocol and port. Servers tell such records apart only by
     * their node, so on the wire its node_id ends with "#" and this number.
     */
    uint32_t variant;
};

/* As the first member of what item_encode() gets, it sets item_key.variant. */
#define ITEM_VARIANT_KEY "variant"
#define ITEM_VARIANT_MAX 999999999u

struct catalog_item {
    struct item_key key;
    struct span cluster_id;
    struct wall advertised_at;
    uint64_t ttl_ns;
    struct span json; /* the whole object */
};

bool item_key_equal(const struct item_key *a, const struct item_key *b);
uint64_t item_key_hash(const struct hash_key *secret, const struct item_key *key);

/* Its list in a delta, and the list of its removals: "topics", "topic_removals". */
const char *item_kind_key(enum item_kind kind);
const char *item_kind_removal_key(enum item_kind kind);

/* Whether two items differ in nothing but advertised_at. */
bool item_is_refresh(const struct catalog_item *before, const struct catalog_item *after);

/*
 * A list of texts in an item, such as "patterns", without those above NAME_SIZE_MAX. It borrows from the item and the arena.
 * false: no memory, or no such list.
 */
MUST_CHECK bool item_read_list(const struct catalog_item *item, const char *key,
    struct message_scratch *scratch, struct text_list *list);

/* One item that stands alone: see item_read(). */
MUST_CHECK enum message_result item_decode(const struct json_doc *doc, enum item_kind kind,
    struct arena *arena, struct catalog_item *item, struct message_fault *fault);

struct message_reader;

/*
 * One entry of a list. `received_at` stands for an absent advertised_at; the ttl is 30 s then. What real servers refuse is
 * refused here, since they close the connection by which it comes to them. MESSAGE_TOO_LARGE: it breaks a cap of limits.h.
 */
MUST_CHECK enum message_result item_read(const struct message_reader *reader, enum item_kind kind,
    uint32_t object, struct wall received_at, struct catalog_item *item);

/* One entry of a list of removals. Those of topics name no node: it is `origin`, whose message this was at first. */
MUST_CHECK enum message_result item_read_key(const struct message_reader *reader,
    enum item_kind kind, uint32_t value, struct span origin, struct item_key *key);

/* What a removal says. */
struct json_writer;
void item_key_encode(
    struct json_writer *writer, const struct item_key *key, struct span cluster_id);

/*
 * A whole item of `members`, a JSON object as json_write.h makes it, with what its kind has in particular. node_id,
 * cluster_id, advertised_at and ttl_seconds of `item` are added to it.
 */
void item_encode(struct buf *out, struct span members, const struct catalog_item *item);

#endif
