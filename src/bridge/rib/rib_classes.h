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

/* The offer of the export's first service in transit; NULL: it has only our own. */
const struct rib_offer *rib_export_first_offer(const struct rib_export *exported);

/* Whether the export has more classes, or its function more imports, than its route can list. */
bool rib_export_is_incomplete(const struct rib_export *exported);

/* The rule that exports the entry to the link. false: none does, or `ids` excludes its class. */
bool rib_find_provider_rule(const struct rib *rib, uint32_t link, const struct catalog_entry *entry,
    struct span ids, struct rib_rule *rule);

/* Whether each provider of the export that `ids` names has the tag `idempotent`. */
bool rib_classes_are_idempotent(const struct rib_export *exported, struct span ids);

#endif
