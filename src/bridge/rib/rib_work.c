/* SPDX-License-Identifier: Apache-2.0 */
/* rib_work.c - what has to be done for whole tables, in pieces between which the bridge serves others. */
#include "bridge/rib/rib_state.h"

/* ---- After a mark (rib_hear.c): imports are dropped, and choices made again, in walks over a session's imports ----
 *
 * A walk over lifetimes drops what has been stale for its own, and finds out when the next one is due. However many
 * lifetimes there are, there is one walk a second at most.
 */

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
    return CONTAINER_OF(at, struct rib_import, in_session);
}

static void
expire(struct rib *rib, struct rib_hearing *hearing, struct rib_import *import)
{
    if (!rib_import_is_stale(rib, import)) {
        return;
    }
    uint64_t ns = rib_import_lifetime_ns(rib, import);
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

/* Go on with the walks of rib_hearing, over at most `budget` imports. Returns over how many. */
static uint32_t
walk_imports(struct rib *rib, struct rib_session *session, uint32_t budget)
{
    struct rib_hearing *hearing = &session->hearing;
    uint32_t link = session_id_link(session->id);
    struct rib_import *import;
    uint32_t done = 0;
    while (done < budget && (import = walk_on(hearing, RIB_SWEEPS)) != NULL) {
        if (hearing->is_overdue && rib_import_lifetime_ns(rib, import) >
                                       instant_between(hearing->stale_since, rib->mono)) {
            rib_note_lifetime(rib, import);
        } else if (import->epoch < hearing->drop_before) {
            /* No withdrawal has brought a cause. */
            const struct rib_loss outer = rib->loss;
            rib->loss = (struct rib_loss){ .cause = LINK_LOSS_UNKNOWN };
            rib_drop_import(rib, import, hearing->drop_reason);
            rib->loss = outer;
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
    hearing->admits_blocked |=
        done > 0 && rib->links[link].counts.table_blocked[POLICY_LIMIT_FUNCTIONS] > 0;
    for (; done < budget && hearing->admits_blocked; done++) {
        hearing->admits_blocked = rib_admit_blocked(rib, link);
    }
    while (done < budget && (import = walk_on(hearing, RIB_CHECKS_PATHS)) != NULL) {
        rib_follow_blocks(rib, import);
        done++;
    }
    while (done < budget && (import = walk_on(hearing, RIB_CHOOSES)) != NULL) {
        rib_choose_again(rib, import);
        done++;
    }
    while (done < budget && (import = walk_on(hearing, RIB_PREVIEWS)) != NULL) {
        done += 1 + rib_transit_preview(rib, import);
    }
    return done < budget ? done : budget;
}

static bool
has_walks(const struct rib *rib, uint32_t link)
{
    bool found = false;
    RIB_EACH_SESSION (rib, link, session) {
        for (uint32_t walk = 0; walk < RIB_HEARING_WALK_COUNT; walk++) {
            found = found || session->hearing.walks[walk] != NULL;
        }
        found = found || session->hearing.admits_blocked;
    }
    return found;
}

/* ---- Judging and comparing again ----
 *
 * A walk goes over the services and then over the imports of each session, and does what it finds with an old stamp. Entries
 * move in a map when others come and go between two pieces, so a walk comes round until nothing is left: what is
 * left is counted, not guessed from where the walk stands.
 */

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
    const struct rib_link *port = rib_link_of(rib, import->session);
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
        void *entry =
            map_next(walk->table == 0 ? &rib->services : &port->sessions[walk->table - 1]->imports,
                &walk->cursor);
        if (entry == NULL) {
            *walk = (struct rib_walk){ .table = (walk->table + 1) % (port->session_count + 1) };
        } else if (walk->table > 0) {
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
        if (port->left > 0 || port->candidate.left > 0 || port->candidate.is_measuring ||
            has_walks(rib, i)) {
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
        RIB_EACH_SESSION (rib, i, session) {
            budget -= walk_imports(rib, session, budget);
        }
        budget -= walk_tables(rib, i, false, budget);
        budget -= walk_tables(rib, i, true, budget);
        if (rib->links[i].candidate.is_measuring && rib->links[i].candidate.left == 0) {
            rib->links[i].candidate.is_measuring = false;
            rib_begin_comparison(rib, &rib->links[i]);
            budget -= walk_tables(rib, i, true, budget);
        }
    }
    bool has_work = rib_has_work(rib);
    rib->idle_at = has_work ? rib->idle_at : rib->changes;
    return has_work;
}
