/* SPDX-License-Identifier: Apache-2.0 */
/* held.c - see held.h. */
#include "node/topics/held.h"

#include "core/member/topics/publication_hold.h"
#include "node/node_state.h"

/* A queue is handed to the host in pieces, so that the host can report congestion in between. */
#define FLUSH_SIZE_MAX ((size_t)1024 * 1024)

/* The end of a wait for a dial or for congestion is noticed within this time. */
#define POLL_NS (50 * MS_NS)

/* A queue takes no more than this part of the node's memory. */
#define MEMORY_DIVISOR 8u

struct held_message {
    struct list in_queue;
    struct instant expires_at;
    size_t size; /* of the message, which follows */
};

struct held_queue {
    struct list in_all;
    struct span node_id; /* follows the struct */
    struct list messages;
    size_t size;
    uint64_t dropped;
};

static struct held_queue *
find_queue(const struct node *node, struct span node_id)
{
    LIST_EACH (struct held_queue, queue, &node->topics.held, in_all) {
        if (span_equal(queue->node_id, node_id)) {
            return queue;
        }
    }
    return NULL;
}

static void
free_message(struct node *node, struct held_queue *queue, struct held_message *message)
{
    queue->size -= message->size;
    list_remove(&message->in_queue);
    mem_give(&node->mem, message, sizeof(*message) + message->size);
}

static void
drop_message(struct node *node, struct held_queue *queue, struct held_message *message)
{
    node->stats.topics.drops[TOPICS_DROP_NO_PATH]++;
    queue->dropped++;
    free_message(node, queue, message);
}

static void
free_queue(struct node *node, struct held_queue *queue)
{
    LIST_EACH (struct held_message, message, &queue->messages, in_queue) {
        free_message(node, queue, message);
    }
    list_remove(&queue->in_all);
    mem_give(&node->mem, queue, sizeof(*queue) + queue->node_id.size);
}

void
held_destroy(struct node *node)
{
    LIST_EACH (struct held_queue, queue, &node->topics.held, in_all) {
        free_queue(node, queue);
    }
}

bool
held_is_waiting(const struct node *node, struct span node_id)
{
    return find_queue(node, node_id) != NULL || publication_hold_is_asked(node->member, node_id);
}

/* NULL: no memory. */
static struct held_queue *
ensure_queue(struct node *node, struct span node_id)
{
    struct held_queue *queue = find_queue(node, node_id);
    if (queue != NULL) {
        return queue;
    }
    queue = mem_take(&node->mem, sizeof(*queue) + node_id.size);
    if (queue != NULL) {
        struct packer packer = pack_into(queue + 1, node_id.size);
        queue->node_id = pack_text(&packer, node_id);
        list_init(&queue->messages);
        list_push(&node->topics.held, &queue->in_all);
    }
    return queue;
}

bool
held_add(struct node *node, struct span node_id, struct span message)
{
    size_t share = node->mem.cap / MEMORY_DIVISOR;
    size_t size_max = share < PUBLICATIONS_QUEUE_MAX ? share : PUBLICATIONS_QUEUE_MAX;
    struct held_queue *queue = ensure_queue(node, node_id);
    if (queue == NULL) {
        return false;
    }
    while (queue->size > 0 && queue->size + message.size > size_max) {
        drop_message(node, queue, LIST_FIRST(struct held_message, &queue->messages, in_queue));
    }
    struct held_message *held = mem_resize(&node->mem, NULL, 0, sizeof(*held) + message.size);
    if (held == NULL) {
        return false;
    }
    held->expires_at = instant_after(node->now.mono, PUBLICATION_WAIT_MAX_NS);
    held->size = message.size;
    memcpy(held + 1, message.data, message.size);
    list_push(&queue->messages, &held->in_queue);
    queue->size += message.size;
    return true;
}

/* true: more could be sent at once. */
static bool
flush(struct node *node, struct held_queue *queue)
{
    bool must_wait = publication_hold_is_asked(node->member, queue->node_id);
    struct conn_id conn = subscribers_connection(node->member, queue->node_id);
    size_t flushed = 0;
    LIST_EACH (struct held_message, message, &queue->messages, in_queue) {
        if (instant_reached(message->expires_at, node->now.mono) || (!must_wait && conn.v == 0)) {
            drop_message(node, queue, message);
            continue;
        }
        if (must_wait || flushed >= FLUSH_SIZE_MAX) {
            return !must_wait;
        }
        struct span copy = arena_copy(&node->arena, span_from(message + 1, message->size));
        enum member_call_result result =
            copy.data == NULL ? MEMBER_CALL_TOO_MANY : member_post(node->member, conn, copy);
        if (result == MEMBER_CALL_CONGESTED || result == MEMBER_CALL_TOO_MANY) {
            return false;
        }
        if (result != MEMBER_CALL_OK) {
            drop_message(node, queue, message);
            continue;
        }
        node->stats.topics.sent++;
        flushed += copy.size;
        free_message(node, queue, message);
    }
    return false;
}

static void
log_dropped(const struct node *node, const struct held_queue *queue)
{
    if (queue->dropped > 0) {
        LOG_WARN(node->log, "pubsub.hold_failed", LOG_SPAN("node", queue->node_id),
            LOG_U64("dropped", queue->dropped),
            LOG_TEXT("reason", "the bridge did not return in time, or too much waited for it"));
    }
}

void
held_step(struct node *node)
{
    struct topics *topics = &node->topics;
    topics->held_due = INSTANT_NEVER;
    LIST_EACH (struct held_queue, queue, &topics->held, in_all) {
        bool has_more = flush(node, queue);
        if (!list_empty(&queue->messages)) {
            topics->held_due = instant_earlier(
                topics->held_due, instant_after(node->now.mono, has_more ? 0 : POLL_NS));
            continue;
        }
        log_dropped(node, queue);
        free_queue(node, queue);
    }
}
