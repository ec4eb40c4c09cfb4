/* SPDX-License-Identifier: Apache-2.0 */
/* member_nodes.c - questions about other nodes. */
#include "base/minmax.h"
#include "core/member/member_state.h"
#include "core/member/topics/feeds.h"

/* Whether the member restarts or is drained, so that calls may wait for it. */
static bool
is_pausing(const struct roster_node *node)
{
    return node->stop.state == STOP_RESTARTING || roster_is_drained(node);
}

static struct conn_id
connection_to(const struct member *member, struct span url)
{
    const struct roster_node *node = roster_find(&member->roster, url);
    return node == NULL || is_pausing(node) ? CONN_NONE : member_connection(member, node);
}

bool
member_connected(const struct member *member, struct span node_id)
{
    return peer_is_up(member_peer(member, connection_to(member, node_id)));
}

struct span
member_instance_of(const struct member *member, struct span node_id)
{
    const struct peer *peer = member_peer(member, connection_to(member, node_id));
    return peer == NULL ? SPAN_NONE : peer_text_span(&peer->instance_id);
}

bool
member_connecting(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    if (member->leaving) {
        return false;
    }
    if (node == NULL) {
        const struct seed *seed = seeds_find(&member->seeds, node_id);
        return seed != NULL && seed->answer < SEED_ANSWER_MEMBER && seed->dialer.failures == 0;
    }
    return is_pausing(node) ||
           (member_connection(member, node).v == 0 && roster_expects(node, member->now->mono));
}

uint64_t
member_silence_ns(const struct member *member, struct span node_id)
{
    static const struct roster_node unknown;
    const struct roster_node *found = roster_find(&member->roster, node_id);
    const struct roster_node *node = found == NULL ? &unknown : found;
    const struct peer *peers[] = {
        member_peer(member, node->dialed),
        member_peer(member, node->inbound),
    };
    uint64_t silence_ns = UINT64_MAX;
    for (size_t i = 0; i < COUNT_OF(peers); i++) {
        if (peer_is_up(peers[i])) {
            uint64_t since_ns = instant_between(peers[i]->heard_at, member->now->mono);
            silence_ns = since_ns < silence_ns ? since_ns : silence_ns;
        }
    }
    return silence_ns;
}

/* Bridges that report their coverage do so each second. Any message counts, since an older one sends STATUS only if it can dial us. */
bool
member_is_present(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    uint64_t interval_ns =
        node != NULL && node->status.has_coverage && node->stop.state == STOP_RUNNING
            ? SEC_NS
            : MEMBER_STATUS_NS;
    return member_connected(member, node_id) &&
           member_silence_ns(member, node_id) < 3 * interval_ns;
}

/* A server that was removed from a working cluster is still dialed, but is not missing. */
static bool
is_shown(const struct member *member, const struct roster_node *node)
{
    bool is_only_awaited = node->presence.state == PRESENCE_AWAITED &&
                           node->listing == ROSTER_UNLISTED &&
                           seeds_find(&member->seeds, peer_text_span(&node->url)) == NULL &&
                           !presence_is_departed(&node->presence, SPAN_NONE, member->now->mono);
    return node->cluster_id.size > 0 && !(is_only_awaited && member_has_provider(member));
}

/* A member that has gone is dialed only if its id is a seed. */
static struct span
dial_error(const struct member *member, const struct roster_node *node)
{
    const struct seed *seed = seeds_find(&member->seeds, peer_text_span(&node->url));
    const struct dialer *dialer = seed != NULL && node->dialer.failures == 0 && node->dialed.v == 0
                                      ? &seed->dialer
                                      : &node->dialer;
    return dialer->failures > 0 ? peer_text_span(&dialer->error) : SPAN_NONE;
}

/* A restart or a repair closes one or two connections. */
constexpr uint32_t CLOSINGS_MAX = 3;

static uint64_t
connection_age_ns(const struct member *member, struct conn_id conn, struct instant now)
{
    const struct peer *peer = member_peer(member, conn);
    return peer_is_up(peer) ? instant_between(peer->up_at, now) : 0;
}

bool
member_next_node(
    const struct member *member, size_t *cursor, struct now now, struct member_node *shown)
{
    const struct roster_node *node;
    do {
        node = map_next(&member->roster.by_url, cursor);
    } while (node != NULL && !is_shown(member, node));
    if (node == NULL) {
        return false;
    }
    const struct roster_status *status = &node->status;
    *shown = (struct member_node){
        .url = peer_text_span(&node->url),
        .cluster_id = peer_text_span(&node->cluster_id),
        .dialed_up = peer_is_up(member_peer(member, node->dialed)),
        .inbound_up = peer_is_up(member_peer(member, node->inbound)),
        .connected_ns = max_u64(connection_age_ns(member, node->dialed, now.mono),
            connection_age_ns(member, node->inbound, now.mono)),
        .is_server = status->is_server,
        .dialect = status->dialect,
        .is_dialect_unknown = status->is_dialect_unknown,
        .keeps_closing = status->is_server && node->closings >= CLOSINGS_MAX &&
                         instant_between(node->closed_at, now.mono) < MEMBER_SILENCE_NS,
        .is_drained = roster_is_drained(node),
        .signature = node->signature,
        .check = member_check_result(member, node),
        .dial_error = dial_error(member, node),
        .feed_error = feeds_dial_error(member, peer_text_span(&node->url)),
        .addresses = &node->addresses,
        .known_status = status->known,
        .status_at = status->timestamp,
        .status_ok = status->ok,
        .active_clients = status->active_clients,
        .peer_count = status->peer_count,
        .messages_processed = status->messages_processed,
        .rpc_responses_skipped = status->rpc_responses_skipped,
        .server_messages = status->server_messages,
        .other_messages = status->other_messages,
        .load_score = roster_load(node, now.mono),
        .lost_at = node->presence.lost_at.wall,
        .lost_ns = instant_between(node->presence.lost_at.mono, now.mono),
        .known_clock = node->clock.count > 0,
        .clock_differs = roster_clock_differs(node, now),
        .clock_offset_ns = roster_clock_offset(node, now),
    };
    return true;
}

bool
member_seed_is_missing(const struct member *member, const struct seed *seed)
{
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&seed->url));
    return seed->answer < SEED_ANSWER_MEMBER && seed->survey == SEED_SURVEY_NONE &&
           seed->dialer.failures > 0 && (node == NULL || node->cluster_id.size == 0);
}

bool
member_next_missing_seed(const struct member *member, size_t *cursor, struct member_seed *missing)
{
    size_t index = 0;
    LIST_EACH (const struct seed, seed, &member->seeds, link) {
        if (index++ >= *cursor && member_seed_is_missing(member, seed)) {
            *cursor = index;
            *missing = (struct member_seed){
                .url = peer_text_span(&seed->url),
                .reason = peer_text_span(&seed->dialer.error),
                .end = seed->last_end,
                .failures = seed->dialer.failures,
            };
            return true;
        }
    }
    return false;
}

bool
member_runs_exactly(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && node->status.extended;
}

struct span
member_next_bridge(const struct member *member, struct span after, enum member_bridges which)
{
    struct span next = SPAN_NONE;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        struct span url = peer_text_span(&node->url);
        if (node->status.extended && span_compare(url, after) > 0 &&
            (next.size == 0 || span_compare(url, next) < 0) &&
            span_equal(peer_text_span(&node->cluster_id), member->config.cluster_id) &&
            (which == MEMBER_BRIDGES_EXPECTED
                    ? member_connecting(member, url)
                    : member_connected(member, url) && node->stop.state == STOP_RUNNING) &&
            (which != MEMBER_BRIDGES_ANSWERING ||
                !member_is_silent(member, node, member->now->mono)) &&
            member_is_bridge(member, url)) {
            next = url;
        }
    }
    return next;
}

bool
member_has_met_bridges(const struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (member_connection(member, node).v == 0 && roster_expects(node, member->now->mono) &&
            member_is_bridge(member, peer_text_span(&node->url))) {
            return false;
        }
    }
    return member->is_listed || !member_has_servers(member);
}

bool
member_is_answering(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node == NULL || !member_is_silent(member, node, member->now->mono);
}

bool
member_is_restarting(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && node->stop.state == STOP_RESTARTING;
}

bool
member_has_servers(const struct member *member)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        if (peer_is_up(member->peers[slot]) && member->peers[slot]->serial) {
            return true;
        }
    }
    return false;
}

bool
member_has_provider(const struct member *member)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        if (peer_is_up(peer) && !member_is_bridge(member, peer_text_span(&peer->url))) {
            return true;
        }
    }
    return false;
}
