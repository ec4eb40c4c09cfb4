/* SPDX-License-Identifier: Apache-2.0 */
/* keep_books.h - what becomes of the records of a kept stream: each is counted once, and the oldest go when a limit is reached. */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_BOOKS_H
#define BRIDGE_TOPICS_KEEP_KEEP_BOOKS_H

#include "bridge/topics/rules/topic_rules.h"

#define LINK_EACH_KEPT(link_, stream_)                                                             \
    LIST_EACH (struct kept_stream, stream_, &(link_)->topics.kept, in_link)

/* The stream's summary is to be saved within `delay_ns`. */
void keep_save_within(struct bridge *bridge, struct kept_stream *stream, uint64_t delay_ns);

static inline bool
keep_is_exiting(const struct bridge_keep *keep)
{
    return keep->exit_by.ns != 0;
}

/* keep_step() has work by then. */
static inline void
keep_wake_at(struct bridge *bridge, struct instant at)
{
    bridge->keep.due = instant_earlier(bridge->keep.due, at);
}

static inline bool
keep_is_sending(const struct kept_stream *stream)
{
    return stream->reader.session != NULL && stream->consent_ns > 0;
}

/* The present time as a stamp. */
static inline uint64_t
keep_now(const struct bridge *bridge)
{
    return wall_between((struct wall){ 0 }, bridge->now.wall);
}

/* Before a record is appended. */
void keep_note_clock(struct kept_stream *stream, struct now now);

/* A step of the wall clock makes no record of this process older. */
uint64_t keep_age_of(
    const struct kept_stream *stream, const struct spool_record *record, struct now now);

/* The time since the gap's end, without the clock's steps since this process took its first record. */
uint64_t keep_age_of_gap(
    const struct kept_stream *stream, const struct keep_gap *gap, struct now now);

/* The crossing of a record, for topic_judge() and topic_count(). The stream has a link. */
struct crossing keep_crossing(const struct kept_stream *stream, const struct spool_record *record);

/* Count the record with this result. TOPIC_PASSED: the partner has confirmed it. keep_advance() must follow. */
void keep_settle(struct bridge *bridge, struct kept_stream *stream,
    const struct spool_record *record, enum topic_result result);

/* Count records that have left the backlog unread. */
void keep_count_unread(
    struct bridge *bridge, struct kept_stream *stream, uint64_t count, enum topic_result result);

/* Free what is settled, and have the disk follow. */
void keep_advance(struct bridge *bridge, struct kept_stream *stream);

/* Drop the oldest records while the backlog is too large, or they are too old. */
void keep_trim(struct bridge *bridge, struct kept_stream *stream);

/* Drop all records. Those that were not sent get this result. */
void keep_drop_all(struct bridge *bridge, struct kept_stream *stream, enum topic_result result);

/* Whether this process is new, and a sibling has yet to say which publications it has, lacks or has passed over. */
static inline bool
keep_awaits_first_note(const struct bridge *bridge, const struct kept_stream *stream)
{
    return stream->sibling.heard_at.ns == 0 && bridge->topics.has_met_sibling &&
           instant_between(bridge->topics.coverage.known_at, bridge->now.mono) < SIBLINGS_HEARD_NS;
}

#endif
