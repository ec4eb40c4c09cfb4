/* SPDX-License-Identifier: Apache-2.0 */
/* keep_db.c - see keep_db.h. */
#include "state/keep_db.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sqlite3.h>

#include "base/arena.h"
#include "base/ascii.h"
#include "base/hash.h"
#include "base/instant.h"
#include "state/row_salvage.h"

#define APPLICATION_ID 0x4d504b50 /* "MPKP" */
#define KEY_DIGITS     16u
#define FILE_PAGE_SIZE 16384u

/* Above a block with the largest publication. */
#define ROW_SIZE_MAX ((size_t)32 * 1024 * 1024)

/* A file that is rebuilt commits after this many rows, so that its WAL stays short. */
#define REBUILD_BATCH_COUNT 256u

/* A larger file is rebuilt only at a start, since all backlogs wait for the store meanwhile. */
#define REBUILT_SIZE_MAX ((off_t)1024 * 1024 * 1024)

/* The suffix of a file that is being rebuilt. */
#define REBUILT ".new"

/* Further files are opened in turn. The journal keeps the first slot. */
#define OPEN_FILES_MAX 16u

/* One task deletes at most so many blocks, and returns at most so many pages of 16 KiB to the file system. */
#define DELETE_COUNT_MAX 512
#define VACUUM_PAGES_MAX 1024

/*
 * Free pages stay for new blocks while they are fewer than this, or than so many times the pages in use. Shrinking copies the pages
 * in use, which would halve the speed of a backlog that catches up.
 */
#define FREE_PAGES_MAX  64
#define FREE_FACTOR_MAX 15

static const char settings[] = "PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL;"
                               "PRAGMA cache_size = -512; PRAGMA temp_store = MEMORY;"
                               "PRAGMA secure_delete = OFF; PRAGMA journal_size_limit = 4194304;"
                               "PRAGMA wal_autocheckpoint = 64";

/* The last block of each write has a copy of the summary, which replaces a damaged one. */
static const char schema[] =
    "PRAGMA page_size = %u; PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL; BEGIN;"
    "CREATE TABLE summary(id INTEGER PRIMARY KEY, checksum INTEGER, bytes BLOB);"
    "CREATE TABLE blocks(id INTEGER PRIMARY KEY, checksum INTEGER, bytes BLOB,"
    " summary_checksum INTEGER, summary BLOB);"
    "PRAGMA application_id = %d; PRAGMA user_version = %d; COMMIT";

struct keep_file {
    uint64_t key;
    sqlite3 *handle; /* NULL: the slot is free */
    bool has_tables;
};

struct keep_db {
    char folder[PATH_MAX - 80];
    struct keep_file files[OPEN_FILES_MAX];
    uint32_t next_slot;
    struct mem mem;
    struct arena read_memory;
    struct store_block read_blocks[STORE_BLOCKS_MAX];
    struct store_result result;
    bool is_damaged; /* the last fault is damage of the file */
    bool is_newer;   /* a file is of a newer version */
};

struct path {
    char text[PATH_MAX];
};

static struct path
path_of(const struct keep_db *db, uint64_t key, const char *suffix)
{
    struct path path;
    char name[KEY_DIGITS + sizeof(".db")] = KEEP_DB_JOURNAL;
    if (key != STORE_JOURNAL_KEY) {
        (void)snprintf(name, sizeof(name), "%016" PRIx64 ".db", key);
    }
    (void)snprintf(path.text, sizeof(path.text), "%s/%s%s", db->folder, name, suffix);
    return path;
}

/* It covers the row's place too, since damage can move a row. */
static int64_t
checksum_of(uint64_t key, uint64_t id, struct span bytes)
{
    return (int64_t)hash_bytes(&(struct hash_key){ key, id }, bytes);
}

/* ---- Faults and statements ---- */

/* The first fault of a task is reported. */
static bool
fail(struct keep_db *db, uint64_t key, const char *what)
{
    if (db->result.fault.text[0] == '\0') {
        reason_set(&db->result.fault, "%s: %s", path_of(db, key, "").text, what);
    }
    return false;
}

static bool
succeeded(struct keep_db *db, const struct keep_file *file, int code)
{
    if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) {
        return true;
    }
    struct reason what;
    int error = sqlite3_system_errno(file->handle);
    db->is_damaged = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR;
    reason_set(&what, "%s", sqlite3_errmsg(file->handle));
    if ((code == SQLITE_IOERR || code == SQLITE_CANTOPEN) && error != 0) {
        reason_add(&what, " (%s)", strerror(error));
    }
    return fail(db, file->key, what.text);
}

static bool
execute(struct keep_db *db, const struct keep_file *file, const char *sql)
{
    return succeeded(db, file, sqlite3_exec(file->handle, sql, NULL, NULL, NULL));
}

static bool
prepare(struct keep_db *db, const struct keep_file *file, const char *sql, sqlite3_stmt **statement)
{
    return succeeded(db, file, sqlite3_prepare_v2(file->handle, sql, -1, statement, NULL));
}

static bool
read_number(struct keep_db *db, const struct keep_file *file, const char *sql, int64_t *number)
{
    sqlite3_stmt *statement = NULL;
    bool done = prepare(db, file, sql, &statement) && succeeded(db, file, sqlite3_step(statement));
    *number = done ? sqlite3_column_int64(statement, 0) : 0;
    (void)sqlite3_finalize(statement);
    return done;
}

/* ---- Files ---- */

static void
close_file(struct keep_file *file)
{
    (void)sqlite3_close(file->handle);
    file->handle = NULL;
}

/* NULL: it is not open. */
static struct keep_file *
find_file(struct keep_db *db, uint64_t key)
{
    for (size_t i = 0; i < COUNT_OF(db->files); i++) {
        if (db->files[i].handle != NULL && db->files[i].key == key) {
            return &db->files[i];
        }
    }
    return NULL;
}

static bool
sync_folder(const char *path)
{
    int descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool done = descriptor >= 0 && fsync(descriptor) == 0;
    return descriptor >= 0 && close(descriptor) == 0 && done;
}

/* SQLite gives the WAL the mode of its file. */
static bool
create_private(struct keep_db *db, uint64_t key, const char *suffix)
{
    const struct path path = path_of(db, key, suffix);
    struct path parent;
    if (access(path.text, F_OK) == 0) {
        return true;
    }
    (void)snprintf(parent.text, sizeof(parent.text), "%s/..", db->folder);
    bool has_folder = mkdir(db->folder, 0700) == 0 ? sync_folder(parent.text) : errno == EEXIST;
    int descriptor = has_folder ? open(path.text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    return (descriptor >= 0 && close(descriptor) == 0 && sync_folder(db->folder)) ||
           fail(db, key, strerror(errno));
}

static bool
check_version(struct keep_db *db, struct keep_file *file)
{
    int64_t application = 0;
    int64_t version = 0;
    if (!read_number(db, file, "PRAGMA application_id", &application) ||
        !read_number(db, file, "PRAGMA user_version", &version)) {
        return false;
    }
    file->has_tables = application != 0 || version != 0;
    if (application == APPLICATION_ID && version > KEEP_DB_VERSION) {
        db->is_newer = true;
        return fail(db, file->key, "it is of a newer mpreg-bridge");
    }
    db->is_damaged = file->has_tables && (application != APPLICATION_ID || version < 1);
    return !db->is_damaged || fail(db, file->key, "it is not a backlog of mpreg-bridge");
}

/* false: reported, and the file is closed. */
static bool
connect_file(struct keep_db *db, struct keep_file *file, const char *suffix)
{
    db->is_damaged = false;
    if (!create_private(db, file->key, suffix) ||
        !succeeded(db, file,
            sqlite3_open_v2(path_of(db, file->key, suffix).text, &file->handle,
                SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL)) ||
        !execute(db, file, settings) || !check_version(db, file)) {
        close_file(file);
    }
    return file->handle != NULL;
}

/* NULL: reported. */
static struct keep_file *
open_file(struct keep_db *db, uint64_t key)
{
    struct keep_file *file = find_file(db, key);
    int has_moved = 0;
    if (file != NULL) {
        (void)sqlite3_file_control(file->handle, "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
        if (has_moved == 0) {
            return file;
        }
    }
    if (file == NULL) {
        file =
            &db->files[key == STORE_JOURNAL_KEY ? 0 : 1 + db->next_slot++ % (OPEN_FILES_MAX - 1)];
    }
    close_file(file);
    file->key = key;
    return connect_file(db, file, "") ? file : NULL;
}

/* The WAL goes first, so that it never meets a new file. */
static bool
erase(struct keep_db *db, uint64_t key)
{
    static const char *const suffixes[] = { (REBUILT "-wal"), REBUILT, "-wal", "-journal", "" };
    struct keep_file *file = find_file(db, key);
    if (file != NULL) {
        (void)sqlite3_db_config(file->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
        close_file(file);
    }
    for (size_t i = 0; i < COUNT_OF(suffixes); i++) {
        if (unlink(path_of(db, key, suffixes[i]).text) != 0 && errno != ENOENT) {
            return fail(db, key, strerror(errno));
        }
    }
    return true;
}

/* Rename a file that cannot be used now, since it may be readable later. true also if there is none. */
static bool
set_aside(struct keep_db *db, uint64_t key)
{
    char suffix[32];
    char journal_suffix[40];
    (void)snprintf(suffix, sizeof(suffix), ".aside-%" PRIu32, (uint32_t)time(NULL));
    (void)snprintf(journal_suffix, sizeof(journal_suffix), "%s-wal", suffix);
    if (find_file(db, key) != NULL) {
        close_file(find_file(db, key));
    }
    if (rename(path_of(db, key, "").text, path_of(db, key, suffix).text) != 0) {
        return errno == ENOENT || fail(db, key, strerror(errno));
    }
    (void)rename(path_of(db, key, "-wal").text, path_of(db, key, journal_suffix).text);
    (void)fail(db, key, "the start has not read it");
    reason_add(&db->result.fault, "; it now has the suffix %s", suffix);
    return true;
}

/* ---- Writing ---- */

static bool
ensure_tables(struct keep_db *db, struct keep_file *file)
{
    char sql[sizeof(schema) + 32];
    if (!file->has_tables) {
        (void)snprintf(sql, sizeof(sql), schema, FILE_PAGE_SIZE, APPLICATION_ID, KEEP_DB_VERSION);
        file->has_tables = execute(db, file, sql);
    }
    return file->has_tables;
}

/* Bind the checksum as the parameter `index`, and the bytes as the next one. Returns SQLite's code. */
static int
bind_bytes(sqlite3_stmt *statement, int index, uint64_t key, struct store_block row)
{
    (void)sqlite3_bind_int64(statement, index, checksum_of(key, row.end, row.bytes));
    return sqlite3_bind_blob64(statement, index + 1, row.bytes.data, row.bytes.size, SQLITE_STATIC);
}

static bool
put_summary(struct keep_db *db, const struct keep_file *file, struct span summary)
{
    sqlite3_stmt *statement = NULL;
    bool done = prepare(db, file, "REPLACE INTO summary VALUES (0, ?, ?)", &statement) &&
                succeeded(db, file,
                    bind_bytes(statement, 1, file->key, (struct store_block){ 0, summary })) &&
                succeeded(db, file, sqlite3_step(statement));
    (void)sqlite3_finalize(statement);
    return done;
}

/* `summary` may be empty. */
static bool
put_blocks(struct keep_db *db, const struct keep_file *file, const struct store_block *blocks,
    uint32_t count, struct span summary)
{
    sqlite3_stmt *statement = NULL;
    bool done =
        count == 0 || prepare(db, file, "REPLACE INTO blocks VALUES (?, ?, ?, ?, ?)", &statement);
    for (uint32_t i = 0; done && i < count; i++) {
        (void)sqlite3_bind_int64(statement, 1, (int64_t)blocks[i].end);
        if (i + 1 == count && summary.size > 0) {
            (void)bind_bytes(statement, 4, file->key, (struct store_block){ 0, summary });
        }
        done = succeeded(db, file, bind_bytes(statement, 2, file->key, blocks[i])) &&
               succeeded(db, file, sqlite3_step(statement));
        (void)sqlite3_reset(statement);
    }
    (void)sqlite3_finalize(statement);
    return done;
}

static bool
delete_blocks(struct keep_db *db, const struct keep_file *file, uint64_t first)
{
    char sql[160];
    int64_t free_pages = 0;
    int64_t pages = 0;
    (void)snprintf(sql, sizeof(sql),
        "DELETE FROM blocks WHERE id IN (SELECT id FROM blocks WHERE id <= %" PRId64
        " ORDER BY id LIMIT %d)",
        (int64_t)first, DELETE_COUNT_MAX);
    if (!execute(db, file, sql)) {
        return false;
    }
    db->result.has_garbage = sqlite3_changes(file->handle) == DELETE_COUNT_MAX;
    if (!read_number(db, file, "PRAGMA freelist_count", &free_pages) ||
        !read_number(db, file, "PRAGMA page_count", &pages)) {
        return false;
    }
    if (free_pages < FREE_PAGES_MAX || free_pages < FREE_FACTOR_MAX * (pages - free_pages)) {
        return true;
    }
    db->result.has_garbage = true;
    (void)snprintf(sql, sizeof(sql), "PRAGMA incremental_vacuum(%d)", VACUUM_PAGES_MAX);
    return execute(db, file, sql);
}

/* One transaction with the blocks, the deletion, or both. The summary goes with the blocks, since a start takes what follows it from the journal. */
static bool
commit(struct keep_db *db, const struct keep_file *file, const struct store_task *task, bool adds,
    bool deletes)
{
    bool done = execute(db, file, "BEGIN IMMEDIATE") &&
                ((!adds && task->block_count > 0) || put_summary(db, file, task->summary)) &&
                put_blocks(db, file, task->blocks, adds ? task->block_count : 0, task->summary) &&
                (!deletes || delete_blocks(db, file, task->first)) && execute(db, file, "COMMIT");
    if (!done) {
        (void)sqlite3_exec(file->handle, "ROLLBACK", NULL, NULL, NULL);
        db->result.has_garbage = false;
    }
    return done;
}

static bool
write_task(struct keep_db *db, struct keep_file *file, const struct store_task *task)
{
    if (!ensure_tables(db, file)) {
        return false;
    }
    if (commit(db, file, task, true, true)) {
        /* The file shrinks only at a checkpoint, and a quiet stream would not reach the next one. */
        if (db->result.has_garbage) {
            (void)sqlite3_wal_checkpoint_v2(
                file->handle, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
        }
        return true;
    }
    /* A damaged old block cannot be deleted, but new ones can be added. On a full disk it is the other way round. */
    bool adds = db->is_damaged;
    return commit(db, file, task, adds, !adds) && adds;
}

/* ---- Reading ---- */

/* The bytes of the statement's row, which has id, checksum and bytes. Empty: they are damaged. */
static struct span
intact_bytes(sqlite3_stmt *statement, uint64_t key)
{
    const void *data = sqlite3_column_blob(statement, 2);
    const struct span bytes =
        data == NULL ? SPAN_NONE : span_from(data, (size_t)sqlite3_column_bytes(statement, 2));
    uint64_t id = (uint64_t)sqlite3_column_int64(statement, 0);
    return checksum_of(key, id, bytes) == sqlite3_column_int64(statement, 1) ? bytes : SPAN_NONE;
}

/* Read the blocks after *from, which follows the rows. Returns SQLite's code; SQLITE_ROW: the result is full. */
static int
read_rows(
    struct keep_db *db, sqlite3_stmt *statement, const struct store_task *task, uint64_t *from)
{
    struct store_result *result = &db->result;
    int code;
    (void)sqlite3_reset(statement);
    (void)sqlite3_bind_int64(statement, 1, (int64_t)*from);
    (void)sqlite3_bind_int64(statement, 2, (int64_t)task->read_until);
    while ((code = sqlite3_step(statement)) == SQLITE_ROW) {
        const struct span bytes = intact_bytes(statement, task->key);
        if (bytes.size == 0) {
            (void)fail(db, task->key, "a block does not match its checksum");
            continue;
        }
        struct store_block *block = &db->read_blocks[result->block_count];
        block->end = (uint64_t)sqlite3_column_int64(statement, 0);
        block->bytes = arena_copy(&db->read_memory, bytes);
        if (block->bytes.data == NULL) {
            return SQLITE_NOMEM;
        }
        *from = block->end;
        if (++result->block_count == STORE_BLOCKS_MAX ||
            arena_used(&db->read_memory) >= task->read_size) {
            break;
        }
    }
    return code;
}

static bool
read_task(struct keep_db *db, const struct keep_file *file, const struct store_task *task)
{
    sqlite3_stmt *statement = NULL;
    uint64_t from = task->read_from;
    if (!file->has_tables) {
        return true;
    }
    if (!prepare(db, file,
            "SELECT id, checksum, bytes FROM blocks WHERE id > ? AND id <= ? ORDER BY id",
            &statement)) {
        return db->is_damaged;
    }
    int code = read_rows(db, statement, task, &from);
    /* A damaged page ends a scan. The steps beyond it grow slowly, so that few intact blocks are missed. */
    while (!succeeded(db, file, code) && code == SQLITE_CORRUPT && db->result.block_count == 0 &&
           from < task->read_until) {
        from += 1 + (from - task->read_from) / 16;
        code = read_rows(db, statement, task, &from);
    }
    (void)sqlite3_finalize(statement);
    return code == SQLITE_DONE || code == SQLITE_CORRUPT || db->result.block_count > 0;
}

/* ---- Rebuilding a file that SQLite cannot use ---- */

struct rebuilding {
    struct keep_db *db;
    struct keep_file file;
    uint64_t row_count;
    uint64_t
        summary_rank; /* of the summary that is written: the id of its block, or UINT64_MAX for the original */
};

/* The bytes after the row's checksum in this column. Empty: they do not match. */
static struct span
salvaged_bytes(const struct salvaged_row *row, size_t column, uint64_t key, uint64_t id)
{
    const struct span bytes = row->blobs[column + 1];
    return checksum_of(key, id, bytes) == row->numbers[column] ? bytes : SPAN_NONE;
}

static bool
copy_row(void *owner, const struct salvaged_row *row)
{
    struct rebuilding *rebuilding = owner;
    struct keep_db *db = rebuilding->db;
    const struct keep_file *file = &rebuilding->file;
    const struct store_block block = { row->id, salvaged_bytes(row, 1, file->key, row->id) };
    const struct span summary = row->id == 0 ? block.bytes : salvaged_bytes(row, 3, file->key, 0);
    uint64_t rank = row->id == 0 ? UINT64_MAX : row->id;
    if (block.bytes.size == 0) {
        return true;
    }
    if (summary.size > 0 && rank > rebuilding->summary_rank) {
        rebuilding->summary_rank = rank;
        if (!put_summary(db, file, summary)) {
            return false;
        }
    }
    return put_blocks(db, file, &block, row->id != 0, summary) &&
           (++rebuilding->row_count % REBUILD_BATCH_COUNT != 0 ||
               execute(db, file, "COMMIT; BEGIN"));
}

/* Replace the file by one with its intact rows. false: the disk has failed, and the file is as it was. */
static bool
rebuild(struct keep_db *db, uint64_t key)
{
    struct rebuilding rebuilding = { db, .file.key = key };
    struct keep_file *file = &rebuilding.file;
    const struct path path = path_of(db, key, "");
    const struct path rebuilt = path_of(db, key, REBUILT);
    if (find_file(db, key) != NULL) {
        close_file(find_file(db, key));
    }
    (void)unlink(path_of(db, key, REBUILT "-wal").text);
    (void)unlink(rebuilt.text);
    int descriptor = open(path.text, O_RDONLY | O_CLOEXEC);
    bool done = descriptor >= 0 && connect_file(db, file, REBUILT) && ensure_tables(db, file) &&
                execute(db, file, "BEGIN") &&
                row_salvage(descriptor, FILE_PAGE_SIZE, ROW_SIZE_MAX, copy_row, &rebuilding) &&
                execute(db, file, "COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
    close_file(file);
    if (descriptor >= 0) {
        (void)close(descriptor);
    }
    done = done && (unlink(path_of(db, key, "-wal").text) == 0 || errno == ENOENT) &&
           rename(rebuilt.text, path.text) == 0 && sync_folder(db->folder);
    (void)unlink(rebuilt.text);
    return done;
}

/* ---- The interface ---- */

/* Do the parts of the task that are left. true: damage has made one of them fail as a whole. */
static bool
attempt(struct keep_db *db, const struct store_task *task)
{
    struct store_result *result = &db->result;
    struct keep_file *file = open_file(db, task->key);
    if (file == NULL) {
        result->is_read = result->is_read || (task->read_size > 0 && db->is_damaged);
        return db->is_damaged;
    }
    bool is_broken = false;
    if (task->summary.size > 0 && !result->is_written) {
        result->is_written = write_task(db, file, task);
        is_broken = !result->is_written && db->is_damaged;
    }
    if (task->read_size > 0 && result->block_count == 0) {
        db->is_damaged = false;
        result->is_read = read_task(db, file, task);
        is_broken = is_broken || (result->block_count == 0 && db->is_damaged);
    }
    /* The next attempt notices a disk that has become writable. */
    if (result->fault.text[0] != '\0') {
        close_file(file);
    }
    return is_broken;
}

static bool
is_small(const struct keep_db *db, uint64_t key)
{
    struct stat status;
    return stat(path_of(db, key, "").text, &status) == 0 && status.st_size <= REBUILT_SIZE_MAX;
}

static uint64_t
monotonic_ns(void)
{
    struct timespec now = { .tv_sec = 0 };
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * SEC_NS + (uint64_t)now.tv_nsec;
}

const struct store_result *
keep_db_run(struct keep_db *db, const struct store_task *task)
{
    struct store_result *result = &db->result;
    arena_destroy(&db->read_memory);
    *result = (struct store_result){ .blocks = db->read_blocks };
    result->is_erased =
        task->erases && (!task->sets_aside || set_aside(db, task->key)) && erase(db, task->key);
    if (task->erases != result->is_erased || (task->summary.size == 0 && task->read_size == 0)) {
        return result;
    }
    uint64_t began_ns = monotonic_ns();
    if (attempt(db, task) &&
        ((is_small(db, task->key) && rebuild(db, task->key)) || set_aside(db, task->key))) {
        (void)attempt(db, task);
    }
    result->took_ns = monotonic_ns() - began_ns;
    return result;
}

/* *summary is empty if the file has none yet, and lives until the next task. false: reported. */
static bool
read_summary(struct keep_db *db, uint64_t key, struct span *summary)
{
    sqlite3_stmt *statement = NULL;
    const struct keep_file *file = open_file(db, key);
    int code = SQLITE_DONE;
    bool is_read = file != NULL &&
                   (!file->has_tables ||
                       (prepare(db, file, "SELECT id, checksum, bytes FROM summary", &statement) &&
                           succeeded(db, file, code = sqlite3_step(statement))));
    *summary = SPAN_NONE;
    if (is_read && code == SQLITE_ROW) {
        const struct span bytes = intact_bytes(statement, key);
        db->is_damaged = bytes.size == 0;
        *summary = arena_copy(&db->read_memory, bytes);
        is_read =
            summary->size > 0 ||
            fail(db, key, db->is_damaged ? "the summary does not match its checksum" : "no memory");
    }
    (void)sqlite3_finalize(statement);
    return is_read;
}

/* false: db->result.fault says why. */
static bool
list_file(struct keep_db *db, uint64_t key, keep_db_found *found, void *owner)
{
    struct span summary;
    arena_destroy(&db->read_memory);
    bool is_read = read_summary(db, key, &summary) ||
                   (db->is_damaged && rebuild(db, key) && read_summary(db, key, &summary));
    if (db->is_newer) {
        return false;
    }
    if (!is_read) {
        (void)set_aside(db, key);
    } else if (summary.size == 0) {
        (void)erase(db, key);
    }
    /* A process may have ended before the first summary. */
    const char *fault = db->result.fault.text[0] == '\0' ? NULL : db->result.fault.text;
    if ((summary.size == 0 && fault == NULL) || found(owner, key, summary, fault)) {
        return true;
    }
    db->result.fault.text[0] = '\0';
    return fail(db, key, "no memory");
}

bool
keep_db_list(struct keep_db *db, keep_db_found *found, void *owner, struct reason *reason)
{
    DIR *folder = opendir(db->folder);
    const struct dirent *entry;
    bool done = true;
    while (done && folder != NULL && (entry = readdir(folder)) != NULL) {
        const struct span name = span_from_text(entry->d_name);
        uint64_t key = STORE_JOURNAL_KEY;
        db->result.fault.text[0] = '\0';
        bool is_backlog = name.size > KEY_DIGITS && span_is(span_after(name, KEY_DIGITS), ".db") &&
                          ascii_read_hex(span_part(name, 0, KEY_DIGITS), &key);
        if ((is_backlog || span_is(name, KEEP_DB_JOURNAL)) && !list_file(db, key, found, owner)) {
            reason_set(reason,
                "%s. The file was not changed. To start without its publications, move it away",
                db->result.fault.text);
            done = false;
        }
    }
    if (folder != NULL) {
        (void)closedir(folder);
    }
    return done;
}

struct keep_db *
keep_db_create(const char *state_directory)
{
    struct keep_db *db = calloc(1, sizeof(*db));
    if (db == NULL || (size_t)snprintf(db->folder, sizeof(db->folder), "%s/" KEEP_DB_FOLDER,
                          state_directory) >= sizeof(db->folder)) {
        free(db);
        return NULL;
    }
    mem_init(&db->mem, SIZE_MAX);
    arena_init(&db->read_memory, &db->mem);
    return db;
}

void
keep_db_free(struct keep_db *db)
{
    if (db == NULL) {
        return;
    }
    /* The journal's WAL is synced, and the next start reads it. A checkpoint would delay the exit by two more syncs. */
    const struct keep_file *journal = find_file(db, STORE_JOURNAL_KEY);
    if (journal != NULL) {
        (void)sqlite3_db_config(journal->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    }
    for (size_t i = 0; i < COUNT_OF(db->files); i++) {
        close_file(&db->files[i]);
    }
    arena_destroy(&db->read_memory);
    free(db);
}
