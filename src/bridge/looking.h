/* SPDX-License-Identifier: Apache-2.0 */
/*
 * looking.h - which links a step has to look at (struct looking).
 */
#ifndef BRIDGE_LOOKING_H
#define BRIDGE_LOOKING_H

#include "bridge/bridge_state.h"

/* A step begins: no link is touched. */
void looking_begin(struct bridge *bridge);

/* Of a tick: touch the links that have something to do by now, or all, if the step looks at all. */
void looking_touch_due(struct bridge *bridge, const struct event *event);

/* Whether the step concerns all links, as far as is known by now. */
bool looking_is_at_all(const struct bridge *bridge, const struct event *event);

/* The step has passed a call or an answer over links that are up. Nothing else has changed, and nothing is due sooner. */
bool looking_is_done(const struct bridge *bridge, const struct event *event);

/* `look` at those that it concerns. */
void looking_look(struct bridge *bridge, const struct event *event,
    void (*look)(struct bridge *bridge, uint32_t link));

/* A step ends: note when the links that it looked at have something to do. */
void looking_end(struct bridge *bridge, const struct event *event);

struct instant looking_deadline(const struct bridge *bridge, struct now now);

#endif
