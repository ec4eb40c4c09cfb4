/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_metrics.c - writes families, samples and histograms in the Prometheus text format.
 */
#include "admin/common/admin_metrics.h"

#include <string.h>

#define FRACTION_DIGITS 9

struct admin_metrics
admin_metrics_begin(struct http_response *response)
{
    response->content_type = "text/plain; version=0.0.4; charset=utf-8";
    return (struct admin_metrics){ .out = response->body };
}

static void
announce(struct admin_metrics *metrics, const char *name, const char *type, const char *help)
{
    const char *const parts[] = { "# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n" };
    metrics->family = name;
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_add_text(metrics->out, parts[i]);
    }
}

const char *
admin_metrics_type(const char *name)
{
    const char *last = strrchr(name, '_');
    return last != NULL && strcmp(last, "_total") == 0 ? "counter" : "gauge";
}

void
admin_metrics_family(struct admin_metrics *metrics, const char *name, const char *help)
{
    announce(metrics, name, admin_metrics_type(name), help);
}

void
admin_metrics_histograms(struct admin_metrics *metrics, const char *name, const char *help)
{
    announce(metrics, name, "histogram", help);
}

static void
add_label_value(struct buf *out, struct span value)
{
    for (size_t i = 0; i < value.size; i++) {
        uint8_t byte = value.data[i];
        if (byte == '\n') {
            buf_add_text(out, "\\n");
            continue;
        }
        if (byte == '"' || byte == '\\') {
            buf_add_u8(out, '\\');
        }
        buf_add_u8(out, byte);
    }
}

static void
add_labels(struct buf *out, const struct admin_labels *labels)
{
    for (size_t i = 0; i < ADMIN_METRICS_LABELS_MAX && labels->list[i].name != NULL; i++) {
        buf_add_u8(out, i == 0 ? '{' : ',');
        buf_add_text(out, labels->list[i].name);
        buf_add_text(out, "=\"");
        add_label_value(out, labels->list[i].value);
        buf_add_u8(out, '"');
    }
    if (labels->list[0].name != NULL) {
        buf_add_u8(out, '}');
    }
}

static void
begin_sample(struct admin_metrics *metrics, const char *suffix, const struct admin_labels *labels)
{
    CHECK(metrics->family != NULL);
    buf_add_text(metrics->out, metrics->family);
    buf_add_text(metrics->out, suffix);
    add_labels(metrics->out, labels);
    buf_add_u8(metrics->out, ' ');
}

/* Seconds from nanoseconds, and whatever else is counted in parts of a thousand million. */
static void
add_billionths(struct buf *out, uint64_t count_of_parts)
{
    uint8_t digits[FRACTION_DIGITS];
    uint64_t fraction = count_of_parts % SEC_NS;
    size_t count = 0;
    buf_add_decimal(out, count_of_parts / SEC_NS);
    for (size_t i = FRACTION_DIGITS; i > 0; i--) {
        digits[i - 1] = (uint8_t)('0' + fraction % 10);
        count = count == 0 && fraction % 10 != 0 ? i : count;
        fraction /= 10;
    }
    if (count > 0) {
        buf_add_u8(out, '.');
        buf_add(out, span_from(digits, count));
    }
}

static void
add_count(struct admin_metrics *metrics, const char *suffix, const struct admin_labels *labels,
    uint64_t value)
{
    begin_sample(metrics, suffix, labels);
    buf_add_decimal(metrics->out, value);
    buf_add_u8(metrics->out, '\n');
}

void
admin_metrics_sample(struct admin_metrics *metrics, struct admin_labels labels, uint64_t value)
{
    add_count(metrics, "", &labels, value);
}

void
admin_metrics_seconds(struct admin_metrics *metrics, struct admin_labels labels, int64_t ns)
{
    begin_sample(metrics, "", &labels);
    if (ns < 0) {
        buf_add_u8(metrics->out, '-');
    }
    add_billionths(metrics->out, ns < 0 ? 0 - (uint64_t)ns : (uint64_t)ns);
    buf_add_u8(metrics->out, '\n');
}

void
admin_metrics_ratio(struct admin_metrics *metrics, struct admin_labels labels, uint64_t ppm)
{
    admin_metrics_seconds(metrics, labels, (int64_t)(ppm * 1000));
}

void
admin_metrics_one(struct admin_metrics *metrics, const char *name, const char *help, uint64_t value)
{
    admin_metrics_family(metrics, name, help);
    admin_metrics_sample(metrics, ADMIN_NO_LABELS, value);
}

void
admin_metrics_by(struct admin_metrics *metrics, const char *label, const char *text, uint64_t value)
{
    add_count(metrics, "", &ADMIN_LABELS({ label, span_from_text(text) }), value);
}

/* ---- Histograms ---- */

void
admin_metrics_histogram(struct admin_metrics *metrics, struct admin_labels labels,
    const struct admin_histogram *histogram)
{
    struct mem mem;
    struct buf scratch;
    uint64_t count = 0;
    mem_init(&mem, 1024);
    buf_init(&scratch, &mem, 64);
    struct admin_labels bucket = labels;
    struct admin_label *bound = bucket.list;
    CHECK(labels.list[ADMIN_METRICS_LABELS_MAX - 1].name == NULL);
    while (bound->name != NULL) {
        bound++;
    }
    for (uint32_t i = 0; i <= histogram->bound_count; i++) {
        buf_reset(&scratch);
        if (i < histogram->bound_count) {
            add_billionths(&scratch, histogram->bounds_us[i] * US_NS);
        }
        *bound = (struct admin_label){ "le", scratch.size > 0 ? buf_span(&scratch) : SPAN("+Inf") };
        count += histogram->counts[i];
        add_count(metrics, "_bucket", &bucket, count);
    }
    begin_sample(metrics, "_sum", &labels);
    add_billionths(metrics->out, histogram->sum_ns);
    buf_add_u8(metrics->out, '\n');
    add_count(metrics, "_count", &labels, count);
    buf_destroy(&scratch);
}
