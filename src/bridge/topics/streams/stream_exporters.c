/* SPDX-License-Identifier: Apache-2.0 */
/* stream_exporters.c - see stream_exporters.h. */
#include "bridge/topics/streams/stream_exporters.h"

uint32_t
streams_active_readers(const struct link *link)
{
    uint32_t connected = 0;
    LINK_EACH_SESSION (link, session) {
        connected |=
            link_session_is_greeted(&session->protocol) ? 1u << session_id_number(session->id) : 0;
    }
    return link->topics.streams.log.readers & connected;
}

bool
streams_is_only_exporter(const struct bridge *bridge, const struct link *link)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    return bridge->topics.knows_cluster && !bridge->topics.has_met_sibling &&
           (checkpoint == NULL || checkpoint->link_count == 1);
}

bool
streams_is_served_elsewhere(const struct bridge *bridge, const struct link *link, uint64_t age_ns)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    LINK_EACH_SESSION (link, session) {
        /* The term is ours, and has not begun yet. */
        if (checkpoint != NULL && session->topics.heard.term == checkpoint->is.term) {
            return false;
        }
    }
    return checkpoint != NULL && checkpoint->version != 0 &&
           checkpoint->is.term != link->topics.streams.served_term &&
           instant_between(checkpoint->changed_at, bridge->now.mono) < age_ns &&
           streams_active_readers(link) == 0 && !streams_is_only_exporter(bridge, link);
}

bool
streams_has_lost_carrier(const struct link *link)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    return checkpoint != NULL && checkpoint->version != 0 &&
           checkpoint->is.state == LINK_TERM_OPEN &&
           checkpoint->is.term == link->topics.streams.served_term &&
           streams_active_readers(link) == 0;
}

bool
streams_has_live_sibling(const struct bridge *bridge)
{
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        if (sibling->liveness.state == SIBLING_ALIVE) {
            return true;
        }
    }
    return false;
}

bool
streams_is_disabled(const struct link *link)
{
    bool disabled = true;
    LINK_EACH_SESSION (link, session) {
        disabled = disabled &&
                   (session->admin == LINK_ADMIN_DISABLED || session->admin == LINK_ADMIN_REMOVED);
    }
    return disabled;
}

bool
streams_is_left_to_others(const struct bridge *bridge, const struct link *link)
{
    return link->admin.state == LINK_ADMIN_DISABLED &&
           (bridge->topics.has_met_sibling || link->topics.sides[POLICY_EXPORT].passes_through ||
               link->topics.receivers.behind.size > 0) &&
           link_block_find(bridge, link) == LINK_BLOCK_NONE;
}

struct session *
streams_counting_session(const struct link *link)
{
    uint32_t readers = link->topics.streams.log.readers;
    return link->sessions[readers == 0 ? 0 : __builtin_ctz(readers)];
}
