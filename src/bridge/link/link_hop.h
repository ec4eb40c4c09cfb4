/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_hop.h - what a bridge tells of a traced call: REPLY has one a bridge, the sender's own first (docs/internals/link-protocol.md 4.7).
 */
#ifndef BRIDGE_LINK_LINK_HOP_H
#define BRIDGE_LINK_LINK_HOP_H

#include "base/buf.h"

struct link_hop {
    uint32_t took_us; /* from the call's arrival at the bridge until its answer left */
    uint32_t
        next_us; /* of that, how long whoever came next took: a node, or a link and what is behind it */
    struct span bridge;
    struct span rule; /* that let it pass; or empty */
};

void link_hop_encode(struct buf *out, const struct link_hop *hop);

/* Take the first hop off `hops`. false: there is none, or it cannot be read. */
bool link_hop_next(struct span *hops, struct link_hop *hop);

#endif
