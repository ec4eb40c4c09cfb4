/* SPDX-License-Identifier: Apache-2.0 */
/* traffic_history.h - the member "traffic" of /v1/history: a bridge's publications, backlogs and calls in transit. */
#ifndef ADMIN_USAGE_TRAFFIC_HISTORY_H
#define ADMIN_USAGE_TRAFFIC_HISTORY_H

#include "base/instant.h"
#include "core/limits.h"

/* The name under which its slots are stored. No link can have it. */
#define TRAFFIC_HISTORY_NAME "(traffic)"

struct admin_state;

/* The publications that have passed, by enum policy_direction. The totals keep the counts of removed links. */
struct traffic_counts {
    uint64_t total[2];
    uint64_t of_link[RIB_LINKS_MAX][2];
};

/* In each round of the history. */
void traffic_history_note(struct admin_state *state, struct instant now);

#endif
