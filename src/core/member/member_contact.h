/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_contact.h - what a bridge's connections show of another bridge of its cluster. bridge/siblings/liveness.h interprets it.
 */
#ifndef CORE_MEMBER_MEMBER_CONTACT_H
#define CORE_MEMBER_MEMBER_CONTACT_H

#include "base/instant.h"
#include "base/span.h"

struct member;

struct member_contact {
    bool is_connected;
    bool is_stopping;   /* it has announced a stop or a restart */
    bool is_restarting; /* it has announced a restart, and the grace is not over */
    /* Only while it is connected: */
    bool ignores_calls;        /* it leaves our calls unanswered, and sends nothing else */
    struct instant heard_at;   /* its last message of any kind */
    struct instant overdue_at; /* three of its STATUS intervals after that */
    struct span instance_id;   /* borrowed until the next step */
};

struct member_contact member_contact_of(const struct member *member, struct span node_id);

/* The time since the last sign of life of any member. 0: it answers, or we never met it. */
uint64_t member_lifeless_ns(const struct member *member, struct span node_id);

#endif
