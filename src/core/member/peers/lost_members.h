/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_members.h - members that died before this bridge could meet them. Servers list them until their entries expire.
 *
 * Failed dials alone do not show such a death, since the member may be slow, or may only dial us. So the bridge asks a server
 * whether that has lost the member too. The request is cluster_map, which has no rate limit and no namespace policy.
 */
#ifndef CORE_MEMBER_LOST_MEMBERS_H
#define CORE_MEMBER_LOST_MEMBERS_H

#include "core/member/member_state.h"

/* A round of dials to `node` has failed. */
void lost_members_ask(struct member *member, const struct roster_node *node);

/* false: the message answers another request. */
bool lost_members_take_answer(
    struct member *member, const struct peer *peer, const struct envelope *envelope);

#endif
