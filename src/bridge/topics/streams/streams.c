/* SPDX-License-Identifier: Apache-2.0 */
/* streams.c - see streams.h. */
#include "bridge/topics/streams/streams.h"

#include "base/minmax.h"
#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/transit/receivers.h"
#include "core/member/topics/barrier.h"

/* More than the head of any PUBLISH. */
#define HEAD_SIZE_MAX (4 * NAME_SIZE_MAX)

/* The rest of a payload is not in the digest. Ids and timestamps tell nearly all publications apart. */
#define DIGESTED_SIZE ((size_t)128)

static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };

void
streams_init(struct bridge *bridge, struct link *link)
{
    link->topics.streams =
        (struct link_streams){ .lacks_until = UINT64_MAX, .policy_number = UINT32_MAX };
    stream_log_init(&link->topics.streams.log, &bridge->mem);
}

/* ---- Rules ---- */

static uint64_t
stream_id_of(struct span rule_id)
{
    return hash_bytes(&open_key, rule_id) | 1;
}

void
streams_follow_rules(struct link *link)
{
    struct stream_log *log = &link->topics.streams.log;
    const struct topic_side *side = &link->topics.sides[POLICY_EXPORT];
    LIST_EACH (struct stream, stream, &log->streams, in_all) {
        stream->rule = POLICY_NO_RULE;
        for (uint32_t i = 0; i < side->rule_count && stream->rule == POLICY_NO_RULE; i++) {
            if (stream_id_of(side->rules[i].id) == stream->id) {
                stream->rule = i;
                side->rules[i].stream = stream;
            }
        }
    }
}

/* Whether a rule other than that of its stream accepts the entry's topic now. */
static bool
has_moved(struct bridge *bridge, const struct link *link, const struct stream_entry *entry)
{
    struct span rule_id;
    const struct crossing crossing = streams_crossing_of(link->sessions[0], entry->publication);
    (void)topic_find_rule(bridge, &crossing, &rule_id);
    return stream_id_of(rule_id) != entry->stream->id;
}

/* The log is not empty. */
static void
note_move(struct link_streams *streams)
{
    const struct stream_entry *head =
        LIST_FIRST(struct stream_entry, &streams->log.entries, in_log);
    const struct stream_entry *newest =
        CONTAINER_OF(streams->log.entries.prev, struct stream_entry, in_log);
    if (head->publication->stamp > streams->last_move_stamp) {
        streams->first_move_stamp = newest->publication->stamp;
    }
    streams->last_move_stamp = newest->publication->stamp;
}

void
streams_follow_policy(struct bridge *bridge, struct link *link)
{
    struct link_streams *streams = &link->topics.streams;
    uint32_t policy_number = rib_policy_number(bridge->rib, link->index);
    struct wall now = bridge->now.wall;
    if (streams->policy_number == policy_number && now.ns >= streams->policy_period.from.ns &&
        now.ns < streams->policy_period.until.ns) {
        return;
    }
    streams->policy_number = policy_number;
    streams->policy_period = policy_period(link_policy(bridge, link), now);
    streams->policy_epoch++;
    LIST_EACH (const struct stream_entry, entry, &streams->log.entries, in_log) {
        if (has_moved(bridge, link, entry)) {
            note_move(streams);
            break;
        }
    }
}

/* NULL: no memory. */
static struct stream *
ensure_stream(struct link *link, uint32_t index)
{
    struct topic_rule *rule = &link->topics.sides[POLICY_EXPORT].rules[index];
    if (rule->stream == NULL) {
        rule->stream = stream_log_ensure_stream(&link->topics.streams.log, stream_id_of(rule->id));
    }
    if (rule->stream != NULL && rule->stream->rule_id.size == 0) {
        rule->stream->rule_id = mem_copy(link->topics.streams.log.mem, rule->id);
    }
    /* A stream keeps its queue while it has entries, so that they keep their order. */
    if (rule->stream != NULL && list_empty(&rule->stream->entries)) {
        rule->stream->rule = index;
        rule->stream->queue = streams_queue_of_rule(index);
    }
    return rule->stream;
}

/* ---- The books ---- */

static void
book_arrival(struct link *link, struct stream *stream)
{
    struct stream_books *books[] = { &link->topics.streams.books, &stream->books };
    for (size_t i = 0; i < COUNT_OF(books); i++) {
        books[i]->accepted++;
        books[i]->waiting++;
    }
}

static void
book_result(struct link *link, struct stream *stream, enum topic_result result)
{
    struct stream_books *books[] = { &link->topics.streams.books, &stream->books };
    for (size_t i = 0; i < COUNT_OF(books); i++) {
        books[i]->waiting--;
        books[i]->results[result]++;
    }
}

struct crossing
streams_crossing_of(struct session *session, const struct publication *publication)
{
    return (struct crossing){
        .session = session,
        .direction = POLICY_EXPORT,
        .topic = publication->topic,
        .way = publication->way,
        .size = publication_size(publication),
        .is_request = publication->reply_to.size > 0,
    };
}

struct crossing
streams_crossing(struct session *session, const struct stream_entry *entry)
{
    struct crossing crossing = streams_crossing_of(session, entry->publication);
    crossing.verdict.rule = entry->stream->rule;
    crossing.verdict.replies = entry->takes_replies;
    return crossing;
}

void
streams_settle(struct bridge *bridge, struct session *session, struct stream_entry *entry,
    enum topic_result result)
{
    if (!entry->is_settled) {
        const struct crossing crossing = streams_crossing(session, entry);
        book_result(session->link, entry->stream, result);
        topic_count(bridge, &crossing, result);
    }
    stream_log_remove(&session->link->topics.streams.log, entry);
}

uint32_t
streams_other_readers(const struct link *link, uint64_t term)
{
    uint32_t readers = streams_active_readers(link);
    LINK_EACH_SESSION (link, session) {
        if (session->topics.reader.term == term) {
            readers &= ~(1u << session_id_number(session->id));
        }
    }
    return readers;
}

void
streams_confirm(struct bridge *bridge, struct link *link, struct stream_entry *entry, uint64_t term)
{
    /* Another exporter may have passed over the entry, also if we had sent it in vain in an earlier term. */
    bool may_be_skipped = !entry->is_sent &&
                          entry->publication->arrived_at.ns < link->topics.streams.skipped_until.ns;
    if (!entry->is_settled && entry->has_crossed && entry->skip == TOPIC_PASSED &&
        !may_be_skipped) {
        book_result(link, entry->stream, TOPIC_PASSED);
    } else if (!entry->is_settled) {
        /* A sibling has sent it, unless it was unwanted or was skipped after a break. */
        const struct crossing crossing = streams_crossing(streams_counting_session(link), entry);
        bool may_have_expired = instant_between(entry->publication->arrived_at, bridge->now.mono) >
                                PUBLICATION_WAIT_MAX_NS;
        bool was_sent = entry->skip == TOPIC_PASSED && !may_be_skipped && !may_have_expired &&
                        interest_of_link(bridge, link, entry->name) == INTEREST_WANTED;
        book_result(link, entry->stream, was_sent ? TOPIC_PASSED : TOPIC_NOT_CARRIER);
        topic_count(bridge, &crossing, TOPIC_NOT_CARRIER);
    }
    entry->is_settled = true;
    if (!stream_log_is_unread(entry, streams_other_readers(link, term))) {
        stream_log_remove(&link->topics.streams.log, entry);
    }
}

/* An exporter sends into a broken connection until it notices, and a session that resumes delivers that. */
static bool
may_be_sent_elsewhere(
    const struct bridge *bridge, const struct link *link, const struct stream_entry *entry)
{
    return streams_is_served_elsewhere(bridge, link,
               instant_between(entry->publication->arrived_at, bridge->now.mono) +
                   TERM_SILENCE_NS) &&
           link->topics.checkpoints[POLICY_EXPORT]->is.state == LINK_TERM_OPEN;
}

/* Whether another exporter serves, and so counts an entry of this age. A term that an outage has ended, or that has only just begun, proves nothing of an expired one. */
static bool
is_counted_elsewhere(const struct bridge *bridge, const struct link *link, uint64_t age_ns)
{
    return age_ns < PUBLICATION_WAIT_MAX_NS
               ? streams_is_served_elsewhere(bridge, link, age_ns)
               : streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS) &&
                     link->topics.checkpoints[POLICY_EXPORT]->is.revision > 1 &&
                     link->topics.checkpoints[POLICY_EXPORT]->is.state != LINK_TERM_CLOSED;
}

bool
streams_awaits_checkpoint(
    const struct bridge *bridge, const struct link *link, const struct stream_entry *entry)
{
    const struct instant arrived_at = entry->publication->arrived_at;
    if (!bridge->topics.has_met_sibling || streams_is_disabled(link)) {
        return false;
    }
    if (entry->is_sent) {
        return streams_has_lost_carrier(link);
    }
    /* An entry gets so old only in a stall or in this wait. The sibling may be back before its checkpoint. */
    bool is_overdue = instant_between(arrived_at, bridge->now.mono) >
                      PUBLICATION_WAIT_MAX_NS + 2 * SIBLINGS_HEARD_NS;
    return may_be_sent_elsewhere(bridge, link, entry) &&
           !streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS) &&
           arrived_at.ns >= link->topics.streams.left_until.ns &&
           (is_overdue || !streams_has_live_sibling(bridge));
}

/* Whether the policy has changed since the entry arrived, and rejects it now. */
static bool
is_denied_now(struct bridge *bridge, struct link *link, const struct stream_entry *entry)
{
    struct crossing crossing = streams_crossing(streams_counting_session(link), entry);
    streams_follow_policy(bridge, link);
    return entry->policy_epoch != link->topics.streams.policy_epoch &&
           topic_judge(bridge, &crossing) == TOPIC_DENIED;
}

void
streams_drop(struct bridge *bridge, struct link *link, struct stream_entry *entry,
    enum topic_result cause, uint64_t age_ns)
{
    enum topic_result result = entry->skip != TOPIC_PASSED ? entry->skip : cause;
    /* The exporter that serves may lack the entry, and then does not count it. */
    if (is_counted_elsewhere(bridge, link, age_ns) &&
        entry->publication->arrived_at.ns >= link->topics.streams.skipped_until.ns) {
        result = TOPIC_NOT_CARRIER;
    } else if (entry->is_sent) {
        result = TOPIC_UNCERTAIN;
    } else if (is_denied_now(bridge, link, entry)) {
        /* A standby that ends a topic hears no more of what its sibling has delivered. That is no loss. */
        result = TOPIC_DENIED;
    } else if (interest_of_link(bridge, link, entry->name) == INTEREST_WANTED) {
        if (result == TOPIC_LINK_DOWN && may_be_sent_elsewhere(bridge, link, entry)) {
            /* A sibling can still send a young entry. Its checkpoint would have settled an expired one. */
            result = streams_is_withheld(entry) && streams_has_live_sibling(bridge) &&
                             age_ns < PUBLICATION_WAIT_MAX_NS
                         ? TOPIC_NOT_CARRIER
                     : streams_is_disabled(link) ? result
                                                 : TOPIC_UNCERTAIN;
        }
    } else {
        result = TOPIC_NO_INTEREST;
        if (interest_is_unknown(link)) {
            stream_gaps_note_uncounted(link, entry);
        }
    }
    if (result >= TOPIC_FIRST_LOSS && receivers_have_other_way(bridge, link, entry->publication)) {
        result = TOPIC_NOT_CARRIER;
    }
    streams_settle(bridge, streams_counting_session(link), entry, result);
}

/* ---- Arrivals ---- */

void
streams_identify(struct bridge *bridge, struct publication *publication, struct span correlation_id)
{
    const struct span payload = publication->payload;
    uint64_t digest = (uint64_t)publication->timestamp.ns + payload.size;
    digest = hash_fold(&open_key, digest, correlation_id);
    digest = hash_fold(&open_key, digest, publication->message_id);
    publication->digest =
        hash_fold(&open_key, digest, span_part(payload, 0, min_u64(payload.size, DIGESTED_SIZE)));
    publication->is_unique = !span_equal(correlation_id, publication->message_id);
    publication->source = coverage_source_id(bridge, publication->node_id);
    streams_stamp(bridge, publication);
}

void
streams_identify_transit(struct bridge *bridge, struct publication *publication)
{
    publication->origin_id = link_origin_id(provenance_origin(publication->way));
    publication->source = (publication->origin_id ^ bridge->topics.source_seed) | 1;
    publication->digest = hash_fold(
        &open_key, publication->birth.key ^ publication->birth.stamp, publication->message_id);
    streams_stamp(bridge, publication);
}

void
streams_stamp(struct bridge *bridge, struct publication *publication)
{
    struct bridge_topics *topics = &bridge->topics;
    topics->stamp = max_u64(topics->stamp + 1, wall_between((struct wall){ 0 }, bridge->now.wall));
    publication->stamp = topics->stamp;
    publication->arrived_at = bridge->now.mono;
}

/* Drop entries until the log can take `size` more bytes. false: it cannot. */
static bool
make_space(struct bridge *bridge, struct link *link, size_t size)
{
    struct stream_log *log = &link->topics.streams.log;
    const struct session *session = streams_counting_session(link);
    size_t inbound = session->topics.feed.queued_size;
    while (!link_session_has_topic_capacity(&session->protocol, log->size, inbound, size)) {
        struct stream_entry *victim = stream_log_victim(log);
        if (victim == NULL || size > log->size) {
            return false;
        }
        streams_drop(bridge, link, victim,
            streams_is_disabled(link) ? TOPIC_LINK_DOWN : TOPIC_QUEUE_FULL, TERM_SILENCE_NS);
    }
    return true;
}

bool
streams_awaits_node(const struct bridge *bridge, const struct link *link, struct span node_id)
{
    const struct link_streams *streams = &link->topics.streams;
    return streams->barrier != 0 &&
           instant_between(streams->barrier_at, bridge->now.mono) < LAG_WAIT_NS &&
           barrier_is_pending(bridge->member, streams->barrier, node_id);
}

/* A server sends a publication to one bridge after another, so a sibling may have exported this one before it arrives here. */
static void
note_lag(struct bridge *bridge, struct link *link, struct stream_entry *entry)
{
    struct link_streams *streams = &link->topics.streams;
    bool is_late = streams_awaits_node(bridge, link, entry->publication->node_id);
    if (is_late && instant_between(streams->barrier_at, bridge->now.mono) < BARRIER_WAIT_NS) {
        entry->skip = streams->barrier_skip;
    }
    /* A sibling that this process never met may have sent what a node has held for it. */
    if (streams->log.missing_count > 0 &&
        (bridge->topics.has_met_sibling || entry->publication->is_unique) &&
        (is_late || streams->log.readers == 0)) {
        stream_log_locate_late(&streams->log, entry);
    }
}

static enum topic_result
append(struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing,
    struct stream *stream, bool is_withheld)
{
    struct link *link = crossing->session->link;
    struct link_streams *streams = &link->topics.streams;
    const struct span name = crossing->verdict.out.identity.name;
    if (arrival->copy == NULL) {
        arrival->copy = publication_copy(&bridge->mem, &arrival->borrowed);
    }
    if (arrival->copy != NULL &&
        !make_space(bridge, link, stream_entry_size(arrival->copy, name))) {
        return TOPIC_QUEUE_FULL;
    }
    struct stream_entry *entry =
        arrival->copy == NULL ? NULL
                              : stream_log_append(&streams->log, stream, arrival->copy, name);
    if (entry == NULL) {
        return TOPIC_NO_MEMORY;
    }
    entry->policy_epoch = streams->policy_epoch;
    entry->takes_replies = crossing->verdict.replies;
    note_lag(bridge, link, entry);
    entry->skip = is_withheld ? TOPIC_LINK_DOWN : entry->skip;
    return TOPIC_PASSED;
}

/* A disabled link sends nothing. Beside a sibling, at a hub and towards one it logs all the same, since only later news shows what another bridge has sent. */
static enum topic_result
withhold(struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing,
    struct stream *stream)
{
    bool is_logged = arrival->prepared == TOPIC_PASSED &&
                     streams_is_left_to_others(bridge, crossing->session->link) &&
                     append(bridge, arrival, crossing, stream, true) == TOPIC_PASSED;
    return is_logged ? TOPIC_PASSED : TOPIC_LINK_DOWN;
}

static enum topic_result
admit(struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing,
    struct stream *stream)
{
    enum topic_result result = arrival->prepared == TOPIC_PASSED && !arrival->is_admitted
                                   ? topic_admit(bridge, crossing, arrival->borrowed.timestamp,
                                         arrival->borrowed.birth.stamp)
                                   : arrival->prepared;
    return result == TOPIC_PASSED ? append(bridge, arrival, crossing, stream, false) : result;
}

/* Whether a backlog would have taken the publication but for a block. It needs no subscriber. */
static bool
is_blocked_from_backlog(const struct bridge *bridge, const struct crossing *crossing)
{
    const struct link *link = crossing->session->link;
    const struct kept_stream *kept =
        link->topics.sides[POLICY_EXPORT].rules[crossing->verdict.rule].kept;
    return kept != NULL && kept->consent_ns > 0 && kept->heard_consent_ns > 0 &&
           link_block_find(bridge, link) != LINK_BLOCK_NONE && streams_is_disabled(link);
}

bool
streams_accept(
    struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing)
{
    struct link *link = crossing->session->link;
    enum interest interest =
        is_blocked_from_backlog(bridge, crossing)
            ? INTEREST_WANTED
            : interest_of_link(bridge, link, crossing->verdict.out.identity.name);
    enum topic_result result = interest == INTEREST_UNWANTED ? TOPIC_NO_INTEREST : TOPIC_PASSED;
    struct stream *stream =
        result == TOPIC_PASSED ? ensure_stream(link, crossing->verdict.rule) : NULL;
    if (stream != NULL) {
        streams_follow_policy(bridge, link);
        book_arrival(link, stream);
        result = streams_is_disabled(link) ? withhold(bridge, arrival, crossing, stream)
                                           : admit(bridge, arrival, crossing, stream);
        if (result == TOPIC_PASSED) {
            return true;
        }
        /* A block holds for all siblings, so the last checkpoint does not mean that one still serves. */
        bool is_served = link->admin.block != LINK_BLOCK_FEDERATION &&
                         streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS);
        result = is_served                     ? TOPIC_NOT_CARRIER
                 : interest == INTEREST_WANTED ? result
                                               : TOPIC_NO_INTEREST;
        if (result == TOPIC_LINK_DOWN &&
            receivers_have_other_way(bridge, link, &arrival->borrowed)) {
            result = TOPIC_NOT_CARRIER;
        }
        book_result(link, stream, result);
    }
    struct crossing counted = *crossing;
    counted.session = stream == NULL ? crossing->session : streams_counting_session(link);
    topic_count(bridge, &counted, result == TOPIC_PASSED ? TOPIC_NO_MEMORY : result);
    return false;
}

/* ---- Leaving ---- */

bool
streams_is_too_large(const struct session *session, size_t size)
{
    return size + HEAD_SIZE_MAX > link_session_frame_size_max(&session->protocol);
}

enum topic_result
streams_check_session(const struct bridge *bridge, const struct crossing *crossing)
{
    const struct session *session = crossing->session;
    if (crossing->way.size > 0 &&
        !provenance_allows_stored(bridge, session->link, POLICY_EXPORT, crossing->way)) {
        return TOPIC_DENIED;
    }
    /* The names of the way take a little more space in the frame, and our blocks follow them. */
    size_t names_size = 3 * crossing->way.size + bridge->blocked.count * (NAME_SIZE_MAX + 8);
    return streams_is_too_large(session, crossing->size + names_size) ? TOPIC_TOO_LARGE
                                                                      : TOPIC_PASSED;
}
