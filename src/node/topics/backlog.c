/* SPDX-License-Identifier: Apache-2.0 */
/* backlog.c - one queue for all topics. */
#include "node/topics/backlog.h"

void
backlog_init(struct backlog *backlog, struct mem *mem, const struct backlog_limits *limits)
{
    *backlog = (struct backlog){ .mem = mem, .limits = *limits };
    list_init(&backlog->entries);
}

static struct backlog_entry *
oldest(const struct backlog *backlog)
{
    return CONTAINER_OF(backlog->entries.next, struct backlog_entry, link);
}

static void
drop_oldest(struct backlog *backlog)
{
    struct backlog_entry *entry = oldest(backlog);
    list_remove(&entry->link);
    backlog->count--;
    backlog->size -= entry->size;
    mem_give(backlog->mem, entry, entry->size);
}

void
backlog_destroy(struct backlog *backlog)
{
    while (backlog->count > 0) {
        drop_oldest(backlog);
    }
}

void
backlog_add(struct backlog *backlog, const struct pubsub_publish *published, struct instant now)
{
    const struct backlog_limits *limits = &backlog->limits;
    size_t text_size = published->topic.size + published->message_id.size + published->message.size;
    size_t size = sizeof(struct backlog_entry) + text_size;
    if (limits->count == 0 || limits->age_ns == 0 || size > limits->size / 4) {
        return;
    }
    while (backlog->count == limits->count || backlog->size + size > limits->size) {
        drop_oldest(backlog);
    }
    struct backlog_entry *entry = mem_take(backlog->mem, size);
    if (entry == NULL) {
        return;
    }
    struct packer packer = pack_into(entry + 1, text_size);
    entry->stored_at = now;
    entry->topic = pack_text(&packer, published->topic);
    entry->message_id = pack_text(&packer, published->message_id);
    entry->message = pack_text(&packer, published->message);
    entry->size = size;
    list_push(&backlog->entries, &entry->link);
    backlog->count++;
    backlog->size += size;
}

void
backlog_expire(struct backlog *backlog, struct instant now)
{
    while (backlog->count > 0 &&
           instant_between(oldest(backlog)->stored_at, now) > backlog->limits.age_ns) {
        drop_oldest(backlog);
    }
}
