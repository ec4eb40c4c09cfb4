/* SPDX-License-Identifier: Apache-2.0 */
/*
 * services.h - what this node offers: its built-in commands, the functions of its configuration, and those that workers
 * told of while they run (worker_said.h). Private to src/node.
 */
#ifndef NODE_SERVICES_H
#define NODE_SERVICES_H

#include "node/node_state.h"

/* Functions that all workers together may register while the node runs, and specs that they may tell. */
#define SERVICES_TOLD_MAX 10000u

/* The services of the configuration. false: no memory. */
MUST_CHECK bool services_create(struct node *node);
void services_free(struct node *node, struct service **services, uint32_t count);

/* Offer one, and log a failure. */
void services_offer_or_report(struct node *node, struct service *service);

/* Offer one, or withdraw it. NULL: it is done; else why not. */
const char *services_offer(struct node *node, struct service *service);
void services_withdraw(struct node *node, const struct service *service);

/* What one of them says has changed: tell the cluster. Not while the node stops. */
bool services_offer_again(struct node *node, struct service *service);

/* Try again those whose id was taken. After a change of dialect, a replica holds it under the old spelling for a moment. */
void services_offer_awaiting(struct node *node);

/* member_events.respelled and .dialect_changed. */
void services_respell(void *owner, void *context);
void services_follow_dialect(void *owner);

/* By the configuration, or else by its worker. NULL: nobody says what it takes. */
const struct function_spec *services_spec_of(
    const struct node *node, const struct node_function *function);

/* Whether the cluster hears the same of two functions, besides their keys. */
bool services_say_the_same(
    const struct node *node, const struct node_function *a, const struct node_function *b);

/* Whether the function takes these arguments. If not, *fault is what its caller gets as a TypeError; lives as long as the step. */
MUST_CHECK bool services_accept(struct node *node, const struct node_function *function,
    const struct function_arguments *arguments, struct span *fault);

/* Functions of a worker that is down stay on offer, but other providers are preferred. `down_ns`: the expected outage. */
void services_worker_down(struct node *node, uint32_t worker, uint64_t down_ns);
void services_worker_up(struct node *node, uint32_t worker);

/* Tell the cluster which functions are unavailable now. */
void services_review_workers(struct node *node);

#endif
