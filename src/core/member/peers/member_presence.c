/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_presence.c - which members are awaited after they have gone, and which a later process remembers (presence.h).
 *
 * No server dials a bridge by itself, and other servers relay the descriptor of a returned one only after 10 s or more. So a bridge
 * has to look for its servers.
 */
#include "core/member/member_state.h"

static uint64_t
server_wait_ns(const struct member *member, const struct roster_node *node)
{
    return node->status.is_server && member_runs_bridge(member) ? MEMBER_SERVER_AWAITED_NS : 0;
}

void
member_note_death(struct member *member, struct roster_node *node)
{
    struct span url = peer_text_span(&node->url);
    node->listing = ROSTER_UNLISTED;
    presence_end(&node->presence, server_wait_ns(member, node), member->now->mono);
    if (member_drop_node(member, url, PRUNE_NODE_DEAD)) {
        LOG_WARN(member->log, "node.dead", LOG_SPAN("node", url));
    }
}

/*
 * Remove the entries one by one, since member_drop_node() would leave a tombstone. The member may run with a clock that is behind,
 * and a tombstone would refuse the snapshot that it sends when it connects.
 */
void
member_catch_up_on_death(struct member *member, const struct roster_node *node)
{
    const struct span url = peer_text_span(&node->url);
    const struct catalog_node *listed = catalog_find_node(member->catalog, url);
    if (node->status.known || node->dialer.failures == 0 || listed == NULL || !listed->described ||
        !member_check_doubts_functions(member, url)) {
        return;
    }
    const struct catalog_entry *entry;
    bool had_entries =
        member_check_doubts_items(member, url) && items_remove_node(member->items, url);
    while ((entry = catalog_next_of_node(listed, NULL)) != NULL) {
        const struct function_key key = catalog_key(entry);
        enum catalog_result result = catalog_remove(member->catalog, &key, PRUNE_NODE_DEAD);
        CHECK(result == CATALOG_OK);
        had_entries = true;
    }
    if (had_entries) {
        LOG_WARN(member->log, "node.dead", LOG_SPAN("node", url));
    }
}

void
member_note_goodbye(struct member *member, struct roster_node *node, const struct peer *peer)
{
    uint64_t wait_ns = server_wait_ns(member, node);
    /* A GOODBYE that has waited during our pause may be old, and its sender back. */
    if (wait_ns == 0 && member_reads_backlog(member)) {
        wait_ns = MEMBER_DEPARTED_NS;
    }
    node->listing = ROSTER_UNLISTED;
    presence_depart(&node->presence, &peer->instance_id, member->now->mono);
    presence_end(&node->presence, wait_ns, member->now->mono);
    stop_notice_end_restart(&node->stop);
}

void
member_sync_roster(struct member *member)
{
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        member_catch_up_on_death(member, node);
        const struct catalog_node *known =
            catalog_find_node(member->catalog, peer_text_span(&node->url));
        if (known == NULL || !known->described) {
            node->listing = ROSTER_UNLISTED;
        }
        if (node->presence.state == PRESENCE_AWAITED &&
            instant_reached(node->presence.awaited_until, member->now->mono) &&
            (server_wait_ns(member, node) == 0 || member_has_provider(member))) {
            presence_give_up(&node->presence);
        }
        member_forget_if_idle(member, node);
    }
}

/* Remembering. */

static bool
is_provider(const struct member *member, const struct roster_node *node)
{
    return span_equal(peer_text_span(&node->cluster_id), member->config.cluster_id) &&
           !node->status.has_coverage && !member_is_bridge(member, peer_text_span(&node->url));
}

bool
member_has_met(const struct member *member, const struct function_key *key)
{
    const struct roster_node *node = roster_find(&member->roster, key->node_id);
    return (node != NULL && node->status.known) || span_equal(key->node_id, member->config.url) ||
           !span_equal(key->cluster_id, member->config.cluster_id);
}

bool
member_expects_provider(const struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (!node->status.known && node->listing == ROSTER_LISTED && is_provider(member, node) &&
            roster_expects(node, member->now->mono)) {
            return true;
        }
    }
    return false;
}

bool
member_next_known(const struct member *member, size_t *cursor, struct member_known *known)
{
    const struct roster_node *node;
    while ((node = map_next(&member->roster.by_url, cursor)) != NULL) {
        const struct address *address = addresses_best_known(&node->addresses);
        if (address != NULL &&
            (node->presence.state == PRESENCE_REMEMBERED ||
                (node->presence.state != PRESENCE_ABSENT && is_provider(member, node)))) {
            *known =
                (struct member_known){ peer_text_span(&node->url), peer_text_span(&address->url) };
            return true;
        }
    }
    return false;
}

void
member_remember(struct member *member, const struct member_known *known)
{
    bool is_valid = known->address.size > 0 && known->address.size <= PEER_TEXT_MAX &&
                    !span_equal(known->node_id, member->config.url);
    struct roster_node *node = is_valid ? roster_ensure(&member->roster, known->node_id) : NULL;
    if (node != NULL) {
        addresses_set(&node->addresses, &(struct address_candidate){ .url = known->address }, 1);
        presence_remember(&node->presence);
    }
}

bool
member_expects_remembered(const struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (node->presence.state == PRESENCE_REMEMBERED && node->dialer.failures == 0) {
            return true;
        }
    }
    return false;
}

/* Remembered members are only a way in. Those that still belong to the cluster come with its snapshot. */
void
member_end_remembering(struct member *member, const struct roster_node *met)
{
    if (!is_provider(member, met)) {
        return;
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (node->presence.state == PRESENCE_REMEMBERED) {
            presence_give_up(&node->presence);
            member_forget_if_idle(member, node);
        }
    }
}
