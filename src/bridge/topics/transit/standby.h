/* SPDX-License-Identifier: Apache-2.0 */
/*
 * standby.h - the publications that a link holds while its partner takes their origin over another way, or has not chosen yet.
 *
 * They enter the link's log when a checkpoint lists the origin as taken. A publication is held or in the log, never both.
 */
#ifndef BRIDGE_TOPICS_TRANSIT_STANDBY_H
#define BRIDGE_TOPICS_TRANSIT_STANDBY_H

#include "bridge/topics/streams/streams.h"

void standby_init(struct bridge *bridge, struct link *link);
void standby_destroy(struct bridge *bridge, struct link *link);

/* The policy accepts the publication: give it to the link's backlog, log or standby. true: one of them has it. */
bool standby_accept(
    struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing);

/* A new checkpoint, before its positions are searched: log what is held for the origins that it takes. Returns the number of entries that following the checkpoint may visit, as a measure of its cost. */
size_t standby_release(struct bridge *bridge, struct link *link);

/* After its positions have been applied: hold what the log still has of the origins that it does not take. */
void standby_take_back(struct bridge *bridge, struct link *link);

/* Drop what is too old at `now`. A publication is lost if the partner has not said that it has another way. */
void standby_expire(struct bridge *bridge, struct link *link, struct instant now);

#endif
