/* SPDX-License-Identifier: Apache-2.0 */
/* admin_event_view.c - the events of the RIB and those of the bridge in one shape, for /v1/events and the database. */
#include "admin/views/admin_bridge.h"

const char *const admin_event_kinds[] = { "rejected", "pruned", "returned", "link", "call",
    "reload", "clock" };

struct admin_event
admin_event_of_function(const struct rib_event *event)
{
    return (struct admin_event){ .kind = event->kind,
        .function = event,
        .is = { .number = event->number,
            .at = event->at,
            .session = event->session,
            .reason = prune_reason_name(event->reason),
            .text = event->rule_reason,
            .direction = event->direction,
            .function = event->function,
            .rule = event->rule_id } };
}

static struct admin_event
view_function(const struct bridge *bridge, const struct rib_event *event)
{
    while (event != NULL && (!bridge_link_is_there(bridge, session_id_link(event->session)) ||
                                !rib_event_is_current(bridge_rib(bridge), event))) {
        event = rib_older_event(event);
    }
    if (event == NULL) {
        return (struct admin_event){ 0 };
    }
    return admin_event_of_function(event);
}

/* Reloads and the own clock have no link. */
static struct admin_event
view_other(const struct bridge *bridge, const struct bridge_event *event)
{
    while (event != NULL && event->session != SESSION_NONE &&
           !bridge_link_is_there(bridge, session_id_link(event->session))) {
        event = bridge_older_event(event);
    }
    return event == NULL
               ? (struct admin_event){ 0 }
               : (struct admin_event){ RIB_EVENT_KIND_COUNT + event->kind, *event, .other = event };
}

struct admin_event
admin_event_newest(const struct bridge *bridge, uint32_t kind)
{
    return kind < RIB_EVENT_KIND_COUNT
               ? view_function(
                     bridge, rib_newest_event(bridge_rib(bridge), (enum rib_event_kind)kind))
               : view_other(bridge, bridge_newest_event(bridge,
                                        (enum bridge_event_kind)(kind - RIB_EVENT_KIND_COUNT)));
}

struct admin_event
admin_event_older(const struct bridge *bridge, const struct admin_event *event)
{
    return event->function != NULL ? view_function(bridge, rib_older_event(event->function))
                                   : view_other(bridge, bridge_older_event(event->other));
}

struct bridge_event
admin_event_after_drop(const struct bridge *bridge, uint32_t kind, uint32_t session)
{
    if (kind >= RIB_EVENT_KIND_COUNT) {
        const struct bridge_event *event = bridge_first_event_after_drop(
            bridge, (enum bridge_event_kind)(kind - RIB_EVENT_KIND_COUNT), session);
        return event == NULL ? (struct bridge_event){ .number = 0 } : *event;
    }
    const struct rib_event *event = session == SESSION_NONE
                                        ? NULL
                                        : rib_first_event_after_drop(bridge_rib(bridge),
                                              (enum rib_event_kind)kind, session_id_link(session));
    return event == NULL ? (struct bridge_event){ .number = 0 } : admin_event_of_function(event).is;
}
