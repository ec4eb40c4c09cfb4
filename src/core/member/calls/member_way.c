/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_way.c - the way of a call or a publication to a node that may not be connected (cluster-protocol.md 6.1, 6.4).
 *
 * Who told of the node is nearer to it than we are: gossip came from there. While that one is away, any neighbour of its
 * cluster will do, else any of another one, as in the reference.
 */
#include "core/member/member_state.h"

static bool
has_been_at(const struct fabric_headers *passed_on, struct span url)
{
    return passed_on != NULL && text_list_has(&passed_on->routing_path, url);
}

static bool
has_been_in(const struct fabric_headers *passed_on, struct span cluster_id)
{
    return passed_on != NULL && text_list_has(&passed_on->federation_path, cluster_id);
}

static bool
is_own_cluster(const struct member *member, struct span cluster_id)
{
    return cluster_id.size == 0 || span_equal(cluster_id, member->config.cluster_id);
}

/* How good a neighbour is as the next hop; 0: not at all. */
static uint32_t
rank(const struct member *member, const struct roster_node *neighbour, const struct node_key *to,
    const struct roster_node *target)
{
    struct span cluster = peer_text_span(&neighbour->cluster_id);
    const struct peer *teller = target == NULL ? NULL : member_peer(member, target->told_by);
    if (teller != NULL &&
        span_equal(peer_text_span(&teller->url), peer_text_span(&neighbour->url))) {
        return 3;
    }
    if (is_own_cluster(member, to->cluster_id) || is_own_cluster(member, cluster)) {
        return 0;
    }
    return span_equal(cluster, to->cluster_id) ? 2 : 1;
}

struct conn_id
member_next_hop(
    const struct member *member, const struct node_key *to, const struct fabric_headers *passed_on)
{
    const struct roster_node *target = roster_find(&member->roster, to->node_id);
    struct conn_id best = target == NULL || target->stop.state == STOP_RESTARTING
                              ? CONN_NONE
                              : member_connection(member, target);
    if (best.v != 0 || (is_own_cluster(member, to->cluster_id) && passed_on == NULL)) {
        return best;
    }
    uint32_t best_rank = 0;
    LIST_EACH (const struct roster_node, neighbour, &member->roster.nodes, link) {
        struct conn_id conn = member_connection(member, neighbour);
        uint32_t its_rank = conn.v == 0 ? 0 : rank(member, neighbour, to, target);
        struct span url = peer_text_span(&neighbour->url);
        if (its_rank > best_rank && !has_been_at(passed_on, url) &&
            !member_is_bridge(member, url)) {
            best = conn;
            best_rank = its_rank;
        }
    }
    return best;
}

/* It may have been passed on within our cluster, which is last then. */
static bool
returns_to_our_cluster(const struct member *member, const struct fabric_headers *passed_on)
{
    if (passed_on == NULL || passed_on->federation_path.count == 0) {
        return false;
    }
    struct text_list before = passed_on->federation_path;
    before.count -= span_equal(before.items[before.count - 1], member->config.cluster_id);
    return text_list_has(&before, member->config.cluster_id);
}

int64_t
member_hop_budget(const struct member *member, const struct fabric_headers *passed_on)
{
    int64_t budget = member->config.hops_max;
    bool less = passed_on != NULL && passed_on->has_hop_budget && passed_on->hop_budget < budget;
    return less ? passed_on->hop_budget : budget;
}

enum member_way
member_way_to(
    const struct member *member, const struct node_key *to, const struct fabric_headers *passed_on)
{
    bool foreign = !is_own_cluster(member, to->cluster_id);
    int64_t budget = member_hop_budget(member, passed_on);
    if (foreign &&
        (returns_to_our_cluster(member, passed_on) || has_been_in(passed_on, to->cluster_id))) {
        return MEMBER_WAY_CLUSTER_LOOP;
    }
    if (foreign && budget <= 0) {
        return MEMBER_WAY_CLUSTER_END;
    }
    const struct peer *next = member_peer(member, member_next_hop(member, to, passed_on));
    if (next == NULL) {
        return has_been_at(passed_on, to->node_id) ? MEMBER_WAY_LOOP : MEMBER_WAY_NONE;
    }
    if (has_been_at(passed_on, peer_text_span(&next->url))) {
        return MEMBER_WAY_LOOP;
    }
    bool exhausted = passed_on != NULL && (has_been_at(passed_on, member->config.url) ||
                                              (int64_t)passed_on->routing_path.count > budget);
    return exhausted ? MEMBER_WAY_EXHAUSTED : MEMBER_WAY_OPEN;
}

bool
member_has_other_way(
    const struct member *member, const struct peer *next, const struct fabric_headers *passed_on)
{
    LIST_EACH (const struct roster_node, neighbour, &member->roster.nodes, link) {
        struct span url = peer_text_span(&neighbour->url);
        if (member_connection(member, neighbour).v != 0 &&
            !is_own_cluster(member, peer_text_span(&neighbour->cluster_id)) &&
            !span_equal(url, peer_text_span(&next->url)) && !has_been_at(passed_on, url)) {
            return true;
        }
    }
    return false;
}

struct conn_id
member_detour(const struct member *member, const struct fabric_response *response,
    const struct fabric_headers *passed_on)
{
    const struct isolation_rules *rules = &member->config.isolation;
    const struct node_key to = { .cluster_id = response->reply_cluster,
        .node_id = response->reply_to };
    /* The caller trusts an answer with a counted id because it comes from us, and any peer could have guessed that id. */
    if (rules->mode == ISOLATION_STRICT || calls_id_is_counted(response->request_id) ||
        to.node_id.size == 0 || span_equal(to.node_id, member->config.url)) {
        return CONN_NONE;
    }
    bool open = isolation_judge_brought(rules, to.cluster_id, to.node_id) == ISOLATION_NONE &&
                isolation_judge_brought(rules, response->headers.source_cluster,
                    response->responder) == ISOLATION_NONE &&
                member_way_to(member, &to, passed_on) == MEMBER_WAY_OPEN;
    struct conn_id conn = open ? member_next_hop(member, &to, passed_on) : CONN_NONE;
    const struct peer *next = member_peer(member, conn);
    return next != NULL && !next->congested ? conn : CONN_NONE;
}

struct span
member_source_cluster(const struct member *member, struct span from_url, struct span claimed)
{
    const struct peer *peer = member_peer_of(member, from_url);
    return peer != NULL && is_own_cluster(member, claimed) ? peer_text_span(&peer->cluster_id)
                                                           : claimed;
}

enum member_call_result
member_post(struct member *member, struct conn_id conn, struct span message)
{
    const struct peer *peer = member_peer(member, conn);
    if (!peer_is_up(peer)) {
        return MEMBER_CALL_NOT_CONNECTED;
    }
    if (peer->congested) {
        return MEMBER_CALL_CONGESTED;
    }
    if (message.size > member_size_limit(member, conn)) {
        return MEMBER_CALL_TOO_LARGE;
    }
    uint64_t lost = member->actions->lost;
    actions_send(member->actions, conn, message);
    return member->actions->lost == lost ? MEMBER_CALL_OK : MEMBER_CALL_TOO_MANY;
}
