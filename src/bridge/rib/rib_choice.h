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
    bool defers_doubt; /* to step 5 */
    uint32_t count;
    const struct rib_import *imports[RIB_CHOICE_MAX];
    uint32_t shares[RIB_CHOICE_MAX]; /* only if it is weighted */
};

/* Choose within one offer. The choice borrows the query. */
void rib_choose_in_offer(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct rib_offer *offer);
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

#endif
