/* SPDX-License-Identifier: Apache-2.0 */
/* state_db.c - opening, checking, writing and trimming the database. */
#include "state/state_db.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sqlite3.h>

#include "base/sha256.h"
#include "state/state_usage.h"

#define BUSY_MS   1000
#define HOUR_MS   3600000LL
#define TRIMS_MAX 64
#define KEEP_MS   (24 * HOUR_MS * STATE_KEEP_DAYS)

struct path {
    char text[PATH_MAX];
};

static struct path
path_of(const struct state_db *db, const char *suffix)
{
    struct path path;
    (void)snprintf(path.text, sizeof(path.text), "%s/" STATE_FILE_NAME "%s", db->directory, suffix);
    return path;
}

static bool
has_journal(const struct state_db *db)
{
    struct stat status;
    return stat(path_of(db, "-wal").text, &status) == 0 ? status.st_size > 0 : errno != ENOENT;
}

bool
state_db_exists(const struct state_db *db)
{
    struct stat status;
    return lstat(path_of(db, "").text, &status) == 0 || errno != ENOENT || has_journal(db);
}

bool
state_db_is_in_use(const struct state_db *db)
{
    int folder = open(db->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return false;
    }
    bool is_locked = flock(folder, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    (void)close(folder);
    return is_locked;
}

/* ---- Statements ---- */

static bool
fail(struct state_db *db, const char *what)
{
    reason_set(
        &db->fault, "%s%s: %s", path_of(db, "").text, db->is_damaged ? " is damaged" : "", what);
    return false;
}

static bool
succeeded(struct state_db *db, int code)
{
    if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) {
        return true;
    }
    db->is_damaged = db->is_damaged || code == SQLITE_CORRUPT || code == SQLITE_NOTADB;
    (void)fail(db, sqlite3_errmsg(db->handle));
    if ((code == SQLITE_IOERR || code == SQLITE_CANTOPEN) &&
        sqlite3_system_errno(db->handle) != 0) {
        reason_add(&db->fault, " (%s)", strerror(sqlite3_system_errno(db->handle)));
    }
    return false;
}

static PRINTF(2) bool execute(struct state_db *db, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *sql = sqlite3_vmprintf(format, arguments);
    va_end(arguments);
    bool done = sql == NULL ? fail(db, "no memory")
                            : succeeded(db, sqlite3_exec(db->handle, sql, NULL, NULL, NULL));
    sqlite3_free(sql);
    return done;
}

static bool
read_number(struct state_db *db, const char *sql, int64_t *number)
{
    sqlite3_stmt *statement = NULL;
    bool done = succeeded(db, sqlite3_prepare_v2(db->handle, sql, -1, &statement, NULL)) &&
                succeeded(db, sqlite3_step(statement));
    *number = done ? sqlite3_column_int64(statement, 0) : 0;
    (void)sqlite3_finalize(statement);
    return done;
}

static int
bind_value(sqlite3_stmt *statement, int position, const struct state_value *value)
{
    const char *bytes = value->bytes.size == 0 ? "" : (const char *)value->bytes.data;
    switch (value->type) {
    case STATE_TYPE_TEXT:
        return sqlite3_bind_text(statement, position, bytes, (int)value->bytes.size, SQLITE_STATIC);
    case STATE_TYPE_BLOB:
        return sqlite3_bind_blob(statement, position, bytes, (int)value->bytes.size, SQLITE_STATIC);
    case STATE_TYPE_NUMBER:
        break;
    }
    return sqlite3_bind_int64(statement, position, value->number);
}

static void
deliver_row(sqlite3_stmt *statement, state_row *row, void *owner)
{
    struct state_value columns[STATE_VALUES_MAX];
    for (int i = 0; i < sqlite3_column_count(statement); i++) {
        if (sqlite3_column_type(statement, i) == SQLITE_INTEGER) {
            columns[i] = STATE_NUMBER(sqlite3_column_int64(statement, i));
        } else {
            const void *bytes = sqlite3_column_blob(statement, i);
            columns[i] = STATE_BLOB(
                bytes == NULL ? SPAN("")
                              : span_from(bytes, (size_t)sqlite3_column_bytes(statement, i)));
        }
    }
    row(owner, columns);
}

bool
state_db_run(struct state_db *db, const struct state_command *command, state_row *row, void *owner)
{
    sqlite3_stmt **statement = &db->prepared[command->statement];
    if (command->statement == STATE_GET_STREAM_USAGE && !state_usage_has_streams(db->handle)) {
        return true;
    }
    /* The first write adds this table. Releases before 0.8.0 ignore it. */
    if (command->statement == STATE_GET_STABILITY &&
        sqlite3_exec(db->handle, "SELECT 1 FROM stability LIMIT 0", NULL, NULL, NULL) ==
            SQLITE_ERROR) {
        return true;
    }
    int code =
        command->statement == STATE_QUERY_USAGE
            ? state_usage_sum(db->handle, command->values[0].number, command->values[6].number)
            : SQLITE_OK;
    if (code == SQLITE_OK && *statement == NULL) {
        code = sqlite3_prepare_v2(
            db->handle, state_statements[command->statement], -1, statement, NULL);
    }
    for (int i = 0; code == SQLITE_OK && i < command->count; i++) {
        code = bind_value(*statement, i + 1, &command->values[i]);
    }
    while (code == SQLITE_OK || code == SQLITE_ROW) {
        code = sqlite3_step(*statement);
        if (code == SQLITE_ROW && row != NULL) {
            deliver_row(*statement, row, owner);
        }
    }
    bool done = succeeded(db, code);
    (void)sqlite3_reset(*statement);
    return done;
}

/* ---- Opening ---- */

static void
sql_sha256(sqlite3_context *context, int count, sqlite3_value **arguments)
{
    (void)count;
    char digest[SHA256_TEXT_SIZE];
    const void *bytes = sqlite3_value_blob(arguments[0]);
    sha256_write(span_from(bytes, (size_t)sqlite3_value_bytes(arguments[0])), digest);
    sqlite3_result_text(context, digest, SHA256_TEXT_SIZE, SQLITE_TRANSIENT);
}

static int
is_cancelled(void *flag)
{
    return flag != NULL && atomic_load((atomic_bool *)flag);
}

/* Closing writes nothing: it may follow the discovery of damage. */
static bool
open_file(struct state_db *db, const char *path, const char *parameters)
{
    sqlite3_str *text = sqlite3_str_new(NULL);
    sqlite3_str_appendall(text, "file:");
    for (size_t i = 0; path[i] != '\0'; i++) {
        sqlite3_str_appendf(text, "%%%02x", (uint8_t)path[i]);
    }
    sqlite3_str_appendf(text, "?%s", parameters);
    char *uri = sqlite3_str_finish(text);
    if (uri == NULL) {
        return fail(db, "no memory");
    }
    int code = sqlite3_open_v2(
        uri, &db->handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, NULL);
    sqlite3_free(uri);
    if (code == SQLITE_OK) {
        sqlite3_progress_handler(db->handle, 10000, is_cancelled, db->is_cancelled);
    }
    return succeeded(db, code) && succeeded(db, state_usage_define(db->handle)) &&
           succeeded(db, sqlite3_busy_timeout(db->handle, BUSY_MS)) &&
           succeeded(
               db, sqlite3_db_config(db->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL)) &&
           succeeded(db, sqlite3_create_function(db->handle, "sha256", 1,
                             SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL, sql_sha256, NULL, NULL));
}

/* Permissions do not matter to a file that is mapped already. */
bool
state_db_check_index(struct state_db *db)
{
    return access(path_of(db, "-shm").text, W_OK) == 0 || errno == ENOENT || errno == EACCES ||
           fail(db, strerror(errno));
}

void
state_db_close(struct state_db *db)
{
    for (size_t i = 0; i < STATE_STATEMENT_COUNT; i++) {
        (void)sqlite3_finalize(db->prepared[i]);
        db->prepared[i] = NULL;
    }
    (void)sqlite3_close(db->handle);
    db->handle = NULL;
}

static bool
sync_path(const char *path, int flags)
{
    int descriptor = open(path, flags | O_CLOEXEC, 0600);
    if (descriptor < 0) {
        return false;
    }
    bool done = fsync(descriptor) == 0;
    return close(descriptor) == 0 && done;
}

static bool
create_tables(struct state_db *db)
{
    return execute(db,
        "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN; %s"
        "PRAGMA application_id = %d; PRAGMA user_version = %d; COMMIT;"
        "PRAGMA journal_mode = WAL",
        state_schema, STATE_APPLICATION_ID, STATE_SCHEMA_VERSION);
}

bool
state_db_create(struct state_db *db)
{
    const struct path fresh = path_of(db, ".new");
    if (!sync_path(fresh.text, O_WRONLY | O_CREAT | O_TRUNC)) {
        return fail(db, strerror(errno));
    }
    bool done = open_file(db, fresh.text, "mode=rw") && create_tables(db);
    state_db_close(db);
    if (done &&
        (!sync_path(fresh.text, O_WRONLY) || rename(fresh.text, path_of(db, "").text) != 0 ||
            !sync_path(db->directory, O_RDONLY))) {
        return fail(db, strerror(errno));
    }
    return done;
}

static const char first_read[] = "PRAGMA temp_store = MEMORY; SELECT count(*) FROM sqlite_schema";

bool
state_db_open_unlocked(struct state_db *db)
{
    return open_file(db, path_of(db, "").text,
               has_journal(db) ? "mode=ro&vfs=unix-none" : "mode=ro&immutable=1") &&
           execute(db, "PRAGMA locking_mode = EXCLUSIVE; %s", first_read);
}

bool
state_db_open_reader(struct state_db *db)
{
    if (open_file(db, path_of(db, "").text, "mode=ro") && execute(db, "%s", first_read)) {
        return true;
    }
    if (db->is_damaged || sqlite3_errcode(db->handle) == SQLITE_BUSY) {
        return false;
    }
    /* The disk has no room for the journal's index, or is read-only. */
    state_db_close(db);
    return state_db_open_unlocked(db);
}

bool
state_db_open_writer(struct state_db *db, uint64_t size_max)
{
    int64_t page_size = 0;
    return open_file(db, path_of(db, "").text, "mode=rw") &&
           execute(db, "PRAGMA journal_mode = WAL; PRAGMA journal_size_limit = 4194304;"
                       "PRAGMA temp_store = MEMORY; PRAGMA secure_delete = OFF") &&
           succeeded(db, state_usage_migrate(db->handle)) &&
           execute(db, "CREATE TABLE IF NOT EXISTS stability(id INTEGER PRIMARY KEY, item TEXT)") &&
           read_number(db, "PRAGMA page_size", &page_size) &&
           execute(db, "PRAGMA max_page_count = %lld", (long long)size_max / page_size);
}

/* `sql` counts faults. */
static bool
expect_none(struct state_db *db, const char *sql, const char *what)
{
    int64_t count = 0;
    if (!read_number(db, sql, &count)) {
        return false;
    }
    db->is_damaged = count > 0;
    return count == 0 || fail(db, what);
}

bool
state_db_check(struct state_db *db)
{
    int64_t application = 0;
    int64_t version = 0;
    if (!read_number(db, "PRAGMA application_id", &application) ||
        !read_number(db, "PRAGMA user_version", &version)) {
        return false;
    }
    if (application != STATE_APPLICATION_ID || version < 1) {
        db->is_damaged = true;
        return fail(db, "it is empty, or not a database of mpreg-bridge");
    }
    if (version > STATE_SCHEMA_VERSION) {
        db->is_newer = true;
        reason_set(&db->fault,
            "%s has schema version %lld and needs a newer mpreg-bridge; this one knows version %d",
            path_of(db, "").text, (long long)version, STATE_SCHEMA_VERSION);
        return false;
    }
    return expect_none(db, "SELECT count(*) FROM pragma_quick_check WHERE quick_check != 'ok'",
               "it fails SQLite's integrity check") &&
           expect_none(db, "SELECT count(*) FROM settings WHERE checksum != sha256(name || value)",
               "a setting does not match its checksum");
}

/* ---- Copies ---- */

bool
state_db_open_snapshot(struct state_db *db)
{
    return state_db_open_reader(db) && execute(db, "BEGIN") && state_db_check(db);
}

bool
state_db_open_memory(struct state_db *db)
{
    return open_file(db, "", "mode=memory") && create_tables(db);
}

bool
state_db_copy_to_memory(struct state_db *db)
{
    struct state_db copy = { .directory = db->directory };
    bool done = open_file(&copy, "", "mode=memory");
    if (done) {
        sqlite3_backup *backup = sqlite3_backup_init(copy.handle, "main", db->handle, "main");
        done = backup != NULL && sqlite3_backup_step(backup, -1) == SQLITE_DONE;
        done = sqlite3_backup_finish(backup) == SQLITE_OK && done;
    }
    state_db_close(db);
    db->handle = copy.handle;
    return done || fail(db, "it is too large to be copied in memory");
}

bool
state_db_serialize(struct state_db *db, struct buf *out)
{
    sqlite3_int64 size = 0;
    unsigned char *image = sqlite3_serialize(db->handle, "main", &size, 0);
    bool done = image != NULL;
    if (done) {
        buf_add(out, span_from(image, (size_t)size));
    }
    sqlite3_free(image);
    return (done && !out->overflowed) || fail(db, "it is too large to be copied in memory");
}

/* ---- Writing ---- */

bool
state_db_commit(struct state_db *db, const struct state_batch *batch, bool durable)
{
    struct state_command command;
    size_t offset = 0;
    int moved = 0;
    (void)sqlite3_file_control(db->handle, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
    if (moved != 0) {
        db->is_damaged = true;
        return fail(db, "it was removed or replaced while in use");
    }
    bool done =
        execute(db, "PRAGMA synchronous = %s; BEGIN IMMEDIATE", durable ? "FULL" : "NORMAL");
    while (done && state_batch_next(batch, &offset, &command)) {
        done = state_db_run(db, &command, NULL, NULL);
    }
    done = done && execute(db, "COMMIT");
    /* SQLite silently ignores a damaged or missing journal, so a durable change must not stay there. */
    if (done && (durable || db->needs_checkpoint)) {
        db->needs_checkpoint = sqlite3_wal_checkpoint_v2(db->handle, NULL,
                                   SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL) != SQLITE_OK;
    }
    return done;
}

static bool
delete_before(struct state_db *db, int64_t before_ms)
{
    long long hour = before_ms / HOUR_MS * HOUR_MS;
    db->has_uncached_days = true;
    return execute(db,
        "BEGIN IMMEDIATE; DELETE FROM history WHERE at < %lld; DELETE FROM events WHERE at < %lld;"
        "DELETE FROM usage_topics WHERE at < %lld; DELETE FROM usage_streams WHERE at < %lld;"
        "DELETE FROM usage_cache WHERE at < %lld; DELETE FROM usage WHERE at < %lld;"
        "DELETE FROM usage_keys WHERE changes() > 0 AND id NOT IN (SELECT id FROM usage);"
        "DELETE FROM recorded WHERE until <= %lld;"
        "UPDATE OR REPLACE recorded SET since = %lld WHERE since < %lld; COMMIT",
        hour, hour, hour, hour, hour, hour, hour, hour, hour);
}

/* A wrong clock must delete nothing, so a record goes only when the bridge has recorded STATE_KEEP_DAYS since. */
bool
state_db_expire(struct state_db *db, int64_t now_ms)
{
    char sql[320];
    int64_t before_ms = 0;
    (void)snprintf(sql, sizeof(sql),
        "SELECT min(%lld, max(since + later - %lld)) FROM (SELECT since, sum(until - since)"
        " OVER (ORDER BY since DESC) AS later FROM recorded WHERE since <= %lld) WHERE later >= "
        "%lld",
        now_ms - KEEP_MS, KEEP_MS, (long long)now_ms, KEEP_MS);
    return read_number(db, sql, &before_ms) && delete_before(db, before_ms);
}

bool
state_db_cache_day(struct state_db *db, int64_t now_ms)
{
    return execute(db, "PRAGMA synchronous = NORMAL; BEGIN IMMEDIATE") &&
           succeeded(db, state_usage_cache_day(db->handle, now_ms, &db->has_uncached_days)) &&
           execute(db, "COMMIT");
}

/* Audit records give way only while they take more than a quarter of the space. */
static bool
trim_oldest(struct state_db *db, uint64_t size_max)
{
    int64_t audit_size = 0;
    int64_t before_ms = 0;
    if (!read_number(db, "SELECT total(length(record) + length(hash)) FROM audit", &audit_size)) {
        return false;
    }
    if ((uint64_t)audit_size > size_max / 4) {
        return execute(db,
            "BEGIN IMMEDIATE; UPDATE audit_chain SET (base, base_hash) = (SELECT number, hash"
            " FROM audit ORDER BY number LIMIT 1 OFFSET (SELECT count(*) / 16 FROM audit));"
            "DELETE FROM audit WHERE number <= (SELECT base FROM audit_chain); COMMIT");
    }
    /* The cache keeps the histograms of past days, so those of their hours go first. */
    if (!execute(db, "WITH oldest(day) AS (SELECT min(at) FROM usage_days WHERE at >= (SELECT "
                     "min(at) / 86400000"
                     " * 86400000 FROM usage_latency)) DELETE FROM usage_latency"
                     " WHERE at < (SELECT day + 86400000 FROM oldest)")) {
        return false;
    }
    if (sqlite3_changes(db->handle) > 0) {
        return true;
    }
    /* At most two days at once, since a wrong clock may have left records far in the future. */
    return read_number(db,
               "SELECT min(at) + min((max(at) - min(at)) / 16, 172800000) FROM (SELECT at FROM "
               "usage UNION ALL SELECT at FROM usage_topics UNION ALL SELECT at FROM usage_streams"
               " UNION ALL SELECT at FROM history UNION ALL SELECT at FROM events)",
               &before_ms) &&
           delete_before(db, before_ms + HOUR_MS);
}

bool
state_db_make_room(struct state_db *db, uint64_t size_max, int64_t *size)
{
    static const char used[] = "SELECT (page_count - freelist_count) * page_size"
                               " FROM pragma_page_count, pragma_freelist_count, pragma_page_size";
    bool done = read_number(db, used, size);
    for (int i = 0; done && (uint64_t)*size > size_max / 4 * 3 && i < TRIMS_MAX; i++) {
        done = trim_oldest(db, size_max) && read_number(db, used, size);
    }
    return done;
}
