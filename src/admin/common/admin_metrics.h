/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_metrics.h - the Prometheus text format 0.0.4, and the metrics both programs have
 * (docs/reference/metrics.md).
 *
 * A family is announced once, then its samples follow. Values are exact: no floating point.
 */
#ifndef ADMIN_ADMIN_METRICS_H
#define ADMIN_ADMIN_METRICS_H

#include "admin/admin.h"
#include "base/buf.h"
#include "core/member/member.h"

#define ADMIN_METRICS_LABELS_MAX 4

struct admin_metrics {
    struct buf *out;
    const char *family;
};

struct admin_label {
    const char *name;
    struct span value;
};

/* The labels of one sample; the first without a name ends them. */
struct admin_labels {
    struct admin_label list[ADMIN_METRICS_LABELS_MAX];
};

#define ADMIN_LABELS(...) ((struct admin_labels){ { __VA_ARGS__ } })
#define ADMIN_NO_LABELS   ((struct admin_labels){ { { NULL, { NULL, 0 } } } })

/* Begins the answer. */
struct admin_metrics admin_metrics_begin(struct http_response *response);

/* "counter" for a name that ends in _total, else "gauge". */
const char *admin_metrics_type(const char *name);

/* Announce a family of that type, or one of histograms. */
void admin_metrics_family(struct admin_metrics *metrics, const char *name, const char *help);
void admin_metrics_histograms(struct admin_metrics *metrics, const char *name, const char *help);

void admin_metrics_sample(
    struct admin_metrics *metrics, struct admin_labels labels, uint64_t value);

/* Nanoseconds, written as seconds. */
void admin_metrics_seconds(struct admin_metrics *metrics, struct admin_labels labels, int64_t ns);

/* Millionths, written as a decimal number. */
void admin_metrics_ratio(struct admin_metrics *metrics, struct admin_labels labels, uint64_t ppm);

/* A family of one sample without labels. */
void admin_metrics_one(
    struct admin_metrics *metrics, const char *name, const char *help, uint64_t value);

/* A sample with one label. */
void admin_metrics_by(
    struct admin_metrics *metrics, const char *label, const char *text, uint64_t value);

/*
 * The buckets of a histogram in seconds: `counts` has one more entry than `bounds_us`, and they are not
 * yet summed up. `labels` leaves one free for `le`.
 */
struct admin_histogram {
    const uint32_t *bounds_us;
    const uint64_t *counts;
    uint32_t bound_count;
    uint64_t sum_ns;
};
void admin_metrics_histogram(struct admin_metrics *metrics, struct admin_labels labels,
    const struct admin_histogram *histogram);

/* One sample for each reason that has ever been, labelled port and reason. */
void admin_metrics_reasons(struct admin_metrics *metrics, struct span port, const uint64_t *counts);

/* The metrics that both programs have: of the process, the runtime, the member and the engine. */
struct admin_engine_figures {
    const struct member *member;
    const struct member_stats *stats;
    bool is_ready;
    uint64_t nodes_known;
    size_t memory_used;
    size_t memory_peak;
};
void admin_metrics_program(struct admin_metrics *metrics, const struct admin *admin,
    const struct admin_engine_figures *engine, struct now now);

enum admin_expiry_metric {
    ADMIN_EXPIRY_FIRST = 0, /* over all links, what ends first of each kind */
    ADMIN_EXPIRY_LEFT,
    ADMIN_EXPIRY_LIFETIME,
};
void admin_metrics_expiry(struct admin_metrics *metrics, const struct admin *admin,
    enum admin_expiry_metric metric, struct wall now);

#endif
