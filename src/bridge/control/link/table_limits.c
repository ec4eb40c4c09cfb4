/* SPDX-License-Identifier: Apache-2.0 */
/* table_limits.c - see table_limits.h. */
#include "bridge/control/link/table_limits.h"

#include "bridge/control/session/session_step.h"
#include "bridge/state/bridge_state.h"

/* A partner that has announced too much may try again after this time. */
#define RESTART_PAUSE_NS (60 * SEC_NS)

static struct span
describe_limit(enum policy_limit_kind kind)
{
    switch (kind) {
    case POLICY_LIMIT_FUNCTIONS:
        return SPAN("more functions were announced than import.limits allows");
    case POLICY_LIMIT_BYTES:
        return SPAN("the announcements need more memory than import.limits allows");
    }
    return SPAN_NONE;
}

static void
hold(struct bridge *bridge, struct link *link, enum policy_limit_kind kind, struct instant until)
{
    link->table_limits.is_held = true;
    link->table_limits.held_until = until;
    LINK_EACH_SESSION (link, session) {
        if (link_admin_is_open(session->admin)) {
            session_stop(
                bridge, session, LINK_ERROR_LIMIT, CONN_CAUSE_IMPORT_LIMIT, describe_limit(kind));
        }
    }
}

static void
release(struct bridge *bridge, struct link *link)
{
    link->table_limits.is_held = false;
    work_scheduler_request_full_pass(&bridge->scheduler);
    LINK_EACH_SESSION (link, session) {
        if (session_is_enabled(session)) {
            link_session_start(&session->protocol, bridge->now, &bridge->actions);
        }
    }
}

static void
check_limit(struct bridge *bridge, struct link *link, enum policy_limit_kind kind)
{
    bool was_exceeded = link->table_limits.is_exceeded[kind];
    link->table_limits.is_exceeded[kind] = rib_over_limit(bridge->rib, link->index, kind);
    if (!link->table_limits.is_exceeded[kind] || was_exceeded) {
        return;
    }
    const struct policy_table_limit *limit =
        &policy_settings(link_policy(bridge, link))->import_limits.table[kind];
    LOG_WARN(bridge->log, "link.limit", LOG_SPAN("link", link_name(link)),
        LOG_TEXT("of", policy_limit_kind_name(kind)), LOG_U64("max", limit->max),
        LOG_TEXT("action", policy_limit_action_name(limit->action)),
        LOG_TEXT("advice",
            "raise the limit in import.limits, or ask the partner why it exports so much"));
    switch (limit->action) {
    case POLICY_LIMIT_WARN:
    case POLICY_LIMIT_BLOCK:
        break;
    case POLICY_LIMIT_RESTART:
        hold(bridge, link, kind, instant_after(bridge->now.mono, RESTART_PAUSE_NS));
        break;
    case POLICY_LIMIT_DISABLE:
        hold(bridge, link, kind, INSTANT_NEVER);
        break;
    }
}

void
table_limits_poll(struct bridge *bridge, struct link *link)
{
    if (instant_reached(table_limits_deadline(bridge, link), bridge->now.mono)) {
        release(bridge, link);
    }
    for (uint32_t kind = 0; kind < POLICY_LIMIT_KIND_COUNT; kind++) {
        check_limit(bridge, link, (enum policy_limit_kind)kind);
    }
}

struct instant
table_limits_deadline(const struct bridge *bridge, const struct link *link)
{
    return link->table_limits.is_held && !bridge->stopping ? link->table_limits.held_until
                                                           : INSTANT_NEVER;
}

void
table_limits_reset(struct table_limits *limits)
{
    memset(limits->is_exceeded, 0, sizeof(limits->is_exceeded));
    limits->held_until = (struct instant){ .ns = 0 };
}
