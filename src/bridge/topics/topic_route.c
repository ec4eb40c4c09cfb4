/* SPDX-License-Identifier: Apache-2.0 */
/* topic_route.c - see topic_route.h. */
#include "bridge/topics/topic_route.h"

#include "bridge/topics/streams/stream_sender.h"
#include "bridge/topics/transit/standby.h"
#include "bridge/topics/transit/transit_demand.h"

/* ---- Publications ---- */

/* true: the link has the publication. */
static bool
route_to_link(struct bridge *bridge, struct stream_arrival *arrival, struct link *link,
    struct crossing *crossing, bool is_quiet)
{
    crossing->session = link->sessions[0];
    enum topic_result result = topic_judge(bridge, crossing);
    if (is_quiet && result == TOPIC_DENIED && crossing->verdict.rule == POLICY_NO_RULE) {
        return false;
    }
    if (result != TOPIC_PASSED) {
        topic_count(bridge, crossing, result);
        return false;
    }
    if (!standby_accept(bridge, arrival, crossing)) {
        return false;
    }
    LINK_EACH_SESSION (link, session) {
        stream_sender_run(bridge, session);
    }
    return true;
}

bool
topic_route(struct bridge *bridge, struct stream_arrival *arrival, bool is_quiet)
{
    struct crossing crossing = streams_crossing_of(NULL, &arrival->borrowed);
    bool is_taken = false;
    for (uint32_t i = 0; i < bridge->topics.exporting_count; i++) {
        struct link *link = bridge_link(bridge, bridge->topics.exporting[i]);
        if (crossing.way.size == 0 || link->topics.sides[POLICY_EXPORT].passes_through) {
            is_taken = route_to_link(bridge, arrival, link, &crossing, is_quiet) || is_taken;
        }
    }
    if (arrival->copy != NULL) {
        publication_release(&bridge->mem, arrival->copy);
    }
    return is_taken;
}

bool
topic_route_transit(
    struct bridge *bridge, const struct link_publish *frame, struct span way, struct span node_id)
{
    struct stream_arrival arrival = {
        .borrowed = {
            .timestamp = frame->timestamp,
            .birth = frame->birth,
            .age_ms = frame->age_ms,
            .way = way,
            .topic = frame->topic,
            .node_id = node_id,
            .reply_to = frame->token == 0 ? SPAN_NONE : replies_topic(bridge, frame->token),
            .message_id = frame->message_id,
            .publisher = frame->publisher,
            .headers = frame->headers,
            .payload = frame->payload,
        },
    };
    streams_identify_transit(bridge, &arrival.borrowed);
    return topic_route(bridge, &arrival, true);
}

/* ---- Replies ---- */

static enum topic_result
send_reply(struct bridge *bridge, const struct crossing *reply, const struct link_publish *frame)
{
    struct session *session = reply->session;
    struct link_session *protocol = &session->protocol;
    if (!session_is_established(session)) {
        return TOPIC_LINK_DOWN;
    }
    if (streams_is_too_large(session, reply->size)) {
        return TOPIC_TOO_LARGE;
    }
    if (!link_session_has_topic_capacity(protocol,
            link_session_topic_queue_size(protocol, STREAMS_REPLY_QUEUE),
            session->topics.feed.queued_size, reply->size)) {
        return TOPIC_QUEUE_FULL;
    }
    const struct link_topic_class topic_class = { .queue = STREAMS_REPLY_QUEUE,
        .deadline = instant_after(bridge->now.mono, PUBLICATION_WAIT_MAX_NS) };
    bool sent = link_session_offer_publication(
        protocol, frame, topic_class, bridge->now.mono, &bridge->actions);
    link_session_send_offered(protocol, bridge->now.mono, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
    return sent ? TOPIC_PASSED : TOPIC_NO_MEMORY;
}

void
topic_route_reply(
    struct bridge *bridge, const struct link_publish *reply, enum topic_result prepared)
{
    struct reply_route *route = replies_find(bridge, reply->answers);
    if (route == NULL || route->far_token == 0) {
        bridge->topics.unknown_replies++;
        return;
    }
    const struct link_publish frame = {
        .answers = route->far_token,
        .message_id = reply->message_id,
        .publisher = reply->publisher,
        .timestamp = reply->timestamp,
        .headers = reply->headers,
        .payload = reply->payload,
    };
    const struct crossing crossing = {
        .session = route->session,
        .direction = POLICY_EXPORT,
        .size = reply->headers.size + reply->payload.size,
    };
    enum topic_result result = replies_take(route, bridge->now.mono) ? prepared : TOPIC_LATE_REPLY;
    result = result == TOPIC_PASSED ? topic_judge_reply(bridge, &crossing, route) : result;
    topic_count(
        bridge, &crossing, result == TOPIC_PASSED ? send_reply(bridge, &crossing, &frame) : result);
}
