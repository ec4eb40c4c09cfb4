/* SPDX-License-Identifier: Apache-2.0 */
/* sim_routes.c - see sim_routes.h. */
#include "tests/sim/sim_routes.h"

#include <string.h>

#include "tests/sim/sim_server_items.h"

#define NAMES_MAX 128u

void
sim_rule_set_add(struct sim_rule_set *set, const struct sim_topic_uses *uses, uint64_t since)
{
    for (uint32_t i = 0; i < uses->count; i++) {
        if (uses->until[i] >= since) {
            set->items[set->count++] = &uses->rules[i];
        }
    }
}

struct sim_rule_set
sim_rule_set_of(const struct sim_pubsub *pubsub, uint32_t own, uint32_t far, uint64_t since)
{
    const struct sim_federation *federation = &pubsub->world->federations[own];
    struct sim_rule_set set = { .count = 0 };
    for (uint32_t i = 0; i < federation->bridge_count; i++) {
        sim_rule_set_add(&set, &pubsub->uses[federation->bridges[i]][far], since);
    }
    return set;
}

static uint32_t
end_of(const struct sim_topic_route *route)
{
    return route->items[route->count - 1];
}

static struct sim_topic_route
extended(struct sim_topic_route route, uint32_t next)
{
    CHECK(route.count < SIM_ROUTE_MAX);
    route.items[route.count++] = next;
    return route;
}

static struct sim_topic_route
first_of(struct sim_topic_route route, uint32_t count)
{
    route.count = count;
    return route;
}

/* Whether `own` has blocked `other` ever since `at`. */
static bool
has_blocked(const struct sim_pubsub *pubsub, uint32_t own, uint32_t other, uint64_t at)
{
    uint64_t since = pubsub->blocked[own].since[other];
    return since != 0 && since <= at;
}

/* Whether `next` and a federation of the route have a block between them, in either direction. */
static bool
is_blocked(const struct sim_pubsub *pubsub, const struct sim_topic_route *route, uint32_t next,
    uint64_t at)
{
    bool found = false;
    for (uint32_t i = 0; i < route->count; i++) {
        found = found || has_blocked(pubsub, route->items[i], next, at) ||
                has_blocked(pubsub, next, route->items[i], at);
    }
    return found;
}

/* What may pass. */

/* The names that a publication may have at one place of a route. */
struct names {
    char topics[NAMES_MAX][SIM_TEXT_MAX];
    bool replies[NAMES_MAX];
    uint32_t count;
};

static bool
has_name(const struct names *names, struct span topic, bool replies)
{
    bool found = false;
    for (uint32_t i = 0; i < names->count; i++) {
        found = found || (span_is(topic, names->topics[i]) && (names->replies[i] || !replies));
    }
    return found;
}

static void
apply_rules(struct names *names, const struct sim_rule_set *set, enum policy_direction direction,
    const struct sim_topic_route *route)
{
    struct names after;
    after.count = 0;
    for (uint32_t i = 0; i < set->count * names->count; i++) {
        const struct sim_topic_rules *rules = set->items[i / names->count];
        bool replies = names->replies[i % names->count] && rules->replies[direction];
        CHECK(after.count < NAMES_MAX);
        char *topic = after.topics[after.count];
        if (sim_topic_rules_admit(rules, direction, route) &&
            sim_topic_rules_pass(rules, direction, names->topics[i % names->count], topic) &&
            !has_name(&after, span_from_text(topic), replies)) {
            after.replies[after.count++] = replies;
        }
    }
    names->count = after.count;
    memcpy(names->topics, after.topics, after.count * sizeof(after.topics[0]));
    memcpy(names->replies, after.replies, after.count * sizeof(after.replies[0]));
}

/* The names behind the import at the route's end. */
static void
follow(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    const struct sim_topic_route *route, struct names *names)
{
    memcpy(names->topics[0], publication->topic, SIM_TEXT_MAX);
    names->replies[0] = true;
    names->count = 1;
    for (uint32_t i = 1; i < route->count && names->count > 0; i++) {
        const struct sim_topic_route passed = first_of(*route, i);
        uint32_t from = route->items[i - 1];
        uint32_t to = route->items[i];
        const struct sim_rule_set exports = sim_rule_set_of(pubsub, from, to, publication->at);
        const struct sim_rule_set imports = sim_rule_set_of(pubsub, to, from, publication->at);
        apply_rules(names, &exports, POLICY_EXPORT, &passed);
        apply_rules(names, &imports, POLICY_IMPORT, &passed);
        names->count = is_blocked(pubsub, &passed, to, publication->at) ? 0 : names->count;
    }
}

bool
sim_routes_may_cross(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    const struct sim_crossing *crossing)
{
    struct sim_rule_set exports = { .count = 0 };
    struct names names;
    follow(pubsub, publication, &crossing->route, &names);
    sim_rule_set_add(
        &exports, &pubsub->uses[crossing->sender][crossing->receiver], publication->at);
    apply_rules(&names, &exports, POLICY_EXPORT, &crossing->route);
    /* The sender may not know of the receiver's own blocks yet. */
    for (uint32_t i = 0; i < crossing->route.count; i++) {
        if (has_blocked(pubsub, crossing->route.items[i], crossing->receiver, publication->at)) {
            return false;
        }
    }
    return has_name(&names, crossing->topic, crossing->asks);
}

typedef bool (*route_test)(
    const struct sim_pubsub *pubsub, const struct sim_topic_route *route, uint32_t next);

/* All routes from the origin of which each step passes `test`, the shorter ones first. */
static void
list_routes(
    const struct sim_pubsub *pubsub, uint32_t origin, route_test test, struct sim_routes *routes)
{
    routes->items[0] = (struct sim_topic_route){ .items = { origin }, .count = 1 };
    routes->count = 1;
    for (uint32_t i = 0; i < routes->count; i++) {
        const struct sim_topic_route *route = &routes->items[i];
        for (uint32_t next = 0; next < pubsub->world->federation_count; next++) {
            if (!sim_route_has(route, next) && sim_pubsub_are_linked(pubsub, end_of(route), next) &&
                (test == NULL || test(pubsub, route, next))) {
                CHECK(routes->count < SIM_ROUTES_MAX);
                routes->items[routes->count++] = extended(*route, next);
            }
        }
    }
}

bool
sim_routes_may_arrive(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t federation, const char *topic, bool replies)
{
    struct sim_routes routes;
    struct names names;
    list_routes(pubsub, pubsub->world->hosts[publication->from].federation, NULL, &routes);
    for (uint32_t i = 1; i < routes.count; i++) {
        if (end_of(&routes.items[i]) == federation) {
            follow(pubsub, publication, &routes.items[i], &names);
            if (has_name(&names, span_from_text(topic), replies)) {
                return true;
            }
        }
    }
    return false;
}

/* What must pass. */

static bool
is_open(const struct sim_pubsub *pubsub, const struct sim_topic_route *route, uint32_t next)
{
    return sim_pubsub_are_linked(pubsub, end_of(route), next) &&
           !pubsub->is_severed[end_of(route)][next] && !is_blocked(pubsub, route, next, UINT64_MAX);
}

static bool
admits_topics(const struct sim_pubsub *pubsub, const struct sim_topic_route *route, uint32_t next)
{
    return is_open(pubsub, route, next) &&
           sim_topic_rules_admit(
               sim_pubsub_rules(pubsub, end_of(route), next), POLICY_EXPORT, route) &&
           sim_topic_rules_admit(
               sim_pubsub_rules(pubsub, next, end_of(route)), POLICY_IMPORT, route);
}

static bool
may_be_chosen(const struct sim_pubsub *pubsub, const struct sim_topic_route *route, uint32_t next)
{
    const struct sim_topic_route direct = first_of(*route, 1);
    return admits_topics(pubsub, route, next) &&
           (route->count == 1 || !admits_topics(pubsub, &direct, next));
}

/* Whether each route that `hub` may choose has passed `next`, or goes on to it. */
static bool
always_leads_to(
    const struct sim_pubsub *pubsub, const struct sim_routes *routes, uint32_t hub, uint32_t next)
{
    bool leads = true;
    for (uint32_t i = 0; i < routes->count; i++) {
        const struct sim_topic_route *route = &routes->items[i];
        leads = leads && (end_of(route) != hub || sim_route_has(route, next) ||
                             admits_topics(pubsub, route, next));
    }
    return leads;
}

void
sim_routes_find(const struct sim_pubsub *pubsub, uint32_t origin, struct sim_routes *routes)
{
    uint32_t count = pubsub->world->federation_count;
    uint64_t before = 0;
    list_routes(pubsub, origin, may_be_chosen, routes);
    routes->reached = SIM_BIT(origin);
    while (routes->reached != before) {
        before = routes->reached;
        for (uint32_t i = 0; i < count * count; i++) {
            uint32_t hub = i / count;
            uint32_t next = i % count;
            if ((before & SIM_BIT(hub)) != 0 && (before & SIM_BIT(next)) == 0 &&
                always_leads_to(pubsub, routes, hub, next)) {
                routes->reached |= SIM_BIT(next);
            }
        }
    }
}

static bool
passes_now(const struct sim_pubsub *pubsub, const struct sim_topic_route *route,
    char topic[SIM_TEXT_MAX], bool *replies)
{
    for (uint32_t i = 1; i < route->count; i++) {
        const struct sim_topic_rules *export =
            sim_pubsub_rules(pubsub, route->items[i - 1], route->items[i]);
        const struct sim_topic_rules *import =
            sim_pubsub_rules(pubsub, route->items[i], route->items[i - 1]);
        char crossing[SIM_TEXT_MAX];
        if (!sim_topic_rules_pass(export, POLICY_EXPORT, topic, crossing) ||
            !sim_topic_rules_pass(import, POLICY_IMPORT, crossing, topic)) {
            return false;
        }
        *replies = *replies && export->replies[POLICY_EXPORT] && import->replies[POLICY_IMPORT];
    }
    return true;
}

bool
sim_routes_must_bring(const struct sim_pubsub *pubsub, const struct sim_routes *routes,
    const char *topic, uint32_t node, bool *replies)
{
    uint32_t federation = pubsub->world->hosts[node].federation;
    struct span pattern = span_from_text(pubsub->subscribers[node].pattern);
    bool must =
        federation != routes->items[0].items[0] && (routes->reached & SIM_BIT(federation)) != 0;
    for (uint32_t i = 1; i < routes->count && must; i++) {
        char name[SIM_TEXT_MAX];
        if (end_of(&routes->items[i]) == federation) {
            snprintf(name, sizeof(name), "%s", topic);
            must = passes_now(pubsub, &routes->items[i], name, replies) &&
                   sim_pattern_matches(pattern, span_from_text(name));
        }
    }
    return must;
}

/* Records. */

static bool
admits_records(const struct sim_pubsub *pubsub, const struct sim_topic_route *route, uint32_t next)
{
    return is_open(pubsub, route, next) &&
           sim_topic_rules_admit_records(
               sim_pubsub_rules(pubsub, end_of(route), next), POLICY_EXPORT, route->items[0]) &&
           sim_topic_rules_admit_records(
               sim_pubsub_rules(pubsub, next, end_of(route)), POLICY_IMPORT, route->items[0]);
}

/* The bridges that the route reaches over the present connections. */
static uint64_t
bridges_at_end(const struct sim_pubsub *pubsub, const struct sim_topic_route *route)
{
    const struct sim_host *hosts = pubsub->world->hosts;
    uint64_t reached = UINT64_MAX;
    for (uint32_t i = 1; i < route->count; i++) {
        uint64_t next = 0;
        LIST_EACH (const struct sim_stream, stream, &pubsub->world->streams, link) {
            uint32_t end = hosts[stream->ends[1].host].federation == route->items[i];
            const struct sim_host *from = &hosts[stream->ends[1 - end].host];
            const struct sim_host *to = &hosts[stream->ends[end].host];
            if (stream->port == PORT_LINK && !stream->closing[0] && !stream->closing[1] &&
                from->federation == route->items[i - 1] && to->federation == route->items[i] &&
                (reached & SIM_BIT(from->index)) != 0) {
                next |= SIM_BIT(to->index);
            }
        }
        reached = next;
    }
    return reached;
}

/* Whether a hub of the route may prefer another one that is no longer, and that cannot go on as this one does. */
static bool
may_be_hidden(const struct sim_pubsub *pubsub, const struct sim_routes *routes,
    const struct sim_topic_route *route)
{
    for (uint32_t i = 1; i < routes->count; i++) {
        struct sim_topic_route rival = routes->items[i];
        uint32_t at = rival.count - 1;
        while (at + 1 < route->count && route->items[at] != end_of(&rival)) {
            at++;
        }
        for (at++; at < route->count; at++) {
            if (sim_route_has(&rival, route->items[at]) ||
                !admits_records(pubsub, &rival, route->items[at])) {
                return true;
            }
            rival = extended(rival, route->items[at]);
        }
    }
    return false;
}

enum sim_demand
sim_routes_of_records(const struct sim_pubsub *pubsub, uint32_t origin, uint32_t federation)
{
    struct sim_routes routes;
    enum sim_demand demand = SIM_FORBIDDEN;
    list_routes(pubsub, origin, admits_records, &routes);
    for (uint32_t i = 1; i < routes.count && demand != SIM_REQUIRED; i++) {
        const struct sim_topic_route *route = &routes.items[i];
        if (end_of(route) == federation) {
            bool is_certain = route->count == 2 || (bridges_at_end(pubsub, route) != 0 &&
                                                       !may_be_hidden(pubsub, &routes, route));
            demand = is_certain ? SIM_REQUIRED : SIM_ALLOWED;
        }
    }
    return demand;
}
