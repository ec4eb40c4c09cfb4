/* SPDX-License-Identifier: Apache-2.0 */
/* sim_renewal.c - new certificates: as the engine is told of them, and what is seen of it on its links. */
#include "tests/sim/sim_renewal.h"

#include "tests/sim/sim_probes.h"

void
sim_world_move_links(struct sim_world *world, struct sim_host *host)
{
    for (uint32_t i = 0; i < bridge_link_count(host->bridge); i++) {
        bridge_move_link(host->bridge, i);
    }
    sim_world_wake(world, host);
}

static void
renew(struct sim_world *world, struct sim_host *host)
{
    bool running = host->alive && host->is_bridge && host->frozen_until <= world->now_ns;
    if (running) {
        host->renewed_at = world->now_ns;
        sim_world_move_links(world, host);
    }
}

void
sim_renewal_act(struct sim_world *world)
{
    struct prng *prng = &world->renewals;
    if (!prng_chance(prng, world->faults.renew_permille)) {
        return;
    }
    const struct sim_federation *federation =
        &world->federations[prng_below(prng, world->federation_count)];
    uint64_t which = prng_below(prng, federation->bridge_count);
    struct sim_host *host = &world->hosts[federation->bridges[which]];
    uint64_t link = prng_below(prng, host->bridge_config.link_count);
    bool both = prng_below(prng, 2) == 0;
    renew(world, host);
    if (both) {
        renew(world, &world->hosts[host->link_host[link]]);
    }
}

static struct sim_link_account
account_of(const struct sim_host *host, uint32_t link)
{
    struct bridge_link_stats stats = bridge_link_stats(host->bridge, link);
    return (struct sim_link_account){
        .sessions = stats.session->sessions,
        .announced = stats.counters.announced,
        .distance = link_health_rtt_band(&stats.session->health),
    };
}

void
sim_renewal_begin(struct sim_world *world, struct sim_account *before)
{
    for (uint32_t i = 0; i < world->host_count; i++) {
        struct sim_host *host = &world->hosts[i];
        for (uint32_t link = 0; link < host->bridge_config.link_count; link++) {
            before->links[i][link] = account_of(host, link);
        }
    }
    for (uint32_t i = 0; i < world->host_count; i++) {
        if (prng_below(&world->renewals, 2) == 0) {
            renew(world, &world->hosts[i]);
        }
    }
}

/* Random delays may carry a round trip into another band, so that another route is the best and is passed on. */
static bool
distances_stayed(const struct sim_world *world, const struct sim_account *before)
{
    for (uint32_t i = 0; i < world->host_count; i++) {
        const struct sim_host *host = &world->hosts[i];
        for (uint32_t link = 0; link < host->bridge_config.link_count; link++) {
            if (account_of(host, link).distance != before->links[i][link].distance) {
                return false;
            }
        }
    }
    return true;
}

static void
check_link(struct sim_world *world, const struct sim_host *host, uint32_t link,
    const struct sim_link_account *before, bool steady)
{
    struct sim_link_account after = account_of(host, link);
    const char *far = world->hosts[host->link_host[link]].name;
    if (after.sessions != before->sessions) {
        sim_world_fail(world, "%s: its session with %s ended for a new certificate: %s", host->name,
            far, bridge_link_stats(host->bridge, link).session->last_reason);
    }
    if (after.announced != before->announced && steady) {
        sim_world_fail(world, "%s announced %llu functions to %s again for a new certificate",
            host->name, (unsigned long long)(after.announced - before->announced), far);
    }
}

/* Sessions that cannot go on elsewhere stay where they are. */
static void
check_stream(struct sim_world *world, const struct sim_stream *stream)
{
    const struct sim_host *a = &world->hosts[stream->ends[0].host];
    const struct sim_host *b = &world->hosts[stream->ends[1].host];
    uint64_t renewed_at = a->renewed_at > b->renewed_at ? a->renewed_at : b->renewed_at;
    if (world->resume_window_ns > 0 && stream->opened_at < renewed_at) {
        sim_world_fail(world,
            "%s and %s use a connection of %.3f s with a certificate that was renewed at %.3f s",
            a->name, b->name, (double)stream->opened_at / 1e9, (double)renewed_at / 1e9);
    }
}

void
sim_renewal_check(struct sim_world *world, const struct sim_account *before)
{
    /* What a probe finds is told to others. */
    bool steady = sim_probes_are_steady(world) && distances_stayed(world, before);
    for (uint32_t i = 0; i < world->host_count; i++) {
        const struct sim_host *host = &world->hosts[i];
        for (uint32_t link = 0; link < host->bridge_config.link_count; link++) {
            check_link(world, host, link, &before->links[i][link], steady);
        }
    }
    LIST_EACH (const struct sim_stream, stream, &world->streams, link) {
        if (stream->port == PORT_LINK && !stream->closing[0] && !stream->closing[1]) {
            check_stream(world, stream);
        }
    }
}
