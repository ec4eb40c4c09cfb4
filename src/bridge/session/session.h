/* SPDX-License-Identifier: Apache-2.0 */
/*
 * session.h - the relation with one bridge of a partner.
 *
 * A session joins small state machines. Each has one file that writes it, and a header with its states:
 *
 *   protocol      link/link_session.h   connection, greeting, sequence numbers, resumption
 *   admin         link/link_admin.h     what the operator wants
 *   receiver      table_receiver.h      the remote bridge's table
 *   sender        table_sender.h        our table
 *   reachability  reachability.h        whether calls can start; flap damping
 *   reporting     reporting.h           what became of each side's functions
 *   probes        probes.h              calls that test the session
 *   penalties     penalties.h           the remote bridge that flaps and failed probes count against
 *
 * session.c passes each frame and each change of the protocol's state to them. The struct outlives the protocol's sessions, so that
 * a bridge that returns finds its stale routes and counters.
 */
#ifndef BRIDGE_SESSION_SESSION_H
#define BRIDGE_SESSION_SESSION_H

#include "bridge/bridge.h"
#include "bridge/link/link_admin.h"
#include "bridge/session/penalties.h"
#include "bridge/session/probes.h"
#include "bridge/session/reachability.h"
#include "bridge/session/reporting.h"
#include "bridge/session/table_receiver.h"
#include "bridge/session/table_sender.h"
#include "bridge/work_scheduler.h"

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
    return link_session_is_greeted(&session->protocol) ||
           link_session_is_suspended(&session->protocol);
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

/* It does not dial until link_admin_apply(). */
void session_init(
    struct bridge *bridge, struct session *session, struct link *link, uint32_t number);
void session_destroy(struct bridge *bridge, struct session *session);
/* The link is about to get `config`. */
void session_reconfigure(
    struct bridge *bridge, struct session *session, const struct bridge_link_config *config);

/* An event of its connection or dial, or a tick. */
void session_step(struct bridge *bridge, struct session *session, const struct event *event);
/* Once a step: notice that it has begun or ceased to work. */
void session_poll(struct bridge *bridge, struct session *session);
/* Once a step: send the changes of our table, and waiting publications. */
void session_flush(struct bridge *bridge, struct session *session);
struct instant session_deadline(const struct bridge *bridge, const struct session *session);

/* End the connection; another one follows. */
void session_break_off(
    struct bridge *bridge, struct session *session, enum link_error_code error, struct span reason);
/* End the session, send the reason to the remote bridge, and refuse connections until link_session_start(). */
void session_stop(
    struct bridge *bridge, struct session *session, enum link_error_code error, struct span reason);

#endif
