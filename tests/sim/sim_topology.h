/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_topology.h - the generated worlds of the scenario "liveness": federations, their hosts, links and policies.
 *
 * Node 0 of a federation has the clients. The other nodes are providers, and each serves all functions of enum sim_service.
 */
#ifndef TESTS_SIM_SIM_TOPOLOGY_H
#define TESTS_SIM_SIM_TOPOLOGY_H

#include "tests/sim/sim_scenario.h"

#define SIM_TOPOLOGY_FEDERATIONS 6u
#define SIM_TOPOLOGY_HOSTS       (SIM_TOPOLOGY_FEDERATIONS * (3 + SIM_BRIDGES_MAX))
#define SIM_TOPOLOGY_ADDRESSES   2048u

/* A set of hosts has one bit for each index. */
#define SIM_BIT(index) (UINT64_C(1) << (index))

enum sim_service {
    SIM_SERVICE_WORK = 0, /* "FEDERATION.work" */
    SIM_SERVICE_READ,     /* "FEDERATION.read", idempotent */
    SIM_SERVICE_MODEL,    /* "model" in every federation; imports add their origin as a resource */
    SIM_SERVICE_SHARED,   /* "shared" in every federation, for target_cluster; no transit */
    SIM_SERVICE_COUNT,
};

/* How the bridges of two federations are linked. */
enum sim_style {
    SIM_STYLE_NONE = 0,
    SIM_STYLE_PAIRS,
    SIM_STYLE_MESH,
    SIM_STYLE_GROUP,     /* max_bridges */
    SIM_STYLE_ADDRESSES, /* a dialing bridge has one link, with the far bridges as alternatives */
};

/* What one federation has configured for another. */
struct sim_border {
    enum sim_style style;
    bool dials;
    bool transit;      /* it exports what it has imported */
    uint64_t unlinked; /* a bit for the number of each own bridge that has no link there */
    uint32_t cost;
    uint32_t preference;
};

struct sim_topology {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct prng prng; /* apart from the world's, so that a seed means the same for every engine */
    struct prng extra_prng; /* for the probes and policies of reloads */
    const char *shape;
    bool is_ring;
    struct sim_border borders[SIM_TOPOLOGY_FEDERATIONS][SIM_TOPOLOGY_FEDERATIONS];
    uint64_t linked[SIM_TOPOLOGY_HOSTS]; /* the far bridges that each bridge may connect with */
    char names[SIM_TOPOLOGY_FEDERATIONS][SIM_SERVICE_COUNT][SIM_TEXT_MAX];
    char link_names[SIM_TOPOLOGY_FEDERATIONS][SIM_TEXT_MAX];
    struct probe_config probes[SIM_TOPOLOGY_FEDERATIONS];
    struct span addresses[SIM_TOPOLOGY_ADDRESSES];
    uint32_t address_count;
};

/* A world in which nothing is drawn. Each federation has two nodes. */
struct sim_layout {
    uint32_t bridge_counts[SIM_TOPOLOGY_FEDERATIONS]; /* 0: no such federation */
    struct sim_border borders[SIM_TOPOLOGY_FEDERATIONS][SIM_TOPOLOGY_FEDERATIONS];
    bool has_servers; /* the first node of each federation is one */
};

/* Add the hosts and links of the layout. They are not started. */
void sim_topology_build(
    struct sim_topology *topology, struct sim_scenario *scenario, const struct sim_layout *layout);
/* Add the hosts and links of the scenario's seed. They are not started. */
void sim_topology_generate(
    struct sim_topology *topology, struct sim_scenario *scenario, uint32_t federations_max);
/* The same with four to six federations and extra borders, so that hubs have several routes to most origins. */
void sim_topology_generate_mesh(struct sim_topology *topology, struct sim_scenario *scenario);
/*
 * The same with three to five federations, of which some are hubs. Siblings may have different links. With `is_tree`, one route
 * joins any two federations.
 */
void sim_topology_generate_hubs(
    struct sim_topology *topology, struct sim_scenario *scenario, bool is_tree);
void sim_topology_print(const struct sim_topology *topology, FILE *out);

/* Below `count`. */
uint32_t sim_topology_draw(struct sim_topology *topology, uint64_t count);

/* Whether this link of `bridge` may lead to `far`. */
bool sim_topology_leads_to(
    const struct sim_host *bridge, uint32_t link, const struct sim_host *far);

/*
 * Reload `bridge` with one key of its link to `far` changed, and `far` too if it has to follow. Both run. Probes and
 * the policy may change beside it. Returns the key.
 */
const char *sim_topology_reload(
    struct sim_topology *topology, struct sim_host *bridge, struct sim_host *far);

#endif
