/* SPDX-License-Identifier: Apache-2.0 */
/* sim_outages.c - see sim_outages.h. */
#include "tests/sim/sim_outages.h"

#include <string.h>

#include "base/minmax.h"

/* For about so long after a call, a bridge tests its link more often than with each keepalive. */
#define IDLE_AFTER_NS (9 * SEC_NS)

/* A bridge that returns so soon finds the connections that it has handed over. */
#define HANDOVER_WITHIN_NS (8 * SEC_NS)

static bool
is_serving(const struct sim_world *world, const struct sim_host *host)
{
    return host->alive && host->stops_until == 0 && host->frozen_until <= world->now_ns;
}

static bool
is_active(const struct sim_world *world, const struct sim_outage *outage)
{
    return world->now_ns < outage->until || outage->drained != 0;
}

/* A drain ends with its process, so it occupies its bridge. */
static bool
is_free(const struct sim_outages *outages, const struct sim_outage *outage)
{
    const struct sim_world *world = outages->topology->world;
    bool free =
        is_serving(world, outage->host) && (outage->far == NULL || is_serving(world, outage->far));
    for (uint32_t i = 0; i < outages->count; i++) {
        const struct sim_outage *other = &outages->list[i];
        bool same_link =
            outage->far != NULL && ((other->host == outage->host && other->far == outage->far) ||
                                       (other->host == outage->far && other->far == outage->host));
        bool drains = other->kind == SIM_OUTAGE_DRAIN && other->host == outage->host;
        free = free && !(is_active(world, other) && (same_link || drains));
    }
    return free;
}

static void
reset_streams(struct sim_world *world, const struct sim_outage *outage)
{
    uint64_t pair = SIM_BIT(outage->host->index) | SIM_BIT(outage->far->index);
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        if (stream->port == PORT_LINK &&
            (SIM_BIT(stream->ends[0].host) | SIM_BIT(stream->ends[1].host)) == pair) {
            sim_world_reset(world, stream);
        }
    }
}

/* Returns the far bridges that the links lead to. */
static uint64_t
command_links(struct sim_world *world, const struct sim_outage *outage, enum link_verb verb)
{
    struct sim_host *bridge = outage->host;
    uint64_t concerned = 0;
    for (uint32_t link = 0; link < bridge->bridge_config.link_count; link++) {
        if (!sim_topology_leads_to(bridge, link, outage->far)) {
            continue;
        }
        enum link_verb_result result = bridge_link_command(bridge->bridge, link, verb);
        CHECK(result == LINK_VERB_TAKEN);
        for (uint32_t i = 0; i < world->host_count; i++) {
            concerned |= sim_topology_leads_to(bridge, link, &world->hosts[i]) ? SIM_BIT(i) : 0;
        }
    }
    sim_world_wake(world, bridge);
    return concerned;
}

static void
break_link(struct sim_outages *outages, struct sim_outage *outage)
{
    struct sim_world *world = outages->topology->world;
    uint32_t near = outage->host->index;
    uint32_t far = outage->far->index;
    if (outage->kind == SIM_OUTAGE_RESET || outage->kind == SIM_OUTAGE_CUT) {
        world->refused_until[near][far] = world->refused_until[far][near] = outage->until;
        reset_streams(world, outage);
    } else if (outage->kind == SIM_OUTAGE_DRAIN) {
        outage->drained = command_links(world, outage, LINK_VERB_DRAIN);
    } else if (outage->kind == SIM_OUTAGE_RELOAD) {
        outage->key = sim_topology_reload(outages->topology, outage->host, outage->far);
    } else {
        world->cut_until[near][far] = outage->until;
        world->cut_until[far][near] = outage->kind == SIM_OUTAGE_SILENCE ? outage->until : 0;
    }
}

static void
break_host(struct sim_world *world, struct sim_outage *outage)
{
    struct sim_host *host = outage->host;
    if (outage->kind == SIM_OUTAGE_RENEWAL) {
        sim_world_move_links(world, host);
    } else if (outage->kind == SIM_OUTAGE_STOP) {
        host->frozen_until = outage->until | 1; /* odd, see sim_due */
    } else if (outage->kind == SIM_OUTAGE_KILL) {
        sim_world_crash(world, host);
        host->restart_at = outage->until;
    } else {
        outage->hands_over = outage->kind == SIM_OUTAGE_TERM && host->is_bridge &&
                             outage->until < outage->at + HANDOVER_WITHIN_NS;
        host->can_hand_over = outage->hands_over;
        host->restart_at = outage->until;
        sim_world_stop(world, host, outage->kind == SIM_OUTAGE_INT);
    }
}

static bool
meets_idle_link(const struct sim_outages *outages, const struct sim_outage *outage)
{
    uint32_t own = outage->host->index;
    uint64_t rest =
        outage->far != NULL ? SIM_BIT(outage->far->index) : outages->topology->linked[own];
    bool idle = false;
    for (; rest != 0; rest &= rest - 1) {
        int far = __builtin_ctzll(rest);
        idle = idle ||
               min_u64(outages->called_at[own][far], outages->called_at[far][own]) + IDLE_AFTER_NS <
                   outage->at;
    }
    return idle;
}

void
sim_outages_begin(struct sim_outages *outages, const struct sim_outage *outage)
{
    struct sim_world *world = outages->topology->world;
    char text[SIM_TEXT_MAX];
    if (!is_free(outages, outage)) {
        return;
    }
    CHECK(outages->count < SIM_OUTAGES_MAX);
    struct sim_outage *begun = &outages->list[outages->count++];
    *begun = *outage;
    begun->meets_idle_link = meets_idle_link(outages, outage);
    if (world->trace) {
        printf("%.3f s: %s\n", (double)world->now_ns / 1e9, sim_outage_describe(begun, text));
    }
    if (begun->far != NULL) {
        break_link(outages, begun);
    } else {
        break_host(world, begun);
    }
    sim_outages_observe(outages);
}

/* The record. */

static void
find_reachable(const struct sim_outages *outages, struct sim_epoch *epoch)
{
    const struct sim_world *world = outages->topology->world;
    for (uint32_t a = 0; a < world->host_count; a++) {
        epoch->stopping |=
            world->hosts[a].alive && world->hosts[a].stops_until != 0 ? SIM_BIT(a) : 0;
        for (uint32_t b = 0; b < a && is_serving(world, &world->hosts[a]); b++) {
            bool belong = world->hosts[a].federation == world->hosts[b].federation ||
                          (outages->topology->linked[a] & SIM_BIT(b)) != 0;
            if (belong && is_serving(world, &world->hosts[b]) &&
                world->refused_until[a][b] <= world->now_ns &&
                world->cut_until[a][b] <= world->now_ns &&
                world->cut_until[b][a] <= world->now_ns) {
                epoch->reachable[a] |= SIM_BIT(b);
                epoch->reachable[b] |= SIM_BIT(a);
            }
        }
    }
    for (uint32_t i = 0; i < outages->count; i++) {
        const struct sim_outage *outage = &outages->list[i];
        epoch->reachable[outage->host->index] &= ~outage->drained;
        for (uint64_t rest = outage->drained; rest != 0; rest &= rest - 1) {
            epoch->reachable[__builtin_ctzll(rest)] &= ~SIM_BIT(outage->host->index);
        }
    }
}

/* The stream belongs to a drained link, and is no dial that the drain refuses. */
static bool
is_draining(const struct sim_outages *outages, const struct sim_stream *stream)
{
    uint64_t pair = SIM_BIT(stream->ends[0].host) | SIM_BIT(stream->ends[1].host);
    bool found = false;
    for (uint32_t i = 0; i < outages->count; i++) {
        const struct sim_outage *outage = &outages->list[i];
        found = found || ((pair & SIM_BIT(outage->host->index)) != 0 &&
                             (pair & outage->drained) != 0 && stream->opened_at <= outage->at);
    }
    return found;
}

static void
find_connected(const struct sim_outages *outages, struct sim_epoch *epoch)
{
    const struct sim_world *world = outages->topology->world;
    LIST_EACH (const struct sim_stream, stream, &world->streams, link) {
        uint32_t dialer = stream->ends[0].host;
        uint32_t listener = stream->ends[1].host;
        /* A server sends only on connections that it has dialed. */
        bool one_way = world->hosts[listener].is_server && !world->hosts[dialer].is_server;
        if (stream->ends[0].kind == SIM_END_HOST && !stream->closing[0] && !stream->closing[1] &&
            !one_way) {
            epoch->connected[dialer] |= SIM_BIT(listener) & epoch->reachable[dialer];
            epoch->connected[listener] |= SIM_BIT(dialer) & epoch->reachable[listener];
            epoch->draining[dialer] |= is_draining(outages, stream) ? SIM_BIT(listener) : 0;
        }
    }
}

void
sim_outages_observe(struct sim_outages *outages)
{
    struct sim_world *world = outages->topology->world;
    struct sim_epoch epoch = { .at = world->now_ns };
    for (uint32_t i = 0; i < outages->count; i++) {
        struct sim_outage *outage = &outages->list[i];
        if (outage->drained != 0 && outage->until <= world->now_ns) {
            (void)command_links(world, outage, LINK_VERB_ENABLE);
            outage->drained = 0;
        }
    }
    find_reachable(outages, &epoch);
    find_connected(outages, &epoch);
    const struct sim_epoch *last =
        outages->epoch_count == 0 ? NULL : &outages->epochs[outages->epoch_count - 1];
    if (last == NULL || last->stopping != epoch.stopping ||
        memcmp(last->reachable, epoch.reachable, sizeof(epoch.reachable)) != 0 ||
        memcmp(last->draining, epoch.draining, sizeof(epoch.draining)) != 0 ||
        memcmp(last->connected, epoch.connected, sizeof(epoch.connected)) != 0) {
        CHECK(outages->epoch_count < SIM_EPOCHS_MAX);
        outages->epochs[outages->epoch_count++] = epoch;
    }
}

const char *
sim_outage_describe(const struct sim_outage *outage, char out[SIM_TEXT_MAX])
{
    static const char *const names[SIM_OUTAGE_KIND_COUNT] = { "reset", "cut", "silence",
        "one-way silence", "drain", "reload", "renewal", "KILL", "STOP", "INT", "TERM" };
    snprintf(out, SIM_TEXT_MAX, "%s %.16s%s%.16s%s%.24s", names[outage->kind], outage->host->name,
        outage->far == NULL ? "" : " to ", outage->far == NULL ? "" : outage->far->name,
        outage->key == NULL ? "" : ": ", outage->key == NULL ? "" : outage->key);
    return out;
}

void
sim_outages_print(const struct sim_outages *outages, FILE *out)
{
    char text[SIM_TEXT_MAX];
    fprintf(out, "  faults:\n");
    for (uint32_t i = 0; i < outages->count; i++) {
        const struct sim_outage *outage = &outages->list[i];
        fprintf(out, "    %.3f s: %s", (double)outage->at / 1e9, sim_outage_describe(outage, text));
        if (outage->until == SIM_OUTAGE_STAYS) {
            fprintf(out, ", stays");
        } else if (outage->until > outage->at) {
            fprintf(out, ", until %.3f s", (double)outage->until / 1e9);
        }
        fputc('\n', out);
    }
}
