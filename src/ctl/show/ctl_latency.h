/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_latency.h - the percentiles of a row of /v1/usage or /v1/usage/recent, as `usage` and `top` show them. */
#ifndef CTL_SHOW_CTL_LATENCY_H
#define CTL_SHOW_CTL_LATENCY_H

#include "ctl/common/ctl_json.h"

#define CTL_LATENCY_HEADS "p50/p95/p99 ms", "PATH ms", "FAR SIDE ms"

/* One cell for each head: "0.85/2.1/14", or empty. */
struct ctl_latency {
    char cells[3][48];
};
struct ctl_latency ctl_latency_of(const json_t *row);

/* The row's function; "(all)" for the row of a link, "(other)" for calls without a name. */
const char *ctl_latency_subject(const json_t *row);

#endif
