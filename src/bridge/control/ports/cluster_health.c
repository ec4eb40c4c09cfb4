/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_health.c - see cluster_health.h. */
#include "bridge/control/ports/cluster_health.h"

#include "bridge/control/reactions.h"
#include "bridge/state/bridge_state.h"
#include "bridge/topics/topics.h"

static void
announce_tables_again(struct bridge *bridge)
{
    BRIDGE_EACH_SESSION (bridge, session) {
        if (session->sender.state != TABLE_SENDER_IDLE) {
            rib_announce_again(bridge->rib, session->id);
        }
    }
}

/* The member logs lost connections itself. */
static void
log_change(struct bridge *bridge, enum cluster_verdict verdict)
{
    if (verdict == CLUSTER_USABLE && bridge->health.verdict != CLUSTER_LOST) {
        LOG_INFO(
            bridge->log, "cluster.usable", LOG_SPAN("cluster", bridge->config.member.cluster_id));
    } else if (verdict != CLUSTER_USABLE && verdict != CLUSTER_LOST) {
        LOG_WARN(bridge->log, "cluster.unusable",
            LOG_TEXT("reason", cluster_verdict_reason(verdict)),
            LOG_TEXT("advice", "mpregctl doctor names the server or node"));
    }
}

void
cluster_health_tick(struct bridge *bridge)
{
    if (!instant_reached(cluster_verdict_deadline(bridge->member), bridge->now.mono)) {
        return;
    }
    cluster_verdict_round(bridge->member, topics_has_subscription(bridge));
    const struct cluster_rounds *rounds = cluster_verdict_rounds(bridge->member);
    const struct cluster_health before = bridge->health;
    struct cluster_health health = { .verdict = cluster_verdict(bridge->member) };
    health.defers = health.verdict == CLUSTER_DEFERRED || health.verdict == CLUSTER_ISOLATED;
    health.is_cut_off = health.defers && rounds->answering_count == 0;
    /* Callers wait for a silent cluster as for a silent link, so partners learn of both as soon. */
    bool is_silent = rounds->answering_count == 0 &&
                     instant_between(rounds->usable_at, bridge->now.mono) >= REACHABILITY_OUTAGE_NS;
    /* When a silent member's connection times out, its functions stay until a dial has failed. */
    bool stays = before.is_unreachable && rounds->answering_count == 0 && rounds->lost_count > 0;
    health.is_unreachable = (rounds->silent_count > 0 && (is_silent || health.defers)) || stays;
    if (health.verdict != before.verdict) {
        log_change(bridge, health.verdict);
    }
    bridge->health = health;
    member_set_degraded(bridge->member, health.defers);
    if (health.defers != before.defers || health.is_cut_off != before.is_cut_off) {
        react(bridge, (struct change){ .kind = CHANGE_CLUSTER_HEALTH });
    }
    if (health.defers != before.defers || health.is_unreachable != before.is_unreachable) {
        announce_tables_again(bridge);
    }
}
