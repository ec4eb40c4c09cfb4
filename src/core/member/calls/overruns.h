/* SPDX-License-Identifier: Apache-2.0 */
/*
 * overruns.h - calls that have timed out or were abandoned, and that their server still runs.
 * Private to the member.
 *
 * An MPREG server cannot cancel a call, so an engine that limits concurrency has to count it until
 * the late answer (member_events.overrun_begins).
 */
#ifndef CORE_MEMBER_OVERRUNS_H
#define CORE_MEMBER_OVERRUNS_H

#include "core/member/calls/calls.h"
#include "core/member/member.h"

struct overruns {
    struct tickets by_ticket;
    struct list by_age; /* the oldest first */
};

void overruns_init(struct overruns *overruns, struct mem *mem);

/* Track a call that is about to end without an answer, if it was sent and the engine counts it. */
void overruns_add(struct member *member, const struct waiting_call *call);

/* Each of these ends the overruns that it concerns. */
void overruns_note_answer(struct member *member, uint64_t ticket);
void overruns_note_closed(struct member *member, struct conn_id conn);
void overruns_expire(struct member *member, struct instant now);

#endif
