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

/* Judge or compare a service, if that is due. Returns the cost in judgements. */
static uint32_t
visit_service(struct rib *rib, uint32_t link, struct rib_service *service, bool compares)
{
    if (!rib_flag_get(&rib->links[link], compares ? RIB_UNCOMPARED : RIB_UNJUDGED, service)) {
        return 0;
    }
    uint32_t link_count = compares ? rib_compare_service(rib, link, service)
                                   : rib_rejudge_service(rib, service, link);
    return 1 + (link_count - 1) / SHARED_PER_JUDGEMENT;
}

/* The same for an import, which may be freed. */
static uint32_t
visit_import(struct rib *rib, struct rib_import *import, bool compares)
{
    const struct rib_link *port = &rib->links[import->link];
    if (compares ? import->compared == port->candidate.stamp : import->judged == port->stamp) {
        return 0;
    }
    if (!compares) {
        rib_rejudge_import(rib, import);
        return 1;
    }
    /* What no rule is asked about does not depend on which rules there are. */
    if (rib_import_is_for_rules(rib, import)) {
        rib_compare_import(rib, import);
    }
    rib_mark_compared(rib, import);
    return 1;
}

/* Go on with the link's walk for judging, or with that for comparing. Returns the used part of the budget. */
static uint32_t
walk_tables(struct rib *rib, uint32_t link, bool compares, uint32_t budget)
{
    struct rib_link *port = &rib->links[link];
    struct rib_walk *walk = compares ? &port->comparing : &port->judging;
    const uint64_t *left = compares ? &port->candidate.left : &port->left;
    uint64_t visits_left = (uint64_t)budget * VISITS_PER_JUDGEMENT;
    uint32_t done = 0;
    for (; done < budget && visits_left > 0 && *left > 0; visits_left--) {
        void *entry = map_next(walk->in_imports ? &port->imports : &rib->services, &walk->cursor);
        if (entry == NULL) {
            *walk = (struct rib_walk){ .in_imports = !walk->in_imports };
        } else if (walk->in_imports) {
            done += visit_import(rib, entry, compares);
        } else {
            done += visit_service(rib, link, entry, compares);
        }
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
        budget -= rib_hear_work(rib, i, budget);
        budget -= walk_tables(rib, i, false, budget);
        budget -= walk_tables(rib, i, true, budget);
    }
    bool has_work = rib_has_work(rib);
    rib->idle_at = has_work ? rib->idle_at : rib->changes;
    return has_work;
}
