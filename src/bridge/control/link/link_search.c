/* SPDX-License-Identifier: Apache-2.0 */
/* link_search.c - see link_search.h. */
#include "bridge/control/link/link_search.h"

#include "base/minmax.h"

/* Counts of the partner's bridges. */
struct census {
    uint32_t connected;
    uint32_t serving;
    uint32_t unready;
    uint32_t reported; /* the highest count that a serving bridge reports; 0: none does */
};

static struct census
count_bridges(const struct link *link)
{
    struct census census = { .connected = 0 };
    LINK_EACH_SESSION (link, session) {
        const struct link_session *protocol = &session->protocol;
        const struct link_site *site = &protocol->stats.far_site;
        if (!link_session_is_greeted(protocol) && !link_session_is_reconnecting(protocol)) {
            continue;
        }
        census.connected++;
        census.unready += site->is_unready;
        if (!site->is_unready && !protocol->far_drains) {
            census.serving++;
            census.reported =
                (uint32_t)max_u64(census.reported, min_u64(site->bridge_count, LINK_SESSIONS_MAX));
        }
    }
    return census;
}

/* A link whose bridges cannot serve has no count to go by, so any number may be missing. */
static uint32_t
count_missing(struct census census)
{
    if (census.serving == 0) {
        return LINK_SESSIONS_MAX;
    }
    return census.reported > census.connected ? census.reported - census.connected : 0;
}

/* How many bridges the link wants in all. If each is unready, that is one more than it has. */
static uint32_t
count_wanted(struct census census)
{
    return census.unready == census.connected ? census.connected + 1
                                              : (uint32_t)max_u64(census.reported, 1);
}

uint32_t
bridge_count_sought(const struct bridge *bridge, struct span name)
{
    uint32_t id;
    if (!bridge_find_session(bridge, name, &id) || !bridge_has_session(bridge, id)) {
        return 0;
    }
    const struct session *session = bridge_session(bridge, id);
    const struct census census = count_bridges(session->link);
    bool seeks_own_bridge =
        session_is_established(session) || session_awaits_restart(session, bridge->now.mono);
    bool has_all = census.reported > 0 && count_missing(census) == 0;
    return has_all && !seeks_own_bridge ? 0 : count_wanted(census);
}

static void
expire_lost_sessions(struct bridge *bridge, struct link *link, uint32_t bridge_count)
{
    LINK_EACH_SESSION (link, session) {
        if (link_session_expire_if_lost(&session->protocol, bridge_count, bridge->now.mono)) {
            work_scheduler_mark(bridge, session);
        }
    }
}

void
link_search_poll(struct bridge *bridge, struct link *link)
{
    const struct link_session *first = &link->sessions[0]->protocol;
    if (link->session_count == 1 || first->config.address_count == 0) {
        return;
    }
    const struct instant now = bridge->now.mono;
    const struct census census = count_bridges(link);
    if (census.reported > 0) {
        expire_lost_sessions(bridge, link, census.reported);
    }
    bool may_be_balanced =
        link_session_dials_front_end(first) || first->config.address_count < count_wanted(census);
    uint32_t missing = may_be_balanced && census.connected > 0 ? count_missing(census) : 0;
    bool is_new = missing > link->bridges_missing;
    link->bridges_missing = missing;
    uint64_t pause_ns = LINK_UPGRADE_PAUSE_NS;
    if (is_new) {
        /* Dial at once, unless a search has just begun: the partner must not set the rate. */
        if (instant_between(now, link->searches_fast_until) <= LINK_UPGRADE_NS - pause_ns) {
            pause_ns = 0;
        }
        link->searches_fast_until = instant_after(now, LINK_UPGRADE_NS);
    }
    /* The balancer may not lead to the missing bridge at all, so the usual pauses return. */
    if (missing == 0 || instant_reached(link->searches_fast_until, now)) {
        return;
    }
    LINK_EACH_SESSION (link, session) {
        if (session_is_enabled(session) &&
            link_session_dial_within(&session->protocol, pause_ns, now)) {
            work_scheduler_mark(bridge, session);
        }
    }
}
