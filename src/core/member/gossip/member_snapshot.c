/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_snapshot.c - the whole catalog for one who has just come: nodes, functions, then items, not to be passed on. In pieces, since calls wait
 * while we compose; what changes meanwhile is told as it changes.
 */
#include "core/member/member_state.h"

/* Bridges come first: a starting bridge takes the first message with its peer's descriptor for a complete list of its siblings. */
static void
snapshot_nodes(struct member *member, struct conn_id conn)
{
    struct node_descriptor nodes[GOSSIP_BATCH_COUNT];
    struct delta delta = { .nodes = nodes };
    for (int wants_bridges = 1; wants_bridges >= 0; wants_bridges--) {
        const struct catalog_node *node;
        for (size_t cursor = 0; (node = catalog_next_node(member->catalog, &cursor)) != NULL;) {
            if (member_is_bridge(member, node->descriptor.key.node_id) == (wants_bridges == 1)) {
                nodes[delta.node_count++] = node->descriptor;
            }
            if (delta.node_count == GOSSIP_BATCH_COUNT) {
                member_tell(member, conn, &delta);
                delta.node_count = 0;
            }
        }
    }
    if (delta.node_count > 0) {
        member_tell(member, conn, &delta);
    }
}

/* The next batch of what else there is. */
static void
snapshot_items(struct member *member, struct peer *peer)
{
    struct catalog_item told[GOSSIP_BATCH_COUNT];
    const struct item *item;
    uint32_t count = 0;
    while (count < GOSSIP_BATCH_COUNT &&
           (item = items_walk_next(member->items, &peer->item_snapshot)) != NULL) {
        told[count] = item->is;
        count += member_may_relay(member, item->is.key.node_id);
    }
    const struct delta delta = { .items = told, .item_count = count };
    member_tell(member, peer->conn, &delta);
}

static bool
in_snapshot(const struct peer *peer)
{
    return peer->snapshot.at != NULL || peer->item_snapshot.at != NULL;
}

/* Of functions, then items, as many as one step may send. */
static void
snapshot_piece(struct member *member, struct peer *peer)
{
    struct function_endpoint endpoints[GOSSIP_BATCH_COUNT];
    const struct catalog_entry *entry = NULL;
    for (uint32_t batch = 0; batch < MEMBER_FLUSH_BATCHES_MAX && in_snapshot(peer); batch++) {
        uint32_t count = 0;
        if (peer->snapshot.at == NULL) {
            snapshot_items(member, peer);
            continue;
        }
        while (count < GOSSIP_BATCH_COUNT &&
               (entry = catalog_walk_next(member->catalog, &peer->snapshot)) != NULL) {
            endpoints[count] = catalog_endpoint(entry);
            count += member_may_relay(member, endpoints[count].key.node_id);
        }
        const struct delta delta = { .functions = endpoints, .function_count = count };
        member_tell(member, peer->conn, &delta);
    }
    /* Behind the others. */
    list_remove(&peer->in_snapshots);
    if (in_snapshot(peer) || peer->behind) {
        list_push(&member->snapshots, &peer->in_snapshots);
    }
}

/* Not before the one that is under way is over: one that began anew each time might never come to what is oldest. */
static void
begin_pieces(struct member *member, struct peer *peer)
{
    if (!in_snapshot(peer)) {
        catalog_walk_begin(member->catalog, &peer->snapshot);
        items_walk_begin(member->items, &peer->item_snapshot);
        peer->behind = false;
    }
}

/* Real servers tell no news. On meeting another cluster we advertise everything again, as gossip that they pass on. */
static void
member_news_introduce(struct member *member, const struct peer *met)
{
    if (span_equal(peer_text_span(&met->cluster_id), member->config.cluster_id)) {
        return;
    }
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        if (peer_is_up(peer) && peer != met &&
            span_equal(peer_text_span(&peer->cluster_id), peer_text_span(&met->cluster_id))) {
            return;
        }
    }
    member_tell_all_again(member);
}

void
member_begin_snapshot(struct member *member, struct peer *peer)
{
    member_news_introduce(member, peer);
    snapshot_nodes(member, peer->conn);
    begin_pieces(member, peer);
    snapshot_piece(member, peer);
}

/* NULL: nobody can take more now. */
static struct peer *
next_snapshot(const struct member *member)
{
    LIST_EACH (struct peer, peer, &member->snapshots, in_snapshots) {
        if (!peer->congested) {
            return peer;
        }
    }
    return NULL;
}

void
member_snapshot_due(struct member *member)
{
    struct peer *peer = next_snapshot(member);
    if (peer_is_up(peer)) {
        begin_pieces(member, peer);
        snapshot_piece(member, peer);
    } else if (peer != NULL) {
        member_end_snapshot(peer);
    }
}

bool
member_owes_snapshot(const struct member *member)
{
    return next_snapshot(member) != NULL;
}

void
member_note_congestion(struct member *member, struct peer *peer, bool congested)
{
    peer->congested = congested;
    if (peer->behind && !in_snapshot(peer)) {
        list_move(&member->snapshots, &peer->in_snapshots);
    }
}

void
member_end_snapshot(struct peer *peer)
{
    catalog_walk_end(&peer->snapshot);
    items_walk_end(&peer->item_snapshot);
    list_remove(&peer->in_snapshots);
}
