/* SPDX-License-Identifier: Apache-2.0 */
/* flow_still_shared.h - an export that our policy has ended is not lost while a sibling still has the earlier policy. */
#ifndef ADMIN_HEALTH_FLOW_STILL_SHARED_H
#define ADMIN_HEALTH_FLOW_STILL_SHARED_H

#include "admin/health/flows.h"
#include "admin/usage/usage.h"

/* Whether a sibling is known to share the withdrawn export of `row`. If so, that is noted for the next round. */
bool flow_note_still_shared(
    struct flow_round *round, const struct flow *flow, const struct usage_row *row);

/* The note of a partner. */
struct still_shared {
    struct span remark; /* for the end of the cause of `siblings-differ` */
};

#endif
