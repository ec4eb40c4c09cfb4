/* SPDX-License-Identifier: Apache-2.0 */
/* keep_preview.h - what another policy would discard of the backlogs. */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_PREVIEW_H
#define BRIDGE_TOPICS_KEEP_KEEP_PREVIEW_H

#include "bridge/topics/keep/keep.h"

/* Put the previews of the link under the policy `wanted` before *list. They live in `arena`. Without memory some are missing. */
void keep_preview_link(struct bridge *bridge, const struct link *link, const struct policy *wanted,
    struct arena *arena, struct keep_preview **list);

#endif
