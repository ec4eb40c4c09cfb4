/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_report.c - why imports of a session are rejected now: counted by reason and rule as they come and go.
 *
 * An import remembers where it is counted, so that neither costs more with a large table. What no counter is free for is
 * in the total only. Texts are copies: rules live as long as their policy, counters longer.
 */
#include <assert.h>

#include "base/check.h"
#include "bridge/rib/rib_state.h"

#define NOT_COUNTED UINT8_MAX

static_assert(LINK_REPORT_RULES_MAX < NOT_COUNTED, "a counter has a number of its own");

static bool
is_for(const struct rib_rejection *counter, enum prune_reason reason, struct span rule)
{
    return counter->count > 0 && counter->reason == reason && span_equal(counter->rule, rule);
}

static void
drop_rule(struct rib *rib, struct rib_rejection *counter)
{
    mem_give_copy(rib->config.mem, counter->rule);
    counter->rule = SPAN_NONE;
}

/* The one of its reason and rule, or a free one made so; NOT_COUNTED: there is none. */
static uint8_t
find_counter(struct rib *rib, const struct rib_import *import)
{
    struct rib_reporting *reporting = &rib_session_at(rib, import->session)->reporting;
    const struct span rule = rib_import_rule_id(rib, import);
    uint8_t unused = NOT_COUNTED;
    for (uint8_t i = 0; i < LINK_REPORT_RULES_MAX; i++) {
        if (is_for(&reporting->counters[i], import->reason, rule)) {
            return i;
        }
        unused = unused == NOT_COUNTED && reporting->counters[i].count == 0 ? i : unused;
    }
    if (unused == NOT_COUNTED) {
        return NOT_COUNTED;
    }
    struct rib_rejection *counter = &reporting->counters[unused];
    counter->reason = import->reason;
    counter->rule = mem_copy(rib->config.mem, rule);
    return counter->rule.size == rule.size ? unused : NOT_COUNTED;
}

void
rib_report_rejected(struct rib *rib, struct rib_import *import)
{
    struct rib_reporting *reporting = &rib_session_at(rib, import->session)->reporting;
    import->counter = find_counter(rib, import);
    import->is_missed = false;
    reporting->changes++;
    if (import->counter != NOT_COUNTED) {
        reporting->counters[import->counter].count++;
    }
    if (!import->blocked) {
        list_push(&reporting->rejected, &import->in_offer);
    }
}

void
rib_report_gone(struct rib *rib, struct rib_import *import)
{
    struct rib_reporting *reporting = &rib_session_at(rib, import->session)->reporting;
    reporting->changes++;
    if (!import->blocked) {
        list_remove(&import->in_offer);
    }
    if (import->counter == NOT_COUNTED) {
        return;
    }
    struct rib_rejection *counter = &reporting->counters[import->counter];
    CHECK(counter->count > 0);
    counter->count--;
    if (counter->count == 0) {
        drop_rule(rib, counter);
    }
}

bool
rib_report_missed(struct rib *rib, uint32_t session, struct span name)
{
    struct rib_reporting *reporting = &rib_session_at(rib, session)->reporting;
    const uint64_t changes = reporting->changes;
    LIST_EACH (struct rib_import, import, &reporting->rejected, in_offer) {
        if (!import->is_missed && span_equal(identity_name(import->in.identity), name)) {
            /* Missed imports go to the front of the list, where a report begins. */
            list_remove(&import->in_offer);
            list_push(reporting->rejected.next, &import->in_offer);
            import->is_missed = true;
            reporting->changes++;
        }
    }
    return reporting->changes != changes;
}

void
rib_report_destroy(struct rib *rib, struct rib_session *session)
{
    for (uint32_t i = 0; i < LINK_REPORT_RULES_MAX; i++) {
        drop_rule(rib, &session->reporting.counters[i]);
    }
}

uint64_t
rib_report_version(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->reporting.changes;
}

static void
fill_rules(const struct rib_reporting *reporting, struct link_report_rule *rules, uint8_t *indexes,
    struct link_report *report)
{
    for (uint32_t i = 0; i < LINK_REPORT_RULES_MAX; i++) {
        const struct rib_rejection *counter = &reporting->counters[i];
        if (counter->count > 0) {
            indexes[i] = (uint8_t)report->rule_count;
            rules[report->rule_count++] = (struct link_report_rule){
                .reason = span_from_text(prune_reason_name(counter->reason)),
                .rule = counter->rule,
                .count = counter->count,
            };
        }
    }
    report->rules = rules;
}

static void
fill_routes(const struct rib_reporting *reporting, struct link_report_route *routes,
    const uint8_t *indexes, bool names, struct link_report *report)
{
    uint32_t seen = 0;
    LIST_EACH (const struct rib_import, import, &reporting->rejected, in_offer) {
        if (seen++ == LINK_REPORT_ROUTES_MAX || (!names && !import->is_missed)) {
            break;
        }
        if (import->counter != NOT_COUNTED) {
            routes[report->route_count++] = (struct link_report_route){
                .route_id = import->route_id,
                .rule = indexes[import->counter],
            };
        }
    }
    report->routes = routes;
}

bool
rib_report(const struct rib *rib, uint32_t session, bool names, struct arena *arena,
    struct link_report *report)
{
    const struct rib_reporting *reporting = &rib_session_at(rib, session)->reporting;
    uint8_t indexes[LINK_REPORT_RULES_MAX] = { 0 };
    struct link_report_rule *rules =
        arena_take(arena, LINK_REPORT_RULES_MAX * sizeof(struct link_report_rule));
    struct link_report_route *routes =
        arena_take(arena, LINK_REPORT_ROUTES_MAX * sizeof(struct link_report_route));
    if (rules == NULL || routes == NULL) {
        return false;
    }
    *report = (struct link_report){
        .accepted = rib_session_at(rib, session)->counts.imports_accepted,
        .rejected = rib_session_at(rib, session)->counts.imports_rejected,
    };
    fill_rules(reporting, rules, indexes, report);
    fill_routes(reporting, routes, indexes, names, report);
    return true;
}
