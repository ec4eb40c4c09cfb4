/* SPDX-License-Identifier: Apache-2.0 */
/*
 * echo.h - calls of a member's built-in `echos`, and which of them have been answered. Only echo.c writes this state.
 *
 * A server acknowledges neither gossip nor publications. But it reads each connection in order, so the answer to an echo shows that
 * it has read everything before. Each purpose numbers its echoes, and an answer stands for the earlier ones too.
 */
#ifndef CORE_MEMBER_ECHO_H
#define CORE_MEMBER_ECHO_H

#include "core/io.h"

struct member;

enum echo_purpose {
    ECHO_CHECK = 0, /* member_check.h */
    ECHO_BARRIER,   /* barrier.h */
    ECHO_FENCE,     /* feeds.h */
    ECHO_ORDERING,  /* member_ordering.c */
    ECHO_STIMULUS, /* only makes the server send something: member_stale_dial.c, member_stop.c, drain.c */
};

#define ECHO_PURPOSE_COUNT (ECHO_STIMULUS + 1)

/* The echoes of one member for one purpose. */
struct echo_track {
    uint64_t asked;    /* the number of the newest; 0: none */
    uint64_t answered; /* the highest number that has come back */
    struct instant asked_at;
};

/* Ask the peer on `conn` for an echo, and return its number. Numbers grow across all members and purposes. */
uint64_t echo_ask(struct member *member, struct conn_id conn, enum echo_purpose purpose);

/* A number above those of all echoes so far, and below those of all later ones. */
uint64_t echo_mark(struct member *member);

/* Record a member's response. false: it answers no echo, and *purpose is untouched. */
MUST_CHECK bool echo_receive(
    struct member *member, struct span node_id, struct span request_id, enum echo_purpose *purpose);

/* Whether a request with this command and id is a fence or a barrier. */
bool echo_is_of_publications(struct span command, struct span request_id);

static inline bool
echo_is_open(const struct echo_track *track)
{
    return track->answered < track->asked;
}

#endif
