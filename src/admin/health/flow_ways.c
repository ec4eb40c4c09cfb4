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
note_sibling(struct flow_round *round, const struct sibling_view *sibling)
{
    (void)json_object_update(round->taken, sibling->taken);
    EACH_KEY (partner, sibling->origins) {
        EACH_KEY (origin, json_object_get(sibling->origins, partner)) {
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
    EACH_SIBLING (sibling, &round->admin->alerts.findings.siblings) {
        note_sibling(round, sibling);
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

/* false: no link to this partner is up. */
static bool
find_working_link(const struct flow_round *round, const char *partner, uint32_t *index)
{
    const json_t *link = json_object_get(round->partners, partner);
    *index = (uint32_t)json_integer_value(link);
    return link != NULL && round->links[*index].is_up;
}

bool
flow_ways_is_offered(const struct flow_round *round, struct span origin)
{
    uint32_t link = 0;
    EACH_KEY (partner, get(round->table->routes, origin)) {
        if (find_working_link(round, partner, &link)) {
            return true;
        }
    }
    return false;
}

/* Whether the link's partner has wanted a publication lately. */
static bool
exports_topics(const struct bridge *bridge, uint32_t link)
{
    struct recent_topics recent;
    bool is_found = false;
    bridge_view_recent_topics(bridge, link, POLICY_EXPORT, &recent);
    for (uint32_t i = 0; i < recent.count && !is_found; i++) {
        is_found =
            recent.items[i].result != TOPIC_DENIED && recent.items[i].result != TOPIC_NO_INTEREST;
    }
    return is_found;
}

/* What another link must offer to take the place of one that has failed. */
struct demand {
    const struct bridge_link_stats *failed;
    bool has_transit; /* also the functions that this hub passes on */
    bool has_topics;
};

/* Whether `other` exports each function that was called over the failed link lately. */
static bool
meets_demand(const struct flow_round *round, struct demand demand, uint32_t other)
{
    const struct bridge *bridge = round->admin->bridge;
    if (demand.has_topics && !exports_topics(bridge, other)) {
        return false;
    }
    LIST_EACH (const struct function_use, use, &round->admin->state->uses.all, in_all) {
        const struct function_names *names = &use->names;
        if (use->clock.left_ns > 0 && names->direction == POLICY_EXPORT &&
            span_equal(names->link, demand.failed->name) &&
            (demand.has_transit || names->origin.size == 0) &&
            rib_export_named(bridge_rib(bridge), other, names->function, names->link_function) ==
                NULL) {
            return false;
        }
    }
    return true;
}

/* The keys of `partners` are the candidates. */
static bool
has_replacement(const struct flow_round *round, struct demand demand, json_t *partners)
{
    uint32_t link = 0;
    EACH_KEY (partner, partners) {
        if (!span_is(demand.failed->federation, partner) &&
            find_working_link(round, partner, &link) && meets_demand(round, demand, link)) {
            return true;
        }
    }
    return false;
}

static void
add_partners_of(const struct flow_round *round, struct span origin, json_t *partners)
{
    const char *taken = json_string_value(get(round->taken, origin));
    if (flow_conditions_has(round->admin, FLOW_CUT_OFF, origin)) {
        return;
    }
    (void)json_object_update(partners, get(round->table->routes, origin));
    if (taken != NULL) {
        (void)json_object_set_new(partners, taken, json_true());
    }
}

/* Whether another partner leads to the link's partner or an origin behind it, and gets the same functions. */
static bool
is_reached_otherwise(const struct flow_round *round, const struct bridge_link_stats *link)
{
    json_t *partners = json_object();
    add_partners_of(round, link->federation, partners);
    EACH_KEY (origin, get(round->table->origins, link->federation)) {
        add_partners_of(round, span_from_text(origin), partners);
    }
    bool is_reached =
        has_replacement(round, (struct demand){ link, .has_transit = true }, partners);
    json_decref(partners);
    return is_reached;
}

/* A link without flows is not redundant for that alone: some origin or receiver behind it must have another way. */
static bool
has_other_way(const struct flow_round *round, const struct bridge_link_stats *link)
{
    struct bridge *bridge = round->admin->bridge;
    bool are_imports_rerouted = bridge_imports_have_other_way(bridge, link->index);
    bool are_exports_rerouted = bridge_exports_have_other_way(bridge, link->index);
    /* A hub without members needs its imports only for others. */
    if (round->links[link->index].is_needed &&
        (member_has_provider(bridge_member(bridge)) || !are_imports_rerouted)) {
        return false;
    }
    /* Only the hub can tell a new process who is behind it. Until then, the stored judgement holds while another link gets publications. */
    if (link_health_up_ns(link->availability, round->now) == 0 &&
        flow_conditions_has(round->admin, FLOW_WAS_COVERED, link->name) &&
        get(round->table->origins, link->federation) == NULL &&
        has_replacement(round, (struct demand){ link, .has_topics = true }, round->partners)) {
        return true;
    }
    if (!are_exports_rerouted && exports_topics(bridge, link->index)) {
        return false;
    }
    /* A hub cannot see calls that avoid it, and assumes that they take the way of the topics. */
    return are_imports_rerouted || are_exports_rerouted
               ? has_replacement(round, (struct demand){ .failed = link }, round->partners)
               : is_reached_otherwise(round, link);
}

static void
note_lost_origin(struct flow_round *round, const struct bridge_link_stats *link)
{
    EACH_KEY (origin, get(round->table->origins, link->federation)) {
        if (flow_conditions_has(round->admin, FLOW_CUT_OFF, span_from_text(origin))) {
            struct findings *findings = &round->admin->alerts.findings;
            NOTE(findings, link_notes, link->name)->lost_origin =
                round_notes_copy(&findings->notes, span_from_text(origin));
        }
    }
}

/* true: the link is enabled, and nothing carries its traffic. */
static bool
check_failed_link(struct flow_round *round, uint32_t index)
{
    const struct bridge_link_stats link = bridge_link_stats(round->admin->bridge, index);
    if (has_other_way(round, &link) && !json_memory_has_failed()) {
        NOTE(&round->admin->alerts.findings, link_notes, link.name)->has_other_way = true;
        (void)flow_conditions_note(round->admin, FLOW_WAS_COVERED, link.name);
        return false;
    }
    if (flow_conditions_has(round->admin, FLOW_WAS_COVERED, link.name)) {
        (void)flow_conditions_note(round->admin, FLOW_WAS_COVERED, link.name);
        note_lost_origin(round, &link);
    }
    return !link.disabled && admin_partners_find_cover(round->admin, &link) == NULL;
}

void
flow_ways_end(struct flow_round *round)
{
    bool is_interrupted[RIB_LINKS_MAX] = { false };
    for (uint32_t index = 0; admin_bridge_seek_link(round->admin, &index); index++) {
        is_interrupted[index] = !round->links[index].is_up && check_failed_link(round, index);
    }
    /* The calls of such a link reach no bridge, so its functions would fall out of use, and the link would look redundant. */
    LIST_EACH (struct function_use, use, &round->admin->state->uses.all, in_all) {
        uint32_t link = session_id_link(use->session);
        if (use->session != SESSION_NONE && !round->links[link].is_up && !use->is_lost &&
            use->clock.state < USE_SILENCED) {
            flow_losses_set_state(
                round->admin, &use->clock, is_interrupted[link] ? USE_MISSED : USE_SERVED);
        }
    }
}

const char *
flow_ways_find_cover(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const char *sibling = admin_partners_find_cover(admin, link);
    return sibling == NULL &&
                   NOTED_LAST(&admin->alerts.findings, link_notes, link->name)->has_other_way
               ? "another path"
               : sibling;
}
