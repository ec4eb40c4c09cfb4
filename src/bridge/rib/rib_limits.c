/* SPDX-License-Identifier: Apache-2.0 */
/* rib_limits.c - how much a link brings, and how much of that its policy lets in (policy_import_limits). */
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
    return (uint32_t)(sizeof(struct rib_import) + advertisement_size(in));
}

void
rib_share_limits(struct rib *rib, uint32_t link, uint32_t other)
{
    struct rib_link *joining = &rib->links[link];
    if (link != other && joining->next_sharing == link && joining->imports.count == 0) {
        joining->next_sharing = rib->links[other].next_sharing;
        rib->links[other].next_sharing = link;
    }
}

void
rib_limit_stop_sharing(struct rib *rib, uint32_t link)
{
    struct rib_link *leaving = &rib->links[link];
    struct rib_link *before = leaving;
    while (before->next_sharing != link) {
        before = &rib->links[before->next_sharing];
    }
    before->next_sharing = leaving->next_sharing;
    leaving->next_sharing = link;
    for (uint32_t kind = 0; kind < POLICY_LIMIT_KIND_COUNT && before != leaving; kind++) {
        before->brought[kind] += leaving->brought[kind];
        before->admitted[kind] += leaving->admitted[kind];
        leaving->brought[kind] = leaving->admitted[kind] = 0;
    }
}

/* All bridges give a function the same route id, but a faulty one may give that id to another function. */
struct rib_import *
rib_limit_twin(
    const struct rib *rib, uint32_t link, uint64_t route_id, const struct advertisement *in)
{
    struct rib_import *twin = rib_find_import(rib, link, route_id);
    return twin != NULL && rib_kept_is_one(&twin->in, in) ? twin : NULL;
}

/* The size of a function's largest twin on the other links of a ring, among all and among those not blocked; 0: none. */
struct twin_sizes {
    uint32_t brought;
    uint32_t admitted;
};

static struct twin_sizes
twin_sizes(const struct rib *rib, uint32_t link, uint64_t route_id, const struct advertisement *in)
{
    struct twin_sizes sizes = { .brought = 0 };
    for (uint32_t i = rib->links[link].next_sharing; i != link; i = rib->links[i].next_sharing) {
        const struct rib_import *twin = rib_limit_twin(rib, i, route_id, in);
        if (twin != NULL && twin->in_size > sizes.brought) {
            sizes.brought = twin->in_size;
        }
        if (twin != NULL && !twin->blocked && twin->in_size > sizes.admitted) {
            sizes.admitted = twin->in_size;
        }
    }
    return sizes;
}

static struct twin_sizes
twin_sizes_of(const struct rib *rib, const struct rib_import *import)
{
    if (rib->links[import->link].next_sharing == import->link) {
        return (struct twin_sizes){ .brought = 0 };
    }
    const struct advertisement in = rib_import_in(import);
    return twin_sizes(rib, import->link, import->route_id, &in);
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
    struct rib_link *port = &rib->links[import->link];
    const struct twin_sizes twins = twin_sizes_of(rib, import);
    count(port->counts.table, import->in_size, 0, enters);
    count(port->brought, import->in_size, twins.brought, enters);
    count(port->admitted, import->in_size, twins.admitted, enters);
}

void
rib_limit_note_blocked(struct rib *rib, const struct rib_import *import)
{
    struct rib_link *port = &rib->links[import->link];
    count(port->counts.table_blocked, import->in_size, 0, import->blocked);
    count(port->admitted, import->in_size, twin_sizes_of(rib, import).admitted, !import->blocked);
}

/* How much may come before the link's policy blocks; UINT64_MAX: it does not. */
static uint64_t
blocks_above(const struct rib_link *port, enum policy_limit_kind kind)
{
    const struct policy_table_limit *limit =
        &policy_settings(port->policy)->import_limits.table[kind];
    return limit->max == 0 || limit->action != POLICY_LIMIT_BLOCK ? UINT64_MAX : limit->max;
}

/* The cost of the imports of all links that share the limits of `link`; with `admitted`, only of those not blocked. */
static uint64_t
total(const struct rib *rib, uint32_t link, enum policy_limit_kind kind, bool admitted)
{
    uint64_t sum = 0;
    uint32_t i = link;
    do {
        sum += admitted ? rib->links[i].admitted[kind] : rib->links[i].brought[kind];
        i = rib->links[i].next_sharing;
    } while (i != link);
    return sum;
}

bool
rib_limit_has_room(const struct rib *rib, uint32_t link, const struct link_route *route,
    const struct rib_import *known, enum policy_limit_kind *kind)
{
    uint32_t size = rib_limit_size(&route->advertisement);
    uint32_t twin_size = twin_sizes(rib, link, route->route_id, &route->advertisement).admitted;
    for (uint32_t i = 0; i < POLICY_LIMIT_KIND_COUNT; i++) {
        *kind = (enum policy_limit_kind)i;
        uint64_t admitted = total(rib, link, *kind, true);
        if (known != NULL && !known->blocked) {
            admitted -= cost_beyond(known->in_size, twin_sizes_of(rib, known).admitted, *kind);
        }
        if (admitted + cost_beyond(size, twin_size, *kind) >
            blocks_above(&rib->links[link], *kind)) {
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
        if (total(rib, link, *kind, true) > blocks_above(&rib->links[link], *kind)) {
            return true;
        }
    }
    return false;
}

uint64_t
rib_limit_total(const struct rib *rib, uint32_t link, enum policy_limit_kind kind)
{
    return total(rib, link, kind, false);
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
