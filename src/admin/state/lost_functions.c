/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_functions.c - the alert for a function that was called in the last hour and is gone.
 *
 * Once it is gone, its calls fail at the callers' nodes and never reach a bridge, so no count of failures shows it.
 */
#include <inttypes.h>

#include "admin/state/admin_state_parts.h"

/* A node that restarts is back within this time. */
#define LOST_FOR_NS (10 * SEC_NS)

/* Lost functions per link that get an alert of their own. Further ones share one alert. */
#define NAMED_MAX 5u

/* A link that is down or disabled explains the loss by itself. */
static bool
link_carries(const struct bridge *bridge, const struct usage_row *row)
{
    const struct bridge_link_stats link = bridge_link_stats(bridge, row->last_link);
    return !link.disabled && !link.drained && (link.state == LINK_UP || link.spare);
}

/* The far bridge names the rejected functions that its callers miss, unless its import policy has `report: none`. */
static bool
is_rejected_there(const struct bridge *bridge, const struct usage_row *row)
{
    uint64_t ago_ns = 0;
    const struct link_report *report = bridge_link_told(bridge, row->last_link, &ago_ns);
    bool found = false;
    for (uint32_t i = 0; report != NULL && i < report->route_count && !found; i++) {
        found = report->routes[i].route_id == row->route_id;
    }
    return found;
}

/* An import is not lost while another link, bridge or node provides its name. */
static bool
is_lost(struct admin_state *state, struct usage_row *row)
{
    struct bridge *bridge = state->admin->bridge;
    bool is_withdrawn = usage_is_withdrawn(&state->usage, row);
    return row->direction == POLICY_EXPORT
               ? is_withdrawn || is_rejected_there(bridge, row)
               : is_withdrawn && catalog_named(member_catalog(bridge_member(bridge)),
                                     row->key.function) == NULL;
}

/* The search takes time in a large table, so it is repeated only when the link's rejections have changed. */
static void
tell_far_side(struct bridge *bridge, struct usage_row *row)
{
    const struct rib *rib = bridge_rib(bridge);
    if (row->direction == POLICY_IMPORT &&
        row->reported != rib_report_version(rib, row->last_link)) {
        bridge_report_missed(bridge, row->last_link, row->key.link_function);
        row->reported = rib_report_version(rib, row->last_link);
    }
}

static const struct rib_event *
find_event(const struct rib *rib, const struct usage_row *row, enum rib_event_kind kind)
{
    struct span name = row->direction == POLICY_EXPORT ? row->key.function : row->key.link_function;
    const struct rib_event *event = rib_newest_event(rib, kind);
    while (event != NULL && (event->link != row->last_link || event->direction != row->direction ||
                                !span_equal(event->function, name))) {
        event = rib_older_event(event);
    }
    return event;
}

static void
add_cause(struct reason *message, const struct bridge *bridge, const struct usage_row *row)
{
    bool is_export = row->direction == POLICY_EXPORT;
    const struct rib_event *event = find_event(bridge_rib(bridge), row, RIB_EVENT_PRUNED);
    const struct rib_event *rejected = find_event(bridge_rib(bridge), row, RIB_EVENT_REJECTED);
    event =
        rejected != NULL && (event == NULL || rejected->number > event->number) ? rejected : event;
    if (!row->is_withdrawn) {
        reason_add(message, "the far side rejects it");
    } else if (event == NULL) {
        reason_add(message, "it is not advertised");
    } else if (event->renamed_to.size > 0) {
        reason_add(message, "renamed to %.*s", SPAN_ARGS(event->renamed_to));
    } else if (event->reason == PRUNE_WITHDRAWN) {
        reason_add(message, "withdrawn by %s", is_export ? "its node" : "the far side");
    } else if (event->reason == PRUNE_POLICY_REJECTED) {
        reason_add(message, "our %s policy rejects it", admin_bridge_direction(row->direction));
    } else {
        reason_add(message, "%s", prune_reason_name(event->reason));
    }
}

static void
raise_alert(struct admin_state *state, const struct usage_row *row, bool is_named, struct now now)
{
    struct reason subject;
    struct reason message;
    reason_set(&subject, "%.*s", SPAN_ARGS(row->key.link));
    reason_set(&message, "More than %u functions of link %s that were in use are gone", NAMED_MAX,
        subject.text);
    if (is_named) {
        reason_set(&message,
            "%s %.*s of link %s is gone after %" PRIu64 " calls in %" PRIu64 " min: ",
            row->direction == POLICY_EXPORT ? "Export" : "Import", SPAN_ARGS(row->key.function),
            subject.text, row->parent->total.calls,
            (now.mono.ns - row->parent->since_ns) / (60 * SEC_NS) + 1);
        add_cause(&message, state->admin->bridge, row);
        reason_add(&subject, ":%s:%.*s", admin_bridge_direction(row->direction),
            SPAN_ARGS(row->key.function));
    }
    const struct alert_fault fault = { .rule = SPAN("function-lost"),
        .subject = span_from_text(subject.text),
        .condition = "function_lost",
        .severity = "warning",
        .for_ns = LOST_FOR_NS,
        .message = message.text };
    alert_book_tell(&state->admin->alerts.book, &fault, now);
}

void
lost_functions_judge(struct admin_state *state, struct now now)
{
    struct bridge *bridge = state->admin->bridge;
    uint32_t counts[RIB_LINKS_MAX] = { 0 };
    LIST_EACH (at, &state->usage.all) {
        struct usage_row *row = CONTAINER_OF(at, struct usage_row, in_all);
        if (row->level == USAGE_ROUTE && row->key.is_routed &&
            bridge_link_is_there(bridge, row->last_link) && counts[row->last_link] <= NAMED_MAX &&
            is_lost(state, row) && usage_has_link(&state->usage, row) &&
            link_carries(bridge, row)) {
            raise_alert(state, row, counts[row->last_link]++ < NAMED_MAX, now);
            tell_far_side(bridge, row);
        }
    }
}

static void
restore_row(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    struct span text = columns[0].bytes;
    json_t *json = json_loadb((const char *)text.data, text.size, 0, NULL);
    const uint8_t *function = memmem(text.data, text.size, ",\"function\":", 12);
    const uint8_t *link_function = memmem(text.data, text.size, ",\"link_function\":", 17);
    const uint8_t *facts = memmem(text.data, text.size, ",\"facts\":", 9);
    struct call_record first = {
        .direction =
            span_is(stored_span(json, "direction"), "export") ? POLICY_EXPORT : POLICY_IMPORT,
        .started_at = { state->usage.saved.mono.ns - (uint64_t)columns[2].number * MS_NS },
    };
    if (function != NULL && link_function != NULL && facts != NULL && function < link_function &&
        stored_span(json, "link_function").size > 0 &&
        stored_link(state, stored_span(json, "link"), &first.link)) {
        const struct usage_key key = { .text = text,
            .names_size = (size_t)(facts - text.data),
            .function_size = (size_t)(link_function - text.data),
            .link_size = (size_t)(function - text.data),
            .link = stored_span(json, "link"),
            .function = stored_span(json, "function"),
            .link_function = stored_span(json, "link_function"),
            .is_routed = true };
        usage_restore(&state->usage, &first, &key, (uint64_t)columns[1].number,
            (uint64_t)columns[3].number * MS_NS);
    }
    json_decref(json);
}

void
lost_functions_restore(struct admin_state *state)
{
    state_read(state->disk, STATE_GET_RECENT_USAGE, restore_row, state);
}
