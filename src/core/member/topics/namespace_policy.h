/* SPDX-License-Identifier: Apache-2.0 */
/*
 * namespace_policy.h - the topics that a server's namespace policy lets a bridge publish (docs/internals/dialects.md#namespace-policy).
 *
 * A server of 0.3 drops a denied publication without a word. So the bridge reads the policy of each such server when it connects and
 * with each STATUS, and judges as the server will.
 */
#ifndef CORE_MEMBER_NAMESPACE_POLICY_H
#define CORE_MEMBER_NAMESPACE_POLICY_H

#include "core/member/member.h"

/*
 * Whether this member would drop our publication. *rule (may be NULL) is then the namespace of the rule that decides, or empty if
 * no rule matches. It is borrowed until the next step.
 */
bool namespace_policy_denies(
    const struct member *member, struct span node_id, struct span topic, struct span *rule);

/* ---- For the member ---- */

/* Ask for the policy, if the peer is a server that has one. NULL is allowed. Publications wait for the answer, for a few seconds at most. */
void namespace_policy_ask_first(struct member *member, struct peer *peer);

/* Ask again. Until the answer, the last policy holds. */
void namespace_policy_ask(struct member *member, struct peer *peer);

/* false: the response answers another request. */
bool namespace_policy_receive(
    struct member *member, const struct peer *from, const struct fabric_response *response);

void namespace_policy_free(struct member *member, struct peer *peer);

#endif
