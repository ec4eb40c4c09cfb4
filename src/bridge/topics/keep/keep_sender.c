/* SPDX-License-Identifier: Apache-2.0 */
/* keep_sender.c - see keep_sender.h. */
#include "bridge/topics/keep/keep_sender.h"

#include "base/minmax.h"
#include "bridge/topics/coverage/lapses.h"
#include "bridge/topics/keep/keep_blockers.h"
#include "bridge/topics/keep/keep_demand.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/keep/keep_marks.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/replies.h"
#include "bridge/topics/rules/topic_veto.h"
#include "bridge/topics/streams/streams.h"

/* Above the size after which the carrier confirms. One publication may be larger. */
#define UNCONFIRMED_SIZE_MAX ((size_t)4 * 1024 * 1024)

/* Each millisecond of the path's round trip lets this many more publications be unconfirmed. A stream can then carry 50,000 a second. */
#define UNCONFIRMED_PER_MS 50u

/* Old publications leave in bursts of this time, so that each does not need a step. */
#define BURST_NS (20 * MS_NS)

/* The lane must not drop a publication and send the next, whose position would cover both. */
#define LANE_WAIT_NS (SEC_NS * 3600 * 24 * 365)

enum outcome {
    OUTCOME_WAITS = 0,
    OUTCOME_SETTLED,
    OUTCOME_SENT,
};

/* ---- Terms ---- */

void
keep_sender_reset(struct kept_stream *stream)
{
    stream->reader = (struct keep_reader){ .wanted_since = INSTANT_NEVER };
    stream->demand = (struct keep_demand){ .state = DEMAND_NONE };
    stream->spool.sending = stream->spool.head;
    stream->starved_since.ns = 0;
}

/* 0: the session serves none that can carry a backlog. */
static uint64_t
term_of(const struct session *session)
{
    const struct session_topics *topics = &session->topics;
    return session_is_established(session) && topics->reader.term == topics->heard.term &&
                   !topics->lacks_consents
               ? topics->reader.term
               : 0;
}

/* If siblings of the partner both carry, the first stays the only reader while it has a connection. NULL: no session has a term. */
static struct session *
choose_reader(const struct kept_stream *stream)
{
    struct session *chosen = stream->reader.session;
    chosen = chosen != NULL && term_of(chosen) == stream->reader.term ? chosen : NULL;
    LINK_EACH_SESSION (stream->link, session) {
        if (chosen != NULL && link_session_is_greeted(&chosen->protocol)) {
            break;
        }
        if (term_of(session) != 0 &&
            (chosen == NULL || link_session_is_greeted(&session->protocol))) {
            chosen = session;
        }
    }
    return chosen;
}

static void
follow_term(struct kept_stream *stream)
{
    struct keep_reader *reader = &stream->reader;
    struct session *session = choose_reader(stream);
    if (session != NULL && session == reader->session && term_of(session) == reader->term) {
        return;
    }
    keep_sender_reset(stream);
    reader->session = session;
    reader->term = session == NULL ? 0 : term_of(session);
    if (reader->session != NULL && stream->break_term != stream->link->topics.streams.break_term) {
        stream->break_term = stream->link->topics.streams.break_term;
        stream->doubtful_end = stream->sent_end;
    }
}

/* ---- Whether a record may leave ---- */

static bool
rule_overlaps(const struct link *link, uint32_t rule, struct span pattern)
{
    const struct text_list *own = &link->topics.sides[POLICY_EXPORT].rules[rule].resulting;
    for (uint32_t i = 0; i < own->count; i++) {
        if (pubsub_patterns_overlap(own->items[i], pattern)) {
            return true;
        }
    }
    return false;
}

bool
keep_sender_overlaps(const struct kept_stream *stream, struct span pattern)
{
    return stream->rule == POLICY_NO_RULE || rule_overlaps(stream->link, stream->rule, pattern);
}

/* For any topic of that rule. */
static bool
has_subscriber(const struct kept_stream *stream, uint32_t rule)
{
    const struct text_list *wanted = &stream->reader.session->topics.heard.patterns;
    for (uint32_t i = 0; i < wanted->count; i++) {
        if (rule_overlaps(stream->link, rule, wanted->items[i])) {
            return true;
        }
    }
    return false;
}

/* NULL: the partner takes the topic only live. */
static const struct link_consent *
find_consent(const struct session *session, struct span topic)
{
    const struct link_interest *heard = &session->topics.heard;
    for (uint32_t i = 0; i < heard->consent_count; i++) {
        if (pubsub_topic_matches(heard->consents[i].pattern, topic, false)) {
            return &heard->consents[i];
        }
    }
    return NULL;
}

/* Whether the link has an older publication of the same topics elsewhere: from before the consent, or of a rule that was renamed. */
static bool
has_predecessor(const struct kept_stream *stream, const struct spool_record *record)
{
    if (stream->rule == POLICY_NO_RULE) {
        return false;
    }
    const struct stream *live =
        stream->link->topics.sides[POLICY_EXPORT].rules[stream->rule].stream;
    const struct stream_entry *entry =
        live == NULL ? NULL : live->cursors[session_id_number(stream->reader.session->id)];
    bool has_older = entry != NULL && entry->publication->stamp < record->publication.stamp;
    LINK_EACH_KEPT (stream->link, other) {
        has_older =
            has_older || (other->rule == POLICY_NO_RULE && other->books.waiting > 0 &&
                             (other->state != KEEP_NO_SUBSCRIBER || other->reader.holds_others));
    }
    return has_older;
}

/* A session that ends takes only what a rule without `keep` would send. The rest stays on disk. */
static bool
is_after_closing(const struct session *session, const struct spool_record *record, bool is_old)
{
    const struct stream_reader *reader = &session->topics.reader;
    return reader->is_closing && (is_old || record->publication.stamp > reader->last_stamp);
}

/* Whether the export rule's limits.rate lets a record leave now. */
static bool
is_within_rate(struct bridge *bridge, const struct crossing *crossing, uint64_t age_ns)
{
    uint64_t wait_ns = topic_kept_wait_ns(bridge, crossing, age_ns);
    if (wait_ns > 0) {
        keep_wake_at(bridge, instant_after(bridge->now.mono, wait_ns));
    }
    return wait_ns == 0;
}

/*
 * The time from publishing to the arrival here, as during a restart of this bridge. The publisher
 * chooses its timestamp, so one beyond the longest such delay does not count.
 */
static uint64_t
arrival_delay_ns(const struct publication *publication)
{
    uint64_t published = wall_between((struct wall){ 0 }, publication->timestamp);
    uint64_t delay_ns = publication->stamp - min_u64(publication->stamp, published);
    return delay_ns > TRANSIT_AGE_MAX_NS ? 0 : delay_ns;
}

/* Whether a publication that is old, or has waited for a subscriber, waits for further ones. */
static bool
awaits_subscribers(struct bridge *bridge, struct keep_reader *reader, uint64_t age_ns)
{
    reader->wanted_since = instant_earlier(reader->wanted_since, bridge->now.mono);
    const struct instant start = instant_after(reader->wanted_since, SUBSCRIBERS_WAIT_NS);
    if ((age_ns <= PUBLICATION_WAIT_MAX_NS && !reader->has_waited) ||
        instant_reached(start, bridge->now.mono)) {
        reader->has_waited = false;
        return false;
    }
    reader->credit = 0;
    keep_wake_at(bridge, start);
    return true;
}

/* Whether the partner's keep.rate lets a publication leave now. If so, it has used its turn. `consent` may be NULL. */
static bool
take_turn(struct bridge *bridge, struct keep_reader *reader, const struct link_consent *consent,
    uint64_t age_ns)
{
    struct instant now = bridge->now.mono;
    /* The pause of a takeover is no outage, and is made up for at once. */
    if (reader->credit > 0 || consent == NULL || age_ns <= SUBSCRIBERS_WAIT_NS) {
        reader->credit -= reader->credit > 0;
        return true;
    }
    if (instant_between(now, reader->paced_until) > BURST_NS) {
        keep_wake_at(bridge, reader->paced_until);
        return false;
    }
    /* A step that comes late may make up for one burst. */
    const struct instant since = { max_u64(
        reader->paced_until.ns, now.ns - min_u64(now.ns, BURST_NS)) };
    reader->paced_until = instant_after(since, consent->interval_ns);
    return true;
}

/* TOPIC_PASSED: the present policy and the partner's consent let the record leave. `consent` may be NULL. */
static enum topic_result
check_record(const struct kept_stream *stream, const struct crossing *crossing,
    const struct spool_record *record, const struct link_consent *consent, uint64_t age_ns)
{
    const struct topic_rule *rule =
        &stream->link->topics.sides[POLICY_EXPORT].rules[crossing->verdict.rule];
    if (age_ns > PUBLICATION_WAIT_MAX_NS &&
        (consent == NULL || age_ns > min_u64(consent->age_max_ns, rule->keep.for_ns))) {
        return TOPIC_EXPIRED;
    }
    if (consent == NULL && record->number < stream->doubtful_end) {
        return TOPIC_UNCERTAIN;
    }
    return topic_exceeds_size(crossing) ? TOPIC_TOO_LARGE : TOPIC_PASSED;
}

/* ---- Sending ---- */

/* false: no memory. */
static bool
offer_record(struct bridge *bridge, const struct kept_stream *stream,
    const struct crossing *crossing, const struct publication *publication, uint64_t age_ns)
{
    struct session *session = crossing->session;
    struct link_publish frame = {
        .term = stream->reader.term,
        .topic = crossing->verdict.out.identity.name,
        .message_id = publication->message_id,
        .publisher = publication->publisher,
        .timestamp = publication->timestamp,
        .headers = publication->headers,
        .payload = publication->payload,
        .position = { publication->source, stream->id, publication->digest, publication->stamp },
        .age_ms = age_ns > PUBLICATION_WAIT_MAX_NS ? age_ns / MS_NS : 0,
        .passed_over = stream->passed_over,
    };
    struct link_way_names names;
    provenance_write(bridge, session, publication, age_ns, &names, &frame);
    /* The publisher of an older request has stopped waiting. */
    if (crossing->verdict.replies && publication->reply_to.size > 0 && age_ns < REPLIES_WAIT_NS) {
        frame.token = replies_add_export(bridge, session, publication);
        if (frame.token == 0) {
            return false;
        }
    }
    const struct link_topic_class topic_class = { .queue = stream->queue,
        .deadline = instant_after(bridge->now.mono, LANE_WAIT_NS) };
    return link_session_offer_publication(
        &session->protocol, &frame, topic_class, bridge->now.mono, &bridge->actions);
}

/*
 * Offer a record unless this session has got it in the present term. The backlog can move to
 * another session and back within one term, and the partner would deliver a repeat again.
 */
static bool
offer_once(struct bridge *bridge, struct kept_stream *stream, const struct crossing *crossing,
    const struct spool_record *record, uint64_t age_ns)
{
    struct keep_offered *offered = &stream->offered[session_id_number(crossing->session->id)];
    const struct keep_offered next = { stream->reader.term, session_generation(crossing->session),
        record->number + 1 };
    if (offered->term == next.term && offered->generation == next.generation &&
        offered->end >= next.end) {
        return true;
    }
    if (!offer_record(bridge, stream, crossing, &record->publication, age_ns)) {
        return false;
    }
    *offered = next;
    return true;
}

static void
note_sent(struct bridge *bridge, struct kept_stream *stream, const struct spool_record *record)
{
    struct keep_reader *reader = &stream->reader;
    reader->confirmed_at = reader->unconfirmed_count == 0 ? bridge->now.mono : reader->confirmed_at;
    stream->passed_over = 0;
    reader->unconfirmed_count++;
    reader->unconfirmed_size += record->size;
    spool_pass(&stream->spool.sending, record);
    if (record->number >= stream->sent_end) {
        const struct crossing crossing = keep_crossing(stream, record);
        stream->sent_end = record->number + 1;
        topic_count(bridge, &crossing, TOPIC_PASSED);
    }
}

/* The policy accepts the record, and the partner has a subscriber for it. */
static enum outcome
send_wanted(struct bridge *bridge, struct kept_stream *stream, const struct crossing *crossing,
    const struct spool_record *record)
{
    struct keep_reader *reader = &stream->reader;
    const struct link_consent *consent =
        find_consent(reader->session, crossing->verdict.out.identity.name);
    uint64_t age_ns = keep_age_of(stream, record, bridge->now);
    bool is_old = age_ns > PUBLICATION_WAIT_MAX_NS;
    uint64_t published_ago_ns = age_ns + arrival_delay_ns(&record->publication);
    bool is_repeat = record->number < stream->sent_end;
    enum topic_result result = check_record(stream, crossing, record, consent, age_ns);
    result = result == TOPIC_PASSED ? streams_check_session(bridge, crossing) : result;
    bool is_early = awaits_subscribers(bridge, reader, age_ns) && consent != NULL;
    stream->state = is_old ? KEEP_CATCHING_UP : KEEP_LIVE;
    if (result != TOPIC_PASSED) {
        keep_settle(bridge, stream, record, result);
        return OUTCOME_SETTLED;
    }
    if (is_after_closing(reader->session, record, is_old) || has_predecessor(stream, record) ||
        lapses_hold(bridge, stream->link, record->publication.source) ||
        !keep_gaps_admit(bridge, stream, &record->publication) ||
        (!is_repeat && !is_within_rate(bridge, crossing, published_ago_ns)) || is_early ||
        !take_turn(bridge, reader, consent, age_ns) ||
        !offer_once(bridge, stream, crossing, record, age_ns)) {
        return OUTCOME_WAITS;
    }
    if (!is_repeat) {
        topic_charge_kept(bridge, crossing, published_ago_ns);
    }
    note_sent(bridge, stream, record);
    return OUTCOME_SENT;
}

/* The policy accepts the record, but the partner has no subscriber for it. */
static enum outcome
pass_over(struct bridge *bridge, struct kept_stream *stream, const struct crossing *crossing,
    const struct spool_record *record)
{
    struct keep_reader *reader = &stream->reader;
    uint64_t age_ns = keep_age_of(stream, record, bridge->now);
    /* If the stream's rule is gone, the rule that now accepts the record takes its place. */
    bool is_read = has_subscriber(
        stream, stream->rule != POLICY_NO_RULE ? stream->rule : crossing->verdict.rule);
    bool has_consent = find_consent(reader->session, crossing->verdict.out.identity.name) != NULL;
    reader->holds_others =
        is_read && (!has_consent || keep_demand_exists(bridge, stream, record->number));
    const struct unread_publication unread = { crossing->verdict.out.identity.name, age_ns,
        keep_age_max_ns(stream), reader->holds_others };
    struct former_readers *former = &stream->link->topics.former_readers[POLICY_EXPORT];
    enum reader_absence absence =
        has_consent ? former_readers_await(former, &unread, bridge->now.mono) : READER_UNKNOWN;
    bool awaits_first = !is_read || absence == READER_AWAITED;
    if (awaits_first) {
        reader->has_waited = true;
        reader->wanted_since = INSTANT_NEVER;
    }
    if (awaits_first || !reader->holds_others ||
        (has_consent && awaits_subscribers(bridge, reader, age_ns))) {
        stream->state = KEEP_NO_SUBSCRIBER;
        return OUTCOME_WAITS;
    }
    stream->passed_over += has_consent;
    reader->session->topics.counters[POLICY_EXPORT].passed_over += has_consent;
    keep_settle(
        bridge, stream, record, absence == READER_OVERDUE ? TOPIC_NODE_DOWN : TOPIC_NO_INTEREST);
    return OUTCOME_SETTLED;
}

/* The reader cannot go on without the disk. */
static void
note_starving(const struct bridge *bridge, struct kept_stream *stream)
{
    if (stream->starved_since.ns == 0 && stream->reader.unconfirmed_count == 0) {
        stream->starved_since = bridge->now.mono;
    }
}

/* The guard counts only recent topics, so it has to see those that a veto holds up. */
static void
note_waiting_topics(struct bridge *bridge, const struct kept_stream *stream)
{
    struct spool_cursor cursor = stream->spool.sending;
    struct spool_record record;
    for (uint32_t i = 0; i < TOPICS_RECENT_MAX && spool_peek(&stream->spool, &cursor, &record);
         i++) {
        const struct crossing crossing = keep_crossing(stream, &record);
        topic_note_waiting(bridge, &crossing);
        spool_pass(&cursor, &record);
    }
}

static enum outcome
send_record(struct bridge *bridge, struct kept_stream *stream, const struct spool_record *record)
{
    struct crossing crossing = keep_crossing(stream, record);
    switch (keep_marks_evaluate(bridge, stream, record)) {
    case KEEP_UNDECIDED:
        keep_wake_at(bridge, instant_after(bridge->now.mono, BURST_NS));
        note_starving(bridge, stream);
        return OUTCOME_WAITS;
    case KEEP_COVERED:
        stream->starved_since.ns = 0;
        keep_marks_confirm(bridge, stream, record);
        return OUTCOME_SETTLED;
    case KEEP_NOT_COVERED:
        break;
    }
    stream->starved_since.ns = 0;
    enum topic_result result = topic_judge(bridge, &crossing);
    if (result == TOPIC_NO_MEMORY) {
        return OUTCOME_WAITS;
    }
    if (topic_is_vetoed(bridge, &crossing)) {
        note_waiting_topics(bridge, stream);
        stream->state = KEEP_NO_SUBSCRIBER;
        return OUTCOME_WAITS;
    }
    enum keep_block block =
        result == TOPIC_PASSED ? keep_blockers_check(bridge, stream, record) : KEEP_BLOCK_NONE;
    bool is_blocked = block == KEEP_BLOCK_CERTAIN;
    /* The record waits for the end of the block. Only a certain block is a reason to discard it, if it holds up another origin. */
    if (block == KEEP_BLOCK_POSSIBLE ||
        (is_blocked && !keep_demand_exists(bridge, stream, record->number))) {
        stream->state = KEEP_NO_SUBSCRIBER;
        return OUTCOME_WAITS;
    }
    if (result == TOPIC_PASSED && !is_blocked) {
        return interest_wants_kept(&crossing.session->topics, crossing.verdict.out.identity.name)
                   ? send_wanted(bridge, stream, &crossing, record)
                   : pass_over(bridge, stream, &crossing, record);
    }
    if (is_blocked) {
        LOG_WARN(bridge->log, "keep.discarded", LOG_SPAN("link", link_name(stream->link)),
            LOG_SPAN("rule", stream->rule_id), LOG_U64("count", 1),
            LOG_TEXT("reason", "its origin blocks the partner, and other origins wait behind it"));
    }
    /* The policy had accepted the record, so its denial is a loss. */
    keep_settle(bridge, stream, record,
        record->number < stream->sent_end ? TOPIC_UNCERTAIN : TOPIC_DISCARDED);
    return OUTCOME_SETTLED;
}

static bool
has_room(const struct kept_stream *stream)
{
    const struct keep_reader *reader = &stream->reader;
    const struct link_session *protocol = &reader->session->protocol;
    uint64_t on_path = protocol->sender.path.round_trip_ns / MS_NS * UNCONFIRMED_PER_MS;
    return reader->unconfirmed_count < LINK_KEPT_UNCONFIRMED_MAX + on_path &&
           reader->unconfirmed_size < UNCONFIRMED_SIZE_MAX && link_session_is_greeted(protocol) &&
           (link_session_topic_queues(protocol) >> stream->queue & 1) == 0;
}

/* The reader has nothing to send. */
static void
note_end_of_window(const struct bridge *bridge, struct kept_stream *stream)
{
    if (stream->spool.sending.place.number == stream->spool.next.number) {
        stream->state = KEEP_LIVE;
        stream->starved_since.ns = 0;
        if (stream->gap_count > 0 && stream->rule != POLICY_NO_RULE) {
            keep_gaps_note_end(bridge, stream, has_subscriber(stream, stream->rule));
        }
    } else {
        note_starving(bridge, stream);
    }
}

bool
keep_sender_run(struct bridge *bridge, struct kept_stream *stream)
{
    struct spool *spool = &stream->spool;
    struct spool_record record;
    bool has_sent = false;
    follow_term(stream);
    bool may_send = keep_marks_follow(bridge, stream) && stream->reader.session != NULL;
    while (may_send && has_room(stream)) {
        if (!spool_peek(spool, &spool->sending, &record)) {
            note_end_of_window(bridge, stream);
            break;
        }
        enum outcome outcome = send_record(bridge, stream, &record);
        has_sent = has_sent || outcome == OUTCOME_SENT;
        may_send = outcome != OUTCOME_WAITS;
        if (outcome == OUTCOME_SETTLED) {
            keep_advance(bridge, stream);
            may_send = keep_marks_follow(bridge, stream);
        }
    }
    /* Sent records can grow old at the partner, as behind its limits.rate. */
    if (stream->state == KEEP_LIVE && stream->reader.unconfirmed_count > 0 &&
        keep_oldest_age_ns(stream, bridge->now) > PUBLICATION_WAIT_MAX_NS) {
        stream->state = KEEP_CATCHING_UP;
    }
    stream->state = stream->consent_ns == 0 ? KEEP_NO_CONSENT
                    : stream->reader.session == NULL ||
                            !link_session_is_greeted(&stream->reader.session->protocol)
                        ? KEEP_NO_CARRIER
                    : stream->yields_since.ns != 0 ? KEEP_YIELDING
                                                   : stream->state;
    stream->reader.credit =
        stream->state > KEEP_CATCHING_UP
            ? 0
            : min_u64(stream->reader.credit, spool->next.number - spool->sending.place.number);
    return has_sent;
}

bool
keep_is_flushed(const struct session *session)
{
    LINK_EACH_KEPT (session->link, stream) {
        if (stream->reader.session == session && stream->reader.unconfirmed_count > 0) {
            return false;
        }
    }
    return true;
}
