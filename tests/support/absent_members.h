/* SPDX-License-Identifier: Apache-2.0 */
/* absent_members.h - members that a bridge has met earlier, without a connection for each. */
#ifndef TESTS_SUPPORT_ABSENT_MEMBERS_H
#define TESTS_SUPPORT_ABSENT_MEMBERS_H

#include "core/member/member_state.h"
#include "tests/support/bridge_rig.h"

/* Call it before others tell of the member's functions, which the bridge then exports. */
static inline void
rig_note_met(struct rig *rig, uint32_t bridge, struct span url)
{
    struct roster_node *met =
        roster_ensure(&bridge_member(rig->bridges[bridge].bridge)->roster, url);
    CHECK(met != NULL);
    met->status.known = true;
}

#endif
