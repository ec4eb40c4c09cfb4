/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_state.c - what a state means, and the names of states and errors. */
#include "bridge/link/link_session.h"

bool
link_session_is_greeted(const struct link_session *session)
{
    switch (session->state) {
    case LINK_DOWN:
    case LINK_GREETING:
        return false;
    case LINK_SYNCING:
    case LINK_UP:
    case LINK_DRAINING:
        return true;
    }
    return false;
}

const char *
link_state_name(enum link_state state)
{
    static const char *const names[] = {
        [LINK_DOWN] = "down",
        [LINK_GREETING] = "greeting",
        [LINK_SYNCING] = "syncing",
        [LINK_UP] = "up",
        [LINK_DRAINING] = "draining",
    };
    return NAME_OF(names, state);
}

const char *
link_error_code_name(enum link_error_code code)
{
    static const char *const names[] = {
        [LINK_ERROR_NONE] = "none",
        [LINK_ERROR_PROTOCOL] = "protocol",
        [LINK_ERROR_VERSION] = "version",
        [LINK_ERROR_IDENTITY] = "identity",
        [LINK_ERROR_REPLACED] = "replaced",
        [LINK_ERROR_SILENT] = "silent",
        [LINK_ERROR_SEQUENCE] = "sequence",
        [LINK_ERROR_SHUTDOWN] = "shutdown",
        [LINK_ERROR_NOT_WANTED] = "not_wanted",
        [LINK_ERROR_OVERLOADED] = "overloaded",
        [LINK_ERROR_LIMIT] = "limit",
        [LINK_ERROR_DISABLED] = "disabled",
    };
    return NAME_OF(names, code);
}

bool
link_session_is_suspended(const struct link_session *session)
{
    return session->suspension.until.ns != INSTANT_NEVER.ns;
}

bool
link_session_is_moving(const struct link_session *session)
{
    return link_session_is_suspended(session) && session->suspension.cut_at.ns != INSTANT_NEVER.ns;
}
