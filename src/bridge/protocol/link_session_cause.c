/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_cause.c - the cause that an error of the link protocol stands for. */
#include "bridge/protocol/link_session.h"

/* Some codes have several causes, which a bridge up to 0.7.0 tells apart only in its text. */
static const struct {
    enum link_error_code error;
    enum conn_cause cause;
    const char *prefix;
} variants[] = {
    { LINK_ERROR_REPLACED, CONN_CAUSE_REPLACED, "replaced by a newer" },
    { LINK_ERROR_REPLACED, CONN_CAUSE_FULL, "link already held" },
    { LINK_ERROR_NOT_WANTED, CONN_CAUSE_FULL, "the link is full" },
    { LINK_ERROR_NOT_WANTED, CONN_CAUSE_RECONNECTING, "the link takes no further" },
    { LINK_ERROR_NOT_WANTED, CONN_CAUSE_WRONG_BRIDGE, "the link to this federation is for" },
    { LINK_ERROR_DISABLED, CONN_CAUSE_NO_LINK, "removed by" },
    { LINK_ERROR_IDENTITY, CONN_CAUSE_WRONG_BRIDGE, "the certificate names another bridge" },
};

enum conn_cause
conn_cause_of_error(enum link_error_code error, struct span far_text)
{
    for (size_t i = 0; i < COUNT_OF(variants); i++) {
        if (variants[i].error == error &&
            span_starts_with(far_text, span_from_text(variants[i].prefix))) {
            return variants[i].cause;
        }
    }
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
