/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_hubs.c - the scenario "hubs": publications and service records pass through hubs, with one disturbance at a time.
 * Besides the checks of sim_pubsub.h, they must arrive while a route exists, and each loss must be counted.
 * In every sixth world the rules have `keep`.
 */
#include <string.h>

#include "base/minmax.h"
#include "tests/sim/sim_routes.h"
#include "tests/sim/sim_server_catalog.h"

#define EPISODES 2u
#define TOPIC    "orders.new"
#define PATTERN  "#.orders.new"

#define BUSY_PAUSE_NS (4 * MS_NS)
#define CALM_PAUSE_NS (40 * MS_NS)
#define SLOW_PAUSE_NS (250 * MS_NS)

/* Another route carries within this time after the loss of a hub. */
#define TAKEOVER_NS (5 * SEC_NS)

/* A subscription, a policy, a block or a record takes effect along the longest route within this time. */
#define SPREAD_NS (3 * SEC_NS)

/* Longer than a dial and the pause before the next one; and then a server's cache of routes. */
#define DIAL_NS   (17 * SEC_NS)
#define RETURN_NS (DIAL_NS + SIM_ROUTE_CACHE_NS)

/* Publications go from `source` to `target`. */
struct episode {
    struct sim_pubsub *pubsub;
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_host *source;
    struct sim_host *target;
    struct sim_topic_route
        route; /* that they took at the beginning, up to the target's federation */
    struct sim_books_episode books;
};

static uint32_t
draw(const struct episode *episode, uint64_t count)
{
    return sim_topology_draw(&episode->pubsub->topology, count);
}

static void
publish_for(struct episode *episode, uint64_t duration_ns, uint64_t pause_ns)
{
    uint64_t end = episode->world->now_ns + duration_ns;
    while (episode->world->now_ns < end && !episode->world->failed) {
        (void)sim_pubsub_publish(episode->pubsub, episode->source, TOPIC, 0, false);
        sim_pubsub_wait(episode->pubsub, pause_ns);
    }
}

static void
subscribe_all(struct episode *episode, const char *pattern)
{
    for (uint32_t i = 0; i < episode->world->host_count; i++) {
        if (!episode->world->hosts[i].is_bridge) {
            sim_pubsub_subscribe(episode->pubsub, &episode->world->hosts[i], pattern);
        }
    }
}

static bool
is_target_reached(const struct episode *episode)
{
    struct sim_routes routes;
    sim_routes_find(episode->pubsub, episode->source->federation, &routes);
    return (routes.reached & SIM_BIT(episode->target->federation)) != 0;
}

/* The target subscribes and gets the first publications. false: the world has failed. */
static bool
begin(struct episode *episode, const char *phase)
{
    struct sim_pubsub *pubsub = episode->pubsub;
    uint32_t origin = episode->source->federation;
    uint32_t target = episode->target->federation;
    sim_scenario_phase(episode->scenario, phase);
    sim_pubsub_subscribe(pubsub, episode->target, PATTERN);
    sim_pubsub_wait(pubsub, SPREAD_NS);
    sim_books_begin(&episode->books, pubsub, episode->source, episode->target);
    publish_for(episode, 200 * MS_NS, CALM_PAUSE_NS);
    sim_pubsub_wait(pubsub, SEC_NS);
    sim_pubsub_check_delivered(pubsub, episode->books.first);
    episode->route = pubsub->last_routes[origin][target];
    if (episode->route.count == 0) {
        sim_scenario_fail(episode->scenario, NULL, "no publication has reached the target");
    }
    episode->route.items[episode->route.count++] = target;
    for (uint32_t i = 0; episode->world->trace && i < episode->route.count; i++) {
        printf("%s%s%s", i == 0 ? "  route: " : "", sim_federation_names[episode->route.items[i]],
            i + 1 < episode->route.count ? " > " : "\n");
    }
    publish_for(episode, (100 + draw(episode, 1000)) * MS_NS, 3 * BUSY_PAUSE_NS);
    return !episode->world->failed;
}

static void
expect_all_from(struct episode *episode, uint32_t first)
{
    sim_pubsub_wait(episode->pubsub, 2 * SEC_NS);
    sim_pubsub_check_delivered(episode->pubsub, first);
}

/* After a change of route between two exporters of the origin, a copy that their clocks cannot tell apart counts as uncertain. */
static bool
may_doubt_copies(const struct episode *episode)
{
    struct sim_routes routes;
    uint32_t origin = episode->source->federation;
    sim_routes_find(episode->pubsub, origin, &routes);
    uint64_t ends = 0;
    bool has_rivals = false;
    for (uint32_t i = 0; i < routes.count; i++) {
        uint64_t end = SIM_BIT(routes.items[i].items[routes.items[i].count - 1]);
        has_rivals = has_rivals || (ends & end) != 0;
        ends |= end;
    }
    return has_rivals && episode->world->federations[origin].bridge_count > 1;
}

static void
expect_no_loss(struct episode *episode)
{
    expect_all_from(episode, episode->books.first);
    sim_pubsub_wait(episode->pubsub, RETURN_NS);
    sim_books_compare_all(&episode->books, episode->pubsub, may_doubt_copies(episode));
}

/* New publications arrive again. Those that still wait somewhere expire first, so that the books have them. */
static void
expect_counted_loss(struct episode *episode)
{
    sim_pubsub_wait(episode->pubsub, RETURN_NS);
    uint32_t first = episode->pubsub->count;
    publish_for(episode, 200 * MS_NS, CALM_PAUSE_NS);
    expect_all_from(episode, first);
    sim_books_compare_all(&episode->books, episode->pubsub, true);
}

/* Episodes without a fault. */

/* All nodes publish, ask for replies and provide records. */
static void
exchange_everything(struct episode *episode)
{
    struct sim_pubsub *pubsub = episode->pubsub;
    const bool *last = NULL;
    for (uint32_t i = 0; i < 2 * episode->world->federation_count; i++) {
        struct sim_host *node = sim_pubsub_draw_node(pubsub, i / 2);
        uint32_t service = draw(episode, SIM_SERVICE_NAMES);
        /* Two changes of one record on a real server never have the same timestamp. */
        if (last == &pubsub->provides[node->index][service]) {
            sim_pubsub_wait(pubsub, MS_NS);
        }
        last = &pubsub->provides[node->index][service];
        sim_pubsub_provide(pubsub, node, service, !*last);
    }
    sim_pubsub_wait(pubsub, SPREAD_NS);
    uint32_t first = pubsub->count;
    for (uint32_t i = 0; i < 150; i++) {
        sim_pubsub_publish_any(pubsub);
        sim_pubsub_wait(pubsub, draw(episode, 10 * MS_NS));
    }
    expect_all_from(episode, first);
    sim_pubsub_check_services(pubsub, 0);
}

static void
publish_everywhere(struct episode *episode)
{
    sim_scenario_phase(episode->scenario, "all nodes publish and subscribe");
    subscribe_all(episode, "#");
    exchange_everything(episode);
    exchange_everything(episode);
}

/* The federations behind which the target may be, on a route that carries or stands by. */
static uint64_t
find_federations_before(const struct episode *episode)
{
    const struct sim_pubsub *pubsub = episode->pubsub;
    uint32_t count = episode->world->federation_count;
    uint64_t before = SIM_BIT(episode->target->federation);
    for (uint32_t i = 0; i < count * count * count; i++) {
        uint32_t hub = i % count;
        uint32_t next = i / count % count;
        const struct sim_topic_rules *rules = sim_pubsub_rules(pubsub, hub, next);
        if (rules != NULL && rules->transit && hub != episode->source->federation &&
            (before & SIM_BIT(next)) != 0) {
            before |= SIM_BIT(hub);
        }
    }
    return before;
}

/* Publications from `first` on have entered only these federations, and each of them from one partner. */
static void
expect_entered(struct episode *episode, uint32_t first, uint64_t federations)
{
    const struct sim_pubsub *pubsub = episode->pubsub;
    for (uint32_t i = first; i < pubsub->count; i++) {
        for (uint32_t to = 0; to < episode->world->federation_count; to++) {
            uint32_t senders = pubsub->publications[i].senders[to];
            if (senders != 0 && (federations & SIM_BIT(to)) == 0) {
                sim_scenario_fail(episode->scenario, NULL,
                    "publication %u enters %s, where nobody listens", i, sim_federation_names[to]);
            } else if ((senders & (senders - 1)) != 0) {
                sim_scenario_fail(episode->scenario, NULL, "publication %u enters %s on two routes",
                    i, sim_federation_names[to]);
            }
        }
    }
}

static void
end_publishers(struct episode *episode)
{
    for (uint32_t i = 0; i < episode->world->host_count; i++) {
        if (episode->pubsub->publishers[i] != NULL) {
            sim_world_reset(episode->world, episode->pubsub->publishers[i]);
        }
    }
}

/* A publisher's subscription to its replies is interest too. A removal may be overtaken, and leave one to its ttl. */
static void
end_all_interest(struct episode *episode)
{
    subscribe_all(episode, NULL);
    end_publishers(episode);
    sim_pubsub_wait(episode->pubsub, MEMBER_TTL_NS + 5 * SEC_NS);
}

/* Patterns are for a whole link, so a partner that takes other origins from the source's federation may get its own topics too. */
static uint64_t
find_spokes_of_source(const struct episode *episode)
{
    uint64_t spokes = 0;
    for (uint32_t far = 0; far < episode->world->federation_count; far++) {
        const struct sim_topic_rules *rules =
            sim_pubsub_rules(episode->pubsub, episode->source->federation, far);
        spokes |= rules != NULL && rules->transit ? SIM_BIT(far) : 0;
    }
    return spokes;
}

/* Hubs in a ring must not keep each other's interest alive. */
static void
subscribe_late(struct episode *episode)
{
    struct sim_pubsub *pubsub = episode->pubsub;
    sim_scenario_phase(episode->scenario, "all subscribers leave");
    subscribe_all(episode, "#");
    sim_pubsub_wait(pubsub, SPREAD_NS);
    end_all_interest(episode);
    uint32_t first = pubsub->count;
    pubsub->publishers_ignore_replies = true;
    publish_for(episode, 2 * SEC_NS, CALM_PAUSE_NS);
    expect_entered(episode, first, 0);
    pubsub->publishers_ignore_replies = false;
    end_publishers(episode);
    sim_scenario_phase(episode->scenario, "only the origin listens");
    sim_pubsub_subscribe(pubsub, episode->source, "#");
    sim_pubsub_wait(pubsub, SPREAD_NS);
    first = pubsub->count;
    publish_for(episode, 2 * SEC_NS, CALM_PAUSE_NS);
    expect_entered(episode, first, find_spokes_of_source(episode));
    if (begin(episode, "one subscriber comes")) {
        expect_all_from(episode, episode->books.first);
        expect_entered(episode, episode->books.first,
            find_federations_before(episode) | find_spokes_of_source(episode));
    }
}

static void
block_remote_federation(struct episode *episode)
{
    struct sim_pubsub *pubsub = episode->pubsub;
    uint32_t own = draw(episode, episode->world->federation_count);
    uint32_t other = draw(episode, episode->world->federation_count);
    if (own == other || sim_pubsub_are_linked(pubsub, own, other)) {
        bool is_origin = draw(episode, 2) == 0;
        own = (is_origin ? episode->source : episode->target)->federation;
        other = (is_origin ? episode->target : episode->source)->federation;
    }
    if (sim_pubsub_are_linked(pubsub, own, other) || !begin(episode, "a block begins")) {
        return;
    }
    subscribe_all(episode, "#");
    exchange_everything(episode);
    sim_pubsub_block(pubsub, own, other, true);
    for (uint32_t i = 0; i < 100; i++) {
        sim_pubsub_publish_any(pubsub);
        publish_for(episode, 1, 20 * MS_NS);
    }
    exchange_everything(episode);
    sim_scenario_phase(episode->scenario, "the block ends");
    sim_pubsub_block(pubsub, own, other, false);
    publish_for(episode, 2 * SEC_NS, CALM_PAUSE_NS);
    exchange_everything(episode);
}

static void
reload_transit(struct episode *episode, uint32_t hub, uint32_t far, bool transit)
{
    const struct sim_federation *own = &episode->world->federations[hub];
    struct sim_topic_rules rules = *sim_pubsub_rules(episode->pubsub, hub, far);
    rules.transit = transit;
    for (uint32_t i = 0; i < own->bridge_count; i++) {
        struct sim_host *bridge = &episode->world->hosts[own->bridges[i]];
        if (!sim_pubsub_reload(episode->pubsub, bridge, &rules)) {
            sim_scenario_fail(episode->scenario, NULL, "%s takes no policy", bridge->name);
        }
    }
    publish_for(episode, 2 * SEC_NS, CALM_PAUSE_NS);
    exchange_everything(episode);
}

static void
remove_transit(struct episode *episode)
{
    if (!begin(episode, "a reload removes transit") || episode->route.count < 3) {
        return;
    }
    const uint32_t *hub = &episode->route.items[1 + draw(episode, episode->route.count - 2)];
    reload_transit(episode, hub[0], hub[1], false);
    sim_scenario_phase(episode->scenario, "a reload adds transit");
    reload_transit(episode, hub[0], hub[1], true);
}

/* Restarts. */

/* TERM or KILL, and a new process after a pause. Publications go on until its links are back. */
static void
restart(struct episode *episode, struct sim_host *bridge, bool kills)
{
    if (episode->world->trace) {
        printf("%.3f s: %s %s\n", (double)episode->world->now_ns / 1e9, kills ? "KILL" : "TERM",
            bridge->name);
    }
    bridge->can_hand_over = true;
    if (kills) {
        sim_world_crash(episode->world, bridge);
    } else {
        sim_world_stop(episode->world, bridge, false);
    }
    publish_for(episode, 300 * MS_NS, BUSY_PAUSE_NS);
    while (bridge->alive && !episode->world->failed) {
        publish_for(episode, 100 * MS_NS, CALM_PAUSE_NS);
    }
    publish_for(episode, draw(episode, 3 * SEC_NS), CALM_PAUSE_NS);
    if (!episode->world->failed) {
        sim_world_start(episode->world, bridge);
    }
    publish_for(episode, 500 * MS_NS, 3 * BUSY_PAUSE_NS);
    publish_for(episode, DIAL_NS, SLOW_PAUSE_NS);
}

/* Mostly one of a hub. */
static struct sim_host *
draw_bridge_on_route(struct episode *episode)
{
    uint32_t count = episode->route.count;
    uint32_t at =
        count > 2 && draw(episode, 2) == 0 ? 1 + draw(episode, count - 2) : draw(episode, count);
    return sim_pubsub_draw_bridge(episode->pubsub, episode->route.items[at]);
}

/* Whether the federation is a hub whose siblings have different links. None of them keeps what it cannot relay to another. */
static bool
is_divided_hub(const struct episode *episode, uint32_t own)
{
    bool is_divided = false;
    bool is_hub = false;
    for (uint32_t far = 0; far < episode->world->federation_count; far++) {
        const struct sim_border *border = &episode->pubsub->topology.borders[own][far];
        is_divided = is_divided || border->unlinked != 0;
        is_hub = is_hub || border->transit;
    }
    return is_hub && is_divided && episode->world->federations[own].bridge_count > 1;
}

static void
expect_orderly_restart(struct episode *episode, uint32_t federation)
{
    (is_divided_hub(episode, federation) ? expect_counted_loss : expect_no_loss)(episode);
}

static void
restart_bridge(struct episode *episode)
{
    if (draw(episode, 3) == 0) {
        subscribe_all(episode, PATTERN);
    }
    if (begin(episode, "a bridge restarts")) {
        struct sim_host *bridge = draw_bridge_on_route(episode);
        restart(episode, bridge, false);
        expect_orderly_restart(episode, bridge->federation);
    }
}

static void
upgrade_federation(struct episode *episode)
{
    uint32_t federation = draw(episode, episode->world->federation_count);
    const struct sim_federation *own = &episode->world->federations[federation];
    (void)begin(episode, "the bridges of a federation restart in turn");
    for (uint32_t i = 0; i < own->bridge_count && !episode->world->failed; i++) {
        restart(episode, &episode->world->hosts[own->bridges[i]], false);
    }
    expect_orderly_restart(episode, federation);
}

static void
kill_bridge(struct episode *episode)
{
    if (begin(episode, "a bridge is killed")) {
        restart(episode, draw_bridge_on_route(episode), true);
        expect_counted_loss(episode);
    }
}

/* The loss of a hub or a link. */

/* The paths between two federations are silent until then, or refuse all connections. */
static void
separate(struct episode *episode, const uint32_t pair[2], uint64_t until_ns, bool resets)
{
    struct sim_world *world = episode->world;
    const struct sim_federation *from = &world->federations[pair[0]];
    const struct sim_federation *to = &world->federations[pair[1]];
    if (world->trace) {
        printf("%.3f s: %s and %s are apart until %.3f s\n", (double)world->now_ns / 1e9,
            from->name, to->name, (double)until_ns / 1e9);
    }
    for (uint32_t i = 0; i < from->bridge_count * to->bridge_count; i++) {
        uint32_t a = from->bridges[i / to->bridge_count];
        uint32_t b = to->bridges[i % to->bridge_count];
        if (resets) {
            world->refused_until[a][b] = world->refused_until[b][a] = until_ns;
        } else {
            world->cut_until[a][b] = world->cut_until[b][a] = until_ns;
        }
    }
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        if (resets && stream->port == PORT_LINK &&
            world->refused_until[stream->ends[0].host][stream->ends[1].host] == until_ns) {
            sim_world_reset(world, stream);
        }
    }
}

/* For the model. */
static void
sever(struct episode *episode, uint32_t a, uint32_t b)
{
    episode->pubsub->is_severed[a][b] = episode->pubsub->is_severed[b][a] = true;
}

static void
rejoin_all(struct episode *episode)
{
    memset(episode->pubsub->is_severed, 0, sizeof(episode->pubsub->is_severed));
}

/* The route has just failed. If the model has another one, a later publication arrives in time, and all after it. */
static void
expect_takeover(struct episode *episode)
{
    const struct sim_pubsub *pubsub = episode->pubsub;
    uint32_t first = pubsub->count;
    bool has_arrived = false;
    publish_for(episode, TAKEOVER_NS, CALM_PAUSE_NS);
    for (uint32_t i = first; i < pubsub->count; i++) {
        has_arrived = has_arrived || !sim_pubsub_is_lost(pubsub, &pubsub->publications[i]);
    }
    if (!has_arrived) {
        sim_scenario_fail(episode->scenario, NULL, "no other route carries within 5 s");
    }
    first = pubsub->count;
    publish_for(episode, SEC_NS, CALM_PAUSE_NS);
    expect_all_from(episode, first);
}

/* The former route returns under traffic. That loses nothing of what the other one would have brought. */
static void
expect_return(struct episode *episode, uint64_t duration_ns)
{
    uint32_t first = episode->pubsub->count;
    sim_scenario_phase(episode->scenario, "the former route returns");
    publish_for(episode, duration_ns + DIAL_NS, 2 * CALM_PAUSE_NS);
    expect_all_from(episode, first);
    rejoin_all(episode);
    expect_counted_loss(episode);
}

static void
lose_hub(struct episode *episode)
{
    struct sim_world *world = episode->world;
    bool kills = draw(episode, 2) == 0;
    if (!begin(episode, kills ? "a hub is killed" : "a hub stops for good") ||
        episode->route.count < 3) {
        return;
    }
    uint32_t hub = episode->route.items[1 + draw(episode, episode->route.count - 2)];
    const struct sim_federation *own = &world->federations[hub];
    for (uint32_t i = 0; i < own->bridge_count; i++) {
        struct sim_host *bridge = &world->hosts[own->bridges[i]];
        if (kills) {
            sim_world_crash(world, bridge);
        } else {
            sim_world_stop(world, bridge, true);
        }
        while (bridge->alive && !world->failed) {
            publish_for(episode, 1, CALM_PAUSE_NS);
        }
    }
    for (uint32_t far = 0; far < world->federation_count; far++) {
        sever(episode, hub, far);
    }
    expect_takeover(episode);
    sim_pubsub_wait(episode->pubsub, draw(episode, 2) * RETURN_NS);
    for (uint32_t i = 0; i < own->bridge_count && !world->failed; i++) {
        sim_world_start(world, &world->hosts[own->bridges[i]]);
    }
    expect_return(episode, 0);
    sim_pubsub_check_services(episode->pubsub, 0);
}

static void
lose_link(struct episode *episode)
{
    bool resets = draw(episode, 2) == 0;
    uint64_t outage_ns = (draw(episode, 2) == 0 ? 9 : 45) * SEC_NS;
    if (!begin(episode, resets ? "a link is cut" : "a link falls silent")) {
        return;
    }
    const uint32_t *pair = &episode->route.items[draw(episode, episode->route.count - 1)];
    uint64_t until_ns = episode->world->now_ns + outage_ns;
    separate(episode, pair, until_ns, resets);
    sever(episode, pair[0], pair[1]);
    bool has_other_route = is_target_reached(episode);
    expect_takeover(episode);
    expect_return(episode, until_ns - min_u64(until_ns, episode->world->now_ns));
    /* The only route is back before its oldest publication is 30 s old. */
    if (!has_other_route && outage_ns + DIAL_NS < 30 * SEC_NS) {
        sim_pubsub_check_delivered(episode->pubsub, episode->books.first);
    }
}

/* With `keep`. */

static void
catch_up(struct episode *episode, uint64_t until_ns)
{
    publish_for(episode, until_ns - min_u64(until_ns, episode->world->now_ns), SLOW_PAUSE_NS);
    publish_for(episode, RETURN_NS, SEC_NS);
    expect_no_loss(episode);
}

static void
keep_through_outage(struct episode *episode)
{
    bool restarts = draw(episode, 2) == 0;
    if (!begin(episode, restarts ? "a hub restarts while a site is away" : "a site is away")) {
        return;
    }
    uint32_t last = episode->route.count - 2;
    const uint32_t *pair =
        &episode->route.items[draw(episode, 3) > 0 ? last : draw(episode, last + 1)];
    uint64_t until_ns = episode->world->now_ns + 150 * SEC_NS;
    separate(episode, pair, until_ns, draw(episode, 2) == 0);
    publish_for(episode, 40 * SEC_NS, SLOW_PAUSE_NS);
    /* A partner that has a session with only one sibling cannot get from the other what that one has missed. */
    bool has_one_session =
        episode->pubsub->topology.borders[pair[0]][pair[1]].style == SIM_STYLE_ADDRESSES &&
        episode->world->federations[pair[0]].bridge_count > 1;
    if (restarts && !is_divided_hub(episode, pair[0]) && !has_one_session) {
        restart(episode, sim_pubsub_draw_bridge(episode->pubsub, pair[0]), false);
    }
    catch_up(episode, until_ns);
}

/* A federation takes what its own spokes consent to, and a subscriber that was away meanwhile does not get that again. */
static void
keep_for_subscriber(struct episode *episode)
{
    uint32_t target = episode->target->federation;
    uint32_t partner_count = 0;
    for (uint32_t far = 0; far < episode->world->federation_count; far++) {
        partner_count += sim_pubsub_are_linked(episode->pubsub, target, far);
    }
    if (partner_count > 1) {
        keep_through_outage(episode);
        return;
    }
    if (!begin(episode, "the subscriber is away")) {
        return;
    }
    sim_pubsub_wait(episode->pubsub, SPREAD_NS);
    end_all_interest(episode);
    publish_for(episode, 60 * SEC_NS, SLOW_PAUSE_NS);
    sim_pubsub_subscribe(episode->pubsub, episode->target, PATTERN);
    catch_up(episode, 0);
}

/* Prefers two federations that have no link. false: no two are joined by a route. */
static bool
draw_ends(struct episode *episode)
{
    uint32_t count = episode->world->federation_count;
    for (uint32_t tries = 0; tries < 200; tries++) {
        uint32_t from = draw(episode, count);
        uint32_t to = (from + 1 + draw(episode, count - 1)) % count;
        episode->source = sim_pubsub_draw_node(episode->pubsub, from);
        episode->target = sim_pubsub_draw_node(episode->pubsub, to);
        if (is_target_reached(episode) &&
            (tries >= 10 || !sim_pubsub_are_linked(episode->pubsub, from, to))) {
            return true;
        }
    }
    return false;
}

void
sim_hubs_run(struct sim_scenario *scenario)
{
    static void (*const episodes[])(struct episode *) = { publish_everywhere, subscribe_late,
        block_remote_federation, remove_transit, restart_bridge, restart_bridge, upgrade_federation,
        kill_bridge, lose_hub, lose_hub, lose_link, lose_link };
    static void (*const keeping[])(struct episode *) = { keep_through_outage, keep_through_outage,
        keep_for_subscriber, restart_bridge };
    struct sim_world *world = &scenario->world;
    world->has_disks = world->seed % 6 == 0;
    struct episode episode = { .scenario = scenario, .world = world };
    episode.pubsub = sim_pubsub_create_hubs(scenario, true);
    /* A backlog keeps what is published for each federation, so a second target would get that of the first. */
    if (world->has_disks && draw_ends(&episode)) {
        keeping[draw(&episode, COUNT_OF(keeping))](&episode);
    }
    for (uint32_t i = 0; i < EPISODES && !world->has_disks && !world->failed; i++) {
        if (draw_ends(&episode)) {
            episodes[draw(&episode, COUNT_OF(episodes))](&episode);
        }
        subscribe_all(&episode, NULL);
    }
}
