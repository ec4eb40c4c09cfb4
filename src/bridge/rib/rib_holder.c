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
