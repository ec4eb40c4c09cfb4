/* SPDX-License-Identifier: Apache-2.0 */
/*
 * addresses.h - the candidate addresses of one member, and which of them to dial next. Only addresses.c writes this state.
 *
 *     any ------ the member answers ----------------------------------------> ANSWERED
 *     any ------ nobody answers, or another cluster ------------------------> FAILED
 *     any ------ another member answers ------------------------------------> UNTRIED, and shared
 *     FAILED --- another member answers elsewhere, if it has ever answered --> UNTRIED
 *     FAILED --- addresses_revive() ----------------------------------------> UNTRIED
 *
 * The order is: an exclusive address that has answered, an untried one, a shared one, and then those that have failed, in turn.
 */
#ifndef CORE_MEMBER_ADDRESSES_H
#define CORE_MEMBER_ADDRESSES_H

#include "core/member/peers/peer.h"

/* The id, the endpoints of a descriptor, two replacements of a wildcard host, and seeds. The first ones stay. */
#define ADDRESSES_MAX 8u

/* A shared address is repeated until the round has had this many dials. A round-robin balancer needs one for each of its servers. */
#define ADDRESSES_ROUND_DIALS 8u

enum address_state {
    ADDRESS_UNTRIED = 0,
    ADDRESS_ANSWERED,
    ADDRESS_FAILED,
};

enum address_result {
    ADDRESS_REACHED_MEMBER = 0,
    ADDRESS_REACHED_OTHER,    /* another member of our cluster */
    ADDRESS_REACHED_STRANGER, /* another cluster */
    ADDRESS_REACHED_NOBODY,
    ADDRESS_TURNED_AWAY,  /* as for a wrong token */
    ADDRESS_WITHHOLDS_ID, /* a server has answered, but not with its id */
};

struct address {
    struct peer_text url;
    struct peer_text error;     /* of the last dial; empty if that has reached the member */
    enum address_result result; /* of that dial */
    enum address_state state;
    bool has_led_elsewhere; /* another member or cluster has answered there */
    bool is_shared; /* somebody else has answered there, or it is a seed such as a load balancer */
    bool has_answered;   /* ever */
    uint64_t tried_turn; /* addresses.turn at its last result */
};

struct addresses {
    struct address items[ADDRESSES_MAX];
    uint32_t count;
    uint64_t turn;       /* counts results */
    uint64_t round_turn; /* `turn` when the member's last round of dials ended */
};

struct address_candidate {
    struct span url;
    bool is_shared;
};

/* Replace the list. An address that stays keeps its state. Repeated URLs and those above PEER_TEXT_MAX are left out. */
void addresses_set(
    struct addresses *addresses, const struct address_candidate *candidates, size_t count);

/* NULL: the list does not have it. */
const struct address *addresses_find(const struct addresses *addresses, struct span url);

/* A dial has ended. Does nothing for a URL that the list does not have. */
void addresses_note(
    struct addresses *addresses, struct span url, enum address_result result, struct span error);

/* The member has answered at its own id, so whoever else answered there earlier has gone. */
void addresses_make_exclusive(struct addresses *addresses, struct span url);

/* Shared addresses have led nowhere for long: give each failed exclusive one another try. */
void addresses_revive(struct addresses *addresses);

/* NULL: the list is empty. */
const struct address *addresses_best(const struct addresses *addresses);

/* The exclusive address to store for a later process: one that has led to the member, else the first. NULL: there is none. */
const struct address *addresses_best_known(const struct addresses *addresses);

/* A round of dials tries each address. This is the best one that is left, else the best of all; NULL: there is none. */
const struct address *addresses_next(const struct addresses *addresses, bool allows_shared);
bool addresses_round_is_over(const struct addresses *addresses, bool allows_shared);
void addresses_end_round(struct addresses *addresses);

/* An address that has never answered gets little time at first, and while another one works, since a firewall may drop its packets. */
uint64_t addresses_dial_timeout_ns(
    const struct addresses *addresses, const struct address *address);

#endif
