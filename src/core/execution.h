/* SPDX-License-Identifier: Apache-2.0 */
/* execution.h - what the node's engine tells its host about a call for a worker (core/io.h, docs/node/exec-workers.md). */
#ifndef CORE_EXECUTION_H
#define CORE_EXECUTION_H

#include "base/instant.h"
#include "base/span.h"

struct execution {
    struct span version; /* of the function that was chosen */
    const struct span *resources;
    uint32_t resource_count;
    struct span federation; /* of the caller; empty: the call did not come through a bridge */
    struct span tracestate; /* or empty */
    struct wall deadline;
    bool is_idempotent;
};

/* An ACTION_EXECUTE whose result is no longer wanted. Its EVENT_RESULT may still come. */
struct cancellation {
    const struct cancellation *next;
    uint32_t worker;
    uint64_t ticket;
};

#endif
