/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_damping.c - functions that come and go over a link: which of them are held back, and until when
 * (docs/internals/routing.md#damping).
 *
 * What is remembered is kept by session and route id, apart from the import, since it must outlive it; a route id is the
 * same when the function comes back (rib_export.c). A record goes when it says nothing any more; those of functions
 * that are not there are at most FLAPS_GONE_MAX a session.
 */
#include "bridge/rib/rib_state.h"
#include "core/limits.h"

static bool
is_on(const struct rib *rib)
{
    return damping_is_on(&rib->config.damping) || rib->config.hold_down_ns > 0;
}

static struct rib_flaps *
find_flaps(const struct rib *rib, uint32_t session, uint64_t route_id)
{
    return is_on(rib) ? map_find(&rib_session_at(rib, session)->flaps,
                            rib_hash_number(rib, route_id), &route_id)
                      : NULL;
}

/* Until then the function is not offered. */
static struct instant
held_until(const struct rib_flaps *flaps)
{
    struct instant reuse_at = damping_reuse_at(&flaps->damping);
    return reuse_at.ns > flaps->held_until.ns ? reuse_at : flaps->held_until;
}

static void
leave_gone(struct rib *rib, struct rib_flaps *flaps)
{
    struct rib_session *tables = rib_session_at(rib, flaps->session);
    tables->gone_count -= !list_empty(&flaps->in_gone);
    list_remove(&flaps->in_gone);
}

static void
forget(struct rib *rib, struct rib_flaps *flaps)
{
    struct map *map = &rib_session_at(rib, flaps->session)->flaps;
    map_remove(map, rib_hash_number(rib, flaps->route_id), &flaps->route_id);
    heap_remove(&rib->flaps_due, &flaps->due);
    leave_gone(rib, flaps);
    mem_give(rib->config.mem, flaps, sizeof(*flaps));
}

/* NULL: no memory, and then nothing is held against the function. */
static struct rib_flaps *
ensure_flaps(struct rib *rib, uint32_t session, uint64_t route_id)
{
    struct rib_flaps *flaps = find_flaps(rib, session, route_id);
    if (flaps != NULL || !is_on(rib)) {
        return flaps;
    }
    flaps = mem_take(rib->config.mem, sizeof(*flaps));
    if (flaps == NULL) {
        return NULL;
    }
    flaps->session = session;
    flaps->route_id = route_id;
    list_init(&flaps->in_gone);
    bool due = heap_set(&rib->flaps_due, &flaps->due, (int64_t)rib->mono.ns);
    if (!due ||
        !map_insert(&rib_session_at(rib, session)->flaps, rib_hash_number(rib, route_id), flaps)) {
        heap_remove(&rib->flaps_due, &flaps->due);
        mem_give(rib->config.mem, flaps, sizeof(*flaps));
        return NULL;
    }
    return flaps;
}

/* When it says less than now. */
static void
set_due(struct rib *rib, struct rib_flaps *flaps)
{
    struct instant at = held_until(flaps);
    if (instant_reached(at, rib->mono)) {
        at = damping_forget_at(&flaps->damping, &rib->config.damping);
    }
    heap_move(&rib->flaps_due, &flaps->due, (int64_t)at.ns);
}

/* Let through, or held back only because it flaps. */
static bool
is_wanted(const struct rib_import *import)
{
    switch (import->state) {
    case RIB_IMPORT_REJECTED:
        return import->reason == PRUNE_DAMPED;
    case RIB_IMPORT_CANDIDATE:
        return true;
    }
    return false;
}

void
rib_note_withdrawal(struct rib *rib, const struct rib_import *import)
{
    struct rib_flaps *flaps =
        is_wanted(import) ? ensure_flaps(rib, import->session, import->route_id) : NULL;
    if (flaps != NULL) {
        damping_flap(&flaps->damping, &rib->config.damping, DAMPING_FLAP, rib->mono);
        flaps->held_until = instant_after(rib->mono, rib->config.hold_down_ns);
        set_due(rib, flaps);
    }
}

void
rib_note_change(struct rib *rib, const struct rib_import *known, const struct advertisement *next)
{
    struct advertisement before = rib_import_announced(known);
    /* A lifetime passes, and a link elsewhere flaps: the function is the same. */
    before.ttl_ns = next->ttl_ns;
    before.doubted = next->doubted;
    before.unreachable = next->unreachable;
    before.lacks_worker = next->lacks_worker;
    /* Classes come and go in each rolling deployment. */
    before.has_classes = next->has_classes;
    before.other_classes = next->other_classes;
    before.steering = next->steering;
    bool changed = damping_is_on(&rib->config.damping) && is_wanted(known) &&
                   !rib_advertisement_equal(&before, next);
    struct rib_flaps *flaps = changed ? ensure_flaps(rib, known->session, known->route_id) : NULL;
    if (flaps != NULL) {
        damping_flap(&flaps->damping, &rib->config.damping, DAMPING_CHANGE, rib->mono);
        set_due(rib, flaps);
    }
}

void
rib_note_arrival(struct rib *rib, const struct rib_import *import)
{
    struct rib_flaps *flaps = find_flaps(rib, import->session, import->route_id);
    if (flaps != NULL) {
        leave_gone(rib, flaps);
    }
}

void
rib_note_departure(struct rib *rib, const struct rib_import *import)
{
    struct rib_session *tables = rib_session_at(rib, import->session);
    struct rib_flaps *flaps = find_flaps(rib, import->session, import->route_id);
    if (flaps == NULL) {
        return;
    }
    leave_gone(rib, flaps);
    list_push(&tables->gone, &flaps->in_gone);
    tables->gone_count++;
    if (tables->gone_count > FLAPS_GONE_MAX) {
        forget(rib, CONTAINER_OF(tables->gone.next, struct rib_flaps, in_gone));
    }
}

bool
rib_holds_back(const struct rib *rib, uint32_t session, uint64_t route_id, struct span *text)
{
    const struct rib_flaps *flaps = find_flaps(rib, session, route_id);
    if (flaps == NULL || instant_reached(held_until(flaps), rib->mono)) {
        return false;
    }
    *text =
        damping_is_suppressed(&flaps->damping, rib->mono)
            ? SPAN("it came and went, or changed, too often; it is offered again when damping ends")
            : SPAN("it was withdrawn less than hold_down ago; it is offered again when hold_down "
                   "ends");
    return true;
}

struct instant
rib_damped_until(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_flaps *flaps = find_flaps(rib, import->session, import->route_id);
    return flaps == NULL ? rib->mono : held_until(flaps);
}

struct instant
rib_damping_deadline(const struct rib *rib)
{
    return heap_deadline(&rib->flaps_due);
}

bool
rib_damping_has_work(const struct rib *rib)
{
    return instant_reached(rib_damping_deadline(rib), rib->mono);
}

struct rib_flaps *
rib_damping_due(const struct rib *rib, struct rib_import **import)
{
    *import = NULL;
    if (!rib_damping_has_work(rib)) {
        return NULL;
    }
    struct rib_flaps *flaps = CONTAINER_OF(heap_first(&rib->flaps_due), struct rib_flaps, due);
    if (instant_reached(held_until(flaps), rib->mono)) {
        struct rib_import *held = rib_find_import(rib, flaps->session, flaps->route_id);
        bool waits =
            held != NULL && held->state == RIB_IMPORT_REJECTED && held->reason == PRUNE_DAMPED;
        *import = waits ? held : NULL;
    }
    return flaps;
}

void
rib_damping_settle(struct rib *rib, struct rib_flaps *flaps)
{
    struct instant forget_at = damping_forget_at(&flaps->damping, &rib->config.damping);
    if (instant_reached(held_until(flaps), rib->mono) && instant_reached(forget_at, rib->mono)) {
        forget(rib, flaps);
    } else {
        set_due(rib, flaps);
    }
}

/* Every record is due, and says nothing: rib_work() judges what it held back, and forgets it. */
static void
let_all_go(struct rib *rib, const struct rib_session *session)
{
    size_t cursor = 0;
    for (struct rib_flaps *flaps; (flaps = map_next(&session->flaps, &cursor)) != NULL;) {
        flaps->damping = (struct damping){ .scaled = 0 };
        flaps->held_until = (struct instant){ .ns = 0 };
        heap_move(&rib->flaps_due, &flaps->due, 0);
    }
}

void
rib_clear_route_penalties(struct rib *rib, uint32_t session)
{
    rib->changes++;
    let_all_go(rib, rib_session_at(rib, session));
}

void
rib_reconfigure(struct rib *rib, const struct damping_config *damping, uint64_t hold_down_ns,
    uint64_t advertisement_interval_ns)
{
    rib->changes++;
    bool is_same = damping_config_equal(&rib->config.damping, damping) &&
                   rib->config.hold_down_ns == hold_down_ns;
    for (uint32_t link = 0; !is_same && link < rib->config.link_count; link++) {
        RIB_EACH_SESSION (rib, link, session) {
            let_all_go(rib, session);
        }
    }
    rib->config.damping = *damping;
    rib->config.hold_down_ns = hold_down_ns;
    rib->config.advertisement_interval_ns = advertisement_interval_ns;
}

void
rib_damping_clear(struct rib *rib, struct rib_session *session)
{
    size_t cursor = 0;
    for (struct rib_flaps *flaps; (flaps = map_next(&session->flaps, &cursor)) != NULL;) {
        heap_remove(&rib->flaps_due, &flaps->due);
        mem_give(rib->config.mem, flaps, sizeof(*flaps));
    }
    map_destroy(&session->flaps);
    map_init_by_number(&session->flaps, rib->config.mem, offsetof(struct rib_flaps, route_id));
    list_init(&session->gone);
    session->gone_count = 0;
}
