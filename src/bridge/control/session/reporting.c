/* SPDX-License-Identifier: Apache-2.0 */
/* reporting.c - see reporting.h. */
#include "bridge/control/session/reporting.h"

#include "bridge/state/bridge_state.h"

void
reporting_init(struct reporting *reporting, struct mem *mem)
{
    *reporting = (struct reporting){ .is_sent = false };
    arena_init(&reporting->received_memory, mem);
}

void
reporting_destroy(struct reporting *reporting)
{
    arena_destroy(&reporting->received_memory);
}

static bool
may_send(const struct bridge *bridge, const struct session *session)
{
    return link_session_is_greeted(&session->protocol) && session->protocol.far_synced &&
           session_is_enabled(session) && !bridge->stopping &&
           !session->reachability.is_congested &&
           policy_settings(link_policy(bridge, session->link))->report != POLICY_REPORT_NONE;
}

static bool
has_changed(const struct bridge *bridge, const struct session *session)
{
    const struct reporting *reporting = &session->reporting;
    return !reporting->is_sent ||
           reporting->sent_version != rib_report_version(bridge->rib, session->id);
}

static void
send_report(struct bridge *bridge, struct session *session)
{
    bool names = policy_settings(link_policy(bridge, session->link))->report == POLICY_REPORT_NAMES;
    struct link_report report;
    if (!rib_report(bridge->rib, session->id, names, &bridge->arena, &report)) {
        return;
    }
    buf_reset(&bridge->out);
    link_encode_report(&bridge->out, &report);
    bridge_send_composed(bridge, session->protocol.conn);
}

void
reporting_flush(struct bridge *bridge, struct session *session)
{
    struct reporting *reporting = &session->reporting;
    if (!instant_reached(reporting_deadline(bridge, session), bridge->now.mono)) {
        return;
    }
    send_report(bridge, session);
    reporting->is_sent = true;
    reporting->sent_version = rib_report_version(bridge->rib, session->id);
    reporting->next_at = instant_after(bridge->now.mono, session->protocol.config.keepalive_ns);
}

struct instant
reporting_deadline(const struct bridge *bridge, const struct session *session)
{
    return may_send(bridge, session) && has_changed(bridge, session) ? session->reporting.next_at
                                                                     : INSTANT_NEVER;
}

/* NULL: no memory. */
static const struct link_report_rule *
copy_rules(struct arena *arena, const struct link_report *report)
{
    struct link_report_rule *rules = arena_take(arena, (report->rule_count + 1) * sizeof(*rules));
    for (uint32_t i = 0; rules != NULL && i < report->rule_count; i++) {
        const struct link_report_rule *from = &report->rules[i];
        rules[i] = (struct link_report_rule){
            .reason = arena_copy(arena, from->reason),
            .rule = from->rule.size == 0 ? SPAN_NONE : arena_copy(arena, from->rule),
            .count = from->count,
        };
        bool whole =
            rules[i].reason.data != NULL && (from->rule.size == 0 || rules[i].rule.data != NULL);
        if (!whole) {
            return NULL;
        }
    }
    return rules;
}

void
reporting_receive(struct reporting *reporting, const struct link_report *report, struct instant now)
{
    struct arena *arena = &reporting->received_memory;
    reporting_clear(reporting);
    struct link_report_route *routes =
        arena_take(arena, (report->route_count + 1) * sizeof(*routes));
    const struct link_report_rule *rules = copy_rules(arena, report);
    if (routes == NULL || rules == NULL) {
        arena_reset(arena);
        return;
    }
    for (uint32_t i = 0; i < report->route_count; i++) {
        routes[i] = report->routes[i];
    }
    reporting->received = *report;
    reporting->received.rules = rules;
    reporting->received.routes = routes;
    reporting->received_at = now;
    reporting->is_received = true;
}

void
reporting_clear(struct reporting *reporting)
{
    reporting->is_received = false;
    reporting->received = (struct link_report){ 0 };
    arena_reset(&reporting->received_memory);
}

void
reporting_resend(struct reporting *reporting)
{
    reporting->is_sent = false;
    reporting->next_at = (struct instant){ 0 };
}

void
bridge_report_missed(struct bridge *bridge, uint32_t session, struct span name)
{
    if (rib_report_missed(bridge->rib, session, name)) {
        work_scheduler_request_full_pass(&bridge->scheduler);
    }
}

const struct link_report *
bridge_link_told(const struct bridge *bridge, uint32_t session, uint64_t *ago_ns)
{
    const struct reporting *reporting = &bridge_session(bridge, session)->reporting;
    if (!reporting->is_received) {
        return NULL;
    }
    *ago_ns = instant_between(reporting->received_at, bridge->now.mono);
    return &reporting->received;
}
