/* SPDX-License-Identifier: Apache-2.0 */
/* prune.c - names of the prune reasons, as metrics and logs show them. */
#include "core/member/prune.h"

#include "base/check.h"

const char *
prune_reason_name(enum prune_reason reason)
{
    static const char *const names[] = {
        [PRUNE_TTL_EXPIRED] = "ttl_expired",
        [PRUNE_WITHDRAWN] = "withdrawn",
        [PRUNE_LINK_DOWN] = "link_down",
        [PRUNE_NODE_GOODBYE] = "node_goodbye",
        [PRUNE_NODE_DEAD] = "node_dead",
        [PRUNE_POLICY_REJECTED] = "policy_rejected",
        [PRUNE_LIMIT_EXCEEDED] = "limit_exceeded",
        [PRUNE_DAMPED] = "damped",
        [PRUNE_LOOP] = "loop",
        [PRUNE_ISOLATION] = "isolation",
        [PRUNE_FUNCTION_ID_CONFLICT] = "function_id_conflict",
        [PRUNE_VERSION_CONFLICT] = "version_conflict",
        [PRUNE_INVALID] = "invalid",
        [PRUNE_SUPERSEDED] = "superseded",
        [PRUNE_STALE_TIMEOUT] = "stale_timeout",
        [PRUNE_OPERATOR] = "operator",
    };
    return NAME_OF(names, reason);
}
