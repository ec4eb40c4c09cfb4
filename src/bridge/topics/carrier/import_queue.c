/* SPDX-License-Identifier: Apache-2.0 */
/* import_queue.c - see import_queue.h. */
#include "bridge/topics/carrier/import_queue.h"

#include "base/pack.h"

struct queued_import {
    struct queued_import *next;
    struct link_publish publish; /* its texts follow the struct */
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

bool
import_queue_push(struct import_queue *queue, struct mem *mem, const struct link_publish *publish)
{
    size_t size = sizeof(struct queued_import) + texts_size(publish);
    struct queued_import *entry = mem_resize(mem, NULL, 0, size);
    if (entry == NULL) {
        return false;
    }
    entry->next = NULL;
    entry->publish = copy_frame(publish, entry + 1);
    *(queue->first == NULL ? &queue->first : &queue->last->next) = entry;
    queue->last = entry;
    queue->size += size;
    return true;
}

const struct link_publish *
import_queue_peek(const struct import_queue *queue)
{
    return queue->first == NULL ? NULL : &queue->first->publish;
}

static void
free_first(struct import_queue *queue, struct mem *mem)
{
    struct queued_import *entry = queue->first;
    size_t size = sizeof(*entry) + texts_size(&entry->publish);
    queue->first = entry->next;
    queue->size -= size;
    mem_give(mem, entry, size);
}

bool
import_queue_pop(
    struct import_queue *queue, struct mem *mem, struct arena *arena, struct link_publish *publish)
{
    void *texts =
        queue->first == NULL ? NULL : arena_take_raw(arena, texts_size(&queue->first->publish));
    if (texts == NULL) {
        return false;
    }
    *publish = copy_frame(&queue->first->publish, texts);
    free_first(queue, mem);
    return true;
}

void
import_queue_clear(struct import_queue *queue, struct mem *mem)
{
    while (queue->first != NULL) {
        free_first(queue, mem);
    }
}
