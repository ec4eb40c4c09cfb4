/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_pace.c - no route is announced twice within advertisement_interval: what changes meanwhile waits, and only what it
 * is in the end is told. Withdrawals never wait (docs/internals/routing.md#damping).
 *
 * An export remembers when each session told it. What waits is in a heap by the time at which it may be told: changes come in any
 * order. An export whose withdrawal was sent stays until then, too, so that a function that comes and goes is not told
 * more often than one that changes; it is known by having no slots.
 *
 * The beginning of a session and the answer to REFRESH tell everything, and do not wait. A link that is gone is told nothing
 * more, so nothing waits for it.
 */
#include "bridge/rib/rib_state.h"

static struct instant
may_be_told_at(const struct rib *rib, const struct rib_announcement *announcement)
{
    return instant_after(announcement->sent_at, rib->config.advertisement_interval_ns);
}

/* Whether it was told less than the interval ago. */
static bool
is_early(const struct rib *rib, const struct rib_announcement *announcement)
{
    return rib->config.advertisement_interval_ns > 0 && announcement->sent_at.ns > 0 &&
           !rib_link_of(rib, announcement->session)->retired &&
           !instant_reached(may_be_told_at(rib, announcement), rib->mono);
}

bool
rib_pace_delays(struct rib *rib, struct rib_announcement *announcement)
{
    struct heap *paced = &rib_session_at(rib, announcement->session)->announcing.paced;
    /* Without memory it goes at once. */
    return is_early(rib, announcement) &&
           heap_set(paced, &announcement->due, (int64_t)may_be_told_at(rib, announcement).ns);
}

void
rib_pace_leave(struct rib *rib, struct rib_announcement *announcement)
{
    heap_remove(&rib_session_at(rib, announcement->session)->announcing.paced, &announcement->due);
}

struct instant
rib_announcing_deadline(const struct rib *rib, uint32_t session)
{
    return heap_deadline(&rib_session_at(rib, session)->announcing.paced);
}
