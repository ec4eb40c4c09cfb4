/* SPDX-License-Identifier: Apache-2.0 */
/*
 * streams.h - the exporter's part of the streams: what enters a link's log, what leaves it, and the books (docs/internals/streams.md).
 *
 * Every exporting sibling logs, whether or not the partner's carrier has a session with it. stream_sender.h reads the log.
 */
#ifndef BRIDGE_TOPICS_STREAMS_STREAMS_H
#define BRIDGE_TOPICS_STREAMS_STREAMS_H

#include "bridge/topics/rules/topic_rules.h"
#include "bridge/topics/streams/stream_exporters.h"

/* A node whose position is missing holds up its stream for at most this long. */
#define LAG_WAIT_NS (5 * SEC_NS)

/* The queue of the link's lane that replies have. Streams have the others. */
#define STREAMS_REPLY_QUEUE 0u

static inline uint8_t
streams_queue_of_rule(uint32_t index)
{
    return (uint8_t)(STREAMS_REPLY_QUEUE + 1 + index % (LINK_TOPIC_QUEUES - 1));
}

void streams_init(struct bridge *bridge, struct link *link);

/* The link has new rules. */
void streams_follow_rules(struct link *link);

/* Notice a reload, or the start or end of a rule's validity. */
void streams_follow_policy(struct bridge *bridge, struct link *link);

/* A publication on its way into the logs of all links. */
struct stream_arrival {
    struct publication borrowed;
    struct publication *copy;   /* made for the first log; the caller releases it */
    enum topic_result prepared; /* not TOPIC_PASSED: why no link can carry it */
    bool is_admitted;           /* the rule's limits were applied when the link began to hold it */
};

/* Give a new publication its source, digest and stamp. */
void streams_identify(
    struct bridge *bridge, struct publication *publication, struct span correlation_id);

/* The same for one in transit, which has its way and birth. Its source is its origin, whose order every sibling sees. */
void streams_identify_transit(struct bridge *bridge, struct publication *publication);

/* The publication arrives now. */
void streams_stamp(struct bridge *bridge, struct publication *publication);

/* The policy accepts the publication. Log it if the partner may want it, or count why not. true: it is in the log. */
bool streams_accept(
    struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing);

/* Whether publications that the node has sent before the last barrier may still arrive. */
bool streams_awaits_node(const struct bridge *bridge, const struct link *link, struct span node_id);

/* The crossing of a publication, before it is judged. */
struct crossing streams_crossing_of(struct session *session, const struct publication *publication);

/* The crossing of an entry, for topic_count(). */
struct crossing streams_crossing(struct session *session, const struct stream_entry *entry);

/* The partner has the entry. It is freed, unless a reader of another term than `term` has not sent it yet. */
void streams_confirm(
    struct bridge *bridge, struct link *link, struct stream_entry *entry, uint64_t term);

/* Count the entry with this result, and free it. */
void streams_settle(struct bridge *bridge, struct session *session, struct stream_entry *entry,
    enum topic_result result);

/* The readers that serve another term. Only siblings that both carry have two terms at once. */
uint32_t streams_other_readers(const struct link *link, uint64_t term);

/* Drop an entry without a confirmation. It is lost for `cause`, unless a sibling that served within `age_ns` accounts for it. */
void streams_drop(struct bridge *bridge, struct link *link, struct stream_entry *entry,
    enum topic_result cause, uint64_t age_ns);

/* Whether the frame of a publication of this size is too large for the session. */
bool streams_is_too_large(const struct session *session, size_t size);

/* TOPIC_PASSED: the session can carry the publication, and no block has come between. */
enum topic_result streams_check_session(
    const struct bridge *bridge, const struct crossing *crossing);

/* Whether an expired entry was under way when this bridge was cut off. A sibling may have gone on, so only the next checkpoint tells its result. */
bool streams_awaits_checkpoint(
    const struct bridge *bridge, const struct link *link, const struct stream_entry *entry);

/* Whether the entry has arrived while the link was disabled. It is logged only to be counted. */
static inline bool
streams_is_withheld(const struct stream_entry *entry)
{
    return entry->skip == TOPIC_LINK_DOWN;
}

#endif
