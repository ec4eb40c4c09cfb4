/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prunes.c - see prunes.h.
 *
 * A sibling's late marks can move a prune. So a function's reports alternate between prune and
 * return, and the moved prune is not reported again.
 */
#include "admin/stability/prunes.h"

struct reporting {
    const struct record *record;
    struct record_subject *subject;
    struct bridge *bridge;
    bool is_lost;
};

/* `loss_ms` is of this process only, so the marks tell of the losses that earlier ones and siblings have seen. */
static bool
has_loss_after(const struct record_subject *subject, int64_t at_ms)
{
    for (uint32_t i = subject->mark_count; i-- > 0 && subject->marks[i].at_ms > at_ms;) {
        if (subject->marks[i].state.is_gone) {
            return true;
        }
    }
    return subject->loss_ms > at_ms;
}

struct rib_event
prunes_describe(
    const struct record_subject *subject, const struct period *outage, enum rib_event_kind kind)
{
    bool is_prune = kind == RIB_EVENT_PRUNED;
    /* The subject has only the texts of its last loss. */
    bool is_last = is_prune && (outage->is_open || !has_loss_after(subject, outage->until_ms));
    return (struct rib_event){
        .at = { (is_prune ? outage->pruned_ms : outage->until_ms) * (int64_t)MS_NS },
        .kind = kind,
        .session = subject->link->is_configured ? subject->link->index : SESSION_NONE,
        .direction = subject->key.kind == RECORD_IMPORT ? POLICY_IMPORT : POLICY_EXPORT,
        .reason = (enum prune_reason)outage->state.reason,
        .function = subject->source,
        .rule_id = is_last ? subject->rule : SPAN_NONE,
        .age_ns =
            (uint64_t)(is_prune ? outage->held_ms : outage->until_ms - outage->since_ms) * MS_NS,
        .renamed_to = is_last && outage->state.reason == PRUNE_POLICY_REJECTED ? subject->renamed_to
                                                                               : SPAN_NONE,
        .passed_as = subject->key.name,
        .version = subject->key.version,
        .party = outage->state.party,
    };
}

static void
report(const struct reporting *reporting, const struct period *outage, enum rib_event_kind kind)
{
    struct record_link *link = reporting->subject->link;
    const struct rib_event event = prunes_describe(reporting->subject, outage, kind);
    reporting->subject->reported_ms = event.at.ns / (int64_t)MS_NS;
    if (reporting->subject->reported_ms >= reporting->record->started_ms) {
        (*(kind == RIB_EVENT_PRUNED ? &link->prunes[event.reason] : &link->returns))++;
    }
    if (link->is_configured) {
        bridge_restore_function_event(reporting->bridge, &event);
    }
}

static void
report_period(void *owner, const struct period *period)
{
    struct reporting *reporting = owner;
    struct record_subject *subject = reporting->subject;
    if (!period->state.is_gone || (!period->is_open && period->until_ms <= subject->reported_ms)) {
        return;
    }
    if (!subject->is_reported_lost && period->pruned_ms > subject->reported_ms) {
        report(reporting, period, RIB_EVENT_PRUNED);
    }
    if (period->has_returned) {
        report(reporting, period, RIB_EVENT_RETURNED);
    }
    subject->reported_ms =
        period->is_open ? later_ms(subject->reported_ms, period->pruned_ms) : period->until_ms;
    subject->is_reported_lost = reporting->is_lost = period->is_open;
}

/* Whether a running witness disagrees with the result, so that a change of the link can alter it. */
static bool
is_undecided(const struct record *record, const struct record_subject *subject)
{
    uint64_t unread = record->live;
    for (uint32_t i = subject->mark_count; unread != 0 && i-- > 0;) {
        const struct record_mark *mark = &subject->marks[i];
        if ((unread >> mark->witness & 1) != 0 &&
            mark->state.is_gone != subject->is_reported_lost) {
            return true;
        }
        unread &= ~(UINT64_C(1) << mark->witness);
    }
    return false;
}

void
prunes_report(struct record *record, struct record_subject *subject, struct bridge *bridge)
{
    struct reporting reporting = { record, subject, bridge, false };
    list_remove(&subject->in_unreported);
    if (subject->key.kind == RECORD_LINK ||
        (subject->mark_count == 1 && !subject->is_reported_lost)) {
        return;
    }
    for (size_t i = 0; i < LINK_WINDOW_COUNT; i++) {
        subject->link->recent[i].expires_ms = 0;
    }
    /* A time in the future is from before the clock was set back. A loss that lasts is not reported again. */
    if (subject->reported_ms > record->now_ms && subject->is_reported_lost &&
        record_own_mark(record, subject).state.is_gone) {
        return;
    }
    subject->reported_ms = subject->reported_ms > record->now_ms
                               ? record->run_since_ms
                               : later_ms(subject->reported_ms, record->resumed_ms);
    timeline_walk(record, subject, (struct window){ subject->reported_ms, INT64_MAX },
        report_period, &reporting);
    subject->is_reported_lost = reporting.is_lost;
    if (is_undecided(record, subject)) {
        list_push(&subject->link->undecided, &subject->in_unreported);
    }
}

struct counting {
    struct recent_prunes *recent;
    struct window window;
    int64_t length_ms;
};

static void
count_period(void *owner, const struct period *period)
{
    const struct counting *counting = owner;
    struct recent_prunes *recent = counting->recent;
    if (period->state.is_gone && window_has(counting->window, period->pruned_ms)) {
        recent->counts[period->state.reason]++;
        recent->expires_ms =
            earlier_ms(recent->expires_ms, period->pruned_ms + counting->length_ms);
    }
}

static void
count_folds(const struct counting *counting, const struct record_subject *function)
{
    struct recent_prunes *recent = counting->recent;
    for (uint32_t i = 0; i < function->fold_count; i++) {
        const struct record_fold *fold = &function->folds[i];
        if (fold->time.since_ms < counting->window.since_ms) {
            continue;
        }
        for (uint32_t reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
            recent->counts[reason] += fold->prunes[reason];
        }
        recent->expires_ms =
            earlier_ms(recent->expires_ms, fold->time.since_ms + counting->length_ms);
    }
}

const uint64_t *
prunes_count_recent(struct record *record, struct record_link *link, enum link_window window)
{
    struct recent_prunes *recent = &link->recent[window];
    if (window_has((struct window){ recent->counted_ms, recent->expires_ms }, record->now_ms)) {
        return recent->counts;
    }
    *recent = (struct recent_prunes){ .counted_ms = record->now_ms, .expires_ms = INT64_MAX };
    int64_t length_ms = (int64_t)(link_window_ns(window) / MS_NS);
    struct counting counting = { recent, { record->now_ms - length_ms, 0 }, length_ms };
    uint64_t cursor = 0;
    const struct record_subject *function;
    while ((function = map_scan(&link->functions, &cursor)) != NULL) {
        /* A prune counts once it is reported, since a sibling may still serve the function. */
        counting.window.until_ms = earlier_ms(function->reported_ms, record->now_ms) + 1;
        if (counting.window.until_ms > counting.window.since_ms) {
            timeline_walk(record, function, counting.window, count_period, &counting);
        }
        count_folds(&counting, function);
    }
    return recent->counts;
}
