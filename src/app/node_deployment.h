/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_deployment.h - takes a node's workers from one configuration to the next.
 *
 * A reload starts the new workers on trial while the old ones serve. Once all have started, the
 * engine changes over between two steps, and the old ones finish their calls.
 */
#ifndef APP_NODE_DEPLOYMENT_H
#define APP_NODE_DEPLOYMENT_H

#include "config/config_node.h"
#include "config/reloader.h"
#include "host/loop/workers.h"

/* A configuration, and the pool of each of its workers. */
struct node_generation {
    const struct config_node *config;
    uint32_t pools[CONFIG_NODE_WORKERS_MAX];
};

/* The owner sets the first two members. */
struct node_deployment {
    struct workers *workers;
    struct reloader *reloader;
    struct node_generation current;
    struct node_generation next;
    uint64_t trial_until_ns;                            /* by uv_hrtime() */
    bool has_changed_function[CONFIG_NODE_WORKERS_MAX]; /* by worker of `next` */
    bool is_forced;                                     /* a failed trial refuses nothing */
    struct instant overlap_until; /* of old versions with their successors; or INSTANT_NEVER */
};

/* Start the first workers. Their indexes are those of `config`. false: no memory. */
MUST_CHECK bool node_deployment_start(
    struct node_deployment *deployment, const struct config_node *config);

/* reloader_program.prepare: try the new workers, and then call reloader_prepared(). */
void node_deployment_prepare(struct node_deployment *deployment, const struct config_node *next,
    const struct reloader_request *request);

/* Reconfigure the engine with what was prepared. false: no memory, and nothing has changed. */
MUST_CHECK bool node_deployment_apply(
    struct node_deployment *deployment, struct node *node, struct instant now);

/* Before each step of the engine: end the overlap when it is due. */
void node_deployment_poll(
    struct node_deployment *deployment, struct node *node, struct instant now);

/* Retire the workers that are on trial. */
void node_deployment_cancel(struct node_deployment *deployment);

#endif
