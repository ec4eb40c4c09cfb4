/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_publications.c - the publications that the bridge gives a session, and how many may wait in each direction. */
#include "base/minmax.h"
#include "bridge/link/link_flow.h"
#include "bridge/link/link_scheduler.h"
#include "core/limits.h"

/* A burst may wait, but in each direction with no more than this part of the link's share of memory. */
#define SHARE_DIVISOR 4u

/* After link_session_close_publications(), queued publications have this long to leave. */
#define CLOSING_NS (2 * SEC_NS)

/* One that comes later has at least this long. */
#define LAST_WAIT_NS (500 * MS_NS)

static bool
is_closing(const struct link_session *session)
{
    return session->publications_end.ns != 0;
}

bool
link_session_has_topics(const struct link_session *session)
{
    return link_flow_has_segments(session) && (session->sender.features & LINK_FEATURE_TOPICS) != 0;
}

/* `queued`: bytes that wait in the direction of the new publication. The other direction counts only as memory in use. */
static bool
has_capacity(const struct link_session *session, size_t queued, size_t queued_inbound, size_t size)
{
    return (queued == 0 || queued + size <= PUBLICATIONS_QUEUE_MAX) &&
           share_allows(link_scheduler_pool(session),
               link_scheduler_memory(session) + queued_inbound,
               size + (SHARE_DIVISOR - 1) * queued);
}

bool
link_session_may_queue_inbound(
    const struct link_session *session, size_t queued_inbound, size_t size)
{
    return has_capacity(session, queued_inbound, queued_inbound, size);
}

bool
link_session_reserve_publication(
    struct link_session *session, uint8_t topic_queue, size_t queued_inbound, size_t size)
{
    struct link_queue *queue = &session->sender.queue;
    while (!has_capacity(session, queue->lanes[LINK_LANE_TOPICS].backlog, queued_inbound, size)) {
        struct link_message *victim =
            queue->topics == NULL ? NULL : link_topic_lane_victim(queue->topics, topic_queue, size);
        if (victim == NULL) {
            return false;
        }
        link_scheduler_report_drop(session, victim, LINK_DROP_DISPLACED);
        link_queue_remove(queue, victim);
    }
    return true;
}

bool
link_session_send_publication(struct link_session *session, const struct link_publish *publish,
    const struct link_topic_class *topic_class, struct now now, struct actions *actions)
{
    CHECK(link_session_is_greeted(session) || link_session_is_suspended(session));
    uint64_t wait_ns =
        is_closing(session)
            ? max_u64(instant_between(now.mono, session->publications_end), LAST_WAIT_NS)
            : PUBLICATION_WAIT_MAX_NS;
    buf_reset(&session->scratch);
    link_encode_publish_head(&session->scratch, publish);
    const struct link_outgoing outgoing = {
        .type = LINK_FRAME_PUBLISH,
        .deadline = instant_after(now.mono, wait_ns),
        .parts = { buf_span(&session->scratch), publish->headers, publish->payload },
        .size = session->scratch.size + publish->headers.size + publish->payload.size,
        .topic_class = topic_class,
    };
    return !session->scratch.overflowed &&
           link_scheduler_submit(session, &outgoing, now.mono, actions);
}

static void
requeue(struct link_session *session, struct link_message *message)
{
    const struct link_topic_owner *owner = &session->topic_owner;
    link_topic_lane_remove(session->sender.queue.topics, message);
    message->topic_queue = owner->classify(owner, link_message_label(message));
    link_topic_lane_add(session->sender.queue.topics, message);
}

void
link_session_reclassify_publications(struct link_session *session)
{
    struct link_queue *queue = &session->sender.queue;
    if (queue->topics == NULL) {
        return;
    }
    /* The partly sent message must be the first of its new queue. The others follow in the order of their arrival. */
    struct link_message *partial = queue->topics->partial;
    if (partial != NULL) {
        requeue(session, partial);
        queue->topics->partial = partial;
    }
    LIST_EACH (struct link_message, message, &queue->lanes[LINK_LANE_TOPICS].messages, in_lane) {
        if (message != partial) {
            requeue(session, message);
        }
    }
}

void
link_session_limit_publications(struct link_session *session, struct instant deadline)
{
    LIST_EACH (struct link_message, message,
        &session->sender.queue.lanes[LINK_LANE_TOPICS].messages, in_lane) {
        message->deadline = instant_earlier(message->deadline, deadline);
    }
}

static uint64_t
active_queues(const struct link_session *session)
{
    return session->sender.queue.topics == NULL ? 0 : session->sender.queue.topics->active;
}

void
link_session_close_publications(struct link_session *session, struct instant now)
{
    if (session->drains && !is_closing(session)) {
        session->publications_end = instant_after(now, CLOSING_NS);
        session->backlogged_topics = UINT64_MAX;
        link_session_limit_publications(session, session->publications_end);
    }
    session->backlogged_topics &= active_queues(session);
}

bool
link_session_takes_publication(const struct link_session *session, uint8_t topic_queue)
{
    uint64_t backlogged = session->backlogged_topics & active_queues(session);
    return !is_closing(session) || (backlogged != 0 && (backlogged >> topic_queue & 1) == 0);
}
