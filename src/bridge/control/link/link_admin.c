/* SPDX-License-Identifier: Apache-2.0 */
/* link_admin.c - see link_admin.h. */
#include "bridge/control/link/link_admin.h"

#include "base/minmax.h"
#include "bridge/control/session/session_step.h"
#include "bridge/state/bridge_state.h"
#include "bridge/state/link_block.h"
#include "bridge/topics/topics.h"

static bool
is_blocked(const struct link *link)
{
    return link->admin.block != LINK_BLOCK_NONE;
}

static void
set_state(struct session *session, enum link_admin_state state)
{
    session->commanded = state;
    session->admin =
        is_blocked(session->link) && state != LINK_ADMIN_REMOVED ? LINK_ADMIN_DISABLED : state;
}

/* End the session, tell the remote bridge that this is deliberate, and remove its imports. */
static void
close_session(
    struct bridge *bridge, struct session *session, enum link_admin_state state, struct span reason)
{
    set_state(session, state);
    /* A session is removed with its link, or because max_bridges was lowered. */
    enum conn_cause cause = state != LINK_ADMIN_REMOVED      ? CONN_CAUSE_DISABLED
                            : link_is_removed(session->link) ? CONN_CAUSE_NO_LINK
                                                             : CONN_CAUSE_FULL;
    session_stop(bridge, session, LINK_ERROR_DISABLED, cause, reason);
    table_receiver_clear(bridge, session, PRUNE_OPERATOR);
}

/* ---- Links and sessions that come and go ---- */

void
link_admin_inherit(struct session *session)
{
    set_state(session, session->link->admin.state);
}

static void
start_session(struct bridge *bridge, struct session *session)
{
    if (session->link->table_limits.is_held) {
        session_stop(bridge, session, LINK_ERROR_LIMIT, CONN_CAUSE_IMPORT_LIMIT,
            SPAN("the link has exceeded import.limits"));
    } else {
        link_session_start(&session->protocol, bridge->now, &bridge->actions);
    }
}

void
link_admin_apply(struct bridge *bridge, struct session *session)
{
    link_admin_inherit(session);
    if (session_is_enabled(session)) {
        start_session(bridge, session);
    } else {
        close_session(bridge, session, session->commanded, SPAN("disabled by its operator"));
    }
}

void
link_admin_remove_unused(struct session *session)
{
    set_state(session, LINK_ADMIN_REMOVED);
}

void
link_admin_follow_capacity(struct bridge *bridge, struct link *link)
{
    LINK_EACH_SESSION (link, session) {
        bool fits = session_id_number(session->id) < max_u64(link->config.max_bridges, 1);
        if (fits && session->admin == LINK_ADMIN_REMOVED) {
            link_admin_apply(bridge, session);
        } else if (!fits && session->admin != LINK_ADMIN_REMOVED) {
            close_session(bridge, session, LINK_ADMIN_REMOVED, SPAN("max_bridges was lowered"));
        }
    }
}

void
link_admin_copy(struct link *link, const struct link *from)
{
    link->admin.state = from->admin.state;
    link_admin_inherit(link->sessions[0]);
}

void
link_admin_remove(struct bridge *bridge, struct link *link)
{
    link->admin.state = LINK_ADMIN_REMOVED;
    LINK_EACH_SESSION (link, session) {
        close_session(bridge, session, LINK_ADMIN_REMOVED, SPAN("removed by its operator"));
    }
}

void
link_admin_remove_unstarted(struct link *link)
{
    link->admin.state = LINK_ADMIN_REMOVED;
    link_admin_remove_unused(link->sessions[0]);
}

/* ---- Blocks ---- */

void
link_admin_start(struct bridge *bridge, struct link *link)
{
    link->admin.block = link_block_find(bridge, link);
    if (bridge->stopping && link_admin_is_enabled(&link->admin)) {
        link_admin_inherit(link->sessions[0]);
        session_stop(bridge, link->sessions[0], LINK_ERROR_SHUTDOWN, CONN_CAUSE_SHUTDOWN,
            SPAN("the bridge is shutting down"));
    } else {
        link_admin_apply(bridge, link->sessions[0]);
    }
}

void
link_admin_follow_block(struct bridge *bridge, struct link *link)
{
    enum link_block block = link_block_find(bridge, link);
    LINK_EACH_SESSION (link, session) {
        rib_review_paths(bridge->rib, session->id);
    }
    if (block == link->admin.block || bridge->left ||
        (bridge->stopping && block == LINK_BLOCK_NONE)) {
        return;
    }
    link->admin.block = block;
    LINK_EACH_SESSION (link, session) {
        bool was_open = link_admin_is_open(session->admin);
        set_state(session,
            session->commanded == LINK_ADMIN_DRAINING ? LINK_ADMIN_DRAINED : session->commanded);
        if (was_open) {
            close_session(bridge, session, session->commanded, SPAN("disabled by its operator"));
        } else if (session_is_enabled(session)) {
            start_session(bridge, session);
        }
    }
}

/* ---- Commands ---- */

static void
enable(struct bridge *bridge, struct session *session)
{
    bool was_draining = session->admin == LINK_ADMIN_DRAINING;
    set_state(session, LINK_ADMIN_ENABLED);
    if (!session_is_enabled(session)) {
        return;
    }
    if (was_draining) {
        /* A DRAIN holds for its connection. The session moves to a new one with its calls, and asks for the table. */
        session_break_off(bridge, session, LINK_ERROR_REPLACED, SPAN("enabled while it drained"));
        table_receiver_reset(bridge, session, PRUNE_OPERATOR);
    }
    table_limits_reset(&session->link->table_limits);
    link_session_start(&session->protocol, bridge->now, &bridge->actions);
    table_limits_poll(bridge, session->link);
}

/* The last deadline of the session's open calls and of calls in flight. A rule may allow more than call_timeout. */
static struct instant
last_deadline(struct bridge *bridge, const struct session *session)
{
    struct instant last = instant_after(bridge->now.mono, bridge->config.call_timeout_ns);
    struct list calls;
    call_table_gather(&bridge->calls, session->id, &calls);
    LIST_EACH (struct call, call, &calls, gathered) {
        last.ns = max_u64(last.ns, call->deadline.ns);
        list_remove(&call->gathered);
    }
    return last;
}

/* Our cluster looks elsewhere from now on; open calls may end. */
static void
drain(struct bridge *bridge, struct session *session)
{
    struct instant *until = &session->link->admin.drain_until;
    set_state(session, LINK_ADMIN_DRAINING);
    until->ns = max_u64(until->ns, last_deadline(bridge, session).ns);
    link_session_drain(&session->protocol, &bridge->actions);
    table_receiver_clear(bridge, session, PRUNE_OPERATOR);
}

void
link_admin_command_session(struct bridge *bridge, struct session *session, enum link_verb verb)
{
    if (session->admin == LINK_ADMIN_REMOVED) {
        return;
    }
    if (session_is_in_use(session)) {
        LOG_INFO(bridge->log, "link.command", LOG_SPAN("link", session_name(session)),
            LOG_TEXT("verb", link_verb_name(verb)),
            LOG_TEXT("state", link_state_name(session->protocol.state)),
            LOG_U64("functions", rib_import_count(bridge->rib, session->id)));
    }
    switch (verb) {
    case LINK_VERB_ENABLE:
        enable(bridge, session);
        break;
    case LINK_VERB_DISABLE:
        if (session->commanded != LINK_ADMIN_DISABLED) {
            close_session(bridge, session, LINK_ADMIN_DISABLED, SPAN("disabled by its operator"));
        }
        break;
    case LINK_VERB_REFRESH:
        /* Before the first END_OF_SYNC no refresh is needed: the whole table is still arriving. */
        (void)table_receiver_refresh(bridge, session);
        break;
    case LINK_VERB_DRAIN:
        if (session_is_enabled(session)) {
            drain(bridge, session);
        } else if (session->commanded == LINK_ADMIN_ENABLED) {
            set_state(session, LINK_ADMIN_DRAINED);
        }
        break;
    case LINK_VERB_FORGET:
        table_receiver_reset(bridge, session, PRUNE_OPERATOR);
        break;
    }
}

void
link_admin_command_link(struct bridge *bridge, struct link *link, enum link_verb verb)
{
    if (verb == LINK_VERB_ENABLE) {
        link->admin.state = LINK_ADMIN_ENABLED;
    } else if (verb == LINK_VERB_DISABLE) {
        link->admin.state = LINK_ADMIN_DISABLED;
    } else if (verb == LINK_VERB_DRAIN && link->admin.state == LINK_ADMIN_ENABLED) {
        link->admin.state = LINK_ADMIN_DRAINED;
    }
    LINK_EACH_SESSION (link, session) {
        link_admin_command_session(bridge, session, verb);
    }
}

const char *
link_verb_name(enum link_verb verb)
{
    switch (verb) {
    case LINK_VERB_ENABLE:
        return "enable";
    case LINK_VERB_DISABLE:
        return "disable";
    case LINK_VERB_REFRESH:
        return "refresh";
    case LINK_VERB_DRAIN:
        return "drain";
    case LINK_VERB_FORGET:
        return "forget";
    }
    return "unknown";
}

/* ---- Draining ---- */

static uint64_t
open_calls(const struct session *session)
{
    return session->counters.to_link.in_flight + session->counters.from_link.in_flight;
}

/* Publications flow until the session's calls have ended, and a sibling can take them over. */
static bool
is_drained(struct bridge *bridge, struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    struct instant *until = &session->link->admin.drain_until;
    until->ns = max_u64(until->ns, topics_needed_until(bridge, session).ns + BRIDGE_DRAIN_NS);
    bool calls_ended = open_calls(session) == 0 || !link_session_is_greeted(protocol);
    return (calls_ended && !link_session_has_transfers(protocol) &&
               topics_close_session(bridge, session)) ||
           instant_reached(*until, bridge->now.mono);
}

void
link_admin_poll(struct bridge *bridge, struct session *session)
{
    if (session->admin != LINK_ADMIN_DRAINING || bridge->stopping || !is_drained(bridge, session)) {
        return;
    }
    if (session_is_in_use(session)) {
        LOG_INFO(bridge->log, "link.drained", LOG_SPAN("link", session_name(session)),
            LOG_U64("calls_left", open_calls(session)));
    }
    close_session(bridge, session, LINK_ADMIN_DRAINED, SPAN("drained by its operator"));
}

struct instant
link_admin_deadline(const struct bridge *bridge, const struct session *session)
{
    return session->admin == LINK_ADMIN_DRAINING && !bridge->stopping
               ? session->link->admin.drain_until
               : INSTANT_NEVER;
}
