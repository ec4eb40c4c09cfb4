/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_work.c - judging and comparing again what is known, in pieces.
 *
 * A walk goes over the services and then over the link's imports, and does what it finds with an old stamp. Entries
 * move in a map when others come and go between two pieces, so a walk comes round until nothing is left: what is
 * left is counted, not guessed from where the walk stands.
 */
#include "bridge/rib/rib_state.h"

/* What was done already is passed over, which costs about so much less. */
#define VISITS_PER_JUDGEMENT 32u
/* Likewise a verdict that another link shares. */
#define SHARED_PER_JUDGEMENT 8u

/* One kind of walk over one link. */
struct walker {
    struct rib *rib;
    uint32_t link;
    struct rib_walk *walk;
    const uint64_t *left;
    uint32_t shared; /* further links that shared the last verdict */
    /* Do what is due with a service or an import; false: nothing was. The import may be freed. */
    bool (*visit_service)(struct walker *walker, struct rib_service *service);
    bool (*visit_import)(struct walker *walker, struct rib_import *import);
};

static bool
judge_service(struct walker *walker, struct rib_service *service)
{
    bool due = rib_flag_get(&walker->rib->links[walker->link], RIB_UNJUDGED, service);
    if (due) {
        walker->shared += rib_rejudge_service(walker->rib, service, walker->link) - 1;
    }
    return due;
}

static bool
judge_import(struct walker *walker, struct rib_import *import)
{
    bool due = import->judged != walker->rib->links[walker->link].stamp;
    if (due) {
        rib_rejudge_import(walker->rib, import);
    }
    return due;
}

static bool
compare_service(struct walker *walker, struct rib_service *service)
{
    bool due = rib_flag_get(&walker->rib->links[walker->link], RIB_UNCOMPARED, service);
    if (due) {
        walker->shared += rib_compare_service(walker->rib, walker->link, service) - 1;
    }
    return due;
}

static bool
compare_import(struct walker *walker, struct rib_import *import)
{
    bool due = import->compared != walker->rib->links[walker->link].candidate.stamp;
    if (due) {
        /* What no rule is asked about does not depend on which rules there are. */
        if (rib_import_is_for_rules(walker->rib, import)) {
            const struct advertisement in = rib_import_in(import);
            rib_compare(walker->rib, walker->link, POLICY_IMPORT, &in);
        }
        rib_mark_compared(walker->rib, import);
    }
    return due;
}

/* The next entry of the walk's table. false: it has none left, and the walk is at the other one now. */
static bool
visit_next(struct walker *walker, bool *did)
{
    struct rib_walk *walk = walker->walk;
    struct rib *rib = walker->rib;
    if (walk->in_imports) {
        struct rib_import *import = map_next(&rib->links[walker->link].imports, &walk->cursor);
        *did = import != NULL && walker->visit_import(walker, import);
        return import != NULL;
    }
    struct rib_service *service = map_next(&rib->services, &walk->cursor);
    *did = service != NULL && walker->visit_service(walker, service);
    return service != NULL;
}

static uint32_t
walk(struct walker *walker, uint32_t budget)
{
    struct rib_walk *walk = walker->walk;
    uint64_t visits_left = (uint64_t)budget * VISITS_PER_JUDGEMENT;
    uint32_t done = 0;
    while (done < budget && visits_left > 0 && *walker->left > 0) {
        bool did;
        visits_left--;
        if (!visit_next(walker, &did)) {
            *walk = (struct rib_walk){ .in_imports = !walk->in_imports };
        }
        done += did + walker->shared / SHARED_PER_JUDGEMENT;
        walker->shared = 0;
    }
    return done < budget ? done : budget;
}

bool
rib_has_work(const struct rib *rib)
{
    if (rib->idle_at == rib->changes) {
        return rib_damping_has_work(rib);
    }
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        const struct rib_link *port = &rib->links[i];
        if (port->left > 0 || port->candidate.left > 0 || rib_hearing_walks(&port->hearing)) {
            return true;
        }
    }
    return rib_damping_has_work(rib);
}

/* Judge again what need not be held back any longer. Returns over how many records it went. */
static uint32_t
let_go(struct rib *rib, uint32_t budget)
{
    struct rib_flaps *flaps;
    struct rib_import *import;
    uint32_t done = 0;
    while (done < budget && (flaps = rib_damping_due(rib, &import)) != NULL) {
        if (import != NULL) {
            rib->changes++;
            rib_rejudge_import(rib, import);
        }
        rib_damping_settle(rib, flaps);
        done++;
    }
    return done;
}

bool
rib_work(struct rib *rib, uint32_t budget)
{
    budget -= let_go(rib, budget);
    if (rib->idle_at == rib->changes) {
        return rib_damping_has_work(rib);
    }
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        struct rib_link *port = &rib->links[i];
        struct walker judging = {
            .rib = rib,
            .link = i,
            .walk = &port->judging,
            .left = &port->left,
            .visit_service = judge_service,
            .visit_import = judge_import,
        };
        struct walker comparing = {
            .rib = rib,
            .link = i,
            .walk = &port->comparing,
            .left = &port->candidate.left,
            .visit_service = compare_service,
            .visit_import = compare_import,
        };
        budget -= rib_hear_work(rib, i, budget);
        budget -= walk(&judging, budget);
        budget -= walk(&comparing, budget);
    }
    bool has_work = rib_has_work(rib);
    rib->idle_at = has_work ? rib->idle_at : rib->changes;
    return has_work;
}
