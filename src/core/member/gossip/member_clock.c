/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_clock.c - wall clocks: a step of our own, and what those of the other nodes show.
 *
 * Advertisements carry their advertiser's time. Their age is found with what that node's own STATUS says of its clock;
 * nobody's word about another node's clock counts.
 */
#include "core/member/member_state.h"

/* Slower than that, a clock is being adjusted and not set. */
#define CLOCK_STEP_NS ((int64_t)SEC_NS)

/* This process was paused if its STATUS timer is so late. */
#define PAUSE_NS SEC_NS

/* The time to read what has arrived during a pause. */
#define BACKLOG_NS (250 * MS_NS)

/* The time that peers get to answer the STATUS which follows the backlog. */
#define ANSWER_NS (500 * MS_NS)

#define STALLED_AFTER_NS (3 * MEMBER_STATUS_NS)

static uint64_t
size_of(int64_t offset_ns)
{
    return offset_ns < 0 ? -(uint64_t)offset_ns : (uint64_t)offset_ns;
}

/* What we advertised carries the time before the step, by which servers of the reference judge it. */
static void
note_step(struct member *member, int64_t step_ns)
{
    member->stats.clock_steps++;
    member_tell_all_again(member);
    LOG_WARN(member->log, "clock.stepped", LOG_TEXT("direction", step_ns < 0 ? "back" : "forward"),
        LOG_MS("step_ms", size_of(step_ns)),
        LOG_TEXT("advice", "the machine's clock was set; functions and links stay. If it happens "
                           "again, look at its time service (NTP)"));
}

/* Only one pause is kept. A longer one can make messages seem newer by more, so a short one does not replace it while it matters. */
static void
note_pause(struct member *member, struct instant began_at)
{
    const struct instant now = member->now->mono;
    bool continues_last = member->backlog_until.ns != 0 &&
                          instant_between(member->backlog_until, began_at) < ANSWER_NS;
    if (!continues_last) {
        if (instant_between(member->backlog_until, now) < STALLED_AFTER_NS &&
            instant_between(began_at, now) <
                instant_between(member->paused_at, member->backlog_until)) {
            return;
        }
        member->paused_at = began_at;
    }
    member->backlog_until = instant_after(now, BACKLOG_NS);
}

bool
member_watch_clock(struct member *member)
{
    struct now before = member->before;
    member->before = *member->now;
    if (!member->started) {
        return false;
    }
    uint64_t passed_ns = instant_between(before.mono, member->now->mono);
    int64_t step_ns = member->now->wall.ns - before.wall.ns - (int64_t)passed_ns;
    if (step_ns > CLOCK_STEP_NS || step_ns < -CLOCK_STEP_NS) {
        note_step(member, step_ns);
    }
    /* A changed STATUS sets the timer back, which is no sign of a pause. */
    uint64_t late_ns =
        member->status_changed ? 0 : instant_between(member->status_at, member->now->mono);
    if (passed_ns > PAUSE_NS + MEMBER_STATUS_NS || (passed_ns > PAUSE_NS && late_ns > PAUSE_NS)) {
        note_pause(member, before.mono);
    }
    return passed_ns >= MEMBER_REFRESH_NS / 2;
}

bool
member_reads_backlog(const struct member *member)
{
    return !instant_reached(member->backlog_until, member->now->mono);
}

bool
member_was_paused(const struct member *member, struct instant from, struct instant until)
{
    const struct instant start = from.ns > member->paused_at.ns ? from : member->paused_at;
    return 2 * instant_between(start, instant_earlier(until, member->backlog_until)) >
           instant_between(from, until);
}

struct instant
member_stall_threshold(const struct member *member, struct instant now)
{
    const struct instant since = { now.ns < STALLED_AFTER_NS ? 0 : now.ns - STALLED_AFTER_NS };
    /* A message of the backlog may be as old as the pause. It stops counting once live peers have had time to answer. */
    bool is_in_pause = member->paused_at.ns < since.ns && since.ns < member->backlog_until.ns;
    return is_in_pause && instant_between(member->backlog_until, now) >= ANSWER_NS
               ? member->backlog_until
               : since;
}

/* A server whose clock was set back refreshes no function or service until the clock has caught up. Other servers keep them meanwhile. */
static void
prolong_entries(struct member *member, const struct roster_node *node, struct wall clock)
{
    const struct catalog_hearing hearing = { .at = member->now->mono, .clock = clock };
    catalog_prolong(member->catalog, peer_text_span(&node->url), &hearing);
    items_prolong_services(member->items, peer_text_span(&node->url), &hearing);
}

/* A connection that recovers brings the messages of its silence at once. Their old times say nothing about the clock. */
static bool
has_waited_on_path(struct roster_node *node, struct wall shown, struct now now)
{
    struct roster_clock *clock = &node->clock;
    if (instant_between(clock->noted_at, now.mono) > 2 * MEMBER_STATUS_NS &&
        clock->backlog_until.ns <= clock->noted_at.ns) {
        clock->backlog_until = instant_after(now.mono, BACKLOG_NS);
    }
    return !instant_reached(clock->backlog_until, now.mono) &&
           shown.ns < roster_clock(node, now).ns - CLOCK_STEP_NS;
}

void
member_note_clock(struct member *member, struct roster_node *node, const struct status *status)
{
    struct roster_clock *clock = &node->clock;
    /* A STATUS that has waited during our pause shows an old time. */
    if (clock->count > 0 && (member_reads_backlog(member) ||
                                has_waited_on_path(node, status->timestamp, *member->now))) {
        return;
    }
    clock->noted_at = member->now->mono;
    uint64_t count = clock->count;
    roster_note_clock(node, status->timestamp, member->now->mono);
    if (count > 0 && clock->count > count) {
        int64_t step_ns = clock->ahead_ns[count % 2] - clock->ahead_ns[(count + 1) % 2];
        sending_note_clock(member, node, status->instance_id,
            status->timestamp.ns - member->now->wall.ns, step_ns);
        if (status->serial && step_ns < -(int64_t)STALLED_AFTER_NS) {
            prolong_entries(member, node, status->timestamp);
        }
    }
    int64_t offset_ns = roster_clock_offset(node, *member->now);
    if (size_of(offset_ns) < ROSTER_CLOCK_OFFSET_MAX_NS / 2) {
        clock->warned_ns = 0;
    }
    if (!roster_clock_differs(node, *member->now) ||
        size_of(offset_ns - clock->warned_ns) <= ROSTER_CLOCK_OFFSET_MAX_NS) {
        return;
    }
    clock->warned_ns = offset_ns;
    LOG_WARN(member->log, "peer.clock_offset", LOG_SPAN("peer", peer_text_span(&node->url)),
        LOG_TEXT("its_clock", offset_ns < 0 ? "behind" : "ahead"),
        LOG_MS("offset_ms", size_of(offset_ns)),
        LOG_TEXT("advice", "set the clocks of both nodes (NTP): MPREG servers do not see functions "
                           "of a node whose clock is behind"));
}
