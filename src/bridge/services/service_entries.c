/* SPDX-License-Identifier: Apache-2.0 */
/* service_entries.c - the counts and entries for operators; see services.h. Entries are not stored, so each is judged as it is listed. */
#include "bridge/services/service_parts.h"

static struct service_side
count_exports(const struct bridge *bridge, const struct session *session)
{
    const struct link_services *link = &session->link->services;
    const uint32_t *own = link->placements[SERVICE_TIER_OWN];
    struct service_side side = {};
    if (!session_is_in_use(session) || link->rules.section == NULL) {
        return side;
    }
    for (size_t tier = 0; tier < SERVICE_TIER_COUNT; tier++) {
        side.counts[SERVICE_PASSED] += link->placements[tier][SERVICE_PLACED];
        side.counts[SERVICE_NO_ROOM] += link->placements[tier][SERVICE_PLACED_NO_ROOM];
        side.counts[SERVICE_INVALID] += link->placements[tier][SERVICE_PLACED_INVALID];
    }
    side.counts[SERVICE_DENIED] = bridge->services.routes.own_count - own[SERVICE_PLACED] -
                                  own[SERVICE_PLACED_NO_ROOM] - own[SERVICE_PLACED_INVALID];
    return side;
}

struct service_side
bridge_link_services(const struct bridge *bridge, uint32_t session, enum policy_direction direction)
{
    const struct service_table *table = &bridge_session(bridge, session)->services.table;
    struct service_side side = {};
    if (direction == POLICY_EXPORT) {
        return count_exports(bridge, bridge_session(bridge, session));
    }
    for (size_t i = 0; i < SERVICE_RESULT_COUNT; i++) {
        side.counts[i] = table->counts[i];
    }
    side.counts[SERVICE_INVALID] += table->unread_count;
    side.counts[SERVICE_NO_ROOM] += table->dropped_count;
    return side;
}

static struct service_entry
make_entry(const struct service_facts *facts, const struct service_verdict *verdict,
    enum service_result result)
{
    return (struct service_entry){
        .service = facts->service,
        .as = verdict->service,
        .protocol = facts->protocol,
        .port = facts->port,
        .targets = facts->targets,
        .path = facts->path,
        .rule_id = verdict->rule_id,
        .result = result,
        .caveat =
            result == SERVICE_PASSED && !verdict->resolves ? SERVICE_NOT_IN_DNS : SERVICE_INTACT,
    };
}

static bool
walk_imports(
    const struct session *session, struct service_walk *walk, uint32_t count, struct arena *arena)
{
    uint32_t position = 0;
    LIST_EACH (
        const struct service_copy, copy, &session->services.table.copies.in_order, in_table) {
        if (position++ < walk->position || copy->result == SERVICE_HIDDEN) {
            continue;
        }
        if (count-- == 0) {
            return true;
        }
        struct service_verdict verdict = { .result = SERVICE_DENIED };
        if (copy->result != SERVICE_BLOCKED && copy->result != SERVICE_BAD_PATH) {
            verdict =
                service_judge(session->link->services.rules, POLICY_IMPORT, copy->facts, arena);
        }
        struct service_entry entry = make_entry(copy->facts, &verdict, copy->result);
        entry.caveat = entry.result == SERVICE_PASSED ? copy->caveat : SERVICE_INTACT;
        walk->visit(walk->owner, &entry);
        walk->position = position;
        arena_reset(arena);
    }
    return false;
}

static bool
is_listed(const struct session *session, const struct service_walk *walk,
    const struct service_route *route)
{
    const struct link *link = session->link;
    const struct service_facts *facts = route->facts;
    if (route->has_ended || !route->is_in_transit) {
        return !route->has_ended && link->services.rules.section != NULL;
    }
    if (walk->has_denied_transit) {
        return rib_path_may_enter(&facts->path, facts->hops_left, link_federation(link)) &&
               !text_list_has(&facts->avoid, link_federation(link));
    }
    return service_placement_of(route, link->index) != SERVICE_UNPLACED;
}

static bool
walk_exports(const struct service_routes *routes, const struct session *session,
    struct service_walk *walk, uint32_t count, struct arena *arena)
{
    static const enum service_result results[SERVICE_PLACEMENT_COUNT] = {
        [SERVICE_UNPLACED] = SERVICE_DENIED,
        [SERVICE_PLACED] = SERVICE_PASSED,
        [SERVICE_PLACED_NO_ROOM] = SERVICE_NO_ROOM,
        [SERVICE_PLACED_INVALID] = SERVICE_INVALID,
    };
    const struct link *link = session->link;
    for (; walk->position < routes->slot_count; walk->position++) {
        const struct service_route *route = routes->slots[walk->position];
        if (route == NULL || !is_listed(session, walk, route)) {
            continue;
        }
        if (count-- == 0) {
            return true;
        }
        const struct service_verdict verdict =
            service_judge(link->services.rules, POLICY_EXPORT, route->facts, arena);
        const struct service_entry entry =
            make_entry(route->facts, &verdict, results[service_placement_of(route, link->index)]);
        walk->visit(walk->owner, &entry);
        arena_reset(arena);
    }
    return false;
}

bool
bridge_walk_services(struct bridge *bridge, struct service_walk *walk, uint32_t count)
{
    const struct session *session = bridge_session(bridge, walk->session);
    struct arena arena;
    bool has_more = false;
    arena_init(&arena, &bridge->mem);
    if (walk->direction == POLICY_IMPORT) {
        has_more = walk_imports(session, walk, count, &arena);
    } else if (session_is_in_use(session)) {
        has_more = walk_exports(&bridge->services.routes, session, walk, count, &arena);
    }
    arena_destroy(&arena);
    return has_more;
}
