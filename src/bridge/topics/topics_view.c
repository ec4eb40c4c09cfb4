/* SPDX-License-Identifier: Apache-2.0 */
/* topics_view.c - see topics_view.h. */
#include "bridge/topics/topics_view.h"

#include "base/minmax.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/coverage/local_readers.h"
#include "bridge/topics/streams/streams.h"
#include "bridge/topics/topics.h"

struct topics_view
bridge_view_topics(const struct bridge *bridge, uint32_t link)
{
    const struct link_topics *topics = &bridge_link(bridge, link)->topics;
    struct topics_view view = {
        .needs_carrier = topics->carrier != NULL,
        .gaps = topics->streams.gaps,
        .denial = topics->carrier == NULL ? NULL : &topics->carrier->denial,
        .gap_count = topics->streams.gap_count,
        .abandoned = topics->streams.abandoned,
        .standby_count = topics->standby.count,
    };
    for (size_t i = 0; i < COUNT_OF(view.sides); i++) {
        const struct topic_side *side = &topics->sides[i];
        view.sides[i] = (struct topic_side_view){
            .rule_count = side->rule_count,
            .recent_count = side->seen.count,
            .accepts = side->accepts,
            .passes_through = side->passes_through,
        };
    }
    return view;
}

struct topic_rule_view
bridge_view_topic_rule(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, uint32_t index)
{
    const struct link_topics *topics = &bridge_link(bridge, link)->topics;
    CHECK(index < topics->sides[direction].rule_count);
    const struct topic_rule *rule = &topics->sides[direction].rules[index];
    return (struct topic_rule_view){
        .id = rule->id,
        .matched = rule->matched,
        .resulting = rule->resulting,
        .use = rule->use,
        .subscribers = rule->subscribers,
        .is_wanted = rule->subscribers > 0 || (topics->is_passed_on && rule->is_demanded),
        .keeps = rule->keep.for_ns > 0,
        .has_stream = rule->stream != NULL || rule->kept != NULL,
        .log_books =
            rule->stream == NULL ? (struct stream_books){ .accepted = 0 } : rule->stream->books,
    };
}

/* `oldest` NULL: there is no entry. */
static void
add_log(struct stream_tally *tally, const struct stream_books *books, size_t size,
    const struct stream_entry *oldest, struct instant now)
{
    stream_books_add(&tally->books, books);
    tally->size += size;
    tally->oldest_ns = max_u64(tally->oldest_ns,
        oldest == NULL ? 0 : instant_between(oldest->publication->arrived_at, now));
}

struct stream_tally
bridge_tally_streams(
    const struct bridge *bridge, uint32_t link, struct span rule_id, struct now now)
{
    const struct link_topics *topics = &bridge_link(bridge, link)->topics;
    const struct stream_log *log = &topics->streams.log;
    struct stream_tally tally = { .books = keep_books_of(topics, rule_id) };
    LIST_EACH (const struct kept_stream, stream, &topics->kept, in_link) {
        if (rule_id.size == 0 || span_equal(stream->rule_id, rule_id)) {
            tally.size += spool_size(&stream->spool);
            tally.oldest_ns = max_u64(tally.oldest_ns, keep_oldest_age_ns(stream, now));
        }
    }
    if (rule_id.size == 0) {
        add_log(&tally, &topics->streams.books, log->size,
            LIST_FIRST(struct stream_entry, &log->entries, in_log), now.mono);
        return tally;
    }
    LIST_EACH (const struct stream, stream, &log->streams, in_all) {
        if (span_equal(stream->rule_id, rule_id)) {
            add_log(&tally, &stream->books, stream->size,
                LIST_FIRST(struct stream_entry, &stream->entries, in_stream), now.mono);
        }
    }
    return tally;
}

bool
bridge_next_former_rule(const struct bridge *bridge, uint32_t link, struct former_rule_view *view)
{
    const struct list *streams = &bridge_link(bridge, link)->topics.streams.log.streams;
    const struct list *at = view->cursor == NULL ? streams : view->cursor;
    for (at = at->next; at != streams; at = at->next) {
        const struct stream *stream = CONTAINER_OF(at, const struct stream, in_all);
        if (stream->rule == POLICY_NO_RULE && stream->rule_id.size > 0) {
            *view = (struct former_rule_view){ at, stream->rule_id, stream->books };
            return true;
        }
    }
    return false;
}

void
bridge_view_recent_topics(const struct bridge *bridge, uint32_t link,
    enum policy_direction direction, struct recent_topics *recent)
{
    const struct list *all = &bridge_link(bridge, link)->topics.sides[direction].recent;
    recent->count = 0;
    for (const struct list *at = all->prev; at != all; at = at->prev) {
        const struct topic_seen *seen = CONTAINER_OF(at, const struct topic_seen, in_recent);
        CHECK(recent->count < COUNT_OF(recent->items));
        recent->items[recent->count++] = (struct recent_topic){
            .topic = seen->topic,
            .way = seen->way,
            .use = seen->use,
            .at = seen->at,
            .result = seen->result,
            .lost_reply_to = seen->lost_reply_to,
        };
    }
}

struct session_topics_view
bridge_view_session_topics(const struct bridge *bridge, uint32_t session)
{
    const struct session_topics *topics = &bridge_session(bridge, session)->topics;
    return (struct session_topics_view){
        .counters = topics->counters,
        .heard = &topics->heard,
        .feed_size =
            topics->feed.queued_size == 0
                ? 0
                : topics->feed.queued_size - feeds_parked_size(bridge->member, &topics->feed),
    };
}

struct span
bridge_find_subscriber(struct bridge *bridge, struct span topic, bool is_kept)
{
    const struct subscription *match =
        subscriptions_match(&bridge->topics.subscribers.table, topic);
    for (; match != NULL; match = match->next_match) {
        const struct item *item = match->owner;
        if (!(is_kept && local_readers_is_watcher(match)) &&
            member_connected(bridge->member, item->is.key.node_id)) {
            return item->is.key.node_id;
        }
    }
    return SPAN_NONE;
}

uint32_t
bridge_carrying_session(const struct bridge *bridge, uint32_t link)
{
    const struct carrier *carrier = bridge_link(bridge, link)->topics.carrier;
    return carrier == NULL || carrier->session == NULL ? SESSION_NONE : carrier->session->id;
}

struct span
bridge_carrying_sibling(const struct bridge *bridge, uint32_t link)
{
    const struct carrier *carrier = bridge_link(bridge, link)->topics.carrier;
    return carrier == NULL ? SPAN_NONE : carriers_sibling(bridge, carrier);
}

size_t
bridge_topics_queued(const struct bridge *bridge, uint32_t id, enum policy_direction direction)
{
    const struct session *session = bridge_session(bridge, id);
    const struct stream_log *log = &session->link->topics.streams.log;
    if (direction == POLICY_IMPORT) {
        const struct carrier *carrier = carrier_on(session);
        return session->topics.feed.queued_size +
               (carrier == NULL ? 0 : carrier->receiver.queue.size);
    }
    /* The log is the link's, and counts for one of its sessions. */
    size_t unsent =
        streams_counting_session(session->link) == session ? log->size - log->sent_size : 0;
    return unsent + session->protocol.sender.queue.lanes[LINK_LANE_TOPICS].backlog;
}

void
bridge_report_export_fault(struct bridge *bridge, uint32_t link, bool fails)
{
    struct link_topics *topics = &bridge_link(bridge, link)->topics;
    if (topics->export_fails != fails) {
        topics->export_fails = fails;
        topics_wake(bridge);
    }
}

void
bridge_report_new_partner(struct bridge *bridge, uint32_t link)
{
    bridge_link(bridge, link)->topics.is_new_partner = true;
}

void
bridge_encode_readers(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, struct buf *filter)
{
    former_readers_encode(
        &bridge_link(bridge, link)->topics.former_readers[direction], bridge->now.mono, filter);
}

void
bridge_restore_readers(
    struct bridge *bridge, uint32_t link, enum policy_direction direction, struct span filter)
{
    former_readers_add_filter(
        &bridge_link(bridge, link)->topics.former_readers[direction], &bridge->mem, filter);
}
