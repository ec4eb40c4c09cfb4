/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge_counters.h - struct bridge_counters in the admin interface. */
#ifndef ADMIN_VIEWS_ADMIN_BRIDGE_COUNTERS_H
#define ADMIN_VIEWS_ADMIN_BRIDGE_COUNTERS_H

#include "admin/common/admin_metrics.h"
#include "admin/views/admin_bridge.h"

void admin_bridge_counters_add_metrics(
    struct admin_metrics *metrics, const struct bridge_counters *counters);

/* Add them to the document of /v1/status. false: no memory. */
MUST_CHECK bool admin_bridge_counters_add_json(
    json_t *status, const struct bridge_counters *counters);

#endif
