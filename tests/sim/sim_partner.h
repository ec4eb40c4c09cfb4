/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_partner.h - a scripted far bridge. It keeps a session alive, and sends any
 * well-formed frame that its scenario asks for.
 */
#ifndef TESTS_SIM_SIM_PARTNER_H
#define TESTS_SIM_SIM_PARTNER_H

#include "tests/sim/sim_scenario.h"

#define SIM_PARTNER_ROUTES_MAX 64u

struct sim_partner {
    struct sim_scenario *scenario;
    const struct sim_host *self; /* has its name and certificate, and never runs */
    struct sim_host *bridge;     /* that it dials */
    struct sim_stream *stream;   /* NULL: not connected */
    bool acknowledges;
    uint64_t sent; /* numbered frames */
    uint64_t received;
    uint64_t acknowledged;
    struct {
        uint64_t id;
        char name[SIM_TEXT_MAX];
    } routes[SIM_PARTNER_ROUTES_MAX];
    uint32_t route_count;
    struct buf out;
    struct buf args;
    struct arena arena;
    struct link_assembly assembly;
    struct arena joined; /* the last message of segments */
};

void sim_partner_init(struct sim_partner *partner, struct sim_scenario *scenario,
    const struct sim_host *self, struct sim_host *bridge);
void sim_partner_destroy(struct sim_partner *partner);

/* A truthful HELLO for a new session. */
struct link_hello sim_partner_hello(struct sim_partner *partner);
/* End the connection, if there is one, and greet on a new one. */
void sim_partner_connect(struct sim_partner *partner, const struct link_hello *hello);

/* Send the frame in partner->out. */
void sim_partner_send(struct sim_partner *partner);

/* Replace a SEGMENT by the message that it completes, which lives until the next call. false: it is incomplete, and has been counted. */
bool sim_partner_join(struct sim_partner *partner, struct span *bytes);
/* Decode a frame of any link. It lives until the next one is decoded. */
struct link_frame sim_partner_decode(struct sim_partner *partner, struct span bytes);
/* Do what the session needs for a frame from the bridge. */
void sim_partner_receive(struct sim_partner *partner, const struct link_frame *frame);

/* The id under which the bridge has announced a function; 0: it has not. */
uint64_t sim_partner_route(const struct sim_partner *partner, const char *name);

/* Fills in the arguments, and the fields of `call` that are 0. */
const struct sim_request *sim_partner_call(
    struct sim_partner *partner, struct sim_request request, struct link_call call);
void sim_partner_cancel(struct sim_partner *partner, uint64_t call_id);
void sim_partner_reply(struct sim_partner *partner, const struct link_reply *reply);
void sim_partner_announce(struct sim_partner *partner, uint64_t route_id, const char *name);
void sim_partner_withdraw(struct sim_partner *partner, uint64_t route_id);

#endif
