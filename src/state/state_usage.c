/* SPDX-License-Identifier: Apache-2.0 */
/* state_usage.c - GROUP BY would sort all rows in memory, so an SQL function adds each row to a hash table instead. */
#include "state/state_usage.h"

#include <sqlite3.h>

#include "base/arena.h"
#include "base/map.h"
#include "state/latency.h"

#define DAY_MS     "86400000"
#define MEMORY_MAX ((size_t)256 * 1024 * 1024)

/* The numbers of a row: sums, then maxima. */
#define NUMBERS      "calls, failed, refused, args, results, time_us, args_max, result_max, time_max_us"
#define SUM_COUNT    6
#define NUMBER_COUNT 11

/* The last two maxima are of the hours' calls and time. */
#define DAY_NUMBERS  NUMBERS ", hour_calls_max, hour_time_max_us"
#define HOUR_NUMBERS NUMBERS ", calls, time_us"

#define DAY_COLUMNS "(at, id, " DAY_NUMBERS ", latency, PRIMARY KEY(at, id)) WITHOUT ROWID;"
#define TABLES(schema_)                                                                            \
    "CREATE TABLE IF NOT EXISTS " schema_ ".usage_days" DAY_COLUMNS                                \
    "CREATE TABLE IF NOT EXISTS " schema_ ".usage_latency(at, id, latency, PRIMARY KEY(at, id))"   \
    " WITHOUT ROWID;"                                                                              \
    "CREATE TABLE IF NOT EXISTS " schema_                                                          \
    ".usage_topics(at, link, member, direction, rule, passed,"                                     \
    " bytes, dropped, PRIMARY KEY(at, member, direction, rule)) WITHOUT ROWID;"

#define STREAMS_TABLE(schema_)                                                                     \
    "CREATE TABLE IF NOT EXISTS " schema_ ".usage_streams(at, link, rule, result, outcome, count," \
    " PRIMARY KEY(at, link, rule, result)) WITHOUT ROWID;"

#define CACHE_TABLE(schema_)                                                                       \
    "CREATE TABLE IF NOT EXISTS " schema_ ".usage_cache(at, link, function, hits, stale, shared,"  \
    " misses, saved_us, PRIMARY KEY(at, link, function)) WITHOUT ROWID;"

#define NOT_STORED_TABLE(schema_)                                                                  \
    "CREATE TABLE IF NOT EXISTS " schema_ ".usage_not_stored(at, link, function, reason, count,"   \
    " PRIMARY KEY(link, function, at, reason)) WITHOUT ROWID;"

/* Triggers keep the added tables right, also while an older version writes. */
#define TRIGGER(event_, row_)                                                                      \
    "CREATE TRIGGER IF NOT EXISTS usage_" event_ " AFTER " event_ " ON usage BEGIN"                \
    " DELETE FROM usage_days WHERE at = " row_ ".at / " DAY_MS " * " DAY_MS ";"

/* The days with usage, found by one seek each. The last row is NULL. */
#define WITH_DAYS                                                                                  \
    "WITH days(day) AS (SELECT min(at) / " DAY_MS " * " DAY_MS " FROM usage UNION ALL"             \
    " SELECT (SELECT min(at) / " DAY_MS " * " DAY_MS " FROM usage WHERE at >= day + " DAY_MS ")"   \
    " FROM days WHERE day NOT NULL) "
#define IS_UNCACHED "NOT EXISTS(SELECT 1 FROM usage_days WHERE at = day)"
#define UNCACHED_HOURS(table_)                                                                     \
    " FROM days CROSS JOIN " table_ " ON at >= max(day, ?1) AND at < min(day + " DAY_MS ", ?2)"    \
    " WHERE day < ?2 AND (day < ?1 OR day + " DAY_MS " > ?2 OR " IS_UNCACHED ")"

struct key_sums {
    uint64_t id;
    int64_t numbers[NUMBER_COUNT];
    struct latency latency;
};

struct sums {
    struct mem mem;
    struct arena arena;
    struct map by_id;
};

static struct span
blob_of(sqlite3_value *value)
{
    const void *bytes = sqlite3_value_blob(value);
    return bytes == NULL ? SPAN_NONE : span_from(bytes, (size_t)sqlite3_value_bytes(value));
}

/* ---- Histograms in SQL ---- */

struct latency_sum {
    struct mem mem;
    struct latency latency;
};

/* Make the histograms the function's result, and free them. */
static void
return_latency(sqlite3_context *context, struct latency_sum *sum, bool as_json)
{
    struct buf out;
    struct json_writer json = json_write_into(&out);
    buf_init(&out, &sum->mem, MEMORY_MAX);
    if (as_json) {
        latency_write(&json, &sum->latency, 1);
        sqlite3_result_text(context, (const char *)out.data, (int)out.size, SQLITE_TRANSIENT);
    } else {
        latency_encode(&out, &sum->latency);
        sqlite3_result_blob(context, out.data, (int)out.size, SQLITE_TRANSIENT);
    }
    buf_destroy(&out);
    latency_clear(&sum->latency, &sum->mem);
}

static void
sql_latency_add(sqlite3_context *context, int count, sqlite3_value **values)
{
    struct latency_sum sum = { .mem.cap = MEMORY_MAX };
    for (int i = 0; i < count; i++) {
        latency_add_encoded(&sum.latency, &sum.mem, blob_of(values[i]));
    }
    return_latency(context, &sum, false);
}

/* With no values it is the aggregate's end. */
static void
sql_latency_step(sqlite3_context *context, int count, sqlite3_value **values)
{
    struct latency_sum *sum = sqlite3_aggregate_context(context, sizeof(*sum));
    if (sum == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    sum->mem.cap = MEMORY_MAX;
    if (count == 0) {
        return_latency(context, sum, true);
    } else {
        latency_add_encoded(&sum->latency, &sum->mem, blob_of(values[0]));
    }
}

static void
sql_latency_end(sqlite3_context *context)
{
    sql_latency_step(context, 0, NULL);
}

int
state_usage_define(sqlite3 *handle)
{
    int code = sqlite3_create_function(
        handle, "latency_add", 2, SQLITE_UTF8, NULL, sql_latency_add, NULL, NULL);
    return code != SQLITE_OK ? code
                             : sqlite3_create_function(handle, "latency_json", 1, SQLITE_UTF8, NULL,
                                   NULL, sql_latency_step, sql_latency_end);
}

int
state_usage_migrate(sqlite3 *handle)
{
    /* clang-format off */
    return sqlite3_exec(handle,
        "BEGIN;" TABLES("main") STREAMS_TABLE("main") CACHE_TABLE("main") NOT_STORED_TABLE("main")
        "CREATE TRIGGER IF NOT EXISTS usage_cache_delete AFTER DELETE ON usage_cache BEGIN DELETE FROM usage_not_stored"
        " WHERE link = old.link AND function = old.function AND at = old.at; END;"
        TRIGGER("insert", "new") "END;" TRIGGER("update", "new") "END;"
        TRIGGER("delete", "old") "DELETE FROM usage_latency WHERE at = old.at AND id = old.id; END;"
        "COMMIT", NULL, NULL, NULL);
    /* clang-format on */
}

bool
state_usage_has_streams(sqlite3 *handle)
{
    return sqlite3_exec(handle, "SELECT 1 FROM usage_streams LIMIT 0", NULL, NULL, NULL) ==
           SQLITE_OK;
}

/* ---- Sums ---- */

/* usage_add(id, latency), or with DAY_NUMBERS behind them. Returns NULL. */
static void
sql_usage_add(sqlite3_context *context, int count, sqlite3_value **values)
{
    struct sums *sums = sqlite3_user_data(context);
    uint64_t id = (uint64_t)sqlite3_value_int64(values[0]);
    uint64_t hash = id * 0x9e3779b9u; /* the ids are not a peer's choice */
    struct key_sums *key = map_find(&sums->by_id, hash, &id);
    if (key == NULL) {
        key = arena_take(&sums->arena, sizeof(*key));
        if (key == NULL || !map_insert(&sums->by_id, hash, key)) {
            sqlite3_result_error_nomem(context);
            return;
        }
        *key = (struct key_sums){ .id = id };
    }
    if (sqlite3_value_type(values[1]) == SQLITE_BLOB) {
        latency_add_encoded(&key->latency, &sums->mem, blob_of(values[1]));
    }
    for (int i = 0; i + 2 < count; i++) {
        int64_t value = sqlite3_value_int64(values[i + 2]);
        int64_t *number = &key->numbers[i];
        *number = i < SUM_COUNT ? (int64_t)((uint64_t)*number + (uint64_t)value)
                                : (value > *number ? value : *number);
    }
}

/* Run a statement with two parameters. *first is the first column of its first row, or stays. */
static int
run(sqlite3 *handle, const char *sql, int64_t from_ms, int64_t until_ms, int64_t *first)
{
    sqlite3_stmt *statement = NULL;
    int code = sqlite3_prepare_v2(handle, sql, -1, &statement, NULL);
    (void)sqlite3_bind_int64(statement, 1, from_ms);
    (void)sqlite3_bind_int64(statement, 2, until_ms);
    if (code == SQLITE_OK && sqlite3_step(statement) == SQLITE_ROW && first != NULL) {
        *first = sqlite3_column_int64(statement, 0);
    }
    return code == SQLITE_OK ? sqlite3_finalize(statement) : code;
}

static int
insert_sums(sqlite3_stmt *insert, int64_t at_ms, const struct key_sums *key, struct buf *scratch)
{
    buf_reset(scratch);
    latency_encode(scratch, &key->latency);
    (void)sqlite3_bind_int64(insert, 1, at_ms);
    (void)sqlite3_bind_int64(insert, 2, (int64_t)key->id);
    for (int i = 0; i < NUMBER_COUNT; i++) {
        (void)sqlite3_bind_int64(insert, 3 + i, key->numbers[i]);
    }
    (void)sqlite3_bind_blob(
        insert, 3 + NUMBER_COUNT, scratch->data, (int)scratch->size, SQLITE_STATIC);
    (void)sqlite3_step(insert);
    return sqlite3_reset(insert);
}

/* `sql` inserts one row of DAY_COLUMNS. */
static int
sum_into(sqlite3 *handle, const char *sql, int64_t from_ms, int64_t until_ms)
{
    static const char *const sources[] = {
        "SELECT count(usage_add(id, latency, " DAY_NUMBERS "))"
        " FROM usage_days WHERE at >= ?1 AND at <= ?2 - " DAY_MS,
        WITH_DAYS "SELECT count(usage_add(id, NULL, " HOUR_NUMBERS "))" UNCACHED_HOURS("usage"),
        WITH_DAYS "SELECT count(usage_add(id, latency))" UNCACHED_HOURS("usage_latency"),
    };
    struct sums sums;
    struct buf scratch;
    sqlite3_stmt *insert = NULL;
    mem_init(&sums.mem, MEMORY_MAX);
    arena_init(&sums.arena, &sums.mem);
    map_init_by_number(&sums.by_id, &sums.mem, offsetof(struct key_sums, id));
    buf_init(&scratch, &sums.mem, MEMORY_MAX);
    int code = sqlite3_create_function(
        handle, "usage_add", -1, SQLITE_UTF8 | SQLITE_DIRECTONLY, &sums, sql_usage_add, NULL, NULL);
    for (size_t i = 0; code == SQLITE_OK && i < COUNT_OF(sources); i++) {
        code = run(handle, sources[i], from_ms, until_ms, NULL);
    }
    code = code != SQLITE_OK ? code : sqlite3_prepare_v2(handle, sql, -1, &insert, NULL);
    size_t cursor = 0;
    for (struct key_sums *key; (key = map_next(&sums.by_id, &cursor)) != NULL;) {
        code = code != SQLITE_OK ? code : insert_sums(insert, from_ms, key, &scratch);
        latency_clear(&key->latency, &sums.mem);
    }
    (void)sqlite3_finalize(insert);
    buf_destroy(&scratch);
    map_destroy(&sums.by_id);
    arena_destroy(&sums.arena);
    return code == SQLITE_OK && sums.mem.denied > 0 ? SQLITE_NOMEM : code;
}

static int
sum_cache(sqlite3 *handle, int64_t from_ms, int64_t until_ms)
{
    int code = SQLITE_OK;
    if (sqlite3_exec(handle, "SELECT 1 FROM usage_cache LIMIT 0", NULL, NULL, NULL) != SQLITE_OK) {
        code = sqlite3_exec(handle, CACHE_TABLE("temp"), NULL, NULL, NULL);
    }
    if (code == SQLITE_OK && sqlite3_exec(handle, "SELECT 1 FROM usage_not_stored LIMIT 0", NULL,
                                 NULL, NULL) != SQLITE_OK) {
        code = sqlite3_exec(handle, NOT_STORED_TABLE("temp"), NULL, NULL, NULL);
    }
    return code != SQLITE_OK
               ? code
               : run(handle,
                     "CREATE TABLE temp.cache_sums AS SELECT link, function, sum(hits) AS hits,"
                     " sum(stale) AS stale, sum(shared) AS shared, sum(misses) AS misses,"
                     " total(saved_us) AS saved_us, (SELECT json_group_object(reason, count)"
                     " FROM (SELECT reason, sum(count) AS count FROM usage_not_stored AS n"
                     " WHERE n.link = c.link AND n.function = c.function AND n.at >= ?1"
                     " AND n.at < ?2 GROUP BY reason)) AS not_stored"
                     " FROM usage_cache AS c WHERE at >= ?1 AND at < ?2 GROUP BY link, function",
                     from_ms, until_ms, &(int64_t){ 0 });
}

int
state_usage_sum(sqlite3 *handle, int64_t from_ms, int64_t until_ms)
{
    /* A database on a read-only disk may never have been migrated. */
    bool is_migrated = sqlite3_exec(handle, "SELECT 1 FROM usage_days, usage_topics LIMIT 0", NULL,
                           NULL, NULL) == SQLITE_OK;
    int code = sqlite3_exec(handle,
        is_migrated ? "BEGIN; CREATE TABLE temp.sums" DAY_COLUMNS
                    : "BEGIN; CREATE TABLE temp.sums" DAY_COLUMNS TABLES("temp"),
        NULL, NULL, NULL);
    if (code == SQLITE_OK && !state_usage_has_streams(handle)) {
        code = sqlite3_exec(handle, STREAMS_TABLE("temp"), NULL, NULL, NULL);
    }
    code = code == SQLITE_OK ? sum_cache(handle, from_ms, until_ms) : code;
    return code != SQLITE_OK
               ? code
               : sum_into(handle, "INSERT INTO sums VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?)", from_ms,
                     until_ms);
}

int
state_usage_cache_day(sqlite3 *handle, int64_t now_ms, bool *found)
{
    int64_t day_ms = -1;
    int code = run(handle,
        WITH_DAYS "SELECT day FROM days WHERE day >= ?1 AND day + " DAY_MS
                  " <= ?2 AND " IS_UNCACHED,
        0, now_ms, &day_ms);
    *found = day_ms >= 0;
    return code != SQLITE_OK || !*found
               ? code
               : sum_into(handle, "INSERT INTO usage_days VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?)",
                     day_ms, day_ms + INT64_C(86400000));
}
