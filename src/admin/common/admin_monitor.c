/* SPDX-License-Identifier: Apache-2.0 */
/* admin_monitor.c - the parts of a view that a node and a bridge fill alike. */
#include "admin/common/admin_monitor.h"

#include <string.h>
#include <time.h>

#define PPM 1000000u

void
admin_monitor_free(struct admin_monitor *monitor)
{
    if (monitor->node_alerts.log != NULL) {
        alert_book_destroy(&monitor->node_alerts);
    }
}

void
admin_monitor_add_listener(struct admin_monitor *monitor, const char *connection_type,
    const char *protocol, const struct value_address *address)
{
    if (address->port != 0) {
        CHECK(monitor->listener_count < MONITOR_LISTENERS_MAX);
        monitor->listeners[monitor->listener_count++] = (struct monitor_listener){
            .connection_type = connection_type,
            .protocol = protocol,
            .host = span_from_text(address->host),
            .port = address->port,
        };
    }
}

void
admin_monitor_notice(struct admin_monitor *monitor, const struct admin *admin, struct now now)
{
    const struct reloader *reloader = admin->reloader;
    uint64_t configuration =
        1 + (reloader == NULL ? 0 : reloader_status(reloader)->counts[RELOADER_APPLIED]);
    if (configuration != monitor->configuration) {
        monitor->configuration = configuration;
        monitor->changed_at = now.wall;
    }
    monitor_notice(&monitor->monitor);
}

/* ---- The member ---- */

static size_t
count_nodes(const struct member *member, struct now now)
{
    struct member_node node;
    struct member_seed seed;
    size_t count = 0;
    for (size_t cursor = 0; member_next_node(member, &cursor, now, &node);) {
        count++;
    }
    for (size_t cursor = 0; member_next_missing_seed(member, &cursor, &seed);) {
        count++;
    }
    return count;
}

static struct monitor_connection
describe_node(const struct member_node *node, struct span own_cluster)
{
    bool is_up = node->dialed_up || node->inbound_up;
    return (struct monitor_connection){
        .endpoint = node->url,
        .node_id = node->url,
        .cluster_id = span_equal(node->cluster_id, own_cluster) ? SPAN_NONE : node->cluster_id,
        .is_up = is_up,
        .is_doubted = node->clock_differs ||
                      (node->check != MEMBER_CHECK_ABSENT && node->check != MEMBER_CHECK_PASSED),
        .up_ppm = is_up ? PPM : 0,
        .heard_at = node->known_status ? node->status_at : (struct wall){ .ns = 0 },
    };
}

/* Nodes that are or were there, and seeds where nobody has answered. */
static bool
list_nodes(const struct member *member, size_t more, struct arena *arena, struct monitor_view *view)
{
    struct member_node node;
    struct member_seed seed;
    struct span own_cluster = member_config_of(member)->cluster_id;
    size_t room = count_nodes(member, view->now) + more;
    struct monitor_connection *list = arena_take(arena, room * sizeof(*list));
    if (list == NULL) {
        return false;
    }
    for (size_t cursor = 0; member_next_node(member, &cursor, view->now, &node);) {
        list[view->connection_count++] = describe_node(&node, own_cluster);
    }
    for (size_t cursor = 0; member_next_missing_seed(member, &cursor, &seed);) {
        list[view->connection_count++] = (struct monitor_connection){ .endpoint = seed.url };
    }
    view->connections = list;
    return true;
}

/* ---- The configuration ---- */

/* What was wrong, as it was reported. false: no memory. */
static bool
list_errors(const struct yaml_errors *errors, enum yaml_severity severity, struct arena *arena,
    struct text_list *texts)
{
    struct span *items = arena_take(arena, errors->count * sizeof(*items));
    *texts = (struct text_list){ .items = items };
    for (size_t i = 0; items != NULL && i < errors->count; i++) {
        if (errors->list[i].severity == severity) {
            items[texts->count++] = span_from_text(errors->list[i].message);
        }
    }
    return items != NULL;
}

static bool
describe_configuration(const struct admin_monitor *monitor, const struct admin *admin,
    struct arena *arena, struct monitor_configuration *configuration)
{
    configuration->version = monitor->configuration;
    configuration->changed_at = monitor->changed_at;
    if (admin->reloader == NULL || reloader_status(admin->reloader)->state == RELOADER_LOADING) {
        return true;
    }
    configuration->pending_changes = reloader_status(admin->reloader)->restart_count;
    const struct yaml_errors *errors = reloader_errors(admin->reloader);
    return list_errors(errors, YAML_ERROR, arena, &configuration->errors) &&
           list_errors(errors, YAML_WARNING, arena, &configuration->warnings);
}

/* ---- Alerts ---- */

static struct monitor_alert
translate(const struct alert *alert, struct span cluster_id, struct span node_id)
{
    return (struct monitor_alert){
        .id = span_from_text(alert->id),
        .severity = span_from_text(alert->severity),
        .metric = span_from_text(alert->condition),
        .value = { true, alert->value_billionths },
        .limit = { true, alert->limit_billionths },
        .cluster_id = cluster_id,
        .node_id = node_id,
        .at = alert->fired_at,
        .message = span_from_text(alert->message),
        .is_resolved = alert->state == ALERT_RESOLVED || alert->acknowledged_at.ns != 0,
    };
}

bool
admin_monitor_list_alerts(const struct alert_book *book, struct span cluster_id,
    struct span node_id, bool past, struct arena *arena, struct monitor_alerts *list)
{
    size_t room = book->past_count + book->index.count;
    *list = (struct monitor_alerts){ .list = arena_take(arena, room * sizeof(*list->list)) };
    /* Each list has the newest last; they are filled in from the end. */
    size_t first = room;
    const struct alert *alert = alert_book_last_hidden(book);
    while (list->list != NULL && (alert = alert_book_next(book, alert)) != NULL) {
        const struct monitor_alert one = translate(alert, cluster_id, node_id);
        if (alert->fired_at.ns != 0 && (past || !one.is_resolved)) {
            list->list[--first] = one;
        }
    }
    list->count = room - first;
    list->list = list->list == NULL ? NULL : &list->list[first];
    return list->list != NULL;
}

/* ---- All of it ---- */

/* Of the reference: whom the cluster lets in. */
static const char *
mode_name(enum isolation_mode mode)
{
    switch (mode) {
    case ISOLATION_STRICT:
        return "strict_isolation";
    case ISOLATION_BRIDGING:
        return "explicit_bridging";
    case ISOLATION_OPEN:
        return "permissive_bridging";
    }
    return "strict_isolation";
}

bool
admin_monitor_fill(const struct admin_monitor *monitor, const struct admin *admin,
    const struct member *member, size_t more, struct arena *arena, struct monitor_view *view)
{
    const struct member_config *config = member_config_of(member);
    view->cluster_id = config->cluster_id;
    view->node_id = config->url;
    view->federation_mode = mode_name(config->isolation.mode);
    view->memory_percent = monitor_share(member_mem(member)->used, member_mem(member)->cap, 100);
    struct timespec cpu = { .tv_sec = 0 };
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu);
    view->calls.cpu_us = ((uint64_t)cpu.tv_sec * SEC_NS + (uint64_t)cpu.tv_nsec) / US_NS;
    view->started_at = admin->started.wall;
    memcpy(view->listeners, monitor->listeners, sizeof(view->listeners));
    view->listener_count = monitor->listener_count;
    return describe_configuration(monitor, admin, arena, &view->configuration) &&
           list_nodes(member, more, arena, view);
}
