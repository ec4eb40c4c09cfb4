/* SPDX-License-Identifier: Apache-2.0 */
/* stream_sender.c - see stream_sender.h. */
#include "bridge/topics/streams/stream_sender.h"

#include "base/minmax.h"
#include "bridge/topics/coverage/lapses.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/replies.h"
#include "bridge/topics/rules/topic_veto.h"
#include "bridge/topics/streams/stream_terms.h"
#include "bridge/topics/transit/receivers.h"

/* The lane gives a publication up only after a review has removed it from the log, and counted it. */
#define LANE_WAIT_NS (PUBLICATION_WAIT_MAX_NS + 2 * SEC_NS)

/* A publication that so many logs hold is compressed once for all. That costs each link a segment, and leaves the head uncompressed. */
#define SHARED_REFERENCES_MIN 5u

static uint32_t
reader_of(const struct session *session)
{
    return session_id_number(session->id);
}

static struct stream_log *
log_of(const struct session *session)
{
    return &session->link->topics.streams.log;
}

/* A bit for each queue of the lane that has a publication of a stream. */
static uint64_t
busy_queues(const struct session *session)
{
    return link_session_topic_queues(&session->protocol) & ~(UINT64_C(1) << STREAMS_REPLY_QUEUE);
}

/* ---- Choosing an entry ---- */

/* What the positions say of the entry. Those of another carrier's term do not concern this reader. */
static enum stream_coverage
coverage_of(const struct session *session, const struct stream_entry *entry)
{
    const struct link_streams *streams = &session->link->topics.streams;
    return streams->positions_term == session->topics.reader.term
               ? stream_log_coverage(&streams->log, entry)
               : STREAM_NOT_COVERED;
}

/* The position of the entry's node is missing. It may name a publication that the node has sent to a sibling first. */
static bool
awaits_position(
    const struct bridge *bridge, const struct session *session, const struct stream_entry *entry)
{
    return log_of(session)->missing_count > 0 &&
           streams_awaits_node(bridge, session->link, entry->publication->node_id) &&
           coverage_of(session, entry) >= STREAM_SEEMS_NEWER;
}

/* The oldest entry whose queue is free; NULL: none may leave now. *is_first: all older entries have left the lane. */
static struct stream_entry *
choose_entry(const struct bridge *bridge, const struct session *session, bool *is_first)
{
    const struct link_streams *streams = &session->link->topics.streams;
    const struct stream_reader *reader = &session->topics.reader;
    uint64_t busy = busy_queues(session);
    uint64_t oldest = UINT64_MAX;
    struct stream_entry *chosen = NULL;
    LIST_EACH (const struct stream, stream, &streams->log.busy, in_busy) {
        struct stream_entry *entry = stream->cursors[reader_of(session)];
        if (entry == NULL) {
            continue;
        }
        oldest = min_u64(oldest, entry->publication->stamp);
        if ((busy >> stream->queue & 1) == 0 &&
            (chosen == NULL || entry->publication->stamp < chosen->publication->stamp) &&
            !awaits_position(bridge, session, entry) &&
            !lapses_hold(bridge, session->link, entry->publication->source)) {
            chosen = entry;
        }
    }
    if (chosen == NULL || (reader->is_closing && oldest > reader->last_stamp)) {
        return NULL;
    }
    *is_first = chosen->publication->stamp == oldest && busy == 0;
    /* A topic that a new policy has given another rule must not overtake its entries in the old stream. */
    const struct stream_entry *head =
        LIST_FIRST(struct stream_entry, &streams->log.entries, in_log);
    bool keeps_order = head->publication->stamp <= streams->last_move_stamp &&
                       chosen->publication->stamp > streams->first_move_stamp;
    return keeps_order && !*is_first ? NULL : chosen;
}

/* ---- Sending an entry ---- */

/* Set crossing->verdict by the present policy. TOPIC_PASSED: the entry may leave. */
static enum topic_result
check_entry(struct bridge *bridge, const struct stream_entry *entry, struct crossing *crossing)
{
    const struct session *session = crossing->session;
    crossing->verdict.out.identity.name = entry->name;
    if (entry->policy_epoch != session->link->topics.streams.policy_epoch) {
        enum topic_result result = topic_judge(bridge, crossing);
        crossing->verdict.rule = entry->stream->rule;
        crossing->verdict.replies = crossing->verdict.replies && entry->takes_replies;
        if (result != TOPIC_PASSED) {
            return result;
        }
    }
    if (topic_is_vetoed(bridge, crossing)) {
        return TOPIC_DENIED;
    }
    if (!interest_wants(&session->topics, crossing->verdict.out.identity.name)) {
        return TOPIC_NO_INTEREST;
    }
    return entry->skip != TOPIC_PASSED ? entry->skip : streams_check_session(bridge, crossing);
}

/* false: no memory. */
static bool
offer_entry(struct bridge *bridge, const struct crossing *crossing,
    const struct stream_entry *entry, bool is_first)
{
    struct session *session = crossing->session;
    const struct publication *publication = entry->publication;
    struct link_publish frame = {
        .term = session->topics.reader.term,
        .topic = crossing->verdict.out.identity.name,
        .message_id = publication->message_id,
        .publisher = publication->publisher,
        .timestamp = publication->timestamp,
        .headers = publication->headers,
        .payload = publication->payload,
        .position = {
            .source = publication->source,
            .stream = is_first ? LINK_ALL_STREAMS : entry->stream->id,
            .digest = entry->digest,
            .stamp = publication->stamp,
        },
    };
    struct link_way_names names;
    provenance_write(bridge, session, publication,
        instant_between(publication->arrived_at, bridge->now.mono), &names, &frame);
    if (crossing->verdict.replies && replies_are_allowed(publication)) {
        frame.token = replies_add_export(bridge, session, publication);
        if (frame.token == 0) {
            return false;
        }
    }
    const struct link_topic_class topic_class = { entry->stream->queue,
        instant_after(publication->arrived_at, LANE_WAIT_NS),
        publication->references >= SHARED_REFERENCES_MIN ? publication->digest : 0 };
    return link_session_offer_publication(
        &session->protocol, &frame, topic_class, bridge->now.mono, &bridge->actions);
}

/* Whether another carrier wants the entry, and has not got it. */
static bool
is_wanted_by_another(const struct session *session, const struct stream_entry *entry)
{
    uint32_t readers = streams_active_readers(session->link) & ~(1u << reader_of(session));
    LINK_EACH_SESSION (session->link, other) {
        if ((readers >> reader_of(other) & 1) != 0 && interest_wants(&other->topics, entry->name)) {
            return true;
        }
    }
    return false;
}

/* Without its position, only the clocks can tell whether an entry from before this term was exported. */
static bool
may_be_doubled(const struct bridge *bridge, const struct session *session,
    const struct stream_entry *entry, enum stream_coverage coverage)
{
    return coverage == STREAM_SEEMS_COVERED &&
           entry->publication->stamp <= session->topics.reader.first_stamp &&
           !streams_is_only_exporter(bridge, session->link);
}

/* The reader's cursor moves beyond the entry, which may be freed. */
static void
send_entry(
    struct bridge *bridge, struct session *session, struct stream_entry *entry, bool is_first)
{
    struct crossing crossing = streams_crossing(session, entry);
    enum stream_coverage coverage = coverage_of(session, entry);
    stream_log_advance(entry, reader_of(session));
    if (coverage == STREAM_COVERED) {
        streams_confirm(bridge, session->link, entry, session->topics.reader.term);
        return;
    }
    enum topic_result result = check_entry(bridge, entry, &crossing);
    if (result == TOPIC_PASSED && may_be_doubled(bridge, session, entry, coverage)) {
        result = TOPIC_UNCERTAIN;
    }
    if ((result == TOPIC_UNCERTAIN || result == TOPIC_LINK_DOWN) &&
        receivers_have_skipped_by_other_way(bridge, session->link, entry->publication)) {
        result = TOPIC_NOT_CARRIER;
    }
    if (result == TOPIC_PASSED && !offer_entry(bridge, &crossing, entry, is_first)) {
        result = TOPIC_NO_MEMORY;
    }
    if (result != TOPIC_PASSED) {
        if (result != TOPIC_NO_INTEREST || !is_wanted_by_another(session, entry)) {
            streams_settle(bridge, session, entry, result);
        }
        return;
    }
    stream_log_mark_sent(log_of(session), entry, true);
    session->link->topics.streams.sent_count++;
    if (!entry->has_crossed) {
        entry->has_crossed = true;
        topic_count(bridge, &crossing, TOPIC_PASSED);
    }
    if (entry->is_settled) {
        streams_confirm(bridge, session->link, entry, session->topics.reader.term);
    }
}

/* true: something was handed to the session. */
static bool
fill_lane(struct bridge *bridge, struct session *session)
{
    struct link *link = session->link;
    bool has_sent = false;
    /* Until the rules of a new policy are loaded, nothing can be judged. */
    if (session->topics.reader.term == 0 || !link_session_is_greeted(&session->protocol) ||
        list_empty(&log_of(session)->busy) ||
        link->topics.policy_number != rib_policy_number(bridge->rib, link->index)) {
        return false;
    }
    streams_follow_policy(bridge, link);
    for (;;) {
        bool is_first = false;
        struct stream_entry *entry = choose_entry(bridge, session, &is_first);
        if (entry == NULL) {
            return has_sent;
        }
        send_entry(bridge, session, entry, is_first);
        has_sent = true;
    }
}

void
stream_sender_refill(const struct link_topic_owner *owner)
{
    struct session *session = bridge_session(owner->context, owner->session);
    /* The reader of a term that has just ended is removed later in this step. */
    if (session->topics.reader.term == session->topics.heard.term) {
        (void)fill_lane(owner->context, session);
    }
}

/* ---- Terms ---- */

static void
follow_term(struct bridge *bridge, struct session *session)
{
    struct stream_reader *reader = &session->topics.reader;
    uint64_t term = session_is_established(session) ? session->topics.heard.term : 0;
    reader->is_closing = reader->is_closing && session->protocol.drains;
    if (reader->term != term && reader->term != 0) {
        stream_log_remove_reader(log_of(session), reader_of(session));
        link_session_drop_publications(&session->protocol, busy_queues(session), bridge->now.mono);
        reader->term = 0;
    }
    if (reader->term != term && streams_begin_term(bridge, session)) {
        stream_log_add_reader(log_of(session), reader_of(session));
        reader->term = term;
        reader->first_stamp = bridge->topics.stamp;
    }
}

void
stream_sender_run(struct bridge *bridge, struct session *session)
{
    follow_term(bridge, session);
    if (fill_lane(bridge, session)) {
        link_session_send_offered(&session->protocol, bridge->now.mono, &bridge->actions);
        work_scheduler_mark_sent(bridge, session);
    }
}

void
stream_sender_close(struct bridge *bridge, struct session *session, struct instant deadline)
{
    struct stream_reader *reader = &session->topics.reader;
    if (!reader->is_closing && session->protocol.drains) {
        reader->is_closing = true;
        reader->last_stamp = bridge->topics.stamp;
        reader->closes_by = deadline;
    }
}

bool
stream_sender_is_flushed(const struct session *session)
{
    const struct stream_reader *reader = &session->topics.reader;
    const struct stream_entry *head =
        LIST_FIRST(struct stream_entry, &log_of(session)->entries, in_log);
    return reader->term == 0 || head == NULL ||
           (head->publication->stamp > reader->last_stamp && log_of(session)->sent_size == 0);
}
