/* SPDX-License-Identifier: Apache-2.0 */
/* keep_view.c - see keep_view.h. */
#include "bridge/topics/keep/keep_view.h"

#include "bridge/state/bridge_state.h"
#include "bridge/topics/keep/keep_gaps.h"

/* Progress is measured only while a backlog has a subscriber and is not live, and takes seconds. */
static bool
is_stuck(const struct kept_stream *stream, struct now now)
{
    const uint64_t measure_ns = 2 * SIBLINGS_HEARD_NS;
    return stream->drain_rate == 0 && stream->books.waiting >= stream->peak_waiting &&
           instant_between(stream->reader.wanted_since, now.mono) > measure_ns &&
           keep_oldest_age_ns(stream, now) > PUBLICATION_WAIT_MAX_NS + measure_ns;
}

bool
bridge_next_backlog(const struct bridge *bridge, uint32_t link, enum backlog_list which,
    struct now now, struct backlog_view *view)
{
    const struct link_topics *topics = &bridge_link(bridge, link)->topics;
    const struct list *all = which == BACKLOGS_PRESENT ? &topics->kept : &topics->former_kept;
    const struct list *at = view->cursor == NULL ? all : view->cursor;
    if (at->next == all) {
        return false;
    }
    const struct kept_stream *stream = CONTAINER_OF(at->next, const struct kept_stream, in_link);
    *view = (struct backlog_view){
        .cursor = at->next,
        .rule_id = stream->rule_id,
        .key = stream->key,
        .state = stream->state,
        .has_rule = stream->rule != POLICY_NO_RULE,
        .keeps = stream->consent_ns > 0,
        .has_answer = stream->consent_stamp != 0,
        .has_consent = stream->heard_consent_ns > 0,
        .is_stuck = is_stuck(stream, now),
        .is_only_copy = keep_gaps_is_only_copy(bridge, stream),
        .books = stream->books,
        .size = spool_size(&stream->spool),
        .size_max = stream->size_max,
        .oldest_ns = keep_oldest_age_ns(stream, now),
        .age_max_ns = keep_age_max_ns(stream),
        .peak_waiting = stream->peak_waiting,
        .drain_rate = stream->drain_rate,
        .restored_stamp = stream->restored_stamp,
        .restored_count = stream->restored_count,
        .settled_stamp = stream->settled_stamp,
        .blockers = &stream->blockers,
        .is_disk_slow = keep_is_disk_slow(&bridge->keep, now.mono),
        .disk_fault = keep_disk_fault(&bridge->keep, stream, now.mono),
    };
    return true;
}

struct keep_view
bridge_view_keep(const struct bridge *bridge)
{
    const struct bridge_keep *keep = &bridge->keep;
    return (struct keep_view){
        .has_store = keep->has_store,
        .has_backlogs = !list_empty(&keep->streams),
        .awaits_links = bridge->topics.policies_changed && !bridge->left,
        .is_exiting = keep->exit_by.ns != 0,
        .damaged_files = keep->damaged_files,
    };
}

const char *
keep_state_name(enum keep_state state)
{
    static const char *const names[] = {
        [KEEP_LIVE] = "live",
        [KEEP_CATCHING_UP] = "catching_up",
        [KEEP_NO_CONSENT] = "no_consent",
        [KEEP_NO_CARRIER] = "no_carrier",
        [KEEP_NO_SUBSCRIBER] = "no_subscriber",
        [KEEP_YIELDING] = "yielding",
    };
    return names[state];
}
