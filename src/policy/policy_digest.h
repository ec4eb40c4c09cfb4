/* SPDX-License-Identifier: Apache-2.0 */
/* policy_digest.h - a hash by which the rules of two bridges can be compared. */
#ifndef POLICY_POLICY_DIGEST_H
#define POLICY_POLICY_DIGEST_H

#include "policy/policy.h"

/*
 * Equal for two sections that accept the same names on this path at this time, by the same patterns and templates. Ids, limits and
 * the order of accepting rules do not count. `section` may be NULL, and the path is not empty.
 */
uint64_t policy_digest_names(const struct policy *section, enum policy_direction direction,
    const struct text_list *path, struct wall at);

#endif
