/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_limits.c - the scenario "limits": scripts that show the known limits of docs/internals.
 *
 * The seed selects a row of `limits`, and draws only delays, clocks and the engines' jitter.
 * A script fails if its flaw exceeds the excuse's bound, or does not show. In the second case the
 * limit may be gone: then remove the script, its excuse and its sentence in the manual.
 */
#include "tests/sim/sim_pubsub.h"

#define TOPIC        "orders.new"
#define HIDDEN_TOPIC "orders.secret.card"
#define PAUSE_NS     (100 * MS_NS)

/* Longer than the pause between two dials, and the 5 s before the change to a better route. */
#define RETURN_NS (25 * SEC_NS)

/* The federations. */
enum role {
    ORIGIN = 0,
    RECEIVER,
    HUB,
    SECOND_HUB,
};

/* The first node of ORIGIN publishes, and that of RECEIVER subscribes. */
struct script {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_pubsub *pubsub;
    struct sim_layout layout;
    struct sim_books_episode books;
};

/* Steps. */

static struct sim_host *
bridge_of(const struct script *script, enum role role, uint32_t number)
{
    return &script->world->hosts[script->world->federations[role].bridges[number]];
}

static struct sim_host *
node_of(const struct script *script, enum role role)
{
    return &script->world->hosts[script->world->federations[role].nodes[0]];
}

/* Both sides dial, so a restarted bridge has its links at once. */
static void
add_border(struct script *script, enum role from, enum role to)
{
    const struct sim_border border = { .style = SIM_STYLE_MESH, .dials = true, .preference = 100 };
    script->layout.borders[from][to] = script->layout.borders[to][from] = border;
    script->layout.borders[from][to].transit = from >= HUB;
}

static void
add_hub(struct script *script, enum role hub)
{
    script->layout.bridge_counts[hub] = 1;
    add_border(script, ORIGIN, hub);
    add_border(script, hub, RECEIVER);
}

static void
pass_time(struct script *script, uint64_t duration_ns)
{
    sim_pubsub_wait(script->pubsub, duration_ns);
}

static void
publish(struct script *script, const char *topic, uint64_t duration_ns)
{
    for (uint64_t i = 0; i < duration_ns / PAUSE_NS && !script->world->failed; i++) {
        (void)sim_pubsub_publish(script->pubsub, node_of(script, ORIGIN), topic, 0, false);
        pass_time(script, PAUSE_NS);
    }
}

static void
build(struct script *script, uint32_t exporter_count, uint32_t importer_count)
{
    script->layout.bridge_counts[ORIGIN] = exporter_count;
    script->layout.bridge_counts[RECEIVER] = importer_count;
    script->pubsub = sim_pubsub_build(script->scenario, &script->layout);
}

/* Start the world. Its first publications are confirmed before any fault. */
static void
begin(struct script *script)
{
    sim_scenario_start(script->scenario, NULL);
    sim_pubsub_subscribe(script->pubsub, node_of(script, RECEIVER), "#.orders.#");
    pass_time(script, 3 * SEC_NS);
    sim_books_begin(
        &script->books, script->pubsub, node_of(script, ORIGIN), node_of(script, RECEIVER));
    publish(script, TOPIC, SEC_NS);
    pass_time(script, 3 * SEC_NS);
    sim_pubsub_check_delivered(script->pubsub, 0);
}

static void
reload_bridge(struct script *script, const struct sim_topic_rules *rules, uint32_t number)
{
    if (!sim_pubsub_reload(script->pubsub, bridge_of(script, rules->own, number), rules)) {
        sim_scenario_fail(script->scenario, NULL, "a bridge takes no policy");
    }
}

static void
reload(struct script *script, const struct sim_topic_rules *rules)
{
    for (uint32_t i = 0; i < script->layout.bridge_counts[rules->own]; i++) {
        reload_bridge(script, rules, i);
    }
}

static void
stop_bridge(struct script *script, enum role role, uint32_t number)
{
    struct sim_host *bridge = bridge_of(script, role, number);
    if (!script->world->failed) {
        sim_world_stop(script->world, bridge, false);
    }
    while (bridge->alive && !script->world->failed) {
        pass_time(script, PAUSE_NS);
    }
}

static void
kill_bridge(struct script *script, enum role role, uint32_t number)
{
    if (!script->world->failed) {
        sim_world_crash(script->world, bridge_of(script, role, number));
    }
    pass_time(script, PAUSE_NS);
}

static void
start_bridge(struct script *script, enum role role, uint32_t number)
{
    if (!script->world->failed) {
        sim_world_start(script->world, bridge_of(script, role, number));
    }
}

static void
command_first_importer(struct script *script, enum link_verb verb)
{
    struct sim_host *bridge = bridge_of(script, RECEIVER, 0);
    enum link_verb_result result = bridge_link_command(bridge->bridge, 0, verb);
    CHECK(result == LINK_VERB_TAKEN);
    sim_world_wake(script->world, bridge);
}

/* Break the connections between two hosts, and refuse their dials for this time. */
static void
disconnect(
    struct script *script, const struct sim_host *a, const struct sim_host *b, uint64_t duration_ns)
{
    struct sim_world *world = script->world;
    world->refused_until[a->index][b->index] = world->now_ns + duration_ns;
    world->refused_until[b->index][a->index] = world->now_ns + duration_ns;
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        if (stream->ends[0].kind == SIM_END_HOST &&
            (SIM_BIT(stream->ends[0].host) | SIM_BIT(stream->ends[1].host)) ==
                (SIM_BIT(a->index) | SIM_BIT(b->index))) {
            sim_world_reset(world, stream);
        }
    }
}

/* The limits of streams.md. */

static void
separate_siblings(struct script *script)
{
    struct sim_world *world = script->world;
    add_border(script, ORIGIN, RECEIVER);
    build(script, 1, 2);
    begin(script);
    uint32_t a = bridge_of(script, RECEIVER, 0)->index;
    uint32_t b = bridge_of(script, RECEIVER, 1)->index;
    publish(script, TOPIC, 2 * SEC_NS);
    world->cut_until[a][b] = world->cut_until[b][a] = world->now_ns + 10 * SEC_NS;
    publish(script, TOPIC, 15 * SEC_NS);
}

/* The first exporter serves, since its sibling's link comes later. So its stop begins a hold. */
static void
begin_with_hold(struct script *script)
{
    add_border(script, ORIGIN, RECEIVER);
    build(script, 2, 1);
    disconnect(script, bridge_of(script, ORIGIN, 1), bridge_of(script, RECEIVER, 0), 2 * SEC_NS);
    begin(script);
    stop_bridge(script, ORIGIN, 0);
}

static void
forget_sent_publications(struct script *script)
{
    begin_with_hold(script);
    publish(script, TOPIC, SEC_NS);
    pass_time(script, 2 * SEC_NS);
    kill_bridge(script, ORIGIN, 1);
    kill_bridge(script, RECEIVER, 0);
    start_bridge(script, RECEIVER, 0);
    start_bridge(script, ORIGIN, 0);
    pass_time(script, RETURN_NS);
}

/* After the importer's first KILL, the remaining exporter skips what it had sent. */
static void
forget_skipped_publications(struct script *script)
{
    begin_with_hold(script);
    pass_time(script, SEC_NS);
    bridge_of(script, RECEIVER, 0)->frozen_until = (script->world->now_ns + SEC_NS) | 1;
    publish(script, TOPIC, 500 * MS_NS);
    kill_bridge(script, RECEIVER, 0);
    start_bridge(script, RECEIVER, 0);
    publish(script, TOPIC, 3 * SEC_NS);
    kill_bridge(script, ORIGIN, 1);
    kill_bridge(script, RECEIVER, 0);
    start_bridge(script, RECEIVER, 0);
    start_bridge(script, ORIGIN, 0);
    pass_time(script, RETURN_NS);
}

static void
release_held_publications_late(struct script *script)
{
    struct sim_world *world = script->world;
    begin_with_hold(script);
    publish(script, TOPIC, SEC_NS);
    stop_bridge(script, ORIGIN, 1);
    world->refused_until[node_of(script, ORIGIN)->index][bridge_of(script, ORIGIN, 0)->index] =
        world->now_ns + SEC_NS;
    start_bridge(script, ORIGIN, 0);
    pass_time(script, RETURN_NS);
}

/*
 * The server has no valid function, so the new process dials it again for a snapshot. It carries
 * before that, since the other node answers first.
 */
static void
replace_server_connection(struct script *script)
{
    script->layout.has_servers = true;
    add_border(script, ORIGIN, RECEIVER);
    build(script, 1, 1);
    begin(script);
    bridge_of(script, RECEIVER, 0)->can_hand_over = true;
    stop_bridge(script, RECEIVER, 0);
    publish(script, TOPIC, SEC_NS);
    node_of(script, RECEIVER)->frozen_until = (script->world->now_ns + 150 * MS_NS) | 1;
    start_bridge(script, RECEIVER, 0);
    const struct span server = span_from_text(node_of(script, RECEIVER)->url);
    while (!script->world->failed &&
           !member_connected(bridge_member(bridge_of(script, RECEIVER, 0)->bridge), server)) {
        bridge_of(script, ORIGIN, 0)->frozen_until = (script->world->now_ns + 20 * MS_NS) | 1;
        pass_time(script, 10 * MS_NS);
    }
    publish(script, TOPIC, 5 * SEC_NS);
    pass_time(script, 2 * SEC_NS);
    sim_pubsub_check_delivered(script->pubsub, 0);
    sim_books_expect_no_loss(&script->books, script->pubsub);
}

/* The limits of transit in streams.md. */

/* The direct route denies a topic for longer than the new one repeats. */
static void
change_to_wider_route(struct script *script)
{
    add_border(script, ORIGIN, RECEIVER);
    add_hub(script, HUB);
    build(script, 1, 1);
    struct sim_topic_rules rules = *sim_pubsub_rules(script->pubsub, ORIGIN, RECEIVER);
    rules.hides = true;
    reload(script, &rules);
    begin(script);
    publish(script, HIDDEN_TOPIC, 20 * SEC_NS);
    publish(script, TOPIC, SEC_NS);
    sim_pubsub_separate(script->pubsub, ORIGIN, RECEIVER, RETURN_NS);
    pass_time(script, RETURN_NS);
}

/* The hub carries while the direct link is down, but not HIDDEN_TOPIC. */
static void
forget_route(struct script *script, const char *topic)
{
    add_border(script, ORIGIN, RECEIVER);
    add_hub(script, HUB);
    build(script, 1, 1);
    struct sim_topic_rules rules = *sim_pubsub_rules(script->pubsub, HUB, RECEIVER);
    rules.hides = true;
    reload(script, &rules);
    begin(script);
    disconnect(script, bridge_of(script, ORIGIN, 0), bridge_of(script, RECEIVER, 0), 8 * SEC_NS);
    publish(script, topic, 6 * SEC_NS);
    publish(script, TOPIC, SEC_NS);
    kill_bridge(script, RECEIVER, 0);
    kill_bridge(script, HUB, 0);
    pass_time(script, SEC_NS);
    start_bridge(script, RECEIVER, 0);
    pass_time(script, RETURN_NS);
}

static void
forget_route_that_carried(struct script *script)
{
    forget_route(script, TOPIC);
}

static void
forget_route_that_denied(struct script *script)
{
    forget_route(script, HIDDEN_TOPIC);
}

/* The receiver's first bridge has only the direct link, and its second only that to the hub. */
static void
remove_imports_of_holder(struct script *script)
{
    add_border(script, ORIGIN, RECEIVER);
    add_hub(script, HUB);
    script->layout.borders[RECEIVER][ORIGIN].unlinked = SIM_BIT(1);
    script->layout.borders[RECEIVER][HUB].unlinked = SIM_BIT(0);
    build(script, 1, 2);
    begin(script);
    command_first_importer(script, LINK_VERB_DISABLE);
    publish(script, TOPIC, 6 * SEC_NS);
    struct sim_topic_rules rules = *sim_pubsub_rules(script->pubsub, RECEIVER, HUB);
    rules.modes[POLICY_IMPORT] = SIM_TOPICS_NONE;
    reload_bridge(script, &rules, 1);
    pass_time(script, 12 * SEC_NS);
    command_first_importer(script, LINK_VERB_ENABLE);
    pass_time(script, RETURN_NS);
}

/* The second exporter has other names on the link, so it finds no position of the first. */
static void
return_to_other_rules(struct script *script)
{
    add_border(script, ORIGIN, RECEIVER);
    add_hub(script, HUB);
    script->layout.borders[RECEIVER][ORIGIN].unlinked = SIM_BIT(1);
    script->layout.borders[RECEIVER][HUB].unlinked = SIM_BIT(0);
    build(script, 2, 2);
    struct sim_topic_rules rules = *sim_pubsub_rules(script->pubsub, ORIGIN, RECEIVER);
    rules.modes[POLICY_EXPORT] = SIM_TOPICS_PREFIXED;
    reload_bridge(script, &rules, 1);
    disconnect(script, bridge_of(script, ORIGIN, 1), bridge_of(script, RECEIVER, 0), 2 * SEC_NS);
    rules = *sim_pubsub_rules(script->pubsub, HUB, RECEIVER);
    rules.hides = true;
    reload(script, &rules);
    begin(script);
    publish(script, HIDDEN_TOPIC, 2 * SEC_NS);
    stop_bridge(script, RECEIVER, 0);
    pass_time(script, 5 * SEC_NS);
    disconnect(script, bridge_of(script, ORIGIN, 0), bridge_of(script, RECEIVER, 0), RETURN_NS);
    start_bridge(script, RECEIVER, 0);
    pass_time(script, RETURN_NS);
}

/* The origin's first bridge has only the direct link, and its second only that to the hub. */
static void
stamp_held_publications(struct script *script)
{
    add_border(script, ORIGIN, RECEIVER);
    add_hub(script, HUB);
    script->layout.borders[ORIGIN][RECEIVER].unlinked = SIM_BIT(1);
    script->layout.borders[ORIGIN][HUB].unlinked = SIM_BIT(0);
    build(script, 2, 1);
    begin(script);
    stop_bridge(script, ORIGIN, 0);
    publish(script, TOPIC, SEC_NS);
    pass_time(script, 5 * SEC_NS);
    start_bridge(script, ORIGIN, 0);
    pass_time(script, RETURN_NS);
}

/*
 * The direct link comes up last at the first start, and first after the restart. The new process
 * must not take it for the origin's former route. This script needs no excuse.
 */
static void
refuse_direct_link(struct script *script)
{
    add_border(script, ORIGIN, RECEIVER);
    add_hub(script, HUB);
    script->layout.borders[RECEIVER][HUB].transit = true;
    build(script, 1, 1);
    struct sim_topic_rules rules = *sim_pubsub_rules(script->pubsub, RECEIVER, ORIGIN);
    rules.filters[POLICY_IMPORT] = SIM_FILTER_ORIGIN;
    rules.filtered[POLICY_IMPORT] = ORIGIN;
    reload(script, &rules);
    disconnect(script, bridge_of(script, ORIGIN, 0), bridge_of(script, RECEIVER, 0), 4 * SEC_NS);
    begin(script);
    stop_bridge(script, RECEIVER, 0);
    publish(script, TOPIC, SEC_NS);
    disconnect(script, bridge_of(script, HUB, 0), bridge_of(script, RECEIVER, 0), 500 * MS_NS);
    start_bridge(script, RECEIVER, 0);
    publish(script, TOPIC, 10 * SEC_NS);
    pass_time(script, RETURN_NS);
    sim_books_compare_all(&script->books, script->pubsub, false);
}

/* The limits of keep.md. */

static void
set_keep(struct script *script, enum role own, bool keeps)
{
    struct sim_topic_rules rules =
        *sim_pubsub_rules(script->pubsub, own, own == ORIGIN ? RECEIVER : ORIGIN);
    rules.keeps = keeps;
    reload(script, &rules);
}

/* The first importer carries, since the link of the second comes later. */
static void
begin_with_keep(struct script *script, enum role keeper)
{
    script->world->has_disks = true;
    add_border(script, ORIGIN, RECEIVER);
    build(script, 1, 2);
    set_keep(script, keeper, true);
    disconnect(script, bridge_of(script, ORIGIN, 0), bridge_of(script, RECEIVER, 1), 2 * SEC_NS);
    begin(script);
}

/* What the idle link has logged expires during an outage, when no other link is known to serve. */
static void
expire_logged_copies(struct script *script)
{
    publish(script, TOPIC, 5 * SEC_NS);
    sim_pubsub_separate(script->pubsub, ORIGIN, RECEIVER, 50 * SEC_NS);
    pass_time(script, 50 * SEC_NS + RETURN_NS);
    sim_pubsub_check_delivered(script->pubsub, 0);
    sim_books_expect_no_loss(&script->books, script->pubsub);
}

static void
add_keep_to_exporter(struct script *script)
{
    begin_with_keep(script, RECEIVER);
    set_keep(script, ORIGIN, true);
    pass_time(script, 5 * SEC_NS);
    set_keep(script, ORIGIN, false);
    pass_time(script, 45 * SEC_NS);
    publish(script, TOPIC, SEC_NS);
    set_keep(script, ORIGIN, true);
    expire_logged_copies(script);
}

static void
add_keep_to_importers(struct script *script)
{
    begin_with_keep(script, ORIGIN);
    struct sim_topic_rules rules = *sim_pubsub_rules(script->pubsub, RECEIVER, ORIGIN);
    rules.keeps = true;
    reload_bridge(script, &rules, 0);
    publish(script, TOPIC, 3 * SEC_NS);
    reload_bridge(script, &rules, 1);
    expire_logged_copies(script);
}

static const struct limit {
    const char *name;
    void (*run)(struct script *script);
    enum sim_flaw flaw;
    enum sim_excuse excuse;
} limits[] = {
    { "siblings that are apart both carry", separate_siblings, SIM_FLAW_DUPLICATE,
        SIM_EXCUSE_SIBLINGS_APART },
    { "all bridges restart, and held publications come twice", forget_sent_publications,
        SIM_FLAW_DUPLICATE, SIM_EXCUSE_HELD_FORGOTTEN },
    { "all bridges restart, and held publications come late", forget_skipped_publications,
        SIM_FLAW_DISORDER, SIM_EXCUSE_HELD_FORGOTTEN },
    { "a node dials a restarted exporter late", release_held_publications_late, SIM_FLAW_DUPLICATE,
        SIM_EXCUSE_HELD_TOO_LONG },
    { "a new importer replaces its connection to a server", replace_server_connection,
        SIM_FLAW_UNCERTAIN, SIM_EXCUSE_FEED_REPLACED },
    { "a new route brings a denied topic late", change_to_wider_route, SIM_FLAW_DISORDER,
        SIM_EXCUSE_NEW_ROUTE },
    { "the importer restarts, and a returning route repeats", forget_route_that_carried,
        SIM_FLAW_DUPLICATE, SIM_EXCUSE_ROUTE_FORGOTTEN },
    { "the importer restarts, and a returning route is late", forget_route_that_denied,
        SIM_FLAW_DISORDER, SIM_EXCUSE_ROUTE_FORGOTTEN },
    { "a reload removes the holder's imports", remove_imports_of_holder, SIM_FLAW_DUPLICATE,
        SIM_EXCUSE_ROUTE_FORGOTTEN },
    { "a route returns at an exporter with other rules", return_to_other_rules, SIM_FLAW_DUPLICATE,
        SIM_EXCUSE_RULES_DIFFER },
    { "an exporter restarts whose sibling has other links", stamp_held_publications,
        SIM_FLAW_DUPLICATE, SIM_EXCUSE_HELD_RESTAMPED },
    { "an importer restarts that refuses the direct link", refuse_direct_link, SIM_FLAW_UNCERTAIN,
        SIM_EXCUSE_NONE },
    { "the exporter gets keep", add_keep_to_exporter, SIM_FLAW_UNCERTAIN, SIM_EXCUSE_KEEP_BEGINS },
    { "the importers get keep in turn", add_keep_to_importers, SIM_FLAW_UNCERTAIN,
        SIM_EXCUSE_KEEP_BEGINS },
};

void
sim_limits_run(struct sim_scenario *scenario)
{
    const struct limit *limit = &limits[(scenario->world.seed - 1) % COUNT_OF(limits)];
    struct script script = { .scenario = scenario, .world = &scenario->world };
    sim_scenario_phase(scenario, limit->name);
    limit->run(&script);
    if (limit->excuse != SIM_EXCUSE_NONE &&
        scenario->world.excuses.uses[limit->flaw][limit->excuse].deliveries == 0) {
        sim_scenario_fail(scenario, NULL, "the limit does not show: nothing is excused as %s %s",
            sim_flaw_name(limit->flaw), sim_excuse_name(limit->excuse));
    }
}
