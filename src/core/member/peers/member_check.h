/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_check.h - a bridge's proof that one server or node of its cluster can use it (docs/internals/failover.md#checks-of-members).
 *
 * The bridge calls the member's `echos`. The request takes the connection of the bridge's calls, and the answer takes that of the
 * member's calls and publications. Less often, it asks `rpc_list` for one of its offers, or `catalog_query` for its
 * subscription. Only member_check.c writes this state.
 */
#ifndef CORE_MEMBER_MEMBER_CHECK_H
#define CORE_MEMBER_MEMBER_CHECK_H

#include "base/instant.h"

/* The first that applies. A member is *usable* from MEMBER_CHECK_NOT_DIALED on. */
enum member_check_result {
    MEMBER_CHECK_ABSENT = 0,   /* a bridge, a member of another cluster, or one that has gone */
    MEMBER_CHECK_DISCONNECTED, /* no connection, although others relay its new descriptors */
    MEMBER_CHECK_SILENT,       /* connected, but the echo is overdue */
    MEMBER_CHECK_OTHER_SECRET, /* its gossip shows that it cannot believe ours, or we cannot believe it */
    MEMBER_CHECK_CANNOT_DIAL, /* a server that has no connection of its own for its calls */
    MEMBER_CHECK_NOT_LISTED,  /* its catalog lacks our offers or our subscription */
    MEMBER_CHECK_NOT_DIALED, /* a server that we cannot dial: calls work, publications to it do not */
    MEMBER_CHECK_PASSED,
};

/* Reset when a member connects that had no connection. */
struct member_check {
    /* Rounds since the oldest unanswered echo, or 0. Rounds do not pass while this process is stalled. */
    uint32_t unanswered_rounds;
    struct instant slow_until; /* after a late answer */
    bool has_answered;
    bool was_silent; /* until our connection to it closed, and no dial has succeeded since */
    struct instant
        dialed_us_at; /* the last answer on a connection of its own, or the first answer */
    bool cannot_dial;
    uint32_t listing_misses; /* in a row */
    bool lists_subscription; /* the last listing was for it, and not for an offer */
    struct instant listing_due;
    uint32_t relayed_descriptors; /* since it has last answered */
    struct instant relayed_at;
    struct wall advertised_at; /* of the last one that counted */
    bool was_refused;          /* the last round of dials has failed, and not by silence */
};

#endif
