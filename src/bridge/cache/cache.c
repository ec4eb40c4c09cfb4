/* SPDX-License-Identifier: Apache-2.0 */
/* cache.c - see cache.h. */
#include "bridge/cache/cache.h"

#include "base/minmax.h"
#include "bridge/state/bridge_state.h"

/* Answers and scopes that one step frees. */
#define FREED_MAX 1024u

/* A scope is reviewed at most this often. */
#define REVIEW_PAUSE_NS SEC_NS

/* A stale answer after such a pause begins a new count. */
#define STALE_PAUSE_NS (300 * SEC_NS)

/* A scope keeps the reason for which it stored no result for so long. */
#define REFUSAL_SHOWN_NS (300 * SEC_NS)

/* Scopes. */

static uint64_t
hash_route(const struct bridge *bridge, uint64_t route_id)
{
    return hash_bytes(&bridge->hash_key, span_from(&route_id, sizeof(route_id)));
}

static struct cache_scope *
find_scope(const struct bridge *bridge, const struct link *link, uint64_t route_id)
{
    return map_find(&link->cache.scopes_by_route, hash_route(bridge, route_id), &route_id);
}

static void
end_scope(struct bridge *bridge, struct cache_scope *scope)
{
    if (scope != NULL && !cache_scope_has_ended(scope)) {
        (void)map_remove(&bridge->links[scope->link].cache.scopes_by_route,
            hash_route(bridge, scope->route_id), &scope->route_id);
        list_remove(&scope->in_link);
        heap_move(&bridge->cache.reviews, &scope->review, heap_time(bridge->now.mono));
    }
}

static void
release_rule(struct bridge *bridge, struct cache_rule *rule)
{
    if (--rule->scope_count == 0) {
        list_remove(&rule->in_link);
        answer_store_destroy(&rule->store);
        mem_give(&bridge->mem, rule, sizeof(*rule));
    }
}

/* The scope must have no answers and no calls. */
static void
free_scope(struct bridge *bridge, struct cache_scope *scope)
{
    end_scope(bridge, scope);
    heap_remove(&bridge->cache.reviews, &scope->review);
    release_rule(bridge, scope->rule);
    mem_give(&bridge->mem, scope, sizeof(*scope));
}

uint64_t
cache_digest_rule(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, uint32_t rule)
{
    const struct hash_key *secret = &bridge->hash_key;
    const struct policy *policy = rib_policy(bridge->rib, link);
    const struct policy_actions *actions = policy_rule_actions(policy, direction, rule);
    uint64_t digest = text_list_hash_set(secret, &actions->cache.purge_on);
    digest = hash_fold(secret, digest, span_from(&actions->limits, sizeof(actions->limits)));
    return hash_fold(secret, digest, policy_rule_id(policy, direction, rule));
}

static size_t
size_of_rule(const struct bridge *bridge, uint32_t link, uint32_t index)
{
    const struct policy *policy = rib_policy(bridge->rib, link);
    return (size_t)min_u64(policy_rule_actions(policy, POLICY_IMPORT, index)->cache.size, SIZE_MAX);
}

/* Let the store serve the import rule with this index, whose `size` may have grown. false: the rule needs another store. */
static bool
adopt_rule(const struct bridge *bridge, struct cache_rule *rule, uint32_t link, uint32_t index)
{
    size_t size = size_of_rule(bridge, link, index);
    if (size < rule->store.size_max ||
        rule->digest != cache_digest_rule(bridge, link, POLICY_IMPORT, index)) {
        return false;
    }
    rule->store.size_max = size;
    return true;
}

/* NULL: no memory. */
static struct cache_rule *
hold_rule(struct bridge *bridge, struct link *link, uint32_t index)
{
    LIST_EACH (struct cache_rule, known, &link->cache.rules, in_link) {
        if (adopt_rule(bridge, known, link->index, index)) {
            known->scope_count++;
            return known;
        }
    }
    struct cache_rule *rule = mem_take(&bridge->mem, sizeof(*rule));
    if (rule != NULL) {
        uint64_t digest = cache_digest_rule(bridge, link->index, POLICY_IMPORT, index);
        *rule = (struct cache_rule){ .digest = digest, .scope_count = 1 };
        answer_store_init(&rule->store, &bridge->mem, size_of_rule(bridge, link->index, index));
        answer_store_join(&rule->store, &bridge->cache.stores);
        list_push(&link->cache.rules, &rule->in_link);
    }
    return rule;
}

bool
cache_is_in_policy(const struct policy *policy, enum policy_direction direction)
{
    uint32_t count = policy == NULL ? 0 : policy_rule_count(policy, direction);
    for (uint32_t rule = 0; rule < count; rule++) {
        if (policy_rule_cache(policy, direction, rule) != NULL) {
            return true;
        }
    }
    return false;
}

static bool
has_consent(const struct cache_terms *terms, struct wall now)
{
    return terms->is_allowed &&
           (terms->until_seconds == 0 || now.ns < (int64_t)(terms->until_seconds * SEC_NS));
}

bool
cache_covers(const struct bridge *bridge, const struct rib_import *import)
{
    return import != NULL && import->state == RIB_IMPORT_CANDIDATE &&
           has_consent(cache_terms_of(import), bridge->now.wall) &&
           import->policy_number == rib_policy_number(bridge->rib, rib_import_link(import));
}

bool
cache_reaches(const struct bridge *bridge, const struct rib_import *import)
{
    return session_carries(bridge_session(bridge, import->session)) &&
           !rib_import_is_lost(bridge->rib, import);
}

bool
cache_hub_reports_outage(const struct bridge *bridge, const struct link *link, uint64_t route_id)
{
    LINK_EACH_SESSION (link, session) {
        const struct rib_import *import = rib_find_import(bridge->rib, session->id, route_id);
        if (session_has_current_table(session, bridge->now.mono) && cache_covers(bridge, import) &&
            kept_attributes(&import->in)->unreachable) {
            return true;
        }
    }
    return false;
}

struct cache_scope *
cache_find_scope(const struct bridge *bridge, const struct rib_import *import)
{
    return find_scope(bridge, bridge_link(bridge, rib_import_link(import)), import->route_id);
}

struct cache_scope *
cache_ensure_scope(struct bridge *bridge, const struct rib_import *import)
{
    struct link *link = bridge_link(bridge, rib_import_link(import));
    struct cache_scope *scope = cache_find_scope(bridge, import);
    if (scope != NULL) {
        return scope;
    }
    struct cache_rule *rule = hold_rule(bridge, link, import->rule);
    scope = rule == NULL ? NULL : mem_take(&bridge->mem, sizeof(*scope));
    if (scope == NULL) {
        if (rule != NULL) {
            release_rule(bridge, rule);
        }
        return NULL;
    }
    *scope = (struct cache_scope){ .route_id = import->route_id,
        .number = ++bridge->cache.last_number,
        .rule = rule,
        .link = link->index };
    list_init(&scope->in_link);
    list_init(&scope->answers);
    list_init(&scope->calls);
    if (!heap_set(&bridge->cache.reviews, &scope->review,
            heap_time(instant_after(bridge->now.mono, REVIEW_PAUSE_NS))) ||
        !map_insert(&link->cache.scopes_by_route, hash_route(bridge, scope->route_id), scope)) {
        free_scope(bridge, scope);
        return NULL;
    }
    list_push(&link->cache.scopes, &scope->in_link);
    return scope;
}

void
cache_end_route(struct bridge *bridge, struct link *link, uint64_t route_id)
{
    end_scope(bridge, find_scope(bridge, link, route_id));
}

void
cache_end_link(struct bridge *bridge, struct link *link)
{
    LIST_EACH (struct cache_scope, scope, &link->cache.scopes, in_link) {
        end_scope(bridge, scope);
    }
    list_clear(&link->cache.rules);
    link->cache.stale.count = 0;
}

void
cache_note_new_session(struct bridge *bridge, struct link *link)
{
    LIST_EACH (struct cache_scope, scope, &link->cache.scopes, in_link) {
        scope->fresh_since = bridge->now.mono;
    }
}

void
cache_expire_route(struct bridge *bridge, struct link *link, uint64_t route_id)
{
    struct cache_scope *scope = find_scope(bridge, link, route_id);
    if (scope != NULL) {
        scope->fresh_since = bridge->now.mono;
    }
}

/* Move the import's answers to an equal import of another session of the link. false: there is none. */
static bool
move_answers(struct bridge *bridge, struct cache_scope *scope, const struct rib_import *import)
{
    LINK_EACH_SESSION (bridge_link(bridge, scope->link), session) {
        const struct rib_import *heir = rib_find_import(bridge->rib, session->id, scope->route_id);
        if (heir != import && cache_covers(bridge, heir) && rib_imports_match(import, heir)) {
            LIST_EACH (struct stored_answer, answer, &scope->answers, in_scope) {
                answer->session =
                    answer->session == import->session ? heir->session : answer->session;
            }
            return true;
        }
    }
    return false;
}

void
cache_note_import(
    struct bridge *bridge, const struct rib_import *import, enum rib_import_change change)
{
    struct cache_scope *scope = cache_find_scope(bridge, import);
    bool stays = false;
    if (scope == NULL) {
        return;
    }
    switch (change) {
    case RIB_IMPORT_ENDS:
        break;
    case RIB_IMPORT_LAPSES:
    case RIB_IMPORT_RECOVERS:
        stays = change == RIB_IMPORT_RECOVERS || move_answers(bridge, scope, import);
        scope->fresh_since = bridge->now.mono;
        break;
    case RIB_IMPORT_REJUDGED:
        stays = adopt_rule(bridge, scope->rule, scope->link, import->rule);
        break;
    }
    if (!stays) {
        end_scope(bridge, scope);
    }
}

/* Shared calls. */

static bool
is_same_call(const void *item, const void *key)
{
    const struct shared_call *a = item;
    const struct shared_call *b = key;
    return a->variant == b->variant && answer_key_equal(&a->key, &b->key);
}

static uint64_t
hash_call(const struct shared_call *shared)
{
    return shared->key.hash ^ shared->variant;
}

struct shared_call *
cache_find_call(const struct bridge *bridge, const struct answer_key *key, uint64_t variant)
{
    const struct shared_call like = { .key = *key, .variant = variant };
    return map_find(&bridge->cache.shared_calls, hash_call(&like), &like);
}

struct shared_call *
cache_share_call(struct bridge *bridge, const struct shared_call *like)
{
    struct map *calls = &bridge->cache.shared_calls;
    struct shared_call *shared = mem_take(&bridge->mem, sizeof(*shared));
    if (shared == NULL) {
        return NULL;
    }
    *shared = *like;
    struct shared_call *former = map_replace(calls, hash_call(shared), shared, shared);
    if (former != NULL) {
        former->is_indexed = false;
    }
    shared->is_indexed = former != NULL || map_insert(calls, hash_call(shared), shared);
    list_push(&shared->scope->calls, &shared->in_scope);
    return shared;
}

void
cache_release_call(struct bridge *bridge, struct shared_call *shared)
{
    if (shared->is_indexed) {
        (void)map_remove(&bridge->cache.shared_calls, hash_call(shared), shared);
    }
    list_remove(&shared->in_scope);
    mem_give(&bridge->mem, shared, sizeof(*shared));
}

static bool
means_no_error(struct span json)
{
    static const char *const values[] = { "null", "false", "0", "\"\"", "[]", "{}" };
    return span_is_one_of(json, values, COUNT_OF(values));
}

/* An MPREG server may pass an exception on as a result with "error" and "error_type", and many functions report errors alike. */
static bool
may_be_error(struct bridge *bridge, struct span result)
{
    struct json_doc doc;
    uint32_t error = 0;
    uint32_t type = 0;
    const struct json_want wants[] = { { SPAN("error"), &error }, { SPAN("error_type"), &type } };
    if (span_find(result, '{') == result.size) {
        return false;
    }
    if (json_scan(result, NULL, 0, &bridge->tape, &doc, NULL) != JSON_OK) {
        return true;
    }
    if (json_kind_of(&doc, 0) != JSON_KIND_OBJECT) {
        return false;
    }
    if (json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK) {
        return true;
    }
    /* The message of an exception may be empty. */
    return error != 0 && (!means_no_error(json_raw(&doc, error)) ||
                             (json_kind_of(&doc, error) == JSON_KIND_STRING && type != 0 &&
                                 !means_no_error(json_raw(&doc, type))));
}

static enum cache_refusal
put_result(struct bridge *bridge, const struct shared_call *shared, const struct rib_import *import,
    struct instant asked_at, const struct link_reply *result)
{
    struct cache_scope *scope = shared->scope;
    struct answer_store *store = &scope->rule->store;
    uint64_t took_ns = instant_between(asked_at, bridge->now.mono);
    if (result->status != LINK_REPLY_OK || may_be_error(bridge, result->body)) {
        return CACHE_REFUSAL_ERROR;
    }
    if (took_ns >= scope->lifetime_ns) {
        return CACHE_REFUSAL_TOO_SLOW;
    }
    /* A slow call must not replace the answer of one that began later. */
    const struct stored_answer *known = map_find(&store->by_key, shared->key.hash, &shared->key);
    if (known != NULL && known->asked_at.ns > asked_at.ns) {
        return CACHE_REFUSAL_NONE;
    }
    struct stored_answer *answer = answer_store_put(store, &shared->key, result->body);
    if (answer != NULL) {
        answer->session = import->session;
        answer->asked_at = asked_at;
        answer->took_us = (uint32_t)min_u64(took_ns / US_NS, UINT32_MAX);
        list_push(&scope->answers, &answer->in_scope);
        return CACHE_REFUSAL_NONE;
    }
    return answer_store_is_too_large(store, &shared->key, result->body) ? CACHE_REFUSAL_TOO_LARGE
                                                                        : CACHE_REFUSAL_NO_MEMORY;
}

enum cache_refusal
cache_store_result(struct bridge *bridge, const struct shared_call *shared,
    const struct rib_import *import, struct instant asked_at, const struct link_reply *result)
{
    struct cache_scope *scope = shared->scope;
    if (cache_scope_has_ended(scope) || !cache_covers(bridge, import) ||
        cache_find_scope(bridge, import) != scope) {
        return CACHE_REFUSAL_NONE;
    }
    const struct cache_terms *terms = cache_terms_of(import);
    scope->lifetime_ns = max_u64(terms->for_ms, terms->stale_ms) * MS_NS;
    scope->refusal = scope->lifetime_ns == 0 ? CACHE_REFUSAL_NONE
                                             : put_result(bridge, shared, import, asked_at, result);
    scope->refused_at = bridge->now.mono;
    return scope->refusal;
}

static bool
has_recent_refusal(const struct bridge *bridge, const struct cache_scope *scope)
{
    return !cache_scope_has_ended(scope) && scope->refusal != CACHE_REFUSAL_NONE &&
           instant_between(scope->refused_at, bridge->now.mono) < REFUSAL_SHOWN_NS;
}

/* Steps. */

void
cache_step(struct bridge *bridge)
{
    const struct instant now = bridge->now.mono;
    struct heap_node *due;
    for (uint32_t i = 0; i < FREED_MAX && (due = heap_due(&bridge->cache.reviews, now)) != NULL;
         i++) {
        struct cache_scope *scope = CONTAINER_OF(due, struct cache_scope, review);
        struct stored_answer *oldest = LIST_FIRST(struct stored_answer, &scope->answers, in_scope);
        const struct instant expires_at =
            oldest == NULL ? now : instant_after(oldest->asked_at, scope->lifetime_ns);
        if (oldest != NULL && (cache_scope_has_ended(scope) || instant_reached(expires_at, now))) {
            answer_store_remove(&scope->rule->store, oldest);
        } else if (oldest == NULL && list_empty(&scope->calls) &&
                   !has_recent_refusal(bridge, scope)) {
            free_scope(bridge, scope);
        } else {
            const struct instant next = { max_u64(expires_at.ns, now.ns + REVIEW_PAUSE_NS) };
            heap_move(&bridge->cache.reviews, due, heap_time(next));
        }
    }
}

struct instant
cache_deadline(const struct bridge *bridge)
{
    return instant_earlier(heap_deadline(&bridge->cache.reviews),
        instant_earlier(bridge->cache.purge_again_at, bridge->cache.providers_due));
}

void
cache_init(struct bridge *bridge)
{
    list_init(&bridge->cache.stores);
    heap_init(&bridge->cache.reviews, &bridge->mem);
    map_init(&bridge->cache.shared_calls, &bridge->mem, is_same_call);
}

void
cache_destroy(struct bridge *bridge)
{
    for (struct heap_node *first; (first = heap_first(&bridge->cache.reviews)) != NULL;) {
        struct cache_scope *scope = CONTAINER_OF(first, struct cache_scope, review);
        LIST_EACH (struct stored_answer, answer, &scope->answers, in_scope) {
            answer_store_remove(&scope->rule->store, answer);
        }
        LIST_EACH (struct shared_call, shared, &scope->calls, in_scope) {
            mem_give(&bridge->mem, shared, sizeof(*shared));
        }
        free_scope(bridge, scope);
    }
    map_destroy(&bridge->cache.shared_calls);
    heap_destroy(&bridge->cache.reviews);
}

void
cache_init_link(struct bridge *bridge, struct link *link)
{
    list_init(&link->cache.rules);
    list_init(&link->cache.scopes);
    map_init_by_number(
        &link->cache.scopes_by_route, &bridge->mem, offsetof(struct cache_scope, route_id));
}

void
cache_destroy_link(struct bridge *bridge, struct link *link)
{
    cache_end_link(bridge, link);
    map_destroy(&link->cache.scopes_by_route);
}

/* For operators. */

void
cache_note_stale_answer(struct bridge *bridge, const struct rib_import *import, uint64_t age_ns)
{
    struct stale_answers *stale = &bridge_link(bridge, rib_import_link(import))->cache.stale;
    const struct cache_scope *scope = cache_find_scope(bridge, import);
    bool continues = stale->count > 0 && scope->fresh_since.ns <= stale->last_at.ns &&
                     instant_between(stale->last_at, bridge->now.mono) < STALE_PAUSE_NS;
    *stale = (struct stale_answers){
        .count = continues ? stale->count + 1 : 1,
        .oldest_ns = max_u64(continues ? stale->oldest_ns : 0, age_ns),
        .last_at = bridge->now.mono,
        .session = import->session,
        .route_id = import->route_id,
    };
}

enum cache_refusal
bridge_cache_refusal(const struct bridge *bridge, const struct rib_import *import)
{
    const struct cache_scope *scope = cache_find_scope(bridge, import);
    return scope != NULL && has_recent_refusal(bridge, scope) ? scope->refusal : CACHE_REFUSAL_NONE;
}

struct cache_stats
bridge_cache_stats(const struct bridge *bridge, uint32_t link)
{
    const struct link_cache *cache = &bridge_link(bridge, link)->cache;
    const struct stale_answers *stale = &cache->stale;
    struct cache_stats stats = { .answers = 0 };
    LIST_EACH (const struct cache_rule, rule, &cache->rules, in_link) {
        stats.answers += rule->store.by_key.count;
        stats.size += rule->store.size;
    }
    const struct rib_import *last =
        stale->count == 0 ? NULL : rib_find_import(bridge->rib, stale->session, stale->route_id);
    if (cache_covers(bridge, last) && last->offer->chosen != NULL &&
        !cache_reaches(bridge, last->offer->chosen) &&
        instant_between(stale->last_at, bridge->now.mono) < STALE_PAUSE_NS) {
        stats.stale_count = stale->count;
        stats.stale_oldest_ns = stale->oldest_ns;
    }
    return stats;
}
