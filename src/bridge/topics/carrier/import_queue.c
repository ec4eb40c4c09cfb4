/* SPDX-License-Identifier: Apache-2.0 */
/* import_queue.c - see import_queue.h. */
#include "bridge/topics/carrier/import_queue.h"

#include "base/minmax.h"
#include "base/pack.h"
#include "core/limits.h"

struct queued_import {
    struct queued_import *next;
    struct instant queued_at;
    struct link_publish publish; /* its texts follow the struct */
};

struct import_lane {
    struct import_lane *next;
    uint64_t stream; /* LINK_ALL_STREAMS: it is shared by all streams that have no lane */
    struct queued_import *first;
    struct queued_import *last;
};

static size_t
texts_size(const struct link_publish *publish)
{
    return text_list_size(&publish->path) + text_list_size(&publish->avoid) + publish->topic.size +
           publish->message_id.size + publish->publisher.size + publish->headers.size +
           publish->payload.size;
}

/* A copy of the frame whose texts are in `texts`, which has texts_size() bytes. */
static struct link_publish
copy_frame(const struct link_publish *publish, void *texts)
{
    struct link_publish copy = *publish;
    struct packer packer = pack_into(texts, texts_size(publish));
    struct span *path = pack_spans(&packer, publish->path.count);
    struct span *avoid = pack_spans(&packer, publish->avoid.count);
    copy.path = text_list_pack(&packer, path, &publish->path);
    copy.avoid = text_list_pack(&packer, avoid, &publish->avoid);
    copy.topic = pack_text(&packer, publish->topic);
    copy.message_id = pack_text(&packer, publish->message_id);
    copy.publisher = pack_text(&packer, publish->publisher);
    copy.headers = pack_text(&packer, publish->headers);
    copy.payload = pack_text(&packer, publish->payload);
    return copy;
}

/* The stream's own lane, or else the shared one, or NULL. No lane is added beside a shared one, since that could reorder a stream. */
static struct import_lane *
find_lane(const struct import_queue *queue, uint64_t stream)
{
    struct import_lane *shared = NULL;
    struct import_lane *lane = queue->last;
    for (uint32_t i = 0; i < queue->lane_count; i++, lane = lane->next) {
        if (lane->stream == stream) {
            return lane;
        }
        shared = lane->stream == LINK_ALL_STREAMS ? lane : shared;
    }
    return shared;
}

bool
import_queue_has_stream(const struct import_queue *queue, uint64_t stream)
{
    return find_lane(queue, stream) != NULL;
}

/* NULL: no memory. */
static struct import_lane *
add_lane(struct import_queue *queue, struct mem *mem, uint64_t stream)
{
    struct import_lane *lane = mem_take(mem, sizeof(*lane));
    if (lane == NULL) {
        return NULL;
    }
    lane->stream = queue->lane_count < IMPORT_LANES_MAX ? stream : LINK_ALL_STREAMS;
    lane->next = lane;
    if (queue->last != NULL) {
        lane->next = queue->last->next;
        queue->last->next = lane;
    }
    queue->last = lane;
    queue->lane_count++;
    return lane;
}

bool
import_queue_push(struct import_queue *queue, struct mem *mem, const struct link_publish *publish,
    struct instant now)
{
    size_t size = sizeof(struct queued_import) + texts_size(publish);
    struct queued_import *entry = mem_resize(mem, NULL, 0, size);
    if (entry == NULL) {
        return false;
    }
    struct import_lane *lane = find_lane(queue, publish->position.stream);
    lane = lane != NULL ? lane : add_lane(queue, mem, publish->position.stream);
    if (lane == NULL) {
        mem_give(mem, entry, size);
        return false;
    }
    entry->next = NULL;
    entry->queued_at = now;
    entry->publish = copy_frame(publish, entry + 1);
    *(lane->first == NULL ? &lane->first : &lane->last->next) = entry;
    lane->last = entry;
    queue->size += size;
    return true;
}

struct link_publish
import_queue_peek(const struct import_queue *queue, struct instant now)
{
    const struct queued_import *entry = queue->last->next->first;
    struct link_publish publish = entry->publish;
    uint64_t waited_ns = instant_between(entry->queued_at, now);
    /* Any publication may wait that long, and an age above 0 needs the consent of `keep`. */
    if (waited_ns > PUBLICATION_WAIT_MAX_NS) {
        publish.age_ms += min_u64(waited_ns / MS_NS, UINT64_MAX - publish.age_ms);
    }
    return publish;
}

void
import_queue_skip(struct import_queue *queue)
{
    queue->last = queue->last == NULL ? NULL : queue->last->next;
}

static void
free_first(struct import_queue *queue, struct mem *mem)
{
    struct import_lane *lane = queue->last->next;
    struct queued_import *entry = lane->first;
    size_t size = sizeof(*entry) + texts_size(&entry->publish);
    lane->first = entry->next;
    queue->size -= size;
    mem_give(mem, entry, size);
    if (lane->first != NULL) {
        queue->last = lane;
        return;
    }
    queue->last->next = lane->next;
    mem_give(mem, lane, sizeof(*lane));
    if (--queue->lane_count == 0) {
        *queue = (struct import_queue){ .last = NULL };
    }
}

bool
import_queue_pop(
    struct import_queue *queue, struct mem *mem, struct arena *arena, struct link_publish *publish)
{
    void *texts = arena_take_raw(arena, texts_size(publish));
    if (texts == NULL) {
        return false;
    }
    *publish = copy_frame(publish, texts);
    free_first(queue, mem);
    return true;
}

void
import_queue_clear(struct import_queue *queue, struct mem *mem)
{
    while (queue->last != NULL) {
        free_first(queue, mem);
    }
}
