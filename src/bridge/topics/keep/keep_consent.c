/* SPDX-License-Identifier: Apache-2.0 */
/* keep_consent.c - see keep_consent.h. */
#include "bridge/topics/keep/keep_consent.h"

#include "base/minmax.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/keep/keep_sender.h"
#include "bridge/topics/streams/checkpoints.h"
#include "bridge/topics/streams/streams.h"

/* A stream stops keeping when another exporter has sent for this long without doing so. */
#define LIVE_TERM_NS (3 * CHECKPOINT_REFRESH_NS)

/* The longest keep.for of the partner's rules for the stream; 0: none has `keep`. */
static uint64_t
consent_of(const struct kept_stream *stream, const struct link_interest *heard)
{
    uint64_t age_max_ns = 0;
    for (uint32_t i = 0; i < heard->consent_count; i++) {
        if (keep_sender_overlaps(stream, heard->consents[i].pattern)) {
            age_max_ns = max_u64(age_max_ns, heard->consents[i].age_max_ns);
        }
    }
    return age_max_ns;
}

/* A stream that is new during an outage, such as that of a renamed rule, presumes the consent of the link's other streams. */
static uint64_t
presume_consent(const struct kept_stream *stream)
{
    uint64_t consent_ns = 0;
    LINK_EACH_KEPT (stream->link, other) {
        consent_ns = max_u64(consent_ns, other->heard_consent_ns);
    }
    return consent_ns;
}

/* The partner's carrier decides, or else any of its bridges. While none is connected, the last word that any sibling has heard holds. */
static uint64_t
hear_consent(const struct bridge *bridge, struct kept_stream *stream)
{
    /* Index 0 is for the sessions that do not carry the topics, and index 1 for those that do. */
    uint64_t consents_ns[2] = { 0, 0 };
    bool is_heard[2] = { false, false };
    LINK_EACH_SESSION (stream->link, session) {
        const struct link_interest *heard = &session->topics.heard;
        if (session_is_established(session) && !session->topics.lacks_consents &&
            (heard->term != 0 || heard->knows_subscribers)) {
            size_t carries = heard->term != 0;
            consents_ns[carries] = max_u64(consents_ns[carries], consent_of(stream, heard));
            is_heard[carries] = true;
        }
    }
    if (is_heard[0] || is_heard[1]) {
        stream->consent_stamp = keep_now(bridge);
        return consents_ns[is_heard[1]];
    }
    if (stream->hearsay.consent_stamp > stream->consent_stamp) {
        stream->consent_stamp = stream->hearsay.consent_stamp;
        return stream->hearsay.consent_ns;
    }
    if (stream->consent_stamp == 0) {
        stream->heard_consent_ns = presume_consent(stream);
        stream->consent_stamp = stream->heard_consent_ns > 0;
    }
    return stream->heard_consent_ns;
}

/* Whether this link sends, or another link or a sibling does and keeps. */
static bool
has_keeping_sender(const struct bridge *bridge, const struct kept_stream *stream)
{
    bool has_one = streams_active_readers(stream->link) != 0 || stream->reader.session != NULL ||
                   !instant_reached(stream->kept_elsewhere_until, bridge->now.mono);
    LIST_EACH (const struct kept_stream, other, &bridge->keep.streams, in_all) {
        has_one =
            has_one || (other->id == stream->id && keep_is_sending(other) &&
                           span_equal(link_federation(other->link), link_federation(stream->link)));
    }
    return has_one;
}

/* Whether a sibling sends from a backlog whose rule has gone here. A new stream of the link may be that rule under another id. */
static bool
has_kept_predecessor(const struct bridge *bridge, const struct kept_stream *stream)
{
    LINK_EACH_KEPT (stream->link, other) {
        if (other->rule == POLICY_NO_RULE &&
            !instant_reached(other->kept_elsewhere_until, bridge->now.mono)) {
            return true;
        }
    }
    return false;
}

/* For how long another exporter has served one term without keeping, plus 1; 0: none does. */
static uint64_t
measure_live_term(const struct bridge *bridge, struct kept_stream *stream)
{
    const struct checkpoint *checkpoint = stream->link->topics.checkpoints[POLICY_EXPORT];
    if (checkpoint == NULL || checkpoint->version == 0 ||
        checkpoint->is.state == LINK_TERM_CLOSED ||
        instant_between(checkpoint->changed_at, bridge->now.mono) > TERM_SILENCE_NS ||
        has_keeping_sender(bridge, stream)) {
        stream->live_term = 0;
        return 0;
    }
    if (stream->live_term != checkpoint->is.term) {
        stream->live_term = checkpoint->is.term;
        stream->live_term_since = bridge->now.mono;
    }
    return instant_between(stream->live_term_since, checkpoint->changed_at) + 1;
}

/* A new bridge logs until it hears of the consent. A sibling that keeps sends those publications, with positions that the log cannot follow. */
static void
leave_log_to_sibling(const struct bridge *bridge, const struct kept_stream *stream)
{
    if (stream->rule == POLICY_NO_RULE || stream->consent_ns == 0 ||
        instant_reached(stream->kept_elsewhere_until, bridge->now.mono)) {
        return;
    }
    const struct stream *live =
        stream->link->topics.sides[POLICY_EXPORT].rules[stream->rule].stream;
    if (live == NULL) {
        return;
    }
    LIST_EACH (struct stream_entry, entry, &live->entries, in_stream) {
        if (!entry->is_sent && entry->publication->stamp > stream->kept_elsewhere_since) {
            entry->skip = TOPIC_NOT_CARRIER;
        }
    }
}

static void
stop_keeping(struct bridge *bridge, struct kept_stream *stream, bool is_sent_live)
{
    bool is_young = keep_oldest_age_ns(stream, bridge->now) < PUBLICATION_WAIT_MAX_NS;
    /* Young publications need no consent, so they still leave. */
    if (stream->books.waiting == 0 || (is_young && !is_sent_live)) {
        return;
    }
    if (is_young) {
        keep_drop_all(bridge, stream, TOPIC_NOT_CARRIER);
        return;
    }
    LOG_WARN(bridge->log, "keep.discarded", LOG_SPAN("link", link_name(stream->link)),
        LOG_SPAN("rule", stream->rule_id), LOG_U64("count", stream->books.waiting),
        LOG_TEXT("reason",
            is_sent_live
                ? "the sibling that sends to the partner does not keep, or cannot be reached"
                : "the partner's import rule has no keep any more"));
    keep_drop_all(bridge, stream, TOPIC_DISCARDED);
}

/* Whether a bridge of the partner asks for a topic of the stream. */
static bool
is_wanted(const struct kept_stream *stream)
{
    LINK_EACH_SESSION (stream->link, session) {
        const struct text_list *wanted = &session->topics.heard.patterns;
        for (uint32_t i = 0; session_is_established(session) && i < wanted->count; i++) {
            if (keep_sender_overlaps(stream, wanted->items[i])) {
                return true;
            }
        }
    }
    return false;
}

void
keep_consent_follow(struct bridge *bridge, struct kept_stream *stream)
{
    uint64_t consent_ns = hear_consent(bridge, stream);
    stream->heard_consent_ns = consent_ns;
    /* A withdrawal may be a mistake. The backlog takes nothing new, and stays until live publications would overtake it. */
    if (consent_ns == 0 && stream->books.waiting > 0 && !is_wanted(stream)) {
        consent_ns = stream->consent_ns;
    }
    /*
     * The stamp 1 marks a consent that was restored or presumed, and not heard. The link is down
     * then, so a recent checkpoint does not prove that a sibling sends.
     */
    bool awaits_sender = stream->consent_ns == 0 && stream->consent_stamp != 1 &&
                         !has_kept_predecessor(bridge, stream);
    /* A backlog without a rule only drains, also beside siblings that do not have it. */
    bool is_sent_live = consent_ns > 0 && stream->rule != POLICY_NO_RULE &&
                        measure_live_term(bridge, stream) > (awaits_sender ? 0 : LIVE_TERM_NS);
    consent_ns = is_sent_live ? 0 : consent_ns;
    if (consent_ns != stream->consent_ns) {
        if (stream->consent_ns == 0) {
            /* The lapse of a new sibling lasts beyond this moment, and a sibling that drains goes by its end. */
            stream->last_gap =
                (struct keep_gap){ .until = max_u64(keep_now(bridge), stream->last_gap.until),
                    .is_reported = true };
            keep_gaps_add(stream, stream->last_gap);
        } else if (consent_ns == 0) {
            stop_keeping(bridge, stream, is_sent_live);
        }
        stream->consent_ns = consent_ns;
        keep_save_within(bridge, stream, 0);
    }
    leave_log_to_sibling(bridge, stream);
}
