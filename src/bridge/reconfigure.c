/* SPDX-License-Identifier: Apache-2.0 */
/* reconfigure.c - what needs memory comes first, then what cannot fail; sessions begin and end in the next step. */
#include "bridge/reconfigure.h"

#include "bridge/bridge_state.h"
#include "bridge/calls/probe_calls.h"
#include "bridge/ports/link_port.h"
#include "bridge/ports/siblings.h"

static bool
has_name(const struct bridge_config *config, uint32_t link)
{
    return link < config->link_count && config->links[link].session.name.size > 0;
}

bool
bridge_index_is_free(const struct bridge *bridge, uint32_t link)
{
    if (link >= bridge->config.link_count) {
        return true;
    }
    const struct link_port *port = &bridge->ports[link];
    return port->wish == LINK_WISH_GONE && port->change == LINK_STAYS &&
           port->stats.to_link.in_flight + port->stats.from_link.in_flight == 0 &&
           rib_link_is_empty(bridge->rib, link);
}

/* ---- Links that come ---- */

/* An index more, which is free. false: no memory. */
static bool
add_index(struct bridge *bridge, const struct bridge_config *config)
{
    uint32_t link = bridge->config.link_count;
    CHECK(has_name(config, link));
    if (!rib_add_link(bridge->rib)) {
        return false;
    }
    bridge->links[link] = config->links[link];
    link_port_init(bridge, link);
    bridge->ports[link].wish = LINK_WISH_GONE;
    bridge->config.link_count++;
    bridge->calls.link_count++;
    return true;
}

static bool
comes(const struct bridge *bridge, const struct bridge_config *config, uint32_t link)
{
    return has_name(config, link) && bridge->ports[link].wish == LINK_WISH_GONE;
}

/* What the new link judges by. Its session is nobody's yet. false: no memory. */
static bool
take_policy(struct bridge *bridge, uint32_t link, struct policy *policy)
{
    bridge_note_policy(bridge);
    return rib_replace_policy(bridge->rib, link, policy) &&
           call_limits_replace(
               &bridge->ports[link].limits, policy, rib_policy_number(bridge->rib, link));
}

static void
renew(struct bridge *bridge, uint32_t link, const struct bridge_link_config *config)
{
    link_port_destroy(bridge, link);
    rib_renew_link(bridge->rib, link);
    siblings_forget_link(bridge, link);
    bridge->links[link] = *config;
    bridge->link_federations[link] = config->session.federation;
    link_port_init(bridge, link);
    bridge->ports[link].change = LINK_COMES;
    probe_calls_start(bridge, link);
}

/* It has no session, and nobody knows its name any more. */
static void
leave_index(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    port->wish = LINK_WISH_GONE;
    port->change = LINK_STAYS;
    port->verb_count = 0;
    bridge->links[link] = (struct bridge_link_config){ .policy = NULL };
    bridge->link_federations[link] = SPAN_NONE;
    link_session_rename(&port->session);
    rib_retire_link(bridge->rib, link);
    bridge_note_policy(bridge);
}

/* false: no memory, and whoever came goes again. */
static bool
add_links(struct bridge *bridge, const struct bridge_config *config)
{
    bool whole = true;
    while (whole && bridge->config.link_count < config->link_count) {
        whole = add_index(bridge, config);
    }
    for (uint32_t i = 0; whole && i < config->link_count; i++) {
        if (comes(bridge, config, i)) {
            CHECK(bridge_index_is_free(bridge, i));
            renew(bridge, i, &config->links[i]);
            whole = take_policy(bridge, i, config->links[i].policy);
        }
    }
    for (uint32_t i = 0; !whole && i < bridge->config.link_count; i++) {
        if (bridge->ports[i].change == LINK_COMES) {
            leave_index(bridge, i);
        }
    }
    return whole;
}

/* ---- Links that stay ---- */

static void
change_link(struct bridge *bridge, uint32_t link, const struct bridge_link_config *config)
{
    struct link_port *port = &bridge->ports[link];
    CHECK(span_equal(bridge->links[link].session.name, config->session.name));
    link_session_reconfigure(&port->session, &config->session);
    probe_calls_reconfigure(bridge, link, config);
    bridge->links[link] = *config;
    bridge_port_join_group(bridge, link);
    bridge->link_federations[link] = config->session.federation;
}

/* A link that gets another far bridge moves to another index. It stays disabled or drained there, and keeps its availability and call counters. */
static void
pass_on_admin_state(struct bridge *bridge, uint32_t link)
{
    const struct link_session_config *old = &bridge->links[link].session;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        const struct link_session_config *fresh = &bridge->links[i].session;
        if (bridge->ports[i].change == LINK_COMES && span_equal(fresh->name, old->name) &&
            span_equal(fresh->federation, old->federation)) {
            bridge->ports[i].wish = bridge->ports[link].wish;
            bridge->ports[i].session.stats.health = bridge->ports[link].session.stats.health;
            bridge->ports[i].clock_told = bridge->ports[link].clock_told;
            /* Open calls end on the old link. */
            struct bridge_link_stats *stats = &bridge->ports[i].stats;
            stats->to_link = bridge->ports[link].stats.to_link;
            stats->from_link = bridge->ports[link].stats.from_link;
            stats->to_link.in_flight = stats->from_link.in_flight = 0;
        }
    }
}

/* ---- Everything else ---- */

static void
change_settings(struct bridge *bridge, const struct bridge_config *config)
{
    struct bridge_config *own = &bridge->config;
    bool same = damping_config_equal(&own->link_damping, &config->link_damping);
    own->link_damping = config->link_damping;
    for (uint32_t i = 0; !same && i < own->link_count; i++) {
        link_damping_forget(bridge, i);
    }
    own->function_damping = config->function_damping;
    own->hold_down_ns = config->hold_down_ns;
    own->advertisement_interval_ns = config->advertisement_interval_ns;
    own->breaker = bridge->breakers->config = config->breaker;
    own->leave_time_ns = config->leave_time_ns;
    own->restart_grace_ns = config->restart_grace_ns;
    own->stale_time_ns = config->stale_time_ns;
    rib_reconfigure(bridge->rib, &config->function_damping, config->hold_down_ns,
        config->advertisement_interval_ns);
    member_change_seeds(bridge->member, &config->member.seeds);
    bridge->mem.cap = config->memory_max;
}

bool
bridge_reconfigure(struct bridge *bridge, const struct bridge_config *config)
{
    CHECK(config->link_count <= bridge->config.link_room);
    if (!add_links(bridge, config)) {
        return false;
    }
    change_settings(bridge, config);
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        struct link_port *port = &bridge->ports[i];
        if (port->wish == LINK_WISH_GONE || port->change == LINK_COMES) {
            continue;
        }
        if (has_name(config, i)) {
            change_link(bridge, i, &config->links[i]);
        } else {
            port->change = LINK_GOES;
            pass_on_admin_state(bridge, i);
        }
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        rib_share_limits(bridge->rib, i, bridge_group_leader(bridge, i));
    }
    bridge->reconfigured = true;
    return true;
}

/* ---- In a step ---- */

static void
begin_link(struct bridge *bridge, uint32_t link)
{
    LOG_INFO(bridge->log, "link.added", LOG_SPAN("link", bridge->links[link].session.name));
    link_session_start(&bridge->ports[link].session, bridge->now, &bridge->actions);
    /* Neither a new member nor a new index may reopen a link that the operator has closed. */
    enum link_wish of_group = bridge->ports[bridge_group_leader(bridge, link)].wish;
    if (of_group != LINK_WISH_ON) {
        link_command_take_away(bridge, link, SPAN("disabled by its operator"));
        bridge->ports[link].wish = of_group == LINK_WISH_OFF ? LINK_WISH_OFF : LINK_WISH_DRAINED;
    }
}

/* As an operator would disable it. Its policy goes too, and so does what it let out, bit by bit. */
static void
end_link(struct bridge *bridge, uint32_t link)
{
    LOG_INFO(bridge->log, "link.removed", LOG_SPAN("link", bridge->links[link].session.name));
    link_command_take_away(bridge, link, SPAN("removed by its operator"));
    leave_index(bridge, link);
}

/* While it takes the place of another one, it cannot go yet. */
static void
drop_policy(struct bridge *bridge, uint32_t link)
{
    bool is_free = rib_policy(bridge->rib, link) == NULL || rib_replacing(bridge->rib, link);
    if (!is_free && !take_policy(bridge, link, NULL)) {
        LOG_WARN(bridge->log, "link.policy_stays", LOG_U64("index", link),
            LOG_TEXT("reason", "no memory; it is tried again"));
    }
}

void
reconfigure_step(struct bridge *bridge)
{
    bridge->reconfigured = false;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        struct link_port *port = &bridge->ports[i];
        enum link_change change = bridge->stopping ? LINK_STAYS : port->change;
        port->change = LINK_STAYS;
        switch (change) {
        case LINK_STAYS:
            break;
        case LINK_COMES:
            begin_link(bridge, i);
            break;
        case LINK_GOES:
            end_link(bridge, i);
            break;
        }
        if (port->wish == LINK_WISH_GONE) {
            drop_policy(bridge, i);
        }
    }
}

struct instant
reconfigure_deadline(const struct bridge *bridge)
{
    return bridge->reconfigured ? bridge->now.mono : INSTANT_NEVER;
}
