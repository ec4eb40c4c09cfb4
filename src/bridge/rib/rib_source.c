/* SPDX-License-Identifier: Apache-2.0 */
/* rib_source.c - see rib_source.h. */
#include "bridge/rib/rib_source.h"

#include "bridge/rib/rib_state.h"
#include "policy/policy_spelling.h"

/* A partner decides how many of its functions are rejected, and how often it asks. */
#define SEARCHED_MAX 4096u

/* The last end of a function that policy had given this name: an export of `link`, or an import of another link. NULL: none is kept. */
static const struct rib_event *
find_end(const struct rib *rib, enum policy_direction direction, uint32_t link, struct span name)
{
    const struct rib_event *event = rib_newest_event(rib, RIB_EVENT_REMOVED);
    for (; event != NULL && name.size > 0; event = rib_older_event(event)) {
        if (event->direction == direction &&
            (session_id_link(event->session) == link) == (direction == POLICY_EXPORT) &&
            span_equal(event->passed_as, name) && rib_event_is_current(rib, event)) {
            return event;
        }
    }
    return NULL;
}

/*
 * Whether the denial that has ended an export is undone: the policy accepts each function of its name. This reads only the policy, so
 * that the partner cannot learn from it whether a denied function has a provider.
 */
static bool
is_denial_undone(const struct rib *rib, uint32_t link, const struct rib_event *end)
{
    const struct policy *policy = rib->links[link].policy;
    const struct advertisement written = { .identity = { .name = end->function,
                                               .function_id = end->function } };
    const struct advertisement named = policy_as_registered(&written, rib->namespace);
    if (policy == NULL || !policy_goes_by_name(policy, POLICY_EXPORT, &named)) {
        return false;
    }
    struct policy_verdict verdict;
    struct arena scratch;
    arena_init(&scratch, rib->config.mem);
    bool accepts = policy_evaluate(policy, POLICY_EXPORT, &named, rib->now, &scratch, &verdict) ==
                       POLICY_EVALUATED &&
                   verdict.action == POLICY_ACCEPT &&
                   span_equal(verdict.out.identity.name, end->passed_as);
    arena_destroy(&scratch);
    return accepts;
}

static struct rib_source
find_former_source(const struct rib *rib, uint32_t link, struct span name, bool is_own)
{
    const struct rib_event *end = find_end(rib, POLICY_EXPORT, link, name);
    if (end == NULL ||
        (end->reason == PRUNE_POLICY_REJECTED && !(is_own && is_denial_undone(rib, link, end)))) {
        return (struct rib_source){ .kind = end == NULL ? RIB_SOURCE_UNKNOWN : RIB_SOURCE_DENIED };
    }
    /* The partner must not learn that the function has returned under a rule that denies it, so the cause stays that of its end. */
    if (is_own) {
        return (struct rib_source){ .kind = RIB_SOURCE_CLUSTER };
    }
    end = find_end(rib, POLICY_IMPORT, link, end->function);
    if (end == NULL) {
        return (struct rib_source){ .kind = RIB_SOURCE_UNKNOWN };
    }
    uint32_t from = session_id_link(end->session);
    bool is_denied = end->renamed_to.size > 0 || rib_rejects_name(rib, from, end->function);
    return (struct rib_source){
        .kind = is_denied ? RIB_SOURCE_DENIED : RIB_SOURCE_LINK, .link = from, .name = end->function
    };
}

struct rib_source
rib_find_source(const struct rib *rib, uint32_t link, struct span name, bool is_own)
{
    const struct rib_export_key key = { .out = &(struct advertisement){ .identity.name = name },
        .name_only = true };
    const struct rib_export *exported =
        map_find(&rib->links[link].exports, rib_hash_name(rib, name), &key);
    if (exported == NULL) {
        return find_former_source(rib, link, name, is_own);
    }
    const struct rib_import *import = rib_export_import(exported);
    if (import == NULL) {
        return (struct rib_source){ .kind = RIB_SOURCE_CLUSTER,
            .is_present = !rib_facts_lack_provider(kept_attributes(&exported->out)) };
    }
    return (struct rib_source){ RIB_SOURCE_LINK, true, rib_import_link(import),
        identity_name(import->in.identity) };
}

bool
rib_rejects_name(const struct rib *rib, uint32_t link, struct span name)
{
    RIB_EACH_SESSION (rib, link, session) {
        uint32_t count = 0;
        LIST_EACH (const struct rib_import, import, &session->reporting.rejected, in_offer) {
            if (import->reason == PRUNE_POLICY_REJECTED &&
                span_equal(identity_name(import->in.identity), name)) {
                return true;
            }
            if (++count == SEARCHED_MAX) {
                break;
            }
        }
    }
    return false;
}
