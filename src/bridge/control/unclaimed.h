/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unclaimed.h - a small engine (core/io.h) for connections that were handed over, and that no new bridge took.
 *
 * It tells each call that waits in them that it did not run, and finishes. It sends no STATUS and no gossip, since another process
 * may have the bridge's URL by now.
 */
#ifndef BRIDGE_CONTROL_UNCLAIMED_H
#define BRIDGE_CONTROL_UNCLAIMED_H

#include "base/buf.h"
#include "core/io.h"
#include "core/json/json_scan.h"

/* From EVENT_START to ACTION_FINISHED: enough to dial the servers of the cluster, and to answer. */
#define UNCLAIMED_RUN_NS (2 * SEC_NS)

struct unclaimed {
    struct span bridge_name; /* these three are set by the caller, and borrowed */
    struct span cluster_id;
    struct span url;
    struct arena arena;
    struct json_tape tape;
    struct buf out;
    struct buf pairs; /* for each inherited connection, the one that answers leave on */
    struct actions actions;
    struct instant ends_at;
};

void unclaimed_init(struct unclaimed *unclaimed, struct mem *mem);
void unclaimed_destroy(struct unclaimed *unclaimed);

/* The actions live until the next step. The engine's deadline is `ends_at`. */
const struct actions *unclaimed_step(
    struct unclaimed *unclaimed, const struct event *event, struct now now);

#endif
