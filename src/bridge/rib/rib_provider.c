/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_provider.c - nodes of the cluster that serve a function come and go: that makes and ends services for the links
 * (rib_export.c), and decides whether links may offer the same name (rib_offer.c).
 */
#include "bridge/rib/rib_state.h"

/* Judge again the services of this name whose twins now withhold them, or no longer do. */
static void
review_twins(struct rib *rib, const struct rib_name *name)
{
    for (struct rib_service *service = name->services; service != NULL;
         service = service->next_of_name) {
        for (uint32_t link = 0;
             (service->twins > 0 || service->had_twins) && link < rib->config.link_count; link++) {
            const struct rib_slot *slot = rib_slot_find(rib, link, service);
            if (slot != NULL && (slot->exported == NULL && slot->reason == PRUNE_POLICY_REJECTED) !=
                                    rib_twins_withhold(rib, link, service)) {
                rib_rejudge_service(rib, service, link);
            }
        }
        service->had_twins = service->twins > 0;
    }
}

void
rib_reconsider(struct rib *rib, struct span name)
{
    rib->changes++;
    struct rib_name *known = rib_name_find(rib, name);
    if (known != NULL) {
        review_twins(rib, known);
        rib_reconsider_name(rib, known);
    }
}

void
rib_add_provider(struct rib *rib, const struct function_endpoint *endpoint)
{
    rib->changes++;
    if (!rib_is_own(endpoint)) {
        return;
    }
    struct advertisement facts = rib_facts_of_provider(rib, endpoint);
    struct rib_service *service = rib_service_hold(rib, &facts, NULL);
    if (service != NULL) {
        service->name->providers++;
        review_twins(rib, service->name);
        rib_reconsider_name(rib, service->name);
    }
}

void
rib_remove_provider(struct rib *rib, const struct function_endpoint *endpoint)
{
    rib->changes++;
    struct rib_service *service = rib_service_of(rib, endpoint);
    if (service == NULL) {
        return;
    }
    struct rib_name *name = service->name;
    name->providers--;
    rib_service_release(rib, service);
    review_twins(rib, name);
    rib_reconsider_name(rib, name);
    rib_name_drop_if_unused(rib, name);
}
