/* SPDX-License-Identifier: Apache-2.0 */
/*
 * session.h - the relation with one bridge of a partner.
 *
 * A session joins small state machines. Each has one file that writes it, and a header with its states:
 *
 *   protocol      protocol/link_session.h           connection, greeting, sequence numbers, resumption
 *   admin         control/link/link_admin.h         what the operator wants
 *   receiver      control/session/table_receiver.h  the remote bridge's table
 *   sender        control/session/table_sender.h    our table
 *   reporting     control/session/reporting.h       what became of each side's functions
 *   reachability  reachability.h                    whether calls can start; flap damping
 *   probes        probes.h                          calls that test the session
 *   penalties     penalties.h                       the remote bridge that flaps and failed probes count against
 *
 * control/session/session_step.c drives them. The struct outlives the protocol's sessions, so that
 * a bridge that returns finds its stale routes and counters.
 */
#ifndef BRIDGE_STATE_SESSION_H
#define BRIDGE_STATE_SESSION_H

#include "bridge/bridge.h"
#include "bridge/cache/cache_state.h"
#include "bridge/control/inquiry/inquiries_state.h"
#include "bridge/control/link/link_admin.h"
#include "bridge/control/session/reporting.h"
#include "bridge/control/session/table_receiver.h"
#include "bridge/control/session/table_sender.h"
#include "bridge/services/services_state.h"
#include "bridge/state/penalties.h"
#include "bridge/state/probes.h"
#include "bridge/state/reachability.h"
#include "bridge/state/work_scheduler.h"
#include "bridge/topics/topics_state.h"

struct link;

struct session {
    struct link *link;
    struct session *next;            /* of the link; or NULL */
    uint32_t id;                     /* core/session_id.h */
    enum link_admin_state admin;     /* in effect */
    enum link_admin_state commanded; /* what `admin` is while the link has no block */
    struct work_entry work;
    struct link_session protocol;
    struct reachability reachability;
    struct link_counters counters;
    struct table_receiver receiver;
    struct table_sender sender;
    struct reporting reporting;
    struct session_inquiries inquiries;
    struct session_topics topics;
    struct session_purges purges;
    struct session_services services;
    struct session_events events;
    struct session_name name;
    struct probes probes;
    struct penalties penalties;
};

/* "eu", or "eu~2". */
static inline struct span
session_name(const struct session *session)
{
    return session->protocol.config.name;
}

static inline bool
session_is_enabled(const struct session *session)
{
    return session->admin == LINK_ADMIN_ENABLED;
}

/* It takes new calls without an outage in its way. */
static inline bool
session_carries(const struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    return protocol->state == LINK_UP || protocol->state == LINK_SYNCING ||
           (link_session_is_moving(protocol) && !protocol->far_drains);
}

/* The remote bridge has told its whole table, and its changes arrive. */
static inline bool
session_has_current_table(const struct session *session, struct instant now)
{
    const struct link_session *protocol = &session->protocol;
    return protocol->state == LINK_UP && protocol->far_synced &&
           !link_session_is_silent(protocol, now);
}

/* Both bridges have greeted, and it has not ended since. It may lack a connection. */
static inline bool
session_is_established(const struct session *session)
{
    return link_session_is_established(&session->protocol);
}

/* A number that changes with each new greeting, but not with a resume. */
static inline uint32_t
session_generation(const struct session *session)
{
    return (uint32_t)session->protocol.stats.sessions;
}

/* The remote bridge has announced a restart, and its time is not over. */
static inline bool
session_awaits_restart(const struct session *session, struct instant now)
{
    return session->protocol.restart_until.ns > now.ns;
}

/* A session that is made for a dial is not in use until a bridge has greeted. A link's first session always is. */
static inline bool
session_is_in_use(const struct session *session)
{
    return session->admin != LINK_ADMIN_REMOVED &&
           (session_id_number(session->id) == 0 || session->protocol.stats.sessions > 0);
}

#endif
