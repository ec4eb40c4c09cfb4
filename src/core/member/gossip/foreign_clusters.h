/* SPDX-License-Identifier: Apache-2.0 */
/*
 * foreign_clusters.h - the other clusters whose entries our members relay. Isolation drops those entries, but they show that the
 * servers are federated with that cluster directly, on a path that no bridge controls.
 */
#ifndef CORE_MEMBER_FOREIGN_CLUSTERS_H
#define CORE_MEMBER_FOREIGN_CLUSTERS_H

#include "core/member/peers/peer.h"

#define FOREIGN_CLUSTERS_MAX 16u

/* A server refreshes its descriptor about every 10 s, and a gossip cycle takes up to 50 s. */
#define FOREIGN_CLUSTER_LIFE_NS (60 * SEC_NS)

struct foreign_cluster {
    struct peer_text cluster_id;
    struct peer_text node_id; /* one of its members */
    struct instant until;     /* the record is current before this */
};

struct foreign_clusters {
    struct foreign_cluster items[FOREIGN_CLUSTERS_MAX];
};

/* An entry of this node has come. A further cluster takes the place of the one that was seen longest ago. */
void foreign_clusters_note(
    struct foreign_clusters *clusters, const struct node_key *key, struct instant now);

/* Iterate over the current records: *cursor starts as 0; NULL at the end. */
const struct foreign_cluster *foreign_clusters_next(
    const struct foreign_clusters *clusters, size_t *cursor, struct instant now);

#endif
