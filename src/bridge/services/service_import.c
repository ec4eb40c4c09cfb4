/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_import.c - the chosen copies of one name become our advertisements.
 *
 * Remote providers with one name, protocol and port become one record for each set of attributes, with the targets of those that have the best priority.
 * DNS answers a short name from every namespace, so an import must not have that of a local service.
 *
 * Of the origins that bring one name, it stays with the one for which it is advertised. No choice depends on the order of links.
 */
#include "bridge/services/service_import.h"

#include "base/order.h"
#include "bridge/services/service_choice.h"
#include "bridge/services/service_lists.h"
#include "bridge/services/service_names.h"
#include "bridge/services/service_pace.h"
#include "bridge/services/service_siblings.h"

/* The size of a catalog item beyond its record: node, cluster and times. */
#define ITEM_EXTRA_SIZE (3 * NAME_SIZE_MAX)

struct offer {
    struct service_record record;
    struct span origin;
    size_t size; /* of its item, at most */
    struct offer *next;
    struct span *merged; /* record.targets of several providers, with `room` places; else NULL */
    uint32_t room;
    bool is_changed;            /* in this pass */
    const struct link *charged; /* last, for that */
};

/* An origin's claim to the name. */
struct claim {
    struct span origin;  /* empty: there is none */
    bool is_established; /* a bridge of our cluster advertises the name for it */
    bool merges;
};

/* An origin for which a bridge of our cluster advertises the name. */
struct established {
    struct span origin;
    bool is_at_sibling;
};

/* A chosen copy. Its result is known when all have been added. */
struct provider {
    const struct service_candidate *candidate;
    struct service_record *record;
    struct span origin;
    enum service_result result;
    enum service_caveat caveat;
    bool merges;
    bool holds_name;
    struct offer *offer;
};

/* The import of one name. */
struct import {
    struct bridge *bridge;
    struct arena *arena;
    struct service_name *name;
    struct service_choice choice;
    struct provider *providers; /* one for each candidate; .candidate NULL: it is not advertised */
    struct map established;
    struct claim holder;
    struct map by_key;
    struct offer *offers;
};

/* A sighting that lasts for one pass. */
struct leftover {
    struct service_sighting sighting;
    struct leftover *next;
};

struct leftovers {
    struct bridge *bridge;
    struct arena arena;
    struct leftover *first;
    struct map origins; /* of struct awaited */
};

/* The answer of service_pace_awaits_origin(), which visits all links. */
struct awaited {
    struct span origin;
    bool is_awaited;
};

static bool
has_key(const void *offer, const void *key)
{
    return item_key_equal(&((const struct offer *)offer)->record.key, key);
}

/* In bridge->out. */
static struct span
compose(struct bridge *bridge, const struct offer *offer)
{
    struct json_writer writer = json_write_anew(&bridge->out);
    service_write_advertisement(&writer, &offer->record, offer->origin);
    return buf_span(&bridge->out);
}

/* Repeated targets stay until drop_repeated_targets(), so the cost of a table is linear in its size. */
static bool
add_targets(struct import *import, struct offer *offer, const struct text_list *more)
{
    struct text_list *targets = &offer->record.targets;
    uint32_t count = targets->count + more->count;
    /* Each byte may need an escape, and each target has quotes and a comma. */
    size_t size = offer->size + 2 * text_list_text_size(more) + 3 * (size_t)more->count;
    if (count > CLUSTER_LIST_COUNT_MAX || size > ITEM_SIZE_MAX) {
        return false;
    }
    if (count > offer->room) {
        struct span *items = arena_take(import->arena, 2 * (size_t)count * sizeof(*items));
        if (items == NULL) {
            return false;
        }
        for (uint32_t i = 0; i < targets->count; i++) {
            items[i] = targets->items[i];
        }
        targets->items = offer->merged = items;
        offer->room = 2 * count;
    }
    for (uint32_t i = 0; i < more->count; i++) {
        offer->merged[targets->count++] = more->items[i];
    }
    offer->size = size;
    return true;
}

/* false: no memory. */
static bool
drop_repeated_targets(struct bridge *bridge, struct offer *offer)
{
    struct map kept;
    bool whole = true;
    map_init_by_text(&kept, &bridge->mem, 0);
    for (uint32_t i = 0; whole && i < offer->record.targets.count; i++) {
        struct span *target = &offer->merged[kept.count];
        *target = offer->merged[i];
        uint64_t hash = hash_bytes(&bridge->hash_key, *target);
        whole = map_find(&kept, hash, target) != NULL || map_insert(&kept, hash, target);
    }
    offer->record.targets.count = (uint32_t)kept.count;
    map_destroy(&kept);
    return whole;
}

/* ---- Who holds the name ---- */

static struct established *
find_established(const struct import *import, struct span origin)
{
    return map_find(&import->established, hash_bytes(&import->bridge->hash_key, origin), &origin);
}

/* false: no memory. */
static bool
note_established(struct import *import, const struct service_sighting *sighting)
{
    struct established *known = find_established(import, sighting->origin);
    if (known == NULL) {
        known = arena_take(import->arena, sizeof(*known));
        if (known == NULL) {
            return false;
        }
        known->origin = sighting->origin;
        uint64_t hash = hash_bytes(&import->bridge->hash_key, known->origin);
        if (!map_insert(&import->established, hash, known)) {
            return false;
        }
    }
    known->is_at_sibling |= sighting->kind == SERVICE_SIGHTING_SIBLING;
    return true;
}

/* The federation's name decides last, so that siblings agree. */
static bool
is_better_claim(const struct claim *a, const struct claim *b)
{
    if (a->is_established != b->is_established) {
        return a->is_established;
    }
    return a->merges != b->merges ? b->merges : span_compare(a->origin, b->origin) < 0;
}

static void
claim_name(struct import *import, struct span origin, bool merges)
{
    const struct claim claim = { origin, find_established(import, origin) != NULL, merges };
    if (import->holder.origin.size == 0 || is_better_claim(&claim, &import->holder)) {
        import->holder = claim;
    }
}

/* A name stays with its origin over our restart, and while a sibling advertises it in our place. false: no memory. */
static bool
claim_for_sightings(struct import *import)
{
    LIST_EACH (const struct service_sighting, sighting, &import->name->sightings, in_name) {
        if (!note_established(import, sighting)) {
            return false;
        }
        if (sighting->kind == SERVICE_SIGHTING_AWAITED ||
            (sighting->kind == SERVICE_SIGHTING_SIBLING &&
                service_siblings_cover_partner(import->bridge, sighting->origin))) {
            claim_name(import, sighting->origin, false);
        }
    }
    return true;
}

/* ---- Offers ---- */

/* A short lifetime costs every server refreshes, and a long one outlives a killed bridge. */
static enum service_caveat
limit_lifetime(struct service_record *record, uint64_t least_ns)
{
    if (record->ttl_ns > MEMBER_TTL_NS) {
        record->ttl_ns = 0;
        return SERVICE_TTL_LOWERED;
    }
    if (record->ttl_ns > 0 && record->ttl_ns < least_ns) {
        record->ttl_ns = least_ns < MEMBER_TTL_NS ? least_ns : 0;
        return SERVICE_TTL_RAISED;
    }
    return SERVICE_INTACT;
}

static bool
is_left_to_sibling(const struct service_candidate *candidate)
{
    return candidate->copy->session->services.table.standing.is_covered;
}

/* The candidate is chosen. */
static struct provider
make_provider(struct import *import, const struct service_candidate *candidate)
{
    const struct service_copy *copy = candidate->copy;
    struct provider provider = {
        .record = candidate->record,
        .origin = service_origin(copy->facts),
        .merges = copy->merges,
    };
    if (is_left_to_sibling(candidate)) {
        const struct established *known = find_established(import, provider.origin);
        if (known != NULL && known->is_at_sibling) {
            claim_name(import, provider.origin, false);
        }
        return provider;
    }
    provider.candidate = candidate;
    provider.caveat =
        limit_lifetime(provider.record, copy->session->services.table.standing.ttl_least_ns);
    if (!copy->merges && import->name->short_name->local_count > 0) {
        provider.result = SERVICE_LOCAL_NAME;
    } else {
        claim_name(import, provider.origin, copy->merges);
    }
    return provider;
}

static struct offer *
find_offer(struct import *import, const struct item_key *key)
{
    return map_find(&import->by_key, item_key_hash(&import->bridge->hash_key, key), key);
}

/* Providers come in the order of compare_providers(). */
static enum service_result
add_offer(struct import *import, struct provider *provider)
{
    struct service_record *record = provider->record;
    if (!provider->merges && !provider->holds_name) {
        return SERVICE_OTHER_PARTNER;
    }
    struct offer *known = find_offer(import, &record->key);
    if (known != NULL && record->priority > known->record.priority) {
        return SERVICE_STANDBY;
    }
    if (known != NULL && !service_has_same_attributes(record, &known->record)) {
        record->key.variant = service_variant(record);
        known = find_offer(import, &record->key);
    }
    if (known != NULL) {
        /* Two variants may have one number. */
        bool joins = service_has_same_attributes(record, &known->record) &&
                     add_targets(import, known, &record->targets);
        provider->offer = joins ? known : NULL;
        return joins ? SERVICE_PASSED : SERVICE_NO_ROOM;
    }
    struct offer fresh = { .record = *record, .origin = provider->origin, .next = import->offers };
    fresh.size = compose(import->bridge, &fresh).size + ITEM_EXTRA_SIZE;
    struct offer *offer = arena_take(import->arena, sizeof(*offer));
    /* The origin is one more tag. */
    if (offer == NULL || fresh.size > ITEM_SIZE_MAX ||
        record->tags.count == CLUSTER_LIST_COUNT_MAX) {
        return SERVICE_NO_ROOM;
    }
    *offer = fresh;
    if (!map_insert(
            &import->by_key, item_key_hash(&import->bridge->hash_key, &record->key), offer)) {
        return SERVICE_NO_ROOM;
    }
    import->offers = provider->offer = offer;
    return SERVICE_PASSED;
}

/* The first provider of a service has the record without a variant. */
static int
compare_providers(const void *first, const void *second)
{
    const struct provider *a = first;
    const struct provider *b = second;
    if (a->record->priority != b->record->priority) {
        return a->record->priority < b->record->priority ? -1 : 1;
    }
    if (a->holds_name != b->holds_name) {
        return a->holds_name ? -1 : 1;
    }
    if (a->record->weight != b->record->weight) {
        return a->record->weight > b->record->weight ? -1 : 1;
    }
    int order = span_compare(a->origin, b->origin);
    return order != 0 ? order : span_compare(a->record->json, b->record->json);
}

/* false: no memory. */
static bool
add_offers(struct import *import)
{
    const struct service_choice *choice = &import->choice;
    const void **sorted = arena_take(import->arena, choice->count * sizeof(*sorted));
    size_t count = 0;
    import->providers = arena_take(import->arena, choice->count * sizeof(*import->providers));
    if (sorted == NULL || import->providers == NULL) {
        return false;
    }
    for (size_t i = 0; i < choice->count && !import->bridge->services.has_left_names; i++) {
        if (choice->candidates[i].record != NULL) {
            import->providers[i] = make_provider(import, &choice->candidates[i]);
        }
    }
    for (size_t i = 0; i < choice->count; i++) {
        struct provider *provider = &import->providers[i];
        if (provider->candidate != NULL && provider->result == SERVICE_PASSED) {
            provider->holds_name = span_equal(import->holder.origin, provider->origin);
            sorted[count++] = provider;
        }
    }
    order_sort(sorted, count, compare_providers);
    for (size_t i = 0; i < count; i++) {
        struct provider *provider = (struct provider *)(uintptr_t)sorted[i];
        provider->result = add_offer(import, provider);
    }
    return true;
}

/* A link pays only for its own new copies, since others may have changed a merged advertisement. */
static void
charge(struct bridge *bridge, const struct service_candidate *candidate, struct offer *offer)
{
    struct link *link = candidate->copy->session->link;
    if (offer != NULL && offer->is_changed && offer->charged != link) {
        offer->charged = link;
        service_pace_charge(
            bridge, link, 1 + (offer->size - ITEM_EXTRA_SIZE) / SERVICE_CHANGE_SIZE);
    } else if (candidate->has_changed_route) {
        service_pace_charge(
            bridge, link, 1 + candidate->copy->facts->json.size / SERVICE_CHANGE_SIZE);
    }
}

static void
note_results(const struct import *import)
{
    for (size_t i = 0; i < import->choice.count; i++) {
        const struct service_candidate *candidate = &import->choice.candidates[i];
        struct service_copy *copy = candidate->copy;
        uint8_t result = SERVICE_OTHER_PATH;
        if (candidate->chosen != NULL) {
            const struct provider *provider =
                &import->providers[candidate->chosen - import->choice.candidates];
            result = provider->candidate == NULL ? SERVICE_HIDDEN : (uint8_t)provider->result;
            copy->caveat = (uint8_t)(copy->resolves ? provider->caveat : SERVICE_NOT_IN_DNS);
        }
        service_copy_set_result(
            import->bridge, copy, is_left_to_sibling(candidate) ? SERVICE_HIDDEN : result);
        if (copy->is_new) {
            charge(import->bridge, candidate, import->providers[i].offer);
        }
        copy->is_new = false;
    }
}

/* false: there is no room for it now. */
static bool
advertise(struct bridge *bridge, struct offer *offer)
{
    struct span members = compose(bridge, offer);
    struct item_key key = offer->record.key;
    key.node_id = bridge->config.member.url;
    const struct item *known = items_find(member_items(bridge->member), &key);
    if (bridge->out.overflowed) {
        return false;
    }
    /* An item is its members without the closing brace, a comma, and more. */
    if (known != NULL && member_item_ttl_ns(known) == offer->record.ttl_ns &&
        known->is.json.size > members.size && known->is.json.data[members.size - 1] == ',' &&
        span_starts_with(known->is.json, span_part(members, 0, members.size - 1))) {
        return true;
    }
    enum items_result result =
        member_advertise(bridge->member, ITEM_SERVICE, members, offer->record.ttl_ns);
    offer->is_changed = result == ITEMS_OK;
    if (result != ITEMS_OK) {
        LOG_WARN(bridge->log, "service.not_advertised", LOG_SPAN("service", offer->record.service),
            LOG_SPAN("federation", offer->origin), LOG_TEXT("reason", items_result_name(result)));
        (void)member_unadvertise(bridge->member, &key);
    }
    return result != ITEMS_FULL;
}

static void
withdraw_others(struct import *import)
{
    LIST_EACH (const struct service_sighting, sighting, &import->name->sightings, in_name) {
        if (sighting->kind == SERVICE_SIGHTING_OWN && sighting->item != NULL) {
            struct item_key key = sighting->item->is.key;
            key.node_id = SPAN_NONE;
            if (find_offer(import, &key) == NULL) {
                (void)member_unadvertise(import->bridge->member, &key);
            }
        }
    }
}

/* false: memory or room ran out, and some advertisements are as they were. */
static bool
settle_name(struct bridge *bridge, struct service_name *name, struct arena *arena)
{
    struct import import = { .bridge = bridge, .arena = arena, .name = name };
    uint64_t denied = bridge->mem.denied;
    map_init_by_text(&import.established, &bridge->mem, offsetof(struct established, origin));
    map_init(&import.by_key, &bridge->mem, has_key);
    /* A record that found no memory has not gone. */
    bool has_offers = service_choose(bridge, name, arena, &import.choice) &&
                      claim_for_sightings(&import) && add_offers(&import) &&
                      bridge->mem.denied == denied;
    bool whole = has_offers;
    if (has_offers) {
        withdraw_others(&import);
    }
    for (struct offer *offer = import.offers; offer != NULL && whole; offer = offer->next) {
        whole = (offer->merged == NULL || drop_repeated_targets(bridge, offer)) &&
                advertise(bridge, offer);
    }
    if (has_offers) {
        note_results(&import);
    }
    map_destroy(&import.established);
    map_destroy(&import.by_key);
    return whole && bridge->mem.denied == denied;
}

/* false: some names stay marked. */
static bool
settle_marked_names(struct bridge *bridge)
{
    struct list *marked = &bridge->services.marked_names;
    struct list failed;
    struct arena arena;
    list_init(&failed);
    arena_init(&arena, &bridge->mem);
    while (!list_empty(marked)) {
        struct service_name *name = LIST_FIRST(struct service_name, marked, in_marked);
        list_remove(&name->in_marked);
        if (settle_name(bridge, name, &arena)) {
            service_names_free_unused(bridge, name);
        } else {
            list_move(&failed, &name->in_marked);
        }
        arena_reset(&arena);
    }
    arena_destroy(&arena);
    list_move_all(marked, &failed);
    return list_empty(marked);
}

/* ---- Leftovers ---- */

static bool
is_awaited(struct leftovers *leftovers, struct span origin)
{
    uint64_t hash = hash_bytes(&leftovers->bridge->hash_key, origin);
    struct awaited *known = map_find(&leftovers->origins, hash, &origin);
    if (known != NULL) {
        return known->is_awaited;
    }
    const struct awaited answer = { arena_copy(&leftovers->arena, origin),
        service_pace_awaits_origin(leftovers->bridge, origin) };
    known = answer.origin.data == NULL ? NULL : arena_take(&leftovers->arena, sizeof(*known));
    if (known == NULL) {
        return true;
    }
    *known = answer;
    /* Without memory, the leftover stays for the next pass. */
    return !map_insert(&leftovers->origins, hash, known) || answer.is_awaited;
}

/* For member_sweep_services(), and keeps all: each becomes a sighting. */
static bool
add_leftover(void *owner, struct span json)
{
    struct leftovers *leftovers = owner;
    struct bridge *bridge = leftovers->bridge;
    const struct service_record *record = service_parse(bridge, json, &leftovers->arena);
    struct leftover *leftover = arena_take(&leftovers->arena, sizeof(*leftover));
    struct service_name *name =
        record == NULL || leftover == NULL ? NULL : service_names_ensure(bridge, record->service);
    if (name != NULL) {
        leftover->sighting = (struct service_sighting){
            .name = name,
            .origin = arena_copy(&leftovers->arena, record->origin),
            .kind = is_awaited(leftovers, record->origin) ? SERVICE_SIGHTING_AWAITED
                                                          : SERVICE_SIGHTING_LEFTOVER,
        };
        list_push(&name->sightings, &leftover->sighting.in_name);
        service_mark_name(bridge, name);
        leftover->next = leftovers->first;
        leftovers->first = leftover;
    }
    return true;
}

/* For member_sweep_services(). */
static bool
may_return(void *owner, struct span json)
{
    struct leftovers *leftovers = owner;
    const struct service_record *record = service_parse(leftovers->bridge, json, &leftovers->arena);
    return record == NULL || is_awaited(leftovers, record->origin);
}

bool
service_import_marked(struct bridge *bridge)
{
    struct leftovers leftovers = { .bridge = bridge };
    uint64_t denied = bridge->mem.denied;
    arena_init(&leftovers.arena, &bridge->mem);
    map_init_by_text(&leftovers.origins, &bridge->mem, offsetof(struct awaited, origin));
    member_sweep_services(bridge->member, add_leftover, &leftovers);
    bool whole = bridge->mem.denied == denied && settle_marked_names(bridge);
    /* The next pass settles these names again, with the leftovers that remain. */
    for (struct leftover *leftover = leftovers.first; leftover != NULL; leftover = leftover->next) {
        list_remove(&leftover->sighting.in_name);
        service_mark_name(bridge, leftover->sighting.name);
    }
    if (whole && !service_lists_has_open_page(bridge)) {
        member_sweep_services(bridge->member, may_return, &leftovers);
    }
    map_destroy(&leftovers.origins);
    arena_destroy(&leftovers.arena);
    return whole && bridge->mem.denied == denied;
}
