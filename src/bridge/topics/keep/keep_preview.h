/* SPDX-License-Identifier: Apache-2.0 */
/* keep_preview.h - what another policy would discard of the backlogs. */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_PREVIEW_H
#define BRIDGE_TOPICS_KEEP_KEEP_PREVIEW_H

#include "bridge/topics/keep/keep.h"

/* For one backlog that would lose publications. Only its oldest ones are judged, since the others are on disk. */
struct keep_preview {
    struct keep_preview *next;
    uint32_t link;
    struct span rule_id;
    uint64_t waiting;
    uint64_t examined;
    uint64_t
        discarded; /* of those, the ones that the policy denies or keeps for less than their age */
    uint64_t excess_size; /* bytes above the new keep.size */
};

/* Put the previews of the link under the policy `wanted` before *list. They live in `arena`. Without memory some are missing. */
void keep_preview_link(struct bridge *bridge, const struct link *link, const struct policy *wanted,
    struct arena *arena, struct keep_preview **list);

#endif
