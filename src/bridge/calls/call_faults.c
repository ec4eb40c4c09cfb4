/* SPDX-License-Identifier: Apache-2.0 */
/* call_faults.c - see call_faults.h. */
#include "bridge/calls/call_faults.h"

#include "base/minmax.h"
#include "bridge/rib/rib.h"

/* NULL: the call has taken no route, or that is gone. */
static const struct rib_import *
find_route(const struct bridge *bridge, const struct call *call)
{
    return call->out.session == SESSION_NONE
               ? NULL
               : rib_find_import(bridge->rib, call->out.session, call->out.route_id);
}

uint8_t
call_faults_distance(const struct link_reply *reply)
{
    return (uint8_t)min_u64(reply->distance + 1u, LINK_ERROR_DISTANCE_UNKNOWN);
}

/* The rule's deadline travels with the call, so a later bridge may report it a moment before this one would. */
static bool
is_own_timeout(const struct bridge *bridge, const struct call *call, const struct call_error *error)
{
    uint64_t timeout_ns = call->out.rule_timeout_ns;
    return error->code == CALL_DEADLINE_EXCEEDED && timeout_ns > 0 &&
           (error->distance == 0 || error->rule.size == 0) &&
           instant_between(call->started_at, bridge->now.mono) >= timeout_ns - timeout_ns / 4;
}

/* The error is that of a bridge on a path with `length` links. */
static enum call_fault
judge_error(const struct call_error *error, uint32_t length)
{
    bool is_of_rule = error->rule.size > 0;
    /* These errors show only that something behind their bridge has failed. */
    bool points_onward =
        !is_of_rule && (error->code == CALL_DEADLINE_EXCEEDED || error->code == CALL_TIMED_OUT ||
                           error->code == CALL_BREAKER_OPEN || error->code == CALL_REMOTE_FAILED ||
                           error->code == CALL_NOT_FOUND);
    if (error->distance > 0 && error->distance == length) {
        bool is_of_provider =
            !is_of_rule && (error->code == CALL_OVERLOADED || error->code == CALL_LINK_DOWN);
        return points_onward || is_of_provider ? CALL_FAULT_ORIGIN_CLUSTER
                                               : CALL_FAULT_ORIGIN_BRIDGE;
    }
    if (points_onward || error->distance > length) {
        return CALL_FAULT_UNKNOWN;
    }
    return error->distance > 0 ? CALL_FAULT_HUB
           : is_of_rule        ? CALL_FAULT_OWN_RULE
                               : CALL_FAULT_OWN_BRIDGE;
}

void
call_faults_assign(const struct bridge *bridge, const struct call *call,
    const struct call_error *error, struct call_record *record)
{
    const struct rib_import *route = find_route(bridge, call);
    const struct text_list path =
        route == NULL ? (struct text_list){ .count = 0 } : kept_attributes(&route->in)->path;
    uint32_t distance = 0;
    record->rtt_ns =
        route == NULL ? 0 : bridge_session(bridge, call->out.session)->protocol.stats.rtt_ns;
    if (error == NULL) {
        record->fault = record->result == CALL_RESULT_FAILED && route != NULL
                            ? CALL_FAULT_ORIGIN_CLUSTER
                            : CALL_FAULT_UNKNOWN;
        distance = path.count;
    } else if ((route == NULL || rib_import_is_lost(bridge->rib, route)) &&
               (error->code == CALL_DEADLINE_EXCEEDED || call_code_is_outage(error->code))) {
        /* Whoever ends a call on a broken route has not broken the route. */
        record->fault = CALL_FAULT_UNKNOWN;
    } else if (is_own_timeout(bridge, call, error)) {
        record->fault = CALL_FAULT_OWN_RULE;
    } else {
        record->fault = judge_error(error, path.count);
        distance = error->distance;
    }
    if (record->fault != CALL_FAULT_UNKNOWN && distance <= path.count) {
        record->fault_at =
            distance == 0 ? bridge->config.federation : path.items[path.count - distance];
    }
}
