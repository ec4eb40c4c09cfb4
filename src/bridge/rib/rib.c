/* SPDX-License-Identifier: Apache-2.0 */
/* rib.c - birth and death of the RIB. */
#include "bridge/rib/rib.h"

#include <string.h>

#include "bridge/rib/rib_state.h"

/* Links may come later, and lists point into them: there is room for all from the beginning. Never 0. */
static size_t
links_size(const struct rib_config *config)
{
    uint32_t count =
        config->link_count > config->link_room ? config->link_count : config->link_room;
    return (count + (size_t)1) * sizeof(struct rib_link);
}

static bool
name_same(const void *item, const void *key)
{
    const struct rib_name *name = item;
    return span_equal(identity_name(name->identity), *(const struct span *)key);
}

/* Providers of one service may differ in preference, lifetime and timeout. */
static bool
service_same(const void *item, const void *key)
{
    struct advertisement facts = kept_view(&((const struct rib_service *)item)->facts);
    const struct advertisement *other = key;
    facts.preference = other->preference;
    facts.ttl_ns = other->ttl_ns;
    facts.timeout_ms = other->timeout_ms;
    return rib_advertisement_equal(&facts, other);
}

static bool
export_same(const void *item, const void *key)
{
    const struct rib_export *exported = item;
    const struct kept *out = &exported->out;
    const struct rib_export_key *wanted = key;
    if (wanted->name_only) {
        return span_equal(identity_name(out->identity), wanted->out->identity.name) &&
               (wanted->other_than.size == 0 ||
                   !span_equal(identity_name(exported->source), wanted->other_than));
    }
    return rib_kept_is_one(out, wanted->out);
}

static bool
offer_same(const void *item, const void *key)
{
    return rib_kept_is_one(&((const struct rib_offer *)item)->key, key);
}

/* NULL: no memory. */
static struct rib_session *
create_session(struct rib *rib, uint32_t id)
{
    struct mem *mem = rib->config.mem;
    struct rib_session *session = mem_take(mem, sizeof(*session));
    if (session == NULL) {
        return NULL;
    }
    session->id = id;
    map_init_by_number(&session->imports, mem, offsetof(struct rib_import, route_id));
    map_init_by_number(&session->parts, mem, offsetof(struct rib_import, route_id));
    list_init(&session->announcing.changes);
    list_init(&session->announcing.withdrawals);
    heap_init(&session->announcing.paced, mem);
    session->announcing.session = 1; /* of which no export is yet */
    session->announcing.epoch = 1;
    list_init(&session->hearing.imports);
    session->hearing.expire_at = INSTANT_NEVER;
    list_init(&session->reporting.rejected);
    list_init(&session->blocked);
    map_init_by_number(&session->flaps, mem, offsetof(struct rib_flaps, route_id));
    list_init(&session->gone);
    return session;
}

bool
rib_add_session(struct rib *rib, uint32_t link)
{
    struct rib_link *owner = &rib->links[link];
    uint32_t number = owner->session_count;
    CHECK(number < LINK_SESSIONS_MAX);
    if (owner->sessions[number] == NULL) {
        owner->sessions[number] = create_session(rib, session_id(link, number));
    }
    if (owner->sessions[number] == NULL) {
        return false;
    }
    owner->session_count++;
    if (number > 0) {
        rib_end_announcing(rib, session_id(link, number));
    }
    return true;
}

/* Everything of a link that does not depend on its policy. false: no memory. */
static bool
init_link(struct rib *rib, uint32_t index)
{
    struct mem *mem = rib->config.mem;
    struct rib_link *link = &rib->links[index];
    map_init(&link->exports, mem, export_same);
    map_init_by_number(&link->routes, mem, offsetof(struct rib_export, route_id));
    list_init(&link->in_order);
    list_init(&link->waiting);
    rib_policies_init_link(rib, index);
    rib_slots_init(rib, index);
    return rib_add_session(rib, index);
}

/* Its imports and exports are freed. */
static void
destroy_link(struct rib *rib, uint32_t index)
{
    struct rib_link *link = &rib->links[index];
    for (uint32_t i = 0; i < LINK_SESSIONS_MAX && link->sessions[i] != NULL; i++) {
        struct rib_session *session = link->sessions[i];
        rib_damping_clear(rib, session);
        rib_report_destroy(rib, session);
        heap_destroy(&session->announcing.paced);
        map_destroy(&session->flaps);
        map_destroy(&session->imports);
        map_destroy(&session->parts);
        mem_give(rib->config.mem, session, sizeof(*session));
    }
    rib_slots_destroy(rib, index);
    map_destroy(&link->exports);
    map_destroy(&link->routes);
}

struct rib *
rib_create(const struct rib_config *config)
{
    CHECK(config->link_count <= RIB_LINKS_MAX);
    CHECK(config->link_room <= RIB_LINKS_MAX);
    struct mem *mem = config->mem;
    struct rib *rib = mem_take(mem, sizeof(*rib));
    struct rib_link *links = mem_take(mem, links_size(config));
    if (rib == NULL || links == NULL) {
        mem_give(mem, rib, rib == NULL ? 0 : sizeof(*rib));
        mem_give(mem, links, links == NULL ? 0 : links_size(config));
        return NULL;
    }
    rib->config = *config;
    rib->links = links;
    arena_init(&rib->scratch, mem);
    arena_init(&rib->candidate_scratch, mem);
    arena_init(&rib->transit_scratch, mem);
    map_init(&rib->services, mem, service_same);
    map_init(&rib->names, mem, name_same);
    map_init(&rib->offers, mem, offer_same);
    kept_table_init(&rib->kept, mem, config->hash_key);
    for (size_t kind = 0; kind < COUNT_OF(rib->events); kind++) {
        fifo_init(&rib->events[kind], mem);
    }
    list_init(&rib->offer_changes);
    list_init(&rib->offers_waiting);
    list_init(&rib->transit_changes);
    heap_init(&rib->flaps_due, mem);
    bool is_complete = true;
    for (uint32_t i = 0; i < config->link_count; i++) {
        is_complete = init_link(rib, i) && is_complete;
    }
    if (!is_complete || !rib_policies_init(rib)) {
        rib_free(rib);
        return NULL;
    }
    return rib;
}

void
rib_use_catalog(struct rib *rib, const struct catalog *catalog)
{
    rib->catalog = catalog;
}

bool
rib_add_link(struct rib *rib)
{
    rib->changes++;
    uint32_t link = rib->config.link_count;
    CHECK(link < rib->config.link_room);
    rib->links[link].retired = true;
    if (!init_link(rib, link) || !rib_slots_reserve(rib, link)) {
        destroy_link(rib, link);
        rib->links[link] = (struct rib_link){ .policy = NULL };
        return false;
    }
    rib->config.link_count++;
    return true;
}

void
rib_retire_link(struct rib *rib, uint32_t link)
{
    rib->changes++;
    rib_retire_announcing(rib, link);
    rib->links[link].retired = true;
    RIB_EACH_SESSION (rib, link, session) {
        session->damped = false;
        session->doubted = false;
        session->unreachable = false;
    }
}

static void
clear_events(struct rib_link_counts *counts)
{
    memset(counts->prunes, 0, sizeof(counts->prunes));
    memset(counts->rejects, 0, sizeof(counts->rejects));
}

void
rib_renew_link(struct rib *rib, uint32_t link)
{
    rib->changes++;
    CHECK(rib_link_is_empty(rib, link));
    RIB_EACH_SESSION (rib, link, session) {
        session->bridge_size = 0;
        clear_events(&session->counts);
        rib_damping_clear(rib, session);
    }
    rib->links[link].session_count = 1;
    rib->links[link].retired = false;
    rib->links[link].first_event = rib_take_event_number(rib) + 1;
    rib->links[link].distance = 0;
    clear_events(&rib->links[link].counts);
}

bool
rib_link_is_empty(const struct rib *rib, uint32_t link)
{
    const struct rib_link *port = &rib->links[link];
    return port->policy == NULL && port->old == NULL && port->left == 0 &&
           port->routes.count == 0 && port->counts.table[POLICY_LIMIT_FUNCTIONS] == 0;
}

void
rib_free(struct rib *rib)
{
    if (rib == NULL) {
        return;
    }
    struct mem *mem = rib->config.mem;
    rib_free_exports(rib);
    rib_free_offers(rib);
    rib_free_imports(rib);
    size_t cursor = 0;
    for (struct rib_name *name; (name = map_next(&rib->names, &cursor)) != NULL;) {
        rib_name_free(rib, name);
    }
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        destroy_link(rib, i);
    }
    heap_destroy(&rib->flaps_due);
    rib_numbers_destroy(rib);
    map_destroy(&rib->services);
    map_destroy(&rib->names);
    map_destroy(&rib->offers);
    kept_table_destroy(&rib->kept);
    rib_policies_destroy(rib);
    for (size_t kind = 0; kind < COUNT_OF(rib->events); kind++) {
        fifo_destroy(&rib->events[kind]);
    }
    arena_destroy(&rib->scratch);
    arena_destroy(&rib->candidate_scratch);
    arena_destroy(&rib->transit_scratch);
    mem_give(mem, rib->links, links_size(&rib->config));
    mem_give(mem, rib, sizeof(*rib));
}
