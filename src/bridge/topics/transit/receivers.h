/* SPDX-License-Identifier: Apache-2.0 */
/*
 * receivers.h - whether the federations behind a failed link get its publications by another way
 * (docs/internals/streams.md#publications-through-hubs).
 *
 * A hub names to an origin the *receivers* that want its publications, and says which of them take this way. The origin tells the hub
 * which of its unreached receivers take another one. Only the books depend on this.
 */
#ifndef BRIDGE_TOPICS_TRANSIT_RECEIVERS_H
#define BRIDGE_TOPICS_TRANSIT_RECEIVERS_H

#include "bridge/state/bridge_state.h"

/* Room for a list in its wire form. */
struct receiver_list {
    uint8_t bytes[LINK_RECEIVERS_MAX * LINK_RECEIVER_SIZE];
    size_t size;
};

void receivers_init(struct link *link);
void receivers_destroy(struct bridge *bridge, struct link *link);

/* link_interest.receivers for the link's partner, in `list`. Empty unless this bridge is a hub that knows them all. */
struct span receivers_list(
    struct bridge *bridge, const struct link *link, struct receiver_list *list);

/* link_interest.rerouted for the session, in `list`. */
struct span receivers_list_rerouted(
    struct bridge *bridge, const struct session *session, struct receiver_list *list);

/* The lists of rerouted receivers that this hub hears now, each behind its origin's u64 id and a u32 size. They live for the step. */
struct span receivers_encode_rerouted(struct bridge *bridge);

/* After interest_hear(). Without memory the lists count as empty. */
void receivers_hear(
    struct bridge *bridge, struct session *session, const struct link_interest *interest);

/* Whether all who would get the publication over this link take it by another way, whose books then account for it. */
bool receivers_have_other_way(
    struct bridge *bridge, const struct link *link, const struct publication *publication);

/* The same for a publication of our cluster that a new term skips, because the link was disabled or the hub's previous carrier may have taken it. */
bool receivers_have_skipped_by_other_way(
    struct bridge *bridge, const struct link *link, const struct publication *publication);

/* At a hub: whether the origin's link is down or new, so that its word on another way is missing. That holds for 5 minutes at most. */
bool receivers_await_origin(const struct bridge *bridge, const struct publication *publication);

#endif
