/* SPDX-License-Identifier: Apache-2.0 */
/* sim_ways.c - see sim_ways.h. A depth-first search over all ways; the worlds are small. */
#include "tests/sim/sim_ways.h"

#include "base/minmax.h"

struct search {
    const struct sim_topology *topology;
    const struct sim_journey *journey;
    uint64_t connected[SIM_TOPOLOGY_HOSTS];
    struct sim_way way;
    void (*found)(struct search *search); /* for each whole way */
    void *owner;
};

static uint32_t
federation_at(const struct search *search, const struct sim_way *way, uint32_t position)
{
    return search->topology->world->hosts[way->hosts[position]].federation;
}

static bool
passes(const struct search *search, const struct sim_way *way, uint32_t count, uint32_t federation)
{
    bool found = false;
    for (uint32_t i = 0; i < count; i++) {
        found = found || federation_at(search, way, i) == federation;
    }
    return found;
}

/* The caller's node is at position 0, and its bridge at 1. */
static bool
may_follow(const struct search *search, const struct sim_host *next)
{
    const struct sim_way *way = &search->way;
    uint32_t own = federation_at(search, way, way->count - 1);
    if (way->count == 1) {
        return next->is_bridge && next->federation == own;
    }
    if (own == search->journey->to) {
        return next->federation == own && next->node_config.function_count > 0;
    }
    bool exports = next->federation == search->journey->to ||
                   (search->topology->borders[next->federation][own].transit &&
                       search->journey->service != SIM_SERVICE_SHARED);
    return exports && !passes(search, way, way->count, next->federation);
}

static void
extend(struct search *search)
{
    struct sim_way *way = &search->way;
    for (uint64_t rest = search->connected[way->hosts[way->count - 1]]; rest != 0;
         rest &= rest - 1) {
        const struct sim_host *next = &search->topology->world->hosts[__builtin_ctzll(rest)];
        if (may_follow(search, next)) {
            way->hosts[way->count++] = next->index;
            (next->is_bridge ? extend : search->found)(search);
            way->count--;
        }
    }
}

static struct search
start_search(const struct sim_topology *topology, const struct sim_journey *journey)
{
    return (struct search){
        .topology = topology,
        .journey = journey,
        .way = { .hosts = { topology->world->federations[journey->from].nodes[0] }, .count = 1 },
    };
}

static void
note_allowed(struct search *search)
{
    struct sim_allowed *allowed = search->owner;
    const struct sim_federation *from =
        &search->topology->world->federations[search->journey->from];
    allowed->hops = (uint32_t)max_u64(allowed->hops, search->way.count - 3);
    for (uint32_t i = 0; i < search->way.count; i++) {
        allowed->hosts |= SIM_BIT(search->way.hosts[i]);
    }
    for (uint32_t i = 0; i < from->bridge_count; i++) {
        allowed->hosts |= SIM_BIT(from->bridges[i]);
    }
}

struct sim_allowed
sim_ways_allowed(const struct sim_topology *topology, const struct sim_journey *journey)
{
    const struct sim_world *world = topology->world;
    struct sim_allowed allowed = { .hosts = 0 };
    struct search search = start_search(topology, journey);
    search.found = note_allowed;
    search.owner = &allowed;
    for (uint32_t a = 0; a < world->host_count; a++) {
        search.connected[a] = topology->linked[a];
        for (uint32_t b = 0; b < world->host_count; b++) {
            search.connected[a] |=
                world->hosts[a].federation == world->hosts[b].federation ? SIM_BIT(b) : 0;
        }
    }
    extend(&search);
    return allowed;
}

static bool
overlaps(const struct sim_outages *outages, uint32_t epoch, uint64_t begin, uint64_t end)
{
    return (outages->epochs[epoch].at <= end || epoch == 0) &&
           (epoch + 1 == outages->epoch_count || outages->epochs[epoch + 1].at > begin);
}

bool
sim_ways_connected(
    const struct sim_outages *outages, uint32_t a, uint32_t b, uint64_t begin, uint64_t end)
{
    bool connected = true;
    for (uint32_t i = 0; i < outages->epoch_count; i++) {
        connected = connected && (!overlaps(outages, i, begin, end) ||
                                     (outages->epochs[i].connected[a] & SIM_BIT(b)) != 0);
    }
    return connected;
}

static void
keep_shortest(struct search *search)
{
    struct sim_way *shortest = search->owner;
    if (shortest->count == 0 || search->way.count < shortest->count) {
        *shortest = search->way;
    }
}

bool
sim_ways_find(const struct sim_outages *outages, const struct sim_journey *journey, uint64_t begin,
    uint64_t end, struct sim_way *way)
{
    struct search search = start_search(outages->topology, journey);
    search.found = keep_shortest;
    search.owner = way;
    way->count = 0;
    memset(search.connected, 0xff, sizeof(search.connected));
    for (uint32_t i = 0; i < outages->epoch_count; i++) {
        for (uint32_t host = 0; overlaps(outages, i, begin, end) && host < SIM_TOPOLOGY_HOSTS;
             host++) {
            search.connected[host] &= outages->epochs[i].connected[host];
        }
    }
    extend(&search);
    return way->count > 0;
}

/* In borders. */
static uint32_t
distance(const struct sim_topology *topology, uint32_t from, uint32_t to)
{
    uint64_t reached = SIM_BIT(from);
    uint32_t hops = 0;
    for (; (reached & SIM_BIT(to)) == 0; hops++) {
        uint64_t before = reached;
        for (uint32_t a = 0; a < SIM_TOPOLOGY_FEDERATIONS; a++) {
            for (uint32_t b = 0; (before & SIM_BIT(a)) != 0 && b < SIM_TOPOLOGY_FEDERATIONS; b++) {
                reached |= topology->borders[a][b].style != SIM_STYLE_NONE ? SIM_BIT(b) : 0;
            }
        }
    }
    return hops;
}

bool
sim_ways_is_announced(const struct sim_topology *topology, const struct sim_way *way)
{
    const struct sim_host *hosts = topology->world->hosts;
    uint32_t last = way->count - 2; /* the provider's bridge */
    bool announced = true;
    for (uint32_t hub = 2; hub < last; hub++) {
        announced =
            announced && last - hub <= distance(topology, hosts[way->hosts[hub - 1]].federation,
                                           hosts[way->hosts[last]].federation);
    }
    return announced;
}
