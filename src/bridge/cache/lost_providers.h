/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_providers.h - exports with `cache` that outlive their last provider, so that partners can serve stale answers.
 *
 * A stand-in of the RIB keeps such an export, and announces it as unreachable. It ends when no answer can be young enough, when the
 * name has an exported provider again, or when the member runs without the function.
 */
#ifndef BRIDGE_CACHE_LOST_PROVIDERS_H
#define BRIDGE_CACHE_LOST_PROVIDERS_H

#include "bridge/rib/rib.h"

struct bridge;

void lost_providers_init(struct bridge *bridge);
/* The RIB frees its stand-ins itself. */
void lost_providers_destroy(struct bridge *bridge);

/* Before rib_remove_provider(). Without memory, the function is withdrawn. */
void lost_providers_add(
    struct bridge *bridge, const struct function_endpoint *endpoint, enum prune_reason reason);
/* The cluster has a new provider of some function. */
void lost_providers_wake(struct bridge *bridge);
/* cache_deadline() covers it. */
void lost_providers_step(struct bridge *bridge);

#endif
