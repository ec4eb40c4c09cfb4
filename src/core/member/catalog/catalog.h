/* SPDX-License-Identifier: Apache-2.0 */
/*
 * catalog.h - everything that one cluster advertises, as this process knows it.
 *
 * Rules (cluster-protocol.md 4.2, 4.3): an update needs a strictly newer advertised_at, or the same with a longer ttl;
 * a removal needs the exact key; a name has one function_id and an id one name. Unlike the reference, expired entries
 * are freed and the name is then free for another id.
 *
 * An entry has its age when it is heard, by its advertiser's clock, and what is left of its ttl counts on the monotonic
 * clock from there: no wall clock that is set later, here or there, ends or prolongs it.
 *
 * An entry whose node died, said goodbye or ran out of time comes back only with a newer advertised_at than the node
 * had shown before, so that neither gossip still under way nor one who repeats it can raise the dead (a tombstone, kept
 * for CATALOG_TOMBSTONE_NS). The limit stays when another process takes the node's URL: a restarted MPREG server learns its
 * former entries from its peers, and repeats them.
 *
 * Times of one advertiser are compared with each other only. Once its clock has been set back, what it had said before
 * is from its future: then its own word counts, whatever its time.
 *
 * The listener hears of each change after it happened (REMOVED: before the entry is freed) and must
 * not change the catalog from there.
 */
#ifndef CORE_MEMBER_CATALOG_H
#define CORE_MEMBER_CATALOG_H

#include <stdint.h>

#include "base/hash.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/mem.h"
#include "core/member/catalog/facts.h"
#include "core/member/peers/hearing.h"
#include "core/member/prune.h"
#include "core/wire/function.h"
#include "core/wire/identity.h"

/* Longer than any TTL in use (240 s): what was advertised before a death has expired by then. */
#define CATALOG_TOMBSTONE_NS (UINT64_C(300) * SEC_NS)

struct catalog;

/* One endpoint. catalog_endpoint() shows it. */
struct catalog_entry {
    struct identity *identity;
    struct facts *facts;
    struct catalog_node *node;
    struct wall advertised_at;
    uint64_t ttl_ns;
    struct instant learnt_at;
    void *context; /* the member's, for what this process offers; kept over updates */
    /* Private to catalog.c. */
    struct heap_node expiry;
    struct list in_name;
    struct list in_node;
    struct list in_catalog;
};

struct catalog_node {
    struct node_descriptor descriptor; /* key.node_id is always set, the rest when `described` */
    bool described;
    uint32_t number;       /* tells it from the other nodes; never 0 */
    struct wall withdrawn; /* the newest advertised_at of what catalog_remove() took */
    /* Private to catalog.c. */
    struct heap_node expiry; /* of the descriptor, or of the tombstone */
    struct list functions;
    struct wall newest; /* the newest advertised_at seen of this node */
    bool dead;          /* a tombstone: entries need to be newer than `newest` */
    uint64_t instance;  /* hash of the instance_id that last described itself to us; 0: unknown */
    uint64_t ended_instance;  /* `instance` at the last tombstone; 0: none */
    struct wall ended_newest; /* `newest` at that time */
    uint8_t *text;            /* what the descriptor points into */
    size_t text_size;
};

enum catalog_change_kind {
    CATALOG_ADDED = 0,
    CATALOG_CHANGED, /* same key, other tags, scope or summary; not for a mere refresh */
    CATALOG_REMOVED,
};

struct catalog_change {
    enum catalog_change_kind kind;
    const struct catalog_entry *entry;
    const struct catalog_entry *old; /* CATALOG_CHANGED: what it was */
    enum prune_reason reason;        /* CATALOG_REMOVED */
};

struct catalog_listener {
    void *owner;
    void (*changed)(void *owner, const struct catalog_change *change);
    /* A descriptor came or changed, or is about to go. May be NULL. */
    void (*node_changed)(void *owner, const struct node_descriptor *node, bool goes);
};

enum catalog_result {
    CATALOG_OK = 0,      /* new, or something besides its times changed */
    CATALOG_REFRESHED,   /* known; lives longer now */
    CATALOG_STALE,       /* not newer than what we have, or than its node's tombstone */
    CATALOG_EXPIRED,     /* its time is already over */
    CATALOG_ID_CONFLICT, /* its name has another id, or its id another name */
    CATALOG_FULL,        /* over CATALOG_FUNCTIONS_MAX or out of memory */
    CATALOG_UNKNOWN,     /* nothing has this key */
};

struct catalog_config {
    struct mem *mem;
    struct hash_key hash_key;
    uint32_t function_count_max; /* <= CATALOG_FUNCTIONS_MAX */
    uint32_t node_count_max;     /* nodes with a descriptor, a function or a tombstone */
    struct catalog_listener listener;
};

/* NULL: no memory. */
MUST_CHECK struct catalog *catalog_create(const struct catalog_config *config);
void catalog_free(struct catalog *catalog);

/*
 * With a namespace, both spellings of a bare name are one function (spelling.h) for catalog_next_named() and catalog_select().
 * Entries keep the spelling in which they came. The text is borrowed for good; empty: none.
 */
void catalog_set_namespace(struct catalog *catalog, struct span namespace);
struct span catalog_namespace(const struct catalog *catalog);

/* Texts are copied. */
MUST_CHECK enum catalog_result catalog_put(struct catalog *catalog,
    const struct function_endpoint *endpoint, const struct catalog_hearing *hearing);
MUST_CHECK enum catalog_result catalog_put_node(struct catalog *catalog,
    const struct node_descriptor *node, const struct catalog_hearing *hearing);

/*
 * What this function takes, learnt from its node: the node itself has told the digest alone. It stays while the digest
 * does. CATALOG_OK, CATALOG_UNKNOWN, or CATALOG_FULL: no memory.
 */
MUST_CHECK enum catalog_result catalog_learn_spec(
    struct catalog *catalog, const struct function_key *key, struct span rpc_spec);

/* The same for each item of a node's answer to rpc_describe_local. Whether any was news. */
struct message_scratch;
bool catalog_learn_specs(struct catalog *catalog, struct span node_id, struct span answer,
    struct message_scratch *scratch);

/* CATALOG_OK or CATALOG_UNKNOWN. */
enum catalog_result catalog_remove(
    struct catalog *catalog, const struct function_key *key, enum prune_reason reason);

/* Its descriptor and all its functions go; a tombstone stays. CATALOG_OK or CATALOG_UNKNOWN. */
enum catalog_result catalog_remove_node(
    struct catalog *catalog, struct span node_id, enum prune_reason reason, struct instant now);

/* The node's clock was set back. Its descriptor and functions live until they end by that clock. */
void catalog_prolong(
    struct catalog *catalog, struct span node_id, const struct catalog_hearing *hearing);

/* For items (items.h): whether the node advertised this before it died or said goodbye. */
bool catalog_is_dead(const struct catalog *catalog, struct span node_id, struct wall advertised_at,
    const struct catalog_hearing *hearing);

/* Remove what is over; catalog_deadline() is when something will be next, or INSTANT_NEVER. */
void catalog_expire(struct catalog *catalog, struct instant now);
struct instant catalog_deadline(const struct catalog *catalog);

/* Its time is not over. What is over stays until the next catalog_expire(). */
bool catalog_entry_alive(const struct catalog_entry *entry, struct instant now);
/* Of its descriptor. */
bool catalog_node_alive(const struct catalog_node *node, struct instant now);

/* The time since the node has advertised its descriptor. 0: it has none. */
uint64_t catalog_node_age_ns(const struct catalog_node *node, struct instant now);

/* Give an entry its context, or take it away. CATALOG_OK or CATALOG_UNKNOWN. */
enum catalog_result catalog_set_context(
    struct catalog *catalog, const struct function_key *key, void *context);

/* A view. Its texts live as long as the entry. */
struct function_endpoint catalog_endpoint(const struct catalog_entry *entry);

/* Only the key of that view, for the path of a call. */
static ALWAYS_INLINE struct function_key
catalog_key(const struct catalog_entry *entry)
{
    return (struct function_key){
        .cluster_id = entry->facts->cluster_id,
        .node_id = entry->node->descriptor.key.node_id,
        .identity = identity_view(entry->identity),
        .resources = entry->facts->resources,
    };
}

/* A hint that the function is about to be put or found. */
void catalog_prefetch(const struct catalog *catalog, const struct function_key *key);

const struct catalog_entry *catalog_find(
    const struct catalog *catalog, const struct function_key *key);
const struct catalog_node *catalog_find_node(const struct catalog *catalog, struct span node_id);

/* Iterate, in no promised order: *cursor starts as 0, NULL at the end. No changes meanwhile. */
const struct catalog_entry *catalog_next(const struct catalog *catalog, size_t *cursor);
/* As catalog_next(), but the catalog may change between calls: see map_scan(). */
const struct catalog_entry *catalog_scan(const struct catalog *catalog, uint64_t *cursor);
/*
 * A walk in pieces, between which entries may come and go. It meets each that is there from its beginning to its end,
 * once, and none that comes later. All zero, or ended, it is over; it has to be before it is freed.
 */
struct catalog_walk {
    struct list *at; /* of the entry that is next; NULL: it is over */
    struct list in_catalog;
};
void catalog_walk_begin(struct catalog *catalog, struct catalog_walk *walk);
/* NULL: there are no more, and the walk is over. */
const struct catalog_entry *catalog_walk_next(struct catalog *catalog, struct catalog_walk *walk);
void catalog_walk_end(struct catalog_walk *walk);

/* Nodes with a descriptor only. */
const struct catalog_node *catalog_next_node(const struct catalog *catalog, size_t *cursor);

/* The functions of one node: start with NULL, until NULL. */
const struct catalog_entry *catalog_next_of_node(
    const struct catalog_node *node, const struct catalog_entry *entry);

/* The functions of one name, alive or not: start with NULL, until NULL. */
const struct catalog_entry *catalog_next_named(
    const struct catalog *catalog, struct span name, const struct catalog_entry *entry);

/* All that have exactly this name, linked by `in_name`; NULL: none. */
const struct list *catalog_named(const struct catalog *catalog, struct span name);

/* The same for the name's other spelling in this namespace. A built-in command is no spelling of a function. */
const struct list *catalog_named_otherwise(
    const struct catalog *catalog, struct span namespace, struct span name);

uint32_t catalog_count(const struct catalog *catalog);
uint32_t catalog_node_count(const struct catalog *catalog);

/* How many entries were removed, by reason. */
const uint64_t *catalog_prunes(const struct catalog *catalog);

/* Whom to call. Empty texts and lists mean "any". */
struct catalog_query {
    struct span function;
    struct text_list functions; /* names that serve as well as `function` */
    struct span function_id;
    struct version_constraint constraint;
    struct text_list resources; /* the endpoint must have all */
    bool exact;                 /* and no others */
    struct span target_cluster;
    struct span origin; /* only offers of bridges for this federation */
    struct span target_node;
    struct span local_cluster;      /* entries of it win over all others */
    struct span except_node;        /* never this one; empty: no exception */
    const uint32_t *except_numbers; /* further nodes by catalog_node.number, up to a 0; or NULL */
    uint64_t route_id; /* with `link`: whose circuit breakers apply; 0: those of the name */
    uint32_t link;
    uint16_t time_class; /* likewise; see struct breaker_group */
    void *filter_owner;
    /* Optional: false means never this endpoint. */
    bool (*filter)(void *filter_owner, const struct catalog_entry *entry);
};

/* Whether a query's id fits a function of its name. The default id fits in either spelling. */
static inline bool
catalog_id_fits(const struct catalog_query *query, const struct function_identity *identity)
{
    return query->function_id.size == 0 || span_equal(query->function_id, identity->function_id) ||
           (span_equal(query->function_id, query->function) &&
               span_equal(identity->function_id, identity->name));
}

/* How loaded a node is; lower is better (cluster-protocol.md 6.2). */
struct catalog_load {
    void *owner;
    uint64_t (*score)(void *owner, struct span node_id);
    uint64_t
        out_of_service; /* a node with this score or more has no precedence over a fallback; 0: no limit */
};

/*
 * The endpoint to call, or NULL: of the live ones that match, those of the local cluster first, then
 * those without FUNCTION_TAG_FALLBACK, then the smallest (load, cluster_id, node_id). Within a node: exactly the
 * resources asked for, then the newest version, then the fewest resources.
 */
const struct catalog_entry *catalog_select(const struct catalog *catalog,
    const struct catalog_query *query, const struct catalog_load *load, struct instant now);

const char *catalog_result_name(enum catalog_result result);

#endif
