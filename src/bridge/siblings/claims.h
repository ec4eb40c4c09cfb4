/* SPDX-License-Identifier: Apache-2.0 */
/*
 * claims.h - the statements that bridges make to their siblings: their form in the catalog, and our own.
 *
 * A claim is a subscription without patterns, with the id "mpreg-bridge:URL/KIND/SUBJECT". Its tags are its flags and the instance
 * id of the process, since a claim outlives the process that made it. Unchanged servers store and relay it.
 */
#ifndef BRIDGE_SIBLINGS_CLAIMS_H
#define BRIDGE_SIBLINGS_CLAIMS_H

#include "bridge/state/change.h"
#include "core/member/catalog/items.h"

struct bridge;

/* The subject of each kind is the name of a federation. */
enum claim_kind {
    CLAIM_CARRIER = 0, /* the bridge imports its topics (topics/carriers.h) */
    CLAIM_SERVICES,    /* the bridge has a current table of its service records */
    CLAIM_ORIGIN,      /* its topics can come through a hub (topics/origin_election.h) */
};
#define CLAIM_KIND_COUNT (CLAIM_ORIGIN + 1)

enum claim_flag {
    CLAIM_ABLE = 1u << 0,
    CLAIM_DEGRADED = 1u << 1, /* in place of CLAIM_ABLE */
    CLAIM_CARRIES = 1u << 2,
    CLAIM_STREAMS = 1u << 3,  /* with CLAIM_CARRIES; a sibling of 0.8.0 needs it */
    CLAIM_INDIRECT = 1u << 4, /* the bridge has a way through a hub */
    CLAIM_PINS = 1u << 5,     /* its way has `keep`, so no other one may be taken */
};

struct sibling_claim {
    struct span subject;
    enum claim_kind kind;
    uint32_t flags;    /* of enum claim_flag */
    uint64_t instance; /* claims_hash_instance() */
};

uint64_t claims_hash_instance(const struct bridge *bridge, struct span instance_id);

/* Read the kind and the subject, which borrows from the item. false: the item is no claim. */
MUST_CHECK bool claims_read_id(const struct item *item, struct sibling_claim *claim);

/* Read the flags and the instance. false: it has no tags, or there is no memory. */
MUST_CHECK bool claims_read_tags(
    struct bridge *bridge, const struct item *item, struct sibling_claim *claim);

/* Make or change a claim of this bridge. Nothing is sent if it is unchanged. false: no memory. */
MUST_CHECK bool claims_advertise(
    struct bridge *bridge, enum claim_kind kind, struct span subject, uint32_t flags);

/* Withdraw a claim of this bridge, if it has one. false: no memory. */
MUST_CHECK bool claims_withdraw(struct bridge *bridge, enum claim_kind kind, struct span subject);

/* Withdraw each claim of this bridge and kind whose subject is not a key of `kept`, a map by text with the bridge's hash key. */
void claims_withdraw_others(struct bridge *bridge, enum claim_kind kind, const struct map *kept);

/* The change to report when a claim of this kind changes. */
enum change_kind claims_change_of(enum claim_kind kind);

#endif
