/* SPDX-License-Identifier: Apache-2.0 */
/*
 * carriers.h - which bridge of our cluster takes a far federation's publications, and over which session (docs/internals/streams.md).
 *
 * Each bridge advertises CLAIM_CARRIER for each federation (siblings/claims.h), whose flags say whether it is able to
 * carry, and whether it does. If none carries, the able bridge with the lowest URL begins. A carrier stays until it is unable
 * and there is another way. Of two carriers, the higher URL stops. A session with a deferring bridge at either end is *degraded*,
 * and carries only while no other one can. A carrier that stops keeps its claim until its term has ended (stream_receiver.h).
 */
#ifndef BRIDGE_TOPICS_CARRIER_CARRIERS_H
#define BRIDGE_TOPICS_CARRIER_CARRIERS_H

#include "bridge/state/bridge_state.h"

void carriers_init(struct bridge *bridge);
void carriers_destroy(struct bridge *bridge);

/* Give the link the carrier of its federation, or none if it imports no topics. false: no memory. */
MUST_CHECK bool carriers_assign(struct bridge *bridge, struct link *link, bool imports);

/* The URL of the sibling that carries, or empty. Borrowed until the next step. */
struct span carriers_sibling(const struct bridge *bridge, const struct carrier *carrier);

/* Hold all elections. Returns when a timer of them ends. */
struct instant carriers_elect(struct bridge *bridge, bool has_joined);

/* Whether a publication with this term, on this session, is ours to deliver. */
bool carriers_take(const struct bridge *bridge, const struct session *session, uint64_t term);

/* NULL: no link imports the federation's topics. */
static inline struct carrier *
carriers_find(const struct bridge *bridge, struct span federation)
{
    return map_find(&bridge->topics.carriers_by_federation,
        hash_bytes(&bridge->hash_key, federation), &federation);
}

/* The carrier of the session's federation, if it carries over this session. Else NULL. */
static inline struct carrier *
carrier_on(const struct session *session)
{
    struct carrier *carrier = session->link->topics.carrier;
    return carrier != NULL && carrier->session == session ? carrier : NULL;
}

#endif
