/* SPDX-License-Identifier: Apache-2.0 */
/* backlog.h - the latest messages: publications for subscribers that come later, and the journals of namespaces.h. */
#ifndef NODE_BACKLOG_H
#define NODE_BACKLOG_H

#include "base/list.h"
#include "core/wire/pubsub.h"

struct backlog_limits {
    uint32_t count;
    size_t size; /* bytes */
    uint64_t age_ns;
};

struct backlog_entry {
    struct list link;
    struct instant stored_at;
    struct span topic; /* the texts stand behind the struct */
    struct span message_id;
    struct span message;
    size_t size; /* what it counts for in the limit */
};

struct backlog {
    struct mem *mem;
    struct backlog_limits limits;
    struct list entries; /* the oldest first */
    uint32_t count;
    size_t size;
};

void backlog_init(struct backlog *backlog, struct mem *mem, const struct backlog_limits *limits);
void backlog_destroy(struct backlog *backlog);

/* Keep a copy; the oldest messages make room. One that is too large for all of it, or finds no memory, is not kept. */
void backlog_keep(struct backlog *backlog, const struct backlog_entry *from);

/* The same for a publication, unless it would take more than a quarter of the size. */
void backlog_add(
    struct backlog *backlog, const struct pubsub_publish *published, struct instant now);

/* Remove what is too old. */
void backlog_expire(struct backlog *backlog, struct instant now);

#endif
