/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reconfigure.h - other settings for a bridge that runs, and links that come, change and go one by one
 * (docs/internals/runtime.md#reloads).
 *
 * A link keeps its index for life, since calls, tables and events know it by that. What is gone leaves a free index behind,
 * which another link gets; when none is free, the tables grow by one.
 */
#ifndef BRIDGE_CONTROL_RECONFIGURE_H
#define BRIDGE_CONTROL_RECONFIGURE_H

#include "core/io.h"

struct bridge;
struct bridge_config;
struct policy_overlay;

/* The host's stored unshares. `find` lends those of a partner, or sets NULL. false: no memory. */
struct overlay_source {
    void *owner;
    bool (*find)(void *owner, struct span federation, struct policy_overlay **overlay);
};

/* Before the first step. Each link's policy then stands below its partner's overlay. After a change, call bridge_note_blocks(). */
void bridge_use_overlays(struct bridge *bridge, struct overlay_source source);

/*
 * Between two steps; links may come only while no reload of policies is under way. `config` is like that of bridge_create(), but for:
 *
 *   - links stand at their index. One without a name is gone, or was never there. What is at an index now may be changed or
 *     be gone; to be followed by another link, the index has to be free. New
 *     indexes follow those that there are without a gap.
 *   - the policy of a link that is there already is not looked at: it changes by bridge_reload_begin().
 *   - names, cluster, and what is not said here of the member stay as they are: only its seeds change.
 *
 * From the next step on, nothing of the configuration before is looked at any more.
 *
 * false: no memory for a link that comes, and nothing has changed.
 */
MUST_CHECK bool bridge_reconfigure(struct bridge *bridge, const struct bridge_config *config);

/* No link has this index, and nothing is left of one that had it. Also true of an index that was never used. */
bool bridge_index_is_free(const struct bridge *bridge, uint32_t index);

/* In each step, for links that come or go; whether one does. */
void reconfigure_step(struct bridge *bridge);
struct instant reconfigure_deadline(const struct bridge *bridge);

#endif
