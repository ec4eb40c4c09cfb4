/* SPDX-License-Identifier: Apache-2.0 */
/* admin_link_read.c - the figures of a link at one instant. */
#include "admin/views/admin_link_stats.h"
#include "admin/views/earlier_figures.h"

static int64_t
known_if(bool is_known, uint64_t value)
{
    return is_known ? (int64_t)value : ADMIN_STAT_UNKNOWN;
}

static int64_t
uptime_of(const struct bridge_link_stats *stats, struct instant now)
{
    bool greeted = stats->state != LINK_DOWN && stats->state != LINK_GREETING;
    return known_if(greeted, instant_between(stats->session->began_at, now));
}

static struct admin_link
derive(const struct admin_bridge *admin, struct bridge_link_stats stats, struct now now)
{
    const struct link_session_stats *session = stats.session;
    const struct record_link *counts = admin_state_link_counts(admin, stats.name);
    int64_t offset_ns = 0;
    bool has_clock = link_health_clock_offset(&session->health, &offset_ns);
    return (struct admin_link){
        .admin = admin,
        .now = now,
        .stats = stats,
        .is_up = stats.state == LINK_UP,
        .is_blocked = stats.block != LINK_BLOCK_NONE,
        .state = bridge_link_view(&stats),
        .prunes = counts->prunes,
        .returns = counts->returns,
        .penalty = stats.penalty,
        .bridges_up = stats.bridges_up,
        .in_flight = stats.counters.to_link.in_flight + stats.counters.from_link.in_flight,
        .uptime_ns = uptime_of(&stats, now.mono),
        .silence_ns =
            known_if(session->heard_at.ns != 0, instant_between(session->heard_at, now.mono)),
        .suspended_ns = known_if(stats.suspended, stats.suspended_for_ns),
        .damped_ns = known_if(stats.damped, stats.damped_for_ns),
        .stale_ns = known_if(stats.stale_for_ns > 0, stats.stale_for_ns),
        .diverged_ns = known_if(stats.diverged_ns > 0, stats.diverged_ns),
        .rtt_ns = known_if(session->rtt_ns > 0, session->rtt_ns),
        .rtt_smoothed_ns = known_if(session->health.rtt_count > 0, session->health.rtt_smoothed_ns),
        .queue_delay_ns = (int64_t)session->traffic.queue_delay_ns,
        .clock_offset_ns = has_clock ? offset_ns : ADMIN_STAT_UNKNOWN,
    };
}

struct admin_link
admin_link_read(const struct admin_bridge *admin, uint32_t link, struct now now)
{
    struct admin_link read = derive(admin, bridge_link_stats(admin->bridge, link), now);
    read.is_sum = true;
    /* A link is as old as its oldest session. */
    ADMIN_EACH_PART (&read, id) {
        const struct bridge_link_stats part = bridge_session_stats(admin->bridge, id);
        int64_t age_ns = uptime_of(&part, now.mono);
        read.uptime_ns = age_ns > read.uptime_ns ? age_ns : read.uptime_ns;
    }
    return read;
}

struct admin_link
admin_session_read(const struct admin_bridge *admin, uint32_t session, struct now now)
{
    return derive(admin, bridge_session_stats(admin->bridge, session), now);
}
