/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sibling_offers.h - the offers of siblings, which cover for routes that this bridge has lost (docs/concepts/availability.md).
 *
 * An offer without a working route is first marked stale, and withdrawn REACHABILITY_OUTAGE_NS later if a sibling offers it
 * unmarked. The delay lets siblings that lose their routes together see each other's marks, so they do not all withdraw.
 * A bridge that restarts does the same with the offers that a sibling has.
 */
#ifndef BRIDGE_SIBLINGS_SIBLING_OFFERS_H
#define BRIDGE_SIBLINGS_SIBLING_OFFERS_H

#include "bridge/state/bridge_state.h"

#define SIBLINGS_TAG_STALE ADVERTISEMENT_TAG_RESERVED "stale"

/* Reference servers use a cached route for 30 s, so its calls can come this long after the offer has ended. */
#define SIBLINGS_CACHE_NS (40 * SEC_NS)

void siblings_init_offers(struct bridge *bridge);

/* An entry of another node came, changed or went. */
void siblings_note_change(struct bridge *bridge, const struct catalog_change *change);

/* For rib_config.standing. */
enum rib_standing siblings_standing(void *owner, const struct rib_offer *offer);

/* Decide the standing of all offers again. */
void siblings_review_offers(struct bridge *bridge);

/* The offer has lost its last route. If an outage is the cause, late calls for its name may still be handed over. */
void siblings_note_lost(struct bridge *bridge, const struct rib_offer *offer);
/* Whether siblings_note_lost() has recently kept this name for a hand-over; *session is the one that brought it. */
bool siblings_was_lost(const struct bridge *bridge, struct span name, uint32_t *session);
/* The session that last offered a name that was lost recently, for whatever cause; or SESSION_NONE. */
uint32_t siblings_last_session(const struct bridge *bridge, struct span name);
/* The index is about to serve another link. */
void siblings_forget_link(struct bridge *bridge, uint32_t link);
/* Forget the names whose time is over by then. */
void siblings_expire(struct bridge *bridge, struct instant now);

/* Whether a sibling has left its calls to this session's link so recently that its own session may still resume. */
bool siblings_is_covering(const struct bridge *bridge, uint32_t session);

/* Whether the entry is an offer of an ALIVE sibling that has a working route for it. */
bool siblings_is_fresh(const struct bridge *bridge, const struct catalog_entry *entry);
/* Likewise, but the sibling has no working route for it, or is about to exit. */
bool siblings_is_stale(const struct bridge *bridge, const struct catalog_entry *entry);
/* Whether the entry is an offer of a sibling that gets no calls now, but may get them soon. */
bool siblings_is_expected(const struct bridge *bridge, const struct catalog_entry *entry);

#endif
