/* SPDX-License-Identifier: Apache-2.0 */
/* link_commands.c - see link_commands.h. */
#include "bridge/control/link/link_commands.h"

#include "base/minmax.h"
#include "bridge/control/link/link_sessions.h"

static bool
is_up(const struct link *link, uint32_t id)
{
    bool found = false;
    LINK_EACH_SESSION (link, session) {
        found = found ||
                ((id == SESSION_NONE || id == session->id) && session->protocol.state == LINK_UP);
    }
    return found;
}

static enum link_verb_result
enqueue(struct bridge *bridge, uint32_t index, struct link_command command)
{
    struct link *link = bridge_link(bridge, index);
    if (bridge->stopping) {
        return LINK_VERB_STOPPING;
    }
    if (command.verb == LINK_VERB_REFRESH && !is_up(link, command.session)) {
        return LINK_VERB_NOT_UP;
    }
    if (link->commands.count == LINK_COMMANDS_WAITING_MAX) {
        return LINK_VERB_BUSY;
    }
    link->commands.list[link->commands.count++] = command;
    work_scheduler_request_full_pass(&bridge->scheduler);
    return LINK_VERB_TAKEN;
}

enum link_verb_result
bridge_link_command(struct bridge *bridge, uint32_t link, enum link_verb verb)
{
    return enqueue(bridge, link, (struct link_command){ verb, SESSION_NONE });
}

enum link_verb_result
bridge_session_command(struct bridge *bridge, uint32_t session, enum link_verb verb)
{
    return enqueue(bridge, session_id_link(session), (struct link_command){ verb, session });
}

void
link_commands_run(struct bridge *bridge, struct link *link)
{
    uint32_t count = link_is_removed(link) || bridge->stopping ? 0 : link->commands.count;
    link->commands.count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct link_command *command = &link->commands.list[i];
        if (command->session == SESSION_NONE) {
            link_admin_command_link(bridge, link, command->verb);
            continue;
        }
        uint32_t number = session_id_number(command->session);
        struct session *session = number < max_u64(link->config.max_bridges, 1)
                                      ? link_sessions_ensure(bridge, link, number)
                                      : NULL;
        if (session != NULL) {
            link_admin_command_session(bridge, session, command->verb);
        }
    }
}

void
bridge_move_link(struct bridge *bridge, uint32_t link)
{
    work_scheduler_request_full_pass(&bridge->scheduler);
    LINK_EACH_SESSION (bridge_link(bridge, link), session) {
        link_session_move(&session->protocol);
    }
}

void
bridge_note_expiry(struct bridge *bridge, uint32_t link)
{
    LINK_EACH_SESSION (bridge_link(bridge, link), session) {
        session->protocol.must_move = true;
    }
    bridge_move_link(bridge, link);
}

void
bridge_postpone_moves(
    struct bridge *bridge, struct span link, struct span far_bridge, struct instant until)
{
    work_scheduler_request_full_pass(&bridge->scheduler);
    BRIDGE_EACH_SESSION (bridge, session) {
        if ((link.size == 0 || span_equal(link, link_name(session->link))) &&
            (far_bridge.size == 0 || span_equal(far_bridge, session->protocol.last_bridge))) {
            link_session_postpone_move(&session->protocol, until);
        }
    }
}

void
bridge_note_refusal(struct bridge *bridge, uint32_t link, enum conn_cause cause, struct span reason)
{
    LINK_EACH_SESSION (bridge_link(bridge, link), session) {
        /* A suspended session keeps the reason of its own bridge, since the refused one may be another. */
        if (session->link->config.max_bridges <= 1 ||
            !link_session_is_suspended(&session->protocol)) {
            link_session_note_refusal(&session->protocol, cause, reason);
        }
    }
}

void
bridge_try_settings(struct bridge *bridge, struct span name)
{
    uint32_t id;
    if (bridge_find_session(bridge, name, &id) && bridge_has_session(bridge, id)) {
        work_scheduler_request_full_pass(&bridge->scheduler);
        link_session_try_settings(&bridge_session(bridge, id)->protocol);
    }
}

void
bridge_retry_link(struct bridge *bridge, uint32_t link)
{
    work_scheduler_request_full_pass(&bridge->scheduler);
    LINK_EACH_SESSION (bridge_link(bridge, link), session) {
        link_session_retry_now(&session->protocol);
    }
}
