/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_hear.c - how fresh the imports of a session are, and what goes when the session does.
 *
 * Marking is O(1): an import has the epoch in which it was told last, and the session says what that means. What follows
 * from a mark is done by rib_work.c.
 */
#include "base/minmax.h"
#include "bridge/rib/rib_state.h"

bool
rib_import_is_stale(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_hearing *hearing = &rib_session_at(rib, import->session)->hearing;
    return hearing->down || (hearing->syncing && import->epoch != hearing->epoch);
}

uint64_t
rib_stale_count(const struct rib *rib, uint32_t session)
{
    const struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    uint64_t all = rib_session_at(rib, session)->imports.count;
    return hearing->down ? all : hearing->syncing ? all - hearing->confirmed : 0;
}

uint64_t
rib_import_count(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->imports.count;
}

bool
rib_is_down(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->hearing.down;
}

bool
rib_is_sweeping(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->hearing.walks[RIB_SWEEPS] != NULL;
}

struct link_table
rib_heard_table(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->hearing.table;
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
rib_mark_down(struct rib *rib, uint32_t session)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    if (!hearing->down) {
        start_walk(hearing, RIB_CHOOSES);
        hearing->walks[RIB_EXPIRES] = NULL;
        hearing->stale_since = rib->mono;
        hearing->expire_at = rib->mono;
    }
    hearing->down = true;
}

void
rib_mark_resumed(struct rib *rib, uint32_t session)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    start_walk(hearing, RIB_CHOOSES);
    hearing->down = false;
    if (!hearing->syncing) {
        stop_expiring(hearing);
    }
}

void
rib_mark_session(struct rib *rib, uint32_t session)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    rib_mark_down(rib, session);
    hearing->down = false;
    hearing->syncing = true;
    hearing->is_overdue = false;
    start_epoch(hearing);
}

void
rib_mark_refresh(struct rib *rib, uint32_t session)
{
    rib->changes++;
    start_epoch(&rib_session_at(rib, session)->hearing);
}

void
rib_sweep(struct rib *rib, uint32_t session, enum prune_reason reason)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    start_sweeping(hearing, reason);
    hearing->syncing = false;
    stop_expiring(hearing);
}

void
rib_unlearn_all(struct rib *rib, uint32_t session, enum prune_reason reason)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    start_epoch(hearing);
    start_sweeping(hearing, reason);
    hearing->is_overdue = hearing->down && reason == PRUNE_STALE_TIMEOUT;
    stop_expiring(hearing);
}

struct instant
rib_expiry_deadline(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->hearing.expire_at;
}

void
rib_expire(struct rib *rib, uint32_t session)
{
    rib->changes++;
    struct rib_hearing *hearing = &rib_session_at(rib, session)->hearing;
    hearing->expire_at = INSTANT_NEVER;
    hearing->stale_ns = instant_between(hearing->stale_since, rib->mono);
    hearing->shortest_lifetime_ns = UINT64_MAX;
    start_walk(hearing, RIB_EXPIRES);
}

/* Bridges of one link whose round trips lie on both sides of a band's border must not lose their share for that. */
static void
update_distance(struct rib *rib, const struct rib_session *described)
{
    uint32_t link = session_id_link(described->id);
    uint32_t least = described->own_distance;
    RIB_EACH_SESSION (rib, link, other) {
        if (other->bridge_size > 0 && !other->hearing.down && other->own_distance < least) {
            least = other->own_distance;
        }
    }
    if (rib->links[link].distance == least) {
        return;
    }
    rib->links[link].distance = least;
    RIB_EACH_SESSION (rib, link, session) {
        rib_review_session(rib, session->id);
    }
}

void
rib_describe_session(struct rib *rib, uint32_t session, struct span bridge, uint32_t distance)
{
    struct rib_session *tables = rib_session_at(rib, session);
    CHECK(bridge.size <= sizeof(tables->bridge));
    if (!span_equal(bridge, span_from(tables->bridge, tables->bridge_size))) {
        memcpy(tables->bridge, bridge.data, bridge.size);
        tables->bridge_size = bridge.size;
        rib_review_session(rib, session);
    }
    tables->own_distance = distance;
    update_distance(rib, tables);
}

void
rib_review_session(struct rib *rib, uint32_t session)
{
    rib->changes++;
    start_walk(&rib_session_at(rib, session)->hearing, RIB_CHOOSES);
}

void
rib_review_paths(struct rib *rib, uint32_t session)
{
    rib->changes++;
    start_walk(&rib_session_at(rib, session)->hearing, RIB_CHECKS_PATHS);
}

/* It is another choice than before. */
static void
set_mark(struct rib_session *tables, bool *mark, bool is_set)
{
    if (*mark != is_set) {
        *mark = is_set;
        start_walk(&tables->hearing, RIB_CHOOSES);
    }
}

void
rib_damp_session(struct rib *rib, uint32_t session, bool damped)
{
    rib->changes++;
    set_mark(rib_session_at(rib, session), &rib_session_at(rib, session)->damped, damped);
}

bool
rib_session_is_damped(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->damped;
}

void
rib_doubt_session(struct rib *rib, uint32_t session, bool doubted)
{
    rib->changes++;
    set_mark(rib_session_at(rib, session), &rib_session_at(rib, session)->doubted, doubted);
}

bool
rib_session_is_doubted(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->doubted;
}

void
rib_mark_unreachable(struct rib *rib, uint32_t session, bool unreachable)
{
    rib->changes += rib_session_at(rib, session)->unreachable != unreachable;
    set_mark(rib_session_at(rib, session), &rib_session_at(rib, session)->unreachable, unreachable);
}

bool
rib_session_is_unreachable(const struct rib *rib, uint32_t session)
{
    return rib_session_at(rib, session)->unreachable;
}

bool
rib_import_is_lost(const struct rib *rib, const struct rib_import *import)
{
    return rib_import_is_stale(rib, import) || rib_session_at(rib, import->session)->unreachable ||
           kept_attributes(&import->in)->unreachable;
}

bool
rib_import_is_doubted(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_session *tables = rib_session_at(rib, import->session);
    return tables->damped || tables->doubted || kept_attributes(&import->in)->doubted;
}

uint64_t
rib_import_lifetime_ns(const struct rib *rib, const struct rib_import *import)
{
    bool is_candidate = import->state == RIB_IMPORT_CANDIDATE;
    const struct advertisement *facts = kept_attributes(is_candidate ? &import->out : &import->in);
    /* Stale answers are of use only while the function is advertised. */
    uint64_t cached_ns = 0;
    for (const struct rib_import *part = import; is_candidate && part != NULL;
         part = part->next_part) {
        cached_ns = max_u64(cached_ns, kept_attributes(&part->out)->cache.stale_ms * MS_NS);
    }
    return rib_session_at(rib, import->session)->hearing.is_overdue
               ? cached_ns
               : max_u64(facts->ttl_ns, cached_ns);
}

void
rib_note_lifetime(struct rib *rib, const struct rib_import *import)
{
    struct rib_hearing *hearing = &rib_session_at(rib, import->session)->hearing;
    if (rib_import_is_stale(rib, import)) {
        struct instant due =
            instant_after(hearing->stale_since, rib_import_lifetime_ns(rib, import));
        hearing->expire_at = instant_earlier(hearing->expire_at, due);
    }
}
