/* SPDX-License-Identifier: Apache-2.0 */
/* purges.c - see purges.h. */
#include "bridge/cache/purges.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/cache/cache.h"
#include "bridge/state/bridge_state.h"
#include "policy/provider_class.h"

/* A path can be dead for this long before its session ends. */
#define UNNOTICED_NS (120 * SEC_NS)

/* An MPREG server caches for 30 s where a topic goes, and needs a moment to learn our subscription. */
#define SERVER_ROUTES_NS (35 * SEC_NS)

enum purge_kind {
    PURGE_HARD = 0,
    PURGE_SOFT,
};

struct consented_route {
    uint64_t route_id;
    uint64_t digest;          /* digest_export() */
    struct instant purged_at; /* .ns 0: never */
    uint32_t hubs;            /* the least link_purge.hubs of what is due; UINT32_MAX: nothing is */
    struct list in_queue;
    struct list in_soft_due;
};

/* Its text follows the struct. */
struct purge_topic {
    struct span name;
};

/* The routes of a session. */

static uint64_t
hash_route(const struct bridge *bridge, uint64_t route_id)
{
    return hash_bytes(&bridge->hash_key, span_from(&route_id, sizeof(route_id)));
}

static struct consented_route *
find_route(const struct bridge *bridge, const struct session *session, uint64_t route_id)
{
    const struct map *routes = &session->purges.routes;
    return routes->count == 0 ? NULL : map_find(routes, hash_route(bridge, route_id), &route_id);
}

static void
forget_route(struct bridge *bridge, struct session *session, struct consented_route *route)
{
    (void)map_remove(
        &session->purges.routes, hash_route(bridge, route->route_id), &route->route_id);
    list_remove(&route->in_queue);
    list_remove(&route->in_soft_due);
    mem_give(&bridge->mem, route, sizeof(*route));
}

/* A hash of the export's rule, functions and classes. 0: it has no consent by the present policy. */
static uint64_t
digest_export(struct bridge *bridge, uint32_t link, uint64_t route_id)
{
    const struct rib_export *exported = rib_link_export(bridge->rib, link, route_id);
    if (exported == NULL || exported->policy_number != rib_policy_number(bridge->rib, link) ||
        policy_rule_cache(rib_policy(bridge->rib, link), POLICY_EXPORT, exported->rule) == NULL) {
        return 0;
    }
    const struct span name = rib_export_source_name(exported);
    const struct text_list sources = exported->merge ? rib_export_sources(exported, &bridge->arena)
                                                     : (struct text_list){ &name, 1 };
    return cache_digest_rule(bridge, link, POLICY_EXPORT, exported->rule) +
           text_list_hash_set(&bridge->hash_key, &sources) + exported->restrictions;
}

/* false: no memory. */
static bool
remember_route(struct bridge *bridge, struct session *session, uint64_t route_id)
{
    if (find_route(bridge, session, route_id) != NULL) {
        return true;
    }
    struct consented_route *route = mem_take(&bridge->mem, sizeof(*route));
    if (route == NULL) {
        return false;
    }
    route->route_id = route_id;
    route->digest = digest_export(bridge, session->link->index, route_id);
    route->hubs = UINT32_MAX;
    list_init(&route->in_soft_due);
    if (!map_insert(&session->purges.routes, hash_route(bridge, route_id), route)) {
        mem_give(&bridge->mem, route, sizeof(*route));
        return false;
    }
    list_push(&session->purges.idle, &route->in_queue);
    return true;
}

void
purges_init_session(struct bridge *bridge, struct session *session)
{
    map_init_by_number(
        &session->purges.routes, &bridge->mem, offsetof(struct consented_route, route_id));
    list_init(&session->purges.idle);
    list_init(&session->purges.due);
    list_init(&session->purges.soft_due);
}

void
purges_destroy_session(struct bridge *bridge, struct session *session)
{
    list_move_all(&session->purges.idle, &session->purges.due);
    LIST_EACH (struct consented_route, route, &session->purges.idle, in_queue) {
        forget_route(bridge, session, route);
    }
    map_destroy(&session->purges.routes);
}

void
purges_note_withdrawal(struct bridge *bridge, struct session *session, uint64_t route_id)
{
    struct consented_route *route = find_route(bridge, session, route_id);
    if (route != NULL) {
        forget_route(bridge, session, route);
    }
}

void
purges_note_announcement(struct bridge *bridge, struct session *session, struct link_route *route)
{
    if (!route->advertisement.cache.is_allowed ||
        !remember_route(bridge, session, route->route_id)) {
        route->advertisement.cache = (struct cache_terms){ .is_allowed = false };
        purges_note_withdrawal(bridge, session, route->route_id);
    }
}

static void
mark_passed_on(struct bridge *bridge, struct session *session, struct consented_route *route,
    enum purge_kind kind, uint32_t hubs)
{
    route->hubs = (uint32_t)min_u64(route->hubs, hubs);
    if (kind == PURGE_HARD) {
        list_move(&session->purges.due, &route->in_queue);
    } else {
        list_move(&session->purges.soft_due, &route->in_soft_due);
    }
    work_scheduler_request_full_pass(&bridge->scheduler);
}

/* For a purge that begins here. */
static void
mark_due(struct bridge *bridge, struct session *session, struct consented_route *route,
    enum purge_kind kind)
{
    mark_passed_on(bridge, session, route, kind, 0);
}

/* Whether a way of the route comes over this federation's link, and a purge of this kind concerns it. */
static bool
has_way_over(const struct advertisement *route, struct span federation, enum purge_kind kind)
{
    struct provider_classes classes;
    bool is_found;
    provider_classes_begin(&classes, route);
    do {
        const struct text_list *path = &classes.one.path;
        is_found = path->count > 1 && span_equal(path->items[path->count - 2], federation) &&
                   !(kind == PURGE_SOFT && classes.one.unreachable);
    } while (!is_found && provider_classes_next(&classes));
    return is_found;
}

/*
 * Purge the link's functions at the partners that this bridge passes them on to. A soft purge omits those that are marked
 * as unreachable: their recovery has the same effect.
 */
static void
pass_on_link(struct bridge *bridge, uint32_t link, enum purge_kind kind)
{
    BRIDGE_EACH_SESSION (bridge, session) {
        LIST_EACH (struct consented_route, route, &session->purges.idle, in_queue) {
            const struct rib_export *exported =
                rib_link_export(bridge->rib, session->link->index, route->route_id);
            if (exported != NULL && has_way_over(kept_attributes(&exported->out),
                                        bridge->link_federations[link], kind)) {
                mark_due(bridge, session, route, kind);
            }
        }
    }
}

void
purges_note_greeting(struct bridge *bridge, struct session *session)
{
    cache_note_new_session(bridge, session->link);
    pass_on_link(bridge, session->link->index, PURGE_SOFT);
}

void
purges_note_new_session(struct bridge *bridge, struct session *session)
{
    LIST_EACH (struct consented_route, route, &session->purges.idle, in_queue) {
        if (rib_link_export(bridge->rib, session->link->index, route->route_id) == NULL) {
            forget_route(bridge, session, route);
        } else if (route->purged_at.ns != 0 &&
                   instant_between(route->purged_at, session->purges.up_at) < UNNOTICED_NS) {
            mark_due(bridge, session, route, PURGE_HARD);
        }
    }
}

void
purges_end_link(struct bridge *bridge, struct link *link)
{
    cache_end_link(bridge, link);
    pass_on_link(bridge, link->index, PURGE_HARD);
}

/* Once a new policy has judged all exports, purge those whose rule or function has changed behind the same announcement. */
static void
follow_policy(struct bridge *bridge, struct session *session)
{
    uint32_t link = session->link->index;
    if (session->purges.policy_number == rib_policy_number(bridge->rib, link) ||
        rib_replacing(bridge->rib, link)) {
        return;
    }
    session->purges.policy_number = rib_policy_number(bridge->rib, link);
    size_t cursor = 0;
    for (struct consented_route *route;
         (route = map_next(&session->purges.routes, &cursor)) != NULL;) {
        uint64_t digest = digest_export(bridge, link, route->route_id);
        if (digest == 0 || digest != route->digest) {
            mark_due(bridge, session, route, PURGE_HARD);
        }
        route->digest = digest;
    }
}

static struct consented_route *
route_at(struct list *entry, enum purge_kind kind)
{
    return kind == PURGE_HARD ? CONTAINER_OF(entry, struct consented_route, in_queue)
                              : CONTAINER_OF(entry, struct consented_route, in_soft_due);
}

static void
send_due(struct bridge *bridge, struct session *session, enum purge_kind kind)
{
    struct list *due = kind == PURGE_HARD ? &session->purges.due : &session->purges.soft_due;
    while (!list_empty(due) && link_session_wants_table(&session->protocol)) {
        uint64_t route_ids[LINK_PURGE_ROUTES_MAX];
        struct link_purge purge = { .route_ids = route_ids,
            .hubs = route_at(due->next, kind)->hubs,
            .is_soft = kind == PURGE_SOFT };
        for (struct list *at = due->next; at != due && purge.route_count < COUNT_OF(route_ids) &&
                                          route_at(at, kind)->hubs == purge.hubs;
             at = at->next) {
            route_ids[purge.route_count++] = route_at(at, kind)->route_id;
        }
        buf_reset(&bridge->out);
        link_encode_purge(&bridge->out, &purge);
        if (!bridge_send_table(bridge, session)) {
            return;
        }
        for (uint32_t i = 0; i < purge.route_count; i++) {
            struct consented_route *route = route_at(due->next, kind);
            list_remove(&route->in_soft_due);
            route->hubs = UINT32_MAX;
            if (kind == PURGE_HARD) {
                route->purged_at = bridge->now.mono;
                list_move(&session->purges.idle, &route->in_queue);
            }
        }
    }
}

void
purges_flush(struct bridge *bridge, struct session *session)
{
    if (session->protocol.state == LINK_UP) {
        session->purges.up_at = bridge->now.mono;
    }
    follow_policy(bridge, session);
    send_due(bridge, session, PURGE_HARD);
    send_due(bridge, session, PURGE_SOFT);
}

/* Publications. */

static void
forget_topics(struct bridge *bridge, struct map *topics)
{
    size_t cursor = 0;
    for (struct purge_topic *topic; (topic = map_next(topics, &cursor)) != NULL;) {
        mem_give(&bridge->mem, topic, sizeof(*topic) + topic->name.size);
    }
    map_destroy(topics);
}

void
purges_init(struct bridge *bridge)
{
    map_init_by_text(&bridge->cache.purge_topics, &bridge->mem, offsetof(struct purge_topic, name));
    bridge->cache.purge_again_at = INSTANT_NEVER;
}

void
purges_destroy(struct bridge *bridge)
{
    forget_topics(bridge, &bridge->cache.purge_topics);
}

static struct text_list
topics_of_rule(const struct policy *policy, uint32_t rule)
{
    const struct policy_cache *cache = policy_rule_cache(policy, POLICY_EXPORT, rule);
    return cache == NULL ? (struct text_list){ .count = 0 } : cache->purge_on;
}

static void
await_server_routes(struct bridge *bridge)
{
    if (bridge->cache.has_met_server && bridge->cache.purge_topics.count > 0) {
        bridge->cache.purge_again_at = instant_after(bridge->now.mono, SERVER_ROUTES_NS);
    }
}

/* false: no memory. */
static bool
add_topics(struct bridge *bridge, struct text_list names)
{
    struct map *topics = &bridge->cache.purge_topics;
    for (uint32_t i = 0; i < names.count; i++) {
        uint64_t hash = hash_bytes(&bridge->hash_key, names.items[i]);
        if (map_find(topics, hash, &names.items[i]) == NULL &&
            map_insert_new(topics, hash, sizeof(struct purge_topic), names.items[i]) == NULL) {
            return false;
        }
    }
    return true;
}

/* false: no memory. */
static bool
collect_topics(struct bridge *bridge)
{
    BRIDGE_EACH_LINK (bridge, link) {
        const struct policy *policy = rib_policy(bridge->rib, link->index);
        uint32_t count = policy_settings(policy)->has_purge_topics
                             ? policy_rule_count(policy, POLICY_EXPORT)
                             : 0;
        for (uint32_t rule = 0; rule < count; rule++) {
            if (!add_topics(bridge, topics_of_rule(policy, rule))) {
                return false;
            }
        }
    }
    return true;
}

bool
purges_follow_policies(struct bridge *bridge)
{
    struct map former = bridge->cache.purge_topics;
    map_init_by_text(&bridge->cache.purge_topics, &bridge->mem, offsetof(struct purge_topic, name));
    bool is_whole = collect_topics(bridge);
    size_t cursor = 0;
    for (const struct span *name; (name = purges_next_topic(bridge, &cursor)) != NULL;) {
        if (map_find(&former, hash_bytes(&bridge->hash_key, *name), name) == NULL) {
            await_server_routes(bridge); /* our subscription has a new topic */
        }
    }
    forget_topics(bridge, &former);
    return is_whole;
}

const struct span *
purges_next_topic(const struct bridge *bridge, size_t *cursor)
{
    const struct purge_topic *topic = map_next(&bridge->cache.purge_topics, cursor);
    return topic == NULL ? NULL : &topic->name;
}

/* The rule of an export that the present policy has not judged yet is unknown, so any topic purges it. */
static bool
is_purged_by(const struct bridge *bridge, const struct rib_export *exported, struct span topic)
{
    if (exported == NULL ||
        exported->policy_number != rib_policy_number(bridge->rib, exported->link)) {
        return exported != NULL;
    }
    if (exported->has_several_rules) {
        return true; /* a stored answer can be that of any of them */
    }
    const struct text_list own =
        topics_of_rule(rib_policy(bridge->rib, exported->link), exported->rule);
    return topic.size == 0 ? own.count > 0 : text_list_has(&own, topic);
}

/* An empty topic stands for any that may have been missed, so its purge is soft. */
static void
purge_topic(struct bridge *bridge, struct span topic)
{
    BRIDGE_EACH_SESSION (bridge, session) {
        LIST_EACH (struct consented_route, route, &session->purges.idle, in_queue) {
            if (is_purged_by(bridge,
                    rib_link_export(bridge->rib, session->link->index, route->route_id), topic)) {
                mark_due(bridge, session, route, topic.size > 0 ? PURGE_HARD : PURGE_SOFT);
            }
        }
    }
}

bool
purges_note_publication(struct bridge *bridge, struct span topic)
{
    const struct map *topics = &bridge->cache.purge_topics;
    bool is_named =
        topics->count > 0 && map_find(topics, hash_bytes(&bridge->hash_key, topic), &topic) != NULL;
    if (is_named) {
        purge_topic(bridge, topic);
    }
    return is_named;
}

void
purges_note_member(struct bridge *bridge, struct span node_id)
{
    if (!member_connected(bridge->member, node_id) || member_is_bridge(bridge->member, node_id)) {
        return;
    }
    if (bridge->cache.purge_topics.count > 0) {
        purge_topic(bridge, SPAN_NONE);
    }
    /* Only our own programs run calls exactly. */
    if (!member_runs_exactly(bridge->member, node_id)) {
        bridge->cache.has_met_server = true;
        await_server_routes(bridge);
    }
}

void
purges_step(struct bridge *bridge)
{
    if (instant_reached(bridge->cache.purge_again_at, bridge->now.mono)) {
        bridge->cache.purge_again_at = INSTANT_NEVER;
        purge_topic(bridge, SPAN_NONE);
    }
}

/* Partners and operators. */

/* `hubs` have passed the purge on, with this one. */
static void
pass_on(struct bridge *bridge, const struct rib_import *import, enum purge_kind kind, uint32_t hubs)
{
    BRIDGE_EACH_SESSION (bridge, session) {
        const struct list *cursor = NULL;
        const struct rib_export *exported;
        while (session->purges.routes.count > 0 &&
               (exported = rib_next_transit_export(
                    bridge->rib, import, session->link->index, &cursor)) != NULL) {
            struct consented_route *route = find_route(bridge, session, exported->route_id);
            if (route != NULL) {
                mark_passed_on(bridge, session, route, kind, hubs);
            }
        }
    }
}

void
purges_note_import(void *owner, const struct rib_import *import, enum rib_import_change change)
{
    cache_note_import(owner, import, change);
    /* Another import with the same path may keep the function announced, so no WITHDRAW need follow. */
    if ((change == RIB_IMPORT_ENDS || change == RIB_IMPORT_LAPSES) &&
        import->state == RIB_IMPORT_CANDIDATE) {
        pass_on(owner, import, change == RIB_IMPORT_ENDS ? PURGE_HARD : PURGE_SOFT, 0);
    }
}

/* The sessions of a link share their answers, and each part of an import has its own. */
static void
purge_route(struct bridge *bridge, struct link *link, uint64_t route_id, enum purge_kind kind)
{
    void (*purge)(struct bridge *, struct link *, uint64_t) =
        kind == PURGE_SOFT ? cache_expire_route : cache_end_route;
    purge(bridge, link, route_id);
    LINK_EACH_SESSION (link, session) {
        const struct rib_import *part = rib_find_import(bridge->rib, session->id, route_id);
        while (part != NULL && (part = part->next_part) != NULL) {
            purge(bridge, link, part->route_id);
        }
    }
}

void
purges_receive(struct bridge *bridge, struct session *session, const struct link_purge *purge)
{
    rib_pass_on(bridge->rib);
    for (uint32_t i = 0; i < purge->route_count; i++) {
        const struct rib_import *import =
            rib_find_import(bridge->rib, session->id, purge->route_ids[i]);
        enum purge_kind kind = purge->is_soft ? PURGE_SOFT : PURGE_HARD;
        purge_route(bridge, session->link, purge->route_ids[i], kind);
        for (; import != NULL && import->state == RIB_IMPORT_CANDIDATE;
             import = import->next_part) {
            /* A purge names no origin. It cannot be of a way that is shorter than its own, and so it cannot circle. */
            if (cache_terms_of(import)->is_allowed &&
                kept_attributes(&import->in)->path.count > purge->hubs) {
                pass_on(bridge, import, kind, purge->hubs + 1);
            }
        }
    }
}

void
purges_receive_shared(struct bridge *bridge, struct span federation, struct span route_ids)
{
    BRIDGE_EACH_LINK (bridge, link) {
        struct cursor ids = cursor_over(route_ids);
        while (ids.rest.size >= sizeof(uint64_t) && span_equal(link_federation(link), federation)) {
            purge_route(bridge, link, cursor_u64(&ids), PURGE_HARD);
        }
    }
}

static void
mark_all_due(struct bridge *bridge, struct session *session)
{
    LIST_EACH (struct consented_route, route, &session->purges.idle, in_queue) {
        mark_due(bridge, session, route, PURGE_HARD);
    }
}

void
purges_note_blocks(struct bridge *bridge)
{
    const struct text_list names = { bridge->blocked.items, bridge->blocked.count };
    uint64_t digest = text_list_hash_set(&bridge->hash_key, &names);
    /* A full list may omit the new block. */
    bool has_changed =
        digest != bridge->cache.blocks_digest || names.count == COUNT_OF(bridge->blocked.items);
    bridge->cache.blocks_digest = digest;
    if (has_changed && names.count > 0) {
        BRIDGE_EACH_SESSION (bridge, session) {
            mark_all_due(bridge, session);
        }
    }
}

/* Whether an answer of a route that is due may still be young enough. A bridge that has left for good is not awaited for ever. */
static bool
may_outlast_outage(const struct bridge *bridge, const struct session *session)
{
    uint64_t down_ms = instant_between(session->purges.up_at, bridge->now.mono) / MS_NS;
    LIST_EACH (const struct consented_route, route, &session->purges.due, in_queue) {
        const struct rib_export *exported =
            rib_link_export(bridge->rib, session->link->index, route->route_id);
        const struct cache_terms *terms =
            exported == NULL ? NULL : &kept_attributes(&exported->out)->cache;
        if (terms != NULL && down_ms < max_u64(terms->for_ms, terms->stale_ms)) {
            return true;
        }
    }
    return false;
}

struct purge_counts
bridge_purge_link(struct bridge *bridge, uint32_t link)
{
    struct purge_counts counts = { .answers = bridge_cache_stats(bridge, link).answers };
    bool reaches_partner = false;
    purges_end_link(bridge, bridge_link(bridge, link));
    LINK_EACH_SESSION (bridge_link(bridge, link), session) {
        bool works = session_carries(session) &&
                     !link_session_is_silent(&session->protocol, bridge->now.mono);
        reaches_partner |= works;
        counts.functions = max_u64(counts.functions, session->purges.routes.count);
        mark_all_due(bridge, session);
        counts.is_waiting |= !works && may_outlast_outage(bridge, session);
    }
    /* The partner may have answers of our previous process. They end when a link that is not enabled refuses its dial. */
    counts.is_waiting |= !reaches_partner &&
                         link_admin_is_enabled(&bridge_link(bridge, link)->admin) &&
                         cache_is_in_policy(rib_policy(bridge->rib, link), POLICY_EXPORT);
    return counts;
}

bool
purges_cover_export(const struct rib_export *exported)
{
    return kept_attributes(&exported->out)->cache.is_allowed;
}
