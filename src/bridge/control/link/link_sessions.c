/* SPDX-License-Identifier: Apache-2.0 */
/* link_sessions.c - see link_sessions.h. */
#include "bridge/control/link/link_sessions.h"

#include "base/minmax.h"
#include "bridge/cache/cache.h"
#include "bridge/control/session/session_step.h"
#include "bridge/services/services.h"
#include "bridge/topics/topics.h"

/* A dial that takes this long may wait for a dead bridge, so another session tries the other addresses meanwhile. */
#define DIAL_STALL_NS SEC_NS

static uint32_t
capacity_of(const struct link *link)
{
    return (uint32_t)max_u64(link->config.max_bridges, 1);
}

/* Reset the session that an earlier link has left, or allocate one. NULL: no memory. */
static struct session *
prepare_session(struct bridge *bridge, struct link *link, uint32_t number)
{
    if (link->sessions[number] != NULL) {
        session_destroy(bridge, link->sessions[number]);
    } else {
        link->sessions[number] = mem_take(&bridge->mem, sizeof(struct session));
    }
    if (link->sessions[number] != NULL) {
        session_init(bridge, link->sessions[number], link, number);
    }
    return link->sessions[number];
}

static void
destroy_shared_state(struct bridge *bridge, struct link *link)
{
    if (bridge->breakers != NULL) {
        breakers_forget_link(bridge->breakers, link->index);
    }
    topics_destroy_link(bridge, link);
    cache_destroy_link(bridge, link);
    services_destroy_link(bridge, link);
    call_limits_destroy(&link->call_limits);
}

bool
link_sessions_init(struct bridge *bridge, uint32_t index, const struct bridge_link_config *config)
{
    struct link *link = &bridge->links[index];
    struct session *sessions[LINK_SESSIONS_MAX];
    CHECK(config->max_bridges <= LINK_SESSIONS_MAX);
    memcpy(sessions, link->sessions, sizeof(sessions));
    if (sessions[0] != NULL) {
        destroy_shared_state(bridge, link);
    }
    bridge->session_count -= link->session_count;
    *link = (struct link){ .index = index, .config = *config, .dials_stall_at = INSTANT_NEVER };
    memcpy(link->sessions, sessions, sizeof(sessions));
    bridge->link_names[index] = link_name(link);
    bridge->link_federations[index] = link_federation(link);
    call_limits_init(&link->call_limits, &bridge->mem, bridge->hash_key);
    topics_init_link(bridge, link);
    cache_init_link(bridge, link);
    services_init_link(bridge, link);
    for (uint32_t number = 1; number < LINK_SESSIONS_MAX && sessions[number] != NULL; number++) {
        link_admin_remove_unused(prepare_session(bridge, link, number));
    }
    if (prepare_session(bridge, link, 0) == NULL) {
        return false;
    }
    link->session_count = 1;
    bridge->session_count++;
    return true;
}

void
link_sessions_destroy(struct bridge *bridge, struct link *link)
{
    if (link->call_limits.mem != NULL) {
        destroy_shared_state(bridge, link);
    }
    for (uint32_t number = 0; number < LINK_SESSIONS_MAX && link->sessions[number] != NULL;
         number++) {
        session_destroy(bridge, link->sessions[number]);
        mem_give(&bridge->mem, link->sessions[number], sizeof(struct session));
    }
    bridge->session_count -= link->session_count;
    *link = (struct link){ .index = 0 };
}

/* NULL: no memory. */
static struct session *
add_session(struct bridge *bridge, struct link *link)
{
    uint32_t number = link->session_count;
    if (link->sessions[number] == NULL && prepare_session(bridge, link, number) == NULL) {
        return NULL;
    }
    struct session *session = link->sessions[number];
    if (!rib_add_session(bridge->rib, link->index)) {
        link_admin_remove_unused(session);
        return NULL;
    }
    probes_start(bridge, session);
    link->sessions[number - 1]->next = session;
    link->session_count++;
    bridge->session_count++;
    session->protocol.link_count = bridge->session_count;
    session->protocol.limits_updates = link_update_bucket(bridge, link) != NULL;
    if (bridge->stopping) {
        link_session_announce_restart(&session->protocol, bridge->stop.grace_ns);
    }
    work_scheduler_request_full_pass(&bridge->scheduler);
    return session;
}

struct session *
link_sessions_ensure(struct bridge *bridge, struct link *link, uint32_t number)
{
    CHECK(number < capacity_of(link));
    while (link->session_count <= number) {
        struct session *session = add_session(bridge, link);
        if (session == NULL) {
            return NULL;
        }
        link_admin_apply(bridge, session);
    }
    return link->sessions[number];
}

static bool
may_grow(const struct link *link)
{
    return link->session_count < capacity_of(link) && link_admin_is_enabled(&link->admin) &&
           link->change == LINK_STAYS && !link->table_limits.is_held;
}

/* ---- Bridges that dial in ---- */

/* How well a session suits a bridge, from the worst to the best. */
enum fit {
    FIT_NONE = 0,
    FIT_REFUSING,  /* it is closed, and tells the bridge why */
    FIT_SUSPENDED, /* another bridge may resume it */
    FIT_AWAITED,   /* another bridge has announced a restart */
    FIT_NEW,       /* a session that the link can still make */
    FIT_IDLE,
    FIT_FORMER, /* the bridge had it last */
    FIT_OWN,    /* the bridge has it, or is expected back */
};

static enum fit
fit_of(const struct bridge *bridge, const struct session *session, struct span remote)
{
    const struct link_session *protocol = &session->protocol;
    bool is_connected = protocol->conn.v != 0;
    bool is_awaited = session_awaits_restart(session, bridge->now.mono);
    if (session->admin == LINK_ADMIN_REMOVED) {
        return FIT_NONE;
    }
    if (link_session_is_suspended_with(protocol, remote)) {
        return FIT_OWN;
    }
    if (span_equal(protocol->last_bridge, remote)) {
        return is_connected || is_awaited ? FIT_OWN : FIT_FORMER;
    }
    if (is_connected) {
        return FIT_NONE;
    }
    if (!session_is_enabled(session)) {
        return FIT_REFUSING;
    }
    return link_session_is_suspended(protocol) ? FIT_SUSPENDED
           : is_awaited                        ? FIT_AWAITED
                                               : FIT_IDLE;
}

struct session *
link_sessions_accept(struct bridge *bridge, struct link *link, struct span remote)
{
    /* The protocol decides between two bridges that compete for a link's only session. */
    if (capacity_of(link) == 1) {
        return link->sessions[0];
    }
    struct session *best = NULL;
    enum fit best_fit = FIT_NONE;
    LINK_EACH_SESSION (link, session) {
        enum fit fit = fit_of(bridge, session, remote);
        if (fit > best_fit) {
            best = session;
            best_fit = fit;
        }
    }
    struct session *added =
        best_fit < FIT_NEW && may_grow(link) && !bridge->left ? add_session(bridge, link) : NULL;
    if (added != NULL) {
        link_admin_inherit(added);
    }
    return added != NULL ? added : best;
}

/* ---- Dials ---- */

bool
link_sessions_may_keep_dial(
    const struct bridge *bridge, const struct session *session, struct span remote)
{
    /* Another bridge would end the suspended session, and with it the calls that a resumption saves. */
    bool awaits_other_bridge = link_session_is_suspended(&session->protocol) &&
                               !link_session_is_suspended_with(&session->protocol, remote);
    LINK_EACH_SESSION (session->link, other) {
        enum fit fit = other == session ? FIT_NONE : fit_of(bridge, other, remote);
        bool is_free =
            fit == FIT_FORMER ||
            (fit == FIT_IDLE && instant_reached(other->protocol.asked_until, bridge->now.mono));
        if (fit == FIT_OWN || (is_free && awaits_other_bridge) ||
            (fit == FIT_FORMER && !session_is_enabled(other))) {
            return false;
        }
    }
    return !link_session_redials_past(&session->protocol, remote);
}

bool
bridge_may_keep_dial(const struct bridge *bridge, struct span session, struct span remote)
{
    uint32_t id;
    return !bridge_find_session(bridge, session, &id) || !bridge_has_session(bridge, id) ||
           link_sessions_may_keep_dial(bridge, bridge_session(bridge, id), remote);
}

void
link_sessions_pass_dial(struct bridge *bridge, struct session *session)
{
    for (struct session *earlier = session->link->sessions[0]; earlier != session;
         earlier = earlier->next) {
        if (link_session_pass_dial(&session->protocol, &earlier->protocol, bridge->now.mono)) {
            work_scheduler_mark(bridge, earlier);
            return;
        }
    }
}

void
link_sessions_note_unneeded_dial(struct bridge *bridge, struct session *session)
{
    if (!link_session_is_suspended(&session->protocol)) {
        return;
    }
    LINK_EACH_SESSION (session->link, other) {
        if (session_is_enabled(other) &&
            link_session_dial_early(&other->protocol, &session->protocol, bridge->now.mono)) {
            work_scheduler_mark(bridge, other);
        }
    }
}

bool
link_sessions_pass_refusal(const struct session *session, const struct event *refused)
{
    const struct span reached = refused->identity.bridge;
    if (reached.size == 0 || refused->reason.size == 0 ||
        span_equal(session->protocol.last_bridge, reached)) {
        return false;
    }
    LINK_EACH_SESSION (session->link, other) {
        if (other->protocol.state == LINK_DOWN &&
            span_equal(other->protocol.last_bridge, reached)) {
            link_session_note_failed_dial(&other->protocol, refused);
            return session->protocol.last_bridge.size > 0;
        }
    }
    return false;
}

void
link_sessions_share_pause(struct bridge *bridge, const struct session *session)
{
    LINK_EACH_SESSION (session->link, other) {
        if (link_session_share_pause(&other->protocol, &session->protocol, bridge->now.mono)) {
            work_scheduler_mark(bridge, other);
        }
    }
}

void
bridge_note_dials_paused(struct bridge *bridge, bool are_paused)
{
    bridge->are_dials_paused = are_paused;
    work_scheduler_request_full_pass(&bridge->scheduler);
}

void
link_sessions_poll(struct bridge *bridge, struct link *link)
{
    if (link->config.session.address_count == 0 || !may_grow(link) || bridge->stopping ||
        bridge->are_dials_paused) {
        link->dials_stall_at = INSTANT_NEVER;
        return;
    }
    uint32_t searching = 0;
    uint32_t dialing = 0;
    LINK_EACH_SESSION (link, session) {
        if (session_is_enabled(session) && !session_is_established(session)) {
            searching++;
            dialing += session->protocol.dial_ticket != 0;
        }
    }
    struct instant stall_at = instant_after(bridge->now.mono, DIAL_STALL_NS);
    link->dials_stall_at =
        dialing < searching ? INSTANT_NEVER : instant_earlier(link->dials_stall_at, stall_at);
    if (searching == 0 || instant_reached(link->dials_stall_at, bridge->now.mono)) {
        link->dials_stall_at = stall_at;
        (void)link_sessions_ensure(bridge, link, link->session_count);
    }
}

struct instant
link_sessions_deadline(const struct link *link)
{
    return link->dials_stall_at;
}
