/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_promises.h - the oracle of the scenario "liveness": which calls had to succeed. It judges when the run is over.
 *
 *   way        A call made 2 s, and two round trips a hop, after the last fault succeeds promptly if a way works.
 *   planned    TERM, INT and a drain lose no call while another way works. Reloads and renewals are no faults.
 *   repeat     An idempotent call survives a fault while another way works.
 *   resume     A call under way on a link gets its result if the connection returns in time.
 *   hold       A call that has not left succeeds if a way appears within its deadline and its hold time.
 *   policy     A call runs only in the federation that it names, and only if policies allow a way.
 *   reconnect  Hosts that can reach each other connect.
 *
 * The exceptions are the list "What cannot be saved" of docs/concepts/availability.md.
 */
#ifndef TESTS_SIM_SIM_PROMISES_H
#define TESTS_SIM_SIM_PROMISES_H

#include "tests/sim/sim_ways.h"

/* Hosts connect within this time of the last change: the longest pause between dials, and a timeout for each address. */
#define SIM_RECONNECT_NS (32 * SEC_NS)

struct sim_live_call {
    const struct sim_request *request;
    struct sim_journey journey;
    struct sim_allowed allowed;
    uint64_t answered_at;
    char error[400]; /* the beginning of an answer without a result */
};

/* Fails the world if a promise is broken, and prints the world, the faults, and one call for each fault and promise. */
void sim_promises_check(
    const struct sim_outages *outages, const struct sim_live_call *calls, uint32_t count);

#endif
