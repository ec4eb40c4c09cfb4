/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge_counters.c - the counters of the bridge as a whole, as one table for /v1/status and /metrics. */
#include "admin/views/admin_bridge_counters.h"

#include <assert.h>

struct counter_row {
    size_t offset;      /* in struct bridge_counters */
    const char *group;  /* the object of /v1/status that has its member; NULL: the top level */
    const char *json;   /* NULL: none */
    const char *metric; /* NULL: none */
    const char *help;
};

#define AT(member_) .offset = offsetof(struct bridge_counters, member_)

static const struct counter_row rows[] = {
    { AT(calls_recognised) },
    { AT(links_refused), .group = "links", .json = "refused", .metric = "mpreg_links_refused_total",
        .help = "Authenticated connections without a configured link." },
    { AT(inquiries_dropped), .metric = "mpreg_inquiries_dropped_total",
        .help = "Questions and answers about the cause of an outage that were beyond a limit." },
};
static_assert(
    COUNT_OF(rows) == sizeof(struct bridge_counters) / sizeof(uint64_t), "each counter has a row");

static uint64_t
read_counter(const struct bridge_counters *counters, const struct counter_row *row)
{
    uint64_t value = 0;
    memcpy(&value, (const uint8_t *)counters + row->offset, sizeof(value));
    return value;
}

void
admin_bridge_counters_add_metrics(
    struct admin_metrics *metrics, const struct bridge_counters *counters)
{
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        if (rows[i].metric != NULL) {
            admin_metrics_one(
                metrics, rows[i].metric, rows[i].help, read_counter(counters, &rows[i]));
        }
    }
}

bool
admin_bridge_counters_add_json(json_t *status, const struct bridge_counters *counters)
{
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct counter_row *row = &rows[i];
        json_t *object = row->group == NULL ? status : json_object_get(status, row->group);
        if (row->json != NULL &&
            json_object_set_new(object, row->json, admin_u64(read_counter(counters, row))) != 0) {
            return false;
        }
    }
    return true;
}
