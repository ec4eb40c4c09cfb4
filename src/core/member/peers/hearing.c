/* SPDX-License-Identifier: Apache-2.0 */
/* hearing.c - the ages of advertisements, and which of two counts. */
#include "core/member/peers/hearing.h"

bool
hearing_find_end(
    const struct catalog_hearing *hearing, struct wall advertised_at, uint64_t ttl_ns, int64_t *end)
{
    uint64_t age_ns = wall_between(advertised_at, hearing->clock);
    *end = age_ns > ttl_ns ? 0 : heap_time(instant_after(hearing->at, ttl_ns - age_ns));
    return age_ns <= ttl_ns;
}

void
hearing_prolong(const struct catalog_hearing *hearing, struct wall ends_at, struct heap *ends,
    struct heap_node *end)
{
    int64_t at = heap_time(instant_after(hearing->at, wall_between(hearing->clock, ends_at)));
    if (at > end->at) {
        heap_move(ends, end, at);
    }
}

bool
hearing_voids(
    const struct catalog_hearing *hearing, struct wall known_at, struct wall advertised_at)
{
    int64_t latest = wall_after(hearing->clock, CATALOG_CLOCK_ERROR_NS).ns;
    return hearing->first_hand && known_at.ns > latest && advertised_at.ns <= latest;
}

bool
hearing_replaces(const struct catalog_hearing *hearing, struct wall advertised_at, uint64_t ttl_ns,
    struct wall known_at, uint64_t known_ttl_ns)
{
    return advertised_at.ns > known_at.ns ||
           (advertised_at.ns == known_at.ns && ttl_ns > known_ttl_ns) ||
           hearing_voids(hearing, known_at, advertised_at);
}

bool
hearing_is_over(const struct heap_node *end, struct instant now)
{
    return end != NULL && end->at < heap_time(now);
}

struct instant
hearing_deadline(const struct heap *ends)
{
    const struct heap_node *first = heap_first(ends);
    return first == NULL || first->at == INT64_MAX
               ? INSTANT_NEVER
               : (struct instant){ .ns = (uint64_t)first->at + 1 };
}
