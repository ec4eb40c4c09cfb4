/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_publications.c - the publications that the bridge gives a session, and how many may wait in each direction. */
#include "bridge/protocol/link_scheduler.h"
#include "core/limits.h"

/* A burst may wait, but in each direction with no more than this part of the link's share of memory. */
#define SHARE_DIVISOR 4u

bool
link_session_has_topic_capacity(
    const struct link_session *session, size_t queued, size_t opposite, size_t size)
{
    return (queued == 0 || queued + size <= PUBLICATIONS_QUEUE_MAX) &&
           share_allows(link_scheduler_pool(session),
               link_scheduler_memory(session) + queued + opposite,
               size + (SHARE_DIVISOR - 1) * queued);
}

bool
link_session_offer_publication(struct link_session *session, const struct link_publish *publish,
    struct link_topic_class topic_class, struct instant now, struct actions *actions)
{
    CHECK(link_session_is_established(session));
    buf_reset(&session->scratch);
    link_encode_publish_head(&session->scratch, publish);
    const struct link_outgoing outgoing = {
        .type = LINK_FRAME_PUBLISH,
        .deadline = topic_class.deadline,
        .parts = { buf_span(&session->scratch), publish->headers, publish->payload },
        .size = session->scratch.size + publish->headers.size + publish->payload.size,
        .topic_queue = topic_class.queue,
        .shared_key = topic_class.shared_key,
    };
    return !session->scratch.overflowed && link_scheduler_offer(session, &outgoing, now, actions);
}

void
link_session_send_offered(struct link_session *session, struct instant now, struct actions *actions)
{
    if (session->sender.queue.memory > 0) {
        link_scheduler_run(session, now, actions);
    }
}

uint64_t
link_session_topic_queues(const struct link_session *session)
{
    return session->sender.queue.topics == NULL ? 0 : session->sender.queue.topics->active;
}

size_t
link_session_topic_queue_size(const struct link_session *session, uint8_t queue)
{
    const struct link_topic_lane *lane = session->sender.queue.topics;
    return lane == NULL ? 0 : lane->queues[queue].size;
}

void
link_session_drop_publications(struct link_session *session, uint64_t queues, struct instant now)
{
    LIST_EACH (struct link_message, message,
        &session->sender.queue.lanes[LINK_LANE_TOPICS].messages, in_lane) {
        if ((queues >> message->topic_queue & 1) != 0) {
            message->deadline = instant_earlier(message->deadline, now);
        }
    }
}
