/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_siblings.h - the other bridges of our cluster: which ones there are, and where their partners differ from ours.
 *
 * In each round every known bridge is asked for /v1/partners. The cluster only suggests whom to ask; a bridge is *proven*
 * once it has answered with a certificate of our federation.
 */
#ifndef ADMIN_BRIDGE_ADMIN_SIBLINGS_H
#define ADMIN_BRIDGE_ADMIN_SIBLINGS_H

#include "admin/bridge/sibling_channel.h"
#include "admin/common/admin_metrics.h"

#define ADMIN_SIBLINGS_MAX 64u

struct admin_bridge;

struct admin_sibling {
    json_t *entry;          /* its item in /v1/siblings; NULL: the slot is free */
    struct instant seen_at; /* when it last answered or was a member */
    struct sibling_request request;
};

struct admin_siblings {
    struct sibling_channel channel;
    struct admin_sibling slots[ADMIN_SIBLINGS_MAX];
    json_t *differences; /* of the last round: [{partner, message}] */
    bool is_full;        /* the last round had no slot for a bridge */
    uint64_t rounds_begun;
    uint64_t rounds_ended;
    uint64_t rounds_wanted; /* by clients that wait */
    struct instant due;
};

/* After each step of the bridge. */
void admin_siblings_notice(struct admin_bridge *admin, struct instant now);
/* After the loop. */
void admin_siblings_end(struct admin_siblings *siblings);

/* {url: name, or null if it is not proven}, to store and to restore: a sibling that is down must not be overlooked. */
json_t *admin_siblings_list(const struct admin_siblings *siblings);
void admin_siblings_restore(struct admin_siblings *siblings, json_t *list, struct instant now);

void admin_siblings_add_metrics(
    struct admin_metrics *metrics, const struct admin_siblings *siblings);

/* admin_partners.c. The second adds the partners that `a` serves and `b` does not; with `rules`, also another policy or trust. */
json_t *admin_partners_describe(const struct admin_bridge *admin);
void admin_partners_compare(json_t *differences, const json_t *a, const json_t *b, bool rules);

/* /v1/partners, /v1/siblings, and /v1/siblings/ADDRESS/...; `self` is a struct admin_bridge. */
void admin_partners_serve(void *self, const struct admin_call *call);
void admin_siblings_serve(void *self, const struct admin_call *call);
void admin_siblings_forward(void *self, const struct admin_call *call);

#endif
