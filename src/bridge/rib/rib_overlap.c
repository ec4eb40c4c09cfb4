/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_overlap.c - imports whose name the cluster serves too.
 *
 * While a node of the cluster itself serves a name, `overlap` of the import's policy (policy.h) says whether the import
 * is offered beside it. An import with another version or further resources is always offered, as a fallback.
 */
#include "bridge/rib/rib_state.h"

/* The name of the local functions that the cluster knows by the offer's name; or NULL. An import `app.add` meets the local `add`. */
static const struct rib_name *
local_name(const struct rib *rib, const struct rib_offer *offer)
{
    const struct span name = identity_name(offer->name->identity);
    return spelling_is_qualified(rib->namespace, name)
               ? rib_name_find(rib, spelling_bare(rib->namespace, name))
               : offer->name;
}

/* Whether calls that a local provider of the name can serve must stay local. */
static bool
defers_to_local(const struct rib *rib, const struct rib_import *import, const struct rib_name *name)
{
    if (name == NULL || name->providers == 0) {
        return false;
    }
    switch (policy_settings(rib_link_of(rib, import->session)->policy)->overlap) {
    case POLICY_OVERLAP_PREFER_LOCAL:
        return true;
    case POLICY_OVERLAP_FAILOVER:
        return rib->config.is_served == NULL ||
               rib->config.is_served(rib->config.owner, identity_name(name->identity));
    case POLICY_OVERLAP_BALANCE:
        /* An import that stays only for its stored answers would fail its share of the other calls. */
        return kept_attributes(&import->in)->unreachable &&
               kept_attributes(&import->in)->cache.is_allowed;
    }
    return true;
}

/* Whether a local function matches every call that the import matches. With another id it excludes the import altogether. */
static bool
is_covered(const struct rib_import *import, const struct rib_name *name)
{
    struct advertisement far = rib_import_out(import);
    far.identity = spelling_rename(&far.identity, identity_name(name->identity));
    for (const struct rib_service *service = name->services; service != NULL;
         service = service->next_of_name) {
        const struct advertisement local = kept_view(&service->facts);
        if (!span_equal(local.identity.function_id, far.identity.function_id) ||
            (version_compare(local.identity.version, far.identity.version) == 0 &&
                text_list_includes(&local.resources, &far.resources))) {
            return true;
        }
    }
    return false;
}

bool
rib_may_offer(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_name *name = local_name(rib, import->offer);
    return !defers_to_local(rib, import, name) || !is_covered(import, name);
}

bool
rib_may_pass(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_name *name = local_name(rib, import->offer);
    if (name == NULL || name->services == NULL) {
        return true;
    }
    const struct function_identity offered = rib_offer_identity(import->offer);
    const struct function_identity far = spelling_rename(&offered, identity_name(name->identity));
    return span_equal(identity_view(name->services->facts.identity).function_id, far.function_id) ||
           rib_may_offer(rib, import);
}

bool
rib_offer_meets_local(const struct rib *rib, const struct rib_offer *offer)
{
    const struct rib_name *name = local_name(rib, offer);
    return name != NULL && name->providers > 0;
}

uint32_t
rib_balancing_providers(const struct rib *rib, const struct rib_import *import)
{
    if (policy_settings(rib_link_of(rib, import->session)->policy)->overlap !=
        POLICY_OVERLAP_BALANCE) {
        return 0;
    }
    const struct rib_name *name = local_name(rib, import->offer);
    return name == NULL ? 0 : name->providers;
}

bool
rib_offer_is_fallback(const struct rib *rib, const struct rib_offer *offer)
{
    return offer->chosen != NULL && defers_to_local(rib, offer->chosen, local_name(rib, offer));
}
