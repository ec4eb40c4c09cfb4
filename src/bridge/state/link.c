/* SPDX-License-Identifier: Apache-2.0 */
/* link.c - see link.h. */
#include "bridge/state/link.h"

#include "bridge/state/bridge_state.h"

struct policy *
link_policy(const struct bridge *bridge, const struct link *link)
{
    return rib_policy(bridge->rib, link->index);
}

struct token_bucket *
link_update_bucket(struct bridge *bridge, struct link *link)
{
    const struct policy_update_limit *limit =
        &policy_settings(link_policy(bridge, link))->import_limits.updates;
    if (limit->rate == 0) {
        return NULL;
    }
    if (link->updates_policy_number != rib_policy_number(bridge->rib, link->index)) {
        link->updates_policy_number = rib_policy_number(bridge->rib, link->index);
        token_bucket_init(&link->updates, limit->rate, limit->rate_per_ns, limit->burst);
    }
    return &link->updates;
}

/* From the worst to the best. */
enum condition {
    CONDITION_UNUSED = 0,
    CONDITION_CLOSED,
    CONDITION_DOWN,
    CONDITION_GREETING,
    CONDITION_SUSPENDED,
    CONDITION_DRAINING,
    CONDITION_SYNCING,
    CONDITION_STALLING,
    CONDITION_SILENT,
    CONDITION_UP,
};

static enum condition
condition_of(const struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    if (!session_is_in_use(session)) {
        return CONDITION_UNUSED;
    }
    switch (link_session_shown_state(protocol)) {
    case LINK_UP:
        return protocol->stats.stalls > 0                       ? CONDITION_STALLING
               : reachability_is_silent(&session->reachability) ? CONDITION_SILENT
                                                                : CONDITION_UP;
    case LINK_SYNCING:
        return CONDITION_SYNCING;
    case LINK_DRAINING:
        return CONDITION_DRAINING;
    case LINK_GREETING:
        return CONDITION_GREETING;
    case LINK_DOWN:
        break;
    }
    if (link_session_is_suspended(protocol)) {
        return CONDITION_SUSPENDED;
    }
    return session_is_enabled(session) ? CONDITION_DOWN : CONDITION_CLOSED;
}

struct session *
link_best_session(const struct link *link)
{
    struct session *best = link->sessions[0];
    for (struct session *session = best->next; session != NULL; session = session->next) {
        enum condition condition = condition_of(session);
        bool is_later_end = condition == CONDITION_DOWN && condition == condition_of(best) &&
                            session->protocol.stats.heard_at.ns > best->protocol.stats.heard_at.ns;
        if (condition > condition_of(best) || is_later_end) {
            best = session;
        }
    }
    return best;
}

bool
session_is_vacant(const struct session *session)
{
    bool link_is_connected = false;
    LINK_EACH_SESSION (session->link, each) {
        link_is_connected = link_is_connected || link_session_is_greeted(&each->protocol);
    }
    return !link_session_is_greeted(&session->protocol) &&
           (session_id_number(session->id) > 0 || link_is_connected);
}

struct link_counters
link_sum_counters(const struct link *link)
{
    enum { COUNT = sizeof(struct link_counters) / sizeof(uint64_t) };
    uint64_t sums[COUNT] = { 0 };
    LINK_EACH_SESSION (link, session) {
        uint64_t values[COUNT];
        memcpy(values, &session->counters, sizeof(values));
        for (size_t i = 0; i < COUNT; i++) {
            sums[i] += values[i];
        }
    }
    struct link_counters counters;
    memcpy(&counters, sums, sizeof(counters));
    return counters;
}
