/* SPDX-License-Identifier: Apache-2.0 */
/* flow_ways.c - the links that lead to each origin. A failed link whose flows all take another one is only lost redundancy. */
#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"
#include "bridge/topics/origins/way_views.h"

/* The origins that are noted for a hub, and the routes that are searched for them. One origin with another way is enough. */
#define ORIGINS_OF_HUB_MAX 32u
#define ROUTES_SEEN_MAX    2000u

static json_t *
get(const json_t *object, struct span key)
{
    return json_object_getn(object, (const char *)key.data, key.size);
}

/* Takes `value`. */
static void
set(json_t *object, struct span key, json_t *value)
{
    (void)json_object_setn_new(object, (const char *)key.data, key.size, value);
}

/* Add to a set in an object of sets. false: it has the item, or is full. */
static bool
add_pair(json_t *sets, struct span key, struct span item)
{
    if (!json_is_object(get(sets, key))) {
        set(sets, key, json_object());
    }
    json_t *items = get(sets, key);
    if (get(items, item) != NULL || json_object_size(items) >= ORIGINS_OF_HUB_MAX) {
        return false;
    }
    set(items, item, json_true());
    return true;
}

static void
note_origin(struct flow_round *round, struct span partner, struct span origin)
{
    if (!span_equal(partner, origin) && get(round->partners, partner) != NULL) {
        round->table->has_news |= add_pair(round->table->origins, partner, origin);
    }
}

static void
note_routes(struct flow_round *round)
{
    const struct rib *rib = bridge_rib(round->admin->bridge);
    struct flow_table *table = round->table;
    const struct advertisement *route = NULL;
    size_t cursor = 0;
    if (table->rib_changes == rib_changes(rib)) {
        return;
    }
    table->rib_changes = rib_changes(rib);
    json_decref(table->routes);
    table->routes = json_object();
    for (uint32_t seen = 0;
         seen < ROUTES_SEEN_MAX && (route = rib_each_attributes(rib, &cursor)) != NULL; seen++) {
        const struct text_list *path = &route->path;
        if (path->count > 0 && !route->unreachable &&
            !text_list_has(path, round->admin->federation) &&
            add_pair(table->routes, path->items[0], path->items[path->count - 1])) {
            note_origin(round, path->items[path->count - 1], path->items[0]);
        }
    }
}

static void
note_link(struct flow_round *round, uint32_t index)
{
    const struct bridge *bridge = round->admin->bridge;
    const struct bridge_link_stats link = bridge_link_stats(bridge, index);
    const json_t *best = get(round->partners, link.federation);
    bool is_carrying = admin_bridge_is_carrying(round->admin, index);
    struct way_view way;
    round->links[index].is_up = link.state == LINK_UP;
    if (best == NULL || is_carrying || !round->links[json_integer_value(best)].is_up) {
        set(round->partners, link.federation, json_integer(index));
    }
    for (uint32_t cursor = 0;
         is_carrying &&
         bridge_next_way(bridge, bridge_carrying_session(bridge, index), &cursor, &way);) {
        note_origin(round, link.federation, way.path.items[0]);
        if (way.state == WAY_TAKEN) {
            set(round->table->taken, way.path.items[0], admin_text(link.federation));
        }
    }
}

/* Only a carrier sees the ways of topics, so its siblings learn them from it. */
static void
note_sibling(struct flow_round *round, const json_t *flows)
{
    const char *partner = NULL;
    const char *origin = NULL;
    json_t *origins = NULL;
    const json_t *value = NULL;
    (void)json_object_update(round->taken, json_object_get(flows, "taken"));
    json_object_foreach(json_object_get(flows, "origins"), partner, origins)
    {
        json_object_foreach(origins, origin, value)
        {
            note_origin(round, span_from_text(partner), span_from_text(origin));
        }
    }
}

void
flow_ways_begin(struct flow_round *round)
{
    struct flow_table *table = round->table;
    const char *partner = NULL;
    const json_t *origins = NULL;
    void *next = NULL;
    round->partners = json_object();
    round->taken = json_object();
    json_decref(table->taken);
    table->taken = json_object();
    for (uint32_t link = 0; admin_bridge_seek_link(round->admin, &link); link++) {
        note_link(round, link);
    }
    note_routes(round);
    SIBLINGS_EACH (i, &round->admin->siblings) {
        note_sibling(round, round->admin->siblings.slots[i].flows);
    }
    (void)json_object_update(round->taken, table->taken);
    json_object_foreach_safe(table->origins, next, partner, origins)
    {
        if (json_object_get(round->partners, partner) == NULL && !json_memory_has_failed()) {
            (void)json_object_del(table->origins, partner);
        }
    }
}

bool
flow_ways_place(const struct flow_round *round, struct known_flow *known)
{
    const char *taken = json_string_value(
        get(round->taken, known->is.origin.size > 0 ? known->is.origin : known->partner));
    const json_t *link = known->is.is_topic ? json_object_get(round->partners, taken) : NULL;
    link = link != NULL ? link : get(round->partners, known->partner);
    known->is.link = (uint32_t)json_integer_value(link);
    return link != NULL;
}

/* Whether all that the failed link has exported lately is also exported over `other`. Of topics, only the engine can tell. */
static bool
has_same_exports(const struct flow_round *round, uint32_t failed, uint32_t other)
{
    const struct bridge *bridge = round->admin->bridge;
    LIST_EACH (const struct usage_row, row, &round->admin->state->usage.all, in_all) {
        if (row->level == USAGE_ROUTE && row->key.is_routed && row->direction == POLICY_EXPORT &&
            session_id_link(row->last_session) == failed &&
            rib_export_named(
                bridge_rib(bridge), other, row->key.function, row->key.link_function) == NULL) {
            return false;
        }
    }
    return bridge_view_topics(bridge, failed).sides[POLICY_EXPORT].recent_count == 0;
}

static bool
can_replace(
    const struct flow_round *round, const struct bridge_link_stats *failed, const char *partner)
{
    const json_t *link = json_object_get(round->partners, partner);
    uint32_t index = (uint32_t)json_integer_value(link);
    return link != NULL && !span_is(failed->federation, partner) && round->links[index].is_up &&
           has_same_exports(round, failed->index, index);
}

static bool
is_reached_otherwise(
    const struct flow_round *round, const struct bridge_link_stats *failed, struct span origin)
{
    const char *partner = NULL;
    const json_t *value = NULL;
    bool is_reached = can_replace(round, failed, json_string_value(get(round->taken, origin)));
    json_object_foreach(get(round->table->routes, origin), partner, value)
    {
        is_reached = is_reached || can_replace(round, failed, partner);
    }
    return is_reached;
}

/* A link without flows is not redundant for that alone: some origin or receiver behind it must have another way. */
static bool
has_other_way(const struct flow_round *round, const struct bridge_link_stats *link)
{
    struct bridge *bridge = round->admin->bridge;
    const char *origin = NULL;
    const json_t *value = NULL;
    if (round->links[link->index].is_needed) {
        /* A hub without members needs its imports only for others. */
        return !member_has_provider(bridge_member(bridge)) &&
               bridge_imports_have_other_way(bridge, link->index);
    }
    bool is_found = bridge_exports_have_other_way(bridge, link->index) ||
                    bridge_imports_have_other_way(bridge, link->index) ||
                    is_reached_otherwise(round, link, link->federation);
    json_object_foreach(get(round->table->origins, link->federation), origin, value)
    {
        is_found = is_found || is_reached_otherwise(round, link, span_from_text(origin));
    }
    return is_found;
}

static struct reason
cover_key_of(const struct bridge_link_stats *link)
{
    struct reason key;
    reason_set(&key, "other way for %.*s", SPAN_ARGS(link->name));
    return key;
}

void
flow_ways_end(struct flow_round *round)
{
    for (uint32_t index = 0; admin_bridge_seek_link(round->admin, &index); index++) {
        if (round->links[index].is_up) {
            continue;
        }
        const struct bridge_link_stats link = bridge_link_stats(round->admin->bridge, index);
        if (has_other_way(round, &link) && !json_memory_has_failed()) {
            findings_add_key(&round->admin->alerts.findings, cover_key_of(&link).text);
        }
    }
    json_decref(round->partners);
    json_decref(round->taken);
}

const char *
flow_ways_find_cover(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const char *sibling = admin_partners_find_cover(admin, link);
    return sibling == NULL && findings_had_key(&admin->alerts.findings, cover_key_of(link).text)
               ? "another way"
               : sibling;
}
