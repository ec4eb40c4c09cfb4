/* SPDX-License-Identifier: Apache-2.0 */
/* keep_gaps.c - see keep_gaps.h. */
#include "bridge/topics/keep/keep_gaps.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/siblings/sibling_notes.h"
#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/streams/stream_gaps.h"

/* A partner that has not changed to the sibling by then cannot reach it. */
#define YIELD_NS (20 * SEC_NS)

void
keep_gaps_add(struct kept_stream *stream, struct keep_gap gap)
{
    struct keep_gap *last = stream->gap_count == 0 ? NULL : &stream->gaps[stream->gap_count - 1];
    if (last == NULL ||
        (stream->gap_count < KEEP_GAPS_MAX && last->until != 0 && last->until < gap.from)) {
        stream->gaps[stream->gap_count++] = gap;
        return;
    }
    last->from = min_u64(last->from, gap.from);
    last->until = last->until == 0 || gap.until == 0 ? 0 : max_u64(last->until, gap.until);
    last->is_reported = last->is_reported && gap.is_reported;
    last->is_loss = last->is_loss && gap.is_loss;
}

static void
remove_first(struct bridge *bridge, struct kept_stream *stream)
{
    stream->gap_count--;
    memmove(&stream->gaps[0], &stream->gaps[1], stream->gap_count * sizeof(stream->gaps[0]));
    stream->yields_since.ns = 0;
    keep_save_within(bridge, stream, SEC_NS);
}

static void
report(struct bridge *bridge, const struct kept_stream *stream, struct keep_gap *gap)
{
    if (!gap->is_reported) {
        gap->is_reported = true;
        stream_gaps_report(bridge, stream->link, (struct wall){ (int64_t)gap->from },
            (struct wall){ (int64_t)gap->until },
            stream->yields_since.ns != 0 ? GAP_BESIDE_SIBLING : GAP_NO_EXPORTER);
    }
}

static void
report_lost_backlog(struct bridge *bridge, const struct kept_stream *stream, struct keep_gap gap)
{
    stream_gaps_report(bridge, stream->link, (struct wall){ (int64_t)gap.from },
        (struct wall){ (int64_t)gap.until }, GAP_LOST_BACKLOG);
}

static bool
is_heard(const struct bridge *bridge, const struct keep_sibling *sibling)
{
    return sibling->heard_at.ns != 0 &&
           instant_between(sibling->heard_at, bridge->now.mono) < SIBLINGS_HEARD_NS;
}

/* Whether the notes of all siblings are from after the gap. An end that lies far ahead shows a step of the clock. */
static bool
is_past(const struct bridge *bridge, const struct keep_gap *gap)
{
    return gap->until != 0 && (keep_now(bridge) >= gap->until + SIBLINGS_HEARD_NS ||
                                  keep_now(bridge) + 2 * ROUTE_CACHE_NS < gap->until);
}

/* Members hear of a new process a moment after it has joined, so it may still miss publications until then. */
static uint64_t
doubt_end(const struct keep_gap *gap)
{
    return gap->until + STAMP_MARGIN_NS;
}

static bool
sibling_has_older(const struct kept_stream *stream, uint64_t stamp)
{
    return stream->sibling.oldest_stamp != 0 && stream->sibling.oldest_stamp < stamp;
}

/* Whether the sibling is in a gap that ends later than ours. */
static bool
is_sibling_in_later_gap(const struct kept_stream *stream, const struct keep_gap *own)
{
    const struct keep_sibling *sibling = &stream->sibling;
    return sibling->last_gap.from < sibling->oldest_stamp &&
           sibling->oldest_stamp <= doubt_end(&sibling->last_gap) &&
           sibling->last_gap.until >= own->until;
}

/* The stamp at which this source has come back within the gap; or else the gap's end. */
static uint64_t
find_return(const struct bridge *bridge, const struct keep_gap *gap, uint64_t source_id)
{
    const struct source *source = coverage_find(bridge, source_id);
    uint64_t stamp = source == NULL || source->state != SENDING_BEGINS
                         ? 0
                         : (uint64_t)coverage_wall_of(bridge, source->changed_at).ns;
    return stamp > gap->from ? min_u64(stamp, gap->until) : gap->until;
}

/*
 * Whether the sibling has to send before this bridge sends `stamp`. Siblings whose gaps overlap would yield to each other for each
 * record, so the one whose gap ends first goes on. It stops at `returned`, since a later position would cover what only the other has.
 */
static bool
is_sibling_first(
    const struct kept_stream *stream, const struct keep_gap *gap, uint64_t stamp, uint64_t returned)
{
    if (is_sibling_in_later_gap(stream, gap)) {
        return stamp + STAMP_MARGIN_NS > returned &&
               sibling_has_older(stream, min_u64(stamp, returned));
    }
    return sibling_has_older(stream, min_u64(stamp, doubt_end(gap)));
}

/* A reader that waits beside a failing disk loses more. So it waits only for a sibling that is in service, and lacks nothing of that time. */
static bool
is_final_loss(
    const struct bridge *bridge, const struct kept_stream *stream, const struct keep_gap *gap)
{
    const struct keep_sibling *sibling = &stream->sibling;
    return gap->is_loss && !keep_awaits_first_note(bridge, stream) &&
           (sibling->heard_at.ns == 0 ||
               instant_between(sibling->heard_at, bridge->now.mono) > YIELD_NS ||
               sibling->is_unlinked ||
               (sibling->last_gap.from < gap->until && gap->from < sibling->last_gap.until));
}

/* Whether a sibling that is not heard any more has taken a backlog of this gap with it. */
static bool
is_held_by_absent(
    const struct bridge *bridge, const struct kept_stream *stream, const struct keep_gap *gap)
{
    return !is_heard(bridge, &stream->sibling) && stream->sibling.has_backlog &&
           sibling_has_older(stream, gap->until) && stream->newest_mark < gap->until &&
           instant_between(stream->sibling.heard_at, bridge->now.mono) <
               wall_between((struct wall){ (int64_t)gap->from }, bridge->now.wall);
}

static uint64_t
patience_ns(const struct bridge *bridge, const struct kept_stream *stream)
{
    return is_heard(bridge, &stream->sibling) && !stream->sibling.is_unlinked ? YIELD_NS
                                                                              : ABSENCE_MAX_NS;
}

static struct keep_gap
join_gaps(struct keep_gap first, struct keep_gap last)
{
    return (
        struct keep_gap){ .from = first.until == 0 ? last.from : first.from, .until = last.until };
}

static bool
is_linked(const struct link *link)
{
    LINK_EACH_SESSION (link, session) {
        if (link_session_is_greeted(&session->protocol)) {
            return true;
        }
    }
    return false;
}

static bool
is_of_transit(const struct kept_stream *stream)
{
    return stream->rule != POLICY_NO_RULE &&
           stream->link->topics.sides[POLICY_EXPORT].rules[stream->rule].passes_through;
}

void
keep_note_missed_relays(struct bridge *bridge, struct link *link, uint64_t since)
{
    LINK_EACH_KEPT (link, stream) {
        if (stream->consent_ns > 0 && is_of_transit(stream)) {
            stream->last_gap = (struct keep_gap){ .from = since,
                .until = max_u64(max_u64(keep_now(bridge), since + 1), stream->last_gap.until) };
            keep_gaps_add(stream, stream->last_gap);
            keep_save_within(bridge, stream, SEC_NS);
        }
    }
}

/* The process has joined its cluster. */
static void
end_start_gap(struct bridge *bridge, struct kept_stream *stream)
{
    struct keep_gap *gap = &stream->gaps[stream->gap_count - 1];
    uint64_t known_ns = instant_between(bridge->topics.coverage.known_at, bridge->now.mono);
    if (stream->was_closed && !stream_gaps_knows_handover(bridge)) {
        keep_wake_at(bridge, instant_after(bridge->topics.coverage.known_at, TOPICS_REVIEW_NS));
        return;
    }
    gap->until = max_u64(keep_now(bridge) - min_u64(keep_now(bridge), known_ns), gap->from + 1);
    stream->last_gap = *gap;
    if (stream->was_closed && stream_gaps_is_handed_over(bridge, is_of_transit(stream))) {
        stream->last_gap = (struct keep_gap){ .until = 0 };
        stream->gap_count--;
    }
    stream->was_closed = false;
    keep_save_within(bridge, stream, SEC_NS);
}

void
keep_note_lapse(struct bridge *bridge, struct link *link, struct keep_gap gap)
{
    LINK_EACH_KEPT (link, stream) {
        if (stream->gap_count > 0 && stream->gaps[stream->gap_count - 1].until == 0) {
            end_start_gap(bridge, stream);
        }
        keep_gaps_add(stream, gap);
        stream->last_gap = stream->gaps[stream->gap_count - 1];
        keep_save_within(bridge, stream, SEC_NS);
    }
}

/* The records may be older than other gaps, and the reader needs them in order. A full list takes no loss. */
void
keep_gaps_note_loss(
    struct bridge *bridge, struct kept_stream *stream, uint64_t from, uint64_t until)
{
    struct keep_gap *gaps = stream->gaps;
    uint32_t at = 0;
    while (at < stream->gap_count && gaps[at].from <= from) {
        at++;
    }
    /* Only the last gap can be open. That of the start lasts until the bridge has joined, and then awaits the word of a handover. */
    if (at > 0 && gaps[at - 1].until == 0) {
        stream->was_closed = false;
        if (!bridge->topics.knows_cluster) {
            return;
        }
        end_start_gap(bridge, stream);
    }
    if (at == 0 || !gaps[at - 1].is_loss) {
        if (stream->gap_count == KEEP_GAPS_MAX) {
            return;
        }
        memmove(&gaps[at + 1], &gaps[at], (stream->gap_count++ - at) * sizeof(*gaps));
        gaps[at++] = (struct keep_gap){ from, from + 1, .is_reported = true, .is_loss = true };
    }
    struct keep_gap *gap = &gaps[at - 1];
    gap->until =
        max_u64(gap->until, at < stream->gap_count ? min_u64(until, gaps[at].from - 1) : until);
    stream->last_gap = gap->until > stream->last_gap.until ? *gap : stream->last_gap;
}

/* Yielding also ends with a new position (keep_marks.c). It outlasts a change of term, since siblings that all yield would take turns for ever. */
static void
review_yielding(const struct bridge *bridge, struct kept_stream *stream)
{
    bool is_replaced = stream->reader.session == NULL &&
                       instant_between(stream->yields_since, bridge->now.mono) > 2 * YIELD_NS;
    bool is_awaited =
        is_heard(bridge, &stream->sibling) ||
        (stream->gap_count > 0 && is_held_by_absent(bridge, stream, &stream->gaps[0]));
    if (!is_linked(stream->link) || is_replaced || !is_awaited) {
        stream->yields_since.ns = 0;
    }
}

/*
 * The partner's position is from before our start, yet the disk had no backlog. So an earlier one
 * has gone with its volume, and no sibling can say whether it was empty.
 */
static void
report_lost_volume(struct bridge *bridge, struct kept_stream *stream)
{
    struct keep_gap *gap = &stream->gaps[0];
    if (stream->gap_count > 0 && gap->from == 0 && stream->restored_stamp == 0 &&
        bridge->topics.knows_cluster && !bridge->topics.has_met_sibling &&
        stream->newest_mark != 0 &&
        stream->newest_mark < (uint64_t)coverage_wall_of(bridge, bridge->started_at).ns) {
        gap->from = stream->newest_mark;
        gap->is_reported = true;
        report_lost_backlog(bridge, stream, *gap);
    }
}

/*
 * Whether the gap is that of this start in a backlog without a rule, and a backlog with a rule has it too. That one reports it. Siblings
 * forget a former backlog once it is empty, so their silence about it does not show that they were away.
 */
static bool
is_left_to_present_rule(const struct kept_stream *stream, const struct keep_gap *gap)
{
    if (stream->rule != POLICY_NO_RULE || gap->from < stream->restored_stamp) {
        return false;
    }
    LINK_EACH_KEPT (stream->link, other) {
        if (other->rule != POLICY_NO_RULE && other->restored_stamp != 0 && other->consent_ns > 0 &&
            other->sibling.heard_at.ns != 0) {
            return true;
        }
    }
    return false;
}

void
keep_gaps_review(struct bridge *bridge, struct kept_stream *stream)
{
    review_yielding(bridge, stream);
    if (!bridge->topics.knows_cluster) {
        return;
    }
    if (stream->gap_count > 0 && stream->gaps[stream->gap_count - 1].until == 0) {
        end_start_gap(bridge, stream);
    }
    if (is_heard(bridge, &stream->sibling) && !sibling_has_older(stream, stream->passed.until)) {
        stream->passed = (struct keep_gap){ .until = 0 };
    }
    report_lost_volume(bridge, stream);
    bool is_alone = stream->sibling.heard_at.ns == 0 && !keep_awaits_first_note(bridge, stream);
    for (uint32_t i = 0; i < stream->gap_count && is_alone; i++) {
        if (is_past(bridge, &stream->gaps[stream->gap_count - 1])) {
            stream->gaps[i].is_reported |= is_left_to_present_rule(stream, &stream->gaps[i]);
            report(bridge, stream, &stream->gaps[i]);
        }
    }
    while (stream->gap_count > 0 && is_past(bridge, &stream->gaps[0]) &&
           (keep_age_of_gap(stream, &stream->gaps[0], bridge->now) > keep_age_max_ns(stream) ||
               (is_heard(bridge, &stream->sibling) &&
                   !sibling_has_older(stream, doubt_end(&stream->gaps[0]))))) {
        remove_first(bridge, stream);
    }
}

bool
keep_gaps_admit(
    struct bridge *bridge, struct kept_stream *stream, const struct publication *publication)
{
    uint64_t stamp = publication->stamp;
    report_lost_volume(bridge, stream);
    while (stream->gap_count > 0 && stream->gaps[0].from < stamp) {
        struct keep_gap *gap = &stream->gaps[0];
        bool is_known = is_heard(bridge, &stream->sibling);
        if (is_final_loss(bridge, stream, gap)) {
            remove_first(bridge, stream);
            continue;
        }
        if (gap->until == 0 || keep_awaits_first_note(bridge, stream) ||
            (gap->is_loss && !is_known) ||
            (stamp > gap->until && !is_past(bridge, gap) && bridge->topics.has_met_sibling)) {
            return false;
        }
        if ((is_known || is_held_by_absent(bridge, stream, gap)) &&
            is_sibling_first(stream, gap, stamp, find_return(bridge, gap, publication->source))) {
            stream->yields_since =
                stream->yields_since.ns == 0 ? bridge->now.mono : stream->yields_since;
            if (instant_between(stream->yields_since, bridge->now.mono) <
                patience_ns(bridge, stream)) {
                return false;
            }
            /* The sibling has kept publications of this time, also if it lies before our start or consent. */
            is_known = false;
            gap->is_reported = false;
            gap->from = max_u64(gap->from, stream->sibling.oldest_stamp - 1);
            gap->until = max_u64(gap->until, stream->sibling.oldest_stamp);
        } else if (stamp <= gap->until && !gap->is_loss) {
            break;
        }
        if (!is_known) {
            report(bridge, stream, gap);
            stream->passed = join_gaps(stream->passed, *gap);
        }
        remove_first(bridge, stream);
    }
    stream->yields_since.ns = 0;
    return true;
}

/* No record waits behind the gap, so there is no reason to give up. */
void
keep_gaps_note_end(const struct bridge *bridge, struct kept_stream *stream, bool is_read)
{
    const struct keep_gap *gap = &stream->gaps[0];
    bool yields = is_read && stream->gap_count > 0 && is_past(bridge, gap) &&
                  !is_final_loss(bridge, stream, gap) && is_heard(bridge, &stream->sibling) &&
                  stream->sibling.has_backlog && stream->sibling.oldest_stamp > gap->from &&
                  is_sibling_first(stream, gap, doubt_end(gap), gap->until);
    stream->yields_since.ns = yields ? bridge->now.mono.ns : 0;
}

/* ---- Between siblings ---- */

#define NOTE_ROW_SIZE (9 * sizeof(uint64_t))

/* 0: the backlog is empty. While its head is not read from the disk yet, it counts as older than all. */
static uint64_t
oldest_stamp(const struct kept_stream *stream)
{
    struct spool_cursor head = stream->spool.head;
    struct spool_record record;
    return spool_peek(&stream->spool, &head, &record) ? record.publication.stamp
                                                      : stream->books.waiting > 0;
}

bool
keep_gaps_is_only_copy(const struct bridge *bridge, const struct kept_stream *stream)
{
    const struct keep_gap *own = &stream->last_gap;
    const struct keep_gap *other = &stream->sibling.last_gap;
    bool lacks_it_too = own->from <= other->from && other->until <= own->until;
    return stream->books.waiting > 0 && is_heard(bridge, &stream->sibling) && !lacks_it_too &&
           oldest_stamp(stream) < stream->sibling.last_gap.until;
}

bool
keep_gaps_need_session(const struct bridge *bridge, const struct session *session)
{
    LINK_EACH_KEPT (session->link, stream) {
        if (stream->reader.session == session && stream->yields_since.ns == 0 &&
            keep_gaps_is_only_copy(bridge, stream)) {
            return true;
        }
    }
    return false;
}

/* Whether the reader will soon pass over its first gap. The siblings hear that before its positions cover their records. */
static bool
is_about_to_skip(const struct bridge *bridge, const struct kept_stream *stream)
{
    return stream->yields_since.ns != 0 && stream->gap_count > 0 &&
           instant_between(stream->yields_since, bridge->now.mono) >
               patience_ns(bridge, stream) - SIBLINGS_HEARD_NS;
}

void
keep_gaps_notify_siblings(struct bridge *bridge)
{
    BRIDGE_EACH_LINK (bridge, link) {
        buf_reset(&bridge->out);
        LINK_EACH_KEPT (link, stream) {
            buf_add_u64(&bridge->out, stream->id);
            buf_add_u64(&bridge->out, oldest_stamp(stream));
            buf_add_u64(&bridge->out, stream->last_gap.from);
            buf_add_u64(&bridge->out, stream->last_gap.until);
            buf_add_u64(&bridge->out, stream->heard_consent_ns);
            buf_add_u64(&bridge->out, stream->consent_stamp);
            buf_add_u64(&bridge->out, keep_is_sending(stream));
            const struct keep_gap skipped = is_about_to_skip(bridge, stream)
                                                ? join_gaps(stream->passed, stream->gaps[0])
                                                : stream->passed;
            buf_add_u64(&bridge->out, skipped.from);
            buf_add_u64(&bridge->out, skipped.until);
        }
        if (bridge->out.size > 0) {
            buf_add_u8(&bridge->out, link->admin.state != LINK_ADMIN_ENABLED ||
                                         link->admin.block != LINK_BLOCK_NONE ||
                                         bridge->stop.phase != STOP_NONE);
            (void)sibling_notes_send(bridge, SIBLING_NOTE_BACKLOGS, link_federation(link));
        }
    }
}

static void
note_sibling(const struct bridge *bridge, struct keep_sibling *known, struct keep_sibling heard)
{
    bool is_older = heard.oldest_stamp != 0 &&
                    (known->oldest_stamp == 0 || heard.oldest_stamp < known->oldest_stamp);
    if (is_older || known->url_digest == heard.url_digest || !is_heard(bridge, known)) {
        *known = heard;
    }
}

/* Nobody has stored what was published while a sibling had a gap too. */
static void
report_common_gaps(struct bridge *bridge, struct kept_stream *stream, struct keep_gap other)
{
    for (uint32_t i = 0; i < stream->gap_count; i++) {
        struct keep_gap *own = &stream->gaps[i];
        struct keep_gap common = { max_u64(own->from, other.from), min_u64(own->until, other.until),
            .is_reported = own->is_reported };
        if (common.from < common.until) {
            report(bridge, stream, &common);
            own->is_reported = true;
        }
    }
}

/* A sibling that keeps anew has lost its `former` backlog, which was the only copy of our gaps. */
static void
report_lost_copy(struct bridge *bridge, struct kept_stream *stream,
    const struct keep_sibling *former, bool knows_consent)
{
    const struct keep_gap *other = &stream->sibling.last_gap;
    bool keeps_anew =
        !knows_consent || (other->from == 0 && other->until > doubt_end(&former->last_gap));
    for (uint32_t i = 0; keeps_anew && former->has_backlog && i < stream->gap_count; i++) {
        struct keep_gap lost = { .from = max_u64(stream->gaps[i].from, former->oldest_stamp),
            .until = stream->gaps[i].until };
        if (lost.from < lost.until && !sibling_has_older(stream, lost.until)) {
            report_lost_backlog(bridge, stream, lost);
        }
    }
}

/* A stamp of a note that was sent at `sent`, by our clock. 0 and 1 are no times. A large offset may be the delay of a stall, and is ignored. */
static uint64_t
read_stamp(const struct bridge *bridge, struct cursor *cursor, struct wall sent)
{
    uint64_t stamp = cursor_u64(cursor);
    uint64_t behind_ns = wall_between(sent, bridge->now.wall);
    uint64_t ahead_ns = wall_between(bridge->now.wall, sent);
    return stamp <= STAMP_MARGIN_NS || max_u64(behind_ns, ahead_ns) > STAMP_MARGIN_NS
               ? stamp
               : stamp + behind_ns - ahead_ns;
}

/* `cursor` is at the numbers after the stream's id. */
static void
hear_of_stream(struct bridge *bridge, struct kept_stream *stream, struct cursor cursor,
    const struct sibling_note *note)
{
    const struct wall sent = note->sent_at;
    uint64_t former_patience_ns = patience_ns(bridge, stream);
    struct keep_sibling heard = { .url_digest = hash_bytes(&bridge->hash_key, note->from_url),
        .oldest_stamp = read_stamp(bridge, &cursor, sent),
        .heard_at = bridge->now.mono,
        .is_unlinked =
            note->bytes.size % NOTE_ROW_SIZE == 1 && note->bytes.data[note->bytes.size - 1] != 0 };
    heard.has_backlog =
        heard.oldest_stamp != 0 && heard.oldest_stamp < keep_now(bridge) - 2 * SIBLINGS_HEARD_NS;
    heard.last_gap.from = read_stamp(bridge, &cursor, sent);
    heard.last_gap.until = read_stamp(bridge, &cursor, sent);
    struct keep_hearsay hearsay = { .consent_ns = cursor_u64(&cursor) };
    hearsay.consent_stamp = cursor_u64(&cursor);
    bool is_sending = cursor_u64(&cursor) != 0;
    struct keep_gap skipped = { .from = read_stamp(bridge, &cursor, sent) };
    skipped.until = read_stamp(bridge, &cursor, sent);
    /* The gap stays noted while that sibling sends, since its positions come later. */
    if (skipped.until != 0 || (is_sending && stream->skipping_url_digest != heard.url_digest)) {
        stream->skipped = skipped;
        stream->skipping_url_digest = heard.url_digest;
    }
    const struct keep_sibling former = stream->sibling;
    note_sibling(bridge, &stream->sibling, heard);
    report_lost_copy(bridge, stream, &former, hearsay.consent_stamp != 0);
    /* The partner's time to change begins when the sibling has returned. */
    if (stream->yields_since.ns != 0 && patience_ns(bridge, stream) < former_patience_ns) {
        stream->yields_since = bridge->now.mono;
    }
    report_common_gaps(bridge, stream, heard.last_gap);
    if (is_sending) {
        stream->kept_elsewhere_until = instant_after(bridge->now.mono, SIBLINGS_HEARD_NS);
        stream->kept_elsewhere_since = heard.last_gap.until;
    }
    if (hearsay.consent_stamp >= stream->hearsay.consent_stamp) {
        stream->hearsay = hearsay;
    }
}

/*
 * The note's subject is the partner's federation. For each stream it has nine u64: the id, the oldest stamp, the last gap, the consent,
 * whether it is sent from here, and the gaps that it skips. A last u8 is keep_sibling.is_unlinked.
 */
void
keep_receive_note(struct bridge *bridge, const struct sibling_note *note)
{
    struct cursor cursor = cursor_over(note->bytes);
    while (cursor.rest.size >= NOTE_ROW_SIZE) {
        uint64_t id = cursor_u64(&cursor);
        const struct span numbers = cursor_bytes(&cursor, NOTE_ROW_SIZE - sizeof(id));
        LIST_EACH (struct kept_stream, stream, &bridge->keep.streams, in_all) {
            if (stream->id == id && stream->link != NULL &&
                span_equal(link_federation(stream->link), note->subject)) {
                hear_of_stream(bridge, stream, cursor_over(numbers), note);
            }
        }
    }
}

bool
keep_has_consent(const struct link *link)
{
    LINK_EACH_KEPT (link, stream) {
        if (stream->consent_ns > 0) {
            return true;
        }
    }
    return false;
}
