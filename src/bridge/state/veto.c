/* SPDX-License-Identifier: Apache-2.0 */
/* veto.c - see veto.h. */
#include "bridge/state/veto.h"

#include "policy/provider_class.h"

bool
veto_rejects(struct bridge *bridge, const struct link *link, enum policy_subject subject,
    enum policy_direction direction, const struct advertisement *in)
{
    const struct policy *in_use = policy_section(link_policy(bridge, link), subject);
    const struct policy *veto = policy_section(link->veto, subject);
    struct provider_classes classes;
    struct arena scratch;
    bool rejects = false;
    arena_init(&scratch, &bridge->mem);
    provider_classes_begin(&classes, in);
    do {
        struct policy_verdict present;
        struct policy_verdict wanted;
        rejects = policy_evaluate(in_use, direction, &classes.one, bridge->now.wall, &scratch,
                      &present) == POLICY_OUT_OF_MEMORY ||
                  policy_evaluate(veto, direction, &classes.one, bridge->now.wall, &scratch,
                      &wanted) == POLICY_OUT_OF_MEMORY ||
                  (present.action == POLICY_ACCEPT && wanted.action == POLICY_REJECT);
    } while (!rejects && provider_classes_next(&classes));
    arena_destroy(&scratch);
    return rejects;
}

bool
veto_rejects_export(
    struct bridge *bridge, const struct link *link, const struct rib_export *exported)
{
    uint32_t count = rib_export_facts(exported, NULL, 0);
    struct advertisement *facts = arena_take(&bridge->arena, count * sizeof(*facts));
    bool rejects = facts == NULL || rib_export_facts(exported, facts, count) == 0;
    for (uint32_t i = 0; !rejects && i < count; i++) {
        rejects = veto_rejects(bridge, link, POLICY_FUNCTIONS, POLICY_EXPORT, &facts[i]);
    }
    return rejects;
}
