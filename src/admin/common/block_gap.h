/* SPDX-License-Identifier: Apache-2.0 */
/*
 * block_gap.h - what a block cannot prevent in transit, because a bridge or a hub has an older version (docs/concepts/security.md).
 *
 * The warning of mpregctl, the finding and the status all use this decision. `bridge` is an item of /v1/siblings that has
 * answered. `non_hubs` is the set of partners that are known to carry no transit; any other partner may be a hub.
 */
#ifndef ADMIN_COMMON_BLOCK_GAP_H
#define ADMIN_COMMON_BLOCK_GAP_H

#include <jansson.h>

#include "base/reason.h"

struct block_gap {
    struct reason cause; /* begins with the bridge's name */
    const char *remedy;
};

/* Whether the bridge is older than 0.6.0. */
bool block_gap_is_older(const json_t *bridge);

/* Whether an open link from the bridge to `partner` is a gap, because of the bridge's version. */
bool block_gap_opens_with(const json_t *bridge, const json_t *non_hubs, const char *partner);

/* `blocked` names the blocked federations in the text. false: the bridge has no gap. */
bool block_gap_find(
    const json_t *bridge, const json_t *non_hubs, const char *blocked, struct block_gap *gap);

#endif
