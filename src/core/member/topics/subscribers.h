/* SPDX-License-Identifier: Apache-2.0 */
/* subscribers.h - the subscriptions that other nodes advertise, searched by topic; and advertising our own. */
#ifndef CORE_MEMBER_SUBSCRIBERS_H
#define CORE_MEMBER_SUBSCRIBERS_H

#include "core/member/member.h"
#include "core/member/topics/subscriptions.h"

struct subscribers {
    struct subscriptions table; /* owner: struct item */
    struct map by_item;
};

void subscribers_init(struct subscribers *subscribers, struct mem *mem, struct hash_key hash_key);
void subscribers_destroy(struct subscribers *subscribers);

/* NULL: the item is not in the table. */
struct subscription *subscribers_find(
    const struct subscribers *subscribers, const struct item *item);

/* Follow a change of an ITEM_TOPIC. Without memory this is logged, and the item's next refresh is another attempt. */
void subscribers_notice(struct subscribers *subscribers, enum item_change change,
    const struct item *item, struct message_scratch *scratch, struct log *log);

/* Whether a bridge made the subscription for itself. *what is the rest of its id. */
bool subscribers_is_of_bridge(const struct item *item, struct span *what);

/* Write the `members` of a subscription for member_advertise(). */
void subscribers_write_item(struct buf *out, struct span id, const struct text_list *patterns,
    const struct text_list *tags);

/* The connection for publications to a member of our cluster; CONN_NONE: none. Unlike calls, they go on while it restarts. */
struct conn_id subscribers_connection(const struct member *member, struct span node_id);

#endif
