/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_state.c - what a state means, and the names of states and errors. */
#include "bridge/protocol/link_session.h"

const char *
link_state_name(enum link_state state)
{
    switch (state) {
    case LINK_DOWN:
        return "down";
    case LINK_GREETING:
        return "greeting";
    case LINK_SYNCING:
        return "syncing";
    case LINK_UP:
        return "up";
    case LINK_DRAINING:
        return "draining";
    }
    return "unknown";
}

const char *
link_error_code_name(enum link_error_code code)
{
    switch (code) {
    case LINK_ERROR_NONE:
        return "none";
    case LINK_ERROR_PROTOCOL:
        return "protocol";
    case LINK_ERROR_VERSION:
        return "version";
    case LINK_ERROR_IDENTITY:
        return "identity";
    case LINK_ERROR_REPLACED:
        return "replaced";
    case LINK_ERROR_SILENT:
        return "silent";
    case LINK_ERROR_SEQUENCE:
        return "sequence";
    case LINK_ERROR_SHUTDOWN:
        return "shutdown";
    case LINK_ERROR_NOT_WANTED:
        return "not_wanted";
    case LINK_ERROR_OVERLOADED:
        return "overloaded";
    case LINK_ERROR_LIMIT:
        return "limit";
    case LINK_ERROR_DISABLED:
        return "disabled";
    }
    return "unknown";
}

bool
link_session_is_suspended(const struct link_session *session)
{
    return session->suspension.until.ns != INSTANT_NEVER.ns;
}

bool
link_session_is_reconnecting(const struct link_session *session)
{
    return link_session_is_suspended(session) && session->suspension.cut_at.ns != INSTANT_NEVER.ns;
}

bool
link_session_is_moving(const struct link_session *session)
{
    return link_session_is_reconnecting(session) && session->suspension.is_move;
}
