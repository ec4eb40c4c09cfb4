/* SPDX-License-Identifier: Apache-2.0 */
/* crashes.h - the finding about a bridge that crashes again and again. */
#ifndef ADMIN_HEALTH_CRASHES_H
#define ADMIN_HEALTH_CRASHES_H

#include "base/instant.h"

struct admin_bridge;

/* The crashes in the hour before this process, with no orderly stop after them. A crash is dated by the start that followed it. */
struct crashes {
    uint32_t count;
    uint64_t period_ns;   /* from the first to the last */
    uint64_t next_age_ns; /* of the crash that crashes_add() would count next */
};

/* Add an earlier process that never stopped, the newest first. It started `age_ns` before this one. `crashes` begins zeroed. */
void crashes_add(struct crashes *crashes, uint64_t age_ns);

/* In each round: report the crashes of this bridge and of its siblings. */
void crashes_check(struct admin_bridge *admin, const struct crashes *own);

#endif
