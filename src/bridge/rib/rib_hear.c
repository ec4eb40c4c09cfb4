/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_hear.c - how fresh what a link tells us is, and what goes when the link does.
 *
 * Marking is O(1): an import has the epoch in which it was told last, and the link says what that means. What follows
 * from a mark is done by rib_work.c.
 */
#include "bridge/rib/rib_state.h"

bool
rib_import_is_stale(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_hearing *hearing = &rib->links[import->link].hearing;
    return hearing->down || (hearing->syncing && import->epoch != hearing->epoch);
}

uint64_t
rib_stale_count(const struct rib *rib, uint32_t link)
{
    const struct rib_hearing *hearing = &rib->links[link].hearing;
    uint64_t all = rib->links[link].imports.count;
    return hearing->down ? all : hearing->syncing ? all - hearing->confirmed : 0;
}

uint64_t
rib_import_count(const struct rib *rib, uint32_t link)
{
    return rib->links[link].imports.count;
}

bool
rib_is_down(const struct rib *rib, uint32_t link)
{
    return rib->links[link].hearing.down;
}

bool
rib_is_sweeping(const struct rib *rib, uint32_t link)
{
    return rib->links[link].hearing.walks[RIB_SWEEPS] != NULL;
}

struct link_table
rib_heard_table(const struct rib *rib, uint32_t link)
{
    return rib->links[link].hearing.table;
}

static void
start_walk(struct rib_hearing *hearing, enum rib_hearing_walk walk)
{
    hearing->walks[walk] = hearing->imports.next;
}

static void
stop_expiring(struct rib_hearing *hearing)
{
    hearing->walks[RIB_EXPIRES] = NULL;
    hearing->expire_at = INSTANT_NEVER;
}

static void
start_epoch(struct rib_hearing *hearing)
{
    hearing->epoch++;
    hearing->confirmed = 0;
}

static void
start_sweeping(struct rib_hearing *hearing, enum prune_reason reason)
{
    hearing->drop_before = hearing->epoch;
    hearing->drop_reason = reason;
    start_walk(hearing, RIB_SWEEPS);
}

void
rib_mark_down(struct rib *rib, uint32_t link)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib->links[link].hearing;
    if (!hearing->down) {
        start_walk(hearing, RIB_CHOOSES);
        hearing->walks[RIB_EXPIRES] = NULL;
        hearing->stale_since = rib->mono;
        hearing->expire_at = rib->mono;
    }
    hearing->down = true;
}

void
rib_mark_resumed(struct rib *rib, uint32_t link)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib->links[link].hearing;
    start_walk(hearing, RIB_CHOOSES);
    hearing->down = false;
    if (!hearing->syncing) {
        stop_expiring(hearing);
    }
}

void
rib_mark_session(struct rib *rib, uint32_t link)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib->links[link].hearing;
    rib_mark_down(rib, link);
    hearing->down = false;
    hearing->syncing = true;
    start_epoch(hearing);
}

void
rib_mark_refresh(struct rib *rib, uint32_t link)
{
    rib->changes++;
    start_epoch(&rib->links[link].hearing);
}

void
rib_sweep(struct rib *rib, uint32_t link, enum prune_reason reason)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib->links[link].hearing;
    start_sweeping(hearing, reason);
    hearing->syncing = false;
    stop_expiring(hearing);
}

void
rib_unlearn_all(struct rib *rib, uint32_t link, enum prune_reason reason)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib->links[link].hearing;
    start_epoch(hearing);
    start_sweeping(hearing, reason);
    stop_expiring(hearing);
}

struct instant
rib_expiry_deadline(const struct rib *rib, uint32_t link)
{
    return rib->links[link].hearing.expire_at;
}

void
rib_expire(struct rib *rib, uint32_t link)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib->links[link].hearing;
    hearing->expire_at = INSTANT_NEVER;
    hearing->stale_ns = instant_between(hearing->stale_since, rib->mono);
    hearing->shortest_lifetime_ns = UINT64_MAX;
    start_walk(hearing, RIB_EXPIRES);
}

/* Bridges of one link whose round trips lie on both sides of a band's border must not lose their share for that. */
static void
share_distance(struct rib *rib, uint32_t link)
{
    uint32_t least = rib->links[link].own_distance;
    for (uint32_t i = rib->links[link].next_sharing; i != link; i = rib->links[i].next_sharing) {
        const struct rib_link *other = &rib->links[i];
        if (other->bridge_size > 0 && !other->hearing.down && other->own_distance < least) {
            least = other->own_distance;
        }
    }
    uint32_t i = link;
    do {
        if (rib->links[i].distance != least) {
            rib->links[i].distance = least;
            rib_review_link(rib, i);
        }
        i = rib->links[i].next_sharing;
    } while (i != link);
}

void
rib_describe_link(struct rib *rib, uint32_t link, struct span bridge, uint32_t distance)
{
    struct rib_link *port = &rib->links[link];
    CHECK(bridge.size <= sizeof(port->bridge));
    if (!span_equal(bridge, span_from(port->bridge, port->bridge_size))) {
        memcpy(port->bridge, bridge.data, bridge.size);
        port->bridge_size = bridge.size;
        rib_review_link(rib, link);
    }
    port->own_distance = distance;
    share_distance(rib, link);
}

void
rib_review_link(struct rib *rib, uint32_t link)
{
    rib->changes++;
    start_walk(&rib->links[link].hearing, RIB_CHOOSES);
}

/* It is another choice than before. */
static void
set_mark(struct rib_link *port, bool *mark, bool is_set)
{
    if (*mark != is_set) {
        *mark = is_set;
        start_walk(&port->hearing, RIB_CHOOSES);
    }
}

void
rib_damp_link(struct rib *rib, uint32_t link, bool damped)
{
    rib->changes++;
    set_mark(&rib->links[link], &rib->links[link].damped, damped);
}

bool
rib_link_is_damped(const struct rib *rib, uint32_t link)
{
    return rib->links[link].damped;
}

void
rib_doubt_link(struct rib *rib, uint32_t link, bool doubted)
{
    rib->changes++;
    set_mark(&rib->links[link], &rib->links[link].doubted, doubted);
}

bool
rib_link_is_doubted(const struct rib *rib, uint32_t link)
{
    return rib->links[link].doubted;
}

void
rib_mark_unreachable(struct rib *rib, uint32_t link, bool unreachable)
{
    rib->changes += rib->links[link].unreachable != unreachable;
    set_mark(&rib->links[link], &rib->links[link].unreachable, unreachable);
}

bool
rib_link_is_unreachable(const struct rib *rib, uint32_t link)
{
    return rib->links[link].unreachable;
}

bool
rib_import_is_lost(const struct rib *rib, const struct rib_import *import)
{
    return rib_import_is_stale(rib, import) || rib->links[import->link].unreachable ||
           kept_attributes(&import->in)->unreachable;
}

bool
rib_import_is_doubted(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_link *port = &rib->links[import->link];
    return port->damped || port->doubted || kept_attributes(&import->in)->doubted;
}

uint64_t
rib_import_lifetime_ns(const struct rib_import *import)
{
    bool is_candidate = import->state == RIB_IMPORT_CANDIDATE;
    return kept_attributes(is_candidate ? &import->out : &import->in)->ttl_ns;
}

void
rib_note_lifetime(struct rib *rib, const struct rib_import *import)
{
    struct rib_hearing *hearing = &rib->links[import->link].hearing;
    if (rib_import_is_stale(rib, import)) {
        struct instant due = instant_after(hearing->stale_since, rib_import_lifetime_ns(import));
        hearing->expire_at = instant_earlier(hearing->expire_at, due);
    }
}
