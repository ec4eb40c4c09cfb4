/* SPDX-License-Identifier: Apache-2.0 */
/* origin_offers.h - the origins that each carrier could take, and the list of them in its checkpoint. */
#ifndef BRIDGE_TOPICS_ORIGINS_ORIGIN_OFFERS_H
#define BRIDGE_TOPICS_ORIGINS_ORIGIN_OFFERS_H

#include "bridge/state/bridge_state.h"

/* The offer of the link for a way as WAYS has it, judged by the link's import rules alone. An empty way is the partner's own. */
struct origin_offer origin_offers_judge(
    const struct bridge *bridge, const struct link *link, struct span heard);

/* Begin a review: fill carrier.offers and origin.offers, and add the origins that they name to the table. */
void origin_offers_gather(struct bridge *bridge);

/* End the review: write the result of the election into the carriers' checkpoints. */
void origin_offers_list(struct bridge *bridge);

/* Change one origin in the list of the carrier's term. The next checkpoint has it. false: no memory, or the list is full. */
MUST_CHECK bool origin_offers_set_use(
    struct bridge *bridge, struct carrier *carrier, uint64_t id, enum link_origin_use use);

/* Whether the exporter sends this origin without a further word. A partner's own origin needs no entry for that. */
static inline bool
origin_offer_is_taken(const struct carrier *carrier, struct link_origin listed)
{
    return listed.use == LINK_ORIGIN_TAKEN ||
           (listed.use == LINK_ORIGIN_UNLISTED && listed.id == carrier->id);
}

/* The origin has a way through a hub now. */
void origin_offers_note_indirect(struct bridge *bridge, struct origin *origin);

#endif
