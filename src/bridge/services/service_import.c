/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_import.c - the records of all links become our advertisements.
 *
 * A node can advertise one record for each name, protocol and port, so far providers that share them become one record with the
 * targets of those that have the best priority. DNS answers a short name from every namespace, so an import must not have that of a local service.
 */
#include "bridge/services/service_record.h"

/* The size of a catalog item beyond its record: node, cluster and times. */
#define ITEM_EXTRA_SIZE (3 * NAME_SIZE_MAX)

struct offer {
    struct service_record record;
    struct span origin;
    size_t size; /* of its item, at most */
    struct offer *next;
    struct span *merged; /* record.targets of several providers, with `room` places; else NULL */
    uint32_t room;
};

/* A record of a link. Its result is known when all have been added. */
struct judged {
    struct service_crossing crossing;
    enum service_result result;
    const struct offer *offer;
    struct judged *next;
};

struct import {
    struct bridge *bridge;
    struct arena *arena;
    struct map local_names; /* of struct span */
    struct map by_service;  /* the first offer of each name */
    struct map by_key;
    struct offer *offers;
    struct judged *judged;
    struct judged **judged_end;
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
    service_write(&writer, &offer->record, offer->origin);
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

static enum service_result
add_offer(struct import *import, struct judged *judged)
{
    const struct service_crossing *crossing = &judged->crossing;
    const struct hash_key *secret = &import->bridge->hash_key;
    const struct service_record *record = &crossing->out;
    struct span origin = import->bridge->link_federations[crossing->link];
    uint64_t service_hash = hash_bytes(secret, record->service);
    const struct offer *first = map_find(&import->by_service, service_hash, &record->service);
    if (!crossing->merge && map_find(&import->local_names, hash_bytes(secret, record->key.name),
                                &record->key.name) != NULL) {
        return SERVICE_LOCAL_NAME;
    }
    if (!crossing->merge && first != NULL && !span_equal(first->origin, origin)) {
        return SERVICE_OTHER_PARTNER;
    }
    uint64_t key_hash = item_key_hash(secret, &record->key);
    struct offer *known = map_find(&import->by_key, key_hash, &record->key);
    judged->offer = known;
    if (known != NULL && record->priority >= known->record.priority) {
        bool fits = record->priority > known->record.priority ||
                    add_targets(import, known, &record->targets);
        return fits ? SERVICE_PASSED : SERVICE_NO_ROOM;
    }
    struct offer fresh = { .record = *record, .origin = origin };
    fresh.next = known != NULL ? known->next : import->offers;
    fresh.size = compose(import->bridge, &fresh).size + ITEM_EXTRA_SIZE;
    struct offer *offer = known != NULL ? known : arena_take(import->arena, sizeof(*offer));
    /* The origin is one more tag. */
    if (offer == NULL || fresh.size > ITEM_SIZE_MAX ||
        record->tags.count == CLUSTER_LIST_COUNT_MAX) {
        return SERVICE_NO_ROOM;
    }
    *offer = fresh;
    if (known == NULL &&
        ((first == NULL && !map_insert(&import->by_service, service_hash, offer)) ||
            !map_insert(&import->by_key, key_hash, offer))) {
        return SERVICE_NO_ROOM;
    }
    import->offers = known == NULL ? offer : import->offers;
    judged->offer = offer;
    return SERVICE_PASSED;
}

static void
import_link(struct import *import, uint32_t link)
{
    struct bridge *bridge = import->bridge;
    struct link_services *services = &bridge->ports[link].services;
    struct service_side *side = &services->sides[POLICY_IMPORT];
    struct json_doc doc;
    enum json_result scanned =
        json_scan(buf_span(&services->heard), NULL, 0, &bridge->tape, &doc, NULL);
    if (scanned != JSON_OK || json_kind_of(&doc, 0) != JSON_KIND_ARRAY) {
        side->counts[scanned == JSON_NO_MEMORY ? SERVICE_NO_ROOM : SERVICE_INVALID]++;
        return;
    }
    uint32_t count = 0;
    JSON_EACH_ITEM (&doc, 0, item) {
        const struct service_record *record =
            ++count > SERVICES_MAX ? NULL : service_read(&doc, item, import->arena);
        struct judged *judged = record == NULL ? NULL : arena_take(import->arena, sizeof(*judged));
        if (judged == NULL) {
            side->counts[SERVICE_NO_ROOM]++;
            continue;
        }
        judged->crossing =
            (struct service_crossing){ .link = link, .direction = POLICY_IMPORT, .record = record };
        judged->result = service_judge(bridge, &judged->crossing, import->arena);
        judged->result =
            judged->result == SERVICE_PASSED ? add_offer(import, judged) : judged->result;
        *import->judged_end = judged;
        import->judged_end = &judged->next;
    }
}

static void
note_results(const struct import *import)
{
    for (const struct judged *judged = import->judged; judged != NULL; judged = judged->next) {
        bool is_standby = judged->result == SERVICE_PASSED &&
                          judged->crossing.out.priority > judged->offer->record.priority;
        service_note(
            import->bridge, &judged->crossing, is_standby ? SERVICE_STANDBY : judged->result);
    }
}

/* false: there is no room for it now. */
static bool
advertise(struct bridge *bridge, const struct offer *offer)
{
    struct span members = compose(bridge, offer);
    struct item_key key = offer->record.key;
    key.node_id = bridge->config.member.url;
    const struct item *known = items_find(member_items(bridge->member), &key);
    if (bridge->out.overflowed) {
        return false;
    }
    /* An item is its members without the closing brace, a comma, and more. */
    if (known != NULL && known->is.json.size > members.size &&
        known->is.json.data[members.size - 1] == ',' &&
        span_starts_with(known->is.json, span_part(members, 0, members.size - 1))) {
        return true;
    }
    enum items_result result = member_advertise(bridge->member, ITEM_SERVICE, members, 0);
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
    struct member *member = import->bridge->member;
    struct span url = import->bridge->config.member.url;
    const struct item *item = items_next_of_node(member_items(member), url, NULL);
    while (item != NULL) {
        struct item_key key = item->is.key;
        item = items_next_of_node(member_items(member), url, item);
        key.node_id = SPAN_NONE;
        if (key.kind == ITEM_SERVICE &&
            map_find(&import->by_key, item_key_hash(&import->bridge->hash_key, &key), &key) ==
                NULL) {
            (void)member_unadvertise(member, &key);
        }
    }
}

bool
service_import_all(struct bridge *bridge, const struct service_record *locals, struct arena *arena)
{
    struct import import = { .bridge = bridge, .arena = arena };
    uint64_t denied = bridge->mem.denied;
    bool whole = true;
    import.judged_end = &import.judged;
    map_init_by_text(&import.local_names, &bridge->mem, 0);
    map_init_by_text(&import.by_service, &bridge->mem, offsetof(struct offer, record.service));
    map_init(&import.by_key, &bridge->mem, has_key);
    for (const struct service_record *local = locals; local != NULL && whole; local = local->next) {
        uint64_t hash = hash_bytes(&bridge->hash_key, local->key.name);
        whole = map_find(&import.local_names, hash, &local->key.name) != NULL ||
                map_insert(&import.local_names, hash, (void *)(uintptr_t)&local->key.name);
    }
    /* A bridge that stops for good takes its records back while it is still connected. */
    bool imports = whole && (bridge->stop.phase == STOP_NONE || bridge->stop.grace_ns > 0);
    for (uint32_t i = 0; imports && i < bridge->config.link_count; i++) {
        if (bridge->ports[i].services.heard.size > 0) {
            import_link(&import, i);
        }
    }
    note_results(&import);
    /* A record that found no memory has not gone. */
    whole = bridge->mem.denied == denied;
    if (whole) {
        withdraw_others(&import);
    }
    for (struct offer *offer = import.offers; offer != NULL && whole; offer = offer->next) {
        whole = (offer->merged == NULL || drop_repeated_targets(bridge, offer)) &&
                advertise(bridge, offer);
    }
    map_destroy(&import.local_names);
    map_destroy(&import.by_service);
    map_destroy(&import.by_key);
    return whole;
}
