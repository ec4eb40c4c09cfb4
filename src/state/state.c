/* SPDX-License-Identifier: Apache-2.0 */
/* state.c - the thread that writes, and one thread for each query. */
#include "state/state.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "core/json/json_write.h"
#include "state/state_sync.h"

#define STATISTICS_SIZE_MAX ((size_t)32 * 1024 * 1024)
#define RETRY_NS            SEC_NS
#define FLUSH_NS            (3 * SEC_NS)
#define EXPIRE_NS           (3600 * SEC_NS)
#define LOCK_WAIT_NS        (5 * SEC_NS)
#define LOCK_PAUSE_NS       (10 * MS_NS)

/* After a failed write, the disk counts as full until this much is free. */
#define FREE_SIZE_MIN (UINT64_C(1024) * 1024)

struct state {
    char directory[PATH_MAX - 32];
    uint64_t size_max;
    int lock; /* the directory */
    /* The writer's, once it runs: */
    struct state_db db;
    bool exists;
    struct instant expire_at;
    /* Shared: */
    struct state_sync sync;
    struct state_batch *change;
    struct instant change_due; /* .ns 0: it was not attempted yet */
    struct list statistics;
    size_t statistics_size;
    struct instant slow_at; /* of the write under way; INSTANT_NEVER: there is none */
    struct reason fault;
    bool is_damaged; /* as of `fault` */
    uint64_t size;
    bool closing;
};

struct state_query {
    struct state *state;
    struct state_batch *batch;
    struct buf result; /* the thread's until it lets go */
    atomic_bool is_cancelled;
    struct state_sync sync;
};

static void
destroy(struct state *state)
{
    state_db_close(&state->db);
    state_batch_free(state->change);
    if (state->lock >= 0) {
        (void)close(state->lock);
    }
    free(state);
}

/* ---- Writing ---- */

static bool
prepare_writing(struct state *state)
{
    struct state_db *db = &state->db;
    state->exists = state->exists || state_db_create(db);
    if (db->is_damaged || !state->exists || !state_db_check_index(db) ||
        (db->handle == NULL && !state_db_open_writer(db, state->size_max))) {
        return false;
    }
    if (!instant_reached(state->expire_at, state_sync_after(0))) {
        return true;
    }
    state->expire_at = state_sync_after(EXPIRE_NS);
    return state_db_expire(db, (int64_t)time(NULL) * 1000);
}

/* A failed write leaves room in the journal, so small writes succeed on a disk that is still full. */
static bool
is_disk_full(const struct state *state)
{
    struct statvfs disk;
    return statvfs(state->directory, &disk) == 0 && disk.f_blocks > 0 &&
           (uint64_t)(geteuid() == 0 ? disk.f_bfree : disk.f_bavail) * disk.f_frsize <
               FREE_SIZE_MIN;
}

/* Called with the lock, which is released meanwhile. Without a batch, it caches a day of usage. */
static bool
write_batch(struct state *state, const struct state_batch *batch, bool durable)
{
    int64_t size = (int64_t)state->size;
    bool was_failing = state->fault.text[0] != '\0';
    state->slow_at = state_sync_after(STATE_SLOW_NS);
    state_sync_unlock(&state->sync);
    bool done = prepare_writing(state) && state_db_make_room(&state->db, state->size_max, &size) &&
                (batch == NULL ? state_db_cache_day(&state->db, (int64_t)time(NULL) * 1000)
                               : state_db_commit(&state->db, batch, durable));
    if (!done) {
        state->db.has_uncached_days = false;
        /* This rolls back, and the next attempt notices a disk that has become writable. */
        state_db_close(&state->db);
    }
    bool is_still_full = was_failing && is_disk_full(state);
    state_sync_lock(&state->sync);
    state->slow_at = INSTANT_NEVER;
    state->size = (uint64_t)size;
    if (!done) {
        state->fault = state->db.fault;
        state->is_damaged = state->db.is_damaged;
    } else if ((durable || state->change == NULL) && !is_still_full) {
        state->fault.text[0] = '\0';
    }
    state_sync_notify(&state->sync);
    return done;
}

/* Those that wait now; later ones must not delay a change. */
static void
write_statistics(struct state *state)
{
    for (size_t left = state->statistics_size; left > 0;) {
        struct state_batch *batch = CONTAINER_OF(state->statistics.next, struct state_batch, link);
        (void)write_batch(state, batch, false);
        left -= batch->bytes.size;
        state->statistics_size -= batch->bytes.size;
        list_remove(&batch->link);
        state_batch_free(batch);
    }
}

static void
write_change(struct state *state)
{
    if (write_batch(state, state->change, true)) {
        state_batch_free(state->change);
        state->change = NULL;
    }
    state->change_due = state->change == NULL ? INSTANT_NEVER : state_sync_after(RETRY_NS);
}

static void *
run_writer(void *self)
{
    struct state *state = self;
    bool is_last_round = false;
    state_sync_lock(&state->sync);
    while (!is_last_round) {
        while (!state->closing && state->statistics_size == 0 && !state->db.has_uncached_days &&
               state_sync_wait(&state->sync, state->change_due)) {
        }
        is_last_round = state->closing;
        bool is_due = state->change != NULL &&
                      (is_last_round || instant_reached(state->change_due, state_sync_after(0)));
        write_statistics(state);
        if (is_due) {
            write_change(state);
        } else if (state->db.has_uncached_days && !is_last_round) {
            (void)write_batch(state, NULL, false);
        }
    }
    if (state_sync_release(&state->sync)) {
        destroy(state);
    }
    return NULL;
}

void
state_take_change(struct state *state, struct state_batch *batch)
{
    state_sync_lock(&state->sync);
    CHECK(state->change == NULL);
    CHECK(!batch->bytes.overflowed);
    state->change = batch;
    state->change_due.ns = 0;
    state_sync_notify(&state->sync);
    state_sync_unlock(&state->sync);
}

bool
state_take_statistics(struct state *state, struct state_batch *batch)
{
    state_sync_lock(&state->sync);
    bool fits = batch->bytes.size > 0 && !batch->bytes.overflowed &&
                state->statistics_size < STATISTICS_SIZE_MAX;
    if (fits) {
        list_push(&state->statistics, &batch->link);
        state->statistics_size += batch->bytes.size;
        state_sync_notify(&state->sync);
    } else {
        state_batch_free(batch);
    }
    state_sync_unlock(&state->sync);
    return fits;
}

void
state_flush(struct state *state)
{
    const struct instant deadline = state_sync_after(FLUSH_NS);
    state_sync_lock(&state->sync);
    while ((state->statistics_size > 0 || state->change_due.ns == 0) &&
           state_sync_wait(&state->sync, deadline)) {
    }
    state_sync_unlock(&state->sync);
}

struct state_status
state_status(struct state *state)
{
    state_sync_lock(&state->sync);
    bool is_slow = instant_reached(state->slow_at, state_sync_after(0));
    struct state_status status = {
        .has_change = state->change != NULL,
        .change_failed = state->change != NULL && (is_slow || state->change_due.ns != 0),
        .fault = state->fault,
        .is_damaged = state->is_damaged && state->fault.text[0] != '\0' && !is_slow,
        .size = state->size,
    };
    state_sync_unlock(&state->sync);
    if (is_slow) {
        reason_set(&status.fault, "%s: a write has taken more than %d s", state->directory,
            (int)(STATE_SLOW_NS / SEC_NS));
    }
    return status;
}

/* ---- Opening and closing ---- */

/* Another bridge holds the lock exclusively. A shared holder is `mpregctl`, which only tests it, so wait for that one. Sets errno. */
static bool
take_lock(int folder)
{
    for (uint64_t waited_ns = 0; flock(folder, LOCK_EX | LOCK_NB) != 0;
         waited_ns += LOCK_PAUSE_NS) {
        if (errno != EWOULDBLOCK || waited_ns >= LOCK_WAIT_NS ||
            flock(folder, LOCK_SH | LOCK_NB) != 0) {
            return false;
        }
        (void)flock(folder, LOCK_UN);
        (void)nanosleep(&(struct timespec){ .tv_nsec = (long)LOCK_PAUSE_NS }, NULL);
    }
    return true;
}

/* The lock is on the directory, because a read-only disk takes no lock file. */
static bool
lock_directory(struct state *state, const char *directory, struct reason *reason)
{
    errno = ENAMETOOLONG;
    if (strlen(directory) < sizeof(state->directory) &&
        (mkdir(directory, 0700) == 0 || errno == EEXIST)) {
        (void)snprintf(state->directory, sizeof(state->directory), "%s", directory);
        state->lock = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (state->lock >= 0 && take_lock(state->lock)) {
        return true;
    }
    if (errno == EWOULDBLOCK) {
        reason_set(reason, "state_dir %s is in use by another process; each bridge needs its own",
            directory);
    } else {
        reason_set(reason, "cannot open state_dir %s: %s", directory, strerror(errno));
    }
    return false;
}

static void
explain_refusal(const struct state *state, struct reason *reason)
{
    reason_set(reason,
        "%s. The file was not changed. To start without it, move " STATE_FILE_NAME
        "* away: that enables all disabled links and drops applied policies",
        state->db.fault.text);
}

struct state *
state_open(const char *directory, uint64_t size_max, struct reason *reason)
{
    struct state *state = calloc(1, sizeof(*state));
    if (state == NULL) {
        reason_set(reason, "no memory for state_dir");
        return NULL;
    }
    state->size_max = size_max;
    state->lock = -1;
    state->db.directory = state->directory;
    state->change_due = INSTANT_NEVER;
    state->slow_at = INSTANT_NEVER;
    list_init(&state->statistics);
    if (!lock_directory(state, directory, reason)) {
        destroy(state);
        return NULL;
    }
    state->exists = state_db_exists(&state->db);
    if (state->exists && (!state_db_open_reader(&state->db) || !state_db_check(&state->db))) {
        explain_refusal(state, reason);
        destroy(state);
        return NULL;
    }
    state_sync_init(&state->sync);
    return state;
}

void
state_read(struct state *state, enum state_statement statement, state_row *row, void *owner)
{
    const struct state_command command = { .statement = statement };
    if (state->exists && !state_db_run(&state->db, &command, row, owner)) {
        state->fault = state->db.fault;
    }
}

bool
state_start(struct state *state, struct reason *reason)
{
    state_db_close(&state->db);
    if (state->fault.text[0] != '\0') {
        explain_refusal(state, reason);
        return false;
    }
    if (!state_sync_spawn(&state->sync, run_writer, state)) {
        reason_set(reason, "cannot start the thread for state_dir");
        return false;
    }
    return true;
}

void
state_close(struct state *state)
{
    if (state == NULL) {
        return;
    }
    state_sync_lock(&state->sync);
    state->closing = true;
    if (state_sync_release_last(&state->sync)) {
        destroy(state);
    }
}

/* ---- Queries ---- */

void
state_query_free(struct state_query *query)
{
    if (query == NULL) {
        return;
    }
    atomic_store(&query->is_cancelled, true);
    state_sync_lock(&query->sync);
    if (state_sync_release(&query->sync)) {
        buf_destroy(&query->result);
        state_batch_free(query->batch);
        free(query);
    }
}

static void
keep_result(void *result, const struct state_value *columns)
{
    buf_add(result, columns[0].bytes);
}

static void *
run_query(void *self)
{
    struct state_query *query = self;
    struct state *state = query->state;
    struct state_db db = { .directory = state->directory, .is_cancelled = &query->is_cancelled };
    struct state_command command;
    size_t offset = 0;
    state_flush(state);
    if (!state_batch_next(query->batch, &offset, &command) ||
        !(state_db_check_index(&db) ? state_db_open_reader(&db) : state_db_open_unlocked(&db)) ||
        !state_db_run(&db, &command, keep_result, &query->result)) {
        buf_reset(&query->result);
        buf_add_text(&query->result, "{\"error\":");
        json_add_string(&query->result, span_from_text(db.fault.text));
        buf_add_text(&query->result, "}");
    }
    buf_add_u8(&query->result, '\n');
    state_db_close(&db);
    state_query_free(query);
    state_sync_lock(&state->sync);
    if (state_sync_release(&state->sync)) {
        destroy(state);
    }
    return NULL;
}

bool
state_can_query(struct state *state)
{
    state_sync_lock(&state->sync);
    /* The loop and the writer are holders too. */
    bool has_room = state->sync.holders < 2 + STATE_QUERIES_MAX;
    state_sync_unlock(&state->sync);
    return has_room;
}

struct state_query *
state_take_query(struct state *state, struct state_batch *batch)
{
    struct state_query *query =
        batch->bytes.overflowed || !state_can_query(state) ? NULL : malloc(sizeof(*query));
    if (query == NULL) {
        state_batch_free(batch);
        return NULL;
    }
    *query = (struct state_query){ .state = state, .batch = batch };
    buf_init(&query->result, &batch->mem, batch->bytes.size_max);
    state_sync_init(&query->sync);
    query->sync.holders++;
    if (!state_sync_spawn(&state->sync, run_query, query)) {
        query->sync.holders--;
        state_query_free(query);
        return NULL;
    }
    return query;
}

struct span
state_query_result(struct state_query *query)
{
    state_sync_lock(&query->sync);
    bool is_running = query->sync.holders > 1;
    state_sync_unlock(&query->sync);
    if (is_running) {
        return SPAN_NONE;
    }
    return query->result.overflowed ? SPAN("{\"error\":\"the answer is too large\"}\n")
                                    : buf_span(&query->result);
}
