/* SPDX-License-Identifier: Apache-2.0 */
/*
 * siblings.h - the table of the other bridges of our cluster (docs/internals/failover.md#siblings).
 * Only siblings.c writes it.
 *
 *   siblings.c        the table, and its changes             liveness.c  the state of one sibling
 *   sibling_offers.c  which offers are left to siblings      claims.c    the form of claims, and our own
 *   sibling_notes.c   the messages between siblings
 *
 * A sibling enters with its descriptor or its first claim. It leaves when it is DOWN and the catalog has neither. So the catalog's
 * limits bound the table.
 */
#ifndef BRIDGE_SIBLINGS_SIBLINGS_H
#define BRIDGE_SIBLINGS_SIBLINGS_H

#include "bridge/siblings/claims.h"
#include "bridge/siblings/liveness.h"

struct sibling {
    struct list in_table;
    struct span url; /* behind the struct */
    struct liveness liveness;
    uint64_t instance;                   /* of the process that was connected last; 0: none was */
    struct instant instance_since;       /* when that process came; 0: perhaps before this one */
    struct map claims[CLAIM_KIND_COUNT]; /* struct sibling_claim, by subject */
};

struct siblings {
    struct list table;  /* in the order of the URLs */
    struct instant due; /* of siblings_poll() */
    /* The following fields belong to sibling_offers.c. */
    uint64_t offers; /* entries of other bridges in the catalog */
    struct map lost; /* names that an outage has taken recently */
    struct list lost_in_order;
};

#define BRIDGE_EACH_SIBLING(bridge_, sibling_)                                                     \
    LIST_EACH (const struct sibling, sibling_, &(bridge_)->siblings.table, in_table)

void siblings_init(struct bridge *bridge);
void siblings_destroy(struct bridge *bridge);

/* ---- Inputs ---- */

/* The catalog has a new or refreshed descriptor of another bridge of our cluster. */
void siblings_note_bridge(struct bridge *bridge, struct span url);

/* An item of the catalog has changed. */
MUST_CHECK enum change_kind siblings_note_item(
    struct bridge *bridge, enum item_change change, const struct item *item);

/*
 * Update the states: at `due`, and after each event that may have changed a contact. Returns the next sibling whose state or process
 * has changed; start with NULL, and go on until NULL. Before the bridge `knows_cluster`, a process that it meets may be an old one.
 */
MUST_CHECK struct sibling *siblings_poll(
    struct bridge *bridge, struct sibling *after, bool knows_cluster);

/* ---- Questions ---- */

/* SIBLING_DOWN also for a member that is no sibling. */
enum sibling_state siblings_state_of(const struct bridge *bridge, struct span url);

bool siblings_any_in_state(const struct bridge *bridge, enum sibling_state state);

/* The sibling's claim if it is in force: the sibling keeps its work, and its present process has made the claim. Else NULL. */
const struct sibling_claim *siblings_claim_in_force(const struct bridge *bridge,
    const struct sibling *sibling, enum claim_kind kind, struct span subject);

/* Whether any sibling has such a claim, in force or not. */
bool siblings_have_claim(const struct bridge *bridge, enum claim_kind kind, struct span subject);

#endif
