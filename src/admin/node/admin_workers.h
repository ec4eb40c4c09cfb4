/* SPDX-License-Identifier: Apache-2.0 */
/* admin_workers.h - a node's workers in its status, metrics and health. `workers` may be NULL. */
#ifndef ADMIN_NODE_ADMIN_WORKERS_H
#define ADMIN_NODE_ADMIN_WORKERS_H

#include "admin/common/admin_metrics.h"
#include "admin/monitor/monitor.h"

/* An array with an item for each process. */
MUST_CHECK json_t *admin_workers_list(const struct workers *workers);

void admin_workers_add_metrics(struct admin_metrics *metrics, const struct workers *workers);

/* Set the view's findings: one for each worker with a silent or down process. false: no memory. */
MUST_CHECK bool admin_workers_fill_findings(
    const struct workers *workers, struct arena *arena, struct monitor_view *view);

#endif
