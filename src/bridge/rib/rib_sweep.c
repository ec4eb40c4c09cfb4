/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_sweep.c - what follows when a link's table is marked (rib_hear.c): imports that are dropped, and choices that are made
 * again, in walks over the link's imports.
 *
 * A walk over lifetimes drops what has been stale for its own, and finds out when the next one is due. However many
 * lifetimes there are, there is one walk a second at most.
 */
#include "bridge/rib/rib_state.h"

#define EXPIRE_PAUSE_NS (1 * SEC_NS)

/* The entry that a walk is at, which moves on; NULL: the walk is over. */
static struct rib_import *
walk_on(struct rib_hearing *hearing, enum rib_hearing_walk walk)
{
    struct list *at = hearing->walks[walk];
    if (at == NULL || at == &hearing->imports) {
        hearing->walks[walk] = NULL;
        return NULL;
    }
    hearing->walks[walk] = at->next;
    return CONTAINER_OF(at, struct rib_import, in_link);
}

static void
expire(struct rib *rib, struct rib_hearing *hearing, struct rib_import *import)
{
    if (!rib_import_is_stale(rib, import)) {
        return;
    }
    uint64_t ns = rib_import_lifetime_ns(import);
    if (ns <= hearing->stale_ns) {
        rib_drop_import(rib, import, PRUNE_TTL_EXPIRED);
    } else if (ns < hearing->shortest_lifetime_ns) {
        hearing->shortest_lifetime_ns = ns;
    }
}

static void
end_expiring(const struct rib *rib, struct rib_hearing *hearing)
{
    if (hearing->shortest_lifetime_ns != UINT64_MAX) {
        struct instant due = instant_after(hearing->stale_since, hearing->shortest_lifetime_ns);
        struct instant soonest = instant_after(rib->mono, EXPIRE_PAUSE_NS);
        due = due.ns < soonest.ns ? soonest : due;
        hearing->expire_at = instant_earlier(hearing->expire_at, due);
    }
}

uint32_t
rib_hear_work(struct rib *rib, uint32_t link, uint32_t budget)
{
    struct rib_hearing *hearing = &rib->links[link].hearing;
    struct rib_import *import;
    uint32_t done = 0;
    while (done < budget && (import = walk_on(hearing, RIB_SWEEPS)) != NULL) {
        if (import->epoch < hearing->drop_before) {
            rib_drop_import(rib, import, hearing->drop_reason);
        }
        done++;
    }
    bool expires = hearing->walks[RIB_EXPIRES] != NULL;
    while (done < budget && (import = walk_on(hearing, RIB_EXPIRES)) != NULL) {
        expire(rib, hearing, import);
        done++;
    }
    if (expires && hearing->walks[RIB_EXPIRES] == NULL) {
        end_expiring(rib, hearing);
    }
    /* Not sooner: most of them are about to be dropped too, and each would be offered to the cluster and withdrawn. */
    hearing->admits_blocked |= done > 0 && (!list_empty(&rib->links[link].blocked) ||
                                               rib->links[link].next_sharing != link);
    for (; done < budget && hearing->admits_blocked; done++) {
        hearing->admits_blocked = rib_admit_blocked(rib, link);
    }
    while (done < budget && (import = walk_on(hearing, RIB_CHOOSES)) != NULL) {
        rib_choose_again(rib, import);
        done++;
    }
    return done;
}
