/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dead_subscriptions.h - subscriptions that have ended with their member's process.
 *
 * The next process withdraws none of them. Every server lists them for 120 s more, and the new process learns them back. A kept
 * publication that went to one would be confirmed and lost. The subscriptions of a bridge outlast its restart.
 */
#ifndef CORE_MEMBER_PEERS_DEAD_SUBSCRIPTIONS_H
#define CORE_MEMBER_PEERS_DEAD_SUBSCRIPTIONS_H

#include "core/member/member_state.h"

/* Whether the item is a subscription that was advertised before the start of its connected server. */
bool dead_subscriptions_include(const struct member *member, const struct catalog_item *item);

/* A member has connected. Remove its dead subscriptions; if it `has_restarted` since we met it last, all of them. */
void dead_subscriptions_remove(struct member *member, const struct peer *peer, bool has_restarted);

/* For how long the server on this connection has run, by its instance_id. 0: unknown. */
uint64_t server_uptime_ns(const struct member *member, const struct peer *peer);

#endif
