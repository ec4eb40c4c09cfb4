/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drain.h - servers that their operator has drained (docs/internals/dialects.md#drain). Private to the member.
 *
 * A drained server refuses each call and publication, but its STATUS and its catalog stay as they are. So it counts as drained from
 * its first refusal on any of our connections, until it answers an echo.
 */
#ifndef CORE_MEMBER_DRAIN_H
#define CORE_MEMBER_DRAIN_H

#include "core/member/member.h"

/* Whether the answer is such a refusal. */
static inline bool
drain_is_refusal(const struct answer *answer)
{
    return answer->failed && answer->dialect != DIALECT_0_1 &&
           answer->error_code == dialect_code(answer->dialect, DIALECT_ERROR_UNAVAILABLE);
}

void drain_note_refusal(struct member *member, struct span node_id);

/* The member has answered an echo. */
void drain_note_echo(struct member *member, struct span node_id);

/* By drain_deadline(): ask each drained server for an echo. */
void drain_probe(struct member *member);
struct instant drain_deadline(const struct member *member);

#endif
