/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_db.h - the store of core/store_task.h: one SQLite file for each backlog and one for their journal, in the folder `keep` of state_dir
 * (docs/internals/keep.md). All functions block, and one thread at a time may call them.
 */
#ifndef STATE_KEEP_DB_H
#define STATE_KEEP_DB_H

#include "core/store_task.h"

#define KEEP_DB_FOLDER  "keep"
#define KEEP_DB_JOURNAL "journal.db"

/* Of the tables, and of the summaries and blocks in them. */
#define KEEP_DB_VERSION 1

struct keep_db;

/* The folder is created with its first file. NULL: no memory, or the path is too long. */
MUST_CHECK struct keep_db *keep_db_create(const char *state_directory);
/* NULL is allowed. */
void keep_db_free(struct keep_db *db);

/*
 * All is borrowed. `fault` is NULL for an intact file. Otherwise the file was rebuilt, or else `summary` is empty and the file is removed or set aside.
 * false: no memory.
 */
typedef bool keep_db_found(void *owner, uint64_t key, struct span summary, const char *fault);

/* Call `found` for each file. false: one is of a newer version, or there is no memory; *reason says which. */
MUST_CHECK bool keep_db_list(
    struct keep_db *db, keep_db_found *found, void *owner, struct reason *reason);

/* The result lives until the next call. */
const struct store_result *keep_db_run(struct keep_db *db, const struct store_task *task);

#endif
