/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topics.h - publications across links (docs/concepts/topics.md): the interface for control. README.md lists the folders.
 *
 *   topics.c        the order of work, and what a new policy changes
 *   topic_export.c  from our cluster or a sibling       topic_import.c  from a link, to our cluster
 *   topic_route.c   from any of them to the links       topic_drops.c   what lanes and feeds drop
 *
 * rules/
 *   interest.c      who wants what: our subscription in the cluster, and INTEREST on the links
 *   topic_rules.c   judging and counting a publication  replies.c       the way back of publish_with_reply
 *   wanted_topics.c what the subscribers of kept topics read   topic_filter.c  the same for the partner
 *   topic_sources.c whether the rules would pass a topic
 *
 * streams/ (docs/internals/streams.md)
 *   streams.c        what enters and leaves a link's log   stream_log.c   the log
 *   stream_terms.c   following checkpoints and terms       stream_gaps.c  the time between two processes
 *   stream_sender.c  a session that reads the log          positions.c    a set of positions
 *   checkpoints.c    the newest checkpoint, and how it spreads
 *
 * coverage/
 *   coverage.c  since when each member sends to this bridge   lapses.c  whether a sibling has the rest
 *   silent_subscribers.c  kept topics that wait for a member which is cut off
 *   gap_list.c  the reported gaps
 *
 * carrier/
 *   carriers.c         which bridge of our cluster takes a partner's publications, over which link
 *   stream_receiver.c  the carrier's term and its fences   import_queue.c  kept publications that have to wait
 *
 * keep/keep.h lists the files of backlogs, and transit/transit.h those of publications through hubs.
 */
#ifndef BRIDGE_TOPICS_TOPICS_H
#define BRIDGE_TOPICS_TOPICS_H

#include "bridge/state/bridge_state.h"

/* false: no memory. topics_destroy_bridge() must follow in either case. */
MUST_CHECK bool topics_init_bridge(struct bridge *bridge);
void topics_destroy_bridge(struct bridge *bridge);
void topics_init_link(struct bridge *bridge, struct link *link);
void topics_destroy_link(struct bridge *bridge, struct link *link);
void topics_init_session(struct bridge *bridge, struct session *session);
void topics_destroy_session(struct bridge *bridge, struct session *session);

/* An ITEM_TOPIC of the cluster's catalog has changed. */
void topics_notice_item(struct bridge *bridge, enum item_change change, const struct item *item);

/* An INTEREST, CHECKPOINT, WAYS, SAMPLE or PUBLISH of the partner. false: no memory for a WAYS. */
MUST_CHECK bool topics_take_frame(
    struct bridge *bridge, struct session *session, const struct link_frame *frame);

/* Once a step, after policies and links have changed. */
void topics_step(struct bridge *bridge);
struct instant topics_deadline(const struct bridge *bridge);

/* Once a step, for each session that the step visits: follow confirmations, and send what waits. */
void topics_flush_session(struct bridge *bridge, struct session *session);
struct instant topics_session_deadline(const struct session *session);

/* A draining session has no more calls. true: it may end, since its publications are confirmed or their time is over. */
bool topics_close_session(struct bridge *bridge, struct session *session);

/*
 * The end of a stop, in this order. The first two may be repeated. With `has_sibling`, another bridge of the cluster keeps running.
 *
 * Prepare: close our terms, and have the cluster keep new publications for the next process. Close: topics_close_session() for all,
 * once the cluster does so. Exit: count what is left.
 */
void topics_prepare_exit(struct bridge *bridge, bool has_sibling);
bool topics_close_sessions(struct bridge *bridge, bool has_sibling);
void topics_exit(struct bridge *bridge, struct instant sibling_since);

/* For member_events.published and published_unreadable. */
void topic_export(void *owner, const struct fabric_publication *publication, struct span from_url);
void topic_export_unreadable(
    void *owner, const struct fabric_publication *publication, struct span from_url);
void topic_import(
    struct bridge *bridge, struct session *session, const struct link_publish *publish);

/* For a carrier that has a session: follow its fences, and import the queued publications that they make room for. */
void topic_import_poll(struct bridge *bridge, struct carrier *carrier);

/* The next topics_step() has work. */
static inline void
topics_wake(struct bridge *bridge)
{
    bridge->topics.due.ns = 0;
}

/* A topics_step() has work by this time. */
static inline void
topics_review_by(struct bridge *bridge, struct instant at)
{
    bridge->topics.due = instant_earlier(bridge->topics.due, at);
}

/* The next topics_step() loads the rules of the links whose policy has changed. */
static inline void
topics_note_policy(struct bridge *bridge)
{
    bridge->topics.policies_changed = true;
}

/* Whether some link has export rules. */
static inline bool
topics_has_exports(const struct bridge *bridge)
{
    return bridge->topics.exporting_count > 0;
}

/* Until then, the servers do not send all publications to a sibling. */
static inline struct instant
topics_sibling_ready_at(const struct bridge *bridge)
{
    return bridge->topics.coverage.needed_until;
}

/* The same for a drain of this session, which need not wait unless it carries. */
struct instant topics_needed_until(const struct bridge *bridge, const struct session *session);

/* Whether the bridge subscribes to anything in its cluster. */
static inline bool
topics_has_subscription(const struct bridge *bridge)
{
    return bridge->topics.subscription_digest != 0;
}

/* Whether the claims of siblings have had time to arrive since the start. */
static inline bool
topics_knows_cluster(const struct bridge *bridge)
{
    return bridge->topics.knows_cluster;
}

#endif
