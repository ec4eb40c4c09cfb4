/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_stats.c - what operators see of the bridge and its links. */
#include "base/minmax.h"
#include "bridge/calls/calls_view.h"
#include "bridge/siblings/sibling_offers.h"
#include "bridge/state/bridge_state.h"

struct bridge_stats
bridge_stats(const struct bridge *bridge)
{
    const struct catalog *catalog = member_catalog(bridge->member);
    struct member_stats member = member_stats(bridge->member);
    member.actions_lost += bridge->actions.lost;
    return (struct bridge_stats){
        .member = member,
        .functions_dropped = rib_counts(bridge->rib)->dropped +
                             member.rejects[PRUNE_LIMIT_EXCEEDED] - member.too_large,
        .functions_known = catalog_count(catalog),
        .functions_offered = rib_counts(bridge->rib)->offers_made,
        .nodes_known = catalog_node_count(catalog),
        .counters = bridge->counters,
        .memory_used = bridge->mem.used,
        .memory_peak = bridge->mem.peak,
    };
}

size_t
bridge_memory_used(const struct bridge *bridge)
{
    return bridge->mem.used;
}

const struct fifo *
bridge_traces(const struct bridge *bridge)
{
    return &bridge->traces;
}

uint32_t
bridge_link_count(const struct bridge *bridge)
{
    return bridge->config.link_count;
}

bool
bridge_link_is_there(const struct bridge *bridge, uint32_t link)
{
    return !link_is_removed(bridge_link(bridge, link));
}

/* From the last step on; 0: never. */
static uint64_t
until(const struct bridge *bridge, struct instant at)
{
    return at.ns == INSTANT_NEVER.ns ? 0 : instant_between(bridge->now.mono, at);
}

/* ---- Sessions by id and name ---- */

bool
bridge_has_session(const struct bridge *bridge, uint32_t session)
{
    return session_id_link(session) < bridge->config.link_count &&
           session_id_number(session) <
               bridge_link(bridge, session_id_link(session))->session_count;
}

uint32_t
bridge_next_session(const struct bridge *bridge, uint32_t session)
{
    const struct session *next =
        bridge_has_session(bridge, session) ? bridge_session(bridge, session)->next : NULL;
    while (next != NULL && !session_is_in_use(next)) {
        next = next->next;
    }
    return next == NULL ? SESSION_NONE : next->id;
}

bool
bridge_find_session(const struct bridge *bridge, struct span name, uint32_t *session)
{
    const struct span wanted = session_name_link(name);
    uint32_t number = session_name_number(name);
    const struct link *found = NULL;
    BRIDGE_EACH_LINK (bridge, link) {
        /* For one step after a reload, a link and its replacement may have the same name. */
        if (!link_is_removed(link) && span_equal(link_name(link), wanted) &&
            (found == NULL || found->change == LINK_GOES)) {
            found = link;
        }
    }
    if (found == NULL || number >= max_u64(found->config.max_bridges, 1)) {
        return false;
    }
    *session = session_id(found->index, number);
    return true;
}

struct span
bridge_session_name(const struct bridge *bridge, uint32_t session, struct session_name *buffer)
{
    return session_name_format(
        buffer, link_name(bridge_link(bridge, session_id_link(session))), session);
}

/* ---- Links and sessions ---- */

static void
set_counts(struct bridge_link_stats *stats, const struct rib_link_counts *counts)
{
    stats->import_accepted = counts->imports_accepted;
    stats->import_rejected = counts->imports_rejected;
    stats->prunes = counts->prunes;
    stats->rejects = counts->rejects;
    stats->import_damped = counts->imports_damped;
    stats->import_blocked = counts->table_blocked[POLICY_LIMIT_FUNCTIONS];
    stats->table_bytes = counts->table[POLICY_LIMIT_BYTES];
}

/* All but the counts of imports and the counters. */
static struct bridge_link_stats
describe_state(const struct bridge *bridge, const struct session *session)
{
    const struct link *link = session->link;
    const struct link_session *protocol = &session->protocol;
    const struct damping *damping = &session->reachability.damping;
    const struct instant diverged_since = session->receiver.diverged_since;
    bool is_reconnecting = link_session_is_reconnecting(protocol);
    bool is_damped = rib_session_is_damped(bridge->rib, session->id);
    return (struct bridge_link_stats){
        .index = link->index,
        .session_id = session->id,
        .name = session_name(session),
        .federation = link_federation(link),
        .far_bridge = is_reconnecting ? protocol->last_bridge : protocol->far.bridge,
        .far_cluster_digest = protocol->far.cluster,
        .last_far_bridge = protocol->last_bridge,
        .state = link_session_shown_state(protocol),
        .is_established = session_is_established(session),
        .dials = protocol->config.address_count > 0,
        .max_bridges = (uint32_t)max_u64(link->config.max_bridges, 1),
        .bridges_up = link_session_shown_state(protocol) == LINK_UP,
        .bridges_connected = protocol->state == LINK_UP,
        .moves = link_session_is_greeted(protocol) && protocol->move_at.ns != INSTANT_NEVER.ns,
        .session = &protocol->stats,
        .availability = &protocol->stats.health,
        .exported = rib_link_counts(bridge->rib, link->index)->exports,
        .export_denied = rib_link_counts(bridge->rib, link->index)->denied,
        .block = link->admin.block,
        .disabled = session->admin == LINK_ADMIN_DISABLED,
        .disabled_by_verb = session->commanded == LINK_ADMIN_DISABLED,
        .drained = session->admin == LINK_ADMIN_DRAINED,
        .held = link->table_limits.is_held && link_admin_is_open(session->admin),
        .stale = rib_stale_count(bridge->rib, session->id),
        .stale_for_ns = until(bridge, session->receiver.stale_until),
        .suspended = link_session_is_suspended(protocol) && !is_reconnecting,
        .suspended_for_ns = until(bridge, protocol->suspension.until),
        .is_silent = link_session_shown_state(protocol) == LINK_UP && protocol->stats.stalls == 0 &&
                     reachability_is_silent(&session->reachability),
        .penalty = damping_penalty(damping, &bridge->config.live.link_damping, bridge->now.mono),
        .damped = is_damped,
        .damped_for_ns = is_damped ? until(bridge, damping_reuse_at(damping)) : 0,
        .is_damped_for_other = is_damped && !penalties_are_of_last_bridge(bridge, session),
        .diverged_ns = diverged_since.ns == INSTANT_NEVER.ns
                           ? 0
                           : instant_between(diverged_since, bridge->now.mono),
        .probe_configs = link->config.probes,
        .probes = session->probes.list,
        .probe_count = link->config.probe_count,
        .doubted = rib_session_is_doubted(bridge->rib, session->id),
    };
}

struct bridge_link_stats
bridge_session_stats(const struct bridge *bridge, uint32_t id)
{
    CHECK(bridge_has_session(bridge, id));
    const struct session *session = bridge_session(bridge, id);
    struct bridge_link_stats stats = describe_state(bridge, session);
    set_counts(&stats, rib_session_counts(bridge->rib, id));
    stats.counters = session->counters;
    stats.is_vacant = session_is_vacant(session);
    /* While the whole link is down, its first session stands for it. */
    if (!stats.is_vacant && !link_session_is_greeted(&session->protocol)) {
        stats.availability = &session->link->health;
    }
    return stats;
}

struct bridge_link_stats
bridge_link_stats(const struct bridge *bridge, uint32_t index)
{
    const struct link *link = bridge_link(bridge, index);
    struct bridge_link_stats stats = describe_state(bridge, link_best_session(link));
    set_counts(&stats, rib_link_counts(bridge->rib, index));
    stats.name = link_name(link);
    stats.availability = &link->health;
    stats.counters = link_sum_counters(link);
    stats.bridges_up = stats.bridges_connected = 0;
    stats.stale = 0;
    LINK_EACH_SESSION (link, session) {
        /* While a bridge of the partner is up, the table of one that has left is only a reserve. */
        if (stats.state != LINK_UP || link_session_is_greeted(&session->protocol)) {
            stats.stale += rib_stale_count(bridge->rib, session->id);
            stats.stale_for_ns =
                max_u64(stats.stale_for_ns, until(bridge, session->receiver.stale_until));
        }
        stats.bridges_up += link_session_shown_state(&session->protocol) == LINK_UP;
        stats.bridges_connected += session->protocol.state == LINK_UP;
    }
    /* Several sessions may have the same function. */
    stats.stale = min_u64(stats.stale, stats.import_accepted + stats.import_rejected);
    return stats;
}

enum bridge_link_view
bridge_link_view(const struct bridge_link_stats *stats)
{
    if (stats->state != LINK_DOWN) {
        return (enum bridge_link_view)stats->state;
    }
    return stats->disabled    ? BRIDGE_LINK_DISABLED
           : stats->drained   ? BRIDGE_LINK_DRAINED
           : stats->held      ? BRIDGE_LINK_HELD
           : stats->suspended ? BRIDGE_LINK_SUSPENDED
                              : BRIDGE_LINK_DOWN;
}

const char *
bridge_link_view_name(enum bridge_link_view view)
{
    switch (view) {
    case BRIDGE_LINK_DOWN:
    case BRIDGE_LINK_GREETING:
    case BRIDGE_LINK_SYNCING:
    case BRIDGE_LINK_UP:
    case BRIDGE_LINK_DRAINING:
        return link_state_name((enum link_state)view);
    case BRIDGE_LINK_SUSPENDED:
        return "suspended";
    case BRIDGE_LINK_HELD:
        return "held";
    case BRIDGE_LINK_DISABLED:
        return "disabled";
    case BRIDGE_LINK_DRAINED:
        return "drained";
    }
    return "unknown";
}

const struct call_limit *
bridge_call_limit(const struct bridge *bridge, uint32_t link, enum policy_direction direction,
    struct span rule_id)
{
    return call_limits_find(&bridge_link(bridge, link)->call_limits, direction, rule_id);
}

const struct rib *
bridge_rib(const struct bridge *bridge)
{
    return bridge->rib;
}

struct member *
bridge_member(struct bridge *bridge)
{
    return bridge->member;
}

struct instant
bridge_cluster_grew_at(const struct bridge *bridge)
{
    return bridge->learnt_at;
}

/* Whether each link has a session that passes the test, or none that the operator wants. */
static bool
all_links(const struct bridge *bridge, bool (*passes)(const struct session *session))
{
    BRIDGE_EACH_LINK (bridge, link) {
        bool is_wanted = false;
        bool has_passed = false;
        LINK_EACH_SESSION (link, session) {
            is_wanted = is_wanted || link_admin_is_open(session->admin);
            has_passed = has_passed || passes(session);
        }
        if (is_wanted && !has_passed) {
            return false;
        }
    }
    return true;
}

static bool
is_up(const struct session *session)
{
    return link_session_shown_state(&session->protocol) == LINK_UP &&
           session->protocol.stats.stalls == 0;
}

static bool
was_tried(const struct session *session)
{
    return is_up(session) || session->events.state != BRIDGE_EVENT_LINK_NEW;
}

bool
bridge_can_serve(const struct bridge *bridge)
{
    return cluster_verdict(bridge->member) == CLUSTER_USABLE && bridge->stop.phase == STOP_NONE;
}

bool
bridge_ready(const struct bridge *bridge)
{
    return bridge_can_serve(bridge) && all_links(bridge, is_up);
}

bool
bridge_is_stopping(const struct bridge *bridge)
{
    return bridge->stop.phase != STOP_NONE;
}

struct policy_cluster
bridge_policy_cluster(const struct bridge *bridge)
{
    return (struct policy_cluster){
        .names = rib_namespace(bridge->rib).size > 0   ? POLICY_NAMES_QUALIFIED
                 : member_has_provider(bridge->member) ? POLICY_NAMES_BARE
                                                       : POLICY_NAMES_UNKNOWN,
        .namespace = member_config_of(bridge->member)->namespace,
    };
}

bool
bridge_cluster_provides(const struct bridge *bridge, struct span name)
{
    const struct catalog_entry *entry = NULL;
    do {
        entry = catalog_next_named(member_catalog(bridge->member), name, entry);
    } while (entry != NULL && siblings_is_stale(bridge, entry));
    return entry != NULL;
}

bool
bridge_has_tried(const struct bridge *bridge)
{
    return cluster_verdict_is_joined(bridge->member) && bridge->stop.phase == STOP_NONE &&
           (instant_between(bridge->started_at, bridge->now.mono) >= BRIDGE_STARTUP_NS ||
               all_links(bridge, was_tried));
}

uint32_t
bridge_open_breakers(const struct bridge *bridge, uint32_t session)
{
    return breakers_count_open(bridge->breakers, session, bridge->now.mono);
}
