/* SPDX-License-Identifier: Apache-2.0 */
/* sim_server_items.h - the subscriptions and service records that a simulated server knows, and its routes of topics. */
#ifndef TESTS_SIM_SIM_SERVER_ITEMS_H
#define TESTS_SIM_SIM_SERVER_ITEMS_H

#include "tests/sim/sim_server_catalog.h"

struct sim_item {
    struct catalog_item is;
    struct text_list patterns; /* of a subscription */
    struct span members;       /* of the server's own item; else empty */
    struct conn_id client;     /* of the server's own subscription */
};

struct sim_items {
    struct sim_catalog *catalog; /* has the texts */
    struct sim_item all[256];
    uint32_t count;
    struct {
        struct span topic;
        uint64_t hosts;
        struct instant until;
    } routes[512];
};

/* NULL: it is unknown. */
struct sim_item *sim_items_find(struct sim_items *items, const struct item_key *key);
/* Keep a copy. NULL: a newer one is known. */
struct sim_item *sim_items_put(
    struct sim_items *items, const struct catalog_item *item, struct message_scratch *scratch);
/* The last item takes its place. */
void sim_items_remove(struct sim_items *items, struct sim_item *item);
/* Apply what other nodes say of their subscriptions and services. Returns whether anything changed. */
bool sim_items_apply(struct sim_items *items, const struct delta *delta, struct span own_url,
    struct message_scratch *scratch);
void sim_items_expire(struct sim_items *items, struct wall now);

bool sim_item_wants(const struct sim_item *item, struct span topic);
/* A bit for each host with a subscription. The answer is cached for SIM_ROUTE_CACHE_NS, also if it is 0. */
uint64_t sim_items_route(struct sim_items *items, struct span topic, struct instant now);

/* The result of dns_list. A query with `node_id` gets pages of two records, so that a small catalog has several. */
void sim_items_list_services(const struct sim_items *items, struct span query, struct buf *out);

/* Whether a subscription's pattern matches: `*` is one segment, `#` zero or more. */
bool sim_pattern_matches(struct span pattern, struct span topic);

#endif
