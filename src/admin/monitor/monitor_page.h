/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_page.h - private to this room: a page that is being written, the words it is written with, and all pages. */
#ifndef ADMIN_MONITOR_MONITOR_PAGE_H
#define ADMIN_MONITOR_MONITOR_PAGE_H

#include "admin/monitor/monitor.h"
#include "admin/monitor/monitor_clusters.h"
#include "core/json/json_put.h"
#include "core/wire/message.h"

/* Why there is no page; `message` lives until the answer is written. */
struct monitor_refusal {
    uint16_t status; /* 0: there is one */
    const char *message;
};

struct monitor_page {
    const struct monitor *monitor;
    const struct monitor_view *view;
    const struct http_arguments *arguments;
    const char *subject; /* of its entry */
    struct span body;    /* of a POST */
    struct arena *arena;
    struct json_writer json; /* inside the object */
    struct monitor_clusters clusters;
    struct monitor_summary lately;
    struct monitor_graph graph;            /* if its entry needs it */
    const struct monitor_cluster *cluster; /* that stands for {…} in the path */
    bool has_more;                         /* a limit may have left something out */
    struct monitor_refusal refusal;        /* set it and return; what was written is thrown away */
};

static inline void
monitor_refuse(struct monitor_page *page, uint16_t status, const char *message)
{
    page->refusal = (struct monitor_refusal){ .status = status, .message = message };
}

static inline void
monitor_refuse_memory(struct monitor_page *page)
{
    monitor_refuse(page, 500, "no memory for the answer");
}

/* How many borders the known ways cross, on the average; unknown: there is none. */
struct monitor_number monitor_mean_length(const struct monitor_graph *graph);

static inline struct monitor_number
or_zero(struct monitor_number number)
{
    return number.known ? number : monitor_count(0);
}

/* ---- Members of an object ---- */

static inline void
monitor_put_number(struct json_writer *json, const char *key, struct monitor_number number)
{
    json_write_key(json, key);
    if (number.known) {
        json_write_seconds(json, number.billionths);
    } else {
        json_write_null(json);
    }
}

/* Seconds since 1970; null: never. */
static inline void
monitor_put_time(struct json_writer *json, const char *key, struct wall at)
{
    monitor_put_number(
        json, key, (struct monitor_number){ .known = at.ns != 0, .billionths = at.ns });
}

static inline void
monitor_put_health(struct json_writer *json, const char *key, enum monitor_health health)
{
    json_put_text(json, key, monitor_health_name(health));
}

static inline void
monitor_put_texts(struct json_writer *json, const char *key, const struct text_list *texts)
{
    json_write_key(json, key);
    text_list_encode(json, texts);
}

void monitor_put_alerts(
    struct json_writer *json, const char *key, const struct monitor_alerts *alerts);

/* ---- Pages ---- */

struct monitor_entry {
    const char *path;        /* may end with "/{…}" */
    const char *description; /* NULL: it is not in the list */
    enum monitor_kind kind;
    void (*write)(struct monitor_page *page); /* NULL: the admin interface writes it */
    const char *subject; /* tells apart the entries that share `write`; or NULL */
    bool needs_graph;
    bool is_bare; /* without "status" and "timestamp" */
};

void monitor_write_index(struct monitor_page *page);
void monitor_write_endpoints(struct monitor_page *page);

void monitor_write_health(struct monitor_page *page);
void monitor_write_health_summary(struct monitor_page *page);
void monitor_write_health_clusters(struct monitor_page *page);
void monitor_write_health_cluster(struct monitor_page *page);

void monitor_write_metrics(struct monitor_page *page);
void monitor_write_unified(struct monitor_page *page);
void monitor_write_system(struct monitor_page *page);
void monitor_write_transport(struct monitor_page *page);
void monitor_write_connections(struct monitor_page *page);
void monitor_write_series(struct monitor_page *page);

void monitor_write_performance(struct monitor_page *page);
void monitor_write_performance_summary(struct monitor_page *page);
void monitor_write_bottlenecks(struct monitor_page *page);
void monitor_write_trends(struct monitor_page *page);
void monitor_write_performance_cluster(struct monitor_page *page);

void monitor_write_topology(struct monitor_page *page);
void monitor_write_graph(struct monitor_page *page);
void monitor_write_paths(struct monitor_page *page);
void monitor_write_analysis(struct monitor_page *page);

void monitor_write_alerts(struct monitor_page *page);
void monitor_write_past_alerts(struct monitor_page *page);
void monitor_acknowledge(struct monitor_page *page);

/* The alerts of the program as the value of `key`; *alerts is all of them. false: refused. */
MUST_CHECK bool monitor_write_alert_list(
    struct monitor_page *page, const char *key, bool past, struct monitor_alerts *alerts);

void monitor_write_configuration(struct monitor_page *page);
void monitor_write_policies(struct monitor_page *page);
void monitor_write_validation(struct monitor_page *page);
void monitor_write_listeners(struct monitor_page *page);

void monitor_write_trace(struct monitor_page *page);
void monitor_write_link_state(struct monitor_page *page);

/* Of systems that neither program has. */
void monitor_write_off(struct monitor_page *page);
void monitor_write_discovery_summary(struct monitor_page *page);
void monitor_write_discovery_cache(struct monitor_page *page);
void monitor_write_discovery_policy(struct monitor_page *page);
void monitor_write_discovery_lag(struct monitor_page *page);

#endif
