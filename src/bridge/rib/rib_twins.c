/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_twins.c - entries that a node may run in place of the one that a call names.
 *
 * A call names a function by name, id, version and resources. Only mpreg-node promises an exact match. Other nodes may run any of their
 * entries that has at least those resources. Such an entry is a twin. If a link must not call the twin, the link's calls avoid
 * that node; and if that leaves no provider, the export is withheld.
 */
#include "bridge/rib/rib_state.h"

/* Whether a call for `asked` also matches `other`. Both have one name, and so one id. */
static bool
matches(
    const struct advertisement *asked, struct version version, const struct text_list *resources)
{
    return version_compare(asked->identity.version, version) == 0 &&
           text_list_includes(resources, &asked->resources);
}

static bool
is_twin(const struct rib_service *service, const struct rib_service *other)
{
    const struct advertisement asked = kept_view(&service->facts);
    return matches(&asked, identity_view(other->facts.identity).version,
        &kept_attributes(&other->facts)->resources);
}

void
rib_twins_add(struct rib_service *service)
{
    for (struct rib_service *other = service->name->services; other != NULL;
         other = other->next_of_name) {
        service->twins += is_twin(service, other);
        other->twins += is_twin(other, service);
    }
    service->next_of_name = service->name->services;
    service->name->services = service;
}

void
rib_twins_remove(struct rib_service *service)
{
    for (struct rib_service **at = &service->name->services; *at != NULL;) {
        if (*at == service) {
            *at = service->next_of_name;
        } else {
            (*at)->twins -= is_twin(*at, service);
            at = &(*at)->next_of_name;
        }
    }
}

static bool
is_rejected(const struct rib *rib, uint32_t link, const struct function_endpoint *endpoint,
    struct span classes)
{
    const struct policy *policy = rib->links[link].policy;
    const struct advertisement facts = rib_facts_of_provider(rib, endpoint);
    struct policy_verdict verdict;
    struct arena scratch;
    arena_init(&scratch, rib->config.mem);
    bool accepted = policy != NULL && rib_is_own(endpoint) &&
                    policy_evaluate(policy, POLICY_EXPORT, &facts, rib->now, &scratch, &verdict) ==
                        POLICY_EVALUATED &&
                    verdict.action == POLICY_ACCEPT &&
                    provider_class_is_named(&verdict.out, classes);
    arena_destroy(&scratch);
    return !accepted;
}

static bool
is_unexported(const struct rib *rib, uint32_t link, const struct function_endpoint *endpoint,
    struct span classes)
{
    const struct rib_service *service = rib_service_of(rib, endpoint);
    const struct rib_slot *slot = service == NULL ? NULL : rib_slot_find(rib, link, service);
    return slot == NULL || slot->exported == NULL ||
           !provider_class_is_named(kept_attributes(&slot->out), classes);
}

static bool
has_twin(const struct rib *rib, uint32_t link, const struct catalog_entry *entry,
    struct span classes,
    bool (*is_denied)(const struct rib *rib, uint32_t link,
        const struct function_endpoint *endpoint, struct span classes))
{
    if (entry->in_name.next == entry->in_name.prev ||
        rib->config.is_exact(rib->config.owner, entry->node->descriptor.key.node_id)) {
        return false;
    }
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    const struct advertisement asked = { .identity = endpoint.key.identity,
        .resources = endpoint.key.resources };
    const struct list *named = catalog_named(rib->catalog, asked.identity.name);
    LIST_EACH (const struct catalog_entry, other, named, in_name) {
        if (other == entry || other->node != entry->node) {
            continue;
        }
        const struct function_endpoint twin = catalog_endpoint(other);
        if (matches(&asked, twin.key.identity.version, &twin.key.resources) &&
            is_denied(rib, link, &twin, classes)) {
            return true;
        }
    }
    return false;
}

bool
rib_has_denied_twin(
    const struct rib *rib, uint32_t link, const struct catalog_entry *entry, struct span classes)
{
    return has_twin(rib, link, entry, classes, is_unexported);
}

bool
rib_twins_withhold(const struct rib *rib, uint32_t link, const struct rib_service *service)
{
    if (service->twins == 0 || rib->catalog == NULL) {
        return false;
    }
    bool provided = false;
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(
                rib->catalog, identity_name(service->facts.identity), entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        if (rib_service_of(rib, &endpoint) == service) {
            if (!has_twin(rib, link, entry, SPAN_NONE, is_rejected)) {
                return false;
            }
            provided = true;
        }
    }
    return provided;
}
