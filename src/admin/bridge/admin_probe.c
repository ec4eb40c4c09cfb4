/* SPDX-License-Identifier: Apache-2.0 */
/* admin_probe.c - the results of probes, for operators: named as users of Prometheus' blackbox exporter know them. */
#include "admin/bridge/admin_probe.h"

/* ---- JSON ---- */

static const char *
result_at(uint32_t index)
{
    return probe_result_name((enum probe_result)index);
}

static json_t *
describe(const struct probe_config *config, const struct probe *probe, struct now now)
{
    bool known = probe_count(probe) > 0;
    return json_pack("{s:o,s:b,s:o,s:o,s:o,s:o}", "function", admin_text(config->function),
        "failing", probe->failing, "result",
        known ? json_string(probe_result_name(probe->last)) : json_null(), "seconds",
        known ? admin_seconds(probe->last_ns) : json_null(), "seconds_ago",
        known ? admin_seconds(instant_between(probe->ended_at, now.mono)) : json_null(), "results",
        admin_counts(probe->results, PROBE_RESULT_COUNT, result_at));
}

json_t *
admin_probe_describe(const struct admin_link *link)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < link->stats.probe_count; i++) {
        (void)json_array_append_new(
            list, describe(&link->stats.probe_configs[i], &link->stats.probes[i], link->now));
    }
    return list;
}

/* ---- Metrics ---- */

static struct admin_labels
labels_of(const struct admin_link *link, uint32_t index)
{
    return ADMIN_LABELS(
        { "link", link->stats.name }, { "function", link->stats.probe_configs[index].function });
}

void
admin_probe_add_results(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (uint32_t i = 0; i < link->stats.probe_count * PROBE_RESULT_COUNT; i++) {
        uint32_t index = i / PROBE_RESULT_COUNT;
        uint32_t result = i % PROBE_RESULT_COUNT;
        admin_metrics_sample(metrics,
            ADMIN_LABELS({ "link", link->stats.name },
                { "function", link->stats.probe_configs[index].function },
                { "result", span_from_text(result_at(result)) }),
            link->stats.probes[index].results[result]);
    }
}

void
admin_probe_add_successes(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (uint32_t i = 0; i < link->stats.probe_count; i++) {
        bool success =
            probe_count(&link->stats.probes[i]) > 0 && link->stats.probes[i].last == PROBE_OK;
        admin_metrics_sample(metrics, labels_of(link, i), success);
    }
}

void
admin_probe_add_seconds(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (uint32_t i = 0; i < link->stats.probe_count; i++) {
        if (probe_count(&link->stats.probes[i]) > 0) {
            admin_metrics_seconds(
                metrics, labels_of(link, i), (int64_t)link->stats.probes[i].last_ns);
        }
    }
}
