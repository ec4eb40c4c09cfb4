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

static size_t
block_size(const struct backlog_entry *entry)
{
    return sizeof(*entry) + entry->topic.size + entry->message_id.size + entry->message.size;
}

static void
drop_oldest(struct backlog *backlog)
{
    struct backlog_entry *entry = oldest(backlog);
    list_remove(&entry->link);
    backlog->count--;
    backlog->size -= entry->size;
    mem_give(backlog->mem, entry, block_size(entry));
}

void
backlog_destroy(struct backlog *backlog)
{
    while (backlog->count > 0) {
        drop_oldest(backlog);
    }
}

void
backlog_keep(struct backlog *backlog, const struct backlog_entry *from)
{
    const struct backlog_limits *limits = &backlog->limits;
    if (limits->count == 0 || from->size > limits->size) {
        return;
    }
    while (backlog->count == limits->count || backlog->size + from->size > limits->size) {
        drop_oldest(backlog);
    }
    struct backlog_entry *entry = mem_take(backlog->mem, block_size(from));
    if (entry == NULL) {
        return;
    }
    struct packer packer = pack_into(entry + 1, block_size(from) - sizeof(*entry));
    *entry = *from;
    entry->topic = pack_text(&packer, from->topic);
    entry->message_id = pack_text(&packer, from->message_id);
    entry->message = pack_text(&packer, from->message);
    list_push(&backlog->entries, &entry->link);
    backlog->count++;
    backlog->size += entry->size;
}

void
backlog_add(struct backlog *backlog, const struct pubsub_publish *published, struct instant now)
{
    struct backlog_entry entry = {
        .stored_at = now,
        .topic = published->topic,
        .message_id = published->message_id,
        .message = published->message,
    };
    entry.size = block_size(&entry);
    if (backlog->limits.age_ns > 0 && entry.size <= backlog->limits.size / 4) {
        backlog_keep(backlog, &entry);
    }
}

void
backlog_expire(struct backlog *backlog, struct instant now)
{
    while (backlog->count > 0 &&
           instant_between(oldest(backlog)->stored_at, now) > backlog->limits.age_ns) {
        drop_oldest(backlog);
    }
}
