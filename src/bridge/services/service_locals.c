/* SPDX-License-Identifier: Apache-2.0 */
/* service_locals.c - see service_locals.h. */
#include "bridge/services/service_locals.h"

#include "bridge/services/service_export.h"
#include "bridge/services/service_names.h"

struct local {
    struct service_sighting sighting;      /* .item is that of any local; .origin is owned */
    struct service_short_name *short_name; /* these two: of a provider's record; else NULL */
    struct service_route *route;
    struct list in_all;
    struct list in_marked;
};

static bool
is_of_item(const void *local, const void *item)
{
    return ((const struct local *)local)->sighting.item == item;
}

void
service_locals_init(struct bridge *bridge)
{
    map_init(&bridge->services.locals, &bridge->mem, is_of_item);
    list_init(&bridge->services.all_locals);
    list_init(&bridge->services.marked_locals);
}

static void
leave_names(struct bridge *bridge, struct local *local)
{
    if (local->sighting.name != NULL) {
        service_mark_name(bridge, local->sighting.name);
        list_remove(&local->sighting.in_name);
        mem_give_copy(&bridge->mem, local->sighting.origin);
        local->sighting.name = NULL;
    }
    if (local->short_name != NULL) {
        service_names_remove_local(bridge, local->short_name);
        local->short_name = NULL;
    }
}

static void
end_route(struct bridge *bridge, struct local *local)
{
    if (local->route != NULL) {
        local->route->is_gone = true;
        service_export_end(bridge, local->route);
        local->route = NULL;
    }
}

static void
free_local(struct bridge *bridge, struct local *local)
{
    leave_names(bridge, local);
    end_route(bridge, local);
    list_remove(&local->in_all);
    list_remove(&local->in_marked);
    mem_give(&bridge->mem, local, sizeof(*local));
}

void
service_locals_destroy(struct bridge *bridge)
{
    LIST_EACH (struct local, local, &bridge->services.all_locals, in_all) {
        free_local(bridge, local);
    }
    map_destroy(&bridge->services.locals);
}

/* NULL: no memory. */
static struct local *
add_local(struct bridge *bridge, uint64_t hash, const struct item *item)
{
    struct local *local = mem_take(&bridge->mem, sizeof(*local));
    if (local == NULL) {
        return NULL;
    }
    local->sighting.item = item;
    if (!map_insert(&bridge->services.locals, hash, local)) {
        mem_give(&bridge->mem, local, sizeof(*local));
        return NULL;
    }
    list_push(&bridge->services.all_locals, &local->in_all);
    list_init(&local->in_marked);
    return local;
}

void
service_locals_note(struct bridge *bridge, enum item_change change, const struct item *item)
{
    struct bridge_services *services = &bridge->services;
    uint64_t hash = item_key_hash(&bridge->hash_key, &item->is.key);
    struct local *local = map_find(&services->locals, hash, item);
    if (local == NULL && change != ITEM_GOES) {
        local = add_local(bridge, hash, item);
        services->needs_rescan |= local == NULL;
    }
    if (local == NULL) {
        return;
    }
    if (change == ITEM_GOES) {
        (void)map_remove(&services->locals, hash, item);
        local->sighting.item = NULL;
    }
    /* In the order of the changes, since a record that goes and one that comes may have one route. */
    list_move(&services->marked_locals, &local->in_marked);
}

/* false: no memory. */
static bool
read_import(struct bridge *bridge, struct local *local, const struct service_record *record)
{
    struct service_sighting *sighting = &local->sighting;
    if (sighting->name != NULL && span_equal(sighting->origin, record->origin)) {
        return true;
    }
    struct service_name *name = service_names_ensure(bridge, record->service);
    const struct span origin = name == NULL ? SPAN_NONE : mem_copy(&bridge->mem, record->origin);
    if (name == NULL || origin.size != record->origin.size) {
        return false;
    }
    leave_names(bridge, local);
    end_route(bridge, local);
    bool is_own = span_equal(sighting->item->is.key.node_id, bridge->config.member.url);
    sighting->name = name;
    sighting->origin = origin;
    sighting->kind = is_own ? SERVICE_SIGHTING_OWN : SERVICE_SIGHTING_SIBLING;
    list_push(&name->sightings, &sighting->in_name);
    /* Our own advertisement is the result of settling the name. */
    if (!is_own) {
        service_mark_name(bridge, name);
    }
    return true;
}

/* The same for each bridge of our cluster, and after a restart. */
static uint64_t
provider_of(const struct item_key *key)
{
    uint64_t provider = service_fold_id(key->variant, key->node_id);
    provider = service_fold_id(service_fold_id(provider, key->name), key->namespace);
    return service_fold_id(provider + (uint64_t)key->port, key->protocol);
}

/* false: no memory. */
static bool
read_provider(struct bridge *bridge, struct local *local, const struct service_record *record,
    struct arena *arena)
{
    const struct service_facts way = {
        .provider = provider_of(&local->sighting.item->is.key),
        .path = { &bridge->config.federation, 1 },
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
    };
    if (local->short_name == NULL) {
        leave_names(bridge, local);
        local->short_name = service_names_add_local(bridge, record->service);
    }
    /* Our own routes have the upper half of the ids, so that no partner can take one. */
    uint64_t id = SERVICE_ID_LIMIT / 2 + way.provider;
    const struct service_route *holder = service_export_find(bridge, id);
    if (holder != NULL && holder != local->route && !holder->has_ended) {
        return local->short_name != NULL;
    }
    return local->short_name != NULL && service_export_offer(bridge, id, record, &way, arena,
                                            &local->route) != SERVICE_OFFER_NO_MEMORY;
}

/* false: no memory. */
static bool
read_local(struct bridge *bridge, struct local *local, struct arena *arena)
{
    const struct catalog_item *item = &local->sighting.item->is;
    if (!span_equal(item->cluster_id, bridge->config.member.cluster_id)) {
        leave_names(bridge, local);
        end_route(bridge, local);
        return true;
    }
    const struct service_record *record = service_parse(bridge, item->json, arena);
    return record != NULL && (record->is_import ? read_import(bridge, local, record)
                                                : read_provider(bridge, local, record, arena));
}

static void
rescan(struct bridge *bridge)
{
    const struct item *item = NULL;
    bridge->services.needs_rescan = false;
    while ((item = items_next(member_items(bridge->member), ITEM_SERVICE, item)) != NULL) {
        service_locals_note(bridge, ITEM_CHANGES, item);
    }
}

bool
service_locals_update(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    struct arena arena;
    if (services->needs_rescan) {
        rescan(bridge);
    }
    arena_init(&arena, &bridge->mem);
    LIST_EACH (struct local, local, &services->marked_locals, in_marked) {
        if (local->sighting.item == NULL) {
            free_local(bridge, local);
        } else if (read_local(bridge, local, &arena)) {
            list_remove(&local->in_marked);
        }
        arena_reset(&arena);
    }
    arena_destroy(&arena);
    return !services->needs_rescan && list_empty(&services->marked_locals);
}

void
service_locals_mark_origin(struct bridge *bridge, struct span origin)
{
    LIST_EACH (const struct local, local, &bridge->services.all_locals, in_all) {
        const struct service_sighting *sighting = &local->sighting;
        if (sighting->name != NULL && sighting->kind == SERVICE_SIGHTING_SIBLING &&
            span_equal(sighting->origin, origin)) {
            service_mark_name(bridge, sighting->name);
        }
    }
}
