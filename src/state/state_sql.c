/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state_sql.c - all SQL except the upkeep in state_db.c and the sums in state_usage.c.
 *
 * A change of the schema or of a stored document needs a new STATE_SCHEMA_VERSION and a migration, which
 * tests/integration/state_v1.sql then exercises. All SQL must work with SQLite 3.40.
 */
#include "state/state_sql.h"

#include <sqlite3.h>

/* The query of the usage is longer than the 4,095 characters that ISO C guarantees. */
#pragma GCC diagnostic ignored "-Woverlength-strings"

/* SQLite has no checksums, so the settings, which decide what may pass, carry their own. */
const char state_schema[] =
    "CREATE TABLE settings(name TEXT PRIMARY KEY, value TEXT NOT NULL, checksum TEXT NOT NULL);"
    "CREATE TABLE policy_files(digest TEXT PRIMARY KEY, file TEXT NOT NULL);"
    "CREATE TABLE audit(number INTEGER PRIMARY KEY, record TEXT NOT NULL, hash TEXT NOT NULL);"
    /* One row. base: the last record that was deleted for space. head: the newest record. */
    "CREATE TABLE audit_chain(base INTEGER, base_hash TEXT, head INTEGER, head_hash TEXT);"
    "INSERT INTO audit_chain VALUES(0, '', 0, '');"
    "CREATE TABLE events(id INTEGER PRIMARY KEY, kind TEXT, at INTEGER, event TEXT);"
    "CREATE INDEX events_by_kind ON events(kind);"
    "CREATE TABLE history(step INTEGER, at INTEGER, link TEXT, cells BLOB,"
    " PRIMARY KEY(step, at, link)) WITHOUT ROWID;"
    "CREATE TABLE usage_keys(id INTEGER PRIMARY KEY, key TEXT UNIQUE NOT NULL);"
    "CREATE TABLE usage(at INTEGER, id INTEGER, calls INTEGER, failed INTEGER, refused INTEGER,"
    " args INTEGER, results INTEGER, time_us INTEGER, args_max INTEGER, result_max INTEGER,"
    " time_max_us INTEGER, PRIMARY KEY(at, id)) WITHOUT ROWID;"
    /* The periods whose calls are all in `usage`. */
    "CREATE TABLE recorded(since INTEGER PRIMARY KEY, until INTEGER);";

static const char sweep_policy_files[] =
    "DELETE FROM policy_files WHERE digest NOT IN (SELECT json_extract(link.value, '$.digest')"
    " FROM settings, json_each(settings.value, '$.links') link WHERE name LIKE 'policy.%')";

static const char trim_events[] =
    "DELETE FROM events WHERE kind = ?1 AND id <="
    " (SELECT id FROM events WHERE kind = ?1 ORDER BY id DESC LIMIT 1 OFFSET ?2)";

static_assert(STATE_EVENTS_MAX == 1000);

/* Old events are deleted with the usage, and `recorded` then begins at a whole hour. */
static const char get_event_floors[] =
    "SELECT kind, min(at) FROM events GROUP BY kind HAVING count(*) >= 1000"
    " UNION ALL SELECT '', ms FROM (SELECT min(since) AS ms FROM recorded) WHERE ms % 3600000 = 0";

static const char add_usage[] =
    "INSERT INTO usage SELECT ?2, id, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11"
    " FROM usage_keys WHERE key = ?1 ON CONFLICT(at, id) DO UPDATE SET calls = calls + ?3,"
    " failed = failed + ?4, refused = refused + ?5, args = args + ?6, results = results + ?7,"
    " time_us = time_us + ?8, args_max = max(args_max, ?9), result_max = max(result_max, ?10),"
    " time_max_us = max(time_max_us, ?11)";

static const char add_latency[] =
    "INSERT INTO usage_latency SELECT ?2, id, ?3 FROM usage_keys WHERE key = ?1"
    " ON CONFLICT(at, id) DO UPDATE SET latency = latency_add(latency, ?3)";

static const char add_topic_usage[] =
    "INSERT INTO usage_topics VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)"
    " ON CONFLICT(at, member, direction, rule) DO UPDATE SET"
    " passed = passed + ?6, bytes = bytes + ?7, dropped = dropped + ?8";

static const char add_stream_usage[] =
    "INSERT INTO usage_streams VALUES(?1, ?2, ?3, ?4, ?5, ?6)"
    " ON CONFLICT(at, link, rule, result) DO UPDATE SET count = count + ?6";

static const char add_cache_usage[] =
    "INSERT INTO usage_cache VALUES(?1, ?2, ifnull(?3, ''), ?4, ?5, ?6, ?7, ?8)"
    " ON CONFLICT(at, link, function) DO UPDATE SET"
    " hits = hits + ?4, stale = stale + ?5, shared = shared + ?6, misses = misses + ?7,"
    " saved_us = saved_us + ?8";

static const char add_not_stored[] =
    "INSERT INTO usage_not_stored VALUES(?1, ?2, ifnull(?3, ''), ?4, ?5)"
    " ON CONFLICT(link, function, at, reason) DO UPDATE SET count = count + ?5";

static const char get_stream_usage[] = "SELECT link, rule, result, CAST(total(count) AS INTEGER)"
                                       " FROM usage_streams GROUP BY link, rule, result";

/*
 * The setting "in_use" sums up the hours before it was saved. Without it, a weekly job needs 24
 * days, and the limit bounds the time of that start.
 */
static const char get_recent_usage[] =
    "WITH clock(ms) AS (SELECT strftime('%s') * 1000), hours AS (SELECT id, at, calls FROM usage"
    " WHERE at <= (SELECT ms FROM clock) AND at > (SELECT min(ms, max(ms - 24 * 86400000,"
    " ifnull((SELECT json_extract(value, '$.at_ms') FROM settings WHERE name = 'in_use'), 0)))"
    " - 7200000 FROM clock) ORDER BY at DESC LIMIT 300000)"
    " SELECT (SELECT key FROM usage_keys WHERE id = hours.id), sum(calls * (at > ms - 7200000)),"
    " ms - max(min(at), ms - 7200000), max(0, ms - max(at) - 3600000), json_group_array(at),"
    " sum(calls) FROM clock CROSS JOIN hours GROUP BY id";

static const char add_recorded[] =
    "INSERT INTO recorded VALUES(ifnull((SELECT since FROM recorded WHERE until = ?1), ?1), ?2)"
    " ON CONFLICT(since) DO UPDATE SET until = max(until, ?2)";

/* A damaged head must not make new records overwrite stored ones. */
static const char get_audit_head[] =
    "SELECT max(iif(typeof(head) = 'integer', head, 0), (SELECT ifnull(max(number), 0) FROM "
    "audit)),"
    " CAST(head_hash AS TEXT) FROM (SELECT 1) LEFT JOIN audit_chain";

/* Only the newest records are read, so that a large audit does not delay a start. */
static const char get_open_starts[] =
    "WITH newest AS (SELECT * FROM audit ORDER BY number DESC LIMIT 2000),"
    " acts AS (SELECT number, record,"
    "  iif(json_valid(record), json_extract(record, '$.action'), '') AS act FROM newest)"
    "SELECT ifnull(strftime('%s', json_extract(record, '$.at')), 0) * 1000 FROM acts"
    " WHERE act = 'start' AND number > (SELECT ifnull(max(number), 0) FROM acts WHERE act = 'stop')"
    " AND number > (SELECT ifnull(max(json_extract(value, '$.audit')), 0) FROM settings"
    "  WHERE name = '" STATE_BACKUP_SETTING "' AND json_valid(value))"
    " ORDER BY number DESC";

static const char query_audit[] =
    "WITH found AS MATERIALIZED (SELECT * FROM audit WHERE number < ?2"
    " AND iif(json_valid(record), json_extract(record, '$.at') >= ?1, 0)"
    " ORDER BY number DESC LIMIT ?3 + 1),"
    " newest AS (SELECT * FROM found ORDER BY number DESC LIMIT ?3),"
    " oldest AS (SELECT number, iif(json_valid(record), json_extract(record, '$.at'), '') AS at"
    "  FROM audit ORDER BY number LIMIT 1)"
    "SELECT json_object('more', json(iif((SELECT count(*) FROM found) > ?3, 'true', 'false')),"
    " 'gaps', json((SELECT json_group_array(json_object('from', ?1, 'until', at)) FROM oldest"
    "  WHERE number > 1 AND at > ?1)),"
    " 'records', json_group_array(json_set("
    " iif(?4 OR json_extract(record, '$.action') != 'reload',"
    " record, json_set(record, '$.difference', json_array(), '$.reason', NULL)), '$.hash', hash)))"
    " FROM (SELECT * FROM newest ORDER BY number)";

/* A comparison with NULL is neither true nor false, so each check states what is right and fails on anything else. */
static const char query_verify[] =
    "WITH chain AS (SELECT *, ifnull(lag(number) OVER w, base) + 1 AS expected,"
    "  ifnull(lag(hash) OVER w, base_hash) AS previous"
    "  FROM audit, audit_chain WINDOW w AS (ORDER BY number)),"
    " verdict(problem) AS (SELECT coalesce("
    "  iif((SELECT count(*) = 1 AND typeof(base) = 'integer' AND typeof(base_hash) = 'text'"
    "    AND length(CAST(base_hash AS BLOB)) = iif(base = 0, 0, 64) FROM audit_chain), NULL,"
    "   'the start of the chain is damaged'),"
    "  (SELECT 'record ' || expected || iif(number = expected, ' was changed', ' is missing')"
    "   FROM chain WHERE (number = expected AND hash = sha256(previous || record) AND"
    "    iif(typeof(record) = 'text' AND json_valid(record),"
    "     json_extract(record, '$.number') = number, 0))"
    "   IS NOT TRUE ORDER BY number),"
    "  iif(EXISTS(SELECT 1 FROM audit, audit_chain WHERE hash = head_hash AND number = head"
    "    AND number = (SELECT max(number) FROM audit)), NULL,"
    "   'records at the end are missing or were replaced'),"
    "  iif(?1 = '' OR ?1 IN (SELECT hash FROM audit), NULL,"
    "   'the last record that this process stored is missing or was replaced'),"
    "  iif(?2 = '' OR lower(?2) IN (SELECT hash FROM audit), NULL, 'no record has the given "
    "hash')))"
    "SELECT json_object('problem', (SELECT problem FROM verdict), 'records', count(*),"
    " 'first', min(number + 0), 'last', max(number + 0),"
    " 'hash', (SELECT CAST(hash AS TEXT) FROM audit ORDER BY number DESC)) FROM audit";

#define TIME_TEXT(ms_) "strftime('%Y-%m-%dT%H:%M:%fZ', " ms_ " / 1000.0, 'unixepoch')"

/* clang-format off */
/* Hours from before version 0.4.0 have no histograms, and their maximum is of answered calls only. */
#define USAGE_ITEM(names_) \
    "json_set(" names_ ", '$.calls', sum(calls), '$.failed', sum(failed), '$.refused', sum(refused)," \
    " '$.args_bytes', sum(args), '$.result_bytes', sum(results), '$.seconds', total(time_us) / 1e6," \
    " '$.max_args_bytes', max(args_max), '$.max_result_bytes', max(result_max)," \
    " '$.max_answered_seconds', max(time_max_us) / 1e6, '$.max_seconds', max(max(time_max_us) / 1e6," \
    " max(time_us / 1e6 / max(calls, 1)), json_extract(latency_json(latency), '$.max_seconds'))," \
    " '$.max_hour_calls', max(hour_calls_max), '$.max_hour_seconds', max(hour_time_max_us) / 1e6," \
    " '$.latency', json(latency_json(latency))) AS item"

#define KEY(name_) "json_extract(key, '$." name_ "')"

#define OUTCOME(name_) "'" name_ "', sum(iif(outcome = '" name_ "', count, 0))"

/* state_usage_sum() has made the tables `sums` and `cache_sums`. With ?6 the sessions of a link are added up, unless ?3 names one. */
static const char query_usage[] =
    "WITH named AS NOT MATERIALIZED (SELECT *, " KEY("link") " AS link, " KEY("direction") " AS direction,"
    "  iif(?6 AND " KEY("member") " <> ?3, NULL, " KEY("member") ") AS member,"
    "  iif(?5, key, json_object('link', " KEY("link") ","
    "  'member', iif(?6 AND " KEY("member") " <> ?3, NULL, " KEY("member") "),"
    "  'direction', " KEY("direction") ","
    "  'function', " KEY("function") ")) AS name"
    "  FROM sums CROSS JOIN usage_keys USING(id) WHERE ?3 IN ('', " KEY("link") ", " KEY("member") ")),"
    " items AS MATERIALIZED (SELECT " USAGE_ITEM("name")
    "  FROM named GROUP BY name ORDER BY sum(calls) DESC, name LIMIT ?4 + 1),"
    " periods AS (SELECT * FROM recorded WHERE until > ?1 AND since <= ?2 UNION SELECT ?2, ?2),"
    " gaps AS (SELECT since AS ends, ifnull(max(until) OVER (ORDER BY since"
    "  ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING), ?1) AS begins FROM periods)"
    "SELECT rtrim(json_object('from', " TIME_TEXT("?1") ", 'until', " TIME_TEXT("?2") ","
    " 'gaps', json((SELECT json_group_array(json_object('from', " TIME_TEXT("begins") ","
    "  'until', " TIME_TEXT("ends") ")) FROM gaps WHERE begins < ends)),"
    " 'more', json(iif(max((SELECT count(*) FROM items), (SELECT count(*) FROM cache_sums WHERE ?3 IN ('', link))) > ?4, 'true', 'false')),"
    " 'topics', json((SELECT json_group_array(json(item)) FROM (SELECT json_object('link', link, 'member', nullif(member, link),"
    "  'direction', direction, 'rule', rule, 'passed', sum(passed), 'bytes', sum(bytes), 'dropped', sum(dropped)) AS item"
    "  FROM usage_topics WHERE at >= ?1 AND at < ?7 AND ?3 IN ('', link, member) GROUP BY member, direction, rule))),"
    " 'streams', json((SELECT json_group_array(json(item)) FROM (SELECT json_object('link', link, 'rule', rule, "
    OUTCOME("delivered") ", " OUTCOME("lost") ", " OUTCOME("uncertain") ", " OUTCOME("released") ","
    "  'lost_by_result', json_group_object(result, count) FILTER (WHERE outcome = 'lost')) AS item"
    "  FROM (SELECT link, rule, result, outcome, sum(count) AS count FROM usage_streams"
    "  WHERE at >= ?1 AND at < ?7 AND ?3 IN ('', link) GROUP BY link, rule, result) GROUP BY link, rule))),"
    " 'cache', json((SELECT json_group_array(json(item)) FROM (SELECT json_object('link', link, 'function', function,"
    "  'hits', hits, 'stale', stale, 'shared', shared, 'misses', misses, 'saved_seconds', saved_us / 1e6,"
    "  'not_stored', json(not_stored)) AS item FROM cache_sums WHERE ?3 IN ('', link)"
    "  ORDER BY hits + stale + shared + misses DESC, link, function LIMIT ?4))),"
    " 'links', json((SELECT json_group_array(json(item)) FROM (SELECT " USAGE_ITEM("json_object("
    "  'link', link, 'member', member, 'direction', direction)") " FROM named GROUP BY link, member, direction)))), '}')"
    " || ',\"functions\":['"
    " UNION ALL SELECT iif(row_number() OVER () = 1, '', ',') || item FROM (SELECT item FROM items LIMIT ?4)"
    " UNION ALL SELECT ']}'";
/* clang-format on */

const char *const state_statements[STATE_STATEMENT_COUNT] = {
    [STATE_PUT_SETTING] = "REPLACE INTO settings VALUES(?1, ?2, sha256(?1 || ?2))",
    [STATE_GET_SETTINGS] = "SELECT name, value FROM settings",
    [STATE_PUT_POLICY_FILE] = "REPLACE INTO policy_files VALUES(?, ?)",
    [STATE_GET_POLICY_FILES] = "SELECT digest, file FROM policy_files",
    [STATE_SWEEP_POLICY_FILES] = sweep_policy_files,
    [STATE_PUT_AUDIT] = "REPLACE INTO audit VALUES(?, ?, ?)",
    [STATE_PUT_AUDIT_HEAD] = "UPDATE audit_chain SET head = ?, head_hash = ?",
    [STATE_GET_AUDIT_HEAD] = get_audit_head,
    [STATE_GET_OPEN_STARTS] = get_open_starts,
    [STATE_PUT_EVENT] = "INSERT INTO events(kind, at, event) VALUES(?, ?, ?)",
    [STATE_TRIM_EVENTS] = trim_events,
    [STATE_GET_EVENT_FLOORS] = get_event_floors,
    [STATE_GET_EVENTS] = "SELECT kind, at, event FROM events ORDER BY at, id",
    [STATE_PUT_HISTORY] = "REPLACE INTO history VALUES(?, ?, ?, ?)",
    [STATE_DROP_SESSION_SLOTS] =
        "DELETE FROM history WHERE step = ? AND at = ? AND link LIKE '%~%'",
    /* Only the slots that have just left the range: the clock may be wrong. Older ones expire. */
    [STATE_TRIM_HISTORY] = "DELETE FROM history WHERE step = ?1 AND at < ?2 AND at >= ?2 - 2 * ?1",
    [STATE_GET_HISTORY] = "SELECT step, at, link, cells FROM history",
    [STATE_PUT_USAGE_KEY] = "INSERT OR IGNORE INTO usage_keys(key) VALUES(?)",
    [STATE_ADD_USAGE] = add_usage,
    [STATE_ADD_LATENCY] = add_latency,
    [STATE_ADD_TOPIC_USAGE] = add_topic_usage,
    [STATE_ADD_STREAM_USAGE] = add_stream_usage,
    [STATE_ADD_CACHE_USAGE] = add_cache_usage,
    [STATE_ADD_NOT_STORED] = add_not_stored,
    [STATE_GET_STREAM_USAGE] = get_stream_usage,
    [STATE_GET_RECENT_USAGE] = get_recent_usage,
    [STATE_PUT_STABILITY] =
        "INSERT INTO stability VALUES(?1, ?2) ON CONFLICT(id) DO UPDATE SET item = ?2",
    [STATE_DROP_STABILITY] = "DELETE FROM stability WHERE id = ?1",
    [STATE_GET_STABILITY] = "SELECT id, item FROM stability",
    [STATE_ADD_RECORDED] = add_recorded,
    [STATE_QUERY_AUDIT] = query_audit,
    [STATE_QUERY_VERIFY] = query_verify,
    [STATE_QUERY_USAGE] = query_usage,
};
