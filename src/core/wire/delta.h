/* SPDX-License-Identifier: Apache-2.0 */
/*
 * delta.h - RoutingCatalogDelta, the payload of a catalog_update: functions, nodes and items (item.h) that came, changed
 * or went (cluster-protocol.md 4.2).
 */
#ifndef CORE_WIRE_DELTA_H
#define CORE_WIRE_DELTA_H

#include "core/wire/dialect.h"
#include "core/wire/gossip.h"
#include "core/wire/item.h"

#define DELTA_FUNCTIONS "functions"

#define NODE_CAPABILITY_BRIDGE "mpreg-bridge"

/*
 * A server counts every node descriptor as a member that votes and serves clients. So servers get a bridge's descriptor as a
 * *bridge entry*: a subscription without patterns, which they only store and relay. Its id is this prefix and the bridge's URL,
 * and its tags are the capabilities. delta_decode() returns it as a descriptor.
 */
#define BRIDGE_ENTRY_PREFIX "mpreg-bridge:member:"

/* An entry that cannot be read. Its texts are empty where they cannot be read either, and cut at NAME_SIZE_MAX. */
struct delta_skipped {
    const char *list; /* a literal: "functions", "nodes" or an item_kind_key(), also of a removal */
    bool is_removal;
    struct node_key node;
    struct span name;
    struct span version; /* of a function */
    struct message_fault fault;
};

struct delta {
    struct span update_id;
    struct span cluster_id;
    struct wall sent_at;
    bool has_sent_at;
    /* For encoding: functions that have a digest leave out rpc_spec, and bridges are written as bridge entries. */
    bool for_servers;
    const struct function_endpoint *functions;
    uint32_t function_count;
    const struct function_key *function_removals;
    uint32_t function_removal_count;
    const struct node_descriptor *nodes;
    uint32_t node_count;
    const struct node_key *node_removals;
    uint32_t node_removal_count;
    const struct catalog_item *items; /* of all kinds */
    uint32_t item_count;
    const struct item_key *item_removals;
    uint32_t item_removal_count;
    const struct delta_skipped *skipped; /* the first SKIPPED_MAX */
    uint32_t skipped_count;
    uint32_t too_large_count; /* skipped advertisements that break a cap of limits.h */
    uint32_t invalid_count;   /* all other skipped entries, removals too */
};

/*
 * An entry that cannot be read is skipped, and the others count. The result is a fault only if the lists themselves are wrong.
 * `received_at` stands for absent times. Defaults: scope zone, ttl 30 s.
 */
MUST_CHECK enum message_result delta_decode(const struct envelope *envelope,
    const struct gossip *gossip, struct wall received_at, struct message_scratch *scratch,
    struct delta *delta, struct message_fault *fault);

/* A client request for the bridge entries in a server's catalog. A new `nonce` bypasses the server's cache. */
void bridge_query_encode(struct buf *out, enum dialect dialect, struct span u, uint64_t nonce);

/* The `r` of its answer, as a delta that has only nodes. false: it is no listing, or memory ran out. */
MUST_CHECK bool bridge_query_decode_result(struct span result, struct wall received_at,
    struct message_scratch *scratch, struct delta *delta);

/* The payload object of a catalog_update. Items are written as their `json`. */
void delta_encode(struct buf *out, const struct delta *delta);

/* The items alone, as catalog_query and rpc_list show them too (cluster-protocol.md 5.3). */
struct json_writer;
void function_endpoint_encode(struct json_writer *writer, const struct function_endpoint *endpoint);
void node_descriptor_encode(struct json_writer *writer, const struct node_descriptor *node);
void function_key_encode(struct json_writer *writer, const struct function_key *key);
void node_key_encode(struct json_writer *writer, const struct node_key *key);
void function_identity_encode(struct json_writer *writer, const struct function_identity *identity);

/* The namespace in the function's summary, which may be explicit; else the one of its name. Borrows from the endpoint or the arena. */
struct span function_description_namespace(
    const struct function_endpoint *endpoint, struct arena *arena);

/* An item of rpc_list and rpc_describe. */
void function_description_encode(struct json_writer *writer,
    const struct function_endpoint *endpoint, bool with_spec, struct arena *arena);

#endif
