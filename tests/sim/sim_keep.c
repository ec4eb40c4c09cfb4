/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_keep.c - the scenario "keep": the topic rules have `keep`, and all bridges a disk. All nodes of one federation publish to a
 * subscriber in another, through long outages with restarts, kills, power cuts and failing disks. The books must agree with the
 * subscriber, and sim_pubsub.h checks policy, order and duplicates.
 */
#include <inttypes.h>

#include "base/minmax.h"
#include "tests/sim/sim_disk.h"
#include "tests/sim/sim_pubsub.h"
#include "tests/sim/sim_server_catalog.h"
#include "tests/support/topics_inside.h"

#define EPISODES 2u
#define RATE     12500000u /* bytes a second */
#define TOPIC    "orders.new"
#define PATTERN  "#.orders.new"

#define PAUSE_NS (100 * MS_NS)

/* 300 such publications are more than a window, so the backlog is read from the disk. */
#define LARGE_SIZE 32000u

/* Longer than a dial and the pause before the next one; and then a server's cache of routes. */
#define DIAL_NS   (15 * SEC_NS)
#define RETURN_NS (DIAL_NS + SIM_ROUTE_CACHE_NS)

struct episode {
    struct sim_pubsub *pubsub;
    struct sim_world *world;
    const struct sim_federation *exporters;
    const struct sim_federation *importers;
    struct sim_host *source;
    struct sim_host *target;
    struct sim_books_episode books;
    size_t size; /* of a publication */
};

static uint32_t
draw(const struct episode *episode, uint64_t count)
{
    return sim_topology_draw(&episode->pubsub->topology, count);
}

static struct sim_host *
bridge_of(const struct episode *episode, const struct sim_federation *federation, uint32_t number)
{
    return &episode->world->hosts[federation->bridges[number]];
}

static struct sim_host *
draw_bridge(const struct episode *episode, const struct sim_federation *federation)
{
    return bridge_of(episode, federation, draw(episode, federation->bridge_count));
}

static void
publish(struct episode *episode, uint32_t count, uint64_t pause_ns)
{
    for (uint32_t i = 0; i < count && !episode->world->failed; i++) {
        struct sim_host *node = sim_pubsub_draw_node(episode->pubsub, episode->source->federation);
        (void)sim_pubsub_publish(episode->pubsub, node, TOPIC, episode->size, false);
        sim_pubsub_wait(episode->pubsub, pause_ns);
    }
}

static void
publish_for(struct episode *episode, uint64_t duration_ns)
{
    publish(episode, (uint32_t)(duration_ns / PAUSE_NS), PAUSE_NS);
}

static void
publish_large(struct episode *episode, uint32_t count)
{
    episode->size = LARGE_SIZE;
    publish(episode, count, 10 * MS_NS);
    episode->size = 0;
}

static void
begin(struct episode *episode, const char *phase)
{
    sim_scenario_phase(episode->pubsub->scenario, phase);
    sim_books_begin(&episode->books, episode->pubsub, episode->source, episode->target);
    episode->pubsub->repeats_left = 0;
    publish_for(episode, SEC_NS);
}

static void
separate(struct episode *episode, uint64_t duration_ns)
{
    sim_pubsub_separate(
        episode->pubsub, episode->source->federation, episode->target->federation, duration_ns);
}

static void
publish_until_joined(struct episode *episode)
{
    uint64_t end =
        episode->world->cut_until[episode->exporters->bridges[0]][episode->importers->bridges[0]];
    publish_for(episode, end - min_u64(end, episode->world->now_ns));
}

/* The most publications that wait in any backlog for the target. */
static uint64_t
count_waiting(const struct episode *episode)
{
    uint64_t waiting = 0;
    for (uint32_t i = 0; i < episode->exporters->bridge_count; i++) {
        const struct sim_host *host = bridge_of(episode, episode->exporters, i);
        for (uint32_t link = 0; host->alive && link < host->bridge_config.link_count; link++) {
            LIST_EACH (const struct kept_stream, stream,
                &bridge_link_topics(host->bridge, link)->kept, in_link) {
                bool is_for_target = host->link_far[link] == episode->target->federation;
                waiting = max_u64(waiting, is_for_target ? stream->books.waiting : 0);
            }
        }
    }
    return waiting;
}

/* New publications pass again, and every exporter's backlog ends. */
static void
catch_up(struct episode *episode)
{
    struct sim_pubsub *pubsub = episode->pubsub;
    publish_until_joined(episode);
    for (uint64_t i = 0; i < RETURN_NS / SEC_NS; i++) {
        /* It may have a rule without `keep`, whose positions must not cover the backlog. Such a rule needs the link. */
        if (i >= DIAL_NS / SEC_NS) {
            (void)sim_pubsub_publish(pubsub, episode->source, "wrap." TOPIC, 0, false);
        }
        publish(episode, 1, SEC_NS);
    }
    uint32_t first_new = pubsub->count;
    publish_for(episode, 2 * SEC_NS);
    for (uint32_t i = 0; i < 120 && count_waiting(episode) > 0; i++) {
        sim_pubsub_wait(pubsub, SEC_NS);
    }
    sim_pubsub_wait(pubsub, 2 * SEC_NS);
    sim_pubsub_check_delivered(pubsub, first_new);
    if (count_waiting(episode) > 0) {
        sim_scenario_fail(
            pubsub->scenario, NULL, "%" PRIu64 " publications still wait", count_waiting(episode));
    }
    for (uint32_t i = 0;
         i < episode->exporters->bridge_count && episode->world->federation_count == 2; i++) {
        if (sim_disk_size(bridge_of(episode, episode->exporters, i)) > 0) {
            sim_scenario_fail(pubsub->scenario, NULL, "a disk keeps what is delivered");
        }
    }
}

/* Whether an exporter has reported a gap in this episode, while its sibling has no link to the importers. */
static bool
has_unfillable_gap(const struct episode *episode)
{
    bool has_gap = false;
    bool are_all_linked = true;
    uint64_t began_ns = episode->pubsub->publications[episode->books.first].at;
    for (uint32_t i = 0; i < episode->exporters->bridge_count; i++) {
        const struct sim_host *host = bridge_of(episode, episode->exporters, i);
        bool is_linked = false;
        for (uint32_t link = 0; host->alive && link < host->bridge_config.link_count; link++) {
            if (host->link_far[link] == episode->target->federation) {
                const struct stream_gap *gap = newest_gap(bridge_link_topics(host->bridge, link));
                is_linked = is_linked || bridge_link_stats(host->bridge, link).state == LINK_UP;
                has_gap =
                    has_gap || (gap->from.ns != 0 && wall_between(gap->noticed_at,
                                                         sim_world_now(episode->world, host).wall) <
                                                         episode->world->now_ns - began_ns);
            }
        }
        are_all_linked = are_all_linked && is_linked;
    }
    return has_gap && !are_all_linked;
}

static void
expect_no_loss(struct episode *episode)
{
    catch_up(episode);
    if (has_unfillable_gap(episode)) {
        sim_books_compare(&episode->books, episode->pubsub, true);
        return;
    }
    sim_pubsub_check_delivered(episode->pubsub, episode->books.first);
    sim_books_expect_no_loss(&episode->books, episode->pubsub);
}

static void
restart(struct episode *episode, struct sim_host *bridge, bool kills)
{
    bridge->can_hand_over = true;
    if (kills) {
        sim_world_crash(episode->world, bridge);
    } else {
        sim_world_stop(episode->world, bridge, false);
    }
    while (bridge->alive && !episode->world->failed) {
        publish(episode, 1, PAUSE_NS);
    }
    publish(episode, draw(episode, 30), PAUSE_NS);
    if (!episode->world->failed) {
        sim_world_start(episode->world, bridge);
    }
    publish_for(episode, 17 * SEC_NS);
}

/* Episodes. */

static void
restart_during_outage(struct episode *episode)
{
    bool kills = episode->exporters->bridge_count > 1 && draw(episode, 2) == 0;
    begin(episode, kills ? "exporters are killed in turn during an outage"
                         : "bridges restart during an outage");
    separate(episode, 200 * SEC_NS);
    publish_large(episode, 300 * draw(episode, 2));
    publish_for(episode, 10 * SEC_NS);
    for (uint32_t i = 0; i < 3; i++) {
        bool exports = kills || draw(episode, 3) > 0;
        /* An importer cannot tell the exporter what it has fed since its last checkpoint. */
        episode->pubsub->repeats_left =
            exports ? episode->pubsub->repeats_left : LINK_KEPT_UNCONFIRMED_MAX;
        restart(episode, draw_bridge(episode, exports ? episode->exporters : episode->importers),
            kills);
        publish(episode, 20, SEC_NS);
    }
    expect_no_loss(episode);
}

static void
disturb_catching_up(struct episode *episode)
{
    static const char *const phases[2][2] = {
        { "an importer stops while it catches up", "an exporter stops while it catches up" },
        { "an importer is killed while it catches up",
            "an exporter is killed while it catches up" },
    };
    bool exports = draw(episode, 2) == 0;
    bool kills = draw(episode, 2) == 0 && (!exports || episode->exporters->bridge_count > 1);
    uint32_t first = episode->pubsub->count;
    begin(episode, phases[kills][exports]);
    separate(episode, 90 * SEC_NS);
    publish_large(episode, 300 * draw(episode, 2));
    publish_until_joined(episode);
    for (uint32_t i = 0;
         i < 600 && sim_pubsub_is_lost(episode->pubsub, &episode->pubsub->publications[first + 50]);
         i++) {
        publish(episode, 1, PAUSE_NS);
    }
    publish(episode, draw(episode, 40), PAUSE_NS);
    episode->pubsub->repeats_left = kills && !exports ? LINK_KEPT_UNCONFIRMED_MAX : 0;
    restart(
        episode, draw_bridge(episode, exports ? episode->exporters : episode->importers), kills);
    expect_no_loss(episode);
}

static void
restart_while_live(struct episode *episode)
{
    bool exports = draw(episode, 2) == 0;
    bool kills = draw(episode, 2) == 0 && (!exports || episode->exporters->bridge_count > 1);
    begin(episode, kills ? "a bridge is killed while publications flow"
                         : "a bridge stops while publications flow");
    publish(episode, draw(episode, 600), MS_NS);
    episode->pubsub->repeats_left = kills && !exports ? LINK_KEPT_UNCONFIRMED_MAX : 0;
    restart(
        episode, draw_bridge(episode, exports ? episode->exporters : episode->importers), kills);
    expect_no_loss(episode);
}

static void
wait_for_subscriber(struct episode *episode)
{
    struct sim_pubsub *pubsub = episode->pubsub;
    sim_pubsub_subscribe(pubsub, episode->target, NULL);
    sim_pubsub_wait(pubsub, MEMBER_TTL_NS + 5 * SEC_NS);
    begin(episode, "the subscriber is away");
    publish(episode, 1000, 40 * MS_NS);
    sim_pubsub_wait(pubsub, 40 * SEC_NS);
    sim_pubsub_subscribe(pubsub, episode->target, PATTERN);
    sim_pubsub_wait(pubsub, 5 * SEC_NS);
    /* The pace, and one publication for each that has come lately. */
    uint32_t too_early = episode->books.first + 5 * SIM_KEEP_RATE + LINK_KEPT_UNCONFIRMED_MAX;
    if (too_early < pubsub->count &&
        !sim_pubsub_is_lost(pubsub, &pubsub->publications[too_early])) {
        sim_scenario_fail(pubsub->scenario, NULL, "the backlog comes faster than keep.rate");
    }
    expect_no_loss(episode);
}

static void
exceed_limit(struct episode *episode)
{
    bool is_of_size = draw(episode, 2) == 0;
    uint32_t kept_count = SIM_KEEP_SIZE / LARGE_SIZE;
    begin(episode, is_of_size ? "the backlog exceeds keep.size" : "the outage exceeds keep.for");
    separate(episode, is_of_size ? 60 * SEC_NS : SIM_KEEP_NS + 60 * SEC_NS);
    uint64_t until_ns =
        episode->world->now_ns + (is_of_size ? 4 * SEC_NS : 60 * SEC_NS + RETURN_NS);
    if (is_of_size) {
        publish_large(episode, kept_count + 200);
    } else {
        publish(episode, (uint32_t)(SIM_KEEP_NS / SEC_NS), SEC_NS);
    }
    catch_up(episode);
    sim_books_expect_loss_within(&episode->books, episode->pubsub, 0, until_ns);
    sim_books_compare(&episode->books, episode->pubsub, false);
    if (!sim_pubsub_is_lost(
            episode->pubsub, &episode->pubsub->publications[episode->books.first + 30])) {
        sim_scenario_fail(episode->pubsub->scenario, NULL, "the limit drops nothing");
    }
}

static void
cut_power(struct episode *episode)
{
    begin(episode, "the exporters lose their power during an outage");
    separate(episode, 100 * SEC_NS);
    publish_large(episode, 300 * draw(episode, 2));
    publish_for(episode, 5 * SEC_NS + draw(episode, SEC_NS));
    uint64_t cut_ns = episode->world->now_ns;
    /* Siblings have saved more or less of the last second, and only their clocks tell how much. */
    episode->pubsub->repeats_left = episode->exporters->bridge_count > 1 ? 100 : 0;
    for (uint32_t i = 0; i < episode->exporters->bridge_count; i++) {
        sim_world_crash(episode->world, bridge_of(episode, episode->exporters, i));
    }
    publish_for(episode, 3 * SEC_NS);
    for (uint32_t i = 0; i < episode->exporters->bridge_count; i++) {
        sim_world_start(episode->world, bridge_of(episode, episode->exporters, i));
    }
    catch_up(episode);
    sim_books_expect_loss_within(
        &episode->books, episode->pubsub, cut_ns - 500 * MS_NS, cut_ns + 3 * SEC_NS + RETURN_NS);
    sim_books_compare(&episode->books, episode->pubsub, true);
}

static void
fail_disks(struct episode *episode)
{
    bool is_apart = draw(episode, 2) == 0;
    enum sim_disk_fault fault = (enum sim_disk_fault)draw(episode, 3);
    begin(episode,
        is_apart ? "the disks fail after an outage" : "the disks fail while publications flow");
    if (is_apart) {
        separate(episode, 40 * SEC_NS);
        publish_large(episode, 400);
        publish_for(episode, SEC_NS);
    }
    for (uint32_t i = 0; i < episode->exporters->bridge_count; i++) {
        sim_disk_fail(bridge_of(episode, episode->exporters, i), fault,
            episode->world->now_ns + 200 * SEC_NS);
    }
    uint32_t first_after = episode->pubsub->count;
    publish(episode, 160, SEC_NS);
    sim_pubsub_check_delivered(
        episode->pubsub, is_apart && fault != SIM_DISK_FULL ? first_after : episode->books.first);
    sim_pubsub_wait(episode->pubsub, 40 * SEC_NS);
    catch_up(episode);
    sim_books_compare(&episode->books, episode->pubsub, false);
}

static void
damage_disks(struct episode *episode)
{
    begin(episode, "a block is damaged");
    separate(episode, 60 * SEC_NS);
    publish_large(episode, 400);
    publish_for(episode, 5 * SEC_NS);
    for (uint32_t i = 0; i < episode->exporters->bridge_count; i++) {
        sim_disk_damage(episode->world, bridge_of(episode, episode->exporters, i));
    }
    catch_up(episode);
    sim_books_compare(&episode->books, episode->pubsub, false);
    uint32_t lost = 0;
    for (uint32_t i = episode->books.first; i < episode->pubsub->count; i++) {
        lost += sim_pubsub_is_lost(episode->pubsub, &episode->pubsub->publications[i]);
    }
    if (lost > 3 * episode->exporters->bridge_count) {
        sim_scenario_fail(episode->pubsub->scenario, NULL, "one block costs %u publications", lost);
    }
}

static void
reload_keep(struct episode *episode, const struct sim_federation *own, uint32_t far, bool keeps)
{
    uint32_t first = draw(episode, own->bridge_count);
    for (uint32_t i = 0; i < own->bridge_count; i++) {
        struct sim_host *bridge = bridge_of(episode, own, (first + i) % own->bridge_count);
        const struct sim_topic_uses *uses = &episode->pubsub->uses[bridge->index][far];
        struct sim_topic_rules rules = uses->rules[uses->count - 1];
        rules.keeps = keeps;
        if (!sim_pubsub_reload(episode->pubsub, bridge, &rules)) {
            sim_scenario_fail(episode->pubsub->scenario, NULL, "%s takes no policy", bridge->name);
        }
        publish(episode, keeps ? draw(episode, 400) : 0, PAUSE_NS);
    }
}

static void
roll_out(struct episode *episode)
{
    bool exports = draw(episode, 2) == 0;
    const struct sim_federation *own = exports ? episode->exporters : episode->importers;
    uint32_t far = (exports ? episode->target : episode->source)->federation;
    reload_keep(episode, own, far, false);
    sim_pubsub_wait(episode->pubsub, RETURN_NS);
    begin(episode, exports ? "the exporters get keep in turn" : "the importers get keep in turn");
    reload_keep(episode, own, far, true);
    publish_for(episode, 5 * SEC_NS);
    separate(episode, 50 * SEC_NS);
    expect_no_loss(episode);
}

void
sim_keep_run(struct sim_scenario *scenario)
{
    static void (*const episodes[])(struct episode *) = { restart_during_outage,
        restart_during_outage, disturb_catching_up, disturb_catching_up, restart_while_live,
        wait_for_subscriber, exceed_limit, cut_power, fail_disks, roll_out, damage_disks };
    struct sim_world *world = &scenario->world;
    world->path.rate = RATE;
    world->has_disks = true;
    struct episode episode = { .pubsub = sim_pubsub_create(scenario, true), .world = world };
    uint32_t from = draw(&episode, world->federation_count);
    uint32_t to = from;
    while (!sim_pubsub_are_linked(episode.pubsub, from, to)) {
        to = draw(&episode, world->federation_count);
    }
    episode.exporters = &world->federations[from];
    episode.importers = &world->federations[to];
    episode.source = sim_pubsub_draw_node(episode.pubsub, from);
    episode.target = sim_pubsub_draw_node(episode.pubsub, to);
    sim_pubsub_subscribe(episode.pubsub, episode.target, PATTERN);
    sim_pubsub_wait(episode.pubsub, 5 * SEC_NS);
    for (uint32_t i = 0; i < EPISODES && !world->failed; i++) {
        episodes[draw(&episode, COUNT_OF(episodes))](&episode);
    }
}
