/* SPDX-License-Identifier: Apache-2.0 */
/* recorder.c - the marks of links, and the schedule of all evaluations. */
#include "admin/stability/recorder.h"

#include <stdlib.h>

#include "admin/stability/prunes.h"
#include "host/link/link_remedy.h"

/* The steps of one change, such as the withdrawals of a function's versions, end within this time. */
#define DELAY_MS 100

/* After a link comes up, the tables of a partner or hub that has just started may still grow. */
#define SETTLE_MS 5000

/* Nothing tells when a function that the record lacks goes, so its link's loss grows in these steps. */
#define LOSS_STEP_MS 60000

/* Evaluations in one poll; they take about a microsecond each. */
#define WORK_MAX 256

static void
touch_functions(struct recorder *recorder, const struct record_link *link)
{
    size_t cursor = 0;
    for (struct record_subject *subject; (subject = map_next(&link->functions, &cursor)) != NULL;) {
        recorder_touch(recorder, subject);
    }
}

/* A refused certificate counts against the bridge that refuses it, and any other break against the path. */
static struct record_state
state_of_break(const struct link_availability *seen)
{
    if (!conn_cause_is_distrust(seen->cause)) {
        return RECORD_STATE(PRUNE_LINK_DOWN, PATH);
    }
    return seen->ended_far || seen->cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER
               ? RECORD_STATE(PRUNE_LINK_DOWN, PARTNER_BRIDGE)
               : RECORD_STATE(PRUNE_LINK_DOWN, BRIDGE);
}

static struct record_state
state_of(const struct link_availability *seen, struct record_state before, bool is_starting)
{
    switch (seen->service) {
    case LINK_SERVES:
        return RECORD_STATE(RECORD_UP, NONE);
    case LINK_SYNCS:
        return before.reason == RECORD_UP ? RECORD_STATE(PRUNE_LINK_DOWN, PATH) : before;
    case LINK_STALLS:
        return RECORD_STATE(RECORD_STALLED, PATH);
    case LINK_BROKEN:
        /* The time until the next dial belongs to the start, or to the command that has ended. */
        return is_starting ? before : state_of_break(seen);
    case LINK_PARTNER_STOPPED:
        return RECORD_STATE(RECORD_PARTNER_STOPPED, PARTNER_BRIDGE);
    case LINK_PARTNER_CLOSED:
        return RECORD_STATE(RECORD_PARTNER_CLOSED, PARTNER_BRIDGE);
    case LINK_CLOSED_HERE:
        return RECORD_STATE(PRUNE_OPERATOR, BRIDGE);
    case LINK_OVER_LIMIT:
        return RECORD_STATE(PRUNE_LIMIT_EXCEEDED, BRIDGE);
    case LINK_CUT_OFF:
        return is_starting && before.reason == RECORD_BRIDGE_DOWN
                   ? before
                   : RECORD_STATE(RECORD_CUT_OFF, BRIDGE);
    case LINK_STOPS_HERE:
        break;
    }
    return RECORD_STATE(RECORD_BRIDGE_DOWN, BRIDGE);
}

static void
poll_link(struct recorder *recorder, struct record_link *link, const struct link_availability *seen,
    struct record_state if_new)
{
    struct record *record = recorder->record;
    const struct record_state last = record_own_mark(record, link->subject).state;
    bool is_new = last.reason == RECORD_ABSENT;
    const struct record_state before = is_new ? if_new : last;
    link->opened_ms =
        is_new || seen->service == LINK_CLOSED_HERE ? record->now_ms : link->opened_ms;
    bool is_starting = before.party == RECORD_PARTY_BRIDGE &&
                       record->now_ms - later_ms(link->opened_ms, record->started_ms) <
                           (int64_t)(BRIDGE_STARTUP_NS / MS_NS);
    /* After a host's network has returned, its links work before the cluster's connections do. */
    bool stays_cut_off = before.reason == RECORD_CUT_OFF && recorder->is_cluster_unreachable;
    const struct record_state state = stays_cut_off ? before : state_of(seen, before, is_starting);
    bool was_up = before.reason == RECORD_UP;
    bool is_up = state.reason == RECORD_UP;
    record_note(record, link->subject, state,
        record->now_ms - (was_up ? (int64_t)(seen->lost_ns / MS_NS) : 0));
    recorder->has_news |= was_up && !is_up;
    if (link->has_overflowed && link->subject->lost.until_ms <= record->now_ms + RECORD_PAUSE_MS) {
        record_note_loss(record, link->subject,
            (struct window){ record->now_ms, record->now_ms + LOSS_STEP_MS });
    }
    if (is_up && !was_up && before.reason != RECORD_STALLED) {
        link->up_ms = record->now_ms;
        link->is_settled = false;
        touch_functions(recorder, link);
    } else if (is_up && !link->is_settled && llabs(record->now_ms - link->up_ms) >= SETTLE_MS) {
        link->is_settled = true;
        touch_functions(recorder, link);
    }
}

/* `if_new` explains the time until a new link connects: a start, or the reload that added it. */
static void
poll_links(struct recorder *recorder, struct record_state if_new)
{
    struct record *record = recorder->record;
    const struct bridge *bridge = recorder->bridge;
    bool has_cluster_changed =
        recorder->is_cluster_unreachable != bridge_cluster_is_unreachable(bridge) ||
        recorder->lacks_callers != bridge_lacks_callers(bridge);
    recorder->lacks_callers = bridge_lacks_callers(bridge);
    recorder->is_cluster_unreachable = bridge_cluster_is_unreachable(bridge);
    recorder->link_changes = bridge_link_changes(bridge);
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        link->is_configured = false;
    }
    for (uint32_t i = 0; i < bridge_link_count(bridge); i++) {
        if (!bridge_link_is_there(bridge, i)) {
            continue;
        }
        const struct link_availability seen = bridge_link_availability(bridge, i);
        struct record_subject *subject =
            record_ensure(record, &(struct record_key){ .link = seen.name });
        if (subject != NULL) {
            subject->link->is_configured = true;
            subject->link->index = i;
            poll_link(recorder, subject->link, &seen, if_new);
        }
    }
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        bool is_removed = !link->is_configured &&
                          record_own_mark(record, link->subject).state.reason != RECORD_ABSENT;
        if (is_removed) {
            record_note(record, link->subject, RECORD_STATE(RECORD_ABSENT, NONE), record->now_ms);
        }
        if (is_removed || has_cluster_changed) {
            touch_functions(recorder, link);
        }
    }
}

/* false: nothing can be reported now. */
static bool
report_next(struct recorder *recorder)
{
    struct record *record = recorder->record;
    struct record_subject *subject =
        LIST_FIRST(struct record_subject, &record->unreported, in_unreported);
    if (subject == NULL || recorder->awaits_siblings) {
        return false;
    }
    if (!list_empty(&subject->in_touched)) {
        list_remove(&subject->in_unreported); /* its evaluation queues it again */
        return true;
    }
    prunes_report(record, subject, recorder->bridge);
    if (subject->mark_count > 0 && subject->marks[subject->mark_count - 1].at_ms > record->now_ms) {
        list_move(&recorder->postponed, &subject->in_unreported);
    }
    return true;
}

static void
work(struct recorder *recorder, struct now now, int64_t delay_ms)
{
    struct record *record = recorder->record;
    bool is_round = instant_reached(recorder->round_due, now.mono);
    record_set_time(record, now);
    bool has_new_callers = recorder->lacks_callers && !bridge_lacks_callers(recorder->bridge);
    if (is_round || has_new_callers ||
        recorder->link_changes != bridge_link_changes(recorder->bridge)) {
        poll_links(recorder, RECORD_STATE(PRUNE_OPERATOR, BRIDGE));
    }
    if (is_round) {
        recorder->round_due = instant_after(now.mono, SEC_NS);
        list_move_all(&record->unreported, &recorder->postponed);
    }
    if (instant_reached(recorder->expiry_due, now.mono)) {
        recorder->expiry_due = instant_after(now.mono, RECORD_DAY_MS * MS_NS);
        record_expire(record);
    }
    int done = 0;
    while (done < WORK_MAX &&
           (recorder_evaluate_next(recorder, record->now_ms - delay_ms) || report_next(recorder))) {
        done++;
    }
    bool is_waiting = !list_empty(&recorder->touched) || !list_empty(&recorder->versions);
    recorder->due = done == WORK_MAX ? now.mono
                    : is_waiting     ? instant_after(now.mono, DELAY_MS * MS_NS)
                                     : recorder->round_due;
}

void
recorder_poll(struct recorder *recorder, struct now now)
{
    if (instant_reached(recorder->due, now.mono) ||
        recorder->link_changes != bridge_link_changes(recorder->bridge)) {
        work(recorder, now, DELAY_MS);
    }
}

void
recorder_refresh(struct recorder *recorder, struct now now)
{
    work(recorder, now, 0);
}

void
recorder_start(
    struct recorder *recorder, struct record *record, struct bridge *bridge, struct now now)
{
    *recorder = (struct recorder){ .record = record, .bridge = bridge };
    list_init(&recorder->touched);
    list_init(&recorder->versions);
    list_init(&recorder->postponed);
    record_set_time(record, now);
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        if (record_own_mark(record, link->subject).state.reason != RECORD_ABSENT) {
            record_note(
                record, link->subject, RECORD_STATE(RECORD_BRIDGE_DOWN, BRIDGE), record->now_ms);
        }
    }
    poll_links(recorder, RECORD_STATE(RECORD_BRIDGE_DOWN, BRIDGE));
    bridge_observe_functions(bridge, recorder_observer(recorder));
}

void
recorder_stop(struct recorder *recorder)
{
    if (recorder->record != NULL) {
        bridge_observe_functions(recorder->bridge, (struct rib_observer){ .owner = NULL });
        recorder_drop_versions(recorder);
        list_clear(&recorder->touched);
        list_clear(&recorder->postponed);
    }
}
