/* SPDX-License-Identifier: Apache-2.0 */
/* topic_export.c - a publication of our cluster enters the log of each link whose policy accepts it. A reply goes straight to its session. */
#include "bridge/topics/checkpoints.h"
#include "bridge/topics/replies.h"
#include "bridge/topics/stream_gaps.h"
#include "bridge/topics/stream_sender.h"
#include "bridge/topics/streams.h"
#include "core/member/topics/publication_hold.h"

static void
export_to_link(struct bridge *bridge, struct stream_arrival *arrival, struct link *link,
    struct crossing *crossing, bool is_purge)
{
    crossing->session = link->sessions[0];
    enum topic_result result = topic_judge(bridge, crossing);
    /* A topic of `purge_on` needs no rule, so the lack of one is no drop. */
    if (is_purge && result == TOPIC_DENIED && crossing->verdict.rule == POLICY_NO_RULE) {
        return;
    }
    if (result != TOPIC_PASSED) {
        topic_count(bridge, crossing, result);
    } else if (!keep_accept(bridge, arrival, crossing) &&
               streams_accept(bridge, arrival, crossing)) {
        LINK_EACH_SESSION (link, session) {
            stream_sender_run(bridge, session);
        }
    }
}

static enum topic_result
send_reply(struct bridge *bridge, const struct crossing *reply, const struct link_publish *frame)
{
    struct session *session = reply->session;
    struct link_session *protocol = &session->protocol;
    if (!session_is_established(session) || !link_session_has_topics(protocol)) {
        return TOPIC_LINK_DOWN;
    }
    if (stream_sender_is_too_large(session, reply->size)) {
        return TOPIC_TOO_LARGE;
    }
    if (!link_session_has_topic_capacity(protocol,
            link_session_topic_queue_size(protocol, STREAMS_REPLY_QUEUE),
            session->topics.feed.queued_size, reply->size)) {
        return TOPIC_QUEUE_FULL;
    }
    const struct link_topic_class topic_class = { STREAMS_REPLY_QUEUE,
        instant_after(bridge->now.mono, PUBLICATION_WAIT_MAX_NS) };
    bool sent = link_session_offer_publication(
        protocol, frame, topic_class, bridge->now.mono, &bridge->actions);
    link_session_send_offered(protocol, bridge->now.mono, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
    return sent ? TOPIC_PASSED : TOPIC_NO_MEMORY;
}

/* A responder of our cluster answers a request that we imported. */
static void
export_reply(struct bridge *bridge, const struct stream_arrival *arrival, struct crossing *reply,
    uint64_t token)
{
    struct reply_route *route = replies_find(bridge, token);
    if (route == NULL || route->far_token == 0) {
        bridge->topics.unknown_replies++;
        return;
    }
    const struct link_publish frame = {
        .answers = route->far_token,
        .message_id = arrival->borrowed.message_id,
        .publisher = arrival->borrowed.publisher,
        .timestamp = arrival->borrowed.timestamp,
        .headers = arrival->borrowed.headers,
        .payload = arrival->borrowed.payload,
    };
    reply->session = route->session;
    enum topic_result result =
        replies_take(route, bridge->now.mono) ? arrival->prepared : TOPIC_LATE_REPLY;
    result =
        result == TOPIC_PASSED ? topic_judge_reply(bridge, reply, route->request_topic) : result;
    topic_count(bridge, reply, result == TOPIC_PASSED ? send_reply(bridge, reply, &frame) : result);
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
        checkpoints_receive_shared(bridge, message, from_url);
        stream_gaps_receive_note(bridge, message, from_url);
        keep_receive_note(bridge, message, from_url);
        return;
    }
    bool is_purge = purges_note_publication(bridge, message->topic);
    struct stream_arrival arrival = {
        .borrowed = {
            .timestamp = message->timestamp,
            .topic = message->topic,
            .node_id = from_url,
            .message_id = message->message_id,
            .publisher = message->publisher,
            .headers = message->headers,
            .payload = message->payload,
        },
    };
    struct publication *borrowed = &arrival.borrowed;
    arrival.prepared = replies_rewrite(bridge, &borrowed->headers, SPAN_NONE, &borrowed->reply_to);
    /* The handover had no space for it, and it must not overtake those that wait there. */
    if (bridge->stopping && publication_hold_defers(bridge->member, from_url)) {
        arrival.prepared = TOPIC_QUEUE_FULL;
    }
    struct crossing crossing = {
        .direction = POLICY_EXPORT,
        .is_request = borrowed->reply_to.size > 0,
        .size = publication_size(borrowed),
    };
    uint64_t token = replies_token(bridge, message->topic);
    if (token != 0) {
        export_reply(bridge, &arrival, &crossing, token);
        return;
    }
    crossing.topic = message->topic;
    streams_identify(bridge, borrowed, publication->headers.correlation_id);
    for (uint32_t i = 0; i < bridge->topics.exporting_count; i++) {
        export_to_link(bridge, &arrival, bridge_link(bridge, bridge->topics.exporting[i]),
            &crossing, is_purge);
    }
    if (arrival.copy != NULL) {
        publication_release(&bridge->mem, arrival.copy);
    }
}
