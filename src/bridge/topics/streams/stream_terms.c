/* SPDX-License-Identifier: Apache-2.0 */
/* stream_terms.c - see stream_terms.h. */
#include "bridge/topics/streams/stream_terms.h"

#include "bridge/topics/streams/checkpoints.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/receivers.h"
#include "bridge/topics/transit/standby.h"
#include "bridge/topics/transit/transit_siblings.h"
#include "core/member/topics/barrier.h"

/* A barrier costs each server a call, and the partner decides when a term begins. */
#define BARRIER_PAUSE_NS (100 * MS_NS)

/* After a search of more entries, the next one waits this long for each. So a partner cannot keep the bridge searching. */
#define FREE_SEARCH_COUNT 4096u
#define SEARCH_PAUSE_NS   200u

/* ---- Checkpoints and terms ---- */

/* Entries that arrive until their node has answered get `skip`. */
static void
set_barrier(struct bridge *bridge, struct link *link, enum topic_result skip)
{
    struct link_streams *streams = &link->topics.streams;
    uint64_t age_ns = instant_between(streams->barrier_at, bridge->now.mono);
    if (!bridge->topics.has_met_sibling || !link->topics.sides[POLICY_EXPORT].accepts) {
        return;
    }
    if (skip != TOPIC_PASSED || age_ns >= BARRIER_WAIT_NS) {
        streams->barrier_skip = skip;
    }
    if (streams->barrier == 0 || age_ns >= BARRIER_PAUSE_NS) {
        streams->barrier =
            barrier_set(bridge->member, link->topics.sides[POLICY_EXPORT].passes_through);
        streams->barrier_at = bridge->now.mono;
    }
}

/* Sending these entries could double them: those that this link has sent, and all that arrived before `until`. */
static void
skip_entries(struct link *link, struct instant until, enum topic_result skip)
{
    LIST_EACH (struct stream_entry, entry, &link->topics.streams.log.entries, in_log) {
        if (entry->is_sent) {
            entry->skip = TOPIC_UNCERTAIN;
        } else if (entry->skip == TOPIC_PASSED && entry->publication->arrived_at.ns < until.ns) {
            entry->skip = skip;
        }
    }
}

/* A term has ended without a closed checkpoint, so its carrier may have fed more than its positions say. */
static void
note_break(struct bridge *bridge, struct link *link, const struct checkpoint *checkpoint)
{
    uint64_t unclosed = checkpoint->is.unclosed_term;
    /* Before the first term of all, nothing was promised. */
    enum topic_result skip = unclosed == 0 ? TOPIC_NOT_CARRIER : TOPIC_UNCERTAIN;
    const struct idle_exporter *idle = &link->topics.streams.idle;
    /* A member may send a publication to the sibling this much earlier than to us. */
    const struct instant unsent_since = instant_after(idle->since, BARRIER_WAIT_NS);
    link->topics.streams.skipped_until =
        instant_after(checkpoint->break_at, unclosed == 0 ? 0 : BARRIER_WAIT_NS);
    if (streams_is_only_exporter(bridge, link) ||
        (unclosed != 0 && unclosed == link->topics.streams.served_term)) {
        skip_entries(link, (struct instant){ 0 }, skip);
    } else if (unclosed != 0 && unclosed == idle->term &&
               instant_between(idle->heard_at, checkpoint->break_at) < SIBLINGS_HEARD_NS &&
               instant_reached(unsent_since, idle->heard_at)) {
        skip_entries(link, unsent_since, skip);
    } else if (checkpoint->break_at.ns > bridge->started_at.ns &&
               instant_between(checkpoint->break_at, bridge->now.mono) < LAG_WAIT_NS) {
        skip_entries(link, INSTANT_NEVER, skip);
        set_barrier(bridge, link, skip);
    } else {
        skip_entries(link, checkpoint->break_at, skip);
    }
}

/* Returns the number of entries that it has looked at. */
static size_t
confirm_covered(struct bridge *bridge, struct link *link)
{
    struct link_streams *streams = &link->topics.streams;
    uint64_t newest = stream_log_newest_found(&streams->log);
    size_t visited = 0;
    LIST_EACH (struct stream_entry, entry, &streams->log.entries, in_log) {
        if (entry->publication->stamp > newest) {
            break;
        }
        if (stream_log_coverage(&streams->log, entry) == STREAM_COVERED) {
            streams_confirm(bridge, link, entry, streams->positions_term);
        }
        visited++;
    }
    return visited;
}

/* No carrier has taken the entries that are left, so they are as good as unsent. */
static void
forget_sending(struct link *link)
{
    struct stream_log *log = &link->topics.streams.log;
    LIST_EACH (struct stream_entry, entry, &log->entries, in_log) {
        if (log->sent_size == 0) {
            break;
        }
        stream_log_mark_sent(log, entry, false);
    }
}

static void
pause_searching(const struct bridge *bridge, struct link_streams *streams, uint64_t visited)
{
    streams->search_at = instant_after(
        bridge->now.mono, visited > FREE_SEARCH_COUNT ? visited * SEARCH_PAUSE_NS : 0);
}

bool
streams_follow_checkpoint(struct bridge *bridge, struct link *link, bool is_urgent)
{
    struct link_streams *streams = &link->topics.streams;
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    size_t visited = 0;
    if (checkpoint == NULL || checkpoint->version == 0 ||
        checkpoint->version == streams->checkpoint_version) {
        return true;
    }
    if (!is_urgent && !instant_reached(streams->search_at, bridge->now.mono)) {
        topics_review_by(bridge, streams->search_at);
        return false;
    }
    if (!bridge->topics.knows_cluster) {
        return false;
    }
    /* A sibling may have sent what this link still holds, so that enters the log before the positions are searched. */
    size_t moved = standby_release(bridge, link);
    if (!stream_log_locate(&streams->log, &checkpoint->positions,
            streams_is_only_exporter(bridge, link), &visited)) {
        return false;
    }
    streams->checkpoint_version = checkpoint->version;
    streams->positions_term = checkpoint->is.term;
    streams->log.start_stamp = wall_between((struct wall){ 0 }, bridge->topics.joined_at);
    if (checkpoint->is.break_term != streams->break_term) {
        streams->break_term = checkpoint->is.break_term;
        note_break(bridge, link, checkpoint);
        visited += streams->books.waiting;
    }
    visited += confirm_covered(bridge, link);
    if (checkpoint->is.state == LINK_TERM_CLOSED &&
        streams_other_readers(link, checkpoint->is.term) == 0) {
        forget_sending(link);
    }
    standby_take_back(bridge, link);
    pause_searching(bridge, streams, visited + moved);
    return true;
}

/* Drop the entries that have this age. */
static void
expire(struct bridge *bridge, struct link *link, uint64_t age_max_ns)
{
    enum topic_result cause = streams_active_readers(link) == 0 ? TOPIC_LINK_DOWN : TOPIC_EXPIRED;
    bool is_down = !streams_is_disabled(link);
    LINK_EACH_SESSION (link, session) {
        is_down = is_down && !session_is_established(session);
    }
    LIST_EACH (struct stream_entry, entry, &link->topics.streams.log.entries, in_log) {
        uint64_t age_ns = instant_between(entry->publication->arrived_at, bridge->now.mono);
        if (age_ns < age_max_ns) {
            break;
        }
        if (!streams_awaits_checkpoint(bridge, link, entry) &&
            !(is_down && receivers_await_origin(bridge, entry->publication))) {
            streams_drop(bridge, link, entry, cause, age_ns);
        }
    }
}

bool
streams_begin_term(struct bridge *bridge, struct session *session)
{
    struct link *link = session->link;
    struct link_streams *streams = &link->topics.streams;
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    /* The carrier sends its checkpoint before its INTEREST. If another term's has replaced it, the carrier writes it again. */
    if (checkpoint == NULL || checkpoint->is.term != session->topics.heard.term ||
        !streams_follow_checkpoint(bridge, link, false) ||
        stream_gaps_awaits_sibling(bridge, link)) {
        return false;
    }
    expire(bridge, link, PUBLICATION_WAIT_MAX_NS + TOPICS_REVIEW_NS);
    if (streams->served_term == 0) {
        stream_gaps_note_first_term(bridge, session);
    }
    if (streams_active_readers(link) == 0) {
        forget_sending(link);
    }
    if (streams->log.missing_count > 0) {
        set_barrier(bridge, link, TOPIC_PASSED);
    }
    streams->served_term = checkpoint->is.term;
    return true;
}

/* ---- Time ---- */

void
streams_review(struct bridge *bridge, struct link *link)
{
    uint32_t readers = streams_active_readers(link);
    (void)streams_follow_checkpoint(bridge, link, false);
    standby_expire(bridge, link, bridge->now.mono);
    /* A sibling may send an entry in its last moment, and the news of that takes a while. */
    bool awaits_news =
        bridge->topics.has_met_sibling && (link->topics.streams.log.readers == 0 ||
                                              (readers == 0 && !streams_has_lost_carrier(link)));
    expire(bridge, link,
        streams_is_disabled(link) && !streams_is_left_to_others(bridge, link)
            ? 0
            : PUBLICATION_WAIT_MAX_NS + (awaits_news ? SIBLINGS_HEARD_NS : 0));
}

void
streams_abandon(struct bridge *bridge, struct link *link, struct instant sibling_since)
{
    struct link_streams *streams = &link->topics.streams;
    uint64_t intended = 0; /* losses of a disabled link, which the exit has not caused */
    const struct stream_books before = streams->books;
    bool is_relayed = transit_siblings_serve(bridge, link);
    (void)streams_follow_checkpoint(bridge, link, true);
    if (!is_relayed) {
        standby_expire(bridge, link, INSTANT_NEVER);
    }
    LIST_EACH (struct stream_entry, entry, &streams->log.entries, in_log) {
        if (instant_reached(sibling_since, entry->publication->arrived_at) &&
            (entry->publication->origin_id == 0 || is_relayed)) {
            streams_settle(bridge, streams_counting_session(link), entry, TOPIC_NOT_CARRIER);
        } else {
            bool is_withheld = streams_is_withheld(entry);
            uint64_t count = streams->books.results[TOPIC_LINK_DOWN];
            streams_drop(bridge, link, entry, TOPIC_LINK_DOWN, 0);
            intended += is_withheld ? streams->books.results[TOPIC_LINK_DOWN] - count : 0;
        }
    }
    stream_gaps_exit(bridge, link,
        streams->books.results[TOPIC_NOT_CARRIER] > before.results[TOPIC_NOT_CARRIER]);
    uint64_t lost =
        streams->books.results[TOPIC_LINK_DOWN] - before.results[TOPIC_LINK_DOWN] - intended;
    uint64_t uncertain = streams->books.results[TOPIC_UNCERTAIN] - before.results[TOPIC_UNCERTAIN];
    streams->abandoned += lost + uncertain;
    if (lost + uncertain > 0) {
        LOG_WARN(bridge->log, "topics.abandoned", LOG_SPAN("link", link_name(link)),
            LOG_U64("lost", lost), LOG_U64("uncertain", uncertain));
    }
}
