/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_holder.c - which functions may leave a link under one name.
 *
 * A name has an export for each version and set of resources. All of them stand for one function, unless their rules merge.
 */
#include "bridge/rib/rib_state.h"

const struct rib_export *
rib_find_holder(
    const struct rib *rib, uint32_t link, const struct advertisement *out, uint64_t hash)
{
    struct rib_export_key key = { .out = out, .name_only = true };
    return map_find(&rib->links[link].exports, hash, &key);
}

/* An export with the same name as `exported` that stands for another function than the service's; else `exported`. */
static const struct rib_export *
find_rival(
    const struct rib *rib, const struct rib_export *exported, const struct rib_service *service)
{
    const struct advertisement named = { .identity.name = identity_name(exported->out.identity) };
    const struct rib_export_key key = {
        .out = &named, .name_only = true, .other_than = identity_name(service->facts.identity)
    };
    const struct rib_export *rival = map_find(
        &rib->links[exported->link].exports, rib_hash_name(rib, named.identity.name), &key);
    return rival != NULL ? rival : exported;
}

static bool
is_one_service(const struct rib_export *exported, const struct policy_verdict *verdict,
    const struct rib_service *service)
{
    bool same_function =
        span_equal(identity_name(exported->source), identity_name(service->facts.identity));
    return same_function || (exported->merge && verdict->merge);
}

bool
rib_may_keep_name(const struct rib *rib, const struct rib_export *exported,
    const struct policy_verdict *verdict, const struct rib_service *service)
{
    /* Only a reload that removes `merge` can leave two functions under a name. */
    bool may_have_rival = exported->merge && !verdict->merge;
    return is_one_service(
        may_have_rival ? find_rival(rib, exported, service) : exported, verdict, service);
}

/* With one id, the far side would take the versions of two functions for those of one. */
bool
rib_holder_refuses(const struct rib *rib, const struct rib_export *holder,
    const struct policy_verdict *verdict, const struct rib_service *service,
    enum prune_reason *reason)
{
    struct function_identity held = identity_view(holder->out.identity);
    bool same_id = span_equal(held.function_id, verdict->out.identity.function_id);
    *reason = same_id ? PRUNE_VERSION_CONFLICT : PRUNE_FUNCTION_ID_CONFLICT;
    return !same_id || !rib_may_keep_name(rib, holder, verdict, service);
}

/* ---- Previews ---- */

static bool
would_get_name(struct rib *rib, uint32_t link, const struct advertisement *facts, struct span name,
    struct policy_verdict *verdict)
{
    return policy_evaluate(rib->links[link].candidate.policy, POLICY_EXPORT, facts, rib->now,
               &rib->candidate_scratch, verdict) == POLICY_EVALUATED &&
           verdict->action == POLICY_ACCEPT && span_equal(verdict->out.identity.name, name);
}

/* Whether another function has the name that the candidate gives to `facts`, keeps it, and does not merge. */
static bool
would_withhold(struct rib *rib, uint32_t link, const struct advertisement *facts, struct span name)
{
    const struct advertisement named = { .identity.name = name };
    const struct rib_export *holder = rib_find_holder(rib, link, &named, rib_hash_name(rib, name));
    struct policy_verdict own;
    struct policy_verdict held;
    if (holder == NULL || span_equal(identity_name(holder->source), facts->identity.name) ||
        !would_get_name(rib, link, facts, name, &own)) {
        return false;
    }
    LIST_EACH (const struct rib_slot, slot, &holder->slots, in_export) {
        const struct advertisement other = kept_view(&slot->service->facts);
        if (would_get_name(rib, link, &other, name, &held)) {
            return !own.merge || !held.merge ||
                   !span_equal(own.out.identity.function_id, held.out.identity.function_id);
        }
    }
    return false;
}

struct rib_difference
rib_heed_holder(
    struct rib *rib, uint32_t link, const struct advertisement *facts, struct rib_difference found)
{
    bool gets_name = found.function.size > 0 && found.at.ns == 0 &&
                     (found.kind == RIB_APPEARS || found.kind == RIB_RENAMED);
    if (gets_name && would_withhold(rib, link, facts, found.after)) {
        found.function = found.kind == RIB_APPEARS ? SPAN_NONE : found.function;
        found.kind = RIB_VANISHES;
        found.after = SPAN_NONE;
    }
    return found;
}
