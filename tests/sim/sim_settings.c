/* SPDX-License-Identifier: Apache-2.0 */
/* sim_settings.c - mpregctl reload: what was configured is in use in the next step, and nobody else notices. */
#include "tests/sim/sim_settings.h"

/* What a link leaves behind is gone within this. */
#define SETTLE_NS (30 * SEC_NS)

bool
sim_settings_are_whole(const struct sim_host *host)
{
    bool whole = true;
    for (uint32_t link = 0; link < host->bridge_config.link_count; link++) {
        whole = whole && !host->gone[link];
    }
    return whole;
}

/* Damping and hold_down are on or off from now on, also after a restart. */
static void
draw_settings(struct sim_world *world, struct bridge_config *config)
{
    struct prng *prng = &world->settings_prng;
    config->live.link_damping = prng_below(prng, 2) == 0 ? DAMPING_OFF : world->link_damping;
    config->live.function_damping =
        prng_below(prng, 2) == 0 ? DAMPING_OFF : world->function_damping;
    config->live.hold_down_ns = prng_below(prng, 2) == 0 ? 0 : world->hold_down_ns;
}

/* Links come and go as the program has it: not while policies change, and not before the last one has left the index. */
static void
move_link(struct sim_host *host, uint32_t link)
{
    bool may = host->reload.wish == SIM_WISH_NONE && bridge_reload_is_possible(host->bridge) &&
               (!host->gone[link] || bridge_index_is_free(host->bridge, link));
    host->gone[link] = host->gone[link] != may;
}

static void
reconfigure(struct sim_world *world, struct sim_host *host)
{
    struct bridge_link_config links[SIM_LINKS_MAX];
    struct bridge_config config = host->bridge_config;
    for (uint32_t link = 0; link < config.link_count; link++) {
        links[link] =
            host->gone[link] ? (struct bridge_link_config){ .policy = NULL } : host->links[link];
    }
    config.links = links;
    if (!bridge_reconfigure(host->bridge, &config)) {
        sim_world_fail(world, "%s does not take another configuration", host->name);
    }
    sim_world_wake(world, host);
}

void
sim_settings_act(struct sim_world *world)
{
    struct prng *prng = &world->settings_prng;
    if (!prng_chance(prng, world->faults.settings_permille)) {
        return;
    }
    struct sim_host *host = &world->hosts[prng_below(prng, world->host_count)];
    if (!sim_world_has_operator(world, host)) {
        return;
    }
    draw_settings(world, &host->bridge_config);
    if (prng_below(prng, 3) == 0) {
        move_link(host, (uint32_t)prng_below(prng, host->bridge_config.link_count));
    }
    reconfigure(world, host);
}

static void
bring_back(struct sim_world *world, struct sim_host *host)
{
    for (uint32_t link = 0; link < host->bridge_config.link_count; link++) {
        if (host->gone[link]) {
            move_link(host, link);
        }
    }
    reconfigure(world, host);
}

static bool
anybody_lacks_links(const struct sim_world *world)
{
    bool lacks = false;
    for (uint32_t i = 0; i < world->host_count; i++) {
        lacks = lacks || !sim_settings_are_whole(&world->hosts[i]);
    }
    return lacks;
}

void
sim_settings_settle(struct sim_world *world)
{
    uint64_t until = world->now_ns + SETTLE_NS;
    while (anybody_lacks_links(world) && world->now_ns < until) {
        for (uint32_t i = 0; i < world->host_count; i++) {
            struct sim_host *host = &world->hosts[i];
            if (sim_world_has_operator(world, host) && !sim_settings_are_whole(host)) {
                bring_back(world, host);
            }
        }
        sim_world_run(world, world->now_ns + SEC_NS);
    }
    if (anybody_lacks_links(world)) {
        sim_world_fail(world, "links that were removed have not left their places after %.0f s",
            (double)SETTLE_NS / 1e9);
    }
}
