/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_outages.h - the faults of the scenario "liveness", and a record of what worked when.
 *
 * The record comes from the simulated processes and streams. No engine is asked for its opinion.
 */
#ifndef TESTS_SIM_SIM_OUTAGES_H
#define TESTS_SIM_SIM_OUTAGES_H

#include "tests/sim/sim_topology.h"

#define SIM_OUTAGES_MAX 16u
#define SIM_EPOCHS_MAX  4096u

/* The end of a fault that stays; after the end of every run. */
#define SIM_OUTAGE_STAYS (1000 * SEC_NS + 1)

enum sim_outage_kind {
    /* Between the bridges `host` and `far`: */
    SIM_OUTAGE_RESET = 0, /* the connections break once */
    SIM_OUTAGE_CUT,       /* they break, and dials are refused */
    SIM_OUTAGE_SILENCE,   /* nothing arrives */
    SIM_OUTAGE_ONE_WAY,   /* nothing from `host` arrives */
    SIM_OUTAGE_DRAIN,     /* by the operator of `host` */
    SIM_OUTAGE_RELOAD,    /* harmless */
    /* Of `host`: */
    SIM_OUTAGE_RENEWAL, /* harmless */
    SIM_OUTAGE_KILL,
    SIM_OUTAGE_STOP,
    SIM_OUTAGE_INT,
    SIM_OUTAGE_TERM,
    SIM_OUTAGE_KIND_COUNT,
};

struct sim_outage {
    enum sim_outage_kind kind;
    struct sim_host *host;
    struct sim_host *far; /* NULL for a fault of one host */
    uint64_t at;
    uint64_t until;
    uint64_t drained;     /* the far bridges that a drain concerns */
    bool meets_idle_link; /* in some direction, no call has crossed it for a while */
    bool hands_over;      /* TERM */
    const char *key;      /* of a reload */
};

/* What worked from `at` until the next epoch. For each host, the set of: */
struct sim_epoch {
    uint64_t at;
    uint64_t reachable[SIM_TOPOLOGY_HOSTS]; /* hosts that it could and should be connected with */
    uint64_t connected[SIM_TOPOLOGY_HOSTS]; /* those of them with which it has an open stream */
    uint64_t draining[SIM_TOPOLOGY_HOSTS];  /* hosts with which a drained link is still open */
    uint64_t stopping; /* one set: the hosts that still run after TERM or INT */
};

struct sim_outages {
    struct sim_topology *topology;
    struct sim_outage list[SIM_OUTAGES_MAX]; /* in the order of time */
    uint32_t count;
    struct sim_epoch epochs[SIM_EPOCHS_MAX];
    uint32_t epoch_count;
    uint64_t called_at[SIM_TOPOLOGY_HOSTS]
                      [SIM_TOPOLOGY_HOSTS]; /* the last CALL frame between two bridges */
};

/* Let the fault begin now, unless an earlier one still occupies its hosts or their link. */
void sim_outages_begin(struct sim_outages *outages, const struct sim_outage *outage);

/* End the faults whose time is over, and record what works now. */
void sim_outages_observe(struct sim_outages *outages);

/* "KILL eu-b0", in `out`. */
const char *sim_outage_describe(const struct sim_outage *outage, char out[SIM_TEXT_MAX]);
void sim_outages_print(const struct sim_outages *outages, FILE *out);

#endif
