/* SPDX-License-Identifier: Apache-2.0 */
/* state_db.h - one connection to the database. Every function may block; after false, `fault` says why. */
#ifndef STATE_STATE_DB_H
#define STATE_STATE_DB_H

#include <stdatomic.h>

#include "base/reason.h"
#include "state/state_batch.h"

#define STATE_FILE_NAME "state.db"

/* History, events and usage are deleted after the bridge has run this long. */
#define STATE_KEEP_DAYS 30

struct state_db {
    const char *directory;  /* set by the owner */
    struct sqlite3 *handle; /* NULL: closed */
    struct sqlite3_stmt *prepared[STATE_STATEMENT_COUNT];
    struct reason fault;
    bool is_newer; /* a later release has written it */
    bool is_damaged;
    bool needs_checkpoint;
    bool has_uncached_days;    /* perhaps; see state_usage.h */
    atomic_bool *is_cancelled; /* set by the owner: statements fail once it is true; or NULL */
};

/* The columns of one row, until the function returns. */
typedef void state_row(void *owner, const struct state_value *columns);

/* false only if there is certainly neither a database nor a rest of one. */
bool state_db_exists(const struct state_db *db);

/* Whether a bridge holds the directory now. A bridge that starts meanwhile waits for this test. */
bool state_db_is_in_use(const struct state_db *db);

/* An empty database appears at once and complete, so an empty file is always a damaged one. */
MUST_CHECK bool state_db_create(struct state_db *db);

/* Works on a full or read-only disk too, and does not change the database. */
MUST_CHECK bool state_db_open_reader(struct state_db *db);
/* Read without locks and without the journal's index. Only for a database that nobody can write. */
MUST_CHECK bool state_db_open_unlocked(struct state_db *db);
/*
 * false: the journal's index has become read-only, or its disk has failed. SQLite maps that file, so the next use of an open
 * database, also by another connection of this process, would end it with SIGBUS.
 */
MUST_CHECK bool state_db_check_index(struct state_db *db);
MUST_CHECK bool state_db_open_writer(struct state_db *db, uint64_t size_max);
void state_db_close(struct state_db *db);

/* A checked reader that sees no later change. */
MUST_CHECK bool state_db_open_snapshot(struct state_db *db);

/* An empty database that has no file. */
MUST_CHECK bool state_db_open_memory(struct state_db *db);

/* Replace the open database with a copy that has no file, and can be changed. */
MUST_CHECK bool state_db_copy_to_memory(struct state_db *db);

/* Append all of it, with the changes in its journal, as the contents of a file. */
MUST_CHECK bool state_db_serialize(struct state_db *db, struct buf *out);

/* Whether it is ours, of this version, and intact. Reads all of it. */
MUST_CHECK bool state_db_check(struct state_db *db);

MUST_CHECK bool state_db_run(
    struct state_db *db, const struct state_command *command, state_row *row, void *owner);

/* One transaction. `durable`: it survives a loss of power; otherwise only the end of the process. */
MUST_CHECK bool state_db_commit(struct state_db *db, const struct state_batch *batch, bool durable);

/* Delete old history, events and usage. */
MUST_CHECK bool state_db_expire(struct state_db *db, int64_t now_ms);

/* Cache the usage of one more day, or clear has_uncached_days. */
MUST_CHECK bool state_db_cache_day(struct state_db *db, int64_t now_ms);

/* Delete the oldest records until a quarter of `size_max` is free. *size: the bytes in use. */
MUST_CHECK bool state_db_make_room(struct state_db *db, uint64_t size_max, int64_t *size);

#endif
