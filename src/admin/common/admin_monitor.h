/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_monitor.h - what the sources of the monitoring pages (monitor/monitor.h) have in common: being a member, the
 * configuration, the ports. Each program has a source of its own: admin_bridge_monitor.c, admin_node_monitor.c.
 */
#ifndef ADMIN_ADMIN_MONITOR_H
#define ADMIN_ADMIN_MONITOR_H

#include "admin/admin.h"
#include "admin/alerts/alert_book.h"

/* Zeroed is new. */
struct admin_monitor {
    struct monitor monitor;
    struct monitor_listener listeners[MONITOR_LISTENERS_MAX];
    size_t listener_count;
    uint64_t configuration; /* its number as it was seen last, and since when it is in use */
    struct wall changed_at;
    struct alert_book node_alerts; /* .log NULL: unused, as in a bridge */
};

void admin_monitor_free(struct admin_monitor *monitor);

/* A port that the program has opened; port 0: it has not. The address lives as long as the program. */
void admin_monitor_add_listener(struct admin_monitor *monitor, const char *connection_type,
    const char *protocol, const struct value_address *address);

/* After each step of the program. */
void admin_monitor_notice(struct admin_monitor *monitor, const struct admin *admin, struct now now);

/*
 * All of a view but its calls and policies. Its connections are those of the member, with room for `more` behind them.
 * false: no memory.
 */
MUST_CHECK bool admin_monitor_fill(const struct admin_monitor *monitor, const struct admin *admin,
    const struct member *member, size_t more, struct arena *arena, struct monitor_view *view);

/* For monitor_source.list_alerts. false: no memory. */
MUST_CHECK bool admin_monitor_list_alerts(const struct alert_book *book, struct span cluster_id,
    struct span node_id, bool past, struct arena *arena, struct monitor_alerts *list);

#endif
