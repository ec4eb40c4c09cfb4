/* SPDX-License-Identifier: Apache-2.0 */
/* dispatch.c - see dispatch.h. */
#include "bridge/calls/dispatch.h"

#include "bridge/calls/finish.h"
#include "bridge/calls/path_limits.h"

struct hop
dispatch_choose(struct bridge *bridge, const struct call *call)
{
    const struct hop hop = next_hop_choose(bridge, call, &bridge->arena);
    struct round_robin *state = &bridge->round_robin;
    if (hop.round_robin != ROUND_ROBIN_UNUSED) {
        bool in_burst = hop.round_robin == ROUND_ROBIN_SAME;
        state->used_at = bridge->now.mono;
        state->burst_size = in_burst ? state->burst_size + 1 : 1;
        state->counter += !in_burst;
    }
    return hop;
}

/* Why a call cannot take a hop of the rank HOP_CLOSED. */
static struct call_error
explain_closed(const struct bridge *bridge, const struct call *call, const struct hop *hop)
{
    const struct link_session *session =
        hop->session == SESSION_NONE ? NULL : &bridge_session(bridge, hop->session)->protocol;
    enum call_code code = CALL_LINK_DOWN;
    const char *text = DISPATCH_TEXT_LINK_DOWN;
    if (hop->kind == CALL_AT_NODE) {
        code = CALL_REMOTE_FAILED;
        text = "the node that serves it is not connected to the partner's bridge";
    } else if (call->origin == CALL_FROM_LINK && hop->import == NULL) {
        code = CALL_NOT_FOUND;
        text = hop->exported == NULL ? "the function was withdrawn"
               : path_limits_exclude_export(bridge, &call->request->message, hop->exported)
                   ? "its route has changed, and the caller's blocks and policy have not accepted "
                     "the new one"
                   : "no node serves it right now";
    } else if (bridge->stopping) {
        code = CALL_DRAINING;
        text = "this bridge is shutting down";
    } else if (hop->import == NULL &&
               (call->state != CALL_HELD || session == NULL || session->state == LINK_UP)) {
        code = CALL_NOT_FOUND;
        text = "this bridge does not offer the function any more; look it up again";
    } else if (session->state == LINK_DRAINING) {
        code = CALL_DRAINING;
        text = "the partner's bridge is shutting down";
    } else if (call->state == CALL_HELD && session->restart_until.ns != 0) {
        text = "the partner's bridge has not returned from its restart; the call did not run";
    }
    struct call_error error = bridge_call_error(bridge, code, text);
    error.not_run = true;
    error.expects_way = hop_gives_back_route(hop, HOP_EXPECTED);
    return error;
}

static bool
take_hop(struct bridge *bridge, struct call *call, struct hop *hop, struct call_error *error)
{
    if (hop->rank == HOP_CLOSED) {
        *error = explain_closed(bridge, call, hop);
        return false;
    }
    if (hop->rank != HOP_EXPECTED) {
        return outbound_send(bridge, call, hop, error);
    }
    if (call->origin == CALL_FROM_CLUSTER && call->out.node_count > 0) {
        call->out.node_count = 0;
        call->out.siblings_after = instant_after(bridge->now.mono, NEXT_HOP_SIBLINGS_PAUSE_NS);
    }
    if (!instant_reached(call->out.siblings_after, bridge->now.mono)) {
        hop->until = instant_earlier(hop->until, call->out.siblings_after);
    }
    for (uint32_t i = 0; call->copy != NULL && i < call->copy->tried_count; i++) {
        const struct call_tried *tried = &call->copy->tried[i];
        if (!instant_reached(tried->lapses_at, bridge->now.mono)) {
            hop->until = instant_earlier(hop->until, tried->lapses_at);
        }
    }
    return outbound_hold(bridge, call, hop, error);
}

static bool
is_sent_to_member(const struct hop *hop)
{
    return hop->node != NULL && hop->rank != HOP_EXPECTED && hop->rank != HOP_CLOSED;
}

bool
dispatch_to(struct bridge *bridge, struct call *call, struct hop *hop, struct call_error *error)
{
    struct call_error unused;
    /* A block may have begun since the call arrived. */
    if (path_limits_block_caller(bridge, &call->request->message)) {
        *error = bridge_call_error(bridge, CALL_POLICY_REJECTED, PATH_LIMITS_TEXT_BLOCKED);
        return false;
    }
    bool taken = take_hop(bridge, call, hop, error);
    /* A node or sibling that could not take the call counts as tried, so this ends. */
    for (bool again = !taken && is_sent_to_member(hop); again;) {
        struct hop next = dispatch_choose(bridge, call);
        taken = take_hop(bridge, call, &next, hop->kind == CALL_AT_SIBLING ? error : &unused);
        again = !taken && is_sent_to_member(&next);
    }
    return taken;
}

bool
dispatch_return_to_hub(struct bridge *bridge, struct call *call, const struct hop *refused)
{
    if (call->recall.count == 0 || refused->step == HOP_STEP_GIVE_BACK) {
        return false;
    }
    struct call_error unused;
    struct hop hop = next_hop_return_to_hub(bridge, call);
    return hop.rank != HOP_EXPECTED && dispatch_to(bridge, call, &hop, &unused);
}

void
dispatch_call(struct bridge *bridge, struct call *call)
{
    struct call_error error;
    struct hop hop = dispatch_choose(bridge, call);
    if (hop.exported != NULL && call->request->message.via.count > 0) {
        path_limits_update_caller(bridge, call, hop.exported);
    }
    bool taken = dispatch_to(bridge, call, &hop, &error) ||
                 outbound_return(bridge, call, SESSION_NONE) ||
                 dispatch_return_to_hub(bridge, call, &hop);
    if (taken && call->copy == NULL) {
        call->request = NULL; /* it was borrowed for this step */
    } else if (!taken) {
        outbound_leave(bridge, call, false);
        if (call->origin != CALL_FROM_LINK && hop.session != SESSION_NONE) {
            call->out.session = hop.session;
            call->out.route_id = hop.import == NULL ? call->out.route_id : hop.import->route_id;
        }
        finish_with_error(bridge, call, &error);
    }
}
