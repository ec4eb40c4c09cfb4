/* SPDX-License-Identifier: Apache-2.0 */
/* admin_metrics_program.c - the metrics that both daemons have: process, traffic, cluster, reloads and certificate expiry. */
#include "admin/common/admin_metrics.h"

#include "base/build_info.h"

void
admin_metrics_reasons(struct admin_metrics *metrics, struct span port, const uint64_t *counts)
{
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        admin_metrics_sample(metrics,
            ADMIN_LABELS({ "port", port },
                { "reason", span_from_text(prune_reason_name((enum prune_reason)i)) }),
            counts[i]);
    }
}

static void
add_traffic(struct admin_metrics *metrics, const struct ws_counters *ws)
{
    admin_metrics_family(
        metrics, "mpreg_messages_total", "Messages on connections of the cluster.");
    admin_metrics_by(metrics, "direction", "in", ws->messages_received);
    admin_metrics_by(metrics, "direction", "out", ws->messages_sent);
    admin_metrics_family(
        metrics, "mpreg_message_bytes_total", "Bytes on connections of the cluster.");
    admin_metrics_by(metrics, "direction", "in", ws->bytes_received);
    admin_metrics_by(metrics, "direction", "out", ws->bytes_sent);
    admin_metrics_one(metrics, "mpreg_connections_turned_away_total",
        "Connections closed on arrival: too many, no memory or no file descriptors.",
        ws->connections_turned_away);
    admin_metrics_one(metrics, "mpreg_web_pages_refused_total",
        "Connections of web pages whose origin is not allowed.", ws->pages_refused);
}

static void
add_process(struct admin_metrics *metrics, const struct admin *admin)
{
    struct runtime_stats stats = admin->source.stats(admin->source.owner);
    admin_metrics_family(
        metrics, "mpreg_build_info", "Always 1; the labels name program and version.");
    admin_metrics_sample(metrics,
        ADMIN_LABELS(
            { "program", span_from_text(admin->program) }, { "version", SPAN(BUILD_INFO_VERSION) }),
        1);
    admin_metrics_family(
        metrics, "process_start_time_seconds", "When the process started, in Unix time.");
    admin_metrics_seconds(metrics, ADMIN_NO_LABELS, admin->started.wall.ns);
    admin_metrics_one(metrics, "mpreg_events_total", "Events handled by the engine.", stats.events);
    admin_metrics_one(metrics, "mpreg_log_lines_dropped_total",
        "Log lines that nobody read in time, or that could not be written.",
        stats.log_lines_dropped);
    add_traffic(metrics, &stats.ws);
}

static void
add_member(struct admin_metrics *metrics, const struct member_stats *stats)
{
    admin_metrics_family(metrics, "mpreg_peers", "Connections of the cluster port, by state.");
    for (enum peer_state i = 0; i < PEER_STATE_COUNT; i++) {
        admin_metrics_by(metrics, "state", peer_state_name(i), stats->connections_by_state[i]);
    }
    admin_metrics_family(metrics, "mpreg_isolation_rejects_total",
        "Messages and connections that isolation refused.");
    for (enum isolation_reason i = 0; i < ISOLATION_REASON_COUNT; i++) {
        if (isolation_is_breach(i)) {
            admin_metrics_by(metrics, "reason", isolation_reason_name(i), stats->isolation[i]);
        }
    }
    admin_metrics_family(metrics, "mpreg_outdated_total",
        "Late messages, which are ignored and no breach of isolation.");
    admin_metrics_by(metrics, "what", "status", stats->outdated_statuses);
    admin_metrics_by(metrics, "what", "own_entry", stats->outdated_own_entries);
    admin_metrics_one(metrics, "mpreg_malformed_messages_total",
        "Messages that closed their connection.", stats->malformed);
    admin_metrics_one(metrics, "mpreg_actions_lost_total",
        "Actions lost for want of memory; raise memory_max.", stats->actions_lost);
    admin_metrics_one(metrics, "mpreg_clock_steps_total",
        "How often the machine's clock was set by more than a second.", stats->clock_steps);
    admin_metrics_one(metrics, "mpreg_pool_connections",
        "Connections kept for calls to MPREG servers.", stats->pool_connections);
    admin_metrics_one(metrics, "mpreg_pool_waiting_calls",
        "Calls that wait for a connection to an MPREG server.", stats->pool_waiting);
    admin_metrics_one(metrics, "mpreg_pool_refused_total",
        "Calls that got no connection to an MPREG server in time.", stats->pool_refused);
    admin_metrics_one(metrics, "mpreg_calls_cancelled_total", "Calls whose calling node gave up.",
        stats->calls_cancelled);
}

/* Nothing without a reloader. */
static void
add_reloads(struct admin_metrics *metrics, const struct admin *admin)
{
    if (admin->reloader == NULL) {
        return;
    }
    const uint64_t *counts = reloader_status(admin->reloader)->counts;
    admin_metrics_family(
        metrics, "mpreg_reloads_total", "Reloads of the whole configuration, by result.");
    for (uint32_t i = RELOADER_APPLIED; i < RELOADER_OUTCOMES; i++) {
        admin_metrics_by(metrics, "result", reloader_outcome_name(i), counts[i]);
    }
    admin_metrics_one(metrics, "mpreg_restart_needed_keys",
        "Keys whose value in the configuration file comes into use with the next restart.",
        reloader_status(admin->reloader)->restart_count);
}

void
admin_metrics_program(struct admin_metrics *metrics, const struct admin *admin,
    const struct admin_engine_figures *engine, struct now now)
{
    struct member_node node;
    size_t cursor = 0;
    add_process(metrics, admin);
    add_member(metrics, engine->stats);
    admin_metrics_family(metrics, "mpreg_peer_clock_offset_seconds",
        "How far a node's clock is ahead; negative if behind. Only nodes that differ by more than "
        "5 s.");
    while (member_next_node(engine->member, &cursor, now, &node)) {
        if (node.clock_differs) {
            admin_metrics_seconds(
                metrics, ADMIN_LABELS({ "node", node.url }), node.clock_offset_ns);
        }
    }
    admin_metrics_one(metrics, "mpreg_ready", "1 when /readyz answers 200.", engine->is_ready);
    admin_metrics_one(metrics, "mpreg_nodes",
        "Nodes of the cluster that describe themselves, this one included.", engine->nodes_known);
    admin_metrics_one(metrics, "mpreg_memory_used_bytes",
        "Memory of the engine's tables and calls.", engine->memory_used);
    admin_metrics_one(metrics, "mpreg_memory_peak_bytes",
        "Highest value of mpreg_memory_used_bytes so far.", engine->memory_peak);
    add_reloads(metrics, admin);
}

/* ---- The certificate chains in use ---- */

struct listing {
    struct admin_metrics *metrics;
    enum admin_expiry_metric metric;
    enum runtime_certificate_use use;
    struct wall now;
    int64_t first_end_ns[TLS_ITEM_REVOCATIONS + 1];
};

static void
visit(void *owner, const struct tls_expiry *item)
{
    struct listing *listing = owner;
    int64_t *first_ns = &listing->first_end_ns[item->kind];
    if (item->end.ns == INT64_MAX || item->is_further) {
        return;
    }
    if (listing->metric != ADMIN_EXPIRY_FIRST) {
        int64_t start_ns = item->start.ns < 0 ? 0 : item->start.ns;
        admin_metrics_seconds(listing->metrics,
            ADMIN_LABELS({ "use", span_from_text(runtime_certificate_use_name(listing->use)) },
                { "link", span_from_text(item->link) },
                { "side", item->of_peer ? SPAN("peer") : SPAN("own") },
                { "kind", span_from_text(tls_item_kind_name(item->kind)) }),
            item->end.ns - (listing->metric == ADMIN_EXPIRY_LEFT ? listing->now.ns : start_ns));
    } else if (listing->use == RUNTIME_CERTIFICATE_LINKS && item->end.ns < *first_ns &&
               !(item->of_peer && item->kind == TLS_ITEM_CERTIFICATE)) {
        *first_ns = item->end.ns;
    }
}

void
admin_metrics_expiry(struct admin_metrics *metrics, const struct admin *admin,
    enum admin_expiry_metric metric, struct wall now)
{
    static const char *const families[][2] = {
        [ADMIN_EXPIRY_FIRST] = { "mpreg_certificate_expiry_seconds",
            "Time until expiry; negative when expired." },
        [ADMIN_EXPIRY_LEFT] = { "mpreg_chain_expiry_seconds",
            "Time until a part of a certificate chain in use expires; negative when expired." },
        [ADMIN_EXPIRY_LIFETIME] = { "mpreg_chain_lifetime_seconds",
            "Whole validity of that part." },
    };
    static const char *const kinds[] = { "certificate", "authority", "crl" };
    struct listing listing = { .metrics = metrics,
        .metric = metric,
        .now = now,
        .first_end_ns = { INT64_MAX, INT64_MAX, INT64_MAX } };
    if (admin->source.list_expiries == NULL) {
        return;
    }
    admin_metrics_family(metrics, families[metric][0], families[metric][1]);
    for (; listing.use < RUNTIME_CERTIFICATE_USE_COUNT; listing.use++) {
        admin->source.list_expiries(admin->source.owner, listing.use, visit, &listing);
    }
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        if (listing.first_end_ns[i] != INT64_MAX) {
            admin_metrics_seconds(metrics, ADMIN_LABELS({ "which", span_from_text(kinds[i]) }),
                listing.first_end_ns[i] - now.ns);
        }
    }
}
