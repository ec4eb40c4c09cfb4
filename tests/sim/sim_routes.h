/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_routes.h - the routes on which publications and records may reach a federation, and those on which they must.
 *
 * It searches the true topology with the model of sim_topic_policy.h, and asks no engine. A federation takes each origin over one
 * route: the direct link if that admits any topic, and else one that the model does not predict. So a publication is demanded only
 * if each possible route passes it.
 */
#ifndef TESTS_SIM_SIM_ROUTES_H
#define TESTS_SIM_SIM_ROUTES_H

#include "tests/sim/sim_pubsub.h"

/* A full mesh of SIM_ROUTE_MAX federations has this many from one origin. */
#define SIM_ROUTES_MAX 65u

/* The rules of a federation's bridges for another one. */
struct sim_rule_set {
    const struct sim_topic_rules *items[SIM_BRIDGES_MAX * SIM_TOPIC_USES_MAX];
    uint32_t count;
};

/* Both take the rules that may have decided at `since` or later. */
void sim_rule_set_add(struct sim_rule_set *set, const struct sim_topic_uses *uses, uint64_t since);
struct sim_rule_set sim_rule_set_of(
    const struct sim_pubsub *pubsub, uint32_t own, uint32_t far, uint64_t since);

/* A publication on a link. */
struct sim_crossing {
    struct sim_topic_route route; /* it ends at the sender's federation */
    uint32_t sender;              /* host */
    uint32_t receiver;            /* federation */
    struct span topic;
    bool asks;
};

/* Whether the policies and blocks since the publication allow the crossing. */
bool sim_routes_may_cross(const struct sim_pubsub *pubsub,
    const struct sim_publication *publication, const struct sim_crossing *crossing);
/* Whether they let it arrive as `topic` on any route, and with `replies` let it be answered. */
bool sim_routes_may_arrive(const struct sim_pubsub *pubsub,
    const struct sim_publication *publication, uint32_t federation, const char *topic,
    bool replies);

/* The routes that federations may choose for one origin now. Each ends at the federation that chooses. */
struct sim_routes {
    struct sim_topic_route items[SIM_ROUTES_MAX];
    uint32_t count;
    uint64_t reached; /* a bit for each federation that has a route, whatever the others choose */
};

void sim_routes_find(const struct sim_pubsub *pubsub, uint32_t origin, struct sim_routes *routes);
/* Whether the topic must reach the node's subscriber. `*replies` becomes false if a route may drop reply_to. */
bool sim_routes_must_bring(const struct sim_pubsub *pubsub, const struct sim_routes *routes,
    const char *topic, uint32_t node, bool *replies);

enum sim_demand {
    SIM_FORBIDDEN = 0,
    SIM_ALLOWED,
    SIM_REQUIRED,
};

/* Whether the records of `origin` are in the federation now. They must pass a hub only within one of its bridges. */
enum sim_demand sim_routes_of_records(
    const struct sim_pubsub *pubsub, uint32_t origin, uint32_t federation);

#endif
