/* SPDX-License-Identifier: Apache-2.0 */
/* backlog_store.c - see backlog_store.h. */
#include "admin/store/backlog_store.h"

#include "bridge/topics/keep/keep_view.h"
#include "state/keep_db.h"

static bool
restore(void *bridge, uint64_t key, struct span summary, const char *fault)
{
    return bridge_restore_stream(bridge, key, summary, fault);
}

static const struct store_result *
run_at_once(void *db, const struct store_task *task)
{
    return keep_db_run(db, task);
}

bool
backlog_store_open(struct backlog_store *store, struct bridge *bridge, const char *state_directory,
    const struct beside *beside, struct reason *reason)
{
    *store = (struct backlog_store){
        .bridge = bridge, .db = keep_db_create(state_directory), .beside = *beside
    };
    if (store->db == NULL) {
        reason_set(reason, "no memory for the backlogs in state_dir");
        return false;
    }
    bridge_use_store(bridge);
    if (!keep_db_list(store->db, restore, bridge, reason)) {
        return false;
    }
    if (!bridge_restore_journal(bridge, run_at_once, store->db)) {
        reason_set(reason, "no memory for the backlogs in state_dir; raise memory_max");
        return false;
    }
    return true;
}

static void
run_task(void *self)
{
    struct backlog_store *store = self;
    store->result = keep_db_run(store->db, store->task);
}

static void
finish_task(void *self)
{
    const struct backlog_store *store = self;
    bridge_finish_store_task(store->bridge, store->result);
}

void
backlog_store_notice(struct backlog_store *store)
{
    static const struct store_result refused = { .fault = {
                                                     "no thread could be started for the disk" } };
    const struct store_task *task =
        store->db == NULL ? NULL : bridge_take_store_task(store->bridge);
    if (task == NULL) {
        return;
    }
    store->task = task;
    if (!store->beside.run(store->beside.owner, store, run_task, finish_task)) {
        bridge_finish_store_task(store->bridge, &refused);
    }
}

void
backlog_store_close(struct backlog_store *store)
{
    keep_db_free(store->db);
    store->db = NULL;
}
