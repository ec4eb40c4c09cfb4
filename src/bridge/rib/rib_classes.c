/* SPDX-License-Identifier: Apache-2.0 */
/* rib_classes.c - see rib_classes.h. */
#include "bridge/rib/rib_classes.h"

#include "bridge/rib/rib_path.h"
#include "bridge/rib/rib_state.h"

static bool
is_idempotent(const struct advertisement *one)
{
    return text_list_has(&one->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* Whether the export announces a class with this outcome, by this rule. */
static bool
announces(const struct rib_export *exported, const struct policy_verdict *verdict)
{
    uint64_t id = provider_class_id(&verdict->out);
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (span_equal(slot->rule_id, verdict->rule_id) && rib_slot_is_reachable(slot) &&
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
           (!passage->is_diverted || announces(exported, &verdict));
}

uint32_t
rib_import_classes(struct rib *rib, const struct rib_import *import,
    const struct rib_export *exported, const struct link_call *call,
    struct rib_class found[PROVIDER_CLASSES_MAX])
{
    const struct rib_import *announced = exported == NULL ? import : rib_export_import(exported);
    const struct passage passage = { exported, call,
        !text_list_equal(
            &kept_attributes(&import->in)->path, &kept_attributes(&announced->in)->path) };
    const struct advertisement accepted =
        exported == NULL ? *kept_attributes(&import->out)
                         : rib_transit_attributes(rib, import, &rib->transit_scratch);
    /* The caller was told that its classes are honoured, and a route without classes would ignore them. */
    bool drops_classes = exported != NULL && call->classes.size > 0 && !accepted.has_classes &&
                         kept_attributes(&exported->out)->has_classes;
    if (accepted.path.items == NULL || drops_classes ||
        (passage.is_diverted && !rib_transit_may_divert(import, announced, call))) {
        return 0;
    }
    struct provider_classes in;
    struct provider_classes out;
    uint32_t count = 0;
    provider_classes_begin(&in, kept_attributes(&import->in));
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
rib_next_merged_offer(const struct rib_export *exported, const struct list **cursor)
{
    *cursor = *cursor == NULL ? exported->slots.next : *cursor;
    const struct rib_offer *last =
        CONTAINER_OF(*cursor, struct rib_slot, in_export)->service->offer;
    while ((*cursor = (*cursor)->next) != &exported->slots) {
        const struct rib_slot *slot = CONTAINER_OF(*cursor, struct rib_slot, in_export);
        if (slot->service->offer != last && rib_slot_is_reachable(slot)) {
            return slot->service->offer;
        }
    }
    return NULL;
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

bool
rib_offer_is_passed_on(const struct rib *rib, const struct rib_offer *offer)
{
    LIST_EACH (const struct rib_service, service, &offer->transit, in_offer) {
        for (uint32_t link = 0; link < rib->config.link_count; link++) {
            if (rib_service_export(rib, link, service) != NULL) {
                return true;
            }
        }
    }
    return false;
}

static bool
has_other_origin(const struct rib_export *exported, struct span origin)
{
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (!span_equal(kept_attributes(&slot->out)->origin, origin)) {
            return true;
        }
    }
    return false;
}

static enum rib_hiding
hiding_of(const struct rib *rib, const struct rib_import *import, uint32_t link,
    const struct policy_verdict *verdict)
{
    const struct advertisement *out = &verdict->out;
    const struct rib_export *exported = map_find(&rib->links[link].exports,
        rib_hash_name(rib, out->identity.name), &(struct rib_export_key){ .out = out });
    const struct span origin =
        exported == NULL ? out->origin : kept_attributes(&exported->out)->origin;
    if (!rib_may_offer(rib, import) || span_equal(origin, rib->config.federation)) {
        return RIB_HIDDEN_BY_OWN;
    }
    /* Where rules merge offers, this origin can lead the export although it has lost one. */
    bool is_hidden =
        !span_equal(origin, out->origin) ||
        (exported != NULL && !announces(exported, verdict) && has_other_origin(exported, origin));
    return is_hidden ? RIB_HIDDEN_BY_ORIGIN : RIB_NOT_HIDDEN;
}

enum rib_hiding
rib_find_hiding(
    const struct rib *rib, const struct rib_import *import, uint32_t link, struct arena *scratch)
{
    const struct advertisement facts = rib_transit_attributes(rib, import, scratch);
    enum rib_hiding hiding = RIB_NOT_HIDDEN;
    struct provider_classes classes;
    bool more = facts.path.items != NULL && rib_path_may_enter(&facts.path, facts.hops_left,
                                                rib->config.link_federations[link]);
    provider_classes_begin(&classes, &facts);
    for (; more && hiding == RIB_NOT_HIDDEN; more = provider_classes_next(&classes)) {
        struct policy_verdict verdict;
        if (policy_evaluate(rib->links[link].policy, POLICY_EXPORT, &classes.one, rib->now, scratch,
                &verdict) == POLICY_EVALUATED &&
            verdict.action == POLICY_ACCEPT) {
            hiding = hiding_of(rib, import, link, &verdict);
        }
    }
    return hiding;
}
