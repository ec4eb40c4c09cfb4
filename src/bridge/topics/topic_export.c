/* SPDX-License-Identifier: Apache-2.0 */
/* topic_export.c - a publication of our cluster goes to each link whose policy accepts it and whose partner wants it. */
#include "bridge/topics/interest.h"
#include "bridge/topics/replies.h"
#include "bridge/topics/topic_queues.h"
#include "core/member/topics/barrier.h"

/* More than the head of any PUBLISH. */
#define HEAD_SIZE_MAX (4 * NAME_SIZE_MAX)

/* A publication that has been prepared once for all links. */
struct export
{
    struct link_publish frame;
    enum topic_result prepared;
    struct span reply_to;
    struct span node_id;
};

/* A link that drains carries publications until its calls have ended. Then its queue has to become empty. */
static enum topic_result
check_link(struct bridge *bridge, const struct crossing *crossing)
{
    const struct link_session *session = &crossing->session->protocol;
    if (!session_is_established(crossing->session) || !link_session_has_topics(session) ||
        (session->drains && crossing->topic.size > 0 &&
            !link_session_takes_publication(
                session, topic_queues_classify(bridge, crossing).queue))) {
        return TOPIC_LINK_DOWN;
    }
    return crossing->size + HEAD_SIZE_MAX > link_session_frame_size_max(session) ? TOPIC_TOO_LARGE
                                                                                 : TOPIC_PASSED;
}

/* `route` is the way back for replies, or NULL. */
static enum topic_result
send_frame(struct bridge *bridge, const struct crossing *crossing, struct link_publish *frame,
    const struct reply_route *route)
{
    struct session *session = crossing->session;
    const struct link_topic_class topic_class = topic_queues_classify(bridge, crossing);
    if (!link_session_reserve_publication(&session->protocol, topic_class.queue,
            session->topics.feed.queued_size, crossing->size)) {
        return TOPIC_QUEUE_FULL;
    }
    if (route != NULL) {
        frame->token = replies_add(bridge, route);
        if (frame->token == 0) {
            return TOPIC_NO_MEMORY;
        }
    }
    bool sent = link_session_send_publication(
        &session->protocol, frame, &topic_class, bridge->now, &bridge->actions);
    work_scheduler_mark_sent(bridge, crossing->session);
    return sent ? TOPIC_PASSED : TOPIC_NO_MEMORY;
}

/* A reply must not reach a reserved topic either. */
static bool
may_reply_to(struct span topic)
{
    return topic.size > 0 && topic.size <= NAME_SIZE_MAX &&
           !policy_is_reserved(POLICY_TOPICS, topic);
}

/* The policy accepts the publication, and the session has asked for it. */
static enum topic_result
export_to_session(struct bridge *bridge, const struct export *export, struct crossing *crossing)
{
    const struct session_topics *topics = &crossing->session->topics;
    enum topic_result result = export->prepared;
    if (result == TOPIC_PASSED &&
        instant_between(topics->barrier_at, bridge->now.mono) < BARRIER_WAIT_NS &&
        barrier_is_pending(bridge->member, topics->barrier, export->node_id)) {
        return TOPIC_NOT_CARRIER;
    }
    result = result == TOPIC_PASSED ? check_link(bridge, crossing) : result;
    result = result == TOPIC_PASSED ? topic_admit(bridge, crossing) : result;
    if (result != TOPIC_PASSED) {
        return result;
    }
    struct link_publish frame = export->frame;
    frame.term = topics->heard.term;
    frame.topic = crossing->verdict.out.identity.name;
    const struct reply_route route = {
        .session = crossing->session,
        .request_topic = crossing->topic,
        .reply_topic = export->reply_to,
        .node_id = export->node_id,
    };
    bool takes_replies = crossing->verdict.replies && may_reply_to(export->reply_to);
    return send_frame(bridge, crossing, &frame, takes_replies ? &route : NULL);
}

/* Whether a connected bridge of the partner is its carrier. The interest of a bridge that has left is outdated then. */
static bool
has_carrier(const struct link *link)
{
    LINK_EACH_SESSION (link, session) {
        if (session_is_established(session) && session->topics.heard.term != 0) {
            return true;
        }
    }
    return false;
}

/* Two sessions get a publication only while the partner changes its carrier. A session that is down counts only if no other wants it. */
static void
export_to_link(struct bridge *bridge, const struct export *export, const struct link *link,
    struct crossing *crossing)
{
    crossing->session = link->sessions[0];
    enum topic_result result = topic_judge(bridge, crossing);
    if (result != TOPIC_PASSED) {
        topic_count(bridge, crossing, result);
        return;
    }
    bool is_counted = false;
    result = TOPIC_NO_INTEREST;
    LINK_EACH_SESSION (link, session) {
        if (!interest_wants(&session->topics, crossing->verdict.out.identity.name) ||
            (!session_is_established(session) && has_carrier(link))) {
            continue;
        }
        crossing->session = session;
        result = export_to_session(bridge, export, crossing);
        if (result != TOPIC_LINK_DOWN) {
            topic_count(bridge, crossing, result);
            is_counted = true;
        }
    }
    if (!is_counted) {
        topic_count(bridge, crossing, result);
    }
}

/* A responder of our cluster answers a request that we imported. */
static void
export_reply(struct bridge *bridge, struct export *export, struct crossing *reply, uint64_t token)
{
    struct reply_route *route = replies_find(bridge, token);
    if (route == NULL || route->far_token == 0) {
        bridge->topics.unknown_replies++;
        return;
    }
    reply->session = route->session;
    export->frame.answers = route->far_token;
    enum topic_result result =
        replies_take(route, bridge->now.mono) ? export->prepared : TOPIC_LATE_REPLY;
    result =
        result == TOPIC_PASSED ? topic_judge_reply(bridge, reply, route->request_topic) : result;
    result = result == TOPIC_PASSED ? check_link(bridge, reply) : result;
    topic_count(bridge, reply,
        result == TOPIC_PASSED ? send_frame(bridge, reply, &export->frame, NULL) : result);
}

/*
 * Each server with a subscriber relays a copy, but only one copy comes straight from the publisher's server, and in the
 * publisher's order. What a bridge has brought into the cluster never leaves it, so nothing loops.
 */
static bool
is_original(const struct bridge *bridge, const struct fabric_headers *headers, struct span from_url)
{
    return headers->routing_path.count == 1 &&
           !span_starts_with(headers->correlation_id, SPAN(FEED_ID_PREFIX)) &&
           !member_is_bridge(bridge->member, from_url) &&
           span_equal(member_source_cluster(bridge->member, from_url, headers->source_cluster),
               bridge->config.member.cluster_id);
}

void
topic_export(void *owner, const struct fabric_publication *publication, struct span from_url)
{
    struct bridge *bridge = owner;
    const struct pubsub_publish *message = &publication->published;
    work_scheduler_note_call(&bridge->scheduler);
    if (!is_original(bridge, &publication->headers, from_url)) {
        return;
    }
    struct export export = {
        .frame = {
            .message_id = message->message_id,
            .publisher = message->publisher,
            .timestamp = message->timestamp,
            .headers = message->headers,
            .payload = message->payload,
        },
        .node_id = from_url,
    };
    export.prepared = replies_rewrite(bridge, &export.frame.headers, SPAN_NONE, &export.reply_to);
    struct crossing crossing = {
        .direction = POLICY_EXPORT,
        .is_request = export.reply_to.size > 0,
        .size = message->payload.size + export.frame.headers.size,
    };
    uint64_t token = replies_token(bridge, message->topic);
    if (token != 0) {
        export_reply(bridge, &export, &crossing, token);
        return;
    }
    crossing.topic = message->topic;
    for (uint32_t i = 0; i < bridge->topics.exporting_count; i++) {
        export_to_link(
            bridge, &export, bridge_link(bridge, bridge->topics.exporting[i]), &crossing);
    }
}
