/* SPDX-License-Identifier: Apache-2.0 */
/* foreign_clusters.c - see foreign_clusters.h. */
#include "core/member/gossip/foreign_clusters.h"

void
foreign_clusters_note(
    struct foreign_clusters *clusters, const struct node_key *key, struct instant now)
{
    struct foreign_cluster *record = NULL;
    struct foreign_cluster *oldest = &clusters->items[0];
    if (key->cluster_id.size == 0 || key->cluster_id.size > PEER_TEXT_MAX) {
        return;
    }
    for (size_t i = 0; i < FOREIGN_CLUSTERS_MAX && record == NULL; i++) {
        struct foreign_cluster *each = &clusters->items[i];
        record = span_equal(peer_text_span(&each->cluster_id), key->cluster_id) ? each : NULL;
        oldest = each->until.ns < oldest->until.ns ? each : oldest;
    }
    /* The member that a current record names stays, so that a finding's text does. */
    if (record == NULL || instant_reached(record->until, now)) {
        record = record == NULL ? oldest : record;
        peer_text_set_cut(&record->cluster_id, key->cluster_id);
        peer_text_set_cut(&record->node_id, key->node_id);
    }
    record->until = instant_after(now, FOREIGN_CLUSTER_LIFE_NS);
}

const struct foreign_cluster *
foreign_clusters_next(const struct foreign_clusters *clusters, size_t *cursor, struct instant now)
{
    while (*cursor < FOREIGN_CLUSTERS_MAX) {
        const struct foreign_cluster *record = &clusters->items[(*cursor)++];
        if (!instant_reached(record->until, now)) {
            return record;
        }
    }
    return NULL;
}
