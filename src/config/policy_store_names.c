/* SPDX-License-Identifier: Apache-2.0 */
/* policy_store_names.c - the names of origins and outcomes, for logs and the admin interface. */
#include "config/policy_store.h"

const char *
policy_origin_name(enum policy_origin origin)
{
    switch (origin) {
    case POLICY_ORIGIN_START:
        return "start";
    case POLICY_ORIGIN_FILE:
        return "file";
    case POLICY_ORIGIN_APPLY:
        return "apply";
    case POLICY_ORIGIN_ROLLBACK:
        return "rollback";
    }
    return "unknown";
}

const char *
policy_store_outcome_name(uint32_t outcome)
{
    switch ((enum policy_store_outcome)outcome) {
    case POLICY_STORE_NONE:
        return "none";
    case POLICY_STORE_APPLIED:
        return "applied";
    case POLICY_STORE_COMPARED:
        return "compared";
    case POLICY_STORE_SHADOWED:
        return "shadowed";
    case POLICY_STORE_GUARDED:
        return "guarded";
    case POLICY_STORE_REVERTED:
        return "reverted";
    case POLICY_STORE_NO_MEMORY:
        return "no_memory";
    case POLICY_STORE_INVALID:
        return "invalid";
    case POLICY_STORE_BLOCKED:
        return "blocked";
    }
    return "unknown";
}
