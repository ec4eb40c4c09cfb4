/* SPDX-License-Identifier: Apache-2.0 */
/*
 * table_limits.h - what happens to a link that announces more than import.limits allows. The RIB does the action `block`.
 *
 *     OPEN --a limit with the action restart or disable is exceeded--> HELD
 *     HELD --a minute is over (restart), a new policy, `link enable`--> OPEN
 *
 * A held link ends all its sessions, and refuses connections.
 */
#ifndef BRIDGE_CONTROL_LINK_TABLE_LIMITS_H
#define BRIDGE_CONTROL_LINK_TABLE_LIMITS_H

#include "base/instant.h"
#include "policy/policy.h"

struct bridge;
struct link;

struct table_limits {
    bool is_exceeded[POLICY_LIMIT_KIND_COUNT]; /* and logged */
    bool is_held;
    struct instant held_until;
};

/* After an event of one of the link's sessions. */
void table_limits_poll(struct bridge *bridge, struct link *link);
struct instant table_limits_deadline(const struct bridge *bridge, const struct link *link);

/* The link has another policy, or its operator enables it: the next poll releases it, and checks the limits anew. */
void table_limits_reset(struct table_limits *limits);

#endif
