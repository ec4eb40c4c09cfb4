/* SPDX-License-Identifier: Apache-2.0 */
/*
 * record_exchange.h - each bridge fetches what is new in the stability records of its siblings.
 *
 * A record includes what its bridge has fetched, so the past of a retired sibling reaches a new one.
 */
#ifndef ADMIN_FEDERATION_RECORD_EXCHANGE_H
#define ADMIN_FEDERATION_RECORD_EXCHANGE_H

#include "admin/federation/admin_siblings.h"
#include "admin/stability/recorder.h"

/* For the sibling in the same slot of admin_siblings. */
struct record_source {
    struct sibling_request request;
    struct instant asked_at;
    uint64_t process; /* that `after` belongs to */
    uint64_t after;
    uint64_t witness;             /* 0: the sibling does not count as running */
    struct instant retries_until; /* .ns 0: its last request has not failed */
    bool has_more;
};

/* Zeroed is new. */
struct record_exchange {
    struct record_source sources[ADMIN_SIBLINGS_MAX];
    struct instant due;
    struct instant hurries_until;
    uint64_t sibling_rounds; /* admin_siblings.rounds_ended at the last poll */
};

/* After each step of the bridge, and by `due`. */
void record_exchange_poll(struct record_exchange *exchange, struct admin_siblings *siblings,
    struct recorder *recorder, struct instant now);
void record_exchange_end(struct record_exchange *exchange);

/* `self` is a struct admin_bridge. */
void record_exchange_serve(void *self, const struct admin_call *call);

#endif
