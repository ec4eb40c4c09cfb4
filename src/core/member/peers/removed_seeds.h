/* SPDX-License-Identifier: Apache-2.0 */
/* removed_seeds.h - what stays connected when a reload removes seeds. */
#ifndef CORE_MEMBER_REMOVED_SEEDS_H
#define CORE_MEMBER_REMOVED_SEEDS_H

#include "base/reason.h"
#include "core/member/member.h"

/*
 * The connected members that may have come through the seed `url`: the one that it led to, and
 * those to which no seed of `kept` leads. Empty: there are none, or the seed has never answered.
 */
struct reason removed_seeds_list_members(
    const struct member *member, struct span url, const struct text_list *kept);

#endif
