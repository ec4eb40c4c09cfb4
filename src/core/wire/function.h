/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function.h - what a cluster knows of a function and of a node: the values that gossip carries
 * (cluster-protocol.md 4.2).
 *
 * All texts are spans that borrow from whoever decoded or stored the value. Times are Unix times of the *advertiser's*
 * clock; how long an entry lives here is for core/member/catalog/catalog.h.
 */
#ifndef CORE_WIRE_FUNCTION_H
#define CORE_WIRE_FUNCTION_H

#include <stdint.h>

#include "base/arena.h"
#include "base/hash.h"
#include "base/instant.h"
#include "base/pack.h"
#include "base/span.h"
#include "core/wire/version.h"

/* A function with this tag may be called twice for once: a call whose end nobody knows can be made again. */
#define FUNCTION_TAG_IDEMPOTENT "idempotent"

/* Tags that a bridge gives its offers: the prefix of the federation that serves one, and that any other provider is preferred. */
#define FUNCTION_TAG_ORIGIN   "mpreg-bridge:origin="
#define FUNCTION_TAG_FALLBACK "mpreg-bridge:fallback"

/* The tag that a node gives a function whose bare name it has qualified (spelling.h). */
#define FUNCTION_TAG_BARE "mpreg-bridge:bare"

/* What the reference gives an entry of the catalog that names no ttl. */
#define CATALOG_TTL_DEFAULT_NS (UINT64_C(30) * SEC_NS)

/* Whether it is local, zone, region or global. */
bool function_is_scope(struct span text);

/* A list of texts, in the order they came. */
struct text_list {
    const struct span *items;
    uint32_t count;
};

struct identity;

struct function_identity {
    struct span name;
    struct span function_id;
    struct span version_text; /* as it was written; keys compare the parsed version */
    struct version version;
    struct identity *kept; /* that it is a view of (core/wire/identity.h), or NULL */
};

/* Names one advertisement: a removal matches only when all of it is equal (cluster-protocol.md 4.2). */
struct function_key {
    struct span cluster_id;
    struct span node_id;
    struct function_identity identity;
    struct text_list resources; /* compared as a set */
};

struct function_endpoint {
    struct function_key key;
    struct span scope; /* "zone" when absent */
    struct text_list tags;
    struct wall advertised_at;
    uint64_t ttl_ns;
    struct span rpc_summary; /* raw JSON, or empty */
    struct span rpc_spec;    /* raw JSON, or empty */
    struct span spec_digest; /* or empty */
};

struct node_key {
    struct span cluster_id;
    struct span node_id;
};

#define NODE_ENDPOINT_URLS_MAX 4u

struct node_descriptor {
    struct node_key key;
    struct span region; /* or empty */
    struct span scope;
    struct text_list tags;
    struct text_list resources;
    struct text_list capabilities;
    struct span transport_endpoints; /* raw JSON array, or empty */
    struct text_list endpoint_urls;  /* the best ws:// and wss:// URLs of those, best first */
    struct wall advertised_at;
    uint64_t ttl_ns;
};

bool text_list_has(const struct text_list *list, struct span text);
bool text_list_has_prefix(const struct text_list *list, struct span prefix);

/* Every text of `part` is in `whole`. An empty part is always inside. */
bool text_list_includes(const struct text_list *whole, const struct text_list *part);

/* Equal in this order. */
bool text_list_equal(const struct text_list *a, const struct text_list *b);
/* Its texts, in their order, folded into `hash`. */
uint64_t text_list_fold(const struct hash_key *secret, uint64_t hash, const struct text_list *list);
/* A sum, so the order of the texts says nothing. */
uint64_t text_list_hash_set(const struct hash_key *secret, const struct text_list *list);

/* Equal as sets. */
bool text_list_same(const struct text_list *a, const struct text_list *b);

/* Bytes that text_list_pack needs behind `spans`, and all of them with the array of spans. */
size_t text_list_text_size(const struct text_list *list);
size_t text_list_size(const struct text_list *list);

/* Copy the list's texts; `spans` has room for list->count and becomes the items. */
struct text_list text_list_pack(
    struct packer *packer, struct span *spans, const struct text_list *list);
/* A longer list, which borrows the texts. .items NULL: no memory. */
struct text_list text_list_append(
    struct arena *arena, const struct text_list *list, struct span last);

/* The name up to its last dot; empty if it has none. */
struct span function_namespace(struct span function);

bool function_identity_equal(const struct function_identity *a, const struct function_identity *b);
bool function_key_equal(const struct function_key *a, const struct function_key *b);

#endif
