/* SPDX-License-Identifier: Apache-2.0 */
/* backlog_store.h - runs the engine's store tasks (bridge/topics/keep/keep.h) on the files in state_dir, beside the loop. */
#ifndef ADMIN_STORE_BACKLOG_STORE_H
#define ADMIN_STORE_BACKLOG_STORE_H

#include "bridge/bridge.h"
#include "config/beside.h"

struct keep_db;

/* Zeroed, there is no store. */
struct backlog_store {
    struct bridge *bridge;
    struct keep_db *db;
    struct beside beside;
    const struct store_task *task;
    const struct store_result *result;
};

/* Before the first step, once state_dir is locked: give the engine the backlogs on disk. false: the bridge must not start. */
MUST_CHECK bool backlog_store_open(struct backlog_store *store, struct bridge *bridge,
    const char *state_directory, const struct beside *beside, struct reason *reason);

/* After each step of the bridge. Cheap. */
void backlog_store_notice(struct backlog_store *store);

/* After the loop, which has waited for the last task. */
void backlog_store_close(struct backlog_store *store);

#endif
