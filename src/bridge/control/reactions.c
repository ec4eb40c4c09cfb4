/* SPDX-License-Identifier: Apache-2.0 */
/* reactions.c - see reactions.h. */
#include "bridge/control/reactions.h"

#include "bridge/cache/purges.h"
#include "bridge/calls/hold.h"
#include "bridge/calls/retry.h"
#include "bridge/control/ports/specs.h"
#include "bridge/services/service_lists.h"
#include "bridge/services/services.h"
#include "bridge/topics/streams/checkpoints.h"
#include "bridge/topics/topics.h"

void
react(struct bridge *bridge, struct change change)
{
    switch (change.kind) {
    case CHANGE_NONE:
        break;
    case CHANGE_POLICY:
        specs_note_policy(bridge);
        topics_note_policy(bridge);
        services_review(bridge);
        break;
    case CHANGE_BLOCKS:
        topics_wake(bridge);
        services_review(bridge);
        break;
    case CHANGE_STOP_PLAN:
        services_review(bridge);
        break;
    case CHANGE_STOP_PHASE:
        topics_wake(bridge);
        if (bridge->stop.phase == STOP_DRAINING) {
            hold_wake(bridge);
        }
        break;
    case CHANGE_SESSION_OPEN:
        topics_wake(bridge);
        hold_wake(bridge);
        break;
    case CHANGE_SESSION_WORKING:
        topics_wake(bridge);
        services_note_reachability(bridge, change.session);
        break;
    case CHANGE_SESSION_CURRENT:
    case CHANGE_MEMBER_DIAL_FAILED:
        hold_wake(bridge);
        break;
    case CHANGE_SESSION_UNREACHABLE:
        services_note_reachability(bridge, change.session);
        retry_link_interrupted(bridge, change.session);
        break;
    case CHANGE_ROUTES_UNREACHABLE:
        retry_routes_unreachable(bridge, change.session);
        break;
    case CHANGE_MEMBER_CONTACT:
        topics_wake(bridge);
        service_lists_want(bridge, change.node_id);
        specs_node_connected(bridge, change.node_id);
        purges_note_member(bridge, change.node_id);
        hold_wake(bridge);
        break;
    case CHANGE_CLUSTER_HEALTH:
    case CHANGE_TOPIC_CLAIM:
        topics_wake(bridge);
        break;
    case CHANGE_SIBLING_DESCRIBED:
        checkpoints_reshare(bridge);
        break;
    case CHANGE_SIBLING_STATE:
        checkpoints_reshare(bridge);
        hold_wake(bridge);
        break;
    case CHANGE_SERVICE_CLAIM:
        services_note_claim(bridge);
        break;
    }
}
