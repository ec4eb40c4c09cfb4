/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_stats.c - what operators see of the bridge and its links. */
#include "bridge/bridge_state.h"

struct bridge_stats
bridge_stats(const struct bridge *bridge)
{
    const struct catalog *catalog = member_catalog(bridge->member);
    const struct member_stats member = member_stats(bridge->member);
    return (struct bridge_stats){
        .member = member,
        .functions_dropped = rib_counts(bridge->rib)->dropped +
                             member.rejects[PRUNE_LIMIT_EXCEEDED] - member.too_large,
        .functions_known = catalog_count(catalog),
        .functions_offered = rib_counts(bridge->rib)->offers_made,
        .nodes_known = catalog_node_count(catalog),
        .calls_recognised = bridge->repeats.recognised,
        .links_refused = bridge->links_refused,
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
    CHECK(link < bridge->config.link_count);
    return bridge->ports[link].wish != LINK_WISH_GONE;
}

/* From the last step on; 0: never. */
static uint64_t
until(const struct bridge *bridge, struct instant at)
{
    return at.ns == INSTANT_NEVER.ns ? 0 : instant_between(bridge->now.mono, at);
}

bool
bridge_link_stands_for(const struct bridge *bridge, uint32_t named, uint32_t link)
{
    return named == link ||
           (link < bridge->config.link_count && bridge_group_leader(bridge, link) == named);
}

uint32_t
bridge_link_in_use(const struct bridge *bridge, uint32_t named)
{
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (bridge_link_stands_for(bridge, named, i) &&
            link_session_is_greeted(&bridge->ports[i].session)) {
            return i;
        }
    }
    return named;
}

/* A group that is down altogether is reported once, by its first link. */
static bool
is_spare(const struct bridge *bridge, uint32_t link)
{
    uint32_t group = bridge->links[link].group;
    if (group == 0 || link_session_is_greeted(&bridge->ports[link].session)) {
        return false;
    }
    return link != group - 1 || bridge_link_in_use(bridge, link) != link;
}

struct bridge_link_stats
bridge_link_stats(const struct bridge *bridge, uint32_t link)
{
    CHECK(link < bridge->config.link_count);
    const struct link_port *port = &bridge->ports[link];
    const struct rib_link_counts *counts = rib_link_counts(bridge->rib, link);
    struct bridge_link_stats stats = port->stats;
    stats.index = link;
    stats.group = bridge->links[link].group;
    stats.spare = is_spare(bridge, link);
    stats.group_down =
        bridge->links[link].group != 0 && !stats.spare && !link_session_is_greeted(&port->session);
    stats.name = port->session.config.name;
    stats.federation = port->session.config.federation;
    stats.last_far_bridge = port->session.last_bridge;
    stats.far_bridge =
        link_session_is_moving(&port->session) ? stats.last_far_bridge : port->session.far.bridge;
    stats.state = link_session_shown_state(&port->session);
    stats.dials = port->session.config.address_count > 0;
    stats.moves =
        link_session_is_greeted(&port->session) && port->session.move_at.ns != INSTANT_NEVER.ns;
    stats.has_topics = link_session_has_topics(&port->session);
    stats.session = &port->session.stats;
    stats.exported = counts->exports;
    stats.export_denied = counts->denied;
    stats.import_accepted = counts->imports_accepted;
    stats.import_rejected = counts->imports_rejected;
    stats.prunes = counts->prunes;
    stats.rejects = counts->rejects;
    stats.import_damped = counts->imports_damped;
    stats.import_blocked = counts->table_blocked[POLICY_LIMIT_FUNCTIONS];
    stats.table_bytes = counts->table[POLICY_LIMIT_BYTES];
    stats.disabled = port->wish == LINK_WISH_OFF;
    stats.drained = port->wish == LINK_WISH_DRAINED;
    stats.held = port->held;
    stats.stale = rib_stale_count(bridge->rib, link);
    stats.stale_for_ns = until(bridge, port->stale_until);
    stats.suspended =
        link_session_is_suspended(&port->session) && !link_session_is_moving(&port->session);
    stats.suspended_for_ns = until(bridge, port->session.suspension.until);
    stats.penalty = damping_penalty(&port->damping, &bridge->config.link_damping, bridge->now.mono);
    stats.damped = rib_link_is_damped(bridge->rib, link);
    stats.damped_for_ns = stats.damped ? until(bridge, damping_reuse_at(&port->damping)) : 0;
    stats.probe_configs = bridge->config.links[link].probes;
    stats.probes = port->probes;
    stats.probe_count = bridge->config.links[link].probe_count;
    stats.doubted = rib_link_is_doubted(bridge->rib, link);
    if (port->diverged_since.ns != INSTANT_NEVER.ns) {
        stats.diverged_ns = instant_between(port->diverged_since, bridge->now.mono);
    }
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
    CHECK(link < bridge->config.link_count);
    return call_limits_find(&bridge->ports[link].limits, direction, rule_id);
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

/* Whether each link passes the test; of a group, one member is enough. */
static bool
all_links(const struct bridge *bridge, bool (*passes)(const struct link_port *port))
{
    bool passed[RIB_LINKS_MAX] = { false };
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        passed[bridge_group_leader(bridge, i)] |= passes(&bridge->ports[i]);
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (!passed[bridge_group_leader(bridge, i)]) {
            return false;
        }
    }
    return true;
}

static bool
is_up_or_unwanted(const struct link_port *port)
{
    const struct link_session *session = &port->session;
    return (link_session_shown_state(session) == LINK_UP && session->stats.stalls == 0) ||
           port->wish == LINK_WISH_OFF || port->wish == LINK_WISH_DRAINED ||
           port->wish == LINK_WISH_GONE;
}

static bool
was_tried(const struct link_port *port)
{
    return is_up_or_unwanted(port) || port->told != BRIDGE_EVENT_LINK_NEW;
}

bool
bridge_ready(const struct bridge *bridge)
{
    return member_ready(bridge->member) && bridge->stop.phase == STOP_NONE &&
           all_links(bridge, is_up_or_unwanted);
}

bool
bridge_has_tried(const struct bridge *bridge)
{
    return member_ready(bridge->member) && bridge->stop.phase == STOP_NONE &&
           (instant_between(bridge->started_at, bridge->now.mono) >= BRIDGE_STARTUP_NS ||
               all_links(bridge, was_tried));
}

uint32_t
bridge_open_breakers(const struct bridge *bridge, uint32_t link)
{
    return breakers_count_open(bridge->breakers, link, bridge->now.mono);
}

bool
bridge_group_may_hold(const struct bridge *bridge, struct span member_name, struct span far_bridge)
{
    uint32_t count = bridge->config.link_count;
    uint32_t member = 0;
    while (member < count && !span_equal(bridge->links[member].session.name, member_name)) {
        member++;
    }
    uint32_t group = member < count ? bridge->links[member].group : 0;
    for (uint32_t i = 0; i < count && group != 0; i++) {
        const struct link_session *session = &bridge->ports[i].session;
        bool holds = session->conn.v != 0 || session->restart_until.ns > bridge->now.mono.ns;
        if (i != member && bridge->links[i].group == group &&
            (link_session_is_suspended_with(session, far_bridge) ||
                (holds && span_equal(session->last_bridge, far_bridge)))) {
            return false;
        }
    }
    return true;
}
