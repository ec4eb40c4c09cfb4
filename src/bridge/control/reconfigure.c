/* SPDX-License-Identifier: Apache-2.0 */
/* reconfigure.c - what needs memory comes first, then what cannot fail; sessions begin and end in the next step. */
#include "bridge/control/reconfigure.h"

#include "bridge/cache/purges.h"
#include "bridge/control/link/link_policy.h"
#include "bridge/control/link/link_sessions.h"
#include "bridge/control/reactions.h"
#include "bridge/control/session/session_step.h"
#include "bridge/siblings/sibling_offers.h"
#include "bridge/state/bridge_state.h"

static bool
has_name(const struct bridge_config *config, uint32_t link)
{
    return link < config->link_count && config->links[link].session.name.size > 0;
}

bool
bridge_index_is_free(const struct bridge *bridge, uint32_t index)
{
    if (index >= bridge->config.link_count) {
        return true;
    }
    const struct link *link = bridge_link(bridge, index);
    if (!link_is_removed(link) || link->change != LINK_STAYS) {
        return false;
    }
    const struct link_counters counters = link_sum_counters(link);
    return counters.to_link.in_flight + counters.from_link.in_flight == 0 &&
           rib_link_is_empty(bridge->rib, index);
}

/* ---- Links that come ---- */

/* The link is removed: forget the texts of its configuration, and retire its tables. */
static void
leave_index(struct bridge *bridge, struct link *link)
{
    link->change = LINK_STAYS;
    link->config = (struct bridge_link_config){ .policy = NULL };
    bridge->link_names[link->index] = SPAN_NONE;
    bridge->link_federations[link->index] = SPAN_NONE;
    for (uint32_t i = 0; i < LINK_SESSIONS_MAX && link->sessions[i] != NULL; i++) {
        link_session_rename(&link->sessions[i]->protocol);
    }
    rib_retire_link(bridge->rib, link->index);
    react(bridge, (struct change){ .kind = CHANGE_POLICY });
}

/* An index more, which is free. false: no memory. */
static bool
add_index(struct bridge *bridge, const struct bridge_config *config)
{
    uint32_t index = bridge->config.link_count;
    struct link *link = &bridge->links[index];
    CHECK(has_name(config, index));
    if (!link_sessions_init(bridge, index, &config->links[index]) || !rib_add_link(bridge->rib)) {
        link_sessions_destroy(bridge, link);
        return false;
    }
    link_admin_remove_unstarted(link);
    bridge->config.link_count++;
    bridge->calls.link_count++;
    leave_index(bridge, link);
    return true;
}

/* The index has had a link, so this needs no memory. */
static void
renew(struct bridge *bridge, struct link *link, const struct bridge_link_config *config)
{
    rib_renew_link(bridge->rib, link->index);
    siblings_forget_link(bridge, link->index);
    CHECK(link_sessions_init(bridge, link->index, config));
    link->change = LINK_COMES;
}

/* false: no memory, and whoever came goes again. */
static bool
add_links(struct bridge *bridge, const struct bridge_config *config)
{
    bool whole = true;
    while (whole && bridge->config.link_count < config->link_count) {
        whole = add_index(bridge, config);
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (whole && has_name(config, link->index) && link_is_removed(link)) {
            CHECK(bridge_index_is_free(bridge, link->index));
            renew(bridge, link, &config->links[link->index]);
            whole = link_replace_policy(bridge, link, link->config.policy);
        }
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (!whole && link->change == LINK_COMES) {
            link_admin_remove_unstarted(link);
            leave_index(bridge, link);
        }
    }
    return whole;
}

/* ---- Links that stay ---- */

static void
change_link(struct bridge *bridge, struct link *link, const struct bridge_link_config *config)
{
    CHECK(span_equal(link_name(link), config->session.name));
    CHECK(config->max_bridges <= LINK_SESSIONS_MAX);
    for (uint32_t i = 0; i < LINK_SESSIONS_MAX && link->sessions[i] != NULL; i++) {
        session_reconfigure(bridge, link->sessions[i], config);
    }
    link->config = *config;
    bridge->link_names[link->index] = link_name(link);
    bridge->link_federations[link->index] = link_federation(link);
}

/* A link that gets another far bridge moves to another index. It stays disabled or drained there, and keeps its availability and call counters. */
static void
pass_on_state(struct bridge *bridge, const struct link *old)
{
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->change != LINK_COMES || !span_equal(link_name(link), link_name(old)) ||
            !span_equal(link_federation(link), link_federation(old))) {
            continue;
        }
        const struct link_counters sums = link_sum_counters(old);
        struct session *session = link->sessions[0];
        link_admin_copy(link, old);
        link->health = old->health;
        session->protocol.stats.health = old->sessions[0]->protocol.stats.health;
        session->events.clock_differs = old->sessions[0]->events.clock_differs;
        /* Open calls end on the old link. */
        session->counters.to_link = sums.to_link;
        session->counters.from_link = sums.from_link;
        session->counters.to_link.in_flight = session->counters.from_link.in_flight = 0;
    }
}

/* ---- Everything else ---- */

static void
change_settings(struct bridge *bridge, const struct bridge_config *config)
{
    const struct bridge_live_config *live = &config->live;
    bool same = damping_config_equal(&bridge->config.live.link_damping, &live->link_damping);
    bridge->config.live = *live;
    BRIDGE_EACH_SESSION (bridge, session) {
        if (!same) {
            reachability_clear_flaps(bridge, session);
        }
    }
    bridge->breakers->config = live->breaker;
    rib_reconfigure(
        bridge->rib, &live->function_damping, live->hold_down_ns, live->advertisement_interval_ns);
    member_change_seeds(bridge->member, &config->member.seeds);
    bridge->mem.cap = live->memory_max;
}

static void
collect_blocks(struct bridge *bridge)
{
    react(bridge, link_block_collect(bridge));
    purges_note_blocks(bridge);
    bridge->has_new_blocks = true;
}

bool
bridge_reconfigure(struct bridge *bridge, const struct bridge_config *config)
{
    CHECK(config->link_count <= bridge->config.link_room);
    if (!add_links(bridge, config)) {
        return false;
    }
    change_settings(bridge, config);
    BRIDGE_EACH_LINK (bridge, link) {
        if (link_is_removed(link) || link->change == LINK_COMES) {
            continue;
        }
        if (has_name(config, link->index)) {
            change_link(bridge, link, &config->links[link->index]);
        } else {
            link->change = LINK_GOES;
            pass_on_state(bridge, link);
        }
    }
    collect_blocks(bridge);
    bridge->reconfigured = true;
    return true;
}

void
bridge_use_block_list(struct bridge *bridge, struct block_list list)
{
    bridge->block_list = list;
}

void
bridge_use_overlays(struct bridge *bridge, struct overlay_source source)
{
    bridge->overlays = source;
}

void
bridge_note_blocks(struct bridge *bridge)
{
    collect_blocks(bridge);
    bridge->reconfigured = true;
    work_scheduler_request_full_pass(&bridge->scheduler);
}

/* ---- In a step ---- */

/* While it takes the place of another one, it cannot go yet. */
static void
drop_policy(struct bridge *bridge, struct link *link)
{
    bool is_free = link_policy(bridge, link) == NULL || rib_replacing(bridge->rib, link->index);
    if (!is_free && !link_replace_policy(bridge, link, NULL)) {
        LOG_WARN(bridge->log, "link.policy_stays", LOG_U64("index", link->index),
            LOG_TEXT("reason", "no memory; it is tried again"));
    }
}

static void
apply_change(
    struct bridge *bridge, struct link *link, enum link_change change, bool was_reconfigured)
{
    switch (change) {
    case LINK_STAYS:
        /* Only once: its review of the paths would starve the judging that an overlay waits for. */
        if (bridge->has_new_blocks && !link_is_removed(link)) {
            link_admin_follow_block(bridge, link);
        }
        if (was_reconfigured && !link_is_removed(link)) {
            bridge->reconfigured |= !link_follow_overlay(bridge, link);
        }
        if (was_reconfigured && !link_is_removed(link) && !bridge->stopping) {
            link_admin_follow_capacity(bridge, link);
        }
        break;
    case LINK_COMES:
        LOG_INFO(bridge->log, "link.added", LOG_SPAN("link", link_name(link)));
        link_admin_start(bridge, link);
        bridge->reconfigured |= !link_follow_overlay(bridge, link);
        break;
    case LINK_GOES:
        /* Its policy goes too, and so do its exports, bit by bit. */
        LOG_INFO(bridge->log, "link.removed", LOG_SPAN("link", link_name(link)));
        link_admin_remove(bridge, link);
        leave_index(bridge, link);
        react(bridge, link_block_collect(bridge));
        break;
    }
}

void
reconfigure_step(struct bridge *bridge)
{
    bool was_reconfigured = bridge->reconfigured;
    bridge->reconfigured = false;
    BRIDGE_EACH_LINK (bridge, link) {
        /* Also during a stop: a removed link borrows from a configuration that the host will free. */
        enum link_change change = link->change;
        link->change = LINK_STAYS;
        apply_change(bridge, link, change, was_reconfigured);
        if (link_is_removed(link)) {
            drop_policy(bridge, link);
        }
    }
    bridge->has_new_blocks = false;
}

struct instant
reconfigure_deadline(const struct bridge *bridge)
{
    return bridge->reconfigured ? bridge->now.mono : INSTANT_NEVER;
}
