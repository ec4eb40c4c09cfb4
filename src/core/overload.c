/* SPDX-License-Identifier: Apache-2.0 */
/* overload.c - see overload.h. */
#include "core/overload.h"

#include "base/minmax.h"

void
overload_note_arrival(
    struct overload *overload, const struct overload_arrival *arrival, struct instant now)
{
    uint64_t drained_ns = min_u64(overload->drained_ns + instant_between(overload->arrived_at, now),
        max_u64(arrival->timeout_ns, overload->timeout_ns));
    if (drained_ns >= overload->pause_ns ||
        instant_between(overload->pause_at, now) > arrival->memory_ns) {
        overload->pause_ns = drained_ns;
        overload->pause_at = now;
    }
    if (drained_ns >= arrival->timeout_ns / 2) {
        overload->paused_until = now;
    }
    overload->drained_ns = drained_ns - min_u64(drained_ns, arrival->cost_ns);
    overload->arrived_at = now;
}

void
overload_begin(struct overload *overload, uint64_t timeout_ns, struct instant now)
{
    overload->timeout_ns = timeout_ns;
    overload->refused_at = now;
    overload->pause_ns = timeout_ns;
    overload->pause_at = now;
}

void
overload_note_refusal(struct overload *overload, uint64_t timeout_ns, struct instant now)
{
    /* Refusals of calls with a much shorter timeout do not keep the overload alive for the others. */
    if (timeout_ns >= overload->timeout_ns / 2) {
        overload->refused_at = now;
    }
}

void
overload_expire(struct overload *overload, uint64_t quiet_ns, struct instant now)
{
    if (instant_between(overload->refused_at, now) > quiet_ns) {
        overload->timeout_ns = 0;
    }
}
