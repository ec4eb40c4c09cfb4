/* SPDX-License-Identifier: Apache-2.0 */
/*
 * self_query.h - the client request that makes a server name itself: cluster_map_v2 with the scope `local` (cluster-protocol.md 6.3).
 *
 * Unlike STATUS, it does not make the connection a member's. Unlike the other listings, no namespace policy hides its answer.
 */
#ifndef CORE_WIRE_SELF_QUERY_H
#define CORE_WIRE_SELF_QUERY_H

#include "core/wire/dialect.h"
#include "core/wire/envelope.h"
#include "core/wire/function.h"

void self_query_encode(struct buf *out, enum dialect dialect);

/* The dialect of the server that has sent this answer. */
enum dialect self_query_dialect(struct span message, struct message_scratch *scratch);

/* The texts borrow from `message` and the scratch. false: it is an error, or does not name exactly one node. */
MUST_CHECK bool self_query_decode(
    struct span message, struct message_scratch *scratch, struct node_key *server);

#endif
