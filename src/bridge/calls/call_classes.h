/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call_classes.h - the classes of providers that one attempt names, and the export rule that is
 * charged for it (policy/provider_class.h).
 *
 * An export with one rule admits a call when it arrives. If its providers have several rules, the
 * next hop decides: it avoids rules that would refuse the call, and its own rule is charged.
 */
#ifndef BRIDGE_CALLS_CALL_CLASSES_H
#define BRIDGE_CALLS_CALL_CLASSES_H

#include "bridge/rib/rib_classes.h"
#include "bridge/state/bridge_state.h"

struct call_classes {
    uint64_t digest;      /* of the set of ids */
    struct rib_rule rule; /* in transit: the export rule to charge */
    bool is_idempotent;   /* each of them is */
    bool is_admitted;     /* `rule` would admit the call */
    uint32_t count;       /* 0: the call cannot take the import */
    uint8_t ids[PROVIDER_CLASSES_MAX][PROVIDER_CLASS_ID_SIZE];
};

/* Whether a policy on the call's way so far tests classes. `exported` is NULL unless in transit. */
static inline bool
call_classes_apply(const struct bridge *bridge, const struct call *call,
    const struct rib_export *exported, const struct rib_import *import)
{
    return import->names_classes ||
           (exported != NULL &&
               (call->request->message.classes.size > 0 || exported->has_several_rules ||
                   policy_settings(rib_policy(bridge->rib, exported->link))
                       ->tests_classes[POLICY_EXPORT]));
}

/* Choose the classes for an attempt by this import. The choice changes nothing. */
void call_classes_choose(const struct bridge *bridge, const struct call *call,
    const struct rib_export *exported, const struct rib_import *import, bool may_have_run,
    struct call_classes *chosen);

/* The mask of the import's classes that calls of the cluster reach. */
uint64_t call_classes_reached(const struct rib_import *import, bool is_call_idempotent);

/* For a call from a link: whether the export rule has admitted it, or would. */
bool call_classes_would_admit(
    const struct bridge *bridge, const struct call *call, struct rib_rule rule);
/* Move the call to the limits and the timeout of this export rule. false: the rule refuses. */
MUST_CHECK bool call_classes_charge(
    struct bridge *bridge, struct call *call, struct rib_rule rule, struct call_error *error);

/* Announce the export ahead of a refusal, so that the caller sees its present classes and state. */
void call_classes_update_caller(
    struct bridge *bridge, const struct call *call, const struct rib_export *exported);

#endif
