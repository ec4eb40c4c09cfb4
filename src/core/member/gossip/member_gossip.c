/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_gossip.c - what others tell: who may say what, and passing it on.
 *
 * In strict mode an entry of another cluster is thrown away whoever brings it; in the other modes a
 * peer of another cluster does not speak for ours. Nobody but we speaks about our own entries: what
 * others say of them is answered with the truth. Somebody else's news that a node or a function of
 * it is gone do not count while that node itself is connected to us.
 */
#include "core/member/member_state.h"

static void
reject(struct member *member, enum prune_reason reason, const struct peer *peer,
    const struct function_key *key)
{
    member->stats.rejects[reason]++;
    LOG_DEBUG(member->log, "advertisement.rejected", LOG_SPAN("function", key->identity.name),
        LOG_TEXT("reason", prune_reason_name(reason)), LOG_SPAN("node", key->node_id),
        LOG_SPAN("cluster", key->cluster_id), LOG_SPAN("peer", peer_text_span(&peer->url)));
}

static bool
is_ours(const struct member *member, struct span node_id)
{
    return span_equal(node_id, member->config.url);
}

/*
 * What a connected node has taken back comes late by way of others, who are not believed when they tell that it is
 * gone: without this it would stay until its time runs out.
 */
static bool
is_outlived(
    const struct member *member, const struct peer *peer, const struct function_endpoint *endpoint)
{
    const struct function_key *key = &endpoint->key;
    const struct catalog_node *node = catalog_find_node(member->catalog, key->node_id);
    return node != NULL && endpoint->advertised_at.ns <= node->withdrawn.ns &&
           !peer_is_itself(peer, key->node_id) && member_peer_of(member, key->node_id) != NULL &&
           catalog_find(member->catalog, key) == NULL;
}

/* News that something of this node is gone: its own, or of a node that cannot tell us itself. */
static bool
may_take_back(struct member *member, const struct peer *peer, struct span node_id)
{
    const struct catalog_node *known = catalog_find_node(member->catalog, node_id);
    bool itself = peer_is_itself(peer, node_id);
    bool tells = member_peer_of(member, node_id) != NULL;
    bool speaks =
        known == NULL || member_speaks_for(member, peer, known->descriptor.key.cluster_id);
    if (itself || (!tells && speaks)) {
        return true;
    }
    member->stats.rejects[PRUNE_ISOLATION]++;
    LOG_WARN(member->log, "removal.ignored", LOG_SPAN("node", node_id),
        LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_TEXT("reason", tells ? "the node is connected to us" : "it is of our cluster"));
    return false;
}

static bool
apply_removals(struct member *member, const struct peer *peer, const struct delta *delta)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->function_removal_count; i++) {
        const struct function_key *key = &delta->function_removals[i];
        const struct catalog_entry *entry = catalog_find(member->catalog, key);
        if (entry == NULL) {
            /* Also the echo of a withdrawal, of our own and of others. */
            continue;
        }
        if (is_ours(member, key->node_id)) {
            /* A removal has no time, so a late echo of our own looks like a forged one. */
            if (member->now->mono.ns < member->echoes_until.ns) {
                member->stats.outdated_own_entries++;
            } else {
                member_count_contradiction(member);
            }
            member_correct_removal(member, entry->context);
        } else if (may_take_back(member, peer, key->node_id)) {
            changed |= catalog_remove(member->catalog, key, PRUNE_WITHDRAWN) == CATALOG_OK;
        }
    }
    return changed;
}

static bool
knows_node(const struct member *member, struct span node_id)
{
    const struct catalog_node *node = catalog_find_node(member->catalog, node_id);
    return (node != NULL && (node->described || catalog_next_of_node(node, NULL) != NULL)) ||
           items_next_of_node(member->items, node_id, NULL) != NULL;
}

bool
member_drop_node(struct member *member, struct span node_id, enum prune_reason reason)
{
    skipped_remove_node(&member->skipped, node_id);
    bool had_items = items_remove_node(member->items, node_id);
    return catalog_remove_node(member->catalog, node_id, reason, member->now->mono) == CATALOG_OK ||
           had_items;
}

static bool
apply_node_removals(struct member *member, const struct peer *peer, const struct delta *delta)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->node_removal_count; i++) {
        struct span node_id = delta->node_removals[i].node_id;
        if (is_ours(member, node_id)) {
            /* Who believed it has dropped our functions as well. */
            member_count_contradiction(member);
            member_tell_all_again(member);
        } else if (knows_node(member, node_id) && may_take_back(member, peer, node_id)) {
            changed |= member_drop_node(member, node_id, PRUNE_NODE_GOODBYE);
        }
    }
    return changed;
}

static void
warn_full(struct member *member, const struct function_key *key)
{
    if (instant_reached(member->warn_full_at, member->before.mono)) {
        member->warn_full_at = instant_after(member->before.mono, MEMBER_WARN_NS);
        LOG_WARN(member->log, "catalog.full", LOG_SPAN("function", key->identity.name),
            LOG_SPAN("node", key->node_id), LOG_U64("functions", catalog_count(member->catalog)),
            LOG_TEXT("advice", "functions of the cluster are dropped; raise memory_max"));
    }
}

static void
count_rejected(struct member *member, enum catalog_result result, const struct peer *peer,
    const struct function_key *key)
{
    switch (result) {
    case CATALOG_OK:
    case CATALOG_REFRESHED:
    case CATALOG_STALE:
    case CATALOG_UNKNOWN:
        break;
    case CATALOG_EXPIRED:
        reject(member, PRUNE_TTL_EXPIRED, peer, key);
        break;
    case CATALOG_ID_CONFLICT:
        reject(member, PRUNE_FUNCTION_ID_CONFLICT, peer, key);
        break;
    case CATALOG_FULL:
        reject(member, PRUNE_LIMIT_EXCEEDED, peer, key);
        warn_full(member, key);
        break;
    }
}

/* An advertisement of ours that comes from outside: an echo, or a lie to be mended. */
static void
hear_own_function(struct member *member, const struct function_endpoint *endpoint)
{
    const struct catalog_entry *entry = catalog_find(member->catalog, &endpoint->key);
    struct wall told = entry == NULL ? member->advertised_last : entry->advertised_at;
    if (endpoint->advertised_at.ns <= told.ns + MEMBER_ECHO_ROUNDING_NS) {
        return;
    }
    member_count_contradiction(member);
    if (entry != NULL) {
        member_outbid(member, endpoint->advertised_at);
        member_refresh_now(member, entry->context);
    }
}

static void
hear_own_descriptor(struct member *member, const struct node_descriptor *descriptor)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    bool known = self != NULL && self->described;
    member->is_listed |= descriptor->advertised_at.ns >= member->started_wall.ns;
    if (known && descriptor->advertised_at.ns >
                     self->descriptor.advertised_at.ns + MEMBER_ECHO_ROUNDING_NS) {
        member_count_contradiction(member);
        member_outbid(member, descriptor->advertised_at);
        member->describe = true;
    }
}

static bool
apply_functions(struct member *member, const struct peer *peer, const struct delta *delta,
    struct member_news *news)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->function_count; i++) {
        const struct function_endpoint *endpoint = &delta->functions[i];
        const struct function_key *key = &endpoint->key;
        if (i + 1 < delta->function_count) {
            /* It comes from far away in memory, while this one is put. */
            catalog_prefetch(member->catalog, &endpoint[1].key);
        }
        const struct node_key node = { .cluster_id = key->cluster_id, .node_id = key->node_id };
        if (is_ours(member, key->node_id)) {
            member_note_former(member, peer, endpoint);
            hear_own_function(member, endpoint);
            continue;
        }
        if (!member_belongs_here(member, peer, &node)) {
            reject(member, PRUNE_ISOLATION, peer, key);
            continue;
        }
        if (key->node_id.size == 0) {
            /* Nobody could ever be called. */
            reject(member, PRUNE_INVALID, peer, key);
            continue;
        }
        if (member->events.admits_function != NULL &&
            !member->events.admits_function(member->events.owner, key)) {
            reject(member, PRUNE_POLICY_REJECTED, peer, key);
            continue;
        }
        if (member_said_goodbye(member, key->node_id) || is_outlived(member, peer, endpoint) ||
            member_is_misspelled(member, key) ||
            member_check_doubts_functions(member, key->node_id)) {
            continue;
        }
        const struct catalog_hearing hearing = member_hearing(member, peer, key->node_id);
        enum catalog_result result = catalog_put(member->catalog, endpoint, &hearing);
        bool taken = result == CATALOG_OK || result == CATALOG_REFRESHED;
        changed |= taken;
        if (taken) {
            member_note_spelling(member, endpoint);
        }
        if (taken && news != NULL) {
            news->functions[news->function_count++] = *endpoint;
        }
        count_rejected(member, result, peer, key);
    }
    return changed;
}

/* A node that somebody told us of is a place to dial, unless it could be no peer. */
static void
learn_node(struct member *member, const struct peer *peer, const struct node_descriptor *descriptor)
{
    struct roster_node *node = roster_ensure(&member->roster, descriptor->key.node_id);
    if (node == NULL) {
        member->stats.rejects[PRUNE_LIMIT_EXCEEDED]++;
        return;
    }
    if (node->listing == ROSTER_UNLISTED) {
        dialer_reset(&node->dialer, member->now->mono);
    }
    bool is_distant = isolation_judge(&member->config.isolation, descriptor->key.cluster_id,
                          descriptor->key.node_id) != ISOLATION_NONE;
    node->listing = !peer_text_set(&node->cluster_id, descriptor->key.cluster_id) ? ROSTER_UNLISTED
                    : is_distant                                                  ? ROSTER_DISTANT
                                                                                  : ROSTER_LISTED;
    member_update_addresses(member, node, SPAN_NONE);
    node->told_by = peer->conn;
    member_check_note_descriptor(member, node, descriptor->advertised_at);
}

bool
member_apply_node(
    struct member *member, const struct peer *peer, const struct node_descriptor *descriptor)
{
    struct span node_id = descriptor->key.node_id;
    if (node_id.size == 0 || !member_belongs_here(member, peer, &descriptor->key) ||
        member_said_goodbye(member, node_id)) {
        return false;
    }
    const struct catalog_hearing hearing = member_hearing(member, peer, node_id);
    enum catalog_result result = catalog_put_node(member->catalog, descriptor, &hearing);
    bool is_taken = result == CATALOG_OK || result == CATALOG_REFRESHED;
    if (is_taken) {
        learn_node(member, peer, descriptor);
    }
    if (is_taken && member->events.bridge_described != NULL &&
        span_equal(descriptor->key.cluster_id, member->config.cluster_id) &&
        member_is_bridge(member, node_id)) {
        member->events.bridge_described(member->events.owner, node_id);
    }
    member->stats.rejects[PRUNE_LIMIT_EXCEEDED] += result == CATALOG_FULL;
    member->stats.rejects[PRUNE_TTL_EXPIRED] += result == CATALOG_EXPIRED;
    return is_taken;
}

static bool
apply_nodes(struct member *member, const struct peer *peer, const struct delta *delta,
    struct member_news *news)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->node_count; i++) {
        const struct node_descriptor *descriptor = &delta->nodes[i];
        if (member_is_invitation(descriptor)) {
            continue;
        }
        if (is_ours(member, descriptor->key.node_id)) {
            hear_own_descriptor(member, descriptor);
        } else if (member_apply_node(member, peer, descriptor)) {
            changed = true;
            if (news != NULL) {
                news->nodes[news->node_count++] = *descriptor;
            }
        }
    }
    return changed;
}

static void
note_skipped(struct member *member, const struct peer *peer, const struct delta *delta)
{
    member_count_too_large(member, delta->too_large_count);
    member->stats.rejects[PRUNE_INVALID] += delta->invalid_count;
    skipped_apply(&member->skipped, delta);
    for (uint32_t i = 0; i < delta->skipped_count; i++) {
        struct delta_skipped entry = delta->skipped[i];
        if (entry.node.node_id.size == 0) {
            entry.node.node_id = peer_text_span(&peer->url);
        }
        if (entry.is_removal) {
            skipped_remove(&member->skipped, &entry);
        } else if (entry.node.cluster_id.size == 0 ||
                   isolation_judge_brought(&member->config.isolation, entry.node.cluster_id,
                       entry.node.node_id) == ISOLATION_NONE) {
            skipped_add(&member->skipped, &entry, member->now->mono, member->log);
        }
    }
}

const struct skipped *
member_skipped(const struct member *member)
{
    return &member->skipped;
}

/* Room for all entries of `delta`. false: no memory. */
static bool
begin_news(struct member_news *news, const struct delta *delta, struct arena *arena)
{
    *news = (struct member_news){
        .nodes = arena_take(arena, delta->node_count * sizeof(*news->nodes)),
        .functions = arena_take(arena, delta->function_count * sizeof(*news->functions)),
        .items = arena_take(arena, delta->item_count * sizeof(*news->items)),
    };
    return news->nodes != NULL && news->functions != NULL && news->items != NULL;
}

static void
tell_peer_news(struct member *member, struct conn_id conn, const struct member_news *news)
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

/*
 * To all peers that are not in the cluster of `from`.
 *
 * Nodes of one cluster dial each other and exchange snapshots, which nobody passes on. Nodes of two clusters may never meet,
 * and would wait for the next refresh. So a node that is not strict tells its other peers the entries that were new to it.
 */
static void
tell_news(struct member *member, const struct peer *from, const struct member_news *news)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        struct peer *peer = member_peer(member, member_connection(member, node));
        if (peer == NULL ||
            span_equal(peer_text_span(&peer->cluster_id), peer_text_span(&from->cluster_id))) {
            continue;
        }
        if (peer->congested) {
            member_owe_snapshot(peer);
        } else {
            tell_peer_news(member, peer->conn, news);
        }
    }
}

/* Whether the message is worth passing on as it is. */
static bool
apply_delta(struct member *member, const struct peer *peer, const struct gossip *gossip,
    const struct delta *delta)
{
    struct member_news room;
    bool strict = member->config.isolation.mode == ISOLATION_STRICT;
    struct member_news *news =
        !strict && begin_news(&room, delta, member->actions->arena) ? &room : NULL;
    uint64_t refused = member->stats.isolation[ISOLATION_FOREIGN_ENTRY];
    bool changed = apply_removals(member, peer, delta);
    changed |= member_apply_item_removals(member, peer, delta);
    changed |= apply_node_removals(member, peer, delta);
    changed |= apply_nodes(member, peer, delta, news);
    changed |= apply_functions(member, peer, delta, news);
    changed |= member_apply_items(member, peer, delta, news);
    /*
     * Others would believe from us what we did not believe from a foreign peer. And a server closes the connection that brings
     * it an invalid entry.
     */
    bool tainted = (member->stats.isolation[ISOLATION_FOREIGN_ENTRY] != refused &&
                       !member_speaks_for(member, peer, member->config.cluster_id)) ||
                   delta->invalid_count > 0;
    if (changed && news != NULL && (tainted || gossip->max_hops == 0)) {
        tell_news(member, peer, news);
    }
    uint32_t other_count = delta->function_count + delta->function_removal_count +
                           delta->item_count + delta->item_removal_count + delta->skipped_count;
    return changed && !tainted && (other_count == 0 || !member_runs_bridge(member));
}

void
member_drop_gossip(
    struct member *member, const struct peer *peer, const struct message_fault *fault)
{
    if (fault->result == MESSAGE_TOO_LARGE) {
        member_count_too_large(member, 1);
        LOG_WARN(member->log, "peer.gossip_too_large", LOG_SPAN("peer", peer_text_span(&peer->url)),
            LOG_U64("left_out", 1), LOG_TEXT("key", fault->key));
        return;
    }
    member->stats.malformed++;
    member->stats
        .rejects[fault->result == MESSAGE_NO_MEMORY ? PRUNE_LIMIT_EXCEEDED : PRUNE_INVALID]++;
    LOG_WARN(member->log, "peer.bad_gossip", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_TEXT("fault", message_result_name(fault->result)), LOG_TEXT("key", fault->key));
}

static bool
apply_update(struct member *member, const struct peer *peer, const struct envelope *envelope,
    const struct gossip *gossip)
{
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct message_fault fault;
    struct delta delta;
    /* What has no time was said now, by the clock of who says it. */
    struct wall clock = member_clock_of(member, peer_text_span(&peer->url));
    enum message_result result = delta_decode(envelope, gossip, clock, &scratch, &delta, &fault);
    if (result != MESSAGE_OK) {
        member_drop_gossip(member, peer, &fault);
        return false;
    }
    note_skipped(member, peer, &delta);
    return apply_delta(member, peer, gossip, &delta);
}

void
member_gossip(struct member *member, struct peer *peer, const struct envelope *envelope,
    const struct gossip *gossip)
{
    bool worth = !member_runs_bridge(member);
    if (gossip->type == GOSSIP_CATALOG_UPDATE) {
        worth = apply_update(member, peer, envelope, gossip);
    }
    struct wall clock = member_clock_of(member, peer_text_span(&peer->url));
    if (worth && gossip_may_travel(gossip, member->config.url, clock) &&
        seen_add(member->seen, gossip->message_id)) {
        member_pass_on(member, peer, envelope, gossip);
    }
}
