/* SPDX-License-Identifier: Apache-2.0 */
/* sim_server_catalog.h - the catalog of a simulated server, and its choice of a provider. Nodes are hosts, by index. */
#ifndef TESTS_SIM_SIM_SERVER_CATALOG_H
#define TESTS_SIM_SIM_SERVER_CATALOG_H

#include "core/wire/delta.h"
#include "tests/sim/sim_world.h"

#define SIM_NO_HOST        UINT32_MAX
#define SIM_ROUTE_CACHE_NS (30 * SEC_NS)

struct sim_route {
    struct span function;
    struct text_list resources;
    uint32_t host;
    struct instant until;
};

struct sim_catalog {
    const struct sim_world *world;
    struct arena texts; /* never reset */
    struct function_endpoint functions[256];
    uint32_t function_count;
    struct node_descriptor nodes[SIM_HOSTS_MAX]; /* ttl_ns 0: unknown */
    struct {
        int64_t score;
        struct instant at; /* .ns 0: no STATUS yet */
    } loads[SIM_HOSTS_MAX];
    struct sim_route routes[32];
    uint32_t route_count;
};

uint32_t sim_catalog_host(const struct sim_catalog *catalog, struct span url);

/* Replace the texts by copies that live as long as the catalog. */
void sim_catalog_keep(struct sim_catalog *catalog, struct span *text);
void sim_catalog_keep_list(struct sim_catalog *catalog, struct text_list *list);

/* Whether anything changed. */
bool sim_catalog_apply(struct sim_catalog *catalog, const struct delta *delta);
void sim_catalog_remove_node(struct sim_catalog *catalog, uint32_t host);
/* The payload of a snapshot: `delta` with all functions and nodes. */
void sim_catalog_encode(const struct sim_catalog *catalog, struct delta delta, struct buf *out);

/* SIM_NO_HOST: not found. */
uint32_t sim_catalog_route(
    struct sim_catalog *catalog, const struct rpc_command *command, struct now now);

/* The answer to self_query_encode(). */
void sim_catalog_answer_self_query(
    const struct member_config *config, struct span u, struct buf *out);

#endif
