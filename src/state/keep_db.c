/* SPDX-License-Identifier: Apache-2.0 */
/* keep_db.c - see keep_db.h. */
#include "state/keep_db.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sqlite3.h>

#include "base/arena.h"
#include "base/ascii.h"
#include "base/hash.h"

#define APPLICATION_ID 0x4d504b50 /* "MPKP" */
#define KEY_DIGITS     16u

/* Further files are opened in turn. */
#define OPEN_FILES_MAX 16u

/* One task deletes at most so many blocks, and returns at most so many pages of 16 KiB to the file system. */
#define DELETE_COUNT_MAX 512
#define VACUUM_PAGES_MAX 1024

/* Free pages stay for new blocks while they are fewer than this, or than the pages in use. */
#define FREE_PAGES_MAX 64

static const char settings[] = "PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL;"
                               "PRAGMA cache_size = -512; PRAGMA temp_store = MEMORY;"
                               "PRAGMA secure_delete = OFF; PRAGMA journal_size_limit = 4194304;"
                               "PRAGMA wal_autocheckpoint = 256";

static const char schema[] =
    "PRAGMA page_size = 16384; PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL; BEGIN;"
    "CREATE TABLE summary(id INTEGER PRIMARY KEY, checksum INTEGER, bytes BLOB);"
    "CREATE TABLE blocks(id INTEGER PRIMARY KEY, checksum INTEGER, bytes BLOB);"
    "PRAGMA application_id = %d; PRAGMA user_version = %d; COMMIT";

struct keep_file {
    uint64_t key;
    sqlite3 *handle; /* NULL: the slot is free */
    bool has_tables;
};

struct keep_db {
    char folder[PATH_MAX - 32];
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
    (void)snprintf(path.text, sizeof(path.text), "%s/%016" PRIx64 ".db%s", db->folder, key, suffix);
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

/* SQLite gives the journal the mode of its file. */
static bool
create_private(struct keep_db *db, uint64_t key)
{
    const struct path path = path_of(db, key, "");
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
    file = file != NULL ? file : &db->files[db->next_slot++ % OPEN_FILES_MAX];
    close_file(file);
    file->key = key;
    db->is_damaged = false;
    if (!create_private(db, key) ||
        !succeeded(db, file,
            sqlite3_open_v2(path_of(db, key, "").text, &file->handle,
                SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL)) ||
        !execute(db, file, settings) || !check_version(db, file)) {
        close_file(file);
        return NULL;
    }
    return file;
}

/* The journal goes first, so that it never meets a new file. */
static bool
erase(struct keep_db *db, uint64_t key)
{
    static const char *const suffixes[] = { "-wal", "-journal", "" };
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

/* ---- Writing ---- */

static bool
put_rows(struct keep_db *db, const struct keep_file *file, const char *sql,
    const struct store_block *rows, uint32_t count)
{
    sqlite3_stmt *statement = NULL;
    bool done = count == 0 || prepare(db, file, sql, &statement);
    for (uint32_t i = 0; done && i < count; i++) {
        (void)sqlite3_bind_int64(statement, 1, (int64_t)rows[i].end);
        (void)sqlite3_bind_int64(statement, 2, checksum_of(file->key, rows[i].end, rows[i].bytes));
        done = succeeded(db, file,
                   sqlite3_bind_blob64(
                       statement, 3, rows[i].bytes.data, rows[i].bytes.size, SQLITE_STATIC)) &&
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
    if (free_pages < FREE_PAGES_MAX || free_pages < pages - free_pages) {
        return true;
    }
    db->result.has_garbage = true;
    (void)snprintf(sql, sizeof(sql), "PRAGMA incremental_vacuum(%d)", VACUUM_PAGES_MAX);
    return execute(db, file, sql);
}

/* One transaction: the summary, and perhaps the blocks and the deletion. */
static bool
commit(struct keep_db *db, const struct keep_file *file, const struct store_task *task, bool adds,
    bool deletes)
{
    const struct store_block summary = { 0, task->summary };
    bool done = execute(db, file, "BEGIN IMMEDIATE") &&
                put_rows(db, file, "REPLACE INTO summary VALUES (?, ?, ?)", &summary, 1) &&
                put_rows(db, file, "REPLACE INTO blocks VALUES (?, ?, ?)", task->blocks,
                    adds ? task->block_count : 0) &&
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
    char sql[sizeof(schema) + 32];
    if (!file->has_tables) {
        (void)snprintf(sql, sizeof(sql), schema, APPLICATION_ID, KEEP_DB_VERSION);
        file->has_tables = execute(db, file, sql);
    }
    if (!file->has_tables) {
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

/* ---- The interface ---- */

const struct store_result *
keep_db_run(struct keep_db *db, const struct store_task *task)
{
    struct store_result *result = &db->result;
    arena_destroy(&db->read_memory);
    *result = (struct store_result){ .blocks = db->read_blocks };
    result->is_erased = task->erases && erase(db, task->key);
    if (task->erases != result->is_erased || (task->summary.size == 0 && task->read_size == 0)) {
        return result;
    }
    struct keep_file *file = open_file(db, task->key);
    if (file == NULL) {
        result->is_read = task->read_size > 0 && db->is_damaged;
        return result;
    }
    result->is_written = task->summary.size > 0 && write_task(db, file, task);
    result->is_read = task->read_size > 0 && read_task(db, file, task);
    /* The next attempt notices a disk that has become writable. */
    if (result->fault.text[0] != '\0') {
        close_file(file);
    }
    return result;
}

/* false: db->result.fault says why. */
static bool
list_file(struct keep_db *db, uint64_t key, keep_db_found *found, void *owner)
{
    sqlite3_stmt *statement = NULL;
    struct keep_file *file = open_file(db, key);
    int code = SQLITE_DONE;
    bool is_read = file != NULL &&
                   (!file->has_tables ||
                       (prepare(db, file, "SELECT id, checksum, bytes FROM summary", &statement) &&
                           succeeded(db, file, code = sqlite3_step(statement))));
    const struct span summary =
        is_read && code == SQLITE_ROW ? intact_bytes(statement, key) : SPAN_NONE;
    /* A process may have ended before the first summary. */
    bool is_blank = is_read && code == SQLITE_DONE;
    bool is_taken =
        is_blank || (!db->is_newer && (found(owner, key, summary) || fail(db, key, "no memory")));
    (void)sqlite3_finalize(statement);
    if (is_taken && summary.size == 0) {
        (void)erase(db, key);
    }
    return is_taken;
}

bool
keep_db_list(struct keep_db *db, keep_db_found *found, void *owner, struct reason *reason)
{
    DIR *folder = opendir(db->folder);
    const struct dirent *entry;
    bool done = true;
    while (done && folder != NULL && (entry = readdir(folder)) != NULL) {
        const struct span name = span_from_text(entry->d_name);
        uint64_t key;
        db->result.fault.text[0] = '\0';
        if (name.size > KEY_DIGITS && span_is(span_after(name, KEY_DIGITS), ".db") &&
            ascii_read_hex(span_part(name, 0, KEY_DIGITS), &key) &&
            !list_file(db, key, found, owner)) {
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
    for (size_t i = 0; i < COUNT_OF(db->files); i++) {
        close_file(&db->files[i]);
    }
    arena_destroy(&db->read_memory);
    free(db);
}
