/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_scenario.h - small worlds with the product's default settings.
 *
 * Drawn worlds (sim_draw.c) break so much at once that any call may fail. A scenario disturbs one thing at a time, so it can
 * demand that calls succeed. The seed draws its sizes, rates and times.
 *
 * For each call, this module checks that arguments and result arrive intact, that it is answered once and to its caller, and
 * that it runs at most once unless it is idempotent.
 */
#ifndef TESTS_SIM_SIM_SCENARIO_H
#define TESTS_SIM_SIM_SCENARIO_H

#include "tests/sim/sim_world.h"

#define SIM_REQUESTS_MAX    262144u
#define SIM_CALL_TIMEOUT_NS (30 * SEC_NS)

/* A node limits the open requests of one connection, so calls are spread over several. */
#define SIM_CLIENTS_A_NODE 8u
/* Index of a client that is not one of a node. Those above it belong to sim_pubsub.h, or are not listened to. */
#define SIM_OTHER_CLIENT (SIM_HOSTS_MAX * SIM_CLIENTS_A_NODE)

/* One call. Its arguments are [ID,"PAYLOAD"], its result is {"call":ID,"data":"PAYLOAD"}. */
struct sim_request {
    const struct sim_host *from;
    const char *function;
    const char *options; /* more members of the command, each after a comma; or NULL */
    size_t args_size;    /* of the payload */
    size_t result_size;
    bool compressible;
    bool idempotent;
    bool fails;             /* in the worker */
    const char *error_type; /* of that failure; NULL: ValueError */
    uint64_t work_ns;
    uint64_t within_ns; /* it must succeed in this time; 0: it may fail */

    /* Filled in by the scenario. */
    uint32_t id;
    uint32_t client;
    uint32_t executions;
    const struct sim_host *ran_on; /* the last time */
    const char *phase;
    uint64_t sent_at;
    bool answered;
    bool succeeded;
};

/* All are optional. */
struct sim_scenario_events {
    void *owner;
    void (*executes)(void *owner, const struct sim_request *request, const struct sim_host *host,
        const struct action *action);
    void (*sent)(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes);
    void (*message)(void *owner, struct span bytes); /* for SIM_OTHER_CLIENT */
    void (*closed)(void *owner);                     /* of SIM_OTHER_CLIENT */
    void (*answered)(void *owner, const struct sim_request *request, struct span bytes);
};

struct sim_pubsub;

struct sim_scenario {
    struct sim_world world;
    struct sim_scenario_events events;
    struct sim_pubsub *pubsub; /* NULL: nobody publishes */
    bool prints_figures;       /* that it measures, on standard output */
    const char *phase;
    struct sim_stream *clients[SIM_OTHER_CLIENT]; /* NULL: not connected */
    struct buf text;
    uint32_t request_count;
    uint32_t settled; /* all requests before this one have ended */
    struct sim_request requests[SIM_REQUESTS_MAX];
};

struct sim_scenario_kind {
    const char *name;
    void (*run)(struct sim_scenario *scenario);
};

void sim_wan_run(struct sim_scenario *scenario);
void sim_hole_run(struct sim_scenario *scenario);
void sim_border_run(struct sim_scenario *scenario);
void sim_servers_run(struct sim_scenario *scenario);
void sim_failover_run(struct sim_scenario *scenario);
void sim_siblings_run(struct sim_scenario *scenario);
void sim_liveness_run(struct sim_scenario *scenario);
void sim_topics_run(struct sim_scenario *scenario);
void sim_carriers_run(struct sim_scenario *scenario);
void sim_streams_run(struct sim_scenario *scenario);
void sim_keep_run(struct sim_scenario *scenario);
void sim_cache_run(struct sim_scenario *scenario);
void sim_churn_run(struct sim_scenario *scenario);
void sim_hubs_run(struct sim_scenario *scenario);
void sim_transit_run(struct sim_scenario *scenario);
void sim_limits_run(struct sim_scenario *scenario);
void sim_blocks_run(struct sim_scenario *scenario);
void sim_guards_run(struct sim_scenario *scenario);

struct sim_scenario *sim_scenario_create(const char *name, uint64_t seed, bool trace);
void sim_scenario_free(struct sim_scenario *scenario);

/* Texts must outlive the scenario; unused ones are NULL. */
struct sim_offer {
    const char *name;
    const char *tags[2];
    const char *resources[2];
    bool second_version; /* 2.0.0 instead of 1.0.0 */
};

/* The function's index at the node is the `worker` of its ACTION_EXECUTE. */
void sim_scenario_offer(struct sim_host *node, const struct sim_offer *offer);

/* One end of a link. `rules` is the `export` and `import` of a policy file. */
struct link_session_config *sim_scenario_link(struct sim_scenario *scenario,
    struct sim_host *bridge, const struct sim_host *far, const char *rules);

/* Start all hosts except `absent`, which may be NULL, and wait for their tables. */
void sim_scenario_start(struct sim_scenario *scenario, const struct sim_host *absent);

/* Names what happens next, in the trace and in failures. */
void sim_scenario_phase(struct sim_scenario *scenario, const char *phase);
void sim_scenario_wait(struct sim_scenario *scenario, uint64_t duration_ns);
/* From `least` to `most`; each power of two is about as likely as the others. */
uint64_t sim_scenario_draw(struct sim_scenario *scenario, uint64_t least, uint64_t most);
bool sim_scenario_one_in(struct sim_scenario *scenario, uint64_t count);

/* A client of the node request->from makes the call. */
struct sim_request *sim_scenario_call(
    struct sim_scenario *scenario, const struct sim_request *request);
/* Record a call that is made in another way. */
struct sim_request *sim_scenario_record(
    struct sim_scenario *scenario, const struct sim_request *request);
void sim_request_write_args(struct buf *out, const struct sim_request *request);
/* The request whose result is in `bytes`; NULL: there is no result. */
struct sim_request *sim_scenario_result_in(struct sim_scenario *scenario, struct span bytes);

/* Wait until each call of a node's client is answered. */
void sim_scenario_settle(struct sim_scenario *scenario);
/* Only the first failure is printed. */
void sim_scenario_fail(struct sim_scenario *scenario, const struct sim_request *request,
    const char *format, ...) PRINTF(3);

/* The rest of `bytes` after the first `text`; .data is NULL if there is none. */
struct span sim_text_after(struct span bytes, const char *text);

/* Give all links of a bridge to that federation other rules. A running bridge reloads. */
void sim_scenario_reload_policy(
    struct sim_scenario *scenario, struct sim_host *bridge, uint32_t federation, const char *rules);

/* Every function answers these arguments at once, and no request counts the execution. */
#define SIM_PROBE_ARGS "[]"

#endif
