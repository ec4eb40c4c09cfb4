/* SPDX-License-Identifier: Apache-2.0 */
/* past_events.c - see past_events.h. */
#include "admin/stability/past_events.h"

struct past_event
past_events_pop(struct past_events *past)
{
    struct past_event *heap = past->events;
    const struct past_event oldest = heap[0];
    const struct past_event last = heap[--past->count];
    size_t at = 0;
    for (size_t child = 1; child < past->count; at = child, child = 2 * at + 1) {
        child += child + 1 < past->count && heap[child + 1].at_ms < heap[child].at_ms;
        if (heap[child].at_ms >= last.at_ms) {
            break;
        }
        heap[at] = heap[child];
    }
    heap[at] = last;
    return oldest;
}

void
past_events_offer(struct past_events *past, const struct past_event *event)
{
    if (past->count == past->limit) {
        past->has_more = true;
        if (past->limit == 0 || event->at_ms <= past->events[0].at_ms) {
            return;
        }
        (void)past_events_pop(past);
    }
    size_t at = past->count++;
    for (; at > 0 && past->events[(at - 1) / 2].at_ms > event->at_ms; at = (at - 1) / 2) {
        past->events[at] = past->events[(at - 1) / 2];
    }
    past->events[at] = *event;
}

static void
offer_outage(void *owner, const struct period *period)
{
    struct past_events *past = owner;
    if (!period->state.is_gone ||
        (past->reason.size > 0 &&
            !span_is(past->reason, record_reason_name(period->state.reason)))) {
        return;
    }
    if (past->kinds[RIB_EVENT_PRUNED] && window_has(past->window, period->pruned_ms)) {
        past_events_offer(past,
            &(struct past_event){ period->pruned_ms, RIB_EVENT_PRUNED, *period, past->position });
    }
    if (past->kinds[RIB_EVENT_RETURNED] && period->has_returned &&
        window_has(past->window, period->until_ms)) {
        past_events_offer(past,
            &(struct past_event){ period->until_ms, RIB_EVENT_RETURNED, *period, past->position });
    }
}

bool
past_events_search(struct past_events *past, struct record *record)
{
    struct report_ref *position = &past->position;
    if (!past->is_in_link) {
        *position = (struct report_ref){ .link = LIST_NEXT(struct record_link, position->link,
                                             &record->links, in_all) };
        past->is_in_link = past->only == NULL || past->only == position->link;
        if (position->link == NULL ||
            !(past->kinds[RIB_EVENT_PRUNED] || past->kinds[RIB_EVENT_RETURNED])) {
            return false;
        }
        if (past->is_in_link) {
            gaps_add(&past->gaps, position->link->subject->lost);
        }
        return true;
    }
    uint64_t cursor = position->cursor;
    const struct record_subject *function = map_scan(&position->link->functions, &cursor);
    past->is_in_link = function != NULL;
    if (function != NULL &&
        (past->function.size == 0 || report_has_name(function, past->function) ||
            span_equal(function->renamed_to, past->function))) {
        position->id = record_subject_id(&function->key);
        gaps_add(&past->gaps, record_dropped_time(function));
        timeline_walk(record, function, past->window, offer_outage, past);
    }
    position->cursor = cursor;
    return true;
}
