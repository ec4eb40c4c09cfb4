/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cache.h - stored answers and shared calls, and how they end (docs/internals/cache.md).
 *
 *     link --> cache_rule    an import rule with `cache`: one answer_store
 *          --> cache_scope   a route of the partner: its answers and its shared calls
 *
 * A scope has a number that no other one gets, and that number is part of each key. So ending a scope takes constant time: nothing
 * finds its answers or joins its calls again. Later steps free them, a batch at a time.
 */
#ifndef BRIDGE_CACHE_CACHE_H
#define BRIDGE_CACHE_CACHE_H

#include "base/heap.h"
#include "bridge/cache/answer_store.h"
#include "bridge/cache/cache_view.h"
#include "bridge/rib/rib.h"
#include "bridge/state/cache_use.h"

struct bridge;
struct call;
struct link;
struct session;

struct cache_rule {
    struct list in_link; /* until all answers of the link end */
    uint64_t digest;     /* cache_digest_rule() */
    uint32_t scope_count;
    struct answer_store store;
};

struct cache_scope {
    uint64_t route_id;
    uint64_t number;
    struct cache_rule *rule;
    struct list in_link; /* unlinked once it has ended */
    uint32_t link;
    uint32_t hits;              /* for the next link_call.hits */
    enum cache_refusal refusal; /* of the last result */
    struct instant refused_at;
    struct heap_node review;
    struct list answers;  /* the oldest first */
    struct list calls;    /* of struct shared_call */
    uint64_t lifetime_ns; /* of its answers */
    struct instant
        fresh_since; /* a purge may have been missed before, so older answers are stale */
};

/* A call that equal ones may join, and whose answer may be stored. */
struct shared_call {
    struct call *call;
    struct cache_scope *scope;
    struct list in_scope;
    struct answer_key key; /* borrows from the call's copy */
    uint64_t variant;      /* a hash of what else a caller must have alike to join */
    uint64_t time_ns;      /* a caller that allows more time does not join */
    uint32_t session;      /* of the import that it was begun for */
    bool is_indexed;       /* false: a later call has taken its place */
};

void cache_init(struct bridge *bridge);
/* After all links. */
void cache_destroy(struct bridge *bridge);
void cache_init_link(struct bridge *bridge, struct link *link);
void cache_destroy_link(struct bridge *bridge, struct link *link);

/* A hash of the id, `limits` and `purge_on` of a rule in the link's present policy. Answers end when it changes. */
uint64_t cache_digest_rule(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, uint32_t rule);

/* Whether both ends consent to caching the import, by the policy that is in use now. NULL is allowed. */
bool cache_covers(const struct bridge *bridge, const struct rib_import *import);

/* Whether the import's provider can be reached, and its purges arrive. */
bool cache_reaches(const struct bridge *bridge, const struct rib_import *import);

/* Whether a working bridge of the link, which is then a hub, reports this route as unreachable. */
bool cache_hub_reports_outage(
    const struct bridge *bridge, const struct link *link, uint64_t route_id);

static inline bool
cache_scope_has_ended(const struct cache_scope *scope)
{
    return list_empty(&scope->in_link);
}

/* A caller has got a success without an execution of its own. */
static inline void
cache_count_hit(struct cache_scope *scope)
{
    scope->hits += scope->hits < UINT32_MAX;
}

/* The scope of an import that cache_covers(). NULL: it has none, or there is no memory for one. */
struct cache_scope *cache_find_scope(const struct bridge *bridge, const struct rib_import *import);
struct cache_scope *cache_ensure_scope(struct bridge *bridge, const struct rib_import *import);

/* The newest call with this key and variant, or NULL. */
struct shared_call *cache_find_call(
    const struct bridge *bridge, const struct answer_key *key, uint64_t variant);
/* Register a copy of `like`, whose call must have a copy of its arguments. NULL: no memory. */
MUST_CHECK struct shared_call *cache_share_call(
    struct bridge *bridge, const struct shared_call *like);
/* A shared call has got this result by `import`, which may be NULL. It is stored unless the scope has ended, or is another route's. */
enum cache_refusal cache_store_result(struct bridge *bridge, const struct shared_call *shared,
    const struct rib_import *import, struct instant asked_at, const struct link_reply *result);
/* A shared call ends. */
void cache_release_call(struct bridge *bridge, struct shared_call *shared);

void cache_note_stale_answer(
    struct bridge *bridge, const struct rib_import *import, uint64_t age_ns);

/* End the answers of one route, or of all routes of the link. Its open calls store nothing. */
void cache_end_route(struct bridge *bridge, struct link *link, uint64_t route_id);
void cache_end_link(struct bridge *bridge, struct link *link);

/* A new session has begun, so purges may have been missed. The link's answers remain only as stale ones. */
void cache_note_new_session(struct bridge *bridge, struct link *link);

/* The same for one route. */
void cache_expire_route(struct bridge *bridge, struct link *link, uint64_t route_id);

void cache_note_import(
    struct bridge *bridge, const struct rib_import *import, enum rib_import_change change);

/* Free some answers that have expired or ended. */
void cache_step(struct bridge *bridge);
/* When cache_step(), purges_step() or lost_providers_step() has work. */
struct instant cache_deadline(const struct bridge *bridge);

#endif
