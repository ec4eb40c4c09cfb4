/* SPDX-License-Identifier: Apache-2.0 */
/* admin_probe.h - what the probes of links have found (bridge/link/probe.h), in JSON and as metrics. */
#ifndef ADMIN_ADMIN_PROBE_H
#define ADMIN_ADMIN_PROBE_H

#include "admin/bridge/admin_link_stats.h"

/* The member `probes` of a link in /v1/links. */
json_t *admin_probe_describe(const struct admin_link *link);

/* The samples of probes. Here functions are labels: they are those that the configuration names. */
void admin_probe_add_successes(struct admin_metrics *metrics, const struct admin_link *link);
void admin_probe_add_seconds(struct admin_metrics *metrics, const struct admin_link *link);
void admin_probe_add_results(struct admin_metrics *metrics, const struct admin_link *link);

#endif
