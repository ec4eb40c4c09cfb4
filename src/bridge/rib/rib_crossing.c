/* SPDX-License-Identifier: Apache-2.0 */
/* rib_crossing.c - finds the routes of a function by the name that its callers use. */
#include "bridge/rib/rib_state.h"

static bool
has_version(const struct kept *route, const struct rib_crossing *crossing)
{
    return crossing->version.size == 0 ||
           span_equal(identity_view(route->identity).version_text, crossing->version);
}

const struct rib_import *
rib_next_candidate(
    const struct rib *rib, const struct rib_crossing *crossing, const struct rib_import *after)
{
    const struct rib_name *name =
        after != NULL ? after->offer->name : rib_name_find(rib, crossing->name);
    if (name == NULL) {
        return NULL;
    }
    const struct rib_offer *offer =
        after != NULL ? after->offer : LIST_FIRST(struct rib_offer, &name->offers, in_name);
    while (offer != NULL) {
        after = LIST_NEXT(struct rib_import, after, &offer->candidates, in_offer);
        if (after == NULL) {
            offer = LIST_NEXT(struct rib_offer, offer, &name->offers, in_name);
        } else if ((crossing->link == RIB_LINKS_MAX || crossing->link == rib_import_link(after)) &&
                   has_version(&after->out, crossing)) {
            return after;
        }
    }
    return NULL;
}

bool
rib_import_is_displaced(const struct rib *rib, const struct rib_import *import)
{
    return !rib_may_offer(rib, import);
}

/* Lower is better. */
static uint32_t
rank_of(const struct rib_export *exported)
{
    const struct advertisement *out = kept_attributes(&exported->out);
    return out->unreachable ? 2 : out->lacks_worker;
}

/* Either may be NULL. */
static const struct rib_export *
prefer(const struct rib_export *best, const struct rib_export *other,
    const struct rib_crossing *crossing)
{
    bool fits = other != NULL && span_equal(identity_name(other->out.identity), crossing->name) &&
                has_version(&other->out, crossing) &&
                !rib_facts_lack_provider(kept_attributes(&other->out));
    return fits && (best == NULL || rank_of(other) < rank_of(best)) ? other : best;
}

const struct rib_export *
rib_best_export(const struct rib *rib, const struct rib_crossing *crossing)
{
    const struct advertisement named = { .identity.name = crossing->name };
    const struct rib_export_key key = { .out = &named, .name_only = true };
    const struct rib_export *any =
        map_find(&rib->links[crossing->link].exports, rib_hash_name(rib, crossing->name), &key);
    const struct rib_export *best = prefer(NULL, any, crossing);
    const struct rib_name *source =
        any == NULL ? NULL : rib_name_find(rib, identity_name(any->source));
    if (source == NULL) {
        return best;
    }
    for (const struct rib_service *own = source->services; own != NULL; own = own->next_of_name) {
        best = prefer(best, rib_service_export(rib, crossing->link, own), crossing);
    }
    LIST_EACH (struct rib_offer, offer, &source->offers, in_name) {
        LIST_EACH (const struct rib_service, service, &offer->transit, in_offer) {
            best = prefer(best, rib_service_export(rib, crossing->link, service), crossing);
        }
    }
    return best;
}
