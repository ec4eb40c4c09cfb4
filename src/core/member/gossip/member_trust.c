/* SPDX-License-Identifier: Apache-2.0 */
/* member_trust.c - which peer may say what about catalog entries. */
#include "core/member/member_state.h"

/* A peer of another cluster, where such are admitted, speaks for everybody but our cluster. */
bool
member_speaks_for(const struct member *member, const struct peer *peer, struct span cluster_id)
{
    struct span own = member->config.cluster_id;
    return !span_equal(cluster_id, own) || span_equal(peer_text_span(&peer->cluster_id), own);
}

/* Whether an entry with this key may be here at all, told by this peer; counts what may not. */
bool
member_belongs_here(struct member *member, const struct peer *peer, const struct node_key *key)
{
    if (member_speaks_for(member, peer, key->cluster_id) &&
        isolation_judge_brought(&member->config.isolation, key->cluster_id, key->node_id) ==
            ISOLATION_NONE) {
        return true;
    }
    member->stats.isolation[ISOLATION_FOREIGN_ENTRY]++;
    if (!span_equal(key->cluster_id, member->config.cluster_id)) {
        foreign_clusters_note(&member->foreign_clusters, key, member->now->mono);
    }
    return false;
}

bool
member_said_goodbye(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && presence_is_departed(&node->presence, SPAN_NONE, member->now->mono);
}

/*
 * Somebody contradicts what we say of ourselves. After a start it may be right about our former life:
 * real servers tell for some time that a node is gone which said goodbye. Later it is a lie.
 */
void
member_count_contradiction(struct member *member)
{
    if (instant_between(member->started_at, member->now->mono) < MEMBER_FORMER_LIFE_NS) {
        member->stats.outdated_own_entries++;
    } else {
        member->stats.isolation[ISOLATION_FORGED_OWN_ENTRY]++;
    }
}

void
member_count_too_large(struct member *member, uint32_t count)
{
    member->stats.rejects[PRUNE_LIMIT_EXCEEDED] += count;
    member->stats.too_large += count;
}

const struct foreign_clusters *
member_foreign_clusters(const struct member *member)
{
    return &member->foreign_clusters;
}
