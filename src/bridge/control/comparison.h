/* SPDX-License-Identifier: Apache-2.0 */
/* comparison.h - what another policy would change on one link, as far as one step can tell, and whether the guard allows that. */
#ifndef BRIDGE_CONTROL_COMPARISON_H
#define BRIDGE_CONTROL_COMPARISON_H

#include "bridge/state/bridge_state.h"

/* Where differences are counted. Their texts live in `kept`. */
struct comparison_result {
    struct rib_comparison *counted;
    struct arena *kept;
    bool
        only_unshared; /* the policies have one base, and other names than those of their overlays are not counted */
};

/* Compare the present names of one subject with what `wanted`, a whole policy, makes of them. */
void comparison_run(struct bridge *bridge, uint32_t link, enum policy_subject subject,
    const struct policy *wanted, struct wall now, struct comparison_result result);

/* Whether more than `percent` of the names of one direction vanish, and of which. Counted together, many exports would hide the loss of all imports. */
bool comparison_exceeds(
    const struct rib_comparison *comparison, uint32_t percent, enum policy_direction *direction);

#endif
