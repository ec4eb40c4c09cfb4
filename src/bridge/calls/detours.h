/* SPDX-License-Identifier: Apache-2.0 */
/*
 * detours.h - calls of our cluster that are on no link: held until a route returns, or handed to a sibling bridge.
 *
 * Each keeps a copy of its request, so it can be routed again. Slots and memory count against a link's share (forward.h).
 */
#ifndef BRIDGE_CALLS_DETOURS_H
#define BRIDGE_CALLS_DETOURS_H

#include "bridge/calls/forward.h"

/* Set in the tickets of detours, and in no other ticket or call id. */
#define DETOUR_TICKET_BIT (UINT64_C(1) << 62)

/* A call of our cluster on its way through the bridge. */
struct cluster_call {
    struct fabric_request request;
    struct span id; /* link_call.id if it is known already, else empty */
    struct member_back *back;
    struct instant started_at;
    struct instant deadline;
    bool no_sibling;       /* it came from a sibling bridge, or has been offered to one */
    struct detour *detour; /* that holds this struct; NULL: the texts are borrowed for this step */
};

struct detour {
    struct ticket ticket;
    struct list queued; /* in detours.held or .spent; unlinked while a sibling has the call */
    struct cluster_call call;
    uint32_t account;
    size_t size;
};

struct detours {
    struct forward *forward;
    struct tickets all;
    struct list held;  /* the oldest first */
    struct list spent; /* ended; the actions of this step may point to them */
    uint64_t count;    /* ever made */
};

void detours_init(struct detours *detours, struct forward *forward);
void detours_destroy(struct detours *detours);

/* The detour of a call; one is made if it has none. NULL: the link's share is used up. */
MUST_CHECK struct detour *detours_keep(
    struct detours *detours, uint32_t link, const struct cluster_call *call);
struct detour *detours_find(const struct detours *detours, uint64_t ticket);
/* Its texts live until detours_free_spent(). `detour` may be NULL. */
void detours_end(struct detours *detours, struct detour *detour);
/* Once a step, before anything else. */
void detours_free_spent(struct detours *detours);

#endif
