/* SPDX-License-Identifier: Apache-2.0 */
/* sim_excuses.h - the flaws that the judge of publications forgives, and how often it does so. */
#ifndef TESTS_SIM_SIM_EXCUSES_H
#define TESTS_SIM_SIM_EXCUSES_H

#include <stdint.h>

/*
 * Why a subscriber may get a publication twice, or after a later one of its publisher ("both"); or
 * why the books may count it as uncertain. sim_causes.h and sim_uncertain.h have the bounds.
 */
enum sim_excuse {
    SIM_EXCUSE_NONE = 0,
    /* Both: two siblings carried while they could not reach each other. */
    SIM_EXCUSE_SIBLINGS_APART,
    /* Both: the carrier changed while the publication was held up between its node and an exporting bridge. */
    SIM_EXCUSE_EXPORTER_LAGS,
    /* Order: the carrier changed while the publication was held up between the former carrier and the subscriber's node. */
    SIM_EXCUSE_FEED_LAGS,
    /* Order: a node and a bridge changed their connection while the publication was held up on the former one. */
    SIM_EXCUSE_NEW_CONNECTION,
    /* Both: the exporters' rules differed, and one restarted. With hubs, an importer counts too. */
    SIM_EXCUSE_RULES_DIFFER,
    /* Order, between two topics: a new route has brought what the former one had denied or lost. */
    SIM_EXCUSE_NEW_ROUTE,
    /* Both: the route changed, and a restart or a reload of the importer dropped its marks. */
    SIM_EXCUSE_ROUTE_FORGOTTEN,
    /* Duplicates: a kept stream repeats what was not confirmed, within sim_pubsub.repeats_left. */
    SIM_EXCUSE_KEPT_AGAIN,
    /* Both: a node held it for a restarting exporter, and all that knew its position restarted. */
    SIM_EXCUSE_HELD_FORGOTTEN,
    /* Both: a node held it for a restarting exporter, whose sibling served another route. */
    SIM_EXCUSE_HELD_RESTAMPED,
    /* Both: a node held it for a restarting exporter, until after the first term had begun. */
    SIM_EXCUSE_HELD_TOO_LONG,
    /* Uncertain: a rule got `keep`, and one link logged what another sent from its backlog. */
    SIM_EXCUSE_KEEP_BEGINS,
    /* Uncertain: a new importer replaced its connection to a server before the confirmation. */
    SIM_EXCUSE_FEED_REPLACED,
};
#define SIM_EXCUSE_COUNT (SIM_EXCUSE_FEED_REPLACED + 1)

enum sim_flaw {
    SIM_FLAW_DUPLICATE = 0,
    SIM_FLAW_DISORDER,
    SIM_FLAW_UNCERTAIN, /* a bridge counts it so, although nothing has failed */
};
#define SIM_FLAW_COUNT (SIM_FLAW_UNCERTAIN + 1)

struct sim_excuse_use {
    uint64_t deliveries;
    uint64_t worlds;
};

/* Of one world or of several. */
struct sim_excuses {
    struct sim_excuse_use uses[SIM_FLAW_COUNT][SIM_EXCUSE_COUNT];
};

const char *sim_flaw_name(enum sim_flaw flaw);
const char *sim_excuse_name(enum sim_excuse excuse);

/* Count one delivery of a world. */
void sim_excuses_note(struct sim_excuses *excuses, enum sim_flaw flaw, enum sim_excuse excuse);
void sim_excuses_add(struct sim_excuses *sum, const struct sim_excuses *part);

/* Print "excused FLAW EXCUSE: N deliveries in N worlds" for each excuse that was used. */
void sim_excuses_print(const struct sim_excuses *excuses);

#endif
