/* SPDX-License-Identifier: Apache-2.0 */
/* attempts.c - see attempts.h. */
#include "bridge/calls/attempts.h"

/* A hub marks its route as unreachable after a second without a next hop. */
#define REFUSAL_LIFETIME_NS (2 * SEC_NS)

struct attempt
attempts_describe(
    const struct bridge *bridge, const struct call *call, enum attempt_outcome outcome)
{
    const struct call_outbound *out = &call->out;
    /* Several hubs may lead to one silent bridge, and each learns of it only from a call. So leaving an unreachable route is free. */
    bool is_free =
        outcome == ATTEMPT_OPEN && out->may_leave_freely &&
        call_route_is_unreachable(rib_find_import(bridge->rib, out->session, out->route_id));
    return (struct attempt){
        .route_id = out->route_id,
        .classes = out->classes,
        .left_at = bridge->now.mono,
        .session = out->hop == CALL_AT_LINK ? out->session : SESSION_NONE,
        .generation = out->generation,
        .outcome = outcome,
        .repeats = out->repeats,
        .had_other_way = out->has_other_way,
        .was_recalled = out->is_recalled,
        .is_free = is_free,
    };
}

void
attempts_add(struct call *call, const struct attempt *attempt)
{
    bool is_logged =
        attempt->outcome >= (attempt->session == SESSION_NONE ? ATTEMPT_LOST : ATTEMPT_DECLINED);
    /* A full log allows no new attempt, so only the end of a resumed one can find no room. */
    if (is_logged && call->copy != NULL &&
        call->copy->attempt_count < COUNT_OF(call->copy->attempts)) {
        call->copy->attempts[call->copy->attempt_count++] = *attempt;
    }
}

const struct attempt *
attempts_find_run(const struct call *call)
{
    for (uint32_t i = 0; i < attempts_count(call); i++) {
        if (attempt_may_have_run(call->copy->attempts[i].outcome)) {
            return &call->copy->attempts[i];
        }
    }
    return NULL;
}

static bool
uses_repeat(const struct attempt *attempt)
{
    return attempt_may_have_run(attempt->outcome) && !attempt->is_free;
}

bool
attempts_allow_another(const struct call *call, const struct attempt *leaving)
{
    const struct attempt *first = attempts_find_run(call);
    uint32_t used = leaving != NULL && uses_repeat(leaving);
    for (uint32_t i = 0; i < attempts_count(call); i++) {
        used += uses_repeat(&call->copy->attempts[i]);
    }
    return call->copy != NULL && attempts_count(call) + (leaving != NULL) <= CALL_LINKS_MAX &&
           used <= (first != NULL ? first->repeats : call->out.repeats);
}

struct attempt *
attempts_find(const struct bridge *bridge, const struct call *call, uint32_t session)
{
    for (uint32_t i = attempts_count(call); i > 0; i--) {
        struct attempt *attempt = &call->copy->attempts[i - 1];
        if (session == SESSION_NONE ? attempt->outcome != ATTEMPT_OPEN
                                    : attempt->session != session) {
            continue;
        }
        const struct session *taken = bridge_session(bridge, attempt->session);
        if (attempt->generation == session_generation(taken) && session_is_established(taken)) {
            return attempt;
        }
    }
    return NULL;
}

struct attempt *
attempts_find_open(const struct bridge *bridge, const struct call *call, uint32_t session,
    const struct rib_import **import)
{
    for (uint32_t i = attempts_count(call); i > 0; i--) {
        struct attempt *attempt = &call->copy->attempts[i - 1];
        if (attempt->outcome == ATTEMPT_OPEN &&
            (session == SESSION_NONE || session == attempt->session) &&
            attempt == attempts_find(bridge, call, attempt->session)) {
            *import = rib_find_import(bridge->rib, attempt->session, attempt->route_id);
            if (*import != NULL && (*import)->state == RIB_IMPORT_CANDIDATE) {
                return attempt;
            }
        }
    }
    return NULL;
}

bool
attempts_were_refused(const struct bridge *bridge, const struct call *call,
    const struct rib_import *import, uint64_t classes)
{
    for (uint32_t i = 0; i < attempts_count(call); i++) {
        const struct attempt *attempt = &call->copy->attempts[i];
        if (attempt->outcome == ATTEMPT_REFUSED && attempt->session == import->session &&
            attempt->route_id == import->route_id && attempt->classes == classes &&
            attempt->generation == session_generation(bridge_session(bridge, import->session))) {
            return true;
        }
    }
    return false;
}

bool
attempts_took_other_ways(
    const struct bridge *bridge, const struct call *call, const struct rib_import *import)
{
    for (uint32_t i = 0; i < attempts_count(call); i++) {
        const struct attempt *attempt = &call->copy->attempts[i];
        if (attempt->session != import->session) {
            continue;
        }
        const struct rib_import *tried =
            rib_find_import(bridge->rib, attempt->session, attempt->route_id);
        if (attempt->outcome != ATTEMPT_DECLINED || tried == NULL ||
            text_list_equal(
                &kept_attributes(&tried->in)->path, &kept_attributes(&import->in)->path)) {
            return false;
        }
    }
    return true;
}

struct instant
attempt_lapses_at(const struct attempt *attempt)
{
    return attempt->outcome == ATTEMPT_DECLINED
               ? instant_after(attempt->left_at, REFUSAL_LIFETIME_NS)
               : INSTANT_NEVER;
}

const struct attempt *
attempts_find_recalled(const struct call *call, uint32_t *count)
{
    const struct attempt *last = NULL;
    *count = 0;
    for (uint32_t i = 0; i < attempts_count(call); i++) {
        if (call->copy->attempts[i].was_recalled) {
            last = &call->copy->attempts[i];
            ++*count;
        }
    }
    return last;
}
