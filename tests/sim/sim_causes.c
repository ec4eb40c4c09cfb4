/* SPDX-License-Identifier: Apache-2.0 */
/* sim_causes.c - see sim_causes.h. The times come from the manual, not from the engine. */
#include "tests/sim/sim_causes.h"

#include <string.h>

#include "base/minmax.h"
#include "tests/sim/sim_routes.h"

/*
 * A new route repeats 10 s (docs/internals/streams.md#publications-through-hubs), by clocks that
 * may differ by 1 s.
 */
#define OVERLAP_NS (11 * SEC_NS)

/* Ordered pairs of federations. */
#define BORDER_COUNT (SIM_PUBSUB_FEDERATIONS * SIM_PUBSUB_FEDERATIONS)

/* The arguments of sim_causes_find(), and what follows from them. */
struct flaw {
    const struct sim_pubsub *pubsub;
    const struct sim_publication *early;
    const struct sim_publication *late;
    uint32_t node;
    const struct sim_federation *origin;
    struct sim_period under_way;
    struct sim_period held;
};

static uint32_t
federation_of(const struct sim_pubsub *pubsub, uint32_t host)
{
    return pubsub->world->hosts[host].federation;
}

/* Routes and rules. */

/* Whether the publication has come through a hub, or may have. */
static bool
has_passed_hub(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    uint64_t senders = publication->senders[federation_of(pubsub, node)];
    return pubsub->has_hubs && senders != SIM_BIT(federation_of(pubsub, publication->from));
}

bool
sim_publication_may_have_crossed(
    const struct sim_publication *publication, uint32_t from, uint32_t to)
{
    return publication->is_large || (publication->senders[to] & SIM_BIT(from)) != 0;
}

/* Whether the export rules of the border may have passed the publication to the node. */
static bool
may_have_exported(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t border, uint32_t node)
{
    uint32_t from = border / SIM_PUBSUB_FEDERATIONS;
    uint32_t to = border % SIM_PUBSUB_FEDERATIONS;
    return (from == federation_of(pubsub, publication->from) &&
               to == federation_of(pubsub, node)) ||
           (pubsub->has_hubs && sim_publication_may_have_crossed(publication, from, to));
}

static struct sim_rule_set
rules_of_border(const struct sim_pubsub *pubsub, uint32_t border, uint64_t since)
{
    return sim_rule_set_of(
        pubsub, border / SIM_PUBSUB_FEDERATIONS, border % SIM_PUBSUB_FEDERATIONS, since);
}

/* Whether export rules since the publication have passed different topics, or renamed them. */
static bool
have_rules_differed(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    bool differ = false;
    for (uint32_t border = 0; border < BORDER_COUNT; border++) {
        const struct sim_rule_set exports = rules_of_border(pubsub, border, publication->at);
        for (uint32_t i = 1;
             i < exports.count && may_have_exported(pubsub, publication, border, node); i++) {
            const struct sim_topic_rules *a = exports.items[0];
            const struct sim_topic_rules *b = exports.items[i];
            differ = differ || a->modes[POLICY_EXPORT] != b->modes[POLICY_EXPORT] ||
                     a->hides != b->hides || a->unwraps != b->unwraps;
        }
    }
    return differ;
}

bool
sim_causes_has_two_rules(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    bool unwraps = false;
    for (uint32_t border = 0; border < BORDER_COUNT; border++) {
        const struct sim_rule_set exports = rules_of_border(pubsub, border, publication->at);
        for (uint32_t i = 0;
             i < exports.count && may_have_exported(pubsub, publication, border, node); i++) {
            unwraps = unwraps || exports.items[i]->unwraps;
        }
    }
    return unwraps;
}

/* Whether the federation has got the two from more than one partner, or may have. */
static bool
has_two_senders(const struct flaw *flaw, uint32_t federation)
{
    uint32_t senders = flaw->early->senders[federation] | flaw->late->senders[federation];
    return flaw->pubsub->has_hubs &&
           (flaw->early->is_large || flaw->late->is_large || (senders & (senders - 1)) != 0);
}

static bool
have_routes_differed(const struct flaw *flaw)
{
    bool differ = false;
    for (uint32_t i = 0; i < flaw->pubsub->world->federation_count; i++) {
        differ = differ || has_two_senders(flaw, i);
    }
    return differ;
}

/* Whether the late publication may have passed this federation between its origin and the node. */
static bool
may_be_hub(const struct flaw *flaw, uint32_t federation)
{
    return has_passed_hub(flaw->pubsub, flaw->late, flaw->node) &&
           federation != federation_of(flaw->pubsub, flaw->node) &&
           federation != federation_of(flaw->pubsub, flaw->late->from) &&
           (flaw->late->is_large || flaw->late->senders[federation] != 0);
}

/* Whether the bridge may have imported the copy that arrives now. */
static bool
may_have_imported(const struct flaw *flaw, uint32_t bridge)
{
    return may_be_hub(flaw, federation_of(flaw->pubsub, bridge)) ||
           bridge == flaw->late->feedings[flaw->node][1].bridge;
}

/* Whether the origin's other exporter may have taken over. The term may be that of a hub. */
static bool
may_exporter_have_changed(const struct flaw *flaw)
{
    const struct sim_feeding *early = flaw->early->feedings[flaw->node];
    const struct sim_feeding *late = flaw->late->feedings[flaw->node];
    return flaw->origin->bridge_count > 1 &&
           (early[0].term != late[1].term || early[1].term != late[0].term ||
               early[0].term != early[1].term ||
               has_passed_hub(flaw->pubsub, flaw->late, flaw->node));
}

/* Incidents. */

static uint32_t
count_separations(const struct flaw *flaw, uint32_t a, uint32_t b)
{
    return sim_incidents_count(&flaw->pubsub->incidents, a, b, flaw->under_way);
}

static uint32_t
count_restarts(const struct flaw *flaw, uint32_t bridge, struct sim_period period)
{
    return sim_incidents_count(&flaw->pubsub->incidents, bridge, bridge, period);
}

static uint32_t
count_exporter_restarts(const struct flaw *flaw, struct sim_period period)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < flaw->origin->bridge_count; i++) {
        count += count_restarts(flaw, flaw->origin->bridges[i], period);
    }
    return count;
}

/* Of the publisher's node from its bridges. */
static uint32_t
count_exporter_separations(const struct flaw *flaw, struct sim_period period)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < flaw->origin->bridge_count; i++) {
        count += sim_incidents_count(
            &flaw->pubsub->incidents, flaw->late->from, flaw->origin->bridges[i], period);
    }
    return count;
}

/* Excuses. Each function returns the number of incidents that give its excuse. */

static uint32_t
count_siblings_apart(const struct flaw *flaw)
{
    const struct sim_world *world = flaw->pubsub->world;
    uint64_t feeders =
        flaw->early->receipts[flaw->node].feeders | flaw->late->receipts[flaw->node].feeders;
    uint32_t count = 0;
    for (uint32_t federation = 0; federation < world->federation_count; federation++) {
        const struct sim_federation *own = &world->federations[federation];
        for (uint32_t i = 0; i < own->bridge_count * own->bridge_count; i++) {
            uint32_t a = own->bridges[i / own->bridge_count];
            uint32_t b = own->bridges[i % own->bridge_count];
            bool have_both_fed = (feeders & SIM_BIT(a)) != 0 && (feeders & SIM_BIT(b)) != 0;
            if (a < b && (have_both_fed || may_be_hub(flaw, federation))) {
                count += count_separations(flaw, a, b);
            }
        }
    }
    return count;
}

static uint32_t
count_exporter_lags(const struct flaw *flaw)
{
    return may_exporter_have_changed(flaw) ? count_exporter_separations(flaw, flaw->under_way) : 0;
}

static uint32_t
count_feed_lags(const struct flaw *flaw)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < 4 && count == 0 && flaw->early != flaw->late; i++) {
        const struct sim_feeding *early = &flaw->early->feedings[flaw->node][i / 2];
        const struct sim_feeding *late = &flaw->late->feedings[flaw->node][i % 2];
        count = early->term != late->term ? count_separations(flaw, late->bridge, flaw->node) : 0;
    }
    return count;
}

static uint32_t
count_new_connections(const struct flaw *flaw)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < 4 && count == 0 && flaw->early != flaw->late; i++) {
        const struct sim_feeding *early = &flaw->early->feedings[flaw->node][i / 2];
        const struct sim_feeding *late = &flaw->late->feedings[flaw->node][i % 2];
        count = early->connection != late->connection
                    ? count_separations(flaw, late->bridge, flaw->node)
                    : 0;
    }
    for (uint32_t i = 0; i < flaw->origin->bridge_count; i++) {
        uint32_t exporter = flaw->origin->bridges[i];
        uint64_t early = flaw->early->connections[exporter];
        uint64_t late = flaw->late->connections[exporter];
        if (early != 0 && late != 0 && early != late) {
            count += count_separations(flaw, flaw->late->from, exporter);
        }
    }
    return count;
}

static uint32_t
count_rules_differ(const struct flaw *flaw)
{
    const struct sim_pubsub *pubsub = flaw->pubsub;
    if (!may_exporter_have_changed(flaw) || !have_rules_differed(pubsub, flaw->late, flaw->node)) {
        return 0;
    }
    uint32_t count = count_exporter_restarts(flaw, flaw->under_way);
    for (uint32_t i = 0; pubsub->has_hubs && i < pubsub->world->host_count; i++) {
        count += may_have_imported(flaw, i) ? count_restarts(flaw, i, flaw->held) : 0;
    }
    return count;
}

/* Whether the late publication has a sender that has carried before, but not the early one. */
static bool
has_route_returned(const struct flaw *flaw)
{
    const struct sim_pubsub *pubsub = flaw->pubsub;
    uint32_t origin = federation_of(pubsub, flaw->late->from);
    for (const struct sim_publication *older = pubsub->publications; older < flaw->late; older++) {
        for (uint32_t to = 0; to < SIM_PUBSUB_FEDERATIONS; to++) {
            if (federation_of(pubsub, older->from) == origin &&
                older->entered_at[to] < flaw->under_way.until &&
                (older->first_sender[to] & flaw->late->senders[to] &
                    ~flaw->early->first_sender[to]) != 0) {
                return true;
            }
        }
    }
    return flaw->late->is_large;
}

/*
 * A standby repeats only the overlap. A route that returns has its whole log, and after a restart
 * or a wait for the exporter, the stamps do not show where the former route has ended.
 */
static uint32_t
count_new_routes(const struct flaw *flaw)
{
    if (strcmp(flaw->early->topic, flaw->late->topic) == 0 || !have_routes_differed(flaw)) {
        return 0;
    }
    uint64_t lead_ns = flaw->early->at - flaw->late->at;
    uint32_t incident_count = count_exporter_separations(flaw, flaw->under_way);
    for (uint32_t i = 0; i < flaw->pubsub->world->host_count; i++) {
        incident_count += count_restarts(flaw, i, flaw->held);
    }
    return lead_ns <= OVERLAP_NS ||
           (lead_ns <= SIM_HELD_NS && (incident_count > 0 || has_route_returned(flaw)));
}

/* The reloads that removed all import rules of the bridge for a sender of the early publication. */
static uint32_t
count_removed_imports(const struct flaw *flaw, uint32_t bridge)
{
    uint32_t own = federation_of(flaw->pubsub, bridge);
    uint32_t count = 0;
    for (uint32_t far = 0; far < SIM_PUBSUB_FEDERATIONS; far++) {
        const struct sim_topic_uses *uses = &flaw->pubsub->uses[bridge][far];
        for (uint32_t i = 1; i < uses->count; i++) {
            count += uses->rules[i].modes[POLICY_IMPORT] == SIM_TOPICS_NONE &&
                     uses->until[i - 1] >= flaw->held.from &&
                     uses->until[i - 1] <= flaw->held.until &&
                     sim_publication_may_have_crossed(flaw->early, far, own);
        }
    }
    return count;
}

static uint32_t
count_routes_forgotten(const struct flaw *flaw)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < flaw->pubsub->world->host_count; i++) {
        uint32_t federation = federation_of(flaw->pubsub, i);
        if (!has_two_senders(flaw, federation)) {
            continue;
        }
        if (may_have_imported(flaw, i)) {
            count += count_restarts(flaw, i, flaw->held);
        }
        if (may_be_hub(flaw, federation) || i == flaw->early->feedings[flaw->node][0].bridge) {
            count += count_removed_imports(flaw, i);
        }
    }
    return count;
}

/* The exporters with a sibling for which the publisher's node has held the late publication. */
static uint32_t
count_holds(const struct flaw *flaw)
{
    const struct sim_period made = { flaw->late->at, flaw->late->at };
    return flaw->origin->bridge_count > 1 ? count_exporter_restarts(flaw, made) : 0;
}

/* Whether each bridge of `own` with a link to `far` has been down since the publication. */
static bool
have_all_restarted(const struct flaw *flaw, uint32_t own, uint32_t far)
{
    const struct sim_federation *federation = &flaw->pubsub->world->federations[own];
    bool have_all = true;
    for (uint32_t i = 0; i < federation->bridge_count; i++) {
        have_all &= (flaw->pubsub->topology.borders[own][far].unlinked & SIM_BIT(i)) != 0 ||
                    count_restarts(flaw, federation->bridges[i], flaw->held) > 0;
    }
    return have_all;
}

static uint32_t
count_holds_forgotten(const struct flaw *flaw)
{
    uint32_t origin = federation_of(flaw->pubsub, flaw->late->from);
    for (uint32_t next = 0; next < flaw->pubsub->world->federation_count; next++) {
        if ((next == federation_of(flaw->pubsub, flaw->node) || may_be_hub(flaw, next)) &&
            sim_publication_may_have_crossed(flaw->late, origin, next) &&
            have_all_restarted(flaw, origin, next) && have_all_restarted(flaw, next, origin)) {
            return count_holds(flaw);
        }
    }
    return 0;
}

static uint32_t
count_holds_restamped(const struct flaw *flaw)
{
    uint32_t origin = federation_of(flaw->pubsub, flaw->late->from);
    bool links_differ = false;
    for (uint32_t far = 0; far < flaw->pubsub->world->federation_count; far++) {
        links_differ |= flaw->pubsub->topology.borders[origin][far].unlinked != 0;
    }
    return links_differ && have_routes_differed(flaw) ? count_holds(flaw) : 0;
}

/* Whether a carrier asked the exporter for publications in the period. */
static bool
has_begun_term(const struct sim_pubsub *pubsub, uint32_t exporter, struct sim_period period)
{
    for (uint32_t i = pubsub->interest_count; i-- > 0 && pubsub->interests[i].at >= period.from;) {
        const struct sim_interest *interest = &pubsub->interests[i];
        if (interest->to == exporter && interest->term != 0 && interest->at <= period.until) {
            return true;
        }
    }
    return false;
}

static uint32_t
count_holds_too_long(const struct flaw *flaw)
{
    const struct sim_period made = { flaw->late->at, flaw->late->at };
    uint32_t count = 0;
    for (uint32_t i = 0; i < flaw->origin->bridge_count && may_exporter_have_changed(flaw); i++) {
        uint32_t exporter = flaw->origin->bridges[i];
        const struct sim_period at_node = { flaw->late->at, flaw->late->sent_at[exporter] };
        count += count_restarts(flaw, exporter, made) > 0 &&
                 has_begun_term(flaw->pubsub, exporter, at_node);
    }
    return count;
}

enum sim_excuse
sim_causes_find(const struct sim_pubsub *pubsub, const struct sim_publication *early,
    const struct sim_publication *late, uint32_t node)
{
    const struct flaw flaw = {
        .pubsub = pubsub,
        .early = early,
        .late = late,
        .node = node,
        .origin = &pubsub->world->federations[federation_of(pubsub, late->from)],
        .under_way = { late->at, early->receipts[node].first_at },
        .held = { late->at, early->receipts[node].first_at + SIM_HELD_NS },
    };
    const uint32_t counts[SIM_EXCUSE_COUNT] = {
        [SIM_EXCUSE_SIBLINGS_APART] = count_siblings_apart(&flaw),
        [SIM_EXCUSE_EXPORTER_LAGS] = count_exporter_lags(&flaw),
        [SIM_EXCUSE_FEED_LAGS] = count_feed_lags(&flaw),
        [SIM_EXCUSE_NEW_CONNECTION] = count_new_connections(&flaw),
        [SIM_EXCUSE_RULES_DIFFER] = count_rules_differ(&flaw),
        [SIM_EXCUSE_NEW_ROUTE] = count_new_routes(&flaw),
        [SIM_EXCUSE_ROUTE_FORGOTTEN] = count_routes_forgotten(&flaw),
        [SIM_EXCUSE_HELD_FORGOTTEN] = count_holds_forgotten(&flaw),
        [SIM_EXCUSE_HELD_RESTAMPED] = count_holds_restamped(&flaw),
        [SIM_EXCUSE_HELD_TOO_LONG] = count_holds_too_long(&flaw),
    };
    enum sim_excuse found = SIM_EXCUSE_NONE;
    uint32_t incident_count = 0;
    for (enum sim_excuse excuse = 0; excuse < SIM_EXCUSE_COUNT; excuse++) {
        found = counts[excuse] > 0 ? excuse : found;
        incident_count += counts[excuse];
    }
    uint64_t copies_max = UINT64_C(1) << min_u64(incident_count, 32);
    return late->receipts[node].copies <= copies_max ? found : SIM_EXCUSE_NONE;
}
