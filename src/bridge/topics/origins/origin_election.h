/* SPDX-License-Identifier: Apache-2.0 */
/*
 * origin_election.h - over which way, and by which sibling, our cluster takes the publications of an origin.
 *
 * The *holder* is a carrier (carriers.h), and holds the origin for as long as its term lasts. Each bridge advertises CLAIM_ORIGIN.
 *
 *  1. A term holds the origins that its checkpoint lists as taken, unless another holder has them.
 *  2. A holder gives up a way that has not worked for 2 s if another one works, and a way through a hub after a better one has worked
 *     for 5 s. Its term ends for that, so the last fence keeps the order.
 *  3. A vacant origin goes to the best working way: the direct link, one with `keep`, the shortest. Of siblings whose ways pass hubs,
 *     the lowest URL begins.
 *  4. A way with `keep` is never given up, and no other one is taken. That holds for a hub only if the origin has no direct link.
 */
#ifndef BRIDGE_TOPICS_ORIGINS_ORIGIN_ELECTION_H
#define BRIDGE_TOPICS_ORIGINS_ORIGIN_ELECTION_H

#include "bridge/state/bridge_state.h"

/* Between origin_offers_gather() and origin_offers_list(). Returns when a timer of an election ends. */
struct instant origins_elect(struct bridge *bridge);

/* The carrier's term is about to write its closed checkpoint. */
void origins_release(struct bridge *bridge, struct carrier *carrier);

/*
 * The carrier has taken a publication that the policy accepts. It has its birth. TOPIC_PASSED: it is
 * of the chosen way, and new. *found is its origin, or NULL if the table lacks that.
 */
enum topic_result origins_admit(struct bridge *bridge, struct carrier *carrier,
    const struct link_publish *publish, struct origin **found);

/* The policy denies a publication with this birth stamp. The way has still come so far, which spares the next one a false gap. */
void origins_note_denied(struct bridge *bridge, const struct carrier *carrier,
    const struct link_publish *publish, uint64_t stamp);

/* The URL of the sibling that holds the origin, or empty. Borrowed until the next step. */
struct span origins_sibling(const struct bridge *bridge, const struct origin *origin);

#endif
