/* SPDX-License-Identifier: Apache-2.0 */
/* stream_gaps.c - see stream_gaps.h. */
#include "bridge/topics/streams/stream_gaps.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/coverage/gap_list.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/streams/stream_exporters.h"
#include "bridge/topics/topics.h"
#include "core/member/topics/publication_hold.h"

enum note_kind {
    NOTE_LACKS = 0, /* the sender's log lacks what is older than the age */
    NOTE_COVERED,   /* the answer: the sibling has none of that left, and has no gap itself */
    NOTE_WAIT, /* the other answer: the sibling has some, and a session over which it may soon send them */
    NOTE_LEAVES, /* the sender exits, and leaves its log to the siblings */
    NOTE_LEFT,   /* the sender still has such an entry, of this age */
    NOTE_IDLE, /* as in struct idle_exporter; the token is the term, and the count replaces the age */
    NOTE_WAIT_UNLINKED, /* as NOTE_WAIT, but it has no session. After a common outage it will soon have one */
};

/* A first term waits for a sibling until its own oldest entry has this age, which leaves time to send the log. */
#define WAITING_AGE_MAX_NS (PUBLICATION_WAIT_MAX_NS * 2 / 3)

void
stream_gaps_report(struct bridge *bridge, struct link *link, struct wall from, struct wall until,
    enum gap_cause cause)
{
    const struct wall start = coverage_wall_of(bridge, coverage_start(bridge));
    bool is_of_start =
        from.ns <= bridge->topics.joined_at.ns && until.ns >= bridge->topics.joined_at.ns;
    gap_list_report(bridge, link,
        (struct stream_gap){ .from = from,
            .until = is_of_start && start.ns > until.ns ? start : until,
            .cause = cause });
}

bool
stream_gaps_knows_handover(const struct bridge *bridge)
{
    /* An inherited server is connected at once, before the nodes and siblings are known. A node may have to open a connection. */
    return instant_between(bridge->topics.coverage.known_at, bridge->now.mono) >= TOPICS_REVIEW_NS;
}

bool
stream_gaps_is_handed_over(const struct bridge *bridge, bool is_of_transit)
{
    /* The cluster holds its own publications, but a sibling does not hold its relays. */
    return publication_hold_has_resumed(bridge->member) &&
           !(is_of_transit && bridge->topics.has_met_sibling);
}

void
stream_gaps_note_first_import(struct bridge *bridge, const struct checkpoint *last)
{
    struct coverage *coverage = &bridge->topics.coverage;
    if (coverage->former_exit == FORMER_EXIT_UNKNOWN && last->version != 0) {
        coverage->former_exit =
            last->is.state == LINK_TERM_OPEN ? FORMER_EXIT_ABRUPT : FORMER_EXIT_ORDERLY;
    }
}

void
bridge_report_former_exit(struct bridge *bridge, uint32_t link, struct wall crashed_at)
{
    uint64_t stamp = wall_between((struct wall){ 0 }, crashed_at);
    bridge->topics.coverage.former_exit = stamp == 0 ? FORMER_EXIT_ORDERLY : FORMER_EXIT_ABRUPT;
    /* Its log had publications up to this age. */
    bridge_link(bridge, link)->topics.streams.resumed_stamp =
        stamp - min_u64(stamp, PUBLICATION_WAIT_MAX_NS);
}

/* Members say whether they have held publications. A hub may have none, and then learns of a KILL from its origins. */
static enum former_exit
judge_handover(const struct bridge *bridge, const struct link *link)
{
    if (!stream_gaps_is_handed_over(bridge, link->topics.sides[POLICY_EXPORT].passes_through)) {
        return FORMER_EXIT_ABRUPT;
    }
    return publication_hold_has_publishers(bridge->member) ? FORMER_EXIT_ORDERLY
                                                           : bridge->topics.coverage.former_exit;
}

/* Whether the partner has got all that the log lacks, or nothing has been promised. */
static bool
is_confirmed(const struct link *link)
{
    const struct link_streams *streams = &link->topics.streams;
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    if (streams->served_term != 0) {
        return streams->resumed_stamp == 0 || streams->resumed_stamp >= streams->lacks_until;
    }
    return checkpoint != NULL &&
           positions_sent_until(&checkpoint->positions) >= streams->lacks_until;
}

/* false: a connected sibling has not got it. */
static bool
send_note(struct bridge *bridge, const struct link *link, enum note_kind kind, uint64_t token,
    uint64_t age_ns)
{
    buf_reset(&bridge->out);
    buf_add_u8(&bridge->out, (uint8_t)kind);
    buf_add_u64(&bridge->out, token);
    buf_add_u64(&bridge->out, age_ns);
    return sibling_notes_send(bridge, SIBLING_NOTE_GAP, link_federation(link));
}

/* Close the gap if the checkpoint or the handover covers it. */
static void
review_start(const struct bridge *bridge, struct link *link)
{
    struct link_streams *streams = &link->topics.streams;
    uint64_t joined = wall_between((struct wall){ 0 }, bridge->topics.joined_at);
    streams->lacks_until = streams->lacks_until == UINT64_MAX ? joined : streams->lacks_until;
    if (streams->lacks_until != 0 &&
        (is_confirmed(link) ||
            (streams->lacks_until == joined && stream_gaps_knows_handover(bridge) &&
                judge_handover(bridge, link) == FORMER_EXIT_ORDERLY))) {
        streams->lacks_until = 0;
    }
}

/* If this process has waited for its cluster through most of the gap, the cluster was away, and not the bridge. */
static enum gap_cause
cause_of_start(const struct bridge *bridge, const struct link_streams *streams)
{
    const struct wall started_at = coverage_wall_of(bridge, bridge->started_at);
    uint64_t waited_ns = wall_between(started_at, bridge->topics.joined_at);
    if (bridge->topics.has_met_sibling) {
        return GAP_BESIDE_SIBLING;
    }
    if (waited_ns < BRIDGE_STARTUP_NS ||
        waited_ns < wall_between((struct wall){ (int64_t)streams->resumed_stamp }, started_at)) {
        return GAP_NO_EXPORTER;
    }
    EACH_SOURCE (bridge, source) {
        if (source->recent_start.ns > started_at.ns) {
            return GAP_MEMBER_DOWN;
        }
    }
    return GAP_MEMBER_APART;
}

/* The report stands for all links to that federation. */
static void
report_start(struct bridge *bridge, struct link *link)
{
    const struct link_streams *streams = &link->topics.streams;
    stream_gaps_report(bridge, link, (struct wall){ (int64_t)streams->resumed_stamp },
        (struct wall){ (int64_t)streams->lacks_until }, cause_of_start(bridge, streams));
    BRIDGE_EACH_LINK (bridge, other) {
        if (other->topics.checkpoints[POLICY_EXPORT] == link->topics.checkpoints[POLICY_EXPORT]) {
            other->topics.streams.lacks_until = 0;
        }
    }
}

bool
stream_gaps_prefers_sibling(const struct bridge *bridge, const struct link *link)
{
    const struct link_streams *streams = &link->topics.streams;
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    return streams->lacks_until != 0 && streams->served_term == 0 && checkpoint != NULL &&
           link->topics.sides[POLICY_EXPORT].accepts && bridge->topics.has_met_sibling &&
           (checkpoint->version != 0 || !bridge->topics.knows_cluster);
}

void
stream_gaps_note_uncounted(struct link *link, const struct stream_entry *entry)
{
    struct link_streams *streams = &link->topics.streams;
    if (streams->served_term == 0) {
        uint64_t former = streams->lacks_until == UINT64_MAX ? 0 : streams->lacks_until;
        streams->lacks_until = max_u64(former, entry->publication->stamp);
    }
}

/* Whether some rule's publications go through the log. A backlog reports its own gaps. */
static bool
has_live_rule(const struct link *link)
{
    const struct topic_side *side = &link->topics.sides[POLICY_EXPORT];
    for (uint32_t i = 0; i < side->rule_count; i++) {
        if (side->rules[i].matched.count > 0 &&
            (side->rules[i].kept == NULL || side->rules[i].kept->consent_ns == 0)) {
            return true;
        }
    }
    return false;
}

void
stream_gaps_exit(struct bridge *bridge, struct link *link, bool leaves_log)
{
    const struct link_streams *streams = &link->topics.streams;
    if (leaves_log) {
        (void)send_note(bridge, link, NOTE_LEAVES, 0, 0);
    }
    /* The next process will trust its handover, so a gap that is still open is reported now. */
    bool is_open = streams->lacks_until != 0 && streams->lacks_until != UINT64_MAX &&
                   !is_confirmed(link) && judge_handover(bridge, link) == FORMER_EXIT_ABRUPT;
    bool awaits_partner =
        interest_is_unknown(link) && !streams_is_disabled(link) && !bridge->topics.has_met_sibling;
    if (is_open && streams->resumed_stamp != 0 && (streams->served_term != 0 || awaits_partner) &&
        has_live_rule(link)) {
        report_start(bridge, link);
    }
}

static void
ask_siblings(struct bridge *bridge, const struct link *link)
{
    uint64_t until = link->topics.streams.lacks_until;
    (void)send_note(bridge, link, NOTE_LACKS, until,
        wall_between((struct wall){ (int64_t)until }, bridge->now.wall));
    bridge->topics.coverage.answered_by = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
}

void
stream_gaps_note_first_term(struct bridge *bridge, const struct session *session)
{
    struct link *link = session->link;
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    struct link_streams *streams = &link->topics.streams;
    review_start(bridge, link);
    uint64_t sent_until = positions_sent_until(&checkpoint->positions);
    if (sent_until != 0 || session->topics.heard.patterns.count == 0 || !has_live_rule(link)) {
        streams->resumed_stamp = sent_until;
    } else if (streams->resumed_stamp == 0) {
        /* No position and no crash is known, so the gap may reach back to the last break. */
        streams->resumed_stamp = wall_between((struct wall){ 0 }, bridge->now.wall) -
                                 instant_between(checkpoint->break_at, bridge->now.mono);
    }
    /* This is the last question, since the checkpoints of this term will empty the siblings' logs. */
    if (streams->lacks_until != 0) {
        ask_siblings(bridge, link);
    }
}

/* The oldest entry if it has arrived before that time; else NULL. */
static const struct stream_entry *
find_older(const struct link *link, struct instant until)
{
    const struct stream_entry *oldest =
        LIST_FIRST(struct stream_entry, &link->topics.streams.log.entries, in_log);
    return oldest != NULL && oldest->publication->arrived_at.ns < until.ns ? oldest : NULL;
}

bool
stream_gaps_awaits_sibling(const struct bridge *bridge, const struct link *link)
{
    struct instant now = bridge->now.mono;
    return stream_gaps_prefers_sibling(bridge, link) &&
           !instant_reached(link->topics.streams.waits_until, now) &&
           find_older(link, (struct instant){ now.ns - min_u64(now.ns, WAITING_AGE_MAX_NS) }) ==
               NULL;
}

/* A new process of a sibling lacks what the previous one has left to us, despite a handover. false: it has to be told again. */
static bool
tell_left(struct bridge *bridge, const struct link *link)
{
    const struct stream_entry *left = find_older(link, link->topics.streams.left_until);
    return left == NULL || send_note(bridge, link, NOTE_LEFT, 0,
                               instant_between(left->publication->arrived_at, bridge->now.mono));
}

static bool
has_session(const struct link *link)
{
    LINK_EACH_SESSION (link, session) {
        if (session_is_established(session) && session_is_enabled(session)) {
            return true;
        }
    }
    return false;
}

static void
answer_lack(struct bridge *bridge, struct link *link, uint64_t token, uint64_t age_ns)
{
    struct link_streams *streams = &link->topics.streams;
    struct instant now = bridge->now.mono;
    const struct instant until = { now.ns - min_u64(now.ns, age_ns) };
    /* Entries that have reached their age limit are counted by the next review. */
    if (age_ns >= PUBLICATION_WAIT_MAX_NS || find_older(link, until) == NULL) {
        if (streams->lacks_until == 0) {
            (void)send_note(bridge, link, NOTE_COVERED, token, 0);
        }
        return;
    }
    /* If that sibling serves next, its positions cover these entries although nobody has sent them. */
    if (streams_active_readers(link) == 0) {
        streams->skipped_until.ns = max_u64(streams->skipped_until.ns, until.ns);
    }
    /* A partner does not change to a session that is degraded too. */
    bool is_degraded = streams->lacks_until != 0 || streams->leaves_lapse ||
                       bridge->health.defers || link->topics.yields;
    if (!is_degraded && !streams_is_disabled(link)) {
        (void)send_note(bridge, link, has_session(link) ? NOTE_WAIT : NOTE_WAIT_UNLINKED, token, 0);
    }
}

static void
note_idle(struct idle_exporter *idle, uint64_t term, uint64_t sent_count, struct instant now)
{
    if (idle->term != term || idle->sent_count != sent_count) {
        *idle = (struct idle_exporter){ .term = term, .sent_count = sent_count, .since = now };
    }
    idle->heard_at = now;
}

/* An answer goes to all siblings, so its token has to be ours. */
static void
take_note(struct bridge *bridge, struct link *link, struct cursor cursor)
{
    struct link_streams *streams = &link->topics.streams;
    uint8_t kind = cursor_u8(&cursor);
    uint64_t token = cursor_u64(&cursor);
    uint64_t age_ns = cursor_u64(&cursor);
    if (cursor.failed) {
        return;
    }
    if (kind == NOTE_LACKS) {
        answer_lack(bridge, link, token, age_ns);
    } else if ((kind == NOTE_WAIT || (kind == NOTE_WAIT_UNLINKED && !has_session(link))) &&
               token == streams->lacks_until) {
        streams->waits_until = instant_after(bridge->now.mono, 3 * TOPICS_REVIEW_NS);
    } else if (kind == NOTE_IDLE) {
        note_idle(&streams->idle, token, age_ns, bridge->now.mono);
    } else if (kind == NOTE_LEAVES) {
        streams->left_until = bridge->now.mono;
    } else if (kind == NOTE_COVERED && token == streams->lacks_until) {
        streams->lacks_until = 0;
        topics_wake(bridge);
    } else if (kind == NOTE_LEFT &&
               age_ns > instant_between(bridge->started_at, bridge->now.mono) &&
               gap_list_newest(&link->topics).noticed_at.ns < bridge->topics.joined_at.ns) {
        /* The handover closes a gap that ends exactly at the join, so this one ends later. */
        streams->lacks_until = wall_between((struct wall){ 0 }, bridge->now.wall) + 1;
        ask_siblings(bridge, link);
        topics_wake(bridge);
    }
}

/* A note is a u8 of enum note_kind, a u64 that an answer repeats, and an age in ns as a u64. Its subject is the partner's federation. */
void
stream_gaps_receive_note(struct bridge *bridge, const struct sibling_note *note)
{
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->topics.sides[POLICY_EXPORT].accepts &&
            span_equal(link_federation(link), note->subject)) {
            take_note(bridge, link, cursor_over(note->bytes));
        }
    }
}

void
stream_gaps_review(struct bridge *bridge)
{
    struct coverage *coverage = &bridge->topics.coverage;
    if (!bridge->topics.knows_cluster || bridge->topics.exporting_count == 0) {
        return;
    }
    bool is_answered = instant_reached(coverage->answered_by, bridge->now.mono);
    bool has_told = true;
    BRIDGE_EACH_LINK (bridge, link) {
        struct link_streams *streams = &link->topics.streams;
        if (!link->topics.sides[POLICY_EXPORT].accepts) {
            continue;
        }
        has_told = (!coverage->has_new_sibling || tell_left(bridge, link)) && has_told;
        if (streams->books.waiting > 0 && streams_has_lost_carrier(link)) {
            (void)send_note(bridge, link, NOTE_IDLE, streams->served_term, streams->sent_count);
        }
        review_start(bridge, link);
        if (is_answered && stream_gaps_prefers_sibling(bridge, link)) {
            ask_siblings(bridge, link);
        } else if (is_answered && streams->lacks_until != 0 && streams->served_term != 0 &&
                   judge_handover(bridge, link) != FORMER_EXIT_UNKNOWN) {
            report_start(bridge, link);
        }
    }
    coverage->has_new_sibling = !has_told;
}
