/* SPDX-License-Identifier: Apache-2.0 */
/* rib_classes.c - see rib_classes.h. */
#include "bridge/rib/rib_classes.h"

#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"

static bool
is_idempotent(const struct advertisement *one)
{
    return text_list_has(&one->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* Whether the export announces a class with this outcome, by this rule. A call without a list is meant for those of the first way. */
static bool
announces(const struct rib_export *exported, const struct policy_verdict *verdict, bool is_named)
{
    uint64_t id = provider_class_id(&verdict->out);
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (span_equal(slot->rule_id, verdict->rule_id) &&
            (is_named ? rib_slot_is_listed(slot) : rib_slot_has_first_way(slot)) &&
            provider_class_id(kept_attributes(&slot->out)) == id) {
            return true;
        }
    }
    return false;
}

/* A call in transit, and the import that it could take. */
struct passage {
    const struct rib_export *exported;
    const struct link_call *call;
    bool is_diverted; /* the import's path is not the announced one */
};

static bool
may_pass(struct rib *rib, const struct passage *passage, const struct advertisement *one,
    struct rib_rule *rule)
{
    const struct rib_export *exported = passage->exported;
    struct policy_verdict verdict;
    (void)rib_judge(rib, exported->link, POLICY_EXPORT, one, &verdict);
    *rule = (struct rib_rule){ verdict.rule, rib_policy_number(rib, exported->link) };
    return verdict.action == POLICY_ACCEPT && rib_kept_is_one(&exported->out, &verdict.out) &&
           provider_class_is_named(&verdict.out, passage->call->classes) &&
           (!passage->is_diverted ||
               announces(exported, &verdict, passage->call->classes.size > 0));
}

uint32_t
rib_import_classes(struct rib *rib, const struct rib_import *import,
    const struct rib_export *exported, const struct link_call *call,
    struct rib_class found[PROVIDER_CLASSES_MAX])
{
    const struct advertisement accepted =
        exported == NULL ? *kept_attributes(&import->out)
                         : rib_transit_attributes(rib, import, &rib->transit_scratch);
    const struct advertisement *announced =
        exported == NULL ? &accepted : kept_attributes(&exported->out);
    const struct passage passage = { exported, call,
        !text_list_equal(&accepted.path, &announced->path) };
    /* The caller was told that its classes are honoured, and a route without classes would ignore them. */
    bool drops_classes = exported != NULL && call->classes.size > 0 && !accepted.has_classes &&
                         kept_attributes(&exported->out)->has_classes;
    if (accepted.path.items == NULL || drops_classes ||
        (passage.is_diverted && !rib_transit_may_divert(import, announced->origin, call))) {
        return 0;
    }
    struct provider_classes in;
    struct provider_classes out;
    uint32_t count = 0;
    provider_classes_begin(&in, kept_attributes(rib_import_route(import)));
    provider_classes_begin(&out, &accepted);
    do {
        if ((import->classes >> in.index & 1) == 0) {
            continue;
        }
        struct rib_rule rule = { .policy_number = 0 };
        if (exported == NULL || may_pass(rib, &passage, &out.one, &rule)) {
            found[count++] =
                (struct rib_class){ provider_class_id(&in.one), rule, is_idempotent(&out.one) };
        }
        (void)provider_classes_next(&out);
    } while (provider_classes_next(&in));
    return count;
}

const struct rib_offer *
rib_export_first_offer(const struct rib_export *exported)
{
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (slot->service->offer != NULL) {
            return slot->service->offer;
        }
    }
    return NULL;
}

bool
rib_export_is_incomplete(const struct rib_export *exported)
{
    const struct rib_offer *offer = rib_export_first_offer(exported);
    return exported->omits_classes ||
           (offer != NULL && rib_offer_candidate_count(offer) >= RIB_CHOICE_MAX);
}

bool
rib_find_provider_rule(const struct rib *rib, uint32_t link, const struct catalog_entry *entry,
    struct span ids, struct rib_rule *rule)
{
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    const struct rib_service *service = rib_service_of(rib, &endpoint);
    const struct rib_slot *slot = service == NULL ? NULL : rib_slot_find(rib, link, service);
    if (slot == NULL || slot->exported == NULL) {
        return false;
    }
    *rule = slot->rule;
    return provider_class_is_named(kept_attributes(&slot->out), ids);
}

bool
rib_classes_are_idempotent(const struct rib_export *exported, struct span ids)
{
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (!is_idempotent(kept_attributes(&slot->service->facts)) &&
            provider_class_is_named(kept_attributes(&slot->out), ids)) {
            return false;
        }
    }
    return true;
}
