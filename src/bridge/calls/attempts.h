/* SPDX-License-Identifier: Apache-2.0 */
/*
 * attempts.h - the log of the attempts that a call has left, and what follows from it.
 *
 * The log only grows. It has each attempt that a session has received, and each one at a node or sibling that may have run.
 * An entry changes only from ATTEMPT_OPEN to ATTEMPT_LOST. A call without a copy has no log, since it makes one attempt.
 */
#ifndef BRIDGE_CALLS_ATTEMPTS_H
#define BRIDGE_CALLS_ATTEMPTS_H

#include "bridge/state/bridge_state.h"

static inline uint32_t
attempts_count(const struct call *call)
{
    return call->copy == NULL ? 0 : call->copy->attempt_count;
}

static inline bool
attempt_may_have_run(enum attempt_outcome outcome)
{
    return outcome >= ATTEMPT_LOST;
}

/* The call's present attempt, as it would stand in the log if the call left it now. */
struct attempt attempts_describe(
    const struct bridge *bridge, const struct call *call, enum attempt_outcome outcome);

/* Add the entry, if the log has attempts of its kind. */
void attempts_add(struct call *call, const struct attempt *attempt);

/* The first attempt that may have run, or NULL. */
const struct attempt *attempts_find_run(const struct call *call);

static inline bool
attempts_may_have_run(const struct call *call)
{
    return attempts_count(call) > 0 && attempts_find_run(call) != NULL;
}

/*
 * Whether the call may make another attempt. It may leave as many attempts that may have run as the route of the first one allows.
 * `leaving` is the present attempt if that is not in the log yet; else NULL.
 */
bool attempts_allow_another(const struct call *call, const struct attempt *leaving);

/* The last attempt in the session since its greeting, or NULL. With SESSION_NONE: the last one that is open. */
struct attempt *attempts_find(
    const struct bridge *bridge, const struct call *call, uint32_t session);

/* The same for an open attempt whose route is still accepted. *import is that route. */
struct attempt *attempts_find_open(const struct bridge *bridge, const struct call *call,
    uint32_t session, const struct rib_import **import);

/* Whether the partner has refused this import with these classes (call_outbound.classes). */
bool attempts_were_refused(const struct bridge *bridge, const struct call *call,
    const struct rib_import *import, uint64_t classes);

/* Whether a hub has declined the call only for other paths than the import's, of any version. */
bool attempts_took_other_ways(
    const struct bridge *bridge, const struct call *call, const struct rib_import *import);

/* From when a waiting call may try the session of this attempt again; or INSTANT_NEVER. */
struct instant attempt_lapses_at(const struct attempt *attempt);

/* The last attempt that was recalled from its hub, or NULL. *count is the number of such attempts. */
const struct attempt *attempts_find_recalled(const struct call *call, uint32_t *count);

/* The import rule that an attempt by this route counts in; NULL: it has no limits. */
static inline struct call_limit *
attempt_limit(const struct bridge *bridge, const struct rib_import *import)
{
    return call_limits_find(&bridge_link(bridge, rib_import_link(import))->call_limits,
        POLICY_IMPORT, rib_import_rule_id(bridge->rib, import));
}

#endif
