/* SPDX-License-Identifier: Apache-2.0 */
/*
 * monitor.h - the monitoring pages that the reference implementation has (docs/tasks/monitoring.md), and the view of a program
 * that they are written from.
 *
 * A node and a bridge fill the same view. The pages know neither: whatever a program does not have stays empty, and is
 * written as the reference writes it when it is off. What is unknown is null.
 */
#ifndef ADMIN_MONITOR_MONITOR_H
#define ADMIN_MONITOR_MONITOR_H

#include "admin/monitor/monitor_number.h"
#include "admin/monitor/monitor_totals.h"
#include "base/arena.h"
#include "base/instant.h"
#include "core/wire/function.h"
#include "host/http/http.h"

/* What the view and the pages may take for one answer. */
#define MONITOR_MEMORY_MAX ((size_t)64 * 1024 * 1024)

/* Ways to other clusters that pages look at; the others are left out. */
#define MONITOR_PATHS_MAX 1000u

/* In this order from good to bad. */
enum monitor_health {
    MONITOR_HEALTHY = 0,
    MONITOR_DEGRADED,
    MONITOR_CRITICAL,
    MONITOR_UNAVAILABLE,
};
#define MONITOR_HEALTH_COUNT (MONITOR_UNAVAILABLE + 1)

/* To one node of the own cluster, or to one bridge of another: also one that is wanted and not there. */
struct monitor_connection {
    struct span endpoint;   /* a node's URL, or the name of a link */
    struct span node_id;    /* who is there; empty: nobody was, so far */
    struct span cluster_id; /* empty: the own one */
    bool is_up;
    bool is_doubted; /* up, but something speaks against it */
    bool is_retired; /* the operator has taken it away: nobody misses it */
    uint32_t up_ppm; /* share of the last five minutes in which it was up */
    struct monitor_number round_trip_ms;
    struct wall heard_at;  /* .ns 0: never */
    uint64_t calls;        /* that ended, since the start of the program */
    uint64_t calls_failed; /* of them */
};

/* A way that calls to another cluster can go. */
struct monitor_route {
    struct span advertiser; /* the connection that it begins with */
    struct text_list path;  /* clusters from the first behind ours to the destination */
    struct monitor_number latency_ms;
    struct monitor_number reliability; /* 0 to 1 */
    uint32_t cost;
    uint32_t preference; /* higher is better */
    uint64_t functions;  /* of the destination, that it brings */
    uint64_t chosen;     /* of them, those that are called this way now */
    bool is_stale;       /* nobody vouches for it now */
};
#define MONITOR_ROUTES_MAX 1024u

struct monitor_routes {
    struct monitor_route *list; /* the best one first */
    size_t count;
    bool has_more; /* some may be left out */
};

struct monitor_alert {
    struct span id;
    struct span severity; /* "critical", "error", "warning" or "info" */
    struct span metric;
    struct monitor_number value;
    struct monitor_number limit;
    struct span cluster_id;
    struct span node_id; /* or empty */
    struct wall at;
    struct span message;
    bool is_resolved; /* or acknowledged */
};

struct monitor_alerts {
    struct monitor_alert *list; /* the newest first */
    size_t count;
};

/* A port that the program listens on. */
struct monitor_listener {
    const char *connection_type; /* "client", "internal", "monitoring" */
    const char *protocol;        /* "ws" */
    struct span host;
    uint16_t port;
};
#define MONITOR_LISTENERS_MAX 4u

struct monitor_configuration {
    uint64_t version; /* counts from 1 */
    struct wall changed_at;
    uint64_t pending_changes; /* that need a restart */
    uint64_t policies;
    uint64_t policies_active;
    struct monitor_number compliance_percent; /* of links that have a policy */
    struct text_list errors;                  /* of the last reload, if it was refused */
    struct text_list warnings;
};

/* A program at one moment. Everything lives until the answer is written. */
struct monitor_view {
    struct now now;
    struct span cluster_id;
    struct span node_id;         /* our own */
    const char *federation_mode; /* of the reference: "strict_isolation" … */
    struct monitor_connection *connections;
    size_t connection_count;
    struct monitor_listener listeners[MONITOR_LISTENERS_MAX]; /* that of the cluster first */
    size_t listener_count;
    struct wall started_at;
    const char *system; /* whose calls `calls` are: "rpc", those of clients, or "federation" */
    struct monitor_counts calls;
    bool has_topics;
    uint64_t subscriptions; /* of clients, now */
    uint64_t breakers_opened;
    struct monitor_number memory_percent; /* of memory_max */
    uint64_t caller_count;                /* who make them: clients, or links */
    struct monitor_configuration configuration;
    struct monitor_alerts findings; /* "critical" for a failure, else "warning" */
};

struct json_writer;

enum monitor_concern {
    MONITOR_CONCERN_CPU = 0,
    MONITOR_CONCERN_MEMORY,
    MONITOR_CONCERN_NETWORK,
    MONITOR_CONCERN_CALLS,
};
#define MONITOR_CONCERN_COUNT (MONITOR_CONCERN_CALLS + 1)

/* The measurements that exceed their thresholds now. Metric, severity and message are literals. false: no memory. */
MUST_CHECK bool monitor_find(const struct monitor_totals *totals, const struct monitor_view *view,
    enum monitor_concern concern, struct arena *arena, struct monitor_alerts *found);

/* A program. All texts live until the answer is written, lists are in the arena; false: no memory. */
struct monitor_source {
    void *owner;
    struct now (*clock)(const void *owner);
    /* The view is all zero. */
    bool (*fill)(void *owner, struct arena *arena, struct monitor_view *view);
    /* The clusters that functions of others have come by, the origin first and our neighbour last; each at least once, none empty.
     * *has_unseen starts as false, and is set if the program has not looked at all. */
    bool (*list_paths)(void *owner, struct arena *arena, struct text_list *paths, size_t path_max,
        size_t *count, bool *has_unseen);
    bool (*list_routes)(
        void *owner, struct span destination, struct arena *arena, struct monitor_routes *routes);
    /* Those that fire and are not acknowledged; or `past`: all that there were. */
    bool (*list_alerts)(void *owner, bool past, struct arena *arena, struct monitor_alerts *alerts);
    /* false: no alert with this id fires. */
    bool (*acknowledge)(void *owner, struct span alert_id);
    /* Called with each new view. NULL: the program has alert rules of its own. */
    void (*update_alerts)(void *owner, const struct monitor_view *view, struct arena *arena);
    /* A JSON array of the processes of its workers. NULL: this program has none. */
    void (*write_workers)(void *owner, struct json_writer *json);
    /* Parts of discovery, as members of an object. NULL: this program has none. */
    void (*write_namespaces)(void *owner, struct json_writer *json);
    void (*write_summary_export)(void *owner, struct json_writer *json);
    void (*write_summary_cache)(void *owner, struct json_writer *json);
    void (*write_export_lag)(void *owner, struct json_writer *json);
};

/* Everything that a program keeps for its pages. */
struct monitor {
    struct monitor_source source;
    struct monitor_totals totals;
};

/* After each step of the program: note the totals if the history has begun a new round. */
void monitor_notice(struct monitor *monitor);

/* The kind of monitoring page that a path names. */
enum monitor_kind {
    MONITOR_KIND_READING = 0,
    MONITOR_KIND_CHANGE, /* POST */
    /* MPREG's paths for three pages that the admin interface has too, and writes. */
    MONITOR_KIND_LIVENESS,
    MONITOR_KIND_READINESS,
    MONITOR_KIND_PROMETHEUS,
    MONITOR_KIND_NONE,
};

enum monitor_kind monitor_kind_of(struct span path);

/*
 * Not for a GET of a page that the admin interface writes. Errors are
 * {"status":"error","message"}: 400 a bad argument or body, 404 no such page, cluster or alert, 405 another method,
 * 503 what this program does not have.
 */
void monitor_serve(
    struct monitor *monitor, const struct http_request *request, struct http_response *response);

/*
 * The same on a port of its own, for web pages of everybody (CORS). There `/metrics` is JSON, unless the client likes plain
 * text better. Returns the kind of page that is left for the caller to write; MONITOR_KIND_NONE: the request is answered.
 */
MUST_CHECK enum monitor_kind monitor_serve_port(
    struct monitor *monitor, const struct http_request *request, struct http_response *response);

#endif
