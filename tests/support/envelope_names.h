/* SPDX-License-Identifier: Apache-2.0 */
/* envelope_names.h - kinds of messages, for the messages of tests. */
#ifndef TESTS_SUPPORT_ENVELOPE_NAMES_H
#define TESTS_SUPPORT_ENVELOPE_NAMES_H

#include "core/wire/envelope.h"

static inline const char *
envelope_kind_name(enum envelope_kind kind)
{
    switch (kind) {
    case ENVELOPE_STATUS:
        return "status";
    case ENVELOPE_GOODBYE:
        return "goodbye";
    case ENVELOPE_RPC:
        return "rpc";
    case ENVELOPE_GOSSIP:
        return "gossip";
    case ENVELOPE_FABRIC:
        return "fabric";
    case ENVELOPE_PUBLISH:
        return "publish";
    case ENVELOPE_SUBSCRIBE:
        return "subscribe";
    case ENVELOPE_UNSUBSCRIBE:
        return "unsubscribe";
    case ENVELOPE_CONSENSUS:
        return "consensus";
    case ENVELOPE_NOTICE:
        return "notice";
    case ENVELOPE_RESPONSE:
        return "response";
    case ENVELOPE_OTHER_ROLE:
        return "other_role";
    }
    return "unknown";
}

#endif
