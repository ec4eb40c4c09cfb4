/* SPDX-License-Identifier: Apache-2.0 */
/* pattern_near.h - whether a pattern would match a name but for a slip of its author. */
#ifndef POLICY_PATTERN_NEAR_H
#define POLICY_PATTERN_NEAR_H

#include "base/span.h"

/*
 * Case and the kind of separator (. _ - / :) are ignored, every wildcard may cover dots, and "a.**" and "a" cover both
 * `a` and `a.b`. A pattern with at least five literal bytes may also have one of them added, lost, replaced or swapped.
 * `pattern` is its source text.
 */
bool pattern_is_near(struct span pattern, struct span name);

#endif
