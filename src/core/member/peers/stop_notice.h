/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stop_notice.h - the notices of a stop between us and one node or bridge (cluster-protocol.md 11). Only stop_notice.c writes this state.
 *
 * Its stop:   RUNNING ---- notice with a grace ----> RESTARTING ---- the grace ends, or GOODBYE ----> STOPPING
 *             RUNNING ---- notice without one -----> STOPPING
 *             any -------- another instance is met -> RUNNING
 *
 * Our stop:   UNSENT ---- send ----> SENT ---- its confirmation ----> CONFIRMED
 */
#ifndef CORE_MEMBER_STOP_NOTICE_H
#define CORE_MEMBER_STOP_NOTICE_H

#include "core/member/peers/peer.h"

/* Added to a grace: for the old process to finish its calls, or for the new one to get its tables. */
#define STOP_DRAIN_NS (5 * SEC_NS)

enum stop_state {
    STOP_RUNNING = 0,
    STOP_RESTARTING, /* its offers stay, and it gets no new calls */
    STOP_STOPPING,
};

enum stop_own_notice {
    STOP_NOTICE_UNSENT = 0,
    STOP_NOTICE_SENT,
    STOP_NOTICE_CONFIRMED,
};

struct stop_notice {
    enum stop_state state;
    struct peer_text instance_id; /* that sent the notice */
    uint64_t grace_ns;
    struct instant until;       /* the end of the grace */
    bool asks_for_hold;         /* of its publications, during this restart (publication_hold.h) */
    struct instant returned_at; /* when its next process was met */
    enum stop_own_notice own;
    bool has_held_for_us; /* it has kept its publications since our previous process */
};

void stop_notice_receive(struct stop_notice *stop, const struct peer_text *instance_id,
    uint64_t grace_ns, struct instant now);

/* The last connection has closed, so the grace begins. */
void stop_notice_disconnect(struct stop_notice *stop, struct instant now);

/* true: the member was RESTARTING, and its grace is over. */
bool stop_notice_expire(struct stop_notice *stop, struct instant now);
void stop_notice_end_restart(struct stop_notice *stop);
void stop_notice_meet(struct stop_notice *stop, struct span instance_id, struct instant now);

void stop_notice_ask_for_hold(struct stop_notice *stop);
void stop_notice_note_held(struct stop_notice *stop);

void stop_notice_send(struct stop_notice *stop);
void stop_notice_confirm(struct stop_notice *stop);

#endif
