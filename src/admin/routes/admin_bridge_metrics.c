/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_bridge_metrics.c - /metrics of a bridge. Only a bounded number of functions
 * are labels, so the page stays small however large the tables are.
 */
#include "admin/stability/record.h"
#include "admin/store/admin_state.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/admin_bridge_counters.h"
#include "admin/views/admin_link_stats.h"
#include "config/policy_store.h"

/* The metrics that do not grow with the number of links. */
static void
add_bridge(struct admin_metrics *metrics, const struct admin_bridge *admin, struct now now)
{
    const struct bridge_stats stats = bridge_stats(admin->bridge);
    const struct runtime_stats runtime = admin->admin.source.stats(admin->admin.source.owner);
    const struct admin_engine_figures engine = { bridge_member(admin->bridge), &stats.member,
        bridge_ready(admin->bridge), stats.nodes_known, stats.memory_used, stats.memory_peak };
    admin_metrics_program(metrics, &admin->admin, &engine, now);
    admin_metrics_family(metrics, "mpreg_bridge_info", "Always 1; its labels name the bridge.");
    admin_metrics_sample(
        metrics, ADMIN_LABELS({ "bridge", admin->name }, { "federation", admin->federation }), 1);
    admin_bridge_counters_add_metrics(metrics, &stats.counters);
    admin_metrics_family(metrics, "mpreg_link_handshakes_total",
        "Connections to link_listen, by result of the handshake.");
    for (enum link_handshake i = 0; i < LINK_HANDSHAKE_COUNT; i++) {
        admin_metrics_by(metrics, "result", link_handshake_name(i), runtime.link_handshakes[i]);
    }
    if (admin->policies != NULL) {
        admin_metrics_family(metrics, "mpreg_config_reloads_total",
            "Changes of the policies of the running bridge, by result.");
        for (uint32_t i = POLICY_STORE_APPLIED; i < POLICY_STORE_OUTCOMES; i++) {
            admin_metrics_by(metrics, "result", policy_store_outcome_name(i),
                policy_store_status(admin->policies)->counts[i]);
        }
    }
    admin_metrics_one(metrics, "mpreg_functions_dropped_total",
        "Functions dropped for lack of memory; raise memory_max.", stats.functions_dropped);
    admin_metrics_one(metrics, "mpreg_stability_dropped_total",
        "Changes that did not fit into the stability record; raise state_max.",
        admin->record == NULL ? 0 : admin->record->dropped);
    admin_state_add_metrics(metrics, admin);
    admin_siblings_add_metrics(metrics, &admin->siblings);
    if (admin->alerts.config != NULL) {
        admin_alerts_add_metrics(metrics, &admin->alerts);
    }
}

struct scrape {
    struct admin_stream stream;
    uint32_t expiry; /* the next admin_expiry_metric */
    struct admin_usage_scrape usage;
    size_t row;
    uint32_t cursor; /* of admin_bridge_each_session() */
};

/* One row of the table for one link: the samples of a metric must stand together. */
static bool
step(void *state)
{
    struct scrape *scrape = state;
    const struct admin_bridge *admin = scrape->stream.admin;
    const struct admin_link_stat *stat = &admin_link_stats[scrape->row];
    struct admin_metrics metrics = { .out = scrape->stream.json.buf, .family = stat->metric };
    if (scrape->expiry <= ADMIN_EXPIRY_LIFETIME) {
        admin_metrics_expiry(&metrics, &admin->admin, scrape->expiry++, scrape->stream.now.wall);
        return true;
    }
    if (admin_state_add_usage_metrics(metrics.out, admin, &scrape->usage)) {
        return true;
    }
    if (scrape->cursor == 0 && stat->help != NULL) {
        (stat->is_histogram ? admin_metrics_histograms : admin_metrics_family)(
            &metrics, stat->metric, stat->help);
    }
    if (scrape->cursor == 0 && stat->add_cluster != NULL) {
        stat->add_cluster(&metrics, admin->bridge);
    }
    uint32_t id =
        stat->metric == NULL ? SESSION_NONE : admin_bridge_each_session(admin, &scrape->cursor);
    if (id == SESSION_NONE) {
        scrape->cursor = 0;
        return ++scrape->row < admin_link_stat_count;
    }
    if (!stat->of_link || session_id_number(id) == 0) {
        const struct admin_link link = stat->of_link
                                           ? admin_link_read(admin, id, scrape->stream.now)
                                           : admin_session_read(admin, id, scrape->stream.now);
        admin_link_add_samples(&metrics, stat, &link);
    }
    return true;
}

void
admin_bridge_serve_metrics(void *self, const struct admin_call *call)
{
    if (admin_stream_create(self, call, sizeof(struct scrape), step) != NULL) {
        struct admin_metrics metrics = admin_metrics_begin(call->response);
        admin_alerts_refresh(self, call->now);
        add_bridge(&metrics, self, call->now);
    }
}
