/* SPDX-License-Identifier: Apache-2.0 */
/* member_secret.h - the cluster's gossip secret: which gossip is believed. Private to the member. */
#ifndef CORE_MEMBER_MEMBER_SECRET_H
#define CORE_MEMBER_MEMBER_SECRET_H

#include "core/member/member.h"

/* Whether this gossip of a peer counts. Notes for its node how the signature fits. */
MUST_CHECK bool member_believes_gossip(
    struct member *member, const struct peer *peer, const struct envelope *envelope);

#endif
