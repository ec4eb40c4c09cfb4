/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_clusters.c - a cluster is as well as its connections are on the average. */
#include "admin/monitor/monitor_clusters.h"

#include <string.h>

#define PPM 1000000u

/* From these scores on, a cluster is healthy or degraded; all together are judged less strictly. */
#define CLUSTER_HEALTHY_PPM  900000u
#define CLUSTER_DEGRADED_PPM 700000u
#define ALL_HEALTHY_PPM      800000u
#define ALL_DEGRADED_PPM     600000u

const char *
monitor_health_name(enum monitor_health health)
{
    switch (health) {
    case MONITOR_HEALTHY:
        return "healthy";
    case MONITOR_DEGRADED:
        return "degraded";
    case MONITOR_CRITICAL:
        return "critical";
    case MONITOR_UNAVAILABLE:
        return "unavailable";
    }
    return "unavailable";
}

uint32_t
monitor_connection_score_ppm(const struct monitor_connection *connection)
{
    return connection->is_up ? connection->up_ppm : 0;
}

static enum monitor_health
judge(uint32_t score_ppm, uint32_t healthy_ppm, uint32_t degraded_ppm)
{
    return score_ppm >= healthy_ppm    ? MONITOR_HEALTHY
           : score_ppm >= degraded_ppm ? MONITOR_DEGRADED
                                       : MONITOR_CRITICAL;
}

enum monitor_health
monitor_connection_health(const struct monitor_connection *connection)
{
    enum monitor_health health =
        judge(monitor_connection_score_ppm(connection), CLUSTER_HEALTHY_PPM, CLUSTER_DEGRADED_PPM);
    bool hides = connection->is_doubted && health == MONITOR_HEALTHY;
    return !connection->is_up ? MONITOR_UNAVAILABLE : hides ? MONITOR_DEGRADED : health;
}

struct monitor_number
monitor_success_percent(uint64_t calls, uint64_t failed)
{
    return calls == 0 ? monitor_count(100) : monitor_share(calls - failed, calls, 100);
}

struct span
monitor_cluster_of(const struct monitor_view *view, const struct monitor_connection *connection)
{
    return connection->cluster_id.size == 0 ? view->cluster_id : connection->cluster_id;
}

const struct monitor_cluster *
monitor_clusters_find(const struct monitor_clusters *clusters, struct span id)
{
    for (uint32_t i = 0; i < clusters->count; i++) {
        if (span_equal(clusters->list[i].id, id)) {
            return &clusters->list[i];
        }
    }
    return NULL;
}

uint32_t
monitor_names_add(struct monitor_names *names, struct span id)
{
    uint32_t low = 0;
    for (uint32_t high = names->count; low < high;) {
        uint32_t middle = (low + high) / 2;
        int order = span_compare(id, names->ids[names->sorted[middle]]);
        if (order == 0) {
            return names->sorted[middle];
        }
        low = order > 0 ? middle + 1 : low;
        high = order < 0 ? middle : high;
    }
    if (names->count == MONITOR_CLUSTERS_MAX) {
        return MONITOR_CLUSTERS_MAX;
    }
    memmove(names->sorted + low + 1, names->sorted + low,
        (names->count - low) * sizeof(*names->sorted));
    names->sorted[low] = (uint16_t)names->count;
    names->ids[names->count] = id;
    return names->count++;
}

/* NULL: there are too many. */
static struct monitor_cluster *
ensure(struct monitor_clusters *clusters, struct span id)
{
    uint32_t index = monitor_names_add(clusters->names, id);
    if (index == MONITOR_CLUSTERS_MAX) {
        return NULL;
    }
    if (index == clusters->count) {
        clusters->list[clusters->count++] =
            (struct monitor_cluster){ .id = id, .is_retired = true };
    }
    return &clusters->list[index];
}

/* Until all are in, score_ppm is a sum and `health` the worst excuse of a connection that is up. */
static void
add(struct monitor_cluster *cluster, const struct monitor_connection *connection)
{
    cluster->node_count++;
    cluster->connection_count++;
    cluster->connected_count += connection->is_up;
    cluster->calls += connection->calls;
    cluster->calls_failed += connection->calls_failed;
    cluster->is_retired = cluster->is_retired && connection->is_retired;
    if (connection->heard_at.ns > cluster->heard_at.ns) {
        cluster->heard_at = connection->heard_at;
    }
    const struct monitor_number *trip = &connection->round_trip_ms;
    if (connection->is_up && trip->known &&
        (!cluster->round_trip_ms.known || trip->billionths < cluster->round_trip_ms.billionths)) {
        cluster->round_trip_ms = *trip;
    }
    if (connection->is_up && connection->is_doubted) {
        cluster->health = MONITOR_DEGRADED;
    }
}

static void
conclude_all(struct monitor_clusters *clusters)
{
    uint64_t sum_ppm = 0;
    uint32_t judged = 0;
    for (uint32_t i = 0; i < clusters->count; i++) {
        const struct monitor_cluster *cluster = &clusters->list[i];
        clusters->by_health[cluster->health]++;
        clusters->connection_count += cluster->connection_count;
        clusters->connected_count += cluster->connected_count;
        clusters->calls += cluster->calls;
        clusters->calls_failed += cluster->calls_failed;
        if (!cluster->is_retired) {
            sum_ppm += cluster->score_ppm;
            judged++;
        }
    }
    clusters->score_ppm = judged > 0 ? (uint32_t)(sum_ppm / judged) : 0;
    clusters->score = monitor_share(clusters->score_ppm, PPM, 1);
    clusters->health = judge(clusters->score_ppm, ALL_HEALTHY_PPM, ALL_DEGRADED_PPM);
}

/* Open connections do not make a cluster healthy while the bridge has a finding about it. Returns the same bound for all. */
static enum monitor_health
apply_findings(const struct monitor_view *view, struct monitor_clusters *clusters)
{
    enum monitor_health overall = MONITOR_HEALTHY;
    for (size_t i = 0; i < view->findings.count; i++) {
        const struct monitor_alert *finding = &view->findings.list[i];
        struct monitor_cluster *cluster = ensure(clusters, finding->cluster_id);
        bool is_failure = span_is(finding->severity, "critical");
        enum monitor_health health = is_failure ? MONITOR_CRITICAL : MONITOR_DEGRADED;
        if (cluster != NULL && cluster->health < health) {
            cluster->health = health;
        }
        if (is_failure && overall < MONITOR_CRITICAL) {
            overall = cluster == clusters->list ? MONITOR_CRITICAL : MONITOR_DEGRADED;
        }
    }
    return overall;
}

static struct monitor_number
connected_percent(const struct monitor_view *view)
{
    uint64_t sum_ppm = 0;
    uint64_t count = 0;
    for (size_t i = 0; i < view->connection_count; i++) {
        if (!view->connections[i].is_retired) {
            sum_ppm += monitor_connection_score_ppm(&view->connections[i]);
            count++;
        }
    }
    return count == 0 ? monitor_count(100) : monitor_share(sum_ppm, count * PPM, 100);
}

bool
monitor_clusters_make(
    const struct monitor_view *view, struct arena *arena, struct monitor_clusters *clusters)
{
    uint64_t sums_ppm[MONITOR_CLUSTERS_MAX] = { PPM };
    *clusters = (struct monitor_clusters){
        .names = arena_take(arena, sizeof(*clusters->names)),
        .list = arena_take(arena, MONITOR_CLUSTERS_MAX * sizeof(*clusters->list)),
    };
    if (clusters->names == NULL || clusters->list == NULL) {
        return false;
    }
    struct monitor_cluster *own = ensure(clusters, view->cluster_id);
    *own = (struct monitor_cluster){ .id = own->id, .node_count = 1, .heard_at = view->now.wall };
    for (size_t i = 0; i < view->connection_count; i++) {
        const struct monitor_connection *connection = &view->connections[i];
        struct monitor_cluster *cluster = ensure(clusters, monitor_cluster_of(view, connection));
        if (cluster != NULL) {
            add(cluster, connection);
            sums_ppm[cluster - clusters->list] += monitor_connection_score_ppm(connection);
        }
    }
    for (uint32_t i = 0; i < clusters->count; i++) {
        struct monitor_cluster *cluster = &clusters->list[i];
        cluster->score_ppm = (uint32_t)(sums_ppm[i] / cluster->node_count);
        cluster->score = monitor_share(cluster->score_ppm, PPM, 1);
        enum monitor_health health =
            judge(cluster->score_ppm, CLUSTER_HEALTHY_PPM, CLUSTER_DEGRADED_PPM);
        cluster->health = health > cluster->health ? health : cluster->health;
        if (i > 0 && cluster->connected_count == 0) {
            cluster->health = MONITOR_UNAVAILABLE;
        }
    }
    enum monitor_health by_findings = apply_findings(view, clusters);
    conclude_all(clusters);
    clusters->health = by_findings > clusters->health ? by_findings : clusters->health;
    clusters->connected_percent = connected_percent(view);
    return true;
}
