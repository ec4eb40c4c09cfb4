/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_cause.c - the cause that an error of the link protocol stands for. */
#include "bridge/protocol/link_session.h"

enum conn_cause
conn_cause_of_error(enum link_error_code error)
{
    switch (error) {
    case LINK_ERROR_NONE:
        break;
    case LINK_ERROR_SEQUENCE:
    case LINK_ERROR_PROTOCOL:
        return CONN_CAUSE_PROTOCOL;
    case LINK_ERROR_VERSION:
        return CONN_CAUSE_VERSION;
    case LINK_ERROR_IDENTITY:
        return CONN_CAUSE_WRONG_IDENTITY;
    case LINK_ERROR_REPLACED:
        return CONN_CAUSE_RECONNECTING;
    case LINK_ERROR_SILENT:
        return CONN_CAUSE_SILENT;
    case LINK_ERROR_SHUTDOWN:
        return CONN_CAUSE_SHUTDOWN;
    case LINK_ERROR_NOT_WANTED:
        return CONN_CAUSE_NO_LINK;
    case LINK_ERROR_OVERLOADED:
        return CONN_CAUSE_NO_MEMORY;
    case LINK_ERROR_LIMIT:
        return CONN_CAUSE_IMPORT_LIMIT;
    case LINK_ERROR_DISABLED:
        return CONN_CAUSE_DISABLED;
    }
    return CONN_CAUSE_OTHER;
}
