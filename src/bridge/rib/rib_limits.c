/* SPDX-License-Identifier: Apache-2.0 */
/* rib_limits.c - how much a link brings, and how much of that its policy lets in (policy_import_limits). */
#include "base/minmax.h"
#include "base/share.h"
#include "bridge/rib/rib_state.h"

/* An import also costs its offer, its catalog entry and their indexes: about this many times its own size in all. */
#define IMPORT_COST_FACTOR 3u

/* What an advertisement of this size comes to. */
static uint64_t
cost_of(size_t in_size, enum policy_limit_kind kind)
{
    switch (kind) {
    case POLICY_LIMIT_FUNCTIONS:
        return 1;
    case POLICY_LIMIT_BYTES:
        return in_size;
    }
    return 0;
}

uint32_t
rib_limit_size(const struct advertisement *in)
{
    /* Each class can become a part of the import, and a service in transit. */
    return (
        uint32_t)(provider_classes_count(in) * sizeof(struct rib_import) + advertisement_size(in));
}

bool
rib_is_too_long(const struct policy *policy, const struct advertisement *in)
{
    uint64_t max = policy_settings(policy)->import_limits.name_size;
    bool fits = max == 0 || (in->identity.name.size <= max && in->identity.function_id.size <= max);
    for (uint32_t i = 0; fits && i < in->tags.count; i++) {
        fits = max == 0 || in->tags.items[i].size <= max;
    }
    return !fits;
}

/* All bridges give a function the same route id, but a faulty one may give that id to another function. */
struct rib_import *
rib_limit_twin(const struct rib *rib, const struct rib_session *other, uint64_t route_id,
    const struct advertisement *in)
{
    struct rib_import *twin = rib_find_import(rib, other->id, route_id);
    return twin != NULL && rib_kept_is_one(&twin->in, in) ? twin : NULL;
}

/* A function's twins are its imports in the other sessions of the link. */
struct twins {
    uint32_t brought;  /* the size of the largest one; 0: there is none */
    uint32_t admitted; /* likewise, among the accepted ones */
    bool is_accepted;  /* at least one of them is */
    bool is_rejected;
    bool is_damped;
};

static struct twins
find_twins(
    const struct rib *rib, uint32_t session, uint64_t route_id, const struct advertisement *in)
{
    struct twins twins = { .brought = 0 };
    RIB_EACH_SESSION (rib, session_id_link(session), other) {
        const struct rib_import *twin =
            other->id == session ? NULL : rib_limit_twin(rib, other, route_id, in);
        if (twin == NULL) {
            continue;
        }
        bool is_rejected = twin->state == RIB_IMPORT_REJECTED;
        twins.brought = (uint32_t)max_u64(twins.brought, twin->in_size);
        twins.admitted = (uint32_t)max_u64(twins.admitted, is_rejected ? 0 : twin->in_size);
        twins.is_accepted = twins.is_accepted || !is_rejected;
        twins.is_rejected = twins.is_rejected || is_rejected;
        twins.is_damped = twins.is_damped || (is_rejected && twin->reason == PRUNE_DAMPED);
    }
    return twins;
}

static struct twins
twins_of(const struct rib *rib, const struct rib_import *import)
{
    if (rib_link_of(rib, import->session)->session_count == 1) {
        return (struct twins){ .brought = 0 };
    }
    const struct advertisement in = rib_import_in(import);
    return find_twins(rib, import->session, import->route_id, &in);
}

/* A function counts with its largest twin, so an import adds only what it has beyond that. */
static uint64_t
cost_beyond(uint32_t size, uint32_t twin_size, enum policy_limit_kind kind)
{
    uint64_t covered = twin_size == 0 ? 0 : cost_of(twin_size, kind);
    return cost_of(size, kind) > covered ? cost_of(size, kind) - covered : 0;
}

static void
count(uint64_t counts[POLICY_LIMIT_KIND_COUNT], uint32_t size, uint32_t twin_size, bool adds)
{
    for (uint32_t kind = 0; kind < POLICY_LIMIT_KIND_COUNT; kind++) {
        uint64_t cost = cost_beyond(size, twin_size, (enum policy_limit_kind)kind);
        counts[kind] = adds ? counts[kind] + cost : counts[kind] - cost;
    }
}

void
rib_limit_note_table(struct rib *rib, const struct rib_import *import, bool enters)
{
    struct rib_link *link = rib_link_of(rib, import->session);
    const struct twins twins = twins_of(rib, import);
    count(rib_session_at(rib, import->session)->counts.table, import->in_size, 0, enters);
    count(link->counts.table, import->in_size, 0, enters);
    count(link->brought, import->in_size, twins.brought, enters);
}

void
rib_limit_note_blocked(struct rib *rib, const struct rib_import *import)
{
    struct rib_link *link = rib_link_of(rib, import->session);
    struct rib_session *session = rib_session_at(rib, import->session);
    count(session->counts.table_blocked, import->in_size, 0, import->blocked);
    count(link->counts.table_blocked, import->in_size, 0, import->blocked);
}

/* `step` is 1 or -1, modulo 2^64. */
static void
count_state(struct rib_link_counts *counts, const struct rib_import *import,
    const struct twins *twins, uint64_t step)
{
    if (import->state == RIB_IMPORT_CANDIDATE) {
        counts->imports_accepted += twins->is_accepted ? 0 : step;
        return;
    }
    counts->imports_rejected += twins->is_rejected ? 0 : step;
    counts->imports_damped += import->reason == PRUNE_DAMPED && !twins->is_damped ? step : 0;
}

void
rib_limit_note_state(struct rib *rib, const struct rib_import *import, bool enters)
{
    static const struct twins none = { .brought = 0 };
    const struct twins twins = twins_of(rib, import);
    uint64_t step = enters ? 1 : UINT64_MAX;
    count_state(&rib_session_at(rib, import->session)->counts, import, &none, step);
    struct rib_link *link = rib_link_of(rib, import->session);
    count_state(&link->counts, import, &twins, step);
    if (import->state == RIB_IMPORT_CANDIDATE) {
        count(link->admitted, import->in_size, twins.admitted, enters);
    }
}

/* How much may come before the policy blocks; UINT64_MAX: it does not. */
static uint64_t
blocks_above(const struct policy *policy, enum policy_limit_kind kind)
{
    const struct policy_table_limit *limit = &policy_settings(policy)->import_limits.table[kind];
    return limit->max == 0 || limit->action != POLICY_LIMIT_BLOCK ? UINT64_MAX : limit->max;
}

bool
rib_limit_has_room(const struct rib *rib, uint32_t session, const struct link_route *route,
    const struct rib_import *known, enum policy_limit_kind *kind)
{
    const struct rib_link *link = rib_link_of(rib, session);
    uint32_t size = rib_limit_size(&route->advertisement);
    uint32_t twin_size = find_twins(rib, session, route->route_id, &route->advertisement).admitted;
    for (uint32_t i = 0; i < POLICY_LIMIT_KIND_COUNT; i++) {
        *kind = (enum policy_limit_kind)i;
        uint64_t admitted = link->admitted[*kind];
        if (known != NULL && known->state == RIB_IMPORT_CANDIDATE) {
            admitted -= cost_beyond(known->in_size, twins_of(rib, known).admitted, *kind);
        }
        if (admitted + cost_beyond(size, twin_size, *kind) > blocks_above(link->policy, *kind)) {
            return false;
        }
    }
    return true;
}

/* There is more than a new policy allows. */
bool
rib_limit_is_exceeded(const struct rib *rib, uint32_t link, enum policy_limit_kind *kind)
{
    for (uint32_t i = 0; i < POLICY_LIMIT_KIND_COUNT; i++) {
        *kind = (enum policy_limit_kind)i;
        if (rib->links[link].admitted[*kind] > blocks_above(rib->links[link].policy, *kind)) {
            return true;
        }
    }
    return false;
}

static bool
blocks_some(const struct policy *policy, const uint64_t admitted[POLICY_LIMIT_KIND_COUNT])
{
    return admitted[POLICY_LIMIT_FUNCTIONS] > blocks_above(policy, POLICY_LIMIT_FUNCTIONS) ||
           admitted[POLICY_LIMIT_BYTES] > blocks_above(policy, POLICY_LIMIT_BYTES);
}

void
rib_limit_begin_preview(struct rib_link *link, const struct policy *candidate)
{
    for (uint32_t kind = 0; kind < POLICY_LIMIT_KIND_COUNT; kind++) {
        const struct policy_table_limit *limit =
            &policy_settings(candidate)->import_limits.table[kind];
        link->candidate.closes_link |=
            limit->max > 0 && link->brought[kind] > limit->max &&
            (limit->action == POLICY_LIMIT_RESTART || limit->action == POLICY_LIMIT_DISABLE);
    }
    link->candidate.is_measuring = blocks_some(candidate, link->admitted);
}

/* A reload visits the imports in the same order, and blocks each until the rest fits. */
bool
rib_limit_preview(struct rib_candidate *candidate, const struct advertisement *in)
{
    if (rib_is_too_long(candidate->policy, in)) {
        return true;
    }
    if (candidate->is_measuring) {
        count(candidate->admitted, rib_limit_size(in), 0, true);
        return false;
    }
    bool is_blocked = blocks_some(candidate->policy, candidate->admitted);
    for (enum policy_limit_kind kind = 0; is_blocked && kind < POLICY_LIMIT_KIND_COUNT; kind++) {
        candidate->admitted[kind] -=
            min_u64(candidate->admitted[kind], cost_of(rib_limit_size(in), kind));
    }
    return is_blocked;
}

uint64_t
rib_limit_total(const struct rib *rib, uint32_t link, enum policy_limit_kind kind)
{
    return rib->links[link].brought[kind];
}

bool
rib_over_limit(const struct rib *rib, uint32_t link, enum policy_limit_kind kind)
{
    uint64_t max = policy_settings(rib->links[link].policy)->import_limits.table[kind].max;
    return max > 0 && rib_limit_total(rib, link, kind) > max;
}

struct span
rib_limit_text(enum policy_limit_kind kind)
{
    switch (kind) {
    case POLICY_LIMIT_FUNCTIONS:
        return SPAN("this link announces more functions than import.limits.functions allows");
    case POLICY_LIMIT_BYTES:
        return SPAN(
            "the announcements of this link need more memory than import.limits.bytes allows");
    }
    return SPAN_NONE;
}

bool
rib_limit_has_memory(const struct rib *rib, uint32_t link, size_t in_size)
{
    const struct mem *mem = rib->config.mem;
    const struct share_pool memory = { mem->cap, mem->used, rib->config.link_count };
    uint64_t held = rib->links[link].counts.table[POLICY_LIMIT_BYTES] * IMPORT_COST_FACTOR;
    return share_allows(memory, held < mem->used ? held : mem->used, in_size);
}
