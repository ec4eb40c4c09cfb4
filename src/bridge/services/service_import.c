/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_import.c - the records of all links become our advertisements.
 *
 * Remote providers with one name, protocol and port become one record for each set of attributes, with the targets of those that have the best priority.
 * DNS answers a short name from every namespace, so an import must not have that of a local service.
 *
 * Of the partners that bring one name, it stays with the one for which it is advertised. No choice depends on the order of links.
 */
#include "base/order.h"
#include "bridge/services/service_link.h"
#include "bridge/services/service_lists.h"
#include "bridge/services/service_pace.h"
#include "bridge/services/service_record.h"
#include "bridge/services/service_siblings.h"

/* An advertisement counts against its link's pace once more for each so many bytes. */
#define CHANGE_SIZE ((size_t)1024)

/* The size of a catalog item beyond its record: node, cluster and times. */
#define ITEM_EXTRA_SIZE (3 * NAME_SIZE_MAX)

/* A record is refreshed three times in its life. So these two keep a link below 100 refreshes a second. */
#define TTL_STEP_NS      (5 * SEC_NS)
#define TTL_STEP_RECORDS 128u

struct offer {
    struct service_record record;
    struct span origin;
    size_t size; /* of its item, at most */
    struct offer *next;
    struct span *merged; /* record.targets of several providers, with `room` places; else NULL */
    uint32_t room;
    bool is_changed;                    /* in this pass */
    const struct service_pace *charged; /* last, for that */
};

/* A federation's claim to a name. */
struct claim {
    struct span service;
    struct span origin;
    bool is_established; /* a bridge of our cluster advertises the name for it */
    bool merges;
};

/* A record of a link. Its result is known when all have been added. */
struct judged {
    struct service_crossing crossing;
    enum service_result result;
    struct span origin;
    bool holds_name;
    struct offer *offer;
    struct judged *next;
};

struct import {
    struct bridge *bridge;
    struct arena *arena;
    struct map local_names; /* of struct claim, without an origin */
    struct map established; /* of struct claim, by name and origin */
    struct map holders;     /* the best struct claim to each name */
    struct map by_key;
    struct offer *offers;
    struct judged *judged;
    struct judged **judged_end;
    size_t accepted_count;
    bool lacks_memory; /* for a claim */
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

/* ---- Who holds a name ---- */

static bool
is_same_claim(const void *item, const void *key)
{
    const struct claim *a = item;
    const struct claim *b = key;
    return span_equal(a->service, b->service) && span_equal(a->origin, b->origin);
}

static uint64_t
hash_claim(const struct import *import, const struct claim *claim)
{
    const struct hash_key *secret = &import->bridge->hash_key;
    return hash_fold(secret, hash_bytes(secret, claim->service), claim->origin);
}

static void
insert_claim(struct import *import, struct map *map, uint64_t hash, const struct claim *claim)
{
    struct claim *copy = arena_take(import->arena, sizeof(*copy));
    if (copy != NULL) {
        *copy = *claim;
    }
    import->lacks_memory |= copy == NULL || !map_insert(map, hash, copy);
}

static void
note_established(struct import *import, const struct service_record *record)
{
    const struct claim claim = { .service = record->service, .origin = record->origin };
    uint64_t hash = hash_claim(import, &claim);
    if (map_find(&import->established, hash, &claim) == NULL) {
        insert_claim(import, &import->established, hash, &claim);
    }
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
claim_name(struct import *import, struct claim claim)
{
    uint64_t hash = hash_bytes(&import->bridge->hash_key, claim.service);
    struct claim *holder = map_find(&import->holders, hash, &claim.service);
    claim.is_established =
        map_find(&import->established, hash_claim(import, &claim), &claim) != NULL;
    if (holder == NULL) {
        insert_claim(import, &import->holders, hash, &claim);
    } else if (is_better_claim(&claim, holder)) {
        *holder = claim;
    }
}

/* NULL: no memory. */
static const struct service_record *
read_leftover(struct import *import, struct span json)
{
    struct json_doc doc;
    return json_scan(json, NULL, 0, &import->bridge->tape, &doc, NULL) == JSON_OK
               ? service_read(&doc, 0, import->arena)
               : NULL;
}

/* For member_sweep_services(), and keeps all: a name stays with its holder over our restart. */
static bool
claim_leftover(void *owner, struct span json)
{
    struct import *import = owner;
    const struct service_record *record = read_leftover(import, json);
    if (record != NULL) {
        note_established(import, record);
    }
    if (record != NULL && service_pace_expects_table(import->bridge, record->origin)) {
        claim_name(import, (struct claim){ .service = record->service, .origin = record->origin });
    }
    return true;
}

/* For member_sweep_services(). */
static bool
may_return(void *owner, struct span json)
{
    struct import *import = owner;
    const struct service_record *record = read_leftover(import, json);
    return record == NULL || service_pace_expects_table(import->bridge, record->origin);
}

/* As in DNS, the short name is the first label, however the provider has divided the name. */
static struct span
short_name(const struct service_record *record)
{
    return span_part(record->service, 0, span_find(record->service, '.'));
}

static void
note_local(struct import *import, const struct service_record *record)
{
    const struct claim claim = { .service = short_name(record) };
    uint64_t hash = hash_bytes(&import->bridge->hash_key, claim.service);
    if (record->is_import) {
        note_established(import, record);
    } else if (map_find(&import->local_names, hash, &claim.service) == NULL) {
        insert_claim(import, &import->local_names, hash, &claim);
    }
}

/* ---- Offers ---- */

/* The record is accepted by its rule. */
static enum service_result
add_claim(struct import *import, const struct judged *judged)
{
    const struct service_crossing *crossing = &judged->crossing;
    const struct span name = short_name(&crossing->out);
    if (!crossing->merge && map_find(&import->local_names,
                                hash_bytes(&import->bridge->hash_key, name), &name) != NULL) {
        return SERVICE_LOCAL_NAME;
    }
    claim_name(import, (struct claim){ .service = crossing->out.service,
                           .origin = judged->origin,
                           .merges = crossing->merge });
    import->accepted_count++;
    return SERVICE_PASSED;
}

static struct offer *
find_offer(struct import *import, const struct item_key *key)
{
    return map_find(&import->by_key, item_key_hash(&import->bridge->hash_key, key), key);
}

/* Providers come in the order of compare_providers(). */
static enum service_result
add_offer(struct import *import, struct judged *judged)
{
    const struct service_record *record = &judged->crossing.out;
    if (!judged->crossing.merge && !judged->holds_name) {
        return SERVICE_OTHER_PARTNER;
    }
    struct offer *known = find_offer(import, &record->key);
    if (known != NULL && record->priority > known->record.priority) {
        return SERVICE_STANDBY;
    }
    if (known != NULL && !service_has_same_attributes(record, &known->record)) {
        judged->crossing.out.key.variant = service_variant(record);
        known = find_offer(import, &record->key);
    }
    if (known != NULL) {
        /* Two variants may have one number. */
        bool joins = service_has_same_attributes(record, &known->record) &&
                     add_targets(import, known, &record->targets);
        judged->offer = joins ? known : NULL;
        return judged->offer != NULL ? SERVICE_PASSED : SERVICE_NO_ROOM;
    }
    struct offer fresh = { .record = *record, .origin = judged->origin, .next = import->offers };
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
    import->offers = judged->offer = offer;
    return SERVICE_PASSED;
}

/* The first provider of a service has the record without a variant. */
static int
compare_providers(const void *first, const void *second)
{
    const struct judged *a = first;
    const struct judged *b = second;
    if (a->crossing.out.priority != b->crossing.out.priority) {
        return a->crossing.out.priority < b->crossing.out.priority ? -1 : 1;
    }
    if (a->holds_name != b->holds_name) {
        return a->holds_name ? -1 : 1;
    }
    if (a->crossing.out.weight != b->crossing.out.weight) {
        return a->crossing.out.weight > b->crossing.out.weight ? -1 : 1;
    }
    int order = span_compare(a->origin, b->origin);
    return order != 0 ? order : span_compare(a->crossing.out.json, b->crossing.out.json);
}

static void
add_offers(struct import *import)
{
    const void **sorted = arena_take(import->arena, import->accepted_count * sizeof(*sorted));
    size_t count = 0;
    for (struct judged *judged = import->judged; judged != NULL; judged = judged->next) {
        const struct span *service = &judged->crossing.out.service;
        const struct claim *holder =
            map_find(&import->holders, hash_bytes(&import->bridge->hash_key, *service), service);
        judged->holds_name = holder != NULL && span_equal(holder->origin, judged->origin);
        if (judged->result == SERVICE_PASSED && sorted != NULL && holder != NULL) {
            sorted[count++] = judged;
        } else if (judged->result == SERVICE_PASSED) {
            judged->result = SERVICE_NO_ROOM;
        }
    }
    order_sort(sorted, count, compare_providers);
    for (size_t i = 0; i < count; i++) {
        struct judged *judged = (struct judged *)(uintptr_t)sorted[i];
        judged->result = add_offer(import, judged);
    }
}

static bool
is_short_lived(const struct judged *judged)
{
    uint64_t ttl_ns = judged->crossing.out.ttl_ns;
    return judged->result == SERVICE_PASSED && ttl_ns > 0 && ttl_ns < MEMBER_TTL_NS;
}

/* Bound the lifetimes of one link's records. A short one costs every server refreshes, and a long one outlives a killed bridge. */
static void
limit_lifetimes(struct judged *first)
{
    uint64_t count = 0;
    for (const struct judged *judged = first; judged != NULL; judged = judged->next) {
        count += is_short_lived(judged) ? 1 + judged->crossing.out.json.size / CHANGE_SIZE : 0;
    }
    uint64_t least_ns = TTL_STEP_NS * (1 + count / TTL_STEP_RECORDS);
    for (struct judged *judged = first; judged != NULL; judged = judged->next) {
        struct service_crossing *crossing = &judged->crossing;
        enum service_caveat caveat = SERVICE_INTACT;
        if (is_short_lived(judged) && crossing->out.ttl_ns < least_ns) {
            crossing->out.ttl_ns = least_ns < MEMBER_TTL_NS ? least_ns : 0;
            caveat = SERVICE_TTL_RAISED;
        } else if (crossing->out.ttl_ns > MEMBER_TTL_NS) {
            crossing->out.ttl_ns = 0;
            caveat = SERVICE_TTL_LOWERED;
        }
        crossing->caveat = crossing->caveat == SERVICE_INTACT ? caveat : crossing->caveat;
    }
}

static void
import_link(struct import *import, uint32_t session)
{
    struct bridge *bridge = import->bridge;
    struct link_services *services = service_state(bridge, session);
    struct service_side *side = &services->sides[POLICY_IMPORT];
    struct json_doc doc;
    enum json_result scanned =
        json_scan(buf_span(&services->heard), NULL, 0, &bridge->tape, &doc, NULL);
    if (scanned != JSON_OK || json_kind_of(&doc, 0) != JSON_KIND_ARRAY) {
        side->counts[scanned == JSON_NO_MEMORY ? SERVICE_NO_ROOM : SERVICE_INVALID]++;
        return;
    }
    uint32_t count = 0;
    struct judged **first = import->judged_end;
    JSON_EACH_ITEM (&doc, 0, item) {
        const struct service_record *record =
            ++count > SERVICES_MAX ? NULL : service_read(&doc, item, import->arena);
        struct judged *judged = record == NULL ? NULL : arena_take(import->arena, sizeof(*judged));
        if (judged == NULL) {
            side->counts[SERVICE_NO_ROOM]++;
            continue;
        }
        judged->crossing = (struct service_crossing){
            .session = session, .direction = POLICY_IMPORT, .record = record
        };
        judged->origin = service_federation(bridge, session);
        judged->result = service_judge(bridge, &judged->crossing, import->arena);
        judged->result =
            judged->result == SERVICE_PASSED ? add_claim(import, judged) : judged->result;
        *import->judged_end = judged;
        import->judged_end = &judged->next;
    }
    limit_lifetimes(*first);
}

/* A bridge that cannot be reached cannot withdraw a record. So its table counts only while no other one of the link is current. */
static bool
is_table_in_effect(const struct session *session)
{
    bool is_superseded = false;
    LINK_EACH_SESSION (session->link, other) {
        is_superseded = is_superseded || service_table_is_current(other);
    }
    return service_table_is_current(session) ||
           (session->services.heard.size > 0 && !is_superseded);
}

/* A federation keeps its names while a sibling advertises its records in our place. */
static void
claim_for_sibling(struct import *import, const struct service_record *locals, struct span origin)
{
    for (const struct service_record *record = locals; record != NULL; record = record->next) {
        if (record->is_import && span_equal(record->origin, origin)) {
            claim_name(import, (struct claim){ .service = record->service, .origin = origin });
        }
    }
}

/* A link pays for the changed advertisements that have its records, but only with a new table: others may have changed a merged one. */
static void
note_results(const struct import *import)
{
    for (const struct judged *judged = import->judged; judged != NULL; judged = judged->next) {
        struct offer *offer = judged->offer;
        const struct service_pace *pace = service_pace_of(import->bridge, judged->crossing.session);
        if (offer != NULL && offer->is_changed && offer->charged != pace &&
            service_state(import->bridge, judged->crossing.session)->is_table_new) {
            offer->charged = pace;
            service_pace_charge(import->bridge, judged->crossing.session,
                1 + (offer->size - ITEM_EXTRA_SIZE) / CHANGE_SIZE);
        }
        service_note(import->bridge, &judged->crossing, judged->result);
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
    struct member *member = import->bridge->member;
    struct span url = import->bridge->config.member.url;
    const struct item *item = items_next_of_node(member_items(member), url, NULL);
    while (item != NULL) {
        struct item_key key = item->is.key;
        item = items_next_of_node(member_items(member), url, item);
        key.node_id = SPAN_NONE;
        if (key.kind == ITEM_SERVICE && find_offer(import, &key) == NULL) {
            (void)member_unadvertise(member, &key);
        }
    }
}

bool
service_import_all(struct bridge *bridge, const struct service_record *locals, struct arena *arena)
{
    struct import import = { .bridge = bridge, .arena = arena };
    uint64_t denied = bridge->mem.denied;
    import.judged_end = &import.judged;
    map_init_by_text(&import.local_names, &bridge->mem, offsetof(struct claim, service));
    map_init_by_text(&import.holders, &bridge->mem, offsetof(struct claim, service));
    map_init(&import.established, &bridge->mem, is_same_claim);
    map_init(&import.by_key, &bridge->mem, has_key);
    for (const struct service_record *local = locals; local != NULL; local = local->next) {
        note_local(&import, local);
    }
    member_sweep_services(bridge->member, claim_leftover, &import);
    /* A bridge that stops for good takes its records back while it is still connected. */
    bool imports = bridge->stop.phase == STOP_NONE || bridge->stop.grace_ns > 0;
    BRIDGE_EACH_SESSION (bridge, session) {
        if (!imports || !is_table_in_effect(session)) {
            continue;
        }
        if (service_siblings_cover(bridge, session)) {
            claim_for_sibling(&import, locals, link_federation(session->link));
        } else {
            import_link(&import, session->id);
        }
    }
    add_offers(&import);
    /* A record that found no memory has not gone. */
    bool whole = !import.lacks_memory && bridge->mem.denied == denied;
    if (whole) {
        withdraw_others(&import);
    }
    for (struct offer *offer = import.offers; offer != NULL && whole; offer = offer->next) {
        whole = (offer->merged == NULL || drop_repeated_targets(bridge, offer)) &&
                advertise(bridge, offer);
    }
    note_results(&import);
    BRIDGE_EACH_SESSION (bridge, session) {
        service_state(bridge, session->id)->is_table_new &= !whole;
    }
    if (whole && !service_lists_has_open_page(bridge)) {
        member_sweep_services(bridge->member, may_return, &import);
    }
    map_destroy(&import.local_names);
    map_destroy(&import.holders);
    map_destroy(&import.established);
    map_destroy(&import.by_key);
    return whole && bridge->mem.denied == denied;
}
