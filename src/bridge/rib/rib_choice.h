/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_choice.h - the order among the imports of all offers that fit a call.
 *
 *   1  health      the rank of the query, and then the freshness of rib_decide.h
 *   2  preference
 *   3  weight      if a rule of those that are left writes one: the lowest cost, and then shares
 *   4  version     else the newest one, and among offers that differ in resources the lowest cost
 *   5  within that offer: hops, cost and round trip, and then equal shares
 *
 * Among the imports of one link, the keys of its hubs count after our own, and before step 4 (rib_steering.c).
 *
 * Without a weight, a difference in preference or a failed probe, doubt counts only in step 5.
 * A damped link or a stopping hub still carries calls, and is no reason to run another version.
 *
 * A weight belongs to a link, a version and a rule, so the bridges of a partner divide it.
 */
#ifndef BRIDGE_RIB_RIB_CHOICE_H
#define BRIDGE_RIB_RIB_CHOICE_H

#include "bridge/rib/rib_decide.h"

/* A partner may announce one function under any number of routes. Further ones are skipped. */
#define RIB_CHOICE_MAX 64u

struct rib_choice {
    const struct rib *rib;
    const struct rib_route_query *query;
    uint32_t rank; /* by the query. The imports are equal in these three */
    enum rib_freshness freshness;
    uint32_t preference;
    bool is_weighted;
    bool is_steered;   /* the keys of a hub have counted */
    bool defers_doubt; /* to step 5 */
    uint32_t count;
    const struct rib_import *imports[RIB_CHOICE_MAX];
    uint32_t shares[RIB_CHOICE_MAX]; /* only if it is weighted */
    struct rib_wish
        wishes[RIB_CHOICE_MAX]; /* only if it is steered; an import then stands once for each */
};

/* Choose within one offer. The choice borrows the query. */
void rib_choose_in_offer(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct rib_offer *offer);
/* Choose among the offers behind an export in transit. */
void rib_choose_in_export(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct rib_export *exported);
/*
 * Choose among all offers that fit `wanted`. `named` is the one that the cluster has chosen, or
 * NULL. While it is healthy, its version wins step 4.
 */
void rib_choose_in_name(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct catalog_query *wanted,
    const struct rib_offer *named);

/* Whether the imports take turns in a fixed order. */
bool rib_choice_rotates(const struct rib_choice *choice);
/* The import whose turn it is; NULL: there is none. */
const struct rib_import *rib_choice_pick(const struct rib_choice *choice);
/* The import's part of the calls, from 0 to 1. */
double rib_choice_share(const struct rib_choice *choice, const struct rib_import *import);
/* The step at which an import without a share has lost, such as "preference". */
const char *rib_choice_lost_by(const struct rib_choice *choice, const struct rib_import *import);

/* Whether another offer of its name could win against the best import of the named offer. */
bool rib_choice_has_rival(const struct rib *rib, const struct rib_import *import);

/* For a call in transit: whether the import has the path and the rule that its caller has drawn. */
bool rib_import_is_wished(const struct rib_import *import, const struct link_call *call);

/* ---- For rib_choice.c ---- */

/* rib_nearest.c */
int rib_compare_versions(const struct rib_offer *a, const struct rib_offer *b);
/* Steps 4 and 5, for a choice that has imports. `named` as above. */
void rib_keep_nearest(struct rib_choice *choice, const struct rib_offer *named);

/* rib_steering.c: finish a choice after step 2, or a weighted one after step 3, by the order of the hubs. */
void rib_follow_hubs(struct rib_choice *choice, const struct rib_offer *named);

/* Whether two imports share one weight. */
static inline bool
rib_share_weight(const struct rib_import *a, const struct rib_import *b)
{
    return rib_import_link(a) == rib_import_link(b) && a->rule == b->rule &&
           rib_compare_versions(a->offer, b->offer) == 0;
}

#endif
