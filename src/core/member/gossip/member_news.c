/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_news.c - telling peers of other clusters what a message has taught us.
 *
 * Nodes of one cluster dial each other and exchange snapshots, which nobody passes on. Nodes of two clusters may never meet,
 * and would wait for the next refresh. So a node that is not strict tells its other peers the entries that were new to it.
 */
#include "core/member/member_state.h"

bool
member_news_begin(struct member_news *news, const struct delta *delta, struct arena *arena)
{
    *news = (struct member_news){
        .nodes = arena_take(arena, delta->node_count * sizeof(*news->nodes)),
        .functions = arena_take(arena, delta->function_count * sizeof(*news->functions)),
        .items = arena_take(arena, delta->item_count * sizeof(*news->items)),
    };
    return news->nodes != NULL && news->functions != NULL && news->items != NULL;
}

static void
tell_peer(struct member *member, struct conn_id conn, const struct member_news *news)
{
    const struct delta nodes = { .nodes = news->nodes, .node_count = news->node_count };
    const struct delta items = { .items = news->items, .item_count = news->item_count };
    member_tell(member, conn, &nodes);
    for (uint32_t at = 0; at < news->function_count; at += GOSSIP_BATCH_COUNT) {
        uint32_t left = news->function_count - at;
        const struct delta functions = {
            .functions = &news->functions[at],
            .function_count = left < GOSSIP_BATCH_COUNT ? left : GOSSIP_BATCH_COUNT,
        };
        member_tell(member, conn, &functions);
    }
    member_tell(member, conn, &items);
}

void
member_news_tell(struct member *member, const struct peer *from, const struct member_news *news)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        struct peer *peer = member_peer(member, member_connection(member, node));
        if (peer == NULL ||
            span_equal(peer_text_span(&peer->cluster_id), peer_text_span(&from->cluster_id))) {
            continue;
        }
        if (peer->congested) {
            peer->behind = true;
        } else {
            tell_peer(member, peer->conn, news);
        }
    }
}
