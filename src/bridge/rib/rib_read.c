/* SPDX-License-Identifier: Apache-2.0 */
/* rib_read.c - what others read of the RIB: views of what is kept, and walks over the tables. */
#include "bridge/rib/rib_state.h"
#include "policy/policy_overlay.h"

struct advertisement
rib_export_out(const struct rib_export *exported)
{
    return kept_view(&exported->out);
}

bool
rib_export_withdrawn(const struct rib_export *exported)
{
    return list_empty(&exported->slots);
}

struct span
rib_export_source_name(const struct rib_export *exported)
{
    return identity_name(exported->source);
}

struct advertisement
rib_import_in(const struct rib_import *import)
{
    return kept_view(&import->in);
}

struct advertisement
rib_import_announced(const struct rib_import *import)
{
    return kept_view(rib_import_route(import));
}

struct advertisement
rib_import_out(const struct rib_import *import)
{
    return kept_view(&import->out);
}

/* NULL: it is gone. */
static const struct policy *
find_policy(const struct rib_link *port, uint32_t policy_number)
{
    return policy_number == port->policy_number       ? port->policy
           : policy_number + 1 == port->policy_number ? port->old /* it was not judged again yet */
                                                      : NULL;
}

static struct span
rule_id_of(const struct rib_link *port, enum policy_direction direction, uint32_t rule,
    uint32_t policy_number)
{
    const struct policy *policy = find_policy(port, policy_number);
    return policy == NULL ? SPAN_NONE : policy_rule_id(policy, direction, rule);
}

struct span
rib_export_rule_id(const struct rib *rib, const struct rib_export *exported)
{
    return rule_id_of(
        &rib->links[exported->link], POLICY_EXPORT, exported->rule, exported->policy_number);
}

struct span
rib_rule_id(const struct rib *rib, uint32_t link, struct rib_rule rule)
{
    return rule_id_of(&rib->links[link], POLICY_EXPORT, rule.index, rule.policy_number);
}

struct span
rib_charged_rule_id(
    const struct rib *rib, const struct rib_export *exported, struct rib_rule charged)
{
    const struct span id =
        charged.policy_number == 0 ? SPAN_NONE : rib_rule_id(rib, exported->link, charged);
    return id.size > 0 ? id : rib_export_rule_id(rib, exported); /* also if its policy is gone */
}

struct span
rib_import_rule_id(const struct rib *rib, const struct rib_import *import)
{
    if (!import->asked) {
        return SPAN_NONE;
    }
    const struct rib_link *port = rib_link_of(rib, import->session);
    /* A stored unshare has no rule number. */
    const struct policy *policy =
        import->rule == POLICY_NO_RULE ? find_policy(port, import->policy_number) : NULL;
    if (policy != NULL) {
        const struct advertisement in = rib_import_in(import);
        const struct span unshare = policy_overlay_find(policy, POLICY_IMPORT, &in);
        if (unshare.size > 0) {
            return unshare;
        }
    }
    return rule_id_of(port, POLICY_IMPORT, import->rule, import->policy_number);
}

struct function_identity
rib_offer_identity(const struct rib_offer *offer)
{
    return identity_view(offer->key.identity);
}

struct text_list
rib_offer_resources(const struct rib_offer *offer)
{
    return kept_attributes(&offer->key)->resources;
}

const struct rib_counts *
rib_counts(const struct rib *rib)
{
    return &rib->counts;
}

const struct rib_link_counts *
rib_link_counts(const struct rib *rib, uint32_t link)
{
    CHECK(link < rib->config.link_count);
    return &rib->links[link].counts;
}

const struct rib_link_counts *
rib_session_counts(const struct rib *rib, uint32_t session)
{
    return &rib_session_at(rib, session)->counts;
}

struct rib_import *
rib_find_import(const struct rib *rib, uint32_t session, uint64_t route_id)
{
    const struct rib_session *tables = rib_session_at(rib, session);
    uint64_t hash = rib_hash_number(rib, route_id);
    struct rib_import *import = map_find(&tables->imports, hash, &route_id);
    return import != NULL || tables->parts.count == 0 ? import
                                                      : map_find(&tables->parts, hash, &route_id);
}

const struct rib_import *
rib_each_import(const struct rib *rib, uint32_t session, uint64_t *cursor)
{
    return map_scan(&rib_session_at(rib, session)->imports, cursor);
}

struct text_list
rib_export_sources(const struct rib_export *exported, struct arena *arena)
{
    struct text_list sources = { .count = 0 };
    struct span *names = arena_take(arena, RIB_SOURCES_MAX * sizeof(*names));
    if (names == NULL) {
        return sources;
    }
    sources.items = names;
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        struct span name = identity_name(slot->service->facts.identity);
        if (sources.count < RIB_SOURCES_MAX && !text_list_has(&sources, name)) {
            names[sources.count] = name;
            sources.count++;
        }
    }
    return sources;
}

const struct rib_import *
rib_export_import(const struct rib_export *exported)
{
    const struct rib_import *import = NULL;
    LIST_EACH (struct rib_slot, slot, &exported->slots, in_export) {
        const struct rib_service *service = slot->service;
        if (service->import == NULL && !rib_is_stand_in(service)) {
            return NULL;
        }
        import = import == NULL ? service->import : import;
    }
    return import;
}

const struct advertisement *
rib_each_attributes(const struct rib *rib, size_t *cursor)
{
    return kept_next(&rib->kept, cursor);
}

const struct rib_export *
rib_each_export(const struct rib *rib, uint32_t link, uint64_t *cursor)
{
    const struct rib_export *exported;
    do {
        exported = map_scan(&rib->links[link].routes, cursor);
    } while (exported != NULL && rib_export_withdrawn(exported));
    return exported;
}

static bool
is_judged(const struct rib *rib, uint32_t link, const struct rib_service *service)
{
    return rib_flag_get(&rib->links[link], RIB_DENIED, service) ||
           rib_slot_find(rib, link, service) != NULL;
}

bool
rib_each_service(
    const struct rib *rib, uint32_t link, uint64_t *cursor, struct rib_service_view *view)
{
    struct rib_service *service;
    while ((service = map_scan(&rib->services, cursor)) != NULL) {
        if (is_judged(rib, link, service)) {
            *view = rib_view_service(rib, link, service);
            return true;
        }
    }
    return false;
}

bool
rib_each_facts(const struct rib *rib, uint32_t link, size_t *cursor, struct advertisement *facts)
{
    const struct rib_service *service;
    while ((service = map_next(&rib->services, cursor)) != NULL) {
        if (is_judged(rib, link, service)) {
            *facts = kept_view(&service->facts);
            return true;
        }
    }
    return false;
}

bool
rib_each_denied(
    const struct rib *rib, uint32_t link, uint64_t *cursor, struct rib_service_view *view)
{
    struct rib_service *service;
    while ((service = map_scan(&rib->services, cursor)) != NULL) {
        if (rib_flag_get(&rib->links[link], RIB_DENIED, service)) {
            *view = rib_view_service(rib, link, service);
            return true;
        }
    }
    return false;
}

uint64_t
rib_changes(const struct rib *rib)
{
    return rib->changes;
}

uint32_t
rib_export_facts(const struct rib_export *exported, struct advertisement *facts, uint32_t max)
{
    uint32_t count = 0;
    LIST_EACH (struct rib_slot, slot, &exported->slots, in_export) {
        if (count < max) {
            facts[count] = kept_view(&slot->service->facts);
        }
        count++;
    }
    return count;
}

bool
rib_export_includes(const struct rib *rib, const struct rib_export *exported,
    const struct function_endpoint *endpoint)
{
    const struct rib_service *service = rib_service_of(rib, endpoint);
    return service != NULL && rib_service_export(rib, exported->link, service) == exported;
}

static const struct rib_export *
exported_as(
    const struct rib *rib, uint32_t link, const struct rib_service *service, struct span name)
{
    const struct rib_export *exported = rib_service_export(rib, link, service);
    return exported != NULL && span_equal(identity_name(exported->out.identity), name) ? exported
                                                                                       : NULL;
}

bool
rib_each_service_named(const struct rib *rib, uint32_t link, struct span name, uint64_t *cursor,
    struct rib_service_view *view)
{
    struct rib_service *service;
    while ((service = map_scan(&rib->services, cursor)) != NULL) {
        const bool is_denied = rib_flag_get(&rib->links[link], RIB_DENIED, service);
        const struct span bare = spelling_bare(kept_attributes(&service->facts)->namespace, name);
        if (span_equal(identity_name(service->facts.identity), bare)
                ? is_judged(rib, link, service)
                : !is_denied && exported_as(rib, link, service, name) != NULL) {
            *view = rib_view_service(rib, link, service);
            return true;
        }
    }
    return false;
}

const struct rib_export *
rib_export_named(const struct rib *rib, uint32_t link, struct span source, struct span name)
{
    const struct rib_name *known = rib_name_find(rib, source);
    const struct rib_export *found = NULL;
    if (known == NULL) {
        return NULL;
    }
    for (const struct rib_service *service = known->services; service != NULL && found == NULL;
         service = service->next_of_name) {
        found = exported_as(rib, link, service, name);
    }
    LIST_EACH (struct rib_offer, offer, &known->offers, in_name) {
        LIST_EACH (const struct rib_service, service, &offer->transit, in_offer) {
            found = found != NULL ? found : exported_as(rib, link, service, name);
        }
    }
    return found;
}

bool
rib_is_exported(const struct rib *rib, const struct function_endpoint *endpoint)
{
    const struct rib_service *service = rib_service_of(rib, endpoint);
    for (uint32_t link = 0; service != NULL && link < rib->config.link_count; link++) {
        if (rib_service_export(rib, link, service) != NULL) {
            return true;
        }
    }
    return false;
}
