/* SPDX-License-Identifier: Apache-2.0 */
/* topic_export.c - what members publish to the bridge: publications and replies of our cluster, and the notes and relays of siblings. */
#include "bridge/cache/purges.h"
#include "bridge/topics/coverage/lapses.h"
#include "bridge/topics/origins/origin_marks.h"
#include "bridge/topics/origins/origin_samples.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/topic_headers.h"
#include "bridge/topics/streams/checkpoints.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/topic_route.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/transit_siblings.h"
#include "core/member/topics/publication_hold.h"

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

static void
receive_relay(struct bridge *bridge, const struct sibling_note *note)
{
    struct link_publish frame;
    if (!transit_siblings_read_relay(bridge, note, &frame)) {
        return;
    }
    if (frame.answers != 0) {
        topic_route_reply(bridge, &frame, TOPIC_PASSED);
        return;
    }
    const struct span way =
        provenance_store(bridge, &(struct link_way){ frame.path, frame.avoid, frame.hops_left });
    if (way.size > 0) {
        (void)topic_route_transit(bridge, &frame, way, note->from_url);
    }
}

static void
receive_note(struct bridge *bridge, const struct sibling_note *note)
{
    switch (note->kind) {
    case SIBLING_NOTE_CHECKPOINT:
        checkpoints_receive_shared(bridge, note);
        break;
    case SIBLING_NOTE_GAP:
        stream_gaps_receive_note(bridge, note);
        break;
    case SIBLING_NOTE_AWAITED:
        coverage_receive_awaited(bridge, note);
        break;
    case SIBLING_NOTE_LAPSE:
        lapses_receive_note(bridge, note);
        break;
    case SIBLING_NOTE_BACKLOGS:
        keep_receive_note(bridge, note);
        break;
    case SIBLING_NOTE_PURGE:
        purges_receive_shared(bridge, note->subject, note->bytes);
        break;
    case SIBLING_NOTE_MARKS:
        origin_marks_receive_shared(bridge, note);
        break;
    case SIBLING_NOTE_SAMPLE:
        origin_samples_receive_shared(bridge, note);
        break;
    case SIBLING_NOTE_TRANSIT:
        transit_siblings_receive_note(bridge, note);
        break;
    case SIBLING_NOTE_RELAY:
        receive_relay(bridge, note);
        break;
    }
}

void
topic_export(void *owner, const struct fabric_publication *publication, struct span from_url)
{
    struct bridge *bridge = owner;
    const struct pubsub_publish *message = &publication->published;
    work_scheduler_note_call(&bridge->scheduler);
    if (!is_original(bridge, &publication->headers, from_url)) {
        struct sibling_note note;
        if (sibling_notes_read(bridge, message, from_url, &note)) {
            receive_note(bridge, &note);
        }
        return;
    }
    /* A topic of `purge_on` needs no rule. */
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
    arrival.prepared = topic_headers_replace(
        bridge, &borrowed->headers, SPAN(REPLY_TO_HEADER), SPAN_NONE, &borrowed->reply_to);
    /* The handover had no space for it, and it must not overtake those that wait there. */
    if (bridge->stopping && publication_hold_defers(bridge->member, from_url)) {
        arrival.prepared = TOPIC_QUEUE_FULL;
    }
    uint64_t token = replies_token(bridge, message->topic);
    if (token != 0) {
        const struct link_publish reply = {
            .answers = token,
            .message_id = message->message_id,
            .publisher = message->publisher,
            .timestamp = message->timestamp,
            .headers = borrowed->headers,
            .payload = message->payload,
        };
        topic_route_reply(bridge, &reply, arrival.prepared);
        return;
    }
    streams_identify(bridge, borrowed, publication->headers.correlation_id);
    /* A sibling does not count its own replies, so it would seem to have missed them. */
    if (!span_starts_with(message->topic, SPAN(REPLIES_TOPIC_PREFIX))) {
        coverage_note_publication(bridge, borrowed);
    }
    (void)topic_route(bridge, &arrival, is_purge);
}

/* The server has acknowledged it, so each link that would have carried it counts a loss. */
void
topic_export_unreadable(
    void *owner, const struct fabric_publication *publication, struct span from_url)
{
    struct bridge *bridge = owner;
    if (!is_original(bridge, &publication->headers, from_url)) {
        return;
    }
    uint64_t token = replies_token(bridge, publication->published.topic);
    if (token != 0) {
        topic_route_reply(bridge, &(struct link_publish){ .answers = token }, TOPIC_INVALID);
        return;
    }
    struct stream_arrival arrival = {
        .borrowed = { .topic = publication->published.topic, .node_id = from_url },
        .prepared = TOPIC_INVALID,
    };
    streams_stamp(bridge, &arrival.borrowed);
    (void)topic_route(bridge, &arrival, false);
}
