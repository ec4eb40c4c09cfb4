/* SPDX-License-Identifier: Apache-2.0 */
/*
 * presence.h - whether a member is there, as far as our own connections show. Only presence.c writes this state.
 *
 *     ABSENT ------- remember -------------------> REMEMBERED
 *     any ---------- connect --------------------> CONNECTED
 *     CONNECTED ---- disconnect -----------------> LOST
 *     any ---------- end: GOODBYE, or no answer --> AWAITED or ABSENT
 *     REMEMBERED, AWAITED ---- give up ----------> ABSENT
 *
 * Each state but ABSENT is a reason to dial the member. After a GOODBYE, the instance that sent it is also *departed* for a while.
 */
#ifndef CORE_MEMBER_PRESENCE_H
#define CORE_MEMBER_PRESENCE_H

#include "core/member/peers/peer.h"

enum presence_state {
    PRESENCE_ABSENT = 0, /* never met, or gone */
    PRESENCE_REMEMBERED, /* our previous process knew it */
    PRESENCE_CONNECTED,
    PRESENCE_LOST,    /* no connection is left; a failed round of dials makes it dead */
    PRESENCE_AWAITED, /* it has gone, but may return without dialing us */
};

struct presence {
    enum presence_state state;
    struct now lost_at;            /* when the last connection broke; zero: never */
    struct instant awaited_until;  /* AWAITED */
    struct instant departed_until; /* .ns 0: no GOODBYE since the member last connected */
    struct peer_text departed_instance;
};

void presence_remember(struct presence *presence);
void presence_connect(struct presence *presence);

/* The last connection has closed. A member that has said GOODBYE keeps its state. */
void presence_disconnect(struct presence *presence, struct now now);

/* Our previous process was connected to the member, which will not dial. */
void presence_inherit(struct presence *presence, struct now now);

/* The member is dead or has said GOODBYE. It is awaited for `wait_ns`; 0: not at all. */
void presence_end(struct presence *presence, uint64_t wait_ns, struct instant now);

/* This instance has said GOODBYE. */
void presence_depart(
    struct presence *presence, const struct peer_text *instance_id, struct instant now);

void presence_give_up(struct presence *presence);

/* Whether this instance, or any if it is empty, has said GOODBYE within MEMBER_DEPARTED_NS. */
bool presence_is_departed(
    const struct presence *presence, struct span instance_id, struct instant now);

/* Whether the member is dialed although nothing shows that it runs. */
static inline bool
presence_is_hoped_for(const struct presence *presence)
{
    return presence->state == PRESENCE_REMEMBERED || presence->state == PRESENCE_AWAITED;
}

#endif
