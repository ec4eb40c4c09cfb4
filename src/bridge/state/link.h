/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link.h - the relation with one partner. It has what all of the partner's bridges share, and owns a session for each of them.
 *
 * The files of control/link change it:
 *
 *   link_sessions.c  making sessions; which one gets a connection    link_policy.c   another policy
 *   link_admin.c     what the operator wants                         table_limits.c  a partner that announces too much
 *   link_commands.c  verbs that wait for the next step               link_search.c   bridges behind a balancer
 *
 * The link's policy and exports are in the RIB. A link without a connected bridge has one session, which dials or waits, and holds
 * the reason why the link is down.
 */
#ifndef BRIDGE_STATE_LINK_H
#define BRIDGE_STATE_LINK_H

#include "bridge/calls/retry_budget.h"
#include "bridge/control/link/link_commands.h"
#include "bridge/control/link/table_limits.h"
#include "bridge/state/session.h"

/* A link's pending change, applied by reconfigure_step(). */
enum link_change {
    LINK_STAYS = 0,
    LINK_COMES,
    LINK_GOES,
};

struct link {
    uint32_t index;
    uint32_t session_count;
    /* Sessions from session_count on are NULL or unused: an earlier link had them, and calls may still hold their ids. */
    struct session *sessions[LINK_SESSIONS_MAX];
    struct bridge_link_config config;
    struct link_admin admin;
    struct link_commands commands;
    enum link_change change;
    bool has_veto;             /* veto.h */
    const struct policy *veto; /* borrowed; NULL rejects all */
    struct call_limits call_limits;
    struct retry_budget retry_budget;    /* of calls that fail on this link */
    struct token_bucket updates;         /* of import.limits.updates, for the policy with: */
    uint32_t updates_policy_number;      /* rib_policy_number(); 0: none yet */
    struct instant bandwidth_paid_until; /* link_session.shared_paid_until */
    struct table_limits table_limits;
    struct instant dials_stall_at;       /* link_sessions.c; INSTANT_NEVER: no timer */
    uint32_t bridges_missing;            /* link_search.c */
    struct instant searches_fast_until;  /* likewise */
    struct instant covers_sibling_until; /* siblings_is_covering() */
    struct link_topics topics;
    struct link_cache cache;
    struct link_services services;
    struct instant failure_logged_until; /* bridge_events.calls_until at its last failed call */
    struct link_health health;           /* only its availability: up while any session is */
};

#define LINK_EACH_SESSION(link_, session_)                                                         \
    for (struct session *session_ = (link_)->sessions[0]; (session_) != NULL;                      \
         (session_) = (session_)->next)

static inline struct span
link_name(const struct link *link)
{
    return link->config.session.name;
}

static inline struct span
link_federation(const struct link *link)
{
    return link->config.session.federation;
}

/* The configuration has it no more. Its index is free, or will be. */
static inline bool
link_is_removed(const struct link *link)
{
    return link->admin.state == LINK_ADMIN_REMOVED;
}

/* Whether a block, a removal or a limit refuses the session's calls, so that no sibling gets them. A plain `link disable` is none of these. */
static inline bool
session_is_blocked(const struct session *session)
{
    return session->link->table_limits.is_held || session->link->admin.block != LINK_BLOCK_NONE ||
           session->admin == LINK_ADMIN_REMOVED;
}

/* NULL: nothing passes. */
struct policy *link_policy(const struct bridge *bridge, const struct link *link);

/* The bucket of import.limits.updates; NULL: there is no such limit. A new policy begins with a full one. */
struct token_bucket *link_update_bucket(struct bridge *bridge, struct link *link);

/* The session that best shows the state of the link: one that works if there is any, else the one that was heard last. */
struct session *link_best_session(const struct link *link);

/* Whether the session has no bridge and is not an outage. The first session of a link that is down is an outage. */
bool session_is_vacant(const struct session *session);

/* The sums of its sessions' counters. */
struct link_counters link_sum_counters(const struct link *link);

#endif
