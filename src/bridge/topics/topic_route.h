/* SPDX-License-Identifier: Apache-2.0 */
/* topic_route.h - a publication goes to each link whose policy accepts it, whether it is local or in transit. A reply goes straight to its session. */
#ifndef BRIDGE_TOPICS_TOPIC_ROUTE_H
#define BRIDGE_TOPICS_TOPIC_ROUTE_H

#include "bridge/topics/streams/streams.h"

/* The publication is identified. With `is_quiet`, the lack of a rule is no drop. true: some link has it. */
bool topic_route(struct bridge *bridge, struct stream_arrival *arrival, bool is_quiet);

/* The same for a frame that `node_id` has imported: with its topic in our cluster, its birth, and that bridge's token. */
bool topic_route_transit(
    struct bridge *bridge, const struct link_publish *frame, struct span way, struct span node_id);

/* Send a reply for the request that we imported with the token `reply->answers`. `prepared` is as in struct stream_arrival. */
void topic_route_reply(
    struct bridge *bridge, const struct link_publish *reply, enum topic_result prepared);

#endif
