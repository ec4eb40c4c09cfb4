/* SPDX-License-Identifier: Apache-2.0 */
/* service_export.c - see service_export.h. */
#include "bridge/services/service_export.h"

#include "base/minmax.h"
#include "bridge/services/service_sender.h"

/* A catalog item is about as large as its record. */
#define RECORD_SIZE_MAX (2 * ITEM_SIZE_MAX)

/* The JSON of a record beyond its attributes, name and namespace. */
#define RECORD_EXTRA_SIZE (sizeof("\"name\":\"\",\"namespace\":\"\",,") - 1)

/*
 * Each partner's share of routes in transit, which a full link prefers: so many records, of which each counts once more for each so
 * many bytes. One partner can thus not keep the records of the others from a link.
 */
#define SHARE_RECORDS     64u
#define SHARE_RECORD_SIZE 512u

/* The low bit of each placement in a word. */
#define LOW_BITS UINT64_C(0x5555555555555555)

/* The placement of one route by the last rules that judged it. Links with one policy share it. */
struct shared_verdict {
    struct service_rules rules;
    enum service_placement placement;
};

static uint32_t
word_count(const struct bridge *bridge)
{
    return (bridge->config.link_room + SERVICE_PLACEMENTS_A_WORD - 1) / SERVICE_PLACEMENTS_A_WORD;
}

static size_t
route_size(const struct bridge *bridge)
{
    return sizeof(struct service_route) + word_count(bridge) * sizeof(uint64_t);
}

/* ---- Routes ---- */

void
service_export_init(struct bridge *bridge)
{
    struct service_routes *routes = &bridge->services.routes;
    map_init_by_number(&routes->by_id, &bridge->mem, offsetof(struct service_route, id));
    for (size_t tier = 0; tier < SERVICE_TIER_COUNT; tier++) {
        list_init(&routes->tiers[tier]);
    }
    list_init(&routes->queue);
    list_init(&routes->refills);
}

static uint64_t
hash_id(const struct bridge *bridge, uint64_t id)
{
    return hash_fold(&bridge->hash_key, id, SPAN_NONE);
}

static void
free_route(struct bridge *bridge, struct service_route *route)
{
    struct service_routes *routes = &bridge->services.routes;
    (void)map_remove(&routes->by_id, hash_id(bridge, route->id), &route->id);
    routes->slots[route->slot] = NULL;
    routes->first_free = (uint32_t)min_u64(routes->first_free, route->slot);
    routes->own_count -= !route->is_in_transit;
    list_remove(&route->in_tier);
    list_remove(&route->in_name);
    list_remove(&route->in_queue);
    service_facts_free(&bridge->mem, route->facts);
    mem_give(&bridge->mem, route, route_size(bridge));
}

void
service_export_destroy(struct bridge *bridge)
{
    struct service_routes *routes = &bridge->services.routes;
    for (uint32_t slot = 0; slot < routes->slot_count; slot++) {
        if (routes->slots[slot] != NULL) {
            free_route(bridge, routes->slots[slot]);
        }
    }
    mem_give(&bridge->mem, routes->slots, routes->slot_count * sizeof(struct service_route *));
    map_destroy(&routes->by_id);
}

struct service_route *
service_export_find(const struct bridge *bridge, uint64_t id)
{
    return map_find(&bridge->services.routes.by_id, hash_id(bridge, id), &id);
}

/* Advance first_free to a free slot. false: no memory. */
static bool
find_free_slot(struct bridge *bridge)
{
    const size_t slot_size = sizeof(struct service_route *);
    struct service_routes *routes = &bridge->services.routes;
    while (routes->first_free < routes->slot_count && routes->slots[routes->first_free] != NULL) {
        routes->first_free++;
    }
    if (routes->first_free < routes->slot_count) {
        return true;
    }
    uint32_t count = (uint32_t)max_u64(SERVICE_MARKED_SLOTS, 2 * (uint64_t)routes->slot_count);
    struct service_route **slots =
        mem_resize(&bridge->mem, routes->slots, routes->slot_count * slot_size, count * slot_size);
    if (slots == NULL) {
        return false;
    }
    memset(&slots[routes->slot_count], 0, (count - routes->slot_count) * slot_size);
    routes->slots = slots;
    routes->slot_count = count;
    return true;
}

/* The new route has no record yet. NULL: no memory. */
static struct service_route *
add_route(struct bridge *bridge, uint64_t id, bool is_in_transit)
{
    struct service_routes *routes = &bridge->services.routes;
    struct service_route *route =
        find_free_slot(bridge) ? mem_take(&bridge->mem, route_size(bridge)) : NULL;
    if (route == NULL) {
        return NULL;
    }
    route->id = id;
    if (!map_insert(&routes->by_id, hash_id(bridge, id), route)) {
        mem_give(&bridge->mem, route, route_size(bridge));
        return NULL;
    }
    route->slot = routes->first_free;
    route->is_in_transit = is_in_transit;
    routes->slots[route->slot] = route;
    routes->own_count += !is_in_transit;
    route->tier = is_in_transit ? SERVICE_TIER_SURPLUS : SERVICE_TIER_OWN;
    list_push(&routes->tiers[route->tier], &route->in_tier);
    list_init(&route->in_name);
    list_init(&route->in_queue);
    return route;
}

static void
enqueue(struct bridge *bridge, struct service_route *route)
{
    if (list_empty(&route->in_queue)) {
        list_push(&bridge->services.routes.queue, &route->in_queue);
    }
}

static bool
is_same_provider(const struct service_facts *a, const struct service_facts *b)
{
    return a->provider == b->provider && span_equal(a->service, b->service) &&
           span_equal(service_origin(a), service_origin(b));
}

static size_t
size_on_link(const struct service_facts *facts)
{
    /* Only the path of a record in transit counts against the limit of a link. */
    size_t way_size = facts->path.count == 1
                          ? 0
                          : text_list_text_size(&facts->path) + text_list_text_size(&facts->avoid);
    return RECORD_EXTRA_SIZE + facts->service.size + facts->json.size + way_size;
}

enum service_offer
service_export_offer(struct bridge *bridge, uint64_t id, const struct service_record *record,
    const struct service_facts *way, struct arena *arena, struct service_route **route)
{
    struct service_facts facts = *way;
    struct json_writer writer = json_write_anew(&bridge->out);
    service_write_attributes(&writer, record);
    if (!service_facts_describe(&facts, record, arena) || bridge->out.overflowed) {
        return SERVICE_OFFER_NO_MEMORY;
    }
    facts.json = buf_span(&bridge->out);
    struct service_route *known = service_export_find(bridge, id);
    if (known != NULL && !is_same_provider(known->facts, &facts)) {
        return SERVICE_OFFER_REFUSED;
    }
    if (known != NULL && !known->has_ended && service_facts_equal(known->facts, &facts)) {
        *route = known;
        return SERVICE_OFFER_SAME;
    }
    struct service_facts *kept = service_facts_keep(&bridge->mem, &facts);
    bool is_alike =
        known != NULL && !known->has_ended && service_facts_judge_alike(known->facts, &facts) &&
        size_on_link(known->facts) <= RECORD_SIZE_MAX && size_on_link(&facts) <= RECORD_SIZE_MAX;
    if (kept != NULL && known == NULL) {
        known = add_route(bridge, id, facts.path.count > 1);
    }
    if (kept == NULL || known == NULL) {
        service_facts_free(&bridge->mem, kept);
        return SERVICE_OFFER_NO_MEMORY;
    }
    service_facts_free(&bridge->mem, known->facts);
    known->facts = kept;
    known->needs_judging |= !is_alike;
    known->has_ended = false;
    known->is_gone = false;
    enqueue(bridge, known);
    *route = known;
    return SERVICE_OFFER_CHANGED;
}

void
service_export_end(struct bridge *bridge, struct service_route *route)
{
    route->has_ended = true;
    list_remove(&route->in_name);
    enqueue(bridge, route);
}

/* ---- Placements ---- */

static bool
has_room(const struct link_services *link)
{
    return service_count_placements(link, SERVICE_TIER_OWN, SERVICE_PLACED) < SERVICES_MAX &&
           link->placed_size + RECORD_SIZE_MAX <= LINK_SERVICES_SIZE_MAX;
}

static void
want_refill(struct bridge *bridge, struct link_services *link)
{
    bool has_waiting = service_count_placements(link, SERVICE_TIER_OWN, SERVICE_PLACED_NO_ROOM) > 0;
    if (has_waiting && list_empty(&link->in_refills) && has_room(link)) {
        list_push(&bridge->services.routes.refills, &link->in_refills);
    }
}

/* Only the bits and the counts. */
static void
store_placement(struct link *link, struct service_route *route, enum service_placement placement)
{
    enum service_placement before = service_placement_of(route, link->index);
    uint32_t *counts = link->services.placements[route->tier];
    route->placements[link->index / SERVICE_PLACEMENTS_A_WORD] ^=
        (uint64_t)(before ^ placement) << 2 * (link->index % SERVICE_PLACEMENTS_A_WORD);
    counts[before] -= before != SERVICE_UNPLACED;
    counts[placement] += placement != SERVICE_UNPLACED;
    link->services.placed_size -= before == SERVICE_PLACED ? route->placed_size : 0;
    link->services.placed_size += placement == SERVICE_PLACED ? route->placed_size : 0;
}

static void
set_placement(struct bridge *bridge, struct link *link, struct service_route *route,
    enum service_placement placement)
{
    enum service_placement before = service_placement_of(route, link->index);
    if (before == placement) {
        return;
    }
    store_placement(link, route, placement);
    if (placement == SERVICE_PLACED) {
        service_sender_announce(bridge, link, route);
    } else if (before == SERVICE_PLACED) {
        service_sender_withdraw(bridge, link, route);
    }
    want_refill(bridge, &link->services);
}

/* Displace routes of higher tiers than this one, the highest first, until the link has room. */
static void
make_room(struct bridge *bridge, struct link *link, size_t tier)
{
    const struct service_routes *routes = &bridge->services.routes;
    struct link_services *own = &link->services;
    for (size_t victim = SERVICE_TIER_SURPLUS; victim > tier; victim--) {
        while (!has_room(own) && own->placements[victim][SERVICE_PLACED] > 0) {
            own->victim_slot = (own->victim_slot + routes->slot_count - 1) % routes->slot_count;
            struct service_route *route = routes->slots[own->victim_slot];
            if (route != NULL && route->tier == victim &&
                service_placement_of(route, link->index) == SERVICE_PLACED) {
                set_placement(bridge, link, route, SERVICE_PLACED_NO_ROOM);
            }
        }
    }
}

static enum service_placement
judge(struct service_rules rules, const struct service_route *route, struct arena *arena)
{
    enum service_result result = service_judge(rules, POLICY_EXPORT, route->facts, arena).result;
    arena_reset(arena);
    if (result == SERVICE_PASSED) {
        /* No link ever has room for a larger one, and the receiver's cluster would refuse it. */
        return size_on_link(route->facts) <= RECORD_SIZE_MAX ? SERVICE_PLACED
                                                             : SERVICE_PLACED_INVALID;
    }
    if (result == SERVICE_DENIED) {
        return SERVICE_UNPLACED;
    }
    return result == SERVICE_INVALID ? SERVICE_PLACED_INVALID : SERVICE_PLACED_NO_ROOM;
}

static void
place(struct bridge *bridge, struct link *link, struct service_route *route,
    struct shared_verdict *shared, struct arena *arena)
{
    const struct service_rules rules = link->services.rules;
    if (!service_route_is_for_rules(link, route)) {
        set_placement(bridge, link, route, SERVICE_UNPLACED);
        return;
    }
    if (shared->rules.section != rules.section || shared->rules.at.ns != rules.at.ns) {
        *shared = (struct shared_verdict){ rules, judge(rules, route, arena) };
    }
    enum service_placement placement = shared->placement;
    if (placement == SERVICE_PLACED && service_placement_of(route, link->index) != SERVICE_PLACED) {
        make_room(bridge, link, route->tier);
        placement = has_room(&link->services) ? SERVICE_PLACED : SERVICE_PLACED_NO_ROOM;
    }
    set_placement(bridge, link, route, placement);
}

static void
place_alone(
    struct bridge *bridge, struct link *link, struct service_route *route, struct arena *arena)
{
    struct shared_verdict none = { .rules.section = NULL };
    place(bridge, link, route, &none, arena);
}

/* The route has changed or ended, and the link has a placement for it. */
static void
update_placement(struct bridge *bridge, struct link *link, struct service_route *route, size_t size)
{
    if (route->has_ended) {
        set_placement(bridge, link, route, SERVICE_UNPLACED);
    } else if (service_placement_of(route, link->index) != SERVICE_PLACED) {
        return;
    } else if (link->services.placed_size - route->placed_size + size > LINK_SERVICES_SIZE_MAX) {
        set_placement(bridge, link, route, SERVICE_PLACED_NO_ROOM);
    } else {
        link->services.placed_size = link->services.placed_size - route->placed_size + size;
        service_sender_announce(bridge, link, route);
        want_refill(bridge, &link->services);
    }
}

/* Count the route in transit against its partner's share, if it fits. Returns its new tier. */
static enum service_tier
take_share(struct bridge *bridge, struct service_route *route)
{
    /* The link may have been replaced by another one, which began with 0. */
    uint32_t *used = &bridge_link(bridge, route->share_link)->services.share_used;
    *used -= (uint32_t)min_u64(*used, route->share_used);
    used = &bridge_link(bridge, route->source_link)->services.share_used;
    uint32_t cost = (uint32_t)(1 + size_on_link(route->facts) / SHARE_RECORD_SIZE);
    route->share_link = route->source_link;
    route->share_used = !route->has_ended && *used + cost <= SHARE_RECORDS ? cost : 0;
    *used += route->share_used;
    return route->share_used > 0 ? SERVICE_TIER_SHARE : SERVICE_TIER_SURPLUS;
}

/* The route is about to get this tier. */
static void
move_count(struct link *link, const struct service_route *route, enum service_tier tier)
{
    enum service_placement placement = service_placement_of(route, link->index);
    if (placement != SERVICE_UNPLACED) {
        link->services.placements[route->tier][placement]--;
        link->services.placements[tier][placement]++;
    }
}

/* Returns the number of links that it has visited. */
static uint32_t
place_queued(struct bridge *bridge, struct service_route *route, struct arena *arena)
{
    size_t size = size_on_link(route->facts);
    enum service_tier tier = route->is_in_transit ? take_share(bridge, route) : SERVICE_TIER_OWN;
    uint32_t visits = 0;
    list_remove(&route->in_queue);
    for (uint32_t i = 0; i < word_count(bridge); i++) {
        uint64_t bits = (route->placements[i] | route->placements[i] >> 1) & LOW_BITS;
        for (; bits != 0; bits &= bits - 1, visits++) {
            uint32_t link = i * SERVICE_PLACEMENTS_A_WORD + (uint32_t)__builtin_ctzll(bits) / 2;
            update_placement(bridge, bridge_link(bridge, link), route, size);
            move_count(bridge_link(bridge, link), route, tier);
        }
    }
    if (route->has_ended) {
        free_route(bridge, route);
        return visits;
    }
    route->placed_size = (uint32_t)size;
    if (tier != route->tier) {
        route->needs_judging |= tier < route->tier;
        route->tier = (uint8_t)tier;
        list_move(&bridge->services.routes.tiers[tier], &route->in_tier);
    }
    if (route->needs_judging) {
        struct shared_verdict shared = { .rules.section = NULL };
        route->needs_judging = false;
        BRIDGE_EACH_LINK (bridge, link) {
            place(bridge, link, route, &shared, arena);
        }
        visits += bridge->config.link_count;
    }
    return visits;
}

/* Place the routes that wait for room: by tier, and the newest first, which a search finds soonest. Returns the routes visited. */
static uint32_t
refill(struct bridge *bridge, struct link *link, struct arena *arena)
{
    struct service_routes *routes = &bridge->services.routes;
    uint32_t visits = 0;
    for (size_t tier = 0; tier < COUNT_OF(routes->tiers); tier++) {
        const uint32_t *waiting = &link->services.placements[tier][SERVICE_PLACED_NO_ROOM];
        for (struct list *at = routes->tiers[tier].prev;
             at != &routes->tiers[tier] && *waiting > 0 && has_room(&link->services);
             at = at->prev, visits++) {
            struct service_route *route = CONTAINER_OF(at, struct service_route, in_tier);
            if (service_placement_of(route, link->index) == SERVICE_PLACED_NO_ROOM) {
                place_alone(bridge, link, route, arena);
            }
        }
    }
    /* A record that still waits although the link has room could not be allocated. */
    list_remove(&link->services.in_refills);
    want_refill(bridge, &link->services);
    if (!list_empty(&link->services.in_refills)) {
        routes->refill_at = instant_after(bridge->now.mono, SERVICE_RETRY_NS);
    }
    return visits;
}

void
service_export_work(struct bridge *bridge, uint64_t budget)
{
    struct service_routes *routes = &bridge->services.routes;
    struct arena arena;
    uint64_t visits = 0;
    arena_init(&arena, &bridge->mem);
    while (visits < budget && !list_empty(&routes->queue)) {
        struct service_route *route = LIST_FIRST(struct service_route, &routes->queue, in_queue);
        visits += 1 + place_queued(bridge, route, &arena);
    }
    while (visits < budget && !list_empty(&routes->refills) &&
           instant_reached(routes->refill_at, bridge->now.mono)) {
        struct link *link = LIST_FIRST(struct link, &routes->refills, services.in_refills);
        visits += 1 + refill(bridge, link, &arena);
    }
    arena_destroy(&arena);
}

struct instant
service_export_deadline(const struct bridge *bridge)
{
    const struct service_routes *routes = &bridge->services.routes;
    if (!list_empty(&routes->queue)) {
        return bridge->now.mono;
    }
    return list_empty(&routes->refills) ? INSTANT_NEVER : routes->refill_at;
}

/* ---- Links ---- */

static bool
has_placements(const struct link *link, size_t tier)
{
    const uint32_t *counts = link->services.placements[tier];
    return counts[SERVICE_PLACED] > 0 || counts[SERVICE_PLACED_NO_ROOM] > 0 ||
           counts[SERVICE_PLACED_INVALID] > 0;
}

static bool
is_renamed_alike(struct service_rules before, struct service_rules after,
    const struct service_route *route, struct arena *arena)
{
    struct span old = service_judge(before, POLICY_EXPORT, route->facts, arena).service;
    bool is_alike =
        span_equal(old, service_judge(after, POLICY_EXPORT, route->facts, arena).service);
    arena_reset(arena);
    return is_alike;
}

uint32_t
service_export_review_link(struct bridge *bridge, struct link *link, struct service_rules before)
{
    struct service_routes *routes = &bridge->services.routes;
    bool has_transit = link->services.passes_through || has_placements(link, SERVICE_TIER_SHARE) ||
                       has_placements(link, SERVICE_TIER_SURPLUS);
    size_t tier_count = has_transit ? SERVICE_TIER_COUNT : 1;
    uint32_t visits = 0;
    struct arena arena;
    arena_init(&arena, &bridge->mem);
    for (size_t tier = 0; tier < tier_count; tier++) {
        LIST_EACH (struct service_route, route, &routes->tiers[tier], in_tier) {
            bool was_placed = service_placement_of(route, link->index) == SERVICE_PLACED;
            /* A route that has never left the queue has no size yet. */
            if (route->placed_size > 0) {
                place_alone(bridge, link, route, &arena);
            }
            if (was_placed && service_placement_of(route, link->index) == SERVICE_PLACED &&
                !is_renamed_alike(before, link->services.rules, route, &arena)) {
                service_sender_announce(bridge, link, route);
            }
            visits++;
        }
    }
    arena_destroy(&arena);
    return visits;
}

void
service_export_forget_link(struct bridge *bridge, struct link *link)
{
    struct service_routes *routes = &bridge->services.routes;
    for (size_t tier = 0; tier < COUNT_OF(routes->tiers); tier++) {
        LIST_EACH (struct service_route, route, &routes->tiers[tier], in_tier) {
            if (!has_placements(link, tier)) {
                break;
            }
            store_placement(link, route, SERVICE_UNPLACED);
        }
    }
    list_remove(&link->services.in_refills);
}
