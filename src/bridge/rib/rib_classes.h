/* SPDX-License-Identifier: Apache-2.0 */
/* rib_classes.h - the classes of providers (policy/provider_class.h) that a call may reach. */
#ifndef BRIDGE_RIB_RIB_CLASSES_H
#define BRIDGE_RIB_RIB_CLASSES_H

#include "bridge/rib/rib.h"
#include "policy/provider_class.h"

struct rib_class {
    uint64_t id;          /* on the link of the import */
    struct rib_rule rule; /* for a call in transit: the export rule that accepts it */
    bool is_idempotent;
};

/*
 * The import's classes that the call may reach; returns their number. `exported` is that of a call
 * in transit, or NULL. For such a call this takes the place of rib_export_accepts().
 */
uint32_t rib_import_classes(struct rib *rib, const struct rib_import *import,
    const struct rib_export *exported, const struct link_call *call,
    struct rib_class found[PROVIDER_CLASSES_MAX]);

/*
 * The further offers behind an export in transit, if its rules have given several the same name
 * and resources. *cursor starts as NULL, and NULL ends.
 */
const struct rib_offer *rib_next_merged_offer(
    const struct rib_export *exported, const struct list **cursor);

/* The rule that exports the entry to the link. false: none does, or `ids` excludes its class. */
bool rib_find_provider_rule(const struct rib *rib, uint32_t link, const struct catalog_entry *entry,
    struct span ids, struct rib_rule *rule);

/* Whether each provider of the export that `ids` names has the tag `idempotent`. */
bool rib_classes_are_idempotent(const struct rib_export *exported, struct span ids);

/* Whether some link gets the offer in transit. */
bool rib_offer_is_passed_on(const struct rib *rib, const struct rib_offer *offer);

/* Why a link does not get an import although its export rules accept a class of it. */
enum rib_hiding {
    RIB_NOT_HIDDEN = 0,
    RIB_HIDDEN_BY_OWN,    /* the cluster has the function itself */
    RIB_HIDDEN_BY_ORIGIN, /* the route to the link leads to another origin */
};
/* `scratch` is reset. */
enum rib_hiding rib_find_hiding(
    const struct rib *rib, const struct rib_import *import, uint32_t link, struct arena *scratch);

#endif
